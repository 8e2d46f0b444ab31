/* Runs TLS handshakes on a separate thread, because each costs as much as a thousand reads.
 *
 * A handshake proceeds in steps. A step waits until fewer than VXC_TLS_JOBS_MAX of its priority are
 * with the thread, runs there, and returns to the loop.
 *
 * Begun and outgoing handshakes go first, so that no client waits in the queue twice. New ones of
 * members and of clients alternate. Members get no strict priority, because the claim to be one is
 * not authenticated yet.
 *
 * The loop does not touch the stream and buffers of a submitted step. A step whose connection
 * closes is dropped unless it is running. Private to src/net.
 */
#ifndef VXC_NET_HANDSHAKE_WORKER_H
#define VXC_NET_HANDSHAKE_WORKER_H

#include "base/bytes.h"
#include "base/error.h"
#include "tls/stream.h"

#include <sys/queue.h>
#include <uv.h>

struct vxc_conn;
struct vxc_handshake_worker;

enum vxc_handshake_state { HANDSHAKE_IDLE, HANDSHAKE_WAITING, HANDSHAKE_SUBMITTED };

enum vxc_handshake_priority {
    HANDSHAKE_BEGUN,
    HANDSHAKE_MEMBER,
    HANDSHAKE_CLIENT,
    HANDSHAKE_PRIORITIES
};

struct vxc_handshake {
    TAILQ_ENTRY(vxc_handshake) link;
    enum vxc_handshake_state state;
    struct vxc_conn *conn;                /* NULL: the connection has closed */
    enum vxc_handshake_priority priority; /* may change only while it is idle */
    bool is_started;                      /* the thread has started this step; under the lock */
    uint64_t queued_ms;                   /* when this step was added */
    bool is_refused;                      /* the remote side sent a plaintext alert */
    unsigned steps;                       /* completed steps */
    size_t size;                          /* input bytes of all steps */
    /* owned by the thread while the step is submitted: */
    struct vxc_tls_stream *stream; /* NULL until the first step */
    struct vxc_buffer in;
    size_t used; /* consumed bytes of `in` */
    struct vxc_buffer out;
    int code; /* result of vxc_tls_handshake() */
    struct vxc_error err;
};

struct vxc_handshake_worker_hooks {
    void *data;
    /* Called before a step is submitted to the thread. Returns false if it has closed the
     * connection. */
    bool (*on_begin)(void *data, struct vxc_handshake *handshake);
    void (*on_step)(void *data, struct vxc_handshake *handshake); /* a step has completed */
    void (*on_closed)(void *data); /* after the stop; the worker may now be freed */
};

/* Starts the thread. VXC_ENOMEM, VXC_EIO. */
[[nodiscard]] int vxc_handshake_worker_start(uv_loop_t *loop,
                                             const struct vxc_handshake_worker_hooks *hooks,
                                             struct vxc_handshake_worker **worker,
                                             struct vxc_error *err);
void vxc_handshake_worker_stop(struct vxc_handshake_worker *worker);
void vxc_handshake_worker_free(struct vxc_handshake_worker *worker); /* accepts NULL */

/* Queues the next step, whose input is handshake->in. */
void vxc_handshake_worker_add(struct vxc_handshake_worker *worker, struct vxc_handshake *handshake);
/* Frees the handshake, immediately or when the thread has finished its step. */
void vxc_handshake_worker_drop(struct vxc_handshake_worker *worker,
                               struct vxc_handshake *handshake);

#endif
