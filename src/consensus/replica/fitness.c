/* Fitness: whether this member could serve as the primary now.
 *
 * Each stage of a write is timed, so the cause of a delay need not be known. Followers send the
 * result to the primary. Handovers, elections and the status all use it.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/loop_gap.h"

enum {
    ASSESS_MS = 20,
    RECOVERY_MS = 250, /* an impairment ends after this long without a symptom */
};

const struct vxc_impairment_info vxc_impairments[VXC_IMPAIRMENT_COUNT] = {
    [VXC_UNIMPAIRED] = {"", ""},
    [VXC_IMPAIRED_CLIENTS] = {"clients", "clients cannot reach it"},
    [VXC_IMPAIRED_REPLICATION] = {"replication", "its entries reach a quorum too slowly"},
    [VXC_IMPAIRED_APPLY] = {"apply", "it has a backlog of entries to apply"},
    [VXC_IMPAIRED_STATE] = {"state", "commits to its state file are slow or unresponsive"},
    [VXC_IMPAIRED_LOG] = {"log", "writes to its Raft log are slow or unresponsive"},
    [VXC_IMPAIRED_SPACE] = {"space", "it is out of disk space or memory"},
    [VXC_IMPAIRED_STOPPING] = {"stopping", "it is shutting down"},
};

void vxc_replica_set_client_counts(struct vxc_replica *replica, uint32_t served, uint32_t stranded)
{
    replica->fitness.served = served;
    replica->fitness.stranded = stranded;
    replica->fitness.stranded_term = replica->term;
}

void vxc_replica_note_shutdown(struct vxc_replica *replica)
{
    replica->fitness.is_stopping = true;
}

/* ---- delays ---- */

uint64_t vxc_replica_slow_threshold_ms(const struct vxc_replica *replica)
{
    return replica->disk.timeout_ms / 2;
}

uint64_t vxc_replica_recent_commit_duration_ms(const struct vxc_replica *replica)
{
    const struct vxc_stage_delay *commit = &replica->fitness.commit;
    const struct vxc_disk_watch *watch = &replica->state_watch;
    const uint64_t last_ms = VXC_PLANTED(fitness_forgets_last_commit) ? 0 : commit->last_ms;

    return vxc_max_u64(vxc_max_u64(vxc_stage_delay_peak_ms(commit), last_ms),
                       replica->write_behind.paced && !watch->hangs ? 0 : watch->waiting_ms);
}

static void update_stage_delays(struct vxc_replica *replica, uint64_t step_ms)
{
    struct vxc_replica_fitness *f = &replica->fitness;
    const struct vxc_write_behind *write_behind = &replica->write_behind;
    const uint64_t durable = vxc_log_durable_index(replica->options.log);
    const uint64_t committed = vxc_engine_commit_index(replica->engine);
    /* A paced commit is slow on purpose. */
    const bool is_committing = vxc_table_has_frozen_batch(write_behind->table) &&
                               (!write_behind->paced || VXC_PLANTED(fitness_counts_paced_commit));

    vxc_stage_delay_update(&f->log, step_ms, vxc_log_last_index(replica->options.log), durable);
    vxc_stage_delay_update(&f->quorum, step_ms, replica->role == VXC_ENGINE_LEADER ? durable : 0,
                           committed);
    vxc_stage_delay_update(&f->apply, step_ms, vxc_min_u64(committed, durable),
                           replica->applied_index);
    vxc_stage_delay_update(&f->commit, step_ms, write_behind->committed.index + is_committing,
                           write_behind->committed.index);
    /* The peak commit delay is not dropped early: a fast commit may merely be small, and a slow one
     * does not block light writers. */
    if (!VXC_PLANTED(fitness_keeps_log_peak)) {
        vxc_stage_delay_drop_stale_peak(&f->log, step_ms);
    }
    if (!VXC_PLANTED(fitness_keeps_apply_peak)) {
        vxc_stage_delay_drop_stale_peak(&f->apply, step_ms);
    }
}

void vxc_replica_track_largest_command(struct vxc_replica *replica, uint64_t index,
                                       uint64_t command_size)
{
    struct vxc_replica_fitness *f = &replica->fitness;

    if (command_size >= f->largest_size ||
        (f->largest_index <= replica->applied_index && f->quorum.age_ms == 0)) {
        f->largest_size = command_size;
        f->largest_index = index;
    }
}

/* ---- symptoms ---- */

bool vxc_replica_lacks_space(const struct vxc_replica *replica)
{
    const struct vxc_log_space log = vxc_log_space(replica->options.log);
    const uint64_t retry_ms = replica->admission.log_retry_ms;

    /* The backoff after a failed append can begin and expire between two turns. */
    return (retry_ms != 0 && replica->fitness.updated_ms < retry_ms + RECOVERY_MS) ||
           replica->snapshot_shortage != 0 || (log.available <= log.reserve && !log.can_recycle) ||
           vxc_replica_disk_is_full(replica);
}

/* Admission keeps the delay of an overloaded disk short, so the threshold is lower while writes are
 * throttled. */
static bool has_slow_log(const struct vxc_replica *replica)
{
    const bool is_throttled = vxc_replica_has_write_waiting_for(replica, VXC_WAIT_WRITE_QUEUE) &&
                              !VXC_PLANTED(fitness_ignores_throttling);

    return replica->disk.hangs || replica->fitness.slow_votes.seen ||
           vxc_stage_delay_current_ms(&replica->fitness.log) *
                   (is_throttled ? VXC_THROTTLED_LOG_DIVISOR : 1) >=
               vxc_replica_slow_threshold_ms(replica);
}

