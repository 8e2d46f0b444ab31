#define _GNU_SOURCE /* pthread_setname_np */
#include "net/handshake_worker.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/planted.h"
#include "base/system/thread.h"

#include <pthread.h>

TAILQ_HEAD(shakes, vxc_handshake);

struct vxc_handshake_worker {
    struct vxc_handshake_worker_hooks hooks;
    uv_async_t back; /* wakes the loop to collect and submit steps */
    pthread_t thread;
    struct shakes waiting[HANDSHAKE_PRIORITIES]; /* loop thread only */
    unsigned working[HANDSHAKE_PRIORITIES];      /* submitted and not yet collected */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* under the lock: */
    struct shakes given[HANDSHAKE_PRIORITIES];
    bool member_was_last; /* the last new handshake was a member's */
    struct shakes done;
    bool ends;
};

static void free_shake(struct vxc_handshake *shake)
{
    vxc_tls_stream_free(shake->stream);
    vxc_buffer_free(&shake->in);
    vxc_buffer_free(&shake->out);
    vxc_free(shake);
}

/* ---- the thread ---- */

static void take_step(struct vxc_handshake *shake)
{
    struct vxc_slice in = vxc_buffer_slice(&shake->in);

    shake->code = vxc_tls_handshake(shake->stream, &in, &shake->out, &shake->err);
    shake->used = shake->in.size - in.size;
}

static struct vxc_handshake *choose(struct vxc_handshake_worker *shaker)
{
    struct vxc_handshake *begun = TAILQ_FIRST(&shaker->given[HANDSHAKE_BEGUN]);
    struct vxc_handshake *member = TAILQ_FIRST(&shaker->given[HANDSHAKE_MEMBER]);
    struct vxc_handshake *client = TAILQ_FIRST(&shaker->given[HANDSHAKE_CLIENT]);

    if (begun != NULL && !(VXC_PLANTED(handshake_queued_twice) && client != NULL)) {
        return begun;
    }
    shaker->member_was_last = member != NULL && (client == NULL || !shaker->member_was_last);
    return shaker->member_was_last ? member : client;
}

static void *run(void *data)
{
    struct vxc_handshake_worker *shaker = data;
    struct vxc_handshake *shake;

    (void)pthread_setname_np(pthread_self(), "vxc-tls");
    (void)pthread_mutex_lock(&shaker->lock);
    while (!shaker->ends) {
        shake = choose(shaker);
        if (shake == NULL) {
            (void)pthread_cond_wait(&shaker->changed, &shaker->lock);
            continue;
        }
        TAILQ_REMOVE(&shaker->given[shake->priority], shake, link);
        shake->is_taken = true;
        (void)pthread_mutex_unlock(&shaker->lock);
        take_step(shake);
        (void)pthread_mutex_lock(&shaker->lock);
        TAILQ_INSERT_TAIL(&shaker->done, shake, link);
        (void)uv_async_send(&shaker->back); /* fails on a closing handle only */
    }
    (void)pthread_mutex_unlock(&shaker->lock);
    return NULL;
}

/* ---- the loop ---- */

/* Submits waiting steps of this priority to the thread, up to VXC_TLS_JOBS_MAX. */
static void give(struct vxc_handshake_worker *shaker, enum vxc_handshake_priority priority)
{
    struct shakes *waiting = &shaker->waiting[priority];
    struct vxc_handshake *shake;

    while (shaker->working[priority] < VXC_TLS_JOBS_MAX && (shake = TAILQ_FIRST(waiting)) != NULL) {
        TAILQ_REMOVE(waiting, shake, link);
        shake->place = HANDSHAKE_IDLE;
        if (!shaker->hooks.on_begin(shaker->hooks.data, shake)) {
            continue;
        }
        shake->place = HANDSHAKE_WORKS;
        shaker->working[priority]++;
        (void)pthread_mutex_lock(&shaker->lock);
        shake->is_taken = false;
        TAILQ_INSERT_TAIL(&shaker->given[priority], shake, link);
        (void)pthread_cond_signal(&shaker->changed);
        (void)pthread_mutex_unlock(&shaker->lock);
    }
}

/* Withdraws a submitted step. Returns false if the thread has already started it. */
static bool recall(struct vxc_handshake_worker *shaker, struct vxc_handshake *shake)
{
    (void)pthread_mutex_lock(&shaker->lock);
    const bool is_recalled = !shake->is_taken && !VXC_PLANTED(handshake_of_closed_connection);

    if (is_recalled) {
        TAILQ_REMOVE(&shaker->given[shake->priority], shake, link);
        shaker->working[shake->priority]--;
        if (!shaker->ends) {
            (void)uv_async_send(&shaker->back); /* a waiting step can take its slot */
        }
    }
    (void)pthread_mutex_unlock(&shaker->lock);
    return is_recalled;
}

