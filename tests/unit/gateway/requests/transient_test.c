/* Which commands the gateway proposes with VXC_COMMAND_TRANSIENT. */
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TRANSIENT = 8192 }; /* the feature */

/* Returns the features that the node has confirmed. */
static uint64_t connect_with(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){.version_min = 1, .version_max = 1, .features = features};
    client_open(w, c);
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
    return m.hello_reply.features;
}

static uint64_t flags_of(struct client *c, struct vxc_message m)
{
    const struct vxc_replica *replica = &c->world->replica;
    struct vxc_command command;

    (void)client_send(c, &m);
    assert_int_equal(replica->proposal_count, 1);
    assert_int_equal(vxc_command_decode(vxc_buffer_slice(&replica->proposals[0].command), &command),
                     0);
    world_commit(c->world);
    assert_true(client_next(c, &m));
    return command.flags;
}

static bool is_transient(struct client *c, struct vxc_message m)
{
    return (flags_of(c, m) & VXC_COMMAND_TRANSIENT) != 0;
}

/* A list with one request, whose fields are empty. It is valid until `raw` changes. */
static struct vxc_list list_of(uint16_t kind, struct vxc_buffer *raw)
{
    const struct vxc_message m = message_of(kind);
    struct vxc_buffer payload = {0};

    vxc_buffer_clear(raw);
    assert_int_equal(vxc_message_encode(&m, &payload), 0);
    assert_int_equal(vxc_buffer_put_u16(raw, kind), 0);
    assert_int_equal(vxc_buffer_put_bytes(raw, vxc_buffer_slice(&payload)), 0);
    vxc_buffer_free(&payload);
    return (struct vxc_list){1, vxc_buffer_slice(raw)};
}

static void only_writes_that_can_create_an_object_get_the_transient_flag(void **state)
{
    static const struct {
        uint16_t kind;
        bool creates;
    } writes[] = {
        {VXC_KIND_MAP_PUT, true},      {VXC_KIND_MAP_PUT_IF_ABSENT, true},
        {VXC_KIND_SET_ADD, true},      {VXC_KIND_MULTIMAP_PUT, true},
        {VXC_KIND_MAP_CREATE, false},  {VXC_KIND_MAP_REPLACE, false},
        {VXC_KIND_MAP_REMOVE, false},  {VXC_KIND_SET_CLEAR, false},
        {VXC_KIND_COUNTER_ADD, false},
    };
    struct vxc_buffer raw = {0};
    struct client c;

    assert_int_equal(connect_with(*state, &c, TRANSIENT), TRANSIENT);
    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        const struct vxc_list list = list_of(writes[i].kind, &raw);
        struct vxc_message m = message_of(VXC_KIND_FENCED_WRITE);

        assert_int_equal(is_transient(&c, message_of(writes[i].kind)), writes[i].creates);
        m.fenced_write =
            (struct vxc_msg_fenced_write){.lock = text("l"), .token = 1, .write = list};
        assert_int_equal(is_transient(&c, m), writes[i].creates);
        if (writes[i].kind != VXC_KIND_MULTIMAP_PUT) { /* not allowed in a transaction */
            m = message_of(VXC_KIND_TRANSACTION);
            m.transaction.then_operations = list;
            assert_int_equal(is_transient(&c, m), writes[i].creates);
            m.transaction = (struct vxc_msg_transaction){.else_operations = list};
            assert_int_equal(is_transient(&c, m), writes[i].creates);
        }
    }
    vxc_buffer_free(&raw);
    client_close(&c);
}

static void the_transient_flag_preserves_other_command_flags(void **state)
{
    struct client c;

    (void)connect_with(*state, &c, TRANSIENT);
    assert_int_equal(flags_of(&c, message_of(VXC_KIND_MAP_PUT_IF_ABSENT)),
                     VXC_COMMAND_WANT_OLD | VXC_COMMAND_TRANSIENT);
    client_close(&c);
}

static void a_client_without_the_feature_creates_permanent_objects(void **state)
{
    struct client c;

    assert_int_equal(connect_with(*state, &c, 0), 0);
    assert_false(is_transient(&c, message_of(VXC_KIND_MAP_PUT)));
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_writes_that_can_create_an_object_get_the_transient_flag),
        TEST(the_transient_flag_preserves_other_command_flags),
        TEST(a_client_without_the_feature_creates_permanent_objects),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
