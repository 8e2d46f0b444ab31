/* Metrics of tenant limits. They name namespaces and users, so they are not part of the status,
 * which every user may read. Only the probe's copy of the status has them, under the key "limits".
 */
#ifndef VXC_NODE_MONITOR_METRICS_LIMITS_H
#define VXC_NODE_MONITOR_METRICS_LIMITS_H

#include "base/bytes.h"

struct vxc_gateway;

/* Adds "limits" to `status`, a complete JSON object, unless memory runs out. Driver thread only. */
void vxc_metrics_gather_limits(struct vxc_gateway *gateway, struct vxc_buffer *status);
void vxc_metrics_put_limits(struct vxc_buffer *out, struct vxc_slice status);

#endif
