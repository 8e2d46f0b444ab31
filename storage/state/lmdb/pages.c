#include "storage/state/lmdb/pages.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/memory.h"
#include "storage/disk/page_queue.h"
#include "storage/state/lmdb/page_copy.h"
#include "storage/state/lmdb/page_format.h"

enum { META_ATTEMPTS_MAX = 1000 }; /* reads of the meta pages of a file that is being written */

/* A record holds a count, that many page numbers, and possibly unused space. */
bool vxc_pages_free_record_decode(struct vxc_slice record, struct vxc_pages_free_record *list)
{
    if (record.size < 8 || record.size % 8 != 0 || vxc_load_u64(record.data) >= record.size / 8) {
        return false;
    }
    *list = (struct vxc_pages_free_record){vxc_load_u64(record.data), record.data + 8};
    return true;
}

uint64_t vxc_pages_overflow_count(uint64_t page_size, uint64_t size)
{
    return (PAGE_HEADER_SIZE + size + page_size - 1) / page_size;
}

/* ---- meta pages ---- */

[[nodiscard]] static int check_meta(const uint8_t *page, uint64_t number, uint64_t page_size,
                                    const char *path, struct vxc_error *err)
{
    uint64_t at = number * page_size;
    uint64_t txnid = vxc_load_u64(page + META_TXNID_AT);

    if (vxc_load_u32(page + META_AT) != LMDB_MAGIC) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: offset %" PRIu64 ": invalid magic number in an LMDB meta page",
                             path, at);
    }
    if (vxc_load_u32(page + META_AT + 4) != LMDB_VERSION) {
        return vxc_error_set(err, VXC_EVERSION,
                             "%s: offset %" PRIu64 ": LMDB data version %u, expected 1", path, at,
                             vxc_load_u32(page + META_AT + 4));
    }
    if (vxc_load_u64(page) != number || vxc_load_u16(page + 10) != PAGE_META ||
        vxc_load_u32(page + META_TREES_AT) != page_size ||
        (vxc_load_u16(page + META_TREES_AT + 4) & ~(unsigned)ENV_NO_SUBDIR) != TREE_INTEGER_KEYS ||
        vxc_load_u16(page + META_TREES_AT + TREE_SIZE + 4) != 0 ||
        (txnid != 0 && (txnid & 1) != number)) {
        return vxc_error_set(err, VXC_ECORRUPT, "%s: offset %" PRIu64 ": corrupt LMDB meta page",
                             path, at);
    }
    return 0;
}

[[nodiscard]] static int read_at(int fd, uint64_t at, uint8_t *out, size_t size, const char *path,
                                 struct vxc_error *err)
{
    ssize_t got = pread(fd, out, size, (off_t)at);

    if (got < 0) {
        return vxc_error_set(err, VXC_EIO, "%s: read at %" PRIu64 ": %s", path, at,
                             strerror(errno));
    }
    if ((size_t)got != size) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: the file ends inside an LMDB meta page at offset %" PRIu64, path,
                             at);
    }
    return 0;
}

/* Reads the page size from the first meta page. check_meta() detects a plausible but wrong one. */
[[nodiscard]] static int read_page_size(const uint8_t *page, const char *path, uint64_t *page_size,
                                        struct vxc_error *err)
{
    uint64_t size = vxc_load_u32(page + META_TREES_AT);

    if (vxc_load_u32(page + META_AT) != LMDB_MAGIC && vxc_load_u64(page) != 0) {
        return vxc_error_set(err, VXC_EFOREIGN, "%s: offset 0: not an LMDB file", path);
    }
    if (size < PAGE_SIZE_MIN || size > PAGE_SIZE_MAX || (size & (size - 1)) != 0) {
        return vxc_error_set(err, VXC_ECORRUPT, "%s: offset 0: corrupt LMDB meta page", path);
    }
    *page_size = size;
    return 0;
}

[[nodiscard]] static int read_meta_pages(int fd, const char *path,
                                         uint8_t pages[META_PAGES][META_SIZE], uint64_t *page_size,
                                         struct vxc_error *err)
{
    int rv = read_at(fd, 0, pages[0], META_SIZE, path, err);

    if (rv == 0) {
        rv = read_page_size(pages[0], path, page_size, err);
    }
    if (rv == 0) {
        rv = read_at(fd, *page_size, pages[1], META_SIZE, path, err);
    }
    for (uint64_t i = 0; i < META_PAGES && rv == 0; i++) {
        rv = check_meta(pages[i], i, *page_size, path, err);
    }
    return rv;
}

