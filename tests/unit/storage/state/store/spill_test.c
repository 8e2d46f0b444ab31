/* Large commits write their pages early. This depends on LMDB's behavior (lmdb/spill.h). */
#include "unit/storage/lmdb_fixture.h"

#include "storage/state/lmdb/spill.h"

#include <errno.h>
#include <lmdb.h>

enum { ROWS = 50000, VALUE_SIZE = 200 };

__typeof__(mdb_txn_commit) __real_mdb_txn_commit, __wrap_mdb_txn_commit;

__typeof__(vxc_lmdb_spill) __real_vxc_lmdb_spill, __wrap_vxc_lmdb_spill;

static char path[PATH_SIZE];
static bool commits_fail;
static uint64_t bytes_before_commit;

static uint64_t file_bytes(void)
{
    char file[PATH_SIZE];
    struct stat status;

    join_path(file, path, "data.mdb");
    return stat(file, &status) == 0 ? (uint64_t)status.st_size : 0;
}

int __wrap_mdb_txn_commit(MDB_txn *txn)
{
    bytes_before_commit = file_bytes();
    if (commits_fail) {
        mdb_txn_abort(txn);
        return ENOSPC;
    }
    return __real_mdb_txn_commit(txn);
}

static uint64_t spills, spilled_bytes_max;

/* For a commit that finds no free pages, so that the file grows by every page that it writes. */
int __wrap_vxc_lmdb_spill(MDB_txn *txn, const char *database)
{
    const uint64_t before = file_bytes();
    const int rc = __real_vxc_lmdb_spill(txn, database);

    spills++;
    if (file_bytes() - before > spilled_bytes_max) {
        spilled_bytes_max = file_bytes() - before;
    }
    return rc;
}

static uint8_t keys[ROWS][8];
static uint8_t values[3][VALUE_SIZE] = {"first", "second", "third"};
static struct vxc_store_change changes[ROWS];

static bool is_deleted(size_t row, uint64_t round)
{
    return round == 1 && row % 3 == 0;
}

static void start_commit(struct vxc_store *store, uint64_t round)
{
    const struct vxc_store_meta meta = {.applied_index = round + 1, .applied_term = 1};

    for (size_t i = 0; i < ROWS; i++) {
        vxc_store_be64(keys[i], i);
        changes[i] = (struct vxc_store_change){.db = VXC_DB_COUNTERS,
                                               .key = vxc_slice(keys[i], sizeof keys[i]),
                                               .value = vxc_slice(values[round], VALUE_SIZE),
                                               .deleted = is_deleted(i, round)};
    }
    commit_array(store, changes, ROWS, &meta);
}

static void check_rows(struct vxc_store *store, uint64_t round)
{
    for (size_t i = 0; i < ROWS; i++) {
        struct vxc_error err = {0, ""};
        struct vxc_slice body;
        const int rv = vxc_store_get(store, VXC_DB_COUNTERS, vxc_slice(keys[i], 8), &body, &err);

        assert_int_equal(rv, is_deleted(i, round) ? VXC_ENOTFOUND : 0);
        assert_true(rv != 0 || vxc_slice_equal(body, vxc_slice(values[round], VALUE_SIZE)));
    }
    vxc_store_end_reads(store);
}

static void most_pages_are_spilled_early_but_visible_only_after_the_commit(void **state)
{
    const struct vxc_store_options options = {.buffer_bytes_max = VXC_MIB, .synchronous = true};
    char *directory = make_folder();
    struct vxc_verify_report report;
    struct vxc_error err = {0, ""};
    struct vxc_store *store;

    (void)state;
    (void)snprintf(path, sizeof path, "%s/state", directory);
    assert_int_equal(vxc_store_open(path, &options, &store, &err), 0);
    start_commit(store, 0);
    assert_true(vxc_store_collect_finished_commit(store));
    assert_true(file_bytes() > ROWS * VALUE_SIZE);
    assert_true(bytes_before_commit > file_bytes() * 4 / 5);
    check_rows(store, 0);

    for (uint64_t round = 1; round < 3; round++) {
        commits_fail = true;
        start_commit(store, round);
        assert_false(vxc_store_collect_finished_commit(store));
        check_rows(store, round - 1);
        commits_fail = false;
        assert_true(vxc_store_collect_finished_commit(store));
        check_rows(store, round);
    }
    vxc_store_close(store);
    assert_int_equal(vxc_verify_state(path, &report, &err), 0);
    remove_folder_of_test(directory);
}

