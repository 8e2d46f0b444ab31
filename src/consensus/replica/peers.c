/* The replica's peers: their records, outgoing and incoming messages, and snapshot offers. */
#include "consensus/replica/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"

/* ---- peer records ---- */

struct vxc_replica_peer *vxc_replica_peer(const struct vxc_replica *replica, uint64_t id)
{
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        if (replica->peers[i]->id == id) {
            return replica->peers[i];
        }
    }
    return NULL;
}

static void free_peer(struct vxc_replica_peer *peer)
{
    vxc_buffer_free(&peer->offered_configuration);
    vxc_free(peer);
}

/* Frees the records of non-members. There are more slots than members. */
static void forget_non_members(struct vxc_replica *replica)
{
    struct vxc_configuration newest;
    uint32_t kept = 0;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        if (vxc_configuration_find(&newest, replica->peers[i]->id) >= 0) {
            replica->peers[kept++] = replica->peers[i];
        } else {
            free_peer(replica->peers[i]);
        }
    }
    replica->peers_count = kept;
}

/* NULL if the table is full. */
static struct vxc_replica_peer *get_or_create_peer(struct vxc_replica *replica, uint64_t id)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

    if (peer != NULL) {
        return peer;
    }
    if (replica->peers_count == VXC_REPLICA_PEERS_MAX) {
        forget_non_members(replica);
    }
    if (replica->peers_count == VXC_REPLICA_PEERS_MAX) {
        return NULL;
    }
    peer = vxc_calloc(1, sizeof *peer);
    vxc_exit_unless_allocated(peer != NULL, "a cluster member");
    peer->id = id;
    vxc_flow_init(&peer->flow, replica->options.inflight_bytes != 0
                                   ? replica->options.inflight_bytes
                                   : vxc_min_u64(VXC_PEER_INFLIGHT_BYTES,
                                                 replica->options.budget->inflight / 2));
    replica->peers[replica->peers_count++] = peer;
    return peer;
}

void vxc_replica_free_peers(struct vxc_replica *replica)
{
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        free_peer(replica->peers[i]);
    }
    replica->peers_count = 0;
}

uint32_t vxc_replica_members(const struct vxc_replica *replica, struct vxc_replica_member *members)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        const uint64_t id = newest.members[i].id;
        const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

        members[i] = (struct vxc_replica_member){
            .id = id,
            .role = newest.members[i].role,
            .match_index = vxc_engine_match_index(replica->engine, id),
            .since_contact_ms =
                peer == NULL || !peer->has_contact ? UINT64_MAX : now_ms - peer->last_contact_ms,
            .lag_ms = vxc_replica_member_lag_ms(replica, id),
        };
    }
    return newest.count;
}

/* ---- outgoing messages ---- */

void vxc_replica_push_message(struct vxc_replica *replica, uint64_t id,
                              struct vxc_peer_message message)
{
    struct vxc_replica_peer *peer = get_or_create_peer(replica, id);

    if (peer != NULL) {
        message.peer = id;
        vxc_outbox_push(&peer->outbox, &message);
        if (message.type == VXC_PEER_PROBE) {
            peer->probed_round = vxc_max_u64(peer->probed_round, message.probe.round);
            peer->probes_unanswered++;
        }
    }
}

void vxc_replica_send_shortage(struct vxc_replica *replica, uint64_t id, int error)
{
    vxc_replica_push_message(
        replica, id, (struct vxc_peer_message){.type = VXC_PEER_LACK, .lack = {.code = error}});
}

void vxc_replica_set_snapshot_shortage(struct vxc_replica *replica, int error)
{
    replica->snapshot_shortage = error;
    replica->snapshot_shortage_ms = 0;
    replica->no_space_total += error != 0;
}

/* The primary's record of a shortage expires quickly, so the report is repeated while it lasts. */
static void report_snapshot_shortage(struct vxc_replica *replica, uint64_t peer)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    if (replica->snapshot_shortage != 0 && peer == replica->leader &&
        now_ms - replica->snapshot_shortage_ms >= VXC_PEER_LACK_MS / 4) {
        replica->snapshot_shortage_ms = now_ms;
        vxc_replica_send_shortage(replica, peer, replica->snapshot_shortage);
    }
}

void vxc_replica_broadcast(struct vxc_replica *replica, const struct vxc_peer_message *message)
{
    struct vxc_configuration newest;

    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        if (newest.members[i].id != replica->options.node_id) {
            vxc_replica_push_message(replica, newest.members[i].id, *message);
        }
    }
}

