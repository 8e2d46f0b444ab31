/* The size of a file system, and the shares of it that a node sets aside. */
#ifndef VXC_STORAGE_DISK_CAPACITY_H
#define VXC_STORAGE_DISK_CAPACITY_H

#include <stdint.h>

/* Bytes. Both are 0 when the file system does not report its size. */
struct vxc_capacity {
    uint64_t total;
    uint64_t free; /* for an unprivileged process */
};

struct vxc_capacity vxc_capacity_of(const char *path);

/* Size of a log segment: a sixteenth of the file system, within the bounds of limits.h. */
uint64_t vxc_capacity_segment_bytes(struct vxc_capacity capacity);

/* Space that only deletes may use: a 32nd of the file system, within the bounds of limits.h.
 * 0 when its size is unknown. */
uint64_t vxc_capacity_reserve_bytes(struct vxc_capacity capacity);

#endif
