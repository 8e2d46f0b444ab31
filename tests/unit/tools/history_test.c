/* Trimming the shell's history file keeps the newest lines. */
#include "tools/vxc/shell/history.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static struct {
    char directory[PATH_MAX];
    int fd;
    int notify_fd; /* closed before the next flock(); 0 = none */
    unsigned lines;
    long first, last; /* the numbers at the start of the oldest and the newest line */
} f;

__typeof__(flock) __wrap_flock, __real_flock;

int __wrap_flock(int fd, int operation)
{
    if (f.notify_fd != 0) {
        (void)close(f.notify_fd);
        f.notify_fd = 0;
    }
    return __real_flock(fd, operation);
}

static void on_line(void *data, const char *line)
{
    (void)data;
    f.last = strtol(line, NULL, 10);
    f.first = f.lines++ == 0 ? f.last : f.first;
}

static int open_history(void)
{
    int error;

    f.lines = 0;
    const int fd = vxc_history_open(on_line, NULL, &error);
    assert_true(fd >= 0);
    return fd;
}

static int setup(void **state)
{
    const char *parent = getenv("TMPDIR");

    (void)state;
    (void)snprintf(f.directory, sizeof f.directory, "%s/history.XXXXXX",
                   parent != NULL ? parent : "/tmp");
    assert_non_null(mkdtemp(f.directory));
    assert_int_equal(setenv("XDG_STATE_HOME", f.directory, 1), 0);
    f.fd = open_history();
    return 0;
}

static int teardown(void **state)
{
    char path[PATH_MAX + 16];

    (void)state;
    (void)close(f.fd);
    (void)snprintf(path, sizeof path, "%s/vxc/history", f.directory);
    assert_int_equal(unlink(path), 0);
    *strrchr(path, '/') = '\0';
    assert_int_equal(rmdir(path), 0);
    return rmdir(f.directory);
}

static void a_line_added_while_another_shell_trims_is_kept(void **state)
{
    const int trimming_fd = open_history();
    int started[2];
    char byte;

    (void)state;
    assert_int_equal(flock(trimming_fd, LOCK_EX), 0);
    assert_int_equal(pipe(started), 0);
    const pid_t pid = fork();
    if (pid == 0) {
        (void)close(trimming_fd);
        f.notify_fd = started[1];
        vxc_history_add(f.fd, "7");
        _exit(0);
    }
    (void)close(started[1]);
    assert_int_equal(read(started[0], &byte, 1), 0); /* the child requests the lock or has exited */
    (void)close(started[0]);
    assert_int_equal(ftruncate(trimming_fd, 0), 0);
    (void)close(trimming_fd);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    (void)close(open_history());
    assert_int_equal(f.lines, 1);
    assert_int_equal(f.last, 7);
}

/* Writes numbered lines of `width` bytes, and checks them before and after the file is trimmed. */
static void expect_newest_lines(unsigned count, int width, unsigned kept)
{
    for (unsigned i = 1; i <= count; i++) {
        assert_int_equal(dprintf(f.fd, "%-*u\n", width - 1, i), width);
    }
    for (int i = 0; i < 2; i++) {
        (void)close(open_history());
        assert_int_equal(f.last, count);
        assert_int_equal(f.first, count - kept + 1);
        assert_int_equal(f.lines, kept);
        assert_int_equal(lseek(f.fd, 0, SEEK_END), (off_t)kept * width);
    }
}

static void a_file_above_8_mib_keeps_its_newest_lines(void **state)
{
    (void)state;
    expect_newest_lines(9000, 1000, VXC_HISTORY_LINES_MAX);
}

static void a_line_that_the_size_limit_splits_is_dropped(void **state)
{
    (void)state;
    expect_newest_lines(20, 1000000, 8);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_line_added_while_another_shell_trims_is_kept),
        TEST(a_file_above_8_mib_keeps_its_newest_lines),
        TEST(a_line_that_the_size_limit_splits_is_dropped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
