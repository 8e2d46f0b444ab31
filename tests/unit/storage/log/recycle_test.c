/* Recycled segments: their reuse and removal, and recovery beside their old contents. */
#include "unit/storage/log_fixture.h"

#include "storage/log/log_format.h"

#include <poll.h>

#include "lib/environment.h"

enum { SEGMENT = 65536, BLOCK = VXC_LOG_BLOCK_SIZE, UNITS = SEGMENT / BLOCK - 1 };

struct context {
    char path[PATH_SIZE];
    struct vxc_log_options options;
    struct vxc_log *log;
};

static int set_up(void **state)
{
    struct context *c = calloc(1, sizeof *c);

    assert_non_null(c);
    folder_make(c->path);
    c->options = options_small(VXC_LOG_IO_AUTO);
    c->log = log_open_ok(c->path, &c->options);
    *state = c;
    return 0;
}

static int tear_down(void **state)
{
    struct context *c = *state;

    vxc_log_close(c->log);
    folder_remove(c->path);
    free(c);
    return 0;
}

/* Each entry is a unit of one block. */
static void write_entries(struct context *c, int count)
{
    for (int i = 0; i < count; i++) {
        entry_append(c->log, 1, 100);
        vxc_log_sync(c->log);
    }
}

static void compact(struct context *c)
{
    const struct vxc_log_base base = {.index = vxc_log_last_index(c->log), .term = 1};

    assert_int_equal(compact_and_wait(c->log, &base, 0, NULL), 0);
}

static struct vxc_log_stats stats_of(const struct context *c)
{
    struct vxc_log_stats stats;

    vxc_log_stats(c->log, &stats);
    return stats;
}

static void await_dropped(struct context *c, uint64_t segments)
{
    while (stats_of(c).bytes_dropped != segments * SEGMENT) {
        struct pollfd ready = {.fd = vxc_log_fd(c->log), .events = POLLIN};

        assert_int_equal(poll(&ready, 1, TEST_HANG_MS), 1);
        (void)vxc_log_poll(c->log);
    }
}

static void count_file(const char *file, void *data)
{
    *(int *)data += strstr(strrchr(file, '/'), "base-") == NULL;
}

static int segment_files(const struct context *c)
{
    int count = 0;

    folder_each(c->path, count_file, &count);
    return count;
}

static void close_log(struct context *c)
{
    vxc_log_close(c->log);
    c->log = NULL;
}

/* Closes the log with three entries and a marker in a recycled segment, and loads that file. */
static uint8_t *end_in_recycled_segment(struct context *c, char file[2 * PATH_SIZE], uint64_t *last)
{
    struct vxc_log_unit_header old;
    uint8_t *bytes;
    size_t size;

    write_entries(c, 3 * UNITS);
    compact(c);
    await_dropped(c, 1);
    write_entries(c, 3);
    *last = vxc_log_last_index(c->log);
    close_log(c);
    last_segment(c->path, file);
    bytes = file_load(file, &size);
    assert_int_equal(vxc_log_unit_decode(vxc_slice(bytes + 5 * BLOCK, BLOCK), &old, NULL), 0);
    assert_int_equal(old.segment, 2);
    return bytes;
}

static void a_steady_load_creates_no_new_files(void **state)
{
    struct context *c = *state;
    uint64_t recycled = 0;

    for (int round = 0; round < 12; round++) {
        recycled = round == 2 ? stats_of(c).recycled_total : recycled;
        write_entries(c, 3 * UNITS);
        entries_are_right(c->log, vxc_log_first_index(c->log), vxc_log_last_index(c->log));
        compact(c);
        assert_in_range(segment_files(c), 2, 5);
    }
    assert_in_range(stats_of(c).recycled_total - recycled, 29, 31);
}

