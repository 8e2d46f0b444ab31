#include "storage/state/lmdb/page_copy.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "storage/state/lmdb/page_format.h"

#include <inttypes.h>
#include <string.h>

enum {
    DETAIL_BITS = 29, /* enough for a page number: 2 TiB, twice the largest map */
    /* pages per entry of `ranks`; their entries in `page_infos` fill a cache line */
    RANK_PAGES = 16,
    PROGRESS_BYTES = 256 * 1024, /* verified in about 150 us */
};

enum page_role {
    ROLE_OMITTED, /* free, or part of the free list */
    ROLE_META,
    ROLE_BRANCH,     /* detail: its first child */
    ROLE_LEAF,       /* detail: see shorten_separator() */
    ROLE_VALUE_HEAD, /* first overflow page of a value; `detail` holds the number of used bytes */
    ROLE_VALUE_REST, /* later overflow page; `detail` holds the number of used bytes */
};

struct vxc_pages_source_page_info {
    unsigned role : 32 - DETAIL_BITS;
    unsigned detail : DETAIL_BITS;
};

int vxc_pages_copy_init(struct vxc_pages_copy *copy, const char *path,
                        const struct vxc_pages_meta *meta, struct vxc_pages_progress progress,
                        struct vxc_error *err)
{
    const size_t groups = (size_t)(meta->last_page / RANK_PAGES + 1);
    const int rv = check_file_size(path, meta, err);

    if (rv != 0) {
        return rv;
    }
    if (meta->last_page >> DETAIL_BITS != 0) {
        return vxc_error_set(err, VXC_ETOOBIG, "%s: too large for a snapshot", path);
    }
    *copy = (struct vxc_pages_copy){.path = path,
                                    .meta = *meta,
                                    .progress = progress,
                                    .page_infos =
                                        vxc_calloc(groups * RANK_PAGES, sizeof *copy->page_infos),
                                    .ranks = vxc_calloc(groups, sizeof *copy->ranks)};
    if (copy->page_infos == NULL || copy->ranks == NULL) {
        vxc_pages_copy_deinit(copy);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    return 0;
}

void vxc_pages_copy_deinit(struct vxc_pages_copy *copy)
{
    vxc_free(copy->page_infos);
    vxc_free(copy->ranks);
    *copy = (struct vxc_pages_copy){0};
}

/* ---- the walk ---- */

void vxc_pages_copy_begin_walk(struct vxc_pages_copy *copy)
{
    copy->page_count = copy->checksum = 0;
}

/* Hashes the page's used bytes. The nodes of a branch or leaf must have been checked. */
static uint64_t page_checksum(const struct vxc_pages_copy *copy, uint64_t number,
                              const uint8_t *page)
{
    const struct vxc_pages_source_page_info note = copy->page_infos[number];
    const bool has_nodes = note.role == ROLE_BRANCH || note.role == ROLE_LEAF;
    const size_t size = (size_t)copy->meta.page_size;
    const size_t lower = has_nodes ? vxc_load_u16(page + 12) : note.detail;
    const size_t upper = has_nodes ? vxc_load_u16(page + 14) : size;

    return (2 * number + 1) * vxc_row_checksum(VXC_DB_META, vxc_slice(page, lower),
                                               vxc_slice(page + upper, size - upper));
}

[[nodiscard]] static int record_page(struct vxc_pages_copy *copy, uint64_t number,
                                     const uint8_t *page, enum page_role role, uint64_t detail,
                                     struct vxc_error *err)
{
    const uint64_t bytes = ++copy->page_count * copy->meta.page_size;

