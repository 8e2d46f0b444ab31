/* Schedules connections whose requests read the state from disk.
 *
 * Such a read blocks the event loop. A connection that has stalled it for VXC_STALL_US_PER_STEP is
 * paused, and each turn resumes the one that has waited longest. A connection that uses only cached
 * rows is in that queue only between the steps of a long range.
 *
 * The rows of a write are prefetched before it is proposed. Its own connection then waits for the
 * disk, instead of all later writes in the Raft log.
 */
#ifndef VXC_GATEWAY_SCHEDULING_DISK_STALL_H
#define VXC_GATEWAY_SCHEDULING_DISK_STALL_H

#include "fsm/prefetch.h"

#include <sys/queue.h>

struct vxc_caller;
struct vxc_gateway;

struct vxc_disk_stall_account {
    /* bytes of map reads behind a write that have not yet been counted as a scan (read.c) */
    uint64_t read_bytes;
    uint64_t stalled_us; /* loop stall caused since the connection was last resumed */
    /* the rows of the connection's next, postponed write have been prefetched */
    bool is_prefetched;
    struct vxc_prefetch read, write;
    TAILQ_ENTRY(vxc_caller) paused_link; /* valid with VXC_PAUSE_DISK_STALL */
};

struct vxc_disk_stall_scheduler {
    TAILQ_HEAD(, vxc_caller) paused;
    /* Stall time in this turn. A request adds at most VXC_STALL_US_PER_STEP, so that one slow read
     * does not block other connections. */
    uint64_t stalled_us;
    uint64_t recent_us; /* moving sum of recent requests' stalls */
};

/* Whether all requests that could stall must wait for the next turn. */
static inline bool vxc_disk_stall_turn_limit_reached(const struct vxc_disk_stall_scheduler *cold)
{
    return cold->stalled_us >= VXC_READ_WORK_PER_TURN / VXC_WORK_PER_STALLED_US;
}

/* Defers a request that could stall to a later turn. Pauses the connection if it has stalled the
 * loop at all. */
void vxc_disk_stall_defer_request(struct vxc_caller *caller);
/* Charges a stall of the loop to the connection, and pauses it at VXC_STALL_US_PER_STEP. */
void vxc_disk_stall_charge(struct vxc_caller *caller, uint64_t stalled_us);
/* Runs one step of vxc_fsm_prefetch(), charged to the connection. If incomplete, pauses it and
 * returns false. */
bool vxc_disk_stall_prefetch_rows(struct vxc_caller *caller, const struct vxc_command *command,
                                  struct vxc_prefetch *progress);
/* Called when the connection closes. */
void vxc_disk_stall_on_close(struct vxc_caller *caller);
/* Resumes the connection that has waited longest. Called once per turn. */
void vxc_disk_stall_resume_next(struct vxc_gateway *gateway);

#endif
