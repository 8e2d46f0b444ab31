/* Writes one commit to LMDB: the changed rows, the digests and the meta rows. Also reclaims the
 * rows of cleared objects.
 */
#include "storage/state/store/internal.h"

#include <errno.h>
#include <unistd.h>

#include "base/check.h"

enum { ROW_OVERHEAD_BYTES = 16 }; /* the most that a row needs beyond key and value */

enum {
    RECLAIM_AHEAD_PAGES = 256, /* few enough to stay cached until they are deleted */
    RECLAIM_AHEAD_VALUE_BYTES_MAX = 32 * 1024, /* for a larger value, a page fault is cheaper */
};

/* An LMDB write transaction in progress. The cursor follows the sorted changes, so that each leaf
 * page is visited once. */
struct write_transaction {
    struct vxc_store *store;
    const struct vxc_store_changes *changes;
    MDB_txn *txn;
    MDB_cursor *cursor; /* in the database being written */
    enum vxc_database db;
    struct vxc_row_key last; /* greatest key of the database before this commit */
    bool appending;          /* this change and all later ones sort after `last` */
    struct vxc_store_checksum_sums sums;
    bool garbage_left;
    uint64_t pages;         /* upper bound on the pages written */
    uint64_t pages_spilled; /* value of `pages` at the last spill */
    uint64_t added_bytes;   /* growth not yet counted in `pages`; less than a page */
};

struct object_header {
    bool found;
    uint64_t checksum;
    uint64_t generation;
    uint64_t digest;
};

static MDB_val to_val(struct vxc_slice s)
{
    return (MDB_val){s.size, (void *)(uintptr_t)s.data}; /* LMDB does not modify keys */
}

static uint64_t checksum_of(MDB_val value)
{
    return vxc_load_u64(value.mv_data);
}

static uint64_t checksum_of_change(const struct vxc_store_change *change)
{
    return vxc_row_checksum(change->db, change->key, change->value);
}

static struct vxc_store_change change_at(const struct write_transaction *c, size_t at,
                                         struct vxc_row_key *buffer)
{
    return c->changes->get(c->changes->data, at, buffer);
}

/* ---- rows ---- */

/* Moves the cursor to the stored row. While appending, returns MDB_NOTFOUND without a search. */
[[nodiscard]] static int find_stored_row(struct write_transaction *c, struct vxc_slice key,
                                         MDB_val *old)
{
    MDB_val k = to_val(key);
    int rc;

    if (!c->appending && vxc_slice_compare(key, vxc_row_key_slice(&c->last)) > 0) {
        c->appending = true;
    }
    if (c->appending) {
        return MDB_NOTFOUND;
    }
    rc = mdb_cursor_get(c->cursor, &k, old, MDB_SET_KEY);
    if (rc == 0 && old->mv_size < VXC_ROW_CHECKSUM_SIZE) {
        return MDB_CORRUPTED;
    }
    return rc;
}

[[nodiscard]] static int spill_if_due(struct write_transaction *c)
{
    const uint64_t pages = c->pages - c->pages_spilled;

    if (pages < vxc_store_spill_interval(c->store, c->pages)) {
        return 0;
    }
    c->pages_spilled = c->pages;
    return vxc_store_spill(c->store, c->txn, pages);
}

/* Writes checksum and body directly into the page. *value points there until the next write. */
[[nodiscard]] static int put_row(struct write_transaction *c, const struct vxc_store_change *change,
                                 unsigned flags, uint8_t **value)
{
    MDB_val k = to_val(change->key);
    MDB_val v = {VXC_ROW_CHECKSUM_SIZE + change->value.size, NULL};
    const int rc = mdb_cursor_put(c->cursor, &k, &v, flags | MDB_RESERVE);

    if (rc == 0) {
        *value = v.mv_data;
        vxc_store_u64(*value, checksum_of_change(change));
        if (change->value.size != 0) {
            memcpy(*value + VXC_ROW_CHECKSUM_SIZE, change->value.data, change->value.size);
        }
    }
    return rc;
}

/* Whether a put went into a page that the transaction had already copied, which is the usual case
 * in a large commit. A page that is copied now moves from the file's mapping to the heap. */
static bool was_updated_in_same_page(const struct write_transaction *c, const void *old,
                                     const void *value)
{
    const uintptr_t from = (uintptr_t)old;
    const uintptr_t to = (uintptr_t)value;

    return (from < to ? to - from : from - to) < c->store->page_size;
}

