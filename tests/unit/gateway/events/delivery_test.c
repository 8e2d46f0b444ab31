/* The order of events and replies on a connection, coalescing, and watchers that fall behind. */
#include "unit/gateway/user_fixture.h"

#include "base/limits.h"
#include "fsm/events/feed.h"
#include "wire/operations.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { LARGE = 4096, SMALL = 10 }; /* bytes with a registration */

/* A client whose socket is full: this program is linked with --wrap for these two functions. */
static const struct vxc_conn *choked;
static size_t choked_space; /* that it has once more */

__typeof__(vxc_conn_output_space) __real_vxc_conn_output_space, __wrap_vxc_conn_output_space;
__typeof__(vxc_conn_await_writable) __real_vxc_conn_await_writable, __wrap_vxc_conn_await_writable;

size_t __wrap_vxc_conn_output_space(const struct vxc_conn *conn)
{
    const size_t space = choked_space;

    if (conn != choked) {
        return __real_vxc_conn_output_space(conn);
    }
    choked_space = 0;
    return space;
}

void __wrap_vxc_conn_await_writable(struct vxc_conn *conn)
{
    if (conn != choked) {
        __real_vxc_conn_await_writable(conn);
    } else {
        vxc_conn_mark_dirty(conn);
    }
}

static void unchoke(struct client *c)
{
    choked = NULL;
    vxc_gateway_on_writable(c->world->gateway, c->conn);
    world_settle(c->world);
}

/* The choked client reads one frame. */
static void read_one(struct client *c)
{
    choked_space = 1;
    vxc_gateway_on_writable(c->world->gateway, c->conn);
    world_settle(c->world);
}

/* ---- requests ---- */

static void watch(struct world *w, struct client *c, uint8_t kind, const char *name)
{
    struct vxc_message m = message_of(VXC_KIND_WATCH_ADD);
    uint32_t id;

    m.watch_add.kind = kind;
    m.watch_add.name = text(name);
    id = client_send(c, &m);
    world_commit(w);
    client_expect(c, id, VXC_KIND_NUMBER_REPLY, &m);
}

/* The secret stays valid until the next one is opened. */
static struct vxc_msg_session_reply open_watcher(struct world *w, struct client *c)
{
    static uint8_t secret[16];
    struct vxc_msg_session_reply session;

    client_open(w, c);
    session = client_open_session(c);
    assert_int_equal(session.secret.size, sizeof secret);
    memcpy(secret, session.secret.data, sizeof secret);
    session.secret = vxc_slice(secret, sizeof secret);
    watch(w, c, VXC_WATCH_REGISTRATIONS, "");
    return session;
}

static uint32_t add(struct client *c, const char *address, uint64_t seq, size_t data_size)
{
    static const uint8_t data[LARGE];
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_ADD);

    m.registration_add.address = text(address);
    m.registration_add.node_id = text("n");
    m.registration_add.seq = seq;
    m.registration_add.data = vxc_slice(data, data_size);
    return client_send(c, &m);
}

static uint32_t put(struct client *c)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put.map = text("m");
    m.map_put.key = text("k");
    m.map_put.value = text("v");
    return client_send(c, &m);
}

/* The next thing is the list of this address, so long. Returns its index. */
static uint64_t expect_list(struct client *c, const char *address, size_t count)
{
    struct vxc_message m;

    client_expect(c, 0, VXC_KIND_EVENT_REGISTRATIONS, &m);
    assert_slice_is(m.event_registrations.address, address);
    assert_int_equal(m.event_registrations.registrations.count, count);
    return m.event_registrations.index;
}

static void expect_added(struct client *c, uint32_t request_id)
{
    struct vxc_message m;

    client_expect(c, request_id, vxc_message_schema(VXC_KIND_REGISTRATION_ADD)->reply, &m);
}

/* ---- tests ---- */

