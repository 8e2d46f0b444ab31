#include "node/local/mailbox.h"

#include "base/memory.h"
#include "base/system/clock.h"
#include "base/system/thread.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>

struct vxc_mailbox {
    atomic_uint references;
    atomic_bool has_messages; /* checked without the lock once per turn */
    pthread_mutex_t lock;
    pthread_cond_t done;
    pthread_mutex_t inline_lock; /* serializes inline calls while no thread runs the node */
    /* Protected by the lock: */
    struct vxc_loop *loop; /* NULL once closed */
    struct vxc_mailbox_message *head, *tail;
    bool running;
    bool is_driver_known; /* `driver` is valid */
    pthread_t driver;
};

struct vxc_mailbox *vxc_mailbox_create(struct vxc_loop *loop)
{
    struct vxc_mailbox *m = vxc_calloc(1, sizeof *m);

    if (m != NULL) {
        m->loop = loop;
        atomic_init(&m->references, 1);
        (void)pthread_mutex_init(&m->lock, NULL); /* none of these can fail on Linux */
        (void)pthread_mutex_init(&m->inline_lock, NULL);
        (void)pthread_cond_init(&m->done, NULL);
    }
    return m;
}

struct vxc_mailbox *vxc_mailbox_retain(struct vxc_mailbox *m)
{
    atomic_fetch_add(&m->references, 1);
    return m;
}

void vxc_mailbox_release(struct vxc_mailbox *m)
{
    if (m != NULL && atomic_fetch_sub(&m->references, 1) == 1) {
        (void)pthread_cond_destroy(&m->done); /* no references remain */
        (void)pthread_mutex_destroy(&m->inline_lock);
        (void)pthread_mutex_destroy(&m->lock);
        vxc_free(m);
    }
}

static bool post_locked(struct vxc_mailbox *m, struct vxc_mailbox_message *message)
{
    if (m->loop == NULL) {
        return false;
    }
    if (!message->posted) {
        message->posted = true;
        message->next = NULL;
        if (m->tail != NULL) {
            m->tail->next = message;
        } else {
            m->head = message;
        }
        m->tail = message;
        atomic_store(&m->has_messages, true);
        vxc_loop_wake(m->loop);
    }
    return true;
}

bool vxc_mailbox_post(struct vxc_mailbox *m, struct vxc_mailbox_message *message)
{
    bool posted;

    (void)pthread_mutex_lock(&m->lock);
    posted = post_locked(m, message);
    (void)pthread_mutex_unlock(&m->lock);
    return posted;
}

/* Messages posted during the dispatch wait for the next turn, so that a turn is bounded. */
void vxc_mailbox_dispatch(struct vxc_mailbox *m)
{
    struct vxc_mailbox_message *list;

    if (!atomic_load(&m->has_messages)) {
        return;
    }
    (void)pthread_mutex_lock(&m->lock);
    list = m->head;
    m->head = m->tail = NULL;
    atomic_store(&m->has_messages, false);
    (void)pthread_mutex_unlock(&m->lock);
    while (list != NULL) {
        struct vxc_mailbox_message *message = list;

        (void)pthread_mutex_lock(&m->lock);
        list = message->next;
        message->posted = false; /* the message may now be posted again */
        (void)pthread_mutex_unlock(&m->lock);
        message->handler(message);
    }
}

void vxc_mailbox_close(struct vxc_mailbox *m)
{
    (void)pthread_mutex_lock(&m->lock);
    m->loop = NULL;
    (void)pthread_mutex_unlock(&m->lock);
    vxc_mailbox_dispatch(m);
}

/* ---- calls ---- */

static void handle_call(struct vxc_mailbox_message *message)
{
    struct vxc_mailbox_call *call = (struct vxc_mailbox_call *)(void *)message;
    struct vxc_mailbox *m = call->mailbox;

    call->work(call->data);
    (void)pthread_mutex_lock(&m->lock);
    call->done_total++; /* the caller may free the call as soon as the lock is released */
    (void)pthread_cond_broadcast(&m->done);
    (void)pthread_mutex_unlock(&m->lock);
}

