/* The life cycle of a node.
 *
 *   created → awaiting_address → opening → [discovering →] recovering
 *   recovering → [awaiting_peers →] [replaying →] serving, or → repairing
 *   serving ↔ installing; either → repairing → serving
 *   serving, installing, repairing → [stopping →] stopped
 *
 * Every state runs in the turns of the node's one event loop (drive.c). vxc_node_start() runs the
 * loop until the node has started, or until a state fails and the node enters start_failed. The
 * invariants define what is open in each state, and rely on the order of the enum. No I/O.
 */
#ifndef VXC_NODE_LIFECYCLE_STATE_H
#define VXC_NODE_LIFECYCLE_STATE_H

enum vxc_lifecycle_state {
    VXC_STATE_CREATED,
    VXC_STATE_AWAITING_ADDRESS, /* until this machine has the listen addresses */
    VXC_STATE_OPENING,          /* locks the data directory and reads the node's identity */
    VXC_STATE_DISCOVERING,      /* --discover with an empty directory: finds or forms a cluster */
    VXC_STATE_RECOVERING,       /* verifies and opens the state, the Raft log and the vote */
    VXC_STATE_AWAITING_PEERS,   /* a new single node listens for peers of an existing cluster */
    VXC_STATE_REPLAYING,        /* a sole voter elects itself and applies its Raft log */
    VXC_STATE_START_FAILED,
    VXC_STATE_SERVING,    /* takes part in Raft, in any role */
    VXC_STATE_INSTALLING, /* takes part in Raft, and fetches a snapshot to replace its state */
    VXC_STATE_REPAIRING,  /* has neither a state nor a replica, and fetches a snapshot */
    VXC_STATE_STOPPING,   /* completes requests in flight and transfers the primary role */
    VXC_STATE_STOPPED,    /* on request, or because the node cannot continue */
    VXC_STATE_COUNT
};

/* As in /readyz and the status. */
const char *vxc_lifecycle_state_name(enum vxc_lifecycle_state state);
/* Whether vxc_node_start() has succeeded. */
bool vxc_lifecycle_state_is_started(enum vxc_lifecycle_state state);
/* Whether vxc_node_start() is running. */
bool vxc_lifecycle_state_is_starting(enum vxc_lifecycle_state state);
bool vxc_lifecycle_transition_is_allowed(enum vxc_lifecycle_state from,
                                         enum vxc_lifecycle_state to);

#endif
