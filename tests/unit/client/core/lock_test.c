/* Lock rules that are specific to the C client. tests/scenarios has those that Java shares. */
#include "client/connection/router.h"
#include "unit/client/peer_session.h"

/* Skips the output up to the next request of this kind, and returns its id; 0 = there is none. */
static uint32_t next_request(struct peer *p, uint16_t kind)
{
    struct vxc_frame frame;
    struct vxc_message m;

    while (peer_next(p, &frame, &m)) {
        if (frame.kind == kind) {
            return frame.request_id;
        }
    }
    return 0;
}

static void a_timed_out_acquire_sends_its_cancel_even_at_the_pending_request_limit(void **state)
{
    struct outcome acquire, put;
    struct session_done done;
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    assert_int_equal(peer_submit(&p, VXC_CALL_LOCK_ACQUIRE, p.now_ms + 1, &acquire), 0);
    for (unsigned i = 1; i < VXC_CLIENT_PENDING_MAX; i++) {
        assert_int_equal(peer_submit(&p, VXC_CALL_MAP_PUT, UINT64_MAX, &put), 0);
    }
    assert_int_equal(vxc_core_tick(p.core, ++p.now_ms, NULL), 0);
    assert_int_equal(acquire.code, VXC_ETIMEOUT);
    assert_int_not_equal(next_request(&p, VXC_KIND_LOCK_CANCEL), 0);
    peer_deinit(&p);
}

static void a_lock_whose_release_was_pipelined_is_never_held(void **state)
{
    const struct vxc_message grant = {.kind = VXC_KIND_LOCK_REPLY,
                                      .lock_reply = {.acquired = true, .token = 7}};
    struct outcome acquire, release;
    struct session_done done;
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    assert_int_equal(peer_submit(&p, VXC_CALL_LOCK_ACQUIRE, UINT64_MAX, &acquire), 0);
    assert_int_equal(peer_submit(&p, VXC_CALL_LOCK_RELEASE, p.now_ms + 1, &release), 0);
    assert_int_equal(peer_reply(&p, &grant, next_request(&p, VXC_KIND_LOCK_ACQUIRE)), 0);
    assert_true(acquire.found);
    assert_false(vxc_core_holds_lock(p.core, vxc_slice_of_string("m"), p.now_ms));
    assert_int_equal(vxc_core_tick(p.core, ++p.now_ms, NULL), 0);
    assert_int_equal(release.code, VXC_ETIMEOUT);
    assert_false(vxc_core_holds_lock(p.core, vxc_slice_of_string("m"), p.now_ms));
    peer_deinit(&p);
}

static void a_session_whose_close_has_failed_is_left_to_expire(void **state)
{
    const struct vxc_message queued = {.kind = VXC_KIND_LOCK_REPLY, .lock_reply.queue_position = 1};
    struct outcome acquire, close = {0};
    struct session_done done;
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    assert_int_equal(peer_submit(&p, VXC_CALL_LOCK_ACQUIRE, UINT64_MAX, &acquire), 0);
    assert_int_equal(peer_reply(&p, &queued, next_request(&p, VXC_KIND_LOCK_ACQUIRE)), 0);
    assert_int_equal(vxc_core_close_session(p.core, p.now_ms, UINT64_MAX, &close, on_outcome), 0);
    assert_int_equal(peer_fail(&p, next_request(&p, VXC_KIND_SESSION_CLOSE), VXC_ENOSPC), 0);
    vxc_core_forget_session(p.core);
    assert_int_not_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    assert_int_equal(acquire.code, VXC_ETIMEOUT);
    vxc_core_on_disconnected(p.core, "left");
    open_session(&p, &done);
    assert_int_equal(vxc_core_pending(p.core), 0);
    peer_deinit(&p);
}

static void a_session_abandoned_during_its_resume_is_left_to_expire(void **state)
{
    struct outcome close = {0};
    struct session_done done;
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    vxc_core_on_disconnected(p.core, "cable");
    assert_int_equal(vxc_core_close_session(p.core, p.now_ms, p.now_ms + 1, &close, on_outcome), 0);
    peer_hello(&p);
    (void)next_request(&p, VXC_KIND_SESSION_RESUME);
    assert_int_equal(vxc_core_tick(p.core, ++p.now_ms, NULL), 0);
    assert_int_equal(close.count, 1);
    vxc_core_forget_session(p.core);
    assert_int_not_equal(vxc_core_tick(p.core, p.now_ms, NULL), 0);
    peer_deinit(&p);
}

static void the_connect_timeout_is_short_until_the_session_is_in_doubt(void **state)
{
    static struct vxc_router router;
    const struct vxc_core_options options = {
        .client_name = "test", .ping_interval_ms = 20000, .router = &router};
    struct peer p = {.now_ms = 1000};
    struct session_done done;

    (void)state;
    assert_int_equal(vxc_router_init(&router, "127.0.0.1:1", false, 1, NULL), 0);
    assert_int_equal(vxc_core_create(&options, &p.core), 0);
    open_session(&p, &done);
    vxc_core_on_disconnected(p.core, "silent");
    assert_int_equal(vxc_router_connect_timeout_ms(&router, true), 9000 / 8);
    assert_int_equal(vxc_core_tick(p.core, p.now_ms + 9000, NULL), 0);
    vxc_core_on_disconnected(p.core, "unreachable");
    assert_int_equal(vxc_router_connect_timeout_ms(&router, true), VXC_CLIENT_CONNECT_MS_MAX);
    peer_deinit(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_timed_out_acquire_sends_its_cancel_even_at_the_pending_request_limit),
        cmocka_unit_test(a_lock_whose_release_was_pipelined_is_never_held),
        cmocka_unit_test(a_session_whose_close_has_failed_is_left_to_expire),
        cmocka_unit_test(a_session_abandoned_during_its_resume_is_left_to_expire),
        cmocka_unit_test(the_connect_timeout_is_short_until_the_session_is_in_doubt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
