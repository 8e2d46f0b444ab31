/* What a starting node makes of its options and its data directory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/limits.h"
#include "node/lifecycle/founding.h"

#define ID_A "0a000000000000000000000000000000"
#define ID_B "0b000000000000000000000000000000"

enum { NOW_S = 1800000000 };

static struct vxc_config options;
static struct vxc_founding_inputs f;
static struct vxc_founding_plan plan;
static struct vxc_error err;

/* Node 1 with an empty directory, a secret and a port, and without peers. */
static int set_up(void **state)
{
    (void)state;
    options = (struct vxc_config){.node_id = 1,
                                  .data = "data",
                                  .host = "127.0.0.1",
                                  .port = 7400,
                                  .initial_cluster = "",
                                  .discover = "",
                                  .cluster_id = "",
                                  .secret_file = "secret",
                                  .tls = ""};
    f = (struct vxc_founding_inputs){.options = &options, .stored.is_empty = true};
    return 0;
}

static void list_three(void)
{
    options.initial_cluster = "3=c:1,1=a:1,2=b:1";
    assert_int_equal(vxc_cluster_parse_initial(options.initial_cluster, &f.spec, &err), 0);
}

static void join(void)
{
    assert_int_equal(vxc_cluster_parse_join("b:1", &f.spec, &err), 0);
}

/* The voters 1 to `count`, as of entry `index`, which is the last one. */
static void store(uint32_t count, uint64_t index, const char *id)
{
    f.stored = (struct vxc_storage_summary){.vote.term = 1,
                                            .members.count = count,
                                            .members_index = index,
                                            .first_index = 1,
                                            .last_index = index,
                                            .has_cluster_id = id != NULL};
    for (uint32_t i = 0; i < count; i++) {
        f.stored.members.members[i].id = i + 1;
        f.stored.members.members[i].role = VXC_MEMBER_VOTER;
    }
    assert_true(id == NULL || vxc_cluster_parse_id(id, f.stored.cluster_id, &err) == 0);
}

static void expect(int code, const char *text)
{
    assert_int_equal(vxc_founding_decide(&f, NOW_S, &plan, &err), code);
    assert_true(code == 0 || strstr(err.text, text) != NULL);
}

static void founders_write_their_list_in_the_order_of_ids(void **state)
{
    struct vxc_replica_options replica = {0};
    struct vxc_configuration initial;

    (void)state;
    list_three();
    vxc_founding_set_replica_options(&f, &initial, &replica);
    assert_false(replica.joins);
    assert_int_equal(replica.initial->count, 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(replica.initial->members[i].id, i + 1);
    }
    options.cluster_id = ID_A;
    vxc_founding_set_replica_options(&f, &initial, &replica);
    assert_true(replica.joins);
    expect(0, NULL);
    assert_true(plan.awaits_cluster);
}

static void
a_log_with_other_founders_is_discarded_only_if_the_node_has_no_vote_or_data(void **state)
{
    (void)state;
    list_three();
    store(3, 1, NULL);
    assert_false(vxc_founding_must_discard_storage(&f));
    store(2, 1, NULL);
    assert_true(vxc_founding_must_discard_storage(&f));

    f.stored.vote.voted_for = 2;
    assert_false(vxc_founding_must_discard_storage(&f));
    expect(VXC_EINVAL, "was created with 1,2");
    store(2, 1, NULL);
    f.stored.last_index = 2;
    assert_false(vxc_founding_must_discard_storage(&f));
    store(2, 1, ID_A);
    assert_false(vxc_founding_must_discard_storage(&f));
    store(2, 1, NULL);
    f.is_repairing = true;
    assert_false(vxc_founding_must_discard_storage(&f));
}

static void a_single_node_directory_is_refused_with_a_founder_list_or_the_join_option(void **state)
{
    (void)state;
    store(1, 1, ID_A);
    list_three();
    expect(VXC_EINVAL, "holds a single-node cluster");
    join();
    expect(VXC_EINVAL, "--join needs an empty --data");

    store(1, 50, ID_A);
    f.restored_index = 51;
    f.stored.last_index = 90;
    expect(VXC_EINVAL, "--join needs an empty --data");
    list_three();
    expect(VXC_EINVAL, "was restored with the members 1");
}

static void a_cluster_reduced_to_one_member_restarts_with_its_old_options(void **state)
{
    (void)state;
    for (f.restored_index = 0; f.restored_index <= 20; f.restored_index += 20) {
        store(1, 50, ID_A);
        list_three();
        expect(0, NULL);
        assert_true(plan.ignores_spec);
        join();
        expect(0, NULL);
        assert_true(plan.ignores_spec);
    }
}

static void a_pinned_cluster_id_prevents_creating_or_joining_another_cluster(void **state)
{
    (void)state;
    options.cluster_id = ID_A;
    expect(VXC_EFOREIGN, "prevents creating a new cluster");
    f.is_discovered = true;
    assert_int_equal(vxc_cluster_parse_id(ID_B, f.discovered_id, &err), 0);
    expect(VXC_EFOREIGN, "belongs to cluster " ID_B);
    store(3, 1, ID_A);
    expect(0, NULL);
}

static void a_single_node_with_a_secret_awaits_peers_at_startup_only_in_its_first_hour(void **state)
{
    (void)state;
    expect(0, NULL);
    assert_true(plan.awaits_peers);
    assert_int_equal(plan.founded_s, NOW_S);
    assert_int_equal(plan.probation_s, VXC_PROBATION_S);

    store(1, 1, ID_A);
    f.founded_s = NOW_S - VXC_PROBATION_S + 1;
    expect(0, NULL);
    assert_true(plan.awaits_peers);
    assert_int_equal(plan.probation_s, 1);
    f.founded_s--;
    expect(0, NULL);
    assert_false(plan.awaits_peers);
    assert_int_equal(plan.probation_s, 0);

    f.founded_s = NOW_S + 100; /* the clock was set back */
    options.secret_file = "";
    expect(0, NULL);
    assert_false(plan.awaits_peers);
    assert_int_equal(plan.probation_s, VXC_PROBATION_S);

    store(2, 9, ID_A);
    expect(0, NULL);
    assert_int_equal(plan.founded_s, 0);
    assert_int_equal(plan.probation_s, 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
    const struct CMUnitTest tests[] = {
        TEST(founders_write_their_list_in_the_order_of_ids),
        TEST(a_log_with_other_founders_is_discarded_only_if_the_node_has_no_vote_or_data),
        TEST(a_single_node_directory_is_refused_with_a_founder_list_or_the_join_option),
        TEST(a_cluster_reduced_to_one_member_restarts_with_its_old_options),
        TEST(a_pinned_cluster_id_prevents_creating_or_joining_another_cluster),
        TEST(a_single_node_with_a_secret_awaits_peers_at_startup_only_in_its_first_hour),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
