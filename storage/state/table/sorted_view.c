/* The modified rows of one database and batch, in key order.
 *
 * A write only appends its row to a list. A scan moves the listed rows into a skip list, so that
 * frequent scans stay cheap. If no scan comes for VXC_VIEW_RUN_ROWS rows, they are sorted into a
 * run, which costs less. Neither a write nor a scan therefore sorts more than that many rows;
 * sorting a whole batch could block the event loop for an election timeout. */
#include "storage/state/table/internal.h"

#include "base/memory.h"
#include "storage/state/table/key_sort.h"

enum {
    CHUNK_SIZE = 64 * 1024,  /* bytes of nodes per allocation */
    CHUNK_SIZE_FIRST = 1024, /* the first chunk is small, for batches with few rows */
    BULK_MIN = 32,           /* from this many pending rows, sorting them first is faster */
    PREFETCH_DISTANCE = 16,  /* prefetch distance, in rows */
    HEIGHT_BITS = 2          /* each level has a quarter of the nodes of the one below */
};

struct vxc_table_sorted_view_node {
    struct vxc_row *row;
    uint64_t word; /* eight bytes of the key, big-endian: decides most comparisons */
    struct vxc_table_sorted_view_node *next[];
};

struct vxc_table_sorted_view_chunk {
    struct vxc_table_sorted_view_chunk *next;
    size_t used;
    size_t size;
    max_align_t data[];
};

void vxc_rows_sort(struct vxc_row **rows, size_t count)
{
    struct vxc_key_sort_item *items = vxc_malloc((count + 1) * sizeof *items);

    vxc_exit_unless_allocated(items != NULL, "modified rows");
    for (size_t i = 0; i < count; i++) {
        if (i + PREFETCH_DISTANCE < count) {
            __builtin_prefetch(rows[i + PREFETCH_DISTANCE]);
        }
        items[i] = (struct vxc_key_sort_item){.key = rows[i]->data, .size = rows[i]->key_size};
    }
    vxc_key_sort(items, count);
    for (size_t i = 0; i < count; i++) {
        rows[i] = (struct vxc_row *)((uintptr_t)items[i].key - offsetof(struct vxc_row, data));
    }
    vxc_free(items);
}

/* ---- the skip list ---- */

static void *allocate(struct vxc_table_sorted_view *view, size_t size)
{
    struct vxc_table_sorted_view_chunk *chunk = view->chunks;
    void *at;

    size = (size + 7) & ~(size_t)7;
    if (chunk == NULL || chunk->size - chunk->used < size) {
        size_t chunk_size = chunk == NULL ? CHUNK_SIZE_FIRST : CHUNK_SIZE;

        chunk = vxc_malloc(sizeof *chunk + chunk_size);
        vxc_exit_unless_allocated(chunk != NULL, "modified rows");
        chunk->next = view->chunks;
        chunk->used = 0;
        chunk->size = chunk_size;
        view->chunks = chunk;
    }
    at = (uint8_t *)chunk->data + chunk->used;
    chunk->used += size;
    return at;
}

static uint64_t word_of(struct vxc_slice key)
{
    const size_t offset = 1; /* all keys start with the same database */
    uint64_t word = 0;
    size_t left = key.size > offset ? key.size - offset : 0;

    if (left >= 8) {
        return vxc_load_be64(key.data + offset);
    }
    for (size_t i = 0; i < left; i++) {
        word |= (uint64_t)key.data[offset + i] << (56 - 8 * i);
    }
    return word;
}

static bool node_before(const struct vxc_table_sorted_view_node *node, struct vxc_slice key,
                        uint64_t word)
{
    if (node->word != word) {
        return node->word < word;
    }
    return vxc_slice_compare(vxc_row_key_of(node->row), key) < 0;
}

