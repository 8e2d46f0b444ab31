/* The status of a node in Prometheus' text format. docs/operators/monitoring.md has them all, and
 * what to do about them; tests/integration/node/admin.sh compares. */
#ifndef VXC_NODE_MONITOR_METRICS_H
#define VXC_NODE_MONITOR_METRICS_H

#include "base/bytes.h"

/* `status`: JSON. Empty: the node does not answer; vxc_up is 0, and all that remains is what the
 * process says. `delay_s`: how long it took to answer. */
void vxc_metrics_write(struct vxc_slice status, double delay_s, struct vxc_buffer *out);

#endif
