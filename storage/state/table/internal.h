/* Declarations shared by the parts of the table: row.c (rows), index.c (the hash index), batch.c
 * (the rows of one freeze), sorted_view.c (their order), scan.c (the merge) and table.c. Rows, the
 * index and views use packed keys.
 *
 * A row's epoch, the number of the batch that holds its last change, determines its state:
 *
 *   clean      epoch 0; equal to the stored row        put or del makes it dirty
 *   dirty      in the current batch                    a freeze makes it frozen
 *   frozen     immutable; the storage thread reads it  finishing the commit makes it committed
 *   committed  in the store, but still in its batch    gradual cleanup makes it clean or frees it
 *
 * Freezing and finishing a commit move whole batches and touch no row, so neither stalls the loop.
 * A write to a frozen row detaches it from the index and inserts a new row.
 */
#ifndef VXC_STORAGE_STATE_TABLE_INTERNAL_H
#define VXC_STORAGE_STATE_TABLE_INTERNAL_H

#include "base/check.h"
#include "storage/state/table/packed_key.h"
#include "storage/state/table/table.h"

/* ---- rows (row.c) ---- */

enum {
    VXC_ROW_REFERENCED = 1, /* used since the CLOCK hand last passed */
    VXC_ROW_DETACHED = 2,   /* not in the index; freed when its batch is cleaned up */
};

enum { VXC_CACHE_LINE_SIZE = 64 }; /* bytes */

/* One allocation: this header, the key and the value buffer. If the value of a dirty row outgrows
 * that buffer, it moves to an external one. The row keeps its address, because batches and views
 * point to it. */
struct vxc_row {
    uint32_t epoch;
    uint32_t value_size;
    uint16_t key_size : 14;
    uint16_t deleted : 1; /* a tombstone */
    uint16_t is_external
        : 1;            /* the inline buffer holds a pointer to a struct vxc_row_external_buffer */
    uint8_t size_class; /* encodes the size of the allocation */
    uint8_t flags;      /* loop thread only, so it shares no byte with the other fields */
    uint8_t data[];     /* the key, then the inline value buffer */
};

struct vxc_row_external_buffer {
    size_t capacity;
    uint8_t data[];
};

static inline struct vxc_slice vxc_row_key_of(const struct vxc_row *row)
{
    return vxc_slice(row->data, row->key_size);
}

uint8_t *vxc_row_value_buffer(struct vxc_row *row);
static inline struct vxc_slice vxc_row_value_of(struct vxc_row *row)
{
    return vxc_slice(vxc_row_value_buffer(row), row->value_size);
}

/* Prefetches the header, the key and the start of the value. */
static inline void vxc_row_prefetch(const struct vxc_row *row)
{
    __builtin_prefetch(row);
    __builtin_prefetch((const uint8_t *)row + VXC_CACHE_LINE_SIZE);
    __builtin_prefetch((const uint8_t *)row + 2 * VXC_CACHE_LINE_SIZE - 1);
}

/* Running out of memory is fatal, because a put cannot fail. The value is left uninitialized. */
struct vxc_row *vxc_row_create(struct vxc_slice key, size_t value_size);
void vxc_row_free(struct vxc_row *row);
bool vxc_row_fits(const struct vxc_row *row, size_t value_size);
/* Whether a value of this size should go into a smaller row. */
bool vxc_row_is_oversized(const struct vxc_row *row, size_t value_size);
/* Gives the row a new external buffer for `value_size` bytes, without copying the value. The caller
 * frees *old, the previous one or NULL. */
void vxc_row_grow(struct vxc_row *row, size_t value_size, struct vxc_row_external_buffer **old);
/* Bytes of memory, including the overhead of the allocator and the index. */
uint64_t vxc_row_bytes(struct vxc_row *row);

/* ---- the index (index.c) ---- */

enum { VXC_INDEX_SHARDS = 4096 }; /* with 100 million rows, resizing one takes about 1 ms */

enum { VXC_INDEX_SLOTS = 7 }; /* rows per bucket */

struct vxc_index_bucket {
    uint8_t tags[VXC_INDEX_SLOTS]; /* 0 = the slot is free */
    uint8_t overflow_count; /* rows that overflowed into later buckets; sticks at UINT8_MAX */
    struct vxc_row *rows[VXC_INDEX_SLOTS];
};

struct vxc_index_shard {
    struct vxc_index_bucket *buckets;
    uint32_t bucket_count;
    uint32_t row_count;
};

