/* The capacity of the page cache, and a window that keeps a single pass over a mapped file from
 * evicting pages that are in use.
 *
 * The window holds the pages that the pass has read from the disk, and no page that was already
 * cached. The first ones stay cached, while there is spare memory. Each later one is dropped soon
 * after the pass has used it, so the kernel needs to evict nothing more. All of this is only
 * advice: nothing fails. One thread at a time. */
#ifndef VXC_STORAGE_DISK_PAGE_CACHE_H
#define VXC_STORAGE_DISK_PAGE_CACHE_H

#include <stddef.h>
#include <stdint.h>

struct vxc_page_cache {
    uint64_t memory_bytes;    /* memory limit, shared by the page cache and the heaps */
    uint64_t available_bytes; /* memory not used by the heaps */
    uint64_t capacity_bytes;  /* size of the largest file that is likely to stay cached */
    uint64_t spare_bytes;     /* the part of the capacity that no process has mapped */
};

/* Reads several small files, so do not call it for each page. */
struct vxc_page_cache vxc_page_cache_measure(void);

/* A read-only shared mapping of a file from its first byte. The fd and the map are borrowed. */
struct vxc_mapped_file {
    int fd;
    const uint8_t *map; /* NULL = unknown */
    uint64_t size;      /* bytes */
};

/* Drops the whole pages of a range, except those outside the map. */
void vxc_page_cache_drop(struct vxc_mapped_file file, uint64_t offset, uint64_t size);

/* The pages that one pass has read into the cache. If all zeros, it only prefetches. */
struct vxc_cache_window {
    bool fits; /* the whole file can stay cached */
    /* a used page is dropped after this many more bytes have been used; 0 = never */
    uint64_t size_bytes;
    /* private */
    struct vxc_mapped_file file;
    uint64_t page_size;
    uint8_t *pages; /* one state byte per page */
    size_t page_count;
    uint64_t spare_pages;
    uint64_t used_bytes;
    uint64_t dropped_steps;
};

void vxc_cache_window_open(struct vxc_cache_window *window, struct vxc_mapped_file file,
                           struct vxc_page_cache cache);
/* Drops the pages that are still in the window. */
void vxc_cache_window_close(struct vxc_cache_window *window);

enum vxc_cache_expected_use {
    VXC_CACHE_MAY_USE,  /* the pages are eventually dropped even if they are never used */
    VXC_CACHE_WILL_USE, /* the pages stay cached until they have been used */
    VXC_CACHE_USE_ONCE, /* like WILL_USE, but dropped even if there is spare memory */
};

/* Like vxc_cache_advice_will_need_mapped(), and adds the uncached pages to the window. */
void vxc_cache_window_prefetch(struct vxc_cache_window *window, const void *address, size_t size,
                               enum vxc_cache_expected_use need);
/* Prefetches the needed parts of a range, using VXC_CACHE_WILL_USE. `is_needed` is called in order
 * with the file offsets of each run of uncached pages, and decides whether to read it: an unneeded
 * run between cached pages would cost a separate request. Returns true if no run was skipped. */
bool vxc_cache_window_prefetch_sparse(struct vxc_cache_window *window, const void *address,
                                      size_t size,
                                      bool (*is_needed)(void *data, uint64_t from, uint64_t to),
                                      void *data);
/* Adds to the window a range that a page fault has read. */
void vxc_cache_window_add_faulted(struct vxc_cache_window *window, const void *address,
                                  size_t size);
/* Records that the caller uses a range, after dropping the pages that were last used more than
 * size_bytes ago. */
void vxc_cache_window_record_use(struct vxc_cache_window *window, const void *address, size_t size);

#endif
