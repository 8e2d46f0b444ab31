/* What each access to an uncached state reads, in bytes and in page faults. The memory limit is
 * only simulated; page_cache.sh and hot_pages.sh in tests/integration/disk have a real one. */
#include "unit/storage/lmdb_fixture.h"

#include "base/system/memory_limit.h"
#include "storage/disk/cache_advice.h"
#include "storage/disk/disk.h"
#include "storage/state/compact_copy.h"
#include "storage/state/store/copy.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/uio.h>

enum { ROWS = 16384, HOT_ROWS = 512, SMALL = 900, LARGE = 3000, SCATTERING_COMMITS = 64 };

static struct {
    char *directory;
    char path[PATH_SIZE], file[PATH_SIZE];
    struct vxc_store *store;
    uint64_t memory, anonymous, mapped; /* bytes */
    uint64_t pages, page_size;
    uint64_t prefetches, marked_bytes;
    struct rusage before;
} f;

__typeof__(vxc_memory_limit_get) __wrap_vxc_memory_limit_get;
__typeof__(preadv2) __real_preadv2, __wrap_preadv2;
__typeof__(vxc_cache_advice_will_need_mapped) __real_vxc_cache_advice_will_need_mapped,
    __wrap_vxc_cache_advice_will_need_mapped;

struct vxc_memory_limit __wrap_vxc_memory_limit_get(void)
{
    return (struct vxc_memory_limit){
        .bytes = f.memory, .anonymous_bytes = f.anonymous, .mapped_bytes = f.mapped};
}

ssize_t __wrap_preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
    const ssize_t size = __real_preadv2(fd, parts, count, offset, flags);

    f.marked_bytes += size > 0 ? (uint64_t)size : 0;
    return size;
}

void __wrap_vxc_cache_advice_will_need_mapped(const void *address, size_t size)
{
    f.prefetches++;
    __real_vxc_cache_advice_will_need_mapped(address, size);
}

static void open_store(void)
{
    f.store = open_state(f.path, (struct vxc_store_options){.synchronous = true});
}

static int setup(void **state)
{
    (void)state;
    f.directory = make_folder();
    f.memory = 4 * VXC_MIB;
    f.anonymous = f.mapped = 0;
    join_path(f.path, f.directory, "state");
    join_path(f.file, f.path, "data.mdb");
    open_store();
    f.page_size = vxc_store_page_size(f.store);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    vxc_store_close(f.store);
    remove_folder_of_test(f.directory);
    return 0;
}

/* ---- one map, whose id and generation are 0 ---- */

static uint8_t keys[ROWS][VXC_ROW_ELEMENT_KEY_MIN + 8];
static const uint8_t zeros[LARGE];
static struct vxc_store_change changes[ROWS + 1];

static void commit_map(size_t elements, bool deleted)
{
    const struct vxc_store_meta meta = {.applied_index =
                                            vxc_store_meta(f.store)->applied_index + 1};

    changes[elements] =
        (struct vxc_store_change){.db = VXC_DB_MAPS,
                                  .key = vxc_slice(zeros, VXC_ROW_OBJECT_ID_SIZE),
                                  .value = vxc_slice(zeros, VXC_ROW_HEADER_SIZE_MIN),
                                  .deleted = deleted};
    commit_array(f.store, changes, elements + 1, &meta);
    assert_true(vxc_store_collect_finished_commit(f.store));
}

/* One commit writes the pages in key order. Every eighth value is in an overflow page. */
static void fill(size_t commits)
{
    uint64_t random = 1;

    for (size_t row = 0; row < ROWS;) {
        for (size_t i = 0; i < ROWS / commits; i++, row++) {
            vxc_store_be64(keys[row] + VXC_ROW_ELEMENT_KEY_MIN, random_below(&random, SIZE_MAX));
            changes[i] =
                (struct vxc_store_change){.db = VXC_DB_MAPS,
                                          .key = vxc_slice(keys[row], sizeof keys[row]),
                                          .value = vxc_slice(zeros, row % 8 == 7 ? LARGE : SMALL)};
        }
        commit_map(ROWS / commits, false);
    }
}

