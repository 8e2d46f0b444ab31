/* When the primary admits a node that destroys the ephemeral objects. */
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static unsigned audit_lines;

static void count_audit(void *data, enum vxc_log_level level, const char *line)
{
    (void)data, (void)level;
    audit_lines += strstr(line, "what=ephemeral_destroy name=* result=ok") != NULL;
}

static uint32_t send_start(struct client *c, const char *node)
{
    struct vxc_message m = message_of(VXC_KIND_NODE_START);

    c->world->now_ms++;
    m.node_start.node_id = text(node);
    m.node_start.ephemeral = (struct vxc_list){1, vxc_slice("\1\0\0\0*", 5)};
    return client_send(c, &m);
}

static void start(struct client *c, const char *node)
{
    const uint32_t id = send_start(c, node);
    struct vxc_message m;

    world_commit(c->world);
    client_expect(c, id, VXC_KIND_MEMBERS_REPLY, &m);
}

static void expect_wait(struct client *c, const char *node)
{
    client_expect_error(c, send_start(c, node), VXC_ECONFLICT, "; retry ");
}

static uint64_t connect_node(struct world *w, struct client *c)
{
    client_open(w, c);
    return client_open_session(c).session;
}

static void ping(struct client *c)
{
    struct vxc_message m = message_of(VXC_KIND_PING);

    c->world->now_ms++;
    (void)client_send(c, &m);
    assert_true(client_next(c, &m));
}

static void put(struct world *w)
{
    const struct vxc_command command = fixture_command(VXC_OP_MAP_PUT, "m", "k", "v");

    (void)fixture_run(&w->state, &command);
}

static void expire(struct world *w, uint64_t session)
{
    const struct vxc_command command = {.op = VXC_OP_SESSION_EXPIRE, .a = (int64_t)session};

    (void)fixture_run(&w->state, &command);
}

static bool has_map(struct world *w)
{
    const struct vxc_command query = fixture_command(VXC_OP_MAP_SIZE, "m", NULL, NULL);

    return fixture_ask(&w->state, &query)->found;
}

static void a_starting_node_waits_until_an_existing_node_proves_alive(void **state)
{
    struct world *w = *state;
    struct client old, fresh;

    w->logger = (struct vxc_logger){.level = VXC_LOG_ERROR, .sink = count_audit};
    put(w);
    (void)connect_node(w, &old);
    start(&old, "old");
    assert_false(has_map(w));
    assert_int_equal(audit_lines, 1);
    put(w);
    start(&old, "old"); /* a retry does not wait for the node itself */

    (void)connect_node(w, &fresh);
    expect_wait(&fresh, "fresh"); /* an open connection may belong to a failed machine */
    ping(&old);
    start(&fresh, "fresh");
    assert_true(has_map(w));
    assert_int_equal(audit_lines, 1);
    client_close(&old);
    client_close(&fresh);
}

static void a_starting_node_waits_until_dead_nodes_have_expired(void **state)
{
    struct world *w = *state;
    struct client dead, fresh;
    const uint64_t session = connect_node(w, &dead);

    start(&dead, "dead");
    put(w);
    (void)connect_node(w, &fresh);
    ping(&dead);
    client_close(&dead);
    expect_wait(&fresh, "fresh");
    w->now_ms += VXC_EPHEMERAL_REJOIN_MS;
    expect_wait(&fresh, "fresh");
    expire(w, session);
    start(&fresh, "fresh");
    assert_false(has_map(w));
    client_close(&fresh);
}

static void a_starting_node_waits_for_expired_nodes_to_rejoin_before_ephemeral_cleanup(void **state)
{
    struct world *w = *state;
    struct client expired, rejoined, fresh;
    const uint64_t session = connect_node(w, &expired);
    struct vxc_message m = message_of(VXC_KIND_NODE_JOIN);
    uint32_t id;

    start(&expired, "old");
    put(w);
    expire(w, session);
    w->now_ms += 10 * VXC_EPHEMERAL_REJOIN_MS; /* a partition */
    (void)connect_node(w, &fresh);
    w->now_ms += VXC_EPHEMERAL_REJOIN_MS - 2;
    expect_wait(&fresh, "fresh");

    (void)connect_node(w, &rejoined);
    m.node_join.node_id = text("old");
    id = client_send(&rejoined, &m);
    world_commit(w);
    client_expect(&rejoined, id, VXC_KIND_MEMBERS_REPLY, &m);
    start(&fresh, "fresh");
    assert_true(has_map(w));
    client_close(&expired);
    client_close(&rejoined);
    client_close(&fresh);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_starting_node_waits_until_an_existing_node_proves_alive),
        TEST(a_starting_node_waits_until_dead_nodes_have_expired),
        TEST(a_starting_node_waits_for_expired_nodes_to_rejoin_before_ephemeral_cleanup),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
