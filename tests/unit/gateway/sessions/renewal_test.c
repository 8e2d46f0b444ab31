/* Liveness never waits for data: contact and unrequested renewals (docs/reference/leases.md).
 * Clients are static, because the teardown closes them if a test fails. */
#include "unit/gateway/gateway_fixture.h"

#include "base/limits.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TIMEOUT_MS = 10000, STEP_MS = 100, RENEWALS = 64, VALUE_SIZE = 20000 };

/* A connection whose socket is always full, and is drained at a fixed rate. */
static struct {
    const struct vxc_conn *conn;
    uint64_t bytes_per_step, acknowledged;
} slow;

__typeof__(vxc_conn_output_space) __real_vxc_conn_output_space, __wrap_vxc_conn_output_space;
__typeof__(vxc_conn_await_writable) __wrap_vxc_conn_await_writable;
__typeof__(vxc_conn_acknowledged_bytes) __wrap_vxc_conn_acknowledged_bytes;

size_t __wrap_vxc_conn_output_space(const struct vxc_conn *conn)
{
    return conn == slow.conn ? 0 : __real_vxc_conn_output_space(conn);
}

void __wrap_vxc_conn_await_writable(struct vxc_conn *conn)
{
    assert_ptr_equal(conn, slow.conn);
}

uint64_t __wrap_vxc_conn_acknowledged_bytes(const struct vxc_conn *conn)
{
    return conn == slow.conn ? slow.acknowledged : vxc_conn_sent_bytes(conn);
}

static void pass(struct world *w, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += STEP_MS) {
        w->now_ms += STEP_MS;
        slow.acknowledged += slow.bytes_per_step;
        (void)vxc_gateway_turn(w->gateway);
        world_settle(w);
    }
}

static void greet(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    memset(&slow, 0, sizeof slow);
    (void)vxc_gateway_turn(w->gateway); /* so that the samples are timed from the hello */
    m.hello = (struct vxc_msg_hello){.version_min = 1, .version_max = 1, .features = features};
    client_open(w, c);
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
    assert_int_equal(m.hello_reply.features, features);
}

static void write_now(struct client *c, struct vxc_message *m)
{
    const uint32_t id = client_send(c, m);

    world_commit(c->world);
    client_expect(c, id, vxc_message_schema(m->kind)->reply, m);
}

static uint64_t open_session(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_OPEN);

    greet(w, c, features);
    m.session_open.timeout_ms = TIMEOUT_MS;
    write_now(c, &m);
    return m.session_reply.session;
}

static struct vxc_message put_of(size_t size)
{
    static const uint8_t value[VALUE_SIZE];
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put.map = m.map_put.key = vxc_slice_of_string("m");
    m.map_put.value = vxc_slice(value, size);
    return m;
}

static void send_put(struct client *c)
{
    const struct vxc_message m = put_of(1);

    (void)client_send(c, &m);
}

static void send_ping(struct client *c)
{
    const struct vxc_message m = message_of(VXC_KIND_PING);

    (void)client_send(c, &m);
}

/* Queues an event for the client that needs this time on its link. */
static void fall_behind(struct client *c, uint64_t drain_ms)
{
    struct vxc_message m = message_of(VXC_KIND_WATCH_ADD);
    struct client writer;

    m.watch_add.kind = VXC_WATCH_MAP;
    m.watch_add.name = vxc_slice_of_string("m");
    write_now(c, &m);
    slow.conn = c->conn;
    slow.bytes_per_step = (uint64_t)VALUE_SIZE * STEP_MS / drain_ms;
    client_open(c->world, &writer);
    m = put_of(VALUE_SIZE);
    write_now(&writer, &m);
    client_close(&writer);
}

/* Only renewals have arrived. Returns the last one. */
static struct vxc_msg_event_renewal expect_renewals(struct client *c)
{
    struct vxc_message m;

    client_expect(c, 0, VXC_KIND_EVENT_RENEWAL, &m);
    while (client_next(c, &m)) {
        assert_int_equal(m.kind, VXC_KIND_EVENT_RENEWAL);
    }
    return m.event_renewal;
}

