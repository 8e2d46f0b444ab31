/* The page verifier accepts every file that LMDB writes, and finds the same rows in it.
 * verify_test.c has the corrupt files. */
#include "unit/storage/lmdb_fixture.h"

#include "storage/state/lmdb/pages.h"
#include "storage/state/lmdb/spill.h"

enum {
    WORKLOADS = 60, /* unless VXC_LMDB_WORKLOADS is set */
    COMMITS = 50,   /* per workload */
    DATABASES = 3,
    READERS = 2,
};

struct workload {
    uint64_t random;
    uint32_t page_size;
    size_t keys, key_size_max;
    char *directory;
    char path[PATH_SIZE];
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbis[DATABASES];
    MDB_txn *readers[READERS];
    uint64_t appended;
};

static unsigned files_verified;

static size_t draw(struct workload *w, size_t bound)
{
    return random_below(&w->random, bound);
}

/* ---- comparison with LMDB ---- */

static uint64_t fold(uint64_t hash, const void *key, size_t key_size, const void *value,
                     size_t value_size)
{
    const uint64_t last = value_size == 0 ? 0 : ((const uint8_t *)value)[value_size - 1];
    uint64_t row = ((vxc_load_u64(key) * 31 + key_size) * 31 + value_size) * 31 + last;

    return hash + random_below(&row, SIZE_MAX); /* independent of the order of rows */
}

static int on_row(void *data, struct vxc_slice database, struct vxc_slice key,
                  struct vxc_slice value, struct vxc_error *err)
{
    uint64_t *hash = data;

    (void)database;
    (void)err;
    *hash = fold(*hash, key.data, key.size, value.data, value.size);
    return 0;
}

static uint64_t hash_by_lmdb(const struct workload *w)
{
    MDB_txn *txn = begin_lmdb(w->env, MDB_RDONLY);
    uint64_t hash = 0;

    for (size_t i = 0; i < DATABASES; i++) {
        MDB_cursor *cursor;
        MDB_val k, v;

        assert_lmdb(mdb_cursor_open(txn, w->dbis[i], &cursor));
        while (mdb_cursor_get(cursor, &k, &v, MDB_NEXT) == 0) {
            hash = fold(hash, k.mv_data, k.mv_size, v.mv_data, v.mv_size);
        }
        mdb_cursor_close(cursor);
    }
    mdb_txn_abort(txn);
    return hash;
}

static int walk(const struct workload *w, struct vxc_pages_meta *meta, void *hash,
                struct vxc_error *err)
{
    const struct vxc_pages_visitor visitor = {.data = hash, .on_row = on_row};
    int fd;
    int rv;

    assert_lmdb(mdb_env_get_fd(w->env, &fd));
    rv = vxc_pages_read_meta(fd, "data.mdb", meta, err);
    return rv != 0 ? rv
                   : vxc_pages_walk((struct vxc_mapped_file){.fd = fd}, "data.mdb", meta, &visitor,
                                    err);
}

static struct vxc_pages_meta verify(const struct workload *w)
{
    struct vxc_error err = {0, ""};
    struct vxc_pages_meta meta;
    uint64_t hash = 0;
    MDB_envinfo info;

    if (walk(w, &meta, &hash, &err) != 0) {
        fail_msg("file %u, page size %u: %s", files_verified, w->page_size, err.text);
    }
    assert_lmdb(mdb_env_info(w->env, &info));
    assert_int_equal(meta.page_size, w->page_size);
    assert_int_equal(meta.txnid, info.me_last_txnid);
    assert_int_equal(meta.last_page, info.me_last_pgno);
    assert_int_equal(hash, hash_by_lmdb(w));
    files_verified++;
    return meta;
}

/* ---- the environment; a write transaction is always open ---- */

static struct vxc_pages_meta commit(struct workload *w)
{
    assert_lmdb(mdb_txn_commit(w->txn));
    w->txn = begin_lmdb(w->env, 0);
    return verify(w);
}

static void attach(struct workload *w, MDB_env *env)
{
    static const char *const names[DATABASES] = {"a", "b", "c"};

    w->env = env;
    w->txn = begin_lmdb(env, 0);
    for (size_t i = 0; i < DATABASES; i++) {
        assert_lmdb(mdb_dbi_open(w->txn, names[i], MDB_CREATE, &w->dbis[i]));
    }
    commit(w);
}

static void detach(struct workload *w)
{
    for (size_t i = 0; i < READERS; i++) {
        mdb_txn_abort(w->readers[i]);
        w->readers[i] = NULL;
    }
    mdb_txn_abort(w->txn);
    mdb_env_close(w->env);
}

static void init(struct workload *w, uint32_t page_size)
{
    *w = (struct workload){.page_size = page_size, .key_size_max = 8, .directory = make_folder()};
    join_path(w->path, w->directory, "state");
    attach(w, create_lmdb(w->path, page_size));
}

