/* Checks whether a peer may participate, and keeps the replicated member table up to date. */
#include "cluster/cluster_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { ANNOUNCE_AGAIN_MS = 1000, ANNOUNCE_LOOK_MS = 100 };

#define START_ANEW                                                                                 \
    "start it with an empty --data, a new --node-id and --join, then run vxc member add"
#define COME_BACK START_ANEW "; remove the old id with vxc member remove"

static uint64_t life_number(uint64_t life)
{
    return life >> 32;
}

/* Rejects an outdated copy of a data directory. A copy that was started as often as the original
 * has the same start count, but a different run id. */
static int judge_life(const struct introduction *who, uint64_t seen, struct vxc_error *err)
{
    if (who->life == seen || life_number(who->life) > life_number(seen)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EFOREIGN,
                         "node %" PRIu64
                         " uses an outdated copy of its data directory (start count %" PRIu64
                         ", but a different run had count %" PRIu64
                         "); it may have lost acknowledged writes and cannot rejoin: " COME_BACK,
                         who->id, life_number(who->life), life_number(seen));
}

/* Checks the peer against the replicated member table. */
static int judge_by_table(struct vxc_cluster *c, const struct introduction *who,
                          struct vxc_error *err)
{
    struct vxc_member_view member;

    if (!vxc_cluster_read_member(c, who->id, &member)) {
        return 0;
    }
    if (member.gone) {
        return vxc_error_set(
            err, VXC_EFOREIGN,
            "node %" PRIu64
            " was removed from the cluster and its id cannot be reused: " START_ANEW,
            who->id);
    }
    if (member.incarnation == 0) { /* added, but has not connected yet */
        return 0;
    }
    if (member.incarnation != who->incarnation) {
        return vxc_error_set(
            err, VXC_EFOREIGN,
            "node %" PRIu64
            " has a different data directory than before: its disk was wiped, or another node uses "
            "its id; it may have lost acknowledged writes and cannot rejoin: " COME_BACK
            "; if there is no primary, see docs/operators/recovery.md",
            who->id);
    }
    return judge_life(who, member.life, err);
}

bool vxc_cluster_has_lost_disk(struct vxc_cluster *c, const struct introduction *who)
{
    struct vxc_member_view member;

    return vxc_cluster_read_member(c, who->id, &member) && !member.gone &&
           member.incarnation != 0 && member.incarnation != who->incarnation;
}

bool vxc_cluster_is_alone(const struct vxc_cluster *c)
{
    return vxc_cluster_now_ms(c) < c->alone_until_ms && c->member_count <= 1;
}

/* Checks the peer against its previous handshake and, on the primary, against its acknowledged log
 * index. */
static int judge_by_memory(struct vxc_cluster *c, const struct introduction *who,
                           struct vxc_error *err)
{
    const struct peer *peer = vxc_cluster_peer(c, who->id);
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count = 0;

    if (peer != NULL && peer->said.incarnation != 0) {
        int rv = peer->said.incarnation == who->incarnation
                     ? judge_life(who, peer->said.life, err)
                     : vxc_error_set(err, VXC_EEXISTS,
                                     "two nodes have the id %" PRIu64
                                     ": give each node a unique --node-id",
                                     who->id);

        if (rv != 0) {
            return rv;
        }
    }
    if (vxc_cluster_has_replica(c) && vxc_replica_is_primary(c->replica)) {
        count = vxc_replica_members(c->replica, members); /* c->members may be stale */
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct vxc_replica_member *m = &members[i];

        if (m->id == who->id && who->last_index < m->match_index) {
            return vxc_error_set(
                err, VXC_EFOREIGN,
                "the Raft log of node %" PRIu64 " ends at entry %" PRIu64
                ", but it has acknowledged entry %" PRIu64
                ": it uses an outdated copy of its data directory and cannot rejoin: " COME_BACK,
                who->id, who->last_index, m->match_index);
        }
    }
    return 0;
}

int vxc_cluster_admit(struct vxc_cluster *c, const struct introduction *who, bool incoming,
                      struct vxc_error *err)
{
    struct introduction judged = *who;
    int rv;

    if (!vxc_cluster_has_replica(c) && vxc_cluster_is_alone(c)) {
        return vxc_error_set(err, VXC_EBUSY, "node %" PRIu64 " is still starting", c->node_id);
    }
    if (!incoming) {
        judged.last_index = UINT64_MAX; /* a challenge has no last index */
    }
    rv = judge_by_table(c, &judged, err);
    rv = rv != 0 ? rv : judge_by_memory(c, &judged, err);
    /* A peer with the cluster's id may be a member in a newer configuration, which this node may
     * need to receive from that very peer. A joining node accepts any peer. */
    if (rv == 0 && incoming && !who->of_cluster && vxc_cluster_knows_members(c) &&
        !vxc_cluster_has_member(c, who->id)) {
        rv = vxc_error_set(err, VXC_ENOTFOUND,
                           "node %" PRIu64 " is not a member yet: add it with vxc member add %s",
                           who->id, who->address[0] != '\0' ? who->address : "ADDRESS");
    }
    return rv;
}

/* ---- refusals ---- */

void vxc_cluster_take_refusal(struct vxc_cluster *c, int code, const char *by, const char *text)
{
    if (c->refused.code == 0) {
        (void)vxc_error_set(&c->refused, code, "refused by %s: %s", by, text);
    }
}

/* Returns the entry for `code`, or else resets and returns an unused or the oldest entry. */
static struct refusal *refusal_of(struct refusal refusals[REFUSALS], int code)
{
    struct refusal *oldest = &refusals[0];

