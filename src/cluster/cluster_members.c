/* Checks whether a peer may participate, and keeps the replicated member table up to date. */
#include "cluster/cluster_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { RECORD_RETRY_MS = 1000, RECORD_CHECK_MS = 100 };

#define ADD_AS_NEW_ADVICE                                                                          \
    "start it with an empty --data, a new --node-id and --join, then run vxc member add"
#define REJOIN_ADVICE ADD_AS_NEW_ADVICE "; remove the old id with vxc member remove"

static uint64_t start_count(uint64_t run_id)
{
    return run_id >> 32;
}

/* Rejects an outdated copy of a data directory. A copy that was started as often as the original
 * has the same start count, but a different run id. */
[[nodiscard]] static int check_run_id(const struct peer_identity *identity, uint64_t known_run_id,
                                      struct vxc_error *err)
{
    if (identity->run_id == known_run_id ||
        start_count(identity->run_id) > start_count(known_run_id)) {
        return 0;
    }
    return vxc_error_set(
        err, VXC_EFOREIGN,
        "node %" PRIu64 " uses an outdated copy of its data directory (start count %" PRIu64
        ", but a different run had count %" PRIu64
        "); it may have lost acknowledged writes and cannot rejoin: " REJOIN_ADVICE,
        identity->id, start_count(identity->run_id), start_count(known_run_id));
}

[[nodiscard]] static int check_member_table(struct vxc_cluster *c,
                                            const struct peer_identity *identity,
                                            struct vxc_error *err)
{
    struct vxc_member_view member;

    if (!vxc_cluster_read_member(c, identity->id, &member)) {
        return 0;
    }
    if (member.is_removed) {
        return vxc_error_set(
            err, VXC_EFOREIGN,
            "node %" PRIu64
            " was removed from the cluster and its id cannot be reused: " ADD_AS_NEW_ADVICE,
            identity->id);
    }
    if (member.incarnation == 0) { /* added, but has not connected yet */
        return 0;
    }
    if (member.incarnation != identity->incarnation) {
        return vxc_error_set(
            err, VXC_EFOREIGN,
            "node %" PRIu64
            " has a different data directory than before: its disk was wiped, or another node uses "
            "its id; it may have lost acknowledged writes and cannot rejoin: " REJOIN_ADVICE
            "; if there is no primary, see docs/operators/recovery.md",
            identity->id);
    }
    return check_run_id(identity, member.life, err);
}

bool vxc_cluster_peer_has_other_data_dir(struct vxc_cluster *c,
                                         const struct peer_identity *identity)
{
    struct vxc_member_view member;

    return vxc_cluster_read_member(c, identity->id, &member) && !member.is_removed &&
           member.incarnation != 0 && member.incarnation != identity->incarnation;
}

bool vxc_cluster_is_provisional_single_node(const struct vxc_cluster *c)
{
    return vxc_cluster_now_ms(c) < c->alone_until_ms && c->member_count <= 1;
}

/* Checks the peer against its previous handshake and, on the primary, against its acknowledged log
 * index. */
[[nodiscard]] static int check_against_last_seen_state(struct vxc_cluster *c,
                                                       const struct peer_identity *identity,
                                                       struct vxc_error *err)
{
    const struct peer *peer = vxc_cluster_peer(c, identity->id);
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    uint32_t count = 0;

    if (peer != NULL && peer->identity.incarnation != 0) {
        int rv = peer->identity.incarnation == identity->incarnation
                     ? check_run_id(identity, peer->identity.run_id, err)
                     : vxc_error_set(err, VXC_EEXISTS,
                                     "two nodes have the id %" PRIu64
                                     ": give each node a unique --node-id",
                                     identity->id);

        if (rv != 0) {
            return rv;
        }
    }
    if (vxc_cluster_has_replica(c) && vxc_replica_is_primary(c->replica)) {
        count = vxc_replica_members(c->replica, members); /* c->members may be stale */
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct vxc_replica_member *m = &members[i];

        if (m->id == identity->id && identity->last_index < m->match_index) {
            return vxc_error_set(err, VXC_EFOREIGN,
                                 "the Raft log of node %" PRIu64 " ends at entry %" PRIu64
                                 ", but it has acknowledged entry %" PRIu64
                                 ": it uses an outdated copy of its data directory and cannot "
                                 "rejoin: " REJOIN_ADVICE,
                                 identity->id, identity->last_index, m->match_index);
        }
    }
    return 0;
}

