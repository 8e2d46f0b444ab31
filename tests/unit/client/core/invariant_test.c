/* vxc_core_invariant() detects corruption of each of the client core's structures. */
#include "unit/client/peer_session.h"

#include "client/core/internal.h"
#include "lib/corruption.h"

static struct peer peer;
static struct vxc_core *core;
static struct pending_request *waiter, *first, *second;

/* A session with a queued acquire and two writes in flight. */
static int set_up(void **state)
{
    static struct session_done done;
    static struct outcome outcomes[3];
    const struct vxc_message queued = {.kind = VXC_KIND_LOCK_REPLY, .lock_reply.queue_position = 1};
    struct vxc_frame frame;
    struct vxc_message m;

    (void)state;
    peer_init(&peer);
    open_session(&peer, &done);
    assert_int_equal(peer_submit(&peer, VXC_CALL_LOCK_ACQUIRE, 9000, &outcomes[0]), 0);
    assert_true(peer_next(&peer, &frame, &m));
    assert_int_equal(peer_reply(&peer, &queued, frame.request_id), 0);
    assert_int_equal(peer_submit(&peer, VXC_CALL_MAP_PUT, 5000, &outcomes[1]), 0);
    assert_int_equal(peer_submit(&peer, VXC_CALL_MAP_PUT, 5000, &outcomes[2]), 0);
    core = peer.core;
    waiter = TAILQ_FIRST(&core->waiters.list);
    first = TAILQ_FIRST(&core->pending);
    second = TAILQ_NEXT(first, link);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    peer_deinit(&peer);
    return 0;
}

static _Noreturn void verify(void)
{
    vxc_core_invariant(core, 0);
    _exit(0);
}

static void a_consistent_core_passes(void **state)
{
    (void)state;
    assert_detects((void)0, NULL);
}

static void corrupt_request_lists_are_detected(void **state)
{
    (void)state;
    assert_detects(core->pending_count++, "pending_count");
    assert_detects(core->waiters.count++, "waiters.count");
    assert_detects(second->order = first->order, "order_min <= p->order");
    assert_detects(second->sequence = first->sequence, "sequence < p->sequence");
    assert_detects(core->session.floor = first->sequence, "session.floor");
    assert_detects(first->deadline_ms--, "next_due_ms");
    assert_detects(core->waiters.due_ms = UINT64_MAX, "waiters.due_ms");
    assert_detects(waiter->state = PENDING_SENT, "PENDING_QUEUED");
    assert_detects(LIST_REMOVE(waiter, bucket_link), "vxc_core_find_acquire");
}

static void a_corrupt_send_queue_is_detected(void **state)
{
    (void)state;
    assert_detects(core->sent_count++, "sent_count ==");
    assert_detects(core->window.pending.bytes++, "window.pending");
    assert_detects(core->window.sent.writes--, "window.sent");
    assert_detects(core->window.overdue_bytes++, "overdue_bytes");
    assert_detects(core->send.next = waiter, "send.next");
    assert_detects(core->send.is_stopped = true, "is_stopped");
    assert_detects(vxc_core_set_request_state(core, first, PENDING_WAITING), "retry_ms");
}

static void corrupt_output_and_states_are_detected(void **state)
{
    (void)state;
    assert_detects(core->sent_bytes++, "sent_bytes");
    assert_detects(second->end_offset++, "end_offset");
    assert_detects(core->held_replies++, "held_replies");
    assert_detects(core->state = VXC_CORE_DOWN, "sent_count == 0");
    assert_detects(core->session.lost = true, "s->lost");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_consistent_core_passes),
        cmocka_unit_test(corrupt_request_lists_are_detected),
        cmocka_unit_test(a_corrupt_send_queue_is_detected),
        cmocka_unit_test(corrupt_output_and_states_are_detected),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