static void deinit(struct workload *w)
{
    detach(w);
    remove_folder_of_test(w->directory);
}

/* As mdb_copy does; `env_flags` can select its option -n. */
static void replace_with_copy(struct workload *w, unsigned env_flags, unsigned copy_flags)
{
    char file[PATH_SIZE];
    MDB_env *env;
    int fd;

    detach(w);
    join_path(file, w->path, "data.mdb");
    env = open_lmdb(env_flags == MDB_NOSUBDIR ? file : w->path, env_flags | MDB_NOLOCK);
    assert_int_equal(unlink(file), 0);
    fd = open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_lmdb(mdb_env_copyfd2(env, fd, copy_flags));
    assert_int_equal(close(fd), 0);
    mdb_env_close(env);
    attach(w, open_lmdb(w->path, 0));
}

/* ---- operations ---- */

static MDB_val key_of(const struct workload *w, uint64_t number)
{
    static uint8_t key[VXC_ROW_KEY_SIZE_MAX];

    vxc_store_be64(key, number);
    return (MDB_val){8 + number * 7919 % (w->key_size_max - 7), key};
}

static void put(struct workload *w, size_t db, uint64_t number, size_t size, unsigned flags)
{
    MDB_val key = key_of(w, number);
    MDB_val value = {size, NULL};

    assert_lmdb(mdb_put(w->txn, w->dbis[db], &key, &value, flags | MDB_RESERVE));
    memset(value.mv_data, (uint8_t)(number + size), size);
}

static void erase(struct workload *w, size_t db, uint64_t number)
{
    MDB_val key = key_of(w, number);
    const int rc = mdb_del(w->txn, w->dbis[db], &key, NULL);

    assert_lmdb(rc == MDB_NOTFOUND ? 0 : rc);
}

static size_t draw_size(struct workload *w)
{
    switch (draw(w, 32)) {
    case 0: /* around the end of an overflow page */
        return (1 + draw(w, 3)) * w->page_size - draw(w, 32);
    case 1: /* around the largest value in a leaf */
        return w->page_size / 2 - draw(w, 64);
    case 2:
    case 3:
        return draw(w, w->page_size / 2);
    default:
        return draw(w, 100);
    }
}

static void change_rows(struct workload *w)
{
    const size_t db = draw(w, DATABASES);
    const size_t kind = draw(w, 8);
    const size_t first = draw(w, w->keys + w->appended);
    const size_t count = 1 + draw(w, (size_t)1 << draw(w, 9));

    for (size_t i = 0; i < count; i++) {
        if (kind < 3) {
            put(w, db, draw(w, w->keys), draw_size(w), 0);
        } else if (kind == 3) {
            put(w, db, w->keys + w->appended++, draw_size(w), MDB_APPEND);
        } else if (kind == 4) { /* one value shrinks and grows */
            put(w, db, first, draw_size(w), 0);
        } else {
            erase(w, db, kind == 5 ? draw(w, w->keys) : first + i);
        }
    }
}

static void toggle_reader(struct workload *w, MDB_txn **reader)
{
    MDB_txn *old = *reader;

    *reader = old == NULL ? begin_lmdb(w->env, MDB_RDONLY) : NULL;
    mdb_txn_abort(old);
}

static void operate(struct workload *w)
{
    const size_t kind = draw(w, 100);

    if (kind < 2) {
        assert_lmdb(mdb_drop(w->txn, w->dbis[draw(w, DATABASES)], 0));
    } else if (kind < 6) {
        toggle_reader(w, &w->readers[draw(w, READERS)]);
    } else if (kind < 10) {
        assert_lmdb(vxc_lmdb_spill(w->txn, "a"));
    } else if (kind < 11) {
        replace_with_copy(w, 0, draw(w, 4) != 0 ? MDB_CP_COMPACT : 0);
    } else if (kind < 12) {
        mdb_txn_abort(w->txn);
        w->txn = begin_lmdb(w->env, 0);
    } else if (kind < 13) { /* many free pages */
        put(w, 0, 0, draw(w, 5 * (size_t)VXC_MIB), 0);
        if (draw(w, 2) == 0) {
            commit(w);
        }
        erase(w, 0, 0);
    } else {
        change_rows(w);
    }
}

/* ---- tests ---- */

static void files_of_random_workloads_are_accepted(void **state)
{
    const char *text = getenv("VXC_LMDB_WORKLOADS");
    const size_t workloads = text != NULL ? strtoul(text, NULL, 10) : WORKLOADS;
    const uint64_t seed = test_seed(1);

    (void)state;
    files_verified = 0;
    for (size_t i = 0; i < workloads; i++) {
        struct workload w;

        init(&w, page_size_at(i));
        w.random = (seed << 32 | i) * 0x9e3779b97f4a7c15u;
        w.keys = (size_t)16 << draw(&w, 9);
        w.key_size_max = draw(&w, 2) == 0 ? 24 : VXC_ROW_KEY_SIZE_MAX;
        for (size_t j = 0; j < COMMITS; j++) {
            for (size_t left = 1 + draw(&w, 4); left > 0; left--) {
                operate(&w);
            }
            commit(&w);
        }
        deinit(&w);
    }
    print_message("%u files verified\n", files_verified);
}