/* A read can overlap a commit and return parts of two versions of a meta page. */
[[nodiscard]] static int read_stable_meta_pages(int fd, const char *path,
                                                uint8_t pages[META_PAGES][META_SIZE],
                                                uint64_t *page_size, struct vxc_error *err)
{
    uint8_t before[META_PAGES][META_SIZE];
    int rv = read_meta_pages(fd, path, pages, page_size, err);

    for (int attempts = 0; rv == 0 && attempts < META_ATTEMPTS_MAX; attempts++) {
        memcpy(before, pages, sizeof before);
        rv = read_meta_pages(fd, path, pages, page_size, err);
        if (memcmp(before, pages, sizeof before) == 0) {
            return rv;
        }
    }
    return rv != 0 ? rv : vxc_error_set(err, VXC_EBUSY, "%s: the file keeps changing; retry", path);
}

int vxc_pages_read_meta(int fd, const char *path, struct vxc_pages_meta *meta,
                        struct vxc_error *err)
{
    uint8_t pages[META_PAGES][META_SIZE];
    uint64_t txnids[META_PAGES];
    uint64_t page_size = 0;
    struct stat info;
    int newer;
    int rv;

    if (fstat(fd, &info) != 0) {
        return vxc_error_set(err, VXC_EIO, "%s: %s", path, strerror(errno));
    }
    if (info.st_size == 0) {
        return vxc_error_set(err, VXC_ECORRUPT, "%s: the file is empty", path);
    }
    rv = read_stable_meta_pages(fd, path, pages, &page_size, err);
    if (rv != 0) {
        return rv;
    }
    txnids[0] = vxc_load_u64(pages[0] + META_TXNID_AT);
    txnids[1] = vxc_load_u64(pages[1] + META_TXNID_AT);
    newer = txnids[1] > txnids[0];
    if (txnids[newer] - txnids[!newer] > 1) { /* commits alternate between the two */
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: offset %" PRIu64
                             ": the meta pages have nonconsecutive transaction ids %" PRIu64
                             " and %" PRIu64,
                             path, (uint64_t)newer * page_size, txnids[0], txnids[1]);
    }
    if (fstat(fd, &info) != 0) { /* a live file may have grown meanwhile */
        return vxc_error_set(err, VXC_EIO, "%s: %s", path, strerror(errno));
    }
    *meta = (struct vxc_pages_meta){
        .file_size = (uint64_t)info.st_size,
        .page_size = page_size,
        .map_size = vxc_load_u64(pages[newer] + META_MAP_SIZE_AT),
        .last_page = vxc_load_u64(pages[newer] + META_LAST_AT),
        .txnid = txnids[newer],
    };
    read_tree(pages[newer] + META_TREES_AT, &meta->free);
    read_tree(pages[newer] + META_TREES_AT + TREE_SIZE, &meta->main);
    return 0;
}

bool vxc_pages_all_in_file(const struct vxc_pages_meta *meta)
{
    return meta->last_page < meta->file_size / meta->page_size;
}

/* ---- the walk ---- */

enum tree_kind { KIND_FREE, KIND_MAIN, KIND_NAMED };

struct tree_walk {
    enum tree_kind kind;
    struct vxc_pages_tree tree;
    struct vxc_slice name;
    uint64_t descriptor_page; /* the page that holds the tree's descriptor */
    bool uses_page_queue;     /* its rows are visited in file order */
    uint64_t entries;         /* counted so far */
};

struct file_walk {
    const char *path;
    const struct vxc_pages_meta *meta;
    const struct vxc_pages_visitor *visitor;
    struct vxc_page_queue_source file;
    uint64_t pages;      /* whole pages in the file */
    uint8_t *seen_bits;  /* one bit per page number up to last_page: seen */
    uint64_t seen_count; /* count of seen pages */
    struct tree_walk trees[2 + VXC_LMDB_DATABASES_MAX]; /* free, main, named */
    size_t tree_count;
    /* leaves to visit; the note of each holds its lower and upper key bound */
    struct vxc_page_queue leaves;
    /* overflow values to visit; the note of each holds its key and size (u32) */
    struct vxc_page_queue values;
    struct vxc_error *err;
};

