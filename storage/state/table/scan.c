/* Ordered scans of the table, which merge the rows in memory with those of the store. */
#include "storage/state/table/internal.h"

#include "base/memory.h"
#include "base/planted.h"

enum {
    OPEN_WORK = 4,        /* units of work for positioning a scan */
    PAGE_SIZE_MIN = 4096, /* bytes that a page fault reads */
};

/* A scan merges ordered sources: the dirty rows, each frozen batch and the store. On equal keys the
 * newest wins, in that order. A source advances only when the next row is requested, so reading
 * just the first row costs one step of each. */
struct vxc_table_scan {
    struct vxc_table_scan *next_idle;
    struct vxc_table *table;
    enum vxc_database db;
    struct vxc_row_key prefix;
    struct vxc_row_key from;
    bool after; /* skip a row equal to `from` */
    struct vxc_table_sorted_view_cursor batches[1 + VXC_TABLE_FROZEN_MAX]; /* the newest first */
    unsigned batch_count;
    struct vxc_row_key unpacked; /* the key of the last row that came from a batch */
    struct vxc_store_cursor *stored;
    bool stored_loaded; /* stored_key and stored_body hold the store's next row */
    bool stored_ended;
    struct vxc_slice stored_key;
    struct vxc_slice stored_body; /* see is_verified_late() */
    bool is_stored_verified;
    uintptr_t stored_page;  /* the page where the last stored row ends; 0 = none */
    struct vxc_row_key low; /* start of the current range without live rows, if low_known */
    bool low_known;
    /* `low` is from a remembered empty range, which even a single tombstone may extend */
    bool low_from_gap;
    /* a scan over whole objects skips elements of old generations */
    bool whole_objects;
    bool header_known;
    bool header_live;
    uint64_t header_id;
    uint64_t header_generation;
    struct vxc_buffer header_copy; /* copy of a header read from the store */
    struct vxc_error err; /* set by a failed step; a field, so that steps need not initialize one */
};

struct merged_row {
    struct vxc_slice key;
    struct vxc_slice body;
    bool dead;
    bool from_store;
};

static void copy_key(struct vxc_row_key *key, struct vxc_slice from)
{
    vxc_check(from.size <= sizeof key->data);
    if (from.size != 0) {
        memcpy(key->data, from.data, from.size);
    }
    key->size = (uint16_t)from.size;
}

static bool begins_with_prefix(const struct vxc_table_scan *scan, struct vxc_slice key)
{
    return key.size >= scan->prefix.size &&
           memcmp(key.data, scan->prefix.data, scan->prefix.size) == 0;
}

/* ---- ranges without live rows ---- */

/* The smallest key after all keys that begin with `prefix`; all 0xff if there is none. */
static void key_after_prefix(struct vxc_row_key *key, struct vxc_slice prefix)
{
    copy_key(key, prefix);
    while (key->size > 0 && key->data[key->size - 1] == 0xff) {
        key->size--;
    }
    if (key->size > 0) {
        key->data[key->size - 1]++;
    } else {
        memset(key->data, 0xff, sizeof key->data);
        key->size = sizeof key->data;
    }
}

static bool empty_range_contains(const struct vxc_table_empty_range *gap, struct vxc_slice key)
{
    return vxc_slice_compare(vxc_row_key_slice(&gap->low), key) <= 0 &&
           vxc_slice_compare(key, vxc_row_key_slice(&gap->high)) < 0;
}

static struct vxc_table_empty_range *find_empty_range(struct vxc_table_empty_ranges *gaps,
                                                      struct vxc_slice key)
{
    for (unsigned i = 0; i < gaps->count; i++) {
        if (empty_range_contains(&gaps->gaps[i], key)) {
            return &gaps->gaps[i];
        }
    }
    return NULL;
}

void vxc_table_truncate_empty_ranges(struct vxc_table *table, enum vxc_database db,
                                     struct vxc_slice key)
{
    struct vxc_table_empty_ranges *gaps = &table->gaps[db];

