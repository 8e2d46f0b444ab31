/* The copy of a state for a snapshot. access_test.c counts its disk reads. */
#include "unit/storage/lmdb_fixture.h"

#include "storage/state/store/copy.h"
#include "storage/state/store/internal.h"
#include "storage/state/verify.h"

#include <sys/stat.h>

enum { KEYS = 3000, COMMITS = 30, CHANGES = 300, VALUE_SIZE_MAX = 4 * 32768 };

static struct {
    char *directory;
    char path[PATH_SIZE], file[PATH_SIZE];
    struct vxc_store *store;
    uint64_t random, page_size;
    struct vxc_buffer copy;
    struct vxc_error err;
} f;

static void init(uint32_t page_size)
{
    memset(&f, 0, sizeof f);
    f.random = test_seed(1) * 0x9e3779b97f4a7c15u + page_size;
    f.page_size = page_size;
    f.directory = make_folder();
    create_state(f.path, f.directory, page_size);
    join_path(f.file, f.path, "data.mdb");
    f.store = open_state(f.path, (struct vxc_store_options){.synchronous = true});
}

static void deinit(void)
{
    vxc_buffer_free(&f.copy);
    vxc_store_close(f.store);
    remove_folder_of_test(f.directory);
}

/* ---- rows, none of whose bytes is zero ---- */

static struct vxc_slice key_of(size_t number, char key[VXC_ROW_KEY_SIZE_MAX])
{
    const size_t size = 9 + number * 7919 % 400;

    memset(key, 'a' + (int)(number % 26), size);
    key[snprintf(key, 9, "%08zu", number)] = '-';
    return vxc_slice(key, size);
}

static size_t draw_size(void)
{
    switch (random_below(&f.random, 16)) {
    case 0: /* around the end of an overflow page */
        return (size_t)((1 + random_below(&f.random, 3)) * f.page_size) -
               random_below(&f.random, 40);
    case 1:
        return random_below(&f.random, 3 * (size_t)f.page_size);
    default:
        return random_below(&f.random, (size_t)f.page_size / 4);
    }
}

static void change_rows(void)
{
    static char keys[CHANGES][VXC_ROW_KEY_SIZE_MAX];
    static uint8_t value[VALUE_SIZE_MAX];
    static struct vxc_store_change changes[CHANGES];
    const struct vxc_store_meta meta = {.applied_index =
                                            vxc_store_meta(f.store)->applied_index + 1};

    memset(value, 0x80 | (uint8_t)meta.applied_index, sizeof value);
    for (size_t i = 0; i < CHANGES; i++) {
        changes[i] = (struct vxc_store_change){
            .db = i % 8 == 0 ? VXC_DB_NAMES : VXC_DB_COUNTERS,
            .key = key_of(random_below(&f.random, KEYS / CHANGES) * CHANGES + i, keys[i]),
            .value = vxc_slice(value, draw_size()),
            .deleted = random_below(&f.random, 3) == 0};
    }
    commit_array(f.store, changes, CHANGES, &meta);
    assert_true(vxc_store_collect_finished_commit(f.store));
}

static void fill(void)
{
    for (size_t i = 0; i < COMMITS; i++) {
        change_rows();
    }
}

/* A value that shrinks in the transaction that wrote it keeps its pages. */
static void leave_surplus_pages(void)
{
    static uint8_t large[VALUE_SIZE_MAX];
    MDB_val key = {8, (uint8_t[8]){0}}, value = {sizeof large, large}, kept;
    MDB_txn *txn;

    commit_value(f.store, 0, (size_t)f.page_size);
    MDB_txn *reader = begin_lmdb(f.store->env, MDB_RDONLY);
    const MDB_dbi dbi = f.store->dbis[VXC_DB_COUNTERS];

    memset(large, 0xff, sizeof large);
    txn = begin_lmdb(f.store->env, 0);
    assert_lmdb(mdb_get(reader, dbi, &key, &kept));
    assert_lmdb(mdb_put(txn, dbi, &key, &value, 0));
    assert_lmdb(mdb_put(txn, dbi, &key, &kept, 0));
    assert_lmdb(mdb_txn_commit(txn));
    mdb_txn_abort(reader);
}

