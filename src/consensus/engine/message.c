/* Outgoing and incoming messages of the Raft engine, and the guards on incoming ones (README.md):
 * G1 (a configuration starts its batch), G2 (stale terms), G3 (no election without a new term), G5
 * (appends below the compaction point), G6 (overtaken rejections), G8 (votes of a node that is
 * unaware of its promotion), G9 (stale pre-votes), G10 (silent standbys), G12 (long conflicting
 * tails) and G13 (the commit index never decreases).
 */
#include "consensus/engine/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"

#include <inttypes.h>
#include <stdio.h>

/* ---- outgoing messages ---- */

static struct vxc_engine_message convert_message(const struct raft_message *from)
{
    struct vxc_engine_message to = {
        .type = (enum vxc_engine_message_type)from->type,
        .peer = from->server_id,
    };

    switch (from->type) {
    case RAFT_APPEND_ENTRIES:
        to.term = from->append_entries.term;
        to.append.prev_index = from->append_entries.prev_log_index;
        to.append.prev_term = from->append_entries.prev_log_term;
        to.append.commit_index = from->append_entries.leader_commit;
        to.append.count = from->append_entries.n_entries;
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        to.term = from->append_entries_result.term;
        to.append_result.rejected = from->append_entries_result.rejected;
        to.append_result.last_index = from->append_entries_result.last_log_index;
        break;
    case RAFT_REQUEST_VOTE:
        to.term = from->request_vote.term;
        to.vote.last_index = from->request_vote.last_log_index;
        to.vote.last_term = from->request_vote.last_log_term;
        to.vote.disrupt_leader = from->request_vote.disrupt_leader;
        to.vote.pre_vote = from->request_vote.pre_vote;
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        to.term = from->request_vote_result.term;
        to.vote_result.granted = from->request_vote_result.vote_granted;
        to.vote_result.pre_vote = from->request_vote_result.pre_vote;
        break;
    case RAFT_INSTALL_SNAPSHOT:
        to.term = from->install_snapshot.term;
        break;
    case RAFT_TIMEOUT_NOW:
        to.term = from->timeout_now.term;
        to.timeout_now.last_index = from->timeout_now.last_log_index;
        to.timeout_now.last_term = from->timeout_now.last_log_term;
        break;
    }
    return to;
}

/* Two candidates whose pre-votes cross would both pass and then split the vote. The one with the
 * higher id abandons its round, and starts the next at its timeout as usual. */
static void record_sent_vote_message(struct vxc_engine *engine,
                                     const struct vxc_engine_message *sent)
{
    if (sent->type == VXC_ENGINE_VOTE) {
        engine->requested_votes = !sent->vote.pre_vote;
        engine->yielded = false;
    } else if (sent->type == VXC_ENGINE_VOTE_RESULT && sent->vote_result.granted &&
               sent->vote_result.pre_vote && sent->term > vxc_engine_term(engine) &&
               sent->peer < engine->options.node_id && !VXC_PLANTED(crossed_pre_votes)) {
        engine->yielded = true;
    }
}

void vxc_engine_send(struct vxc_engine *engine, const struct raft_update *update)
{
    if (engine->options.send == NULL) {
        return;
    }
    for (unsigned i = 0; i < update->messages.n; i++) {
        struct vxc_engine_message message = convert_message(&update->messages.batch[i]);

        record_sent_vote_message(engine, &message);
        engine->options.send(engine->options.data, &message);
    }
}

/* ---- incoming messages ---- */

static void receive(struct vxc_engine *engine, uint64_t now_ms, struct raft_message *message,
                    uint64_t peer, struct vxc_slice configuration)
{
    char address[ADDRESS_SIZE];

    (void)snprintf(address, sizeof address, "%" PRIu64, peer);
    message->server_id = peer;
    message->server_address = address;
    (void)vxc_engine_step(
        engine, now_ms, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {.message = message}},
        configuration);
}