static void dropped_segments_are_deleted_after_a_timeout_or_to_free_space(void **state)
{
    struct context *c = *state;

    write_entries(c, 7 * UNITS - 1);
    compact(c);
    await_dropped(c, 5); /* the sixth is the spare */
    assert_int_equal(vxc_log_expire_dropped_segments(c->log, UINT64_MAX, 1000), VXC_LOG_RECYCLE_MS);
    (void)vxc_log_expire_dropped_segments(c->log, 3 * SEGMENT - 1, 1000);
    assert_int_equal(
        vxc_log_expire_dropped_segments(c->log, UINT64_MAX, 1000 + VXC_LOG_RECYCLE_MS - 1), 1);
    assert_true(stats_of(c).bytes_dropped >= 2 * SEGMENT);
    assert_true(vxc_log_expire_dropped_segments(c->log, UINT64_MAX, 1000 + VXC_LOG_RECYCLE_MS) ==
                UINT64_MAX);
    await_dropped(c, 0);
    close_log(c);
    assert_int_equal(segment_files(c), 2);
}

static void a_recycle_limit_of_zero_deletes_all_compacted_segments_except_the_spare(void **state)
{
    struct context *c = *state;

    write_entries(c, 7 * UNITS);
    compact(c);
    await_dropped(c, 5);
    write_entries(c, 1); /* completes the spare and takes the next one */
    await_dropped(c, 4);
    while (vxc_log_expire_dropped_segments(c->log, 0, 0) != UINT64_MAX) {
        (void)vxc_log_poll(c->log);
    }
    await_dropped(c, 0);
    assert_int_equal(stats_of(c).recycled_total, 2);
}

static void recovery_after_a_crash_deletes_compacted_segments_that_awaited_reuse(void **state)
{
    struct context *c = *state;
    char copy[PATH_SIZE];

    write_entries(c, 7 * UNITS);
    compact(c);
    await_dropped(c, 5);
    folder_make(copy);
    folder_copy(c->path, copy);
    close_log(c);
    folder_copy(copy, c->path);
    folder_remove(copy);
    c->log = log_open_ok(c->path, &c->options);
    assert_int_equal(vxc_log_last_index(c->log), 7 * UNITS);
    assert_in_range(segment_files(c), 1, 2);
}

static void stale_units_in_a_recycled_segment_are_ignored_by_recovery(void **state)
{
    struct context *c = *state;
    char file[2 * PATH_SIZE];
    uint64_t last;
    size_t size;
    uint8_t *before = end_in_recycled_segment(c, file, &last);
    uint8_t *after;

    c->log = log_open_ok(c->path, &c->options);
    assert_int_equal(vxc_log_last_index(c->log), last);
    assert_int_equal(stats_of(c).recovered_cut_bytes, 0);
    after = file_load(file, &size);
    assert_memory_equal(before, after, SEGMENT);
    free(before);
    free(after);
}

/* The disk returns the block as it was in the file's earlier use. */
static void a_lost_write_is_corruption_unless_it_was_the_last(void **state)
{
    struct context *c = *state;
    char file[2 * PATH_SIZE];
    uint64_t last;
    uint8_t *bytes = end_in_recycled_segment(c, file, &last);
    struct vxc_log_unit_header old;
    uint8_t kept[BLOCK];

    assert_int_equal(vxc_log_unit_decode(vxc_slice(bytes + 5 * BLOCK, BLOCK), &old, NULL), 0);
    for (size_t block = 1; block <= 4; block++) {
        uint8_t *at = bytes + block * BLOCK;
        struct vxc_error err = {0};

        memcpy(kept, at, BLOCK);
        memcpy(at, bytes + 5 * BLOCK, BLOCK);
        old.offset = block * BLOCK;
        vxc_log_unit_encode(&old, at);
        file_save(file, bytes, SEGMENT);
        memcpy(at, kept, BLOCK);
        if (block < 4) {
            assert_int_equal(vxc_log_open(c->path, &c->options, &c->log, &err), VXC_ECORRUPT);
            assert_non_null(strstr(err.text, "already durable"));
        } else { /* the marker */
            c->log = log_open_ok(c->path, &c->options);
            assert_int_equal(vxc_log_last_index(c->log), last);
        }
    }
    free(bytes);
}

