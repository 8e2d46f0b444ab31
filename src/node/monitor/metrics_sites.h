/* Metrics of sites, epochs and replication lag. */
#ifndef VXC_NODE_MONITOR_METRICS_SITES_H
#define VXC_NODE_MONITOR_METRICS_SITES_H

#include "base/bytes.h"

void vxc_metrics_put_sites(struct vxc_buffer *out, struct vxc_slice status);

/* The "lag_ms" of a node, a member or a site, in seconds. A lag is an upper bound, so an unknown
 * one is infinite: it exceeds every threshold of an alert. */
double vxc_metrics_lag_seconds(struct vxc_slice object);

#endif
