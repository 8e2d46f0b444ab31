#include "base/timing/backoff.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void delay_doubles_up_to_the_maximum(void **state)
{
    static const uint64_t expected[] = {20, 40, 80, 160, 320, 640, 1000, 1000};
    uint64_t previous = 0;

    (void)state;
    for (size_t failures = 0; failures < sizeof expected / sizeof expected[0]; failures++) {
        assert_int_equal(vxc_backoff_delay(20, 1000, failures), expected[failures]);
        previous = vxc_backoff_next(20, 1000, previous);
        assert_int_equal(previous, expected[failures]);
    }
    assert_int_equal(vxc_backoff_delay(20, 41, 1), 40);
}

static void maximum_takes_precedence_over_the_initial_delay(void **state)
{
    (void)state;
    assert_int_equal(vxc_backoff_delay(20, 10, 0), 10);
    assert_int_equal(vxc_backoff_next(20, 10, 0), 10);
}

static void large_arguments_do_not_overflow(void **state)
{
    (void)state;
    for (uint64_t failures = 6; failures < 300; failures++) {
        assert_int_equal(vxc_backoff_delay(20, 1000, failures), 1000);
        assert_int_equal(vxc_backoff_delay(0, 1000, failures), 0);
    }
    assert_int_equal(vxc_backoff_delay(20, 1000, UINT64_MAX), 1000);
    assert_int_equal(vxc_backoff_delay(1, UINT64_MAX, 63), 1ull << 63);
    assert_int_equal(vxc_backoff_delay(2, UINT64_MAX, 63), UINT64_MAX);
    assert_int_equal(vxc_backoff_next(20, UINT64_MAX, 1ull << 63), UINT64_MAX);
    assert_int_equal(vxc_backoff_jitter(UINT64_MAX, UINT64_MAX), UINT64_MAX - 1);
}

static void jitter_covers_the_upper_half_of_the_delay(void **state)
{
    (void)state;
    for (uint64_t random = 0; random <= 50; random++) {
        assert_int_equal(vxc_backoff_jitter(100, random), 50 + random);
    }
    assert_int_equal(vxc_backoff_jitter(100, 51), 50);
    assert_int_equal(vxc_backoff_jitter(5, 3), 2); /* both halves are rounded down */
    assert_int_equal(vxc_backoff_jitter(0, 7), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(delay_doubles_up_to_the_maximum),
        cmocka_unit_test(maximum_takes_precedence_over_the_initial_delay),
        cmocka_unit_test(large_arguments_do_not_overflow),
        cmocka_unit_test(jitter_covers_the_upper_half_of_the_delay),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
