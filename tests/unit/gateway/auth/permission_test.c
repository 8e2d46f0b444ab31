/* Who a caller is, and what it may do: tokens, levels, prefixes, what is shown of others, and what
 * happens when a user is changed. */
#include "unit/gateway/user_fixture.h"

#include "fsm/tenants/user.h"
#include "storage/state/row.h"

#include <stdio.h>
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* ---- tests ---- */

static void a_token_grants_the_permissions_of_its_user(void **state)
{
    struct world *w = *state;
    struct client c;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""}, {VXC_LEVEL_READ, "prices", ""});
    enter(w, &c, "shop", "shop." SECRET);
    expect_put(&c, "m");
    expect_get(&c, "m", true);
    expect_denied(&c, send_kind(&c, VXC_KIND_DUMP), "user shop lacks operator permission (dump)");
    expect_denied(&c, send_kind(&c, VXC_KIND_SESSION_EXPIRE), "lacks admin permission");
    expect_denied(&c, send_kind(&c, VXC_KIND_USER_REMOVE), "lacks operator permission");
    client_close(&c);
    enter(w, &c, "other", "shop." SECRET);
    expect_denied(&c, send_get(&c, "m"), "lacks read permission in namespace \"other\"");
    expect_denied(&c, send_put(&c, "m"), "lacks write permission in namespace \"other\"");
    client_close(&c);
}

static void a_read_only_user_creates_no_namespace(void **state)
{
    struct world *w = *state;
    struct client c;

    SET_USER(w, "looker", {VXC_LEVEL_READ, "*", ""});
    enter(w, &c, "new", "looker." SECRET);
    expect_get(&c, "m", false);
    expect_denied(&c, send_put(&c, "m"), "lacks write permission");
    client_close(&c);
    client_open(w, &c);
    {
        struct vxc_message m = message_of(VXC_KIND_NAMESPACE_LIST);
        client_expect(&c, client_send(&c, &m), VXC_KIND_PAGE_REPLY, &m);
        assert_int_equal(m.page_reply.rows.count, 1); /* the default one */
    }
    client_close(&c);
}

static void a_wrong_token_is_reported_on_every_request(void **state)
{
    static const char *const wrong[] = {"shop." OTHER, "nobody." SECRET,   "shop",
                                        "." SECRET,    "shop." SECRET "A", "two words." SECRET};
    struct world *w = *state;
    struct vxc_message m;
    struct client c;

    SET_USER(w, "shop", {VXC_LEVEL_OPERATOR, "*", ""});
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        enter(w, &c, "shop", wrong[i]);
        expect_denied(&c, send_get(&c, "m"), "token");
        expect_denied(&c, send_put(&c, "m"), "token");
        expect_denied(&c, send_kind(&c, VXC_KIND_STATUS), "token");
        expect_denied(&c, send_kind(&c, VXC_KIND_SESSION_OPEN), "token");
        client_expect(&c, send_kind(&c, VXC_KIND_PING), VXC_KIND_PONG, &m);
        say_hello(&c, "", ""); /* says nothing new of who it is */
        expect_denied(&c, send_get(&c, "m"), "token");
        client_close(&c);
    }
    enter(w, &c, "shop", "shop." SECRET);
    expect_put(&c, "m");
    client_close(&c);
}

static void a_prefix_grant_covers_only_names_with_that_prefix(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;

    SET_USER(w, "cart", {VXC_LEVEL_WRITE, "shop", "cart-"}, {VXC_LEVEL_READ, "shop", "price-"});
    enter(w, &c, "shop", "cart." SECRET);
    expect_put(&c, "cart-1");
    expect_get(&c, "cart-1", true);
    expect_get(&c, "price-1", false);
    expect_denied(&c, send_put(&c, "price-1"), "lacks write permission");
    expect_denied(&c, send_get(&c, "car"), "lacks read permission in namespace \"shop\"");
    expect_denied(&c, send_kind(&c, VXC_KIND_MAP_LIST), "lacks read permission");
    expect_denied(&c, send_kind(&c, VXC_KIND_NODE_LIST), "lacks read permission");
    expect_denied(&c, send_kind(&c, VXC_KIND_REGISTRATION_LIST), "lacks read permission");
    expect_denied(&c, send_kind(&c, VXC_KIND_SESSION_LIST), "lacks read permission");
    (void)client_open_session(&c);
    m = message_of(VXC_KIND_WATCH_ADD);
    m.watch_add.kind = VXC_WATCH_MEMBERS;
    expect_denied(&c, client_send(&c, &m), "lacks read permission");
    m.watch_add.kind = VXC_WATCH_MAP;
    m.watch_add.name = text("other");
    expect_denied(&c, client_send(&c, &m), "lacks read permission");
    client_close(&c);
}

