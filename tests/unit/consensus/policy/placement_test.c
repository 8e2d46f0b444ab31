/* The rules of the intended topology. Members are written as one letter each, the name of their
 * site: upper case votes. Their ids count from 1, and '-' is one that was removed. */
#include <ctype.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "consensus/policy/placement.h"

static struct vxc_placement_members placement;
static struct vxc_intended_topology intended;
static uint32_t expect;

static int reset(void **state)
{
    (void)state;
    intended = (struct vxc_intended_topology){0};
    expect = 3;
    return 0;
}

static void gather(const char *members)
{
    static char sites[32][2];

    placement.count = 0;
    for (size_t i = 0; members[i] != '\0'; i++) {
        sites[i][0] = members[i] == '?' ? '\0' : (char)tolower(members[i]);
        if (members[i] != '-') {
            placement.members[placement.count++] =
                (struct vxc_placed_member){.id = i + 1,
                                           .is_voter = !islower(members[i]),
                                           .is_up = true,
                                           .site = sites[i],
                                           .expect = expect};
        }
    }
}

static void are(const char *members)
{
    gather(members);
    vxc_placement_reconcile(&placement, &intended);
}

static void change(enum vxc_membership_change kind, uint64_t id, const char *target,
                   const char *members)
{
    vxc_placement_apply_member_change(&placement, kind, id, target, &intended);
    are(members);
}

/* The ids that discovery may promote, as digits. */
static void promotes(const char *ids)
{
    char found[16] = "";
    size_t count = 0;

    for (uint64_t id = 1; id <= 9; id++) {
        if (vxc_placement_has_vacancy(&placement, &intended, id)) {
            found[count++] = (char)('0' + id);
        }
    }
    assert_string_equal(found, ids);
}

static void a_removed_voter_is_replaced_only_from_its_own_site(void **state)
{
    (void)state;
    are("ABCda");
    promotes("");
    change(VXC_MEMBER_REMOVE, 3, "", "AB-da");
    promotes("");
    are("AB-dac");
    promotes("6");
}

static void new_voters_are_chosen_from_the_voting_sites_with_the_fewest_voters(void **state)
{
    (void)state;
    are("ABCd");
    expect = 5;
    are("ABCdaab");
    promotes("567");
    are("ABCdAab");
    promotes("7");
    are("ABCdAa-");
    promotes("6");
}

static void the_intended_voter_count_changes_once_all_reachable_voters_agree_on_it(void **state)
{
    (void)state;
    are("AAAb");
    placement.members[0].expect = placement.members[1].expect = placement.members[3].expect = 5;
    vxc_placement_reconcile(&placement, &intended);
    assert_int_equal(intended.voters, 3);
    placement.members[2].is_up = false;
    placement.members[3].expect = 1;
    vxc_placement_reconcile(&placement, &intended);
    assert_int_equal(intended.voters, 5);
}

static void an_unconfigured_intended_voter_count_follows_membership_changes(void **state)
{
    (void)state;
    expect = 0;
    are("AAAAA");
    change(VXC_MEMBER_REMOVE, 5, "", "AAAA-");
    assert_int_equal(intended.voters, 5);
    change(VXC_MEMBER_REMOVE, 4, "", "AAA--");
    assert_int_equal(intended.voters, 3);
    change(VXC_MEMBER_DEMOTE, 3, "", "AAa--");
    assert_int_equal(intended.voters, 2);
    change(VXC_MEMBER_PROMOTE, 3, "", "AAA--");
    assert_int_equal(intended.voters, 3);
}

static void a_demoted_member_is_not_promoted_automatically(void **state)
{
    (void)state;
    are("AAAa");
    change(VXC_MEMBER_DEMOTE, 2, "", "AaAa");
    promotes("4");
    change(VXC_MEMBER_DEMOTE, 4, "", "AaAa");
    promotes("");
    change(VXC_MEMBER_PROMOTE, 2, "", "AAAa");
    change(VXC_MEMBER_REMOVE, 4, "", "AAA-");
    assert_int_equal(intended.demoted_count, 0);
}

