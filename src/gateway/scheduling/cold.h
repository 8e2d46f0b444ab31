/* Connections whose requests read the state from the disk.
 *
 * Such a read blocks the event loop. A connection that has stalled it for VXC_STALL_US_PER_STEP is
 * paused, and each turn resumes the one that has waited longest. A connection that uses only cached
 * rows is in that queue only between the steps of a long range.
 *
 * The rows of a write are prefetched before it is proposed. Its own connection then waits for the
 * disk, instead of all later writes in the Raft log. */
#ifndef VXC_GATEWAY_SCHEDULING_COLD_H
#define VXC_GATEWAY_SCHEDULING_COLD_H

#include "fsm/prefetch.h"

#include <sys/queue.h>

struct vxc_caller;
struct vxc_gateway;

struct vxc_cold_share {
    uint64_t stalled_us; /* since it was last resumed */
    bool is_prefetched;  /* the write that was put back */
    struct vxc_prefetch read, write;
    TAILQ_ENTRY(vxc_caller) of_paused; /* valid with VXC_PAUSE_COLD */
};

struct vxc_cold {
    TAILQ_HEAD(, vxc_caller) paused;
    /* In this turn. A request counts one step at most, so that one slow read excludes nobody. */
    uint64_t stalled_us;
    uint64_t recent_us; /* a moving sum of the stalls of recent requests */
};

/* Whether all requests that could stall must wait for the next turn. */
static inline bool vxc_cold_turn_is_full(const struct vxc_cold *cold)
{
    return cold->stalled_us >= VXC_READ_WORK_PER_TURN / VXC_WORK_PER_STALLED_US;
}

/* The connection has a request that must wait for that. If it has stalled at all, it is paused. */
void vxc_cold_yield(struct vxc_caller *caller);
/* A request of this connection has stalled the loop. */
void vxc_cold_charge(struct vxc_caller *caller, uint64_t stalled_us);
/* A step of vxc_fsm_prefetch(), charged to the connection. If it returns false, that is paused. */
bool vxc_cold_prefetch(struct vxc_caller *caller, const struct vxc_command *command,
                       struct vxc_prefetch *progress);
/* The connection is closed. */
void vxc_cold_forget(struct vxc_caller *caller);
/* Once per turn. */
void vxc_cold_turn(struct vxc_gateway *gateway);

#endif
