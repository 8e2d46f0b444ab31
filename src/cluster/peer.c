/* The table of a node's peers: the other members, and --join addresses. */
#include "base/text/endpoint.h"
#include "base/timing/backoff.h"
#include "cluster/cluster_internal.h"

#include <string.h>

struct peer *vxc_cluster_peer(struct vxc_cluster *c, uint64_t id)
{
    for (int i = 0; id != 0 && i < PEERS_MAX; i++) {
        if (c->peers[i].used && c->peers[i].id == id) {
            return &c->peers[i];
        }
    }
    return NULL;
}

struct peer *vxc_peer_create(struct vxc_cluster *c, uint64_t id)
{
    for (int i = 0; i < PEERS_MAX; i++) {
        struct peer *peer = &c->peers[i];

        if (!peer->used) {
            memset(peer, 0, sizeof *peer);
            c->refresh_due_ms = 0; /* load its addresses in the next turn */
            peer->used = true;
            peer->id = id;
            return peer;
        }
    }
    return NULL;
}

struct peer *vxc_cluster_add_peer(struct vxc_cluster *c, uint64_t id)
{
    struct peer *peer = vxc_cluster_peer(c, id);

    return peer != NULL ? peer : vxc_peer_create(c, id);
}

static void remove_peer(struct peer *peer, const char *reason)
{
    if (peer->out != NULL) {
        vxc_link_close(peer->out, VXC_ECANCELED, reason, false);
    }
    if (peer->in != NULL) {
        vxc_link_close(peer->in, VXC_ECANCELED, reason, false);
    }
    peer->used = false;
}

void vxc_peer_schedule_dial(struct vxc_cluster *c, struct peer *peer)
{
    uint64_t random;

    c->clock->random(c->clock->data, &random, sizeof random);
    peer->delay_ms =
        vxc_backoff_next(VXC_PEER_REDIAL_MS_MIN, VXC_PEER_REDIAL_MS_MAX, peer->delay_ms);
    peer->dial_ms = vxc_cluster_now_ms(c) + vxc_backoff_jitter(peer->delay_ms, random);
}

/* Updates the peer's addresses from the options, the member table and the saved addresses. */
static void load_addresses(struct vxc_cluster *c, struct peer *peer)
{
    struct vxc_member_view member;
    char stored[VXC_ADDRESS_TEXT_MAX] = "";
    const char *listed = peer->id != 0 ? vxc_cluster_address_list_find(&c->spec, peer->id) : NULL;
    const char *cached;

    if (peer->id != 0 && vxc_cluster_read_member(c, peer->id, &member) && !member.is_removed) {
        vxc_address_copy(stored, member.address);
    }
    vxc_peer_set_address(peer, ADDRESS_STORED, stored);
    vxc_peer_set_address(peer, ADDRESS_LISTED, listed != NULL ? listed : "");
    if (peer->id != 0 && peer->addresses[ADDRESS_CACHED].address[0] == '\0' &&
        (cached = vxc_cluster_address_list_find(&c->cached_addresses, peer->id)) != NULL) {
        vxc_peer_set_address(peer, ADDRESS_CACHED, cached);
    }
}

bool vxc_cluster_config_includes_self(const struct vxc_cluster *c)
{
    return vxc_cluster_has_member(c, c->node_id);
}

static bool is_removed(struct vxc_cluster *c, uint64_t id)
{
    struct vxc_member_view member;

    return vxc_cluster_read_member(c, id, &member) && member.is_removed;
}

void vxc_cluster_refresh_peers(struct vxc_cluster *c)
{
    c->member_count = vxc_cluster_members(c, c->members);
    for (int i = 0; vxc_cluster_config_includes_self(c) && i < PEERS_MAX; i++) {
        struct peer *peer = &c->peers[i];

        if (peer->used && !vxc_cluster_has_member(c, peer->id) &&
            (peer->in == NULL || is_removed(c, peer->id))) {
            remove_peer(peer, "the peer is no longer a member");
        }
    }
    /* An empty node with a pinned cluster id has no entry 1, so it uses its --initial-cluster
     * list. */
    for (uint32_t i = 0; c->member_count == 0 && i < c->spec.count; i++) {
        if (c->spec.members[i].id != 0 && c->spec.members[i].id != c->node_id) {
            (void)vxc_cluster_add_peer(c, c->spec.members[i].id); /* retried at the next refresh */
        }
    }
    for (uint32_t i = 0; i < c->member_count; i++) {
        if (c->members[i].id != c->node_id) {
            (void)vxc_cluster_add_peer(c, c->members[i].id); /* retried at the next refresh */
        }
    }
}

void vxc_cluster_refresh_addresses(struct vxc_cluster *c)
{
    load_addresses(c, &c->self);
    vxc_cluster_choose_own_address(c);
    for (int i = 0; i < PEERS_MAX; i++) {
        if (c->peers[i].used) {
            load_addresses(c, &c->peers[i]);
        }
    }
}