static void expect_expiry_after(struct world *w, uint64_t ms)
{
    pass(w, ms - VXC_RENEWAL_MS_MAX);
    assert_int_equal(w->replica.proposal_count, 0);
    pass(w, 2ull * VXC_RENEWAL_MS_MAX);
    assert_int_equal(w->replica.proposal_count, 1);
}

/* ---- renewals ---- */

static void an_idle_connection_gets_no_renewal(void **state)
{
    static struct client c;

    (void)open_session(*state, &c, RENEWALS);
    expect_expiry_after(*state, TIMEOUT_MS);
    pass(*state, TIMEOUT_MS); /* it is paused while the expiry is in flight */
    client_expect_nothing(&c);
    client_close(&c);
}

static void a_renewal_overtakes_events(void **state)
{
    struct world *w = *state;
    static struct client c;
    const uint64_t session = open_session(w, &c, RENEWALS);

    fall_behind(&c, 60000);
    for (int i = 0; i < 20; i++) {
        send_ping(&c);
        pass(w, 1000);
        const struct vxc_msg_event_renewal renewal = expect_renewals(&c);
        assert_int_equal(renewal.session, session);
        assert_int_equal(renewal.contact_ms, w->now_ms - 1000);
        assert_false(renewal.paused);
    }
    expect_expiry_after(w, TIMEOUT_MS - 1000); /* it is stopped, but its kernel still receives */
    client_close(&c);
}

static void a_renewal_overtakes_a_write_that_waits_for_the_disk(void **state)
{
    static struct client holder, sessionless, released;
    const uint64_t session = open_session(*state, &holder, RENEWALS);

    (void)open_session(*state, &released, 0);
    greet(*state, &sessionless, RENEWALS);
    pass(*state, STEP_MS);
    send_put(&holder);
    send_put(&sessionless);
    send_put(&released);
    pass(*state, 2ull * VXC_RENEWAL_MS_MAX);
    assert_int_equal(expect_renewals(&holder).session, session);
    assert_int_equal(expect_renewals(&sessionless).session, 0);
    client_expect_nothing(&released);
    client_close(&holder);
    client_close(&sessionless);
    client_close(&released);
}

static void a_renewal_confirms_only_client_activity_from_before_its_quorum_round_began(void **state)
{
    struct world *w = *state;
    const uint64_t start_ms = w->now_ms;
    struct vxc_message m;
    static struct client c;

    (void)open_session(w, &c, RENEWALS);
    w->replica.round = 1;
    w->replica.growth_waits = true;
    send_put(&c);
    pass(w, 3000);
    client_expect_nothing(&c);
    w->replica.round = 2;
    world_confirm(w, 1);
    assert_int_equal(expect_renewals(&c).contact_ms, start_ms + VXC_RENEWAL_MS_MAX);
    pass(w, 3000);
    world_follow(w, 2);
    assert_false(client_next(&c, &m) && m.kind == VXC_KIND_EVENT_RENEWAL);
    client_close(&c);
}

static void a_renewal_does_not_wait_for_overdue_expiries(void **state)
{
    struct world *w = *state;
    static struct client c;

    (void)open_session(w, &c, RENEWALS);
    w->replica.round = w->replica.withheld_round = 1;
    send_ping(&c);
    pass(w, VXC_RENEWAL_MS_MAX);
    (void)expect_renewals(&c);
    client_close(&c);
}

/* ---- contact ---- */

static void a_paused_connection_keeps_its_session_alive_for_a_limited_time(void **state)
{
    struct world *w = *state;
    static struct client c;

    (void)open_session(w, &c, RENEWALS);
    w->replica.growth_waits = true;
    send_put(&c);
    pass(w, VXC_RENEWAL_MS_MAX + (uint64_t)VXC_PAUSE_LEASES_MAX * TIMEOUT_MS);
    const struct vxc_msg_event_renewal renewal = expect_renewals(&c);
    assert_true(renewal.paused);
    assert_int_equal(renewal.contact_ms, w->now_ms);
    expect_expiry_after(w, TIMEOUT_MS);
    client_close(&c);
}

static void a_paused_client_expires_if_its_machine_is_unreachable(void **state)
{
    struct world *w = *state;
    static struct client c;

    (void)open_session(w, &c, RENEWALS);
    w->replica.growth_waits = true;
    send_put(&c);
    slow.conn = c.conn;
    expect_expiry_after(w, VXC_RENEWAL_MS_MAX + TIMEOUT_MS);
    client_close(&c);
}

