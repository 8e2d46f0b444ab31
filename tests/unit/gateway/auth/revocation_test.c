/* A change of users takes effect at its log index, on requests, sessions and certificates. */
#include "unit/gateway/user_fixture.h"

#include "fsm/tenants/user.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define TOKEN "shop." SECRET

struct session {
    uint64_t id, index;
    uint8_t secret[16];
};

static struct session open_session(struct client *c)
{
    const struct vxc_msg_session_reply reply = client_open_session(c);
    struct session s = {.id = reply.session, .index = reply.index};

    memcpy(s.secret, reply.secret.data, sizeof s.secret);
    return s;
}

static uint32_t send_resume(struct client *c, const struct session *s)
{
    struct vxc_message m = message_of(VXC_KIND_SESSION_RESUME);
    uint32_t id;

    m.session_resume.session = s->id;
    m.session_resume.secret = vxc_slice(s->secret, sizeof s->secret);
    m.session_resume.last_event_index = s->index;
    id = client_send(c, &m);
    world_commit(c->world);
    return id;
}

static uint32_t reconnect(struct client *c, const struct session *s)
{
    client_close(c);
    enter(c->world, c, "shop", TOKEN);
    return send_resume(c, s);
}

static void expect_resumed(struct client *c, uint32_t id, unsigned events, bool resync)
{
    struct vxc_message m;

    for (unsigned i = 0; i < events; i++) {
        client_expect(c, 0, VXC_KIND_EVENT_DATA, &m);
    }
    if (resync) {
        client_expect(c, 0, VXC_KIND_EVENT_RESYNC, &m);
    }
    client_expect(c, id, VXC_KIND_SESSION_REPLY, &m);
    assert_int_equal(m.session_reply.resync, resync);
}

/* Sends a write of the session, and expects it to succeed. */
static void expect_write(struct client *c, const struct vxc_message *request)
{
    static uint64_t sequence;
    const uint32_t id = client_send_sequenced(c, ++sequence, request);
    struct vxc_message m;

    world_commit(c->world);
    client_expect(c, id, vxc_message_schema(request->kind)->reply, &m);
}

static struct vxc_message watch_of(uint8_t kind, const char *name)
{
    struct vxc_message m = message_of(VXC_KIND_WATCH_ADD);

    m.watch_add.kind = kind;
    m.watch_add.name = text(name);
    return m;
}

static struct vxc_message acquire_of(const char *lock)
{
    struct vxc_message m = message_of(VXC_KIND_LOCK_ACQUIRE);

    m.lock_acquire.lock = text(lock);
    m.lock_acquire.wait_ms = -1;
    return m;
}

static struct session watch_map(struct world *w, struct client *c, const char *map)
{
    const struct vxc_message m = watch_of(VXC_WATCH_MAP, map);
    struct session s;

    enter(w, c, "shop", TOKEN);
    s = open_session(c);
    expect_write(c, &m);
    return s;
}

/* user_set with at most one certificate name and no grants, or user_remove. */
static uint32_t send_change(struct client *admin, uint16_t kind, const char *user, const char *name)
{
    struct vxc_message m = message_of(kind);
    struct vxc_buffer names = {0};
    uint32_t id;

    *(kind == VXC_KIND_USER_SET ? &m.user_set.name : &m.user_remove.name) = text(user);
    if (name != NULL) {
        put_item(&names, text(name));
        m.user_set.certificates = (struct vxc_list){1, vxc_buffer_slice(&names)};
    }
    id = client_send(admin, &m);
    vxc_buffer_free(&names);
    world_commit(admin->world);
    return id;
}

static void change(struct client *admin, uint16_t kind, const char *user, const char *name)
{
    struct vxc_message m;

    client_expect(admin, send_change(admin, kind, user, name), VXC_KIND_TRUTH_REPLY, &m);
}

/* The user that a certificate authenticates as; "" if it is denied. */
static void expect_identity(struct world *w, const char *names, const char *user)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);
    struct client c;

    w->certificate = names;
    client_open(w, &c);
    m.hello.version_min = m.hello.version_max = VXC_PROTOCOL_VERSION;
    client_expect(&c, client_send(&c, &m), VXC_KIND_HELLO_REPLY, &m);
    assert_int_equal(m.hello_reply.refusal.size > 0, user[0] == '\0');
    assert_true(user[0] == '\0' ? m.hello_reply.levels == 0
                                : vxc_slice_equal(m.hello_reply.user, text(user)));
    client_close(&c);
    w->certificate = NULL;
}

/* ---- requests ---- */

