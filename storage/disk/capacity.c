#include "storage/disk/capacity.h"

#include "base/limits.h"
#include "base/minmax.h"

#include <sys/statvfs.h>

enum { SEGMENT_DIVISOR = 16, RESERVE_DIVISOR = 32 };

struct vxc_capacity vxc_capacity_of_file_system(const char *path)
{
    struct statvfs fs;

    if (statvfs(path, &fs) != 0) {
        return (struct vxc_capacity){0};
    }
    return (struct vxc_capacity){.total = (uint64_t)fs.f_blocks * fs.f_frsize,
                                 .free = (uint64_t)fs.f_bavail * fs.f_frsize};
}

/* Rounds down to whole MiB, so that the result is stable where the reported size varies (ZFS). */
static uint64_t clamped_fraction(uint64_t total, unsigned divisor, uint64_t min, uint64_t max)
{
    return vxc_min_u64(vxc_max_u64(total / divisor / VXC_MIB * VXC_MIB, min), max);
}

uint64_t vxc_capacity_segment_bytes(struct vxc_capacity capacity)
{
    return capacity.total == 0 ? VXC_LOG_SEGMENT_SIZE
                               : clamped_fraction(capacity.total, SEGMENT_DIVISOR,
                                                  VXC_LOG_SEGMENT_SIZE_MIN, VXC_LOG_SEGMENT_SIZE);
}

uint64_t vxc_capacity_reserve_bytes(struct vxc_capacity capacity)
{
    return capacity.total == 0 ? 0
                               : clamped_fraction(capacity.total, RESERVE_DIVISOR,
                                                  VXC_STATE_RESERVE_MIN, VXC_STATE_RESERVE_MAX);
}
