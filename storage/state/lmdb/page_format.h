/* The layout of LMDB's pages, for pages.c and page_copy.c. */
#ifndef VXC_STORAGE_STATE_LMDB_PAGE_FORMAT_H
#define VXC_STORAGE_STATE_LMDB_PAGE_FORMAT_H

#include "storage/state/lmdb/pages.h"
#include "storage/state/row.h"

#include <inttypes.h>

/* LMDB 0.9, 64-bit, little-endian:
 *   page   number u64, pad u16, flags u16, lower u16, upper u16 (or u32 pages of an overflow run)
 *   meta   page header, magic u32, version u32, address u64, map size u64, free tree, main tree,
 *          last page u64, transaction id u64
 *   tree   pad u32 (page size in the free tree), flags u16, depth u16, branch u64, leaf u64,
 *          overflow u64, entries u64, root u64
 *   node   low u16, high u16, flags u16, key size u16, key, value
 */
enum {
    PAGE_HEADER_SIZE = 16,
    NODE_HEADER_SIZE = 8,
    TREE_SIZE = 48,
    TREE_ROOT_AT = 40,
    META_AT = PAGE_HEADER_SIZE,
    META_MAP_SIZE_AT = META_AT + 16,
    META_TREES_AT = META_AT + 24,
    META_LAST_AT = META_TREES_AT + 2 * TREE_SIZE,
    META_TXNID_AT = META_LAST_AT + 8,
    META_SIZE = META_TXNID_AT + 8,
    META_PAGES = VXC_PAGES_META_COUNT,
    PAGE_BRANCH = 0x01,
    PAGE_LEAF = 0x02,
    PAGE_OVERFLOW = 0x04,
    PAGE_META = 0x08,
    PAGE_DIRTY = 0x10, /* left set on some pages, without meaning on disk */
    NODE_BIG = 0x01,
    NODE_TREE = 0x02,
    TREE_INTEGER_KEYS = 0x08,
    ENV_NO_SUBDIR = 0x4000, /* the -n option of LMDB's tools sets it in the free tree's flags */
    DEPTH_MAX = 32,         /* LMDB's own limit of a cursor's stack */
    PAGE_SIZE_MIN = 512,
    PAGE_SIZE_MAX = 65536
};

constexpr unsigned LMDB_MAGIC = 0xBEEFC0DE;
constexpr unsigned LMDB_VERSION = 1;

static inline void read_tree(const uint8_t *p, struct vxc_pages_tree *tree)
{
    tree->flags = vxc_load_u16(p + 4);
    tree->depth = vxc_load_u16(p + 6);
    tree->branch_pages = vxc_load_u64(p + 8);
    tree->leaf_pages = vxc_load_u64(p + 16);
    tree->overflow_pages = vxc_load_u64(p + 24);
    tree->entries = vxc_load_u64(p + 32);
    tree->root = vxc_load_u64(p + TREE_ROOT_AT);
}

static inline void write_tree(const struct vxc_pages_tree *tree, uint8_t *p)
{
    vxc_store_u16(p + 4, tree->flags);
    vxc_store_u16(p + 6, tree->depth);
    vxc_store_u64(p + 8, tree->branch_pages);
    vxc_store_u64(p + 16, tree->leaf_pages);
    vxc_store_u64(p + 24, tree->overflow_pages);
    vxc_store_u64(p + 32, tree->entries);
    vxc_store_u64(p + TREE_ROOT_AT, tree->root);
}

/* The file may be shorter than last_page, but only by free pages, each of which takes 8 bytes of
 * the free list. */
[[nodiscard]] static inline int check_file_size(const char *path, const struct vxc_pages_meta *meta,
                                                struct vxc_error *err)
{
    if (meta->last_page > meta->file_size / meta->page_size + meta->file_size / 8) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: the file has only %" PRIu64
                             " bytes, but its meta page refers to page %" PRIu64,
                             path, meta->file_size, meta->last_page);
    }
    return 0;
}

static inline unsigned node_count(const uint8_t *page)
{
    return (vxc_load_u16(page + 12) - (unsigned)PAGE_HEADER_SIZE) / 2;
}

static inline const uint8_t *node_at(const uint8_t *page, unsigned i)
{
    return page + vxc_load_u16(page + PAGE_HEADER_SIZE + 2 * (size_t)i);
}

static inline struct vxc_slice node_key(const uint8_t *node)
{
    return vxc_slice(node + NODE_HEADER_SIZE, vxc_load_u16(node + 6));
}

static inline uint64_t node_child(const uint8_t *node)
{
    return vxc_load_u32(node) | (uint64_t)vxc_load_u16(node + 4) << 32;
}

/* Bytes of a node's value that are stored in the leaf itself. */
static inline uint64_t node_inline_value_size(const uint8_t *node)
{
    return (vxc_load_u16(node + 4) & NODE_BIG) != 0 ? 8 : vxc_load_u32(node);
}

/* Checks the bounds of all nodes of a branch or leaf page. Returns an error text, or NULL. */
static inline const char *check_nodes(const uint8_t *page, uint64_t page_size, bool leaf,
                                      unsigned count_min)
{
    unsigned lower = vxc_load_u16(page + 12);
    unsigned upper = vxc_load_u16(page + 14);
    unsigned count;

    if (lower < PAGE_HEADER_SIZE || lower % 2 != 0 || upper < lower || upper > page_size) {
        return "invalid free space offsets in the page";
    }
    count = node_count(page);
    if (count < count_min) {
        return "too few B-tree nodes in the page";
    }
    for (unsigned i = 0; i < count; i++) {
        uint64_t at = vxc_load_u16(page + PAGE_HEADER_SIZE + 2 * (size_t)i);
        uint64_t left;

        if (at < upper || at % 2 != 0 || at + NODE_HEADER_SIZE > page_size) {
            return "a B-tree node is out of bounds";
        }
        left = page_size - at - NODE_HEADER_SIZE;
        struct vxc_slice key = node_key(page + at);
        if (key.size > VXC_ROW_KEY_SIZE_MAX || key.size > left ||
            (leaf && (key.size == 0 || node_inline_value_size(page + at) > left - key.size))) {
            return "a B-tree node is larger than its page";
        }
    }
    return NULL;
}

#endif
