/* Callbacks that are held until somebody may run them. */
#include "unit/client/peer_session.h"

#include "base/limits.h"

static void tell_put(struct peer *p, uint64_t index, const char *value, size_t size)
{
    struct vxc_message event = {.kind = VXC_KIND_EVENT_DATA};

    event.event_data.watch = 1;
    event.event_data.index = index;
    event.event_data.type = VXC_NOTICE_PUT;
    event.event_data.kind = VXC_WATCHED_MAP;
    event.event_data.name = vxc_slice_of_string("m");
    event.event_data.value.present = true;
    event.event_data.value.bytes = vxc_slice(value, size);
    assert_int_equal(peer_send(p, &event, VXC_FRAME_EVENT, 0), 0);
}

static void held_callbacks_run_later_in_their_order(void **state)
{
    struct session_done done;
    struct outcome get;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &get), 0);
    assert_true(peer_next(&p, &frame, &m));
    p.notices_count = 0;
    vxc_core_defer_callbacks(p.core, true);
    assert_false(vxc_core_has_deferred_callbacks(p.core));
    assert_int_equal(peer_value(&p, frame.request_id, "answer"), 0);
    tell_put(&p, 5, "event", 5);
    assert_int_equal(get.count, 0);
    assert_int_equal(p.notices_count, 0);
    assert_int_equal(vxc_core_pending(p.core), 1); /* whoever waits for it is not done */
    vxc_core_defer_callbacks(p.core, false);
    assert_true(vxc_core_has_deferred_callbacks(p.core));
    vxc_core_run_deferred_callbacks(p.core);
    assert_int_equal(get.count, 1);
    assert_string_equal(get.value, "answer");
    assert_int_equal(p.notices_count, 1);
    assert_int_equal(p.last_notice.type, VXC_NOTICE_PUT);
    assert_int_equal(p.last_notice.index, 5);
    assert_int_equal(vxc_core_pending(p.core), 0);
    assert_false(vxc_core_has_deferred_callbacks(p.core));
    peer_deinit(&p);
}

static void held_events_over_the_size_limit_are_replaced_by_a_resync(void **state)
{
    enum { SIZE = 64 * 1024 };
    const size_t count = VXC_CLIENT_HELD_BYTES_MAX / SIZE + 10;
    char *value = calloc(1, SIZE);
    struct session_done done;
    struct peer p;

    (void)state;
    assert_non_null(value);
    peer_init(&p);
    open_session(&p, &done);
    p.notices_count = 0;
    vxc_core_defer_callbacks(p.core, true);
    for (size_t i = 0; i < count; i++) {
        if (i == 3) { /* of the connection, the last word counts */
            vxc_core_on_disconnected(p.core, "cable");
            peer_hello(&p);
            resume_session(&p, NULL);
        }
        tell_put(&p, i + 1, value, SIZE);
    }
    vxc_core_defer_callbacks(p.core, false);
    vxc_core_run_deferred_callbacks(p.core);
    assert_int_equal(p.notices[0], VXC_NOTICE_RESYNC);
    assert_int_equal(p.notices[1], VXC_NOTICE_CONNECTED);
    assert_int_equal(peer_notices(&p, VXC_NOTICE_DISCONNECTED), 0);
    assert_in_range(peer_notices(&p, VXC_NOTICE_PUT), 1, 20);
    assert_int_equal(p.last_notice.index, count);
    peer_deinit(&p);
    free(value);
}

/* A client that is freed owes its callbacks too. */
static void freeing_the_client_runs_held_callbacks(void **state)
{
    struct outcome get;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    peer_hello(&p);
    assert_int_equal(peer_submit(&p, VXC_CALL_MAP_GET, UINT64_MAX, &get), 0);
    assert_true(peer_next(&p, &frame, &m));
    vxc_core_defer_callbacks(p.core, true);
    assert_int_equal(peer_value(&p, frame.request_id, NULL), 0);
    vxc_core_defer_callbacks(p.core, false);
    peer_deinit(&p);
    assert_int_equal(get.count, 1);
    assert_int_equal(get.code, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(held_callbacks_run_later_in_their_order),
        cmocka_unit_test(held_events_over_the_size_limit_are_replaced_by_a_resync),
        cmocka_unit_test(freeing_the_client_runs_held_callbacks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
