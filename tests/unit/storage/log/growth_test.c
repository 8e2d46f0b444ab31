/* Segments that grow with use, on a disk that may be full at any step. */
#include "unit/storage/log_fixture.h"

#include "base/system/clock.h"
#include "storage/disk/disk.h"
#include "storage/log/log_index.h"

#include <poll.h>
#include <stdatomic.h>
#include <sys/stat.h>

#include "lib/environment.h"

enum {
    BLOCK = VXC_LOG_BLOCK_SIZE,
    FIRST = 8 * BLOCK,
    SECOND = 4 * FIRST,
    LAST = 8 * FIRST,
    UNLIMITED = 1000000,
};

static struct {
    char path[PATH_SIZE];
    struct vxc_log_options options;
    struct vxc_log *log;
} f;
static _Atomic uint64_t skipped_us;
static atomic_int allocations_left; /* that extend a file */
static atomic_bool is_full_xfs;     /* which also refuses blocks that a file already has */

__typeof__(vxc_clock_now_us) __real_vxc_clock_now_us, __wrap_vxc_clock_now_us;
__typeof__(vxc_disk_allocate) __real_vxc_disk_allocate, __wrap_vxc_disk_allocate;

uint64_t __wrap_vxc_clock_now_us(void)
{
    return __real_vxc_clock_now_us() + skipped_us;
}

/* A failure leaves a part of the extension, as on ext4. */
int __wrap_vxc_disk_allocate(int fd, uint64_t size, bool *reserved)
{
    struct stat st;

    if (fstat(fd, &st) == 0 && (uint64_t)st.st_size < size && allocations_left-- <= 0) {
        (void)__real_vxc_disk_allocate(fd, (uint64_t)st.st_size + BLOCK, reserved);
        return VXC_ENOSPC;
    }
    return is_full_xfs ? VXC_ENOSPC : __real_vxc_disk_allocate(fd, size, reserved);
}

static struct vxc_log_stats stats(void)
{
    struct vxc_log_stats result;

    vxc_log_stats(f.log, &result);
    return result;
}

/* Closing completes all background work. */
static void reopen(void)
{
    vxc_log_close(f.log);
    f.log = log_open_ok(f.path, &f.options);
    entries_are_right(f.log, vxc_log_first_index(f.log), vxc_log_last_index(f.log));
}

static int set_up(void **state)
{
    (void)state;
    allocations_left = UNLIMITED;
    is_full_xfs = false;
    folder_make(f.path);
    f.options = options_small(VXC_LOG_IO_AUTO);
    f.options.segment_size = LAST;
    f.options.first_segment_size = FIRST;
    f.log = log_open_ok(f.path, &f.options);
    entry_append(f.log, 1, 100);
    reopen(); /* it now has a segment and a spare */
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    vxc_log_close(f.log);
    folder_remove(f.path);
    return 0;
}

static void turn(void)
{
    (void)poll(&(struct pollfd){.fd = vxc_log_fd(f.log), .events = POLLIN}, 1, 1);
    (void)vxc_log_poll(f.log);
    vxc_log_invariant(f.log, 0);
}

/* As a node does on a full disk: every durable segment is dropped at once. */
static void compact(void)
{
    const time_t start_s = test_now_s();

    do {
        const struct vxc_log_base base = {.index = vxc_log_durable_index(f.log), .term = 1};

        assert_int_equal(compact_and_wait(f.log, &base, 0, NULL), 0);
        (void)vxc_log_flush(f.log);
        skipped_us += stats().no_space ? 100000 : 0; /* until the next attempt */
        turn();
        test_check_hang(start_s);
    } while (vxc_log_base(f.log)->index < vxc_log_last_index(f.log) || stats().no_space);
}

static void write_and_compact(size_t size)
{
    compact();
    entry_append(f.log, 1, size);
    compact();
}

static uint64_t size_of_last_segment(void)
{
    char file[2 * PATH_SIZE];
    struct stat st;

    last_segment(f.path, file);
    assert_int_equal(stat(file, &st), 0);
    return (uint64_t)st.st_size;
}

static void segments_that_fill_quickly_grow_to_the_limit(void **state)
{
    uint64_t size = FIRST;

    (void)state;
    for (int i = 0; i < 2 * LAST / BLOCK; i++) {
        entry_append(f.log, 1, 100);
        vxc_log_sync(f.log);
        assert_in_range(size_of_last_segment(), size, LAST);
        size = size_of_last_segment();
        assert_true(size == FIRST || size == SECOND || size == LAST);
    }
    assert_int_equal(size, LAST);
    reopen();
    assert_false(vxc_log_has_initial_segment_size(f.log));
    assert_in_range(vxc_log_bytes_after(f.log, 1), 2 * LAST - VXC_LOG_INDEX_STRIDE,
                    2 * LAST + 16 * BLOCK);
}