/* Whether a correct peer could have sent this append. */
static bool append_is_valid(const struct vxc_engine_message *message)
{
    uint64_t term = message->append.prev_term;

    if (((message->append.prev_index == 0) != (message->append.prev_term == 0) &&
         !VXC_PLANTED(input_zero_previous_term)) ||
        (message->append.count > 0 && message->append.entries == NULL)) {
        return false;
    }
    for (uint32_t i = 0; i < message->append.count; i++) {
        const struct vxc_engine_entry *entry = &message->append.entries[i];
        struct vxc_configuration configuration;

        if (entry->term == 0 || (entry->term < term && !VXC_PLANTED(input_decreasing_terms)) ||
            entry->term > message->term || entry->type < VXC_LOG_COMMAND ||
            entry->type > VXC_LOG_CHANGE ||
            (entry->type == VXC_LOG_CHANGE && !VXC_PLANTED(input_append_configuration) &&
             vxc_configuration_decode(entry->payload, &configuration) != 0)) {
            return false;
        }
        term = entry->term;
    }
    return term <= message->term || VXC_PLANTED(input_future_term);
}

/* Passes the `count` entries after (prev_index, prev_term) to libraft. */
static void deliver_append(struct vxc_engine *engine, uint64_t now_ms,
                           const struct vxc_engine_message *message, uint64_t prev_index,
                           uint64_t prev_term, const struct vxc_engine_entry *entries,
                           uint32_t count)
{
    struct raft_entry *received = NULL;
    struct raft_message out = {.type = RAFT_APPEND_ENTRIES};

    if (count > 0) {
        void *batch = raft_malloc(1);

        received = vxc_calloc(count, sizeof *received);
        vxc_exit_unless_allocated(batch != NULL && received != NULL,
                                  "entries received from a peer");
        for (uint32_t i = 0; i < count; i++) {
            received[i].term = entries[i].term;
            received[i].type = (enum raft_entry_type)entries[i].type;
            received[i].buf.base = (void *)(uintptr_t)entries[i].payload.data;
            received[i].buf.len = entries[i].payload.size;
            received[i].batch = batch;
        }
    }
    out.append_entries.term = message->term;
    out.append_entries.prev_log_index = prev_index;
    out.append_entries.prev_log_term = prev_term;
    /* G13: libraft would lower its commit index to the end of an append that it already has. */
    out.append_entries.leader_commit =
        VXC_PLANTED(g13_commit_decreases)
            ? message->append.commit_index
            : vxc_min_u64(message->append.commit_index, prev_index + count);
    out.append_entries.entries = received;
    out.append_entries.n_entries = count;
    receive(engine, now_ms, &out, message->peer, vxc_slice(NULL, 0));
    vxc_free(received);
}

/* G2: libraft's response to a stale term has an uninitialized last index, which looks like success
 * if the sender has since become leader of our term. This response is always a rejection. */
static void reject_stale_append(struct vxc_engine *engine, const struct vxc_engine_message *message)
{
    uint64_t prev = message->append.prev_index;
    struct vxc_engine_message response = {
        .type = VXC_ENGINE_APPEND_RESULT,
        .peer = message->peer,
        .term = vxc_engine_term(engine),
        .append_result = {.rejected = prev == 0 ? 1 : prev, .last_index = 0},
    };

    if (engine->options.send != NULL) {
        engine->options.send(engine->options.data, &response);
    }
}

static void receive_append(struct vxc_engine *engine, uint64_t now_ms,
                           const struct vxc_engine_message *message)
{
    const struct raft_trail *trail = &engine->raft.trail;
    uint64_t prev_index = message->append.prev_index;
    uint64_t prev_term = message->append.prev_term;
    uint32_t total = message->append.count;
    uint32_t done = 0;

    if (message->term < vxc_engine_term(engine) && !VXC_PLANTED(g2_stale_append)) {
        reject_stale_append(engine, message);
        return;
    }
    /* G5: compacted entries are committed and already present, but libraft rejects an append that
     * begins among them, and the leader would step back one index per round trip. */
    if (!engine->installing && prev_index < trail->snapshot.index && prev_index <= trail->offset &&
        !VXC_PLANTED(g5_append_below_compaction)) {
        uint64_t known = trail->snapshot.index - prev_index;

        done = known < total ? (uint32_t)known : total;
        prev_index = trail->snapshot.index;
        prev_term = trail->snapshot.term;
    }
    /* G1: libraft records a configuration under the index of its batch's first entry, so the batch
     * is split before each configuration. */
    do {
        const struct vxc_engine_entry *entries = total == 0 ? NULL : message->append.entries + done;
        uint32_t count = total - done;

        for (uint32_t i = 1; i < count; i++) {
            if (entries[i].type == VXC_LOG_CHANGE && !VXC_PLANTED(g1_batch_not_split)) {
                count = i;
            }
        }
        deliver_append(engine, now_ms, message, prev_index, prev_term, entries, count);
        if (count > 0) {
            prev_index += count;
            prev_term = entries[count - 1].term;
        }
        done += count;
    } while (done < total);
}

