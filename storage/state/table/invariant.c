/* Invariants of the table, which hold between any two calls while no scan is open. */
#include "storage/state/table/internal.h"

enum { SHARDS_PER_ITEM = 8 }; /* this many empty shards cost as much to check as one row */

struct row_totals {
    uint64_t rows, bytes;
};

static void add_row(struct row_totals *sum, struct vxc_row *row)
{
    sum->rows++;
    sum->bytes += vxc_row_bytes(row);
}

static struct vxc_row *find_in_index(const struct vxc_table *table, struct vxc_slice packed)
{
    return vxc_index_find(&table->index, packed, vxc_index_hash_packed(&table->index, packed));
}

static bool is_detached(const struct vxc_row *row)
{
    return (row->flags & VXC_ROW_DETACHED) != 0;
}

/* The number of freezes since the batch was created. */
static uint32_t batch_age(const struct vxc_table *table, const struct vxc_batch *batch)
{
    return vxc_batch_epochs_until(batch, table->dirty->epoch);
}

/* A row's epoch determines its state only if the batches are numbered in order. */
static void check_batch_order(const struct vxc_table *table)
{
    uint64_t applied_index = vxc_store_meta(table->store)->applied_index;

    vxc_check(table->dirty->epoch != 0);
    vxc_check(table->frozen_count <= VXC_TABLE_FROZEN_MAX);
    for (unsigned i = 0; i < table->frozen_count; i++) {
        vxc_check(batch_age(table, table->frozen[i]) == table->frozen_count - i);
        vxc_check(table->frozen[i]->meta.applied_index >= applied_index);
        applied_index = table->frozen[i]->meta.applied_index;
    }
    for (const struct vxc_batch *batch = table->committed; batch != NULL; batch = batch->next) {
        vxc_check(batch_age(table, batch) >
                  (batch->next != NULL ? batch_age(table, batch->next) : table->frozen_count));
    }
    vxc_check(table->committed != NULL || table->committed_rows == 0);
    vxc_check(table->committed == NULL || table->cleanup_position <= table->committed->count);
}

/* Scans skip the ranges that they remember as empty, and would miss a live row there. */
static void check_not_in_empty_range(const struct vxc_table *table, const struct vxc_row *row)
{
    const struct vxc_table_empty_ranges *gaps =
        &table->gaps[vxc_packed_database(vxc_row_key_of(row))];
    struct vxc_row_key buffer;
    const struct vxc_slice key = vxc_key_unpack(vxc_row_key_of(row), &buffer);

    for (unsigned i = 0; i < gaps->count; i++) {
        vxc_check(vxc_slice_compare(key, vxc_row_key_slice(&gaps->gaps[i].low)) < 0 ||
                  vxc_slice_compare(key, vxc_row_key_slice(&gaps->gaps[i].high)) >= 0);
    }
}

/* Adds up the rows from `first` on that still belong to the batch, and counts in *indexed those
 * that a lookup returns. */
static struct row_totals sum_batch(const struct vxc_table *table, const struct vxc_batch *batch,
                                   size_t first, uint64_t *indexed)
{
    struct row_totals sum = {0};

    for (size_t i = first; i < batch->count; i++) {
        struct vxc_row *row = batch->rows[i];

        vxc_check(row->epoch != 0);
        vxc_check(vxc_batch_epochs_until(batch, row->epoch) <= batch_age(table, batch));
        if (row->epoch == batch->epoch) {
            vxc_check(is_detached(row) == (find_in_index(table, vxc_row_key_of(row)) != row));
            add_row(&sum, row);
            *indexed += !is_detached(row);
        }
    }
    return sum;
}

