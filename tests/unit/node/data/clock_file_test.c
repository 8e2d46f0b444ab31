/* The file that keeps the time record between starts. */
#define _GNU_SOURCE
#include "node/data/clock_file.h"

#include "net/loop.h"
#include "storage/disk/disk.h"

#include <fcntl.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static const struct vxc_time_record record = {.time_ms = 1,
                                              .reading = {{2}, 3, 4},
                                              .entry = {5, 6, 7, true},
                                              .primary_term = 8,
                                              .preceding = {9, 10}};

static struct vxc_identity identity;
static char path[1200];
static struct vxc_clock_file *file;
static struct vxc_time_options options;

static unsigned wakes;
static bool disk_is_full;
static sem_t disk; /* taken while it hangs */

__typeof__(vxc_disk_write) __real_vxc_disk_write, __wrap_vxc_disk_write;

int __wrap_vxc_disk_write(int fd, uint64_t offset, const void *data, size_t size)
{
    (void)sem_wait(&disk);
    (void)sem_post(&disk);
    return disk_is_full ? VXC_ENOSPC : __real_vxc_disk_write(fd, offset, data, size);
}

__typeof__(vxc_loop_wake) __wrap_vxc_loop_wake;

void __wrap_vxc_loop_wake(struct vxc_loop *loop)
{
    (void)loop;
    wakes++;
}

/* Returns whether the start found the record. */
static bool restart(void)
{
    vxc_clock_file_close(file);
    identity.life++;
    assert_int_equal(vxc_clock_file_open(&identity, NULL, &file, NULL), 0);
    options = vxc_clock_file_options(file, false);
    return options.record.entry.term == record.entry.term;
}

static void store(void)
{
    assert_true(options.store(options.data, &record, true));
}

static int set_up(void **state)
{
    const char *base = getenv("TMPDIR");

    (void)state;
    identity = (struct vxc_identity){.incarnation = 77};
    (void)snprintf(identity.path, sizeof identity.path, "%s/vxc-clock-XXXXXX",
                   base == NULL ? "/tmp" : base);
    assert_non_null(mkdtemp(identity.path));
    vxc_identity_path(&identity, "clock", path);
    file = NULL;
    assert_false(restart());
    store();
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    vxc_clock_file_close(file);
    return remove(path) != 0 || rmdir(identity.path) != 0;
}

static void the_time_record_survives_restarts_that_do_not_rewrite_it(void **state)
{
    (void)state;
    assert_true(restart());
    assert_true(restart());
    assert_int_equal(options.record.time_ms, record.time_ms);
    assert_memory_equal(&options.record.reading, &record.reading, sizeof record.reading);
    assert_int_equal(options.record.entry.index, record.entry.index);
    assert_int_equal(options.record.entry.stamp_ms, record.entry.stamp_ms);
    assert_true(options.record.entry.compacted);
    assert_int_equal(options.record.primary_term, record.primary_term);
    assert_memory_equal(&options.record.preceding, &record.preceding, sizeof record.preceding);
}

static void a_start_of_an_older_release_invalidates_the_record(void **state)
{
    (void)state;
    identity.life++;
    assert_false(restart());
}

static void the_record_of_another_directory_is_ignored(void **state)
{
    (void)state;
    identity.incarnation++;
    assert_false(restart());
}

static void a_corrupt_or_torn_record_is_ignored(void **state)
{
    const int fd = open(path, O_RDWR);
    const off_t size = lseek(fd, 0, SEEK_END);

    (void)state;
    for (off_t at = 0; at < size; at++) {
        uint8_t byte;

        store();
        assert_int_equal(pread(fd, &byte, 1, at), 1);
        byte ^= 1;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        assert_false(restart());

        store();
        assert_int_equal(ftruncate(fd, at), 0);
        assert_false(restart());
    }
    assert_int_equal(close(fd), 0);
}

static void a_failed_write_removes_the_old_record(void **state)
{
    (void)state;
    disk_is_full = true;
    store();
    disk_is_full = false;
    assert_false(restart());
    store();
    assert_true(restart());
}

static void a_file_that_cannot_be_opened_does_not_fail_the_start(void **state)
{
    (void)state;
    assert_int_equal(unlink(path), 0);
    assert_int_equal(mkdir(path, 0700), 0);
    assert_false(restart());
    store();
}

static void a_periodic_write_does_not_wait_for_the_disk(void **state)
{
    struct vxc_time_record next = record;

    (void)state;
    next.time_ms = 100;
    (void)sem_wait(&disk);
    assert_true(options.store(options.data, &next, false));
    assert_false(options.store(options.data, &record, false));
    assert_true(options.is_storing(options.data));
    (void)sem_post(&disk);
    assert_true(restart());
    assert_int_equal(wakes, 1);
    assert_int_equal(options.record.time_ms, 100);
}

#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(the_time_record_survives_restarts_that_do_not_rewrite_it),
        T(a_start_of_an_older_release_invalidates_the_record),
        T(the_record_of_another_directory_is_ignored),
        T(a_corrupt_or_torn_record_is_ignored),
        T(a_failed_write_removes_the_old_record),
        T(a_file_that_cannot_be_opened_does_not_fail_the_start),
        T(a_periodic_write_does_not_wait_for_the_disk),
    };

    (void)sem_init(&disk, 0, 1);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
