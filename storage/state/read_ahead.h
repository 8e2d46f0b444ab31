/* Read-ahead for passes over the state in key order, which LMDB's cursors and its copy impose.
 *
 * The kernel reads around every page fault. If pages are scattered over a file that exceeds memory,
 * their neighbors are evicted before the pass needs them. This module observes the addresses of the
 * rows, and reads a region of the file only when the pass is likely to use it:
 *
 *   - at the first visit, if the file fits in memory;
 *   - otherwise after a few recent visits, or when the pass has used half of the region before it.
 *
 * Reading a region costs credit, and visiting pages earns it. That limits useless reads to half of
 * the useful ones, plus an eighth of the memory. A visit starts at most two requests, so the pass
 * does not fill the disk's queue. One thread at a time. */
#ifndef VXC_STORAGE_STATE_READ_AHEAD_H
#define VXC_STORAGE_STATE_READ_AHEAD_H

#include "storage/disk/page_cache.h"

#include <lmdb.h>
#include <stdint.h>

struct vxc_read_ahead {
    uint64_t pages; /* leaf and overflow pages visited; read-only */
    /* private */
    MDB_env *env;
    uint64_t page_size;
    uint64_t configure_at_pages;
    bool fits;
    uint64_t credit_bytes, credit_bytes_max;
    struct vxc_read_ahead_region *regions; /* recently visited; NULL = no read-ahead */
    size_t region_count;
    const struct vxc_mapped_file *file;
    struct vxc_cache_window window;
    uint64_t faults; /* the thread's major page faults after the previous step */
};

/* For a one-time scan such as a snapshot, pass LMDB's map in `file` (borrowed): pages that it reads
 * beyond the spare memory are then dropped from the page cache after use (disk/page_cache.h).
 * Otherwise pass NULL. */
void vxc_read_ahead_init(struct vxc_read_ahead *ahead, MDB_env *env,
                         const struct vxc_mapped_file *file);
/* Call before LMDB's map is unmapped. */
void vxc_read_ahead_deinit(struct vxc_read_ahead *ahead);

/* A cursor has stepped to this row, whose value will be read. `*leaf` is the address of its
 * previous key or NULL, and is updated. */
void vxc_read_ahead_on_row(struct vxc_read_ahead *ahead, const void **leaf, MDB_val key,
                           MDB_val value);

#endif
