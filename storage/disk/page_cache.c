#include "storage/disk/page_cache.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/memory_limit.h"
#include "storage/disk/cache_advice.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
    WINDOW_DIVISOR = 16,            /* window size = memory limit / this */
    WINDOW_BYTES_MIN = 6 * VXC_MIB, /* exceeds LEAD_BYTES in compact_copy.c */
    WINDOW_STEPS = 4,               /* pages are dropped together, a step at a time */
    CALL_PAGES_MAX = 1024,          /* per system call, which can block mmap() in other threads */
};

/* The state of a page. Values from FIRST_STEP on encode when the page was last used: the number of
 * the step (a quarter of the window's size), modulo STEP_TAGS. */
enum { OUTSIDE_WINDOW, NOT_YET_USED, FIRST_STEP, STEP_TAGS = 256 - FIRST_STEP };

struct page_range {
    size_t first, end;
};

/* The capacity is 3/4 of the available memory. The rest is for programs, kernel memory, windows and
 * growing heaps. */
struct vxc_page_cache vxc_page_cache_measure(void)
{
    const struct vxc_memory_limit limit = vxc_memory_limit_get();
    const uint64_t available = limit.bytes - vxc_min_u64(limit.anonymous_bytes, limit.bytes);
    const uint64_t capacity = available / 4 * 3;

    return (struct vxc_page_cache){.memory_bytes = limit.bytes,
                                   .available_bytes = available,
                                   .capacity_bytes = capacity,
                                   .spare_bytes =
                                       capacity - vxc_min_u64(limit.mapped_bytes, capacity)};
}

/* Unmaps the range first, because the kernel does not drop mapped pages. */
static void drop_range(struct vxc_mapped_file file, uint64_t offset, uint64_t size)
{
    (void)madvise((void *)(uintptr_t)(file.map + offset), (size_t)size, MADV_DONTNEED);
    (void)posix_fadvise(file.fd, (off_t)offset, (off_t)size, POSIX_FADV_DONTNEED);
}

/* The kernel caches what one call writes as a unit (a large folio), which only MADV_PAGEOUT splits.
 * That advice ignores pages that are not mapped, and needs Linux 5.4. */
void vxc_page_cache_drop(struct vxc_mapped_file file, uint64_t offset, uint64_t size)
{
    const uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
    const uint64_t end = vxc_min_u64(offset + size, file.size) / page_size * page_size;
    const uint64_t step = CALL_PAGES_MAX * page_size;

    for (uint64_t at = (offset + page_size - 1) / page_size * page_size; at < end; at += step) {
        const uint64_t part = vxc_min_u64(step, end - at);

        (void)madvise((void *)(uintptr_t)(file.map + at), (size_t)part, MADV_PAGEOUT);
        drop_range(file, at, part);
    }
}

static void *address_of(const struct vxc_cache_window *w, size_t page)
{
    return (void *)((uintptr_t)w->file.map + (uintptr_t)(page * w->page_size));
}

/* Clamps the range to the file: it may start before the map, or be in a part that was appended. */
static struct page_range page_range_of(const struct vxc_cache_window *w, const void *address,
                                       size_t size)
{
    const uintptr_t map = (uintptr_t)w->file.map;
    const uint64_t from = vxc_max_u64((uintptr_t)address, map) - map;
    const uint64_t to = vxc_max_u64((uintptr_t)address + size, map) - map;

    return (struct page_range){
        (size_t)vxc_min_u64(from / w->page_size, w->page_count),
        (size_t)vxc_min_u64((to + w->page_size - 1) / w->page_size, w->page_count)};
}

/* Counts the uncached pages of a range, and calls `on_page` for each unless it is NULL. Pages count
 * as cached if mincore() fails. */
static size_t
visit_uncached_pages(struct vxc_cache_window *w, struct page_range range, uint8_t state,
                     void (*on_page)(struct vxc_cache_window *w, size_t page, uint8_t state))
{
    size_t found = 0;

    for (size_t first = range.first; first < range.end; first += CALL_PAGES_MAX) {
        const size_t count = (size_t)vxc_min_u64(CALL_PAGES_MAX, range.end - first);
        unsigned char cached[CALL_PAGES_MAX];

        if (mincore(address_of(w, first), (size_t)(count * w->page_size), cached) != 0) {
            break;
        }
        for (size_t i = 0; i < count; i++) {
            if ((cached[i] & 1) == 0 && on_page != NULL) {
                on_page(w, first + i, state);
            }
            found += (cached[i] & 1) == 0;
        }
    }
    return found;
}

void vxc_cache_window_open(struct vxc_cache_window *w, struct vxc_mapped_file file,
                           struct vxc_page_cache cache)
{
    const uint64_t page_size = (uint64_t)sysconf(_SC_PAGESIZE);
    size_t uncached;

    *w = (struct vxc_cache_window){.fits = file.size <= cache.capacity_bytes,
                                   .file = file,
                                   .page_size = page_size,
                                   .page_count = (size_t)((file.size + page_size - 1) / page_size)};
    if (file.size <= cache.spare_bytes || file.map == NULL) {
        return;
    }
    uncached = visit_uncached_pages(w, (struct page_range){0, w->page_count}, 0, NULL);
    w->pages = uncached == 0 ? NULL : vxc_calloc(w->page_count, 1);
    if (w->pages != NULL) {
        w->fits = false;
        w->size_bytes = vxc_max_u64(cache.memory_bytes / WINDOW_DIVISOR, WINDOW_BYTES_MIN);
        /* After a commit or a restart, cached pages are in use without being mapped. */
        w->spare_pages = cache.spare_bytes / page_size;
        w->spare_pages -= vxc_min_u64(w->page_count - uncached, w->spare_pages);
    }
}

