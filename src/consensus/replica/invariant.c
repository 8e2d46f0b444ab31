/* The invariants of a replica, which hold between any two calls into it.
 *
 *   first - 1 <= synced <= committed to LMDB <= applied <= commit index <= last
 *                                               applied <= durable      <= last
 *
 * The engine agrees with the log and the vote, except between a failed write and its restart in the
 * next turn, and while it waits for a snapshot.
 */
#include "consensus/replica/internal.h"

#include "base/check.h"

/* ---- the state and the log ---- */

static void check_write_behind(const struct vxc_replica *replica)
{
    const struct vxc_write_behind *write_behind = &replica->write_behind;
    const uint64_t first_index = vxc_log_first_index(replica->options.log);

    /* After a power cut, the log must still have every entry that the state lacks. */
    vxc_check(write_behind->synced.index == 0 || first_index <= write_behind->synced.index + 1);
    vxc_check(first_index <= write_behind->committed.index + 1);
    vxc_check(write_behind->syncing.index == 0 ||
              write_behind->synced.index < write_behind->syncing.index);
    vxc_check(write_behind->syncing.index <= write_behind->committed.index);
    vxc_check(write_behind->synced.index <= write_behind->committed.index);
    vxc_check(write_behind->checkpoint_index <= write_behind->committed.index);
    vxc_check(write_behind->committed.index ==
              vxc_store_meta(replica->options.store)->applied_index);
    vxc_check(write_behind->committed.index <= replica->applied_index);
    vxc_check(write_behind->configuration_index <= replica->applied_index);

    /* Applied entries that are not in LMDB are being committed, or their age timer is running. */
    vxc_check(write_behind->committed.index == replica->applied_index ||
              write_behind->oldest_ms != 0 || vxc_table_has_frozen_batch(replica->options.table));
}

static void check_apply_invariants(const struct vxc_replica *replica)
{
    const struct vxc_fsm *fsm = replica->options.fsm;
    const bool is_paused = vxc_fsm_is_paused(fsm);

    vxc_check(!replica->applying);
    vxc_check(replica->applied_index == vxc_fsm_applied_index(fsm));
    vxc_check(replica->applied_index + is_paused <= vxc_log_durable_index(replica->options.log));
    vxc_check(!replica->applying_ours || is_paused);
    vxc_check(vxc_fsm_epoch(fsm) <= vxc_term_epoch(replica->vote.term));
}

/* ---- the engine ---- */

static void check_engine(const struct vxc_replica *replica)
{
    const struct vxc_engine *engine = replica->engine;
    const enum vxc_engine_role role = vxc_engine_role(engine);
    const uint64_t commit_index = vxc_engine_commit_index(engine);

    /* Term and vote are stored before the engine acts on them. */
    vxc_check(vxc_engine_term(engine) == replica->vote.term);
    vxc_check(vxc_engine_voted_for(engine) == replica->vote.voted_for);
    vxc_check(role != VXC_ENGINE_LEADER || replica->vote.voted_for == replica->options.node_id);

    /* A node must not campaign in a new epoch before it has that epoch's configuration. */
    vxc_check(role == VXC_ENGINE_FOLLOWER || !vxc_replica_awaits_epoch_config(replica));

    /* A deposed primary must stop serving reads. */
    vxc_check(!replica->role_reported || replica->role == role);
    vxc_check(!replica->role_reported || replica->term == replica->vote.term);

    vxc_check(vxc_replica_applied_or_paused_index(replica) <= commit_index);
    if (vxc_engine_is_installing_snapshot(engine)) {
        vxc_check(role == VXC_ENGINE_FOLLOWER);
        return;
    }
    vxc_check(vxc_engine_base_index(engine) <= vxc_replica_applied_or_paused_index(replica));
    vxc_check(commit_index <= vxc_engine_last_index(engine));
    vxc_check(vxc_engine_last_index(engine) == vxc_log_last_index(replica->options.log));
}

/* Quorums are counted in the newest configuration of the log, also after a truncation (G11). */
static void check_configuration(const struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    uint64_t index = vxc_log_last_index(log);
    struct vxc_configuration newest;

    while (index > replica->applied_index && vxc_log_type(log, index) != VXC_LOG_CHANGE) {
        index--;
    }
    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        vxc_check(vxc_engine_match_index(replica->engine, newest.members[i].id) <=
                  vxc_log_last_index(log));
    }
    if (index > replica->applied_index) {
        vxc_check(index == vxc_engine_pending_config_index(replica->engine) ||
                  index == vxc_engine_committed_config_index(replica->engine));
        return;
    }
    vxc_check(newest.count == replica->committed.count);
    for (uint32_t i = 0; i < newest.count; i++) {
        vxc_check(newest.members[i].id == replica->committed.members[i].id);
        vxc_check(newest.members[i].role == replica->committed.members[i].role);
    }
}

/* ---- roles ---- */

/* Stepping down has failed all pending requests; nothing else would complete them. */
static void check_follower(const struct vxc_replica *replica)
{
    vxc_check(!replica->ready);
    vxc_check(replica->proposals.open_count == 0);
    vxc_check(vxc_proposals_in_flight(&replica->proposals) == 0);
    vxc_check(!vxc_read_index_has_waiting_reads(&replica->reads));
    vxc_check(replica->change.proposal == NULL);
    vxc_check(replica->change.liveness_round == 0);
    vxc_check(replica->change.index == 0);
}

