#include "storage/state/table/internal.h"

#include "base/memory.h"
#include "base/planted.h"

enum {
    MISS_WORK = 4,                /* units of work for a read from LMDB */
    CLEANUP_ROWS_PER_TURN = 2048, /* committed rows cleaned up at the end of a turn */
    CLEANUP_ROWS_PER_CHANGE = 2,  /* per put or del, to finish before the next freeze */
    EVICT_STEPS_PER_TURN = 8192,  /* a bucket is one step, and each row in it two */
    EVICT_BYTES_PER_STEP = 16,    /* one extra step per this many bytes cached in the turn */
    EVICT_URGENT_FACTOR = 8,      /* multiplies the steps while the cache is far above its limit */
    ROW_BYTES_MIN = 64,           /* a typical small row with its overhead */
    PREFETCH_DISTANCE = 16,       /* prefetch distance, in rows */
    /* bytes; smaller rows, in the largest transaction, take no more than a turn to read */
    REMEMBERED_SIZE_MIN = VXC_APPLY_WORK_PER_TURN / VXC_TRANSACTION_OPS_MAX * VXC_WORK_UNIT_BYTES,
    CACHED_VALUE_MAX = VXC_MIB /* bytes; larger values are read from the store each time */
};

/* ---- creation and teardown ---- */

int vxc_table_create(struct vxc_store *store, uint64_t clean_bytes_max, struct vxc_table **table)
{
    struct vxc_table *t = vxc_calloc(1, sizeof *t);

    if (t == NULL) {
        return VXC_ENOMEM;
    }
    t->store = store;
    t->clean_bytes_max = clean_bytes_max;
    vxc_index_init(&t->index);
    t->dirty = vxc_batch_create(1);
    *table = t;
    return 0;
}

/* Frees a batch and its detached rows; the other rows are freed with the index. */
static void free_batch_and_detached_rows(struct vxc_batch *batch, size_t from)
{
    for (size_t i = from; batch != NULL && i < batch->count; i++) {
        struct vxc_row *row = batch->rows[i];

        if (row->epoch == batch->epoch && (row->flags & VXC_ROW_DETACHED) != 0) {
            vxc_row_free(row);
        }
    }
    vxc_batch_free(batch);
}

void vxc_table_free(struct vxc_table *table)
{
    if (table == NULL) {
        return;
    }
    vxc_check(table->open_scans == 0);
    if (table->frozen_count > 0) {
        vxc_store_abandon_commit(table->store); /* the storage thread reads the frozen rows */
    }
    while (table->committed != NULL) { /* oldest first, see clean_up_row() */
        struct vxc_batch *next = table->committed->next;

        free_batch_and_detached_rows(table->committed, table->cleanup_position);
        table->committed = next;
        table->cleanup_position = 0;
    }
    for (unsigned i = 0; i < table->frozen_count; i++) {
        free_batch_and_detached_rows(table->frozen[i], 0);
    }
    vxc_batch_free(table->dirty);
    vxc_index_deinit(&table->index);
    vxc_table_scans_free(table);
    vxc_free(table);
}

/* ---- errors of the store ---- */

void vxc_table_latch_error(struct vxc_table *table, const struct vxc_error *err)
{
    if (table->error.code == 0) {
        table->error = *err;
    }
}

int vxc_table_error(const struct vxc_table *table, struct vxc_error *err)
{
    if (table->error.code != 0 && err != NULL) {
        *err = table->error;
    }
    return table->error.code;
}

/* ---- cleanup of committed batches ---- */

static uint32_t next_epoch(uint32_t epoch)
{
    return epoch == UINT32_MAX && !VXC_PLANTED(epoch_wraps_to_clean) ? 1 : epoch + 1;
}

static bool is_frozen(const struct vxc_table *table, const struct vxc_row *row)
{
    return table->frozen_count > 0 && row->epoch != 0 &&
           vxc_batch_epochs_until(table->frozen[0], row->epoch) < table->frozen_count;
}

/* Whether a committed value is too large to keep: a small cache needs that memory for the next
 * large write. */
static bool is_too_large_to_cache(const struct vxc_table *table, const struct vxc_row *row)
{
    return row->value_size > CACHED_VALUE_MAX && row->value_size > table->clean_bytes_max / 64;
}

