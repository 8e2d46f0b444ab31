#include "node/local/connection.h"

#include "base/limits.h"
#include "base/memory.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

/* A copy of the client's certificate details, with storage for their `problem` text. */
struct peer_certificate {
    struct vxc_client_certificate details;
    char problem[VXC_ERROR_TEXT_MAX];
};

struct vxc_connection {
    struct vxc_mailbox_message message; /* must be first: the handler casts it to the connection */
    struct vxc_mailbox *mailbox;        /* holds a reference */
    struct vxc_listener *listener;
    struct vxc_connection_options options;
    char *user; /* NULL = the program itself, or the certificate's user */
    struct peer_certificate *peer_certificate; /* NULL = none */
    char address[VXC_CONNECTION_ADDRESS_SIZE]; /* "" = none */
    const char *source;
    bool is_exempt_from_limit;
    pthread_mutex_t lock;
    /* Protected by the lock: */
    struct vxc_buffer inbox;
    bool is_disconnected; /* the owner has disconnected */
    bool is_closed;       /* on_close has run */
    bool is_posted;       /* the message is queued, or about to be handled */
    /* Driver thread only: */
    struct vxc_conn *conn;      /* NULL until the first message, and once it is being closed */
    struct vxc_buffer draining; /* swapped with the inbox; retained to reuse its memory */
    bool is_attached, is_closing;
};

struct vxc_connection_options vxc_connection_options(void)
{
    return (struct vxc_connection_options){.struct_size = sizeof(struct vxc_connection_options)};
}

/* Schedules the connection on the driver; the caller holds the lock. False: the node is
 * stopping. */
static bool post_message(struct vxc_connection *c)
{
    if (!c->is_posted) {
        c->is_posted = vxc_mailbox_post(c->mailbox, &c->message);
    }
    return c->is_posted;
}

/* ---- teardown ---- */

/* Whether the owner, the driver and the mailbox are all finished with it. The caller holds the
 * lock. */
static bool is_unreferenced(const struct vxc_connection *c)
{
    return c->is_disconnected && c->is_closed && !c->is_posted;
}

static void destroy(struct vxc_connection *c)
{
    vxc_buffer_free(&c->inbox);
    vxc_buffer_free(&c->draining);
    (void)pthread_mutex_destroy(&c->lock);
    vxc_mailbox_release(c->mailbox);
    vxc_free(c->user);
    vxc_free(c->peer_certificate);
    vxc_free(c);
}

static void on_close(void *data, int code, const char *reason)
{
    struct vxc_connection *c = data;
    bool can_free;

    c->conn = NULL;
    c->options.on_close(c->options.data, code, reason);
    (void)pthread_mutex_lock(&c->lock);
    c->is_closed = true;
    can_free = is_unreferenced(c);
    (void)pthread_mutex_unlock(&c->lock);
    if (can_free) {
        destroy(c);
    }
}

/* ---- on the driver thread ---- */

static void on_frame(void *data, struct vxc_slice frame)
{
    struct vxc_connection *c = data;

    c->options.on_frame(c->options.data, frame.data, frame.size);
}

static void on_ready_for_input(void *data)
{
    struct vxc_connection *c = data;

    (void)pthread_mutex_lock(&c->lock);
    (void)post_message(c);
    (void)pthread_mutex_unlock(&c->lock);
}

/* Feeds the inbox to the listener's connection. Returns true if all of it was processed; otherwise
 * on_can_feed posts the message again. */
static bool pass_inbox_to_listener(struct vxc_connection *c)
{
    struct vxc_buffer filled;

    if (!vxc_conn_is_reading(c->conn)) {
        return false;
    }
    (void)pthread_mutex_lock(&c->lock);
    filled = c->inbox;
    c->inbox = c->draining;
    (void)pthread_mutex_unlock(&c->lock);
    c->draining = filled;
    if (c->draining.size > 0) {
        vxc_conn_feed(c->conn, vxc_buffer_slice(&c->draining));
    }
    vxc_buffer_clear(&c->draining);
    if (c->draining.capacity > VXC_CONN_READ_SIZE) {
        vxc_buffer_free(&c->draining); /* release the memory of a burst */
    }
    return vxc_conn_is_reading(c->conn);
}

