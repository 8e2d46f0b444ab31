#define _GNU_SOURCE /* pthread_setname_np */
#include "net/handshake_worker.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/planted.h"
#include "base/system/thread.h"

#include <pthread.h>

TAILQ_HEAD(handshake_list, vxc_handshake);

struct vxc_handshake_worker {
    struct vxc_handshake_worker_hooks hooks;
    uv_async_t wakeup; /* wakes the loop to collect and submit steps */
    pthread_t thread;
    struct handshake_list waiting[HANDSHAKE_PRIORITIES]; /* loop thread only */
    unsigned submitted_count[HANDSHAKE_PRIORITIES];      /* submitted and not yet collected */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* under the lock: */
    struct handshake_list submitted[HANDSHAKE_PRIORITIES];
    bool member_was_last; /* the last new handshake was a member's */
    struct handshake_list done;
    bool stopping;
};

static void free_handshake(struct vxc_handshake *handshake)
{
    vxc_tls_stream_free(handshake->stream);
    vxc_buffer_free(&handshake->in);
    vxc_buffer_free(&handshake->out);
    vxc_free(handshake);
}

/* ---- the thread ---- */

static void run_step(struct vxc_handshake *handshake)
{
    struct vxc_slice in = vxc_buffer_slice(&handshake->in);

    handshake->code = vxc_tls_handshake(handshake->stream, &in, &handshake->out, &handshake->err);
    handshake->used = handshake->in.size - in.size;
}

static struct vxc_handshake *next_step(struct vxc_handshake_worker *worker)
{
    struct vxc_handshake *begun = TAILQ_FIRST(&worker->submitted[HANDSHAKE_BEGUN]);
    struct vxc_handshake *member = TAILQ_FIRST(&worker->submitted[HANDSHAKE_MEMBER]);
    struct vxc_handshake *client = TAILQ_FIRST(&worker->submitted[HANDSHAKE_CLIENT]);

    if (begun != NULL && !(VXC_PLANTED(handshake_queued_twice) && client != NULL)) {
        return begun;
    }
    worker->member_was_last = member != NULL && (client == NULL || !worker->member_was_last);
    return worker->member_was_last ? member : client;
}

static void *worker_main(void *data)
{
    struct vxc_handshake_worker *worker = data;
    struct vxc_handshake *handshake;

    (void)pthread_setname_np(pthread_self(), "vxc-tls");
    (void)pthread_mutex_lock(&worker->lock);
    while (!worker->stopping) {
        handshake = next_step(worker);
        if (handshake == NULL) {
            (void)pthread_cond_wait(&worker->changed, &worker->lock);
            continue;
        }
        TAILQ_REMOVE(&worker->submitted[handshake->priority], handshake, link);
        handshake->is_started = true;
        (void)pthread_mutex_unlock(&worker->lock);
        run_step(handshake);
        (void)pthread_mutex_lock(&worker->lock);
        TAILQ_INSERT_TAIL(&worker->done, handshake, link);
        (void)uv_async_send(&worker->wakeup); /* fails on a closing handle only */
    }
    (void)pthread_mutex_unlock(&worker->lock);
    return NULL;
}

/* ---- the loop ---- */

/* Submits waiting steps of this priority to the thread, up to VXC_TLS_JOBS_MAX. */
static void submit_waiting(struct vxc_handshake_worker *worker,
                           enum vxc_handshake_priority priority)
{
    struct handshake_list *waiting = &worker->waiting[priority];
    struct vxc_handshake *handshake;

    while (worker->submitted_count[priority] < VXC_TLS_JOBS_MAX &&
           (handshake = TAILQ_FIRST(waiting)) != NULL) {
        TAILQ_REMOVE(waiting, handshake, link);
        handshake->state = HANDSHAKE_IDLE;
        if (!worker->hooks.on_begin(worker->hooks.data, handshake)) {
            continue;
        }
        handshake->state = HANDSHAKE_SUBMITTED;
        worker->submitted_count[priority]++;
        (void)pthread_mutex_lock(&worker->lock);
        handshake->is_started = false;
        TAILQ_INSERT_TAIL(&worker->submitted[priority], handshake, link);
        (void)pthread_cond_signal(&worker->changed);
        (void)pthread_mutex_unlock(&worker->lock);
    }
}

/* Withdraws a submitted step. Returns false if the thread has already started it. */
static bool withdraw_step(struct vxc_handshake_worker *worker, struct vxc_handshake *handshake)
{
    (void)pthread_mutex_lock(&worker->lock);
    const bool is_withdrawn =
        !handshake->is_started && !VXC_PLANTED(handshake_of_closed_connection);

    if (is_withdrawn) {
        TAILQ_REMOVE(&worker->submitted[handshake->priority], handshake, link);
        worker->submitted_count[handshake->priority]--;
        if (!worker->stopping) {
            (void)uv_async_send(&worker->wakeup); /* a waiting step can take its slot */
        }
    }
    (void)pthread_mutex_unlock(&worker->lock);
    return is_withdrawn;
}