/* G14: a restarted engine counts the whole log as stored, although its end may be in flight or
 * waiting for disk space. A later heartbeat reports the rest. */
static uint64_t limit_to_durable(const struct vxc_replica *replica, uint64_t index)
{
    const uint64_t durable = vxc_log_durable_index(replica->options.log);

    if (durable == vxc_log_last_index(replica->options.log) ||
        VXC_PLANTED(g14_restart_stores_log) || VXC_PLANTED(reply_before_flush)) {
        return index;
    }
    return vxc_min_u64(index, durable);
}

uint64_t vxc_replica_commit_index_to_send(const struct vxc_replica *replica, uint64_t commit_index)
{
    const uint64_t limited = limit_to_durable(replica, commit_index);

    return limited < commit_index && vxc_replica_is_sole_voter(replica) ? limited : commit_index;
}

void vxc_replica_send(void *data, const struct vxc_engine_message *message)
{
    struct vxc_replica *replica = data;
    struct vxc_engine_message sent = *message;

    if (replica->restart_engine) {
        return; /* the message may refer to something that was not stored */
    }
    if (message->type == VXC_ENGINE_SNAPSHOT) {
        struct vxc_replica_peer *peer = get_or_create_peer(replica, message->peer);
        if (peer != NULL) {
            peer->needs_snapshot = true; /* the owner is notified after the engine's step */
        }
        return;
    }
    if (sent.type == VXC_ENGINE_APPEND_RESULT && sent.append_result.rejected == 0) {
        sent.append_result.last_index = limit_to_durable(replica, sent.append_result.last_index);
    } else if (sent.type == VXC_ENGINE_APPEND) {
        sent.append.commit_index =
            vxc_replica_commit_index_to_send(replica, sent.append.commit_index);
    }
    vxc_replica_push_message(replica, sent.peer,
                             (struct vxc_peer_message){.type = VXC_PEER_ENGINE, .engine = sent});
}

/* The term may have changed since the append was queued, or the log been trimmed or truncated. */
static bool is_queued_append_valid(const struct vxc_replica *replica,
                                   const struct vxc_engine_message *append)
{
    const struct vxc_log *log = replica->options.log;
    const uint64_t prev = append->append.prev_index;

    return replica->role == VXC_ENGINE_LEADER && append->term == replica->term &&
           prev + append->append.count <= vxc_log_last_index(log) &&
           prev + 1 >= vxc_log_first_index(log) &&
           (prev == 0 || vxc_log_term(log, prev) == append->append.prev_term);
}

/* A configuration that makes this node the only voter is sent only once it is durable here. If a
 * crash left it only on the demoted peer, that peer would neither campaign nor vote for this node's
 * shorter log. */
static bool can_send_entry(const struct vxc_replica *replica, uint64_t index, bool may_block)
{
    const struct vxc_log *log = replica->options.log;

    if (index > vxc_log_durable_index(log) && vxc_log_type(log, index) == VXC_LOG_CHANGE &&
        vxc_replica_is_sole_voter(replica) && !VXC_PLANTED(sites_sole_voter_not_flushed)) {
        return false;
    }
    return may_block || vxc_log_is_readable_or_prefetch(replica->options.log, index);
}

/* Unapplied entries appended in this run normally stay in memory. An entry read from disk is valid
 * only until the next read, so it is copied. */