static void on_mailbox_message(struct vxc_mailbox_message *message)
{
    struct vxc_connection *c = (struct vxc_connection *)(void *)message;
    const struct vxc_conn_peer peer = {
        .data = c,
        .on_frame = on_frame,
        .on_can_feed = on_ready_for_input,
        .on_close = on_close,
        .acts_as = c->user,
        .certificate = c->peer_certificate == NULL ? NULL : &c->peer_certificate->details,
        .address = c->address[0] != '\0' ? c->address : NULL,
        .source = c->source,
        .is_exempt_from_limit = c->is_exempt_from_limit};
    bool is_disconnected;
    bool is_closed;
    bool can_free;

    (void)pthread_mutex_lock(&c->lock);
    c->is_posted = false; /* any later change posts the message again */
    is_disconnected = c->is_disconnected;
    is_closed = c->is_closed;
    can_free = is_unreferenced(c);
    (void)pthread_mutex_unlock(&c->lock);
    if (can_free) {
        destroy(c);
    }
    if (is_closed) {
        /* its owner may now free it at any time; until it is closed, only this thread can */
        return;
    }
    if (!c->is_attached) {
        int rv = vxc_listener_attach(c->listener, &peer, &c->conn);

        c->is_attached = true;
        if (rv != 0) {
            on_close(c, rv, rv == VXC_ELIMIT ? "too many connections" : vxc_strerror(rv));
            return;
        }
    }
    if (c->conn != NULL && !c->is_closing && pass_inbox_to_listener(c) && is_disconnected) {
        c->is_closing = true;
        vxc_conn_disconnect(c->conn, VXC_ECLOSED, "disconnected", false);
    }
}

/* ---- the owner's side ---- */

static bool copy_certificate(struct vxc_connection *c,
                             const struct vxc_client_certificate *peer_certificate)
{
    if (peer_certificate == NULL) {
        return true;
    }
    c->peer_certificate = vxc_malloc(sizeof *c->peer_certificate);
    if (c->peer_certificate == NULL) {
        return false;
    }
    c->peer_certificate->details = *peer_certificate;
    (void)snprintf(c->peer_certificate->problem, sizeof c->peer_certificate->problem, "%s",
                   peer_certificate->problem);
    c->peer_certificate->details.problem = c->peer_certificate->problem;
    return true;
}

int vxc_connection_open(struct vxc_mailbox *mailbox, struct vxc_listener *listener,
                        const struct vxc_connection_options *options,
                        const struct vxc_connection_principal *principal,
                        struct vxc_connection **out, struct vxc_error *err)
{
    struct vxc_connection_options effective = vxc_connection_options();
    struct vxc_connection *c;
    bool sent;

    if (options == NULL || options->struct_size < sizeof options->struct_size) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "the options are not initialized: call vxc_connection_options() first");
    }
    memcpy(&effective, options,
           options->struct_size < sizeof effective ? options->struct_size : sizeof effective);
    if (effective.on_frame == NULL || effective.on_close == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "a connection needs on_frame and on_close");
    }
    c = vxc_calloc(1, sizeof *c);
    if (c == NULL || (principal->user != NULL && (c->user = vxc_strdup(principal->user)) == NULL) ||
        !copy_certificate(c, principal->certificate)) {
        vxc_free(c == NULL ? NULL : c->user);
        vxc_free(c);
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_init(&c->lock, NULL); /* cannot fail on Linux */
    c->message.handler = on_mailbox_message;
    c->mailbox = vxc_mailbox_retain(mailbox);
    c->listener = listener;
    c->options = effective;
    (void)snprintf(c->address, sizeof c->address, "%s",
                   principal->address != NULL ? principal->address : "");
    c->source = principal->source;
    c->is_exempt_from_limit = principal->is_exempt_from_limit;
    (void)pthread_mutex_lock(&c->lock);
    sent = post_message(c);
    if (sent) {
        *out = c; /* callbacks may need *out; the lock delays them until it is set */
    }
    (void)pthread_mutex_unlock(&c->lock);
    if (!sent) {
        destroy(c);
        return vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
    }
    return 0;
}

int vxc_node_process(struct vxc_connection *c, const void *frames, size_t size)
{
    int rv = 0;

    (void)pthread_mutex_lock(&c->lock);
    if (c->is_closed) {
        rv = VXC_ECLOSED;
    } else if (size > VXC_CONN_INFLIGHT_BYTES_MAX - c->inbox.size) {
        rv = VXC_EBUSY;
    } else if (vxc_buffer_append(&c->inbox, frames, size) != 0) {
        rv = VXC_ENOMEM;
    } else {
        rv = post_message(c) ? 0 : VXC_ECLOSED;
    }
    (void)pthread_mutex_unlock(&c->lock);
    return rv;
}

void vxc_node_disconnect(struct vxc_connection *c)
{
    bool can_free;

    if (c == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&c->lock);
    c->is_disconnected = true;
    can_free = is_unreferenced(c);
    if (!c->is_closed) {
        (void)post_message(c);
    }
    (void)pthread_mutex_unlock(&c->lock);
    if (can_free) {
        destroy(c);
    }
}
