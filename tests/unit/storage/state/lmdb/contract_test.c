/* What storage/state/lmdb assumes about the loaded LMDB beyond its documentation. The file format
 * is in pages_test.c, and the lock file in lock_test.c. */
#include "unit/storage/lmdb_fixture.h"

#include "storage/state/lmdb/pages.h"
#include "storage/state/lmdb/readers.h"
#include "storage/state/lmdb/spill.h"
#include "storage/state/lmdb/usage.h"

static struct {
    char *directory;
    char path[PATH_SIZE];
    uint32_t page_size;
    MDB_env *env;
    MDB_dbi dbi;
} f;

static int setup(void **state)
{
    MDB_txn *txn;

    (void)state;
    f.directory = make_folder();
    join_path(f.path, f.directory, "state");
    f.env = create_lmdb(f.path, f.page_size);
    txn = begin_lmdb(f.env, 0);
    assert_lmdb(mdb_dbi_open(txn, "rows", MDB_CREATE, &f.dbi));
    return mdb_txn_commit(txn);
}

static int teardown(void **state)
{
    (void)state;
    mdb_env_close(f.env);
    remove_folder_of_test(f.directory);
    return 0;
}

static void put(MDB_txn *txn, uint64_t number, size_t size)
{
    uint8_t bytes[8];
    MDB_val key = {sizeof bytes, bytes};
    MDB_val value = {size, NULL};

    vxc_store_be64(bytes, number);
    assert_lmdb(mdb_put(txn, f.dbi, &key, &value, MDB_RESERVE));
    memset(value.mv_data, 0, size);
}

static void commit_put(uint64_t number, size_t size)
{
    MDB_txn *txn = begin_lmdb(f.env, 0);

    put(txn, number, size);
    assert_lmdb(mdb_txn_commit(txn));
}

static uint64_t longest_run(uint64_t final_txnid)
{
    MDB_txn *txn = begin_lmdb(f.env, MDB_RDONLY);
    struct vxc_lmdb_free_set set;
    struct vxc_lmdb_page_run run = {0};
    uint64_t longest = 0, total = 0;

    assert_lmdb(vxc_lmdb_free_set_read(txn, final_txnid, &set));
    while (vxc_lmdb_free_set_next(&set, &run)) {
        longest = run.count > longest ? run.count : longest;
        total += run.count;
    }
    assert_int_equal(total, set.count);
    vxc_lmdb_free_set_deinit(&set);
    mdb_txn_abort(txn);
    return longest;
}

static void every_page_is_used_or_free(void **state)
{
    uint64_t random = 1;

    (void)state;
    assert_int_equal(vxc_lmdb_page_size(f.env), f.page_size);
    for (size_t i = 0; i < 100; i++) {
        MDB_stat rows, free_list;
        uint64_t free_pages;
        MDB_txn *txn;

        commit_put(i % 20, random_below(&random, 5 * (size_t)f.page_size));
        txn = begin_lmdb(f.env, MDB_RDONLY);
        assert_lmdb(vxc_lmdb_count_free(txn, 0, &free_pages));
        assert_lmdb(mdb_stat(txn, f.dbi, &rows));
        assert_lmdb(mdb_stat(txn, 0, &free_list));
        assert_int_equal(vxc_lmdb_overhead_bytes(txn) + vxc_lmdb_database_bytes(&rows) +
                             vxc_lmdb_database_bytes(&free_list),
                         (vxc_lmdb_file_pages(f.env) - free_pages) * f.page_size);
        mdb_txn_abort(txn);
    }
}

static void the_computed_longest_run_of_free_pages_matches_what_lmdb_can_allocate(void **state)
{
    enum { VALUES = 10, PAGES = 20 };
    uint64_t run, pages;
    MDB_txn *txn;

    (void)state;
    for (size_t i = 0; i < 10; i++) { /* free pages for the B-trees, in front of the values */
        commit_put(VALUES, i % 2 * f.page_size);
    }
    txn = begin_lmdb(f.env, 0);
    put(txn, VALUES + 1, PAGES * (size_t)f.page_size); /* stays between the two */
    for (size_t i = 0; i < VALUES; i++) {
        put(txn, i, PAGES * (size_t)f.page_size);
    }
    assert_lmdb(mdb_txn_commit(txn));
    for (size_t i = 0; i < VALUES + 2; i++) {
        commit_put(i % VALUES, 1);
    }
    run = longest_run(UINT64_MAX);
    assert_true(run >= (uint64_t)VALUES / 2 * PAGES);
    pages = vxc_lmdb_file_pages(f.env);
    commit_put(0, run * f.page_size); /* one page too many */
    assert_true(vxc_lmdb_file_pages(f.env) > pages + run);
    pages = vxc_lmdb_file_pages(f.env);
    commit_put(1, (run - PAGES) * f.page_size); /* the B-trees take pages of the run too */
    assert_int_equal(vxc_lmdb_file_pages(f.env), pages);
}

