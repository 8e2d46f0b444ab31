/* Dispatch of frames while the node has no state, and of frames from other nodes. */
#include "request_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* ---- no state for a while ---- */

static void data_requests_fail_with_busy_while_a_snapshot_is_installed(void **state)
{
    static const uint16_t kinds[] = {
        VXC_KIND_MAP_GET,    VXC_KIND_MAP_PUT,    VXC_KIND_SESSION_OPEN, VXC_KIND_MEMBER_LIST,
        VXC_KIND_MEMBER_ADD, VXC_KIND_CHECKPOINT, VXC_KIND_LOCK_ACQUIRE, VXC_KIND_SNAPSHOT_BEGIN};
    struct world *w = *state;
    struct client waiting;
    struct client c;
    struct vxc_message m;
    uint32_t read;

    client_open(w, &waiting);
    client_open(w, &c);
    w->replica.round = 1;
    read = get(&waiting, "k");
    world_follow(w, 2);
    client_expect_error(&waiting, read, VXC_ENOTPRIMARY, "node 2");
    vxc_gateway_set_replica(w->gateway, NULL, NULL);
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        m = message_of(kinds[i]);
        client_expect_error(&c, client_send(&c, &m), VXC_EBUSY, "receiving a snapshot from a peer");
        client_expect_error(&c, client_send_flags(&c, VXC_FRAME_REQUEST | VXC_FRAME_STALE, &m),
                            VXC_EBUSY, "receiving a snapshot from a peer");
    }
    m = message_of(VXC_KIND_HELLO); /* who it is, and how it is, can be asked */
    m.hello.version_min = m.hello.version_max = 1;
    client_expect(&c, client_send(&c, &m), VXC_KIND_HELLO_REPLY, &m);
    assert_false(m.hello_reply.primary);
    m = message_of(VXC_KIND_STATUS);
    client_expect(&c, client_send(&c, &m), VXC_KIND_VALUE_REPLY, &m);
    m = message_of(VXC_KIND_LEGACY_MAP_GET);
    client_expect(&c, client_send(&c, &m), VXC_KIND_LEGACY_ERROR, &m);
    m = message_of(VXC_KIND_JOIN);
    client_expect(&c, client_send(&c, &m), VXC_KIND_LEGACY_ERROR, &m);
    m = message_of(VXC_KIND_PING);
    client_expect(&c, client_send(&c, &m), VXC_KIND_PONG, &m);
    (void)vxc_gateway_turn(w->gateway);
    vxc_gateway_set_replica(w->gateway, &w->replica, w->state.fsm);
    world_lead(w);
    w->replica.round = 1; /* a replica counts its rounds from one: an old one says nothing of it */
    read = get(&c, "k");
    client_expect_nothing(&c);
    world_confirm(w, 1);
    expect_read(&c, read, NULL);
    client_close(&waiting);
    client_close(&c);
}

/* ---- between nodes ---- */

static void a_peer_hello_as_first_frame_hands_the_connection_to_the_peer_layer(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_PEER_HELLO);
    struct vxc_gateway_stats stats;
    struct client c;

    client_open(w, &c);
    (void)client_send(&c, &m);
    assert_non_null(w->peer);
    assert_int_equal(w->peer_hellos, 1);
    vxc_gateway_stats(w->gateway, &stats);
    assert_int_equal(stats.active_connections, 0);
    m = message_of(VXC_KIND_MAP_GET);
    (void)client_send(&c, &m); /* whatever comes is the other owner's */
    assert_int_equal(w->peer_hellos, 2);
    client_expect_nothing(&c);
    client_close(&c);
    assert_null(w->peer);
}

static void a_peer_message_on_a_client_connection_closes_it(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;

    client_open(w, &c);
    expect_read(&c, get(&c, "k"), NULL);
    m = message_of(VXC_KIND_PEER_HELLO); /* not the first frame */
    (void)client_send(&c, &m);
    assert_null(c.conn);
    assert_int_equal(c.close_code, VXC_EPROTO);
    client_close(&c);

    client_open(w, &c);
    m = message_of(VXC_KIND_PEER_APPEND); /* no hello before it */
    (void)client_send_flags(&c, VXC_FRAME_EVENT, &m);
    assert_null(c.conn);
    assert_int_equal(c.close_code, VXC_EPROTO);
    assert_int_equal(w->peer_hellos, 0);
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(data_requests_fail_with_busy_while_a_snapshot_is_installed),
        TEST(a_peer_hello_as_first_frame_hands_the_connection_to_the_peer_layer),
        TEST(a_peer_message_on_a_client_connection_closes_it),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