static void check_primary(const struct vxc_replica *replica)
{
    const struct vxc_replica_member_change *change = &replica->change;

    vxc_check(replica->time.primary_term == replica->term);
    if (replica->ready) {
        /* A ready primary has applied an entry of its own term, and thus all acknowledged
         * writes. */
        vxc_check(replica->noop_index != 0);
        vxc_check(replica->noop_index <= replica->applied_index);
        vxc_check(vxc_fsm_bootstrapped(replica->options.fsm));
        vxc_check(vxc_fsm_format(replica->options.fsm) >= VXC_FORMAT_SERVED_MIN);
        vxc_check(vxc_fsm_stamp_ms(replica->options.fsm) <= replica->time.stamped_ms);
    } else {
        vxc_check(replica->proposals.open_count == 0);
        vxc_check(!vxc_read_index_has_waiting_reads(&replica->reads));
        vxc_check(change->proposal == NULL);
    }
    vxc_check(change->liveness_round < replica->reads.next_round);
    if (change->index != 0) {
        vxc_check(change->liveness_round == 0);
        vxc_check(change->term == replica->term);
        vxc_check(change->index > replica->applied_index);
    }
}

/* Results are matched with proposals by position, so the queue must mirror the log. */
static void check_proposals(const struct vxc_replica *replica)
{
    const struct vxc_proposals *proposals = &replica->proposals;
    uint64_t index = replica->applied_index;
    uint64_t commands = proposals->open_count;
    uint64_t bytes = 0;

    vxc_check(vxc_proposals_in_flight(proposals) <= VXC_PROPOSAL_ENTRIES_MAX);
    for (uint64_t i = proposals->entries_head; i < proposals->entries_tail; i++) {
        const uint64_t slot = i % VXC_PROPOSAL_ENTRIES_MAX;

        vxc_check(proposals->entries[slot].index > index);
        index = proposals->entries[slot].index;
        vxc_check(proposals->entries[slot].term == replica->term);
        vxc_check(replica->restart_engine ||
                  vxc_log_term(replica->options.log, index) == replica->term);
        commands += proposals->entries[slot].count;
        bytes += proposals->entries[slot].bytes;
    }
    vxc_check(commands == proposals->waiting_tail - proposals->waiting_head);
    vxc_check(bytes == proposals->submitted_bytes);
}

/* A response confirms all earlier rounds, and none that begins later. */
static void check_read_round_invariants(const struct vxc_read_index *reads)
{
    vxc_check(reads->count <= VXC_READ_ROUNDS_MAX);
    for (uint32_t i = 0; i < reads->count; i++) {
        vxc_check(reads->rounds[i].round < reads->next_round);
        vxc_check(i == 0 || reads->rounds[i - 1].round < reads->rounds[i].round);
        vxc_check(i == 0 || reads->rounds[i - 1].begun_ms <= reads->rounds[i].begun_ms);
    }
    for (uint32_t i = 0; i < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        vxc_check(reads->responses[i].round < reads->next_round);
    }
}

/* ---- other members ---- */

static void check_peer(const struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    const struct vxc_flow_control *flow = &peer->flow;
    uint64_t bytes = 0;

    vxc_check(peer->id != replica->options.node_id);
    vxc_check(vxc_replica_peer(replica, peer->id) == peer);
    vxc_check(peer->answered_round < replica->reads.next_round);
    vxc_check(peer->outbox.count <= VXC_OUTBOX_MESSAGES_MAX);

    /* The flow's byte count must equal the sum of its parts, or it could block sending forever. */
    vxc_check(flow->count <= VXC_FLOW_PARTS_MAX);
    for (uint32_t i = 0; i < flow->count; i++) {
        bytes += flow->parts[(flow->head + i) % VXC_FLOW_PARTS_MAX].bytes;
    }
    vxc_check(bytes == flow->bytes);
}

/* All results carry times from the same primary's clock. */
static void check_lag_invariants(const struct vxc_replica *replica)
{
    vxc_check(replica->lag.term <= replica->vote.term);
    vxc_check(replica->lag.count <= VXC_LAG_RESULTS_MAX);
    for (uint32_t i = 0; i < replica->lag.count; i++) {
        vxc_check(replica->lag.results[i].term == replica->lag.term);
    }
}

static void check_expensive_invariants(const struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    const struct vxc_log_base *committed = &replica->write_behind.committed;
    const uint64_t term = vxc_log_term(log, committed->index);

    /* Startup rejects a state that is not a prefix of the log. A repaired state can end right
     * before the trailing log, which does not know that entry's term. */
    vxc_check(term == committed->term ||
              (term == 0 && committed->index + 1 == vxc_log_first_index(log)));
    if (!replica->restart_engine && !vxc_engine_is_installing_snapshot(replica->engine)) {
        check_configuration(replica);
    }
    check_proposals(replica);
    check_read_round_invariants(&replica->reads);
    check_lag_invariants(replica);
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        check_peer(replica, replica->peers[i]);
    }
}

void vxc_replica_invariant(const struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t step = replica->turns_total;

    vxc_log_invariant(log, step);
    vxc_table_invariant(replica->options.table, step);
    vxc_sessions_invariant(replica->options.fsm, step);

    check_write_behind(replica);
    check_apply_invariants(replica);
    /* otherwise a restart would fail */
    vxc_check(vxc_replica_last_term(replica) <= replica->vote.term);
    if (!replica->restart_engine) {
        check_engine(replica);
    }
    if (replica->role == VXC_ENGINE_LEADER) {
        check_primary(replica);
    } else {
        check_follower(replica);
    }
    if (vxc_invariant_scan_is_due(step, vxc_log_last_index(log) - replica->applied_index)) {
        check_expensive_invariants(replica);
    }
}