[[nodiscard]] static int await_locked(struct vxc_mailbox *m, struct vxc_mailbox_call *call,
                                      uint64_t timeout_ms, struct vxc_error *err)
{
    uint64_t awaited, posted_ms, deadline_ms;

    if (call->done_total == call->posted_total) {
        call->message.handler = handle_call;
        call->mailbox = m;
        call->posted_us = vxc_clock_now_us();
        if (call->is_canceled || !post_locked(m, &call->message)) {
            return vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
        }
        call->posted_total++;
    }
    /* Another caller may post the call again before this one wakes up. */
    awaited = call->posted_total;
    posted_ms = call->posted_us / 1000;
    deadline_ms = timeout_ms == UINT64_MAX ? UINT64_MAX : posted_ms + timeout_ms;
    while (call->done_total < awaited && !call->is_canceled &&
           vxc_thread_wait(&m->done, &m->lock, deadline_ms)) {
    }
    if (call->done_total >= awaited) {
        return 0;
    }
    if (call->is_canceled) {
        return vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
    }
    return vxc_error_set(err, VXC_ETIMEOUT, "the event loop has been stalled for %" PRIu64 " ms",
                         vxc_clock_now_ms() - posted_ms);
}

int vxc_mailbox_await(struct vxc_mailbox *m, struct vxc_mailbox_call *call, uint64_t timeout_ms,
                      struct vxc_error *err)
{
    int rv;

    (void)pthread_mutex_lock(&m->lock);
    rv = await_locked(m, call, timeout_ms, err);
    (void)pthread_mutex_unlock(&m->lock);
    return rv;
}

void vxc_mailbox_cancel(struct vxc_mailbox *m, struct vxc_mailbox_call *call)
{
    (void)pthread_mutex_lock(&m->lock);
    call->is_canceled = true;
    (void)pthread_cond_broadcast(&m->done);
    (void)pthread_mutex_unlock(&m->lock);
}

static bool is_driver(const struct vxc_mailbox *m)
{
    return m->running && m->is_driver_known && pthread_equal(m->driver, pthread_self());
}

void vxc_mailbox_call(struct vxc_mailbox *m, void (*work)(void *data), void *data)
{
    struct vxc_mailbox_call call = {.work = work, .data = data};
    bool is_done;
    bool running;

    (void)pthread_mutex_lock(&m->lock);
    running = m->running;
    is_done = running && !is_driver(m) && await_locked(m, &call, UINT64_MAX, NULL) == 0;
    (void)pthread_mutex_unlock(&m->lock);
    if (is_done) {
        return;
    }
    if (running) {
        work(data);
        return;
    }
    (void)pthread_mutex_lock(&m->inline_lock);
    work(data);
    (void)pthread_mutex_unlock(&m->inline_lock);
}

/* ---- tracking the driver thread ---- */

bool vxc_mailbox_begin_run(struct vxc_mailbox *m)
{
    bool begun;

    (void)pthread_mutex_lock(&m->lock);
    begun = !m->running;
    m->running = true;
    (void)pthread_mutex_unlock(&m->lock);
    return begun;
}

void vxc_mailbox_set_driver(struct vxc_mailbox *m)
{
    (void)pthread_mutex_lock(&m->lock);
    m->driver = pthread_self();
    m->is_driver_known = true;
    (void)pthread_mutex_unlock(&m->lock);
}

/* Drains the queue first, because its senders wait for a driver. Later calls run inline. */
void vxc_mailbox_end_run(struct vxc_mailbox *m)
{
    for (bool running = true; running;) {
        vxc_mailbox_dispatch(m);
        (void)pthread_mutex_lock(&m->lock);
        running = m->running = m->head != NULL;
        m->is_driver_known = m->is_driver_known && running;
        (void)pthread_mutex_unlock(&m->lock);
    }
}

bool vxc_mailbox_has_driver(struct vxc_mailbox *m)
{
    bool result;

    (void)pthread_mutex_lock(&m->lock);
    result = m->running;
    (void)pthread_mutex_unlock(&m->lock);
    return result;
}

bool vxc_mailbox_is_driver(struct vxc_mailbox *m)
{
    bool result;

    (void)pthread_mutex_lock(&m->lock);
    result = is_driver(m);
    (void)pthread_mutex_unlock(&m->lock);
    return result;
}
