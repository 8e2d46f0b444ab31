#include "consensus/policy/admission.h"

#include "base/planted.h"

/* This fraction of the log's reserved space is only for Raft's own entries. A restarted node must
 * append one before it can serve, and a new primary before it can commit and truncate. */
enum { ELECTION_RESERVE_DIVISOR = 4 };

const struct vxc_admission_info vxc_admissions[VXC_ADMISSION_COUNT] = {
    [VXC_WAIT_LOG_TRUNCATION] =
        {VXC_EBUSY, "log_truncation",
         "busy: the disk is nearly full, and the Raft log is being truncated; retry later"},
    [VXC_WAIT_LOG_GROWTH] =
        {VXC_EBUSY, "log_growth",
         "busy: the Raft log is being enlarged for a write of this size; retry later"},
    [VXC_WAIT_STATE_COMMIT] =
        {VXC_EBUSY, "state_commit",
         "busy: the disk is nearly full, and earlier writes must be committed first; retry later"},
    [VXC_WAIT_RECLAIM] =
        {VXC_EBUSY, "reclaim",
         "busy: a disk is full, but earlier writes may still free space; retry later"},
    [VXC_WAIT_SNAPSHOT] =
        {VXC_EBUSY, "snapshot",
         "busy: the disk is full, and a snapshot is being aborted to free space; retry later"},
    [VXC_WAIT_QUOTA] = {VXC_EBUSY, "quota",
                        "busy: the state is near its quota, and earlier writes or removals are "
                        "pending; retry later"},
    [VXC_WAIT_COMMIT_BACKLOG] =
        {VXC_EBUSY, "commit_backlog",
         "busy: too many changes are waiting to be written to the state file; retry later"},
    [VXC_WAIT_WRITE_QUEUE] = {VXC_EBUSY, "write_queue",
                              "busy: too many requests are waiting to be committed; retry later"},
    [VXC_WAIT_HANDOVER] =
        {VXC_EBUSY, "handover",
         "busy: the primary is out of disk space or memory, and transfers its role; retry later"},
    [VXC_REJECT_LOG_FULL] =
        {VXC_ENOSPC, "log_full",
         "no space: the disk of the primary is full, and its Raft log cannot be truncated; "
         "free disk space, enlarge the disk or stop long-running readers of the state"},
    [VXC_REJECT_DISK_FULL] =
        {VXC_ENOSPC, "disk_full",
         "no space: the disk of the primary is full, or too full for this write; "
         "delete data, add disk space or stop long-running readers of the state"},
    [VXC_REJECT_QUORUM_DISK_FULL] =
        {VXC_ENOSPC, "quorum_disk_full",
         "no space: the disks of too many members are full (see vxc status); "
         "delete data, free disk space or enlarge the disks"},
    [VXC_REJECT_QUOTA] =
        {VXC_ENOSPC, "quota",
         "no space: the write would exceed the state quota; delete data or raise --state-quota"},
    [VXC_REJECT_MEMORY] =
        {VXC_ENOMEM, "memory",
         "out of memory: the primary cannot extend its Raft log; give it more memory"},
    [VXC_REJECT_QUORUM_MEMORY] =
        {VXC_ENOMEM, "quorum_memory",
         "out of memory: too many members cannot extend their Raft logs; give them more memory"},
};

enum vxc_admission vxc_admission_decide_entry(const struct vxc_admission_facts *facts,
                                              enum vxc_write_class write_class,
                                              uint64_t entry_bytes)
{
    const bool removes = write_class == VXC_WRITE_REMOVAL;
    const uint64_t reserve = facts->log.reserve / (removes ? ELECTION_RESERVE_DIVISOR : 1);
    const int error = removes && facts->log_accepts_removals ? 0 : facts->log_error;

    if (error == VXC_ENOMEM) {
        return VXC_REJECT_MEMORY;
    }
    if (error == 0 && entry_bytes + reserve <= facts->log.available) {
        return VXC_ACCEPT;
    }
    return facts->truncation_frees_log && !VXC_PLANTED(space_full_log_rejects)
               ? VXC_WAIT_LOG_TRUNCATION
               : VXC_REJECT_LOG_FULL;
}

static enum vxc_admission decide_by_quota(const struct vxc_admission_facts *facts,
                                          const struct vxc_admission_request *request,
                                          uint64_t allowance)
{
    const uint64_t needed = facts->quota_in_flight + request->quota_bytes;

    if (request->quota_bytes == 0 || needed <= allowance ||
        needed - allowance <= facts->quota_left) {
        return VXC_ACCEPT;
    }
    const bool may_fit = needed - allowance - facts->quota_left <= facts->quota_reclaimable &&
                         !VXC_PLANTED(quota_ignores_reclaimable);

    return facts->quota_in_flight != 0 || may_fit ? VXC_WAIT_QUOTA : VXC_REJECT_QUOTA;
}

