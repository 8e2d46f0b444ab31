/* Standbys in another site, and switchovers at chosen moments; the simulator explores the rest. */
#include "unit/consensus/sites.h"
#include "unit/consensus/unwritable.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void the_lag_grows_without_contact_even_when_idle(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "ab");
    assert_in_range(vxc_replica_lag_ms(c.worlds[2].replica), 1, 100);
    isolate(&c, 2, true);
    turns(&c, 3 * SECOND);
    assert_in_range(vxc_replica_lag_ms(c.worlds[2].replica), 3000, 3100);
    crash(&c, 2);
    start_node(&c, 2);
    assert_int_equal(vxc_replica_lag_ms(c.worlds[2].replica), UINT64_MAX);
    cluster_destroy(&c);
}

static void guard_g10_keeps_sending_to_a_standby_that_is_briefly_silent(void **state)
{
    struct cluster c;

    (void)state;
    create(&c, "abb");
    crash(&c, 3); /* its heartbeats make the engine look at every member */
    turns(&c, 2 * SECOND);
    put(&c, 1, "k", "v");
    settle(&c);
    c.cut[2][1] = true;
    for (const uint64_t end_ns = c.worlds[1].now_ns + 350000000; c.worlds[1].now_ns < end_ns;) {
        put(&c, 1, "k", "v");
        assert_int_equal(status_of(&c, 2).last_index, status_of(&c, 1).last_index);
    }
    cluster_destroy(&c);
}

static void
a_switchover_to_an_unknown_or_partly_unreachable_site_fails_without_changes(void **state)
{
    struct vxc_switchover_step step;
    struct cluster c;
    uint64_t last_index;

    (void)state;
    create(&c, "abb");
    isolate(&c, 3, true);
    turns(&c, SECOND);
    last_index = status_of(&c, 1).last_index;
    assert_int_equal(take_step(&c, "c", &step), VXC_ENOTFOUND);
    assert_int_equal(take_step(&c, "b", &step), VXC_ELIMIT);
    assert_int_equal(status_of(&c, 1).last_index, last_index);
    cluster_destroy(&c);
}

/* If only the demoted node had the last configuration, neither node could be elected. */
static void a_switchover_completes_after_the_new_sole_voter_crashes_in_the_last_step(void **state)
{
    struct vxc_switchover_step step = {.remaining = 1};
    struct cluster c;

    (void)state;
    create(&c, "ab");
    do {
        unwritable_log = NULL;
        cluster_turn(&c);
        (void)primary(&c);
        unwritable_log = c.worlds[2].log;
    } while (take_step(&c, "b", &step) != 0 || step.remaining > 0);
    turns(&c, SECOND / 5);
    unwritable_log = NULL;
    assert_true(status_of(&c, 2).durable_index < status_of(&c, 2).last_index);
    assert_true(status_of(&c, 1).last_index < status_of(&c, 2).last_index);
    crash(&c, 2);
    start_node(&c, 2);
    switch_over(&c, "b");
    assert_int_equal(primary(&c), 2);
    put(&c, 2, "k", "v");
    switch_over(&c, "a");
    has(&c, 1, "k", "v");
    cluster_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lag_grows_without_contact_even_when_idle),
        cmocka_unit_test(guard_g10_keeps_sending_to_a_standby_that_is_briefly_silent),
        cmocka_unit_test(
            a_switchover_to_an_unknown_or_partly_unreachable_site_fails_without_changes),
        cmocka_unit_test(a_switchover_completes_after_the_new_sole_voter_crashes_in_the_last_step),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
