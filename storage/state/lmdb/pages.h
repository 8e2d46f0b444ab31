/* The pages of an LMDB 0.9 file, read without LMDB, which trusts what it reads and dies of it.
 *
 * vxc_pages_read_meta() judges the two meta pages; vxc_pages_walk() follows both trees from the
 * newer one and checks everything that LMDB relies on: page numbers, types and depths, node bounds,
 * key order, entry counts, and that every page is used at most once or free, never both. Branch
 * pages are read in key order, and leaves and large values in file order. The file is read through
 * a mapping, so a disk error raises a signal: prefer a child process (verify_child.c). The
 * format is that of liblmdb 0.9 on a 64-bit little-endian machine; docs/reference/format.md says
 * where its fields are.
 */
#ifndef VXC_STORAGE_STATE_LMDB_PAGES_H
#define VXC_STORAGE_STATE_LMDB_PAGES_H

#include "base/bytes.h"
#include "base/error.h"
#include "storage/disk/page_cache.h"

#include <stdbool.h>
#include <stdint.h>

enum { VXC_PAGES_META_COUNT = 2 }; /* at the start of the file; commits alternate between them */

/* One B+tree as its parent describes it. */
struct vxc_pages_tree {
    uint16_t flags;
    uint16_t depth;
    uint64_t branch_pages, leaf_pages, overflow_pages;
    uint64_t entries;
    uint64_t root; /* page number; VXC_PAGES_NONE when empty */
};

#define VXC_PAGES_NONE UINT64_MAX

struct vxc_pages_meta {
    uint64_t file_size; /* bytes */
    uint64_t page_size; /* bytes */
    uint64_t map_size;  /* bytes */
    uint64_t last_page; /* greatest page number ever given out */
    uint64_t txnid;
    struct vxc_pages_tree free; /* freed pages by transaction */
    struct vxc_pages_tree main; /* named databases */
};

/* A record of the free list: page numbers in descending order. */
struct vxc_pages_list {
    uint64_t count;
    const uint8_t *numbers; /* borrowed from the record */
};

/* False if the record is malformed. */
bool vxc_pages_list_decode(struct vxc_slice record, struct vxc_pages_list *list);

static inline uint64_t vxc_pages_list_at(const struct vxc_pages_list *list, uint64_t index)
{
    return vxc_load_u64(list->numbers + 8 * index);
}

/* The consecutive pages that a value of `size` bytes needs outside of a leaf. */
uint64_t vxc_pages_for_value(uint64_t page_size, uint64_t size);

/* Reads and checks the meta pages of `fd` (path is for messages). VXC_ECORRUPT with the offset,
 * VXC_EFOREIGN for a file that is no LMDB file at all, VXC_EVERSION, VXC_EIO. */
int vxc_pages_read_meta(int fd, const char *path, struct vxc_pages_meta *meta,
                        struct vxc_error *err);

/* True when every page that was ever given out lies within the file. A file may rightly end early,
 * when its last pages were given out and taken back in one transaction: only a walk can tell. */
bool vxc_pages_complete(const struct vxc_pages_meta *meta);

/* Called for each row; a code other than 0 ends the walk and is prefixed with the page's offset.
 * The name of a database stays at its address during the walk. */
typedef int (*vxc_pages_row_cb)(void *data, struct vxc_slice database, struct vxc_slice key,
                                struct vxc_slice value, struct vxc_error *err);

struct vxc_pages_copy; /* page_copy.h */

struct vxc_pages_visitor {
    void *data;
    vxc_pages_row_cb on_row;
    /* Whether the rows of a database must arrive in key order, and before those of databases with
     * greater names. That is slow for a large one. NULL = none must. */
    bool (*needs_order)(void *data, struct vxc_slice database);
    struct vxc_pages_copy *copy; /* prepared by the walk; may be NULL */
};

/* Walks all named databases. Maps the file unless `file` has a map of all of it. VXC_ECORRUPT with
 * the offset of the page. */
int vxc_pages_walk(struct vxc_mapped_file file, const char *path, const struct vxc_pages_meta *meta,
                   const struct vxc_pages_visitor *visitor, struct vxc_error *err);

#endif