/* Estimates the pages that a put modifies. Even if it copies no page, it can split one, so its
 * bytes count twice: pages are half full at worst. */
static void count_pages_of_put(struct write_transaction *c, const struct vxc_store_change *change,
                               bool copied)
{
    const uint64_t size = VXC_ROW_CHECKSUM_SIZE + change->value.size;

    if (copied || size >= c->store->page_size / 4) {
        c->pages += 1 + size / c->store->page_size;
    } else {
        c->added_bytes += 2 * (ROW_OVERHEAD_BYTES + change->key.size + size);
        c->pages += c->added_bytes / c->store->page_size;
        c->added_bytes %= c->store->page_size;
    }
}

/* Puts or deletes one row, and replaces its old checksum in *sum with the new one. */
[[nodiscard]] static int commit_row(struct write_transaction *c,
                                    const struct vxc_store_change *change, uint64_t *sum)
{
    MDB_val old = {0, NULL};
    uint8_t *value;
    int rc = spill_if_due(c);

    if (rc != 0) {
        return rc;
    }
    rc = find_stored_row(c, change->key, &old);
    if (rc == 0) {
        *sum -= checksum_of(old);
        if (change->deleted) {
            c->pages++;
            return mdb_cursor_del(c->cursor, 0);
        }
    } else if (rc != MDB_NOTFOUND) {
        return rc;
    } else if (change->deleted) {
        return 0; /* created and deleted since the last commit */
    }
    rc = put_row(c, change, c->appending ? MDB_APPEND : 0, &value);
    if (rc == 0) {
        *sum += vxc_load_u64(value);
        count_pages_of_put(c, change,
                           !c->appending && !was_updated_in_same_page(c, old.mv_data, value));
    }
    return rc;
}

/* ---- local rows: meta and garbage ---- */

[[nodiscard]] static int put_node_local_row(struct write_transaction *c, enum vxc_database db,
                                            struct vxc_slice key, struct vxc_slice body,
                                            bool counted)
{
    MDB_val k = to_val(key);
    MDB_val old;
    MDB_val v = {VXC_ROW_CHECKSUM_SIZE + body.size, NULL};
    uint64_t checksum = vxc_row_checksum(db, key, body);
    int rc = mdb_get(c->txn, c->store->dbis[db], &k, &old);

    if (rc == 0 && old.mv_size < VXC_ROW_CHECKSUM_SIZE) {
        return MDB_CORRUPTED;
    }
    if (rc == 0 && counted) {
        c->sums.local -= checksum_of(old);
    }
    if (rc != 0 && rc != MDB_NOTFOUND) {
        return rc;
    }
    rc = mdb_put(c->txn, c->store->dbis[db], &k, &v, MDB_RESERVE);
    if (rc != 0) {
        return rc;
    }
    vxc_store_u64(v.mv_data, checksum);
    if (body.size != 0) {
        memcpy((uint8_t *)v.mv_data + VXC_ROW_CHECKSUM_SIZE, body.data, body.size);
    }
    if (counted) {
        c->sums.local += checksum;
    }
    return 0;
}

[[nodiscard]] static int add_garbage(struct write_transaction *c, uint64_t object_id,
                                     uint64_t generation)
{
    uint8_t key[VXC_STORE_GARBAGE_KEY_SIZE];

    key[0] = (uint8_t)c->db;
    vxc_store_be64(key + 1, object_id);
    vxc_store_be64(key + 9, generation);
    c->garbage_left = true;
    return put_node_local_row(c, VXC_DB_GARBAGE, vxc_slice(key, sizeof key), vxc_slice(NULL, 0),
                              true);
}

[[nodiscard]] static int write_meta(struct write_transaction *c, const struct vxc_store_meta *meta)
{
    uint8_t body[VXC_STORE_COMMIT_SIZE];
    int rc = put_node_local_row(c, VXC_DB_META, vxc_slice_of_string(VXC_STORE_KEY_CONFIGURATION),
                                meta->configuration, true);

    if (rc != 0) {
        return rc;
    }
    vxc_store_encode_commit_row(meta, &c->sums, body);
    return put_node_local_row(c, VXC_DB_META, vxc_slice_of_string(VXC_STORE_KEY_COMMIT),
                              vxc_slice(body, sizeof body), false);
}

/* ---- objects ---- */

[[nodiscard]] static int find_header(struct write_transaction *c, struct vxc_slice key,
                                     struct object_header *header)
{
    MDB_val old;
    int rc = find_stored_row(c, key, &old);

