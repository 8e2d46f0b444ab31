/* Payloads: public requests to message bytes, and message bytes to public replies and notices.
 * Pure. What replies point to borrows from the bytes that were read. */
#ifndef VXC_CLIENT_PAYLOAD_PAYLOAD_H
#define VXC_CLIENT_PAYLOAD_PAYLOAD_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/minmax.h"
#include "vxc/client.h"
#include "wire/message.h"

/* Appends the payload of a request. VXC_EINVAL (no such operation, a field out of range),
 * VXC_ETOOBIG (a key, name or value over its bound), VXC_ENOMEM; `out` is then as before. */
int vxc_payload_write(const struct vxc_request *request, struct vxc_buffer *out,
                      struct vxc_error *err);

/* The same, but does not copy a large value that the request lends (VXC_REQUEST_BORROW): *lent is
 * the value and *lent_at the place in `out` where its bytes belong. *lent is empty when all was
 * copied. */
int vxc_payload_write_around(const struct vxc_request *request, struct vxc_buffer *out,
                             struct vxc_slice *lent, size_t *lent_at, struct vxc_error *err);

/* True when the operation changes nothing, so that it may be asked twice. */
bool vxc_operation_is_read(int operation);
/* True for changes of the members. They have no place in a session's sequence, and "busy" is an
 * answer to them that says what to do. */
bool vxc_operation_is_of_members(int operation);

/* For a reply from a release before 0.4.0, which reports a condition on a lock as invalid: changes
 * that error to VXC_EUNSUPPORTED. `kind` and `payload` are those of the request. */
void vxc_payload_explain_old_server(uint16_t kind, struct vxc_slice payload,
                                    struct vxc_reply *reply);

/* Reads a reply of any request; a message that cannot be one is a reply with code VXC_EPROTO. */
void vxc_payload_read_reply(uint16_t kind, struct vxc_slice payload, struct vxc_reply *reply,
                            struct vxc_error *err);
void vxc_payload_reply_of(const struct vxc_message *message, struct vxc_reply *reply,
                          struct vxc_error *err);

/* Copies a reply together with all that it points to; `to` owns that then. Without memory it is
 * VXC_ENOMEM, and the result is false. */
bool vxc_reply_copy(struct vxc_reply *to, const struct vxc_reply *from);
/* What the caller gets if there is no memory for the result of this operation. */
struct vxc_reply vxc_reply_without_memory(int operation);
/* Copies the result of this operation, or falls back to vxc_reply_without_memory(). */
void vxc_reply_copy_result(struct vxc_reply *to, const struct vxc_reply *from, int operation);
/* Fails a reply, whatever it was, with a text that is copied. */
void vxc_reply_fail(struct vxc_reply *reply, int code, const char *text);

/* Reads an event into a notice. VXC_EKIND for kinds that are none, VXC_EPROTO. Event kind 233 (the
 * outcome of an acquire) is not one: the core deals with it. */
int vxc_payload_read_notice(const struct vxc_message *message, struct vxc_notice *notice);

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
 * server compares only the start of a long prefix, and one before 0.5.0 ignores it. */
static inline void vxc_request_set_prefix(struct vxc_request *request, struct vxc_slice prefix)
{
    if (prefix.size > 0) {
        request->flags |= VXC_REQUEST_PREFIX;
        request->key = vxc_bytes(prefix.data, (size_t)vxc_min_u64(prefix.size, VXC_KEY_SIZE_MAX));
    }
}

#endif
