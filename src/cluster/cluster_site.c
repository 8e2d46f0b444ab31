/* The sites of the peers, and how the members that a failover removed learn of it.
 *
 * Removed members keep dialing the members of the new epoch, which respond to their proof with
 * peer_fence. The first to get one forwards it, so a single restored connection stops the whole
 * site.
 */
#include "cluster/cluster_internal.h"

#include <inttypes.h>
#include <stdio.h>

enum { RECORD_RETRY_MS = 1000 };

static const struct peer *find_peer(const struct vxc_cluster *c, uint64_t id)
{
    for (int i = 0; id != c->node_id && i < PEERS_MAX; i++) {
        if (c->peers[i].used && c->peers[i].id == id) {
            return &c->peers[i];
        }
    }
    return id == c->node_id ? &c->self : NULL;
}

/* The site from a peer's handshake overrides the recorded one only while the peer is connected (it
 * may have moved since) and a primary can record it (a failover uses the recorded sites). */
const char *vxc_cluster_site(const struct vxc_cluster *c, uint64_t id)
{
    const struct peer *peer = find_peer(c, id);
    const bool is_recorded = vxc_cluster_has_replica(c) && vxc_replica_has_sites(c->replica);
    const char *recorded = is_recorded ? vxc_replica_site(c->replica, id) : VXC_SITE_DEFAULT;

    if (peer == NULL || peer->identity.site[0] == '\0' ||
        strcmp(peer->identity.site, recorded) == 0) {
        return recorded;
    }
    return !is_recorded || ((peer == &c->self || peer->in != NULL) && vxc_cluster_primary(c) != 0)
               ? peer->identity.site
               : recorded;
}

uint8_t vxc_cluster_member_protocol_version(const struct vxc_cluster *c, uint64_t id)
{
    const struct peer *peer = find_peer(c, id);

    return id == c->node_id ? vxc_cluster_version_max(c)
           : peer != NULL   ? peer->identity.version
                            : 0;
}

bool vxc_cluster_record_sites(struct vxc_cluster *c, uint64_t now_ms)
{
    bool proposed = false;

    if (now_ms < c->sites_due_ms || !vxc_cluster_has_replica(c) ||
        !vxc_replica_is_ready(c->replica)) {
        return false;
    }
    for (uint32_t i = 0; i < c->member_count; i++) {
        const char *site = vxc_cluster_site(c, c->members[i].id);
        const struct vxc_command command = {.op = VXC_OP_SITE_SET,
                                            .a = (int64_t)c->members[i].id,
                                            .name = vxc_slice_of_string(site)};

        if (strcmp(site, vxc_fsm_member_site(c->fsm, c->members[i].id)) != 0) {
            proposed = vxc_replica_propose(c->replica, &command, NULL) == 0 || proposed;
            c->sites_due_ms = now_ms + RECORD_RETRY_MS;
        }
    }
    return proposed;
}

bool vxc_link_reject_if_removed_by_failover(struct link *link)
{
    struct vxc_cluster *c = link->cluster;
    const struct vxc_failover *f =
        vxc_cluster_has_replica(c) ? vxc_fsm_failover_that_removed(c->fsm, link->other.id) : NULL;
    struct vxc_message m = {.kind = VXC_KIND_PEER_FENCE};
    uint8_t ids[VXC_MEMBERS_MAX * 4];
    char text[VXC_ERROR_TEXT_MAX];

    /* An empty node that reuses a removed id is refused by the membership check instead. */
    if (f == NULL || !link->other.cluster_id_matches) {
        return false;
    }
    for (size_t i = 0; i < f->removed_count; i++) {
        vxc_store_u32(ids + 4 * i, f->removed[i]);
    }
    m.peer_fence =
        (struct vxc_msg_peer_fence){.epoch = f->epoch,
                                    .site = vxc_slice_of_string(f->site),
                                    .index = f->index,
                                    .term = f->term,
                                    .removed = vxc_slice(ids, (size_t)4 * f->removed_count)};
    (void)snprintf(text, sizeof text, "node %" PRIu64 " was removed by the failover to site %s",
                   link->other.id, f->site);
    vxc_cluster_log_refusal(c, NULL, VXC_LOGGED_PEER_REFUSED, VXC_EFOREIGN,
                            vxc_conn_address(link->conn), text);
    (void)vxc_link_send(link, &m, VXC_FRAME_EVENT); /* if this fails, it is sent at the next dial */
    vxc_link_close(link, VXC_EFOREIGN, text, true);
    return true;
}

