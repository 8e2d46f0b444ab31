#include "node/local/local_client.h"

#include "base/clock.h"
#include "base/memory.h"
#include "client/payload.h"
#include "wire/frame.h"

#include <pthread.h>
#include <time.h>

enum {
    PATIENCE_MS = 15000, /* of vxc_local_client_await(): a cluster elects a primary in less */
    SLICE_MS = 100,      /* between looks whether the node stops */
};

/* Two have it, its owner and the connection; the last of them frees it. */
struct vxc_local_client {
    struct vxc_connection *connection; /* NULL = there is none */
    const atomic_bool *stops;
    struct vxc_buffer out; /* questions that were not sent yet */
    int asked;
    bool is_over; /* the next question begins a new round */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* under the lock: */
    int users;
    uint32_t first_id; /* of this round; what answers an earlier one is late */
    int answered;
    uint64_t heard_ns;
    struct vxc_reply end; /* why no more answers come; code 0 = they do */
    struct vxc_reply replies
        [VXC_LOCAL_CLIENT_REQUESTS_MAX]; /* without a message: not there; else it stays as it is */
};

static uint64_t now_ns(void)
{
    const struct vxc_clock *clock = vxc_clock_system();

    return clock->monotonic_ns(clock->data);
}

static void forget(struct vxc_local_client *t)
{
    for (int i = 0; i < VXC_LOCAL_CLIENT_REQUESTS_MAX; i++) {
        vxc_reply_free(&t->replies[i]);
        t->replies[i].message = NULL;
    }
}

/* With the lock, which is gone afterwards. */
static void let_go(struct vxc_local_client *t)
{
    const bool is_last = --t->users == 0;

    (void)pthread_mutex_unlock(&t->lock);
    if (is_last) {
        forget(t);
        vxc_reply_free(&t->end);
        vxc_buffer_free(&t->out);
        (void)pthread_cond_destroy(&t->changed);
        (void)pthread_mutex_destroy(&t->lock);
        vxc_free(t);
    }
}

static void take_answer(struct vxc_local_client *t, uint32_t id, const struct vxc_reply *reply)
{
    (void)pthread_mutex_lock(&t->lock);
    if (id - t->first_id < VXC_LOCAL_CLIENT_REQUESTS_MAX &&
        t->replies[id - t->first_id].message == NULL) {
        vxc_reply_copy(&t->replies[id - t->first_id], reply);
        t->answered++;
        t->heard_ns = now_ns();
        (void)pthread_cond_signal(&t->changed);
    }
    (void)pthread_mutex_unlock(&t->lock);
}

/* With the lock. */
static void end(struct vxc_local_client *t, int code, const char *why)
{
    if (t->end.code == 0) {
        vxc_reply_fail(&t->end, code, why);
        t->heard_ns = t->answered > 0 ? t->heard_ns : now_ns();
        (void)pthread_cond_signal(&t->changed);
    }
}

/* ---- on the thread that drives the node ---- */

static void read_hello(struct vxc_slice payload, struct vxc_reply *reply, struct vxc_error *text)
{
    struct vxc_message m;
    const struct vxc_msg_hello_reply *hello = &m.hello_reply;

    reply->code = vxc_message_decode(VXC_KIND_HELLO_REPLY, payload, &m);
    if (reply->code == 0 && hello->refusal.size > 0) {
        reply->code = vxc_error_set(text, VXC_EDENIED, "%.*s", (int)hello->refusal.size,
                                    (const char *)hello->refusal.data);
        reply->message = text->text;
    } else if (reply->code == 0) {
        reply->value = vxc_bytes(hello->user.data, hello->user.size);
        reply->number = hello->levels;
    }
}

static void on_frame(void *data, const void *bytes, size_t size)
{
    struct vxc_reply reply = {.message = ""};
    struct vxc_error text = {0};
    struct vxc_frame frame;
    uint32_t need;

    if (vxc_frame_decode(vxc_slice(bytes, size), VXC_FRAME_SIZE_MAX, &frame, &need) != 0 ||
        (frame.flags & VXC_FRAME_RESPONSE) == 0) {
        return; /* an event: nobody asked for one */
    }
    if (frame.kind == VXC_KIND_HELLO_REPLY) {
        read_hello(frame.payload, &reply, &text);
    } else {
        vxc_payload_read_reply(frame.kind, frame.payload, &reply, &text);
    }
    take_answer(data, frame.request_id, &reply);
}

static void on_close(void *data, int code, const char *reason)
{
    struct vxc_local_client *t = data;

    (void)pthread_mutex_lock(&t->lock);
    end(t, code, reason);
    let_go(t);
}

/* ---- on the owner's ---- */

struct vxc_local_client *vxc_local_client_open(struct vxc_node *node,
                                               const struct vxc_connection_who *who,
                                               const atomic_bool *stops)
{
    struct vxc_connection_options options = vxc_connection_options();
    struct vxc_local_client *t = vxc_calloc(1, sizeof *t);
    pthread_condattr_t attributes;
    struct vxc_error err;
    int rv;

    if (t == NULL) {
        return NULL;
    }
    /* None of these can fail on Linux for a valid argument. */
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&t->changed, &attributes);
    (void)pthread_condattr_destroy(&attributes);
    (void)pthread_mutex_init(&t->lock, NULL);
    t->stops = stops;
    t->first_id = 1;
    t->users = 2;
    options.data = t;
    options.on_frame = on_frame;
    options.on_close = on_close;
    rv = vxc_node_connect_for(node, &options, who, &t->connection, &err);
    if (rv != 0) { /* on_close does not come */
        t->connection = NULL;
        t->users = 1;
        end(t, rv, err.text);
    }
    return t;
}

