/* The primary's side of the lease protocol (docs/reference/leases.md). */
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TIMEOUT_MS = 10000, GRACE_MS = 500, WITHDRAW_MS = 200, MARK_MS = 300 };
enum { PARKING = 8, RENEWALS = 64, SHARED_LOCKS = 1024, CLOSING = 2048 }; /* features */

static void pass(struct world *w, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += 100) {
        w->now_ms += 100;
        (void)vxc_gateway_turn(w->gateway);
        world_settle(w);
    }
}

static void greet(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){.version_min = 1, .version_max = 1, .features = features};
    client_open(w, c);
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
}

static uint64_t open_session(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_OPEN);
    uint32_t id;

    greet(w, c, features);
    m.session_open.timeout_ms = TIMEOUT_MS;
    m.session_open.close_grace_ms = GRACE_MS;
    if ((features & SHARED_LOCKS) != 0) {
        m.session_open.withdraw_ms = WITHDRAW_MS;
        m.session_open.mark_ms = MARK_MS;
        m.session_open.locks_outlast_grace = true;
    }
    id = client_send(c, &m);
    world_commit(w);
    client_expect(c, id, VXC_KIND_SESSION_REPLY, &m);
    return m.session_reply.session;
}

static uint32_t send_resume(struct client *c, uint64_t session)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);
    uint8_t secret[16];

    c->world->clock.random(NULL, secret, sizeof secret); /* always the same bytes */
    m.session_resume.session = session;
    m.session_resume.secret = vxc_slice(secret, sizeof secret);
    return client_send(c, &m);
}

static void reconnect(struct world *w, struct client *c, uint64_t session)
{
    struct vxc_message m;
    uint32_t id;

    client_close(c);
    greet(w, c, 0);
    id = send_resume(c, session);
    do { /* a resync may precede the response */
        assert_true(client_next(c, &m));
    } while (c->frame.request_id != id);
    assert_int_equal(m.kind, VXC_KIND_SESSION_REPLY);
}

static uint32_t send_empty(struct client *c, uint16_t kind)
{
    const struct vxc_message m = message_of(kind);

    return client_send(c, &m);
}

static uint32_t send_increment(struct client *c, uint64_t sequence)
{
    struct vxc_message m = message_of(VXC_KIND_COUNTER_ADD);

    m.counter_add.counter = vxc_slice_of_string("n");
    m.counter_add.delta = 1;
    return client_send_sequenced(c, sequence, &m);
}

/* The log has no space for the entry with the last proposal. */
static void drop_last_proposal(struct world *w)
{
    struct puppet_proposal *p = &w->replica.proposals[--w->replica.proposal_count];

    vxc_buffer_free(&p->command);
    if (p->proposal != NULL) {
        vxc_gateway_on_result(w->gateway, p->proposal, &(struct vxc_result){.code = VXC_ENOSPC});
    }
    world_settle(w);
}

static bool is_alive(struct world *w, uint64_t session)
{
    struct vxc_session_view view;

    world_commit(w);
    return vxc_fsm_session(w->state.fsm, session, &view) == 0;
}

/* ---- renewal ---- */

static void a_ping_waits_for_a_quorum_round_only_if_the_connection_has_a_session(void **state)
{
    struct world *w = *state;
    struct client holder, other;
    struct vxc_message m;
    uint32_t id;

    (void)open_session(w, &holder, 0);
    greet(w, &other, 0);
    w->replica.round = 1;
    client_expect(&other, send_empty(&other, VXC_KIND_PING), VXC_KIND_PONG, &m);
    id = send_empty(&holder, VXC_KIND_PING);
    client_expect_nothing(&holder);
    world_confirm(w, 1);
    client_expect(&holder, id, VXC_KIND_PONG, &m);
    client_close(&holder);
    client_close(&other);
}

