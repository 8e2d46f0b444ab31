/* Which connections may write while the write queue is full. */
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { HEAVY_SIZE = 10000, HEAVY_WRITES = 12, QUEUED = 3 };

/* Returns the id of the first. */
static uint32_t send_puts(struct client *c, uint32_t count, size_t size)
{
    static const char value[HEAVY_SIZE];
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put.map = text("m");
    m.map_put.key = text("k");
    m.map_put.value = vxc_slice(value, size);
    for (uint32_t i = 1; i < count; i++) {
        assert_int_equal(vxc_message_frame(&m, VXC_FRAME_REQUEST, ++c->request_id, &c->out), 0);
    }
    return client_send(c, &m) + 1 - count;
}

static void pass_time(struct world *w)
{
    w->now_ms += 500;
    (void)vxc_gateway_turn(w->gateway);
    world_settle(w);
}

/* Returns the id of its first write. */
static uint32_t overload(struct world *w, struct client *heavy)
{
    w->replica.queue_limit = QUEUED * HEAVY_SIZE;
    client_open(w, heavy);
    return send_puts(heavy, HEAVY_WRITES, HEAVY_SIZE);
}

static void a_paused_writer_loses_nothing_and_keeps_its_order(void **state)
{
    struct world *w = *state;
    static struct client heavy;
    struct vxc_message m;
    const uint32_t id = overload(w, &heavy);

    for (int i = 0; i < HEAVY_WRITES / QUEUED; i++) {
        assert_int_equal(w->replica.proposal_count, QUEUED);
        world_commit(w);
        pass_time(w);
    }
    for (uint32_t i = 0; i < HEAVY_WRITES; i++) {
        client_expect(&heavy, id + i, VXC_KIND_VALUE_REPLY, &m);
    }
    client_close(&heavy);
}

static void a_light_writer_overtakes_a_paused_heavy_writer(void **state)
{
    struct world *w = *state;
    static struct client heavy, light;
    struct vxc_message m;
    uint32_t id;

    (void)overload(w, &heavy);
    for (int i = 0; i < 60; i++) { /* the pause must not make it look light */
        pass_time(w);
    }
    client_open(w, &light);
    id = send_puts(&light, 1, 10);
    pass_time(w);
    assert_int_equal(w->replica.proposal_count, QUEUED + 1);
    client_close(&heavy);
    world_commit(w);
    client_expect(&light, id, VXC_KIND_VALUE_REPLY, &m);
    assert_int_equal(w->replica.proposal_count, 0);
    client_close(&light);
}

static void a_paused_writer_is_redirected_after_a_failover(void **state)
{
    struct world *w = *state;
    static struct client heavy;
    const uint32_t id = overload(w, &heavy);

    world_follow(w, 2);
    pass_time(w);
    for (uint32_t i = 0; i < HEAVY_WRITES; i++) {
        client_expect_error(&heavy, id + i, i < QUEUED ? VXC_EUNKNOWN : VXC_ENOTPRIMARY, "");
    }
    client_close(&heavy);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_paused_writer_loses_nothing_and_keeps_its_order),
        TEST(a_light_writer_overtakes_a_paused_heavy_writer),
        TEST(a_paused_writer_is_redirected_after_a_failover),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