    for (unsigned i = 0; i < gaps->count; i++) {
        struct vxc_table_empty_range *gap = &gaps->gaps[i];

        if (!empty_range_contains(gap, key)) {
            continue;
        }
        copy_key(&gap->high, key);
        if (vxc_slice_equal(vxc_row_key_slice(&gap->low), key)) {
            *gap = gaps->gaps[--gaps->count];
            i--; /* recheck the range that moved into this slot */
        }
    }
}

static void remember_empty_range(struct vxc_table *table, enum vxc_database db,
                                 const struct vxc_row_key *low, struct vxc_slice high)
{
    struct vxc_table_empty_ranges *gaps = &table->gaps[db];
    struct vxc_table_empty_range *gap;

    if (vxc_slice_compare(vxc_row_key_slice(low), high) >= 0) {
        return;
    }
    if (gaps->gaps == NULL) {
        gaps->gaps = vxc_calloc(VXC_TABLE_GAPS, sizeof *gaps->gaps);
        if (gaps->gaps == NULL) {
            return; /* remembering empty ranges is only an optimization */
        }
    }
    gap = find_empty_range(gaps, vxc_row_key_slice(low));
    if (gap == NULL && gaps->count < VXC_TABLE_GAPS) {
        gap = &gaps->gaps[gaps->count++];
        copy_key(&gap->low, vxc_row_key_slice(low));
    } else if (gap == NULL) {
        gap = &gaps->gaps[gaps->replace_next++ % VXC_TABLE_GAPS];
        copy_key(&gap->low, vxc_row_key_slice(low));
    } else if (vxc_slice_compare(high, vxc_row_key_slice(&gap->high)) <= 0) {
        return;
    }
    copy_key(&gap->high, high);
}

/* Called when the scan reaches a live row or the end, `dead_rows` tombstones after scan->low. Scans
 * over whole objects remember no empty ranges, because a later put of a header can revive their
 * rows. */
static void finish_empty_range(struct vxc_table_scan *scan, size_t dead_rows, struct vxc_slice high)
{
    if (scan->low_known && !scan->whole_objects &&
        dead_rows >= (scan->low_from_gap ? 1 : VXC_TABLE_GAP_ROWS)) {
        remember_empty_range(scan->table, scan->db, &scan->low, high);
    }
}

/* The range after a live key begins with that key and a zero byte. */
static void begin_empty_range_after(struct vxc_table_scan *scan, struct vxc_slice key)
{
    scan->low_from_gap = false;
    scan->low_known = key.size < VXC_ROW_KEY_SIZE_MAX;
    if (scan->low_known) {
        copy_key(&scan->low, key);
        scan->low.data[scan->low.size++] = 0;
    }
}

/* Moves the start of the scan past a remembered empty range that contains it. Returns false if
 * nothing is left. */
static bool skip_known_empty_range(struct vxc_table_scan *scan)
{
    struct vxc_slice from = vxc_row_key_slice(&scan->from);
    const struct vxc_table_empty_range *gap = find_empty_range(&scan->table->gaps[scan->db], from);

    if (gap == NULL) {
        if (scan->after) {
            begin_empty_range_after(scan, from);
        } else {
            scan->low = scan->from;
            scan->low_known = true;
            scan->low_from_gap = false;
        }
        return true;
    }
    scan->low = gap->low;
    scan->low_known = true;
    scan->low_from_gap = true;
    scan->from = gap->high;
    scan->after = false;
    return begins_with_prefix(scan, vxc_row_key_slice(&scan->from));
}

/* ---- opening and closing ---- */

static struct vxc_table_scan *reuse_or_allocate_scan(struct vxc_table *table)
{
    struct vxc_table_scan *scan = table->idle_scans;

    if (scan != NULL) {
        table->idle_scans = scan->next_idle;
        return scan;
    }
    scan = vxc_calloc(1, sizeof *scan);
    if (scan == NULL) {
        vxc_fatal("out of memory for a scan");
    }
    return scan;
}