/* Returns the spacing that the gateway allows for the round of a ping. */
static uint32_t ping_after(struct client *c, uint64_t idle_ms)
{
    struct world *w = c->world;
    struct vxc_message m;

    w->now_ms += idle_ms;
    w->replica.round++;
    const uint32_t id = send_empty(c, VXC_KIND_PING);
    client_expect_nothing(c);
    world_confirm(w, w->replica.round);
    client_expect(c, id, VXC_KIND_PONG, &m);
    return w->replica.spacing_ms;
}

static void the_quorum_round_of_a_ping_may_be_deferred_until_another_request_arrives(void **state)
{
    struct world *w = *state;
    struct client c;

    (void)open_session(w, &c, 0);
    assert_int_equal(ping_after(&c, 100), VXC_PING_ROUND_SPACING_MS);
    assert_int_equal(ping_after(&c, VXC_PING_ROUND_SPACING_MS), 0);

    w->now_ms += 100;
    w->replica.round++;
    (void)send_empty(&c, VXC_KIND_PING);
    client_expect_nothing(&c);
    assert_int_equal(w->replica.spacing_ms, VXC_PING_ROUND_SPACING_MS);
    (void)send_increment(&c, 1);
    client_expect_nothing(&c);
    assert_int_equal(w->replica.spacing_ms, 0);
    world_confirm(w, w->replica.round);
    world_commit(w);
    client_close(&c);
}

static void a_deposed_primary_only_redirects(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;

    (void)open_session(w, &c, 0);
    w->replica.round = 1;
    w->replica.propose_code = VXC_ENOSPC;
    const uint32_t write = send_increment(&c, 1);
    const uint32_t members = send_empty(&c, VXC_KIND_MEMBER_LIST);
    const uint32_t ping = send_empty(&c, VXC_KIND_PING);
    client_expect_nothing(&c);
    world_follow(w, 2);
    client_expect_error(&c, write, VXC_ENOTPRIMARY, "");
    client_expect_error(&c, members, VXC_ENOTPRIMARY, "");
    client_expect(&c, ping, VXC_KIND_LEADER_REDIRECT, &m);
    assert_null(c.conn);
    client_close(&c);
}

static void a_ping_is_not_answered_while_the_session_expiry_is_in_flight(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    const uint64_t session = open_session(w, &c, 0);

    pass(w, TIMEOUT_MS + 100);
    const uint32_t id = send_empty(&c, VXC_KIND_PING);
    client_expect_nothing(&c);
    assert_false(is_alive(w, session));
    (void)send_empty(&c, VXC_KIND_PING);
    client_expect(&c, 0, VXC_KIND_EVENT_SESSION, &m);
    client_expect(&c, id, VXC_KIND_PONG, &m);
    client_close(&c);
}

static void an_expiry_without_disk_space_is_proposed_again(void **state)
{
    struct world *w = *state;
    struct client c;
    const uint64_t session = open_session(w, &c, 0);

    client_close(&c);
    pass(w, GRACE_MS + 100);
    assert_int_equal(w->replica.proposal_count, 1);
    drop_last_proposal(w);
    pass(w, 1100);
    assert_false(is_alive(w, session));
}

/* ---- the grace period ---- */

static void a_stalled_write_extends_the_grace_period_only_for_clients_without_parking(void **state)
{
    struct world *w = *state;
    struct client released, current;
    const uint64_t extended = open_session(w, &released, 0);
    const uint64_t killed = open_session(w, &current, PARKING);

    (void)send_increment(&released, 1);
    (void)send_increment(&current, 1);
    pass(w, 2500);
    client_close(&released);
    client_close(&current);
    pass(w, GRACE_MS + 100);
    assert_false(is_alive(w, killed));
    pass(w, 3000 - GRACE_MS - 100);
    assert_true(is_alive(w, extended));
    pass(w, 100);
    assert_false(is_alive(w, extended));
}

