/* Sessions and their connections across resumes and changes of the primary. */
#include "unit/gateway/request_fixture.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_step_down_closes_the_connection_but_keeps_the_session(void **state)
{
    struct world *w = *state;
    struct client c;
    struct client again;
    struct vxc_msg_session_reply session;
    struct vxc_gateway_stats stats;
    struct vxc_message m = put_of("k", "v");
    uint8_t secret[16];
    uint32_t id;

    client_open(w, &c);
    session = client_open_session(&c);
    memcpy(secret, session.secret.data, sizeof secret);
    session.secret = vxc_slice(secret, sizeof secret);
    (void)client_send_sequenced(&c, 1, &m);
    world_follow(w, 2);
    assert_null(c.conn);
    assert_int_equal(c.close_code, VXC_ENOTPRIMARY);
    client_expect_nothing(&c); /* the next primary knows what became of it */
    w->now_ms += 100000;
    (void)vxc_gateway_turn(w->gateway); /* who is no primary lets no session expire */
    assert_int_equal(w->replica.proposal_count, 0);

    world_lead(w);
    client_open(w, &again);
    id = resume(&again, &session, 0);
    world_commit(w);
    client_expect(&again, id, VXC_KIND_SESSION_REPLY, &m);
    assert_true(m.session_reply.resumed);
    vxc_gateway_stats(w->gateway, &stats);
    assert_int_equal(stats.sessions_connected, 1);
    client_close(&c);
    client_close(&again);
}

static void pending_requests_are_answered_before_a_step_down_disconnects(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t ids[2];

    client_open(w, &c);
    (void)client_open_session(&c);
    w->replica.round = 1;
    ids[0] = put(&c, "k", "v"); /* without a sequence: nobody will ever know */
    ids[1] = get(&c, "k");
    world_follow(w, 2);
    client_expect_error(&c, ids[0], VXC_EUNKNOWN, "unknown");
    client_expect_error(&c, ids[1], VXC_ENOTPRIMARY, "node 2");
    assert_null(c.conn);
    client_close(&c);
}

/* A full disk: the open entry is given up, while one before it is on its way. */
static void replies_stay_in_order_when_a_later_write_fails_first(void **state)
{
    struct world *w = *state;
    struct vxc_result full = {.code = VXC_ENOSPC, .text = "no space"};
    struct client c[2];
    struct vxc_message m;
    uint32_t ids[2];

    for (unsigned i = 0; i < 2; i++) {
        struct puppet_proposal *second = &w->replica.proposals[1];

        client_open(w, &c[i]);
        ids[0] = put(&c[i], "k", "v");
        ids[1] = put(&c[i], "k", "w");
        world_settle(w);
        assert_int_equal(w->replica.proposal_count, 2);
        if (i == 1) {
            client_close(&c[i]); /* nobody waits for either */
        }
        vxc_gateway_on_result(w->gateway, second->proposal, &full);
        vxc_buffer_free(&second->command);
        w->replica.proposal_count = 1;
        world_commit(w);
        if (i == 0) {
            client_expect(&c[i], ids[0], VXC_KIND_VALUE_REPLY, &m);
            client_expect_error(&c[i], ids[1], VXC_ENOSPC, "space");
            client_close(&c[i]);
        }
    }
}

static void pass_seconds(struct world *w, int seconds)
{
    for (int i = 0; i < seconds; i++) { /* small steps: a gap would be added to the lease */
        w->now_ms += 1000;
        (void)vxc_gateway_turn(w->gateway);
    }
}

static void a_new_primary_gives_every_session_its_whole_timeout(void **state)
{
    struct world *w = *state;
    struct client c;

    client_open(w, &c);
    (void)client_open_session(&c);
    client_close(&c);
    w->now_ms += 19000;
    world_follow(w, 2);
    world_lead(w);
    pass_seconds(w, 19);
    assert_int_equal(w->replica.proposal_count, 0);
    pass_seconds(w, 2);
    assert_int_equal(w->replica.proposal_count, 1); /* its expiry */
}