    *header = (struct object_header){0};
    if (rc == MDB_NOTFOUND) {
        return 0;
    }
    if (rc != 0) {
        return rc;
    }
    if (old.mv_size < VXC_ROW_CHECKSUM_SIZE + VXC_ROW_HEADER_SIZE_MIN) {
        return MDB_CORRUPTED;
    }
    const uint8_t *body = (const uint8_t *)old.mv_data + VXC_ROW_CHECKSUM_SIZE;
    *header = (struct object_header){
        .found = true,
        .checksum = checksum_of(old),
        .generation = vxc_load_u64(body),
        .digest = vxc_load_u64(body + VXC_ROW_DIGEST_OFFSET),
    };
    return 0;
}

[[nodiscard]] static int put_header(struct write_transaction *c,
                                    const struct vxc_store_change *change, unsigned flags,
                                    uint64_t digest)
{
    uint8_t *value;
    int rc = put_row(c, change, flags, &value);

    if (rc == 0) {
        vxc_store_u64(value + VXC_ROW_CHECKSUM_SIZE + VXC_ROW_DIGEST_OFFSET, digest);
        count_pages_of_put(c, change, true);
    }
    return rc;
}

[[nodiscard]] static int delete_header(struct write_transaction *c, struct vxc_slice key)
{
    MDB_val k = to_val(key);
    MDB_val old;
    int rc = mdb_cursor_get(c->cursor, &k, &old, MDB_SET_KEY);

    return rc != 0 ? rc : mdb_cursor_del(c->cursor, 0);
}

static bool is_of_same_object(const struct vxc_store_change *change,
                              const struct vxc_store_change *header)
{
    return change->db == header->db && change->key.size >= VXC_ROW_OBJECT_ID_SIZE &&
           memcmp(change->key.data, header->key.data, VXC_ROW_OBJECT_ID_SIZE) == 0;
}

/* Writes the elements of the header's generation, starting at change `at`. *end is the position
 * after the object's changes. */
[[nodiscard]] static int commit_elements(struct write_transaction *c,
                                         const struct vxc_store_change *header, size_t at,
                                         uint64_t *digest, size_t *end)
{
    for (; at < c->changes->count; at++) {
        VXC_UNINITIALIZED struct vxc_row_key buffer;
        const struct vxc_store_change element = change_at(c, at, &buffer);
        int rc;

        if (!is_of_same_object(&element, header)) {
            break;
        }
        vxc_check(element.key.size >= VXC_ROW_ELEMENT_KEY_MIN);
        if (header->deleted || vxc_load_be64(element.key.data + VXC_ROW_OBJECT_ID_SIZE) !=
                                   vxc_load_u64(header->value.data)) {
            continue; /* an old generation: never written, or already garbage */
        }
        rc = commit_row(c, &element, digest);
        if (rc != 0) {
            return rc;
        }
    }
    *end = at;
    return 0;
}

/* Writes an object's header, which sorts first, and its elements. The header is written last, when
 * the digest is known. A new header is also written first, to keep appending in key order. */
[[nodiscard]] static int commit_object(struct write_transaction *c,
                                       const struct vxc_store_change *change, size_t at,
                                       size_t *end)
{
    struct object_header old;
    bool same_generation;
    uint64_t digest;
    int rc;

    vxc_check(vxc_row_is_header(change->db, change->key)); /* the header precedes its elements */
    vxc_check(change->deleted || change->value.size >= VXC_ROW_HEADER_SIZE_MIN);
    rc = find_header(c, change->key, &old);
    if (rc != 0) {
        return rc;
    }
    same_generation =
        old.found && !change->deleted && old.generation == vxc_load_u64(change->value.data);
    digest = same_generation ? old.digest : 0;
    if (old.found) {
        c->sums.total -= old.checksum + old.digest;
        if (!same_generation) {
            rc = add_garbage(c, vxc_load_be64(change->key.data), old.generation);
        }
    } else if (!change->deleted) {
        rc = put_header(c, change, c->appending ? MDB_APPEND : 0, 0);
    }
    if (rc == 0) {
        rc = commit_elements(c, change, at + 1, &digest, end);
    }
    if (rc != 0) {
        return rc;
    }
    if (change->deleted) {
        return old.found ? delete_header(c, change->key) : 0;
    }
    c->sums.total += checksum_of_change(change) + digest;
    return old.found || digest != 0 ? put_header(c, change, 0, digest) : 0;
}

/* ---- garbage ---- */

