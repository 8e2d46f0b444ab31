/* Which gaps between two clock readings are pauses, and how much of them counts. */
#include "base/timing/loop_gap.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { LAST = 1000, LIMIT = 100 };

static void a_gap_between_loop_turns_up_to_the_limit_counts_fully_as_elapsed_time(void **state)
{
    (void)state;
    assert_int_equal(vxc_loop_gap_if_over_limit(LAST, LAST + LIMIT, LIMIT), 0);
    assert_int_equal(vxc_loop_gap_capped(LAST, LAST + LIMIT - 1, LIMIT), LIMIT - 1);
}

static void a_gap_over_the_limit_is_reported_as_a_pause_and_capped_at_the_limit(void **state)
{
    (void)state;
    assert_int_equal(vxc_loop_gap_if_over_limit(LAST, LAST + LIMIT + 1, LIMIT), LIMIT + 1);
    assert_int_equal(vxc_loop_gap_capped(LAST, LAST + 50 * LIMIT, LIMIT), LIMIT);
}

/* The cached time of the event loop can be older than a direct reading. */
static void a_clock_reading_earlier_than_the_last_gives_a_gap_of_zero(void **state)
{
    (void)state;
    assert_int_equal(vxc_loop_gap_if_over_limit(LAST, LAST - 1, LIMIT), 0);
    assert_int_equal(vxc_loop_gap_capped(LAST, LAST - 1, LIMIT), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_gap_between_loop_turns_up_to_the_limit_counts_fully_as_elapsed_time),
        cmocka_unit_test(a_gap_over_the_limit_is_reported_as_a_pause_and_capped_at_the_limit),
        cmocka_unit_test(a_clock_reading_earlier_than_the_last_gives_a_gap_of_zero),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