/* The session's client comes on a new connection while the log has no room. */
static void a_session_can_be_resumed_while_the_log_is_full(void **state)
{
    struct world *w = *state;
    struct client c;
    struct vxc_msg_session_reply session;
    struct vxc_message m;
    uint8_t secret[16];

    client_open(w, &c);
    session = client_open_session(&c); /* of 20 s */
    memcpy(secret, session.secret.data, sizeof secret);
    session.secret = vxc_slice(secret, sizeof secret);
    client_close(&c);
    w->replica.propose_code = VXC_ENOSPC;
    for (int i = 0; i < 3; i++) {
        pass_seconds(w, 15);
        client_open(w, &c);
        client_expect(&c, resume(&c, &session, 0), VXC_KIND_SESSION_REPLY, &m);
        assert_true(m.session_reply.resumed);
        assert_int_equal(m.session_reply.session, session.session);
        client_close(&c);
    }
    pass_seconds(w, 15);
    secret[3] ^= 1; /* that is somebody else */
    client_open(w, &c);
    client_expect_error(&c, resume(&c, &session, 0), VXC_ENOSPC, "space");
    client_close(&c);
    w->replica.propose_code = 0;
    pass_seconds(w, 6);
    assert_int_equal(w->replica.proposal_count, 1); /* its expiry */
    client_open(w, &c);
    secret[3] ^= 1;
    const uint32_t id = resume(&c, &session, 0); /* too late, and it has to wait for that */
    world_commit(w);
    client_expect_error(&c, id, VXC_ESESSION, "expired");
    client_close(&c);
}

static void a_resume_waits_for_its_quorum_round(void **state)
{
    struct world *w = *state;
    struct client c;
    struct vxc_msg_session_reply session;
    struct vxc_message m;
    uint8_t secret[16];
    uint32_t ids[2];

    client_open(w, &c);
    session = client_open_session(&c);
    memcpy(secret, session.secret.data, sizeof secret);
    session.secret = vxc_slice(secret, sizeof secret);
    client_close(&c);
    client_open(w, &c);
    w->replica.round = 1;
    ids[0] = resume(&c, &session, 0);
    ids[1] = get(&c, "k"); /* waits for its turn behind it */
    client_expect_nothing(&c);
    world_confirm(w, 1);
    client_expect(&c, ids[0], VXC_KIND_SESSION_REPLY, &m);
    assert_true(m.session_reply.resumed);
    client_send(&c, &(struct vxc_message){.kind = VXC_KIND_PING}); /* feeds what waited */
    expect_read(&c, ids[1], NULL);
    client_close(&c);

    w->replica.round = 2;
    client_open(w, &c);
    ids[0] = resume(&c, &session, 0);
    client_expect_nothing(&c);
    world_follow(w, 2);
    client_expect_error(&c, ids[0], VXC_ENOTPRIMARY, "node 2");
    client_close(&c);
}

static void events_are_resumed_without_gap_or_repetition(void **state)
{
    struct world *w = *state;
    struct client watcher;
    struct client writer;
    struct client again;
    struct vxc_msg_session_reply session;
    struct vxc_message m = message_of(VXC_KIND_WATCH_ADD);
    uint8_t secret[16];
    uint64_t seen;
    uint32_t id;

    client_open(w, &watcher);
    client_open(w, &writer);
    session = client_open_session(&watcher);
    memcpy(secret, session.secret.data, sizeof secret);
    session.secret = vxc_slice(secret, sizeof secret);
    m.watch_add.kind = VXC_WATCH_MAP;
    m.watch_add.name = text("m");
    id = client_send(&watcher, &m);
    world_commit(w);
    client_expect(&watcher, id, VXC_KIND_NUMBER_REPLY, &m);
    store(w, &writer, "a", "1");
    client_expect(&watcher, 0, VXC_KIND_EVENT_DATA, &m);
    seen = m.event_data.index;
    world_follow(w, 2);
    /* the other primary's entries, applied here as a backup */
    (void)fixture_run(&w->state, &(struct vxc_command){.op = VXC_OP_MAP_PUT,
                                                       .name = text("m"),
                                                       .key = text("b"),
                                                       .value = text("2")});
    world_lead(w);
    client_open(w, &again);
    id = resume(&again, &session, seen);
    world_commit(w);
    client_expect(&again, 0, VXC_KIND_EVENT_DATA, &m);
    assert_slice_is(m.event_data.key.bytes, "b");
    client_expect(&again, id, VXC_KIND_SESSION_REPLY, &m);
    assert_false(m.session_reply.resync);
    store(w, &writer, "c", "3");
    client_expect(&again, 0, VXC_KIND_EVENT_DATA, &m);
    client_expect_nothing(&again);
    client_close(&watcher);
    client_close(&writer);
    client_close(&again);
}