uint32_t vxc_replica_read_entries_to_send(struct vxc_replica *replica,
                                          const struct vxc_engine_message *append, size_t bytes_max,
                                          bool may_block)
{
    const uint32_t count_max = (uint32_t)vxc_min_u64(append->append.count, VXC_PEER_ENTRIES_MAX);
    const uint8_t *copy;
    size_t bytes = 0;
    uint32_t count = 0;

    vxc_buffer_clear(&replica->outgoing);
    while (count < count_max && (count == 0 || bytes < bytes_max)) {
        const uint64_t index = append->append.prev_index + 1 + count;
        struct vxc_log_entry entry;
        struct vxc_error err = {0};
        int rv;

        if (count > 0 && !can_send_entry(replica, index, may_block)) {
            break;
        }
        rv = vxc_log_get(replica->options.log, index, &entry, &err);
        if (rv != 0) {
            (void)vxc_error_prefix(&err, "entry %llu", (unsigned long long)index);
            vxc_replica_fatal_read_error(&err, "reading the Raft log");
        }
        if (count > 0 && bytes + entry.payload.size > bytes_max) {
            break; /* this entry starts the next message */
        }
        if (index <= replica->applied_index ||
            (!VXC_PLANTED(sent_without_copy) && index <= replica->disk_only_index)) {
            vxc_exit_unless_allocated(
                vxc_buffer_append(&replica->outgoing, entry.payload.data, entry.payload.size) == 0,
                "entries to send to a peer");
            entry.payload.data = NULL; /* set below, because the buffer may move as it grows */
        }
        replica->outgoing_entries[count] = (struct vxc_engine_entry){
            .term = entry.term, .type = entry.type, .payload = entry.payload};
        bytes += entry.payload.size;
        count++;
    }
    copy = replica->outgoing.data;
    for (uint32_t i = 0; i < count; i++) {
        struct vxc_slice *payload = &replica->outgoing_entries[i].payload;

        if (payload->data == NULL && payload->size > 0) {
            payload->data = copy;
            copy += payload->size;
        }
    }
    return count;
}

/* Fills a message with as much of the outbox's first append as fits. The rest stays for the next
 * call. */
static void fill_append(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                        size_t bytes_max, struct vxc_peer_message *message)
{
    struct vxc_engine_message *first = &vxc_outbox_first(&peer->outbox)->engine;
    const uint32_t count = vxc_replica_read_entries_to_send(replica, first, bytes_max, false);
    uint64_t bytes = 0;

    for (uint32_t i = 0; i < count; i++) {
        bytes += replica->outgoing_entries[i].payload.size;
    }
    *message = *vxc_outbox_first(&peer->outbox);
    message->engine.append.count = count;
    message->engine.append.entries = replica->outgoing_entries;
    vxc_flow_on_sent(&peer->flow, first->append.prev_index + count, bytes);
    if (vxc_flow_awaits_lost_entry(&peer->flow, first->term, first->append.prev_index)) {
        /* Retry after half a heartbeat, so that the throttle does not drop the engine's next
         * heartbeat. */
        peer->flow.stall.retry_ms = vxc_replica_now_ms(replica) + replica->options.heartbeat_ms / 2;
    }
    if (count == first->append.count) {
        vxc_outbox_pop(&peer->outbox);
        return;
    }
    first->append.prev_index += count;
    first->append.prev_term = replica->outgoing_entries[count - 1].term;
    first->append.count -= count;
}

/* While the first append has to wait, an empty one is sent once per heartbeat. It keeps the peer in
 * contact, and refers to the last entry sent, so the peer rejects it if entries were lost. */
static bool fill_heartbeat(const struct vxc_replica *replica, struct vxc_replica_peer *peer,
                           struct vxc_peer_message *message)
{
    if (vxc_replica_now_ms(replica) - peer->appended_ms < replica->options.heartbeat_ms) {
        return false;
    }
    *message = *vxc_outbox_first(&peer->outbox);
    message->engine.append.count = 0;
    message->engine.append.prev_index = peer->flow.last_index;
    message->engine.append.prev_term = vxc_log_term(replica->options.log, peer->flow.last_index);
    if (message->engine.append.prev_term == 0) { /* the log no longer has that entry */
        vxc_flow_clear(&peer->flow);
        return false;
    }
    return true;
}

/* Takes the outbox's first message, or a part of it. Returns false if it has to wait. */
static bool dequeue_first(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                          size_t bytes_max, struct vxc_peer_message *message)
{
    const struct vxc_peer_message *first = vxc_outbox_first(&peer->outbox);

    if (!vxc_outbox_is_unfilled_append(first)) {
        *message = *first;
        vxc_outbox_pop(&peer->outbox);
        if (message->type == VXC_PEER_LOG) {
            vxc_replica_fill_log_copy_message(replica, message);
        }
    } else if (vxc_flow_can_send(&peer->flow, first->engine.term) &&
               can_send_entry(replica, first->engine.append.prev_index + 1, false)) {
        fill_append(replica, peer, bytes_max, message);
    } else if (!fill_heartbeat(replica, peer, message)) {
        return false;
    }
    if (message->type == VXC_PEER_ENGINE && message->engine.type == VXC_ENGINE_APPEND) {
        peer->appended_ms = vxc_replica_now_ms(replica);
    }
    if (peer->outbox.count == 0 && (replica->remote.count > 0 || replica->remote.is_follower)) {
        peer->drained_ms = vxc_replica_now_ms(replica);
    }
    return true;
}

