/* The standard Prometheus process_* metrics. */
#ifndef VXC_NODE_MONITOR_METRICS_PROCESS_H
#define VXC_NODE_MONITOR_METRICS_PROCESS_H

#include "base/bytes.h"

void vxc_metrics_put_process(struct vxc_buffer *out);

#endif
