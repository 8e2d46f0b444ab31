/* Member list events. */
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void set_members(struct world *w, uint32_t count)
{
    w->replica.member_count = count;
    for (uint32_t i = 0; i < count; i++) {
        w->replica.members[i] = (struct vxc_replica_member){.id = i + 1, .role = VXC_MEMBER_VOTER};
    }
}

static void pass(struct world *w, uint64_t ms)
{
    w->now_ms += ms;
    (void)vxc_gateway_turn(w->gateway);
    world_settle(w);
}

static void open_and_list(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){.version_min = 1, .version_max = 1, .features = features};
    client_open(w, c);
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
    m = message_of(VXC_KIND_MEMBER_LIST);
    client_expect(c, client_send(c, &m), VXC_KIND_PAGE_REPLY, &m);
}

static void a_topology_change_is_sent_once_to_subscribed_clients(void **state)
{
    struct world *w = *state;
    struct client current, older, closed;
    struct vxc_message m;

    set_members(w, 2);
    pass(w, 500);
    open_and_list(w, &current, 4);
    open_and_list(w, &older, 0);
    open_and_list(w, &closed, 4);
    client_close(&closed);
    w->replica.members[1].match_index++;
    pass(w, 500);
    client_expect_nothing(&current);

    set_members(w, 3);
    pass(w, 500);
    client_expect(&current, 0, VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 3);
    pass(w, 500);
    client_expect_nothing(&current);
    client_expect_nothing(&older);
    client_close(&current);
    client_close(&older);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_topology_change_is_sent_once_to_subscribed_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