/* The separators around a leaf: lower <= key < upper. Empty at the ends of the tree. */
struct key_bounds {
    struct vxc_slice lower, upper;
};

[[nodiscard]] static int out_of_memory(struct file_walk *w)
{
    return vxc_error_set(w->err, VXC_ENOMEM, "out of memory");
}

[[nodiscard]] static int page_corrupt(struct file_walk *w, uint64_t page, const char *what)
{
    return vxc_error_set(w->err, VXC_ECORRUPT, "%s: offset %" PRIu64 " (page %" PRIu64 "): %s",
                         w->path, page * w->meta->page_size, page, what);
}

/* Records `count` pages as seen; seeing one twice is corruption. `from` is the referring page. */
[[nodiscard]] static int record_pages_seen(struct file_walk *w, uint64_t first, uint64_t count,
                                           uint64_t from)
{
    if (first < META_PAGES || first > w->meta->last_page ||
        count > w->meta->last_page + 1 - first) {
        return page_corrupt(w, from, "reference to a page outside the file");
    }
    for (uint64_t page = first; page < first + count; page++) {
        uint8_t bit = (uint8_t)(1u << (page % 8));

        if ((w->seen_bits[page / 8] & bit) != 0) {
            return page_corrupt(w, page, "the page is referenced twice");
        }
        w->seen_bits[page / 8] |= bit;
    }
    w->seen_count += count;
    return 0;
}

static const uint8_t *page_at(const struct file_walk *w, uint64_t number)
{
    return w->file.map + number * w->meta->page_size;
}

static uint64_t page_number_of(const struct file_walk *w, const uint8_t *page)
{
    return (uint64_t)(page - w->file.map) / w->meta->page_size;
}

/* Prefetches pages that do not go through a page queue. During a copy they are dropped after use,
 * because a cached page would split one of the later large reads in two. */
static void prefetch_unqueued_pages(struct file_walk *w, uint64_t first, uint64_t count)
{
    const size_t size = (size_t)(count * w->meta->page_size);
    const enum vxc_cache_expected_use need =
        w->visitor->copy != NULL ? VXC_CACHE_USE_ONCE : VXC_CACHE_WILL_USE;

    if (count > 1 || !w->file.window.fits) { /* otherwise a page fault reads ahead */
        vxc_cache_window_prefetch(&w->file.window, page_at(w, first), size, need);
        vxc_cache_window_record_use(&w->file.window, page_at(w, first), size);
    }
}

/* Records a page of a tree as seen, without reading it. */
[[nodiscard]] static int record_tree_page_seen(struct file_walk *w, uint64_t number, uint64_t from)
{
    const int rv = record_pages_seen(w, number, 1, from);

    return rv == 0 && number >= w->pages ? page_corrupt(w, number, "the file ends before this page")
                                         : rv;
}

[[nodiscard]] static int read_and_check_page(struct file_walk *w, const struct tree_walk *t,
                                             uint64_t number, unsigned expected,
                                             const uint8_t **page)
{
    /* LMDB tolerates a branch with one child only in the free tree (ITS#8336). */
    const unsigned count_min = expected == PAGE_BRANCH && t->kind != KIND_FREE ? 2 : 1;
    const char *fault;

    if (expected == PAGE_BRANCH || !t->uses_page_queue) {
        prefetch_unqueued_pages(w, number, 1);
    }
    *page = page_at(w, number);
    if (vxc_load_u64(*page) != number) {
        return page_corrupt(w, number, "wrong page number in the page header");
    }
    if ((vxc_load_u16(*page + 10) & ~(unsigned)PAGE_DIRTY) != expected) {
        return page_corrupt(w, number, "wrong page type");
    }
    fault = check_nodes(*page, w->meta->page_size, expected == PAGE_LEAF, count_min);
    return fault == NULL ? 0 : page_corrupt(w, number, fault);
}

static bool is_tree_copied(const struct file_walk *w, const struct tree_walk *t)
{
    return w->visitor->copy != NULL && t->kind != KIND_FREE;
}

[[nodiscard]] static int read_and_check_branch(struct file_walk *w, const struct tree_walk *t,
                                               uint64_t number, const uint8_t **page)
{
    const int rv = read_and_check_page(w, t, number, PAGE_BRANCH, page);

    return rv != 0 || !is_tree_copied(w, t)
               ? rv
               : vxc_pages_copy_record_branch(w->visitor->copy, number, *page, w->err);
}

