/* A copy of one commit of an LMDB file, made page by page.
 *
 *     init, vxc_pages_walk(), vxc_pages_copy_page() for each copied page in order, deinit
 *
 * The copy is an LMDB file with the live pages in their original order, and no free pages. It has
 * no trace of deleted rows: every unused byte is zero, and every separator in a branch page is a
 * prefix of a live key. That needs facts from other pages, which the walk collects in 4 bytes per
 * page.
 */
#ifndef VXC_STORAGE_STATE_LMDB_PAGE_COPY_H
#define VXC_STORAGE_STATE_LMDB_PAGE_COPY_H

#include "storage/state/lmdb/pages.h"

struct vxc_pages_progress {
    void *data;
    /* Called about every 256 KiB, with the total that the walk has verified. A nonzero result stops
     * the walk. May be NULL. */
    int (*on_progress)(void *data, uint64_t bytes, struct vxc_error *err);
};

struct vxc_pages_copy {
    const char *path; /* borrowed; for messages */
    struct vxc_pages_meta meta;
    uint64_t end_page; /* one past the last copied source page; set by the walk */
    /* private */
    struct vxc_pages_progress progress;
    struct vxc_pages_source_page_info *page_infos; /* one per source page */
    /* for each group of RANK_PAGES source pages, the number of copied pages before it */
    uint32_t *ranks;
    uint64_t page_count; /* pages in the copy */
    /* sum of the checksums of the verified pages, minus those of the copied pages */
    uint64_t checksum;
};

/* VXC_ENOMEM, VXC_ETOOBIG, VXC_ECORRUPT. */
[[nodiscard]] int vxc_pages_copy_init(struct vxc_pages_copy *copy, const char *path,
                                      const struct vxc_pages_meta *meta,
                                      struct vxc_pages_progress progress, struct vxc_error *err);
/* The first copied page of the source in [first, end), or `end`. */
uint64_t vxc_pages_copy_next_live_page(const struct vxc_pages_copy *copy, uint64_t first,
                                       uint64_t end);
/* Converts the source's page `number` into the next page of the copy. VXC_ECORRUPT, at the latest
 * for the last page, if any page differs from what the walk has read. */
[[nodiscard]] int vxc_pages_copy_page(struct vxc_pages_copy *copy, uint64_t number,
                                      const uint8_t *from, uint8_t *to, struct vxc_error *err);
/* Accepts a copy that is all zeros. */
void vxc_pages_copy_deinit(struct vxc_pages_copy *copy);

/* Hooks for vxc_pages_walk(), which records each live page after checking it. They fail only if the
 * progress callback does. */
void vxc_pages_copy_begin_walk(struct vxc_pages_copy *copy);
[[nodiscard]] int vxc_pages_copy_record_branch(struct vxc_pages_copy *copy, uint64_t number,
                                               const uint8_t *page, struct vxc_error *err);
/* `separator` is the lower bound of the leaf's keys. */
[[nodiscard]] int vxc_pages_copy_record_leaf(struct vxc_pages_copy *copy, uint64_t number,
                                             const uint8_t *page, struct vxc_slice separator,
                                             struct vxc_error *err);
/* Records all overflow pages of a value of `size` bytes. */
[[nodiscard]] int vxc_pages_copy_record_overflow(struct vxc_pages_copy *copy, uint64_t first,
                                                 const uint8_t *page, uint32_t size,
                                                 struct vxc_error *err);
void vxc_pages_copy_end_walk(struct vxc_pages_copy *copy);

#endif
