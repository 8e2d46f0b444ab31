/* The order of a session's writes through refusals by the gateway and by the response cache. */
#include "unit/gateway/gateway_fixture.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { MEMBERS = 4, SHARED_LOCKS = 1024, ORDER = 4096 }; /* features */

/* Returns the features that the node has confirmed. */
static uint64_t open_session(struct world *w, struct client *c, uint64_t features)
{
    struct vxc_message m = message_of(VXC_KIND_HELLO);

    m.hello = (struct vxc_msg_hello){.version_min = 1, .version_max = 1, .features = features};
    client_open(w, c);
    client_expect(c, client_send(c, &m), VXC_KIND_HELLO_REPLY, &m);
    (void)client_open_session(c);
    return m.hello_reply.features;
}

/* Its response has the previous value of the key. */
static uint32_t put(struct client *c, uint64_t sequence, uint64_t floor)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_PUT);

    m.map_put = (struct vxc_msg_map_put){
        .map = text("m"), .key = text("k"), .value = text("v"), .want_old = true};
    return client_send_with_floor(c, sequence, floor, &m);
}

static void expect_success(struct client *c, uint32_t id)
{
    struct vxc_message m;

    world_commit(c->world);
    client_expect(c, id, VXC_KIND_VALUE_REPLY, &m);
}

static void expect_rejection(struct client *c, uint64_t sequence, uint64_t floor, int code)
{
    c->world->replica.propose_code = code;
    client_expect_error(c, put(c, sequence, floor), code, "");
    c->world->replica.propose_code = 0;
}

/* The response to the next put then fills the cache. */
static void store_large_value(struct world *w)
{
    static const uint8_t value[VXC_SESSION_REPLY_BYTES_MAX];
    struct vxc_command command = fixture_command(VXC_OP_MAP_PUT, "m", "k", NULL);

    command.value = vxc_slice(value, sizeof value);
    assert_int_equal(fixture_run(&w->state, &command)->code, 0);
}

static void writes_after_a_rejected_one_fail_until_the_client_retries_in_order(void **state)
{
    static const int codes[] = {VXC_EBUSY, VXC_ENOTPRIMARY};
    struct client c;

    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        assert_int_equal(open_session(*state, &c, ORDER), ORDER);
        expect_rejection(&c, 1, 0, codes[i]);
        client_expect_error(&c, put(&c, 2, 0), VXC_EBUSY, "an earlier write");
        /* The first one has timed out, but the second will be retried. */
        client_expect_error(&c, put(&c, 3, 1), VXC_EBUSY, "an earlier write");
        expect_success(&c, put(&c, 2, 1));
        expect_success(&c, put(&c, 3, 1));
        client_close(&c);
    }
}

static void a_full_reply_cache_rejects_writes_until_the_client_retries_in_order(void **state)
{
    struct client c;
    uint32_t first;

    (void)open_session(*state, &c, ORDER);
    store_large_value(*state);
    first = put(&c, 1, 0);
    (void)put(&c, 2, 0);
    (void)put(&c, 3, 1); /* its floor frees the cache */
    expect_success(&c, first);
    client_expect_error(&c, first + 1, VXC_EBUSY, "");
    client_expect_error(&c, first + 2, VXC_EBUSY, "");
    expect_success(&c, put(&c, 2, 1));
    expect_success(&c, put(&c, 3, 1));
    client_close(&c);
}

/* The client has lost the rejection with its connection, and retries. */
static void a_rejected_write_is_not_executed_after_a_later_one(void **state)
{
    struct client c;
    uint32_t id;

    (void)open_session(*state, &c, ORDER);
    expect_rejection(&c, 1, 0, VXC_ENOSPC);
    expect_success(&c, put(&c, 2, 0));
    id = put(&c, 1, 0);
    world_commit(*state);
    client_expect_error(&c, id, VXC_ECONFLICT, "a later write");
    expect_success(&c, put(&c, 2, 1));
    client_close(&c);
}

static void a_client_without_the_ordering_feature_may_retry_in_any_order(void **state)
{
    struct client c;

    (void)open_session(*state, &c, SHARED_LOCKS);
    expect_rejection(&c, 1, 0, VXC_EBUSY);
    expect_success(&c, put(&c, 2, 0));
    expect_success(&c, put(&c, 1, 0));
    client_close(&c);
}

static void an_operation_of_a_later_format_is_refused_and_holds_back_no_write(void **state)
{
    const struct vxc_command upgrade = {.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_LATEST};
    struct vxc_message touch = message_of(VXC_KIND_MAP_TOUCH);
    struct vxc_message reply;
    struct world *w;
    struct client c;
    uint32_t id;

    assert_int_equal(world_teardown(state), 0);
    fixture_format = vxc_op_info(VXC_OP_MAP_TOUCH)->format - 1u;
    assert_int_equal(world_setup(state), 0);
    fixture_format = VXC_FORMAT_LATEST;
    w = *state;
    touch.map_touch = (struct vxc_msg_map_touch){.map = text("m"), .key = text("k"), .ttl_ms = 9};
    (void)open_session(w, &c, ORDER);
    w->replica.ready = false; /* its log may hold the migration */
    w->replica.propose_code = VXC_EBUSY;
    client_expect_error(&c, client_send_with_floor(&c, 1, 0, &touch), VXC_EBUSY, "busy");
    w->replica.ready = true;
    w->replica.propose_code = 0;
    id = client_send_with_floor(&c, 1, 0, &touch);
    assert_int_equal(w->replica.proposal_count, 0);
    client_expect_error(&c, id, VXC_EUNSUPPORTED, "newer state format");
    expect_success(&c, put(&c, 2, 0));

    assert_int_equal(fixture_run(&w->state, &upgrade)->code, 0);
    id = client_send_with_floor(&c, 3, 2, &touch);
    world_commit(w);
    client_expect(&c, id, VXC_KIND_TRUTH_REPLY, &reply);
    assert_true(reply.truth_reply.truth);
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(writes_after_a_rejected_one_fail_until_the_client_retries_in_order),
        TEST(a_full_reply_cache_rejects_writes_until_the_client_retries_in_order),
        TEST(a_rejected_write_is_not_executed_after_a_later_one),
        TEST(a_client_without_the_ordering_feature_may_retry_in_any_order),
        TEST(an_operation_of_a_later_format_is_refused_and_holds_back_no_write),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