static void on_wakeup(uv_async_t *async)
{
    struct vxc_handshake_worker *worker = async->data;
    struct vxc_handshake *handshake;

    for (;;) {
        (void)pthread_mutex_lock(&worker->lock);
        handshake = TAILQ_FIRST(&worker->done);
        if (handshake != NULL) {
            TAILQ_REMOVE(&worker->done, handshake, link);
        }
        (void)pthread_mutex_unlock(&worker->lock);
        if (handshake == NULL) {
            break;
        }
        worker->submitted_count[handshake->priority]--;
        handshake->priority = HANDSHAKE_BEGUN;
        handshake->state = HANDSHAKE_IDLE;
        if (handshake->conn == NULL) {
            free_handshake(handshake);
        } else {
            worker->hooks.on_step(worker->hooks.data, handshake);
        }
    }
    for (enum vxc_handshake_priority priority = 0; priority < HANDSHAKE_PRIORITIES; priority++) {
        submit_waiting(worker, priority);
    }
}

void vxc_handshake_worker_add(struct vxc_handshake_worker *worker, struct vxc_handshake *handshake)
{
    vxc_check(handshake->state == HANDSHAKE_IDLE);
    handshake->state = HANDSHAKE_WAITING;
    TAILQ_INSERT_TAIL(&worker->waiting[handshake->priority], handshake, link);
    /* Submit from the loop, not inside this call, because on_begin may close the connection. */
    (void)uv_async_send(&worker->wakeup);
}

void vxc_handshake_worker_drop(struct vxc_handshake_worker *worker, struct vxc_handshake *handshake)
{
    handshake->conn = NULL;
    if (handshake->state == HANDSHAKE_SUBMITTED && !withdraw_step(worker, handshake)) {
        return;
    }
    if (handshake->state == HANDSHAKE_WAITING) {
        TAILQ_REMOVE(&worker->waiting[handshake->priority], handshake, link);
    }
    free_handshake(handshake);
}

/* ---- creation and teardown ---- */

int vxc_handshake_worker_start(uv_loop_t *loop, const struct vxc_handshake_worker_hooks *hooks,
                               struct vxc_handshake_worker **out, struct vxc_error *err)
{
    struct vxc_handshake_worker *worker = vxc_calloc(1, sizeof *worker);
    int rv;

    if (worker == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    worker->hooks = *hooks;
    for (size_t i = 0; i < HANDSHAKE_PRIORITIES; i++) {
        TAILQ_INIT(&worker->waiting[i]);
        TAILQ_INIT(&worker->submitted[i]);
    }
    TAILQ_INIT(&worker->done);
    vxc_check(pthread_mutex_init(&worker->lock, NULL) == 0);
    vxc_check(pthread_cond_init(&worker->changed, NULL) == 0);
    rv = vxc_thread_create(&worker->thread, worker_main, worker);
    if (rv != 0) {
        vxc_free(worker);
        return vxc_error_set(err, vxc_error_from_errno(rv),
                             "TLS: cannot start the handshake thread");
    }
    vxc_check(uv_async_init(loop, &worker->wakeup, on_wakeup) == 0); /* needs no new descriptor */
    worker->wakeup.data = worker;
    *out = worker;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    struct vxc_handshake_worker *worker = handle->data;

    worker->hooks.on_closed(worker->hooks.data);
}

void vxc_handshake_worker_stop(struct vxc_handshake_worker *worker)
{
    (void)pthread_mutex_lock(&worker->lock);
    worker->stopping = true;
    (void)pthread_cond_signal(&worker->changed);
    (void)pthread_mutex_unlock(&worker->lock);
    (void)pthread_join(worker->thread, NULL);
    uv_close((uv_handle_t *)&worker->wakeup, on_closed);
}

static void free_all(struct handshake_list *list)
{
    struct vxc_handshake *handshake;

    while ((handshake = TAILQ_FIRST(list)) != NULL) {
        TAILQ_REMOVE(list, handshake, link);
        free_handshake(handshake);
    }
}

void vxc_handshake_worker_free(struct vxc_handshake_worker *worker)
{
    if (worker != NULL) {
        free_all(&worker->done); /* their connections have closed */
        (void)pthread_cond_destroy(&worker->changed);
        (void)pthread_mutex_destroy(&worker->lock);
        vxc_free(worker);
    }
}
