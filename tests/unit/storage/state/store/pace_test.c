/* Paced commits. Pauses take no time here, and the clock of the pacing advances only in them. */
#include "unit/storage/state_model.h"

#include "base/system/clock.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <unistd.h>

enum { ROWS = 2000, MANY_ROWS = 10 * ROWS, VALUE_SIZE = 1000, HANG_MS = 60000, EVENT_SLICE = 10 };

static struct fixture {
    char *directory;
    char path[4200];
    struct vxc_store *store;
    uint64_t index;
    uint64_t slice_us; /* that the disk needs */
    enum { NO_EVENT, HURRY, DISK_FULL } event;
    uint64_t slices, written_to, slice_bytes_max;
} f;

static atomic_uint_least64_t clock_us;

__typeof__(vxc_clock_now_us) __wrap_vxc_clock_now_us;
__typeof__(usleep) __wrap_usleep;
__typeof__(vxc_disk_write_back_range) __real_vxc_disk_write_back_range,
    __wrap_vxc_disk_write_back_range;

uint64_t __wrap_vxc_clock_now_us(void)
{
    return clock_us;
}

int __wrap_usleep(useconds_t us)
{
    clock_us += us;
    return 0;
}

int __wrap_vxc_disk_write_back_range(int fd, uint64_t offset, uint64_t size)
{
    clock_us += f.slice_us;
    f.slices++;
    f.written_to += offset == f.written_to ? size : 0;
    f.slice_bytes_max = size > f.slice_bytes_max ? size : f.slice_bytes_max;
    if (f.slices == EVENT_SLICE && f.event == HURRY) {
        vxc_store_expedite_commit(f.store);
    }
    if (f.slices == EVENT_SLICE && f.event == DISK_FULL) {
        errno = ENOSPC;
        return VXC_ENOSPC;
    }
    return __real_vxc_disk_write_back_range(fd, offset, size);
}

static int open_store(void **state)
{
    struct vxc_error err = {0, ""};

    (void)state;
    f = (struct fixture){.directory = make_folder()};
    clock_us = 0;
    (void)snprintf(f.path, sizeof f.path, "%s/state", f.directory);
    return vxc_store_open(f.path, &(struct vxc_store_options){0}, &f.store, &err);
}

static int verify_store(void **state)
{
    struct vxc_verify_report report;
    struct vxc_error err = {0, ""};

    (void)state;
    vxc_store_close(f.store);
    assert_int_equal(vxc_verify_state(f.path, &report, &err), 0);
    remove_folder_of_test(f.directory);
    return 0;
}

/* Commits new values and reads them back. vxc_store_wait() would end the pacing. */
static void commit(size_t rows)
{
    static uint8_t keys[MANY_ROWS][8];
    static uint8_t value[VALUE_SIZE];
    static struct vxc_store_change changes[MANY_ROWS];
    const struct vxc_store_meta meta = {.applied_index = ++f.index, .applied_term = 1};
    struct pollfd done = {.fd = vxc_store_completion_fd(f.store), .events = POLLIN};

    value[0]++;
    for (size_t i = 0; i < rows; i++) {
        const struct vxc_slice key = vxc_slice(keys[i], sizeof keys[i]);

        vxc_store_be64(keys[i], i);
        changes[i] = (struct vxc_store_change){
            .db = VXC_DB_COUNTERS, .key = key, .value = vxc_slice(value, sizeof value)};
    }
    f.slices = 0;
    commit_array(f.store, changes, rows, &meta);
    while (!vxc_store_collect_finished_commit(f.store)) {
        assert_int_equal(poll(&done, 1, HANG_MS), 1);
    }
    for (size_t i = 0; i < rows; i++) {
        struct vxc_error err = {0, ""};
        struct vxc_slice body;

        assert_int_equal(vxc_store_get(f.store, VXC_DB_COUNTERS, changes[i].key, &body, &err), 0);
        assert_true(vxc_slice_equal(body, changes[i].value));
    }
    vxc_store_end_reads(f.store);
}

static void commit_paced(size_t rows)
{
    vxc_store_set_commit_pacing(f.store, true);
    commit(rows);
}

static void pages_are_written_in_small_slices_with_pauses(void **state)
{
    (void)state;
    commit_paced(ROWS);
    assert_true(f.written_to >= ROWS * VALUE_SIZE);
    assert_int_equal(f.slice_bytes_max, 4 * VXC_LOG_BLOCK_SIZE);
    assert_int_equal(clock_us, f.slices * 1000);
}

static void the_commit_after_a_paced_one_is_not_paced(void **state)
{
    (void)state;
    commit_paced(ROWS);
    commit(ROWS);
    assert_int_equal(f.slices, 0);
}

static void a_few_rows_are_not_paced(void **state)
{
    (void)state;
    commit_paced(10);
    assert_int_equal(f.slices, 0);
}

static void the_pauses_of_a_large_commit_end_at_the_pacing_time_limit(void **state)
{
    (void)state;
    commit_paced(MANY_ROWS);
    assert_int_equal(clock_us, VXC_COMMIT_PACE_MS_MAX * 1000);
}

static void a_commit_on_a_slow_disk_stops_writing_in_slices_at_the_pacing_time_limit(void **state)
{
    (void)state;
    f.slice_us = 50000;
    commit_paced(ROWS);
    assert_int_equal(f.slices * f.slice_us, VXC_COMMIT_PACE_MS_MAX * 1000);
}

static void a_request_to_hurry_makes_a_paced_commit_finish_without_further_slices(void **state)
{
    (void)state;
    f.event = HURRY;
    commit_paced(ROWS);
    assert_int_equal(f.slices, EVENT_SLICE);
}

static void a_commit_that_lacks_space_is_retried_without_pacing(void **state)
{
    (void)state;
    commit(ROWS);
    f.event = DISK_FULL;
    commit_paced(ROWS);
    assert_int_equal(f.slices, EVENT_SLICE);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, open_store, verify_store)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(pages_are_written_in_small_slices_with_pauses),
        CASE(the_commit_after_a_paced_one_is_not_paced),
        CASE(a_few_rows_are_not_paced),
        CASE(the_pauses_of_a_large_commit_end_at_the_pacing_time_limit),
        CASE(a_commit_on_a_slow_disk_stops_writing_in_slices_at_the_pacing_time_limit),
        CASE(a_request_to_hurry_makes_a_paced_commit_finish_without_further_slices),
        CASE(a_commit_that_lacks_space_is_retried_without_pacing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
