#include "node/monitor/metrics_text.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

void vxc_metrics_put(struct vxc_buffer *out, const char *format, ...)
{
    char text[512];
    va_list args;
    int size;

    va_start(args, format);
    size = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (size > 0 && (size_t)size < sizeof text) {
        (void)vxc_buffer_append(out, text, (size_t)size);
    }
}

void vxc_metrics_head(struct vxc_buffer *out, const char *name, const char *type, const char *help)
{
    vxc_metrics_put(out, "# HELP vxc_%s %s\n# TYPE vxc_%s %s\n", name, help, name, type);
}

void vxc_metrics_value(struct vxc_buffer *out, double value)
{
    if (isinf(value)) {
        vxc_metrics_put(out, " +Inf\n");
    } else {
        vxc_metrics_put(out, " %.15g\n", value);
    }
}