static void a_delayed_resume_does_not_displace_a_newer_connection(void **state)
{
    struct world *w = *state;
    struct client c, abandoned;
    const uint64_t session = open_session(w, &c, PARKING);

    greet(w, &abandoned, PARKING);
    reconnect(w, &c, session);
    client_expect_error(&abandoned, send_resume(&abandoned, session), VXC_EBUSY, "reconnect");
    client_expect_error(&abandoned, send_increment(&abandoned, 1), VXC_ESESSION, "");
    assert_non_null(c.conn);
    client_close(&abandoned);
    client_close(&c);
}

static void a_resume_from_an_earlier_term_is_refused(void **state)
{
    struct world *w = *state;
    struct client c, abandoned;
    const uint64_t session = open_session(w, &c, PARKING);

    greet(w, &abandoned, PARKING);
    world_follow(w, 2);
    world_lead(w);
    client_expect_error(&abandoned, send_resume(&abandoned, session), VXC_EBUSY, "reconnect");
    client_close(&abandoned);
    client_close(&c);
}

/* ---- locks that outlast the grace period ---- */

/* Opens a session with a registration and a lock. */
static uint64_t open_holder(struct world *w, struct client *c)
{
    const uint64_t session = open_session(w, c, PARKING | SHARED_LOCKS);
    struct vxc_message add = message_of(VXC_KIND_REGISTRATION_ADD);
    struct vxc_message acquire = message_of(VXC_KIND_LOCK_ACQUIRE);

    add.registration_add.address = add.registration_add.node_id = vxc_slice_of_string("a");
    acquire.lock_acquire.lock = vxc_slice_of_string("l");
    (void)client_send(c, &add);
    const uint32_t id = client_send_sequenced(c, 1, &acquire);

    world_commit(w);
    assert_true(client_next(c, &add));
    client_expect(c, id, VXC_KIND_LOCK_REPLY, &acquire);
    return session;
}

static uint64_t registrations_of(struct world *w, uint64_t session)
{
    struct vxc_session_view view;

    world_commit(w);
    assert_int_equal(vxc_fsm_session(w->state.fsm, session, &view), 0);
    return view.registrations;
}

static uint64_t expiries(const struct world *w)
{
    struct vxc_gateway_stats stats;

    vxc_gateway_stats(w->gateway, &stats);
    return stats.sessions_silent_total;
}

static void
a_disconnected_lock_holder_loses_its_registrations_early_but_keeps_its_lease(void **state)
{
    struct world *w = *state;
    struct client c;
    const uint64_t session = open_holder(w, &c);

    client_close(&c);
    pass(w, WITHDRAW_MS);
    assert_int_equal(registrations_of(w, session), 1);
    pass(w, 100);
    assert_int_equal(registrations_of(w, session), 0);
    pass(w, GRACE_MS - WITHDRAW_MS);
    assert_true(is_alive(w, session));
    pass(w, TIMEOUT_MS - GRACE_MS - 100);
    assert_int_equal(w->replica.proposal_count, 0);
    assert_int_equal(expiries(w), 0);
    pass(w, 100);
    assert_false(is_alive(w, session));
}

static void a_disconnected_session_expires_early_if_its_last_lock_is_being_released(void **state)
{
    struct world *w = *state;
    struct vxc_message release = message_of(VXC_KIND_LOCK_RELEASE);
    struct client c;
    const uint64_t session = open_holder(w, &c);

    release.lock_release.lock = vxc_slice_of_string("l");
    (void)client_send(&c, &release);
    client_close(&c);
    pass(w, WITHDRAW_MS + 100);
    drop_last_proposal(w);
    pass(w, 1100);
    assert_false(is_alive(w, session));
    assert_int_equal(expiries(w), 1);
}

static void a_resume_waits_for_an_in_flight_withdrawal_of_registrations(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    const uint64_t session = open_holder(w, &c);

    client_close(&c);
    pass(w, WITHDRAW_MS + 100);
    greet(w, &c, PARKING);
    const uint32_t id = send_resume(&c, session);

    pass(w, GRACE_MS);
    client_expect_nothing(&c);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_SESSION_REPLY, &m);
    assert_int_not_equal(m.session_reply.withdrawn_index, 0);
    pass(w, GRACE_MS);
    assert_int_equal(w->replica.proposal_count, 0);
    client_close(&c);
}

