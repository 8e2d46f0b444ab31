/* The size of a file system, and the sizes of log segments and the reserve that follow from it. */
#ifndef VXC_STORAGE_DISK_CAPACITY_H
#define VXC_STORAGE_DISK_CAPACITY_H

#include <stdint.h>

/* Bytes. Both are 0 when the file system does not report its size. */
struct vxc_capacity {
    uint64_t total;
    uint64_t free; /* available to an unprivileged process */
};

struct vxc_capacity vxc_capacity_of_file_system(const char *path);

/* Size of a log segment: 1/16 of the file system, clamped to the range in limits.h. */
uint64_t vxc_capacity_segment_bytes(struct vxc_capacity capacity);

/* Space that only deletes may use: 1/32 of the file system, clamped to the range in limits.h. 0 if
 * the size of the file system is unknown. */
uint64_t vxc_capacity_reserve_bytes(struct vxc_capacity capacity);

#endif