/* Makes a row of a committed batch clean, or frees it. A row that was changed again belongs to a
 * later batch, which alone may free it, so batches are cleaned up in order. */
static void clean_up_row(struct vxc_table *table, uint32_t epoch, struct vxc_row *row)
{
    if (row->epoch != epoch) {
        return;
    }
    table->committed_rows--;
    table->committed_bytes -= vxc_row_bytes(row);
    if ((row->flags & VXC_ROW_DETACHED) != 0) {
        vxc_row_free(row);
        return;
    }
    row->epoch = 0;
    if (row->deleted || is_too_large_to_cache(table, row)) {
        vxc_index_remove(&table->index, row);
        vxc_row_free(row);
    } else {
        table->clean_rows++;
        table->clean_bytes += vxc_row_bytes(row);
        table->cached_in_turn_bytes += vxc_row_bytes(row);
    }
}

static void clean_up_committed(struct vxc_table *table, size_t budget)
{
    while (table->committed != NULL) {
        struct vxc_batch *batch = table->committed;

        if (table->cleanup_position == batch->count) {
            table->committed = batch->next;
            table->cleanup_position = 0;
            vxc_batch_free(batch);
            continue;
        }
        if (budget-- == 0) {
            return;
        }
        if (table->cleanup_position + PREFETCH_DISTANCE < batch->count) {
            __builtin_prefetch(batch->rows[table->cleanup_position + PREFETCH_DISTANCE]);
        }
        clean_up_row(table, batch->epoch, batch->rows[table->cleanup_position++]);
    }
}

/* ---- get ---- */

/* The digest in a stored header belongs to the storage thread: the state machine never sees it. */
static void clear_digest(enum vxc_database db, struct vxc_slice key, uint8_t *body, size_t size)
{
    if (vxc_row_is_header(db, key) && size >= VXC_ROW_HEADER_SIZE_MIN) {
        memset(body + VXC_ROW_DIGEST_OFFSET, 0, VXC_ROW_HEADER_SIZE_MIN - VXC_ROW_DIGEST_OFFSET);
    }
}

static struct vxc_row *create_row_from_stored(struct vxc_slice packed, struct vxc_slice key,
                                              struct vxc_slice stored)
{
    struct vxc_row *row = vxc_row_create(packed, stored.size);

    if (stored.size != 0) {
        memcpy(vxc_row_value_buffer(row), stored.data, stored.size);
    }
    clear_digest(vxc_packed_database(packed), key, vxc_row_value_buffer(row), stored.size);
    return row;
}

static void cache_row(struct vxc_table *table, struct vxc_row *row, uint64_t hash)
{
    vxc_index_insert(&table->index, row, hash);
    table->clean_rows++;
    table->clean_bytes += vxc_row_bytes(row);
}

/* Each row is inserted a few rows later, once its bucket has been prefetched. */
static void preload_database(struct vxc_table *table, enum vxc_database db)
{
    const struct vxc_slice all = vxc_slice(NULL, 0);
    struct vxc_row *waiting[PREFETCH_DISTANCE] = {NULL};
    uint64_t hashes[PREFETCH_DISTANCE] = {0};
    struct vxc_store_cursor *cursor;
    struct vxc_error err;
    struct vxc_slice key, stored;
    uint64_t bytes = table->clean_bytes; /* including the rows not yet inserted */
    size_t count = 0;

    if (vxc_store_cursor_open(table->store, db, all, all, &cursor, &err) != 0) {
        return;
    }
    while (bytes < table->clean_bytes_max &&
           vxc_store_cursor_next(cursor, &key, &stored, &err) == 0) {
        VXC_UNINITIALIZED struct vxc_packed_key buffer;
        const struct vxc_slice packed = vxc_key_pack(db, key, &buffer);
        const uint64_t hash = vxc_index_hash(&table->index, db, key);
        struct vxc_row **slot = &waiting[count % PREFETCH_DISTANCE];

        if (stored.size > CACHED_VALUE_MAX) {
            continue;
        }
        if (*slot != NULL) {
            cache_row(table, *slot, hashes[count % PREFETCH_DISTANCE]);
        }
        vxc_index_prefetch_bucket(&table->index, hash);
        *slot = create_row_from_stored(packed, key, stored);
        hashes[count % PREFETCH_DISTANCE] = hash;
        bytes += vxc_row_bytes(*slot);
        count++;
    }
    for (size_t i = 0; i < PREFETCH_DISTANCE; i++) {
        if (waiting[i] != NULL) {
            cache_row(table, waiting[i], hashes[i]);
        }
    }
    vxc_store_cursor_close(cursor);
}

