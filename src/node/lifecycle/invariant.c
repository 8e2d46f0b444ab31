/* What must hold for a node between two turns. */
#include "base/check.h"
#include "node/node_internal.h"

#include <string.h>

enum part {
    DIRECTORY = 1, /* its lock */
    LOG = 2,       /* and the vote */
    STATE = 4,     /* the store, the table and the state machine */
    REPLICA = 8,
    LISTENER = 16,
    CLUSTER = 32,
    CANDIDATE = 64,
    MEMBER = DIRECTORY | LOG | LISTENER | CLUSTER,
};

static const struct {
    unsigned required, optional;
} parts[VXC_STATE_COUNT] = {
    [VXC_STATE_DISCOVERING] = {DIRECTORY | LISTENER | CANDIDATE, 0},
    [VXC_STATE_RECOVERING] = {DIRECTORY, 0},
    [VXC_STATE_AWAITING_PEERS] = {MEMBER | STATE, 0},
    [VXC_STATE_REPLAYING] = {DIRECTORY | LOG | STATE | REPLICA, LISTENER | CLUSTER},
    [VXC_STATE_SERVING] = {MEMBER | STATE | REPLICA, 0},
    [VXC_STATE_INSTALLING] = {MEMBER | STATE | REPLICA, 0},
    [VXC_STATE_REPAIRING] = {MEMBER, 0},
    [VXC_STATE_STOPPING] = {MEMBER, STATE | REPLICA},
    [VXC_STATE_STOPPED] = {MEMBER, STATE | REPLICA},
};

static void check_parts(const struct vxc_node *n)
{
    const unsigned open =
        (n->identity.lock_descriptor >= 0 ? DIRECTORY : 0u) | (n->log != NULL ? LOG : 0u) |
        (n->store != NULL ? STATE : 0u) | (n->replica != NULL ? REPLICA : 0u) |
        (n->listener != NULL ? LISTENER : 0u) | (n->cluster != NULL ? CLUSTER : 0u) |
        (n->candidate != NULL ? CANDIDATE : 0u);

    vxc_check((open & ~parts[n->state].optional) == parts[n->state].required);
    vxc_check((n->vote != NULL) == (n->log != NULL));
    vxc_check((n->table != NULL) == (n->store != NULL));
    vxc_check((n->fsm != NULL) == (n->store != NULL));
    vxc_check((n->gateway != NULL) == (n->log != NULL));
    vxc_check((n->discovery != NULL) == (n->listener != NULL));
    vxc_check(!vxc_state_is_started(n->state) || (n->replica != NULL) == (n->store != NULL));
}

static void check_installer(const struct vxc_node *n)
{
    const enum vxc_installer_phase phase = n->installer.phase;

    if (n->state == VXC_STATE_STOPPING || n->state == VXC_STATE_STOPPED) {
        return; /* the installer no longer runs */
    }
    vxc_check((n->state == VXC_STATE_REPAIRING) == (phase == VXC_INSTALLER_REPAIRING));
    vxc_check(phase != VXC_INSTALLER_FETCHING || n->state == VXC_STATE_INSTALLING);
    /* A fetch that nothing waits for could be installed over a newer state. */
    vxc_check(n->state != VXC_STATE_SERVING || vxc_fetch_state(n->fetch) == VXC_FETCH_NONE);
    /* Otherwise the snapshot would leave a gap before the log. */
    vxc_check(n->state != VXC_STATE_REPAIRING ||
              n->installer.index + 1 >= vxc_log_first_index(n->log));
}

/* A vote that is bound to one cluster never counts in another. */
static void check_cluster_id(const struct vxc_node *n)
{
    const uint8_t *id = vxc_node_cluster_id(n);
    uint8_t pinned[VXC_CLUSTER_ID_SIZE];
    uint64_t low;
    uint64_t high;

    vxc_check(id != NULL);
    vxc_vote_cluster_id(n->vote, &low, &high);
    vxc_check(low == vxc_load_u64(id));
    vxc_check(high == vxc_load_u64(id + 8));
    vxc_check(!vxc_founding_pinned_id(&n->founding, pinned) ||
              memcmp(pinned, id, sizeof pinned) == 0);
}

void vxc_node_invariant(const struct vxc_node *n)
{
    if (n->state == VXC_STATE_START_FAILED) {
        return; /* anything may be open */
    }
    check_parts(n);
    check_installer(n);
    vxc_check(n->state == VXC_STATE_STOPPED ||
              (n->state == VXC_STATE_STOPPING) == (n->stop.step != VXC_STOP_NOT));
    vxc_check(n->ended.code == 0 || n->state == VXC_STATE_STOPPED);
    if (n->vote_bound) {
        check_cluster_id(n);
    }
    if (n->replica != NULL) {
        vxc_replica_invariant(n->replica);
    }
}
