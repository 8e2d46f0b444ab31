/* Decides whether a peer belongs to the same cluster as this node.
 *
 * A cluster has an id once its first primary has committed a bootstrap entry, and from then on the
 * id alone decides. Before that, a founder has only entry 1, which it wrote itself. Raft assumes
 * that entries with the same index and term are equal, so founders compare entry 1 in the
 * handshake. Addresses are not part of it. A founder is elected only while all others are connected
 * and empty, as with discovery: an absent one may hold the data that the others have lost.
 *
 * An authenticated peer that disagrees causes a conflict. Both sides refuse the connection and
 * report it. A founder that conflicts with an existing cluster stops. Founders that conflict with
 * each other hold no election, because each group could be a majority of its own list. An anonymous
 * peer that dials this node is only reported (cluster_trust.c).
 */
#include "cluster/cluster_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* ---- conflicts ---- */

static void record_conflict(struct vxc_cluster *c, uint64_t peer, bool blocks_election,
                            const char *text)
{
    const uint64_t now_ms = vxc_cluster_now_ms(c);
    struct cluster_conflict *conflict = c->conflicts;

    while (conflict < c->conflicts + c->conflict_count && conflict->peer != peer) {
        conflict++;
    }
    if (conflict == c->conflicts + VXC_CONFIGURATION_MEMBERS_MAX) {
        return; /* the table is full, and its conflicts already raise the alert */
    }
    if (conflict == c->conflicts + c->conflict_count) {
        c->conflict_count++;
        *conflict = (struct cluster_conflict){.peer = peer};
        (void)snprintf(conflict->text, sizeof conflict->text, "%s", text);
        vxc_logger_event(c->logger, VXC_LOGGED_CLUSTER_CONFLICT, "peer=%" PRIu64 " reason=\"%s\"",
                         peer, text);
    }
    if (blocks_election || !conflict->blocks_election) {
        conflict->blocks_election = blocks_election;
        conflict->seen_ms = now_ms;
    }
}

void vxc_cluster_report_conflict(struct vxc_cluster *c, uint64_t peer, const char *text)
{
    record_conflict(c, peer, true, text);
}

void vxc_cluster_report_dialer_conflict(struct vxc_cluster *c, const struct peer_identity *identity,
                                        const char *text)
{
    record_conflict(c, identity->id, !identity->is_anonymous, text);
}

static bool has_conflict_blocking_elections(const struct vxc_cluster *c)
{
    for (uint32_t i = 0; i < c->conflict_count; i++) {
        if (c->conflicts[i].blocks_election) {
            return true;
        }
    }
    return false;
}

void vxc_cluster_clear_conflicts(struct vxc_cluster *c, uint64_t accepted_peer)
{
    for (uint32_t i = c->conflict_count; i > 0; i--) {
        struct cluster_conflict *conflict = &c->conflicts[i - 1];

        if (conflict->peer == accepted_peer ||
            vxc_cluster_now_ms(c) - conflict->seen_ms >= VXC_PEER_CONFLICT_MS) {
            vxc_logger_event(c->logger, VXC_LOGGED_CLUSTER_CONFLICT_CLEARED, "peer=%" PRIu64,
                             conflict->peer);
            c->conflict_count--;
            memmove(conflict, &c->conflicts[c->conflict_count], sizeof *conflict);
        }
    }
}

uint32_t vxc_cluster_conflicting_peer_count(const struct vxc_cluster *c, const char **reason)
{
    *reason = c->conflict_count > 0 ? c->conflicts[0].text : "";
    return c->conflict_count;
}

/* ---- cluster ids ---- */

static bool has_cluster_id(const struct vxc_cluster *c)
{
    return vxc_cluster_id(c).size != 0;
}

/* The cluster id of a connected peer; NULL if none has one. */
static const uint8_t *cluster_id_of_peers(const struct vxc_cluster *c)
{
    for (const struct link *link = c->links; link != NULL; link = link->next) {
        if (link->state == LINK_OPEN && link->other.has_cluster_id) {
            return link->other.cluster_id;
        }
    }
    return NULL;
}