static bool has_prefix(MDB_val key, struct vxc_slice prefix)
{
    return key.mv_size >= prefix.size && memcmp(key.mv_data, prefix.data, prefix.size) == 0;
}

/* Reads the pages of the next rows, and returns the number of rows. The deleting cursor cannot do
 * that, because it sees only copies of pages. Freeing a value reads only its first page. */
static size_t prefetch_garbage(struct write_transaction *c, MDB_dbi dbi, struct vxc_slice prefix,
                               size_t budget)
{
    struct vxc_read_ahead *ahead = &c->store->writer.read_ahead;
    const uint64_t end = ahead->pages + RECLAIM_AHEAD_PAGES;
    const void *leaf = NULL;
    MDB_cursor *cursor;
    MDB_val k = to_val(prefix), v;
    size_t rows = 1;

    if (mdb_cursor_open(c->txn, dbi, &cursor) != 0) {
        return budget;
    }
    if (mdb_cursor_get(cursor, &k, &v, MDB_SET_RANGE) == 0) {
        for (leaf = k.mv_data; rows < budget && ahead->pages < end; rows++) {
            if (mdb_cursor_get(cursor, &k, &v, MDB_NEXT) != 0 || !has_prefix(k, prefix)) {
                break;
            }
            v.mv_size = v.mv_size <= RECLAIM_AHEAD_VALUE_BYTES_MAX ? v.mv_size : 0;
            vxc_read_ahead_on_row(ahead, &leaf, k, v);
        }
    }
    mdb_cursor_close(cursor);
    return rows;
}

/* Deletes at most *budget rows whose key begins with `prefix`. Sets *emptied if none is left. */
[[nodiscard]] static int delete_rows_with_prefix(struct write_transaction *c, MDB_dbi dbi,
                                                 struct vxc_slice prefix, size_t *budget,
                                                 bool *emptied)
{
    MDB_cursor *cursor;
    MDB_val k = to_val(prefix);
    MDB_val v;
    size_t prefetched = 0; /* rows */
    int rc = mdb_cursor_open(c->txn, dbi, &cursor);

    *emptied = false;
    if (rc != 0) {
        return rc;
    }
    rc = mdb_cursor_get(cursor, &k, &v, MDB_SET_RANGE);
    while (rc == 0) {
        if (!has_prefix(k, prefix)) {
            rc = MDB_NOTFOUND;
            break;
        }
        if (*budget == 0) {
            break;
        }
        if (prefetched == 0) {
            prefetched = prefetch_garbage(c, dbi, prefix, *budget);
        }
        prefetched--;
        (*budget)--;
        c->pages++;
        rc = mdb_cursor_del(cursor, 0);
        if (rc == 0) {
            rc = mdb_cursor_get(cursor, &k, &v, MDB_NEXT);
        }
    }
    *emptied = rc == MDB_NOTFOUND;
    mdb_cursor_close(cursor);
    return rc == MDB_NOTFOUND ? 0 : rc;
}

[[nodiscard]] static int delete_garbage_rows(struct write_transaction *c)
{
    size_t budget = VXC_RECLAIM_ROWS_PER_COMMIT;
    MDB_cursor *cursor;
    MDB_val k;
    MDB_val v;
    int rc;

    if (!c->garbage_left) {
        return 0;
    }
    rc = mdb_cursor_open(c->txn, c->store->dbis[VXC_DB_GARBAGE], &cursor);
    if (rc != 0) {
        return rc;
    }
    rc = mdb_cursor_get(cursor, &k, &v, MDB_FIRST);
    while (rc == 0 && budget > 0) {
        const uint8_t *key = k.mv_data;
        bool emptied;

        if (k.mv_size != VXC_STORE_GARBAGE_KEY_SIZE || v.mv_size < VXC_ROW_CHECKSUM_SIZE ||
            key[0] >= VXC_DB_COUNT || !vxc_database_has_objects(key[0])) {
            rc = MDB_CORRUPTED;
            break;
        }
        uint8_t prefix[VXC_ROW_ELEMENT_KEY_MIN];
        uint64_t checksum = checksum_of(v);
        memcpy(prefix, key + 1, sizeof prefix);
        rc = delete_rows_with_prefix(c, c->store->dbis[key[0]], vxc_slice(prefix, sizeof prefix),
                                     &budget, &emptied);
        if (rc == 0 && emptied) {
            c->sums.local -= checksum;
            rc = mdb_cursor_del(cursor, 0);
            if (rc == 0) {
                rc = mdb_cursor_get(cursor, &k, &v, MDB_NEXT);
            }
        }
    }
    mdb_cursor_close(cursor);
    c->garbage_left = rc != MDB_NOTFOUND;
    return rc == MDB_NOTFOUND ? 0 : rc;
}

