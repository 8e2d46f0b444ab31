/* How the tools name the process behind a session, a lock or a connection. */
#ifndef VXC_TOOLS_INSPECT_PROCESS_H
#define VXC_TOOLS_INSPECT_PROCESS_H

#include "base/limits.h"
#include "base/process.h"

struct vxc_process_text {
    char data[2 * VXC_PROCESS_TEXT_SIZE_MAX + 32];
};

/* Returns "shop.jar@web-1 (pid 4711)", without the unknown parts, or `fallback` if the server has
 * recorded nothing. The result borrows `text` or `fallback`. It comes from a client, so the caller
 * must escape it. VXC_PROCESS_OF_FIELDS() takes the process from a decoded record. */
struct vxc_slice vxc_process_format(struct vxc_process process, struct vxc_slice fallback,
                                    struct vxc_process_text *text);

#endif