/* Reduces an append for a stalled peer to its first missing entry, or to a heartbeat whose response
 * leads the engine back to that entry. Returns false if it is too early for either. */
static bool throttle_resend_to_stalled_peer(const struct vxc_replica *replica,
                                            struct vxc_replica_peer *peer,
                                            struct vxc_engine_message *append)
{
    const uint64_t match = vxc_engine_match_index(replica->engine, peer->id);

    if (!vxc_flow_awaits_lost_entry(&peer->flow, append->term, match)) {
        return true;
    }
    append->append.count = append->append.prev_index == match ? 1 : 0;
    return vxc_replica_now_ms(replica) >= peer->flow.stall.retry_ms;
}

bool vxc_replica_next_message(struct vxc_replica *replica, uint64_t id, size_t bytes_max,
                              struct vxc_peer_message *message)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);
    struct vxc_peer_message *first;

    if (peer == NULL || peer->outbox.count == 0 ||
        vxc_replica_is_batching_for_peer(replica, peer)) {
        return false;
    }
    while ((first = vxc_outbox_first(&peer->outbox)) != NULL) {
        if (!vxc_outbox_is_unfilled_append(first)) {
            return dequeue_first(replica, peer, bytes_max, message);
        }
        if (is_queued_append_valid(replica, &first->engine) &&
            throttle_resend_to_stalled_peer(replica, peer, &first->engine)) {
            vxc_replica_omit_redundant_entries(replica, peer, &first->engine);
            return dequeue_first(replica, peer, bytes_max, message);
        }
        vxc_outbox_pop(&peer->outbox); /* obsolete, or too early for a retry */
    }
    return false;
}

static void reset_peer_send_state(struct vxc_replica_peer *peer)
{
    vxc_outbox_clear(&peer->outbox);
    vxc_flow_clear(&peer->flow);
    peer->probes_unanswered = 0;
    /* the peer may have restarted with another release */
    peer->report = (struct vxc_peer_health_report){0};
}

void vxc_replica_on_disconnect(struct vxc_replica *replica, uint64_t id)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

    if (peer != NULL) {
        reset_peer_send_state(peer);
    }
}

void vxc_replica_on_peer_closed(struct vxc_replica *replica, uint64_t id)
{
    replica->later_leader = replica->later_leader == id ? 0 : replica->later_leader;
    vxc_engine_on_peer_closed(replica->engine, vxc_replica_now_ms(replica), id);
    vxc_replica_update_role(replica);
}

/* ---- incoming messages ---- */

static void handle_probe(struct vxc_replica *replica, const struct vxc_peer_message *probe)
{
    struct vxc_peer_message response = {
        .type = VXC_PEER_PROBE_RESULT,
        .probe_result = {.round = probe->probe.round, .term = replica->vote.term},
    };

    vxc_replica_push_message(replica, probe->peer, response);
}

static void handle_probe_result(struct vxc_replica *replica, const struct vxc_peer_message *message)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, message->peer);

    if (peer != NULL && peer->probes_unanswered > 0) {
        peer->probes_unanswered =
            message->probe_result.round >= peer->probed_round ? 0 : peer->probes_unanswered - 1;
    }
    if (replica->role == VXC_ENGINE_LEADER && replica->ready &&
        message->probe_result.term <= replica->term) {
        vxc_read_index_on_response(&replica->reads, message->peer, message->probe_result.round);
        if (peer != NULL && message->probe_result.round < replica->reads.next_round) {
            peer->answered_round = vxc_max_u64(peer->answered_round, message->probe_result.round);
        }
    }
}

/* Tracks what a member has stored, because one with a hung disk still responds. A rejection means
 * that earlier entries were lost and will be resent. */
static void track_peer_stored_index(const struct vxc_replica *replica,
                                    const struct vxc_engine_message *message)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, message->peer);
    const uint64_t index = message->append_result.last_index;

    if (peer == NULL || message->term != replica->term) {
        return;
    }
    if (message->append_result.rejected != 0) {
        vxc_flow_clear(&peer->flow);
        if (index == vxc_engine_match_index(replica->engine, peer->id)) {
            vxc_flow_on_entries_lost(&peer->flow, replica->term, index);
        }
        return;
    }
    vxc_flow_on_stored(&peer->flow, index);
    if (index != peer->stored_index || index >= vxc_log_last_index(replica->options.log)) {
        peer->stored_index = index;
        peer->stored_ms = vxc_replica_now_ms(replica);
    }
}