static void on_back(uv_async_t *async)
{
    struct vxc_handshake_worker *shaker = async->data;
    struct vxc_handshake *shake;

    for (;;) {
        (void)pthread_mutex_lock(&shaker->lock);
        shake = TAILQ_FIRST(&shaker->done);
        if (shake != NULL) {
            TAILQ_REMOVE(&shaker->done, shake, link);
        }
        (void)pthread_mutex_unlock(&shaker->lock);
        if (shake == NULL) {
            break;
        }
        shaker->working[shake->priority]--;
        shake->priority = HANDSHAKE_BEGUN;
        shake->place = HANDSHAKE_IDLE;
        if (shake->conn == NULL) {
            free_shake(shake);
        } else {
            shaker->hooks.on_step(shaker->hooks.data, shake);
        }
    }
    for (enum vxc_handshake_priority priority = 0; priority < HANDSHAKE_PRIORITIES; priority++) {
        give(shaker, priority);
    }
}

void vxc_handshake_worker_add(struct vxc_handshake_worker *shaker, struct vxc_handshake *shake)
{
    vxc_check(shake->place == HANDSHAKE_IDLE);
    shake->place = HANDSHAKE_WAITS;
    TAILQ_INSERT_TAIL(&shaker->waiting[shake->priority], shake, link);
    /* Submit from the loop, not inside this call, because on_begin may close the connection. */
    (void)uv_async_send(&shaker->back);
}

void vxc_handshake_worker_drop(struct vxc_handshake_worker *shaker, struct vxc_handshake *shake)
{
    shake->conn = NULL;
    if (shake->place == HANDSHAKE_WORKS && !recall(shaker, shake)) {
        return;
    }
    if (shake->place == HANDSHAKE_WAITS) {
        TAILQ_REMOVE(&shaker->waiting[shake->priority], shake, link);
    }
    free_shake(shake);
}

/* ---- creation and teardown ---- */

int vxc_handshake_worker_start(uv_loop_t *loop, const struct vxc_handshake_worker_hooks *hooks,
                               struct vxc_handshake_worker **out, struct vxc_error *err)
{
    struct vxc_handshake_worker *shaker = vxc_calloc(1, sizeof *shaker);
    int rv;

    if (shaker == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    shaker->hooks = *hooks;
    for (size_t i = 0; i < HANDSHAKE_PRIORITIES; i++) {
        TAILQ_INIT(&shaker->waiting[i]);
        TAILQ_INIT(&shaker->given[i]);
    }
    TAILQ_INIT(&shaker->done);
    vxc_check(pthread_mutex_init(&shaker->lock, NULL) == 0);
    vxc_check(pthread_cond_init(&shaker->changed, NULL) == 0);
    rv = vxc_thread_create(&shaker->thread, run, shaker);
    if (rv != 0) {
        vxc_free(shaker);
        return vxc_error_set(err, vxc_error_from_errno(rv),
                             "TLS: cannot start the handshake thread");
    }
    vxc_check(uv_async_init(loop, &shaker->back, on_back) == 0); /* needs no new descriptor */
    shaker->back.data = shaker;
    *out = shaker;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    struct vxc_handshake_worker *shaker = handle->data;

    shaker->hooks.on_closed(shaker->hooks.data);
}

void vxc_handshake_worker_end(struct vxc_handshake_worker *shaker)
{
    (void)pthread_mutex_lock(&shaker->lock);
    shaker->ends = true;
    (void)pthread_cond_signal(&shaker->changed);
    (void)pthread_mutex_unlock(&shaker->lock);
    (void)pthread_join(shaker->thread, NULL);
    uv_close((uv_handle_t *)&shaker->back, on_closed);
}

static void free_all(struct shakes *list)
{
    struct vxc_handshake *shake;

    while ((shake = TAILQ_FIRST(list)) != NULL) {
        TAILQ_REMOVE(list, shake, link);
        free_shake(shake);
    }
}

void vxc_handshake_worker_free(struct vxc_handshake_worker *shaker)
{
    if (shaker != NULL) {
        free_all(&shaker->done); /* their connections have closed */
        (void)pthread_cond_destroy(&shaker->changed);
        (void)pthread_mutex_destroy(&shaker->lock);
        vxc_free(shaker);
    }
}
