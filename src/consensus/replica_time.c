/* Cluster time across idle periods, failovers and restarts (stamp.h has the arithmetic).
 *
 * Only what is in the log survives a restart, so an idle primary writes empty entries (ticks) while
 * a deadline is pending. A follower counts the time since it applied the last stamp, and continues
 * from there if it is elected. It applies an entry after the primary stamped it, so it never counts
 * more than has elapsed. */
#include "consensus/replica_internal.h"

#include "base/order.h"
#include "base/planted.h"

#include <inttypes.h>

void vxc_replica_count_time(struct vxc_replica *replica)
{
    if (replica->leader != 0) {
        vxc_stamp_look(&replica->stamp, vxc_replica_now_ns(replica));
    } else {
        vxc_stamp_skip(&replica->stamp, vxc_replica_now_ns(replica)); /* nobody can renew a TTL */
    }
}

void vxc_replica_follow_time(struct vxc_replica *replica)
{
    if (replica->role != VXC_ENGINE_LEADER) {
        vxc_stamp_restart(&replica->stamp, vxc_fsm_stamp_ms(replica->options.fsm),
                          vxc_replica_now_ns(replica));
    }
}

/* The stamp of the last command entry in the log. False when that entry is applied. */
static bool find_unapplied_stamp(struct vxc_replica *replica, uint64_t *stamp_ms)
{
    struct vxc_log *log = replica->options.log;

    for (uint64_t i = vxc_log_last_index(log); i > replica->applied_index; i--) {
        struct vxc_error err = {0};
        struct vxc_log_entry entry;
        struct vxc_entry_head head;
        struct vxc_slice rest;

        if (vxc_log_type(log, i) != VXC_LOG_COMMAND) {
            continue;
        }
        if (vxc_log_get(log, i, &entry, &err) != 0) {
            (void)vxc_error_prefix(&err, "entry %" PRIu64, i);
            vxc_replica_end_unread(&err, "reading the Raft log");
        }
        /* An unreadable entry stops the node when it is applied. */
        *stamp_ms = vxc_entry_read_head(entry.payload, &head, &rest) == 0 ? head.stamp_ms : 0;
        return true;
    }
    return false;
}

void vxc_replica_take_over_time(struct vxc_replica *replica)
{
    uint64_t stamp_ms;

    /* What was counted since an earlier entry says nothing about the age of a later one: the old
     * primary may have been suspended between the two. */
    if (!find_unapplied_stamp(replica, &stamp_ms)) {
        stamp_ms = vxc_stamp_counted(&replica->stamp);
    }
    replica->term_began_ms = vxc_max_u64(stamp_ms, vxc_fsm_stamp_ms(replica->options.fsm));
    vxc_stamp_restart(&replica->stamp, replica->term_began_ms, vxc_replica_now_ns(replica));
}

/* The cluster time of the next periodic tick. Intervals double from the start of the term, so that
 * time also advances on a node that crashes more often than the longest interval. */
static uint64_t next_tick_ms(const struct vxc_replica *replica)
{
    const uint64_t stamped_ms = replica->stamp.stamped_ms;

    return stamped_ms +
           vxc_min_u64(VXC_TICK_MS_MAX,
                       vxc_max_u64(VXC_TICK_MS_MIN, stamped_ms - replica->term_began_ms));
}

uint64_t vxc_replica_tick(struct vxc_replica *replica)
{
    uint64_t due_ms = vxc_fsm_next_deadline_ms(replica->options.fsm);
    uint64_t estimate_ms;

    if (!replica->ready || due_ms == UINT64_MAX) {
        return UINT64_MAX;
    }
    /* The log's reserve is kept for removals and expiry. */
    if (vxc_replica_admit_entry(replica, VXC_WRITE_HOUSEKEEPING, 0) == VXC_ACCEPT &&
        !VXC_PLANTED(idle_time_not_logged)) {
        due_ms = vxc_min_u64(due_ms, next_tick_ms(replica));
    }
    estimate_ms = vxc_stamp_estimate(&replica->stamp, vxc_replica_now_ns(replica));
    if (due_ms > estimate_ms) {
        return due_ms - estimate_ms;
    }
    vxc_replica_submit_tick(replica);
    return UINT64_MAX; /* whatever is in flight wakes us when it is applied */
}

void vxc_replica_save_time(struct vxc_replica *replica)
{
    if (replica->ready && vxc_engine_is_alone(replica->engine) &&
        vxc_fsm_next_deadline_ms(replica->options.fsm) != UINT64_MAX) {
        vxc_replica_submit_tick(replica);
    }
}

uint64_t vxc_replica_time_ms(const struct vxc_replica *replica)
{
    return vxc_replica_is_primary(replica)
               ? vxc_stamp_estimate(&replica->stamp, vxc_replica_now_ns(replica))
               : vxc_fsm_stamp_ms(replica->options.fsm);
}