static void open_batch_and_store_cursors(struct vxc_table_scan *scan)
{
    struct vxc_table *table = scan->table;
    struct vxc_slice prefix = vxc_row_key_slice(&scan->prefix);
    struct vxc_slice from = vxc_row_key_slice(&scan->from);
    VXC_UNINITIALIZED struct vxc_packed_key buffer;
    const struct vxc_slice bound = vxc_key_pack_bound(scan->db, from, &buffer);

    scan->batch_count = 1 + table->frozen_count;
    for (unsigned i = 0; i < scan->batch_count; i++) {
        struct vxc_batch *batch = i == 0 ? table->dirty : table->frozen[table->frozen_count - i];

        table->work +=
            vxc_table_sorted_view_seek(&batch->views[scan->db], bound, &scan->batches[i]);
    }
    scan->stored_page = 0;
    vxc_table_measure_disk_wait(table, false);
    if (vxc_store_cursor_open(table->store, scan->db, prefix, from, &scan->stored, &scan->err) !=
        0) {
        vxc_table_latch_error(table, &scan->err);
        scan->stored = NULL;
        scan->stored_ended = true;
    }
}

struct vxc_table_scan *vxc_table_scan_open(struct vxc_table *table, enum vxc_database db,
                                           struct vxc_slice prefix, struct vxc_slice from,
                                           bool after)
{
    struct vxc_table_scan *scan = reuse_or_allocate_scan(table);

    scan->table = table;
    scan->db = db;
    copy_key(&scan->prefix, prefix);
    scan->after = after && vxc_slice_compare(from, prefix) >= 0;
    copy_key(&scan->from, vxc_slice_compare(from, prefix) < 0 ? prefix : from);
    scan->batch_count = 0;
    scan->stored = NULL;
    scan->stored_loaded = false;
    scan->stored_ended = false;
    scan->whole_objects = vxc_database_has_objects(db) && prefix.size < VXC_ROW_ELEMENT_KEY_MIN;
    scan->header_known = false;
    table->open_scans++;
    table->work += OPEN_WORK;
    scan->low_known = false;
    if (begins_with_prefix(scan, vxc_row_key_slice(&scan->from)) && skip_known_empty_range(scan)) {
        open_batch_and_store_cursors(scan);
    } else {
        scan->stored_ended = true;
    }
    return scan;
}

void vxc_table_scan_close(struct vxc_table_scan *scan)
{
    if (scan != NULL) {
        vxc_store_cursor_close(scan->stored);
        scan->table->open_scans--;
        scan->next_idle = scan->table->idle_scans;
        scan->table->idle_scans = scan;
    }
}

void vxc_table_scans_free(struct vxc_table *table)
{
    while (table->idle_scans != NULL) {
        struct vxc_table_scan *scan = table->idle_scans;

        table->idle_scans = scan->next_idle;
        for (unsigned i = 0; i <= VXC_TABLE_FROZEN_MAX; i++) {
            vxc_table_sorted_view_cursor_deinit(&scan->batches[i]);
        }
        vxc_buffer_free(&scan->header_copy);
        vxc_free(scan);
    }
    for (int db = 0; db < VXC_DB_COUNT; db++) {
        vxc_free(table->gaps[db].gaps);
    }
}

/* ---- the merge ---- */

/* A large row is verified only if the scan returns it. Otherwise one step could read any number of
 * bytes, in rows that have since been deleted or overwritten. */
static bool is_verified_late(struct vxc_slice stored)
{
    return stored.size > PAGE_SIZE_MIN && !VXC_PLANTED(scan_verifies_deleted_rows);
}

[[nodiscard]] static int verify_stored_row(struct vxc_table_scan *scan)
{
    scan->is_stored_verified = true;
    scan->table->work += scan->stored_body.size / VXC_WORK_UNIT_BYTES;
    return vxc_store_verify_row(scan->table->store, scan->db, scan->stored_key, scan->stored_body,
                                &scan->stored_body, &scan->err);
}

