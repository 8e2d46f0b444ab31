/* Verifies the pages of an LMDB 0.9 file without LMDB, which can crash on a corrupt one.
 *
 * vxc_pages_read_meta() checks the two meta pages. vxc_pages_walk() follows both trees from the
 * newer one and checks everything that LMDB relies on: page numbers, types and depths, node bounds,
 * key order, entry counts, and that every page is either used once or free. Branch pages are read
 * in key order, and leaves and large values in file order. The file is read through a mapping, so a
 * disk error raises a signal: prefer a child process (verify_child.c). The format is that of a
 * 64-bit little-endian machine (docs/reference/format.md).
 */
#ifndef VXC_STORAGE_STATE_LMDB_PAGES_H
#define VXC_STORAGE_STATE_LMDB_PAGES_H

#include "base/bytes.h"
#include "base/error.h"
#include "storage/disk/page_cache.h"

#include <stdint.h>

enum { VXC_PAGES_META_COUNT = 2 }; /* at the start of the file; commits alternate between them */

/* The descriptor of a B+tree. */
struct vxc_pages_tree {
    uint16_t flags;
    uint16_t depth;
    uint64_t branch_pages, leaf_pages, overflow_pages;
    uint64_t entries;
    uint64_t root; /* page number; VXC_PAGES_NONE when empty */
};

constexpr uint64_t VXC_PAGES_NONE = UINT64_MAX;

struct vxc_pages_meta {
    uint64_t file_size; /* bytes */
    uint64_t page_size; /* bytes */
    uint64_t map_size;  /* bytes */
    uint64_t last_page; /* highest page number ever allocated */
    uint64_t txnid;
    struct vxc_pages_tree free; /* freed pages by transaction */
    struct vxc_pages_tree main; /* named databases */
};

/* A record of the free list: page numbers in descending order. */
struct vxc_pages_free_record {
    uint64_t count;
    const uint8_t *numbers; /* borrowed from the record */
};

/* False if the record is malformed. */
bool vxc_pages_free_record_decode(struct vxc_slice record, struct vxc_pages_free_record *list);

static inline uint64_t vxc_pages_free_record_page_at(const struct vxc_pages_free_record *list,
                                                     uint64_t index)
{
    return vxc_load_u64(list->numbers + 8 * index);
}

/* The number of overflow pages that a value of `size` bytes needs. */
uint64_t vxc_pages_overflow_count(uint64_t page_size, uint64_t size);

/* Reads and checks the meta pages of `fd` (`path` is for messages). VXC_ECORRUPT with the offset,
 * VXC_EFOREIGN if it is not an LMDB file, VXC_EVERSION, VXC_EIO. */
[[nodiscard]] int vxc_pages_read_meta(int fd, const char *path, struct vxc_pages_meta *meta,
                                      struct vxc_error *err);

/* Whether the file contains every page ever allocated. A valid file can be shorter if one
 * transaction allocated and freed its last pages; only a walk can verify that. */
bool vxc_pages_all_in_file(const struct vxc_pages_meta *meta);

/* Called for each row. A nonzero result stops the walk, and the error is prefixed with the page's
 * offset. A database's name keeps its address during the walk. */
typedef int (*vxc_pages_row_cb)(void *data, struct vxc_slice database, struct vxc_slice key,
                                struct vxc_slice value, struct vxc_error *err);

struct vxc_pages_copy; /* page_copy.h */

struct vxc_pages_visitor {
    void *data;
    vxc_pages_row_cb on_row;
    /* Whether the rows of a database must arrive in key order, and before those of databases with
     * greater names. That is slow for a large database. NULL = never. */
    bool (*needs_order)(void *data, struct vxc_slice database);
    struct vxc_pages_copy *copy; /* the walk records each live page in it; may be NULL */
};

/* Walks all named databases. Maps the file unless `file` has a map of all of it. VXC_ECORRUPT with
 * the offset of the page. */
[[nodiscard]] int vxc_pages_walk(struct vxc_mapped_file file, const char *path,
                                 const struct vxc_pages_meta *meta,
                                 const struct vxc_pages_visitor *visitor, struct vxc_error *err);

#endif