static void a_write_received_after_a_revocation_is_not_proposed(void **state)
{
    struct world *w = *state;
    struct client c, other, admin;
    struct vxc_message m;
    uint32_t unaffected;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    SET_USER(w, "other", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    enter(w, &other, "shop", "other." SECRET);
    enter(w, &admin, "shop", "");
    (void)ask_user(&admin, "shop", NULL, 0, SECRET);
    (void)send_put(&c, "late");
    unaffected = send_put(&other, "m");
    assert_int_equal(w->replica.proposal_count, 2);
    world_commit(w);
    client_expect(&other, unaffected, VXC_KIND_VALUE_REPLY, &m);
    client_expect_nothing(&c);
    assert_null(c.conn);
    assert_int_equal(w->replica.proposal_count, 0);
    expect_get(&other, "late", false);
    client_close(&c);
    client_close(&other);
    client_close(&admin);
}

static void a_write_queued_behind_a_failed_update_of_its_user_succeeds(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_USER_SET);
    struct client c, admin;
    uint32_t id, put;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    client_open(w, &admin);
    m.user_set.name = text("shop");
    m.user_set.if_index = UINT32_MAX;
    id = client_send(&admin, &m);
    put = send_put(&c, "m");
    world_commit(w);
    client_expect_error(&admin, id, VXC_ECONFLICT, "concurrently");
    world_commit(w);
    client_expect(&c, put, VXC_KIND_VALUE_REPLY, &m);
    client_close(&c);
    client_close(&admin);
}

static void a_write_waits_until_a_new_primary_has_applied_its_log(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    uint32_t id;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    world_follow(w, 2);
    w->replica.primary = true;
    id = send_put(&c, "m");
    assert_int_equal(w->replica.proposal_count, 0);
    world_lead(w);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_VALUE_REPLY, &m);
    client_close(&c);
}

static void a_pending_read_is_not_answered_after_a_revocation(void **state)
{
    struct world *w = *state;
    struct client c, admin;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    enter(w, &admin, "shop", "");
    w->replica.round = 1;
    (void)send_get(&c, "m");
    (void)ask_user(&admin, "shop", NULL, 0, SECRET);
    (void)send_put(&admin, "m");
    world_commit(w);
    world_confirm(w, 1);
    client_expect_nothing(&c);
    assert_null(c.conn);
    client_close(&c);
    client_close(&admin);
}

/* ---- sessions ---- */

static void no_event_follows_a_revocation_in_the_same_turn(void **state)
{
    struct world *w = *state;
    struct client c, admin;
    struct vxc_message m;
    struct session s;

    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    enter(w, &admin, "shop", "");
    s = watch_map(w, &c, "wages");
    (void)send_put(&admin, "wages");
    (void)ask_user(&admin, "shop", &(struct granted){VXC_LEVEL_READ, "shop", "public-"}, 1, SECRET);
    (void)send_put(&admin, "wages");
    world_commit(w);
    client_expect(&c, 0, VXC_KIND_EVENT_DATA, &m);
    client_expect_nothing(&c);
    client_expect_error(&c, reconnect(&c, &s), VXC_ESESSION, "it has a watch for which user shop");
    client_close(&c);
    client_close(&admin);
}

static void a_session_resumes_only_with_permission_for_all_it_owns(void **state)
{
    struct world *w = *state;
    struct {
        struct vxc_message request;
        const char *forbidden; /* with write:shop/cart- and read:shop/price- */
    } cases[] = {
        {watch_of(VXC_WATCH_MAP, "price-1"), NULL},
        {watch_of(VXC_WATCH_COUNTER, "wages"), "a watch"},
        {watch_of(VXC_WATCH_MEMBERS, ""), "a watch"},
        {watch_of(VXC_WATCH_REGISTRATIONS, "cart-1"), "a watch"},
        {acquire_of("cart-1"), NULL},
        {acquire_of("cart-1"), NULL}, /* waits */
        {acquire_of("price-1"), "a lock for"},
        {acquire_of("price-1"), "a lock request"},
        {message_of(VXC_KIND_NODE_JOIN), "an application node"},
        {message_of(VXC_KIND_REGISTRATION_ADD), "a registration"},
    };

    cases[8].request.node_join.node_id = text("n");
    cases[9].request.registration_add.address = text("cart-1");
    cases[9].request.registration_add.node_id = text("m");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct session s;
        struct client c;
        uint32_t id;

        SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
        enter(w, &c, "shop", TOKEN);
        s = open_session(&c);
        expect_write(&c, &cases[i].request);
        SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", "cart-"}, {VXC_LEVEL_READ, "shop", "price-"});
        id = reconnect(&c, &s);
        if (cases[i].forbidden != NULL) {
            client_expect_error(&c, id, VXC_ESESSION, cases[i].forbidden);
        } else {
            expect_resumed(&c, id, 0, false);
        }
        client_close(&c);
    }
}