/* After a restore, few transaction ids are available as keys of the free list, so its records span
 * pages. They shrink in place as the free pages are used. */
static void a_large_free_list_that_shrinks_is_accepted(void **state)
{
    /* The file grows with the square of the page size, to 400 MB. */
    const size_t sizes = getenv("VXC_LMDB_WORKLOADS") != NULL ? PAGE_SIZES : 1;

    (void)state;
    for (size_t i = 0; i < sizes; i++) {
        const size_t page_size = page_size_at(i);
        struct workload w;

        init(&w, page_size_at(i));
        put(&w, 0, 0, (i == 0 ? 12 : 3) * (page_size / 8) * page_size, 0);
        commit(&w);
        replace_with_copy(&w, 0, MDB_CP_COMPACT);
        erase(&w, 0, 0);
        for (size_t row = 0; row < page_size / 8; row++) {
            put(&w, 1, row, page_size / 2, 0);
            commit(&w);
        }
        deinit(&w);
    }
}

static void a_free_list_with_branch_pages_is_accepted(void **state)
{
    (void)state;
    for (size_t i = 0; i < PAGE_SIZES; i++) {
        struct workload w;
        uint64_t row = 0;

        init(&w, page_size_at(i));
        toggle_reader(&w, &w.readers[0]);
        do {
            put(&w, 0, 0, 1, 0);
        } while (commit(&w).free.depth < 2);
        toggle_reader(&w, &w.readers[0]);
        do {
            put(&w, 0, row++, 8 * (size_t)w.page_size, 0);
        } while (commit(&w).free.depth > 1);
        deinit(&w);
    }
}

static void a_file_whose_free_pages_lie_mostly_beyond_its_end_passes_the_page_check(void **state)
{
    struct vxc_pages_meta meta;
    struct workload w;

    (void)state;
    init(&w, 4096);
    for (size_t i = 0; i < 5; i++) {
        put(&w, 0, 0, 1, 0);
        commit(&w);
    }
    put(&w, 0, 1, VXC_MIB, 0);
    erase(&w, 0, 1);
    meta = commit(&w);
    assert_true(meta.last_page > 4 * meta.file_size / meta.page_size);
    deinit(&w);
}

static void a_compacted_lmdb_copy_made_with_mdb_nosubdir_passes_the_page_check(void **state)
{
    struct workload w;

    (void)state;
    init(&w, 4096);
    replace_with_copy(&w, MDB_NOSUBDIR, MDB_CP_COMPACT);
    deinit(&w);
}

static void a_wrong_page_count_in_an_overflow_page_header_is_reported_as_corruption(void **state)
{
    enum { PAGE = 4096, RUN = 4, FLAGS_AT = 10, LENGTH_AT = 12, OVERFLOW = 4 };
    static const uint32_t lengths[] = {0, 1, 2, RUN - 1, RUN, RUN + 1, UINT32_MAX};
    uint8_t head[16];
    struct workload w;
    off_t at = 0;
    int fd;

    (void)state;
    init(&w, PAGE);
    put(&w, 0, 0, (size_t)(RUN - 1) * PAGE, 0);
    put(&w, 0, 0, PAGE, 0);
    commit(&w);
    assert_lmdb(mdb_env_get_fd(w.env, &fd));
    do {
        at += PAGE;
        assert_int_equal(pread(fd, head, sizeof head, at), sizeof head);
    } while (vxc_load_u16(head + FLAGS_AT) != OVERFLOW);
    for (size_t i = 0; i < sizeof lengths / sizeof lengths[0]; i++) {
        struct vxc_error err = {0, ""};
        struct vxc_pages_meta meta;
        uint64_t hash = 0;

        vxc_store_u32(head + LENGTH_AT, lengths[i]);
        assert_int_equal(pwrite(fd, head, sizeof head, at), sizeof head);
        assert_int_equal(walk(&w, &meta, &hash, &err), lengths[i] == RUN ? 0 : VXC_ECORRUPT);
    }
    deinit(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_of_random_workloads_are_accepted),
        cmocka_unit_test(a_large_free_list_that_shrinks_is_accepted),
        cmocka_unit_test(a_free_list_with_branch_pages_is_accepted),
        cmocka_unit_test(a_file_whose_free_pages_lie_mostly_beyond_its_end_passes_the_page_check),
        cmocka_unit_test(a_compacted_lmdb_copy_made_with_mdb_nosubdir_passes_the_page_check),
        cmocka_unit_test(a_wrong_page_count_in_an_overflow_page_header_is_reported_as_corruption),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