static void segments_that_fill_slowly_stay_small(void **state)
{
    (void)state;
    for (int i = 0; i < 5 * FIRST / BLOCK; i++) {
        skipped_us += VXC_LOG_SEGMENT_FILL_MS * 1000ull / 4;
        write_and_compact(100);
    }
    reopen();
    assert_true(vxc_log_has_initial_segment_size(f.log));
    assert_in_range(stats().bytes_on_disk, FIRST, 3 * FIRST);
}

/* Returns the largest entry that the log then promises to store. */
static uint64_t grow(void)
{
    vxc_log_grow_segments(f.log);
    for (const time_t start_s = test_now_s(); vxc_log_space(f.log).can_grow;
         test_check_hang(start_s)) {
        turn();
    }
    return vxc_log_space(f.log).entry_max;
}

static void
entries_of_the_reported_maximum_size_fit_when_a_full_disk_stops_segment_growth(void **state)
{
    for (int allocations = 0; allocations <= 2; allocations++) {
        allocations_left = allocations;
        assert_int_equal(grow(), allocations == 2 ? 0 : FIRST - 2 * BLOCK);
        for (int i = 0; i < 24; i++) {
            write_and_compact((allocations == 2 ? LAST : FIRST) - 2 * BLOCK);
            if (i % 8 == 7) {
                reopen();
            }
        }
        allocations_left = UNLIMITED;
        for (const time_t start_s = test_now_s(); grow() != 0; test_check_hang(start_s)) {
            skipped_us += 1000000;
            turn();
        }
        write_and_compact(LAST - 2 * BLOCK);
        (void)tear_down(state);
        (void)set_up(state);
    }
}

static void the_spare_segment_stays_usable_if_it_cannot_grow_on_a_full_xfs_disk(void **state)
{
    (void)state;
    assert_int_equal(stats().bytes_on_disk, 2 * FIRST);
    allocations_left = 0;
    is_full_xfs = true;
    assert_int_equal(grow(), FIRST - 2 * BLOCK);
    assert_false(stats().no_space);
    for (int i = 0; i < 8; i++) {
        write_and_compact(FIRST - 2 * BLOCK);
    }
}

/* The first segment is dropped while a new spare is still failing to get its space. */
/* The base record has dropped the segment, but its file has not become the spare yet. */
static void a_restart_on_a_full_disk_keeps_a_compacted_segment_for_reuse(void **state)
{
    (void)state;
    allocations_left = 0;
    skipped_us += VXC_LOG_SEGMENT_FILL_MS * 1000ull;
    for (int is_finished = 0; is_finished < 2; is_finished++) {
        const struct vxc_log_base base = {.index = vxc_log_last_index(f.log) + 1, .term = 1};

        entry_append(f.log, 1, FIRST - 2 * BLOCK);
        vxc_log_sync(f.log);
        assert_int_equal(stats().segments, 2);
        assert_int_equal(vxc_log_begin_compaction(f.log, &base, 0, NULL), 0);
        assert_int_equal(is_finished ? vxc_log_finish_compaction(f.log, true, NULL) : 0, 0);
        reopen();
        assert_int_equal(vxc_log_base(f.log)->index, base.index);
        for (int i = 0; i < 4; i++) {
            write_and_compact(FIRST - 2 * BLOCK);
        }
        reopen();
        compact();
    }
}

static void
truncation_works_after_switching_to_a_larger_segment_with_an_unflushed_entry(void **state)
{
    (void)state;
    entry_append(f.log, 1, 100);
    vxc_log_sync(f.log);
    entry_append(f.log, 1, 100); /* waits for its flush */
    assert_int_equal(grow(), 0);
    assert_int_equal(vxc_log_truncate(f.log, 2, NULL), 0);
    entry_append(f.log, 2, 100);
    reopen();
    assert_int_equal(vxc_log_last_index(f.log), 2);
    assert_int_equal(vxc_log_term(f.log, 2), 2);
}

int main(void)
{
#define test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        test(segments_that_fill_quickly_grow_to_the_limit),
        test(segments_that_fill_slowly_stay_small),
        test(entries_of_the_reported_maximum_size_fit_when_a_full_disk_stops_segment_growth),
        test(the_spare_segment_stays_usable_if_it_cannot_grow_on_a_full_xfs_disk),
        test(a_restart_on_a_full_disk_keeps_a_compacted_segment_for_reuse),
        test(truncation_works_after_switching_to_a_larger_segment_with_an_unflushed_entry),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