static void a_site_stops_voting_with_the_demotion_of_its_last_voter(void **state)
{
    (void)state;
    are("ABDda");
    change(VXC_MEMBER_DEMOTE, 3, "", "ABdda");
    promotes("5");
}

static void a_switchover_keeps_the_voter_count_and_promotes_no_old_voter(void **state)
{
    (void)state;
    for (uint32_t with = 0; with <= 3; with += 3) {
        (void)reset(NULL);
        expect = with;
        are("AAAb");
        change(VXC_MEMBER_PROMOTE, 4, "b", "AAAB");
        change(VXC_MEMBER_DEMOTE, 3, "b", "AAaB");
        change(VXC_MEMBER_DEMOTE, 2, "b", "AaaB");
        promotes("");
        change(VXC_MEMBER_DEMOTE, 1, "b", "aaaB");
        assert_string_equal(intended.switchover_target, "");
        assert_int_equal(intended.voters, 3);
        are("aaaBb");
        promotes("5");
    }
}

static void a_promotion_outside_the_target_site_abandons_a_switchover(void **state)
{
    (void)state;
    are("ABCd");
    change(VXC_MEMBER_PROMOTE, 4, "d", "ABCD");
    change(VXC_MEMBER_DEMOTE, 3, "d", "ABcD");
    change(VXC_MEMBER_PROMOTE, 3, "", "ABCD");
    assert_string_equal(intended.switchover_target, "");
}

static void
if_no_intended_site_has_a_voter_standbys_are_promoted_in_the_current_voters_site(void **state)
{
    (void)state;
    are("AAAbbc");
    are("---Bbca");
    promotes("5");
}

static void a_restored_single_node_remembers_the_voting_sites(void **state)
{
    (void)state;
    are("ABC");
    intended.voters = expect = 0;
    are("X");
    expect = 3;
    are("Abcd");
    promotes("23");
}

static void a_renamed_site_keeps_its_voters(void **state)
{
    (void)state;
    are("AAA");
    are("BAA");
    are("BBB");
    change(VXC_MEMBER_REMOVE, 3, "", "BB-ab");
    promotes("5");
}

static void a_founder_that_never_connected_can_be_replaced_from_another_site(void **state)
{
    (void)state;
    are("AA?");
    change(VXC_MEMBER_REMOVE, 3, "", "AA-a");
    promotes("4");
}

static void the_intended_topology_has_capacity_for_one_site_per_member(void **state)
{
    (void)state;
    expect = VXC_CONFIGURATION_MEMBERS_MAX;
    are("ABCDEFGHIJKLMNOP");
    are("A--DEFGHIJKLMNOPQ");
    assert_int_equal(intended.site_count, VXC_INTENDED_TOPOLOGY_MEMBERS_MAX);
    are("AbcDEFGHIJKLMNO-Q");
    promotes("2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_removed_voter_is_replaced_only_from_its_own_site, reset),
        cmocka_unit_test_setup(new_voters_are_chosen_from_the_voting_sites_with_the_fewest_voters,
                               reset),
        cmocka_unit_test_setup(
            the_intended_voter_count_changes_once_all_reachable_voters_agree_on_it, reset),
        cmocka_unit_test_setup(an_unconfigured_intended_voter_count_follows_membership_changes,
                               reset),
        cmocka_unit_test_setup(a_demoted_member_is_not_promoted_automatically, reset),
        cmocka_unit_test_setup(a_site_stops_voting_with_the_demotion_of_its_last_voter, reset),
        cmocka_unit_test_setup(a_switchover_keeps_the_voter_count_and_promotes_no_old_voter, reset),
        cmocka_unit_test_setup(a_promotion_outside_the_target_site_abandons_a_switchover, reset),
        cmocka_unit_test_setup(
            if_no_intended_site_has_a_voter_standbys_are_promoted_in_the_current_voters_site,
            reset),
        cmocka_unit_test_setup(a_restored_single_node_remembers_the_voting_sites, reset),
        cmocka_unit_test_setup(a_renamed_site_keeps_its_voters, reset),
        cmocka_unit_test_setup(a_founder_that_never_connected_can_be_replaced_from_another_site,
                               reset),
        cmocka_unit_test_setup(the_intended_topology_has_capacity_for_one_site_per_member, reset),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
