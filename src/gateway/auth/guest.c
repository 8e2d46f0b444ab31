/* Guest connections, which are accepted above the connection limit. A guest whose hello names the
 * `vxc` tool may send a few administrative requests, so that an operator can diagnose the problem
 * and free connections. Other guests are closed.
 */
#include "gateway/internal.h"

#include <string.h>

static bool is_named(const struct vxc_msg_hello *hello, const char *name)
{
    return hello->client_name.size == strlen(name) &&
           memcmp(hello->client_name.data, name, hello->client_name.size) == 0;
}

static bool is_operators_hello(const struct vxc_frame *frame)
{
    struct vxc_message m;

    return frame->kind == VXC_KIND_HELLO &&
           vxc_message_decode(frame->kind, frame->payload, &m) == 0 &&
           (is_named(&m.hello, "vxc") || is_named(&m.hello, "vxc status") ||
            is_named(&m.hello, "vxc top"));
}

bool vxc_guest_is_served(struct vxc_caller *caller, const struct vxc_frame *frame)
{
    static const char reason[] = "this node has reached its connection limit (--connections-max)";

    if (is_operators_hello(frame)) {
        caller->operates = true;
    }
    if (caller->operates &&
        (vxc_message_has(frame->kind, VXC_TRAIT_GUEST) || (frame->flags & VXC_FRAME_PING) != 0)) {
        return true;
    }
    if (caller->operates) { /* the client retries, and gets the next free slot */
        vxc_pending_refuse_frame(caller, frame, VXC_EBUSY, reason);
        return false;
    }
    if (frame->kind == VXC_KIND_HELLO) {
        vxc_reply_error(caller, frame->kind, frame->request_id, VXC_ELIMIT, reason);
    }
    vxc_conn_cut(caller->conn, VXC_ELIMIT, "connection limit reached", true);
    return false;
}
