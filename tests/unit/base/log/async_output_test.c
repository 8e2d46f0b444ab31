#include "base/log/async_output.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/log/logger.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/environment.h"

/* An exiting process waits only a second for its reader. Reporting a later time than the kernel's
 * extends that deadline, so that a stalled reader loses no output. */
static time_t deadline_extension_s;

int clock_gettime(clockid_t id, struct timespec *now)
{
    const int rv = (int)syscall(SYS_clock_gettime, id, now);

    if (rv == 0) {
        now->tv_sec += deadline_extension_s;
    }
    return rv;
}

/* A child whose stderr is a pipe that was full when it began. */
struct child {
    pid_t pid;
    int log;       /* the end to read */
    int done;      /* ends when the child closes its stdout */
    size_t filled; /* bytes in the pipe that are none of the child's */
};

static void run(void (*speak)(void), time_t extension_s, struct child *child)
{
    static char filling[4096];
    int log[2];
    int done[2];
    ssize_t put;

    assert_int_equal(pipe(log), 0);
    assert_int_equal(pipe(done), 0);
    assert_int_equal(fcntl(log[1], F_SETFL, O_NONBLOCK), 0);
    *child = (struct child){.log = log[0], .done = done[0]};
    while ((put = write(log[1], filling, sizeof filling)) > 0) {
        child->filled += (size_t)put;
    }
    assert_int_equal(fcntl(log[1], F_SETFL, 0), 0);
    child->pid = fork();
    assert_true(child->pid >= 0);
    if (child->pid == 0) {
        (void)dup2(log[1], STDERR_FILENO);
        (void)dup2(done[1], STDOUT_FILENO);
        (void)close(log[0]);
        (void)close(log[1]);
        (void)close(done[1]);
        deadline_extension_s = extension_s;
        speak();
        exit(0); /* with all that belongs to a normal end */
    }
    (void)close(log[1]);
    (void)close(done[1]);
}

static int status_of(const struct child *child)
{
    int status;

    assert_int_equal(waitpid(child->pid, &status, 0), child->pid);
    (void)close(child->log);
    (void)close(child->done);
    return status;
}

/* The reader begins once the child has said, by closing its stdout, that it was not held up. */
static void read_late(struct child *child, char *text, size_t size)
{
    static char filling[4096];
    size_t used = 0;
    ssize_t got;

    assert_int_equal(read(child->done, text, 1), 0);
    while (child->filled > 0) {
        got = read(child->log, filling,
                   child->filled < sizeof filling ? child->filled : sizeof filling);
        assert_true(got > 0);
        child->filled -= (size_t)got;
    }
    while (used < size - 1 && (got = read(child->log, text + used, size - 1 - used)) > 0) {
        used += (size_t)got;
    }
    text[used] = '\0';
}

static void log_lines(unsigned count)
{
    struct vxc_logger logger;

    vxc_logger_init(&logger, VXC_LOG_INFO);
    logger.node_id = 3;
    for (unsigned i = 0; i < count; i++) {
        vxc_logger_event(&logger, VXC_LOGGED_SIGNAL, "number=%u end", i);
    }
    (void)close(STDOUT_FILENO);
}

static void say_a_little(void)
{
    log_lines(100);
}

static void say_too_much(void)
{
    struct vxc_logger logger;

    log_lines(100000);
    assert_true(vxc_async_output_flush(STDERR_FILENO, TEST_HANG_MS));
    vxc_logger_init(&logger, VXC_LOG_INFO);
    vxc_logger_event(&logger, VXC_LOGGED_READY, "x=1");
}

static void end_fatally(void)
{
    log_lines(100000);
    vxc_fatal("the disk is gone");
}

enum { AUDIT_LINES = 60000 }; /* more than their reserve holds */

static void audit_behind_a_full_queue(void)
{
    struct vxc_logger logger;

    vxc_logger_init(&logger, VXC_LOG_INFO);
    for (unsigned i = 0; i < 10000; i++) {
        vxc_logger_event(&logger, VXC_LOGGED_SIGNAL, "number=%u end", i);
    }
    for (unsigned i = 0; i < AUDIT_LINES; i++) {
        vxc_logger_event(&logger, VXC_LOGGED_AUDIT, "number=%05u end", i);
    }
    vxc_logger_audit(&logger, true, "what=user_set");
    (void)close(STDOUT_FILENO);
    assert_true(vxc_async_output_flush(STDERR_FILENO, TEST_HANG_MS));
}

static char text[VXC_ASYNC_OUTPUT_AUDIT_SIZE + 1024 * 1024];

static void a_stalled_reader_neither_blocks_logging_nor_loses_queued_lines(void **state)
{
    char last[32];
    const char *at = text;
    struct child child;

    (void)state;
    run(say_a_little, TEST_HANG_S, &child);
    read_late(&child, text, sizeof text);
    assert_int_equal(status_of(&child), 0);
    for (unsigned i = 0; i < 100; i++) {
        (void)snprintf(last, sizeof last, "number=%u end\n", i);
        at = strstr(at, last);
        assert_non_null(at);
    }
    assert_string_equal(at, "number=99 end\n");
}