void vxc_table_preload(struct vxc_table *table, uint64_t rows)
{
    const uint64_t rows_max = table->clean_bytes_max / ROW_BYTES_MIN;

    vxc_check(table->index.row_count == 0);
    vxc_index_reserve(&table->index, (size_t)(rows < rows_max ? rows : rows_max));
    for (int db = 0; db < VXC_DB_COUNT; db++) {
        if (db != VXC_DB_META && db != VXC_DB_GARBAGE) { /* few rows, mostly the store's own */
            preload_database(table, (enum vxc_database)db);
        }
    }
    vxc_store_end_reads(table->store);
}

void vxc_table_remember_verified_rows(struct vxc_table *table, struct vxc_buffer *verified)
{
    table->verified = verified;
}

/* Adds the row to table->verified; false if it was there. A commit that changes a row moves it. */
static bool add_to_verified_rows(struct vxc_table *table, uint64_t key_hash,
                                 struct vxc_slice stored)
{
    const uint64_t id = key_hash ^ (uintptr_t)stored.data;

    for (size_t at = 0; at < table->verified->size; at += sizeof id) {
        if (vxc_load_u64(table->verified->data + at) == id) {
            return false;
        }
    }
    (void)vxc_buffer_put_u64(table->verified, id); /* without memory, it is verified again */
    return true;
}

[[nodiscard]] static int load_from_store(struct vxc_table *table, struct vxc_slice packed,
                                         struct vxc_slice key, uint64_t hash,
                                         struct vxc_slice *body)
{
    const enum vxc_database db = vxc_packed_database(packed);
    struct vxc_slice stored = {0};
    struct vxc_error err;
    struct vxc_row *row;
    int rv;

    err.code = 0;
    err.text[0] = '\0';
    table->misses_total++;
    table->work += MISS_WORK;
    vxc_table_measure_disk_wait(table, false);
    rv = vxc_store_find(table->store, db, key, &stored, &err);
    const bool is_remembered = table->verified != NULL && stored.size >= REMEMBERED_SIZE_MIN &&
                               !vxc_row_is_header(db, key);

    /* After an error, which stops the node, a recorded row may be a corrupt one. */
    if (is_remembered && table->error.code == 0 && !add_to_verified_rows(table, hash, stored)) {
        stored =
            vxc_slice(stored.data + VXC_ROW_CHECKSUM_SIZE, stored.size - VXC_ROW_CHECKSUM_SIZE);
    } else if (rv == 0) {
        rv = vxc_store_verify_row(table->store, db, key, stored, &stored, &err);
        table->work += stored.size / VXC_WORK_UNIT_BYTES;
    }
    vxc_table_measure_disk_wait(table, true);
    if (rv != 0) {
        if (rv != VXC_ENOTFOUND) {
            vxc_table_latch_error(table, &err);
        }
        return VXC_ENOTFOUND;
    }
    if (is_remembered || stored.size > CACHED_VALUE_MAX) {
        *body = stored;
        return 0;
    }
    row = create_row_from_stored(packed, key, stored);
    cache_row(table, row, hash);
    row->flags |= VXC_ROW_REFERENCED;
    table->cached_in_turn_bytes += vxc_row_bytes(row);
    *body = vxc_row_value_of(row);
    return 0;
}

static void prefetch_row_of_oldest_key(struct vxc_table *table)
{
    vxc_index_prefetch_row(
        &table->index, table->upcoming_hashes[table->upcoming_begin++ % VXC_TABLE_UPCOMING_MAX]);
}

/* A key's bucket is prefetched one call after its shard descriptor, which is usually not in the
 * first-level cache. */
