/* Applies committed entries to the state machine, and compares checkpoint digests with the peers.
 */
#include "consensus/replica/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/prefetch.h"

#include <inttypes.h>

enum {
    /* limits a turn, so that a long replay does not block the loop */
    APPLY_BYTES_PER_TURN = 8 * 1024 * 1024,
};

static void on_fsm_result(void *data, uint32_t position, const struct vxc_result *result)
{
    struct vxc_replica *replica = data;

    if (replica->applying_ours) {
        struct vxc_proposal *proposal = vxc_proposals_take_waiter(&replica->proposals, position);
        if (proposal != NULL) {
            replica->options.on_result(replica->options.data, proposal, result);
        }
    }
}

static void on_fsm_event(void *data, const struct vxc_event *event)
{
    struct vxc_replica *replica = data;

    if (replica->options.on_event != NULL) {
        replica->options.on_event(replica->options.data, event);
    }
}

static void commit_after_command(void *data, uint32_t done)
{
    struct vxc_replica *replica = data;

    (void)done; /* the state machine tracks its own position */
    vxc_write_behind_commit_or_exit(&replica->write_behind);
}

static void advance_applied_index(struct vxc_replica *replica)
{
    struct vxc_error err = {0};
    const uint64_t index = replica->applied_index + 1;

    if (replica->applying_ours) {
        vxc_proposals_pop_applied(&replica->proposals);
        replica->applying_ours = false;
    }
    if (vxc_table_error(replica->options.table, &err) != 0) {
        (void)vxc_error_prefix(&err, "entry %" PRIu64, index);
        vxc_replica_fatal_read_error(&err, "applying the Raft log");
    }
    replica->applied_position = 0;
    replica->applied_index = index;
}

static void apply_command_entry(struct vxc_replica *replica, const struct vxc_log_entry *entry)
{
    const bool each = replica->options.apply_each || VXC_PLANTED(freeze_inside_entry);
    struct vxc_error err = {0};

    replica->applying_ours =
        vxc_proposals_is_oldest_entry(&replica->proposals, entry->index, entry->term);
    if (vxc_fsm_apply(replica->options.fsm, entry->index, entry->term, entry->payload,
                      replica->applying_ours, replica->applied_position,
                      each ? commit_after_command : NULL, replica, &err) != 0) {
        vxc_replica_fatal_read_error(&err, "applying the Raft log");
    }
}

static bool only_advances_cluster_time(const struct vxc_replica *replica,
                                       const struct vxc_log_entry *entry)
{
    struct vxc_entry_head head;
    struct vxc_slice commands;

    return entry->type == VXC_LOG_COMMAND &&
           vxc_entry_read_head(entry->payload, &head, &commands) == 0 && head.count == 0 &&
           !vxc_fsm_has_expired_rows(replica->options.fsm) &&
           vxc_max_u64(head.stamp_ms, vxc_fsm_stamp_ms(replica->options.fsm)) <
               vxc_fsm_next_deadline_ms(replica->options.fsm) &&
           entry->term == vxc_log_term(replica->options.log, entry->index - 1);
}

/* Applies the next entry, which may pause. Adds its size to *bytes. False if it cannot begin
 * yet. */
static bool apply_next(struct vxc_replica *replica, size_t *bytes)
{
    struct vxc_error err = {0};
    struct vxc_buffer copy = {0};
    struct vxc_log_entry entry;

    if (vxc_log_get(replica->options.log, replica->applied_index + 1, &entry, &err) != 0) {
        (void)vxc_error_prefix(&err, "entry %" PRIu64, replica->applied_index + 1);
        vxc_replica_fatal_read_error(&err, "reading the Raft log");
    }
    if (entry.type == VXC_LOG_COMMAND &&
        !vxc_fsm_prefetch_entry(replica->options.fsm, entry.payload)) {
        return false;
    }
    /* The log's next read from disk overwrites this payload, and callbacks may read the log. */
    if (entry.index <= replica->disk_only_index && !VXC_PLANTED(applied_without_copy)) {
        vxc_exit_unless_allocated(
            vxc_buffer_append(&copy, entry.payload.data, entry.payload.size) == 0,
            "an entry of the Raft log");
        entry.payload = vxc_buffer_slice(&copy);
    }
    if (!only_advances_cluster_time(replica, &entry)) {
        replica->changed_index = entry.index;
    }
    switch (entry.type) {
    case VXC_LOG_COMMAND:
        apply_command_entry(replica, &entry);
        break;
    case VXC_LOG_CHANGE:
        if (vxc_configuration_decode(entry.payload, &replica->committed) != 0) {
            vxc_fatal("Raft log entry %" PRIu64 " is not a valid configuration", entry.index);
        }
        vxc_write_behind_on_configuration(&replica->write_behind, entry.index, entry.payload);
        vxc_engine_on_configuration_applied(replica->engine, vxc_replica_now_ms(replica),
                                            entry.index, entry.payload);
        vxc_fsm_skip_entry(replica->options.fsm, entry.index, entry.term);
        vxc_replica_on_configuration_applied(replica, &entry);
        break;
    default: /* a barrier has no effect on the state */
        vxc_fsm_skip_entry(replica->options.fsm, entry.index, entry.term);
        break;
    }
    vxc_buffer_free(&copy);
    *bytes += entry.payload.size + VXC_LOG_BLOCK_SIZE;
    return true;
}

