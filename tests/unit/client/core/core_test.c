/* The core without a session: order, deadlines, broken connections, pings, nonsense from the
 * server. */
#include "unit/client/peer.h"

static void requests_are_queued_until_the_hello_and_then_sent_in_order(void **state)
{
    struct outcome get, put;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &put), 0);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &get), 0);
    assert_int_equal(peer_waiting(&p), 0);
    peer_hello(&p);
    assert_int_equal(p.last_notice.type, VXC_NOTICE_CONNECTED);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_MAP_PUT);
    assert_int_equal(frame.flags, VXC_FRAME_REQUEST); /* no session: not sequenced */
    assert_int_equal(peer_value(&p, frame.request_id, NULL), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_MAP_GET);
    assert_int_equal(peer_value(&p, frame.request_id, "v"), 0);
    assert_int_equal(put.count, 1);
    assert_int_equal(put.code, 0);
    assert_int_equal(get.count, 1);
    assert_string_equal(get.value, "v");
    assert_int_equal(vxc_core_pending(p.core), 0);
    peer_deinit(&p);
}

static void a_disconnect_retries_a_read_and_makes_a_write_outcome_unknown(void **state)
{
    struct outcome get, put;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &put), 0);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &get), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_true(peer_next(&p, &frame, &m));
    vxc_core_on_disconnected(p.core, "cable");
    assert_int_equal(put.count, 1);
    assert_int_equal(put.code, VXC_EUNKNOWN);
    assert_int_equal(get.count, 0);
    peer_hello(&p);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_MAP_GET);
    assert_int_equal(peer_value(&p, frame.request_id, "v"), 0);
    assert_int_equal(get.count, 1);
    peer_deinit(&p);
}

static void a_partially_sent_write_is_resent_after_a_disconnect(void **state)
{
    struct outcome first, second;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;
    size_t size;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &first), 0);
    size = peer_waiting(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_COUNTER_ADD, UINT64_MAX, &second), 0);
    peer_take(&p, size + 5); /* the first whole, five bytes of the second */
    vxc_core_on_disconnected(p.core, "cable");
    assert_int_equal(first.code, VXC_EUNKNOWN);
    assert_int_equal(second.count, 0);
    peer_hello(&p);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_COUNTER_ADD);
    peer_deinit(&p);
    assert_int_equal(second.count, 1);
    assert_int_equal(second.code, VXC_ECANCELED);
}

static void a_request_times_out_at_its_deadline_and_a_late_reply_is_ignored(void **state)
{
    struct outcome get, next;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, p.now_ms + 500, &get), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(vxc_core_due_ms(p.core), p.now_ms + 500);
    p.now_ms += 499;
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    assert_int_equal(get.count, 0);
    p.now_ms += 1;
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    assert_int_equal(get.count, 1);
    assert_int_equal(get.code, VXC_ETIMEOUT);
    assert_int_equal(peer_value(&p, frame.request_id, "late"), 0);
    assert_int_equal(get.count, 1);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &next), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(peer_value(&p, frame.request_id, "v"), 0);
    assert_int_equal(next.count, 1);
    peer_deinit(&p);
}

/* Whatever the next connection has come to when the deadline is there. */
static void the_timeout_of_an_unsent_request_names_the_connection_error(void **state)
{
    struct outcome get, put;
    struct peer p;

    (void)state;
    peer_init(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, p.now_ms + 500, &get), 0);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, p.now_ms + 1000, &put), 0);
    vxc_core_on_connected(p.core, p.now_ms);
    vxc_core_on_disconnected(p.core, "cable");
    vxc_core_on_connected(p.core, p.now_ms);
    p.now_ms += 500;
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    assert_int_equal(get.code, VXC_ETIMEOUT);
    assert_string_equal(get.message, "timed out waiting for a response: cable");
    vxc_core_on_disconnected(p.core, "still no cable");
    vxc_core_on_disconnected(p.core, "no plug");
    p.now_ms += 500;
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    assert_string_equal(put.message, "timed out waiting for a response: no plug");
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, p.now_ms + 500, &get), 0);
    p.now_ms += 500;
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    assert_string_equal(get.message, "timed out waiting for a response");
    peer_deinit(&p);
}

