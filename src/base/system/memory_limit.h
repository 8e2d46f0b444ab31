/* The memory that a process may use: the lowest limit that the machine or a cgroup (version 1 or 2)
 * reports. Each call reads a few files in /proc and /sys, and so sees changes. Any thread. */
#ifndef VXC_BASE_SYSTEM_MEMORY_LIMIT_H
#define VXC_BASE_SYSTEM_MEMORY_LIMIT_H

#include <stdint.h>

enum { VXC_MEMORY_SOURCE_SIZE = 512 }; /* bytes; a longer path is truncated */

struct vxc_memory_limit {
    uint64_t bytes;                      /* including the page cache; UINT64_MAX = unknown */
    char source[VXC_MEMORY_SOURCE_SIZE]; /* the file that reports it, for the log */
    /* No cgroup reports a limit, but a container hides the parent groups, which may have one. */
    bool may_be_hidden;
    /* Used by all processes that share the limit; 0 = unknown. */
    uint64_t anonymous_bytes; /* including tmpfs */
    uint64_t mapped_bytes;    /* of the page cache */
};

/* For the calling process. */
struct vxc_memory_limit vxc_memory_limit_get(void);

/* For the process `pid`, or 0 for the caller. `root` prefixes every path, for tests. */
struct vxc_memory_limit vxc_memory_limit_read(const char *root, int pid);

/* From now on, vxc_memory_limit_get() returns at most `bytes` whenever a container may hide the
 * real limit (`may_be_hidden`). This applies to the whole process. */
void vxc_memory_limit_assume_if_hidden(uint64_t bytes);

#endif
