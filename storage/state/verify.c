#include "storage/state/verify.h"

#include "base/memory.h"
#include "base/minmax.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/disk/cache_advice.h"
#include "storage/state/lmdb/page_copy.h"
#include "storage/state/store/internal.h"

/* ---- checksums and digests ---- */

/* Checks the digests of all objects at once, for rows in any order. Each generation of an object
 * has an odd pseudorandom weight. Its header adds the weighted digest and its elements subtract
 * their weighted checksums, which leaves 0. Generations that await reclamation have weight 0. */
struct weighted_digest_check {
    struct vxc_buffer garbage;               /* the sorted keys of VXC_DB_GARBAGE */
    uint8_t key[VXC_STORE_GARBAGE_KEY_SIZE]; /* garbage key of the last generation seen */
    uint64_t weight;                         /* cached weight of `key` */
    uint64_t sum;
    bool inconclusive;
};

struct checksum_tally {
    struct weighted_digest_check *balance; /* NULL if rows arrive in key order */
    enum vxc_database db;                  /* of the previous row; VXC_DB_COUNT at the start */
    const void *db_name; /* all rows of a database pass its name at the same address */
    /* the object being walked */
    bool object_open;
    uint64_t object_id;
    uint64_t generation;
    uint64_t digest_stored;
    uint64_t digest;
    /* totals of the whole state */
    struct vxc_store_checksum_sums sums;
    struct vxc_store_checksum_sums sums_stored;
    bool format_seen;
    bool commit_seen;
    struct vxc_store_meta meta;
    struct vxc_verify_report report;
};

[[nodiscard]] static int check_object_digest(struct checksum_tally *t, struct vxc_error *err)
{
    if (!t->object_open) {
        return 0;
    }
    t->object_open = false;
    if (t->digest != t->digest_stored) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "digest mismatch for object %" PRIu64 " in %s: stored %016" PRIx64
                             ", computed %016" PRIx64,
                             t->object_id, vxc_database_name(t->db), t->digest_stored, t->digest);
    }
    return 0;
}

/* Returns VXC_DB_COUNT for an unknown name. */
static enum vxc_database find_database(struct vxc_slice name)
{
    int db = 0;

    while (db < VXC_DB_COUNT &&
           !vxc_slice_equal(name, vxc_slice_of_string(vxc_database_name((enum vxc_database)db)))) {
        db++;
    }
    return (enum vxc_database)db;
}

[[nodiscard]] static int enter_database(struct checksum_tally *t, struct vxc_slice name,
                                        struct vxc_error *err)
{
    enum vxc_database db;
    int rv;

    if (t->db != VXC_DB_COUNT && name.data == t->db_name) {
        return 0;
    }
    rv = check_object_digest(t, err);
    if (rv != 0) {
        return rv;
    }
    db = find_database(name);
    if (db == VXC_DB_COUNT) {
        return vxc_error_set(err, VXC_ECORRUPT, "unknown database name");
    }
    t->db = db;
    t->db_name = name.data;
    return 0;
}

static int compare_garbage(const void *a, const void *b)
{
    return memcmp(a, b, VXC_STORE_GARBAGE_KEY_SIZE);
}

static inline uint64_t generation_weight(struct weighted_digest_check *b, enum vxc_database db,
                                         uint64_t id, uint64_t generation)
{
    if (b->key[0] != db || vxc_load_be64(b->key + 1) != id ||
        vxc_load_be64(b->key + 9) != generation) {
        const struct vxc_slice key = vxc_slice(b->key, sizeof b->key);

        b->key[0] = (uint8_t)db;
        vxc_store_be64(b->key + 1, id);
        vxc_store_be64(b->key + 9, generation);
        b->weight = vxc_row_checksum(VXC_DB_GARBAGE, key, vxc_slice(NULL, 0)) | 1;
        if (b->garbage.size != 0 && bsearch(key.data, b->garbage.data, b->garbage.size / key.size,
                                            key.size, compare_garbage) != NULL) {
            b->weight = 0;
        }
    }
    return b->weight;
}

static void add_row_to_weighted_sum(struct checksum_tally *t, struct vxc_slice key,
                                    struct vxc_slice body, uint64_t checksum)
{
    struct weighted_digest_check *b = t->balance;
    const uint64_t id = vxc_load_be64(key.data);