static void registration_lists_are_coalesced_per_turn_and_precede_the_replies(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    uint32_t ids[10];
    uint64_t index;

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    for (unsigned i = 0; i < 10; i++) {
        ids[i] = add(&node, "news", i, LARGE);
    }
    world_commit(w);
    index = expect_list(&other, "news", 10);
    client_expect_nothing(&other);
    assert_int_equal(expect_list(&node, "news", 10), index);
    for (unsigned i = 0; i < 10; i++) {
        expect_added(&node, ids[i]);
    }
    client_expect_nothing(&node);
    ids[0] = add(&node, "news", 10, LARGE);
    world_commit(w);
    assert_true(expect_list(&node, "news", 11) > index);
    expect_added(&node, ids[0]);
    client_close(&node);
    client_close(&other);
}

/* A queued list is built when it is sent, so it would show what was added after the revocation. */
static void a_queued_registration_list_is_not_sent_after_the_clients_user_changed(void **state)
{
    static const char *const next_tokens[] = {NULL, "guest." SECRET, "shop." OTHER};
    struct world *w = *state;
    struct client admin;

    SET_USER(w, "guest", {VXC_LEVEL_READ, "elsewhere", ""});
    (void)open_watcher(w, &admin);
    for (unsigned i = 0; i < sizeof next_tokens / sizeof *next_tokens; i++) {
        struct client c;

        SET_USER(w, "shop", {VXC_LEVEL_READ, "", ""});
        enter(w, &c, "", "shop." SECRET);
        (void)client_open_session(&c);
        watch(w, &c, VXC_WATCH_REGISTRATIONS, "");
        choked = c.conn;
        (void)add(&admin, "news", 2 * i, SMALL);
        world_commit(w);
        if (next_tokens[i] != NULL) {
            (void)send_hello(&c, "", next_tokens[i]);
        }
        SET_USER(w, "shop", {VXC_LEVEL_READ, "elsewhere", ""});
        (void)add(&admin, "news", 2 * i + 1, SMALL);
        world_commit(w);
        unchoke(&c);
        client_expect_nothing(&c);
        assert_null(c.conn);
        client_close(&c);
    }
    client_close(&admin);
}

static void
a_reauthenticated_client_gets_registration_lists_after_its_old_events_drain(void **state)
{
    struct world *w = *state;
    struct client c, admin;
    struct vxc_message m;

    SET_USER(w, "shop", {VXC_LEVEL_READ, "", ""});
    (void)open_watcher(w, &admin);
    client_open(w, &c);
    (void)client_open_session(&c);
    watch(w, &c, VXC_WATCH_MAP, "m");
    choked = c.conn;
    (void)put(&admin);
    world_commit(w);
    (void)send_hello(&c, "", "shop." SECRET);
    unchoke(&c);
    client_expect(&c, 0, VXC_KIND_EVENT_DATA, &m);
    client_expect(&c, c.request_id, VXC_KIND_HELLO_REPLY, &m);
    (void)client_open_session(&c);
    watch(w, &c, VXC_WATCH_REGISTRATIONS, "");
    (void)add(&admin, "news", 0, SMALL);
    world_commit(w);
    (void)expect_list(&c, "news", 1);
    client_close(&c);
    client_close(&admin);
}

static void a_read_reply_is_ordered_between_earlier_and_later_events(void **state)
{
    struct world *w = *state;
    struct client node;
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_GET);
    uint32_t ids[4];

    (void)open_watcher(w, &node);
    ids[0] = add(&node, "news", 0, LARGE);
    ids[1] = add(&node, "news", 1, LARGE);
    m.registration_get.address = text("news");
    ids[2] = client_send(&node, &m);
    ids[3] = add(&node, "news", 2, LARGE);
    world_commit(w);
    (void)expect_list(&node, "news", 2);
    expect_added(&node, ids[0]);
    expect_added(&node, ids[1]);
    client_expect(&node, ids[2], VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 2);
    (void)expect_list(&node, "news", 3);
    expect_added(&node, ids[3]);
    client_expect_nothing(&node);
    client_close(&node);
}