static enum vxc_admission decide_growing_write(const struct vxc_admission_facts *facts,
                                               const struct vxc_admission_request *request)
{
    const enum vxc_space_verdict disk =
        facts->disk == NULL ? VXC_SPACE_FITS
                            : vxc_space_check(facts->disk, &facts->backlog, request->state_bytes);

    if (disk == VXC_SPACE_FULL || facts->quorum == VXC_SHORTAGE_HEADROOM) {
        if (facts->reclaim_pending && !VXC_PLANTED(space_deletes_not_awaited)) {
            return VXC_WAIT_RECLAIM;
        }
        return disk == VXC_SPACE_FULL ? VXC_REJECT_DISK_FULL : VXC_REJECT_QUORUM_DISK_FULL;
    }
    if (disk == VXC_SPACE_HELD) {
        return VXC_WAIT_SNAPSHOT;
    }
    return disk == VXC_SPACE_WAIT ? VXC_WAIT_STATE_COMMIT : decide_by_quota(facts, request, 0);
}

static enum vxc_admission decide_session_write(const struct vxc_admission_facts *facts,
                                               const struct vxc_admission_request *request)
{
    const enum vxc_space_verdict disk =
        facts->disk == NULL
            ? VXC_SPACE_FITS
            : vxc_space_check_session(facts->disk, &facts->backlog, request->state_bytes);
    const bool quorum_has_space =
        facts->quorum == VXC_SHORTAGE_NONE ||
        facts->quorum_growth + request->state_bytes <= VXC_SESSION_ALLOWANCE_BYTES;

    if (disk == VXC_SPACE_FITS && quorum_has_space) {
        return decide_by_quota(facts, request, facts->quota_allowance);
    }
    if (facts->commit_failed) {
        return VXC_REJECT_DISK_FULL;
    }
    /* A session write that exceeds the space reserved for sessions is treated like any growing
     * write. */
    return disk == VXC_SPACE_WAIT ? VXC_WAIT_STATE_COMMIT : decide_growing_write(facts, request);
}

/* An entry too large for any log segment would block all later ones, including deletes. */
static enum vxc_admission decide_by_entry_size(const struct vxc_admission_facts *facts,
                                               uint64_t bytes)
{
    if (facts->log.entry_max == 0 || bytes <= facts->log.entry_max) {
        return VXC_ACCEPT;
    }
    if (facts->log.can_grow) {
        return VXC_WAIT_LOG_GROWTH;
    }
    return facts->truncation_frees_log ? VXC_WAIT_LOG_TRUNCATION : VXC_REJECT_DISK_FULL;
}

enum vxc_admission vxc_admission_decide(const struct vxc_admission_facts *facts,
                                        const struct vxc_admission_request *request)
{
    const enum vxc_write_class write_class = request->write_class;
    enum vxc_admission decision;

    /* Reject first: a delayed write could never proceed while commits fail or a quorum lacks
     * space. */
    if (facts->commit_failed &&
        (write_class == VXC_WRITE_GROWTH || write_class == VXC_WRITE_CHECKPOINT)) {
        return VXC_REJECT_DISK_FULL;
    }
    if (facts->quorum > VXC_SHORTAGE_HEADROOM) {
        return facts->quorum == VXC_SHORTAGE_MEMORY ? VXC_REJECT_QUORUM_MEMORY
                                                    : VXC_REJECT_QUORUM_DISK_FULL;
    }
    decision = vxc_admission_decide_entry(facts, write_class, request->entry_bytes);
    if (decision == VXC_ACCEPT && write_class == VXC_WRITE_GROWTH) {
        decision = decide_growing_write(facts, request);
    } else if (decision == VXC_ACCEPT && write_class == VXC_WRITE_SESSION) {
        decision = decide_session_write(facts, request);
    }
    if (decision == VXC_ACCEPT && write_class != VXC_WRITE_REMOVAL && facts->backlog_full) {
        return facts->commit_failed ? VXC_REJECT_DISK_FULL : VXC_WAIT_COMMIT_BACKLOG;
    }
    return decision == VXC_ACCEPT ? decide_by_entry_size(facts, request->single_entry_bytes)
                                  : decision;
}

enum vxc_resource_shortage vxc_admission_quorum_shortage(const enum vxc_resource_shortage *reports,
                                                         uint32_t reachable, uint32_t voters)
{
    enum vxc_resource_shortage shortage = VXC_SHORTAGE_NONE;

    for (uint32_t count = 0;; shortage++) {
        for (uint32_t i = 0; i < reachable; i++) {
            count += reports[i] == shortage;
        }
        if (count > voters / 2 || count == reachable) {
            return shortage;
        }
    }
}
