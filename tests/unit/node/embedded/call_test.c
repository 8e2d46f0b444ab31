/* Requests of the program to its own node, whoever drives it. */
#include "unit/node/embedded_fixture.h"

#include "node/node_internal.h"
#include "vxc/client.h"

#include <poll.h>
#include <string.h>

#include "lib/environment.h"

static void ask_all(struct vxc_node *node)
{
    struct vxc_request put = vxc_request(VXC_CALL_MAP_PUT);
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);
    struct vxc_request scan = vxc_request(VXC_CALL_MAP_SCAN);
    struct vxc_bytes key, value;
    struct vxc_reply reply;

    put.name = get.name = scan.name = vxc_text("greetings");
    put.key = get.key = vxc_text("hello");
    put.value = vxc_text("world");
    put.timeout_ms = get.timeout_ms = scan.timeout_ms = TEST_HANG_MS;
    assert_int_equal(vxc_node_call(node, &put, NULL), 0);
    assert_int_equal(vxc_node_call(node, &get, &reply), 0);
    assert_true(reply.found);
    assert_string_equal(reply.value.data, "world");
    vxc_reply_free(&reply);
    scan.what = VXC_ROWS_ENTRIES;
    assert_int_equal(vxc_node_call(node, &scan, &reply), 0);
    assert_true(vxc_rows_next(&reply.rows, &key, &value));
    assert_memory_equal(key.data, "hello", 5);
    assert_false(vxc_rows_next(&reply.rows, &key, &value));
    vxc_reply_free(&reply);
}

static void a_call_runs_the_event_loop_if_no_thread_does(void **state)
{
    struct place p;

    (void)state;
    make_place(&p);
    start(&p);
    ask_all(p.node);
    remove_place(&p);
}

static void a_spawned_node_answers_calls_from_another_thread(void **state)
{
    struct place p;

    (void)state;
    make_place(&p);
    spawn(&p);
    for (int i = 0; i < 100; i++) {
        ask_all(p.node);
    }
    remove_place(&p);
}

static void expect(struct vxc_node *node, const struct vxc_request *request, int code,
                   const char *text)
{
    struct vxc_reply reply;

    assert_int_equal(vxc_node_call(node, request, &reply), code);
    assert_int_equal(reply.code, code);
    assert_non_null(strstr(reply.message, text));
    vxc_reply_free(&reply);
}

static void invalid_calls_are_rejected_with_a_reason(void **state)
{
    struct vxc_request acquire = vxc_request(VXC_CALL_LOCK_ACQUIRE), none = vxc_request(7);
    struct vxc_request size = vxc_request(VXC_CALL_MAP_SIZE);
    struct place p;

    (void)state;
    acquire.name = size.name = vxc_text("x");
    make_place(&p);
    expect(NULL, &size, VXC_EINVAL, "the node is NULL");
    assert_int_equal(vxc_node_create(&p.options, &p.node, NULL), 0);
    expect(p.node, &size, VXC_EINVAL, "not started");
    vxc_node_free(p.node);
    start(&p);
    expect(p.node, NULL, VXC_EINVAL, "the request is NULL");
    expect(p.node, &acquire, VXC_EINVAL, "vxc_node_connect()");
    expect(p.node, &none, VXC_EINVAL, "");
    vxc_node_stop(p.node);
    while (vxc_node_dispatch(p.node)) {
    }
    expect(p.node, &size, VXC_ECLOSED, "");
    remove_place(&p);
}

static atomic_bool is_hanging;

static void hang(struct vxc_mailbox_message *letter)
{
    (void)letter;
    while (atomic_load(&is_hanging)) {
        (void)poll(NULL, 0, 1);
    }
}

static void a_timeout_says_whether_the_request_may_take_effect(void **state)
{
    static struct vxc_mailbox_message letter = {.handler = hang};
    struct vxc_request size = vxc_request(VXC_CALL_MAP_SIZE), put = vxc_request(VXC_CALL_MAP_PUT);
    struct place p;

    (void)state;
    size.name = put.name = put.key = put.value = vxc_text("x");
    size.timeout_ms = put.timeout_ms = 10;
    make_place(&p);
    spawn(&p);
    atomic_store(&is_hanging, true);
    assert_true(vxc_mailbox_post(p.node->mailbox, &letter));
    expect(p.node, &size, VXC_ETIMEOUT, "timed out waiting for a response");
    expect(p.node, &put, VXC_ETIMEOUT, "may still take effect");
    atomic_store(&is_hanging, false);
    size.timeout_ms = -1;
    size.flags = VXC_REQUEST_STALE;
    assert_int_equal(vxc_node_call_within(p.node, &size, 60000, NULL), 0);
    remove_place(&p);
}

static void null_options_are_rejected_with_einval(void **state)
{
    struct vxc_connection *connection;
    struct vxc_error err = {0};
    struct place p;

    (void)state;
    make_place(&p);
    start(&p);
    assert_int_equal(vxc_node_connect(p.node, NULL, &connection, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "vxc_connection_options()"));
    assert_int_equal(vxc_node_restore(NULL, NULL, &err), VXC_EINVAL);
    assert_non_null(strstr(err.text, "vxc_restore_options()"));
    assert_int_equal(vxc_node_options_environment(NULL, &err), VXC_EINVAL);
    remove_place(&p);
}

static void localhost_binds_to_the_ipv4_loopback_address(void **state)
{
    struct place p;

    (void)state;
    make_place(&p);
    p.options.host = "localhost";
    start(&p);
    assert_memory_equal(vxc_node_address(p.node), "127.0.0.1:", 10);
    remove_place(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_runs_the_event_loop_if_no_thread_does),
        cmocka_unit_test(a_spawned_node_answers_calls_from_another_thread),
        cmocka_unit_test(invalid_calls_are_rejected_with_a_reason),
        cmocka_unit_test(a_timeout_says_whether_the_request_may_take_effect),
        cmocka_unit_test(null_options_are_rejected_with_einval),
        cmocka_unit_test(localhost_binds_to_the_ipv4_loopback_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