int vxc_cluster_check_membership(struct vxc_cluster *c, const struct peer_identity *identity,
                                 bool incoming, struct vxc_error *err)
{
    struct peer_identity checked = *identity;
    int rv;

    if (!vxc_cluster_has_replica(c) && vxc_cluster_is_provisional_single_node(c)) {
        return vxc_error_set(err, VXC_EBUSY, "node %" PRIu64 " is still starting", c->node_id);
    }
    if (!incoming) {
        /* skip the log check: a peer that we dialed does not report its last index */
        checked.last_index = UINT64_MAX;
    }
    rv = check_member_table(c, &checked, err);
    rv = rv != 0 ? rv : check_against_last_seen_state(c, &checked, err);
    /* A peer with the cluster's id may be a member in a newer configuration, which this node may
     * need to receive from that very peer. A joining node accepts any peer. */
    if (rv == 0 && incoming && !identity->cluster_id_matches &&
        vxc_cluster_config_includes_self(c) && !vxc_cluster_has_member(c, identity->id)) {
        rv = vxc_error_set(err, VXC_ENOTFOUND,
                           "node %" PRIu64 " is not a member yet: add it with vxc member add %s",
                           identity->id,
                           identity->address[0] != '\0' ? identity->address : "ADDRESS");
    }
    return rv;
}

/* ---- refusals ---- */

void vxc_cluster_set_refused(struct vxc_cluster *c, int code, const char *by, const char *text)
{
    if (c->refused.code == 0) {
        (void)vxc_error_set(&c->refused, code, "refused by %s: %s", by, text);
    }
}

/* Returns the entry for `code`, or else resets and returns an unused or the oldest entry. */
static struct refusal_log_rate_limit *
find_refusal_log(struct refusal_log_rate_limit refusals[REFUSAL_CODES_MAX], int code)
{
    struct refusal_log_rate_limit *oldest = &refusals[0];

    for (size_t i = 0; i < REFUSAL_CODES_MAX; i++) {
        if (refusals[i].code == code) {
            return &refusals[i];
        }
        if (refusals[i].code == 0 || refusals[i].logged_ms < oldest->logged_ms) {
            oldest = &refusals[i];
        }
    }
    *oldest = (struct refusal_log_rate_limit){0};
    return oldest;
}

void vxc_cluster_log_refusal(struct vxc_cluster *c, struct peer *peer, enum vxc_logged event,
                             int code, const char *address, const char *text)
{
    struct refusal_log_rate_limit *last =
        find_refusal_log(peer != NULL ? peer->refusals : c->unknown_peer_refusals, code);
    uint64_t now_ms = vxc_cluster_now_ms(c);

    if (last->code == code && now_ms - last->logged_ms < VXC_PEER_REFUSAL_LOG_MS) {
        last->suppressed++;
        return;
    }
    vxc_logger_event(
        c->logger, event, "peer=%" PRIu64 " address=%s code=%s kept_back=%" PRIu64 " reason=\"%s\"",
        peer != NULL ? peer->id : 0, address, vxc_error_name(code), last->suppressed, text);
    *last = (struct refusal_log_rate_limit){.code = code, .logged_ms = now_ms};
}

/* ---- the member table ---- */

/* The peer's address to record in the member table; "" to keep the stored one. */
static const char *address_to_store(const struct vxc_cluster *c, const struct peer *peer)
{
    const char *stored = peer->addresses[ADDRESS_STORED].address;
    const char *advertised = peer->addresses[ADDRESS_ADVERTISED].address;

    if (peer == &c->self) {
        return peer->address;
    }
    if (peer->out == NULL || peer->out->state != LINK_OPEN) {
        return stored[0] != '\0' ? "" : advertised;
    }
    /* A loopback address is useless to members on other hosts. */
    if (vxc_address_is_loopback(peer->address) && stored[0] != '\0' &&
        !vxc_address_is_loopback(stored)) {
        return "";
    }
    /* DNS may be only temporarily down, so replace a stored host name only if the peer itself
     * advertises the IP address. */
    return vxc_address_is_name_preferred_over_ip(stored, peer->address) &&
                   !vxc_address_is_same(advertised, peer->address)
               ? ""
               : peer->address;
}

