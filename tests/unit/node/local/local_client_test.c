/* Questions of another thread to the node of its process. A node that nobody drives is a loop that
 * stands still. */
#include "unit/node/embedded_fixture.h"

#include "base/system/clock.h"
#include "node/local/local_client.h"

static const struct vxc_connection_principal anybody = {.user = NULL};

static int ask_status(struct vxc_local_client *talk)
{
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);

    return vxc_local_client_add_stale_ok(talk, &request);
}

static void a_wait_on_a_stalled_loop_times_out_and_the_reply_arrives_later(void **state)
{
    struct vxc_local_client *talk;
    struct place p;
    int number;

    (void)state;
    make_place(&p);
    start(&p);
    talk = vxc_local_client_open(p.node, &anybody, NULL);
    number = ask_status(talk);
    assert_false(vxc_local_client_wait(talk, vxc_clock_now_ms() + 20));
    assert_int_equal(vxc_local_client_reply(talk, number)->code, VXC_ETIMEOUT);
    while (!vxc_local_client_wait(talk, 0)) {
        drive(p.node);
    }
    assert_int_equal(vxc_local_client_reply(talk, number)->code, 0);
    assert_true(vxc_local_client_reply(talk, number)->value.size > 0);
    vxc_local_client_close(talk);
    remove_place(&p);
}

static void a_late_reply_is_not_matched_to_the_next_request(void **state)
{
    struct vxc_request get = vxc_request(VXC_CALL_MAP_GET);
    const struct vxc_reply *reply;
    atomic_bool stops = true;
    struct vxc_local_client *talk;
    struct place p;

    (void)state;
    get.name = get.key = vxc_text("nothing");
    make_place(&p);
    start(&p);
    talk = vxc_local_client_open(p.node, &anybody, &stops);
    assert_int_equal(vxc_local_client_await(talk, ask_status(talk), NULL, NULL), VXC_ECLOSED);
    stops = false;
    assert_int_equal(vxc_node_spawn(p.node, NULL), 0);
    assert_int_equal(
        vxc_local_client_await(talk, vxc_local_client_add_stale_ok(talk, &get), &reply, NULL), 0);
    assert_false(reply->found);
    remove_place(&p);
    assert_int_equal(vxc_local_client_await(talk, ask_status(talk), NULL, NULL), VXC_ECLOSED);
    vxc_local_client_close(talk); /* it outlives the node */
}

static void the_number_of_pending_requests_is_limited(void **state)
{
    struct vxc_local_client *talk;
    struct place p;

    (void)state;
    make_place(&p);
    spawn(&p);
    talk = vxc_local_client_open(p.node, &anybody, NULL);
    for (int i = 0; i < VXC_LOCAL_CLIENT_REQUESTS_MAX; i++) {
        assert_int_equal(ask_status(talk), i);
    }
    assert_int_equal(ask_status(talk), -1);
    assert_int_equal(vxc_local_client_add_hello(talk, vxc_text(""), vxc_text("")), -1);
    assert_true(vxc_local_client_wait(talk, UINT64_MAX));
    assert_int_equal(vxc_local_client_reply(talk, VXC_LOCAL_CLIENT_REQUESTS_MAX - 1)->code, 0);
    assert_int_not_equal(vxc_local_client_reply(talk, -1)->code, 0);
    vxc_local_client_close(talk);
    remove_place(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_wait_on_a_stalled_loop_times_out_and_the_reply_arrives_later),
        cmocka_unit_test(a_late_reply_is_not_matched_to_the_next_request),
        cmocka_unit_test(the_number_of_pending_requests_is_limited),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