/* ---- copying ---- */

static int read_copy(struct vxc_store_copy *copy, size_t step, void (*between)(void))
{
    uint8_t *bytes = malloc(step);
    size_t got = step;
    int rv = 0;

    vxc_buffer_clear(&f.copy);
    while (rv == 0 && got == step) {
        memset(bytes, 0xee, step);
        rv = vxc_store_copy_read(copy, bytes, step, &got, &f.err);
        assert_int_equal(vxc_buffer_append(&f.copy, bytes, rv == 0 ? got : 0), 0);
        if (between != NULL) {
            between();
        }
    }
    vxc_store_copy_end(copy);
    free(bytes);
    return rv;
}

static int copy_state(size_t step, void (*between)(void))
{
    struct vxc_store_copy copy;

    assert_int_equal(vxc_store_copy_begin(&copy, f.store, (struct vxc_pages_progress){0}, &f.err),
                     0);
    return read_copy(&copy, step, between);
}

static uint64_t verified_digest(void)
{
    struct vxc_verify_report report = {0};
    char path[PATH_SIZE];

    join_path(path, f.directory, "copy");
    const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

    assert_int_equal(unlink(path), 0);
    assert_int_equal(write(fd, f.copy.data, f.copy.size), f.copy.size);
    if (vxc_verify_file(fd, "copy", &report, &f.err) != 0) {
        fail_msg("%s", f.err.text);
    }
    assert_int_equal(close(fd), 0);
    return report.digest;
}

/* ---- the oracle: erases the live bytes of the copy, so only zeros may remain ---- */

static struct {
    uint64_t pages, surplus_pages, separators;
} found;

static uint8_t *page_at(uint64_t number)
{
    assert_in_range(number, 0, f.copy.size / f.page_size - 1);
    return f.copy.data + number * f.page_size;
}

static void erase_value(uint64_t number, size_t size)
{
    uint8_t *page = page_at(number);
    const uint64_t count = vxc_load_u32(page + 12);

    found.pages += count;
    found.surplus_pages += count - (16 + size + f.page_size - 1) / f.page_size;
    memset(page, 0, 8);
    memset(page + 10, 0, 6 + size);
}

struct key {
    size_t size;
    uint8_t bytes[VXC_ROW_KEY_SIZE_MAX];
};

/* Returns the first key of the tree. */
static struct key erase_tree(uint64_t number) /* NOLINT(misc-no-recursion) */
{
    uint8_t *page = page_at(number);
    const bool is_branch = vxc_load_u16(page + 10) == 1;
    const size_t lower = vxc_load_u16(page + 12);
    struct key first = {0};

    found.pages++;
    for (size_t at = 16; at < lower; at += 2) {
        uint8_t *node = page + vxc_load_u16(page + at);
        const size_t key_size = vxc_load_u16(node + 6), size = vxc_load_u32(node);
        const unsigned flags = vxc_load_u16(node + 4);
        const uint8_t *value = node + 8 + key_size;
        struct key key = {.size = key_size};

        memcpy(key.bytes, node + 8, key_size);
        if (is_branch) {
            key = erase_tree(size);
            assert_in_range(key_size, at == 16 ? 0 : 1, at == 16 ? 0 : key.size);
            assert_int_equal(memcmp(node + 8, key.bytes, key_size), 0);
            found.separators++;
        } else if (flags == 1) {
            erase_value(vxc_load_u64(value), size);
        } else if (flags == 2 && vxc_load_u64(value + 40) != UINT64_MAX) {
            (void)erase_tree(vxc_load_u64(value + 40));
        }
        first = at == 16 ? key : first;
        memset(node, 0, 8 + key_size + (is_branch ? 0 : flags == 1 ? 8 : size));
    }
    memset(page, 0, 8);
    memset(page + 10, 0, lower - 10);
    return first;
}