/* One put into each map. */
static uint32_t send_transaction(struct client *c, const char *first, const char *second)
{
    const char *const maps[] = {first, second};
    struct vxc_message m = message_of(VXC_KIND_TRANSACTION);
    struct vxc_buffer raw = {0}, payload = {0};
    uint32_t id;

    for (int i = 0; i < 2; i++) {
        struct vxc_message put = message_of(VXC_KIND_MAP_PUT);
        put.map_put.map = text(maps[i]);
        put.map_put.key = text("t");
        vxc_buffer_clear(&payload);
        assert_int_equal(vxc_message_encode(&put, &payload), 0);
        assert_int_equal(vxc_buffer_put_u16(&raw, put.kind), 0);
        put_item(&raw, vxc_buffer_slice(&payload));
    }
    m.transaction.then_operations = (struct vxc_list){2, vxc_buffer_slice(&raw)};
    id = client_send(c, &m);
    vxc_buffer_free(&raw);
    vxc_buffer_free(&payload);
    return id;
}

static void one_name_without_permission_rejects_the_whole_transaction(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;
    uint32_t id;

    SET_USER(w, "cart", {VXC_LEVEL_WRITE, "shop", "cart-"});
    enter(w, &c, "shop", "cart." SECRET);
    expect_denied(&c, send_transaction(&c, "cart-1", "price-1"), "lacks write permission");
    id = send_transaction(&c, "cart-1", "cart-2");
    world_commit(w);
    client_expect(&c, id, VXC_KIND_TRANSACTION_REPLY, &m);
    assert_true(m.transaction_reply.succeeded);
    client_close(&c);
}

static uint32_t send_fenced_put(struct client *c, const char *lock, const char *map)
{
    struct vxc_message m = message_of(VXC_KIND_FENCED_WRITE), put = message_of(VXC_KIND_MAP_PUT);
    struct vxc_buffer raw = {0}, payload = {0};
    uint32_t id;

    put.map_put.map = text(map);
    assert_int_equal(vxc_message_encode(&put, &payload), 0);
    assert_int_equal(vxc_buffer_put_u16(&raw, put.kind), 0);
    put_item(&raw, vxc_buffer_slice(&payload));
    m.fenced_write.lock = text(lock);
    m.fenced_write.token = 1;
    m.fenced_write.write = (struct vxc_list){1, vxc_buffer_slice(&raw)};
    id = client_send(c, &m);
    vxc_buffer_free(&raw);
    vxc_buffer_free(&payload);
    return id;
}

static void a_fenced_write_also_needs_read_permission_on_its_lock(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    SET_USER(w, "cart", {VXC_LEVEL_WRITE, "shop", "cart-"}, {VXC_LEVEL_READ, "shop", "price-"});
    enter(w, &c, "shop", "cart." SECRET);
    expect_denied(&c, send_fenced_put(&c, "cart-1", "price-1"), "lacks write permission");
    expect_denied(&c, send_fenced_put(&c, "other", "cart-1"), "fenced_write");
    id = send_fenced_put(&c, "price-1", "cart-1");
    world_commit(w);
    client_expect_error(&c, id, VXC_ENOTHELD, "fencing token");
    client_close(&c);
}

