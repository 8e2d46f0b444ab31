/* Readiness for vxcd's /readyz, which needs a report in every state of the node. */
#ifndef VXC_NODE_MONITOR_MONITOR_H
#define VXC_NODE_MONITOR_MONITOR_H

#include "base/bytes.h"
#include "vxc/node.h"

/* Like vxc_node_readiness(), but also appends a report if the node has not started, has stopped or
 * is unresponsive. Every report names the state, except the brief one of a node that is
 * serving and ready. With `needs_sync`, a node that is catching up is not ready. */
[[nodiscard]] int vxc_node_report_readiness(struct vxc_node *node, enum vxc_readiness_format format,
                                            const char *exclude, bool needs_sync,
                                            struct vxc_buffer *out, struct vxc_error *err);

#endif