/* ---- measuring ---- */

static void evict(void)
{
    const int fd = open(f.file, O_RDONLY | O_CLOEXEC);

    vxc_store_close(f.store);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
    f.pages = (uint64_t)lseek(fd, 0, SEEK_END) / f.page_size;
    assert_int_equal(close(fd), 0);
    open_store();
    f.prefetches = 0;
    assert_int_equal(getrusage(RUSAGE_SELF, &f.before), 0);
}

static void expect_at_most(uint64_t pages_max, uint64_t requests_max)
{
    struct rusage now;

    assert_int_equal(getrusage(RUSAGE_SELF, &now), 0);
    assert_in_range((uint64_t)(now.ru_inblock - f.before.ru_inblock) * 512 / f.page_size, 1,
                    pages_max);
    assert_in_range((uint64_t)(now.ru_majflt - f.before.ru_majflt) + f.prefetches, 1, requests_max);
}

static void expect_large_requests(void)
{
    expect_at_most(f.pages * 3 / 2, f.pages / 8);
}

/* With a new cursor every few rows, as on the event loop. */
static void scan(size_t rows)
{
    struct vxc_slice key = {0}, body;

    for (size_t done = 0; done < rows; done += 32) {
        struct vxc_store_cursor *cursor;

        assert_int_equal(
            vxc_store_cursor_open(f.store, VXC_DB_MAPS, vxc_slice(NULL, 0), key, &cursor, NULL), 0);
        for (size_t i = 0; i <= 32; i++) {
            assert_int_equal(vxc_store_cursor_next(cursor, &key, &body, NULL), 0);
        }
        vxc_store_cursor_close(cursor);
    }
}

static void copy_for_snapshot(void)
{
    static uint8_t chunk[64 * 1024];
    struct vxc_store_copy copy;
    size_t got;

    assert_int_equal(vxc_store_copy_begin(&copy, f.store, (struct vxc_pages_progress){0}, NULL), 0);
    do {
        assert_int_equal(vxc_store_copy_read(&copy, chunk, sizeof chunk, &got, NULL), 0);
    } while (got == sizeof chunk);
    vxc_store_copy_end(&copy);
}

static void copy_for_compaction(void)
{
    static uint8_t chunk[64 * 1024];
    struct vxc_compact_copy copy;
    size_t got;

    assert_int_equal(vxc_compact_copy_begin(&copy, f.store, NULL), 0);
    do {
        assert_int_equal(vxc_compact_copy_read(&copy, chunk, sizeof chunk, &got, NULL), 0);
    } while (got == sizeof chunk);
    vxc_compact_copy_end(&copy);
}

static void verify_state(void)
{
    const int fd = open(f.file, O_RDONLY | O_CLOEXEC);
    struct vxc_verify_report report;
    struct vxc_error err = {0};

    assert_int_equal(vxc_verify_file(fd, f.file, &report, &err), 0);
    assert_int_equal(close(fd), 0);
}

static void expect_fast_verification(void)
{
    evict();
    verify_state();
    expect_large_requests();
}

static void get_rows(size_t count)
{
    struct vxc_slice body;

    for (size_t i = 0; i < count; i++) {
        assert_int_equal(
            vxc_store_get(f.store, VXC_DB_MAPS, vxc_slice(keys[i], sizeof keys[i]), &body, NULL),
            0);
    }
}

static uint64_t cached_bytes(void)
{
    const size_t size = f.pages * f.page_size, count = size / (size_t)sysconf(_SC_PAGESIZE);
    const int fd = open(f.file, O_RDONLY | O_CLOEXEC);
    void *map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    unsigned char *pages = malloc(count);
    uint64_t cached = 0;

    assert_int_equal(mincore(map, size, pages), 0);
    for (size_t i = 0; i < count; i++) {
        cached += pages[i] & 1;
    }
    free(pages);
    assert_int_equal(munmap(map, size), 0);
    assert_int_equal(close(fd), 0);
    return cached * (size / count);
}