struct vxc_index {
    uint64_t seed; /* random, so that clients cannot choose colliding keys */
    size_t row_count;
    struct {
        uint32_t shard, bucket;
    } hand; /* the bucket at which eviction continues */
    struct vxc_index_shard shards[VXC_INDEX_SHARDS];
};

void vxc_index_init(struct vxc_index *index);
void vxc_index_deinit(struct vxc_index *index); /* frees all rows in it */
/* The hash is that of the unpacked key: reading a key that has just been packed byte by byte would
 * stall the processor until those stores have completed. */
uint64_t vxc_index_hash(const struct vxc_index *index, enum vxc_database db, struct vxc_slice key);
uint64_t vxc_index_hash_packed(const struct vxc_index *index, struct vxc_slice packed);
struct vxc_row *vxc_index_find(const struct vxc_index *index, struct vxc_slice key, uint64_t hash);
/* Prefetch stages of a lookup. Each reads what the previous stage prefetched. */
void vxc_index_prefetch_shard(const struct vxc_index *index, uint64_t hash);
void vxc_index_prefetch_bucket(const struct vxc_index *index, uint64_t hash);
void vxc_index_prefetch_row(const struct vxc_index *index, uint64_t hash);
void vxc_index_insert(struct vxc_index *index, struct vxc_row *row, uint64_t hash);
/* Sizes the index for `rows` rows in advance, which is cheap while it is empty. */
void vxc_index_reserve(struct vxc_index *index, size_t rows);
void vxc_index_remove(struct vxc_index *index, const struct vxc_row *row);
/* Replaces `old` with `row`, which has the same key. */
void vxc_index_replace(struct vxc_index *index, const struct vxc_row *old, struct vxc_row *row,
                       uint64_t hash);
/* Visits the next bucket, in a cycle over all, and frees the rows for which `should_evict` is true.
 * Returns the number of rows visited. */
unsigned vxc_index_evict_from_next_bucket(struct vxc_index *index,
                                          bool (*should_evict)(void *data, struct vxc_row *row),
                                          void *data);

/* ---- views (sorted_view.c) ---- */

enum {
    VXC_VIEW_HEIGHT_MAX = 12,
    VXC_VIEW_RUN_ROWS = 32768, /* sorting this many takes about 3 ms */
};

struct vxc_table_sorted_view_node;  /* a skip list node */
struct vxc_table_sorted_view_chunk; /* an arena block for nodes */

/* The rows of one database and batch, in key order. All zeros when empty. A row is either in `rows`
 * or in the skip list. */
struct vxc_table_sorted_view {
    struct vxc_row **rows; /* sorted runs, then the rows that are still unsorted */
    size_t count;
    size_t capacity;
    size_t run_rows;
    struct vxc_table_sorted_view_node
        *heads[VXC_VIEW_HEIGHT_MAX]; /* the first node of each level */
    unsigned height;
    uint64_t random; /* PRNG state for node heights */
    struct vxc_table_sorted_view_chunk *chunks;
};

/* All zeros before its first use. A cursor may miss rows that are added after the seek. */
struct vxc_table_sorted_view_cursor {
    struct vxc_row *row; /* NULL = the end */
    const struct vxc_table_sorted_view *view;
    const struct vxc_table_sorted_view_node *node;
    size_t *heap; /* for each run that has rows left, the position of the next */
    size_t heap_count;
    size_t heap_capacity;
};

void vxc_rows_sort(struct vxc_row **rows, size_t count);

/* Returns the number of rows that it had to sort. */
size_t vxc_table_sorted_view_add(struct vxc_table_sorted_view *view, struct vxc_row *row);
/* Frees everything but the rows. */
void vxc_table_sorted_view_clear(struct vxc_table_sorted_view *view);
/* Moves the cursor to the first row >= `from`. Returns the number of runs that it searched. */
size_t vxc_table_sorted_view_seek(struct vxc_table_sorted_view *view, struct vxc_slice from,
                                  struct vxc_table_sorted_view_cursor *cursor);
void vxc_table_sorted_view_step(struct vxc_table_sorted_view_cursor *cursor);
void vxc_table_sorted_view_cursor_deinit(struct vxc_table_sorted_view_cursor *cursor);

/* ---- batches (batch.c) ---- */

/* The rows changed between two freezes. */
struct vxc_batch {
    struct vxc_batch *next; /* in the queue of committed batches */
    uint32_t epoch;
    struct vxc_row **rows;   /* in the order of their first change */
    struct vxc_row **sorted; /* the rows in key order; set by the storage thread */
    size_t count;
    size_t capacity;
    uint64_t bytes; /* memory of its rows */
    struct vxc_table_sorted_view views[VXC_DB_COUNT];
    struct vxc_store_meta meta; /* set by the freeze; its configuration is in the buffer below */
    struct vxc_buffer configuration;
};

