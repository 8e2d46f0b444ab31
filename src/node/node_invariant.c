/* The invariants of a node between two turns. lifecycle/invariant.c has those that do not depend on
 * sockets and threads.
 */
#include "base/check.h"
#include "node/lifecycle/invariant.h"
#include "node/node_internal.h"

static void check_open_components(const struct vxc_node *n, enum vxc_lifecycle_state state)
{
    const bool is_member = state > VXC_STATE_RECOVERING;

    vxc_check((n->identity.lock_descriptor >= 0) == (state > VXC_STATE_OPENING));
    vxc_check((n->candidate != NULL) == (state == VXC_STATE_DISCOVERING));
    vxc_check((n->store != NULL) == (n->fsm != NULL));
    vxc_check((n->table != NULL) == (n->fsm != NULL));
    vxc_check((n->gateway != NULL) == is_member);
    /* During replay, the network is open only if the node has first listened for peers of an
     * existing cluster. */
    vxc_check((n->cluster != NULL) ==
              (state == VXC_STATE_REPLAYING ? n->start.plan.awaits_peers : is_member));
    vxc_check((n->listener != NULL) == (n->cluster != NULL || n->candidate != NULL));
    vxc_check((n->discovery != NULL) == (n->listener != NULL));
}

void vxc_node_invariant(const struct vxc_node *n)
{
    const enum vxc_lifecycle_state state = n->state;

    if (state == VXC_STATE_START_FAILED) {
        return; /* in this state, any component may be open or closed */
    }
    check_open_components(n, state);
    vxc_check(state == VXC_STATE_STOPPED ||
              (state == VXC_STATE_STOPPING) == (n->stop.step != VXC_STOP_NONE));
    vxc_check(n->failure.code == 0 || state == VXC_STATE_STOPPED);
    vxc_lifecycle_invariant(&(struct vxc_lifecycle_view){
        .state = state,
        .founding = &n->founding,
        .installer = &n->installer,
        .fetch = n->fetch != NULL ? vxc_fetch_state(n->fetch) : VXC_FETCH_NONE,
        .log = n->log,
        .vote = n->vote,
        .fsm = n->fsm,
        .replica = n->replica,
        .is_vote_bound = n->vote_bound});
    if (n->gateway != NULL) {
        vxc_gateway_invariant(n->gateway);
    }
}
