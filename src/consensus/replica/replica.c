#include "consensus/replica/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "consensus/disk/recovery.h"

#include <inttypes.h>
#include <string.h>

enum {
    SEGMENT_RETRY_MS = 2, /* poll interval while a log segment is being prepared */
    BASE_RETRY_MS = 1000, /* after the log's base record found no space */
    VOTE_RETRY_MS = 1000, /* after a vote found no space; each attempt restarts the engine */
    RELEASE_MS = 50,      /* between checks for retained log that can be dropped */
    /* short enough that idling is never mistaken for a pause (VXC_PAUSE_MS_MIN) */
    TURN_MS_MAX = 500,
};

[[noreturn]] void vxc_replica_fatal_read_error(const struct vxc_error *err, const char *operation)
{
    if (err->code == VXC_ENOMEM) {
        vxc_fatal("%s: %s; out of memory: restart the node with more memory", operation, err->text);
    }
    if (err->code == VXC_EIO || err->code == VXC_ENOSPC) {
        vxc_fatal("%s: %s", operation, err->text);
    }
    vxc_fatal_corruption("%s: %s", operation, err->text);
}

/* ---- the engine's hooks ---- */

/* On most file systems this needs no space. If it fails, the engine restarts with the stored vote;
 * the new vote was never sent. */
int vxc_replica_store_vote(void *data, uint64_t term, uint64_t voted_for)
{
    struct vxc_replica *replica = data;
    const struct vxc_vote vote = {.term = term, .voted_for = voted_for};
    const uint64_t begun_ms = vxc_replica_now_ms(replica);
    const int rv = vxc_vote_store(replica->options.vote, &vote);
    const uint64_t duration_ms = vxc_replica_now_ms(replica) - begun_ms;

    vxc_replica_note_vote_duration(replica, duration_ms);
    if (rv == 0) {
        vxc_replica_on_vote_stored(replica, term, duration_ms);
        replica->vote = vote;
        replica->vote_retry_ms = replica->later_leader = 0;
    } else {
        replica->vote_retry_ms = vxc_replica_now_ms(replica) + VOTE_RETRY_MS;
        replica->restart_engine = true;
        vxc_replica_suspend_appends(replica, rv);
    }
    return rv;
}

static bool has_configuration_at_or_after(const struct vxc_log *log, uint64_t index)
{
    while (index <= vxc_log_last_index(log) && vxc_log_type(log, index) != VXC_LOG_CHANGE) {
        index++;
    }
    return index <= vxc_log_last_index(log);
}

/* Appends entries from a peer or from the engine itself. If the log has no space, the engine
 * restarts from the log, as after a crash: the entries were never acknowledged. */
