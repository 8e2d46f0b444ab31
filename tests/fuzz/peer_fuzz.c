/* A frame's kind (u16) and payload as another node may send them: what decodes must encode to a
 * frame that decodes to the same, and an append also after compression. */
#include "base/check.h"
#include "cluster/cluster_internal.h"
#include "cluster/compression.h"

#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct vxc_engine_entry first[VXC_PEER_ENTRIES_MAX];
static struct vxc_engine_entry second[VXC_PEER_ENTRIES_MAX];

static void compare_entries(const struct vxc_engine_message *a, const struct vxc_engine_message *b)
{
    vxc_check(a->append.count == b->append.count);
    for (uint32_t i = 0; i < a->append.count; i++) {
        vxc_check(a->append.entries[i].term == b->append.entries[i].term);
        vxc_check(a->append.entries[i].type == b->append.entries[i].type);
        vxc_check(vxc_slice_equal(a->append.entries[i].payload, b->append.entries[i].payload));
    }
}

static void check_compression(struct vxc_slice plain)
{
    struct vxc_buffer out = {0}, scratch = {0};
    struct vxc_frame frame;
    uint32_t need;

    vxc_check(vxc_buffer_append(&out, plain.data, plain.size) == 0);
    vxc_append_compress(&out, 0, &scratch);
    vxc_check(vxc_frame_decode(vxc_buffer_slice(&out), VXC_PEER_FRAME_SIZE_MAX, &frame, &need) ==
              0);
    if (frame.kind == VXC_KIND_PEER_APPEND_LZ4) {
        vxc_check(out.size < plain.size && vxc_append_decompress(frame.payload, &scratch) == 0);
        vxc_check(vxc_slice_equal(
            vxc_buffer_slice(&scratch),
            vxc_slice(plain.data + VXC_FRAME_HEADER_SIZE, plain.size - VXC_FRAME_HEADER_SIZE)));
    }
    vxc_buffer_free(&out);
    vxc_buffer_free(&scratch);
}

static void check_message(uint16_t kind, struct vxc_slice payload)
{
    struct vxc_peer_message a;
    struct vxc_peer_message b;
    struct vxc_buffer out = {0};
    struct vxc_frame frame;
    uint32_t need;

    if (vxc_peer_message_decode(kind, payload, 3, first, &a) != 0) {
        return;
    }
    vxc_check(vxc_peer_message_encode(&a, &out) == 0);
    vxc_check(vxc_frame_decode(vxc_buffer_slice(&out), VXC_PEER_FRAME_SIZE_MAX, &frame, &need) ==
              0);
    vxc_check(frame.kind == kind);
    vxc_check(vxc_peer_message_decode(frame.kind, frame.payload, 3, second, &b) == 0);
    vxc_check(a.type == b.type && b.peer == 3);
    if (a.type == VXC_PEER_ENGINE) {
        vxc_check(a.engine.type == b.engine.type && a.engine.term == b.engine.term);
        if (a.engine.type == VXC_ENGINE_APPEND) {
            compare_entries(&a.engine, &b.engine);
            check_compression(vxc_buffer_slice(&out));
        }
    }
    vxc_buffer_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct vxc_buffer raw = {0};

    if (size < 2) {
        return 0;
    }
    if (vxc_load_u16(data) != VXC_KIND_PEER_APPEND_LZ4) {
        check_message(vxc_load_u16(data), vxc_slice(data + 2, size - 2));
    } else if (vxc_append_decompress(vxc_slice(data + 2, size - 2), &raw) == 0) {
        vxc_check(raw.size < VXC_PEER_FRAME_SIZE_MAX);
        check_message(VXC_KIND_PEER_APPEND, vxc_buffer_slice(&raw));
    }
    vxc_buffer_free(&raw);
    return 0;
}