static void expect_fast_passes(void)
{
    expect_fast_verification();
    evict();
    scan(ROWS);
    expect_large_requests();

    evict();
    copy_for_compaction();
    expect_at_most(f.pages * 3 / 2, f.pages / 3); /* LMDB starts before the walk */

    evict();
    commit_map(0, true);
    expect_large_requests();
}

/* ---- cases ---- */

static void a_get_reads_only_the_pages_it_needs(void **state)
{
    enum { GETS = 256 };

    (void)state;
    fill(1);
    evict();
    get_rows(GETS);
    expect_at_most(2 * GETS, 2 * GETS);
}

static void a_large_value_is_prefetched_for_a_get_but_not_for_a_put(void **state)
{
    struct vxc_slice body;

    (void)state;
    commit_value(f.store, 0, 16 * VXC_MIB);
    evict();
    assert_int_equal(vxc_store_get(f.store, VXC_DB_COUNTERS, vxc_slice(zeros, 8), &body, NULL), 0);
    expect_at_most(f.pages * 3 / 2, 64);
    evict();
    commit_value(f.store, 0, 1);
    expect_at_most(64, 64);
}

static void sequential_pages_are_read_in_large_requests(void **state)
{
    (void)state;
    f.memory = 16 * VXC_MIB;
    fill(1);
    expect_fast_passes();
}

static void scattered_pages_that_fit_in_memory_are_read_in_large_requests(void **state)
{
    (void)state;
    f.memory = 256 * VXC_MIB;
    fill(SCATTERING_COMMITS);
    expect_fast_passes();
}

static void scanning_a_fragmented_file_larger_than_memory_reads_few_unneeded_pages(void **state)
{
    (void)state;
    fill(SCATTERING_COMMITS);
    evict();
    scan(ROWS / 8);
    expect_at_most(f.pages / 4, f.pages / 4);
    expect_fast_verification();
}

static uint64_t requests_of(void (*pass)(void))
{
    struct rusage now;

    evict();
    pass();
    assert_int_equal(getrusage(RUSAGE_SELF, &now), 0);
    return (uint64_t)(now.ru_majflt - f.before.ru_majflt) + f.prefetches;
}

static void a_snapshot_needs_at_most_twice_the_disk_reads_of_a_verification(void **state)
{
    (void)state;
    fill(SCATTERING_COMMITS);
    const uint64_t start = requests_of(verify_state);

    assert_in_range(requests_of(copy_for_snapshot), 1, 2 * start);
}

static void a_snapshot_of_a_cached_state_does_not_read_its_free_pages_from_disk(void **state)
{
    struct rusage now;

    (void)state;
    fill(8);
    evict();
    get_rows(ROWS);
    assert_true(cached_bytes() < f.pages * f.page_size / 10 * 9);
    assert_int_equal(getrusage(RUSAGE_SELF, &f.before), 0);
    copy_for_snapshot();
    assert_int_equal(getrusage(RUSAGE_SELF, &now), 0);
    assert_in_range((uint64_t)(now.ru_inblock - f.before.ru_inblock) * 512 / f.page_size, 0,
                    f.pages / 50);
}

static void a_prefetch_counts_one_read_for_each_run_of_uncached_pages(void **state)
{
    (void)state;
    commit_value(f.store, 0, 16 * VXC_MIB);
    evict();
    const int fd = open(f.file, O_RDONLY | O_CLOEXEC);
    const size_t page = (size_t)sysconf(_SC_PAGESIZE), size = 8 * page;
    uint8_t *map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 8 * VXC_MIB);
    const volatile uint8_t *bytes = map;
    const uint64_t before = vxc_cache_advice_read_count();

    assert_ptr_not_equal(map, MAP_FAILED);
    assert_int_equal(madvise(map, size, MADV_RANDOM), 0);
    assert_int_equal(bytes[page] + bytes[4 * page] + bytes[5 * page], 0);
    vxc_cache_advice_will_need_mapped(map, size);
    assert_int_equal(vxc_cache_advice_read_count() - before, 3);
    for (size_t at = 0; at < size; at += page) {
        assert_int_equal(bytes[at], 0);
    }
    vxc_cache_advice_will_need_mapped(map, size);
    assert_int_equal(vxc_cache_advice_read_count() - before, 3);
    assert_int_equal(munmap(map, size), 0);
    assert_int_equal(close(fd), 0);
}