    for (size_t i = 0; i < REFUSALS; i++) {
        if (refusals[i].code == code) {
            return &refusals[i];
        }
        if (refusals[i].code == 0 || refusals[i].logged_ms < oldest->logged_ms) {
            oldest = &refusals[i];
        }
    }
    *oldest = (struct refusal){0};
    return oldest;
}

void vxc_cluster_log_refusal(struct vxc_cluster *c, struct peer *peer, enum vxc_logged event,
                             int code, const char *address, const char *text)
{
    struct refusal *last = refusal_of(peer != NULL ? peer->refusals : c->strangers, code);
    uint64_t now_ms = vxc_cluster_now_ms(c);

    if (last->code == code && now_ms - last->logged_ms < VXC_PEER_REFUSAL_LOG_MS) {
        last->kept_back++;
        return;
    }
    vxc_logger_event(
        c->logger, event, "peer=%" PRIu64 " address=%s code=%s kept_back=%" PRIu64 " reason=\"%s\"",
        peer != NULL ? peer->id : 0, address, vxc_error_name(code), last->kept_back, text);
    *last = (struct refusal){.code = code, .logged_ms = now_ms};
}

/* ---- the member table ---- */

/* The peer's address to record in the member table; "" to keep the stored one. */
static const char *address_to_store(const struct vxc_cluster *c, const struct peer *peer)
{
    const char *stored = peer->places[PLACE_STORED].address;
    const char *said = peer->places[PLACE_SAID].address;

    if (peer == &c->self) {
        return peer->address;
    }
    if (peer->out == NULL || peer->out->state != LINK_OPEN) {
        return stored[0] != '\0' ? "" : said;
    }
    /* A loopback address is useless to members on other hosts. */
    if (vxc_address_is_loopback(peer->address) && stored[0] != '\0' &&
        !vxc_address_is_loopback(stored)) {
        return "";
    }
    /* DNS may be only temporarily down, so replace a stored host name only if the peer itself
     * advertises the IP address. */
    return vxc_address_outlives(stored, peer->address) && !vxc_address_is_same(said, peer->address)
               ? ""
               : peer->address;
}

/* Whether the node's row in the member table is missing or outdated. */
static bool is_news(struct vxc_cluster *c, const struct introduction *who, const char *address)
{
    struct vxc_member_view member;

    if (who->incarnation == 0) {
        return false;
    }
    if (vxc_fsm_member(c->fsm, who->id, &member) != 0) {
        return true;
    }
    if (member.gone || (member.incarnation != 0 && member.incarnation != who->incarnation) ||
        who->life < member.life) {
        return false;
    }
    return member.incarnation == 0 || who->life > member.life ||
           (address[0] != '\0' && !vxc_slice_equal(member.address, vxc_slice_of_string(address)));
}

/* A search for a member other than `id` at `address`; `found` is its id, or 0. */
struct neighbour {
    const char *address;
    uint64_t id;
    uint64_t found;
};

static void look_for_neighbour(void *data, const struct vxc_member_view *view)
{
    struct neighbour *n = data;

    if (view->id != n->id && !view->gone &&
        vxc_slice_equal(view->address, vxc_slice_of_string(n->address))) {
        n->found = view->id;
    }
}

/* Addresses are unique, so clears the address of any other member that has it. Returns false if
 * that proposal fails. */
static bool make_place(struct vxc_cluster *c, uint64_t id, const char *address)
{
    struct neighbour n = {.address = address, .id = id};
    struct vxc_command command = {.op = VXC_OP_MEMBER_SET, .name = vxc_slice_of_string("")};

    if (address[0] != '\0') {
        vxc_fsm_each_member(c->fsm, look_for_neighbour, &n);
    }
    command.a = (int64_t)n.found;
    return n.found == 0 || vxc_replica_propose(c->replica, &command, NULL) == 0;
}

static bool announce(struct vxc_cluster *c, struct peer *peer, uint64_t now_ms)
{
    struct vxc_command command = {.op = VXC_OP_MEMBER_SET};
    const char *address;
    uint8_t life[8];

    if (now_ms < peer->announce_ms) {
        return false;
    }
    address = address_to_store(c, peer);
    if (!is_news(c, &peer->said, address)) {
        peer->announce_ms = now_ms + ANNOUNCE_LOOK_MS;
        return false;
    }
    vxc_store_u64(life, peer->said.life);
    command.a = (int64_t)peer->said.id;
    command.b = peer->said.incarnation;
    if (address[0] != '\0') { /* an empty name keeps the stored address */
        command.name = vxc_slice_of_string(address);
    }
    command.value = vxc_slice(life, sizeof life);
    /* Check again later, in case the proposal is refused or lost. */
    peer->announce_ms = now_ms + ANNOUNCE_AGAIN_MS;
    return make_place(c, peer->said.id, address) &&
           vxc_replica_propose(c->replica, &command, NULL) == 0;
}

bool vxc_cluster_announce(struct vxc_cluster *c, uint64_t now_ms)
{
    bool proposed;

    /* A single node has no peers that need its address. */
    if (c->member_count < 2 || !vxc_cluster_has_replica(c) || !vxc_replica_is_ready(c->replica)) {
        return false;
    }
    proposed = announce(c, &c->self, now_ms);
    for (int i = 0; i < PEERS_MAX; i++) {
        struct peer *peer = &c->peers[i];

        if (peer->used && peer->said.id != 0 && vxc_cluster_has_member(c, peer->id)) {
            proposed = announce(c, peer, now_ms) || proposed;
        }
    }
    return proposed;
}
