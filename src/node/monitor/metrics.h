/* Renders a node's status in the Prometheus text format. docs/operators/monitoring.md documents
 * every metric, which tests/integration/node/admin.sh verifies.
 */
#ifndef VXC_NODE_MONITOR_METRICS_H
#define VXC_NODE_MONITOR_METRICS_H

#include "base/bytes.h"

/* `status` is JSON, or empty if the node did not respond: then vxc_up is 0 and only the process
 * metrics follow. `delay_s` is the node's response time. */
void vxc_metrics_write(struct vxc_slice status, double delay_s, struct vxc_buffer *out);

#endif
