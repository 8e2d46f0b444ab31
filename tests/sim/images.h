/* Snapshots between nodes.
 *
 * The transfer is simulated: a copy of the committed LMDB file arrives after a while, or does not.
 * The decisions are those of node/lifecycle/installer.h, and storage/snapshot/install.h replaces
 * the state, with a crash at any step. A repairing node counts as down until its snapshot arrives.
 */
#ifndef VXC_TESTS_SIM_IMAGES_H
#define VXC_TESTS_SIM_IMAGES_H

#include "node.h"

/* Hooks of the replica. */
void images_on_wanted(void *node, uint64_t peer);
void images_on_install(void *node, uint64_t peer, const struct vxc_log_base *base);

/* Hooks of a node. images_on_boot() runs within its code. */
void images_on_turn(struct node *node);
void images_on_crash(struct node *node);
void images_on_boot(struct node *node);

/* Kills the node and deletes its state. */
void images_lose_state(struct node *node);
/* The installer of the node has begun a repair. */
void images_begin_repair(struct node *node);

#endif