static void read_next_stored_row(struct vxc_table_scan *scan)
{
    int rv;

    if (scan->stored_loaded || scan->stored_ended) {
        return;
    }
    rv =
        vxc_store_cursor_find_next(scan->stored, &scan->stored_key, &scan->stored_body, &scan->err);
    scan->is_stored_verified = false;
    if (rv == 0 && !is_verified_late(scan->stored_body)) {
        rv = verify_stored_row(scan);
    }
    /* Disk waits are measured once per page: reading the clock for every row would slow the scan by
     * half. */
    const uintptr_t page =
        rv != 0 ? 0
                : ((uintptr_t)scan->stored_body.data + scan->stored_body.size - 1) / PAGE_SIZE_MIN;

    if (page == 0 || page != scan->stored_page) {
        vxc_table_measure_disk_wait(scan->table, true);
    }
    scan->stored_page = page;
    scan->stored_loaded = rv == 0;
    scan->stored_ended = rv != 0;
    if (rv != 0 && rv != VXC_ENOTFOUND) {
        vxc_table_latch_error(scan->table, &scan->err);
    }
}

/* False if the row is corrupt, which ends the rows of the store. */
static bool ensure_verified(struct vxc_table_scan *scan, struct merged_row *row)
{
    if (!row->from_store || scan->is_stored_verified) {
        return true;
    }
    scan->stored_ended = verify_stored_row(scan) != 0;
    vxc_table_measure_disk_wait(scan->table, true);
    if (scan->stored_ended) {
        vxc_table_latch_error(scan->table, &scan->err);
    }
    row->body = scan->stored_body;
    return !scan->stored_ended;
}

/* The newest row with the least key in the batches, or NULL. *holders gets a bit for each batch
 * that has this key. */
static struct vxc_row *smallest_row_in_batches(const struct vxc_table_scan *scan, unsigned *holders)
{
    struct vxc_row *least = NULL;

    *holders = 0;
    for (unsigned i = 0; i < scan->batch_count; i++) {
        struct vxc_row *row = scan->batches[i].row;
        int order;

        if (row == NULL) {
            continue;
        }
        order = least == NULL ? -1 : vxc_slice_compare(vxc_row_key_of(row), vxc_row_key_of(least));
        if (order < 0) {
            least = row;
            *holders = 1u << i;
        } else if (order == 0) {
            *holders |= 1u << i;
        }
    }
    return least;
}

/* Consumes the smallest key from all sources that have it, and returns the newest version. False at
 * the end. */
static bool take_next_merged_row(struct vxc_table_scan *scan, struct merged_row *out)
{
    unsigned holders;
    struct vxc_row *newest = smallest_row_in_batches(scan, &holders);
    struct vxc_slice key = {NULL, 0};
    int order;

    if (newest != NULL) {
        key = vxc_key_unpack(vxc_row_key_of(newest), &scan->unpacked);
        newest = begins_with_prefix(scan, key) ? newest : NULL;
    }
    read_next_stored_row(scan);
    if (newest == NULL && !scan->stored_loaded) {
        return false;
    }
    order = newest == NULL         ? 1
            : !scan->stored_loaded ? -1
                                   : vxc_slice_compare(key, scan->stored_key);
    if (order > 0) {
        *out = (struct merged_row){scan->stored_key, scan->stored_body, false, true};
        scan->stored_loaded = false;
        return true;
    }
    *out = (struct merged_row){key, vxc_row_value_of(newest), newest->deleted != 0, false};
    for (unsigned i = 0; i < scan->batch_count; i++) {
        if ((holders & 1u << i) != 0) {
            vxc_table_sorted_view_step(&scan->batches[i]);
        }
    }
    if (order == 0) {
        scan->stored_loaded = false;
    }
    return true;
}

/* ---- scans over whole objects ---- */

