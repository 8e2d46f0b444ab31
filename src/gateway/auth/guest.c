/* Guest connections, which are accepted above the connection limit. A guest whose hello names the
 * `vxc` tool may send a few administrative requests, so that an operator can diagnose the problem
 * and free connections. Other guests are closed.
 */
#include "gateway/internal.h"

bool vxc_is_operator_tool(struct vxc_slice client_name)
{
    return vxc_slice_equal(client_name, vxc_slice_of_string("vxc")) ||
           vxc_slice_equal(client_name, vxc_slice_of_string("vxc status")) ||
           vxc_slice_equal(client_name, vxc_slice_of_string("vxc top"));
}

static bool is_operator_hello(const struct vxc_frame *frame)
{
    struct vxc_message m;

    return frame->kind == VXC_KIND_HELLO &&
           vxc_message_decode(frame->kind, frame->payload, &m) == 0 &&
           vxc_is_operator_tool(m.hello.client_name);
}

bool vxc_guest_admit(struct vxc_caller *caller, const struct vxc_frame *frame)
{
    static const char reason[] = "this node has reached its connection limit (--connections-max)";

    if (is_operator_hello(frame)) {
        caller->claims_operator = true;
    }
    if (caller->claims_operator && (vxc_message_has_trait(frame->kind, VXC_TRAIT_GUEST) ||
                                    (frame->flags & VXC_FRAME_PING) != 0)) {
        return true;
    }
    if (caller->claims_operator) { /* the client retries, and gets the next free slot */
        vxc_pending_refuse_frame(caller, frame, VXC_EBUSY, reason);
        return false;
    }
    if (frame->kind == VXC_KIND_HELLO) {
        vxc_reply_error(caller, frame->kind, frame->request_id, VXC_ELIMIT, reason);
    }
    vxc_conn_disconnect(caller->conn, VXC_ELIMIT, "connection limit reached", true);
    return false;
}