/* As docs/reference/protocol.md warns: whoever keeps lists must not keep this reply's. */
static void a_read_that_awaits_its_quorum_round_is_answered_after_newer_events(void **state)
{
    struct world *w = *state;
    struct client node;
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_GET);
    uint32_t ids[2];

    (void)open_watcher(w, &node);
    w->replica.round = 1;
    m.registration_get.address = text("news");
    ids[0] = client_send(&node, &m);
    ids[1] = add(&node, "news", 0, LARGE);
    world_commit(w);
    (void)expect_list(&node, "news", 1);
    client_expect_nothing(&node);
    world_confirm(w, 1);
    client_expect(&node, ids[0], VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 0);
    expect_added(&node, ids[1]);
    client_close(&node);
}

static void
a_coalesced_registration_list_precedes_events_that_followed_its_first_change(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    struct vxc_message m;
    uint64_t index;

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    watch(w, &other, VXC_WATCH_MAP, "m");
    (void)add(&node, "news", 0, LARGE);
    (void)add(&node, "news", 1, LARGE);
    (void)put(&node);
    (void)add(&node, "news", 2, LARGE);
    world_commit(w);
    index = expect_list(&other, "news", 3); /* the current list, which covers the last change */
    client_expect(&other, 0, VXC_KIND_EVENT_DATA, &m);
    assert_true(m.event_data.index > index);
    client_expect_nothing(&other);
    client_close(&node);
    client_close(&other);
}

static void coalesced_registration_lists_are_sent_in_the_order_of_their_last_changes(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    uint64_t index;

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    (void)add(&node, "small", 0, SMALL);
    (void)add(&node, "small", 1, SMALL);
    (void)add(&node, "large", 0, LARGE);
    (void)add(&node, "small", 2, SMALL);
    (void)add(&node, "small", 3, SMALL);
    (void)add(&node, "large", 1, LARGE);
    world_commit(w);
    index = expect_list(&other, "small", 4);
    assert_true(expect_list(&other, "large", 2) > index);
    client_expect_nothing(&other);
    client_close(&node);
    client_close(&other);
}

static void
a_blocked_client_gets_only_the_latest_registration_list_when_it_reads_again(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    uint32_t id;

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    choked = other.conn;
    for (unsigned i = 0; i < 20; i++) {
        id = add(&node, "news", i, LARGE);
        world_commit(w);
        (void)expect_list(&node, "news", i + 1);
        expect_added(&node, id);
        client_expect_nothing(&other);
    }
    unchoke(&other);
    (void)expect_list(&other, "news", 20);
    client_expect_nothing(&other);
    client_close(&node);
    client_close(&other);
}

static void every_address_gets_its_registration_event_even_beyond_the_coalescing_limit(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    char address[20];

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    choked = other.conn;
    for (unsigned i = 0; i <= VXC_COALESCED_ADDRESSES_MAX; i++) {
        (void)snprintf(address, sizeof address, "news-%u", i);
        (void)add(&node, address, 0, SMALL);
        (void)add(&node, address, 1, SMALL);
        world_commit(w);
    }
    client_expect_nothing(&other);
    unchoke(&other);
    for (unsigned i = 0; i <= VXC_COALESCED_ADDRESSES_MAX; i++) {
        (void)snprintf(address, sizeof address, "news-%u", i);
        (void)expect_list(&other, address, 2);
    }
    client_expect_nothing(&other);
    assert_int_equal(vxc_feed_stats(w->state.fsm)->bytes, 0);
    client_close(&node);
    client_close(&other);
}

