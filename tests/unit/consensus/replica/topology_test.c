/* Changes of the voters just after a member has failed, and the intended topology in a cluster. */
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { SECOND = 200 }; /* turns */

static struct cluster c;
static struct write write;

static int destroy(void **state)
{
    (void)state;
    cluster_destroy(&c);
    return 0;
}

static struct vxc_replica *leader(void)
{
    return c.worlds[primary(&c)].replica;
}

static struct vxc_proposal *proposal(void)
{
    write = (struct write){.proposal = {.data = &write}};
    return &write.proposal;
}

static void succeeds(int rv)
{
    assert_int_equal(rv, 0);
    wait_for(&c, &write, 0);
}

static void commit(struct vxc_command command)
{
    succeeds(vxc_replica_propose(leader(), &command, proposal()));
}

static void add_standby(const char *site)
{
    const uint64_t id = join_node(&c);

    world_stop(&c.worlds[id]);
    c.worlds[id].options.sites = true;
    start_node(&c, id);
    succeeds(vxc_replica_add_standby(leader(), id, proposal(), NULL));
    commit(
        (struct vxc_command){.op = VXC_OP_SITE_SET, .a = (int64_t)id, .name = vxc_slice(site, 1)});
    settle(&c);
    turns(&c, SECOND);
}

/* The sites of the members, one letter each. Node 1 is the primary. */
static void create(const char *voters, const char *standbys)
{
    cluster_create_of(&c, (uint32_t)strlen(voters));
    settle(&c);
    if (primary(&c) != 1) {
        assert_int_equal(vxc_replica_transfer(leader(), 1, NULL), 0);
        turns(&c, SECOND);
    }
    assert_int_equal(primary(&c), 1);
    for (size_t i = 0; voters[i] != '\0'; i++) {
        commit((struct vxc_command){
            .op = VXC_OP_SITE_SET, .a = (int64_t)i + 1, .name = vxc_slice(&voters[i], 1)});
    }
    for (size_t i = 0; standbys[i] != '\0'; i++) {
        add_standby(&standbys[i]);
    }
    turns(&c, SECOND);
}

static uint32_t voters(void)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(c.worlds[1].replica, members);
    uint32_t found = 0;

    for (uint32_t i = 0; i < count; i++) {
        found += members[i].role == VXC_MEMBER_VOTER;
    }
    return found;
}

/* The request looks safe at first, because the failed members were heard a moment ago. */
static void is_refused_later(int rv, int code, uint32_t voters_before)
{
    assert_int_equal(rv, 0);
    assert_int_equal(voters(), voters_before);
    wait_for(&c, &write, code);
    assert_int_equal(voters(), voters_before);
    put(&c, 1, "a", "1");
}

static void a_standby_that_has_just_failed_is_not_promoted(void **state)
{
    (void)state;
    create("a", "a");
    crash(&c, 2);
    is_refused_later(vxc_replica_promote(leader(), 2, proposal(), NULL), VXC_EBUSY, 1);
}

static void a_live_voter_is_not_removed_just_after_another_has_failed(void **state)
{
    (void)state;
    create("aaa", "");
    isolate(&c, 2, true);
    is_refused_later(vxc_replica_remove(leader(), 3, proposal(), NULL), VXC_EINVAL, 3);
}

static void a_live_voter_is_not_demoted_just_after_another_has_failed(void **state)
{
    (void)state;
    create("aaa", "");
    crash(&c, 2);
    is_refused_later(vxc_replica_demote(leader(), 3, proposal(), NULL), VXC_EINVAL, 3);
}

static void a_switchover_needs_a_response_from_the_whole_site(void **state)
{
    struct vxc_switchover_step step;

    (void)state;
    create("aaa", "bbb");
    crash(&c, 6);
    is_refused_later(vxc_replica_switchover(leader(), "b", proposal(), &step, NULL), VXC_ELIMIT, 3);
    assert_string_equal(vxc_replica_intended_topology(leader())->switchover_target, "");
}

/* The primary still hears from that member, as when TCP retransmits in the other direction. */
static void succeeds_after_a_delay(int rv, uint64_t id)
{
    assert_int_equal(rv, 0);
    c.cut[1][id] = true;
    turns(&c, SECOND * 7 / 10);
    assert_int_equal(voters(), 3);
    c.cut[1][id] = false;
    wait_for(&c, &write, 0);
    assert_int_equal(voters(), 4);
}

static void a_switchover_waits_for_a_delayed_probe_response_from_a_target_member(void **state)
{
    struct vxc_switchover_step step;

    (void)state;
    create("aaa", "bbb");
    succeeds_after_a_delay(vxc_replica_switchover(leader(), "b", proposal(), &step, NULL), 6);
}

static void a_promotion_waits_for_a_delayed_probe_response_from_the_standby(void **state)
{
    (void)state;
    create("aaa", "b");
    succeeds_after_a_delay(vxc_replica_promote(leader(), 4, proposal(), NULL), 4);
}

