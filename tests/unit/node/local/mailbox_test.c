/* Letters to the thread that drives a node, without a node. */
#include "node/local/mailbox.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct note {
    struct vxc_mailbox_message letter; /* first */
    struct vxc_mailbox *mailbox;
    int opened;
    int order;
    int again; /* is posted so often from within its opening */
};

static int turn;

static void open_note(struct vxc_mailbox_message *letter)
{
    struct note *note = (struct note *)(void *)letter;

    note->opened++;
    note->order = ++turn;
    if (note->again > 0) {
        note->again--;
        assert_true(vxc_mailbox_post(note->mailbox, letter));
    }
}

static struct vxc_mailbox *create(struct vxc_loop **loop)
{
    struct vxc_mailbox *mailbox;

    turn = 0;
    assert_int_equal(vxc_loop_create(loop, NULL), 0);
    mailbox = vxc_mailbox_create(*loop);
    assert_non_null(mailbox);
    return mailbox;
}

static void destroy(struct vxc_mailbox *mailbox, struct vxc_loop *loop)
{
    vxc_mailbox_close(mailbox);
    vxc_mailbox_release(mailbox);
    vxc_loop_free(loop);
}

static void messages_are_delivered_once_and_in_order(void **state)
{
    struct vxc_loop *loop;
    struct vxc_mailbox *mailbox = create(&loop);
    struct note a = {.letter = {.handler = open_note}};
    struct note b = {.letter = {.handler = open_note}};

    (void)state;
    assert_true(vxc_mailbox_post(mailbox, &a.letter));
    assert_true(vxc_mailbox_post(mailbox, &b.letter));
    assert_true(vxc_mailbox_post(mailbox, &a.letter)); /* is posted already */
    vxc_mailbox_dispatch(mailbox);
    vxc_mailbox_dispatch(mailbox);
    assert_int_equal(a.opened, 1);
    assert_int_equal(b.opened, 1);
    assert_true(a.order < b.order);
    destroy(mailbox, loop);
}

static void a_message_reposted_by_its_handler_waits_for_the_next_turn(void **state)
{
    struct vxc_loop *loop;
    struct vxc_mailbox *mailbox = create(&loop);
    struct note a = {.letter = {.handler = open_note}, .mailbox = mailbox, .again = 1};

    (void)state;
    assert_true(vxc_mailbox_post(mailbox, &a.letter));
    vxc_mailbox_dispatch(mailbox);
    assert_int_equal(a.opened, 1);
    vxc_mailbox_dispatch(mailbox);
    assert_int_equal(a.opened, 2);
    destroy(mailbox, loop);
}

static void closing_delivers_queued_messages_and_rejects_new_ones(void **state)
{
    struct vxc_loop *loop;
    struct vxc_mailbox *mailbox = create(&loop);
    struct note a = {.letter = {.handler = open_note}};

    (void)state;
    assert_true(vxc_mailbox_post(mailbox, &a.letter));
    vxc_mailbox_close(mailbox);
    assert_int_equal(a.opened, 1);
    assert_false(vxc_mailbox_post(mailbox, &a.letter));
    vxc_mailbox_release(vxc_mailbox_retain(mailbox));
    vxc_mailbox_release(mailbox);
    vxc_mailbox_release(NULL);
    vxc_loop_free(loop);
}

/* ---- calls ---- */

struct work {
    struct vxc_mailbox *mailbox;
    struct vxc_loop *loop;
    pthread_t by;
    int done;
};

static void do_work(void *data)
{
    struct work *w = data;

    w->by = pthread_self();
    w->done++;
}

static uint64_t on_turn(void *data)
{
    struct work *w = data;

    vxc_mailbox_dispatch(w->mailbox);
    return UINT64_MAX;
}

static void end(void *data)
{
    struct work *w = data;

    do_work(w);
    vxc_loop_stop(w->loop);
}

static void *drive(void *data)
{
    struct work *w = data;

    vxc_mailbox_set_driver(w->mailbox);
    assert_true(vxc_mailbox_is_driver(w->mailbox));
    vxc_loop_run(w->loop);
    vxc_mailbox_end_run(w->mailbox);
    return NULL;
}

