#include "tools/inspect/process.h"

#include "base/minmax.h"

#include <stdio.h>

static int printf_precision_of(struct vxc_slice part)
{
    return (int)vxc_min_u64(part.size, VXC_PROCESS_TEXT_SIZE_MAX);
}

static const char *text_of(struct vxc_slice part)
{
    return part.size > 0 ? (const char *)part.data : "";
}

struct vxc_slice vxc_process_format(struct vxc_process process, struct vxc_slice fallback,
                                    struct vxc_process_text *text)
{
    char pid[24] = "";

    if (process.program.size == 0 && process.host.size == 0) {
        return fallback;
    }
    if (process.pid != 0) {
        (void)snprintf(pid, sizeof pid, " (pid %u)", (unsigned)process.pid);
    }
    (void)snprintf(text->data, sizeof text->data, "%.*s%s%.*s%s",
                   printf_precision_of(process.program), text_of(process.program),
                   process.host.size > 0 ? "@" : "", printf_precision_of(process.host),
                   text_of(process.host), pid);
    return vxc_slice_of_string(text->data);
}
