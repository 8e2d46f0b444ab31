/* Asks the kernel to read parts of a file into the page cache before they are needed. This is only
 * advice: no function waits or fails.
 */
#ifndef VXC_STORAGE_DISK_CACHE_ADVICE_H
#define VXC_STORAGE_DISK_CACHE_ADVICE_H

#include <stddef.h>
#include <stdint.h>

enum { VXC_CACHE_ADVICE_BYTES_MAX = 1024 * 1024 }; /* larger requests are no faster */

/* Starts to read the uncached pages of a mapped range, in large requests. */
void vxc_cache_advice_will_need_mapped(const void *address, size_t size);
/* The disk reads that the calling thread has started with that function: one for each run of
 * uncached pages. Most of them cause no major page fault. */
uint64_t vxc_cache_advice_read_count(void);

void vxc_cache_advice_will_need(int fd, uint64_t offset, uint64_t size);

#endif