static void repeated_resumes_do_not_recheck_permissions_on_all_that_a_session_owns(void **state)
{
    enum { REGISTRATIONS = 200 };
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_ADD);
    struct session s;
    struct client c;
    uint64_t work;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    s = open_session(&c);
    m.registration_add.address = m.registration_add.node_id = text("a");
    while (m.registration_add.seq++ < REGISTRATIONS) {
        expect_write(&c, &m);
    }
    work = vxc_fsm_work_done(w->state.fsm);
    expect_resumed(&c, reconnect(&c, &s), 0, false);
    assert_true(vxc_fsm_work_done(w->state.fsm) - work >= REGISTRATIONS);
    work = vxc_fsm_work_done(w->state.fsm);
    say_hello(&c, "shop", TOKEN);
    expect_resumed(&c, reconnect(&c, &s), 0, false);
    assert_true(vxc_fsm_work_done(w->state.fsm) - work < REGISTRATIONS);
    client_close(&c);
}

static void rejected_resumes_do_not_keep_a_lock_holders_session_alive(void **state)
{
    struct world *w = *state;
    const struct vxc_message acquire = acquire_of("l");
    struct vxc_session_view view;
    struct session s;
    struct client c;
    uint64_t due_ms;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    s = open_session(&c);
    expect_write(&c, &acquire);
    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    assert_int_equal(vxc_fsm_session(w->state.fsm, s.id, &view), 0);
    for (due_ms = w->now_ms + view.timeout_ms; w->now_ms <= due_ms; w->now_ms += 500) {
        client_expect_error(&c, reconnect(&c, &s), VXC_ESESSION, "cannot be resumed");
        vxc_gateway_check_leases(w->gateway);
        world_commit(w);
    }
    vxc_gateway_check_leases(w->gateway);
    world_commit(w);
    assert_int_equal(vxc_fsm_session(w->state.fsm, s.id, &view), VXC_ESESSION);
    client_close(&c);
}

static void a_user_update_that_keeps_read_permission_loses_no_watch_event(void **state)
{
    struct world *w = *state;
    struct client c, admin;
    struct session s;

    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    enter(w, &admin, "shop", "");
    s = watch_map(w, &c, "m");
    expect_put(&admin, "m");
    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    expect_put(&admin, "m");
    expect_resumed(&c, reconnect(&c, &s), 2, false);
    client_close(&c);
    client_close(&admin);
}

static void events_from_a_time_without_permission_are_never_replayed(void **state)
{
    struct world *w = *state;
    struct client c, admin;
    struct session s;

    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    enter(w, &admin, "shop", "");
    s = watch_map(w, &c, "m");
    set_user(w, "shop", NULL, 0, SECRET);
    expect_put(&admin, "m");
    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    expect_resumed(&c, reconnect(&c, &s), 0, true);
    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    expect_resumed(&c, reconnect(&c, &s), 0, true); /* it claims the old index again */
    client_close(&c);
    world_follow(w, 2);
    world_lead(w);
    enter(w, &c, "shop", TOKEN);
    expect_resumed(&c, send_resume(&c, &s), 0, true);
    client_close(&c);
    client_close(&admin);
}

static void another_identity_does_not_inherit_a_watch(void **state)
{
    struct world *w = *state;
    struct vxc_message m = watch_of(VXC_WATCH_MAP, "wages");
    struct client c, heir, admin;
    struct session s;

    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    SET_USER(w, "heir", {VXC_LEVEL_READ, "shop", "public-"});
    enter(w, &admin, "shop", "");
    (void)watch_map(w, &c, "wages");
    say_hello(&c, "shop", "heir." SECRET);
    expect_put(&admin, "wages");
    client_expect_nothing(&c);
    client_close(&c);

    /* The watch is still in the log when the session is taken over. */
    enter(w, &c, "shop", TOKEN);
    enter(w, &heir, "shop", "heir." SECRET);
    s = open_session(&c);
    (void)client_send(&c, &m);
    client_expect_error(&heir, send_resume(&heir, &s), VXC_EBUSY, "previous user");
    client_expect_error(&heir, send_resume(&heir, &s), VXC_ESESSION, "it has a watch");
    client_close(&c);
    client_close(&heir);
    client_close(&admin);
}