static unsigned random_height(struct vxc_table_sorted_view *view)
{
    unsigned height = 1;
    uint64_t x;

    view->random += 0x9e3779b97f4a7c15u;
    x = (view->random ^ view->random >> 30) * 0xbf58476d1ce4e5b9u;
    x = (x ^ x >> 27) * 0x94d049bb133111ebu;
    while (height < VXC_VIEW_HEIGHT_MAX && (x & ((1u << HEIGHT_BITS) - 1)) == 0) {
        x >>= HEIGHT_BITS;
        height++;
    }
    return height;
}

/* Finds, for each level, the link that follows the last node before `key`. */
static void find_links(struct vxc_table_sorted_view *view, struct vxc_slice key, uint64_t word,
                       struct vxc_table_sorted_view_node **links[VXC_VIEW_HEIGHT_MAX])
{
    struct vxc_table_sorted_view_node **nexts = view->heads;

    for (unsigned level = VXC_VIEW_HEIGHT_MAX; level-- > 0;) {
        if (level < view->height) {
            while (nexts[level] != NULL && node_before(nexts[level], key, word)) {
                nexts = nexts[level]->next;
            }
        }
        links[level] = &nexts[level];
    }
}

/* Inserts a node for `row` at `links`, and advances them past it for the next row in order. */
static void link_node(struct vxc_table_sorted_view *view, struct vxc_row *row,
                      struct vxc_table_sorted_view_node **links[VXC_VIEW_HEIGHT_MAX])
{
    unsigned height = random_height(view);
    struct vxc_table_sorted_view_node *node =
        allocate(view, sizeof *node + height * sizeof(struct vxc_table_sorted_view_node *));

    node->row = row;
    node->word = word_of(vxc_row_key_of(row));
    for (unsigned level = 0; level < height; level++) {
        node->next[level] = *links[level];
        *links[level] = node;
        links[level] = &node->next[level];
    }
    if (height > view->height) {
        view->height = height;
    }
}

static void insert_row(struct vxc_table_sorted_view *view, struct vxc_row *row)
{
    struct vxc_table_sorted_view_node **links[VXC_VIEW_HEIGHT_MAX];
    struct vxc_slice key = vxc_row_key_of(row);

    find_links(view, key, word_of(key), links);
    link_node(view, row, links);
}

/* Sorts the rows and inserts them. An empty skip list needs no searches. */
static void insert_many(struct vxc_table_sorted_view *view, struct vxc_row **rows, size_t count)
{
    struct vxc_table_sorted_view_node **links[VXC_VIEW_HEIGHT_MAX];
    bool empty = view->height == 0;

    vxc_rows_sort(rows, count);
    for (unsigned level = 0; level < VXC_VIEW_HEIGHT_MAX; level++) {
        links[level] = &view->heads[level];
    }
    for (size_t i = 0; i < count; i++) {
        if (i + PREFETCH_DISTANCE < count) {
            __builtin_prefetch(rows[i + PREFETCH_DISTANCE]);
        }
        if (empty) {
            link_node(view, rows[i], links);
        } else {
            insert_row(view, rows[i]);
        }
    }
}

static void insert_pending_rows(struct vxc_table_sorted_view *view)
{
    const size_t pending = view->count - view->run_rows;

    if (pending >= BULK_MIN) {
        insert_many(view, view->rows + view->run_rows, pending);
    } else {
        for (size_t i = view->run_rows; i < view->count; i++) {
            insert_row(view, view->rows[i]);
        }
    }
    view->count = view->run_rows;
}

/* ---- the view ---- */

size_t vxc_table_sorted_view_add(struct vxc_table_sorted_view *view, struct vxc_row *row)
{
    vxc_rows_append(&view->rows, &view->count, &view->capacity, row);
    if (view->count - view->run_rows < VXC_VIEW_RUN_ROWS) {
        return 0;
    }
    vxc_rows_sort(view->rows + view->run_rows, VXC_VIEW_RUN_ROWS);
    view->run_rows = view->count;
    return VXC_VIEW_RUN_ROWS;
}