void vxc_peer_identity_set_cluster_id(struct peer_identity *identity, struct vxc_slice id)
{
    identity->has_cluster_id = id.size == VXC_CLUSTER_ID_SIZE;
    if (identity->has_cluster_id) {
        memcpy(identity->cluster_id, id.data, VXC_CLUSTER_ID_SIZE);
    }
}

int vxc_cluster_check_peer_cluster_id(const struct vxc_cluster *c,
                                      const struct peer_identity *identity, struct vxc_error *err)
{
    /* a node without an id must not take the logs of two clusters at once */
    const uint8_t *expected = has_cluster_id(c) ? vxc_cluster_id(c).data
                              : c->is_pinned    ? c->pinned_id
                                                : cluster_id_of_peers(c);
    char ours[VXC_CLUSTER_ID_TEXT_SIZE];
    char theirs[VXC_CLUSTER_ID_TEXT_SIZE];

    if (!identity->has_cluster_id || expected == NULL ||
        memcmp(expected, identity->cluster_id, VXC_CLUSTER_ID_SIZE) == 0) {
        return 0;
    }
    vxc_cluster_id_text(expected, ours);
    vxc_cluster_id_text(identity->cluster_id, theirs);
    return vxc_error_set(err, VXC_EFOREIGN,
                         "node %" PRIu64 " belongs to a different cluster (%s) than node %" PRIu64
                         " (%s%s): check the addresses and data directories, and stop the nodes of "
                         "the wrong cluster (docs/operators/recovery.md, Split brain)",
                         identity->id, theirs, c->node_id,
                         !has_cluster_id(c) && c->is_pinned ? "--cluster-id " : "", ours);
}

void vxc_link_on_cluster_id(struct link *link, struct vxc_slice id)
{
    struct peer_identity identity = link->other;
    struct vxc_error err = {0};

    if (id.size == 0) {
        return;
    }
    vxc_peer_identity_set_cluster_id(&identity, id);
    if (vxc_cluster_check_peer_cluster_id(link->cluster, &identity, &err) == 0) {
        link->other = identity;
        return;
    }
    vxc_cluster_report_conflict(link->cluster, identity.id, err.text);
    vxc_link_close(link, VXC_EFOREIGN, err.text, false);
}

void vxc_cluster_on_node_discovered(struct vxc_cluster *c, uint64_t node_id,
                                    const uint8_t cluster_id[VXC_CLUSTER_ID_SIZE],
                                    const char *address)
{
    struct peer_identity identity = {.id = node_id};
    struct peer *peer = vxc_cluster_peer(c, node_id);
    struct vxc_error err = {0};

    vxc_peer_identity_set_cluster_id(&identity, vxc_slice(cluster_id, VXC_CLUSTER_ID_SIZE));
    if (vxc_cluster_check_peer_cluster_id(c, &identity, &err) != 0) {
        (void)vxc_error_prefix(&err, "--discover leads to %.100s", address);
        vxc_cluster_report_conflict(c, node_id, err.text);
    } else if (peer != NULL && !vxc_cluster_is_connected(c, node_id)) {
        vxc_peer_set_address(peer, ADDRESS_SEED, address);
    }
}

void vxc_cluster_announce_cluster_id(struct vxc_cluster *c)
{
    if (c->id_shared || !has_cluster_id(c)) {
        return;
    }
    c->id_shared = true;
    /* resend the member addresses, whose message also carries the cluster id */
    c->address_version++;
    for (struct link *link = c->links; link != NULL; link = link->next) {
        if (link->state == LINK_OPEN && link->other.has_cluster_id) {
            vxc_link_on_cluster_id(link, vxc_slice(link->other.cluster_id, VXC_CLUSTER_ID_SIZE));
        }
    }
}

/* ---- two restores of one snapshot ---- */