static void join_node(struct world *w, struct client *c, const char *info)
{
    struct vxc_message join = message_of(VXC_KIND_NODE_JOIN);

    join.node_join.node_id = vxc_slice_of_string("a");
    join.node_join.info = vxc_slice_of_string(info);
    const uint32_t id = client_send(c, &join);

    world_commit(w);
    client_expect(c, id, VXC_KIND_MEMBERS_REPLY, &join);
}

/* Opens a holder whose node has the info "i". */
static uint64_t open_node(struct world *w, struct client *c)
{
    const uint64_t session = open_holder(w, c);

    join_node(w, c, "i");
    return session;
}

static void expect_info_after(struct world *w, uint64_t ms, const char *expected)
{
    const struct vxc_command get = {.op = VXC_OP_NODE_GET, .key = vxc_slice_of_string("a")};
    struct vxc_result node = {0};

    for (uint64_t i = 0; i < ms; i += 100) {
        pass(w, 100);
        world_commit(w);
    }
    vxc_fsm_query(w->state.fsm, &get, &node);
    assert_int_equal(node.code, 0);
    assert_true(vxc_slice_equal(node.value, vxc_slice_of_string(expected)));
}

static void
node_info_gets_one_suffix_after_a_disconnect_and_another_after_the_grace_period(void **state)
{
    struct world *w = *state;
    struct client c;

    (void)open_node(w, &c);
    expect_info_after(w, 2 * GRACE_MS, "i");
    client_close(&c);
    expect_info_after(w, MARK_MS, "i");
    expect_info_after(w, GRACE_MS - MARK_MS, "i ");
    expect_info_after(w, 200, "i \t");
    expect_info_after(w, TIMEOUT_MS / 2, "i \t");
    assert_int_equal(expiries(w), 0);
}

/* The client would otherwise consider itself present while the others take over its work. */
static void
a_resume_waits_while_its_node_is_flagged_disconnected_and_stops_further_flags(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    const uint64_t session = open_node(w, &c);

    client_close(&c);
    expect_info_after(w, MARK_MS, "i");
    pass(w, 100);
    struct vxc_command mark;

    assert_int_equal(vxc_command_decode(vxc_buffer_slice(&w->replica.proposals[0].command), &mark),
                     0);
    assert_int_equal(mark.flags,
                     VXC_COMMAND_CLOSE_MARKER); /* so that it fits in a full namespace */
    greet(w, &c, PARKING);
    const uint32_t id = send_resume(&c, session);

    pass(w, GRACE_MS);
    client_expect_nothing(&c);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_SESSION_REPLY, &m);
    expect_info_after(w, 2 * GRACE_MS, "i ");
    client_close(&c);
}

/* Unlike open_session(), it asks for no withdrawal, which would precede the mark in the log. */
static void open_with_marks_only(struct world *w, struct client *c)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_OPEN);

    m.session_open = (struct vxc_msg_session_open){.timeout_ms = TIMEOUT_MS, .mark_ms = MARK_MS};
    const uint32_t id = client_send(c, &m);

    world_commit(w);
    client_expect(c, id, VXC_KIND_SESSION_REPLY, &m);
}

static void flagging_a_node_as_disconnected_preserves_an_in_flight_node_info_update(void **state)
{
    struct world *w = *state;
    struct vxc_message set = message_of(VXC_KIND_NODE_SET_INFO);
    struct client c;

    greet(w, &c, PARKING | SHARED_LOCKS);
    open_with_marks_only(w, &c);
    join_node(w, &c, "i");
    set.node_set_info.info = vxc_slice_of_string("new");
    (void)client_send(&c, &set);
    client_close(&c);
    pass(w, MARK_MS + 100);
    world_commit(w);
    expect_info_after(w, 100, "new ");
}