static void receive_append_result(struct vxc_engine *engine, uint64_t now_ms,
                                  const struct vxc_engine_message *message)
{
    struct raft_message out = {.type = RAFT_APPEND_ENTRIES_RESULT};
    raft_index match;

    /* G6: a rejection that was overtaken by a success would move the follower's next index below
     * its match index. */
    if (message->append_result.rejected > 0 && engine->raft.state == RAFT_LEADER &&
        message->term == vxc_engine_term(engine) &&
        raft_match_index(&engine->raft, message->peer, &match) == 0 &&
        message->append_result.rejected <= match && !VXC_PLANTED(g6_overtaken_rejection)) {
        return;
    }
    out.append_entries_result.version = APPEND_RESULT_VERSION;
    out.append_entries_result.term = message->term;
    out.append_entries_result.rejected = message->append_result.rejected;
    out.append_entries_result.last_log_index = message->append_result.last_index;
    out.append_entries_result.features = FEATURE_CAPACITY;
    out.append_entries_result.capacity = CAPACITY;
    receive(engine, now_ms, &out, message->peer, vxc_slice(NULL, 0));
    vxc_engine_advance_pending_transfer(engine, now_ms);
}

/* G12: the engine steps back through a follower's conflicting entries one per round trip, which
 * takes minutes for a long tail between sites. Returns a last index that makes each step longer.
 * The follower ignores the entries that it is sent again. */
static uint64_t accelerate_log_backtracking(const struct vxc_engine *engine,
                                            struct vxc_engine_member_responses *response,
                                            const struct vxc_engine_message *message)
{
    const uint64_t rejected = message->append_result.rejected;
    const uint64_t last_index = message->append_result.last_index;

    if (rejected == 0 || response->conflict_term != message->term) {
        response->conflict_term = message->term;
        response->conflict_index = 0;
    }
    if (rejected == 0 || last_index != rejected - 1 || VXC_PLANTED(g12_single_steps)) {
        return last_index;
    }
    /* Stepping below the start of the log would require a snapshot. */
    const uint64_t lowest =
        vxc_max_u64(vxc_engine_match_index(engine, message->peer), engine->raft.trail.offset + 1);
    if (last_index <= lowest) {
        return last_index;
    }
    response->conflict_index = vxc_max_u64(response->conflict_index, rejected);
    return last_index - vxc_min_u64((response->conflict_index - rejected) / 2, last_index - lowest);
}

static void receive_response(struct vxc_engine *engine, uint64_t now_ms,
                             struct vxc_engine_message message)
{
    const struct raft_configuration *members = &engine->raft.configuration;

    for (unsigned i = 0; i < members->n; i++) {
        struct vxc_engine_member_responses *response = &engine->responses[i];

        if (members->servers[i].id != message.peer) {
            continue;
        }
        if (response->id != message.peer) {
            *response = (struct vxc_engine_member_responses){.id = message.peer};
        }
        response->received_ms = now_ms;
        message.append_result.last_index = accelerate_log_backtracking(engine, response, &message);
    }
    receive_append_result(engine, now_ms, &message);
}

void vxc_engine_record_peer_contact(struct vxc_engine *engine, uint64_t now_ms, uint64_t peer)
{
    struct vxc_engine_message repeated = {.peer = peer, .term = vxc_engine_term(engine)};

    repeated.append_result.last_index = vxc_engine_match_index(engine, peer);
    receive_append_result(engine, now_ms, &repeated);
}

/* G10: at each timeout, a leader considers a member unreachable if it was silent since the last
 * one. That is only a heartbeat ago when the cluster is idle or some member is down. The leader
 * then pauses and resends all that is in flight, although on a long link one lost packet causes
 * such a silence. So a standby's last response is repeated for an election timeout. A voter's must
 * not be, because it counts toward the quorum. */
