/* What the primary answers to a candidate. The simulator covers failovers and races
 * (tests/sim/discovery). */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/discovery/enrollment.h"
#include "unit/consensus/cluster.h"

enum { SILENCE_MS = 500, SILENT_TURNS = 120, COMMIT_TURNS = 10 };

static struct cluster cluster;
static uint64_t primary_id;
static uint32_t expect;
static struct vxc_discovery_request request;
static struct vxc_discovery_response response;

static const char *address_of(void *data, uint64_t id)
{
    static char address[32];

    (void)data;
    (void)snprintf(address, sizeof address, "node-%u:7400", (unsigned)id);
    return address;
}

static const char *sites; /* a letter per member; NULL = all in one */

static void options_of(uint64_t id, const char **site, uint32_t *expected)
{
    *site = sites == NULL || sites[id - 1] == 'a' ? "a" : "b";
    *expected = expect;
}

/* The candidate at the address of this id is the next to ask. */
static void introduce(uint64_t id)
{
    request = (struct vxc_discovery_request){.incarnation = 100 + id, .has_cluster_id = true};
    memcpy(request.cluster_id, vxc_fsm_cluster_id(cluster.worlds[primary_id].fsm),
           VXC_CLUSTER_ID_SIZE);
    (void)snprintf(request.address, sizeof request.address, "%s", address_of(NULL, id));
}

static void create(uint32_t voters)
{
    cluster_create_of(&cluster, voters);
    primary_id = primary(&cluster);
    expect = voters;
    cluster.worlds[primary_id].options_of = options_of;
    settle(&cluster);
    introduce(voters + 1);
}

static int destroy(void **state)
{
    (void)state;
    cluster_destroy(&cluster);
    return 0;
}

static void ask(uint64_t id)
{
    const struct vxc_enrollment_context enrollment = {.replica = cluster.worlds[id].replica,
                                                      .fsm = cluster.worlds[id].fsm,
                                                      .node_id = id,
                                                      .expect = expect,
                                                      .silence_ms = SILENCE_MS,
                                                      .address_of = address_of};

    response = (struct vxc_discovery_response){0};
    vxc_enroll_discovered_node(&enrollment, &request, &response);
}

/* Enough requests for a row, the addition and the admission. */
static uint64_t enroll(void)
{
    for (int i = 0; i < 3; i++) {
        ask(primary_id);
        turns(&cluster, COMMIT_TURNS);
    }
    return response.admitted_id;
}

static void is_refused(const char *reason)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_replica_members(cluster.worlds[primary_id].replica, members);

    assert_int_equal(enroll(), 0);
    assert_int_equal(vxc_replica_members(cluster.worlds[primary_id].replica, members), count);
    if (strstr(response.reason, reason) == NULL) {
        fail_msg("\"%s\" does not say \"%s\"", response.reason, reason);
    }
}

static void a_follower_answers_an_enrollment_request_with_the_address_of_the_primary(void **state)
{
    (void)state;
    create(3);
    ask(another(&cluster, primary_id));
    assert_false(response.is_primary);
    assert_string_equal(response.primary, address_of(NULL, primary_id));
}

static void only_a_request_for_this_cluster_adds_a_member(void **state)
{
    (void)state;
    create(1);
    request.has_cluster_id = false;
    is_refused("");
    introduce(2);
    request.cluster_id[0] ^= 1;
    is_refused("");
    introduce(2);
    assert_int_equal(enroll(), 2);
    assert_int_equal(enroll(), 2);
}

static void a_member_of_a_standby_site_is_not_promoted(void **state)
{
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];

    (void)state;
    create(1);
    request.node_id = enroll();
    assert_int_equal(join_node(&cluster), request.node_id);
    expect = 3;
    settle(&cluster);
    for (int same = 0; same <= 1; same++) {
        sites = same ? NULL : "ab";
        (void)enroll();
        assert_int_equal(vxc_replica_members(cluster.worlds[1].replica, members), 2);
        assert_int_equal(members[1].role, same ? VXC_MEMBER_VOTER : VXC_MEMBER_STANDBY);
    }
}