static void events_queued_at_a_disconnect_are_delivered_on_resume(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    struct vxc_msg_session_reply session;
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);
    uint32_t id;

    (void)open_watcher(w, &node);
    session = open_watcher(w, &other);
    (void)add(&node, "news", 0, LARGE);
    world_commit(w);
    m.session_resume.last_event_index = expect_list(&other, "news", 1);
    choked = other.conn;
    (void)add(&node, "news", 1, LARGE);
    (void)add(&node, "news", 2, LARGE);
    world_commit(w);
    client_expect_nothing(&other);
    choked = NULL;
    client_close(&other);
    client_open(w, &other);
    m.session_resume.session = session.session;
    m.session_resume.secret = session.secret;
    id = client_send(&other, &m);
    world_commit(w);
    (void)expect_list(&other, "news", 3);
    client_expect(&other, id, VXC_KIND_SESSION_REPLY, &m);
    assert_false(m.session_reply.resync);
    client_expect_nothing(&other);
    client_close(&node);
    client_close(&other);
}

static void queued_events_are_sent_before_a_step_down_closes_the_connection(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    choked = other.conn;
    (void)add(&node, "news", 0, LARGE);
    world_commit(w);
    client_expect_nothing(&other);
    world_follow(w, 2);
    unchoke(&other);
    (void)expect_list(&other, "news", 1);
    client_expect_nothing(&other);
    assert_null(other.conn);
    assert_int_equal(other.close_code, VXC_ENOTPRIMARY);
    client_close(&node);
    client_close(&other);
}

/* ---- deltas and members ---- */

static void open_delta_watcher(struct world *w, struct client *c)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);
    uint32_t id;

    client_open(w, c);
    m.hello.version_min = m.hello.version_max = 1;
    m.hello.features = UINT64_MAX;
    id = client_send(c, &m);
    world_commit(w);
    client_expect(c, id, VXC_KIND_HELLO_REPLY, &m);
    assert_int_equal(m.hello_reply.features, 16351);
    (void)client_open_session(c);
    watch(w, c, VXC_WATCH_REGISTRATIONS, "news");
    watch(w, c, VXC_WATCH_MEMBERS, "");
}

static uint32_t ask(struct client *c, uint16_t kind)
{
    const struct vxc_message m = message_of(kind);

    return client_send(c, &m);
}

static void join(struct client *c, struct vxc_slice node_id)
{
    struct vxc_message m = message_of(VXC_KIND_NODE_JOIN);

    m.node_join.node_id = node_id;
    (void)client_send(c, &m);
}

static void registration_deltas_are_not_coalesced_and_precede_the_node_left_event(void **state)
{
    struct world *w = *state;
    struct client node;
    struct client other;
    struct vxc_message m;

    (void)open_watcher(w, &node);
    open_delta_watcher(w, &other);
    join(&node, text("n"));
    (void)add(&node, "news", 0, SMALL);
    (void)add(&node, "unused", 0, SMALL);
    (void)add(&node, "news", 1, SMALL);
    (void)ask(&node, VXC_KIND_SESSION_CLOSE);
    world_commit(w);
    client_expect(&other, 0, VXC_KIND_EVENT_MEMBERS_DELTA, &m);
    for (int i = 0; i < 3; i++) {
        client_expect(&other, 0, VXC_KIND_EVENT_REGISTRATIONS_DELTA, &m);
        assert_int_equal(m.event_registrations_delta.added.count, i < 2 ? 1 : 0);
        assert_int_equal(m.event_registrations_delta.removed.count, i < 2 ? 0 : 2);
    }
    client_expect(&other, 0, VXC_KIND_EVENT_MEMBERS_DELTA, &m);
    assert_int_equal(m.event_members_delta.type, VXC_EVENT_NODE_LEFT);
    assert_slice_is(m.event_members_delta.node_id, "n");
    client_expect_nothing(&other);
    client_close(&node);
    client_close(&other);
}

