/* Which peers are in other sites, and how the connections to them differ. */
#include "base/minmax.h"
#include "cluster/cluster_internal.h"

#include <string.h>

bool vxc_cluster_is_remote(const struct vxc_cluster *c, uint64_t id)
{
    return vxc_cluster_member_protocol_version(c, id) != 0 &&
           strcmp(vxc_cluster_site(c, id), vxc_cluster_site(c, c->node_id)) != 0;
}

static bool is_voter(const struct vxc_cluster *c, uint64_t id)
{
    for (uint32_t i = 0; i < c->member_count; i++) {
        if (c->members[i].id == id) {
            return c->members[i].role == VXC_MEMBER_VOTER;
        }
    }
    return false;
}

uint32_t vxc_link_ack_timeout_ms(const struct link *link)
{
    return (uint32_t)vxc_max_u64(link->cluster->ack_timeout_ms,
                                 link->is_asynchronous ? VXC_REMOTE_ACK_TIMEOUT_MS : 0);
}

void vxc_cluster_update_cross_site_links(struct vxc_cluster *c)
{
    for (struct link *link = c->links; link != NULL; link = link->next) {
        const bool was_asynchronous = link->is_asynchronous;

        if (link->state != LINK_OPEN || !link->outgoing) {
            continue;
        }
        link->is_remote = vxc_cluster_is_remote(c, link->peer->id);
        link->is_asynchronous =
            link->is_remote && !(is_voter(c, c->node_id) && is_voter(c, link->peer->id));
        if (link->is_asynchronous != was_asynchronous) {
            vxc_conn_set_ack_timeout(link->conn, vxc_link_ack_timeout_ms(link));
        }
    }
}

uint32_t vxc_cluster_list_peers_in_own_site(const struct vxc_cluster *c,
                                            uint64_t ids[VXC_CONFIGURATION_MEMBERS_MAX],
                                            bool *is_complete)
{
    const char *own = vxc_cluster_site(c, c->node_id);
    uint32_t count = 0;

    *is_complete = true;
    for (const struct peer *peer = c->peers; peer < c->peers + PEERS_MAX; peer++) {
        const char *site;

        if (!peer->used || peer->id == 0) {
            continue;
        }
        site = vxc_cluster_site(c, peer->id);
        if (peer->in == NULL || !vxc_cluster_is_connected(c, peer->id)) {
            /* a node without a state learns a peer's site only when the peer connects */
            *is_complete &= strcmp(site, own) != 0 && strcmp(site, VXC_SITE_DEFAULT) != 0;
        } else if (strcmp(site, own) == 0 && count < VXC_CONFIGURATION_MEMBERS_MAX) {
            ids[count++] = peer->id;
        }
    }
    return count;
}

bool vxc_cluster_has_partial_frame_from(struct vxc_cluster *c, uint64_t id)
{
    const struct peer *peer = vxc_cluster_peer(c, id);

    return peer != NULL && peer->in != NULL && vxc_conn_is_receiving(peer->in->conn);
}

struct vxc_wan_stats vxc_cluster_wan_stats(const struct vxc_cluster *c)
{
    return c->wan;
}