static void a_primary_without_discover_adds_no_member(void **state)
{
    (void)state;
    create(1);
    expect = 0;
    is_refused("its primary runs without --discover");
}

/* The address that the primary dials may be a number, while the member table has the name. */
static void an_address_in_the_member_table_cannot_be_enrolled_again(void **state)
{
    (void)state;
    create(1);
    (void)snprintf(request.address, sizeof request.address, "pod:7400");
    assert_int_equal(enroll(), 2);
    request.incarnation++;
    is_refused("member 2 (pod:7400) is unreachable");
}

static void a_candidate_with_an_empty_address_or_that_of_a_member_is_refused(void **state)
{
    (void)state;
    create(3);
    request.address[0] = '\0';
    is_refused("set --host or --advertise");
    introduce(another(&cluster, primary_id));
    is_refused("give each node its own --advertise");
}

static void enrollment_is_refused_until_an_unreachable_voter_is_removed(void **state)
{
    char advice[32];
    uint64_t lost;

    (void)state;
    create(3);
    lost = another(&cluster, primary_id);
    (void)snprintf(advice, sizeof advice, "vxc member remove %u", (unsigned)lost);
    crash(&cluster, lost);
    turns(&cluster, SILENT_TURNS);
    is_refused(advice);
    introduce(lost);
    is_refused(advice);
    assert_int_equal(vxc_replica_remove(cluster.worlds[primary_id].replica, lost, NULL, NULL), 0);
    ask(primary_id);
    assert_string_equal(response.reason, "another membership change is in progress");
    turns(&cluster, COMMIT_TURNS);
    assert_int_equal(enroll(), 4);
}

static void an_unreachable_standby_blocks_enrollment_only_from_its_own_address(void **state)
{
    (void)state;
    create(1);
    assert_int_equal(enroll(), 2);
    request.incarnation++;
    is_refused("vxc member remove 2");
    introduce(9);
    assert_int_equal(enroll(), 3);
}

static void the_number_of_members_is_limited(void **state)
{
    (void)state;
    create(1);
    for (uint64_t id = 2; id <= VXC_CONFIGURATION_MEMBERS_MAX; id++) {
        assert_int_equal(enroll(), id);
        introduce(id + 1);
    }
    is_refused("the limit of 16 members");
}

static void a_data_directory_copied_from_a_member_before_it_joined_cannot_enroll(void **state)
{
    static const uint8_t first_start[8] = {[4] = 1};
    const struct vxc_command announce = {
        .op = VXC_OP_MEMBER_SET, .a = 2, .value = {first_start, sizeof first_start}};

    (void)state;
    create(1);
    assert_int_equal(enroll(), 2);
    assert_int_equal(vxc_replica_propose(cluster.worlds[1].replica, &announce, NULL), 0);
    turns(&cluster, COMMIT_TURNS);
    is_refused("an early copy of that of member 2");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(
            a_follower_answers_an_enrollment_request_with_the_address_of_the_primary, destroy),
        cmocka_unit_test_teardown(a_member_of_a_standby_site_is_not_promoted, destroy),
        cmocka_unit_test_teardown(only_a_request_for_this_cluster_adds_a_member, destroy),
        cmocka_unit_test_teardown(a_primary_without_discover_adds_no_member, destroy),
        cmocka_unit_test_teardown(an_address_in_the_member_table_cannot_be_enrolled_again, destroy),
        cmocka_unit_test_teardown(a_candidate_with_an_empty_address_or_that_of_a_member_is_refused,
                                  destroy),
        cmocka_unit_test_teardown(enrollment_is_refused_until_an_unreachable_voter_is_removed,
                                  destroy),
        cmocka_unit_test_teardown(
            an_unreachable_standby_blocks_enrollment_only_from_its_own_address, destroy),
        cmocka_unit_test_teardown(the_number_of_members_is_limited, destroy),
        cmocka_unit_test_teardown(
            a_data_directory_copied_from_a_member_before_it_joined_cannot_enroll, destroy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