static void a_legacy_node_rejoins_at_the_new_primary(void **state)
{
    struct world *w = *state;
    struct client holder;
    struct client waiter;
    struct client again;
    struct vxc_message m;
    uint32_t id;

    client_open(w, &holder);
    client_open(w, &waiter);
    for (int i = 0; i < 2; i++) {
        struct client *c = i == 0 ? &holder : &waiter;

        m = message_of(VXC_KIND_JOIN);
        m.join.node_id = text(i == 0 ? "holder" : "waiter");
        id = client_send(c, &m);
        world_commit(w);
        client_expect(c, id, VXC_KIND_JOIN_REPLY, &m);
        m = message_of(VXC_KIND_LEGACY_LOCK_ACQUIRE);
        m.legacy_lock_acquire.lock_name = text("l");
        id = client_send(c, &m);
        world_commit(w);
        client_expect(c, id, VXC_KIND_LEGACY_LOCK_ACQUIRE_REPLY, &m);
        assert_int_equal(m.legacy_lock_acquire_reply.acquired, i == 0);
    }
    world_follow(w, 2);
    assert_null(waiter.conn);
    world_lead(w);

    client_open(w, &again);
    m = message_of(VXC_KIND_JOIN);
    m.join.node_id = text("holder");
    id = client_send(&again, &m);
    world_commit(w);
    client_expect(&again, id, VXC_KIND_JOIN_REPLY, &m);
    m = message_of(VXC_KIND_LOCK_SYNC);
    m.lock_sync.held_locks = (struct vxc_list){1, vxc_slice("\1\0\0\0l", 5)};
    client_expect(&again, client_send(&again, &m), VXC_KIND_LOCK_SYNC_REPLY, &m);
    assert_int_equal(m.lock_sync_reply.synchronized_locks.count, 1);
    client_close(&holder);
    client_close(&waiter);
    client_close(&again);

    client_open(w, &again); /* it waits on, and asks again on its new connection */
    m = message_of(VXC_KIND_JOIN);
    m.join.node_id = text("waiter");
    id = client_send(&again, &m);
    world_commit(w);
    client_expect(&again, id, VXC_KIND_JOIN_REPLY, &m);
    m = message_of(VXC_KIND_LEGACY_LOCK_ACQUIRE);
    m.legacy_lock_acquire.lock_name = text("l");
    id = client_send(&again, &m);
    world_commit(w);
    client_expect(&again, id, VXC_KIND_LEGACY_LOCK_ACQUIRE_REPLY, &m);
    assert_int_equal(m.legacy_lock_acquire_reply.queue_position.number, 1);
    client_open(w, &holder);
    m = message_of(VXC_KIND_LEAVE);
    m.leave.node_id = text("holder");
    (void)client_send(&holder, &m);
    world_commit(w);
    client_expect(&again, id, VXC_KIND_LEGACY_LOCK_ACQUIRE_REPLY, &m);
    assert_true(m.legacy_lock_acquire_reply.acquired);
    client_close(&holder);
    client_close(&again);
}

/* It waits with a copy of its payload: in the request if that is short, otherwise on the heap. */
static void a_join_queued_behind_a_write_keeps_its_node_id(void **state)
{
    static const char *const ids[] = {
        "0b7e5c3a-short",
        "0b7e5c3a-91d4-4f6e-a2c8-5d1e7f3b9a60-0b7e5c3a-91d4-4f6e-a2c8-5d1e7f3b9a60"};
    struct world *w = *state;

    for (size_t i = 0; i < 2; i++) {
        struct vxc_message m = message_of(VXC_KIND_CREATE_MAP);
        uint32_t create, join;
        struct client c;

        client_open(w, &c);
        m.create_map.name = text("m");
        create = client_send(&c, &m);
        m = message_of(VXC_KIND_JOIN);
        m.join.node_id = text(ids[i]);
        join = client_send(&c, &m);
        world_commit(w);
        world_commit(w);
        client_expect(&c, create, VXC_KIND_CREATE_MAP_REPLY, &m);
        client_expect(&c, join, VXC_KIND_JOIN_REPLY, &m);
        assert_int_not_equal(vxc_fsm_legacy_session(w->state.fsm, 0, text(ids[i])), 0);
        client_close(&c);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_step_down_closes_the_connection_but_keeps_the_session),
        TEST(pending_requests_are_answered_before_a_step_down_disconnects),
        TEST(replies_stay_in_order_when_a_later_write_fails_first),
        TEST(a_new_primary_gives_every_session_its_whole_timeout),
        TEST(a_session_can_be_resumed_while_the_log_is_full),
        TEST(a_resume_waits_for_its_quorum_round),
        TEST(events_are_resumed_without_gap_or_repetition),
        TEST(a_legacy_node_rejoins_at_the_new_primary),
        TEST(a_join_queued_behind_a_write_keeps_its_node_id),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