/* ---- dropping pages ---- */

static void drop_pages(struct vxc_cache_window *w, size_t first, size_t count)
{
    memset(w->pages + first, OUTSIDE_WINDOW, count);
    drop_range(w->file, first * w->page_size, count * w->page_size);
}

static void drop_pages_in_state(struct vxc_cache_window *w, uint8_t state)
{
    const uint8_t *const end = w->pages + w->page_count;
    const uint8_t *at = w->pages;

    while ((at = memchr(at, state, (size_t)(end - at))) != NULL) {
        size_t count = 1;

        while (at + count < end && at[count] == state && count < CALL_PAGES_MAX) {
            count++;
        }
        drop_pages(w, (size_t)(at - w->pages), count);
        at += count;
    }
}

static uint64_t window_step_at(const struct vxc_cache_window *w, uint64_t used_bytes)
{
    return used_bytes / (w->size_bytes / WINDOW_STEPS);
}

static uint8_t page_state_for_step(uint64_t step)
{
    return (uint8_t)(FIRST_STEP + step % STEP_TAGS);
}

/* Drops the pages whose last use was in a step that ended at or before `used_bytes`. */
static void drop_steps_until(struct vxc_cache_window *w, uint64_t used_bytes)
{
    for (; w->dropped_steps < window_step_at(w, used_bytes); w->dropped_steps++) {
        drop_pages_in_state(w, page_state_for_step(w->dropped_steps));
    }
}

void vxc_cache_window_close(struct vxc_cache_window *w)
{
    if (w->pages != NULL) {
        drop_steps_until(w, w->used_bytes + w->size_bytes);
        drop_pages_in_state(w, NOT_YET_USED);
        vxc_free(w->pages);
    }
    *w = (struct vxc_cache_window){0};
}

/* ---- adding and using pages ---- */

static uint8_t page_state_for_current_step(const struct vxc_cache_window *w)
{
    return page_state_for_step(window_step_at(w, w->used_bytes));
}

static void set_page_state(struct vxc_cache_window *w, size_t page, uint8_t state)
{
    w->pages[page] = state;
}

static void add_page(struct vxc_cache_window *w, size_t page, uint8_t state)
{
    if (w->spare_pages > 0) {
        w->spare_pages--;
    } else {
        w->pages[page] = state;
    }
}

void vxc_cache_window_prefetch(struct vxc_cache_window *w, const void *address, size_t size,
                               enum vxc_cache_expected_use need)
{
    if (w->pages == NULL ||
        visit_uncached_pages(w, page_range_of(w, address, size),
                             need == VXC_CACHE_MAY_USE ? page_state_for_current_step(w)
                                                       : NOT_YET_USED,
                             need == VXC_CACHE_USE_ONCE ? set_page_state : add_page) > 0) {
        vxc_cache_advice_will_need_mapped(address, size);
    }
}

bool vxc_cache_window_prefetch_sparse(struct vxc_cache_window *w, const void *address, size_t size,
                                      bool (*is_needed)(void *data, uint64_t from, uint64_t to),
                                      void *data)
{
    const struct page_range range =
        w->pages == NULL ? (struct page_range){0} : page_range_of(w, address, size);
    const size_t count = range.end - range.first;
    unsigned char cached[CALL_PAGES_MAX];
    bool is_complete = true;

    if (count == 0 || count > CALL_PAGES_MAX ||
        mincore(address_of(w, range.first), (size_t)(count * w->page_size), cached) != 0) {
        vxc_cache_window_prefetch(w, address, size, VXC_CACHE_WILL_USE);
        return true;
    }
    for (size_t first = 0, end = 0; first < count; first = ++end) {
        while (end < count && (cached[end] & 1) == 0) {
            end++;
        }
        if (end > first && is_needed(data, (range.first + first) * w->page_size,
                                     (range.first + end) * w->page_size)) {
            vxc_cache_window_prefetch(w, address_of(w, range.first + first),
                                      (size_t)((end - first) * w->page_size), VXC_CACHE_WILL_USE);
        } else if (end > first) {
            is_complete = false;
        }
    }
    return is_complete;
}

void vxc_cache_window_add_faulted(struct vxc_cache_window *w, const void *address, size_t size)
{
    const struct page_range range =
        w->pages == NULL ? (struct page_range){0} : page_range_of(w, address, size);

    for (size_t page = range.first; page < range.end; page++) {
        add_page(w, page, page_state_for_current_step(w));
    }
}

void vxc_cache_window_record_use(struct vxc_cache_window *w, const void *address, size_t size)
{
    struct page_range range;

    if (w->pages == NULL) {
        return;
    }
    drop_steps_until(w, w->used_bytes - vxc_min_u64(w->size_bytes, w->used_bytes));
    range = page_range_of(w, address, size);
    for (size_t page = range.first; page < range.end; page++) {
        if (w->pages[page] != OUTSIDE_WINDOW) {
            w->pages[page] = page_state_for_current_step(w);
        }
        w->used_bytes += vxc_min_u64(size, w->page_size);
    }
}
