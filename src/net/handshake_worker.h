/* Handshakes of TLS, on a thread of their own: one takes as long as a thousand reads.
 *
 *     waiting ── one of VXC_TLS_JOBS_MAX is free ──→ with the thread ──→ back on the loop
 *
 * Begun and outgoing handshakes go first, so that no client waits in the queue twice. New ones of
 * members and of clients alternate. Members get no strict priority, because nobody is authenticated
 * yet and anyone can claim to be one.
 *
 * The loop does not touch stream and buffers of a step that the thread has. A step whose connection
 * closes is dropped unless it is running. Only this folder includes this. */
#ifndef VXC_NET_HANDSHAKE_WORKER_H
#define VXC_NET_HANDSHAKE_WORKER_H

#include "base/bytes.h"
#include "base/error.h"
#include "tls/stream.h"

#include <stdbool.h>
#include <sys/queue.h>
#include <uv.h>

struct vxc_conn;
struct vxc_handshake_worker;

enum vxc_handshake_place { HANDSHAKE_IDLE, HANDSHAKE_WAITS, HANDSHAKE_WORKS };

enum vxc_handshake_priority {
    HANDSHAKE_BEGUN,
    HANDSHAKE_MEMBER,
    HANDSHAKE_CLIENT,
    HANDSHAKE_PRIORITIES
};

struct vxc_handshake {
    TAILQ_ENTRY(vxc_handshake) link;
    enum vxc_handshake_place place;
    struct vxc_conn *conn;                /* NULL: it has gone, and nobody wants to know */
    enum vxc_handshake_priority priority; /* may change only while it is idle */
    bool is_taken;                        /* the thread has started this step; under the lock */
    uint64_t queued_ms;                   /* when this step was added */
    bool is_refused;                      /* by an alert in the clear */
    unsigned steps;                       /* that were taken … */
    size_t size;                          /* … and the bytes that they were given */
    /* the thread's while it works: */
    struct vxc_tls_stream *stream; /* NULL until the first step */
    struct vxc_buffer in;
    size_t used; /* of `in` */
    struct vxc_buffer out;
    int code; /* of vxc_tls_handshake() */
    struct vxc_error err;
};

struct vxc_handshake_worker_hooks {
    void *data;
    /* A step is about to go to the thread; false: the connection is closed instead. */
    bool (*on_begin)(void *data, struct vxc_handshake *shake);
    void (*on_step)(void *data, struct vxc_handshake *shake); /* it is done */
    void (*on_closed)(void *data); /* after vxc_handshake_worker_end(); it may be freed now */
};

/* Starts the thread. VXC_ENOMEM, VXC_EIO. */
int vxc_handshake_worker_start(uv_loop_t *loop, const struct vxc_handshake_worker_hooks *hooks,
                               struct vxc_handshake_worker **shaker, struct vxc_error *err);
/* Ends the thread. */
void vxc_handshake_worker_end(struct vxc_handshake_worker *shaker);
void vxc_handshake_worker_free(struct vxc_handshake_worker *shaker); /* NULL is fine */

/* The next step, with what is in shake->in. */
void vxc_handshake_worker_add(struct vxc_handshake_worker *shaker, struct vxc_handshake *shake);
/* The connection has gone: frees the shake, at once or when the thread gives it back. */
void vxc_handshake_worker_drop(struct vxc_handshake_worker *shaker, struct vxc_handshake *shake);

#endif
