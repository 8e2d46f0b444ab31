#include "cluster/compression.h"

#include "base/error.h"
#include "base/limits.h"
#include "wire/frame.h"
#include "wire/message.h"

#include <lz4.h>

enum {
    FIELDS_SIZE = 4 + 4, /* bytes of peer_append_lz4 before the block */
    RAW_SIZE_MIN = 128,  /* bytes; heartbeats and the smallest entries gain almost nothing */
    RAW_SIZE_MAX = VXC_PEER_FRAME_SIZE_MAX - VXC_FRAME_HEADER_SIZE,
    RATIO_MAX = 255, /* LZ4's maximum, so a small frame cannot claim a large buffer */
};

void vxc_append_compress(struct vxc_buffer *out, size_t at, struct vxc_buffer *scratch)
{
    const size_t raw_size = out->size - at - VXC_FRAME_HEADER_SIZE;
    int size;

    vxc_buffer_clear(scratch);
    if (raw_size < RAW_SIZE_MIN || vxc_buffer_reserve(scratch, raw_size) != 0) {
        return;
    }
    size =
        LZ4_compress_default((const char *)out->data + at + VXC_FRAME_HEADER_SIZE,
                             (char *)scratch->data, (int)raw_size, (int)raw_size - FIELDS_SIZE - 1);
    if (size <= 0) {
        return;
    }
    /* The new frame fits in the space of the old one, so none of this can fail. */
    out->size = at;
    (void)vxc_frame_begin(out, VXC_FRAME_EVENT, VXC_KIND_PEER_APPEND_LZ4, 0);
    (void)vxc_buffer_put_u32(out, (uint32_t)raw_size);
    (void)vxc_buffer_put_bytes(out, vxc_slice(scratch->data, (size_t)size));
    (void)vxc_frame_finish_with_size_limit(out, at, VXC_PEER_FRAME_SIZE_MAX);
}

int vxc_append_decompress(struct vxc_slice payload, struct vxc_buffer *raw)
{
    struct vxc_message message;
    const struct vxc_msg_peer_append_lz4 *m = &message.peer_append_lz4;

    vxc_buffer_clear(raw);
    if (vxc_message_decode(VXC_KIND_PEER_APPEND_LZ4, payload, &message) != 0 || m->raw_size == 0 ||
        m->raw_size > RAW_SIZE_MAX || m->block.size > RAW_SIZE_MAX ||
        m->raw_size > (uint64_t)m->block.size * RATIO_MAX) {
        return VXC_EPROTO;
    }
    if (vxc_buffer_reserve(raw, m->raw_size) != 0) {
        return VXC_ENOMEM;
    }
    if (LZ4_decompress_safe((const char *)m->block.data, (char *)raw->data, (int)m->block.size,
                            (int)m->raw_size) != (int)m->raw_size) {
        return VXC_EPROTO;
    }
    raw->size = m->raw_size;
    return 0;
}