static void prefetch_bucket_of_newest_key(struct vxc_table *table)
{
    if (table->last_call_was_prefetch) {
        vxc_index_prefetch_bucket(
            &table->index,
            table->upcoming_hashes[(table->upcoming_end - 1) % VXC_TABLE_UPCOMING_MAX]);
    }
}

void vxc_table_prefetch_row(struct vxc_table *table, enum vxc_database db, struct vxc_slice key)
{
    const uint64_t hash = vxc_index_hash(&table->index, db, key);

    vxc_index_prefetch_shard(&table->index, hash);
    prefetch_bucket_of_newest_key(table);
    if (table->upcoming_end - table->upcoming_begin == VXC_TABLE_UPCOMING_MAX) {
        prefetch_row_of_oldest_key(table);
    }
    table->upcoming_hashes[table->upcoming_end++ % VXC_TABLE_UPCOMING_MAX] = hash;
    table->last_call_was_prefetch = true;
}

int vxc_table_get(struct vxc_table *table, enum vxc_database db, struct vxc_slice key,
                  struct vxc_slice *body)
{
    VXC_UNINITIALIZED struct vxc_packed_key buffer;
    const struct vxc_slice packed = vxc_key_pack(db, key, &buffer);
    const uint64_t hash = vxc_index_hash(&table->index, db, key);
    struct vxc_row *row;

    if (!table->last_call_was_prefetch && table->upcoming_begin != table->upcoming_end) {
        /* no more prefetch calls follow, so each get prefetches one of the remaining rows */
        prefetch_row_of_oldest_key(table);
    }
    prefetch_bucket_of_newest_key(table);
    table->last_call_was_prefetch = false;
    row = vxc_index_find(&table->index, packed, hash);
    if (row == NULL) {
        return load_from_store(table, packed, key, hash, body);
    }
    table->hits_total++;
    table->work += 1 + row->value_size / VXC_WORK_UNIT_BYTES;
    if (row->deleted) {
        return VXC_ENOTFOUND;
    }
    if ((row->flags & VXC_ROW_REFERENCED) == 0) {
        row->flags |= VXC_ROW_REFERENCED;
    }
    *body = vxc_row_value_of(row);
    return 0;
}

size_t vxc_table_row_size(struct vxc_table *table, enum vxc_database db, struct vxc_slice key)
{
    VXC_UNINITIALIZED struct vxc_packed_key buffer;
    const struct vxc_row *row = vxc_index_find(&table->index, vxc_key_pack(db, key, &buffer),
                                               vxc_index_hash(&table->index, db, key));
    struct vxc_slice stored = {0};

    if (row != NULL) {
        return row->deleted ? 0 : row->value_size;
    }
    vxc_table_measure_disk_wait(table, false);
    (void)vxc_store_find(table->store, db, key, &stored, NULL); /* a get reports any error */
    vxc_table_measure_disk_wait(table, true);
    return stored.size;
}

/* ---- put and del ---- */

/* Subtracts the row from the memory counters of its current state. */
static void subtract_from_counters(struct vxc_table *table, struct vxc_row *row)
{
    if (row->epoch == 0) {
        table->clean_rows--;
        table->clean_bytes -= VXC_PLANTED(invariant_cache_bytes_leak) ? 0 : vxc_row_bytes(row);
    } else if (row->epoch == table->dirty->epoch) {
        table->dirty->bytes -= vxc_row_bytes(row);
    } else {
        vxc_check(!is_frozen(table, row));
        table->committed_rows--;
        table->committed_bytes -= vxc_row_bytes(row);
    }
}

static void make_dirty(struct vxc_table *table, struct vxc_row *row)
{
    table->work += vxc_batch_add(table->dirty, row);
    table->dirty->bytes += vxc_row_bytes(row);
}

/* Releases a row that was replaced in the index. A clean row is returned in *to_free, so that its
 * value stays readable. A frozen or committed row is freed when its batch is cleaned up. */
static void release_replaced_row(struct vxc_table *table, struct vxc_row *row,
                                 struct vxc_row **to_free)
{
    if (row->epoch != 0) {
        row->flags |= VXC_ROW_DETACHED;
    } else {
        subtract_from_counters(table, row);
        *to_free = row;
    }
}

