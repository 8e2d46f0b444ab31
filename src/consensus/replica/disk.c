/* Detects and handles a hung log or state file.
 *
 * Storing a term or a vote blocks the loop. While its log hangs or has no space for a vote, a node
 * therefore drops the messages that would need one, and still redirects its clients.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>

void vxc_replica_init_disk_watches(struct vxc_replica *replica)
{
    const uint64_t timeout_ms =
        (uint64_t)VXC_DISK_TIMEOUT_FACTOR * replica->options.election_timeout_ms;

    vxc_disk_watch_init(&replica->disk, timeout_ms > VXC_DISK_TIMEOUT_MS_MIN
                                            ? timeout_ms
                                            : VXC_DISK_TIMEOUT_MS_MIN);
    vxc_disk_watch_init(&replica->state_watch, vxc_max_u64(VXC_STATE_STALL_MS_MIN, timeout_ms));
}

void vxc_replica_note_vote_duration(struct vxc_replica *replica, uint64_t duration_ms)
{
    if (duration_ms >= vxc_replica_slow_threshold_ms(replica) &&
        !VXC_PLANTED(fitness_ignores_slow_vote)) {
        (void)vxc_debounced_condition_update(&replica->fitness.slow_votes, true,
                                             vxc_replica_now_ms(replica), 0, 0);
    }
    if (duration_ms >= replica->disk.timeout_ms) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_DISK_HELD_UP,
                         "for_ms=%" PRIu64 "; this node was blocked while writing its vote to disk",
                         duration_ms);
    }
}

static void log_raft_log_hang_change(const struct vxc_replica *replica,
                                     enum vxc_debounced_condition_change change)
{
    if (change == VXC_DEBOUNCED_CONDITION_BEGAN) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_DISK_HANGS,
                         "since_ms=%" PRIu64 " entry=%" PRIu64
                         "; the entry is not on disk yet; until it is, this node does not vote, "
                         "and gives up the primary role if other members are healthy",
                         replica->disk.waiting_ms, replica->disk.durable_index + 1);
    } else if (change == VXC_DEBOUNCED_CONDITION_ENDED) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_DISK_ANSWERS, "after_ms=%" PRIu64,
                         vxc_disk_watch_last_outage_ms(&replica->disk));
    }
}

uint64_t vxc_replica_leader(const struct vxc_replica *replica)
{
    return replica->later_leader != 0 ? replica->later_leader : vxc_engine_leader(replica->engine);
}

void vxc_replica_step_down(struct vxc_replica *replica)
{
    vxc_engine_step_down(replica->engine, vxc_replica_now_ms(replica));
    vxc_replica_update_role(replica);
}

static void log_state_file_hang_change(const struct vxc_replica *replica,
                                       enum vxc_debounced_condition_change change)
{
    const int holder =
        change == VXC_DEBOUNCED_CONDITION_BEGAN ? vxc_store_lock_holder(replica->options.store) : 0;

    if (holder != 0) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_STATE_STALLED,
                         "since_ms=%" PRIu64 " committed_index=%" PRIu64
                         " pid=%d; a commit is waiting for a process that holds state/lock.mdb; "
                         "resume or stop that process",
                         replica->state_watch.waiting_ms, replica->write_behind.committed.index,
                         holder);
    } else if (change == VXC_DEBOUNCED_CONDITION_BEGAN) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_STATE_STALLED,
                         "since_ms=%" PRIu64 " committed_index=%" PRIu64
                         "; a commit to the state file is making no progress; check the disk",
                         replica->state_watch.waiting_ms, replica->write_behind.committed.index);
    } else if (change == VXC_DEBOUNCED_CONDITION_ENDED) {
        vxc_logger_event(replica->options.logger, VXC_LOGGED_STATE_RESUMED, "after_ms=%" PRIu64,
                         vxc_disk_watch_last_outage_ms(&replica->state_watch));
    }
}

static void watch_state_file_for_hang(struct vxc_replica *replica, uint64_t time_ms)
{
    struct vxc_disk_watch *watch = &replica->state_watch;
    struct vxc_disk_sample sample = {
        .now_ms = time_ms, .is_waiting = vxc_write_behind_awaits_disk(&replica->write_behind)};

    if (sample.is_waiting) {
        sample.durable_index = vxc_store_progress_counter(replica->options.store);
    }
    log_state_file_hang_change(replica, vxc_disk_watch_update(watch, &sample));
    if (watch->waiting_ms >= VXC_STATE_WATCH_MS) {
        vxc_store_start_progress_monitor(replica->options.store);
    }
}

/* Whether storing a vote would block: the log hangs, or is still writing the entries queued before
 * a handover for a slow disk. */
static bool is_log_stuck(const struct vxc_replica *replica)
{
    return replica->disk.hangs || replica->handover.draining_index != 0;
}

void vxc_replica_watch_disk(struct vxc_replica *replica, uint64_t time_ms)
{
    const struct vxc_log *log = replica->options.log;
    const struct vxc_disk_sample sample = {
        .now_ms = time_ms,
        .durable_index = vxc_log_durable_index(log),
        .commit_index = vxc_engine_commit_index(replica->engine),
        /* a write that waits for space is not in flight */
        .is_waiting = vxc_log_durable_index(log) < vxc_log_last_index(log) &&
                      !vxc_replica_log_is_blocked(replica),
    };
    const bool was_stuck = is_log_stuck(replica);

    log_raft_log_hang_change(replica, vxc_disk_watch_update(&replica->disk, &sample));
    if (!sample.is_waiting || sample.durable_index >= replica->handover.draining_index) {
        replica->handover.draining_index = 0;
    }
    if (was_stuck && !is_log_stuck(replica)) {
        replica->later_leader = 0;
        vxc_engine_reset_election_timer(replica->engine,
                                        time_ms); /* give the primary time to make contact */
    }
    watch_state_file_for_hang(replica, time_ms);
}

bool vxc_replica_disk_blocks_message(struct vxc_replica *replica,
                                     const struct vxc_peer_message *message)
{
    const uint64_t term = vxc_engine_term(replica->engine);

    if (!is_log_stuck(replica) && vxc_replica_now_ms(replica) >= replica->vote_retry_ms) {
        return false;
    }
    if (message->type == VXC_PEER_PROBE) {
        /* a node that cannot store the term must not count toward the quorum */
        return message->probe.term > term;
    }
    if (message->type != VXC_PEER_ENGINE) {
        return false;
    }
    if (message->engine.type == VXC_ENGINE_VOTE) {
        return true;
    }
    if (message->engine.term <= term) {
        return false;
    }
    if (message->engine.type == VXC_ENGINE_APPEND || message->engine.type == VXC_ENGINE_SNAPSHOT) {
        replica->later_leader = message->peer; /* its term is stored once the disk allows it */
    }
    if (replica->role == VXC_ENGINE_LEADER) {
        vxc_replica_step_down(replica);
    } else {
        vxc_replica_update_role(replica);
    }
    return true;
}