static bool contains_id(struct vxc_slice ids, uint64_t id)
{
    for (size_t at = 0; at + 4 <= ids.size; at += 4) {
        if (vxc_load_u32(ids.data + at) == id) {
            return true;
        }
    }
    return false;
}

void vxc_link_on_failover_removal(struct link *link, struct vxc_slice payload)
{
    struct vxc_cluster *c = link->cluster;
    struct vxc_message m;

    if (c->refused.code != 0 || !vxc_link_is_trusted_to_stop_node(link) ||
        vxc_message_decode(VXC_KIND_PEER_FENCE, payload, &m) != 0 ||
        !contains_id(m.peer_fence.removed, c->node_id) ||
        !vxc_site_name_is_valid(m.peer_fence.site)) {
        return;
    }
    /* Two failovers can remove each other's site. Stopping both would leave no cluster. */
    if (vxc_cluster_has_replica(c) && vxc_fsm_epoch(c->fsm) >= m.peer_fence.epoch) {
        (void)vxc_link_handle_epoch_error(link, VXC_ECONFLICT);
        return;
    }
    c->fence = (struct vxc_failover_removal){
        .epoch = m.peer_fence.epoch, .index = m.peer_fence.index, .term = m.peer_fence.term};
    vxc_site_name_copy(c->fence.site, m.peer_fence.site);
    (void)vxc_failover_removal_to_error(&c->fence, &c->refused);
    for (int i = 0; i < PEERS_MAX; i++) {
        struct link *out = c->peers[i].used ? c->peers[i].out : NULL;

        if (out != NULL && out->state == LINK_OPEN &&
            contains_id(m.peer_fence.removed, c->peers[i].id)) {
            (void)vxc_link_send(out, &m, VXC_FRAME_EVENT);
        }
    }
}

int vxc_link_handle_epoch_error(struct link *link, int code)
{
    struct vxc_cluster *c = link->cluster;
    char text[VXC_ERROR_TEXT_MAX];

    if (code == VXC_ECONFLICT) {
        (void)snprintf(
            text, sizeof text,
            "node %" PRIu64
            " in site %s took part in a different failover of the same epoch: choose "
            "one side and stop the other (docs/operators/sites.md, 'What is not guaranteed')",
            link->peer->id, vxc_cluster_site(c, link->peer->id));
        vxc_cluster_report_conflict(c, link->peer->id, text);
    } else if (code == VXC_EFOREIGN && vxc_link_is_trusted_to_stop_node(link)) {
        vxc_cluster_set_refused(
            c, code, vxc_conn_address(link->conn),
            "another site is active in a newer epoch, and this voter may have writes that it "
            "lacks: see docs/operators/sites.md, 'Lost writes' and 'Failback'");
    }
    return code == VXC_ECONFLICT || code == VXC_EFOREIGN ? 0 : code;
}

const struct vxc_failover_removal *vxc_cluster_failover_removal(const struct vxc_cluster *c)
{
    return c->fence.epoch != 0 ? &c->fence : NULL;
}

int vxc_failover_removal_to_error(const struct vxc_failover_removal *fence, struct vxc_error *err)
{
    return vxc_error_set(
        err, VXC_EFOREIGN,
        "this node was removed by the failover to site %s, which continued from entry %" PRIu64
        " in epoch %" PRIu64
        ": list its unreplicated writes with vxc site lost-writes --data DIR; to rejoin, start it "
        "with an empty --data, a new --node-id, its --site and --join, then run vxc member add "
        "--standby",
        fence->site, fence->index, fence->epoch);
}