/* Returns how many events a list watcher gets after a node joins and leaves `rounds` times. */
static unsigned count_member_lists(struct world *w, size_t id_size, unsigned rounds)
{
    static const uint8_t node_id[VXC_NAME_SIZE_MAX];
    struct client node;
    struct client other;
    struct vxc_message m;
    uint64_t epoch = 0;
    unsigned count = 0;

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    join(&other, vxc_slice(node_id, id_size));
    world_commit(w);
    assert_true(client_next(&other, &m));
    watch(w, &other, VXC_WATCH_MEMBERS, "");
    choked = other.conn;
    for (unsigned i = 0; i < rounds; i++) {
        join(&node, text("n"));
        (void)ask(&node, VXC_KIND_NODE_LEAVE);
        world_commit(w);
        vxc_buffer_clear(&node.in);
        node.taken = 0;
    }
    unchoke(&other);
    for (; client_next(&other, &m); count++) {
        assert_true(epoch == 0 || m.event_members.epoch == epoch + 1);
        epoch = m.event_members.epoch;
        assert_int_equal(m.event_members.view.count, 2 - epoch % 2); /* as of the event */
        if (other.taken == other.in.size) {
            vxc_buffer_clear(&other.in);
            other.taken = 0;
            world_settle(w);
        }
    }
    assert_int_equal(epoch, 1 + 2 * rounds);
    client_close(&node);
    client_close(&other);
    return count;
}

static void node_list_events_for_a_blocked_client_are_not_coalesced(void **state)
{
    assert_int_equal(count_member_lists(*state, SMALL, 100), 200);
}

static void node_list_events_for_a_blocked_client_are_skipped_beyond_a_byte_limit(void **state)
{
    enum { LIST_SIZE = VXC_NAME_SIZE_MAX, EVENTS = VXC_MEMBER_LIST_BYTES_MAX / LIST_SIZE };

    assert_in_range(count_member_lists(*state, LIST_SIZE - 8, EVENTS / 2 + 100), EVENTS - 1,
                    EVENTS + 1);
}

static void a_delayed_join_reply_lists_the_nodes_as_of_the_join_not_the_current_ones(void **state)
{
    struct world *w = *state;
    struct client first;
    struct client second;
    struct client third;
    struct vxc_slice node_id;
    struct vxc_message m;

    (void)open_watcher(w, &first);
    open_delta_watcher(w, &second);
    (void)open_watcher(w, &third);
    join(&first, text("first"));
    world_commit(w);
    choked = second.conn;
    join(&second, text("second"));
    world_commit(w);
    join(&third, text("third"));
    (void)ask(&first, VXC_KIND_NODE_LEAVE);
    world_commit(w);
    unchoke(&second);
    client_expect(&second, 0, VXC_KIND_EVENT_MEMBERS_DELTA, &m);
    client_expect(&second, 0, VXC_KIND_EVENT_MEMBERS_DELTA, &m);
    assert_true(client_next(&second, &m));
    assert_int_equal(m.kind, VXC_KIND_MEMBERS_REPLY);
    assert_int_equal(m.members_reply.epoch, 2);
    assert_int_equal(m.members_reply.nodes.count, 2);
    assert_true(vxc_list_next_item(&m.members_reply.nodes, &node_id));
    assert_slice_is(node_id, "first");
    client_close(&first);
    client_close(&second);
    client_close(&third);
}

/* ---- watchers that fall behind ---- */

enum { BUDGET = 1 * VXC_MIB, VALUE_SIZE = 128 * VXC_KIB };

struct burst {
    struct client writer, watcher, bystander;
    unsigned written;
};

static void write_large(struct burst *b)
{
    static const uint8_t value[VALUE_SIZE];
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put.map = text("m");
    m.map_put.value = vxc_slice(value, sizeof value);
    (void)client_send(&b->writer, &m);
    b->written++;
}

static void write_until_throttled(struct burst *b)
{
    while (vxc_conn_is_reading(b->writer.conn)) {
        write_large(b);
        world_commit(b->writer.world);
    }
}

