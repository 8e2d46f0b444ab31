/* Images in the life of a node: it supplies peers with them, and installs one of a peer in the
 * place of its own state, without a new process.
 *
 *   why      on_install of the replica, or a damaged state (repair.c)
 *   fetch    cluster/fetch.h
 *   plan     DATA/install (storage/image/install.h)
 *   install  replica, state, log and vote are closed, the plan is carried out, all is opened again,
 *            and a new replica starts
 *
 * Meanwhile gateway and cluster have no replica: requests are refused, and connections stay. When a
 * fetch fails for good, the replica starts anew on what is there, and its engine asks again. After
 * a crash in between, the next start carries the plan on. A failure that leaves nothing to go on
 * with ends the process, and the next start goes on with it.
 *
 * Private to src/node; loop thread only.
 */
#ifndef VXC_NODE_LIFECYCLE_REOPEN_H
#define VXC_NODE_LIFECYCLE_REOPEN_H

#include "consensus/replica.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_node;

/* Opens supply and fetch, and begins to watch the disk and the members. Part of a start, before
 * there is a replica. */
int vxc_node_open_images(struct vxc_node *node, struct vxc_error *err);
/* Closes them again, before the replica and the store. */
void vxc_node_close_images(struct vxc_node *node);
/* Part of each turn, after the replica's. May exchange the replica. */
uint64_t vxc_node_turn_images(struct vxc_node *node);

/* Gives cluster, supply and snapshots what is open now, and watches log and store. */
int vxc_node_attach(struct vxc_node *node, struct vxc_error *err);

/* Closes what vxc_node_open_storage() has opened; nothing may use it any more. */
void vxc_node_close_storage(struct vxc_node *node);

/* Hooks of the replica and of the cluster; data is the node. */
void vxc_node_on_image_wanted(void *node, uint64_t peer);
void vxc_node_on_install(void *node, uint64_t peer, const struct vxc_log_base *base);
void vxc_node_on_damaged(void *node, uint64_t index, uint64_t ours, uint64_t theirs);
void vxc_node_on_image_message(void *node, uint64_t peer, const struct vxc_message *message);

/* ---- snapshot_source.c ---- */

/* site_term: as for vxc_fetch_begin_in_site(); 0 if the peer is the primary, or for a repair. */
void vxc_node_begin_fetch(struct vxc_node *node, uint64_t peer, uint64_t index, uint64_t site_term);
/* Begins to fetch from the next source, unless it waits for connections within the site. */
void vxc_node_ask_next_source(struct vxc_node *node);
/* A peer wants a snapshot at `index`. True if it is in this site and was told to wait or to ask
 * elsewhere, because this node is behind too. */
bool vxc_node_answer_neighbor(struct vxc_node *node, uint64_t peer, uint64_t index);

/* ---- repair.c ---- */

/* The state cannot be believed: *err says why. When this node is a member of a cluster with other
 * voters the damaged state is put aside, log and vote are opened and stay open, and turns get a
 * state from a peer: 0. Else, as for a node alone, the error is left as it is and its code
 * returned. */
int vxc_node_begin_repair(struct vxc_node *node, struct vxc_error *err);
/* Log or vote are damaged, or they contradict each other: *err says how. Adds how a member of a
 * cluster comes back. */
void vxc_node_explain_loss(const struct vxc_node *node, struct vxc_error *err);
/* The member to ask next, each in turn. 0: none is connected. */
uint64_t vxc_node_repair_peer(struct vxc_node *node);
/* Reports the node to the cluster for as long as it has no state. */
void vxc_node_stand_in(struct vxc_node *node);

#endif
