/* Sends the member list and the hello reply to clients when they change.
 *
 * A client that makes only blocking calls cannot poll while it is idle. The event waits in its
 * socket, so it still learns of a new site if this node is lost before the next call.
 */
#include "base/crc.h"
#include "gateway/internal.h"

/* Interval between checks; scanning the members in every turn is too expensive. */
enum { CHECK_MS = 100 };

void vxc_topology_subscribe(struct vxc_caller *caller)
{
    if (!caller->follows_members && caller->conn != NULL &&
        (caller->features & VXC_FEATURE_MEMBERS) != 0) {
        LIST_INSERT_HEAD(&caller->gateway->topology.callers, caller, topology_link);
        caller->follows_members = true;
    }
}

void vxc_topology_unsubscribe(struct vxc_caller *caller)
{
    if (caller->follows_members) {
        LIST_REMOVE(caller, topology_link);
        caller->follows_members = false;
    }
}

/* Covers the fields that clients route by: ids, addresses and sites. */
static uint32_t checksum_of_members(const struct vxc_gateway *g)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(g->options.replica, members);
    uint32_t crc = 0;

    for (uint32_t i = 0; i < count; i++) {
        const struct vxc_slice address = vxc_membership_address(g, members[i].id);
        const char *site = vxc_site_of(g, members[i].id);

        crc = vxc_crc32(crc, &members[i].id, sizeof members[i].id);
        crc = address.size == 0 ? crc : vxc_crc32(crc, address.data, address.size);
        crc = vxc_crc32(crc, site, strlen(site) + 1);
    }
    return crc;
}

void vxc_topology_turn(struct vxc_gateway *g, uint64_t now_ms)
{
    struct vxc_caller *next;
    uint32_t checksum;

    if (now_ms < g->topology.due_ms || !vxc_gateway_has_replica(g)) {
        return;
    }
    g->topology.due_ms = now_ms + CHECK_MS;
    checksum = checksum_of_members(g);
    if (g->topology.owes_cluster_id && vxc_gateway_has_cluster_id(g)) {
        g->topology.owes_cluster_id = false;
    } else if (checksum == g->topology.checksum) {
        return;
    }
    g->topology.checksum = checksum;
    for (struct vxc_caller *c = LIST_FIRST(&g->topology.callers); c != NULL; c = next) {
        next = LIST_NEXT(c, topology_link);
        if (!c->is_outdated && c->refusal == NULL) {
            vxc_session_resend_hello_reply(c);
            vxc_membership_list(c, 0, VXC_FRAME_EVENT);
        }
    }
}
