/* The gateway of a follower: stale reads, redirects, and the requests that any node answers. */
#include "unit/gateway/request_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_step_down_rejects_pending_reads_and_names_the_new_primary(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t write;
    uint32_t reads[2];

    client_open(w, &c);
    w->replica.round = 1;
    reads[0] = get(&c, "k");
    write = put(&c, "k", "v");
    reads[1] = get(&c, "k");
    world_follow(w, 2);
    client_expect_error(&c, reads[0], VXC_ENOTPRIMARY, "the primary is node 2 at 10.0.0.2:7400");
    client_expect_error(&c, write, VXC_EUNKNOWN, "unknown");
    client_expect_error(&c, reads[1], VXC_ENOTPRIMARY, "the primary is node 2 at 10.0.0.2:7400");
    client_expect_error(&c, put(&c, "k", "v"), VXC_ENOTPRIMARY,
                        "the primary is node 2 at 10.0.0.2:7400");
    w->replica.primary_id = 0;
    client_expect_error(&c, get(&c, "k"), VXC_ENOTPRIMARY, "no primary is currently known");
    assert_non_null(c.conn); /* without a session it stays */
    client_close(&c);
}

static void stale_reads_are_answered_by_any_node_with_the_applied_index(void **state)
{
    struct world *w = *state;
    struct vxc_message m = get_of("k");
    struct client c;
    uint32_t id;

    client_open(w, &c);
    store(w, &c, "k", "v");
    w->replica.round = 1;
    id = client_send_flags(&c, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m);
    expect_read(&c, id, "v"); /* no round, on the primary neither */
    world_follow(w, 2);
    id = client_send_flags(&c, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m);
    client_expect(&c, id, VXC_KIND_VALUE_REPLY, &m);
    assert_slice_is(m.value_reply.value.bytes, "v");
    assert_int_equal(m.value_reply.index, vxc_fsm_applied_index(w->state.fsm));
    client_close(&c);
}

static uint64_t say_hello_with_limit(struct client *c, uint32_t max_staleness_ms)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello.version_min = m.hello.version_max = 1;
    m.hello.max_staleness_ms = max_staleness_ms;
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
    return m.hello_reply.epoch;
}

static void a_follower_answers_stale_reads_only_after_its_state_has_migrated(void **state)
{
    const uint8_t stale = VXC_FRAME_REQUEST | VXC_FRAME_STALE;
    struct world *w = world_before_migration(state);
    const struct vxc_message get = get_of("k");
    struct vxc_message m = message_of(VXC_KIND_MEMBER_LIST);
    struct client c;

    world_follow(w, 2);
    client_open(w, &c);
    client_expect(&c, client_send_flags(&c, stale, &m), VXC_KIND_PAGE_REPLY, &m);
    for (unsigned format = 2; format <= VXC_FORMAT_SERVED_MIN; format++) {
        client_expect_error(&c, client_send_flags(&c, stale, &get), VXC_EBUSY, "migrated");
        (void)fixture_run(&w->state, &(struct vxc_command){.op = VXC_OP_UPGRADE, .a = format});
    }
    expect_read(&c, client_send_flags(&c, stale, &get), NULL);
    client_close(&c);
}

static void a_stale_read_beyond_the_lag_limit_becomes_linearizable(void **state)
{
    const uint8_t stale = VXC_FRAME_REQUEST | VXC_FRAME_STALE;
    const struct vxc_message m = get_of("k");
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    (void)say_hello_with_limit(&c, 500);
    w->replica.round = 1;
    w->replica.lag_ms = UINT64_MAX;
    id = client_send_flags(&c, stale, &m);
    client_expect_nothing(&c);
    world_confirm(w, 1);
    expect_read(&c, id, NULL);
    world_follow(w, 2);
    w->replica.lag_ms = 500;
    expect_read(&c, client_send_flags(&c, stale, &m), NULL);
    w->replica.lag_ms = 501;
    client_expect_error(&c, client_send_flags(&c, stale, &m), VXC_ENOTPRIMARY, "node 2");
    client_close(&c);
}

static void a_connection_is_closed_when_the_epoch_changes(void **state)
{
    struct world *w = *state;
    struct client c;

    world_follow(w, 2);
    client_open(w, &c);
    assert_int_equal(say_hello_with_limit(&c, 0), 1);
    w->replica.term = vxc_epoch_first_term(2, 7);
    world_lead(w);
    client_expect_error(&c, get(&c, "k"), VXC_ENOTPRIMARY, "");
    assert_null(c.conn);
    client_close(&c);
    client_open(w, &c);
    assert_int_equal(say_hello_with_limit(&c, 0), 2);
    client_close(&c);
}

/* The lag measurement starts such rounds. */
static void a_read_needs_a_new_quorum_round_after_the_replica_object_is_replaced(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    world_confirm(w, 9);
    vxc_gateway_set_replica(w->gateway, &w->replica, w->state.fsm);
    w->replica.round = 1;
    id = get(&c, "k");
    client_expect_nothing(&c);
    world_confirm(w, 1);
    expect_read(&c, id, NULL);
    client_close(&c);
}

static void a_follower_rejects_a_write_despite_the_stale_flag(void **state)
{
    struct world *w = *state;
    struct vxc_message m = put_of("k", "v");
    struct client c;

    client_open(w, &c);
    world_follow(w, 2);
    client_expect_error(&c, client_send_flags(&c, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m),
                        VXC_ENOTPRIMARY, "not the primary");
    client_close(&c);
}

