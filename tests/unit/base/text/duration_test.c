#include "base/text/duration.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

static void durations_are_parsed_only_with_valid_units(void **state)
{
    static const char *const wrong[] = {
        "",      "5",      "ms",    "-1s", "1.s",  ".5s",  "0.5ms",
        "1mi",   "1min1m", "1 1s",  "1S",  "0s",   "1h0",  "99999999999999999999s",
        "30m1h", "1s1s",   "1 m s", "1y",  "0h0m", "1h-5m"};
    uint64_t ms;

    (void)state;
    assert_int_equal(vxc_duration_read("500ms", &ms), 0);
    assert_int_equal(ms, 500);
    assert_int_equal(vxc_duration_read("2s", &ms), 0);
    assert_int_equal(ms, 2000);
    assert_int_equal(vxc_duration_read("1m", &ms), 0);
    assert_int_equal(ms, 60000);
    assert_int_equal(vxc_duration_read("1h", &ms), 0);
    assert_int_equal(ms, 3600000);
    assert_int_equal(vxc_duration_read("1h30m", &ms), 0);
    assert_int_equal(ms, 5400000);
    assert_int_equal(vxc_duration_read("1 hour 30 min", &ms), 0);
    assert_int_equal(ms, 5400000);
    assert_int_equal(vxc_duration_read("1d", &ms), 0);
    assert_int_equal(ms, 86400000);
    assert_int_equal(vxc_duration_read("2w1d1h1m1s1ms", &ms), 0);
    assert_true(ms == 15 * 86400000ull + 3661001);
    assert_int_equal(vxc_duration_read("30min", &ms), 0);
    assert_int_equal(ms, 1800000);
    assert_int_equal(vxc_duration_read("1day2hours1.5sec", &ms), 0);
    assert_int_equal(ms, 93601500);
    assert_int_equal(vxc_duration_read("1h0m5s", &ms), 0);
    assert_int_equal(ms, 3605000);
    assert_int_equal(vxc_duration_read("800d", &ms), 0); /* longer than a year, and no less */
    assert_true(ms == 800 * 86400000ull);
    assert_int_equal(vxc_duration_read("999999999999999h", &ms), 0);
    assert_true(ms == VXC_DURATION_MS_MAX);
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(vxc_duration_read(wrong[i], &ms), VXC_EINVAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(durations_are_parsed_only_with_valid_units)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
