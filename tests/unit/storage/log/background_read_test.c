/* Background reads of the log, and the trailing part that is kept for a given entry. */
#include "unit/storage/log_fixture.h"

#include "lib/environment.h"

#include <poll.h>
#include <pthread.h>

enum { SEGMENT = 1024 * 1024, ENTRIES = 900 };

static pthread_t loop_thread;
static unsigned loop_reads;

int __real_vxc_disk_read(int fd, uint64_t offset, void *data, size_t size);
int __wrap_vxc_disk_read(int fd, uint64_t offset, void *data, size_t size);

int __wrap_vxc_disk_read(int fd, uint64_t offset, void *data, size_t size)
{
    if (pthread_equal(pthread_self(), loop_thread)) {
        loop_reads++;
    }
    return __real_vxc_disk_read(fd, offset, data, size);
}

static void append_to_disk(struct vxc_log *log, uint64_t term, int count)
{
    for (int i = 1; i <= count; i++) {
        entry_append(log, term, i % 300 == 0 ? 700000 : (size_t)i * 7 % 5000);
        if (i % 5 == 0 || i == count) {
            vxc_log_sync(log);
        }
    }
    vxc_log_release_payloads(log, vxc_log_last_index(log));
}

static struct vxc_log *create_log(char path[PATH_SIZE])
{
    struct vxc_log_options options = options_small(VXC_LOG_IO_THREAD);
    struct vxc_log *log;

    folder_make(path);
    options.segment_size = SEGMENT;
    log = log_open_ok(path, &options);
    append_to_disk(log, 1, ENTRIES);
    loop_thread = pthread_self();
    loop_reads = 0;
    return log;
}

static void await_entry(struct vxc_log *log, uint64_t index)
{
    while (!vxc_log_is_readable_or_prefetch(log, index)) {
        struct pollfd fd = {.fd = vxc_log_fd(log), .events = POLLIN};

        assert_int_equal(poll(&fd, 1, TEST_HANG_MS), 1);
        (void)vxc_log_poll(log);
    }
}

static void three_readers_cause_no_disk_read_on_the_event_loop(void **state)
{
    char path[PATH_SIZE];
    struct vxc_log *log = create_log(path);

    (void)state;
    assert_false(vxc_log_is_readable_or_prefetch(log, 1));
    for (uint64_t i = 0; i < ENTRIES; i++) {
        for (uint64_t reader = 0; reader < 3; reader++) {
            const uint64_t index = (i + reader * ENTRIES / 3) % ENTRIES + 1;

            await_entry(log, index);
            assert_true(entry_is_right(log, index));
        }
    }
    assert_int_equal(loop_reads, 0);
    vxc_log_close(log);
    folder_remove(path);
}

static void a_truncation_invalidates_the_read_window(void **state)
{
    char path[PATH_SIZE];
    struct vxc_log *log = create_log(path);
    struct vxc_error err;

    (void)state;
    await_entry(log, ENTRIES - 2);
    assert_int_equal(vxc_log_truncate(log, ENTRIES - 2, &err), 0);
    append_to_disk(log, 2, 20);
    for (uint64_t index = ENTRIES - 10; index <= vxc_log_last_index(log); index++) {
        await_entry(log, index);
        loop_reads = 0;
        assert_true(entry_is_right(log, index));
        assert_int_equal(loop_reads, 0);
    }
    vxc_log_close(log);
    folder_remove(path);
}

static void a_failed_read_is_reported_by_get(void **state)
{
    char path[PATH_SIZE], file[2 * PATH_SIZE];
    struct vxc_log *log = create_log(path);
    struct vxc_log_entry entry;
    struct vxc_error err;

    (void)state;
    last_segment(path, file);
    assert_int_equal(unlink(file), 0);
    await_entry(log, ENTRIES);
    assert_int_not_equal(vxc_log_get(log, ENTRIES, &entry, &err), 0);
    vxc_log_close(log);
    folder_remove(path);
}

static void compacting_with_the_retention_size_computed_for_an_entry_keeps_it_readable(void **state)
{
    const struct vxc_log_base base = {.index = ENTRIES, .term = 1};
    char path[PATH_SIZE];
    struct vxc_log *log = create_log(path);
    struct vxc_error err;

    (void)state;
    assert_false(
        vxc_log_is_readable_or_prefetch(log, 1)); /* its segment is dropped during the read */
    for (uint64_t index = 1; index <= ENTRIES; index += 97) {
        const uint64_t bytes = vxc_log_bytes_to_retain_from(log, index, base.index);

        assert_int_equal(compact_and_wait(log, &base, bytes, &err), 0);
        assert_true(vxc_log_first_index(log) <= index);
        assert_false(vxc_log_exceeds_retained_bytes(log, bytes));
        assert_int_equal(vxc_log_bytes_to_retain_from(log, 0, base.index), bytes);
        assert_true(bytes == 0 || vxc_log_exceeds_retained_bytes(log, bytes - 1));
        await_entry(log, index);
        assert_true(entry_is_right(log, index));
    }
    assert_true(vxc_log_first_index(log) > ENTRIES / 2);
    vxc_log_close(log);
    folder_remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_readers_cause_no_disk_read_on_the_event_loop),
        cmocka_unit_test(a_truncation_invalidates_the_read_window),
        cmocka_unit_test(a_failed_read_is_reported_by_get),
        cmocka_unit_test(
            compacting_with_the_retention_size_computed_for_an_entry_keeps_it_readable),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