static void begin_burst(struct world *w, struct burst *b)
{
    w->budget.backlog = BUDGET;
    b->written = 0;
    client_open(w, &b->writer);
    client_open(w, &b->bystander);
    (void)open_watcher(w, &b->watcher);
    watch(w, &b->watcher, VXC_WATCH_MAP, "m");
    choked = b->watcher.conn;
}

static void end_burst(struct burst *b)
{
    struct world *w = b->writer.world;

    choked = NULL;
    assert_true(vxc_conn_is_reading(b->writer.conn));
    client_close(&b->writer);
    client_close(&b->watcher);
    client_close(&b->bystander);
    assert_int_equal(vxc_feed_stats(w->state.fsm)->bytes, 0);
}

static void pass_time(struct world *w, uint64_t ms)
{
    w->now_ms += ms;
    world_settle(w);
}

static void a_burst_throttles_its_writer_and_disconnects_no_client(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct burst b;
    uint32_t id;

    begin_burst(w, &b);
    write_until_throttled(&b);
    assert_int_equal(b.written, BUDGET / VALUE_SIZE);
    id = put(&b.bystander); /* an occasional writer of the same map */
    world_commit(w);
    client_expect(&b.bystander, id, VXC_KIND_VALUE_REPLY, &m);
    assert_true(vxc_conn_is_reading(b.bystander.conn));
    id = ask(&b.watcher, VXC_KIND_PING);
    pass_time(w, VXC_BACKLOG_STALL_MS - 1);
    unchoke(&b.watcher);
    for (unsigned i = 0; i < b.written + 1; i++) {
        client_expect(&b.watcher, 0, VXC_KIND_EVENT_DATA, &m);
    }
    client_expect(&b.watcher, id, VXC_KIND_PONG, &m);
    end_burst(&b);
}

static void expect_cut(struct burst *b, const char *reason)
{
    assert_null(b->watcher.conn);
    assert_int_equal(b->watcher.close_code, VXC_ELIMIT);
    assert_non_null(strstr(b->watcher.close_reason, reason));
    end_burst(b);
}

static void a_watcher_that_stops_reading_is_disconnected(void **state)
{
    struct burst b;

    begin_burst(*state, &b);
    write_until_throttled(&b);
    pass_time(*state, VXC_BACKLOG_STALL_MS);
    expect_cut(&b, "stopped reading");
}

static void a_slow_watcher_cannot_throttle_writers_forever(void **state)
{
    struct burst b;

    begin_burst(*state, &b);
    write_until_throttled(&b);
    for (unsigned ms = 0; ms < VXC_BACKLOG_THROTTLE_MS_MAX; ms += 1000) {
        assert_non_null(b.watcher.conn);
        read_one(&b.watcher);
        write_until_throttled(&b);
        pass_time(*state, 1000);
    }
    expect_cut(&b, "more slowly");
}

static void a_watcher_is_disconnected_when_the_event_backlog_reaches_its_memory_limit(void **state)
{
    struct burst b;

    begin_burst(*state, &b);
    while (b.written < VXC_BACKLOG_HARD_FACTOR * BUDGET / VALUE_SIZE) {
        write_large(&b); /* all in flight before the first is applied */
    }
    world_commit(*state);
    expect_cut(&b, "memory limit");
}

static void queued_replies_stop_the_reading_of_requests(void **state)
{
    struct world *w = *state;
    struct vxc_message get = message_of(VXC_KIND_MAP_GET);
    struct vxc_message m;
    struct burst b;
    unsigned asked = 0;

    begin_burst(w, &b);
    write_large(&b);
    world_commit(w);
    get.map_get.map = text("m");
    for (; vxc_conn_is_reading(b.watcher.conn); asked++) {
        (void)client_send(&b.watcher, &get);
    }
    assert_int_equal(asked, VXC_BACKLOG_REPLY_BYTES / VALUE_SIZE);
    unchoke(&b.watcher);
    client_expect(&b.watcher, 0, VXC_KIND_EVENT_DATA, &m);
    while (client_next(&b.watcher, &m)) {
        asked--;
    }
    assert_int_equal(asked, 0);
    assert_true(vxc_conn_is_reading(b.watcher.conn));
    end_burst(&b);
}

