/* Inside the table: what its parts share. row.c owns rows, index.c their hash index,
 * batch.c the rows of one freeze, view.c their order, scan.c the merge, table.c
 * the rest. Nobody else includes this. Rows, the index and views use packed keys.
 *
 * States of a resident row, told by its epoch, which is the number of the batch that holds its last
 * change (0 = clean):
 *
 *     clean ──put/del──▶ dirty ──freeze──▶ frozen ──thaw──▶ thawing ──settle──▶ clean, or gone
 *       ▲  (epoch 0)      (the dirty          (pinned: the     (in the store; settled a few
 *       └──load──┐         batch's)            storage thread   at a time)
 *              store                           reads it)
 *
 * Freeze and thaw move whole batches and touch no row, so neither stalls the loop. A write to a
 * frozen row leaves it to the storage thread (detached) and puts a new row in its place in the
 * hash.
 */
#ifndef VXC_STORAGE_STATE_TABLE_INTERNAL_H
#define VXC_STORAGE_STATE_TABLE_INTERNAL_H

#include "base/check.h"
#include "storage/state/table/packed_key.h"
#include "storage/state/table/table.h"

/* ---- rows (row.c) ---- */

enum {
    VXC_ROW_REFERENCED = 1, /* read since the clock's hand came by */
    VXC_ROW_DETACHED = 2,   /* no longer in the hash; freed when its batch is settled */
};

enum { VXC_CACHE_LINE_SIZE = 64 }; /* bytes */

/* One allocation: this head, the key, room for the value. A value that outgrows its room while the
 * row is dirty moves outside, so that a dirty row keeps its address: batches and views point to it.
 */
struct vxc_row {
    uint32_t epoch;
    uint32_t value_size;
    uint16_t key_size : 14;
    uint16_t deleted : 1; /* a tombstone */
    uint16_t outside : 1; /* the room holds the address of a struct vxc_row_outside */
    uint8_t size_class;   /* of the allocation */
    uint8_t marks;        /* loop thread only, so it shares no byte with the other fields */
    uint8_t data[];       /* key, then the room */
};

struct vxc_row_outside {
    size_t capacity;
    uint8_t data[];
};

static inline struct vxc_slice vxc_row_key_of(const struct vxc_row *row)
{
    return vxc_slice(row->data, row->key_size);
}

uint8_t *vxc_row_room(struct vxc_row *row);
static inline struct vxc_slice vxc_row_value_of(struct vxc_row *row)
{
    return vxc_slice(vxc_row_room(row), row->value_size);
}

/* Requests the head, the key and the start of the value from memory, without waiting. */
static inline void vxc_row_prefetch(const struct vxc_row *row)
{
    __builtin_prefetch(row);
    __builtin_prefetch((const uint8_t *)row + VXC_CACHE_LINE_SIZE);
    __builtin_prefetch((const uint8_t *)row + 2 * VXC_CACHE_LINE_SIZE - 1);
}

/* Ends the process when memory is out: put cannot fail. The value is not filled in. */
struct vxc_row *vxc_row_create(struct vxc_slice key, size_t value_size);
void vxc_row_free(struct vxc_row *row);
bool vxc_row_fits(const struct vxc_row *row, size_t value_size);
/* True when a value of this size had better go into a smaller row. */
bool vxc_row_wastes(const struct vxc_row *row, size_t value_size);
/* Makes room for value_size bytes without moving the row; the value is lost when it grows. */
void vxc_row_grow(struct vxc_row *row, size_t value_size, struct vxc_row_outside **old);
/* Bytes of memory, with the overhead of allocator and hash. */
uint64_t vxc_row_bytes(struct vxc_row *row);

/* ---- the index (index.c) ---- */

enum { VXC_INDEX_SHARDS = 4096 }; /* with 100 million rows, resizing one takes about 1 ms */

enum { VXC_INDEX_SLOTS = 7 }; /* rows per bucket */

struct vxc_index_bucket {
    uint8_t tags[VXC_INDEX_SLOTS]; /* 0 = the slot is free */
    uint8_t passed; /* rows that found it full and are in a later one; stays at UINT8_MAX */
    struct vxc_row *rows[VXC_INDEX_SLOTS];
};

