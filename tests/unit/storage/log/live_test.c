/* A read-only log is opened while its writer appends and compacts. */
#include "unit/storage/log_fixture.h"

#include "storage/disk/disk.h"
#include "storage/log/log_format.h"

enum { SEGMENT = 65536, BLOCK = VXC_LOG_BLOCK_SIZE, UNITS = SEGMENT / BLOCK - 1 };

static struct {
    char path[PATH_SIZE];
    struct vxc_log *writer;
} f;

/* Runs in the middle of each read of a whole segment, and returns the bytes to keep from before. */
static _Thread_local size_t (*interrupt)(void);

__typeof__(vxc_disk_read) __wrap_vxc_disk_read, __real_vxc_disk_read;

int __wrap_vxc_disk_read(int fd, uint64_t offset, void *data, size_t size)
{
    const int rv = __real_vxc_disk_read(fd, offset, data, size);
    const size_t kept = interrupt != NULL && size == SEGMENT ? interrupt() : size;

    return rv != 0 ? rv : __real_vxc_disk_read(fd, offset + kept, (char *)data + kept, size - kept);
}

/* Each entry is a unit of one block. */
static void write_entries(int count)
{
    for (int i = 0; i < count; i++) {
        entry_append(f.writer, 1, 100);
        vxc_log_sync(f.writer);
    }
}

static int set_up(void **state)
{
    const struct vxc_log_options options = options_small(VXC_LOG_IO_THREAD);

    (void)state;
    folder_make(f.path);
    f.writer = log_open_ok(f.path, &options);
    write_entries(2);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    interrupt = NULL;
    vxc_log_close(f.writer);
    folder_remove(f.path);
    return 0;
}

static void expect_all_earlier_entries(void)
{
    const uint64_t last_index = vxc_log_last_index(f.writer);
    struct vxc_log *reader = log_open_ok(f.path, &(struct vxc_log_options){.read_only = true});

    interrupt = NULL;
    assert_true(vxc_log_last_index(f.writer) > last_index);
    assert_true(vxc_log_last_index(reader) >= last_index);
    entries_are_right(reader, vxc_log_first_index(reader), vxc_log_last_index(reader));
    vxc_log_close(reader);
}

static size_t append_past_the_reader(void)
{
    const size_t blocks = (size_t)vxc_log_last_index(f.writer) + 2; /* header, and one empty */

    write_entries(2);
    return blocks * BLOCK;
}

static void appends_that_overtake_the_scan_are_not_corruption(void **state)
{
    (void)state;
    interrupt = append_past_the_reader;
    expect_all_earlier_entries();
}

static size_t recycle_the_segment(void)
{
    interrupt = NULL;
    for (int round = 0; round < 4; round++) {
        const struct vxc_log_base base = {.index = vxc_log_last_index(f.writer), .term = 1};

        assert_int_equal(compact_and_wait(f.writer, &base, 0, NULL), 0);
        write_entries(UNITS);
    }
    return BLOCK;
}

static void a_segment_recycled_during_the_scan_does_not_end_the_log_early(void **state)
{
    (void)state;
    interrupt = recycle_the_segment;
    expect_all_earlier_entries();
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(appends_that_overtake_the_scan_are_not_corruption),
        CASE(a_segment_recycled_during_the_scan_does_not_end_the_log_early),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
