#include "storage/disk/cache_advice.h"

#include "base/minmax.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    ADVICE_BYTES_MIN = 128 * 1024, /* one MADV_WILLNEED reads at least this much by default */
    PAGE_BYTES_MIN = 4096,
};

static thread_local uint64_t read_count;

/* If mincore() fails, the whole range counts as one uncached run. */
static uint64_t count_uncached_runs(uintptr_t at, size_t size, size_t page_size)
{
    unsigned char pages[VXC_CACHE_ADVICE_BYTES_MAX / PAGE_BYTES_MIN];
    uint64_t runs = 0;

    if (mincore((void *)at, size, pages) != 0) {
        return 1;
    }
    for (size_t i = 0; i * page_size < size; i++) {
        runs += (pages[i] & 1) == 0 && (i == 0 || (pages[i - 1] & 1) != 0);
    }
    return runs;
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
        const uint64_t runs = count_uncached_runs(at, part, page_size);

        if (runs > 0) {
            read_count += runs;
            advise_will_need(at, part);
        }
    }
}

uint64_t vxc_cache_advice_read_count(void)
{
    return read_count;
}