    if (key.size == VXC_ROW_OBJECT_ID_SIZE) {
        const uint64_t digest = vxc_load_u64(body.data + VXC_ROW_DIGEST_OFFSET);
        const uint64_t weight = generation_weight(b, t->db, id, vxc_load_u64(body.data));

        b->sum += weight * digest;
        b->inconclusive = b->inconclusive || weight == 0;
        t->sums.total += checksum + digest;
    } else {
        const uint64_t generation = vxc_load_be64(key.data + VXC_ROW_OBJECT_ID_SIZE);

        b->sum -= generation_weight(b, t->db, id, generation) * checksum;
    }
}

[[nodiscard]] static int tally_object_row(struct checksum_tally *t, struct vxc_slice key,
                                          struct vxc_slice body, uint64_t checksum,
                                          struct vxc_error *err)
{
    uint64_t id;

    if (key.size != VXC_ROW_OBJECT_ID_SIZE && key.size < VXC_ROW_ELEMENT_KEY_MIN) {
        return vxc_error_set(err, VXC_ECORRUPT, "invalid row key (%zu bytes) in %s", key.size,
                             vxc_database_name(t->db));
    }
    if (t->balance != NULL) {
        add_row_to_weighted_sum(t, key, body, checksum);
        return 0;
    }
    id = vxc_load_be64(key.data);
    if (t->object_open && id != t->object_id) {
        int rv = check_object_digest(t, err);

        if (rv != 0) {
            return rv;
        }
    }
    if (key.size == VXC_ROW_OBJECT_ID_SIZE) {
        t->object_open = true;
        t->object_id = id;
        t->generation = vxc_load_u64(body.data);
        t->digest_stored = vxc_load_u64(body.data + VXC_ROW_DIGEST_OFFSET);
        t->digest = 0;
        t->sums.total += checksum + t->digest_stored;
    } else if (t->object_open &&
               vxc_load_be64(key.data + VXC_ROW_OBJECT_ID_SIZE) == t->generation) {
        t->digest += checksum;
    } /* otherwise the row awaits reclamation */
    return 0;
}

[[nodiscard]] static int tally_meta_row(struct checksum_tally *t, struct vxc_slice key,
                                        struct vxc_slice body, uint64_t checksum,
                                        struct vxc_error *err)
{
    if (vxc_slice_equal(key, vxc_slice_of_string(VXC_STORE_KEY_COMMIT))) {
        t->commit_seen = true;
        return vxc_store_decode_commit_row(body, &t->meta, &t->sums_stored, err);
    }
    t->sums.local += checksum;
    if (vxc_slice_equal(key, vxc_slice_of_string(VXC_STORE_KEY_FORMAT))) {
        t->format_seen = true;
        return vxc_store_format_check(body, err);
    }
    return 0;
}

[[nodiscard]] static int on_row(void *data, struct vxc_slice database, struct vxc_slice key,
                                struct vxc_slice value, struct vxc_error *err)
{
    struct checksum_tally *t = data;
    struct vxc_slice body;
    uint64_t checksum;
    int rv = enter_database(t, database, err);

    if (rv == 0) {
        MDB_val v = {value.size, (void *)(uintptr_t)value.data};

        rv = vxc_store_row_decode(t->db, key, v, &body, err);
    }
    if (rv != 0) {
        return rv;
    }
    checksum = vxc_load_u64(value.data);
    t->report.rows++;
    t->report.bytes += key.size + value.size;
    if (vxc_database_has_objects(t->db)) {
        return tally_object_row(t, key, body, checksum, err);
    }
    if (t->db == VXC_DB_META) {
        return tally_meta_row(t, key, body, checksum, err);
    }
    if (t->db == VXC_DB_GARBAGE) {
        t->sums.local += checksum;
        if (t->balance != NULL && key.size == VXC_STORE_GARBAGE_KEY_SIZE &&
            vxc_buffer_append(&t->balance->garbage, key.data, key.size) != 0) {
            return vxc_error_set(err, VXC_ENOMEM, "out of memory");
        }
    } else {
        t->sums.total += checksum;
    }
    return 0;
}

[[nodiscard]] static int compare_sums(struct checksum_tally *t, const char *path,
                                      struct vxc_error *err)
{
    int rv = check_object_digest(t, err);

    if (rv != 0) {
        return vxc_error_prefix(err, "%s", path);
    }
    if (!t->format_seen || !t->commit_seen) {
        return vxc_error_set(err, VXC_EFOREIGN,
                             "%s: not a vertx-cluster state file: the metadata rows are missing",
                             path);
    }
    if (t->sums.total != t->sums_stored.total) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: state digest mismatch: stored %016" PRIx64
                             ", computed %016" PRIx64,
                             path, t->sums_stored.total, t->sums.total);
    }
    if (t->sums.local != t->sums_stored.local) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s: checksum mismatch for the local rows: stored %016" PRIx64
                             ", computed %016" PRIx64,
                             path, t->sums_stored.local, t->sums.local);
    }
    t->report.applied_index = t->meta.applied_index;
    t->report.digest = t->sums.total;
    return 0;
}

