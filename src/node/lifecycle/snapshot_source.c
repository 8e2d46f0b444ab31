/* From which member this node fetches the snapshot that its replica waits for, and what it tells
 * the members of its site that want one too. cluster/source.h has the rules. */
#include "base/site.h"
#include "node/lifecycle/reopen.h"
#include "node/node_internal.h"

void vxc_node_begin_fetch(struct vxc_node *n, uint64_t peer, uint64_t index, uint64_t site_term)
{
    uint8_t id[VXC_CLUSTER_ID_SIZE];
    const bool is_known = vxc_node_stored_id(n, id) || vxc_node_pinned_id(n, id);

    vxc_fetch_begin_in_site(n->fetch, peer, index, site_term, is_known ? id : NULL);
}

/* Only a term of the current epoch tells a snapshot of the current history from a diverged one. */
static bool may_fetch_in_site(const struct vxc_node *n)
{
    struct vxc_replica_status status;

    vxc_replica_status(n->replica, &status);
    return vxc_cluster_is_remote(n->cluster, n->install.peer) &&
           !vxc_replica_has_diverged(n->replica) &&
           vxc_terms_share_epoch(n->install.term, status.term);
}

void vxc_node_ask_next_source(struct vxc_node *n)
{
    uint64_t neighbors[VXC_CONFIGURATION_MEMBERS_MAX];
    bool is_complete = true;
    const uint32_t count =
        may_fetch_in_site(n) ? vxc_cluster_neighbors(n->cluster, neighbors, &is_complete) : 0;
    const bool has_waited =
        vxc_clock_ms(n->clock) - n->install.begun_ms >= VXC_SITE_CONNECT_WAIT_MS;
    const uint64_t peer =
        vxc_source_next(&n->install.source, neighbors, count, is_complete || has_waited);

    if (peer != 0) {
        vxc_node_begin_fetch(n, peer, n->install.index,
                             peer == n->install.peer ? 0 : n->install.term);
    }
}

/* Whether this node lacks the entry, but is receiving the log that leads to it. */
static bool is_catching_up(const struct vxc_node *n, uint64_t index)
{
    struct vxc_replica_status status;

    vxc_replica_status(n->replica, &status);
    return status.applied_index < index && !status.no_space && status.primary_id != 0 &&
           vxc_cluster_is_remote(n->cluster, status.primary_id);
}

bool vxc_node_answer_neighbor(struct vxc_node *n, uint64_t peer, uint64_t index)
{
    struct vxc_message m = {.kind = VXC_KIND_PEER_IMAGE_BYTES};

    if (n->replica == NULL || vxc_cluster_is_remote(n->cluster, peer)) {
        return false;
    }
    if (vxc_replica_awaits_image(n->replica)) {
        if (!vxc_cluster_is_remote(n->cluster, n->install.peer)) {
            return false;
        }
        m.peer_image_bytes.offset = vxc_fetch_activity(n->fetch);
        m.peer_image_bytes.code =
            n->install.is_fetching && vxc_source_on_request(&n->install.source, peer)
                ? VXC_EBUSY
                : VXC_ENOTFOUND;
    } else if (is_catching_up(n, index)) {
        m.peer_image_bytes.offset = vxc_fsm_applied_index(n->fsm);
        m.peer_image_bytes.code = VXC_EBUSY;
    } else {
        return false;
    }
    (void)vxc_cluster_send(n->cluster, peer, &m); /* if it is lost, the peer asks again */
    return true;
}