static void append_entries(void *data, uint64_t index, const struct vxc_engine_entry *entries,
                           uint32_t count)
{
    struct vxc_replica *replica = data;
    struct vxc_log *log = replica->options.log;

    if (replica->restart_engine) {
        return; /* the vote or an earlier step of this event found no space */
    }
    if (index <= vxc_log_last_index(log)) {
        const bool drops_configuration = has_configuration_at_or_after(log, index);
        const int rv = vxc_replica_truncate(replica, index, replica->vote.term);

        if (rv != 0) {
            replica->restart_engine = true;
            vxc_replica_suspend_appends(replica, rv);
            return;
        }
        /* G11: libraft rolls back to the last configuration that it saw committed, which can be
         * several changes old. A new engine takes the newest one in the log. */
        if (drops_configuration && !VXC_PLANTED(g11_configuration_rollback)) {
            replica->restart_engine = true;
            return;
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        int rv;

        if (entries[i].type == VXC_LOG_COMMAND) {
            vxc_replica_set_time_from_entry(replica, index + i, entries[i].term,
                                            entries[i].payload);
        }
        rv = vxc_log_append(log, index + i, entries[i].term, entries[i].type, entries[i].payload);
        if (vxc_is_resource_error(rv)) {
            replica->restart_engine = true;
            vxc_replica_suspend_appends(replica, rv);
            return;
        }
        if (rv != 0) {
            vxc_fatal("cannot append entry %" PRIu64 " to the Raft log: %s", index + i,
                      vxc_strerror(rv));
        }
        replica->unflushed_bytes += entries[i].payload.size;
    }
}

/* The owner is notified after the engine's step. */
static void install_snapshot(void *data, const struct vxc_log_base *base)
{
    struct vxc_replica *replica = data;

    if (replica->restart_engine) {
        return;
    }
    if (replica->options.on_install == NULL) {
        vxc_fatal("a snapshot at entry %" PRIu64
                  " was offered, but this node cannot install snapshots",
                  base->index);
    }
    vxc_buffer_clear(&replica->install_configuration);
    vxc_exit_unless_allocated(vxc_buffer_append(&replica->install_configuration,
                                                base->configuration.data,
                                                base->configuration.size) == 0,
                              "a Raft configuration");
    replica->install = *base;
    replica->install.configuration = vxc_buffer_slice(&replica->install_configuration);
    replica->install_from = replica->receiving_from;
    replica->install_pending = true;
}

[[nodiscard]] static int create_engine(struct vxc_replica *replica, struct vxc_error *err)
{
    struct vxc_engine_options options = {
        .node_id = replica->options.node_id,
        .election_timeout_ms = replica->options.election_timeout_ms,
        .heartbeat_ms = replica->options.heartbeat_ms,
        .data = replica,
        .store_vote = vxc_replica_store_vote,
        .append = append_entries,
        .install = install_snapshot,
        .send = vxc_replica_send,
    };

    replica->options.clock->random(replica->options.clock->data, &options.seed,
                                   sizeof options.seed);
    return vxc_engine_create(&options, &replica->engine, err);
}

/* Starts the engine, with the applied state as its snapshot. */
[[nodiscard]] static int start_engine(struct vxc_replica *replica, struct vxc_error *err)
{
    const uint64_t index = vxc_replica_applied_or_paused_index(replica);
    struct vxc_log_base state = {
        .index = index,
        .term = index == 0 ? 0 : vxc_log_term(replica->options.log, index),
        .configuration_index = replica->write_behind.configuration_index,
        .configuration = vxc_buffer_slice(&replica->write_behind.configuration),
    };

    if (index != 0 && state.term == 0) {
        state.term = vxc_store_meta(replica->options.store)->applied_term;
    }
    return vxc_recovery_start_engine(replica->engine, vxc_replica_now_ms(replica),
                                     replica->options.log, &state, &replica->vote, err);
}

void vxc_replica_restart_engine(struct vxc_replica *replica)
{
    struct vxc_error err = {0};
    int rv;

    replica->restart_engine = false;
    replica->install_pending = false;
    vxc_engine_free(replica->engine);
    rv = create_engine(replica, &err);
    if (rv == 0) {
        rv = start_engine(replica, &err);
    }
    if (rv != 0) {
        vxc_fatal("cannot restart the Raft engine: %s", err.text);
    }
}

/* ---- the turn ---- */

/* Reports the durable index to the engine and applies committed entries. Returns true if more are
 * left. */
static bool advance_commit_and_apply(struct vxc_replica *replica)
{
    bool more;

    if (replica->restart_engine) {
        /* restart first: the engine has entries at positions where the log still has others */
        vxc_replica_restart_engine(replica);
    }
    replica->durable_index = VXC_PLANTED(reply_before_flush)
                                 ? vxc_log_last_index(replica->options.log)
                                 : vxc_log_durable_index(replica->options.log);
    vxc_engine_on_persisted(replica->engine, vxc_replica_now_ms(replica), replica->durable_index);
    more = vxc_replica_apply_committed(replica);
    if (replica->restart_engine) {
        vxc_replica_restart_engine(replica);
    }
    vxc_replica_update_role(replica);
    if (replica->ready) {
        vxc_replica_migrate_if_supported(replica);
    } else {
        vxc_replica_try_become_ready(replica);
    }
    return more;
}

/* Whether more is durable than the engine knows, as can happen when a compaction polls the log. */
static bool has_new_durable_entries(const struct vxc_replica *replica)
{
    return vxc_log_durable_index(replica->options.log) != replica->durable_index;
}

static void flush_log(struct vxc_replica *replica)
{
    struct vxc_log *log = replica->options.log;
    uint64_t bytes = replica->unflushed_bytes + VXC_LOG_BLOCK_SIZE;

    if (replica->unflushed_bytes == 0 || vxc_replica_awaits_time_record(replica)) {
        return;
    }
    replica->flush_indexes[replica->flushes % VXC_LOG_INFLIGHT_MAX] = vxc_log_last_index(log);
    replica->flushes++;
    replica->unflushed_bytes = 0;
    vxc_write_behind_on_logged(&replica->write_behind, bytes - bytes % VXC_LOG_BLOCK_SIZE);
    if (vxc_log_flush(log) == VXC_ENOSPC) {
        /* The entries stay in the log's memory, and are written when there is space. */
        vxc_replica_suspend_appends(replica, VXC_ENOSPC);
    }
}

uint64_t vxc_replica_default_trailing_log_bytes(const struct vxc_replica *replica)
{
    if (replica->options.trailing_bytes != 0) {
        return replica->options.trailing_bytes;
    }
    return replica->space.known ? replica->space.disk.segment : VXC_LOG_TRAILING_SIZE;
}

/* Initial-size segments keep only what members and backups need; a nearly full disk, nothing. */
static uint64_t log_bytes_to_keep_below_base(const struct vxc_replica *replica, uint64_t base_index)
{
    return vxc_max_u64(
        vxc_replica_keeps_log_short(replica) ? 0 : vxc_replica_default_trailing_log_bytes(replica),
        vxc_replica_log_bytes_to_retain(replica, base_index));
}

static void handle_compaction_result(struct vxc_replica *replica, int rv,
                                     const struct vxc_error *err, uint64_t time_ms)
{
    replica->base_retry_ms = rv == 0 ? 0 : time_ms + BASE_RETRY_MS;
    if (rv != 0 && !vxc_is_resource_error(rv)) {
        vxc_fatal("cannot compact the Raft log: %s", err->text);
    }
}

/* False while a compaction is still running. A replica that is stopping waits for it. */
static bool finish_compaction(struct vxc_replica *replica, uint64_t time_ms)
{
    struct vxc_log *log = replica->options.log;

    if (!vxc_log_is_compacting(log)) {
        return true;
    }
    struct vxc_error err = {0};
    const int rv = vxc_log_finish_compaction(
        log, replica->stopping || VXC_PLANTED(compaction_blocks_loop), &err);

    if (rv == VXC_EBUSY) {
        return false;
    }
    handle_compaction_result(replica, rv, &err, time_ms);
    if (rv == 0) {
        vxc_engine_on_log_trimmed(replica->engine, time_ms, vxc_log_base(log),
                                  vxc_log_first_index(log));
    }
    return true;
}

static void compact(struct vxc_replica *replica, const struct vxc_log_base *base,
                    uint64_t trailing_bytes, uint64_t time_ms)
{
    struct vxc_error err = {0};
    const int rv = vxc_log_begin_compaction(replica->options.log, base, trailing_bytes, &err);

    if (rv != 0) {
        handle_compaction_result(replica, rv, &err, time_ms);
    }
    /* if it is still running, a later turn finishes it */
    (void)finish_compaction(replica, time_ms);
}

/* Drops trailing log as soon as it is unneeded or its disk space is needed, even if the base does
 * not move. */
static void drop_unneeded_retained_log(struct vxc_replica *replica, uint64_t time_ms)
{
    const struct vxc_log *log = replica->options.log;
    const struct vxc_log_base base = *vxc_log_base(log);
    uint64_t keep;

    if (time_ms < replica->retention.release_ms || time_ms < replica->base_retry_ms ||
        replica->disk.hangs || vxc_log_is_compacting(log)) {
        return;
    }
    /* Keep the entries below the base while the synced state is older: a restart would replay
     * them. */
    if (replica->write_behind.synced.index < base.index) {
        return;
    }
    replica->retention.release_ms = time_ms + RELEASE_MS;
    keep = log_bytes_to_keep_below_base(replica, base.index);
    if (keep == 0 && vxc_replica_follower_needs_entry(replica, base.index)) {
        keep = vxc_replica_default_trailing_log_bytes(replica);
    }
    if (vxc_log_exceeds_retained_bytes(log, keep)) {
        compact(replica, &base, keep, time_ms);
    }
    vxc_replica_update_retention_index(replica);
}

/* Makes the synced state the log's base, and trims the engine and the log to it. */
static void trim_log(struct vxc_replica *replica, uint64_t time_ms)
{
    const struct vxc_log_base *synced = &replica->write_behind.synced;
    const struct vxc_log *log = replica->options.log;

    if (!finish_compaction(replica, time_ms) || synced->index <= vxc_log_base(log)->index ||
        time_ms < replica->base_retry_ms) {
        return;
    }
    /* After a start, do not trim until a newer entry is synced, so that other members can catch up
     * from the log. The exception is a log that needs the space to store that entry. */
    if (synced->index <= vxc_engine_base_index(replica->engine) &&
        (!vxc_log_space(log).can_recycle || VXC_PLANTED(space_restarted_engine_keeps_log))) {
        return;
    }
    /* Do not move the base past a snapshot that is being sent: the engine's heartbeats refer to the
     * base, so the follower would be sent another snapshot. */
    if (replica->held_index < synced->index && !vxc_replica_must_free_snapshot_space(replica) &&
        !vxc_replica_has_write_waiting_for(replica, VXC_WAIT_LOG_TRUNCATION)) {
        return;
    }
    if (replica->disk.hangs) {
        return; /* a shutdown would wait for the hung disk */
    }
    if (replica->space.tight && !replica->stopping &&
        vxc_replica_follower_needs_entry(replica, synced->index)) {
        /* keep the entries for the follower, whose disk probably has no space for a snapshot
         * either */
        return;
    }
    compact(replica, synced, log_bytes_to_keep_below_base(replica, synced->index), time_ms);
}

/* Exits if a query has hit corruption or a read error. Its client has already received an error. */
static void exit_on_table_error(struct vxc_replica *replica)
{
    struct vxc_error err;

    if (vxc_table_error(replica->options.table, &err) != 0) {
        vxc_replica_fatal_read_error(&err, "reading the state");
    }
}

uint64_t vxc_replica_turn(struct vxc_replica *replica)
{
    struct vxc_log *log = replica->options.log;
    uint64_t time_ms = vxc_replica_now_ms(replica);
    uint64_t wait_ms = TURN_MS_MAX;
    uint64_t timeout_ms;

    vxc_check(!replica->applying);
    replica->turns_total++;
    exit_on_table_error(replica);
    vxc_replica_update_time(replica);
    if (vxc_log_durable_index(log) < vxc_log_last_index(log)) {
        (void)vxc_log_poll(log);
    }
    vxc_replica_watch_disk(replica, time_ms);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_watch_space(replica, time_ms));
    vxc_replica_update_admission(replica, time_ms);
    vxc_replica_checkpoint_if_due(replica, time_ms);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_continue_liveness_check(replica, time_ms));
    /* first, so that the disk writes while earlier entries are applied */
    vxc_replica_submit_proposed(replica);
    flush_log(replica);
    if (advance_commit_and_apply(replica)) {
        wait_ms = 0;
    }
    if (time_ms >= vxc_engine_timeout_ms(replica->engine)) {
        vxc_replica_on_engine_timeout(replica, time_ms);
        wait_ms = advance_commit_and_apply(replica) ? 0 : wait_ms;
    }
    vxc_replica_track_state_shrinkage(replica, time_ms);
    if (replica->leader != 0) {
        vxc_replica_on_primary_known(replica);
    }
    vxc_replica_reconcile_topology(replica, time_ms);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_reclaim_dead_rows(replica, time_ms));
    vxc_replica_submit_proposed(replica); /* proposals that resulted from apply */
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_log_time_if_due(replica));
    flush_log(replica);
    if (!replica->options.apply_each) {
        wait_ms = vxc_min_u64(wait_ms, vxc_write_behind_turn(&replica->write_behind, time_ms));
    } else {
        /* with `--apply each`, this only starts syncs */
        (void)vxc_write_behind_turn(&replica->write_behind, time_ms);
    }
    vxc_replica_measure_write_throughput(replica, time_ms);
    vxc_replica_update_impairment(replica, time_ms);
    vxc_replica_hand_over_if_impaired(replica, time_ms);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_serve_reads(replica));
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_measure_lag(replica, time_ms));
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_coordinate_failover(replica));
    vxc_replica_compare_digests(replica);
    vxc_replica_request_snapshots(replica);
    vxc_replica_update_remote_standbys(replica, time_ms);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_batch_wait_ms(replica, time_ms));
    trim_log(replica, time_ms);
    drop_unneeded_retained_log(replica, time_ms);
    wait_ms = vxc_min_u64(wait_ms, vxc_log_on_idle(log, time_ms));
    wait_ms = vxc_min_u64(
        wait_ms, vxc_log_expire_dropped_segments(log, replica->space.recycle_max, time_ms));
    vxc_table_end_turn(replica->options.table);

    timeout_ms = vxc_engine_timeout_ms(replica->engine);
    wait_ms = vxc_min_u64(wait_ms, timeout_ms > time_ms ? timeout_ms - time_ms : 0);
    wait_ms = vxc_min_u64(wait_ms, vxc_replica_admission_wait_ms(replica, time_ms));
    if (replica->awaits_segment) {
        wait_ms = vxc_min_u64(wait_ms, SEGMENT_RETRY_MS);
    }
    return has_new_durable_entries(replica) ? 0 : wait_ms;
}

