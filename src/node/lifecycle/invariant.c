#include "node/lifecycle/invariant.h"

#include "base/check.h"

#include <string.h>

static bool is_shutting_down(enum vxc_lifecycle_state state)
{
    return state == VXC_STATE_STOPPING || state == VXC_STATE_STOPPED;
}

static void check_storage(const struct vxc_lifecycle_view *v)
{
    const bool has_log = v->state > VXC_STATE_RECOVERING;

    vxc_check((v->log != NULL) == has_log);
    vxc_check((v->vote != NULL) == has_log);
    /* A stopping node may lack a state machine: it can be repairing, or diverge while it stops. */
    vxc_check(is_shutting_down(v->state) ||
              (v->fsm != NULL) == (has_log && v->state != VXC_STATE_REPAIRING));
    vxc_check((v->replica != NULL) == (v->fsm != NULL && v->state != VXC_STATE_AWAITING_PEERS));
}

static void check_installer(const struct vxc_lifecycle_view *v)
{
    const enum vxc_installer_phase phase = v->installer->phase;

    vxc_check((v->state == VXC_STATE_REPAIRING) == (phase == VXC_INSTALLER_REPAIRING));
    vxc_check(phase != VXC_INSTALLER_FETCHING || v->state == VXC_STATE_INSTALLING);
    /* A fetch that nothing waits for could be installed over a newer state. */
    vxc_check(v->state != VXC_STATE_SERVING || v->fetch == VXC_FETCH_NONE);
    /* The snapshot for a repair must reach the start of the Raft log, or entries would be missing
     * in between. */
    vxc_check(v->state != VXC_STATE_REPAIRING ||
              v->installer->index + 1 >= vxc_log_first_index(v->log));
}

/* The vote, the state and --cluster-id name one cluster, so a vote never counts in another. */
static void check_cluster_id(const struct vxc_lifecycle_view *v)
{
    uint8_t bound[VXC_CLUSTER_ID_SIZE];
    uint8_t pinned[VXC_CLUSTER_ID_SIZE];
    uint64_t low;
    uint64_t high;

    vxc_vote_cluster_id(v->vote, &low, &high);
    vxc_store_u64(bound, low);
    vxc_store_u64(bound + 8, high);
    vxc_check(low != 0 || high != 0);
    vxc_check(v->fsm == NULL || !vxc_fsm_bootstrapped(v->fsm) ||
              memcmp(vxc_fsm_cluster_id(v->fsm), bound, sizeof bound) == 0);
    vxc_check(!vxc_founding_configured_cluster_id(v->founding, pinned) ||
              memcmp(pinned, bound, sizeof bound) == 0);
}

void vxc_lifecycle_invariant(const struct vxc_lifecycle_view *v)
{
    check_storage(v);
    if (!is_shutting_down(v->state)) { /* the installer does not run during shutdown */
        check_installer(v);
    }
    if (v->is_vote_bound) {
        check_cluster_id(v);
    }
    if (v->replica != NULL) {
        vxc_replica_invariant(v->replica);
    }
}
