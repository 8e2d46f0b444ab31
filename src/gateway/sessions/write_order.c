/* Keeps a session's writes in order when one is refused before it reaches the Raft log.
 *
 * The client retries a write that was refused as busy or redirected. If a later write were accepted
 * meanwhile, the state machine would have to fail that retry (fsm/sessions/reply.h). So the later
 * writes are refused too, until the client restarts with its oldest one.
 */
#include "base/planted.h"
#include "gateway/internal.h"

bool vxc_write_order_is_enforced(const struct vxc_caller *caller, uint64_t sequence)
{
    return sequence != 0 && (caller->features & VXC_FEATURE_ORDER) != 0 &&
           !VXC_PLANTED(order_not_enforced);
}

void vxc_write_order_on_refusal(const struct vxc_pending_request *request, int code)
{
    if ((code == VXC_EBUSY || code == VXC_ENOTPRIMARY) &&
        vxc_write_order_is_enforced(request->caller, request->sequence) &&
        !VXC_PLANTED(gateway_accepts_after_refusal)) {
        request->caller->awaits_restart = true;
    }
}

/* Refusals end when the client resends its oldest write, at floor + 1. Lower sequence numbers only
 * repeat queued lock acquires, and always pass. */
bool vxc_write_order_admits(struct vxc_caller *caller, const struct vxc_frame *frame)
{
    if (!caller->awaits_restart || frame->sequence <= frame->floor) {
        return true;
    }
    caller->awaits_restart = frame->sequence != frame->floor + 1;
    return !caller->awaits_restart;
}