void vxc_replica_on_log_fd_readable(struct vxc_replica *replica)
{
    /* The turn applies these entries, after it has started writing the new proposals. */
    (void)vxc_log_poll(replica->options.log);
}

void vxc_replica_on_store_fd_readable(struct vxc_replica *replica)
{
    vxc_write_behind_collect_finished(&replica->write_behind);
}

/* ---- creation and teardown ---- */

static void free_replica(struct vxc_replica *replica)
{
    vxc_replica_free_peers(replica);
    vxc_buffer_free(&replica->outgoing);
    vxc_buffer_free(&replica->install_configuration);
    vxc_engine_free(replica->engine);
    vxc_write_behind_deinit(&replica->write_behind);
    vxc_proposals_deinit(&replica->proposals);
    vxc_free(replica);
}

[[nodiscard]] static int recover(struct vxc_replica *replica, struct vxc_error *err)
{
    const struct vxc_replica_options *options = &replica->options;
    const struct vxc_store_meta *state = vxc_store_meta(options->store);
    struct vxc_configuration single_node = {.count = 1,
                                            .members = {{options->node_id, VXC_MEMBER_VOTER}}};
    int rv = vxc_recovery_check(options->log, state, &replica->vote, options->joins, err);

    if (rv == 0 && !options->joins) {
        rv =
            vxc_recovery_bootstrap(options->log, state, options->vote, &replica->vote,
                                   options->initial != NULL ? options->initial : &single_node, err);
    }
    if (rv == 0) {
        rv = create_engine(replica, err);
    }
    if (rv == 0) {
        replica->applied_index = state->applied_index;
        replica->applied_position = state->applied_position;
        if (VXC_PLANTED(committed_tail_cut) &&
            vxc_log_last_index(options->log) > state->applied_index + 1) {
            rv = vxc_log_truncate(options->log, vxc_log_last_index(options->log), err);
        }
        replica->disk_only_index = vxc_log_last_index(options->log);
        vxc_replica_init_retention(replica);
        if (state->configuration.size > 0 &&
            vxc_configuration_decode(state->configuration, &replica->committed) != 0) {
            return vxc_error_set(err, VXC_ECORRUPT,
                                 "the Raft configuration in the state (index %" PRIu64
                                 ") is corrupt",
                                 state->configuration_index);
        }
        rv = rv != 0 ? rv : vxc_replica_resume_time(replica, err);
        rv = rv != 0 ? rv : start_engine(replica, err);
    }
    return rv;
}

