/* An open descriptor stands for a pending write: both keep the open file description alive. */
#include "unit/storage/log_fixture.h"

#include "storage/log/log_internal.h"
#include "storage/log/log_pending.h"

#include <fcntl.h>

static char path[PATH_SIZE];
static struct vxc_log_options options;

static int set_up(void **state)
{
    (void)state;
    folder_make(path);
    options = options_small(VXC_LOG_IO_AUTO);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    folder_remove(path);
    return 0;
}

static bool cancel(void *data, const char *name, bool report)
{
    (void)data;
    (void)name;
    (void)report;
    return false;
}

static bool close_when_reported(void *data, const char *name, bool report)
{
    (void)name;
    return !report || close(*(int *)data) == 0;
}

static void append(struct vxc_log *log)
{
    entry_append(log, 1, 100);
    vxc_log_sync(log);
}

/* Closes the log as a process would that leaves a pending write and a forked child behind. */
static void assert_current_segment_is_awaited(struct vxc_log *log)
{
    const int inherited = dup(log->base_pair.fd[0]);
    int pending = dup(log_segment_current(log)->fd);

    vxc_log_close(log);
    assert_int_equal(vxc_log_await_writes_of_dead_process(path, NULL, NULL, cancel), VXC_ECANCELED);
    assert_int_equal(
        vxc_log_await_writes_of_dead_process(path, NULL, &pending, close_when_reported), 0);
    assert_int_equal(close(inherited), 0);
}

static void startup_waits_for_a_previous_process_writing_to_a_new_or_recovered_segment(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct vxc_log *log = log_open_ok(path, &options);

        append(log);
        assert_current_segment_is_awaited(log);
    }
}

static void startup_waits_for_a_previous_process_writing_to_a_recycled_segment(void **state)
{
    struct vxc_log *log = log_open_ok(path, &options);

    (void)state;
    while (log->stats.recycled_total < 3) {
        append(log);
        const struct vxc_log_base base = {.index = vxc_log_last_index(log), .term = 1};
        assert_int_equal(compact_and_wait(log, &base, 0, NULL), 0);
    }
    assert_current_segment_is_awaited(log);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(startup_waits_for_a_previous_process_writing_to_a_new_or_recovered_segment),
        TEST(startup_waits_for_a_previous_process_writing_to_a_recycled_segment),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