/* The garbage rows must be known before any object row is checked. The name of their database sorts
 * before those of the databases with objects. */
static bool needs_key_order(void *data, struct vxc_slice database)
{
    const struct checksum_tally *t = data;

    return t->balance == NULL || find_database(database) == VXC_DB_GARBAGE;
}

[[nodiscard]] static int verify_commit(struct vxc_mapped_file file, const char *path,
                                       const struct vxc_pages_meta *meta,
                                       struct vxc_pages_copy *copy,
                                       struct vxc_verify_report *report, struct vxc_error *err)
{
    struct weighted_digest_check balance = {0};
    struct checksum_tally t = {.balance = &balance, .db = VXC_DB_COUNT};
    const struct vxc_pages_visitor visitor = {&t, on_row, needs_key_order, copy};
    int rv = vxc_pages_walk(file, path, meta, &visitor, err);

    vxc_buffer_free(&balance.garbage);
    if (rv == 0 && (balance.sum != 0 || balance.inconclusive)) {
        t = (struct checksum_tally){.db =
                                        VXC_DB_COUNT}; /* only key order can identify the object */
        rv = vxc_pages_walk(file, path, meta, &visitor, err);
    }
    if (rv == 0) {
        rv = compare_sums(&t, path, err);
    }
    if (rv == 0) {
        *report = t.report;
    }
    return rv;
}

int vxc_verify_file(int fd, const char *path, struct vxc_verify_report *report,
                    struct vxc_error *err)
{
    struct vxc_pages_meta meta;
    const int rv = vxc_pages_read_meta(fd, path, &meta, err);

    return rv != 0
               ? rv
               : verify_commit((struct vxc_mapped_file){.fd = fd}, path, &meta, NULL, report, err);
}

int vxc_verify_for_copy(struct vxc_mapped_file file, struct vxc_pages_copy *copy,
                        struct vxc_error *err)
{
    struct vxc_verify_report report;

    return verify_commit(file, copy->path, &copy->meta, copy, &report, err);
}

/* ---- incremental verification of an open state ---- */

struct vxc_verify_walk {
    struct checksum_tally tally;
    const struct vxc_store *store;
    MDB_txn *txn;
    MDB_cursor *cursor; /* cursor in `db`; NULL before its first row */
    enum vxc_database db;
    struct vxc_read_ahead ahead;
    const void *leaf;
    /* For estimating the offset in the compact copy. A cursor reveals no branch pages, so they are
     * assumed to be spread evenly. */
    uint64_t first_byte, end_byte; /* extent of `db` in the copy */
    uint64_t first_page;           /* ahead.pages at the start of `db` */
    double bytes_per_page;
};

/* Returns the next database in name order, as LMDB copies them; VXC_DB_COUNT after the last. */
static enum vxc_database database_after(const char *name)
{
    enum vxc_database next = VXC_DB_COUNT;

    for (enum vxc_database db = 0; db < VXC_DB_COUNT; db++) {
        if (strcmp(vxc_database_name(db), name) > 0 &&
            (next == VXC_DB_COUNT || strcmp(vxc_database_name(db), vxc_database_name(next)) < 0)) {
            next = db;
        }
    }
    return next;
}

struct vxc_verify_walk *vxc_verify_walk_begin(const struct vxc_store *store, MDB_txn *txn)
{
    struct vxc_verify_walk *walk = vxc_malloc(sizeof *walk);

    if (walk == NULL) {
        mdb_txn_abort(txn);
        return NULL;
    }
    *walk = (struct vxc_verify_walk){.tally.db = VXC_DB_COUNT, .store = store, .txn = txn};
    walk->db = database_after("");
    vxc_read_ahead_init(&walk->ahead, store->env, &store->file);
    return walk;
}

[[nodiscard]] static int open_database(struct vxc_verify_walk *w)
{
    MDB_stat stat;
    const int rc = mdb_stat(w->txn, w->store->dbis[w->db], &stat);

    if (rc != 0) {
        return rc;
    }
    w->first_page = w->ahead.pages;
    w->first_byte = w->end_byte;
    w->end_byte += vxc_lmdb_database_bytes(&stat);
    w->bytes_per_page = (double)(w->end_byte - w->first_byte) /
                        (double)vxc_max_u64(stat.ms_leaf_pages + stat.ms_overflow_pages, 1);
    return mdb_cursor_open(w->txn, w->store->dbis[w->db], &w->cursor);
}