int vxc_replica_start(const struct vxc_replica_options *options, struct vxc_replica **replica,
                      struct vxc_error *err)
{
    struct vxc_replica *started = vxc_calloc(1, sizeof *started);
    int rv;

    if (started == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the replica");
    }
    started->options = *options;
    if (options->budget == NULL) {
        started->options.budget = &vxc_budget_default;
    }
    if (options->apply_work == 0) {
        started->options.apply_work = VXC_APPLY_WORK_PER_TURN;
    }
    started->vote = options->initial_vote;
    started->held_index = UINT64_MAX;
    vxc_replica_init_disk_watches(started);
    vxc_read_index_init(&started->reads);
    rv = vxc_proposals_init(&started->proposals);
    if (rv == 0) {
        rv = vxc_write_behind_init(&started->write_behind, options->table, options->store,
                                   options->fsm, started->options.budget,
                                   options->write_behind_idle_ms, options->sync_log_bytes);
    }
    if (rv != 0) {
        (void)vxc_error_set(err, rv, "replica: %s", vxc_strerror(rv));
    } else {
        rv = recover(started, err);
    }
    if (rv != 0) {
        free_replica(started);
        return rv;
    }
    vxc_replica_install_fsm_hooks(started);
    *replica = started;
    return 0;
}