/* The number of freezes from this batch to the one with `epoch`. Epochs wrap around and skip 0, the
 * epoch of clean rows. Only the few batches that are not yet cleaned up have rows with their epoch,
 * so a number is free long before it is reused. */
static inline uint32_t vxc_batch_epochs_until(const struct vxc_batch *batch, uint32_t epoch)
{
    return epoch - batch->epoch - (epoch < batch->epoch ? 1 : 0);
}

void vxc_rows_append(struct vxc_row ***rows, size_t *count, size_t *capacity, struct vxc_row *row);

struct vxc_batch *vxc_batch_create(uint32_t epoch);
/* Frees the row list and the views, but not the rows. Accepts NULL. */
void vxc_batch_free(struct vxc_batch *batch);
/* Frees only the views and the sorted list; the rows still need cleanup. */
void vxc_batch_drop_views(struct vxc_batch *batch);
/* Adds a row, once per row and batch. Returns the number of rows that it had to sort. */
size_t vxc_batch_add(struct vxc_batch *batch, struct vxc_row *row);

/* ---- the table ---- */

enum {
    VXC_TABLE_UPCOMING_MAX = VXC_TABLE_PREFETCH_AHEAD / 2,
    VXC_TABLE_GAPS = 16,     /* ranges without live rows remembered per database */
    VXC_TABLE_GAP_ROWS = 16, /* tombstones that a scan must skip to remember a range */
};

/* A range [low, high) without live rows. Scans discover gaps, and puts shorten them. */
struct vxc_table_empty_range {
    struct vxc_row_key low;
    struct vxc_row_key high;
};

struct vxc_table_empty_ranges {
    struct vxc_table_empty_range *gaps; /* VXC_TABLE_GAPS entries; allocated on first use */
    unsigned count;
    unsigned replace_next;
};

struct vxc_table {
    struct vxc_store *store; /* borrowed */
    uint64_t clean_bytes_max;
    struct vxc_index index;
    /* Ring of the hashes of keys passed to vxc_table_prefetch_row(), whose rows are not yet
     * prefetched. The counters wrap around. */
    uint64_t upcoming_hashes[VXC_TABLE_UPCOMING_MAX];
    unsigned upcoming_begin, upcoming_end;
    bool last_call_was_prefetch; /* the last call was vxc_table_prefetch_row, not a get */
    struct vxc_batch *dirty;     /* never NULL */
    /* Oldest first, with consecutive epochs. The first is in the running commit. */
    struct vxc_batch *frozen[VXC_TABLE_FROZEN_MAX];
    unsigned frozen_count;
    struct vxc_batch *committed; /* queue of committed batches that await cleanup; oldest first */
    size_t cleanup_position;     /* next row to clean up in the oldest committed batch */
    uint64_t committed_rows;     /* rows that await cleanup and were not changed again */
    uint64_t committed_bytes;
    size_t cached_in_turn_bytes; /* bytes of rows that entered the cache in this turn */
    struct vxc_table_empty_ranges gaps[VXC_DB_COUNT];
    struct vxc_table_scan *idle_scans;
    size_t open_scans;
    struct vxc_error error;
    uint64_t clean_rows;
    uint64_t clean_bytes;
    uint64_t hits_total;
    uint64_t misses_total;
    struct vxc_buffer *verified; /* borrowed; see vxc_table_remember_verified_rows() */
    uint64_t work;               /* see vxc_table_work_units_done() */
    struct vxc_stall_meter meter;
    uint64_t stalls_total;
    uint64_t stalled_us_total;
};

/* Measures the time spent waiting for the disk. Call it before and `after` each read of the
 * store. */
static inline void vxc_table_measure_disk_wait(struct vxc_table *table, bool after)
{
    const uint64_t us = table->meter.lap_us != NULL ? table->meter.lap_us(&table->meter, after) : 0;

    table->stalls_total += us != 0;
    table->stalled_us_total += us;
    table->work += us * VXC_WORK_PER_STALLED_US;
}

/* Records the first failure of the store. */
void vxc_table_latch_error(struct vxc_table *table, const struct vxc_error *err);

/* Truncates the remembered empty ranges that contain `key`, because a live row may now exist
 * there. */
void vxc_table_truncate_empty_ranges(struct vxc_table *table, enum vxc_database db,
                                     struct vxc_slice key);
void vxc_table_scans_free(struct vxc_table *table);

#endif
