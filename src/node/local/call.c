/* Requests of the program that embeds the node, as it would give them to a client: each over a
 * connection without a socket of its own (connection.c). */
#include "node/node_internal.h"

#include "base/memory.h"
#include "client/payload.h"
#include "wire/frame.h"

#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <time.h>

enum { REQUEST_ID = 1, HELLO_ID = 2 };

/* Two have it, the caller and the connection; the last of them frees it. */
struct call {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    int users;
    int operation;
    bool done;
    struct vxc_reply reply; /* owned */
};

/* With the lock, which is gone afterwards. */
static void let_go(struct call *call)
{
    const bool last = --call->users == 0;

    (void)pthread_mutex_unlock(&call->lock);
    if (last) {
        vxc_reply_free(&call->reply);
        (void)pthread_cond_destroy(&call->changed);
        (void)pthread_mutex_destroy(&call->lock);
        vxc_free(call);
    }
}

static void finish(struct call *call, const struct vxc_reply *reply)
{
    if (!call->done) {
        vxc_reply_copy_result(&call->reply, reply, call->operation);
        call->done = true;
        (void)pthread_cond_signal(&call->changed);
    }
}

static void on_frame(void *data, const void *bytes, size_t size)
{
    struct call *call = data;
    struct vxc_error text = {0};
    struct vxc_reply reply;
    struct vxc_frame frame;
    uint32_t need;

    if (vxc_frame_decode(vxc_slice(bytes, size), VXC_FRAME_SIZE_MAX, &frame, &need) != 0 ||
        (frame.flags & VXC_FRAME_RESPONSE) == 0) {
        return; /* an event: nobody asked for one */
    }
    if (frame.kind == VXC_KIND_HELLO_REPLY) {
        return; /* the staleness limit is set; an error in its place fails the call */
    }
    vxc_payload_read_reply(frame.kind, frame.payload, &reply, &text);
    (void)pthread_mutex_lock(&call->lock);
    finish(call, &reply);
    (void)pthread_mutex_unlock(&call->lock);
}

static void on_close(void *data, int code, const char *reason)
{
    struct vxc_reply reply = {.code = code, .message = reason};
    struct vxc_error unknown = {0};
    struct call *call = data;

    /* Only at the connection limit has the node certainly not received the request. */
    if (!vxc_operation_is_read(call->operation) && code != VXC_ELIMIT) {
        reply.code =
            vxc_error_set(&unknown, VXC_EUNKNOWN, "%.400s; the outcome is unknown", reason);
        reply.message = unknown.text;
    }
    (void)pthread_mutex_lock(&call->lock);
    finish(call, &reply);
    let_go(call);
}

/* ---- waiting ---- */

static void wait_for_driver(struct call *call, uint64_t deadline_ms)
{
    const struct timespec at = {.tv_sec = (time_t)(deadline_ms / 1000),
                                .tv_nsec = (long)(deadline_ms % 1000) * 1000000};
    int rv = 0;

    (void)pthread_mutex_lock(&call->lock);
    while (!call->done && rv == 0) {
        rv = deadline_ms == UINT64_MAX ? pthread_cond_wait(&call->changed, &call->lock)
                                       : pthread_cond_timedwait(&call->changed, &call->lock, &at);
    }
    (void)pthread_mutex_unlock(&call->lock);
}

/* Nobody else drives, so nobody else writes `done`. */
static void drive_meanwhile(struct vxc_node *n, const struct call *call, uint64_t deadline_ms)
{
    bool goes_on = true;

    while (!call->done && goes_on) {
        const uint64_t now_ms = vxc_clock_ms(n->clock);
        struct pollfd fd = {.fd = vxc_node_fd(n), .events = POLLIN};
        int wait_ms = vxc_node_timeout_ms(n);

        if (now_ms >= deadline_ms) {
            return;
        }
        if (deadline_ms - now_ms < INT_MAX &&
            (wait_ms < 0 || (int)(deadline_ms - now_ms) < wait_ms)) {
            wait_ms = (int)(deadline_ms - now_ms);
        }
        (void)poll(&fd, 1, wait_ms); /* interrupted or not: a look does no harm */
        goes_on = vxc_node_dispatch(n);
    }
}

/* ---- all of it ---- */

/* What goes on after its answer belongs to a session or a connection, and this one ends at once. */
static bool needs_connection(int operation)
{
    switch (operation) {
    case VXC_CALL_LOCK_ACQUIRE:
    case VXC_CALL_LOCK_CANCEL:
    case VXC_CALL_LOCK_RELEASE:
    case VXC_CALL_NODE_JOIN:
    case VXC_CALL_NODE_SET_INFO:
    case VXC_CALL_NODE_LEAVE:
    case VXC_CALL_WATCH_ADD:
    case VXC_CALL_WATCH_REMOVE:
    case VXC_CALL_SNAPSHOT_BEGIN:
    case VXC_CALL_SNAPSHOT_GET:
    case VXC_CALL_SNAPSHOT_READ:
    case VXC_CALL_SNAPSHOT_END:
        return true;
    default:
        return false;
    }
}

static int check(struct vxc_node *n, const struct vxc_request *request, struct vxc_error *err)
{
    if (n == NULL || request == NULL) {
        return vxc_error_set(err, VXC_EINVAL, "the %s is NULL", n == NULL ? "node" : "request");
    }
    if (!vxc_node_is_started(n)) {
        return vxc_error_set(err, VXC_EINVAL, "the node is not started");
    }
    if (n->dispatching || vxc_mailbox_is_driver(n->mailbox)) {
        return vxc_error_set(err, VXC_EINVAL, "cannot wait for a response inside a callback");
    }
    if (needs_connection(request->operation)) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "operation %d requires a session or a connection: use a client, or vxc_node_connect()",
            request->operation);
    }
    return 0;
}