static void sessions_of_other_namespaces_are_not_shown(void **state)
{
    struct world *w = *state;
    struct vxc_msg_session_reply foreign;
    struct client c, other, operator;
    uint8_t secret[16];
    struct vxc_message m;
    uint32_t id;

    SET_USER(w, "admin", {VXC_LEVEL_ADMIN, "shop", ""});
    enter(w, &other, "other", "");
    foreign = client_open_session(&other);
    memcpy(secret, foreign.secret.data, sizeof secret);
    enter(w, &c, "shop", "admin." SECRET);
    (void)client_open_session(&c);
    client_expect(&c, send_kind(&c, VXC_KIND_SESSION_LIST), VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 1);
    m = message_of(VXC_KIND_SESSION_GET);
    m.session_get.session = foreign.session;
    client_expect(&c, client_send(&c, &m), VXC_KIND_VALUE_REPLY, &m);
    assert_false(m.value_reply.value.present);
    m = message_of(VXC_KIND_SESSION_EXPIRE);
    m.session_expire.session = foreign.session;
    id = client_send(&c, &m);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_TRUTH_REPLY, &m);
    assert_false(m.truth_reply.truth);
    m = message_of(VXC_KIND_SESSION_RESUME); /* known secret or not */
    m.session_resume.session = foreign.session;
    m.session_resume.secret = vxc_slice(secret, sizeof secret);
    id = client_send(&c, &m);
    world_commit(w);
    client_expect_error(&c, id, VXC_EDENIED, "no permission in the namespace");
    client_open(w, &operator);
    client_expect(&operator, send_kind(&operator, VXC_KIND_SESSION_LIST), VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 2);
    client_close(&operator);
    client_close(&c);
    client_close(&other);
}

static void an_admin_cannot_expire_a_session_being_opened_in_another_namespace(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_SESSION_OPEN);
    struct client c, other;
    uint32_t open_id, expire_id;
    uint64_t next_session;

    SET_USER(w, "admin", {VXC_LEVEL_ADMIN, "shop", ""});
    enter(w, &other, "other", "");
    enter(w, &c, "shop", "admin." SECRET);
    next_session = client_open_session(&c).session + 1;
    open_id = client_send(&other, &m);
    m = message_of(VXC_KIND_SESSION_EXPIRE);
    m.session_expire.session = next_session;
    expire_id = client_send(&c, &m);
    world_commit(w);
    client_expect(&c, expire_id, VXC_KIND_TRUTH_REPLY, &m);
    assert_false(m.truth_reply.truth);
    client_expect(&other, open_id, VXC_KIND_SESSION_REPLY, &m);
    assert_int_equal(m.session_reply.session, next_session);
    client_close(&c);
    client_close(&other);
}

static void after_a_resume_permissions_are_checked_against_the_sessions_namespace(void **state)
{
    struct world *w = *state;
    struct vxc_msg_session_reply s;
    struct vxc_message m;
    uint8_t secret[16];
    struct client c;
    uint32_t id;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""}, {VXC_LEVEL_READ, "prices", ""});
    enter(w, &c, "prices", ""); /* by the operator, who makes the namespace */
    s = client_open_session(&c);
    memcpy(secret, s.secret.data, sizeof secret);
    client_close(&c);
    enter(w, &c, "shop", "shop." SECRET);
    expect_put(&c, "m");
    m = message_of(VXC_KIND_SESSION_RESUME);
    m.session_resume.session = s.session;
    m.session_resume.secret = vxc_slice(secret, sizeof secret);
    id = client_send(&c, &m);
    client_expect(&c, id, VXC_KIND_SESSION_REPLY, &m);
    expect_get(&c, "m", false);
    expect_denied(&c, send_put(&c, "m"), "lacks write permission");
    m = message_of(VXC_KIND_USE_NAMESPACE);
    m.use_namespace.namespace_name = text("other");
    expect_denied(&c, client_send(&c, &m), "no permission in this namespace");
    m.use_namespace.namespace_name = text("shop");
    client_expect(&c, client_send(&c, &m), VXC_KIND_DONE_REPLY, &m);
    expect_put(&c, "m");
    client_close(&c);
}

