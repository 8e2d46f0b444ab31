#include "gateway/scheduling/cold.h"

#include "base/minmax.h"
#include "gateway/internal.h"

/* number of recent stalls that are averaged; covers several bursts of a 500 IOPS disk */
enum { RECENT_STALLS = 256 };

static void enqueue(struct vxc_caller *caller)
{
    if (!vxc_caller_is_paused(caller, VXC_PAUSE_COLD) && caller->conn != NULL) {
        TAILQ_INSERT_TAIL(&caller->gateway->cold.paused, caller, cold.paused_link);
        vxc_caller_set_pause(caller, VXC_PAUSE_COLD, true);
    }
}

void vxc_cold_yield(struct vxc_caller *caller)
{
    if (caller->cold.stalled_us != 0) {
        enqueue(caller);
    } else {
        caller->gateway->rounds.yielded = true;
    }
}

void vxc_cold_charge(struct vxc_caller *caller, uint64_t stalled_us)
{
    struct vxc_cold *cold = &caller->gateway->cold;

    if (stalled_us == 0) {
        return;
    }
    /* An IOPS-limited disk completes many reads quickly and then delays one, so charge at least the
     * average. */
    cold->recent_us += stalled_us - cold->recent_us / RECENT_STALLS;
    stalled_us = vxc_max_u64(stalled_us, cold->recent_us / RECENT_STALLS);
    cold->stalled_us += vxc_min_u64(stalled_us, VXC_STALL_US_PER_STEP);
    caller->cold.stalled_us += stalled_us;
    if (caller->cold.stalled_us >= VXC_STALL_US_PER_STEP) {
        enqueue(caller);
    }
}

bool vxc_cold_prefetch(struct vxc_caller *caller, const struct vxc_command *command,
                       struct vxc_prefetch *progress)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    const uint64_t begun_us = vxc_fsm_stalled_us(fsm);
    const bool is_complete = vxc_fsm_prefetch(fsm, command, progress);

    vxc_cold_charge(caller, vxc_fsm_stalled_us(fsm) - begun_us);
    if (!is_complete) {
        enqueue(caller);
    }
    return is_complete;
}

/* Leaves the connection paused, because its waiting requests may put it back into the queue. */
static void dequeue(struct vxc_caller *caller)
{
    if (vxc_caller_is_paused(caller, VXC_PAUSE_COLD)) {
        TAILQ_REMOVE(&caller->gateway->cold.paused, caller, cold.paused_link);
    }
    caller->pause_reasons &= ~(unsigned)VXC_PAUSE_COLD;
    caller->cold.stalled_us = 0;
}

void vxc_cold_forget(struct vxc_caller *caller)
{
    dequeue(caller);
    vxc_buffer_free(&caller->cold.read.last_key);
    vxc_buffer_free(&caller->cold.write.last_key);
}

void vxc_cold_turn(struct vxc_gateway *g)
{
    struct vxc_caller *first = TAILQ_FIRST(&g->cold.paused);

    g->cold.stalled_us = 0;
    if (first != NULL) {
        dequeue(first);
        vxc_caller_resume(first);
        vxc_caller_update_pause(first);
    }
}