static void
drop_behind_evicts_all_but_the_end_of_a_sequentially_read_file_from_the_cache(void **state)
{
    enum { SIZE = 16 * VXC_MIB, KEPT = 4 * VXC_MIB };
    static uint8_t chunk[VXC_MIB];
    struct rusage now;

    (void)state;
    f.memory = 16 * KEPT;
    commit_value(f.store, 0, SIZE);
    evict();
    const int fd = open(f.file, O_RDONLY | O_CLOEXEC);

    for (int pass = 0; pass < 2; pass++) {
        assert_int_equal(getrusage(RUSAGE_SELF, &f.before), 0);
        for (uint64_t at = 0; at < SIZE; at += sizeof chunk) {
            assert_int_equal(pread(fd, chunk, sizeof chunk, (off_t)at), sizeof chunk);
            vxc_disk_drop_cache_behind(fd, at, at + sizeof chunk);
        }
    }
    assert_int_equal(getrusage(RUSAGE_SELF, &now), 0);
    assert_true((now.ru_inblock - f.before.ru_inblock) * 512 >= SIZE - 2 * KEPT);
    assert_int_equal(close(fd), 0);
}

/* The rows are scattered, and neither mapped nor in use while the pass runs. */
static void expect_cache_as_before(void (*pass)(void))
{
    enum { COPY_LEAD_BYTES = 4 * VXC_MIB }; /* that LMDB reads before the walk begins */
    struct rusage now;

    evict();
    get_rows(HOT_ROWS);
    vxc_store_close(f.store);
    open_store();
    const uint64_t before = cached_bytes();

    pass();
    assert_in_range(cached_bytes(), before, before + COPY_LEAD_BYTES);
    assert_int_equal(getrusage(RUSAGE_SELF, &f.before), 0);
    get_rows(HOT_ROWS);
    assert_int_equal(getrusage(RUSAGE_SELF, &now), 0);
    assert_in_range(now.ru_majflt - f.before.ru_majflt, 0, HOT_ROWS / 50);
}

static void scan_offline(void)
{
    vxc_store_close(f.store);
    f.store = open_state(f.path, (struct vxc_store_options){.read_only = true});
    scan(ROWS);
    vxc_store_close(f.store);
    open_store();
}

static void a_full_scan_without_spare_memory_leaves_the_page_cache_as_before(void **state)
{
    (void)state;
    f.mapped = f.memory = 16 * VXC_MIB;
    fill(SCATTERING_COMMITS);
    expect_cache_as_before(copy_for_snapshot);
    expect_cache_as_before(copy_for_compaction);
    expect_cache_as_before(verify_state);
    expect_cache_as_before(scan_offline);
}

static void a_page_prefetched_for_one_use_does_not_stay_cached(void **state)
{
    struct vxc_cache_window window;

    (void)state;
    fill(1);
    evict();
    const size_t size = f.pages * f.page_size;
    const uint64_t before = cached_bytes();
    const int fd = open(f.file, O_RDONLY | O_CLOEXEC);
    uint8_t *map = mmap(NULL, size, PROT_READ, MAP_SHARED, fd, 0);
    const volatile uint8_t *page = map + f.pages / 2 * f.page_size;

    assert_int_equal(madvise(map, size, MADV_RANDOM), 0);
    for (int once = 1; once >= 0; once--) {
        vxc_cache_window_open(&window, (struct vxc_mapped_file){fd, map, size},
                              (struct vxc_page_cache){.spare_bytes = size - 1});
        vxc_cache_window_prefetch(&window, map + f.pages / 2 * f.page_size, f.page_size,
                                  once ? VXC_CACHE_USE_ONCE : VXC_CACHE_WILL_USE);
        (void)*page;
        vxc_cache_window_close(&window);
        assert_int_equal(cached_bytes(), before + (once ? 0 : f.page_size));
    }
    assert_int_equal(munmap(map, size), 0);
    assert_int_equal(close(fd), 0);
}