static void changing_a_user_closes_its_connections_and_applies_on_reconnect(void **state)
{
    struct world *w = *state;
    struct client c, stranger, admin;
    struct vxc_message m;
    uint32_t id, last;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    enter(w, &stranger, "shop", "later." SECRET);
    expect_denied(&stranger, send_get(&stranger, "m"), "token");
    enter(w, &c, "shop", "shop." SECRET);
    client_open(w, &admin);
    last = send_put(&c, "m"); /* what is under way is answered */
    id = ask_user(&admin, "shop", &(struct granted){VXC_LEVEL_READ, "shop", ""}, 1, SECRET);
    world_commit(w);
    vxc_gateway_end_turn(w->gateway);
    world_settle(w);
    client_expect(&admin, id, VXC_KIND_TRUTH_REPLY, &m);
    client_expect(&c, last, VXC_KIND_VALUE_REPLY, &m);
    assert_null(c.conn);
    assert_int_equal(c.close_code, VXC_EDENIED);
    assert_non_null(stranger.conn); /* it is about somebody else */
    client_close(&c);
    enter(w, &c, "shop", "shop." SECRET);
    expect_get(&c, "m", true);
    expect_denied(&c, send_put(&c, "m"), "lacks write permission");
    SET_USER(w, "later", {VXC_LEVEL_READ, "shop", ""});
    vxc_gateway_end_turn(w->gateway);
    world_settle(w);
    assert_null(stranger.conn); /* now it is known, and may ask again */
    client_close(&stranger);
    client_close(&c);
    client_close(&admin);
}

static void set_certificate(struct world *w, const char *name, const char *certificate)
{
    struct vxc_message m = message_of(VXC_KIND_USER_SET);
    struct vxc_buffer items = {0};
    struct client c;
    uint32_t id;

    put_item(&items, text(certificate));
    m.user_set.name = text(name);
    m.user_set.flags = VXC_USER_MUST_EXIST | VXC_USER_KEEP_GRANTS | VXC_USER_KEEP_TOKENS;
    m.user_set.certificates = (struct vxc_list){1, vxc_buffer_slice(&items)};
    client_open(w, &c);
    id = client_send(&c, &m);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_TRUTH_REPLY, &m);
    vxc_buffer_free(&items);
    client_close(&c);
}

static void a_client_certificate_determines_the_user(void **state)
{
    struct world *w = *state;
    struct vxc_message m;
    struct client c;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "shop", ""});
    SET_USER(w, "other", {VXC_LEVEL_WRITE, "*", ""});
    set_certificate(w, "shop", "shop.example");
    set_certificate(w, "other", "other.example");
    w->certificate = "www.shop.example shop.example";
    enter(w, &c, "shop", "");
    expect_put(&c, "m");
    expect_denied(&c, send_kind(&c, VXC_KIND_DUMP), "user shop lacks operator permission");
    client_close(&c);
    enter(w, &c, "new", "other." SECRET); /* the token counts more */
    expect_put(&c, "m");
    client_close(&c);
    w->certificate = "shop.example other.example";
    enter(w, &c, "shop", "");
    expect_denied(&c, send_get(&c, "m"), "belong to several existing or removed users");
    client_close(&c);
    w->certificate = "stranger.example";
    client_open(w, &c); /* without a hello, too */
    expect_denied(&c, send_get(&c, "m"), "stranger.example: no name in the certificate");
    client_close(&c);
    w->certificate = "node.vxc.internal"; /* for the page of another member */
    client_open(w, &c);
    client_expect(&c, send_kind(&c, VXC_KIND_STATUS), VXC_KIND_VALUE_REPLY, &m);
    expect_denied(&c, send_get(&c, "m"), "user node.vxc.internal lacks read permission");
    client_close(&c);
    w->certificate = "admin.vxc.internal";
    w->problem = "the certificate was good until yesterday";
    enter(w, &c, "shop", "");
    expect_denied(&c, send_get(&c, "m"), "admin.vxc.internal: the certificate was good until");
    client_close(&c);
    w->problem = NULL;
    enter(w, &c, "shop", "");
    expect_put(&c, "m");
    client_expect(&c, send_kind(&c, VXC_KIND_DUMP), VXC_KIND_PAGE_REPLY, &m);
    client_close(&c);
}

