#include "gateway/cold.h"

#include "base/order.h"
#include "gateway/gateway_internal.h"

void vxc_cold_charge(struct vxc_caller *caller, uint64_t stalled_us)
{
    struct vxc_cold *cold = &caller->gateway->cold;

    cold->stalled_us += vxc_min_u64(stalled_us, VXC_STALL_US_PER_STEP);
    caller->cold.stalled_us += stalled_us;
    if (caller->cold.stalled_us >= VXC_STALL_US_PER_STEP && !caller->cold.is_paused &&
        caller->conn != NULL) {
        caller->cold.is_paused = true;
        TAILQ_INSERT_TAIL(&cold->paused, caller, cold.of_paused);
        vxc_caller_update_pause(caller);
    }
}

bool vxc_cold_prefetch(struct vxc_caller *caller, const struct vxc_command *command,
                       struct vxc_prefetch *progress)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    const uint64_t begun_us = vxc_fsm_stalled_us(fsm);
    const bool is_complete = vxc_fsm_prefetch(fsm, command, progress);

    vxc_cold_charge(caller, vxc_fsm_stalled_us(fsm) - begun_us);
    return is_complete;
}

static void unpause(struct vxc_caller *caller)
{
    if (caller->cold.is_paused) {
        TAILQ_REMOVE(&caller->gateway->cold.paused, caller, cold.of_paused);
    }
    caller->cold.is_paused = false;
    caller->cold.stalled_us = 0;
}

void vxc_cold_forget(struct vxc_caller *caller)
{
    unpause(caller);
    vxc_buffer_free(&caller->cold.read.last);
    vxc_buffer_free(&caller->cold.write.last);
}

void vxc_cold_turn(struct vxc_gateway *g)
{
    struct vxc_caller *first = TAILQ_FIRST(&g->cold.paused);

    g->cold.stalled_us = 0;
    if (first != NULL) {
        unpause(first);
        vxc_caller_resume(first);
        vxc_caller_update_pause(first);
    }
}