static void remember_object_header(struct vxc_table_scan *scan, uint64_t id, bool live,
                                   struct vxc_slice body)
{
    scan->header_known = true;
    scan->header_id = id;
    scan->header_live = live && body.size >= VXC_ROW_HEADER_SIZE_MIN;
    if (scan->header_live) {
        scan->header_generation = vxc_load_u64(body.data);
    }
}

/* Whether the row is an element of an old generation or of a deleted object. */
static bool is_stale_element(struct vxc_table_scan *scan, const struct merged_row *row)
{
    uint64_t id;

    if (row->key.size < VXC_ROW_OBJECT_ID_SIZE) {
        return false;
    }
    id = vxc_load_be64(row->key.data);
    if (row->key.size == VXC_ROW_OBJECT_ID_SIZE) {
        remember_object_header(scan, id, !row->dead, row->body);
        return false;
    }
    if (!scan->header_known || scan->header_id != id) {
        struct vxc_slice body = {NULL, 0};
        int rv = vxc_table_get(scan->table, scan->db,
                               vxc_slice(row->key.data, VXC_ROW_OBJECT_ID_SIZE), &body);

        remember_object_header(scan, id, rv == 0, body);
    }
    return !scan->header_live || row->key.size < VXC_ROW_ELEMENT_KEY_MIN ||
           vxc_load_be64(row->key.data + VXC_ROW_OBJECT_ID_SIZE) != scan->header_generation;
}

/* Seeks past a generation, because a cleared object can have any number of unreclaimed rows. */
static void skip_generation(struct vxc_table_scan *scan, struct vxc_slice key)
{
    if (key.size >= VXC_ROW_ELEMENT_KEY_MIN && !VXC_PLANTED(scan_reads_cleared_rows)) {
        key_after_prefix(&scan->from, vxc_slice(key.data, VXC_ROW_ELEMENT_KEY_MIN));
        scan->after = scan->stored_loaded = scan->stored_ended = false;
        vxc_store_cursor_close(scan->stored);
        open_batch_and_store_cursors(scan);
    }
}

/* ---- iteration ---- */

/* Zeroes the digest slot of a header from the store. In memory it is always zero. */
static struct vxc_slice without_digest(struct vxc_table_scan *scan, const struct merged_row *row)
{
    if (!row->from_store || !vxc_row_is_header(scan->db, row->key)) {
        return row->body;
    }
    vxc_buffer_clear(&scan->header_copy);
    if (vxc_buffer_append(&scan->header_copy, row->body.data, row->body.size) != 0) {
        vxc_fatal("out of memory for a scan");
    }
    memset(scan->header_copy.data + VXC_ROW_DIGEST_OFFSET, 0,
           VXC_ROW_HEADER_SIZE_MIN - VXC_ROW_DIGEST_OFFSET);
    return vxc_buffer_slice(&scan->header_copy);
}

bool vxc_table_scan_next(struct vxc_table_scan *scan, struct vxc_slice *key, struct vxc_slice *body)
{
    struct merged_row row;
    size_t dead_rows = 0;

    while (take_next_merged_row(scan, &row)) {
        scan->table->work++;
        if ((scan->after && vxc_slice_equal(row.key, vxc_row_key_slice(&scan->from))) ||
            !ensure_verified(scan, &row)) {
            continue;
        }
        if (scan->whole_objects && is_stale_element(scan, &row)) {
            skip_generation(scan, row.key);
            continue;
        }
        if (row.dead) {
            dead_rows++;
            continue;
        }
        finish_empty_range(scan, dead_rows, row.key);
        begin_empty_range_after(scan, row.key);
        *key = row.key;
        *body = without_digest(scan, &row);
        /* the verification has counted a stored row */
        scan->table->work += row.from_store ? 0 : body->size / VXC_WORK_UNIT_BYTES;
        return true;
    }
    if (scan->table->error.code == 0) {
        struct vxc_row_key end;

        key_after_prefix(&end, vxc_row_key_slice(&scan->prefix));
        finish_empty_range(scan, dead_rows, vxc_row_key_slice(&end));
    }
    return false;
}