int vxc_cluster_check_duplicate_restore(struct vxc_cluster *c, const struct peer_identity *identity,
                                        struct vxc_error *err)
{
    if (!identity->cluster_id_matches ||
        !vxc_cluster_peer_has_other_data_dir(c, identity)) { /* a wiped node has no id */
        return 0;
    }
    (void)vxc_error_set(
        err, VXC_ECONFLICT,
        "node %" PRIu64 " was restored again, but node %" PRIu64
        " has an earlier data directory of the same cluster; keep the side with "
        "the data you want and stop the other (docs/operators/recovery.md, Split brain)",
        identity->id, c->node_id);
    vxc_cluster_report_conflict(c, identity->id, err->text);
    return VXC_ECONFLICT;
}

/* This node stops only if its own member table lacks its data directory. Otherwise a majority has
 * accepted it, and it may hold acknowledged writes. */
void vxc_cluster_on_duplicate_restore_error(struct vxc_cluster *c,
                                            const struct peer_identity *identity, const char *text)
{
    struct vxc_member_view self;
    char by[32];

    vxc_cluster_report_conflict(c, identity->id, text);
    if (vxc_cluster_has_replica(c) &&
        (vxc_fsm_member(c->fsm, c->node_id, &self) != 0 || self.incarnation != c->incarnation)) {
        (void)snprintf(by, sizeof by, "node %" PRIu64, identity->id);
        vxc_cluster_set_refused(c, VXC_EFOREIGN, by, text);
    }
}

/* ---- founders ---- */

const struct vxc_configuration *vxc_cluster_founders(struct vxc_cluster *c)
{
    if (c->founders.count == 0 && c->read_founders != NULL) {
        c->read_founders(c->data, &c->founders);
    }
    return &c->founders;
}

/* Whether this node is a founder and its cluster has no id yet. */
static bool is_founding(struct vxc_cluster *c)
{
    return !has_cluster_id(c) && vxc_configuration_find(vxc_cluster_founders(c), c->node_id) >= 0;
}

bool vxc_cluster_is_founding_without_peer(struct vxc_cluster *c, uint64_t peer)
{
    return is_founding(c) && vxc_configuration_find(vxc_cluster_founders(c), peer) < 0;
}

void vxc_cluster_on_founding_conflict(struct vxc_cluster *c, const struct peer_identity *identity,
                                      const char *text)
{
    char by[32];

    vxc_cluster_report_conflict(c, identity->id, text);
    if (is_founding(c) && identity->has_cluster_id) {
        (void)snprintf(by, sizeof by, "node %" PRIu64, identity->id);
        vxc_cluster_set_refused(c, VXC_EINVAL, by, text);
    }
}

static void describe_founder_list_mismatch(const struct vxc_cluster *c,
                                           const struct peer_identity *identity,
                                           const struct vxc_configuration *theirs,
                                           const struct vxc_configuration *ours,
                                           struct vxc_error *err)
{
    char their_ids[VXC_MEMBER_IDS_TEXT_SIZE];
    char our_ids[VXC_MEMBER_IDS_TEXT_SIZE];

    vxc_member_ids_text(theirs, their_ids);
    vxc_member_ids_text(ours, our_ids);
    if (!has_cluster_id(c) && !identity->has_cluster_id) {
        (void)vxc_error_set(err, VXC_EINVAL,
                            "--initial-cluster differs: node %" PRIu64 " lists the members %s and "
                            "node %" PRIu64 " lists %s; no primary is elected until they agree: "
                            "restart the node whose list is wrong with the correct one",
                            identity->id, their_ids, c->node_id, our_ids);
        return;
    }
    (void)vxc_error_set(
        err, VXC_EINVAL,
        "--initial-cluster differs: node %" PRIu64
        " lists the members %s, but the cluster of node %" PRIu64
        " already exists with %s; restart a founding member with the cluster's "
        "list, or a new member with --join and vxc member add",
        has_cluster_id(c) ? identity->id : c->node_id, has_cluster_id(c) ? their_ids : our_ids,
        has_cluster_id(c) ? c->node_id : identity->id, has_cluster_id(c) ? our_ids : their_ids);
}

