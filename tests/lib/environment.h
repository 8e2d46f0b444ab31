/* What a unit test takes from its environment: seed, temporary directory, tier, hang timeout. */
#ifndef VXC_TESTS_LIB_ENVIRONMENT_H
#define VXC_TESTS_LIB_ENVIRONMENT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

/* The timeout of everything that is expected to succeed. It detects hangs, not slowness. */
enum { TEST_HANG_S = 60, TEST_HANG_MS = TEST_HANG_S * 1000 };

/* The number of rounds of a sweep over inputs. More inputs add no interleavings of threads, so TSan
 * runs a fifth of them. The release and ASan builds run them all. */
#ifdef __SANITIZE_THREAD__
#define TEST_SWEEP(rounds) (((rounds) + 4) / 5)
#else
#define TEST_SWEEP(rounds) (rounds)
#endif

/* Fixtures skip the invariant functions then, so that the test's own assertions must find it. */
static inline bool test_has_planted_bug(void)
{
    const char *bug = getenv("VXC_PLANTED");

    return bug != NULL && bug[0] != '\0';
}

static inline time_t test_now_s(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec;
}

/* Fails the test if a wait that began at `start_s` has exceeded the hang timeout. */
static inline void test_check_hang(time_t start_s)
{
    if (test_now_s() - start_s > TEST_HANG_S) {
        fail_msg("still waiting after %d s", TEST_HANG_S);
    }
}

/* Prints and returns VXC_TEST_SEED, or `fixed` if that is unset or 0 (invalid for xorshift). */
static inline uint32_t test_seed(uint32_t fixed)
{
    const char *text = getenv("VXC_TEST_SEED");
    unsigned long seed = 0;

    if (text != NULL) {
        char *end;

        seed = strtoul(text, &end, 10);
        if (*end != '\0' || seed > INT32_MAX) {
            fail_msg("VXC_TEST_SEED=%s is not a decimal number below 2^31", text);
        }
    }
    seed = seed != 0 ? seed : fixed;
    print_message("VXC_TEST_SEED=%lu\n", seed);
    return (uint32_t)seed;
}

/* Creates the directory $TMPDIR/vxc-NAME-XXXXXX and stores its path. */
static inline void test_directory(char *path, size_t size, const char *name)
{
    const char *base = getenv("TMPDIR");

    base = base != NULL && base[0] != '\0' ? base : "/tmp";
    if ((size_t)snprintf(path, size, "%s/vxc-%s-XXXXXX", base, name) >= size) {
        fail_msg("TMPDIR is too long: %s", base);
    }
    assert_non_null(mkdtemp(path));
}

/* With --system, a program runs only its cases that need root; without it, only the others. */
static inline bool test_is_system(int argc, char **argv)
{
    if (argc > 2 || (argc == 2 && strcmp(argv[1], "--system") != 0)) {
        (void)fprintf(stderr, "usage: %s [--system]\n", argv[0]);
        exit(2);
    }
    return argc == 2;
}

#endif