/* An append that found no space is still answered as a heartbeat. Every retry can fail too, and a
 * primary that gets no responses steps down. */
static bool lacked_space_for_entries(const struct vxc_replica *replica,
                                     const struct vxc_engine_message *append)
{
    return replica->restart_engine && vxc_replica_log_is_blocked(replica) &&
           replica->vote.term == append->term && !VXC_PLANTED(space_failed_append_unanswered);
}

[[nodiscard]] static int handle_engine_message(struct vxc_replica *replica,
                                               const struct vxc_peer_message *message)
{
    struct vxc_engine_message engine = message->engine;
    int rv;

    if (engine.peer != message->peer) {
        return VXC_EPROTO;
    }
    if (engine.type == VXC_ENGINE_APPEND && engine.append.count > 0 &&
        vxc_replica_log_is_blocked(replica)) {
        engine.append.count = 0; /* no space: treat it as a heartbeat; the entries are resent */
        vxc_replica_send_log_error_to_primary(replica, message->peer);
    }
    if (engine.type == VXC_ENGINE_APPEND &&
        vxc_log_memory_bytes(replica->options.log) > 2 * replica->options.budget->inflight) {
        /* too many entries are in memory (the primary's budget may be larger): treat it as a
         * heartbeat */
        engine.append.count = 0;
    }
    if (engine.type == VXC_ENGINE_APPEND && engine.append.count > 0) {
        vxc_replica_trim_append_to_disk_space(replica, &engine);
    }
    if (engine.type == VXC_ENGINE_TIMEOUT_NOW && engine.timeout_now.last_index == 0) {
        engine.timeout_now.last_index = vxc_log_last_index(replica->options.log);
        engine.timeout_now.last_term = vxc_replica_last_term(replica);
    }
    replica->receiving_from = message->peer;
    rv = vxc_engine_receive(replica->engine, vxc_replica_now_ms(replica), &engine);
    if (rv == 0 && engine.type == VXC_ENGINE_APPEND && lacked_space_for_entries(replica, &engine)) {
        vxc_replica_update_role(replica);
        vxc_replica_restart_engine(replica);
        engine.append.count = 0;
        rv = vxc_engine_receive(replica->engine, vxc_replica_now_ms(replica), &engine);
    }
    replica->receiving_from = 0;
    if (engine.type == VXC_ENGINE_APPEND_RESULT) {
        track_peer_stored_index(replica, &engine);
    }
    vxc_replica_update_role(replica);
    if (rv == 0 && engine.type == VXC_ENGINE_APPEND) {
        vxc_replica_on_append(replica, message->peer);
    }
    report_snapshot_shortage(replica, message->peer);
    if (replica->install_pending) {
        replica->install_pending = false;
        replica->options.on_install(replica->options.data, replica->install_from,
                                    &replica->install);
    }
    return rv;
}

[[nodiscard]] static int handle_site_message(struct vxc_replica *replica,
                                             struct vxc_replica_peer *peer,
                                             const struct vxc_peer_message *message)
{
    struct vxc_peer_message response = {.type = VXC_PEER_FAILOVER_POLL_RESULT};

    switch (message->type) {
    case VXC_PEER_LAG:
        vxc_replica_on_lag_request(replica, peer, &message->lag);
        return 0;
    case VXC_PEER_LAG_RESULT:
        vxc_replica_on_lag_result(replica, &message->lag_result);
        return 0;
    case VXC_PEER_FAILOVER_POLL:
        response.failover_poll_result =
            vxc_replica_on_failover_poll(replica, message->peer, &message->failover_poll);
        vxc_replica_push_message(replica, message->peer, response);
        return 0;
    case VXC_PEER_FAILOVER_POLL_RESULT:
        vxc_replica_on_failover_poll_result(replica, message->peer, &message->failover_poll_result);
        return 0;
    case VXC_PEER_FAILOVER:
        vxc_replica_on_failover(replica, message->peer, &message->failover);
        return 0;
    case VXC_PEER_LOG_WANT:
        response = (struct vxc_peer_message){
            .type = VXC_PEER_LOG,
            .engine = {.append = {.prev_index = message->log_want.prev_index}}};
        vxc_replica_push_message(replica, message->peer, response);
        return 0;
    case VXC_PEER_LOG:
        vxc_replica_on_log_copy_entries(replica, message->peer, &message->engine);
        return 0;
    default:
        return VXC_EPROTO;
    }
}