/* Keys of the free tree are transaction ids in the machine's byte order. */
static int compare_keys(const struct tree_walk *t, struct vxc_slice a, struct vxc_slice b)
{
    if (t->kind == KIND_FREE) {
        uint64_t x = vxc_load_u64(a.data);
        uint64_t y = vxc_load_u64(b.data);

        return (x > y) - (x < y);
    }
    return vxc_slice_compare(a, b);
}

/* ---- keys in page queue notes: copied, because their page may be evicted before the visit ---- */

enum { NOTE_HEADER_SIZE = 3 }; /* index of the tree u8, key size u16 */

static bool append_key_to_notes(struct file_walk *w, struct vxc_page_queue *queue,
                                const struct tree_walk *t, struct vxc_slice key)
{
    uint8_t head[NOTE_HEADER_SIZE] = {(uint8_t)(t - w->trees)};

    vxc_store_u16(head + 1, (uint16_t)key.size);
    return vxc_buffer_append(&queue->notes, head, sizeof head) == 0 &&
           vxc_buffer_append(&queue->notes, key.data, key.size) == 0;
}

static struct vxc_slice key_from_note(const uint8_t *note)
{
    return vxc_slice(note + NOTE_HEADER_SIZE, vxc_load_u16(note + 1));
}

/* ---- rows ---- */

[[nodiscard]] static int check_overflow_pages(struct file_walk *w, uint64_t first, uint32_t size,
                                              struct vxc_slice *value)
{
    const uint8_t *page = page_at(w, first);
    /* A value that shrinks in the transaction that wrote it keeps all its pages. */
    const uint64_t count = vxc_load_u32(page + 12);

    if (vxc_load_u64(page) != first ||
        (vxc_load_u16(page + 10) & ~(unsigned)PAGE_DIRTY) != PAGE_OVERFLOW ||
        count < vxc_pages_overflow_count(w->meta->page_size, size)) {
        return page_corrupt(w, first, "corrupt overflow page header");
    }
    if (count > w->pages - first) {
        return page_corrupt(w, first, "the file ends inside an overflow page run");
    }
    *value = vxc_slice(page + PAGE_HEADER_SIZE, size);
    return record_pages_seen(w, first, count, first);
}

[[nodiscard]] static int visit_free_record(struct file_walk *w, struct vxc_slice key,
                                           struct vxc_slice value, uint64_t number)
{
    struct vxc_pages_free_record list;
    uint64_t previous = UINT64_MAX;

    if (!vxc_pages_free_record_decode(value, &list) || vxc_load_u64(key.data) > w->meta->txnid) {
        return page_corrupt(w, number, "corrupt free page list");
    }
    for (uint64_t i = 0; i < list.count; i++) {
        uint64_t page = vxc_pages_free_record_page_at(&list, i);
        int rv;

        if (page >= previous) {
            return page_corrupt(w, number, "the free page list is out of order");
        }
        previous = page;
        rv = record_pages_seen(w, page, 1, number);
        if (rv != 0) {
            return rv;
        }
    }
    return 0;
}

/* Visits a record of the main tree: a database's name and tree descriptor. */
[[nodiscard]] static int visit_database(struct file_walk *w, const uint8_t *node,
                                        struct vxc_slice key, struct vxc_slice value,
                                        uint64_t number)
{
    struct vxc_pages_tree tree;

    if (vxc_load_u16(node + 4) != NODE_TREE || value.size != TREE_SIZE) {
        return page_corrupt(w, number, "corrupt database record");
    }
    read_tree(value.data, &tree);
    if (tree.flags != 0) {
        return page_corrupt(w, number, "unknown database flags");
    }
    if (w->tree_count == sizeof w->trees / sizeof w->trees[0]) {
        return page_corrupt(w, number, "too many databases");
    }
    w->trees[w->tree_count++] = (struct tree_walk){
        .kind = KIND_NAMED,
        .tree = tree,
        .name = key,
        .descriptor_page = number,
        .uses_page_queue =
            w->visitor->needs_order == NULL || !w->visitor->needs_order(w->visitor->data, key),
    };
    return 0;
}

