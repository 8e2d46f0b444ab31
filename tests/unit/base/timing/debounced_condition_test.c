/* When an episode begins and ends. */
#include "base/timing/debounced_condition.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { AFTER_MS = 100, QUIET_MS = 500 };

static enum vxc_debounced_condition_change follow(struct vxc_debounced_condition *episode,
                                                  bool holds, uint64_t now_ms)
{
    return vxc_debounced_condition_update(episode, holds, now_ms, AFTER_MS, QUIET_MS);
}

static void a_flapping_condition_begins_once_and_ends_once(void **state)
{
    struct vxc_debounced_condition episode = {0};

    (void)state;
    assert_int_equal(follow(&episode, true, 1000), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    assert_int_equal(follow(&episode, true, 1100), VXC_DEBOUNCED_CONDITION_BEGAN);
    assert_int_equal(follow(&episode, false, 1599), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    assert_int_equal(follow(&episode, true, 1600), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    assert_int_equal(follow(&episode, false, 2100), VXC_DEBOUNCED_CONDITION_ENDED);
    assert_int_equal(vxc_debounced_condition_duration_ms(&episode, 2100), 1100);
    assert_int_equal(follow(&episode, false, 3000), VXC_DEBOUNCED_CONDITION_UNCHANGED);
}

static void a_brief_condition_is_not_reported(void **state)
{
    struct vxc_debounced_condition episode = {0};

    (void)state;
    assert_int_equal(follow(&episode, true, 1000), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    assert_int_equal(follow(&episode, false, 1500), VXC_DEBOUNCED_CONDITION_UNCHANGED);
    assert_int_equal(follow(&episode, true, 1600), VXC_DEBOUNCED_CONDITION_UNCHANGED);
}

/* A slow vote is recorded during a turn, which is then assessed with the time of its start. */
static void an_earlier_clock_reading_does_not_end_an_episode(void **state)
{
    struct vxc_debounced_condition episode = {0};

    (void)state;
    assert_int_equal(vxc_debounced_condition_update(&episode, true, 2000, 0, QUIET_MS),
                     VXC_DEBOUNCED_CONDITION_BEGAN);
    assert_int_equal(follow(&episode, false, 1000), VXC_DEBOUNCED_CONDITION_UNCHANGED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_flapping_condition_begins_once_and_ends_once),
        cmocka_unit_test(a_brief_condition_is_not_reported),
        cmocka_unit_test(an_earlier_clock_reading_does_not_end_an_episode),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