/* Writes the body from its two parts. `tail` may overlap the row's old value. */
static void fill_body(struct vxc_row *row, struct vxc_slice head, struct vxc_slice tail)
{
    uint8_t *buffer = vxc_row_value_buffer(row);

    if (tail.size != 0) {
        memmove(buffer + head.size, tail.data, tail.size);
    }
    if (head.size != 0) {
        memmove(buffer, head.data, head.size);
    }
    row->value_size = (uint32_t)(head.size + tail.size);
}

static void assert_header_is_valid(enum vxc_database db, struct vxc_slice key, struct vxc_row *row)
{
    if (vxc_row_is_header(db, key)) {
        struct vxc_slice body = vxc_row_value_of(row);

        vxc_check(body.size >= VXC_ROW_HEADER_SIZE_MIN);
        vxc_check(vxc_load_u64(body.data + VXC_ROW_DIGEST_OFFSET) == 0);
    }
}

/* Returns a dirty row in the index with capacity for `size` bytes. The old value stays readable
 * until the caller frees *to_free and *old_buffer. */
static struct vxc_row *row_for_write(struct vxc_table *table, struct vxc_row *row,
                                     struct vxc_slice packed, uint64_t hash, size_t size,
                                     struct vxc_row **to_free,
                                     struct vxc_row_external_buffer **old_buffer)
{
    struct vxc_row *fresh;

    if (row != NULL && row->epoch == table->dirty->epoch) {
        if (!vxc_row_fits(row, size)) {
            subtract_from_counters(table, row);
            vxc_row_grow(row, size, old_buffer);
            table->dirty->bytes += vxc_row_bytes(row);
        }
        return row;
    }
    if (row != NULL && !is_frozen(table, row) && vxc_row_fits(row, size) &&
        !vxc_row_is_oversized(row, size)) {
        subtract_from_counters(table, row);
        make_dirty(table, row);
        return row;
    }
    fresh = vxc_row_create(packed, size);
    if (row == NULL) {
        vxc_index_insert(&table->index, fresh, hash);
    } else {
        vxc_index_replace(&table->index, row, fresh, hash);
        release_replaced_row(table, row, to_free);
    }
    make_dirty(table, fresh);
    return fresh;
}

void vxc_table_put(struct vxc_table *table, enum vxc_database db, struct vxc_slice key,
                   struct vxc_slice head, struct vxc_slice tail)
{
    VXC_UNINITIALIZED struct vxc_packed_key buffer;
    const struct vxc_slice packed = vxc_key_pack(db, key, &buffer);
    const uint64_t hash = vxc_index_hash(&table->index, db, key);
    struct vxc_row_external_buffer *old_buffer = NULL;
    struct vxc_row *to_free = NULL;
    struct vxc_row *row;

    table->work += 1 + (head.size + tail.size) / VXC_WORK_UNIT_BYTES;
    clean_up_committed(table, CLEANUP_ROWS_PER_CHANGE);
    row = vxc_index_find(&table->index, packed, hash);
    if (row == NULL || row->deleted) {
        vxc_table_truncate_empty_ranges(table, db, key);
    }
    row = row_for_write(table, row, packed, hash, head.size + tail.size, &to_free, &old_buffer);
    fill_body(row, head, tail);
    row->deleted = 0;
    row->flags |= VXC_ROW_REFERENCED;
    assert_header_is_valid(db, key, row);
    vxc_free(old_buffer);
    if (to_free != NULL) {
        vxc_row_free(to_free);
    }
}

void vxc_table_del(struct vxc_table *table, enum vxc_database db, struct vxc_slice key)
{
    VXC_UNINITIALIZED struct vxc_packed_key buffer;
    const struct vxc_slice packed = vxc_key_pack(db, key, &buffer);
    const uint64_t hash = vxc_index_hash(&table->index, db, key);
    struct vxc_row_external_buffer *old_buffer = NULL;
    struct vxc_row *to_free = NULL;
    struct vxc_row *row;

    table->work++;
    clean_up_committed(table, CLEANUP_ROWS_PER_CHANGE);
    row = vxc_index_find(&table->index, packed, hash);
    if (row != NULL && row->deleted) {
        return;
    }
    row = row_for_write(table, row, packed, hash, 0, &to_free, &old_buffer);
    row->value_size = 0;
    row->deleted = 1;
    vxc_free(old_buffer);
    if (to_free != NULL) {
        vxc_row_free(to_free);
    }
}

