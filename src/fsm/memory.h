/* Allocation helpers that abort on failure. A member that failed a command for lack of memory would
 * diverge from the others, so it exits instead and replays its log on restart.
 */
#ifndef VXC_FSM_MEMORY_H
#define VXC_FSM_MEMORY_H

#include "base/bytes.h"
#include "base/check.h"
#include "base/error.h"
#include "base/memory.h"

static inline void vxc_must(int rv)
{
    if (rv != 0) {
        vxc_fatal("state machine: %s while applying an entry; restart the node with more memory",
                  vxc_strerror(rv));
    }
}

static inline void *vxc_must_calloc(size_t count, size_t size)
{
    void *memory = vxc_calloc(count == 0 ? 1 : count, size == 0 ? 1 : size);

    vxc_must(memory == NULL ? VXC_ENOMEM : 0);
    return memory;
}

static inline void *vxc_must_realloc(void *old, size_t count, size_t size)
{
    void *memory = NULL;

    if (count <= SIZE_MAX / 2 / size) {
        memory = vxc_realloc(old, count == 0 ? size : count * size);
    }
    vxc_must(memory == NULL ? VXC_ENOMEM : 0);
    return memory;
}

/* Returns an owned copy. Its data is never NULL, so an empty value stays distinct from none. */
static inline struct vxc_slice vxc_must_copy(struct vxc_slice bytes)
{
    uint8_t *copy = vxc_must_calloc(1, bytes.size);

    if (bytes.size != 0) {
        memcpy(copy, bytes.data, bytes.size);
    }
    return vxc_slice(copy, bytes.size);
}

/* Frees a slice from vxc_must_copy() and resets it. */
static inline void vxc_slice_free(struct vxc_slice *owned)
{
    vxc_free((void *)(uintptr_t)owned->data);
    *owned = vxc_slice(NULL, 0);
}

#endif