static void the_default_client_certificate_may_write_until_a_user_of_its_name_exists(void **state)
{
    struct world *w = *state;
    struct client c;

    w->certificate = "client.vxc.internal";
    enter(w, &c, "anywhere", "");
    expect_put(&c, "m");
    expect_denied(&c, send_kind(&c, VXC_KIND_DUMP), "lacks operator permission");
    w->certificate = NULL;
    SET_USER(w, "client.vxc.internal", {VXC_LEVEL_READ, "*", ""});
    assert_null(c.conn);
    client_close(&c);
    w->certificate = "client.vxc.internal";
    enter(w, &c, "anywhere", "");
    expect_get(&c, "m", true);
    expect_denied(&c, send_put(&c, "m"), "lacks write permission");
    client_close(&c);
}

static void a_revoked_certificate_is_denied_even_with_a_valid_token(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_USER_SET);
    struct client other, admin, c;
    char name[100];
    uint32_t id;

    SET_USER(w, "shop", {VXC_LEVEL_WRITE, "*", ""});
    enter(w, &other, "", ""); /* without one */
    w->certificate = "admin.vxc.internal";
    enter(w, &admin, "", "");
    w->certificate = "client.vxc.internal+1";
    enter(w, &c, "", "shop." SECRET);
    expect_put(&c, "m");

    (void)snprintf(name, sizeof name, "refused:%064zx", strlen("admin.vxc.internal"));
    m.user_set.name = text(name);
    id = client_send(&other, &m);
    world_commit(w);
    client_expect(&other, id, VXC_KIND_TRUTH_REPLY, &m);
    assert_null(admin.conn); /* the connection that is there has ended */
    expect_put(&c, "m");
    expect_put(&other, "m");
    client_close(&c);

    w->certificate = "admin.vxc.internal";
    enter(w, &c, "", "");
    expect_denied(&c, send_get(&c, "m"), "has been revoked");
    client_close(&c);
    enter(w, &c, "", "shop." SECRET); /* no token helps */
    expect_denied(&c, send_get(&c, "m"), "has been revoked");

    m = message_of(VXC_KIND_USER_REMOVE);
    m.user_remove.name = text(name);
    id = client_send(&other, &m);
    world_commit(w);
    client_expect(&other, id, VXC_KIND_TRUTH_REPLY, &m);
    assert_null(c.conn);
    client_close(&c);
    enter(w, &c, "", "");
    expect_put(&c, "m");
    client_close(&c);
    client_close(&other);
    client_close(&admin);
}

static void users_can_be_created_once_the_state_is_migrated(void **state)
{
    struct world *w = *state;

    w->replica.member_count = 2;
    SET_USER(w, "a", {VXC_LEVEL_READ, "*", ""});
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_token_grants_the_permissions_of_its_user),
        TEST(a_read_only_user_creates_no_namespace),
        TEST(a_wrong_token_is_reported_on_every_request),
        TEST(a_prefix_grant_covers_only_names_with_that_prefix),
        TEST(one_name_without_permission_rejects_the_whole_transaction),
        TEST(a_fenced_write_also_needs_read_permission_on_its_lock),
        TEST(sessions_of_other_namespaces_are_not_shown),
        TEST(an_admin_cannot_expire_a_session_being_opened_in_another_namespace),
        TEST(after_a_resume_permissions_are_checked_against_the_sessions_namespace),
        TEST(changing_a_user_closes_its_connections_and_applies_on_reconnect),
        TEST(a_client_certificate_determines_the_user),
        TEST(the_default_client_certificate_may_write_until_a_user_of_its_name_exists),
        TEST(a_revoked_certificate_is_denied_even_with_a_valid_token),
        TEST(users_can_be_created_once_the_state_is_migrated),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
