/* Replication lag, without synchronized clocks.
 *
 * A member requests the primary's commit index, and the primary responds after a ReadIndex round.
 * Once that index is applied, the state contains every write that was acknowledged before the
 * request was sent, so the time since then is an upper bound. A deposed or unreachable primary
 * confirms nothing, and the bound grows. The member echoes the primary's clock reading of the same
 * exchange, which gives the primary a bound on its own clock.
 */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"

static void advance_bound(struct vxc_lag_bound *bound, uint64_t as_of_ms)
{
    bound->as_of_ms = bound->known ? vxc_max_u64(bound->as_of_ms, as_of_ms) : as_of_ms;
    bound->known = true;
}

static uint64_t lag_of(const struct vxc_replica *replica, const struct vxc_lag_bound *bound)
{
    /* + 1 for the clock's rounding */
    return bound->known ? vxc_replica_now_ms(replica) - bound->as_of_ms + 1 : UINT64_MAX;
}

uint64_t vxc_replica_lag_ms(const struct vxc_replica *replica)
{
    return replica->ready && vxc_engine_is_sole_voter(replica->engine)
               ? 0
               : lag_of(replica, &replica->lag.bound);
}

uint64_t vxc_replica_member_lag_ms(const struct vxc_replica *replica, uint64_t id)
{
    const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

    if (id == replica->options.node_id) {
        return vxc_replica_lag_ms(replica);
    }
    return peer != NULL && replica->role == VXC_ENGINE_LEADER ? lag_of(replica, &peer->lag)
                                                              : UINT64_MAX;
}

/* ---- the primary ---- */

static void send_lag_result(struct vxc_replica *replica, struct vxc_replica_peer *peer)
{
    struct vxc_peer_message message = {.type = VXC_PEER_LAG_RESULT, .lag_result = peer->lag_result};

    peer->lag_round = 0;
    message.lag_result.held_ms =
        (uint32_t)(vxc_replica_now_ms(replica) - peer->lag_result.received_ms);
    message.lag_result.retain_index = vxc_replica_oldest_index_members_need(replica);
    advance_bound(&replica->lag.bound, peer->lag_result.received_ms);
    vxc_replica_push_message(replica, peer->id, message);
}

void vxc_replica_on_lag_request(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                                const struct vxc_peer_lag_request *request)
{
    const uint64_t now_ms = vxc_replica_now_ms(replica);

    if (replica->role != VXC_ENGINE_LEADER || request->term != replica->term) {
        return;
    }
    if (request->confirmed_ms <= now_ms) {
        advance_bound(&peer->lag, request->confirmed_ms);
    }
    peer->round_trip_ms = request->round_trip_ms;
    /* Keep a pending lag request: if quorum confirmations are slow, each would be replaced before
     * its response. */
    if ((peer->lag_round != 0 && peer->lag_result.term == replica->term) ||
        vxc_replica_read(replica, 0, &peer->lag_round) != 0) {
        return;
    }
    peer->lag_result = (struct vxc_peer_lag_result){
        .term = replica->term,
        .nonce = request->nonce,
        .asked_ms = request->asked_ms,
        .received_ms = now_ms,
        .commit_index = vxc_engine_commit_index(replica->engine),
    };
    if (peer->lag_round == 0 || VXC_PLANTED(sites_lag_without_quorum)) {
        send_lag_result(replica, peer);
    }
}

void vxc_replica_respond_to_lag_requests(struct vxc_replica *replica, uint64_t round)
{
    for (uint32_t i = 0; i < replica->peers_count; i++) {
        struct vxc_replica_peer *peer = replica->peers[i];

        if (peer->lag_round != 0 && peer->lag_round <= round &&
            peer->lag_result.term == replica->term) {
            send_lag_result(replica, peer);
        }
    }
}

/* ---- the other members ---- */