static void a_call_runs_on_the_loop_thread_or_inline_if_there_is_none(void **state)
{
    struct work w = {0};
    pthread_t thread;

    (void)state;
    w.mailbox = create(&w.loop);
    vxc_mailbox_call(w.mailbox, do_work, &w);
    assert_true(pthread_equal(w.by, pthread_self()));
    vxc_loop_on_turn(w.loop, on_turn, &w);
    assert_true(vxc_mailbox_begin_run(w.mailbox));
    assert_false(vxc_mailbox_begin_run(w.mailbox));
    assert_true(vxc_mailbox_has_driver(w.mailbox));
    assert_false(vxc_mailbox_is_driver(w.mailbox));
    assert_int_equal(pthread_create(&thread, NULL, drive, &w), 0);
    for (int i = 0; i < 100; i++) {
        vxc_mailbox_call(w.mailbox, do_work, &w);
        assert_true(pthread_equal(w.by, thread));
    }
    vxc_mailbox_call(w.mailbox, end, &w);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_false(vxc_mailbox_has_driver(w.mailbox));
    vxc_mailbox_call(w.mailbox, do_work, &w);
    assert_true(pthread_equal(w.by, pthread_self()));
    assert_int_equal(w.done, 103);
    destroy(w.mailbox, w.loop);
}

static void a_call_that_timed_out_stays_pending_and_runs_once(void **state)
{
    struct work w = {0};
    struct vxc_mailbox_call call = {.work = do_work, .data = &w};
    struct vxc_error err = {0};
    uint64_t posted_us;

    (void)state;
    w.mailbox = create(&w.loop);
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, 5, &err), VXC_ETIMEOUT);
    assert_non_null(strstr(err.text, "stalled"));
    posted_us = call.posted_us;
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, 5, NULL), VXC_ETIMEOUT);
    assert_int_equal(call.posted_us, posted_us);
    vxc_mailbox_dispatch(w.mailbox);
    assert_int_equal(w.done, 1);
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, 0, NULL), VXC_ETIMEOUT);
    vxc_mailbox_close(w.mailbox);
    assert_int_equal(w.done, 2);
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, UINT64_MAX, NULL), VXC_ECLOSED);
    destroy(w.mailbox, w.loop);
}

struct caller {
    struct vxc_mailbox *mailbox;
    struct vxc_mailbox_call *call;
    pthread_t thread;
    int code;
};

static void *await_call(void *data)
{
    struct caller *c = data;

    c->code = vxc_mailbox_await(c->mailbox, c->call, UINT64_MAX, NULL);
    return NULL;
}

static void canceling_a_call_fails_all_its_callers(void **state)
{
    struct work w = {0};
    struct vxc_mailbox_call call = {.work = do_work, .data = &w};
    struct caller callers[4];

    (void)state;
    w.mailbox = create(&w.loop);
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, 0, NULL), VXC_ETIMEOUT);
    for (int i = 0; i < 4; i++) {
        callers[i] = (struct caller){.mailbox = w.mailbox, .call = &call};
        assert_int_equal(pthread_create(&callers[i].thread, NULL, await_call, &callers[i]), 0);
    }
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, 20, NULL), VXC_ETIMEOUT);
    vxc_mailbox_cancel(w.mailbox, &call);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(pthread_join(callers[i].thread, NULL), 0);
        assert_int_equal(callers[i].code, VXC_ECLOSED);
    }
    vxc_mailbox_dispatch(w.mailbox);
    assert_int_equal(vxc_mailbox_await(w.mailbox, &call, UINT64_MAX, NULL), VXC_ECLOSED);
    destroy(w.mailbox, w.loop);
    assert_int_equal(w.done, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages_are_delivered_once_and_in_order),
        cmocka_unit_test(a_message_reposted_by_its_handler_waits_for_the_next_turn),
        cmocka_unit_test(closing_delivers_queued_messages_and_rejects_new_ones),
        cmocka_unit_test(a_call_runs_on_the_loop_thread_or_inline_if_there_is_none),
        cmocka_unit_test(a_call_that_timed_out_stays_pending_and_runs_once),
        cmocka_unit_test(canceling_a_call_fails_all_its_callers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
