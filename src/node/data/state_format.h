/* Implements the state-format option, and logs migrations.
 *
 * A node that is held at a format proposes no later one. It also announces only the peer protocol
 * version of a release with that format, so that primaries of all releases treat it as that release
 * and do not migrate either.
 *
 * Private to src/node; loop thread only.
 */
#ifndef VXC_NODE_DATA_STATE_FORMAT_H
#define VXC_NODE_DATA_STATE_FORMAT_H

#include "base/error.h"

#include <stdint.h>

struct vxc_node;

/* The highest state format that the state-format option permits; 0 if it permits the latest one. */
unsigned vxc_node_state_format_limit(const struct vxc_node *node);

/* The replica's hook `member_format`. */
unsigned vxc_node_member_format(void *node, uint64_t id);

/* Call once at startup, after the state is opened and before the Raft log is replayed. VXC_EINVAL
 * if the data is already newer than the option permits. */
[[nodiscard]] int vxc_node_check_format(struct vxc_node *node, struct vxc_error *err);

/* Called in each turn: logs a migration once it is applied or has arrived in a snapshot. The first
 * format that a new state reaches is not logged. */
void vxc_node_log_format_migration(struct vxc_node *node);

#endif