/* Clients notice a slow commit only when the changes behind it approach their memory limit. */
static bool has_slow_state_commits(const struct vxc_replica *replica)
{
    return replica->state_watch.hangs ||
           (vxc_replica_recent_commit_duration_ms(replica) >=
                vxc_replica_slow_threshold_ms(replica) &&
            (vxc_write_behind_is_congested(&replica->write_behind, 0, 0) ||
             VXC_PLANTED(fitness_counts_harmless_commit)));
}

static bool has_slow_replication(const struct vxc_replica *replica)
{
    const struct vxc_replica_fitness *f = &replica->fitness;
    /* Once impaired, also count the last completed entry's delay: only a fast entry ends the
     * impairment. */
    const uint64_t delay_ms =
        f->impairment == VXC_IMPAIRED_REPLICATION && !VXC_PLANTED(fitness_late_entry_is_recovery)
            ? vxc_stage_delay_current_ms(&f->quorum)
            : f->quorum.age_ms;
    const uint64_t size = VXC_PLANTED(limited_large_value_impairs) ? 0 : f->largest_size;

    return delay_ms >=
           vxc_replica_slow_threshold_ms(replica) + size * 1000 / VXC_PEER_BYTES_PER_S_MIN;
}

bool vxc_replica_peer_reaches_more_clients(const struct vxc_replica *replica,
                                           const struct vxc_replica_peer *peer)
{
    return peer->report.term == replica->term &&
           (peer->report.stranded >= VXC_STRANDED_CLIENTS_MIN ||
            VXC_PLANTED(fitness_trusts_one_client)) &&
           peer->report.stranded > replica->fitness.served &&
           vxc_replica_member_is_up(replica, peer->id);
}

static enum vxc_impairment detect_current_impairment(const struct vxc_replica *replica)
{
    if (replica->fitness.is_stopping && replica->role != VXC_ENGINE_LEADER) {
        return VXC_IMPAIRED_STOPPING;
    }
    if (vxc_replica_lacks_space(replica) && !replica->disk.hangs) {
        return VXC_IMPAIRED_SPACE;
    }
    if (has_slow_log(replica)) {
        return VXC_IMPAIRED_LOG;
    }
    if (has_slow_state_commits(replica)) {
        return VXC_IMPAIRED_STATE;
    }
    if (vxc_replica_awaits_snapshot(replica) ||
        vxc_stage_delay_current_ms(&replica->fitness.apply) >=
            vxc_replica_slow_threshold_ms(replica)) {
        return VXC_IMPAIRED_APPLY;
    }
    return has_slow_replication(replica) ? VXC_IMPAIRED_REPLICATION : VXC_UNIMPAIRED;
}

static bool is_cut_off_from_clients(const struct vxc_replica *replica)
{
    for (uint32_t i = 0; replica->role == VXC_ENGINE_LEADER && i < replica->peers_count; i++) {
        if (vxc_replica_peer_reaches_more_clients(replica, replica->peers[i])) {
            return true;
        }
    }
    return false;
}

void vxc_replica_update_impairment(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_fitness *f = &replica->fitness;
    const uint64_t step_ms = vxc_loop_gap_capped(f->updated_ms, now_ms, VXC_DELAY_STEP_MS_MAX);
    enum vxc_impairment symptom;

    f->updated_ms = now_ms;
    f->impaired_ms += f->impairment != VXC_UNIMPAIRED ? step_ms : 0;
    update_stage_delays(replica, step_ms);
    (void)vxc_debounced_condition_update(&f->slow_votes, false, now_ms, 0, VXC_DELAY_PEAK_MS);
    if (now_ms - f->assessed_ms < ASSESS_MS) {
        return;
    }
    f->assessed_ms = now_ms;
    symptom = is_cut_off_from_clients(replica) && !replica->disk.hangs
                  ? VXC_IMPAIRED_CLIENTS
                  : detect_current_impairment(replica);
    if (symptom != VXC_UNIMPAIRED) {
        f->impairment = symptom;
        f->symptom_ms = now_ms;
    } else if (now_ms - f->symptom_ms >= RECOVERY_MS) {
        f->impairment = VXC_UNIMPAIRED;
        f->impaired_ms = 0;
    }
}

static uint32_t clamp_to_u32(uint64_t ms)
{
    return (uint32_t)vxc_min_u64(ms, UINT32_MAX);
}

struct vxc_peer_health_report vxc_replica_build_health_report(const struct vxc_replica *replica)
{
    const struct vxc_replica_fitness *f = &replica->fitness;

    return (struct vxc_peer_health_report){
        .term = replica->term,
        .headroom_bytes =
            replica->space.known ? vxc_space_headroom(&replica->space.disk) : UINT64_MAX,
        .log_ms = clamp_to_u32(vxc_stage_delay_peak_ms(&f->log)),
        .apply_ms = clamp_to_u32(vxc_stage_delay_peak_ms(&f->apply)),
        .commit_ms = clamp_to_u32(vxc_replica_recent_commit_duration_ms(replica)),
        .stranded = f->stranded_term == replica->term ? f->stranded : 0,
        .impairment = f->impairment,
        .resigned_for = vxc_replica_recent_handover_reason(replica),
    };
}