void vxc_table_sorted_view_clear(struct vxc_table_sorted_view *view)
{
    while (view->chunks != NULL) {
        struct vxc_table_sorted_view_chunk *next = view->chunks->next;

        vxc_free(view->chunks);
        view->chunks = next;
    }
    vxc_free(view->rows);
    *view = (struct vxc_table_sorted_view){0};
}

/* ---- cursors ---- */

static bool row_before(const struct vxc_row *a, const struct vxc_row *b)
{
    return vxc_slice_compare(vxc_row_key_of(a), vxc_row_key_of(b)) < 0;
}

/* Restores the order of the heap after the position at `at` has changed. */
static void sift_down(struct vxc_table_sorted_view_cursor *cursor, size_t at)
{
    struct vxc_row *const *rows = cursor->view->rows;
    size_t *heap = cursor->heap;

    for (size_t child; (child = 2 * at + 1) < cursor->heap_count; at = child) {
        const size_t position = heap[at];

        if (child + 1 < cursor->heap_count &&
            row_before(rows[heap[child + 1]], rows[heap[child]])) {
            child++;
        }
        if (!row_before(rows[heap[child]], rows[position])) {
            break;
        }
        heap[at] = heap[child];
        heap[child] = position;
    }
}

/* Adds to the heap the first row >= `from` of the run that starts at `low`, if it has one. */
static void seek_in_run(struct vxc_table_sorted_view_cursor *cursor, size_t low,
                        struct vxc_slice from)
{
    struct vxc_row *const *rows = cursor->view->rows;
    const size_t end = low + VXC_VIEW_RUN_ROWS;

    for (size_t high = end; low < high;) {
        const size_t middle = low + (high - low) / 2;

        if (vxc_slice_compare(vxc_row_key_of(rows[middle]), from) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    if (low < end) {
        cursor->heap[cursor->heap_count++] = low;
    }
}

static void select_smallest_row(struct vxc_table_sorted_view_cursor *cursor)
{
    struct vxc_row *linked = cursor->node == NULL ? NULL : cursor->node->row;
    struct vxc_row *listed = cursor->heap_count == 0 ? NULL : cursor->view->rows[cursor->heap[0]];

    cursor->row =
        listed == NULL || (linked != NULL && row_before(linked, listed)) ? linked : listed;
}

size_t vxc_table_sorted_view_seek(struct vxc_table_sorted_view *view, struct vxc_slice from,
                                  struct vxc_table_sorted_view_cursor *cursor)
{
    const size_t runs = view->run_rows / VXC_VIEW_RUN_ROWS;
    struct vxc_table_sorted_view_node **links[VXC_VIEW_HEIGHT_MAX];

    insert_pending_rows(view);
    find_links(view, from, word_of(from), links);
    if (runs > cursor->heap_capacity) {
        cursor->heap = vxc_realloc(cursor->heap, runs * sizeof *cursor->heap);
        vxc_exit_unless_allocated(cursor->heap != NULL, "a scan");
        cursor->heap_capacity = runs;
    }
    cursor->view = view;
    cursor->node = *links[0];
    cursor->heap_count = 0;
    for (size_t run = 0; run < runs; run++) {
        seek_in_run(cursor, run * VXC_VIEW_RUN_ROWS, from);
    }
    for (size_t at = cursor->heap_count / 2; at-- > 0;) {
        sift_down(cursor, at);
    }
    select_smallest_row(cursor);
    return runs;
}

void vxc_table_sorted_view_step(struct vxc_table_sorted_view_cursor *cursor)
{
    if (cursor->node != NULL && cursor->node->row == cursor->row) {
        cursor->node = cursor->node->next[0];
    } else {
        if (++cursor->heap[0] % VXC_VIEW_RUN_ROWS == 0) {
            cursor->heap[0] = cursor->heap[--cursor->heap_count];
        }
        sift_down(cursor, 0);
    }
    select_smallest_row(cursor);
}

void vxc_table_sorted_view_cursor_deinit(struct vxc_table_sorted_view_cursor *cursor)
{
    vxc_free(cursor->heap);
}
