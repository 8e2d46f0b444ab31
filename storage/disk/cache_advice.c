#include "storage/disk/cache_advice.h"

#include "base/minmax.h"

#include <fcntl.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    ADVICE_BYTES_MIN = 128 * 1024, /* one MADV_WILLNEED reads at least this much by default */
    PAGE_BYTES_MIN = 4096,
};

static bool is_cached(uintptr_t at, size_t size, size_t page_size)
{
    unsigned char pages[VXC_CACHE_ADVICE_BYTES_MAX / PAGE_BYTES_MIN];
    unsigned all = 1;

    if (mincore((void *)at, size, pages) != 0) {
        return false;
    }
    for (size_t i = 0; i * page_size < size; i++) {
        all &= pages[i];
    }
    return all != 0;
}

/* The kernel reads only a device-dependent amount per MADV_WILLNEED, so the advice is repeated at
 * increasing offsets. Calls for pages that are already requested read nothing. */
static void advise_will_need(uintptr_t at, size_t size)
{
    for (size_t done = 0; done < size; done += ADVICE_BYTES_MIN) {
        (void)madvise((void *)(at + done), size - done, MADV_WILLNEED); /* advice only */
    }
}

void vxc_cache_advice_will_need(int fd, uint64_t offset, uint64_t size)
{
    for (uint64_t done = 0; done < size; done += ADVICE_BYTES_MIN) {
        /* repeated, because the kernel reads only a limited amount per call */
        (void)posix_fadvise(fd, (off_t)(offset + done), (off_t)(size - done), POSIX_FADV_WILLNEED);
    }
}

void vxc_cache_advice_will_need_mapped(const void *address, size_t size)
{
    const size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
    const uintptr_t end = (uintptr_t)address + size;

    for (uintptr_t at = (uintptr_t)address & ~(page_size - 1); at < end;
         at += VXC_CACHE_ADVICE_BYTES_MAX) {
        const size_t part = (size_t)vxc_min_u64(end - at, VXC_CACHE_ADVICE_BYTES_MAX);

        if (!is_cached(at, part, page_size)) {
            advise_will_need(at, part);
        }
    }
}
