/* When a member makes the next backup. */
#include "node/backup/schedule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { HOUR = 3600 * 1000, NOW = 500 * HOUR };

static struct vxc_backup_schedule_input view_of(uint64_t newest_unix_ms)
{
    return (struct vxc_backup_schedule_input){.every_ms = HOUR,
                                              .now_unix_ms = NOW,
                                              .newest_unix_ms = newest_unix_ms,
                                              .waited_ms = 0,
                                              .is_ready = true};
}

static void the_first_backup_is_due_immediately(void **state)
{
    struct vxc_backup_schedule_input view = view_of(0);

    (void)state;
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), 0);
}

static void the_next_backup_is_scheduled_from_the_age_of_the_newest(void **state)
{
    struct vxc_backup_schedule_input view = view_of(NOW - 10 * 60 * 1000);

    (void)state;
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), 50 * 60 * 1000);
    view = view_of(NOW - 5 * HOUR); /* those that were missed are one */
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), 0);
}

static void other_members_take_over_a_missed_backup_with_staggered_delays(void **state)
{
    struct vxc_backup_schedule_input view = view_of(NOW - HOUR);
    uint64_t before = 0;

    (void)state;
    for (view.rank = 1; view.rank < 5; view.rank++) {
        const uint64_t wait = vxc_backup_schedule_wait_ms(&view);

        assert_true(wait >= before + 5 * 60 * 1000);
        before = wait;
    }
    view.is_own = true; /* it has taken over */
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), 0);
    view = view_of(0);
    view.rank = 1;
    assert_true(vxc_backup_schedule_wait_ms(&view) > 0);
    view.waited_ms = HOUR;
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), 0);
}

static void a_future_dated_backup_delays_the_next_by_one_interval_at_most(void **state)
{
    struct vxc_backup_schedule_input view = view_of(NOW + 24 * (uint64_t)HOUR);

    (void)state;
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), HOUR); /* no storm either */
    view.waited_ms = HOUR;
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), 0);
    view = view_of(NOW + 1000); /* clocks differ a little */
    assert_int_equal(vxc_backup_schedule_wait_ms(&view), HOUR);
}

static void no_backup_starts_during_another_backup_or_without_a_primary(void **state)
{
    struct vxc_backup_schedule_input view = view_of(0);

    (void)state;
    view.is_busy = true;
    assert_true(vxc_backup_schedule_wait_ms(&view) == VXC_BACKUP_NEVER);
    view = view_of(0);
    view.is_ready = false;
    assert_true(vxc_backup_schedule_wait_ms(&view) == VXC_BACKUP_NEVER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_backup_is_due_immediately),
        cmocka_unit_test(the_next_backup_is_scheduled_from_the_age_of_the_newest),
        cmocka_unit_test(other_members_take_over_a_missed_backup_with_staggered_delays),
        cmocka_unit_test(a_future_dated_backup_delays_the_next_by_one_interval_at_most),
        cmocka_unit_test(no_backup_starts_during_another_backup_or_without_a_primary),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
