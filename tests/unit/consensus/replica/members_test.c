/* The members change while some of them are down: who is alive can go on alone. */
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

enum { SILENT_TURNS = 150 }; /* longer than an election timeout */

typedef int (*change_fn)(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                         struct vxc_error *err);

/* Asks the primary until it is willing (a new one is catching up), and waits for the outcome. */
static void change(struct cluster *c, change_fn ask, uint64_t id)
{
    struct vxc_error err = {0};
    struct write write = {.proposal = {.data = &write}};
    int rv = VXC_EBUSY;

    for (int i = 0; rv == VXC_EBUSY && i < TURNS_MAX; i++) {
        rv = ask(c->worlds[primary(c)].replica, id, &write.proposal, &err);
        if (rv == VXC_EBUSY) {
            cluster_turn(c);
        }
    }
    if (rv != 0) {
        fail_msg("%s", err.text);
    }
    wait_for(c, &write, 0);
}

static uint32_t voters(struct cluster *c, uint64_t id)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(c->worlds[id].replica, members);
    uint32_t found = 0;

    for (uint32_t i = 0; i < count; i++) {
        found += members[i].role == VXC_MEMBER_VOTER;
    }
    return found;
}

static void three_of_five_voters_can_remove_the_two_failed_ones(void **state)
{
    struct cluster c;
    uint64_t id;

    (void)state;
    cluster_create_of(&c, 5);
    id = primary(&c);
    settle(&c);
    crash(&c, id == 5 ? 3 : 5);
    crash(&c, id == 4 ? 3 : 4);
    turns(&c, SILENT_TURNS);
    change(&c, vxc_replica_remove, id == 5 ? 3 : 5);
    change(&c, vxc_replica_remove, id == 4 ? 3 : 4);
    assert_int_equal(voters(&c, id), 3);
    put(&c, id, "a", "1");
    crash(&c, id); /* and they survive the next one */
    put(&c, primary(&c), "b", "2");
    cluster_destroy(&c);
}

static void a_replacement_can_be_promoted_before_the_failed_voter_is_removed(void **state)
{
    struct cluster c;
    uint64_t id, lost, added;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    lost = another(&c, id);
    settle(&c);
    crash(&c, lost);
    turns(&c, SILENT_TURNS);
    change(&c, vxc_replica_add_standby, 4);
    added = join_node(&c);
    assert_int_equal(added, 4);
    change(&c, vxc_replica_promote, added);
    change(&c, vxc_replica_remove, lost);
    assert_int_equal(voters(&c, id), 3);
    crash(&c, id);
    put(&c, primary(&c), "a", "1");
    cluster_destroy(&c);
}

static void a_standby_counts_as_redundant_only_with_three_or_more_voters_all_reachable(void **state)
{
    struct cluster c;
    const struct vxc_replica *replica;
    uint64_t id, lost;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    lost = another(&c, id);
    replica = c.worlds[id].replica;
    change(&c, vxc_replica_add_standby, 4);
    settle(&c);
    assert_true(vxc_replica_member_is_redundant(replica, 4));
    assert_false(vxc_replica_member_is_redundant(replica, lost));
    assert_false(vxc_replica_member_is_redundant(c.worlds[lost].replica, 4));
    crash(&c, lost);
    turns(&c, SILENT_TURNS);
    assert_false(vxc_replica_member_is_redundant(replica, 4));
    change(&c, vxc_replica_remove, lost);
    assert_false(vxc_replica_member_is_redundant(replica, 4));
    cluster_destroy(&c);
}

/* The configuration that makes the new one a voter has reached one of the others and not the new
 * one itself when the primary ends and comes back: it takes the new one's vote to elect anybody. */
static void a_promoted_member_votes_before_it_learns_of_its_promotion(void **state)
{
    struct cluster c;
    struct vxc_error err = {0};
    uint64_t id, lost, other;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    lost = another(&c, id);
    other = 6 - id - lost;
    settle(&c);
    crash(&c, lost);
    turns(&c, SILENT_TURNS);
    change(&c, vxc_replica_add_standby, 4);
    (void)join_node(&c);
    settle(&c);
    turns(&c, SILENT_TURNS);
    assert_int_equal(vxc_replica_promote(c.worlds[id].replica, 4, NULL, &err), 0);
    carry(&c, id, 4); /* only the roll call */
    c.cut[id][4] = true;
    turns(&c, 30); /* more than a heartbeat */
    assert_int_equal(voters(&c, other), 4);
    assert_int_equal(voters(&c, 4), 3);
    crash(&c, id);
    start_node(&c, id);
    c.cut[id][4] = false;
    put(&c, primary(&c), "a", "1");
    settle(&c);
    assert_int_equal(voters(&c, 4), 4);
    cluster_destroy(&c);
}

static void a_removal_that_would_lose_the_quorum_is_rejected(void **state)
{
    struct cluster c;
    struct vxc_error err = {0};
    uint64_t id, live;

    (void)state;
    cluster_create_of(&c, 5);
    id = primary(&c);
    settle(&c);
    live = another(&c, id);
    crash(&c, another(&c, live));
    crash(&c, another(&c, another(&c, live)));
    turns(&c, SILENT_TURNS);
    assert_int_equal(vxc_replica_remove(c.worlds[id].replica, live, NULL, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "2 of 4 voters would be reachable, but a quorum requires 3"));
    put(&c, id, "a", "1"); /* and all goes on */
    cluster_destroy(&c);
}

static void await_member_count(struct cluster *c, uint64_t id, uint32_t count, bool equal)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];

    for (int i = 0; (vxc_replica_members(c->worlds[id].replica, members) == count) != equal; i++) {
        assert_true(i < TURNS_MAX);
        cluster_turn(c);
    }
}

/* A follower receives five changes at once, and the next primary truncates the last. If it went
 * back to the three founders, two of them could elect a second primary. */
static void guard_g11_rolls_back_only_the_truncated_change(void **state)
{
    struct cluster c;
    uint64_t id, follower;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    follower = another(&c, id);
    settle(&c);
    isolate(&c, follower, true);
    put(&c, id, "a", "1"); /* the first missing entry is resent alone */
    for (uint64_t added = 4; added <= 5; added++) {
        change(&c, vxc_replica_add_standby, join_node(&c));
        change(&c, vxc_replica_promote, added);
    }
    isolate(&c, id, true);
    assert_int_equal(vxc_replica_add_standby(c.worlds[id].replica, 6, NULL, NULL), 0);
    c.cut[id][follower] = c.cut[follower][id] = false;
    await_member_count(&c, follower, 6, true);

    crash(&c, id);
    put(&c, primary(&c), "b", "2");
    isolate(&c, follower, false);
    await_member_count(&c, follower, 6, false);
    assert_int_equal(voters(&c, follower), 5);
    settle(&c);
    has(&c, follower, "b", "2");
    cluster_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(three_of_five_voters_can_remove_the_two_failed_ones),
        cmocka_unit_test(a_replacement_can_be_promoted_before_the_failed_voter_is_removed),
        cmocka_unit_test(
            a_standby_counts_as_redundant_only_with_three_or_more_voters_all_reachable),
        cmocka_unit_test(a_promoted_member_votes_before_it_learns_of_its_promotion),
        cmocka_unit_test(a_removal_that_would_lose_the_quorum_is_rejected),
        cmocka_unit_test(guard_g11_rolls_back_only_the_truncated_change),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