static uint64_t estimate_copy_offset(const struct vxc_verify_walk *w)
{
    return w->first_byte + (uint64_t)((double)(w->ahead.pages - w->first_page) * w->bytes_per_page);
}

[[nodiscard]] static int verify_next_row(struct vxc_verify_walk *w, struct vxc_error *err)
{
    const char *name = vxc_database_name(w->db);
    MDB_val k, v;
    int rc = w->store->db_known[w->db] ? 0 : MDB_NOTFOUND;

    if (rc == 0 && w->cursor == NULL) {
        rc = open_database(w);
    }
    rc = rc != 0 ? rc : mdb_cursor_get(w->cursor, &k, &v, MDB_NEXT);
    if (rc == MDB_NOTFOUND) {
        mdb_cursor_close(w->cursor);
        w->cursor = NULL;
        w->db = database_after(name);
        return w->db < VXC_DB_COUNT ? 0 : compare_sums(&w->tally, w->store->path, err);
    }
    if (rc != 0) {
        return vxc_store_set_error(w->store, err, rc, name);
    }
    vxc_read_ahead_on_row(&w->ahead, &w->leaf, k, v);
    if (v.mv_size > w->store->page_size) {
        vxc_cache_advice_will_need_mapped(v.mv_data, (size_t)v.mv_size);
    }
    return on_row(&w->tally, vxc_slice_of_string(name), vxc_slice(k.mv_data, (size_t)k.mv_size),
                  vxc_slice(v.mv_data, (size_t)v.mv_size), err) == 0
               ? 0
               : vxc_error_prefix(err, "%s/data.mdb", w->store->path);
}

int vxc_verify_walk_advance_to(struct vxc_verify_walk *walk, uint64_t bytes, struct vxc_error *err)
{
    struct vxc_error cause = {0};
    int rv = 0;

    while (rv == 0 && walk->db < VXC_DB_COUNT &&
           (bytes == UINT64_MAX || estimate_copy_offset(walk) < bytes)) {
        rv = verify_next_row(walk, &cause);
    }
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", cause.text);
}

void vxc_verify_walk_end(struct vxc_verify_walk *walk)
{
    if (walk != NULL) {
        vxc_read_ahead_deinit(&walk->ahead); /* first, because the transaction keeps the map */
        mdb_cursor_close(walk->cursor);
        mdb_txn_abort(walk->txn);
        vxc_free(walk);
    }
}

/* ---- a state directory ---- */

int vxc_verify_state(const char *path, struct vxc_verify_report *report, struct vxc_error *err)
{
    char *file = NULL;
    int fd;
    int rv = vxc_verify_state_exists(path, err);

    if (rv != 0) {
        return rv;
    }
    file = vxc_format("%s/data.mdb", path);
    if (file == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    fd = open(file, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        rv = vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", file, strerror(errno));
    } else {
        rv = vxc_verify_file_in_child(fd, file, NULL, report, err);
        (void)close(fd);
    }
    vxc_free(file);
    return rv;
}

/* ---- presence of a state ---- */

[[nodiscard]] static int directory_is_empty(const char *path, bool *empty, struct vxc_error *err)
{
    DIR *dir = opendir(path);
    const struct dirent *entry;

    if (dir == NULL) {
        return errno == ENOENT ? vxc_error_set(err, VXC_ENOTFOUND, "%s: no state found", path)
                               : vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", path,
                                               strerror(errno));
    }
    *empty = true;
    while ((entry = readdir(dir)) != NULL) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0) {
            *empty = false;
        }
    }
    (void)closedir(dir);
    return 0;
}

int vxc_verify_state_exists(const char *path, struct vxc_error *err)
{
    char *file = NULL;
    struct stat info;
    bool empty = false;
    int rv = directory_is_empty(path, &empty, err);

    if (rv != 0) {
        return rv;
    }
    if (empty) {
        return vxc_error_set(err, VXC_ENOTFOUND, "%s: no state found", path);
    }
    file = vxc_format("%s/data.mdb", path);
    if (file == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (lstat(file, &info) != 0) {
        rv = errno == ENOENT
                 ? vxc_error_set(err, VXC_ECORRUPT, "%s: the file is missing", file)
                 : vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s", file, strerror(errno));
    } else if (!S_ISREG(info.st_mode)) {
        rv = vxc_error_set(err, VXC_ECORRUPT, "%s: not a regular file", file);
    }
    vxc_free(file);
    return rv;
}
