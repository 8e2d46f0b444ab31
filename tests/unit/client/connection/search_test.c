/* What the search for the primary costs, and what it reports. SearchTest.java is the equivalent. */
#include "unit/client/members.h"

static void want_session(struct world *w)
{
    assert_int_equal(vxc_core_establish_session(w->client->core, 0, vxc_slice(NULL, 0), 1, 10000,
                                                vxc_slice(NULL, 0), NULL, NULL),
                     0);
}

/* `first` is 1 if the configured endpoint is not the address of a member. */
static void learn_members(struct world *w, size_t first)
{
    struct vxc_slice addresses[MEMBERS];

    for (size_t i = 0; i < MEMBERS; i++) {
        addresses[i] = vxc_slice_of_string(w->members[i].address);
    }
    vxc_socket_on_members(w->client, addresses + first, MEMBERS - first);
}

static void expect_served_by(struct world *w, uint64_t node_id, uint64_t within_ms)
{
    world_pass(w, within_ms);
    assert_int_equal(vxc_core_state(w->client->core), VXC_CORE_READY);
    assert_int_equal(vxc_core_server(w->client->core)->node_id, node_id);
    assert_int_equal(w->client->search_pool.count, 0);
}

static void open_session(struct world *w)
{
    world_elect(w, &w->members[0]);
    want_session(w);
    expect_served_by(w, 1, 200);
    learn_members(w, 0);
}

static void kill_first(struct world *w)
{
    member_cut_off(&w->members[0]);
    member_close_links(&w->members[0]);
}

static void await_ping(struct world *w)
{
    while (vxc_core_silent_since_ms(w->client->core) == UINT64_MAX) {
        world_pass(w, STEP_MS);
    }
}

/* ---- kept connections ---- */

static void an_outage_costs_one_handshake_per_member(void **state)
{
    struct world *w = *state;

    open_session(w);
    kill_first(w);
    world_pass(w, 1000); /* the followers still name it */
    world_elect(w, NULL);
    world_pass(w, 3000);
    w->members[2].primary = &w->members[2]; /* the other follower is partitioned */
    expect_served_by(w, 3, 300);
    assert_int_equal(w->members[1].handshakes, 1);
    assert_int_equal(w->members[2].handshakes, 1);
    assert_int_equal(vxc_core_sent_bytes(w->client->core), w->members[2].links[0].received_bytes);
}

static void a_pooled_connection_is_replaced_when_it_is_closed_or_too_old(void **state)
{
    struct world *w = *state;

    open_session(w);
    kill_first(w);
    world_elect(w, NULL);
    world_pass(w, 2000);
    member_close_links(&w->members[1]);
    world_pass(w, VXC_CLIENT_POOLED_MS_MAX - 2000);
    assert_int_equal(w->members[1].handshakes, 2);
    assert_int_equal(w->members[2].handshakes, 1);
    world_pass(w, 1500);
    assert_int_equal(w->members[2].handshakes, 2);
}

static void a_slow_handshake_with_the_new_primary_is_not_restarted(void **state)
{
    struct world *w = *state;

    open_session(w);
    kill_first(w);
    world_elect(w, &w->members[1]);
    w->members[1].is_silent = true;
    for (unsigned i = 0; i < 200; i++) {
        world_pass(w, 100);
        assert_int_equal(w->members[2].reported_term, 0);
    }
    w->members[1].is_silent = false;
    expect_served_by(w, 2, 200);
    assert_true(w->members[2].hellos < 25); /* it is not polled meanwhile */
    assert_int_equal(w->members[1].connections, 1);
}

static void a_hung_member_does_not_block_the_search_for_the_primary(void **state)
{
    struct world *w = *state;

    open_session(w);
    kill_first(w);
    world_elect(w, &w->members[2]);
    w->members[1].is_silent = true;
    expect_served_by(w, 3, VXC_TLS_HANDSHAKE_MS_MIN + 300);
}