/* ---- transactions ---- */

[[nodiscard]] static int enter_database(struct write_transaction *c, enum vxc_database db)
{
    MDB_val k;
    MDB_val v;
    int rc;

    if (c->cursor != NULL) {
        mdb_cursor_close(c->cursor);
        c->cursor = NULL;
    }
    c->db = db;
    c->appending = false;
    rc = mdb_cursor_open(c->txn, c->store->dbis[db], &c->cursor);
    if (rc != 0) {
        return rc;
    }
    rc = mdb_cursor_get(c->cursor, &k, &v, MDB_LAST);
    if (rc == MDB_NOTFOUND) {
        c->appending = true;
        return 0;
    }
    if (rc == 0) {
        vxc_row_key_begin(&c->last);
        if (k.mv_size > sizeof c->last.data) {
            return MDB_CORRUPTED;
        }
        memcpy(c->last.data, k.mv_data, (size_t)k.mv_size);
        c->last.size = (uint16_t)k.mv_size;
    }
    return rc;
}

static void assert_change_is_valid(const struct vxc_store_change *change)
{
    vxc_check((unsigned)change->db < VXC_DB_COUNT && change->db != VXC_DB_GARBAGE);
    vxc_check(change->key.size > 0 && change->key.size <= VXC_ROW_KEY_SIZE_MAX);
    vxc_check(change->db != VXC_DB_META || change->key.size < sizeof VXC_STORE_KEY_PREFIX - 1 ||
              memcmp(change->key.data, VXC_STORE_KEY_PREFIX, sizeof VXC_STORE_KEY_PREFIX - 1) != 0);
}

[[nodiscard]] static int commit_rows(struct write_transaction *c)
{
    size_t at = 0;
    int rc = 0;

    c->db = VXC_DB_COUNT;
    while (at < c->changes->count && rc == 0) {
        VXC_UNINITIALIZED struct vxc_row_key buffer;
        const struct vxc_store_change change = change_at(c, at, &buffer);

        assert_change_is_valid(&change);
        if (change.db != c->db) {
            rc = enter_database(c, change.db);
            if (rc != 0) {
                break;
            }
        }
        if (vxc_database_has_objects(change.db)) {
            rc = commit_object(c, &change, at, &at);
        } else {
            rc = commit_row(c, &change, change.db == VXC_DB_META ? &c->sums.local : &c->sums.total);
            at++;
        }
    }
    if (c->cursor != NULL) {
        mdb_cursor_close(c->cursor);
        c->cursor = NULL;
    }
    return rc;
}

/* LMDB reports a short write on a full disk as EIO. errno distinguishes that from a real I/O error,
 * even if space has been freed since. */
[[nodiscard]] static int classify_write_error(int rc)
{
    return rc == EIO && errno != EIO ? ENOSPC : rc;
}

/* If writing the meta page runs out of space, LMDB marks the environment as failed, which stops the
 * node. On a copy-on-write file system, that may be the only write that needs space. So one byte of
 * the meta page that this commit replaces is rewritten first, while a failure is still harmless. */
[[nodiscard]] static int probe_meta_page_write(const struct write_transaction *c)
{
    mdb_filehandle_t fd;
    uint8_t byte;
    int rc = mdb_env_get_fd(c->store->env, &fd);

    if (rc == 0) {
        const off_t at = (off_t)vxc_lmdb_meta_offset(c->txn);

        rc = pread(fd, &byte, 1, at) == 1 && pwrite(fd, &byte, 1, at) == 1 ? 0 : errno;
    }
    return rc;
}

/* Commits the transaction, or aborts it if `rc` is an error. Updates the writer's state on
 * success. */
[[nodiscard]] static int finish_transaction(struct write_transaction *c, int rc,
                                            uint64_t applied_index)
{
    struct vxc_store_writer *writer = &c->store->writer;

    rc = rc != 0 ? rc : probe_meta_page_write(c);
    if (rc != 0) {
        rc = classify_write_error(rc);
        mdb_txn_abort(c->txn);
    } else {
        const uint64_t live_bytes = vxc_store_live_bytes(c->store, c->txn);

        rc = classify_write_error(mdb_txn_commit(c->txn));
        if (rc == 0) {
            writer->live_bytes = live_bytes;
            writer->freed_many_pages = c->pages * c->store->page_size >= VXC_COMMIT_PAGES_BYTES_MIN;
            writer->sums = c->sums;
            writer->garbage_left = c->garbage_left;
            writer->applied_index = applied_index;
        }
    }
    atomic_store(&c->store->writing, false);
    vxc_store_record_written_pages(c->store, c->pages);
    (void)pthread_mutex_unlock(&c->store->commit_mutex);
    return rc;
}