static void a_verification_warms_the_page_cache_up_to_the_spare_memory(void **state)
{
    (void)state;
    f.memory = 16 * VXC_MIB;
    fill(SCATTERING_COMMITS);
    evict();
    verify_state();
    assert_in_range(cached_bytes(), f.memory / 2, f.memory);
}

static uint64_t bytes_marked_by_gets(void)
{
    vxc_store_close(f.store);
    open_store();
    f.marked_bytes = 0;
    get_rows(HOT_ROWS);
    return f.marked_bytes;
}

static void gets_touch_pages_to_keep_them_cached_only_if_the_file_exceeds_spare_memory(void **state)
{
    (void)state;
    fill(1);
    f.memory = 256 * VXC_MIB;
    assert_int_equal(bytes_marked_by_gets(), 0);
    f.anonymous = 250 * VXC_MIB;
    assert_true(bytes_marked_by_gets() >= HOT_ROWS * SMALL);
}

static uint64_t count_file_pages(void)
{
    struct stat file;

    assert_int_equal(stat(f.file, &file), 0);
    return (uint64_t)file.st_size / f.page_size;
}

/* The snapshot prevents the reuse of pages, so each commit appends another version of the rows.
 * Their first version is scattered over pages that were written, and cached, together. */
static void only_the_current_version_of_rewritten_rows_stays_cached(void **state)
{
    enum { COMMITS = 4 };
    struct vxc_store_copy copy;
    struct rusage now;

    (void)state;
    fill(1);
    vxc_store_close(f.store);
    open_store();
    const uint64_t pages_before = f.pages = count_file_pages();
    const uint64_t cached_before = cached_bytes();

    assert_int_equal(vxc_store_copy_begin(&copy, f.store, (struct vxc_pages_progress){0}, NULL), 0);
    for (size_t commit = 0; commit < COMMITS; commit++) {
        for (size_t i = 0; i < HOT_ROWS; i++) {
            changes[i] = (struct vxc_store_change){.db = VXC_DB_MAPS,
                                                   .key = vxc_slice(keys[i], sizeof keys[i]),
                                                   .value = vxc_slice(zeros, SMALL)};
        }
        commit_map(HOT_ROWS, false);
    }
    commit_map(0, false);
    f.pages = count_file_pages();
    const uint64_t version_bytes = (f.pages - pages_before) * f.page_size / COMMITS;

    assert_in_range(cached_bytes(), 1, cached_before + version_bytes / 2);
    vxc_store_copy_end(&copy);
    assert_int_equal(getrusage(RUSAGE_SELF, &f.before), 0);
    get_rows(HOT_ROWS);
    assert_int_equal(getrusage(RUSAGE_SELF, &now), 0);
    assert_in_range(now.ru_majflt - f.before.ru_majflt, 0, HOT_ROWS / 50);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_get_reads_only_the_pages_it_needs),
        CASE(a_large_value_is_prefetched_for_a_get_but_not_for_a_put),
        CASE(sequential_pages_are_read_in_large_requests),
        CASE(scattered_pages_that_fit_in_memory_are_read_in_large_requests),
        CASE(scanning_a_fragmented_file_larger_than_memory_reads_few_unneeded_pages),
        CASE(a_snapshot_needs_at_most_twice_the_disk_reads_of_a_verification),
        CASE(a_snapshot_of_a_cached_state_does_not_read_its_free_pages_from_disk),
        CASE(a_prefetch_counts_one_read_for_each_run_of_uncached_pages),
        CASE(drop_behind_evicts_all_but_the_end_of_a_sequentially_read_file_from_the_cache),
        CASE(a_full_scan_without_spare_memory_leaves_the_page_cache_as_before),
        CASE(a_page_prefetched_for_one_use_does_not_stay_cached),
        CASE(a_verification_warms_the_page_cache_up_to_the_spare_memory),
        CASE(gets_touch_pages_to_keep_them_cached_only_if_the_file_exceeds_spare_memory),
        CASE(only_the_current_version_of_rewritten_rows_stays_cached),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