static void use_namespace(struct world *w, struct client *c, const char *name)
{
    struct vxc_message m = message_of(VXC_KIND_USE_NAMESPACE);

    m.use_namespace.namespace_name = vxc_slice_of_string(name);
    const uint32_t id = client_send(c, &m);

    world_commit(w);
    client_expect(c, id, VXC_KIND_DONE_REPLY, &m);
}

static void a_node_is_flagged_as_disconnected_in_its_own_namespace_not_the_sessions(void **state)
{
    struct world *w = *state;
    struct client namesake, c;

    greet(w, &namesake, PARKING);
    use_namespace(w, &namesake, "shop");
    (void)client_open_session(&namesake);
    join_node(w, &namesake, "other");
    greet(w, &c, PARKING | SHARED_LOCKS);
    use_namespace(w, &c, "shop");
    open_with_marks_only(w, &c);
    use_namespace(w, &c, "");
    join_node(w, &c, "i");
    client_close(&c);
    expect_info_after(w, MARK_MS + 100, "i ");
    client_close(&namesake);
}

static void
failing_to_flag_a_disconnected_node_on_a_full_disk_does_not_delay_its_expiry(void **state)
{
    struct world *w = *state;
    struct client c;
    const uint64_t session = open_node(w, &c);

    client_close(&c);
    expect_info_after(w, GRACE_MS + 100, "i ");
    for (uint64_t ms = GRACE_MS + 100; ms < TIMEOUT_MS; ms += 100) {
        pass(w, 100);
        if (w->replica.proposal_count != 0) {
            drop_last_proposal(w);
        }
    }
    expect_info_after(w, 0, "i ");
    pass(w, 1100);
    assert_false(is_alive(w, session));
}

/* ---- deliberate closes ---- */

static void a_stopping_node_starts_no_grace_period(void **state)
{
    struct world *w = *state;
    static struct client c, resuming, released; /* the teardown after a failure uses them */
    struct vxc_message m;
    const uint64_t session = open_session(w, &c, CLOSING);

    (void)open_session(w, &released, 0);
    (void)fixture_run(&w->state,
                      &(struct vxc_command){.op = VXC_OP_BOOTSTRAP,
                                            .value = vxc_slice_of_string("0123456789abcdef")});
    greet(w, &resuming, RENEWALS | CLOSING);
    vxc_gateway_announce_stop(w->gateway);
    world_settle(w);
    client_expect(&c, 0, VXC_KIND_EVENT_CLOSING, &m);
    client_expect(&resuming, 0, VXC_KIND_EVENT_CLOSING, &m);
    client_expect_nothing(&released);
    client_close(&c);
    pass(w, GRACE_MS + 100);
    assert_true(is_alive(w, session));
    (void)send_resume(&resuming, session);
    client_close(&resuming);
    pass(w, GRACE_MS + 100);
    assert_true(is_alive(w, session));
    client_close(&released);
}

static void a_step_down_is_announced_before_its_redirects(void **state)
{
    struct world *w = *state;
    struct client busy, idle;
    struct vxc_message m;

    (void)open_session(w, &busy, CLOSING);
    (void)open_session(w, &idle, CLOSING);
    w->replica.round = 1;
    (void)send_empty(&busy, VXC_KIND_PING);
    world_follow(w, 2);
    client_expect(&busy, 0, VXC_KIND_EVENT_CLOSING, &m);
    client_expect(&idle, 0, VXC_KIND_EVENT_CLOSING, &m);
    client_close(&busy);
    client_close(&idle);
}

/* ---- retries ---- */

