/* Frame encoding and validation.
 *
 *   checksum u32 | size u32 | protocol_version u8 | flags u8 | message_kind u16 |
 *   request_id u32 | payload
 *
 * Little-endian. size covers the whole frame; checksum is the CRC-32 (IEEE) of everything after it.
 * Sizes are checked before any arithmetic or allocation. With the flag SEQUENCED, the payload
 * begins with sequence u64 and floor u64, for exactly-once writes (src/fsm). No I/O, and no
 * allocation except in the caller's buffer.
 */
#ifndef VXC_WIRE_FRAME_H
#define VXC_WIRE_FRAME_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"

#include <stdint.h>

enum { VXC_PROTOCOL_VERSION = 1, VXC_FRAME_SEQUENCED_SIZE = 16 };

enum vxc_frame_flags : uint8_t {
    VXC_FRAME_REQUEST = 1,
    VXC_FRAME_RESPONSE = 2,
    VXC_FRAME_PING = 4,
    VXC_FRAME_PONG = 8,
    VXC_FRAME_EVENT = 16,     /* pushed; request_id 0 */
    VXC_FRAME_SEQUENCED = 32, /* payload begins with sequence and floor */
    VXC_FRAME_STALE = 64,     /* a follower or standby may serve the read */
    VXC_FRAME_MORE = 128,     /* a second response (queued lock) or another fragment follows */
};

struct vxc_frame {
    uint8_t version;
    uint8_t flags;
    uint16_t kind;
    uint32_t request_id;
    uint64_t sequence; /* 0 unless SEQUENCED */
    uint64_t floor;
    struct vxc_slice payload; /* after sequence and floor; borrowed from the input */
    uint32_t size;            /* bytes of the whole frame */
};

/* Decodes the frame at the start of `bytes`.
 *   0           *frame is complete and valid; consume frame->size bytes
 *   VXC_EBUSY   more bytes are needed; *need is the frame's size if known, else 16
 * After VXC_EPROTO (too short for its headers), VXC_ETOOBIG, VXC_ECRC or VXC_EVERSION, close the
 * stream. The size is checked as soon as 8 bytes have arrived. */
[[nodiscard]] int vxc_frame_decode(struct vxc_slice bytes, uint32_t size_max,
                                   struct vxc_frame *frame, uint32_t *need);

/* Parses the first frame without verifying its checksum, so use the result only as a hint. Returns
 * false if the frame is incomplete. */
bool vxc_frame_peek(struct vxc_slice bytes, struct vxc_frame *frame);

/* Decodes the headers of a large frame that is processed in chunks; frame->payload is the part
 * received so far. Do not trust the frame until *checksum matches the CRC-32 of all bytes from
 * VXC_FRAME_CHECKED_FROM on. Errors as for vxc_frame_decode(), except VXC_ECRC; VXC_EBUSY until the
 * headers have arrived. */
enum { VXC_FRAME_CHECKED_FROM = 4 };
[[nodiscard]] int vxc_frame_decode_head(struct vxc_slice bytes, uint32_t size_max,
                                        struct vxc_frame *frame, uint32_t *checksum);

/* Appends a frame header to `out` and returns its offset. Append the payload, then call
 * vxc_frame_finish(). A buffer may hold several frames. */
size_t vxc_frame_begin(struct vxc_buffer *out, uint8_t flags, uint16_t kind, uint32_t request_id);
/* Like vxc_frame_begin(), with sequence, floor and the SEQUENCED flag. */
size_t vxc_frame_begin_sequenced(struct vxc_buffer *out, uint8_t flags, uint16_t kind,
                                 uint32_t request_id, uint64_t sequence, uint64_t floor);
/* Fills in the size and checksum. Removes the frame on VXC_ETOOBIG (above VXC_FRAME_SIZE_MAX) or
 * VXC_ENOMEM (begin had failed). If appending the payload fails, call vxc_frame_cancel()
 * instead. */
[[nodiscard]] int vxc_frame_finish(struct vxc_buffer *out, size_t offset);
/* Like vxc_frame_finish(), with another size limit, for peer frames. */
[[nodiscard]] int vxc_frame_finish_with_size_limit(struct vxc_buffer *out, size_t offset,
                                                   uint32_t size_max);
void vxc_frame_cancel(struct vxc_buffer *out, size_t offset);
/* Like vxc_frame_finish(), for a payload that includes `hole` without copying it. The sender
 * inserts those bytes at offset `hole_at` of `out`; size and checksum cover them. */
[[nodiscard]] int vxc_frame_finish_with_borrowed_bytes(struct vxc_buffer *out, size_t offset,
                                                       struct vxc_slice hole, size_t hole_at);

/* The size in the header of a valid frame. */
uint32_t vxc_frame_size(const uint8_t *frame);
/* Appends the header of a fragment; the sender adds `payload_size` bytes of a larger frame. The
 * checksum covers only the header, because that frame has its own. VXC_ENOMEM. */
[[nodiscard]] int vxc_frame_put_fragment_header(struct vxc_buffer *out, size_t payload_size,
                                                bool has_more);

/* Sets the request id and recomputes the checksum, for a modified copy of a finished frame. */
void vxc_frame_rewrite_request_id(uint8_t *frame, uint32_t request_id);

#endif