/* ---- while the end of a session is paused ---- */

static void reads_never_see_a_partially_closed_session(void **state)
{
    struct world *w = *state;
    struct vxc_message get = message_of(VXC_KIND_REGISTRATION_GET);
    struct vxc_message m = message_of(VXC_KIND_MAP_GET);
    struct client node;
    struct client other;
    struct client reader;
    uint32_t ids[2];

    (void)open_watcher(w, &node);
    (void)open_watcher(w, &other);
    client_open(w, &reader);
    (void)client_open_session(&reader);
    choked = other.conn;
    for (unsigned i = 0; i < 40; i++) {
        (void)add(&node, "news", i, SMALL);
    }
    world_commit(w);
    vxc_fsm_limit_work(w->state.fsm, 100);
    (void)ask(&node, VXC_KIND_SESSION_CLOSE);
    world_commit(w);
    assert_true(vxc_fsm_is_paused(w->state.fsm));
    unchoke(&other);
    client_expect_nothing(&other); /* its list is half removed */
    client_expect(&reader, ask(&reader, VXC_KIND_PING), VXC_KIND_PONG, &get);
    client_expect(&reader, client_send(&reader, &m), VXC_KIND_VALUE_REPLY, &m);
    get = message_of(VXC_KIND_REGISTRATION_GET);
    get.registration_get.address = text("news");
    ids[0] = ++reader.request_id;
    assert_int_equal(vxc_message_frame(&get, VXC_FRAME_REQUEST, ids[0], &reader.out), 0);
    ids[1] = add(&reader, "news", 100, SMALL); /* sends both */
    client_expect_nothing(&reader);
    world_finish_entry(w);
    client_expect(&reader, ids[0], VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 0); /* after the close, before its own write */
    world_commit(w);
    expect_added(&reader, ids[1]);
    (void)expect_list(&other, "news", 0);
    (void)expect_list(&other, "news", 1);
    client_close(&node);
    client_close(&other);
    client_close(&reader);
}

#define test(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(registration_lists_are_coalesced_per_turn_and_precede_the_replies),
        test(a_queued_registration_list_is_not_sent_after_the_clients_user_changed),
        test(a_reauthenticated_client_gets_registration_lists_after_its_old_events_drain),
        test(a_read_reply_is_ordered_between_earlier_and_later_events),
        test(a_read_that_awaits_its_quorum_round_is_answered_after_newer_events),
        test(a_coalesced_registration_list_precedes_events_that_followed_its_first_change),
        test(coalesced_registration_lists_are_sent_in_the_order_of_their_last_changes),
        test(a_blocked_client_gets_only_the_latest_registration_list_when_it_reads_again),
        test(every_address_gets_its_registration_event_even_beyond_the_coalescing_limit),
        test(events_queued_at_a_disconnect_are_delivered_on_resume),
        test(queued_events_are_sent_before_a_step_down_closes_the_connection),
        test(registration_deltas_are_not_coalesced_and_precede_the_node_left_event),
        test(node_list_events_for_a_blocked_client_are_not_coalesced),
        test(node_list_events_for_a_blocked_client_are_skipped_beyond_a_byte_limit),
        test(a_delayed_join_reply_lists_the_nodes_as_of_the_join_not_the_current_ones),
        test(a_burst_throttles_its_writer_and_disconnects_no_client),
        test(a_watcher_that_stops_reading_is_disconnected),
        test(a_slow_watcher_cannot_throttle_writers_forever),
        test(a_watcher_is_disconnected_when_the_event_backlog_reaches_its_memory_limit),
        test(queued_replies_stop_the_reading_of_requests),
        test(reads_never_see_a_partially_closed_session),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
