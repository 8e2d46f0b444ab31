/* Replication to remote standbys.
 *
 * No write waits for a remote standby, so its stream is optimized for the link and for the primary
 * instead of for latency: messages leave in batches, no entry is sent twice on a connection, and
 * the loop never waits for the disk to read one. */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/cluster/site.h"

#include <string.h>

enum { REFRESH_MS = 100 }; /* between lookups of the members' sites */

/* ---- which members are remote ---- */

static bool is_in_other_site(const struct vxc_replica *replica, uint64_t id)
{
    const struct vxc_fsm *fsm = replica->options.fsm;

    return strcmp(vxc_fsm_member_site(fsm, replica->options.node_id),
                  vxc_fsm_member_site(fsm, id)) != 0;
}

void vxc_replica_update_remote_standbys(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_remote_standbys *r = &replica->remote;
    const uint64_t configuration_index =
        vxc_max_u64(vxc_engine_committed_config_index(replica->engine),
                    vxc_engine_pending_config_index(replica->engine));
    struct vxc_configuration newest;

    if (now_ms < r->refresh_ms && configuration_index == r->configuration_index) {
        return;
    }
    r->refresh_ms = now_ms + REFRESH_MS;
    r->configuration_index = configuration_index;
    r->count = 0;
    vxc_engine_configuration(replica->engine, &newest);
    for (uint32_t i = 0; i < newest.count; i++) {
        if (newest.members[i].role != VXC_MEMBER_VOTER &&
            is_in_other_site(replica, newest.members[i].id)) {
            r->standbys[r->count++] = newest.members[i].id;
        }
    }
    r->is_follower = !vxc_engine_is_voter(replica->engine) && replica->leader != 0 &&
                     is_in_other_site(replica, replica->leader);
}

bool vxc_replica_is_remote_standby(const struct vxc_replica *replica, uint64_t id)
{
    for (uint32_t i = 0; i < replica->remote.count; i++) {
        if (replica->remote.standbys[i] == id) {
            return true;
        }
    }
    return false;
}

/* ---- batching ---- */

/* When the next batch may be sent to this peer; 0 = no batching. */
static uint64_t batch_due_ms(const struct vxc_replica *replica, const struct vxc_replica_peer *peer)
{
    if (peer->drained_ms == 0) {
        return 0;
    }
    if (replica->role == VXC_ENGINE_LEADER) {
        return vxc_replica_is_remote_standby(replica, peer->id)
                   ? peer->drained_ms + VXC_REMOTE_APPEND_MS
                   : 0;
    }
    return replica->remote.is_follower && peer->id == replica->leader
               ? peer->drained_ms + VXC_REMOTE_RESULT_MS
               : 0;
}

bool vxc_replica_is_batching_for_peer(const struct vxc_replica *replica,
                                      struct vxc_replica_peer *peer)
{
    if (batch_due_ms(replica, peer) > vxc_replica_now_ms(replica) &&
        vxc_outbox_can_delay_for_batching(&peer->outbox)) {
        return true;
    }
    peer->drained_ms = 0; /* the whole outbox is sent in this batch */
    return false;
}

uint64_t vxc_replica_batch_wait_ms(const struct vxc_replica *replica, uint64_t now_ms)
{
    uint64_t wait_ms = UINT64_MAX;

    for (uint32_t i = 0; i < replica->peers_count; i++) {
        const uint64_t due_ms = batch_due_ms(replica, replica->peers[i]);

        if (due_ms > now_ms && replica->peers[i]->outbox.count > 0) {
            wait_ms = vxc_min_u64(wait_ms, due_ms - now_ms);
        }
    }
    return wait_ms;
}

uint64_t vxc_replica_last_evictable_log_index(struct vxc_replica *replica)
{
    const struct vxc_log *log = replica->options.log;
    uint64_t index = replica->applied_index;

    if (replica->remote.count == 0 ||
        vxc_log_memory_bytes(log) >
            vxc_min_u64(VXC_REMOTE_MEMORY_BYTES, replica->options.budget->inflight / 2)) {
        return index;
    }
    for (uint32_t i = 0; i < replica->remote.count; i++) {
        struct vxc_replica_peer *peer = vxc_replica_peer(replica, replica->remote.standbys[i]);
        const struct vxc_peer_message *first =
            peer == NULL ? NULL : vxc_outbox_first(&peer->outbox);

        if (first != NULL && vxc_outbox_is_unfilled_append(first) &&
            vxc_log_bytes_after(log, first->engine.append.prev_index) <= VXC_REMOTE_NEAR_BYTES) {
            index = vxc_min_u64(index, first->engine.append.prev_index);
        }
    }
    return index;
}

/* ---- shortening appends ---- */

/* libraft resends unacknowledged entries with every heartbeat while it searches for the end of the
 * peer's log, which would fill a slow link. Omitting them is safe: if they were lost, the peer
 * rejects the next append, and they are sent again. */
void vxc_replica_omit_redundant_entries(const struct vxc_replica *replica,
                                        const struct vxc_replica_peer *peer,
                                        struct vxc_engine_message *append)
{
    const uint64_t prev = append->append.prev_index;
    const uint64_t last_sent = peer->flow.term == append->term ? peer->flow.last_index : 0;

    if (vxc_replica_is_remote_standby(replica, peer->id)) {
        /* The commit index may have advanced while the append waited for its batch. */
        append->append.commit_index =
            vxc_replica_commit_index_to_send(replica, vxc_engine_commit_index(replica->engine));
        if (vxc_replica_peer_shortage(peer, vxc_replica_now_ms(replica)) > VXC_SHORTAGE_HEADROOM ||
            prev > vxc_max_u64(last_sent, vxc_engine_match_index(replica->engine, peer->id))) {
            append->append.count = 0;
            return;
        }
    }
    if (last_sent > prev && !VXC_PLANTED(entries_in_flight_resent)) {
        const uint64_t sent = vxc_min_u64(last_sent - prev, append->append.count);

        append->append.prev_index += sent;
        append->append.prev_term = vxc_log_term(replica->options.log, prev + sent);
        append->append.count -= (uint32_t)sent;
    }
}
