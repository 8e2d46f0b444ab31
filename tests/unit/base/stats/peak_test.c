/* How long a sample counts as the recent peak. */
#include "base/stats/peak.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { PERIOD = 100 };

static void a_peak_expires_after_two_periods(void **state)
{
    struct vxc_peak peak = {0};

    (void)state;
    vxc_peak_add(&peak, 1000, PERIOD, 7);
    assert_int_equal(vxc_peak_get(&peak, 1199, PERIOD), 7);
    assert_int_equal(vxc_peak_get(&peak, 1200, PERIOD), 0);
    vxc_peak_add(&peak, 1200, PERIOD, 1);
    assert_int_equal(vxc_peak_get(&peak, 1200, PERIOD), 1);
}

static void lower_samples_replace_a_peak_only_after_the_following_period_ends(void **state)
{
    struct vxc_peak peak = {0};

    (void)state;
    for (uint64_t now = 1000; now < 1300; now++) {
        vxc_peak_add(&peak, now, PERIOD, now == 1099 ? 7 : 1);
        assert_int_equal(vxc_peak_get(&peak, now, PERIOD), now >= 1099 && now < 1200 ? 7 : 1);
    }
}

static void a_reset_replaces_the_peaks_of_the_current_and_previous_period(void **state)
{
    struct vxc_peak peak = {0};

    (void)state;
    vxc_peak_add(&peak, 1000, PERIOD, 7);
    vxc_peak_add(&peak, 1100, PERIOD, 8);
    vxc_peak_reset(&peak, 2);
    assert_int_equal(vxc_peak_get(&peak, 1100, PERIOD), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_peak_expires_after_two_periods),
        cmocka_unit_test(lower_samples_replace_a_peak_only_after_the_following_period_ends),
        cmocka_unit_test(a_reset_replaces_the_peaks_of_the_current_and_previous_period),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
