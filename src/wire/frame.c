#include "frame.h"

#include "base/check.h"
#include "base/crc.h"
#include "wire/message.h"

/* Offsets within the header. */
enum {
    AT_CHECKSUM = 0,
    AT_SIZE = 4,
    AT_VERSION = 8,
    AT_FLAGS = 9,
    AT_KIND = 10,
    AT_REQUEST_ID = 12
};

/* Placeholder checksum of an unfinished frame, whose size field is still 0. */
constexpr unsigned OPEN_FRAME = 0x4e45504f;

static_assert(VXC_FRAME_HEADER_SIZE == AT_REQUEST_ID + 4, "the header is packed");
static_assert((int)VXC_FRAME_CHECKED_FROM == (int)AT_SIZE,
              "the checksum is of the size and what follows");
static_assert(VXC_FRAME_SIZE_MAX <= UINT32_MAX, "a frame's size fits its field");

static uint32_t checksum_of(const uint8_t *frame, uint32_t size)
{
    const bool is_fragment = vxc_load_u16(frame + AT_KIND) == VXC_KIND_FRAGMENT;

    return vxc_crc32(0, frame + AT_SIZE, (is_fragment ? VXC_FRAME_HEADER_SIZE : size) - AT_SIZE);
}

/* Parses the header, sequence and floor of a frame of `size` bytes. `bytes` must contain them. */
[[nodiscard]] static int read_headers(struct vxc_slice bytes, uint32_t size,
                                      struct vxc_frame *frame)
{
    const uint8_t *p = bytes.data;
    uint32_t head = VXC_FRAME_HEADER_SIZE;

    if (p[AT_VERSION] != VXC_PROTOCOL_VERSION) {
        return VXC_EVERSION;
    }
    if ((p[AT_FLAGS] & VXC_FRAME_SEQUENCED) != 0) {
        head += VXC_FRAME_SEQUENCED_SIZE;
        if (size < head) {
            return VXC_EPROTO;
        }
    }
    frame->version = p[AT_VERSION];
    frame->flags = p[AT_FLAGS];
    frame->kind = vxc_load_u16(p + AT_KIND);
    frame->request_id = vxc_load_u32(p + AT_REQUEST_ID);
    frame->sequence = head == VXC_FRAME_HEADER_SIZE ? 0 : vxc_load_u64(p + VXC_FRAME_HEADER_SIZE);
    frame->floor = head == VXC_FRAME_HEADER_SIZE ? 0 : vxc_load_u64(p + VXC_FRAME_HEADER_SIZE + 8);
    frame->payload = vxc_slice(p + head, (size < bytes.size ? size : bytes.size) - head);
    frame->size = size;
    return 0;
}

bool vxc_frame_peek(struct vxc_slice bytes, struct vxc_frame *frame)
{
    uint32_t size;

    if (bytes.size < VXC_FRAME_HEADER_SIZE) {
        return false;
    }
    size = vxc_load_u32(bytes.data + AT_SIZE);
    return size >= VXC_FRAME_HEADER_SIZE && size <= bytes.size &&
           read_headers(bytes, size, frame) == 0;
}

int vxc_frame_decode(struct vxc_slice bytes, uint32_t size_max, struct vxc_frame *frame,
                     uint32_t *need)
{
    const uint8_t *p = bytes.data;
    uint32_t size;

    *need = VXC_FRAME_HEADER_SIZE;
    if (bytes.size < AT_SIZE + 4) {
        return VXC_EBUSY;
    }
    size = vxc_load_u32(p + AT_SIZE);
    if (size < VXC_FRAME_HEADER_SIZE) {
        return VXC_EPROTO;
    }
    if (size > size_max) {
        return VXC_ETOOBIG;
    }
    *need = size;
    if (bytes.size < size) {
        return VXC_EBUSY;
    }
    /* The checksum is checked before the version: a flipped bit is corruption, not a newer
     * client. */
    if (checksum_of(p, size) != vxc_load_u32(p + AT_CHECKSUM)) {
        return VXC_ECRC;
    }
    return read_headers(bytes, size, frame);
}

int vxc_frame_decode_head(struct vxc_slice bytes, uint32_t size_max, struct vxc_frame *frame,
                          uint32_t *checksum)
{
    uint32_t size;
    int rv;

    if (bytes.size < VXC_FRAME_HEADER_SIZE + VXC_FRAME_SEQUENCED_SIZE) {
        return VXC_EBUSY;
    }
    size = vxc_load_u32(bytes.data + AT_SIZE);
    if (size < VXC_FRAME_HEADER_SIZE) {
        return VXC_EPROTO;
    }
    if (size > size_max) {
        return VXC_ETOOBIG;
    }
    rv = read_headers(bytes, size, frame);
    if (rv == 0) {
        *checksum = vxc_load_u32(bytes.data + AT_CHECKSUM);
    }
    return rv;
}

static void write_header(uint8_t *p, uint8_t flags, uint16_t kind, uint32_t request_id)
{
    vxc_store_u32(p + AT_CHECKSUM, OPEN_FRAME);
    vxc_store_u32(p + AT_SIZE, 0);
    p[AT_VERSION] = VXC_PROTOCOL_VERSION;
    p[AT_FLAGS] = flags;
    vxc_store_u16(p + AT_KIND, kind);
    vxc_store_u32(p + AT_REQUEST_ID, request_id);
}