uint64_t vxc_replica_request_commit(struct vxc_replica *replica)
{
    const uint64_t index = vxc_replica_applied_or_paused_index(replica);

    vxc_write_behind_request_commit(&replica->write_behind, index);
    return index;
}

int vxc_replica_commit_status(const struct vxc_replica *replica, uint64_t index)
{
    if (replica->write_behind.committed.index >= index) {
        return 0;
    }
    return replica->write_behind.no_space ? VXC_ENOSPC : VXC_EBUSY;
}

void vxc_replica_commit_and_wait(struct vxc_replica *replica)
{
    vxc_replica_finish_paused_entry(replica);
    (void)vxc_write_behind_commit_and_wait(
        &replica->write_behind); /* without space, the rows stay in the log and in memory */
}

void vxc_replica_stop(struct vxc_replica *replica)
{
    struct vxc_fsm_hooks none = {0};

    if (replica == NULL) {
        return;
    }
    vxc_replica_save_time(replica);
    replica->stopping = true;
    vxc_log_sync(replica->options.log);
    while (advance_commit_and_apply(replica)) {
    }
    vxc_replica_fail_pending_requests(replica, VXC_EUNKNOWN);
    vxc_replica_abort_failover(replica);
    /* blocks, because the replica is stopping */
    (void)finish_compaction(replica, vxc_replica_now_ms(replica));
    if (vxc_write_behind_sync(&replica->write_behind)) {
        vxc_replica_update_remote_standbys(replica, vxc_replica_now_ms(replica));
        trim_log(replica, vxc_replica_now_ms(replica));
    }
    vxc_table_end_turn(replica->options.table);
    vxc_fsm_set_hooks(replica->options.fsm, &none);
    vxc_fsm_limit_work(replica->options.fsm, 0);
    free_replica(replica);
}