static void a_load_balancer_is_redialed_and_gets_no_unreachable_primary_report(void **state)
{
    struct world *w = *state;
    struct member *balancer = &w->members[0];

    want_session(w);
    world_pass(w, VXC_CLIENT_POOLED_MS_MIN);
    assert_int_equal(balancer->handshakes, 1);
    world_pass(w, 2500);
    assert_int_equal(balancer->handshakes, 2);

    member_cut_off(&w->members[1]);
    member_cut_off(&w->members[2]);
    learn_members(w, 1);
    world_elect(w, &w->members[1]);
    world_pass(w, 1000);
    assert_true(balancer->handshakes > 5);
    assert_int_equal(balancer->reported_term, 0);
}

/* ---- a silent primary ---- */

static void
the_client_quickly_leaves_an_unreachable_primary_and_reports_it_to_followers(void **state)
{
    struct world *w = *state;

    open_session(w);
    member_cut_off(&w->members[0]);
    await_ping(w);
    expect_served_by(w, 1, 2 * VXC_CLIENT_PATH_CHECK_MS - STEP_MS);
    world_pass(w, 300);
    assert_int_equal(w->members[1].reported_term, w->term);
    assert_int_equal(w->members[2].reported_term, w->term);
    assert_int_equal(w->client->parking.count, 1);
    world_elect(w, &w->members[1]);
    expect_served_by(w, 2, 300);
}

static void a_second_unreachable_primary_is_reported_as_quickly_as_the_first(void **state)
{
    struct world *w = *state;

    the_client_quickly_leaves_an_unreachable_primary_and_reports_it_to_followers(state);
    member_cut_off(&w->members[1]);
    await_ping(w);
    world_pass(w, 2 * VXC_CLIENT_PATH_CHECK_MS + 300);
    assert_int_equal(w->members[2].reported_term, w->term);
}

static void a_slow_primary_is_kept_and_costs_no_handshake(void **state)
{
    struct world *w = *state;

    open_session(w);
    w->members[0].is_silent = true;
    await_ping(w);
    world_pass(w, VXC_CLIENT_SILENCE_MS - 100);
    w->members[0].is_silent = false;
    expect_served_by(w, 1, 1000);
    assert_int_equal(w->members[0].connections, 2);
    assert_int_equal(w->members[0].handshakes, 1);
    assert_int_equal(w->members[1].handshakes + w->members[2].handshakes, 0);
}

static void
the_client_keeps_its_primary_for_the_full_timeout_if_no_member_is_reachable(void **state)
{
    struct world *w = *state;

    open_session(w);
    for (size_t i = 0; i < MEMBERS; i++) {
        member_cut_off(&w->members[i]);
    }
    await_ping(w);
    expect_served_by(w, 1, VXC_CLIENT_SILENCE_MS - 100);
}

/* ---- the cluster id ---- */

static void a_client_learns_a_cluster_id_assigned_after_it_connected(void **state)
{
    struct world *w = *state;
    struct member *first = &w->members[0];

    first->lacks_cluster_id = true;
    expect_served_by(w, 1, 200);
    first->lacks_cluster_id = false;

    const struct vxc_message event = member_hello(w, first);

    link_send(&first->links[0], &event, VXC_FRAME_EVENT, 0);
    world_pass(w, 100);
    learn_members(w, 0);
    kill_first(w);
    expect_served_by(w, 2, 300);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_outage_costs_one_handshake_per_member),
        TEST(a_pooled_connection_is_replaced_when_it_is_closed_or_too_old),
        TEST(a_slow_handshake_with_the_new_primary_is_not_restarted),
        TEST(a_hung_member_does_not_block_the_search_for_the_primary),
        TEST(a_load_balancer_is_redialed_and_gets_no_unreachable_primary_report),
        TEST(the_client_quickly_leaves_an_unreachable_primary_and_reports_it_to_followers),
        TEST(a_second_unreachable_primary_is_reported_as_quickly_as_the_first),
        TEST(a_slow_primary_is_kept_and_costs_no_handshake),
        TEST(the_client_keeps_its_primary_for_the_full_timeout_if_no_member_is_reachable),
        TEST(a_client_learns_a_cluster_id_assigned_after_it_connected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