/* Between entries: starts a commit that is due by size. Returns true if apply must wait. */
static bool is_blocked_by_commit(struct vxc_replica *replica)
{
    vxc_write_behind_commit_if_large(&replica->write_behind);
    if (!vxc_write_behind_blocks_apply(&replica->write_behind)) {
        return false;
    }
    vxc_store_expedite_commit(replica->options.store);
    return true;
}

static uint64_t last_appliable_index(const struct vxc_replica *replica)
{
    uint64_t commit = vxc_engine_commit_index(replica->engine);
    uint64_t durable = VXC_PLANTED(reply_before_flush)
                           ? vxc_log_last_index(replica->options.log)
                           : vxc_log_durable_index(replica->options.log);

    if (vxc_engine_is_installing_snapshot(replica->engine)) {
        /* during a snapshot install, the commit index refers to the snapshot, not the local log */
        return 0;
    }
    if (VXC_PLANTED(apply_waits_for_commit) && vxc_table_has_frozen_batch(replica->options.table)) {
        return 0;
    }
    if (VXC_PLANTED(reply_before_majority) && replica->role == VXC_ENGINE_LEADER) {
        return durable;
    }
    return commit < durable ? commit : durable;
}

/* A single node omits the extra write that records such an entry as durable: if corruption then
 * cuts it from the log, only its timestamp is lost. In a cluster, other members rely on the
 * entry. */
static void on_time_only_entry_applied(struct vxc_replica *replica, uint64_t time_ms)
{
    vxc_write_behind_on_tick(&replica->write_behind, time_ms);
    if (replica->committed.count == 1) {
        vxc_log_skip_durability_marker(replica->options.log, replica->applied_index);
    }
}

/* Runs after each call of the state machine. Returns false if the next entry cannot begin. */
static bool complete_entry_unless_paused(struct vxc_replica *replica, uint64_t time_ms)
{
    if (vxc_fsm_is_paused(replica->options.fsm)) {
        return false;
    }
    advance_applied_index(replica);
    if (replica->changed_index == replica->applied_index) {
        vxc_write_behind_on_applied(&replica->write_behind, time_ms);
    } else {
        on_time_only_entry_applied(replica, time_ms);
    }
    if (vxc_fsm_checkpoint_index(replica->options.fsm) == replica->applied_index) {
        vxc_write_behind_checkpoint(&replica->write_behind);
    }
    if (replica->options.apply_each) {
        vxc_write_behind_commit_or_exit(&replica->write_behind);
        return true;
    }
    return !is_blocked_by_commit(replica);
}

/* Reads that waited for the paused entry must see the state before any later entry. */
static void continue_paused_entry(struct vxc_replica *replica, uint64_t time_ms)
{
    struct vxc_error err = {0};

    if (vxc_fsm_resume_entry(replica->options.fsm, &err) != 0) {
        vxc_replica_fatal_read_error(&err, "applying the Raft log");
    }
    (void)complete_entry_unless_paused(replica,
                                       time_ms); /* no further entry begins in this turn anyway */
    if (!vxc_fsm_is_paused(replica->options.fsm)) {
        replica->options.on_reads(replica->options.data, 0, 0);
    }
}

uint64_t vxc_replica_applied_or_paused_index(const struct vxc_replica *replica)
{
    return replica->applied_index + vxc_fsm_is_paused(replica->options.fsm);
}

void vxc_replica_finish_paused_entry(struct vxc_replica *replica)
{
    while (vxc_fsm_is_paused(replica->options.fsm)) {
        continue_paused_entry(replica, vxc_replica_now_ms(replica));
    }
}

/* Unapplied entries stay in memory within the budget for requests; beyond it, they are reread from
 * disk. */
