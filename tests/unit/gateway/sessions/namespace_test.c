/* The connections of a namespace that is removed. */
#include "unit/gateway/user_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct vxc_message removal_of(const char *name)
{
    struct vxc_message m = message_of(VXC_KIND_NAMESPACE_REMOVE);

    m.namespace_remove.name = text(name);
    return m;
}

static uint32_t send_remove(struct client *c, const char *name)
{
    const struct vxc_message m = removal_of(name);

    return client_send(c, &m);
}

static void expect_removed(struct client *c, uint32_t id)
{
    struct vxc_message m;

    world_commit(c->world);
    client_expect(c, id, VXC_KIND_TRUTH_REPLY, &m);
    assert_true(m.truth_reply.truth);
}

static void expect_closed(struct client *c)
{
    world_settle(c->world);
    assert_null(c->conn);
    assert_string_equal(c->close_reason, "the namespace was removed; reconnect");
    client_close(c);
}

/* Applies a command that another node has proposed. */
static void apply(struct world *w, uint16_t op, const char *name)
{
    const struct vxc_command command = {.op = op, .name = text(name)};

    (void)fixture_run(&w->state, &command);
}

static void a_namespace_with_another_connection_cannot_be_removed(void **state)
{
    struct client admin, user, neighbor;

    enter(*state, &admin, "", "");
    enter(*state, &user, "shop", "");
    enter(*state, &neighbor, "bank", "");
    client_expect_error(&admin, send_remove(&admin, "shop"), VXC_ECONFLICT, "is connected");
    client_close(&user);
    world_settle(*state);
    expect_removed(&admin, send_remove(&admin, "shop"));
    expect_put(&neighbor, "m");
    client_close(&neighbor);
    client_close(&admin);
}

static void removing_ones_own_namespace_replies_and_then_closes_the_connection(void **state)
{
    struct client admin;

    enter(*state, &admin, "shop", "");
    expect_removed(&admin, send_remove(&admin, "shop"));
    expect_closed(&admin);
}

static void a_connection_that_selects_a_namespace_during_its_removal_is_closed(void **state)
{
    struct vxc_message m = message_of(VXC_KIND_USE_NAMESPACE);
    struct client admin, late;
    uint32_t removal, put;

    SET_USER(*state, "app", {VXC_LEVEL_WRITE, "shop", ""});
    apply(*state, VXC_OP_NAMESPACE_ENSURE, "shop");
    enter(*state, &admin, "", "");
    enter(*state, &late, "", "app." SECRET);
    removal = send_remove(&admin, "shop");
    m.use_namespace.namespace_name = text("shop");
    client_expect(&late, client_send(&late, &m), VXC_KIND_DONE_REPLY, &m);
    put = send_put(&late, "m");
    expect_removed(&admin, removal);
    client_expect_error(&late, put, VXC_ENOTFOUND, "");
    expect_closed(&late);

    enter(*state, &late, "shop", "app." SECRET); /* the grant covers the new id */
    expect_get(&late, "m", false);
    expect_put(&late, "m");
    client_close(&late);
    client_close(&admin);
}

static void a_follower_closes_connections_of_a_removed_and_recreated_namespace(void **state)
{
    struct client user, neighbor, early;

    enter(*state, &user, "shop", "");
    enter(*state, &neighbor, "bank", "");
    world_follow(*state, 2);
    enter(*state, &early, "missing", "");
    apply(*state, VXC_OP_NAMESPACE_REMOVE, "shop");
    apply(*state, VXC_OP_NAMESPACE_ENSURE, "shop");
    expect_closed(&user);
    assert_non_null(neighbor.conn);
    assert_non_null(early.conn);
    client_close(&neighbor);
    client_close(&early);
}

static void a_retried_removal_does_not_remove_the_recreated_namespace(void **state)
{
    const struct vxc_message m = removal_of("shop");
    struct client admin, user;

    apply(*state, VXC_OP_NAMESPACE_ENSURE, "shop");
    enter(*state, &admin, "", "");
    (void)client_open_session(&admin);
    expect_removed(&admin, client_send_sequenced(&admin, 1, &m));
    enter(*state, &user, "shop", "");
    expect_removed(&admin, client_send_sequenced(&admin, 1, &m));
    expect_put(&user, "m");
    client_close(&user);
    client_close(&admin);
}

static void the_web_ui_creates_no_namespace(void **state)
{
    const struct vxc_command find = {.op = VXC_OP_NAMESPACE_FIND, .name = text("removed")};
    struct world *w = *state;
    struct client page;

    w->source = VXC_SOURCE_ADMIN_PORT;
    enter(w, &page, "removed", "");
    expect_get(&page, "m", false);
    assert_false(fixture_ask(&w->state, &find)->found);
    client_close(&page);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_web_ui_creates_no_namespace),
        TEST(a_namespace_with_another_connection_cannot_be_removed),
        TEST(removing_ones_own_namespace_replies_and_then_closes_the_connection),
        TEST(a_connection_that_selects_a_namespace_during_its_removal_is_closed),
        TEST(a_follower_closes_connections_of_a_removed_and_recreated_namespace),
        TEST(a_retried_removal_does_not_remove_the_recreated_namespace),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