void vxc_engine_keep_standbys_pipelined(struct vxc_engine *engine, uint64_t now_ms)
{
    const struct raft *raft = &engine->raft;

    for (unsigned i = 0; raft->state == RAFT_LEADER && i < raft->configuration.n; i++) {
        const struct raft_server *member = &raft->configuration.servers[i];

        if (member->role == RAFT_STANDBY && engine->responses[i].id == member->id &&
            now_ms < engine->responses[i].received_ms + engine->options.election_timeout_ms &&
            vxc_engine_match_index(engine, member->id) != 0 && !VXC_PLANTED(g10_standby_paused)) {
            vxc_engine_record_peer_contact(engine, now_ms, member->id);
        }
    }
}

/* G9: libraft rejects a stale pre-vote in the requested term. The candidate never learns that its
 * term is behind, so it is rejected forever, and if its log is the newest, it rejects all others.
 * This response has the current term, which the candidate adopts. */
static void reject_stale_pre_vote(struct vxc_engine *engine,
                                  const struct vxc_engine_message *message)
{
    struct vxc_engine_message response = {
        .type = VXC_ENGINE_VOTE_RESULT,
        .peer = message->peer,
        .term = vxc_engine_term(engine),
        .vote_result = {.granted = false, .pre_vote = true},
    };

    if (engine->options.send != NULL) {
        engine->options.send(engine->options.data, &response);
    }
}

/* G8: libraft rejects every vote request unless its newest configuration makes it a voter. But the
 * node may not have learned of its promotion yet, and the candidate may need its vote. The
 * candidate's configuration decides whether a vote counts, and the voting rules alone make it safe
 * (term, log, one vote per term, stored before it is sent). So for this one step, libraft sees
 * itself as a voter. */
static void receive_vote(struct vxc_engine *engine, uint64_t now_ms,
                         const struct vxc_engine_message *message)
{
    const struct raft_configuration own = engine->raft.configuration;
    const bool is_non_voter = engine->raft.state == RAFT_FOLLOWER && !vxc_engine_is_voter(engine) &&
                              !VXC_PLANTED(vote_of_members_only);
    struct raft_server self = {
        .id = engine->options.node_id, .address = engine->address, .role = RAFT_VOTER};
    struct raft_message out = {.type = RAFT_REQUEST_VOTE};

    if (message->vote.pre_vote && message->term < vxc_engine_term(engine) &&
        !VXC_PLANTED(g9_stale_pre_vote)) {
        reject_stale_pre_vote(engine, message);
        return;
    }
    out.request_vote.version = REQUEST_VOTE_VERSION;
    out.request_vote.term = message->term;
    out.request_vote.candidate_id = message->peer;
    out.request_vote.last_log_index = message->vote.last_index;
    out.request_vote.last_log_term = message->vote.last_term;
    out.request_vote.disrupt_leader = message->vote.disrupt_leader;
    out.request_vote.pre_vote = message->vote.pre_vote;
    if (is_non_voter) {
        engine->raft.configuration = (struct raft_configuration){.servers = &self, .n = 1};
    }
    receive(engine, now_ms, &out, message->peer, vxc_slice(NULL, 0));
    if (is_non_voter) {
        engine->raft.configuration = own; /* a vote request never changes the configuration */
    }
}

static void receive_vote_result(struct vxc_engine *engine, uint64_t now_ms,
                                const struct vxc_engine_message *message)
{
    struct raft_message out = {.type = RAFT_REQUEST_VOTE_RESULT};

    if (engine->raft.state != RAFT_CANDIDATE && !VXC_PLANTED(input_late_vote_result)) {
        /* libraft would read candidate state from a union that now holds another role's state */
        return;
    }
    if (engine->yielded && message->vote_result.pre_vote && message->vote_result.granted) {
        return;
    }
    out.request_vote_result.version = REQUEST_VOTE_VERSION;
    out.request_vote_result.term = message->term;
    out.request_vote_result.vote_granted = message->vote_result.granted;
    out.request_vote_result.pre_vote = message->vote_result.pre_vote;
    out.request_vote_result.features = FEATURE_CAPACITY;
    out.request_vote_result.capacity = CAPACITY;
    receive(engine, now_ms, &out, message->peer, vxc_slice(NULL, 0));
}