void vxc_replica_on_lag_result(struct vxc_replica *replica,
                               const struct vxc_peer_lag_result *result)
{
    struct vxc_replica_lag *lag = &replica->lag;
    const uint64_t now_ms = vxc_replica_now_ms(replica);
    uint64_t round_trip_ms;

    if (result->term != lag->term || result->nonce != lag->nonce || result->asked_ms > now_ms) {
        return;
    }
    replica->retention.members_index = vxc_min_u64(result->retain_index, result->commit_index);
    round_trip_ms = now_ms - result->asked_ms;
    round_trip_ms = round_trip_ms > result->held_ms ? round_trip_ms - result->held_ms : 1;
    if (lag->round_trip_ms == 0 || round_trip_ms < lag->round_trip_ms) {
        lag->round_trip_ms = (uint32_t)vxc_min_u64(round_trip_ms, UINT32_MAX);
    }
    if (lag->count == VXC_LAG_RESULTS_MAX) {
        /* the buffer is full because apply is far behind: drop every other result, making the lag
         * less precise */
        for (size_t i = 0; i < VXC_LAG_RESULTS_MAX / 2; i++) {
            lag->results[i] = lag->results[2 * i];
        }
        lag->count /= 2;
    }
    lag->results[lag->count++] = *result;
}

/* A lag from an older epoch is invalid: its primary may have responded after the new one had
 * acknowledged writes. */
void vxc_replica_discard_lag_of_old_epoch(struct vxc_replica *replica, uint64_t term)
{
    if (vxc_term_epoch(term) > vxc_term_epoch(replica->lag.term) &&
        !VXC_PLANTED(lag_across_epochs)) {
        replica->lag.bound.known = false;
        replica->lag.count = 0;
    }
}

/* Indexes of different epochs are not comparable. */
static bool is_result_commit_index_applied(const struct vxc_replica *replica,
                                           const struct vxc_peer_lag_result *result)
{
    return result->commit_index <= replica->applied_index &&
           vxc_term_epoch(result->term) == vxc_fsm_epoch(replica->options.fsm);
}

static void consume_applied_results(struct vxc_replica *replica)
{
    struct vxc_replica_lag *lag = &replica->lag;
    uint32_t done = 0;

    while (done < lag->count && is_result_commit_index_applied(replica, &lag->results[done])) {
        advance_bound(&lag->bound, lag->results[done].asked_ms);
        lag->confirmed_ms = lag->results[done++].received_ms;
    }
    lag->count -= done;
    if (done > 0) {
        memmove(lag->results, lag->results + done, lag->count * sizeof lag->results[0]);
    }
}

uint64_t vxc_replica_measure_lag(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_lag *lag = &replica->lag;
    const struct vxc_clock *clock = replica->options.clock;

    consume_applied_results(replica);
    if (!replica->options.sites || replica->leader == 0 || replica->role == VXC_ENGINE_LEADER) {
        return UINT64_MAX;
    }
    if (lag->term != replica->term) { /* another primary, with another clock */
        lag->term = replica->term;
        lag->count = lag->round_trip_ms = 0;
        lag->confirmed_ms = UINT64_MAX;
        lag->due_ms = 0;
        clock->random(clock->data, &lag->nonce, sizeof lag->nonce);
    }
    if (now_ms >= lag->due_ms) {
        const bool is_remote =
            !vxc_replica_members_share_site(replica, replica->options.node_id, replica->leader);

        lag->due_ms = now_ms + (is_remote ? VXC_LAG_INTERVAL_MS : replica->options.heartbeat_ms);
        vxc_replica_push_message(
            replica, replica->leader,
            (struct vxc_peer_message){.type = VXC_PEER_LAG,
                                      .lag = {.term = lag->term,
                                              .nonce = lag->nonce,
                                              .asked_ms = now_ms,
                                              .confirmed_ms = lag->confirmed_ms,
                                              .round_trip_ms = lag->round_trip_ms}});
    }
    return lag->due_ms - now_ms;
}
