#include "base/timing/duty_cycle.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const struct vxc_duty_cycle unbounded = {.pause_ratio = 3};
static const struct vxc_duty_cycle bounded = {.pause_ratio = 3, .pause_min = 10, .pause_max = 100};

static void pause_is_proportional_to_the_work(void **state)
{
    (void)state;
    assert_int_equal(vxc_duty_cycle_pause(&unbounded, 0), 0);
    assert_int_equal(vxc_duty_cycle_pause(&unbounded, 7), 21);
    assert_int_equal(vxc_duty_cycle_pause(&unbounded, 1ull << 40), 3ull << 40);
}

static void pause_stays_within_its_bounds(void **state)
{
    (void)state;
    assert_int_equal(vxc_duty_cycle_pause(&bounded, 0), 10);
    assert_int_equal(vxc_duty_cycle_pause(&bounded, 3), 10);
    assert_int_equal(vxc_duty_cycle_pause(&bounded, 4), 12);
    assert_int_equal(vxc_duty_cycle_pause(&bounded, 33), 99);
    assert_int_equal(vxc_duty_cycle_pause(&bounded, 34), 100);
}

static void long_work_does_not_overflow(void **state)
{
    (void)state;
    assert_int_equal(vxc_duty_cycle_pause(&bounded, UINT64_MAX / 3 + 1), 100);
    assert_int_equal(vxc_duty_cycle_pause(&unbounded, UINT64_MAX / 3 + 1), UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pause_is_proportional_to_the_work),
        cmocka_unit_test(pause_stays_within_its_bounds),
        cmocka_unit_test(long_work_does_not_overflow),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
