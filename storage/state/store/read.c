/* Reads of the last commit on the loop thread: lookups, cursors and the meta rows. */
#include "storage/state/store/internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/system/thread.h"
#include "storage/disk/cache_advice.h"

struct vxc_store_cursor {
    struct vxc_store_cursor *next; /* in the store's list of idle cursors */
    struct vxc_store *store;
    enum vxc_database db;
    MDB_cursor *cursor;
    struct vxc_row_key prefix;
    struct vxc_row_key from;
    uint64_t reopen_count; /* reopen count at creation; the cursor is stale if that changes */
    const void *leaf;      /* see vxc_read_ahead_on_row() */
    bool is_positioned;
};

static MDB_val to_val(struct vxc_slice s)
{
    return (MDB_val){s.size, (void *)(uintptr_t)s.data}; /* only read */
}

int vxc_store_begin_read(struct vxc_store *store, struct vxc_error *err)
{
    int rc;

    if (store->reading) {
        return 0;
    }
    /* the loop thread may have started before the SIGBUS handler of lock_guard.c was installed */
    vxc_thread_unblock_sigbus();
    rc = store->reader == NULL ? vxc_lmdb_begin(store->env, MDB_RDONLY, &store->reader)
                               : mdb_txn_renew(store->reader);
    if (rc != 0) {
        return vxc_store_set_error(store, err, rc, "begin a read transaction");
    }
    store->reading = true;
    return 0;
}

void vxc_store_end_reads(struct vxc_store *store)
{
    if (store->reading) {
        mdb_txn_reset(store->reader);
        store->reading = false;
    }
}

int vxc_store_verify_row(struct vxc_store *store, enum vxc_database db, struct vxc_slice key,
                         struct vxc_slice stored, struct vxc_slice *body, struct vxc_error *err)
{
    const MDB_val value = to_val(stored);
    int rv;

    if (value.mv_size > store->page_size) {
        vxc_cache_advice_will_need_mapped(value.mv_data, (size_t)value.mv_size);
    }
    rv = vxc_store_row_decode(db, key, value, body, err);
    if (rv != 0) {
        (void)vxc_error_prefix(err, "%s/data.mdb", store->path);
    }
    vxc_store_touch_cached_pages(store, value);
    return rv;
}

int vxc_store_find(struct vxc_store *store, enum vxc_database db, struct vxc_slice key,
                   struct vxc_slice *stored, struct vxc_error *err)
{
    MDB_val k = to_val(key);
    MDB_val v;
    int rc = vxc_store_begin_read(store, err);

    if (rc != 0) {
        return rc;
    }
    if (!store->db_known[db]) {
        return VXC_ENOTFOUND;
    }
    rc = mdb_get(store->reader, store->dbis[db], &k, &v);
    if (rc == MDB_NOTFOUND) {
        return VXC_ENOTFOUND;
    }
    if (rc != 0) {
        return vxc_store_set_error(store, err, rc, vxc_database_name(db));
    }
    *stored = vxc_slice(v.mv_data, (size_t)v.mv_size);
    return 0;
}

int vxc_store_get(struct vxc_store *store, enum vxc_database db, struct vxc_slice key,
                  struct vxc_slice *body, struct vxc_error *err)
{
    struct vxc_slice stored = {0};
    const int rv = vxc_store_find(store, db, key, &stored, err);

    return rv != 0 ? rv : vxc_store_verify_row(store, db, key, stored, body, err);
}

/* ---- cursors ---- */

static void copy_key(struct vxc_row_key *key, struct vxc_slice from)
{
    vxc_check(from.size <= sizeof key->data);
    if (from.size != 0) {
        memcpy(key->data, from.data, from.size);
    }
    key->size = (uint16_t)from.size;
}

/* Reuses an idle cursor if possible, because every message may need a short scan. */
static struct vxc_store_cursor *reuse_or_allocate_cursor(struct vxc_store *store,
                                                         enum vxc_database db)
{
    struct vxc_store_cursor **link = &store->idle_cursors;
    struct vxc_store_cursor *cursor;

    while (*link != NULL && (*link)->db != db) {
        link = &(*link)->next;
    }
    cursor = *link;
    if (cursor != NULL) {
        *link = cursor->next;
        return cursor;
    }
    cursor = vxc_calloc(1, sizeof *cursor);
    if (cursor != NULL) {
        cursor->store = store;
        cursor->db = db;
        cursor->reopen_count = store->stats.reopens_total;
    }
    return cursor;
}

int vxc_store_cursor_open(struct vxc_store *store, enum vxc_database db, struct vxc_slice prefix,
                          struct vxc_slice from, struct vxc_store_cursor **cursor,
                          struct vxc_error *err)
{
    struct vxc_store_cursor *c;
    int rc = vxc_store_begin_read(store, err);