static void expect_only_live_bytes(void)
{
    enum { META_SIZE = 152, MAIN_ROOT_AT = 128 };

    memset(&found, 0, sizeof found);
    (void)erase_tree(vxc_load_u64(page_at(1) + MAIN_ROOT_AT));
    memset(page_at(0), 0, META_SIZE);
    memset(page_at(1), 0, META_SIZE);
    assert_int_equal((found.pages + 2) * f.page_size, f.copy.size);
    for (size_t at = 0; at < f.copy.size; at++) {
        if (f.copy.data[at] != 0) {
            fail_msg("unused byte %zu of page %zu is not zero", at % (size_t)f.page_size,
                     at / (size_t)f.page_size);
        }
    }
}

/* ---- cases ---- */

static void a_copy_has_all_rows_and_nothing_else(void **state)
{
    (void)state;
    for (size_t i = 0; i < PAGE_SIZES; i++) {
        init(page_size_at(i));
        fill();
        leave_surplus_pages();
        assert_int_equal(copy_state(65536, NULL), 0);
        assert_int_equal(verified_digest(), vxc_store_digest(f.store));
        expect_only_live_bytes();
        assert_true(found.surplus_pages > 0);
        assert_true(found.separators > 100);
        deinit();
    }
}

static void a_copy_of_an_emptied_file_is_small(void **state)
{
    (void)state;
    init(4096);
    commit_value(f.store, 0, 8 * VXC_MIB);
    commit_value(f.store, 1, 1);
    commit_value(f.store, 0, 0);
    assert_int_equal(copy_state(4096, NULL), 0);
    assert_int_equal(verified_digest(), vxc_store_digest(f.store));
    assert_in_range(f.copy.size, 1, 8 * f.page_size);
    deinit();
}

/* LMDB itself has to find and change rows through the shortened separators. */
static void the_same_writes_give_a_copy_and_its_source_the_same_digest(void **state)
{
    (void)state;
    init(4096);
    fill();
    assert_int_equal(copy_state(65536, NULL), 0);
    const uint64_t random = f.random;

    fill();
    const uint64_t digest = vxc_store_digest(f.store);

    vxc_store_close(f.store);
    const int fd = open(f.file, O_WRONLY | O_TRUNC | O_CLOEXEC);

    assert_int_equal(write(fd, f.copy.data, f.copy.size), f.copy.size);
    assert_int_equal(close(fd), 0);
    f.store = open_state(f.path, (struct vxc_store_options){.synchronous = true});
    f.random = random;
    fill();
    assert_int_equal(copy_state(65536, NULL), 0);
    assert_int_equal(verified_digest(), digest);
    deinit();
}

static void the_copy_is_identical_for_any_read_size_with_or_without_mmap(void **state)
{
    struct vxc_buffer first;

    (void)state;
    init(16384);
    change_rows();
    assert_int_equal(copy_state(VXC_MIB, NULL), 0);
    first = f.copy;
    f.copy = (struct vxc_buffer){0};
    f.store->file = (struct vxc_mapped_file){.fd = -1}; /* as without /proc */
    assert_int_equal(copy_state(5001, NULL), 0);
    assert_int_equal(f.copy.size, first.size);
    assert_memory_equal(f.copy.data, first.data, first.size);
    vxc_buffer_free(&first);
    deinit();
}

static int commit_meanwhile(void *data, uint64_t bytes, struct vxc_error *err)
{
    (void)data;
    (void)bytes;
    (void)err;
    change_rows();
    return 0;
}