/* ---- inspection ---- */

bool vxc_replica_is_primary(const struct vxc_replica *replica)
{
    return vxc_engine_role(replica->engine) == VXC_ENGINE_LEADER;
}

bool vxc_replica_awaits_snapshot(const struct vxc_replica *replica)
{
    return replica->diverged ||
           (vxc_engine_is_installing_snapshot(replica->engine) && !replica->restart_engine);
}

bool vxc_replica_is_ready(const struct vxc_replica *replica)
{
    return replica->ready;
}

bool vxc_replica_is_committing(const struct vxc_replica *replica)
{
    return vxc_write_behind_awaits_disk(&replica->write_behind);
}

int vxc_replica_admission_percent(const struct vxc_replica *replica)
{
    if (!vxc_replica_is_primary(replica)) {
        return 100; /* only a primary accepts writes */
    }
    if (vxc_proposals_bytes(&replica->proposals) >=
        VXC_LOG_UNCOMMITTED_MAX - VXC_ENTRY_SIZE_TARGET) {
        return 0;
    }
    return vxc_write_behind_admission_percent(&replica->write_behind);
}

static const char *role_name(const struct vxc_replica *replica)
{
    switch (vxc_engine_role(replica->engine)) {
    case VXC_ENGINE_LEADER:
        return "primary";
    case VXC_ENGINE_CANDIDATE:
        return "candidate";
    default:
        return vxc_engine_is_voter(replica->engine) ? "backup" : "standby";
    }
}