[[nodiscard]] static int receive_snapshot(struct vxc_engine *engine, uint64_t now_ms,
                                          const struct vxc_engine_message *message)
{
    struct raft_message out = {.type = RAFT_INSTALL_SNAPSHOT};
    struct vxc_configuration configuration;

    if (message->snapshot.index == 0 || message->snapshot.term == 0 ||
        (message->snapshot.term > message->term && !VXC_PLANTED(input_snapshot_term)) ||
        message->snapshot.configuration_index > message->snapshot.index ||
        (vxc_configuration_decode(message->snapshot.configuration, &configuration) != 0 &&
         !VXC_PLANTED(input_snapshot_configuration))) {
        return VXC_EPROTO;
    }
    /* G2: drop a stale term. During an installation, libraft would ignore and leak a second
     * snapshot. */
    if ((message->term < vxc_engine_term(engine) && !VXC_PLANTED(g2_stale_snapshot)) ||
        (engine->installing && !VXC_PLANTED(input_second_snapshot))) {
        return 0;
    }
    out.install_snapshot.term = message->term;
    out.install_snapshot.last_index = message->snapshot.index;
    out.install_snapshot.last_term = message->snapshot.term;
    out.install_snapshot.conf_index = message->snapshot.configuration_index;
    vxc_engine_decode_configuration(message->snapshot.configuration, &out.install_snapshot.conf);
    out.install_snapshot.data.base = raft_malloc(1); /* placeholder: the data bypasses libraft */
    out.install_snapshot.data.len = 1;
    vxc_exit_unless_allocated(out.install_snapshot.data.base != NULL,
                              "a snapshot offered by a peer");
    receive(engine, now_ms, &out, message->peer, message->snapshot.configuration);
    return 0;
}

static void receive_timeout_now(struct vxc_engine *engine, uint64_t now_ms,
                                const struct vxc_engine_message *message)
{
    struct raft_message out = {.type = RAFT_TIMEOUT_NOW};

    if (vxc_engine_would_elect_itself(engine) && !VXC_PLANTED(g3_transfer_keeps_term)) {
        /* G3: ignore TimeoutNow; a sole voter must elect itself in a new term, which its own
         * timeout does */
        return;
    }
    out.timeout_now.term = message->term;
    out.timeout_now.last_log_index = message->timeout_now.last_index;
    out.timeout_now.last_log_term = message->timeout_now.last_term;
    receive(engine, now_ms, &out, message->peer, vxc_slice(NULL, 0));
}

int vxc_engine_receive(struct vxc_engine *engine, uint64_t now_ms,
                       const struct vxc_engine_message *message)
{
    bool from_leader = message->type == VXC_ENGINE_APPEND || message->type == VXC_ENGINE_SNAPSHOT;

    /* A term has only one leader, so a leader rejects a message from another leader of its term. */
    if (message->peer == 0 || message->peer == engine->options.node_id ||
        (message->term == 0 && !VXC_PLANTED(input_zero_term)) ||
        (from_leader && !VXC_PLANTED(input_second_leader) && engine->raft.state == RAFT_LEADER &&
         message->term == vxc_engine_term(engine))) {
        return VXC_EPROTO;
    }
    switch (message->type) {
    case VXC_ENGINE_APPEND:
        if (!append_is_valid(message)) {
            return VXC_EPROTO;
        }
        receive_append(engine, now_ms, message);
        return 0;
    case VXC_ENGINE_APPEND_RESULT:
        receive_response(engine, now_ms, *message);
        return 0;
    case VXC_ENGINE_VOTE:
        receive_vote(engine, now_ms, message);
        return 0;
    case VXC_ENGINE_VOTE_RESULT:
        receive_vote_result(engine, now_ms, message);
        return 0;
    case VXC_ENGINE_SNAPSHOT:
        return receive_snapshot(engine, now_ms, message);
    case VXC_ENGINE_TIMEOUT_NOW:
        receive_timeout_now(engine, now_ms, message);
        return 0;
    default:
        return VXC_EPROTO;
    }
}