/* The lines that are there, in order, then how many are missing, then those that come later. */
static void lines_dropped_from_a_full_queue_are_counted(void **state)
{
    const char *told;
    unsigned long long left_out;
    unsigned lines = 0;
    struct child child;

    (void)state;
    run(say_too_much, TEST_HANG_S, &child);
    read_late(&child, text, sizeof text);
    assert_int_equal(status_of(&child), 0);
    told = strstr(text, " warn log_left_out node=3 lines=");
    assert_non_null(told);
    left_out = strtoull(strchr(strstr(told, "lines="), '=') + 1, NULL, 10);
    for (const char *at = text; (at = strstr(at, " info signal node=3 number=")) != NULL; at++) {
        assert_true(at < told);
        assert_int_equal(strtoull(strstr(at, "number=") + 7, NULL, 10), lines);
        lines++;
    }
    assert_true(lines > 1000);
    assert_int_equal(lines + left_out, 100000);
    assert_non_null(strstr(told, " info ready "));
}

static void audit_lines_have_reserved_space_and_their_own_drop_count(void **state)
{
    const size_t line_size =
        strlen("2030-01-31T14:05:06.123Z info audit node=0 number=00000 end\n");
    const char *count;
    unsigned lines = 0;
    struct child child;

    (void)state;
    run(audit_behind_a_full_queue, TEST_HANG_S, &child);
    read_late(&child, text, sizeof text);
    assert_int_equal(status_of(&child), 0);
    for (const char *at = strstr(text, " info audit ");
         strncmp(at, " info audit node=0 n", 20) == 0; at += line_size) {
        assert_int_equal(strtoul(at + strlen(" info audit node=0 number="), NULL, 10), lines);
        lines++;
    }
    assert_true(lines >= VXC_ASYNC_OUTPUT_AUDIT_SIZE / line_size);
    assert_non_null(strstr(text, " what=user_set\n"));
    count = strstr(text, " audit_lines=");
    assert_non_null(count);
    assert_int_equal(lines + strtoul(count + strlen(" audit_lines="), NULL, 10), AUDIT_LINES);
}

static void a_fatal_error_is_printed_even_if_the_queue_is_full(void **state)
{
    struct child child;
    int status;

    (void)state;
    run(end_fatally, TEST_HANG_S, &child);
    read_late(&child, text, sizeof text);
    status = status_of(&child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 70);
    assert_non_null(strstr(text, "\nvxc: fatal: the disk is gone\n"));
}

static void a_fatal_exit_does_not_block_on_a_stalled_reader(void **state)
{
    struct child child;
    int status;

    (void)state;
    run(end_fatally, 0, &child);
    assert_int_equal(read(child.done, text, 1), 0);
    assert_int_equal(waitpid(child.pid, &status, 0), child.pid); /* nobody reads until then */
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 70);
    (void)close(child.log);
    (void)close(child.done);
}

/* ---- a log that cannot be written ---- */

static void lines_lost_to_a_full_disk_are_reported_once_writes_succeed(void **state)
{
    const int before = dup(STDERR_FILENO);
    const int full = open("/dev/full", O_WRONLY | O_CLOEXEC);
    char path[] = "/tmp/vxc-say-XXXXXX";
    const int file = mkstemp(path);
    struct vxc_logger logger;
    ssize_t size;

    (void)state;
    assert_true(before >= 0 && full >= 0 && file >= 0);
    vxc_logger_init(&logger, VXC_LOG_INFO);
    assert_int_equal(dup2(full, STDERR_FILENO), STDERR_FILENO);
    vxc_logger_event(&logger, VXC_LOGGED_AUDIT, "lost=1");
    vxc_logger_event(&logger, VXC_LOGGED_AUDIT, "lost=2");
    assert_true(vxc_async_output_flush(STDERR_FILENO, TEST_HANG_MS));
    assert_int_equal(dup2(file, STDERR_FILENO), STDERR_FILENO);
    vxc_logger_event(&logger, VXC_LOGGED_AUDIT, "kept=3");
    assert_true(vxc_async_output_flush(STDERR_FILENO, TEST_HANG_MS));
    assert_int_equal(dup2(before, STDERR_FILENO), STDERR_FILENO);
    size = pread(file, text, sizeof text - 1, 0);
    assert_true(size > 0);
    text[size] = '\0';
    assert_null(strstr(text, "lost"));
    assert_non_null(strstr(text, "log_left_out node=0 lines=2 "));
    assert_non_null(strstr(text, " audit_lines=2\n"));
    assert_true(strstr(text, "log_left_out") < strstr(text, "kept"));
    (void)unlink(path);
    (void)close(file);
    (void)close(full);
    (void)close(before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stalled_reader_neither_blocks_logging_nor_loses_queued_lines),
        cmocka_unit_test(lines_dropped_from_a_full_queue_are_counted),
        cmocka_unit_test(audit_lines_have_reserved_space_and_their_own_drop_count),
        cmocka_unit_test(a_fatal_error_is_printed_even_if_the_queue_is_full),
        cmocka_unit_test(a_fatal_exit_does_not_block_on_a_stalled_reader),
        cmocka_unit_test(lines_lost_to_a_full_disk_are_reported_once_writes_succeed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
