/* The core judges by its own clock when its session may be over: soon after its connection was
 * closed. */
#include "unit/client/peer_session.h"

enum { GRACE_MS = 3000, DOUBT_MS = 2700 }; /* nine tenths of it */

static void doubts(struct peer *p, uint64_t at_ms, size_t count)
{
    assert_int_equal(vxc_core_due_ms(p->core), at_ms);
    p->now_ms = at_ms - 1;
    assert_int_equal(vxc_core_tick(p->core, p->now_ms, NULL), 0);
    assert_int_equal(peer_notices(p, VXC_NOTICE_SESSION_DOUBTFUL), count - 1);
    p->now_ms = at_ms;
    assert_int_equal(vxc_core_tick(p->core, p->now_ms, NULL), 0);
    assert_int_equal(vxc_core_tick(p->core, p->now_ms, NULL), 0);
    assert_int_equal(peer_notices(p, VXC_NOTICE_SESSION_DOUBTFUL), count);
}

static void lose_connection(struct peer *p, uint64_t closed_ms)
{
    vxc_core_on_closed(p->core, closed_ms);
    vxc_core_on_disconnected(p->core, "closed");
}

static void a_disconnected_session_is_in_doubt_before_its_grace_period_ends(void **state)
{
    struct session_done done;
    struct peer p;

    (void)state;
    peer_init(&p);
    vxc_core_set_close_grace(p.core, GRACE_MS);
    open_session(&p, &done);
    p.now_ms += 1000;
    lose_connection(&p, p.now_ms);
    doubts(&p, p.now_ms + DOUBT_MS, 1);
    /* It lives after all, and the next closing counts anew. */
    resume_session(&p, NULL);
    assert_int_equal(p.last_notice.type, VXC_NOTICE_CONNECTED);
    p.now_ms += 1000;
    /* We look only now, 500 ms after it was closed. */
    lose_connection(&p, p.now_ms - 500);
    doubts(&p, p.now_ms - 500 + DOUBT_MS, 2);
    peer_deinit(&p);
}

/* Connections that never served the session do not make its grace any longer. */
static void the_grace_period_starts_at_the_first_disconnect(void **state)
{
    struct session_done done;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;
    uint64_t closed_ms;

    (void)state;
    peer_init(&p);
    vxc_core_set_close_grace(p.core, GRACE_MS);
    open_session(&p, &done);
    closed_ms = p.now_ms;
    lose_connection(&p, closed_ms);
    p.now_ms += 1000;
    peer_hello(&p);
    assert_true(peer_next(&p, &frame, &m)); /* resume, which nobody answers */
    lose_connection(&p, p.now_ms);
    doubts(&p, closed_ms + DOUBT_MS, 1);
    peer_deinit(&p);
}

static void a_session_without_grace_keeps_its_lease(void **state)
{
    struct session_done done;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    vxc_core_set_close_grace(p.core, GRACE_MS);
    open_session(&p, &done);
    /* Until the server has confirmed it, the grace may count. */
    vxc_core_set_close_grace(p.core, 0);
    assert_true(peer_next(&p, &frame, &m));
    lose_connection(&p, p.now_ms);
    assert_int_equal(vxc_core_due_ms(p.core), p.now_ms + DOUBT_MS);
    resume_session(&p, NULL); /* says it again, and this time it is answered */
    lose_connection(&p, p.now_ms);
    doubts(&p, p.now_ms + 8100, 1);
    peer_deinit(&p);
}

static bool holds(const struct peer *p)
{
    return vxc_core_holds_lock(p->core, vxc_slice_of_string("m"), p->now_ms);
}