    if (rc != 0) {
        return rc;
    }
    c = reuse_or_allocate_cursor(store, db);
    if (c == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for a cursor");
    }
    if (store->db_known[db]) {
        rc = c->cursor == NULL ? mdb_cursor_open(store->reader, store->dbis[db], &c->cursor)
                               : mdb_cursor_renew(store->reader, c->cursor);
    }
    if (rc != 0) {
        vxc_store_cursor_close(c);
        return vxc_store_set_error(store, err, rc, "open a cursor");
    }
    copy_key(&c->prefix, prefix);
    copy_key(&c->from, vxc_slice_compare(from, prefix) < 0 ? prefix : from);
    c->is_positioned = false;
    *cursor = c;
    return 0;
}

int vxc_store_cursor_find_next(struct vxc_store_cursor *cursor, struct vxc_slice *key,
                               struct vxc_slice *stored, struct vxc_error *err)
{
    const bool is_step = cursor->is_positioned;
    MDB_val k;
    MDB_val v;
    int rc;

    vxc_check(cursor->store->reading); /* a cursor is valid only within its turn */
    if (cursor->cursor == NULL) {
        return VXC_ENOTFOUND;
    }
    if (is_step) {
        rc = mdb_cursor_get(cursor->cursor, &k, &v, MDB_NEXT);
    } else if (cursor->from.size == 0) {
        rc = mdb_cursor_get(cursor->cursor, &k, &v, MDB_FIRST);
    } else {
        k = to_val(vxc_row_key_slice(&cursor->from));
        rc = mdb_cursor_get(cursor->cursor, &k, &v, MDB_SET_RANGE);
    }
    cursor->is_positioned = true;
    if (rc == MDB_NOTFOUND) {
        return VXC_ENOTFOUND;
    }
    if (rc != 0) {
        return vxc_store_set_error(cursor->store, err, rc, vxc_database_name(cursor->db));
    }
    if (k.mv_size < cursor->prefix.size ||
        memcmp(k.mv_data, cursor->prefix.data, cursor->prefix.size) != 0) {
        return VXC_ENOTFOUND;
    }
    if (is_step) {
        vxc_read_ahead_on_row(&cursor->store->read_ahead, &cursor->leaf, k, v);
    } else {
        cursor->leaf = k.mv_data;
    }
    *key = vxc_slice(k.mv_data, (size_t)k.mv_size);
    *stored = vxc_slice(v.mv_data, (size_t)v.mv_size);
    return 0;
}

int vxc_store_cursor_next(struct vxc_store_cursor *cursor, struct vxc_slice *key,
                          struct vxc_slice *body, struct vxc_error *err)
{
    struct vxc_slice stored = {0};
    const int rv = vxc_store_cursor_find_next(cursor, key, &stored, err);

    return rv != 0 ? rv : vxc_store_verify_row(cursor->store, cursor->db, *key, stored, body, err);
}

static void free_cursor(struct vxc_store_cursor *cursor)
{
    if (cursor->cursor != NULL) {
        /* a read cursor may outlive its transaction and environment */
        mdb_cursor_close(cursor->cursor);
    }
    vxc_free(cursor);
}

void vxc_store_cursor_close(struct vxc_store_cursor *cursor)
{
    if (cursor != NULL && cursor->reopen_count != cursor->store->stats.reopens_total) {
        free_cursor(cursor);
    } else if (cursor != NULL) {
        cursor->next = cursor->store->idle_cursors;
        cursor->store->idle_cursors = cursor;
    }
}

void vxc_store_free_cursors(struct vxc_store *store)
{
    while (store->idle_cursors != NULL) {
        struct vxc_store_cursor *cursor = store->idle_cursors;

        store->idle_cursors = cursor->next;
        free_cursor(cursor);
    }
}

/* ---- meta ---- */

[[nodiscard]] static int load_meta_row(struct vxc_store *store, const char *name,
                                       struct vxc_slice *body, struct vxc_error *err)
{
    int rc = vxc_store_get(store, VXC_DB_META, vxc_slice_of_string(name), body, err);

    if (rc == VXC_ENOTFOUND) {
        return vxc_error_set(err, VXC_ECORRUPT, "%s/data.mdb: row %s is missing from database meta",
                             store->path, name);
    }
    return rc;
}

int vxc_store_load_meta(struct vxc_store *store, struct vxc_store_checksum_sums *sums,
                        struct vxc_error *err)
{
    struct vxc_slice body;
    int rc =
        vxc_store_get(store, VXC_DB_META, vxc_slice_of_string(VXC_STORE_KEY_FORMAT), &body, err);

    if (rc == VXC_ENOTFOUND) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "%s/data.mdb: the LMDB file belongs to another program", store->path);
    }
    if (rc == 0) {
        rc = vxc_store_format_check(body, err);
    }
    if (rc != 0) {
        return rc;
    }
    rc = load_meta_row(store, VXC_STORE_KEY_COMMIT, &body, err);
    if (rc == 0) {
        rc = vxc_store_decode_commit_row(body, &store->meta, sums, err);
    }
    if (rc == 0) {
        rc = load_meta_row(store, VXC_STORE_KEY_CONFIGURATION, &body, err);
    }
    if (rc != 0) {
        return rc;
    }
    vxc_buffer_clear(&store->configuration);
    if (vxc_buffer_append(&store->configuration, body.data, body.size) != 0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the Raft configuration");
    }
    store->meta.configuration = vxc_buffer_slice(&store->configuration);
    return 0;
}