struct vxc_index_shard {
    struct vxc_index_bucket *buckets;
    uint32_t bucket_count;
    uint32_t row_count;
};

struct vxc_index {
    uint64_t seed; /* so that nobody can choose keys that collide */
    size_t row_count;
    struct {
        uint32_t shard, bucket;
    } hand; /* where the next sweep continues */
    struct vxc_index_shard shards[VXC_INDEX_SHARDS];
};

void vxc_index_init(struct vxc_index *index);
void vxc_index_deinit(struct vxc_index *index); /* frees all rows in it */
/* The hash is that of the unpacked key: reading a key that has just been packed byte by byte would
 * stall the processor until those stores have completed. */
uint64_t vxc_index_hash(const struct vxc_index *index, enum vxc_database db, struct vxc_slice key);
uint64_t vxc_index_hash_packed(const struct vxc_index *index, struct vxc_slice packed);
struct vxc_row *vxc_index_find(const struct vxc_index *index, struct vxc_slice key, uint64_t hash);
/* Request what a lookup will read, without waiting. Each reads what the previous one requests. */
void vxc_index_prefetch_shard(const struct vxc_index *index, uint64_t hash);
void vxc_index_prefetch_bucket(const struct vxc_index *index, uint64_t hash);
void vxc_index_prefetch_row(const struct vxc_index *index, uint64_t hash);
void vxc_index_insert(struct vxc_index *index, struct vxc_row *row, uint64_t hash);
/* Buckets for so many rows at once, which is cheap while there are no rows to move. */
void vxc_index_reserve(struct vxc_index *index, size_t rows);
void vxc_index_remove(struct vxc_index *index, const struct vxc_row *row);
/* Puts `row` into the place of `old`, which has the same key. */
void vxc_index_replace(struct vxc_index *index, const struct vxc_row *old, struct vxc_row *row,
                       uint64_t hash);
/* Visits the next bucket, in a cycle over all, and frees the rows for which `evicts` is true.
 * Returns the number of rows visited. */
unsigned vxc_index_sweep(struct vxc_index *index, bool (*evicts)(void *data, struct vxc_row *row),
                         void *data);

/* ---- views (view.c) ---- */

enum {
    VXC_VIEW_HEIGHT_MAX = 12,
    VXC_VIEW_RUN_ROWS = 32768, /* sorting so many takes about 3 ms */
};

struct vxc_view_node;  /* of the skip list */
struct vxc_view_chunk; /* memory of nodes */

/* All zero when empty. A row is either in `rows` or in the skip list. */
struct vxc_view {
    struct vxc_row **rows; /* sorted runs, then the rows that are still unsorted */
    size_t count;
    size_t capacity;
    size_t run_rows;
    struct vxc_view_node *tower[VXC_VIEW_HEIGHT_MAX]; /* the first node of each level */
    unsigned height;
    uint64_t random; /* state of the heights of nodes */
    struct vxc_view_chunk *chunks;
};

/* All zero before its first use. It may miss rows that are added after the seek. */
struct vxc_view_cursor {
    struct vxc_row *row; /* NULL = the end */
    const struct vxc_view *view;
    const struct vxc_view_node *node;
    size_t *heap; /* for each run that has rows left, the position of the next */
    size_t heap_count;
    size_t heap_capacity;
};

void vxc_rows_sort(struct vxc_row **rows, size_t count);

/* Returns the number of rows that it had to sort. */
size_t vxc_view_add(struct vxc_view *view, struct vxc_row *row);
/* Frees everything but the rows. */
void vxc_view_clear(struct vxc_view *view);
/* Moves the cursor to the first row ≥ from. Returns the number of runs that it searched. */
size_t vxc_view_seek(struct vxc_view *view, struct vxc_slice from, struct vxc_view_cursor *cursor);
void vxc_view_step(struct vxc_view_cursor *cursor);
void vxc_view_cursor_deinit(struct vxc_view_cursor *cursor);

/* ---- batches (batch.c) ---- */

/* The rows changed between two freezes. */
struct vxc_batch {
    struct vxc_batch *next; /* in the queue of those to be settled */
    uint32_t epoch;
    struct vxc_row **rows;   /* in the order of their first change */
    struct vxc_row **sorted; /* the same by key; set by the storage thread for its commit */
    size_t count;
    size_t capacity;
    uint64_t bytes; /* memory of its rows */
    struct vxc_view views[VXC_DB_COUNT];
    struct vxc_store_meta meta; /* once frozen; its configuration is in the buffer */
    struct vxc_buffer configuration;
};