static void evict_log_entries_from_memory(struct vxc_replica *replica)
{
    struct vxc_log *log = replica->options.log;

    vxc_log_release_payloads(log, vxc_replica_last_evictable_log_index(replica));
    if (vxc_log_memory_bytes(log) > replica->options.budget->inflight) {
        replica->disk_only_index =
            vxc_max_u64(replica->disk_only_index, vxc_log_durable_index(log));
        vxc_log_release_payloads(log, vxc_log_durable_index(log));
    }
}

bool vxc_replica_apply_committed(struct vxc_replica *replica)
{
    struct vxc_fsm *fsm = replica->options.fsm;
    const uint64_t limit = last_appliable_index(replica);
    const uint64_t work_end = vxc_fsm_work_done(fsm) + replica->options.apply_work;
    uint64_t begun_ns;
    size_t bytes = 0;

    vxc_check(!replica->applying);
    if (!vxc_fsm_is_paused(fsm) &&
        (replica->applied_index >= limit || is_blocked_by_commit(replica))) {
        evict_log_entries_from_memory(replica);
        return false;
    }
    replica->applying = true;
    begun_ns = vxc_replica_now_ns(replica);
    if (vxc_fsm_is_paused(fsm)) {
        continue_paused_entry(replica, begun_ns / 1000000);
    } else {
        while (apply_next(replica, &bytes) &&
               complete_entry_unless_paused(replica, begun_ns / 1000000) &&
               replica->applied_index < limit && bytes < APPLY_BYTES_PER_TURN &&
               vxc_fsm_work_done(fsm) < work_end) {
        }
    }
    evict_log_entries_from_memory(replica);
    replica->applying = false;
    vxc_latency_add(&replica->applies, (vxc_replica_now_ns(replica) - begun_ns) / 1000);
    return vxc_fsm_is_paused(fsm) || replica->applied_index < limit;
}

/* ---- checkpoints ---- */

/* The number of voters, including this node, that have this digest at our last checkpoint. */
static uint32_t count_matching_voters(const struct vxc_replica *replica, uint64_t digest)
{
    const struct vxc_write_behind *write_behind = &replica->write_behind;
    uint32_t count = 0;

    for (uint32_t i = 0; i < replica->committed.count; i++) {
        const uint64_t id = replica->committed.members[i].id;
        const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

        if (replica->committed.members[i].role != VXC_MEMBER_VOTER) {
            continue;
        }
        if (id == replica->options.node_id) {
            count += write_behind->checkpoint_digest == digest;
        } else if (peer != NULL && peer->digest_index == write_behind->checkpoint_index) {
            count += peer->digest == digest;
        }
    }
    return count;
}

static void on_digest_mismatch(struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    const struct vxc_write_behind *write_behind = &replica->write_behind;

    vxc_logger_event(replica->options.logger, VXC_LOGGED_DIVERGENCE,
                     "index=%" PRIu64 " digest=%016" PRIx64 " member=%" PRIu64
                     " its_digest=%016" PRIx64 "; one of the two states is corrupt",
                     write_behind->checkpoint_index, write_behind->checkpoint_digest, peer->id,
                     peer->digest);
    if (count_matching_voters(replica, peer->digest) >
            vxc_configuration_voters(&replica->committed) / 2 &&
        replica->options.on_corrupt_state != NULL) {
        replica->options.on_corrupt_state(replica->options.data, write_behind->checkpoint_index,
                                          write_behind->checkpoint_digest, peer->digest);
    }
}

void vxc_replica_compare_digests(struct vxc_replica *replica)
{
    const struct vxc_write_behind *write_behind = &replica->write_behind;
    struct vxc_peer_message message = {
        .type = VXC_PEER_DIGEST,
        .digest = {.index = write_behind->checkpoint_index,
                   .digest = write_behind->checkpoint_digest},
    };

    if (write_behind->checkpoint_index == 0) {
        return;
    }
    if (replica->digest_sent_index != write_behind->checkpoint_index) {
        replica->digest_sent_index = write_behind->checkpoint_index;
        vxc_replica_broadcast(replica, &message);
    }
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        struct vxc_replica_peer *peer = replica->peers[i];

        if (peer->digest_index == write_behind->checkpoint_index && !peer->digest_compared) {
            peer->digest_compared = true;
            if (peer->digest != write_behind->checkpoint_digest) {
                on_digest_mismatch(replica, peer);
            }
        }
    }
}

void vxc_replica_install_fsm_hooks(struct vxc_replica *replica)
{
    struct vxc_fsm_hooks hooks = {
        .data = replica, .on_result = on_fsm_result, .on_event = on_fsm_event};

    vxc_fsm_set_hooks(replica->options.fsm, &hooks);
    vxc_fsm_limit_work(replica->options.fsm, replica->options.apply_work);
}