/* Nobody has to let time pass in the core for that. */
static void a_lock_counts_as_held_only_while_its_session_is_not_in_doubt(void **state)
{
    struct vxc_message granted = {.kind = VXC_KIND_LOCK_REPLY};
    struct session_done done;
    struct outcome acquired;
    struct vxc_frame frame;
    struct vxc_message m;
    struct peer p;

    (void)state;
    peer_init(&p);
    vxc_core_set_close_grace(p.core, GRACE_MS);
    open_session(&p, &done);
    assert_false(holds(&p));
    assert_int_equal(peer_submit(&p, VXC_CALL_LOCK_ACQUIRE, UINT64_MAX, &acquired), 0);
    assert_true(peer_next(&p, &frame, &m));
    granted.lock_reply.acquired = true;
    granted.lock_reply.token = 7;
    assert_int_equal(peer_reply(&p, &granted, frame.request_id), 0);
    assert_true(holds(&p));
    assert_false(vxc_core_holds_lock(p.core, vxc_slice_of_string("other"), p.now_ms));
    lose_connection(&p, p.now_ms);
    p.now_ms += DOUBT_MS - 1;
    assert_true(holds(&p));
    p.now_ms += 1;
    assert_false(holds(&p));
    resume_session(&p, NULL);
    assert_true(holds(&p));
    p.now_ms += 8100; /* of 9 s of lease, in silence */
    assert_false(holds(&p));
    peer_deinit(&p);
}

/* Returns its request id. A release has no token. */
static uint32_t send_call(struct peer *p, int operation, struct outcome *outcome)
{
    struct vxc_frame frame;
    struct vxc_message m;

    assert_int_equal(peer_submit(p, operation, UINT64_MAX, outcome), 0);
    assert_true(peer_next(p, &frame, &m));
    return frame.request_id;
}

static void grant(struct peer *p, uint32_t request_id, uint64_t token)
{
    const struct vxc_message m = {.kind = VXC_KIND_LOCK_REPLY,
                                  .lock_reply = {.acquired = true, .token = token}};

    assert_int_equal(peer_reply(p, &m, request_id), 0);
}

static void confirm_release(struct peer *p, uint32_t request_id)
{
    const struct vxc_message m = {.kind = VXC_KIND_TRUTH_REPLY, .truth_reply = {.truth = true}};

    assert_int_equal(peer_reply(p, &m, request_id), 0);
}

static void a_lock_is_not_held_if_its_grant_arrives_after_the_release_reply(void **state)
{
    struct session_done done;
    struct outcome acquired, released;
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    const uint32_t acquire = send_call(&p, VXC_CALL_LOCK_ACQUIRE, &acquired);
    confirm_release(&p, send_call(&p, VXC_CALL_LOCK_RELEASE, &released));
    grant(&p, acquire, 7);
    assert_false(holds(&p));
    grant(&p, send_call(&p, VXC_CALL_LOCK_ACQUIRE, &acquired), 8);
    assert_true(holds(&p));
    peer_deinit(&p);
}

static void a_lock_is_not_held_after_a_pipelined_release_acquire_and_release(void **state)
{
    struct session_done done;
    struct outcome acquired, released[2];
    struct peer p;

    (void)state;
    peer_init(&p);
    open_session(&p, &done);
    grant(&p, send_call(&p, VXC_CALL_LOCK_ACQUIRE, &acquired), 7);
    const uint32_t first = send_call(&p, VXC_CALL_LOCK_RELEASE, &released[0]);
    const uint32_t acquire = send_call(&p, VXC_CALL_LOCK_ACQUIRE, &acquired);
    const uint32_t second = send_call(&p, VXC_CALL_LOCK_RELEASE, &released[1]);
    confirm_release(&p, first);
    grant(&p, acquire, 8);
    assert_false(holds(&p));
    confirm_release(&p, second);
    assert_false(holds(&p));
    peer_deinit(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disconnected_session_is_in_doubt_before_its_grace_period_ends),
        cmocka_unit_test(the_grace_period_starts_at_the_first_disconnect),
        cmocka_unit_test(a_session_without_grace_keeps_its_lease),
        cmocka_unit_test(a_lock_counts_as_held_only_while_its_session_is_not_in_doubt),
        cmocka_unit_test(a_lock_is_not_held_if_its_grant_arrives_after_the_release_reply),
        cmocka_unit_test(a_lock_is_not_held_after_a_pipelined_release_acquire_and_release),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