    copy->page_infos[number] =
        (struct vxc_pages_source_page_info){.role = role & ((1u << (32 - DETAIL_BITS)) - 1),
                                            .detail = detail & ((1u << DETAIL_BITS) - 1)};
    copy->checksum += page_checksum(copy, number, page);
    return bytes % PROGRESS_BYTES != 0 || copy->progress.on_progress == NULL
               ? 0
               : copy->progress.on_progress(copy->progress.data, bytes, err);
}

int vxc_pages_copy_record_overflow(struct vxc_pages_copy *copy, uint64_t first, const uint8_t *page,
                                   uint32_t size, struct vxc_error *err)
{
    const uint64_t page_size = copy->meta.page_size;
    const uint64_t count = vxc_load_u32(page + 12);
    uint64_t left = PAGE_HEADER_SIZE + (uint64_t)size;
    int rv = 0;

    for (uint64_t i = 0; rv == 0 && i < count; i++) {
        const uint64_t used = vxc_min_u64(left, page_size);

        rv = record_page(copy, first + i, page + i * page_size,
                         i == 0 ? ROLE_VALUE_HEAD : ROLE_VALUE_REST, used, err);
        left -= used;
    }
    return rv;
}

/* A separator key stays in its branch page after its row is deleted. It can be replaced by the next
 * leaf's first `key`, cut after the first differing byte, which is never longer. Returns (size << 8
 * | last byte) of the cut key, or 0 if the separator is a prefix of `key`. */
static uint64_t shorten_separator(struct vxc_slice separator, struct vxc_slice key)
{
    for (size_t i = 0; i < separator.size && i < key.size; i++) {
        if (separator.data[i] != key.data[i]) {
            return (i + 1) << 8 | key.data[i];
        }
    }
    return 0;
}

int vxc_pages_copy_record_leaf(struct vxc_pages_copy *copy, uint64_t number, const uint8_t *page,
                               struct vxc_slice separator, struct vxc_error *err)
{
    return record_page(copy, number, page, ROLE_LEAF,
                       shorten_separator(separator, node_key(node_at(page, 0))), err);
}

int vxc_pages_copy_record_branch(struct vxc_pages_copy *copy, uint64_t number, const uint8_t *page,
                                 struct vxc_error *err)
{
    return record_page(copy, number, page, ROLE_BRANCH, node_child(node_at(page, 0)), err);
}

void vxc_pages_copy_end_walk(struct vxc_pages_copy *copy)
{
    copy->page_count = 0;
    for (uint64_t number = 0; number < META_PAGES || number <= copy->meta.last_page; number++) {
        if (number < META_PAGES) {
            copy->page_infos[number].role = ROLE_META;
        }
        if (number % RANK_PAGES == 0) {
            copy->ranks[number / RANK_PAGES] = (uint32_t)copy->page_count;
        }
        if (copy->page_infos[number].role != ROLE_OMITTED) {
            copy->page_count++;
            copy->end_page = number + 1;
        }
    }
}

/* ---- copying ---- */

uint64_t vxc_pages_copy_next_live_page(const struct vxc_pages_copy *copy, uint64_t first,
                                       uint64_t end)
{
    for (uint64_t number = first; number < end && number < copy->end_page; number++) {
        if (copy->page_infos[number].role != ROLE_OMITTED) {
            return number;
        }
    }
    return end;
}

/* Returns a page's number in the copy. VXC_PAGES_NONE is unchanged. */
static uint64_t page_number_in_copy(const struct vxc_pages_copy *copy, uint64_t number)
{
    uint64_t rank;

    if (number >= copy->end_page) {
        return number;
    }
    rank = copy->ranks[number / RANK_PAGES];
    for (uint64_t before = number - number % RANK_PAGES; before < number; before++) {
        rank += copy->page_infos[before].role != ROLE_OMITTED;
    }
    return rank;
}

/* As in LMDB's compact copy, page 0 describes an empty file and page 1 its first commit. */
static void write_meta(const struct vxc_pages_copy *copy, uint64_t number, uint8_t *to)
{
    const struct vxc_pages_tree free_tree = {.flags = TREE_INTEGER_KEYS, .root = VXC_PAGES_NONE};
    struct vxc_pages_tree main_tree = {.root = VXC_PAGES_NONE};

    if (number == 1) {
        main_tree = copy->meta.main;
        main_tree.root = page_number_in_copy(copy, main_tree.root);
    }
    memset(to, 0, (size_t)copy->meta.page_size);
    vxc_store_u64(to, number);
    vxc_store_u16(to + 10, PAGE_META);
    vxc_store_u32(to + META_AT, LMDB_MAGIC);
    vxc_store_u32(to + META_AT + 4, LMDB_VERSION);
    vxc_store_u64(to + META_MAP_SIZE_AT, copy->meta.map_size);
    vxc_store_u32(to + META_TREES_AT, (uint32_t)copy->meta.page_size);
    write_tree(&free_tree, to + META_TREES_AT);
    write_tree(&main_tree, to + META_TREES_AT + TREE_SIZE);
    vxc_store_u64(to + META_LAST_AT, (number == 1 ? copy->page_count : META_PAGES) - 1);
    vxc_store_u64(to + META_TXNID_AT, number);
}

static void write_page_header(uint8_t *to, uint64_t number, uint16_t flags)
{
    vxc_store_u64(to, number);
    vxc_store_u16(to + 8, 0);
    vxc_store_u16(to + 10, flags);
}

/* Appends a node of `size` bytes to a page, or returns NULL if it does not fit. */
static uint8_t *add_node(uint8_t *page, const uint8_t *node, size_t size)
{
    const size_t lower = vxc_load_u16(page + 12) + 2u;
    const size_t padded = size + size % 2;
    size_t upper = vxc_load_u16(page + 14);

    if (lower + padded > upper) {
        return NULL;
    }
    upper -= padded;
    vxc_store_u16(page + lower - 2, (uint16_t)upper);
    vxc_store_u16(page + 12, (uint16_t)lower);
    vxc_store_u16(page + 14, (uint16_t)upper);
    page[upper + padded - 1] = 0;
    return memcpy(page + upper, node, size);
}

static bool copy_leaf_node(const struct vxc_pages_copy *copy, const uint8_t *node, uint8_t *page)
{
    const size_t value_size = (size_t)node_inline_value_size(node);
    const size_t size = NODE_HEADER_SIZE + node_key(node).size + value_size;
    uint8_t *to = add_node(page, node, size);

    /* An overflow reference and a database record both end with a page number. */
    if (to != NULL && vxc_load_u16(node + 4) != 0 && value_size >= 8) {
        vxc_store_u64(to + size - 8, page_number_in_copy(copy, vxc_load_u64(to + size - 8)));
    }
    return to != NULL;
}

/* The result of shorten_separator() for the first leaf under a page. */
static unsigned short_separator_of_subtree(const struct vxc_pages_copy *copy, uint64_t number)
{
    while (number < copy->end_page && copy->page_infos[number].role == ROLE_BRANCH) {
        number = copy->page_infos[number].detail;
    }
    return number < copy->end_page ? copy->page_infos[number].detail : 0;
}

/* LMDB ignores the key of the first node. */
static bool copy_branch_node(const struct vxc_pages_copy *copy, const uint8_t *node, uint8_t *page)
{
    const uint64_t child = node_child(node);
    const bool is_first = node_count(page) == 0;
    const unsigned shortened = is_first ? 0 : short_separator_of_subtree(copy, child);
    const size_t key_size = is_first ? 0 : shortened != 0 ? shortened >> 8 : node_key(node).size;
    uint8_t *to =
        key_size > node_key(node).size ? NULL : add_node(page, node, NODE_HEADER_SIZE + key_size);

    if (to == NULL) {
        return false;
    }
    vxc_store_u32(to, (uint32_t)page_number_in_copy(copy, child));
    vxc_store_u16(to + 4, 0); /* the high bits of the child */
    vxc_store_u16(to + 6, (uint16_t)key_size);
    if (shortened != 0) {
        to[NODE_HEADER_SIZE + key_size - 1] = (uint8_t)shortened;
    }
    return true;
}

/* False if the page is corrupt. */
static bool copy_nodes(const struct vxc_pages_copy *copy, bool leaf, const uint8_t *from,
                       uint8_t *to)
{
    bool valid = check_nodes(from, copy->meta.page_size, leaf, 1) == NULL;

    vxc_store_u16(to + 12, PAGE_HEADER_SIZE);
    vxc_store_u16(to + 14, (uint16_t)copy->meta.page_size);
    for (unsigned i = 0; valid && i < node_count(from); i++) {
        valid = leaf ? copy_leaf_node(copy, node_at(from, i), to)
                     : copy_branch_node(copy, node_at(from, i), to);
    }
    memset(to + vxc_load_u16(to + 12), 0, (size_t)vxc_load_u16(to + 14) - vxc_load_u16(to + 12));
    return valid;
}

/* A page may have been evicted since the walk, and the disk may now return other bytes. */
int vxc_pages_copy_page(struct vxc_pages_copy *copy, uint64_t number, const uint8_t *from,
                        uint8_t *to, struct vxc_error *err)
{
    const struct vxc_pages_source_page_info note = copy->page_infos[number];

    if (note.role == ROLE_META) {
        write_meta(copy, number, to);
        return 0;
    }
    if (note.role == ROLE_BRANCH || note.role == ROLE_LEAF) {
        if (!copy_nodes(copy, note.role == ROLE_LEAF, from, to)) {
            return vxc_error_set(err, VXC_ECORRUPT,
                                 "%s: offset %" PRIu64 " (page %" PRIu64 "): corrupt B-tree nodes",
                                 copy->path, number * copy->meta.page_size, number);
        }
        write_page_header(to, page_number_in_copy(copy, number),
                          note.role == ROLE_LEAF ? PAGE_LEAF : PAGE_BRANCH);
    } else {
        memcpy(to, from, note.detail);
        memset(to + note.detail, 0, (size_t)copy->meta.page_size - note.detail);
        if (note.role == ROLE_VALUE_HEAD) {
            write_page_header(to, page_number_in_copy(copy, number), PAGE_OVERFLOW);
        }
    }
    copy->checksum -= page_checksum(copy, number, from);
    if (number + 1 == copy->end_page && copy->checksum != 0) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: a page changed after it was verified; check the disk",
                             copy->path);
    }
    return 0;
}
