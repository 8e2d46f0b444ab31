/* The option state-format, and the log of migrations.
 *
 * A node that holds a format proposes no later one. It also announces no higher peer protocol
 * version than a release with that format, so every primary, of any release, treats it like such a
 * release and does not migrate either.
 *
 * Private to src/node; loop thread only. */
#ifndef VXC_NODE_DATA_STATE_FORMAT_H
#define VXC_NODE_DATA_STATE_FORMAT_H

#include "base/error.h"

struct vxc_node;

/* The format that this node holds; 0 if it permits the latest one. */
unsigned vxc_node_held_format(const struct vxc_node *node);

/* Call once at startup, after the state is opened and before the Raft log is replayed. VXC_EINVAL
 * if the data is already newer than the held format. */
int vxc_node_check_format(struct vxc_node *node, struct vxc_error *err);

/* Part of each turn: logs a migration once it is applied or has arrived in a snapshot. The first
 * format that a new state reaches is not logged. */
void vxc_node_log_format(struct vxc_node *node);

#endif