static void bytes_of_an_incomplete_frame_keep_the_session_alive(void **state)
{
    struct world *w = *state;
    const struct vxc_message put = put_of(VALUE_SIZE);
    static struct client c;

    (void)open_session(w, &c, RENEWALS);
    const uint64_t before = vxc_conn_received_bytes(c.conn);
    assert_int_equal(vxc_message_frame(&put, VXC_FRAME_REQUEST, 9, &c.out), 0);
    for (size_t i = 0; i < 50; i++) {
        vxc_conn_feed(c.conn, vxc_slice(c.out.data + i, 1));
        pass(w, VXC_RENEWAL_MS_MAX);
        const struct vxc_msg_event_renewal renewal = expect_renewals(&c);
        assert_int_equal(renewal.received_bytes, before + i + 1);
        assert_int_equal(renewal.contact_ms, w->now_ms);
    }
    expect_expiry_after(w, TIMEOUT_MS);
    client_expect_nothing(&c); /* so a client whose upload is stuck reconnects */
    client_close(&c);
}

static void a_client_without_renewals_keeps_its_session_while_it_reads_events(void **state)
{
    static struct client c;

    (void)open_session(*state, &c, 0);
    fall_behind(&c, 60000);
    send_ping(&c);
    pass(*state, 3ull * TIMEOUT_MS);
    client_expect_nothing(&c);
    slow.bytes_per_step = 0;
    expect_expiry_after(*state, TIMEOUT_MS);
    client_close(&c);
}

/* ---- calls behind events ---- */

static void send_get(struct client *c)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_GET);

    m.map_get.map = m.map_get.key = vxc_slice_of_string("other");
    (void)client_send(c, &m);
}

static void a_client_whose_reply_waits_behind_a_short_event_backlog_stays_connected(void **state)
{
    static struct client c;

    (void)open_session(*state, &c, RENEWALS);
    fall_behind(&c, VXC_BACKLOG_DRAIN_MS_MAX - 500);
    send_get(&c);
    pass(*state, 5000);
    assert_non_null(c.conn);
    client_close(&c);
}

static void
a_client_whose_reply_waits_behind_a_long_event_backlog_is_closed_and_resynced(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);
    uint8_t secret[16];
    static struct client c;

    m.session_resume.session = open_session(w, &c, RENEWALS);
    fall_behind(&c, VXC_BACKLOG_DRAIN_MS_MAX + 500);
    m.session_resume.last_event_index = vxc_fsm_applied_index(w->state.fsm) - 1;
    send_get(&c);
    pass(w, VXC_BACKLOG_CALL_WAIT_MS);
    assert_non_null(c.conn);
    pass(w, VXC_RENEWAL_MS_MAX);
    assert_null(c.conn);
    client_close(&c);

    greet(w, &c, RENEWALS);
    w->clock.random(NULL, secret, sizeof secret); /* always the same bytes */
    m.session_resume.secret = vxc_slice(secret, sizeof secret);
    const uint32_t id = client_send(&c, &m);
    client_expect(&c, 0, VXC_KIND_EVENT_RESYNC, &m);
    client_expect(&c, id, VXC_KIND_SESSION_REPLY, &m);
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_idle_connection_gets_no_renewal),
        TEST(a_renewal_overtakes_events),
        TEST(a_renewal_overtakes_a_write_that_waits_for_the_disk),
        TEST(a_renewal_confirms_only_client_activity_from_before_its_quorum_round_began),
        TEST(a_renewal_does_not_wait_for_overdue_expiries),
        TEST(a_paused_connection_keeps_its_session_alive_for_a_limited_time),
        TEST(a_paused_client_expires_if_its_machine_is_unreachable),
        TEST(bytes_of_an_incomplete_frame_keep_the_session_alive),
        TEST(a_client_without_renewals_keeps_its_session_while_it_reads_events),
        TEST(a_client_whose_reply_waits_behind_a_short_event_backlog_stays_connected),
        TEST(a_client_whose_reply_waits_behind_a_long_event_backlog_is_closed_and_resynced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