/* On success, holds commit_mutex until finish_transaction(). */
[[nodiscard]] static int begin_transaction(struct write_transaction *c, struct vxc_store *store)
{
    int rc;

    *c = (struct write_transaction){
        .store = store, .sums = store->writer.sums, .garbage_left = store->writer.garbage_left};
    vxc_store_drop_freed_pages(store);
    (void)pthread_mutex_lock(&store->commit_mutex);
    errno = 0; /* see classify_write_error() */
    rc = vxc_lmdb_begin(store->env, 0, &c->txn);
    atomic_store(&store->writing, rc == 0);
    if (rc != 0) {
        (void)pthread_mutex_unlock(&store->commit_mutex);
    }
    return rc;
}

void vxc_store_sort_job_changes(struct vxc_store_job *job)
{
    if (!job->sorted) {
        job->changes.sort(job->changes.data);
        job->sorted = true;
    }
}

int vxc_store_commit_job(struct vxc_store *store, struct vxc_store_job *job)
{
    struct write_transaction c;
    int rc;

    vxc_store_sort_job_changes(job);
    rc = begin_transaction(&c, store);
    if (rc != 0) {
        return rc;
    }
    c.changes = &job->changes;
    rc = commit_rows(&c);
    if (rc == 0 && vxc_store_is_paced(store, c.pages - c.pages_spilled)) {
        rc = vxc_store_spill(store, c.txn, c.pages - c.pages_spilled);
    }
    if (rc == 0) {
        rc = delete_garbage_rows(&c);
    }
    if (rc == 0) {
        rc = write_meta(&c, &job->meta);
    }
    return finish_transaction(&c, rc, job->meta.applied_index);
}

/* Also rewrites the commit row, because deleting garbage rows changes the local sum. */
int vxc_store_commit_garbage_deletion(struct vxc_store *store)
{
    struct vxc_store_meta meta = {0};
    struct vxc_store_checksum_sums sums;
    struct write_transaction c;
    MDB_val k = to_val(vxc_slice_of_string(VXC_STORE_KEY_COMMIT));
    MDB_val v;
    int rc = begin_transaction(&c, store);

    if (rc != 0) {
        return rc;
    }
    rc = delete_garbage_rows(&c);
    if (rc == 0) {
        rc = mdb_get(c.txn, store->dbis[VXC_DB_META], &k, &v);
    }
    if (rc == 0) {
        struct vxc_slice body;
        uint8_t raw[VXC_STORE_COMMIT_SIZE];

        if (vxc_store_row_decode(VXC_DB_META, vxc_slice_of_string(VXC_STORE_KEY_COMMIT), v, &body,
                                 NULL) != 0 ||
            vxc_store_decode_commit_row(body, &meta, &sums, NULL) != 0) {
            rc = MDB_CORRUPTED;
        } else {
            vxc_store_encode_commit_row(&meta, &c.sums, raw);
            rc = put_node_local_row(&c, VXC_DB_META, vxc_slice_of_string(VXC_STORE_KEY_COMMIT),
                                    vxc_slice(raw, sizeof raw), false);
        }
    }
    return finish_transaction(&c, rc, store->writer.applied_index);
}

int vxc_store_commit_initial_rows(struct vxc_store *store)
{
    static const struct vxc_store_meta meta = {0};
    uint8_t format[VXC_STORE_FORMAT_SIZE];
    struct write_transaction c;
    int rc = begin_transaction(&c, store);

    if (rc != 0) {
        return rc;
    }
    memcpy(format, VXC_STORE_FORMAT_MAGIC, 8);
    vxc_store_u32(format + 8, VXC_STORE_FORMAT_VERSION);
    rc = put_node_local_row(&c, VXC_DB_META, vxc_slice_of_string(VXC_STORE_KEY_FORMAT),
                            vxc_slice(format, sizeof format), true);
    if (rc == 0) {
        rc = write_meta(&c, &meta);
    }
    return finish_transaction(&c, rc, 0);
}