static void commits_made_while_a_copy_is_verified_or_read_do_not_appear_in_the_copy(void **state)
{
    struct vxc_store_copy copy;

    (void)state;
    init(4096);
    fill();
    const uint64_t digest = vxc_store_digest(f.store);

    assert_int_equal(vxc_store_copy_begin(
                         &copy, f.store, (struct vxc_pages_progress){NULL, commit_meanwhile}, NULL),
                     0);
    change_rows();
    assert_int_equal(read_copy(&copy, VXC_MIB / 4, change_rows), 0);
    assert_int_equal(verified_digest(), digest);
    expect_only_live_bytes();
    deinit();
}

static int cancel_at_the_third_step(void *data, uint64_t bytes, struct vxc_error *err)
{
    uint64_t *steps = data;

    assert_int_equal(bytes, ++*steps * VXC_MIB / 4);
    return *steps < 3 ? 0 : vxc_error_set(err, VXC_ECANCELED, "canceled");
}

static void the_verification_can_be_canceled_after_each_step(void **state)
{
    uint64_t steps = 0;
    const struct vxc_pages_progress progress = {&steps, cancel_at_the_third_step};
    struct vxc_store_copy copy;

    (void)state;
    init(4096);
    fill();
    assert_int_equal(vxc_store_copy_begin(&copy, f.store, progress, NULL), 0);
    assert_int_equal(steps, 0); /* commits wait for that call */
    assert_int_equal(read_copy(&copy, 1, NULL), VXC_ECANCELED);
    assert_int_equal(steps, 3);
    deinit();
}

/* ---- corruption ---- */

static off_t flip_at;

static void flip(void)
{
    const int fd = open(f.file, O_RDWR | O_CLOEXEC);
    uint8_t byte;

    assert_int_equal(pread(fd, &byte, 1, flip_at), 1);
    byte ^= 0x10;
    assert_int_equal(pwrite(fd, &byte, 1, flip_at), 1);
    assert_int_equal(close(fd), 0);
}

static void flip_after_the_first_read(void)
{
    if (f.copy.size == f.page_size) {
        flip();
    }
}

/* Each flip must fail the copy or leave it valid. */
static void flip_bytes(bool after_verification)
{
    enum { FLIPS = 400 };
    unsigned failures = 0;
    struct stat file;

    init(4096);
    change_rows();
    assert_int_equal(copy_state(4096, NULL), 0);
    const size_t size = f.copy.size;

    assert_int_equal(stat(f.file, &file), 0);
    for (size_t i = 0; i < FLIPS; i++) {
        const size_t page = 2 + random_below(&f.random, (size_t)file.st_size / 4096 - 2);

        flip_at = (off_t)(page * 4096 + random_below(&f.random, i % 2 == 0 ? 24 : 4096));
        if (!after_verification) {
            flip();
        }
        const int rv = copy_state(4096, after_verification ? flip_after_the_first_read : NULL);

        if (rv == 0) {
            assert_int_equal(verified_digest(), vxc_store_digest(f.store));
        } else {
            assert_int_equal(rv, VXC_ECORRUPT);
            assert_non_null(strstr(f.err.text, f.file));
            assert_true(f.copy.size < size);
            failures++;
        }
        flip();
    }
    assert_true(failures > FLIPS / 4);
    deinit();
}

static void corruption_fails_the_copy(void **state)
{
    (void)state;
    flip_bytes(false);
}

static void corruption_after_the_verification_fails_the_copy(void **state)
{
    (void)state;
    flip_bytes(true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_has_all_rows_and_nothing_else),
        cmocka_unit_test(a_copy_of_an_emptied_file_is_small),
        cmocka_unit_test(the_same_writes_give_a_copy_and_its_source_the_same_digest),
        cmocka_unit_test(the_copy_is_identical_for_any_read_size_with_or_without_mmap),
        cmocka_unit_test(commits_made_while_a_copy_is_verified_or_read_do_not_appear_in_the_copy),
        cmocka_unit_test(the_verification_can_be_canceled_after_each_step),
        cmocka_unit_test(corruption_fails_the_copy),
        cmocka_unit_test(corruption_after_the_verification_fails_the_copy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
