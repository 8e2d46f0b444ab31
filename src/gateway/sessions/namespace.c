/* Handles connections whose namespace is removed.
 *
 * A connection caches the id of its namespace, and a name that is created again gets a new id. The
 * state machine sees only sessions, so the primary also refuses a removal while one of its
 * connections is in the namespace. That check misses the connections of other nodes, and those that
 * enter while the removal is in flight. Every node closes these when it has applied the removal,
 * and their clients resolve the name again when they reconnect.
 */
#include "gateway/internal.h"

int vxc_namespace_admit_removal(const struct vxc_pending_request *r, struct vxc_slice name,
                                const char **text)
{
    const struct vxc_gateway *g = r->caller->gateway;
    const struct vxc_command find = {.op = VXC_OP_NAMESPACE_FIND, .name = name};
    const struct vxc_caller *other;
    struct vxc_result result;

    vxc_fsm_query(g->options.fsm, &find, &result);
    /* A retry must get its cached result, even if the name has been created again. */
    if (name.size == 0 || result.code != 0 || !result.found ||
        vxc_lease_write_may_have_applied(r)) {
        return 0;
    }
    LIST_FOREACH(other, &g->callers, gateway_link)
    {
        if (other != r->caller && other->namespace_id == (uint64_t)result.number) {
            *text = "the namespace is in use: a client is connected to it; stop its applications "
                    "and any vxc command that uses it, then retry";
            return VXC_ECONFLICT;
        }
    }
    return 0;
}

void vxc_namespaces_close_removed(struct vxc_gateway *g)
{
    struct vxc_caller *next;
    struct vxc_slice name;

    if (!vxc_gateway_has_state(g) ||
        vxc_fsm_namespaces_removed(g->options.fsm) == g->namespaces_removed) {
        return;
    }
    g->namespaces_removed = vxc_fsm_namespaces_removed(g->options.fsm);
    for (struct vxc_caller *c = LIST_FIRST(&g->callers); c != NULL; c = next) {
        next = LIST_NEXT(c, gateway_link);
        if (c->namespace_id != VXC_NAMESPACE_NONE && !vxc_caller_is_paused(c, VXC_PAUSE_LEAVING) &&
            !vxc_fsm_namespace_name(g->options.fsm, c->namespace_id, &name)) {
            vxc_caller_close_when_idle(c, VXC_ENOTFOUND, "the namespace was removed; reconnect");
        }
    }
}