static void a_retry_on_a_full_disk_gets_busy_if_the_earlier_attempt_may_take_effect(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    const uint64_t session = open_session(w, &c, 0);
    uint32_t id;

    (void)send_increment(&c, 1);
    reconnect(w, &c, session);
    id = send_increment(&c, 1);
    drop_last_proposal(w);
    client_expect_error(&c, id, VXC_EBUSY, "earlier attempt");
    w->replica.propose_code = VXC_ENOSPC;
    client_expect_error(&c, send_increment(&c, 1), VXC_EBUSY, "earlier attempt");
    world_commit(w);
    client_expect_error(&c, send_increment(&c, 1), VXC_EBUSY, "earlier attempt");
    client_expect_error(&c, send_increment(&c, 2), VXC_ENOSPC, "");
    w->replica.propose_code = 0;
    id = send_increment(&c, 1);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_NUMBER_REPLY, &m);
    assert_int_equal(m.number_reply.number, 1);
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

static void
a_write_that_waits_for_the_disk_neither_expires_its_session_nor_delays_deletes(void **state)
{
    struct world *w = *state;
    struct vxc_message put = message_of(VXC_KIND_MAP_PUT);
    struct vxc_message clear = message_of(VXC_KIND_MAP_CLEAR);
    struct vxc_message legacy_remove = message_of(VXC_KIND_LEGACY_MAP_REMOVE);
    struct client writer, deleter;

    (void)open_session(w, &writer, PARKING);
    greet(w, &deleter, 0);
    put.map_put.map = put.map_put.key = clear.map_clear.map = vxc_slice_of_string("m");
    w->replica.growth_waits = true;
    (void)client_send(&writer, &put);
    pass(w, 2 * TIMEOUT_MS);
    assert_int_equal(w->replica.proposal_count, 0); /* neither the write nor an expiry */
    (void)client_send(&deleter, &clear);
    assert_int_equal(w->replica.proposal_count, 1);
    legacy_remove.legacy_map_remove.map_name = put.map_put.map;
    (void)client_send(&deleter, &legacy_remove);
    assert_int_equal(w->replica.proposal_count, 2);
    w->replica.growth_waits = false;
    pass(w, 100);
    world_commit(w);
    assert_true(client_next(&writer, &put));
    assert_int_not_equal(put.kind, VXC_KIND_ERROR_REPLY);
    client_close(&writer);
    client_close(&deleter);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(
            a_write_that_waits_for_the_disk_neither_expires_its_session_nor_delays_deletes,
            world_setup, world_teardown),
        TEST(a_ping_waits_for_a_quorum_round_only_if_the_connection_has_a_session),
        TEST(the_quorum_round_of_a_ping_may_be_deferred_until_another_request_arrives),
        TEST(a_deposed_primary_only_redirects),
        TEST(a_ping_is_not_answered_while_the_session_expiry_is_in_flight),
        TEST(an_expiry_without_disk_space_is_proposed_again),
        TEST(a_stalled_write_extends_the_grace_period_only_for_clients_without_parking),
        TEST(a_delayed_resume_does_not_displace_a_newer_connection),
        TEST(a_resume_from_an_earlier_term_is_refused),
        TEST(a_disconnected_lock_holder_loses_its_registrations_early_but_keeps_its_lease),
        TEST(a_disconnected_session_expires_early_if_its_last_lock_is_being_released),
        TEST(a_resume_waits_for_an_in_flight_withdrawal_of_registrations),
        TEST(node_info_gets_one_suffix_after_a_disconnect_and_another_after_the_grace_period),
        TEST(a_resume_waits_while_its_node_is_flagged_disconnected_and_stops_further_flags),
        TEST(flagging_a_node_as_disconnected_preserves_an_in_flight_node_info_update),
        TEST(a_node_is_flagged_as_disconnected_in_its_own_namespace_not_the_sessions),
        TEST(failing_to_flag_a_disconnected_node_on_a_full_disk_does_not_delay_its_expiry),
        TEST(a_stopping_node_starts_no_grace_period),
        TEST(a_step_down_is_announced_before_its_redirects),
        TEST(a_retry_on_a_full_disk_gets_busy_if_the_earlier_attempt_may_take_effect),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