/* ---- commits ---- */

/* This and get_change() run on the storage thread: frozen rows do not change, and their flags are
 * not read. */
static void sort_changes(void *data)
{
    struct vxc_batch *batch = data;

    batch->sorted = vxc_malloc((batch->count + 1) * sizeof(struct vxc_row *));
    vxc_exit_unless_allocated(batch->sorted != NULL, "a commit");
    for (size_t i = 0; i < batch->count; i++) {
        batch->sorted[i] = batch->rows[i];
    }
    vxc_rows_sort(batch->sorted, batch->count);
}

static struct vxc_store_change get_change(void *data, size_t at, struct vxc_row_key *buffer)
{
    const struct vxc_batch *batch = data;
    struct vxc_row *row = batch->sorted[at];

    if (at + PREFETCH_DISTANCE < batch->count) {
        vxc_row_prefetch(batch->sorted[at + PREFETCH_DISTANCE]);
    }
    return (struct vxc_store_change){
        .db = vxc_packed_database(vxc_row_key_of(row)),
        .key = vxc_key_unpack(vxc_row_key_of(row), buffer),
        .value = vxc_row_value_of(row),
        .deleted = row->deleted != 0,
    };
}

static bool same_meta(const struct vxc_store_meta *a, const struct vxc_store_meta *b)
{
    return a->applied_index == b->applied_index && a->applied_term == b->applied_term &&
           a->applied_position == b->applied_position && a->cluster_time_ms == b->cluster_time_ms &&
           a->configuration_index == b->configuration_index &&
           vxc_slice_equal(a->configuration, b->configuration);
}

static void commit_oldest_frozen_batch(struct vxc_table *table)
{
    struct vxc_batch *batch = table->frozen[0];
    const struct vxc_store_changes changes = {batch->count, batch, sort_changes, get_change};

    vxc_store_commit(table->store, &changes, &batch->meta);
}

void vxc_table_freeze(struct vxc_table *table, const struct vxc_store_meta *meta)
{
    struct vxc_batch *batch = table->dirty;
    const struct vxc_store_meta *previous = table->frozen_count == 0
                                                ? vxc_store_meta(table->store)
                                                : &table->frozen[table->frozen_count - 1]->meta;

    vxc_check(table->frozen_count < VXC_TABLE_FROZEN_MAX);
    vxc_check(table->open_scans == 0);
    vxc_check(table->error.code == 0); /* a state built on a failed read must not become durable */
    if (batch->count == 0 && same_meta(meta, previous)) {
        return;
    }
    if (vxc_buffer_append(&batch->configuration, meta->configuration.data,
                          meta->configuration.size) != 0) {
        vxc_fatal("out of memory for a commit");
    }
    batch->meta = *meta;
    batch->meta.configuration = vxc_buffer_slice(&batch->configuration);
    table->frozen[table->frozen_count++] = batch;
    table->dirty = vxc_batch_create(next_epoch(batch->epoch));
    if (table->frozen_count == 1) {
        commit_oldest_frozen_batch(table);
    }
}

bool vxc_table_has_frozen_batch(const struct vxc_table *table)
{
    return table->frozen_count > 0;
}

unsigned vxc_table_frozen_batches(const struct vxc_table *table)
{
    return table->frozen_count;
}

void vxc_table_finish_commit(struct vxc_table *table)
{
    struct vxc_batch **last = &table->committed;
    struct vxc_batch *batch = table->frozen[0];

    vxc_check(table->frozen_count > 0);
    vxc_check(table->open_scans == 0);
    vxc_batch_drop_views(batch);
    while (*last != NULL) {
        last = &(*last)->next;
    }
    *last = batch;
    table->committed_rows += batch->count;
    table->committed_bytes += batch->bytes;
    table->frozen_count--;
    for (unsigned i = 0; i < table->frozen_count; i++) {
        table->frozen[i] = table->frozen[i + 1];
    }
    if (table->frozen_count > 0) {
        commit_oldest_frozen_batch(table);
    }
}