[[nodiscard]] static int visit_row(struct file_walk *w, const struct tree_walk *t,
                                   struct vxc_slice key, struct vxc_slice value, uint64_t number)
{
    if (t->kind == KIND_FREE) {
        return visit_free_record(w, key, value, number);
    }
    if (w->visitor->on_row(w->visitor->data, t->name, key, value, w->err) != 0) {
        return vxc_error_prefix(w->err, "%s: offset %" PRIu64 " (page %" PRIu64 ")", w->path,
                                number * w->meta->page_size, number);
    }
    return 0;
}

[[nodiscard]] static int visit_overflow(struct file_walk *w, const struct tree_walk *t,
                                        struct vxc_slice key, uint64_t first, uint32_t size)
{
    struct vxc_slice value = {0};
    int rv = check_overflow_pages(w, first, size, &value);

    if (rv == 0 && is_tree_copied(w, t)) {
        rv = vxc_pages_copy_record_overflow(w->visitor->copy, first, page_at(w, first), size,
                                            w->err);
    }
    return rv != 0 ? rv : visit_row(w, t, key, value, first);
}

static int on_overflow(void *data, uint64_t first, const uint8_t *note)
{
    struct file_walk *w = data;
    const struct vxc_slice key = key_from_note(note);

    return visit_overflow(w, &w->trees[note[0]], key, first, vxc_load_u32(key.data + key.size));
}

/* Visits a row of leaf `number` whose value is in overflow pages, or queues it to be visited in
 * file order. */
[[nodiscard]] static int visit_or_queue_overflow(struct file_walk *w, const struct tree_walk *t,
                                                 const uint8_t *node, uint64_t number)
{
    const struct vxc_slice key = node_key(node);
    const uint32_t size = vxc_load_u32(node);
    const uint64_t first = vxc_load_u64(key.data + key.size);
    const uint64_t count = vxc_pages_overflow_count(w->meta->page_size, size);
    const size_t note_at = w->values.notes.size;

    if (first < META_PAGES || first > w->meta->last_page) {
        return page_corrupt(w, number, "reference to a page outside the file");
    }
    if (first + count > w->pages) {
        return page_corrupt(w, first, "the file ends inside an overflow page run");
    }
    if (!t->uses_page_queue) {
        prefetch_unqueued_pages(w, first, count);
    }
    if (!t->uses_page_queue || vxc_page_queue_take_if_just_read(&w->leaves, first, count)) {
        return visit_overflow(w, t, key, first, size);
    }
    if (!append_key_to_notes(w, &w->values, t, key) ||
        vxc_buffer_append(&w->values.notes, node, sizeof size) != 0 ||
        vxc_page_queue_add(&w->values, first, count, note_at) != 0) {
        return out_of_memory(w);
    }
    return vxc_page_queue_is_full(&w->values)
               ? vxc_page_queue_visit_sorted(&w->values, w, on_overflow)
               : 0;
}

[[nodiscard]] static int visit_leaf_node(struct file_walk *w, const struct tree_walk *t,
                                         const uint8_t *node, uint64_t number)
{
    const struct vxc_slice key = node_key(node);
    const struct vxc_slice inline_value =
        vxc_slice(key.data + key.size, (size_t)node_inline_value_size(node));

    if (t->kind == KIND_MAIN) {
        return visit_database(w, node, key, inline_value, number);
    }
    switch (vxc_load_u16(node + 4)) {
    case 0:
        return visit_row(w, t, key, inline_value, number);
    case NODE_BIG:
        return visit_or_queue_overflow(w, t, node, number);
    default:
        return page_corrupt(w, number, "unknown B-tree node flags");
    }
}

/* ---- leaves ---- */

/* Adjacent leaves share a bound, so this also verifies the key order across leaves. */
[[nodiscard]] static int visit_leaf(struct file_walk *w, struct tree_walk *t, uint64_t number,
                                    struct key_bounds bounds)
{
    struct vxc_slice previous = {0};
    const uint8_t *page = NULL;
    int rv = read_and_check_page(w, t, number, PAGE_LEAF, &page);