static void page_buffers_stay_within_their_limit_at_each_page_size(void **state)
{
    const struct vxc_store_options options = {.buffer_bytes_max = VXC_MIB, .synchronous = true};
    static const uint8_t value[32 * VXC_KIB];

    (void)state;
    for (size_t size = 0; size < PAGE_SIZES; size++) {
        const uint32_t page_size = page_size_at(size);
        const size_t rows = 9 * options.buffer_bytes_max / 2 / page_size; /* of one page each */
        char *directory = make_folder();
        struct vxc_store *store;

        create_state(path, directory, page_size);
        store = open_state(path, options);
        for (size_t i = 0; i < rows; i++) {
            vxc_store_be64(keys[i], i);
            changes[i] = (struct vxc_store_change){.db = VXC_DB_COUNTERS,
                                                   .key = vxc_slice(keys[i], sizeof keys[i]),
                                                   .value = vxc_slice(value, page_size / 2)};
        }
        commit_array(store, changes, rows, &(struct vxc_store_meta){.applied_index = 1});
        assert_true(vxc_store_collect_finished_commit(store));
        assert_in_range(file_bytes() - bytes_before_commit, 0, options.buffer_bytes_max);
        vxc_store_close(store);
        remove_folder_of_test(directory);
    }
}

static void overwrites_spill_dirty_pages_near_the_buffer_limit_and_not_much_earlier(void **state)
{
    static const struct {
        size_t stride, value_size;
    } cases[] = {
        {1, VALUE_SIZE}, {40, VALUE_SIZE}, {1, VALUE_SIZE + 8}, {1, 4 * VALUE_SIZE}, {1, 1}};
    const struct vxc_store_options options = {.buffer_bytes_max = VXC_MIB, .synchronous = true};
    static const uint8_t value[4 * VALUE_SIZE];

    (void)state;
    for (size_t k = 0; k < sizeof cases / sizeof cases[0]; k++) {
        const size_t rows = ROWS / cases[k].stride;
        char *directory = make_folder();
        struct vxc_store *store;
        uint64_t before;

        create_state(path, directory, 4 * VXC_KIB);
        store = open_state(path, options);
        start_commit(store, 0);
        assert_true(vxc_store_collect_finished_commit(store));
        for (size_t i = 0; i < rows; i++) {
            changes[i].key = vxc_slice(keys[i * cases[k].stride], sizeof keys[i]);
            changes[i].value = vxc_slice(value, cases[k].value_size);
        }
        before = file_bytes();
        spills = spilled_bytes_max = 0;
        commit_array(store, changes, rows, &(struct vxc_store_meta){.applied_index = 2});
        assert_true(vxc_store_collect_finished_commit(store));
        assert_in_range(spilled_bytes_max, 1, VXC_MIB + VXC_MIB / 8); /* with the branch pages */
        assert_in_range(spills, 1, 4 * (file_bytes() - before) / VXC_MIB);
        vxc_store_close(store);
        remove_folder_of_test(directory);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(most_pages_are_spilled_early_but_visible_only_after_the_commit),
        cmocka_unit_test(overwrites_spill_dirty_pages_near_the_buffer_limit_and_not_much_earlier),
        cmocka_unit_test(page_buffers_stay_within_their_limit_at_each_page_size),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