static int encode(const struct vxc_request *request, struct vxc_buffer *out, struct vxc_error *err)
{
    const bool stale =
        vxc_operation_is_read(request->operation) && (request->flags & VXC_REQUEST_STALE) != 0;
    const size_t offset =
        vxc_frame_begin(out, stale ? VXC_FRAME_REQUEST | VXC_FRAME_STALE : VXC_FRAME_REQUEST,
                        (uint16_t)request->operation, REQUEST_ID);
    int rv = vxc_payload_write(request, out, err);

    rv = rv != 0 ? rv : vxc_frame_finish(out, offset);
    return rv == 0 || (err->text[0] != '\0') ? rv : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}

static int encode_limit(uint32_t max_staleness_ms, struct vxc_buffer *out, struct vxc_error *err)
{
    struct vxc_message m = {.kind = VXC_KIND_HELLO};
    int rv;

    m.hello = (struct vxc_msg_hello){.version_min = VXC_PROTOCOL_VERSION,
                                     .version_max = VXC_PROTOCOL_VERSION,
                                     .max_staleness_ms = max_staleness_ms};
    rv = max_staleness_ms == 0 ? 0 : vxc_message_frame(&m, VXC_FRAME_REQUEST, HELLO_ID, out);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}

static struct call *new_call(void)
{
    struct call *call = vxc_calloc(1, sizeof *call);
    pthread_condattr_t attributes;

    if (call != NULL) {
        /* None of these can fail on Linux for a valid argument. */
        (void)pthread_condattr_init(&attributes);
        (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
        (void)pthread_cond_init(&call->changed, &attributes);
        (void)pthread_condattr_destroy(&attributes);
        (void)pthread_mutex_init(&call->lock, NULL);
        call->users = 1;
        call->reply.message = "";
    }
    return call;
}

static uint64_t deadline_of(const struct vxc_node *n, const struct vxc_request *request)
{
    const int64_t timeout_ms = request->timeout_ms == 0 ? VXC_NODE_CALL_MS : request->timeout_ms;

    return timeout_ms < 0 ? UINT64_MAX : vxc_clock_ms(n->clock) + (uint64_t)timeout_ms;
}

/* The reply goes to *reply, and belongs to it. */
static int ask(struct vxc_node *n, const struct vxc_request *request, struct vxc_slice frame,
               struct vxc_reply *reply, struct vxc_error *err)
{
    struct vxc_connection_options options = vxc_connection_options();
    const uint64_t deadline_ms = deadline_of(n, request);
    struct vxc_connection *connection;
    struct call *call = new_call();
    int rv;

    if (call == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
    }
    options.data = call;
    options.on_frame = on_frame;
    options.on_close = on_close;
    call->operation = request->operation;
    call->users++;
    rv = vxc_node_connect(n, &options, &connection, err);
    if (rv != 0) {
        call->users--; /* there is no connection */
        (void)pthread_mutex_lock(&call->lock);
        let_go(call);
        return rv;
    }
    rv = vxc_node_process(connection, frame.data, frame.size);
    if (rv != 0 && rv != VXC_ECLOSED) { /* else on_close says why */
        (void)vxc_error_set(err, rv, "%s", vxc_strerror(rv));
    } else if (vxc_mailbox_is_run(n->mailbox)) {
        wait_for_driver(call, deadline_ms);
    } else {
        drive_meanwhile(n, call, deadline_ms);
    }
    vxc_node_disconnect(connection);
    (void)pthread_mutex_lock(&call->lock);
    if (call->done) {
        *reply = call->reply;
        call->reply = (struct vxc_reply){.message = ""};
    } else if (n->state == VXC_STATE_STOPPED) {
        (void)vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
    } else if (rv == 0 || rv == VXC_ECLOSED) {
        (void)vxc_error_set(
            err, VXC_ETIMEOUT, "timed out waiting for a response%s",
            vxc_operation_is_read(request->operation) ? "" : "; the request may still take effect");
    }
    let_go(call);
    return err->code;
}

int vxc_node_call(struct vxc_node *n, const struct vxc_request *request, struct vxc_reply *reply)
{
    return vxc_node_call_within(n, request, 0, reply);
}

int vxc_node_call_within(struct vxc_node *n, const struct vxc_request *request,
                         uint32_t max_staleness_ms, struct vxc_reply *reply)
{
    struct vxc_reply own = {.message = ""};
    struct vxc_buffer frame = {0};
    struct vxc_error err = {0};
    int rv = check(n, request, &err);

    rv = rv != 0 ? rv : encode_limit(max_staleness_ms, &frame, &err);
    rv = rv != 0 ? rv : encode(request, &frame, &err);
    rv = rv != 0 ? rv : ask(n, request, vxc_buffer_slice(&frame), &own, &err);
    vxc_buffer_free(&frame);
    if (rv != 0) {
        vxc_reply_fail(&own, rv, err.text);
    } else if (own.code != 0 && own.message[0] == '\0') {
        own.message = vxc_strerror(own.code);
    }
    rv = own.code;
    if (reply == NULL) {
        vxc_reply_free(&own);
    } else {
        *reply = own;
    }
    return rv;
}