    if (rv == 0 && is_tree_copied(w, t)) {
        rv = vxc_pages_copy_record_leaf(w->visitor->copy, number, page, bounds.lower, w->err);
    }
    for (unsigned i = 0; rv == 0 && i < node_count(page); i++) {
        const uint8_t *node = node_at(page, i);
        const struct vxc_slice key = node_key(node);

        if (t->kind == KIND_FREE && key.size != 8) {
            return page_corrupt(w, number, "corrupt free page list");
        }
        if (i == 0 && bounds.lower.size != 0 && compare_keys(t, key, bounds.lower) < 0) {
            return page_corrupt(w, number, "a row sorts before its B-tree separator");
        }
        if (i > 0 && compare_keys(t, previous, key) >= 0) {
            return page_corrupt(w, number, "keys are out of order");
        }
        previous = key;
        t->entries++;
        rv = visit_leaf_node(w, t, node, number);
    }
    if (rv == 0 && bounds.upper.size != 0 && compare_keys(t, previous, bounds.upper) >= 0) {
        return page_corrupt(w, number, "a row sorts after the next B-tree separator");
    }
    return rv;
}

static int on_leaf(void *data, uint64_t number, const uint8_t *note)
{
    struct file_walk *w = data;
    const struct vxc_slice lower = key_from_note(note);

    return visit_leaf(w, &w->trees[note[0]], number,
                      (struct key_bounds){lower, key_from_note(lower.data + lower.size)});
}

/* Visits a leaf, or queues it. Its lower bound is usually already in the notes, as the previous
 * leaf's upper bound. */
[[nodiscard]] static int visit_or_queue_leaf(struct file_walk *w, struct tree_walk *t,
                                             uint64_t number, struct key_bounds bounds)
{
    struct vxc_page_queue *leaves = &w->leaves;
    size_t note_at = leaves->notes.size;

    if (!t->uses_page_queue) {
        return visit_leaf(w, t, number, bounds);
    }
    if (note_at != 0 && bounds.lower.size != 0) {
        note_at -= NOTE_HEADER_SIZE + bounds.lower.size;
    } else if (!append_key_to_notes(w, leaves, t, bounds.lower)) {
        return out_of_memory(w);
    }
    if (!append_key_to_notes(w, leaves, t, bounds.upper) ||
        vxc_page_queue_add(leaves, number, 1, note_at) != 0) {
        return out_of_memory(w);
    }
    return vxc_page_queue_is_full(leaves) ? vxc_page_queue_visit_sorted(leaves, w, on_leaf) : 0;
}

/* ---- trees ---- */

/* Depth-first walk with an explicit stack of branch pages. All leaves are at the tree's depth. */
[[nodiscard]] static int walk_tree_depth_first(struct file_walk *w, struct tree_walk *t)
{
    struct level {
        const uint8_t *page;
        unsigned child;
    } stack[DEPTH_MAX];
    unsigned levels = 0;
    struct key_bounds bounds = {0};
    uint64_t number = t->tree.root;
    int rv = record_tree_page_seen(w, number, t->descriptor_page);

    while (rv == 0) {
        if (levels + 1 < t->tree.depth) {
            stack[levels].child = 0;
            rv = read_and_check_branch(w, t, number, &stack[levels++].page);
        } else {
            while (levels > 0 && ++stack[levels - 1].child >= node_count(stack[levels - 1].page)) {
                levels--;
            }
            bounds = (struct key_bounds){.lower = bounds.upper};
            if (levels == 0) {
                return visit_or_queue_leaf(w, t, number, bounds);
            }
            bounds.upper = node_key(node_at(stack[levels - 1].page, stack[levels - 1].child));
            if (bounds.upper.size == 0 || (t->kind == KIND_FREE && bounds.upper.size != 8)) {
                return page_corrupt(w, page_number_of(w, stack[levels - 1].page),
                                    "invalid B-tree separator");
            }
            rv = visit_or_queue_leaf(w, t, number, bounds);
        }
        if (rv == 0) {
            const struct level *parent = &stack[levels - 1];

            number = node_child(node_at(parent->page, parent->child));
            rv = record_tree_page_seen(w, number, page_number_of(w, parent->page));
        }
    }
    return rv;
}

[[nodiscard]] static int walk_tree(struct file_walk *w, struct tree_walk *t)
{
    const struct vxc_pages_tree *tree = &t->tree;

    if ((tree->root == VXC_PAGES_NONE) != (tree->entries == 0) ||
        (tree->root == VXC_PAGES_NONE) != (tree->depth == 0) || tree->depth > DEPTH_MAX) {
        return page_corrupt(w, t->descriptor_page, "corrupt B-tree descriptor");
    }
    return tree->root == VXC_PAGES_NONE ? 0 : walk_tree_depth_first(w, t);
}

