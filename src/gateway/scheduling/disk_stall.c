#include "gateway/scheduling/disk_stall.h"

#include "base/minmax.h"
#include "gateway/internal.h"

/* number of recent stalls that are averaged; covers several bursts of a 500 IOPS disk */
enum { RECENT_STALLS = 256 };

static void pause_and_enqueue(struct vxc_caller *caller)
{
    if (!vxc_caller_is_paused(caller, VXC_PAUSE_DISK_STALL) && caller->conn != NULL) {
        TAILQ_INSERT_TAIL(&caller->gateway->cold.paused, caller, cold.paused_link);
        vxc_caller_set_pause(caller, VXC_PAUSE_DISK_STALL, true);
    }
}

void vxc_disk_stall_defer_request(struct vxc_caller *caller)
{
    if (caller->cold.stalled_us != 0) {
        pause_and_enqueue(caller);
    } else {
        caller->gateway->rounds.yielded = true;
    }
}

void vxc_disk_stall_charge(struct vxc_caller *caller, uint64_t stalled_us)
{
    struct vxc_disk_stall_scheduler *cold = &caller->gateway->cold;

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
        pause_and_enqueue(caller);
    }
}

bool vxc_disk_stall_prefetch_rows(struct vxc_caller *caller, const struct vxc_command *command,
                                  struct vxc_prefetch *progress)
{
    struct vxc_fsm *fsm = caller->gateway->options.fsm;
    const uint64_t begun_us = vxc_fsm_disk_stall_us(fsm);
    const bool is_complete = vxc_fsm_prefetch(fsm, command, progress);

    vxc_disk_stall_charge(caller, vxc_fsm_disk_stall_us(fsm) - begun_us);
    if (!is_complete) {
        pause_and_enqueue(caller);
    }
    return is_complete;
}

/* Leaves the connection paused, because its waiting requests may put it back into the queue. */
static void dequeue(struct vxc_caller *caller)
{
    if (vxc_caller_is_paused(caller, VXC_PAUSE_DISK_STALL)) {
        TAILQ_REMOVE(&caller->gateway->cold.paused, caller, cold.paused_link);
    }
    caller->pause_reasons &= ~(unsigned)VXC_PAUSE_DISK_STALL;
    caller->cold.stalled_us = 0;
}

void vxc_disk_stall_on_close(struct vxc_caller *caller)
{
    dequeue(caller);
    vxc_buffer_free(&caller->cold.read.last_key);
    vxc_buffer_free(&caller->cold.write.last_key);
}

void vxc_disk_stall_resume_next(struct vxc_gateway *g)
{
    struct vxc_caller *first = TAILQ_FIRST(&g->cold.paused);

    g->cold.stalled_us = 0;
    if (first != NULL) {
        dequeue(first);
        vxc_caller_resume(first);
        vxc_caller_update_pause(first);
    }
}
