/* A client's self-reported process. It is only displayed, and never authorizes anything.
 *
 * A session stores it as: pid u32 | program | host (u32 length + bytes each).
 */
#ifndef VXC_BASE_PROCESS_H
#define VXC_BASE_PROCESS_H

#include "base/bytes.h"

/* The texts are borrowed, and empty if unknown. */
struct vxc_process {
    struct vxc_slice program, host;
    uint32_t pid; /* 0 = unknown */
};

/* Conversions for the messages that have the fields `program`, `host` and `pid`. */
#define VXC_PROCESS_OF_FIELDS(m) ((struct vxc_process){(m)->program, (m)->host, (uint32_t)(m)->pid})
#define VXC_PROCESS_TO_FIELDS(m, process)                                                          \
    vxc_process_to_fields(process, &(m)->program, &(m)->host, &(m)->pid)

static inline void vxc_process_to_fields(struct vxc_process process, struct vxc_slice *program,
                                         struct vxc_slice *host, uint32_t *pid)
{
    *program = process.program;
    *host = process.host;
    *pid = process.pid;
}

/* Appends the encoding. Returns 0 or VXC_ENOMEM. */
[[nodiscard]] int vxc_process_encode(struct vxc_process process, struct vxc_buffer *out);
/* An empty or malformed encoding yields an unknown process. */
struct vxc_process vxc_process_decode(struct vxc_slice bytes);

#endif