int vxc_replica_receive(struct vxc_replica *replica, const struct vxc_peer_message *message)
{
    struct vxc_replica_peer *peer;
    int rv;

    if (message->peer == 0 || message->peer == replica->options.node_id) {
        return VXC_EPROTO;
    }
    if (replica->restart_engine || replica->stopping) {
        return 0; /* dropped: the engine restarts in this turn, or the replica is stopping */
    }
    rv = message->type == VXC_PEER_ENGINE ? vxc_replica_check_epoch(replica, &message->engine) : 0;
    if (rv == 0 && vxc_replica_disk_blocks_message(replica, message)) {
        return 0; /* dropped, as if this node were down */
    }
    peer = get_or_create_peer(replica, message->peer);
    if (peer != NULL) {
        peer->has_contact = true;
        peer->last_contact_ms = vxc_replica_now_ms(replica);
    }
    if (rv != 0) {
        return rv == VXC_ECANCELED ? 0 : rv;
    }
    switch (message->type) {
    case VXC_PEER_ENGINE:
        return handle_engine_message(replica, message);
    case VXC_PEER_PROBE:
        handle_probe(replica, message);
        return 0;
    case VXC_PEER_PROBE_RESULT:
        handle_probe_result(replica, message);
        return 0;
    case VXC_PEER_DIGEST:
        if (peer != NULL) {
            peer->digest_index = message->digest.index;
            peer->digest = message->digest.digest;
            peer->digest_compared = false;
        }
        return 0;
    case VXC_PEER_LACK:
        if (peer != NULL) {
            vxc_replica_on_shortage(replica, peer,
                                    message->lack.code == VXC_ENOMEM ? VXC_SHORTAGE_MEMORY
                                                                     : VXC_SHORTAGE_LOG);
        }
        return 0;
    case VXC_PEER_REPORT:
        if (peer != NULL) {
            vxc_replica_on_health_report(replica, peer, &message->report);
        }
        return 0;
    case VXC_PEER_DISK_FULL:
        if (peer != NULL) {
            vxc_replica_on_shortage(replica, peer, VXC_SHORTAGE_HEADROOM);
        }
        return 0;
    default:
        return peer != NULL ? handle_site_message(replica, peer, message) : 0;
    }
}

/* ---- snapshots ---- */

void vxc_replica_request_snapshots(struct vxc_replica *replica)
{
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        struct vxc_replica_peer *peer = replica->peers[i];

        if (peer->needs_snapshot) {
            peer->needs_snapshot = false;
            if (replica->role == VXC_ENGINE_LEADER && replica->options.on_snapshot_needed != NULL) {
                replica->options.on_snapshot_needed(replica->options.data, peer->id);
            }
        }
    }
}

uint64_t vxc_replica_base_index(const struct vxc_replica *replica)
{
    return vxc_log_base(replica->options.log)->index;
}

void vxc_replica_offer_snapshot(struct vxc_replica *replica, uint64_t id,
                                const struct vxc_log_base *snapshot)
{
    struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);
    struct vxc_peer_message message = {.type = VXC_PEER_ENGINE};

    if (peer == NULL || replica->role != VXC_ENGINE_LEADER ||
        snapshot->index < vxc_replica_base_index(replica)) {
        return;
    }
    reset_peer_send_state(
        peer); /* queued messages are obsolete, and may refer to the buffer reused below */
    vxc_buffer_clear(&peer->offered_configuration);
    vxc_exit_unless_allocated(vxc_buffer_append(&peer->offered_configuration,
                                                snapshot->configuration.data,
                                                snapshot->configuration.size) == 0,
                              "a Raft configuration");
    message.engine.type = VXC_ENGINE_SNAPSHOT;
    message.engine.peer = id;
    message.engine.term = replica->term;
    message.engine.snapshot = *snapshot;
    message.engine.snapshot.configuration = vxc_buffer_slice(&peer->offered_configuration);
    vxc_replica_push_message(replica, id, message);
}

void vxc_replica_keep_log_after(struct vxc_replica *replica, uint64_t index)
{
    replica->held_index = index;
}
