#include "fsm/offline/replay.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/site.h"
#include "fsm/command.h"

#include <inttypes.h>
#include <string.h>

/* Leaves *head as it is unless the log has a command entry at this index. */
[[nodiscard]] static int read_head(struct vxc_log *log, uint64_t index, struct vxc_entry_head *head,
                                   struct vxc_error *err)
{
    struct vxc_log_entry entry;
    struct vxc_slice rest;
    int rv;

    if (vxc_log_type(log, index) != VXC_LOG_COMMAND) {
        return 0;
    }
    rv = vxc_log_get(log, index, &entry, err);
    if (rv == 0 && (rv = vxc_entry_read_head(entry.payload, head, &rest)) != 0) {
        return vxc_error_set(err, rv, "entry %" PRIu64 ": invalid or unsupported header", index);
    }
    return rv;
}

[[nodiscard]] static int fail_diverged(uint64_t index, struct vxc_error *err)
{
    return vxc_error_set(err, VXC_EFOREIGN,
                         "the backup and the Raft log have different histories at entry %" PRIu64
                         ", as after a site failover or a repeated restore; use another backup",
                         index);
}

/* Two restores of one snapshot can have the same cluster id and terms, so the stamp is compared
 * too. A backup does not record the term of a partly applied entry. */
[[nodiscard]] static int check_log_continues_backup(const struct vxc_replay *r,
                                                    struct vxc_error *err)
{
    const struct vxc_fsm_catch_up_report *backup = &r->backup;
    const uint64_t last = backup->index + (backup->position != 0);
    struct vxc_entry_head head = {.stamp_ms = backup->time_ms};
    const int rv = read_head(r->log, last, &head, err);

    if (rv == 0 && (vxc_log_term(r->log, backup->index) != backup->term ||
                    !vxc_terms_share_epoch(vxc_log_term(r->log, last), backup->term) ||
                    head.stamp_ms != backup->time_ms ||
                    (backup->position != 0 && head.count <= backup->position))) {
        return VXC_PLANTED(sites_other_history_replayed) ? 0 : fail_diverged(last, err);
    }
    return rv;
}

[[nodiscard]] static int check_log_covers_backup(const struct vxc_replay *r, uint64_t committed,
                                                 struct vxc_error *err)
{
    const uint64_t first = vxc_log_first_index(r->log);

    if (memcmp(r->backup.cluster_id, r->member.cluster_id, sizeof r->backup.cluster_id) != 0) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "the member does not belong to the cluster of the backup; a restored "
                             "cluster needs a backup that was made after the restore");
    }
    if (first > r->backup.index + 1) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "the Raft log starts at entry %" PRIu64
                             ", but the backup ends at entry %" PRIu64
                             "; use a later backup, or another member",
                             first, r->backup.index);
    }
    if (committed < r->backup.index + (r->backup.position != 0)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the backup ends at entry %" PRIu64
                             ", but the Raft log is known to be committed only up to entry %" PRIu64
                             "; use an earlier backup, or another member",
                             r->backup.index, committed);
    }
    return 0;
}

[[nodiscard]] static int find_replayable_time_range(struct vxc_replay *r, uint64_t committed,
                                                    struct vxc_error *err)
{
    struct vxc_entry_head head = {.stamp_ms = r->backup.time_ms};
    uint64_t first = r->backup.index + 1;
    uint64_t last = committed;
    int rv;

    while (first < last && vxc_log_type(r->log, first) != VXC_LOG_COMMAND) {
        first++;
    }
    while (last > first && vxc_log_type(r->log, last) != VXC_LOG_COMMAND) {
        last--;
    }
    rv = read_head(r->log, vxc_min_u64(first, last), &head, err);
    r->first_time_ms = head.stamp_ms;
    rv = rv != 0 ? rv : read_head(r->log, last, &head, err);
    r->last_time_ms = head.stamp_ms;
    return rv;
}

int vxc_replay_prepare(struct vxc_replay *r, struct vxc_error *err)
{
    const bool has_applied = vxc_log_term(r->log, r->member.index) == r->member.term;
    const uint64_t committed =
        VXC_PLANTED(uncommitted_tail_replayed)
            ? vxc_log_last_index(r->log)
            : vxc_max_u64(vxc_log_base(r->log)->index, has_applied ? r->member.index : 0);
    int rv = vxc_fsm_catch_up(r->store, NULL, NULL, &r->backup, err);

    rv = rv != 0 ? rv : check_log_covers_backup(r, committed, err);
    rv = rv != 0 ? rv : check_log_continues_backup(r, err);
    rv = rv != 0 ? rv : find_replayable_time_range(r, committed, err);
    r->committed_index = rv == 0 ? committed : 0;
    return rv;
}

[[nodiscard]] static int check_recovery_target(const struct vxc_replay *r,
                                               const struct vxc_fsm_catch_up_options *until,
                                               struct vxc_error *err)
{
    struct vxc_entry_head head = {0};
    int rv;

    if (until->index < r->backup.index || until->time_ms < r->backup.time_ms ||
        (until->index == r->backup.index && until->position < r->backup.position)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the backup ends at entry %" PRIu64
                             ", after the requested point; use an earlier backup",
                             r->backup.index);
    }
    if (until->index + (until->position != 0) > r->committed_index ||
        (until->time_ms != UINT64_MAX && until->time_ms > r->last_time_ms)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "the requested point is after entry %" PRIu64
                             ", the last that is known to be committed; check the point, or run "
                             "vxc status --checkpoint and retry",
                             r->committed_index);
    }
    rv = until->position == 0 ? 0 : read_head(r->log, until->index + 1, &head, err);
    if (rv == 0 && until->position != 0 && until->position >= head.count) {
        return vxc_error_set(err, VXC_EINVAL,
                             "entry %" PRIu64 " has no command at position %" PRIu32
                             "; vxc dump --log lists the positions",
                             until->index + 1, until->position);
    }
    return rv;
}

int vxc_replay_run(const struct vxc_replay *r, struct vxc_fsm_catch_up_options until,
                   struct vxc_fsm_catch_up_report *report, struct vxc_error *err)
{
    int rv;

    until.index = until.index == UINT64_MAX ? r->committed_index : until.index;
    rv = check_recovery_target(r, &until, err);
    rv = rv != 0 ? rv : vxc_fsm_catch_up(r->store, r->log, &until, report, err);
    if (rv == 0 && report->index == r->member.index && report->term == r->member.term &&
        report->position == r->member.position && report->digest != r->member.digest) {
        return fail_diverged(report->index, err);
    }
    return rv;
}
