/* The limit of the write queue: the proposals that are not applied yet.
 *
 * The queue may hold what the cluster has completed in about the last half election timeout. By
 * Little's law, that is then also its delay, whichever disk or link is the bottleneck. */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

void vxc_replica_measure_write_throughput(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_write_queue_rate *q = &replica->queue;
    const uint64_t delay_ms =
        vxc_min_u64(vxc_max_u64(replica->options.election_timeout_ms / 2, VXC_QUEUE_DELAY_MS_MIN),
                    VXC_QUEUE_DELAY_MS_MAX);

    if (now_ms != q->measured_ms) {
        q->recent_bytes = q->recent_bytes * delay_ms / (delay_ms + now_ms - q->measured_ms);
        q->measured_ms = now_ms;
    }
    q->recent_bytes += replica->proposals.applied_bytes - q->applied_bytes;
    q->applied_bytes = replica->proposals.applied_bytes;
}

/* A write that will be redirected or rejected must not wait for a queue that may never move. */
static bool accepts_writes(const struct vxc_replica *replica)
{
    return replica->ready && replica->admission.quorum <= VXC_SHORTAGE_HEADROOM &&
           !vxc_replica_log_is_blocked(replica);
}

static bool are_state_commits_congested(const struct vxc_replica *replica)
{
    const struct vxc_proposals *p = &replica->proposals;

    return vxc_write_behind_is_congested(&replica->write_behind, p->submitted_ops + p->open_ops,
                                         vxc_proposals_bytes(p)) &&
           !VXC_PLANTED(commit_stops_light_writers);
}

uint64_t vxc_replica_queue_bytes(const struct vxc_replica *replica)
{
    return vxc_proposals_bytes(&replica->proposals);
}

uint64_t vxc_replica_queue_space(const struct vxc_replica *replica,
                                 enum vxc_write_priority priority)
{
    /* The highest priority gets twice this limit, and one write of any size may follow. */
    const uint64_t window_max = vxc_min_u64(VXC_LOG_UNCOMMITTED_MAX - VXC_ENTRY_SIZE_MAX - VXC_MIB,
                                            replica->options.budget->inflight) /
                                2;
    const uint64_t window =
        VXC_PLANTED(limited_queue_ignores_delay)
            ? window_max
            : vxc_min_u64(VXC_QUEUE_BYTES_MIN + replica->queue.recent_bytes, window_max);
    const uint64_t limit = window + window * (uint64_t)priority / VXC_PRIORITY_HIGH;

    if (!accepts_writes(replica)) {
        return UINT64_MAX;
    }
    if (priority == VXC_PRIORITY_LOW && are_state_commits_congested(replica)) {
        return 0;
    }
    return limit - vxc_min_u64(limit, vxc_replica_queue_bytes(replica));
}

void vxc_replica_record_write_queue_wait(struct vxc_replica *replica)
{
    vxc_replica_record_write_wait(replica,
                                  vxc_write_behind_is_congested(&replica->write_behind, 0, 0)
                                      ? VXC_WAIT_COMMIT_BACKLOG
                                      : VXC_WAIT_WRITE_QUEUE);
}