static void a_switchover_fails_after_a_timeout_if_a_target_member_answers_no_probe(void **state)
{
    struct vxc_switchover_step step;

    (void)state;
    create("aaa", "bbb");
    c.unprobed = 6;
    const uint64_t start_ns = c.worlds[1].now_ns;
    is_refused_later(vxc_replica_switchover(leader(), "b", proposal(), &step, NULL), VXC_ELIMIT, 3);
    const uint64_t elapsed_ms = (c.worlds[1].now_ns - start_ns) / 1000000;
    assert_in_range(elapsed_ms - WORLD_ELECTION_MS, VXC_PROMOTION_LAG_MS_MAX,
                    VXC_PROMOTION_LAG_MS_MAX + 200);
}

static void a_response_to_an_earlier_probe_does_not_prove_a_voter_alive(void **state)
{
    uint64_t round;

    (void)state;
    create("aaa", "");
    assert_int_equal(vxc_replica_read(leader(), 0, &round), 0);
    world_turn(&c.worlds[1], 5);
    carry(&c, 1, 2);
    c.cut[1][2] = true; /* its response to that probe is still to arrive */
    is_refused_later(vxc_replica_remove(leader(), 3, proposal(), NULL), VXC_EINVAL, 3);
}

static void a_failed_voter_is_removed_without_waiting_for_it(void **state)
{
    (void)state;
    create("aaa", "");
    crash(&c, 2);
    assert_int_equal(vxc_replica_remove(leader(), 2, proposal(), NULL), 0);
    assert_int_equal(vxc_replica_demote(leader(), 3, NULL, NULL), VXC_EBUSY);
    turns(&c, 5);
    assert_int_equal(voters(), 2);
    wait_for(&c, &write, 0);
}

static void a_removal_that_awaits_liveness_probes_has_no_effect_if_the_primary_stops(void **state)
{
    (void)state;
    create("aaa", "");
    assert_int_equal(vxc_replica_remove(leader(), 3, proposal(), NULL), 0);
    world_stop(&c.worlds[1]);
    assert_int_equal(write.code, VXC_ENOTPRIMARY);
    start_node(&c, 1);
    put(&c, primary(&c), "a", "1");
    assert_int_equal(voters(), 3);
}

static void restart_all(void)
{
    settle(&c);
    for (uint64_t id = 1; id <= c.count; id++) {
        if (c.up[id]) {
            crash(&c, id);
            start_node(&c, id);
        }
    }
}

static void a_vacancy_survives_a_restart_of_the_cluster(void **state)
{
    (void)state;
    create("abc", "d");
    crash(&c, 3);
    succeeds(vxc_replica_remove(leader(), 3, proposal(), NULL));
    restart_all();
    add_standby("c");
    assert_int_equal(vxc_replica_intended_topology(leader())->voters, 3);
    assert_false(vxc_replica_has_voter_vacancy_for(leader(), 4));
    assert_true(vxc_replica_has_voter_vacancy_for(leader(), 5));
}

static void a_demotion_survives_a_restart_and_never_leaves_one_voter(void **state)
{
    (void)state;
    create("aaa", "");
    assert_int_equal(vxc_replica_demote(leader(), 1, NULL, NULL), VXC_EINVAL);
    assert_int_equal(vxc_replica_demote(leader(), 9, NULL, NULL), VXC_ENOTFOUND);
    succeeds(vxc_replica_demote(leader(), 3, proposal(), NULL));
    succeeds(vxc_replica_demote(leader(), 3, proposal(), NULL));
    assert_int_equal(vxc_replica_demote(leader(), 2, NULL, NULL), VXC_EINVAL);
    restart_all();
    assert_int_equal(vxc_replica_intended_topology(leader())->demoted_count, 1);
    assert_int_equal(vxc_replica_intended_topology(leader())->demoted[0], 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_standby_that_has_just_failed_is_not_promoted, destroy),
        cmocka_unit_test_teardown(a_live_voter_is_not_removed_just_after_another_has_failed,
                                  destroy),
        cmocka_unit_test_teardown(a_live_voter_is_not_demoted_just_after_another_has_failed,
                                  destroy),
        cmocka_unit_test_teardown(a_switchover_needs_a_response_from_the_whole_site, destroy),
        cmocka_unit_test_teardown(
            a_switchover_waits_for_a_delayed_probe_response_from_a_target_member, destroy),
        cmocka_unit_test_teardown(a_promotion_waits_for_a_delayed_probe_response_from_the_standby,
                                  destroy),
        cmocka_unit_test_teardown(
            a_switchover_fails_after_a_timeout_if_a_target_member_answers_no_probe, destroy),
        cmocka_unit_test_teardown(a_response_to_an_earlier_probe_does_not_prove_a_voter_alive,
                                  destroy),
        cmocka_unit_test_teardown(a_failed_voter_is_removed_without_waiting_for_it, destroy),
        cmocka_unit_test_teardown(
            a_removal_that_awaits_liveness_probes_has_no_effect_if_the_primary_stops, destroy),
        cmocka_unit_test_teardown(a_vacancy_survives_a_restart_of_the_cluster, destroy),
        cmocka_unit_test_teardown(a_demotion_survives_a_restart_and_never_leaves_one_voter,
                                  destroy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