int vxc_cluster_check_founders(struct vxc_cluster *c, const struct peer_identity *identity,
                               struct vxc_slice founders, struct vxc_error *err)
{
    struct vxc_configuration ours = *vxc_cluster_founders(c);
    struct vxc_configuration theirs;
    bool peer_is_founding;

    if (founders.size == 0) {
        return 0; /* the peer is joining, or has compacted entry 1 */
    }
    if (vxc_configuration_decode(founders, &theirs) != 0) {
        return vxc_error_set(err, VXC_EPROTO,
                             "node %" PRIu64 " sent an invalid list of founding members",
                             identity->id);
    }
    peer_is_founding =
        !identity->has_cluster_id && vxc_configuration_find(&theirs, identity->id) >= 0;
    /* This node no longer has entry 1, so compare with its current members instead. A peer that is
     * a member needs no check, since a snapshot will replace its log; any other founder is about to
     * start a second cluster. */
    if (ours.count == 0 && peer_is_founding && vxc_cluster_config_includes_self(c) &&
        !vxc_cluster_has_member(c, identity->id)) {
        for (; ours.count < c->member_count; ours.count++) {
            ours.members[ours.count].id = c->members[ours.count].id;
        }
    }
    if (ours.count == 0 || vxc_member_ids_equal(&ours, &theirs) ||
        !(peer_is_founding || is_founding(c))) {
        return 0;
    }
    describe_founder_list_mismatch(c, identity, &theirs, &ours, err);
    if (identity->is_anonymous) {
        /* an anonymous dialer cannot stop this node; a real founder is checked when we dial it */
        vxc_cluster_report_dialer_conflict(c, identity, err->text);
    } else {
        vxc_cluster_on_founding_conflict(c, identity, err->text);
    }
    return VXC_EINVAL;
}

/* ---- elections ---- */

static bool has_confirmed_empty(const struct vxc_cluster *c, uint64_t id)
{
    for (const struct link *link = c->links; link != NULL; link = link->next) {
        if (link->state == LINK_OPEN && !link->outgoing && link->other.id == id) {
            return !link->other.has_cluster_id && link->other.last_index <= 1;
        }
    }
    return false;
}

static bool awaits_founder(struct vxc_cluster *c)
{
    for (uint32_t i = 0; i < c->member_count; i++) {
        const uint64_t id = c->members[i].id;

        if (id == c->node_id || has_confirmed_empty(c, id)) {
            continue;
        }
        if (c->awaited_founder != id) {
            c->awaited_founder = id;
            vxc_logger_event(c->logger, VXC_LOGGED_FOUNDER_AWAITED, "member=%" PRIu64, id);
        }
        return true;
    }
    return false;
}

bool vxc_link_must_drop_vote_message(const struct link *link, uint16_t kind)
{
    struct vxc_cluster *c = link->cluster;
    /* Do not vote just after the start: these founders may be a wiped site of an existing cluster,
     * whose other members are about to connect. */
    const bool is_listening =
        vxc_cluster_has_secret(c) && vxc_cluster_now_ms(c) < c->created_ms + VXC_PROBATION_WAIT_MS;
    const bool must_not_found = c->is_pinned || is_listening || has_conflict_blocking_elections(c);
    struct vxc_replica_status status;

    if ((kind != VXC_KIND_PEER_VOTE && kind != VXC_KIND_PEER_VOTE_RESULT) || has_cluster_id(c)) {
        return false;
    }
    if (kind == VXC_KIND_PEER_VOTE) {
        return must_not_found && !link->other.has_cluster_id;
    }
    /* Empty nodes must not outvote a member that has the data, such as the only restored one. */
    vxc_replica_status(c->replica, &status);
    return must_not_found ||
           (status.last_index <= 1 && (cluster_id_of_peers(c) != NULL || awaits_founder(c)));
}
