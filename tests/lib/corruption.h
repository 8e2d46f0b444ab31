/* Tests that an invariant function detects corrupt state.
 *
 * assert_detects(corruption, check) runs the statement `corruption` in a child process, followed by
 * the test's own verify(), which calls the invariant function and then _exit(0). It expects a check
 * whose text contains `check` to fail, or none if that is NULL. Link with --wrap=vxc_check_failed.
 */
#ifndef VXC_TESTS_LIB_CORRUPTION_H
#define VXC_TESTS_LIB_CORRUPTION_H

#include "base/check.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

/* The real one starts a thread, which ThreadSanitizer forbids after this program's fork(). */
__typeof__(vxc_check_failed) __wrap_vxc_check_failed;

_Noreturn void __wrap_vxc_check_failed(const char *condition, const char *file, int line,
                                       const char *function)
{
    (void)fprintf(stderr, "check failed: %s (%s:%d, %s)\n", condition, file, line, function);
    abort();
}

/* Returns whether this is the child, which must corrupt something and call verify(). */
static inline bool fork_child(const char *expected)
{
    char text[4096] = "";
    size_t size = 0;
    int ends[2], status;
    ssize_t got;
    pid_t child;

    assert_int_equal(pipe(ends), 0);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        (void)signal(SIGABRT, SIG_DFL);
        (void)dup2(ends[1], STDERR_FILENO);
        return true;
    }
    (void)close(ends[1]);
    while ((got = read(ends[0], text + size, sizeof text - 1 - size)) > 0) {
        size += (size_t)got;
    }
    (void)close(ends[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    if (expected == NULL ? status != 0 : !WIFSIGNALED(status) || strstr(text, expected) == NULL) {
        fail_msg("expected \"%s\", got status %d: %s", expected ? expected : "", status, text);
    }
    return false;
}

#define assert_detects(corruption, check)                                                          \
    do {                                                                                           \
        if (fork_child(check)) {                                                                   \
            corruption;                                                                            \
            verify();                                                                              \
        }                                                                                          \
    } while (0)

#endif