size_t vxc_frame_begin(struct vxc_buffer *out, uint8_t flags, uint16_t kind, uint32_t request_id)
{
    uint8_t header[VXC_FRAME_HEADER_SIZE];
    size_t offset = out->size;

    vxc_check((flags & VXC_FRAME_SEQUENCED) == 0);
    write_header(header, flags, kind, request_id);
    (void)vxc_buffer_append(out, header, sizeof header); /* vxc_frame_finish() detects a failure */
    return offset;
}

size_t vxc_frame_begin_sequenced(struct vxc_buffer *out, uint8_t flags, uint16_t kind,
                                 uint32_t request_id, uint64_t sequence, uint64_t floor)
{
    uint8_t header[VXC_FRAME_HEADER_SIZE + VXC_FRAME_SEQUENCED_SIZE];
    size_t offset = out->size;

    write_header(header, (uint8_t)(flags | VXC_FRAME_SEQUENCED), kind, request_id);
    vxc_store_u64(header + VXC_FRAME_HEADER_SIZE, sequence);
    vxc_store_u64(header + VXC_FRAME_HEADER_SIZE + 8, floor);
    (void)vxc_buffer_append(out, header, sizeof header); /* vxc_frame_finish() detects a failure */
    return offset;
}

void vxc_frame_cancel(struct vxc_buffer *out, size_t offset)
{
    if (offset < out->size) {
        out->size = offset;
    }
}

/* Whether vxc_frame_begin() succeeded in appending the header. */
static bool has_unfinished_frame_at(const struct vxc_buffer *out, size_t offset)
{
    if (out->size < offset || out->size - offset < VXC_FRAME_HEADER_SIZE) {
        return false;
    }
    return vxc_load_u32(out->data + offset + AT_CHECKSUM) == OPEN_FRAME &&
           vxc_load_u32(out->data + offset + AT_SIZE) == 0;
}

/* Writes the size of the frame at `offset`, counting `more` bytes that are not in `out`. Removes
 * the frame on failure. */
[[nodiscard]] static int write_frame_size(struct vxc_buffer *out, size_t offset, size_t more,
                                          uint32_t size_max)
{
    int rv = 0;

    if (!has_unfinished_frame_at(out, offset)) {
        rv = VXC_ENOMEM;
    } else if (more > size_max || out->size - offset > size_max - more) {
        rv = VXC_ETOOBIG;
    }
    if (rv != 0) {
        vxc_frame_cancel(out, offset);
        return rv;
    }
    vxc_store_u32(out->data + offset + AT_SIZE, (uint32_t)(out->size - offset + more));
    return 0;
}

int vxc_frame_finish_with_borrowed_bytes(struct vxc_buffer *out, size_t offset,
                                         struct vxc_slice hole, size_t hole_at)
{
    int rv = write_frame_size(out, offset, hole.size, VXC_FRAME_SIZE_MAX);
    uint32_t crc;
    uint8_t *p;

    if (rv != 0) {
        return rv;
    }
    vxc_check(hole_at >= offset + VXC_FRAME_HEADER_SIZE);
    vxc_check(hole_at <= out->size);
    p = out->data + offset;
    crc = vxc_crc32(0, p + AT_SIZE, hole_at - offset - AT_SIZE);
    crc = vxc_crc32(crc, hole.data, hole.size);
    crc = vxc_crc32(crc, out->data + hole_at, out->size - hole_at);
    vxc_store_u32(p + AT_CHECKSUM, crc);
    return 0;
}

/* Hot path for every reply: checksums in one pass, unlike
 * vxc_frame_finish_with_borrowed_bytes(). */
int vxc_frame_finish(struct vxc_buffer *out, size_t offset)
{
    return vxc_frame_finish_with_size_limit(out, offset, VXC_FRAME_SIZE_MAX);
}

int vxc_frame_finish_with_size_limit(struct vxc_buffer *out, size_t offset, uint32_t size_max)
{
    int rv = write_frame_size(out, offset, 0, size_max);
    uint8_t *p;

    if (rv != 0) {
        return rv;
    }
    p = out->data + offset;
    vxc_store_u32(p + AT_CHECKSUM, checksum_of(p, vxc_load_u32(p + AT_SIZE)));
    return 0;
}

void vxc_frame_rewrite_request_id(uint8_t *frame, uint32_t request_id)
{
    vxc_store_u32(frame + AT_REQUEST_ID, request_id);
    vxc_store_u32(frame + AT_CHECKSUM, checksum_of(frame, vxc_load_u32(frame + AT_SIZE)));
}

uint32_t vxc_frame_size(const uint8_t *frame)
{
    return vxc_load_u32(frame + AT_SIZE);
}

int vxc_frame_put_fragment_header(struct vxc_buffer *out, size_t payload_size, bool has_more)
{
    uint8_t header[VXC_FRAME_HEADER_SIZE] = {[AT_VERSION] = VXC_PROTOCOL_VERSION};

    header[AT_FLAGS] = has_more ? VXC_FRAME_EVENT | VXC_FRAME_MORE : VXC_FRAME_EVENT;
    vxc_store_u32(header + AT_SIZE, (uint32_t)(sizeof header + payload_size));
    vxc_store_u16(header + AT_KIND, VXC_KIND_FRAGMENT);
    vxc_store_u32(header + AT_CHECKSUM, checksum_of(header, sizeof header));
    return vxc_buffer_append(out, header, sizeof header);
}
