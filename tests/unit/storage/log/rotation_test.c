/* Trimming a log while its segments are being activated or read. */
#include "storage/log/log_internal.h"
#include "unit/storage/log_fixture.h"

#include <errno.h>
#include <stdatomic.h>

enum { ENTRY_BYTES = 50000, DURABLE_ENTRIES = 8 }; /* one entry per segment */

static atomic_bool disk_is_full;

__typeof__(renameat) __real_renameat, __wrap_renameat;

int __wrap_renameat(int from_fd, const char *from, int to_fd, const char *to)
{
    if (disk_is_full) {
        errno = ENOSPC;
        return -1;
    }
    return __real_renameat(from_fd, from, to_fd, to);
}

static void a_log_without_segments_survives_restarts(void **state)
{
    const struct vxc_log_options options = options_small(VXC_LOG_IO_AUTO);
    const struct vxc_log_base base = {
        .index = DURABLE_ENTRIES, .term = 1, .configuration = vxc_slice("conf", 4)};
    char path[PATH_SIZE];
    struct vxc_log *log;

    (void)state;
    folder_make(path);
    log = log_open_ok(path, &options);
    for (int i = 0; i <= DURABLE_ENTRIES; i++) {
        disk_is_full = i == DURABLE_ENTRIES;
        entry_append(log, 1, ENTRY_BYTES);
        vxc_log_sync(log);
    }
    assert_int_equal(vxc_log_durable_index(log), DURABLE_ENTRIES);
    assert_int_equal(compact_and_wait(log, &base, 0, NULL), 0);
    assert_int_equal(vxc_log_first_index(log), DURABLE_ENTRIES + 1);
    vxc_log_close(log);
    disk_is_full = false;

    for (uint64_t last = DURABLE_ENTRIES; last < DURABLE_ENTRIES + 3; last++) {
        log = log_open_ok(path, &options);
        assert_int_equal(vxc_log_last_index(log), last);
        entries_are_right(log, DURABLE_ENTRIES + 1, last);
        entry_append(log, 2, 100);
        vxc_log_sync(log);
        vxc_log_close(log);
    }
    folder_remove(path);
}

/* An open descriptor would keep the disk space of the removed file in use. */
static void a_dropped_segment_does_not_stay_open(void **state)
{
    const struct vxc_log_options options = options_small(VXC_LOG_IO_AUTO);
    const struct vxc_log_base base = {.index = DURABLE_ENTRIES, .term = 1};
    char path[PATH_SIZE];
    struct vxc_log *log;

    (void)state;
    folder_make(path);
    log = log_open_ok(path, &options);
    for (int i = 0; i < DURABLE_ENTRIES; i++) {
        entry_append(log, 1, ENTRY_BYTES);
        vxc_log_sync(log);
    }
    vxc_log_release_payloads(log, DURABLE_ENTRIES);
    entries_are_right(log, 1, 1);
    assert_true(log->reader.fd >= 0);
    assert_int_equal(compact_and_wait(log, &base, 0, NULL), 0);
    assert_true(log->reader.fd < 0);
    entries_are_right(log, DURABLE_ENTRIES, DURABLE_ENTRIES);
    vxc_log_close(log);
    folder_remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_log_without_segments_survives_restarts),
        cmocka_unit_test(a_dropped_segment_does_not_stay_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
