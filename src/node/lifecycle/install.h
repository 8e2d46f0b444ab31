/* Snapshots between nodes: sends them to peers, and replaces this node's state with one, as
 * installer.h decides.
 *
 * An installation closes the replica, the state, the log and the vote, carries out the plan in
 * DATA/install (storage/snapshot/install.h), and reopens them, all within one turn. Connections
 * stay open. If reopening fails, the process exits, and the next start completes the plan.
 *
 * Driver thread only.
 */
#ifndef VXC_NODE_LIFECYCLE_INSTALL_H
#define VXC_NODE_LIFECYCLE_INSTALL_H

#include "consensus/replica/replica.h"
#include "wire/message.h"

struct vxc_node;

/* Creates node->snapshot_sender and node->fetch. */
[[nodiscard]] int vxc_node_open_snapshot_transfers(struct vxc_node *node, struct vxc_error *err);
/* Call it before closing the replica and the store. */
void vxc_node_close_snapshot_transfers(struct vxc_node *node);

/* Called each turn, after the replica's. May replace the replica and change the node's state.
 * Returns the ms until the next call. */
uint64_t vxc_node_advance_snapshot_transfers(struct vxc_node *node);

/* Handles an unusable state; *err has the reason. If a peer can replace the state, quarantines it
 * and starts the repair. Otherwise returns the code of *err, which is unchanged. */
[[nodiscard]] int vxc_node_begin_repair(struct vxc_node *node, struct vxc_error *err);

/* Hooks of the replica and of the cluster. */
void vxc_node_on_peer_needs_snapshot(void *node, uint64_t peer);
void vxc_node_on_snapshot_offered(void *node, uint64_t peer, const struct vxc_log_base *base);
void vxc_node_on_corrupt_state(void *node, uint64_t index, uint64_t ours, uint64_t theirs);
void vxc_node_on_snapshot_message(void *node, uint64_t peer, const struct vxc_message *message);

#endif