void vxc_replica_status(struct vxc_replica *replica, struct vxc_replica_status *status)
{
    const struct vxc_replica_options *options = &replica->options;
    struct vxc_space disk = replica->space.disk;
    struct vxc_store_stats store;

    disk.state.disk_free += disk.log_dropped; /* includes the retained log */
    vxc_store_stats(options->store, &store);
    *status = (struct vxc_replica_status){
        .role = role_name(replica),
        .term = vxc_engine_term(replica->engine),
        .voted_for = vxc_engine_voted_for(replica->engine),
        .commit_index = vxc_engine_commit_index(replica->engine),
        .applied_index = replica->applied_index,
        .last_index = vxc_log_last_index(options->log),
        .durable_index = vxc_log_durable_index(options->log),
        .lmdb_applied_index = vxc_write_behind_stored_index(&replica->write_behind),
        .synced_index = store.synced_index,
        .unsynced_log_bytes = vxc_write_behind_unsynced_log_bytes(&replica->write_behind),
        .log_first_index = vxc_log_first_index(options->log),
        .state_digest = vxc_store_digest(options->store),
        .digest_index = vxc_write_behind_stored_index(&replica->write_behind),
        .checkpoint_index = replica->write_behind.checkpoint_index,
        .checkpoint_digest = replica->write_behind.checkpoint_digest,
        .uncommitted_bytes = vxc_proposals_bytes(&replica->proposals),
        .primary_id = vxc_replica_leader(replica),
        .entries_total = replica->entries_total,
        .commands_total = replica->commands_total,
        .applies = replica->applies,
        .no_space_total = replica->no_space_total,
        .state_stalled_ms = replica->state_watch.hangs ? replica->state_watch.waiting_ms : 0,
        .headroom_bytes = replica->space.known ? vxc_space_headroom(&disk) : UINT64_MAX,
        .shortfall_bytes = replica->space.known ? vxc_space_shortfall(&replica->space.disk) : 0,
        .is_limited_by_map =
            replica->space.known && vxc_space_is_limited_by_lmdb_map(&replica->space.disk),
        .impairment = replica->fitness.impairment,
        .impaired_ms = replica->fitness.impaired_ms,
        .last_term = vxc_replica_last_term(replica),
        .failover_incomplete = vxc_replica_failover_is_incomplete(replica) &&
                               replica->leader == 0 && replica->vote.voted_for != 0 &&
                               !replica->diverged,
        .no_space = replica->admission.log_error != 0 || store.no_space ||
                    vxc_replica_disk_is_full(replica),
    };
    memcpy(status->admissions_total, replica->admission.totals, sizeof status->admissions_total);
}
