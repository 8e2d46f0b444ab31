/* Encodes public requests as message payloads, and decodes messages into public replies and
 * notices. No I/O. Decoded values borrow from the input.
 */
#ifndef VXC_CLIENT_PAYLOAD_PAYLOAD_H
#define VXC_CLIENT_PAYLOAD_PAYLOAD_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "vxc/client.h"
#include "wire/message.h"

/* Appends the payload of a request. VXC_EINVAL (unknown operation, field out of range), VXC_ETOOBIG
 * (key, name or value over its limit), VXC_ENOMEM; `out` is then unchanged. */
[[nodiscard]] int vxc_payload_write(const struct vxc_request *request, struct vxc_buffer *out,
                                    struct vxc_error *err);

/* Like vxc_payload_write(), but does not copy a large value with VXC_REQUEST_BORROW. *lent is that
 * value, or empty, and *lent_at its offset in `out`. */
[[nodiscard]] int vxc_payload_write_zero_copy(const struct vxc_request *request,
                                              struct vxc_buffer *out, struct vxc_slice *lent,
                                              size_t *lent_at, struct vxc_error *err);

/* Whether the operation changes nothing, so that it is safe to repeat. */
bool vxc_operation_is_read(int operation);
/* Membership changes are not sequenced, and VXC_EBUSY is their result rather than a reason to
 * retry. */
bool vxc_operation_is_membership_change(int operation);

/* Decodes the reply to any request. A message that is not a reply yields the code VXC_EPROTO. */
void vxc_payload_read_reply(uint16_t kind, struct vxc_slice payload, struct vxc_reply *reply,
                            struct vxc_error *err);
void vxc_payload_reply_from_message(const struct vxc_message *message, struct vxc_reply *reply,
                                    struct vxc_error *err);

/* Makes a deep copy, which `to` owns. Without memory, sets `to` to VXC_ENOMEM and returns false. */
bool vxc_reply_copy(struct vxc_reply *to, const struct vxc_reply *from);
/* What the caller gets if there is no memory for the result of this operation. */
struct vxc_reply vxc_reply_without_memory(int operation);
/* Copies the result of this operation, or falls back to vxc_reply_without_memory(). */
void vxc_reply_copy_result(struct vxc_reply *to, const struct vxc_reply *from, int operation);
/* Replaces the reply with an error. The text is copied. */
void vxc_reply_fail(struct vxc_reply *reply, int code, const char *text);

/* Converts an event to a notice. VXC_EKIND for other messages, including VXC_KIND_EVENT_LOCK, which
 * the core handles itself. */
[[nodiscard]] int vxc_payload_read_notice(const struct vxc_message *message,
                                          struct vxc_notice *notice);

static inline struct vxc_slice vxc_slice_of(struct vxc_bytes bytes)
{
    return vxc_slice(bytes.data, bytes.size);
}

static inline struct vxc_bytes vxc_bytes_of(struct vxc_slice slice)
{
    return vxc_bytes(slice.data, slice.size);
}

static inline bool vxc_bytes_equal(struct vxc_bytes a, struct vxc_bytes b)
{
    return vxc_slice_equal(vxc_slice_of(a), vxc_slice_of(b));
}

/* Limits a scan or list to the keys or names with a prefix. The caller still filters the rows: a
 * server compares only the start of a long prefix. */
static inline void vxc_request_set_prefix(struct vxc_request *request, struct vxc_slice prefix)
{
    if (prefix.size > 0) {
        request->flags |= VXC_REQUEST_PREFIX;
        request->key = vxc_bytes(prefix.data, (size_t)vxc_min_u64(prefix.size, VXC_KEY_SIZE_MAX));
    }
}

#endif
