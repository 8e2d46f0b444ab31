/* Decides when the primary may propose a node_start: a join that destroys the ephemeral objects if
 * the namespace has no application nodes.
 *
 * A node that has crashed stays registered until its session expires, and a restarted primary gives
 * every session a full timeout. After a power failure, the first new node would therefore find its
 * dead predecessors and keep their state. So the request is rejected, and retried by the client,
 * until the registry is empty or one of its nodes has proved to be alive: the primary has received
 * a request from it since the new node's session began.
 *
 * Conversely, a partition or a site failover expires the sessions of live nodes, which rejoin as
 * soon as the new node can connect. The primary gives them VXC_EPHEMERAL_REJOIN_MS to do so.
 */
#include "gateway/internal.h"

static bool has_responded_since_caller_began(void *data, uint64_t session)
{
    const struct vxc_caller *starter = data;
    const struct vxc_lease *lease = vxc_lease_find(starter->gateway, session);

    return lease == starter->lease || (lease != NULL && lease->callers != NULL &&
                                       lease->last_frame_ms > starter->lease->added_ms);
}

int vxc_node_start_admit(struct vxc_caller *caller, const char **text)
{
    const struct vxc_gateway *g = caller->gateway;
    enum vxc_node_presence presence;

    if (caller->lease == NULL) {
        return 0; /* the state machine rejects a join without a session */
    }
    presence = vxc_fsm_node_presence(g->options.fsm, caller->namespace_id,
                                     has_responded_since_caller_began, caller);
    if (presence == VXC_PRESENCE_UNRESPONSIVE) {
        *text = "none of the registered application nodes has responded since this session began; "
                "retry until one does or all have expired (see vxc session list)";
        return VXC_ECONFLICT;
    }
    if (presence == VXC_PRESENCE_EXPIRED &&
        vxc_gateway_now_ms(g) < caller->lease->added_ms + VXC_EPHEMERAL_REJOIN_MS) {
        *text = "the last application node has expired and may be about to rejoin; retry for 3 s";
        return VXC_ECONFLICT;
    }
    return 0;
}