/* The number of freezes from this batch to the one with `epoch`. Epochs form a cycle that omits 0,
 * the epoch of clean rows. Only the few batches that are not yet settled have rows with their
 * epoch, so a number is free long before it is used again. */
static inline uint32_t vxc_batch_distance(const struct vxc_batch *batch, uint32_t epoch)
{
    return epoch - batch->epoch - (epoch < batch->epoch ? 1 : 0);
}

void vxc_rows_append(struct vxc_row ***rows, size_t *count, size_t *capacity, struct vxc_row *row);

struct vxc_batch *vxc_batch_create(uint32_t epoch);
/* Frees list and views, not the rows. NULL is fine. */
void vxc_batch_free(struct vxc_batch *batch);
/* Frees the views and the sorted list only: the rows are still to be settled. */
void vxc_batch_drop_views(struct vxc_batch *batch);
/* Adds a row, once per row and batch. Returns the number of rows that it had to sort. */
size_t vxc_batch_add(struct vxc_batch *batch, struct vxc_row *row);

/* ---- the table ---- */

enum {
    VXC_TABLE_EXPECTED = VXC_TABLE_EXPECT_AHEAD / 2,
    VXC_TABLE_GAPS = 16,     /* ranges without live rows remembered per database */
    VXC_TABLE_GAP_ROWS = 16, /* dead rows that a scan must have met to remember a range */
};

/* No row in [low, high) is live. Found by scans, cut short by puts. */
struct vxc_table_gap {
    struct vxc_row_key low;
    struct vxc_row_key high;
};

struct vxc_table_gaps {
    struct vxc_table_gap *gaps; /* VXC_TABLE_GAPS of them; NULL until the first */
    unsigned count;
    unsigned replace_next;
};

struct vxc_table {
    struct vxc_store *store; /* borrowed */
    uint64_t clean_bytes_max;
    struct vxc_index index;
    /* Hashes of expected keys whose row has not been requested yet. The counters wrap around. */
    uint64_t expected[VXC_TABLE_EXPECTED];
    unsigned expected_begin, expected_end;
    bool expects_more;       /* the last call was vxc_table_expect, not a get */
    struct vxc_batch *dirty; /* never NULL */
    /* Oldest first, with consecutive epochs. The first is in the running commit. */
    struct vxc_batch *frozen[VXC_TABLE_FROZEN_MAX];
    unsigned frozen_count;
    struct vxc_batch *thawing; /* queue: in the store, rows still to be settled; oldest first */
    size_t thawing_next;       /* first unsettled row of the oldest */
    uint64_t thawing_rows;     /* unsettled ones that have not been changed again */
    uint64_t thawing_bytes;
    size_t cached_in_turn; /* bytes of rows that were loaded or settled */
    struct vxc_table_gaps gaps[VXC_DB_COUNT];
    struct vxc_table_scan *idle_scans;
    size_t open_scans;
    struct vxc_error error;
    uint64_t clean_rows;
    uint64_t clean_bytes;
    uint64_t hits_total;
    uint64_t misses_total;
    uint64_t work; /* see vxc_table_work() */
    struct vxc_stall_meter meter;
    uint64_t stalls_total;
    uint64_t stalled_us_total;
};

/* Called before and `after` a read of the store. */
static inline void vxc_table_lap(struct vxc_table *table, bool after)
{
    const uint64_t us = table->meter.lap_us != NULL ? table->meter.lap_us(&table->meter, after) : 0;

    table->stalls_total += us != 0;
    table->stalled_us_total += us;
    table->work += us * VXC_WORK_PER_STALLED_US;
}

/* Latches the first failure of the store. */
void vxc_table_latch(struct vxc_table *table, const struct vxc_error *err);

/* A live row may have come to be at key: ranges that said otherwise end before it. */
void vxc_table_gaps_cut(struct vxc_table *table, enum vxc_database db, struct vxc_slice key);
void vxc_table_scans_free(struct vxc_table *table);

#endif