/* Returns the number of rows in the index that are not clean. */
static uint64_t check_batches(const struct vxc_table *table)
{
    struct row_totals committed = {0};
    uint64_t indexed = 0;
    const struct row_totals dirty = sum_batch(table, table->dirty, 0, &indexed);

    vxc_check(indexed == table->dirty->count);
    vxc_check(dirty.bytes == table->dirty->bytes);
    for (unsigned i = 0; i < table->frozen_count; i++) {
        const struct row_totals frozen = sum_batch(table, table->frozen[i], 0, &indexed);

        /* The storage thread reads these rows, so none may have been changed in place. */
        vxc_check(frozen.rows == table->frozen[i]->count);
        vxc_check(frozen.bytes == table->frozen[i]->bytes);
    }
    for (const struct vxc_batch *batch = table->committed; batch != NULL; batch = batch->next) {
        const size_t first = batch == table->committed ? table->cleanup_position : 0;
        const struct row_totals sum = sum_batch(table, batch, first, &indexed);

        committed.rows += sum.rows;
        committed.bytes += sum.bytes;
    }
    vxc_check(committed.rows == table->committed_rows);
    vxc_check(committed.bytes == table->committed_bytes);
    return indexed;
}

static void check_shard(const struct vxc_table *table, const struct vxc_index_shard *shard,
                        struct row_totals *clean)
{
    uint32_t rows = 0;

    for (size_t at = 0; at < (size_t)shard->bucket_count * VXC_INDEX_SLOTS; at++) {
        const struct vxc_index_bucket *bucket = &shard->buckets[at / VXC_INDEX_SLOTS];
        struct vxc_row *row = bucket->rows[at % VXC_INDEX_SLOTS];

        vxc_check((row == NULL) == (bucket->tags[at % VXC_INDEX_SLOTS] == 0));
        if (row == NULL) {
            continue;
        }
        rows++;
        vxc_check(vxc_row_fits(row, row->value_size));
        if (row->epoch == 0) {
            vxc_check(find_in_index(table, vxc_row_key_of(row)) == row);
            vxc_check(!row->deleted);
            add_row(clean, row);
        } else if (row->epoch == table->dirty->epoch && !row->deleted) {
            check_not_in_empty_range(table, row);
        }
    }
    vxc_check(rows == shard->row_count);
}

/* Every row is clean or in a batch: a modified row outside the batches would never be committed. */
static void check_rows(const struct vxc_table *table)
{
    struct row_totals clean = {0};
    uint64_t rows = 0;

    for (unsigned i = 0; i < VXC_INDEX_SHARDS; i++) {
        if (table->index.shards[i].row_count > 0) {
            check_shard(table, &table->index.shards[i], &clean);
            rows += table->index.shards[i].row_count;
        }
    }
    vxc_check(rows == table->index.row_count);
    vxc_check(clean.rows == table->clean_rows);
    vxc_check(clean.bytes == table->clean_bytes);
    vxc_check(clean.rows + check_batches(table) == rows);
}

void vxc_table_invariant(const struct vxc_table *table, uint64_t step)
{
    vxc_check(table->open_scans == 0);
    vxc_check(table->clean_rows + table->dirty->count <= table->index.row_count);
    check_batch_order(table);
    if (vxc_invariant_scan_is_due(step,
                                  table->index.row_count + VXC_INDEX_SHARDS / SHARDS_PER_ITEM)) {
        check_rows(table);
    }
}

/* ---- for the invariant checks of other modules ---- */

int vxc_table_peek(const struct vxc_table *table, enum vxc_database db, struct vxc_slice key,
                   struct vxc_slice *body)
{
    struct vxc_packed_key buffer;
    struct vxc_row *row = find_in_index(table, vxc_key_pack(db, key, &buffer));

    if (row == NULL) {
        return VXC_EUNKNOWN;
    }
    if (row->deleted) {
        return VXC_ENOTFOUND;
    }
    *body = vxc_row_value_of(row);
    return 0;
}

void vxc_table_each_change(const struct vxc_table *table, const void *data,
                           void (*visit)(const void *data, enum vxc_database db,
                                         struct vxc_slice key))
{
    for (unsigned i = 0; i <= table->frozen_count; i++) {
        const struct vxc_batch *batch = i < table->frozen_count ? table->frozen[i] : table->dirty;

        for (size_t at = 0; at < batch->count; at++) {
            const struct vxc_slice packed = vxc_row_key_of(batch->rows[at]);
            struct vxc_row_key buffer;

            visit(data, vxc_packed_database(packed), vxc_key_unpack(packed, &buffer));
        }
    }
}
