/* The table: modified and cached rows in memory, in front of the store.
 *
 * Rows are found in a hash table. A miss reads the store and caches the row as clean. Clean rows
 * use at most clean_bytes_max, and those not recently used are evicted. put and del make rows
 * dirty. At an entry boundary, freeze() passes all dirty rows to the store as one commit. Writes
 * continue meanwhile: a frozen value is kept until the commit is collected. Scans merge the store's
 * order with that of the dirty rows, which are sorted in bounded steps.
 *
 * Callers read the old row before they put a new one, for its size, time to live and quota.
 *
 * Loop thread only. Deterministic: what scans return does not depend on when rows were frozen.
 */
#ifndef VXC_STORAGE_STATE_TABLE_TABLE_H
#define VXC_STORAGE_STATE_TABLE_TABLE_H

#include "base/bytes.h"
#include "base/error.h"
#include "storage/state/row.h"
#include "storage/state/store/store.h"
#include "storage/state/table/stall.h"

#include <stdint.h>

struct vxc_table;
struct vxc_table_scan;

/* `store` is borrowed and must outlive the table. */
[[nodiscard]] int vxc_table_create(struct vxc_store *store, uint64_t clean_bytes_max,
                                   struct vxc_table **table);
void vxc_table_free(struct vxc_table *table);

/* Fills the cache of an empty table from the store, which has about `rows` rows, in key order. A
 * long replay would otherwise look up nearly every row, at five times the cost. Read errors are
 * left for a later get to report. */
void vxc_table_preload(struct vxc_table *table, uint64_t rows);

/* Returns 0 with the body (borrowed until the next put, del or end of turn), or VXC_ENOTFOUND.
 * Corruption or a read error is latched: see vxc_table_error(). */
[[nodiscard]] int vxc_table_get(struct vxc_table *table, enum vxc_database db, struct vxc_slice key,
                                struct vxc_slice *body);

/* The approximate size of a row's body, without the cost of reading it; 0 if there is no row. */
size_t vxc_table_row_size(struct vxc_table *table, enum vxc_database db, struct vxc_slice key);

/* Until a call with NULL, vxc_table_get() verifies each large stored row only once, and records
 * that in `verified` instead of caching the row. A command that needs more rows than the cache can
 * hold can thus pay for them in earlier turns. The caller empties the buffer after the command. */
void vxc_table_remember_verified_rows(struct vxc_table *table, struct vxc_buffer *verified);

/* vxc_table_prefetch_row() prefetches a row into the CPU cache, because lookups in a large table
 * mostly wait for memory. Call it about this many keys ahead of the get or put. */
constexpr unsigned VXC_TABLE_PREFETCH_AHEAD = 16;
void vxc_table_prefetch_row(struct vxc_table *table, enum vxc_database db, struct vxc_slice key);

/* Copies the key and the body. The body is `head` (encoded by the caller) followed by `tail` (the
 * user's value), so that a large value is copied only once. */
void vxc_table_put(struct vxc_table *table, enum vxc_database db, struct vxc_slice key,
                   struct vxc_slice head, struct vxc_slice tail);
void vxc_table_del(struct vxc_table *table, enum vxc_database db, struct vxc_slice key);

/* Scans the rows whose key begins with `prefix`, from the first key >= `from` (> if `after`). The
 * table must not be changed while a scan is open, except by deleting or overwriting the row just
 * returned. Slices are borrowed until the next step. */
struct vxc_table_scan *vxc_table_scan_open(struct vxc_table *table, enum vxc_database db,
                                           struct vxc_slice prefix, struct vxc_slice from,
                                           bool after);
bool vxc_table_scan_next(struct vxc_table_scan *scan, struct vxc_slice *key,
                         struct vxc_slice *body);
void vxc_table_scan_close(struct vxc_table_scan *scan);

/* Returns the first corruption or read error of the store, or 0. The replica then stops the
 * node. */
[[nodiscard]] int vxc_table_error(const struct vxc_table *table, struct vxc_error *err);

/* Frozen batches: one in the running commit, the others queued behind it. Each is one more source
 * that a scan has to merge. */
enum { VXC_TABLE_FROZEN_MAX = 4 };

/* Passes all dirty rows to the store as one commit with `meta`, which is queued if another one is
 * running. Without dirty rows, it commits only if `meta` has changed. Precondition: fewer than
 * VXC_TABLE_FROZEN_MAX batches are frozen. */
void vxc_table_freeze(struct vxc_table *table, const struct vxc_store_meta *meta);
bool vxc_table_has_frozen_batch(const struct vxc_table *table);
unsigned vxc_table_frozen_batches(const struct vxc_table *table);

/* Call when vxc_store_collect_finished_commit() has returned true. The commit's rows become clean,
 * and the next queued commit starts. */
void vxc_table_finish_commit(struct vxc_table *table);

/* Makes all frozen rows dirty again if their commit can be withdrawn
 * (vxc_store_withdraw_failed_commit). The next commit then omits the rows that were deleted or
 * cleared since. */
bool vxc_table_unfreeze(struct vxc_table *table);

/* Call at the end of a turn. Ends the store's reads, and evicts clean rows above the limit. */
void vxc_table_end_turn(struct vxc_table *table);
/* True while further turns are needed to free the deleted and replaced rows of past commits. */
bool vxc_table_needs_cleanup(const struct vxc_table *table);

/* Changes clean_bytes_max. A smaller one takes effect over the next turns. */
void vxc_table_limit_cache(struct vxc_table *table, uint64_t clean_bytes_max);
bool vxc_table_is_evicting(const struct vxc_table *table);

/* The table counts its work in units of about one row operation in memory. The count depends only
 * on the calls, on what was cached and on the stall meter, so the simulator reproduces it. */
enum {
    VXC_WORK_UNIT_BYTES = 512,   /* copying this many bytes counts as one more unit */
    VXC_WORK_PER_STALLED_US = 2, /* a row operation takes about 0.5 us */
};
uint64_t vxc_table_work_units_done(const struct vxc_table *table);

/* Without a meter, the table records no stalls. */
void vxc_table_set_stall_meter(struct vxc_table *table, struct vxc_stall_meter meter);
bool vxc_table_has_stall_meter(const struct vxc_table *table);
uint64_t vxc_table_stalled_us(const struct vxc_table *table);

struct vxc_table_stats {
    uint64_t dirty_rows, dirty_bytes;   /* not yet frozen */
    uint64_t frozen_rows, frozen_bytes; /* in the running commit and those queued */
    uint64_t queued_rows, queued_bytes; /* the queued part of the frozen rows */
    uint64_t clean_rows, clean_bytes;
    uint64_t hits_total, misses_total;
    uint64_t stalls_total, stalled_us_total; /* reads of the store that waited for the disk */
};
void vxc_table_stats(const struct vxc_table *table, struct vxc_table_stats *stats);

/* ---- invariants (invariant.c): these change nothing and never read the store ---- */

/* Aborts unless the table is consistent. No scan may be open. `step` is for
 * vxc_invariant_scan_is_due(). */
void vxc_table_invariant(const struct vxc_table *table, uint64_t step);

/* Like get, but returns VXC_EUNKNOWN for a row that is not in memory. */
[[nodiscard]] int vxc_table_peek(const struct vxc_table *table, enum vxc_database db,
                                 struct vxc_slice key, struct vxc_slice *body);
/* Visits the keys of all dirty and frozen rows, including deleted ones. */
void vxc_table_each_change(const struct vxc_table *table, const void *data,
                           void (*visit)(const void *data, enum vxc_database db,
                                         struct vxc_slice key));

#endif