static void pages_freed_after_a_read_began_are_pinned(void **state)
{
    enum { PAGES = 50 };
    MDB_txn *reader, *txn;
    uint64_t pinned, pages;

    (void)state;
    commit_put(0, PAGES * (size_t)f.page_size);
    reader = begin_lmdb(f.env, MDB_RDONLY);
    for (size_t i = 0; i < 3; i++) {
        commit_put(0, 1);
    }
    assert_true(longest_run(mdb_txn_id(reader)) < PAGES);
    txn = begin_lmdb(f.env, MDB_RDONLY);
    assert_lmdb(vxc_lmdb_count_free(txn, mdb_txn_id(reader) + 1, &pinned));
    assert_true(pinned > PAGES);
    mdb_txn_abort(txn);
    pages = vxc_lmdb_file_pages(f.env);
    commit_put(0, PAGES * (size_t)f.page_size);
    assert_true(vxc_lmdb_file_pages(f.env) > pages + PAGES);
    mdb_txn_abort(reader);
}

static void a_large_value_takes_the_predicted_pages(void **state)
{
    (void)state;
    for (size_t size = f.page_size - 32; size <= f.page_size; size++) {
        MDB_txn *txn = begin_lmdb(f.env, 0);
        MDB_stat stat;

        put(txn, 0, size);
        assert_lmdb(mdb_stat(txn, f.dbi, &stat));
        assert_int_equal(stat.ms_overflow_pages, vxc_pages_overflow_count(f.page_size, size));
        mdb_txn_abort(txn);
    }
}

static void a_commit_overwrites_the_predicted_meta_page(void **state)
{
    uint8_t before[256], after[256];
    int fd;

    (void)state;
    assert_lmdb(mdb_env_get_fd(f.env, &fd));
    for (size_t i = 0; i < 4; i++) {
        MDB_txn *txn = begin_lmdb(f.env, 0);
        const off_t at = (off_t)vxc_lmdb_meta_offset(txn);

        put(txn, i, 1);
        assert_int_equal(pread(fd, before, sizeof before, at), sizeof before);
        assert_lmdb(mdb_txn_commit(txn));
        assert_int_equal(pread(fd, after, sizeof after, at), sizeof after);
        assert_memory_not_equal(before, after, sizeof before);
    }
}

static void a_spill_writes_the_pages_and_keeps_the_transaction_usable(void **state)
{
    enum { ROWS = 100 };
    MDB_txn *txn = begin_lmdb(f.env, 0);
    struct stat file;
    int fd;

    (void)state;
    for (size_t i = 0; i < ROWS; i++) {
        put(txn, i, f.page_size / 2);
    }
    assert_lmdb(vxc_lmdb_spill(txn, "rows"));
    assert_lmdb(mdb_env_get_fd(f.env, &fd));
    assert_int_equal(fstat(fd, &file), 0);
    assert_true(file.st_size > (off_t)ROWS * f.page_size);
    assert_true(vxc_lmdb_file_pages(f.env) < ROWS);
    put(txn, 0, 1);
    assert_lmdb(mdb_txn_commit(txn));
}

static void expect_readers(unsigned slots, uint64_t oldest)
{
    const struct vxc_lmdb_readers own = vxc_lmdb_readers(f.env, getpid());
    const struct vxc_lmdb_readers other = vxc_lmdb_readers(f.env, getpid() + 1);

    assert_int_equal(own.own_slots, slots);
    assert_int_equal(own.own_txnid, oldest);
    assert_int_equal(own.other_pid, 0);
    assert_int_equal(other.own_slots, 0);
    assert_int_equal(other.other_txnid, oldest);
    assert_int_equal(other.other_pid, oldest == VXC_LMDB_NO_TXN ? 0 : getpid());
}

static void the_reader_table_shows_active_and_reset_transactions(void **state)
{
    MDB_txn *older, *newer;

    (void)state;
    expect_readers(0, VXC_LMDB_NO_TXN);
    older = begin_lmdb(f.env, MDB_RDONLY);
    for (size_t i = 0; i < 20; i++) { /* an id that differs in decimal and hexadecimal */
        commit_put(0, 1);
    }
    newer = begin_lmdb(f.env, MDB_RDONLY);
    expect_readers(2, mdb_txn_id(older));
    mdb_txn_reset(older);
    expect_readers(2, mdb_txn_id(newer));
    mdb_txn_abort(newer);
    expect_readers(1, VXC_LMDB_NO_TXN);
    mdb_txn_abort(older);
}

/* With 32 KiB pages, LMDB before 0.9.30 fails with MDB_PAGE_FULL (ITS#9806). */
static void a_page_with_short_and_long_values_can_be_split(void **state)
{
    MDB_txn *txn = begin_lmdb(f.env, 0);

    (void)state;
    for (size_t i = 0; i < 20; i++) {
        put(txn, i, 1);
    }
    for (size_t i = 100; i > 20; i--) {
        put(txn, i, 1950);
    }
    assert_lmdb(mdb_txn_commit(txn));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(every_page_is_used_or_free),
        CASE(the_computed_longest_run_of_free_pages_matches_what_lmdb_can_allocate),
        CASE(pages_freed_after_a_read_began_are_pinned),
        CASE(a_large_value_takes_the_predicted_pages),
        CASE(a_commit_overwrites_the_predicted_meta_page),
        CASE(a_spill_writes_the_pages_and_keeps_the_transaction_usable),
        CASE(the_reader_table_shows_active_and_reset_transactions),
        CASE(a_page_with_short_and_long_values_can_be_split),
    };
    int failures = 0;

    for (size_t i = 0; i < PAGE_SIZES; i++) {
        f.page_size = page_size_at(i);
        print_message("page size %u\n", f.page_size);
        failures += cmocka_run_group_tests(tests, NULL, NULL);
    }
    return failures;
}