bool vxc_table_unfreeze(struct vxc_table *table)
{
    vxc_check(table->open_scans == 0);
    if (table->frozen_count == 0 || !vxc_store_withdraw_failed_commit(table->store)) {
        return false;
    }
    clean_up_committed(table, SIZE_MAX); /* a committed batch may list rows that are freed here */
    for (unsigned i = 0; i < table->frozen_count; i++) {
        struct vxc_batch *batch = table->frozen[i];

        for (size_t at = 0; at < batch->count; at++) {
            if ((batch->rows[at]->flags & VXC_ROW_DETACHED) != 0) {
                vxc_row_free(batch->rows[at]);
            } else {
                make_dirty(table, batch->rows[at]);
            }
        }
        vxc_batch_free(batch);
    }
    table->frozen_count = 0;
    return true;
}

/* ---- the end of a turn ---- */

bool vxc_table_needs_cleanup(const struct vxc_table *table)
{
    return table->committed != NULL;
}

void vxc_table_limit_cache(struct vxc_table *table, uint64_t clean_bytes_max)
{
    table->clean_bytes_max = clean_bytes_max;
}

bool vxc_table_is_evicting(const struct vxc_table *table)
{
    return table->clean_rows > 0 &&
           table->clean_bytes + table->committed_bytes > table->clean_bytes_max;
}

static bool should_evict(void *data, struct vxc_row *row)
{
    if (row->epoch != 0) {
        return false;
    }
    if ((row->flags & VXC_ROW_REFERENCED) != 0) {
        row->flags &= (uint8_t)~VXC_ROW_REFERENCED;
        return false;
    }
    subtract_from_counters(data, row);
    return true;
}

/* CLOCK eviction: the hand sweeps the buckets and frees clean rows not used since its last pass. */
static void evict(struct vxc_table *table)
{
    size_t budget = EVICT_STEPS_PER_TURN + table->cached_in_turn_bytes / EVICT_BYTES_PER_STEP;

    if (table->clean_bytes > table->clean_bytes_max + table->clean_bytes_max / 8) {
        budget *= EVICT_URGENT_FACTOR;
    }
    for (size_t steps = 0; vxc_table_is_evicting(table) && steps < budget;) {
        steps += 1 + 2 * vxc_index_evict_from_next_bucket(&table->index, should_evict, table);
    }
}

void vxc_table_end_turn(struct vxc_table *table)
{
    vxc_check(table->open_scans == 0);
    clean_up_committed(table, CLEANUP_ROWS_PER_TURN);
    evict(table);
    table->cached_in_turn_bytes = 0;
    vxc_store_end_reads(table->store);
}

/* ---- inspection ---- */

uint64_t vxc_table_work_units_done(const struct vxc_table *table)
{
    return table->work;
}

void vxc_table_set_stall_meter(struct vxc_table *table, struct vxc_stall_meter meter)
{
    table->meter = meter;
}

bool vxc_table_has_stall_meter(const struct vxc_table *table)
{
    return table->meter.lap_us != NULL;
}

uint64_t vxc_table_stalled_us(const struct vxc_table *table)
{
    return table->stalled_us_total;
}

void vxc_table_stats(const struct vxc_table *table, struct vxc_table_stats *stats)
{
    *stats = (struct vxc_table_stats){
        .dirty_rows = table->dirty->count,
        .dirty_bytes = table->dirty->bytes,
        .clean_rows = table->clean_rows + table->committed_rows, /* effectively clean */
        .clean_bytes = table->clean_bytes + table->committed_bytes,
        .hits_total = table->hits_total,
        .misses_total = table->misses_total,
        .stalls_total = table->stalls_total,
        .stalled_us_total = table->stalled_us_total,
    };
    for (unsigned i = 0; i < table->frozen_count; i++) {
        stats->frozen_rows += table->frozen[i]->count;
        stats->frozen_bytes += table->frozen[i]->bytes;
        stats->queued_rows += i > 0 ? table->frozen[i]->count : 0;
        stats->queued_bytes += i > 0 ? table->frozen[i]->bytes : 0;
    }
}
