#include "node/monitor/metrics_text.h"

#include <math.h>

void vxc_metrics_header(struct vxc_buffer *out, const char *name, const char *type,
                        const char *help)
{
    vxc_buffer_format(out, "# HELP vxc_%s %s\n# TYPE vxc_%s %s\n", name, help, name, type);
}

void vxc_metrics_value(struct vxc_buffer *out, double value)
{
    if (isinf(value)) {
        vxc_buffer_format(out, " +Inf\n");
    } else {
        vxc_buffer_format(out, " %.15g\n", value);
    }
}
