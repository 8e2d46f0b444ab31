/* Metrics of sites, epochs and replication lag. */
#ifndef VXC_NODE_MONITOR_METRICS_SITES_H
#define VXC_NODE_MONITOR_METRICS_SITES_H

#include "node/diagnosis/status.h"

void vxc_metrics_put_sites(struct vxc_buffer *out, struct vxc_slice status,
                           const struct vxc_status *parsed);

/* A lag is an upper bound, so an unknown one is infinite: it exceeds every alert threshold. */
double vxc_metrics_lag_seconds(uint64_t lag_ms);

#endif