static bool member_row_needs_update(struct vxc_cluster *c, const struct peer_identity *identity,
                                    const char *address)
{
    struct vxc_member_view member;

    if (identity->incarnation == 0) {
        return false;
    }
    if (vxc_fsm_member(c->fsm, identity->id, &member) != 0) {
        return true;
    }
    if (member.is_removed ||
        (member.incarnation != 0 && member.incarnation != identity->incarnation) ||
        identity->run_id < member.life) {
        return false;
    }
    return member.incarnation == 0 || identity->run_id > member.life ||
           (address[0] != '\0' && !vxc_slice_equal(member.address, vxc_slice_of_string(address)));
}

/* A search for a member other than `id` at `address`; `found` is its id, or 0. */
struct address_search {
    const char *address;
    uint64_t id;
    uint64_t found;
};

static void match_address(void *data, const struct vxc_member_view *view)
{
    struct address_search *n = data;

    if (view->id != n->id && !view->is_removed &&
        vxc_slice_equal(view->address, vxc_slice_of_string(n->address))) {
        n->found = view->id;
    }
}

/* Addresses are unique, so clears the address of any other member that has it. Returns false if
 * that proposal fails. */
static bool clear_address_of_other_member(struct vxc_cluster *c, uint64_t id, const char *address)
{
    struct address_search n = {.address = address, .id = id};
    struct vxc_command command = {.op = VXC_OP_MEMBER_SET, .name = vxc_slice_of_string("")};

    if (address[0] != '\0') {
        vxc_fsm_each_member(c->fsm, match_address, &n);
    }
    command.a = (int64_t)n.found;
    return n.found == 0 || vxc_replica_propose(c->replica, &command, NULL) == 0;
}

static bool propose_member_row_if_outdated(struct vxc_cluster *c, struct peer *peer,
                                           uint64_t now_ms)
{
    struct vxc_command command = {.op = VXC_OP_MEMBER_SET};
    const char *address;
    uint8_t run_id[8];

    if (now_ms < peer->record_due_ms) {
        return false;
    }
    address = address_to_store(c, peer);
    if (!member_row_needs_update(c, &peer->identity, address)) {
        peer->record_due_ms = now_ms + RECORD_CHECK_MS;
        return false;
    }
    vxc_store_u64(run_id, peer->identity.run_id);
    command.a = (int64_t)peer->identity.id;
    command.b = peer->identity.incarnation;
    if (address[0] != '\0') { /* an absent name keeps the stored address; "" would clear it */
        command.name = vxc_slice_of_string(address);
    }
    command.value = vxc_slice(run_id, sizeof run_id);
    /* Check again later, in case the proposal is refused or lost. */
    peer->record_due_ms = now_ms + RECORD_RETRY_MS;
    return clear_address_of_other_member(c, peer->identity.id, address) &&
           vxc_replica_propose(c->replica, &command, NULL) == 0;
}

bool vxc_cluster_update_member_table(struct vxc_cluster *c, uint64_t now_ms)
{
    bool proposed;

    /* A single node has no peers that need its address. */
    if (c->member_count < 2 || !vxc_cluster_has_replica(c) || !vxc_replica_is_ready(c->replica)) {
        return false;
    }
    proposed = propose_member_row_if_outdated(c, &c->self, now_ms);
    for (int i = 0; i < PEERS_MAX; i++) {
        struct peer *peer = &c->peers[i];

        if (peer->used && peer->identity.id != 0 && vxc_cluster_has_member(c, peer->id)) {
            proposed = propose_member_row_if_outdated(c, peer, now_ms) || proposed;
        }
    }
    return proposed;
}