static void a_follower_redirects_legacy_requests(void **state)
{
    static const uint16_t kinds[] = {VXC_KIND_LEGACY_MAP_GET, VXC_KIND_LEGACY_MAP_PUT,
                                     VXC_KIND_JOIN,           VXC_KIND_LEGACY_LOCK_ACQUIRE,
                                     VXC_KIND_LEAVE,          VXC_KIND_STATE_SYNC};
    struct world *w = *state;
    struct client c;
    struct vxc_message m;
    uint32_t id;

    client_open(w, &c);
    world_follow(w, 2);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        m = message_of(kinds[i]);
        id = client_send_flags(&c, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m); /* they have none */
        client_expect(&c, id, VXC_KIND_LEADER_REDIRECT, &m);
        assert_int_equal(m.leader_redirect.code, 1);
        assert_true(m.leader_redirect.leader_address.present);
        assert_slice_is(m.leader_redirect.leader_address.bytes, "10.0.0.2:7400");
    }
    w->replica.primary_id = 0;
    m = message_of(VXC_KIND_GET_NODES);
    client_expect(&c, client_send(&c, &m), VXC_KIND_LEADER_REDIRECT, &m);
    assert_false(m.leader_redirect.leader_address.present);
    client_close(&c);
}

static void ping_status_and_members_are_answered_by_any_node(void **state)
{
    struct world *w = *state;
    struct client c;
    struct vxc_message m;

    client_open(w, &c);
    world_follow(w, 2);
    m = message_of(VXC_KIND_PING);
    client_expect(&c, client_send(&c, &m), VXC_KIND_PONG, &m);
    m = message_of(VXC_KIND_STATUS);
    client_expect(&c, client_send(&c, &m), VXC_KIND_VALUE_REPLY, &m);
    m = message_of(VXC_KIND_MEMBER_LIST);
    client_expect(&c, client_send(&c, &m), VXC_KIND_PAGE_REPLY, &m);
    client_close(&c);
}

static void a_follower_answers_hello_and_proposes_nothing(void **state)
{
    struct world *w = *state;
    struct client c;
    struct vxc_message m;

    client_open(w, &c);
    world_follow(w, 2);
    client_expect(&c, hello(&c, "orders"), VXC_KIND_HELLO_REPLY, &m);
    assert_false(m.hello_reply.primary);
    assert_slice_is(m.hello_reply.primary_address, "10.0.0.2:7400");
    assert_int_equal(w->replica.proposal_count, 0);
    client_close(&c);
}

static void bootstrap(struct world *w)
{
    const struct vxc_command command = {.op = VXC_OP_BOOTSTRAP,
                                        .value = vxc_slice_of_string("0123456789abcdef")};

    (void)fixture_run(&w->state, &command);
    assert_true(vxc_fsm_bootstrapped(w->state.fsm));
}

static void the_hello_reply_names_no_primary_until_the_cluster_has_an_id(void **state)
{
    struct world *w = *state;
    struct client c;
    struct vxc_message m;

    client_open(w, &c);
    client_expect(&c, hello(&c, ""), VXC_KIND_HELLO_REPLY, &m);
    assert_false(m.hello_reply.primary);
    assert_int_equal(m.hello_reply.primary_address.size, 0);
    bootstrap(w);
    client_expect(&c, hello(&c, ""), VXC_KIND_HELLO_REPLY, &m);
    assert_true(m.hello_reply.primary);
    assert_slice_is(m.hello_reply.cluster_id, "0123456789abcdef");
    client_close(&c);
}

static void a_namespace_unknown_to_a_follower_reads_as_empty_until_replicated(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client reader;
    struct client writer;
    uint32_t id;

    client_open(w, &reader);
    client_open(w, &writer);
    bootstrap(w);
    store(w, &writer, "k", "of the default namespace");
    world_follow(w, 2);
    client_expect(&reader, hello(&reader, "orders"), VXC_KIND_HELLO_REPLY, &m);
    m = get_of("k");
    id = client_send_flags(&reader, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m);
    expect_read(&reader, id, NULL);
    world_lead(w);
    /* it said hello to a backup: what it writes has no namespace yet */
    client_expect_error(&reader, put(&reader, "k", "v"), VXC_ENOTPRIMARY, "is now the primary");
    id = hello(&writer, "orders");
    world_commit(w);
    client_expect(&writer, id, VXC_KIND_HELLO_REPLY, &m);
    assert_true(m.hello_reply.primary);
    assert_slice_is(m.hello_reply.primary_address, "10.0.0.1:7400");
    store(w, &writer, "k", "of orders");
    world_follow(w, 2);
    m = get_of("k");
    id = client_send_flags(&reader, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m);
    expect_read(&reader, id, "of orders");
    client_close(&reader);
    client_close(&writer);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_step_down_rejects_pending_reads_and_names_the_new_primary),
        TEST(stale_reads_are_answered_by_any_node_with_the_applied_index),
        TEST(a_follower_answers_stale_reads_only_after_its_state_has_migrated),
        TEST(a_stale_read_beyond_the_lag_limit_becomes_linearizable),
        TEST(a_connection_is_closed_when_the_epoch_changes),
        TEST(a_read_needs_a_new_quorum_round_after_the_replica_object_is_replaced),
        TEST(a_follower_rejects_a_write_despite_the_stale_flag),
        TEST(a_follower_redirects_legacy_requests),
        TEST(ping_status_and_members_are_answered_by_any_node),
        TEST(a_follower_answers_hello_and_proposes_nothing),
        TEST(the_hello_reply_names_no_primary_until_the_cluster_has_an_id),
        TEST(a_namespace_unknown_to_a_follower_reads_as_empty_until_replicated),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
