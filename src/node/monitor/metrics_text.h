/* Writes lines of the Prometheus text format. Output is dropped if memory runs out. */
#ifndef VXC_NODE_MONITOR_METRICS_TEXT_H
#define VXC_NODE_MONITOR_METRICS_TEXT_H

#include "base/bytes.h"

/* Writes the HELP and TYPE lines of vxc_NAME; `type` is gauge, counter or histogram. */
void vxc_metrics_header(struct vxc_buffer *out, const char *name, const char *type,
                        const char *help);
/* Ends the line of a series with its value, which may be positive infinity. */
void vxc_metrics_value(struct vxc_buffer *out, double value);

#endif
