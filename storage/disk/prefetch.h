/* Reading parts of a mapped file into the page cache, where the kernel's read-ahead is disabled.
 * This is only advice: nothing waits or fails. */
#ifndef VXC_STORAGE_DISK_PREFETCH_H
#define VXC_STORAGE_DISK_PREFETCH_H

#include <stddef.h>

/* Starts to read the uncached pages of a range, in large requests. */
void vxc_prefetch(const void *address, size_t size);

#endif