static void a_session_that_changed_its_own_user_can_be_resumed_by_another_user(void **state)
{
    const struct granted reduced = {VXC_LEVEL_READ, "shop", ""};
    struct world *w = *state;
    struct client c, other;
    struct session s;

    SET_USER(w, "shop", {VXC_LEVEL_OPERATOR, "*", ""});
    SET_USER(w, "other", {VXC_LEVEL_READ, "shop", ""});
    enter(w, &c, "shop", TOKEN);
    s = open_session(&c);
    (void)ask_user(&c, "shop", &reduced, 1, SECRET);
    world_commit(w);
    assert_null(c.conn);

    /* Another user can resume the session only if no write of the previous one is in flight. */
    enter(w, &other, "shop", "other." SECRET);
    expect_resumed(&other, send_resume(&other, &s), 0, false);
    client_close(&c);
    client_close(&other);
}

static void
only_the_user_that_opened_a_session_gets_its_past_events_and_cached_replies(void **state)
{
    struct world *w = *state;
    struct vxc_message put = message_of(VXC_KIND_MAP_PUT);
    struct client c, heir, admin;
    struct vxc_message m;
    struct session s;
    uint32_t id;

    SET_USER(w, "heir", {VXC_LEVEL_WRITE, "shop", "public-"});
    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &admin, "shop", "");
    s = watch_map(w, &c, "public-1");
    expect_put(&admin, "wages");
    expect_put(&admin, "public-1");
    put.map_put =
        (struct vxc_msg_map_put){.map = text("wages"), .key = text("k"), .want_old = true};
    (void)client_send_sequenced(&c, 1000, &put);
    world_commit(w);

    enter(w, &heir, "shop", "heir." SECRET);
    expect_resumed(&heir, send_resume(&heir, &s), 0, true);
    put.map_put.map = text("public-2");
    id = client_send_sequenced(&heir, 1000, &put);
    world_commit(w);
    client_expect_error(&heir, id, VXC_EDENIED, "opened the session");

    expect_resumed(&c, reconnect(&c, &s), 1, false);
    id = client_send_sequenced(&c, 1000, &put);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_VALUE_REPLY, &m);
    assert_true(m.value_reply.value.present);
    client_close(&c);
    client_close(&heir);
    client_close(&admin);
}

static void
a_user_that_took_over_a_session_gets_no_earlier_events_even_with_a_wider_grant(void **state)
{
    static struct client c, heir, admin; /* the teardown uses them if the planted bug fails it */
    struct world *w = *state;
    struct session s;

    SET_USER(w, "heir", {VXC_LEVEL_READ, "shop", ""});
    SET_USER(w, "shop", {VXC_LEVEL_READ, "shop", ""});
    enter(w, &admin, "shop", "");
    s = watch_map(w, &c, "m");
    expect_put(&admin, "m");
    enter(w, &heir, "shop", "heir." SECRET);
    expect_resumed(&heir, send_resume(&heir, &s), 0, true);

    SET_USER(w, "heir", {VXC_LEVEL_READ, "*", ""});
    client_close(&heir);
    enter(w, &heir, "shop", "heir." SECRET);
    expect_resumed(&heir, send_resume(&heir, &s), 0, true); /* it claims the old index again */

    /* It had the session during this put, so a further change loses no event. */
    s.index = vxc_fsm_applied_index(w->state.fsm);
    expect_put(&admin, "m");
    SET_USER(w, "heir", {VXC_LEVEL_READ, "*", ""});
    client_close(&heir);
    enter(w, &heir, "shop", "heir." SECRET);
    expect_resumed(&heir, send_resume(&heir, &s), 1, false);
    client_close(&c);
    client_close(&heir);
    client_close(&admin);
}

/* ---- certificates ---- */