static void a_busy_reply_is_retried_with_a_delay_until_the_deadline(void **state)
{
    struct outcome put;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;
    int asked = 0;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, p.now_ms + 2000, &put), 0);
    while (put.count == 0) {
        while (peer_next(&p, &frame, &m)) {
            asked++;
            assert_int_equal(peer_fail(&p, frame.request_id, VXC_EBUSY), 0);
            assert_false(peer_next(&p, &frame, &m)); /* not at once */
        }
        const uint64_t due_ms = vxc_core_due_ms(p.core);
        assert_true(due_ms > p.now_ms);
        assert_true(due_ms <= p.now_ms + 250 || due_ms == 3000);
        p.now_ms = due_ms;
        assert_int_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    }
    assert_true(asked > 5);
    assert_int_equal(put.code, VXC_EBUSY);
    assert_string_equal(put.message, "because of the test");
    peer_deinit(&p);
}

static void an_idle_connection_is_pinged_and_a_silent_one_dropped(void **state)
{
    static const struct vxc_message pong = {.kind = VXC_KIND_PONG};
    struct vxc_error err = {0};
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    p.now_ms = vxc_core_due_ms(p.core);
    assert_int_equal(p.now_ms, 1000 + 20000);
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, &err), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_PING);
    assert_true((frame.flags & VXC_FRAME_PING) != 0);
    assert_int_equal(peer_send(&p, &pong, VXC_FRAME_PONG, frame.request_id), 0);
    p.now_ms = vxc_core_due_ms(p.core);
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, &err), 0);
    assert_true(peer_next(&p, &frame, &m));
    p.now_ms = vxc_core_due_ms(p.core);
    assert_int_equal(vxc_core_tick(p.core, p.now_ms, &err), VXC_ETIMEOUT);
    assert_true(err.text[0] != '\0');
    peer_deinit(&p);
}

static void the_no_response_error_reports_the_time_elapsed_since_connecting(void **state)
{
    struct vxc_error err = {0};
    char expected[64];
    struct peer p;
    uint64_t connected_ms;

    (void)state;
    peer_init(&p);
    connected_ms = p.now_ms;
    vxc_core_on_connected(p.core, p.now_ms);
    do {
        p.now_ms += 100;
    } while (vxc_core_tick(p.core, p.now_ms, &err) == 0 && p.now_ms < 1000000);
    (void)snprintf(expected, sizeof expected, "no response from the server for %llu ms",
                   (unsigned long long)(p.now_ms - connected_ms));
    assert_string_equal(err.text, expected);
    peer_deinit(&p);
}

static void a_not_primary_reply_closes_the_connection_and_the_request_is_resent(void **state)
{
    struct outcome put;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &put), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(peer_fail(&p, frame.request_id, VXC_ENOTPRIMARY), VXC_ENOTPRIMARY);
    vxc_core_on_disconnected(p.core, "not the primary");
    assert_int_equal(put.count, 0); /* refused, hence not unknown */
    p.now_ms += 1000;
    peer_hello(&p);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(frame.kind, VXC_KIND_MAP_PUT);
    peer_deinit(&p);
}

static void a_reply_that_arrives_byte_by_byte_is_reassembled(void **state)
{
    struct vxc_message reply = {.kind = VXC_KIND_VALUE_REPLY};
    struct vxc_buffer bytes = {0};
    struct outcome get;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &get), 0);
    assert_true(peer_next(&p, &frame, &m));
    assert_int_equal(vxc_message_frame(&reply, VXC_FRAME_RESPONSE, frame.request_id, &bytes), 0);
    for (size_t i = 0; i < bytes.size; i++) {
        assert_int_equal(get.count, 0);
        assert_int_equal(vxc_core_input(p.core, vxc_slice(bytes.data + i, 1), p.now_ms, NULL), 0);
    }
    assert_int_equal(get.count, 1);
    vxc_buffer_free(&bytes);
    peer_deinit(&p);
}