void vxc_local_client_close(struct vxc_local_client *t)
{
    if (t != NULL) {
        vxc_node_disconnect(t->connection);
        (void)pthread_mutex_lock(&t->lock);
        let_go(t);
    }
}

/* The id of the next question; 0: there is no room. */
static uint32_t next_id(struct vxc_local_client *t)
{
    if (t->is_over) {
        (void)pthread_mutex_lock(&t->lock);
        forget(t);
        t->first_id += (uint32_t)t->asked;
        t->asked = t->answered = 0;
        (void)pthread_mutex_unlock(&t->lock);
        t->is_over = false;
    }
    return t->asked < VXC_LOCAL_CLIENT_REQUESTS_MAX ? t->first_id + (uint32_t)t->asked : 0;
}

/* One that cannot be sent is answered already. */
static int count(struct vxc_local_client *t, uint32_t id, int rv, const char *why)
{
    if (rv != 0) {
        take_answer(t, id, &(struct vxc_reply){.code = rv, .message = why});
    }
    return t->asked++;
}

int vxc_local_client_request(struct vxc_local_client *t, const struct vxc_request *request)
{
    const uint8_t stale = vxc_operation_is_read(request->operation) ? VXC_FRAME_STALE : 0;
    const uint32_t id = next_id(t);
    struct vxc_error err = {0};
    size_t offset;
    int rv;

    if (id == 0) {
        return -1;
    }
    offset = vxc_frame_begin(&t->out, VXC_FRAME_REQUEST | stale, (uint16_t)request->operation, id);
    rv = vxc_payload_write(request, &t->out, &err);
    if (rv != 0) {
        vxc_frame_cancel(&t->out, offset);
    } else {
        rv = vxc_frame_finish(&t->out, offset);
    }
    return count(t, id, rv, err.text);
}

int vxc_local_client_hello(struct vxc_local_client *t, struct vxc_bytes token,
                           struct vxc_bytes namespace_name)
{
    const struct vxc_message hello = {.kind = VXC_KIND_HELLO,
                                      .hello = {.version_min = VXC_PROTOCOL_VERSION,
                                                .version_max = VXC_PROTOCOL_VERSION,
                                                .client_name = vxc_slice_of_string("node"),
                                                .token = vxc_slice_of(token),
                                                .namespace_name = vxc_slice_of(namespace_name)}};
    const uint32_t id = next_id(t);

    return id == 0 ? -1
                   : count(t, id, vxc_message_frame(&hello, VXC_FRAME_REQUEST, id, &t->out), "");
}

static bool has_stopped(const struct vxc_local_client *t)
{
    return t->stops != NULL && atomic_load(t->stops);
}

uint64_t vxc_local_client_wait(struct vxc_local_client *t, uint64_t until_ms)
{
    int rv = t->out.size == 0 || t->connection == NULL
                 ? 0
                 : vxc_node_process(t->connection, t->out.data, t->out.size);
    uint64_t now_ms, heard_ns;
    bool is_done;

    vxc_buffer_clear(&t->out);
    (void)pthread_mutex_lock(&t->lock);
    if (rv != 0) {
        end(t, rv, vxc_strerror(rv));
    }
    while (!(is_done = t->answered == t->asked || t->end.code != 0) && !has_stopped(t) &&
           (now_ms = vxc_clock_now_ms()) < until_ms) {
        const uint64_t at_ms = until_ms < now_ms + SLICE_MS ? until_ms : now_ms + SLICE_MS;
        const struct timespec at = {.tv_sec = (time_t)(at_ms / 1000),
                                    .tv_nsec = (long)(at_ms % 1000) * 1000000};

        (void)pthread_cond_timedwait(&t->changed, &t->lock, &at);
    }
    heard_ns = is_done ? t->heard_ns : 0;
    (void)pthread_mutex_unlock(&t->lock);
    return heard_ns;
}

const struct vxc_reply *vxc_local_client_reply(struct vxc_local_client *t, int number)
{
    static const struct vxc_reply stopped = {.code = VXC_ECLOSED,
                                             .message = "the node is stopping"};
    static const struct vxc_reply silent = {.code = VXC_ETIMEOUT,
                                            .message = "the node does not respond"};
    const struct vxc_reply *reply = has_stopped(t) ? &stopped : &silent;

    (void)pthread_mutex_lock(&t->lock); /* one that is late may just come */
    if (number >= 0 && t->replies[number].message != NULL) {
        reply = &t->replies[number];
    } else if (t->end.code != 0) {
        reply = &t->end;
    }
    (void)pthread_mutex_unlock(&t->lock);
    return reply;
}

int vxc_local_client_await(struct vxc_local_client *t, int number, const struct vxc_reply **out,
                           struct vxc_error *err)
{
    const struct vxc_reply *reply;

    (void)vxc_local_client_wait(t, vxc_clock_now_ms() + PATIENCE_MS);
    t->is_over = true;
    reply = vxc_local_client_reply(t, number);
    if (out != NULL) {
        *out = reply;
    }
    return reply->code == 0 ? 0
                            : vxc_error_set(err, reply->code, "%s",
                                            reply->message[0] != '\0' ? reply->message
                                                                      : vxc_strerror(reply->code));
}