static void removing_a_user_gives_its_certificate_no_other_identity(void **state)
{
    struct world *w = *state;
    struct client admin;

    client_open(w, &admin);
    say_hello(&admin, "", "");
    change(&admin, VXC_KIND_USER_SET, "client.vxc.internal", NULL);
    change(&admin, VXC_KIND_USER_REMOVE, "client.vxc.internal", NULL);
    expect_identity(w, "client.vxc.internal", "");
    change(&admin, VXC_KIND_USER_SET, "client.vxc.internal", NULL);
    expect_identity(w, "client.vxc.internal", "client.vxc.internal");

    change(&admin, VXC_KIND_USER_SET, "a", "b");
    change(&admin, VXC_KIND_USER_SET, "b", NULL);
    change(&admin, VXC_KIND_USER_SET, "c", NULL);
    expect_identity(w, "b", "a");
    expect_identity(w, "a c", "");
    change(&admin, VXC_KIND_USER_REMOVE, "a", NULL);
    expect_identity(w, "b", "");
    expect_identity(w, "a c", "");
    expect_identity(w, "a node.vxc.internal", "");
    change(&admin, VXC_KIND_USER_SET, "c", "a");
    expect_identity(w, "a c", "c");

    change(&admin, VXC_KIND_USER_SET, "c", "c");
    change(&admin, VXC_KIND_USER_SET, "c", "*.new");
    expect_identity(w, "a", "");
    expect_identity(w, "c", "c");
    expect_identity(w, "a *.new", "c");
    expect_identity(w, "x.new", "");
    client_close(&admin);
}

static void assigning_a_certificate_name_to_a_user_closes_connections_using_that_name(void **state)
{
    struct world *w = *state;
    struct client c, admin;

    enter(w, &admin, "", "");
    w->certificate = "client.vxc.internal";
    enter(w, &c, "", "");
    change(&admin, VXC_KIND_USER_SET, "nobody", "client.vxc.internal");
    assert_null(c.conn);
    change(&admin, VXC_KIND_USER_REMOVE, "nobody", NULL);
    expect_identity(w, "client.vxc.internal", "");
    client_close(&c);
    client_close(&admin);
}

static void revoking_a_key_denies_every_certificate_with_that_key(void **state)
{
    struct world *w = *state;
    struct client c, admin;
    char key[80];

    enter(w, &admin, "", "");
    w->certificate = "admin.vxc.internal";
    w->key = 7;
    enter(w, &c, "", "");
    (void)snprintf(key, sizeof key, VXC_USER_KEY_PREFIX "%064x", w->key);
    change(&admin, VXC_KIND_USER_SET, "refused:renewed", key);
    assert_null(c.conn);
    expect_identity(w, "admin.vxc.internal", "");
    w->key = 8;
    expect_identity(w, "admin.vxc.internal", "(admin)");
    expect_identity(w, key, "");
    expect_identity(w, "refused:renewed", "");
    w->key = 7;
    change(&admin, VXC_KIND_USER_REMOVE, "refused:renewed", NULL);
    expect_identity(w, "admin.vxc.internal", "(admin)");
    client_close(&c);
    client_close(&admin);
}

/* ---- denied connections ---- */

static void a_denied_connection_is_closed_after_a_second(void **state)
{
    struct world *w = *state;
    struct client denied, renewed;

    SET_USER(w, "shop", {VXC_LEVEL_READ, "*", ""});
    enter(w, &denied, "", "shop." OTHER);
    enter(w, &renewed, "", "shop." OTHER);
    w->now_ms += 999;
    say_hello(&denied, "", "shop." OTHER); /* does not restart the timer */
    say_hello(&renewed, "", TOKEN);
    w->now_ms += 1;
    world_settle(w);
    assert_int_equal(denied.close_code, VXC_EDENIED);
    expect_get(&renewed, "m", false);
    client_close(&denied);
    client_close(&renewed);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_write_received_after_a_revocation_is_not_proposed),
        TEST(a_write_queued_behind_a_failed_update_of_its_user_succeeds),
        TEST(a_write_waits_until_a_new_primary_has_applied_its_log),
        TEST(a_pending_read_is_not_answered_after_a_revocation),
        TEST(no_event_follows_a_revocation_in_the_same_turn),
        TEST(a_session_resumes_only_with_permission_for_all_it_owns),
        TEST(repeated_resumes_do_not_recheck_permissions_on_all_that_a_session_owns),
        TEST(rejected_resumes_do_not_keep_a_lock_holders_session_alive),
        TEST(a_user_update_that_keeps_read_permission_loses_no_watch_event),
        TEST(events_from_a_time_without_permission_are_never_replayed),
        TEST(another_identity_does_not_inherit_a_watch),
        TEST(a_session_that_changed_its_own_user_can_be_resumed_by_another_user),
        TEST(only_the_user_that_opened_a_session_gets_its_past_events_and_cached_replies),
        TEST(a_user_that_took_over_a_session_gets_no_earlier_events_even_with_a_wider_grant),
        TEST(removing_a_user_gives_its_certificate_no_other_identity),
        TEST(assigning_a_certificate_name_to_a_user_closes_connections_using_that_name),
        TEST(revoking_a_key_denies_every_certificate_with_that_key),
        TEST(a_denied_connection_is_closed_after_a_second),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