static void an_invalid_frame_from_the_server_is_a_connection_error(void **state)
{
    struct vxc_error err = {0};
    struct vxc_message m = {.kind = VXC_KIND_HELLO_REPLY};
    struct vxc_buffer bytes = {0};
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(vxc_message_frame(&m, VXC_FRAME_RESPONSE, 77, &bytes), 0);
    bytes.data[20] ^= 1;
    assert_int_equal(vxc_core_input(p.core, vxc_buffer_slice(&bytes), p.now_ms, &err), VXC_ECRC);
    assert_true(err.text[0] != '\0');
    vxc_core_on_disconnected(p.core, err.text);
    vxc_core_on_connected(p.core, p.now_ms);
    assert_int_not_equal(
        vxc_core_input(p.core, vxc_slice("HTTP/1.1 400 Bad Request\r\n", 26), p.now_ms, &err), 0);
    vxc_core_on_disconnected(p.core, err.text);
    vxc_buffer_free(&bytes);
    peer_deinit(&p);
}

static void an_event_of_an_unknown_kind_is_ignored(void **state)
{
    struct vxc_buffer bytes = {0};
    struct peer p;
    size_t at;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    at = vxc_frame_begin(&bytes, VXC_FRAME_EVENT, 299, 0);
    assert_int_equal(vxc_buffer_append(&bytes, "new", 3), 0);
    assert_int_equal(vxc_frame_finish(&bytes, at), 0);
    assert_int_equal(vxc_core_input(p.core, vxc_buffer_slice(&bytes), p.now_ms, NULL), 0);
    vxc_buffer_free(&bytes);
    peer_deinit(&p);
}

static void requests_over_the_pending_limit_are_rejected(void **state)
{
    static struct outcome outcomes[VXC_CLIENT_PENDING_MAX + 1];
    struct peer p;

    (void)state;
    peer_init(&p);
    for (unsigned i = 0; i < VXC_CLIENT_PENDING_MAX; i++) {
        assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &outcomes[i]), 0);
    }
    assert_int_equal(
        peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &outcomes[VXC_CLIENT_PENDING_MAX]),
        VXC_EBUSY);
    peer_deinit(&p);
    for (unsigned i = 0; i < VXC_CLIENT_PENDING_MAX; i++) {
        assert_int_equal(outcomes[i].count, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_are_queued_until_the_hello_and_then_sent_in_order),
        cmocka_unit_test(a_disconnect_retries_a_read_and_makes_a_write_outcome_unknown),
        cmocka_unit_test(a_partially_sent_write_is_resent_after_a_disconnect),
        cmocka_unit_test(a_request_times_out_at_its_deadline_and_a_late_reply_is_ignored),
        cmocka_unit_test(the_timeout_of_an_unsent_request_names_the_connection_error),
        cmocka_unit_test(a_busy_reply_is_retried_with_a_delay_until_the_deadline),
        cmocka_unit_test(an_idle_connection_is_pinged_and_a_silent_one_dropped),
        cmocka_unit_test(the_no_response_error_reports_the_time_elapsed_since_connecting),
        cmocka_unit_test(a_not_primary_reply_closes_the_connection_and_the_request_is_resent),
        cmocka_unit_test(a_reply_that_arrives_byte_by_byte_is_reassembled),
        cmocka_unit_test(an_invalid_frame_from_the_server_is_a_connection_error),
        cmocka_unit_test(an_event_of_an_unknown_kind_is_ignored),
        cmocka_unit_test(requests_over_the_pending_limit_are_rejected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