static void a_recycled_spare_segment_is_left_unchanged_by_a_restart(void **state)
{
    struct context *c = *state;
    char file[2 * PATH_SIZE];
    uint8_t *before, *after;
    size_t size;

    write_entries(c, 2 * UNITS - 2);
    compact(c);
    close_log(c);
    c->log = log_open_ok(c->path, &c->options);
    write_entries(c, UNITS);
    compact(c);
    await_dropped(c, 0);
    close_log(c);
    snprintf(file, sizeof file, "%s/spare", c->path);
    before = file_load(file, &size);
    assert_memory_equal(before, "VXCSEGM\n", 8);
    c->log = log_open_ok(c->path, &c->options);
    close_log(c);
    after = file_load(file, &size);
    assert_memory_equal(before, after, SEGMENT);
    free(before);
    free(after);
}

/* Release 0.1.0 writes units to the spare before it is renamed, so a crash can leave them there. */
static void
entries_that_an_older_release_left_in_the_spare_segment_are_never_recovered(void **state)
{
    struct context *c = *state;
    char copy[PATH_SIZE], file[2 * PATH_SIZE];

    write_entries(c, UNITS);
    folder_make(copy);
    for (int with_header = 0; with_header < 2; with_header++) {
        uint8_t *bytes;
        size_t size;

        if (with_header == 0) {
            folder_copy(c->path, copy);
            write_entries(c, 4);
            close_log(c);
        }
        last_segment(c->path, file);
        bytes = file_load(file, &size);
        memset(bytes, 0, with_header ? 0 : BLOCK);
        folder_copy(copy, c->path);
        snprintf(file, sizeof file, "%s/spare", c->path);
        file_save(file, bytes, size);
        free(bytes);
        c->log = log_open_ok(c->path, &c->options);
        write_entries(c, 1); /* the same entry in the same place as before */
        close_log(c);
        c->log = log_open_ok(c->path, &c->options);
        assert_int_equal(vxc_log_last_index(c->log), UNITS + 1);
        write_entries(c, 4);
        close_log(c);
    }
    folder_remove(copy);
}

static void a_reader_overtaken_by_compaction_finishes_its_open_segment_and_then_fails(void **state)
{
    enum { LARGE = 1024 * 1024, LARGE_UNITS = LARGE / BLOCK - 1 }; /* beyond one read window */
    struct context *c = *state;
    struct vxc_log_options read_only = {.read_only = true};
    struct vxc_log_entry entry;
    struct vxc_error err = {0};
    struct vxc_log *reader;

    close_log(c);
    folder_empty(c->path);
    c->options.segment_size = LARGE;
    c->log = log_open_ok(c->path, &c->options);
    write_entries(c, LARGE_UNITS + 3);
    reader = log_open_ok(c->path, &read_only);
    entries_are_right(reader, 1, 1);
    for (int round = 0; round < 3; round++) {
        compact(c);
        write_entries(c, LARGE_UNITS);
    }
    entries_are_right(reader, 2, LARGE_UNITS);
    assert_int_equal(vxc_log_get(reader, LARGE_UNITS + 1, &entry, &err), VXC_EBUSY);
    assert_non_null(strstr(err.text, "the running node compacted its Raft log"));
    vxc_log_close(reader);
}

int main(void)
{
#define test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        test(a_steady_load_creates_no_new_files),
        test(dropped_segments_are_deleted_after_a_timeout_or_to_free_space),
        test(a_recycle_limit_of_zero_deletes_all_compacted_segments_except_the_spare),
        test(recovery_after_a_crash_deletes_compacted_segments_that_awaited_reuse),
        test(stale_units_in_a_recycled_segment_are_ignored_by_recovery),
        test(a_lost_write_is_corruption_unless_it_was_the_last),
        test(a_reader_overtaken_by_compaction_finishes_its_open_segment_and_then_fails),
        test(a_recycled_spare_segment_is_left_unchanged_by_a_restart),
        test(entries_that_an_older_release_left_in_the_spare_segment_are_never_recovered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