[[nodiscard]] static int walk_all_trees(struct file_walk *w)
{
    const uint64_t meta_page = w->meta->txnid & 1;
    int rv;

    w->trees[0] =
        (struct tree_walk){.kind = KIND_FREE, .tree = w->meta->free, .descriptor_page = meta_page};
    w->trees[1] =
        (struct tree_walk){.kind = KIND_MAIN, .tree = w->meta->main, .descriptor_page = meta_page};
    w->tree_count = 2;
    rv = walk_tree(w, &w->trees[0]);
    /* a large read may include free pages, so add them to the budget for gaps */
    w->file.credit_bytes += w->seen_count * w->meta->page_size;
    for (size_t i = 1; rv == 0 && i < w->tree_count; i++) {
        rv = walk_tree(w, &w->trees[i]);
    }
    rv = rv != 0 ? rv : vxc_page_queue_visit_sorted(&w->leaves, w, on_leaf);
    rv = rv != 0 ? rv : vxc_page_queue_visit_sorted(&w->values, w, on_overflow);
    for (const struct tree_walk *t = w->trees; rv == 0 && t < w->trees + w->tree_count; t++) {
        if (t->entries != t->tree.entries) {
            rv = page_corrupt(w, t->descriptor_page,
                              "the row count of a B-tree does not match its descriptor");
        }
    }
    if (rv == 0 && w->seen_count + META_PAGES != w->meta->last_page + 1) {
        rv = page_corrupt(w, meta_page, "some pages are neither in use nor free");
    }
    return rv;
}

/* Sets the budget for reading unneeded pages between queued ones. If the file fits in memory,
 * nothing is read twice, so they cost nothing. Otherwise the budget limits the total reads to 1.35
 * times the file size. */
static void init_page_queues(struct file_walk *w, struct vxc_mapped_file file)
{
    const struct vxc_page_cache cache = vxc_page_cache_measure();

    w->file = (struct vxc_page_queue_source){
        .map = file.map, .page_size = w->meta->page_size, .memory_bytes = cache.available_bytes};
    vxc_cache_window_open(&w->file.window, file, cache);
    w->file.credit_bytes = w->file.window.fits ? file.size : file.size / 10;
    w->leaves.file = w->values.file = &w->file;
}

[[nodiscard]] static int walk_mapped_file(struct file_walk *w)
{
    struct vxc_pages_copy *copy = w->visitor->copy;
    int rv;

    if (copy != NULL) {
        vxc_pages_copy_begin_walk(copy);
    }
    w->seen_bits = vxc_calloc((size_t)(w->meta->last_page / 8 + 1), 1);
    rv = w->seen_bits == NULL ? out_of_memory(w) : walk_all_trees(w);
    if (rv == 0 && copy != NULL) {
        vxc_pages_copy_end_walk(copy);
    }
    vxc_page_queue_deinit(&w->leaves);
    vxc_page_queue_deinit(&w->values);
    vxc_cache_window_close(&w->file.window);
    vxc_free(w->seen_bits);
    return rv;
}

int vxc_pages_walk(struct vxc_mapped_file file, const char *path, const struct vxc_pages_meta *meta,
                   const struct vxc_pages_visitor *visitor, struct vxc_error *err)
{
    const size_t size = (size_t)meta->file_size;
    struct file_walk w = {.path = path, .meta = meta, .visitor = visitor, .err = err};
    void *map;
    int rv = check_file_size(path, meta, err);

    if (rv != 0) {
        return rv;
    }
    w.pages = meta->file_size / meta->page_size;
    if (file.map != NULL && file.size >= meta->file_size) {
        init_page_queues(&w, (struct vxc_mapped_file){file.fd, file.map, meta->file_size});
        return walk_mapped_file(&w);
    }
    errno = ENOMEM; /* if the file is larger than the address space */
    map =
        size == meta->file_size ? mmap(NULL, size, PROT_READ, MAP_SHARED, file.fd, 0) : MAP_FAILED;
    if (map == MAP_FAILED) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: mmap: %s", path,
                             strerror(errno));
    }
    init_page_queues(&w, (struct vxc_mapped_file){file.fd, map, size});
    if (!w.file.window.fits) {
        (void)madvise(map, size, MADV_RANDOM); /* advice only */
    }
    rv = walk_mapped_file(&w);
    (void)munmap(map, size);
    return rv;
}
