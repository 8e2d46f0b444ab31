#include "node/local/local_client.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "client/payload/payload.h"
#include "wire/frame.h"

enum {
    AWAIT_MS = 15000,    /* longer than a leader election takes */
    CANCEL_POLL_MS = 100 /* between checks of `canceled` */
};

struct request_slot {
    int operation;
    bool has_reply; /* once set, `reply` is constant until the next batch */
    struct vxc_reply reply;
};

/* The owner and the connection each hold a reference. */
struct vxc_local_client {
    struct vxc_connection *connection; /* NULL = it could not be opened */
    const atomic_bool *canceled;
    struct vxc_buffer out; /* requests that were not sent yet */
    bool starts_batch;     /* the next request starts a new batch */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    /* Protected by the lock: */
    int references;
    /* first request id of this batch; responses to earlier batches are dropped */
    uint32_t first_id;
    uint32_t count, replies_count;
    struct vxc_reply closed; /* why the connection closed; code 0 = it is open */
    struct request_slot slots[VXC_LOCAL_CLIENT_REQUESTS_MAX];
};

/* ---- called with the lock held ---- */

static void start_batch(struct vxc_local_client *c)
{
    for (uint32_t i = 0; i < c->count; i++) {
        vxc_reply_free(&c->slots[i].reply);
        c->slots[i].has_reply = false;
    }
    c->first_id += c->count;
    c->count = c->replies_count = 0;
}

static void set_closed(struct vxc_local_client *c, int code, const char *reason)
{
    if (c->closed.code == 0) {
        vxc_reply_fail(&c->closed, code, reason);
        (void)pthread_cond_signal(&c->changed);
    }
}

static void unlock_and_release(struct vxc_local_client *c)
{
    const bool is_last = --c->references == 0;

    (void)pthread_mutex_unlock(&c->lock);
    if (is_last) {
        start_batch(c);
        vxc_reply_free(&c->closed);
        vxc_buffer_free(&c->out);
        (void)pthread_cond_destroy(&c->changed);
        (void)pthread_mutex_destroy(&c->lock);
        vxc_free(c);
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
    struct vxc_local_client *c = data;
    struct vxc_reply reply = {.message = ""};
    struct vxc_error text = {0};
    struct vxc_frame frame;
    uint32_t need, number;

    if (vxc_frame_decode(vxc_slice(bytes, size), VXC_FRAME_SIZE_MAX, &frame, &need) != 0 ||
        (frame.flags & VXC_FRAME_RESPONSE) == 0) {
        return; /* an event; this client subscribes to none */
    }
    if (frame.kind == VXC_KIND_HELLO_REPLY) {
        read_hello(frame.payload, &reply, &text);
    } else {
        vxc_payload_read_reply(frame.kind, frame.payload, &reply, &text);
    }
    (void)pthread_mutex_lock(&c->lock);
    number = frame.request_id - c->first_id;
    if (number < c->count && !c->slots[number].has_reply) {
        vxc_reply_copy_result(&c->slots[number].reply, &reply, c->slots[number].operation);
        c->slots[number].has_reply = true;
        c->replies_count++;
        (void)pthread_cond_signal(&c->changed);
    }
    (void)pthread_mutex_unlock(&c->lock);
}

static void on_close(void *data, int code, const char *reason)
{
    struct vxc_local_client *c = data;

    (void)pthread_mutex_lock(&c->lock);
    set_closed(c, code, reason);
    unlock_and_release(c);
}

/* ---- on the owner's thread ---- */

struct vxc_local_client *vxc_local_client_open(struct vxc_node *node,
                                               const struct vxc_connection_principal *principal,
                                               const atomic_bool *canceled)
{
    struct vxc_connection_options options = vxc_connection_options();
    struct vxc_local_client *c = vxc_calloc(1, sizeof *c);
    struct vxc_error err;

    if (c == NULL) {
        return NULL;
    }
    (void)pthread_cond_init(&c->changed, NULL); /* neither can fail on Linux */
    (void)pthread_mutex_init(&c->lock, NULL);
    c->canceled = canceled;
    c->first_id = 1;
    c->references = 2;
    options.data = c;
    options.on_frame = on_frame;
    options.on_close = on_close;
    if (vxc_node_connect_for(node, &options, principal, &c->connection, &err) != 0) {
        c->references--; /* on_close is not called */
        set_closed(c, err.code, err.text);
    }
    return c;
}

void vxc_local_client_close(struct vxc_local_client *c)
{
    if (c != NULL) {
        vxc_node_disconnect(c->connection);
        (void)pthread_mutex_lock(&c->lock);
        unlock_and_release(c);
    }
}

/* The id of the next request; 0 = the batch is full. */
static uint32_t next_id(struct vxc_local_client *c)
{
    if (c->starts_batch) {
        (void)pthread_mutex_lock(&c->lock);
        start_batch(c);
        (void)pthread_mutex_unlock(&c->lock);
        c->starts_batch = false;
    }
    return c->count < VXC_LOCAL_CLIENT_REQUESTS_MAX ? c->first_id + c->count : 0;
}

/* A request that could not be encoded gets that error as its reply. */
[[nodiscard]] static int add_slot(struct vxc_local_client *c, int operation, int code,
                                  const char *text)
{
    struct request_slot *slot = &c->slots[c->count];

    (void)pthread_mutex_lock(&c->lock);
    slot->operation = operation;
    if (code != 0) {
        vxc_reply_fail(&slot->reply, code, text[0] != '\0' ? text : vxc_strerror(code));
        slot->has_reply = true;
        c->replies_count++;
    }
    c->count++;
    (void)pthread_mutex_unlock(&c->lock);
    return (int)(slot - c->slots);
}

[[nodiscard]] static int add_request(struct vxc_local_client *c, const struct vxc_request *request,
                                     bool is_stale)
{
    const uint8_t stale =
        is_stale && vxc_operation_is_read(request->operation) ? VXC_FRAME_STALE : 0;
    const uint32_t id = next_id(c);
    struct vxc_error err = {0};
    size_t offset;
    int rv;

    if (id == 0) {
        return -1;
    }
    offset = vxc_frame_begin(&c->out, VXC_FRAME_REQUEST | stale, (uint16_t)request->operation, id);
    rv = vxc_payload_write(request, &c->out, &err);
    if (rv != 0) {
        vxc_frame_cancel(&c->out, offset);
    } else {
        rv = vxc_frame_finish(&c->out, offset);
    }
    return add_slot(c, request->operation, rv, err.text);
}

int vxc_local_client_add_stale_ok(struct vxc_local_client *c, const struct vxc_request *request)
{
    return add_request(c, request, true);
}

int vxc_local_client_add(struct vxc_local_client *c, const struct vxc_request *request)
{
    return add_request(c, request, (request->flags & VXC_REQUEST_STALE) != 0);
}

[[nodiscard]] static int add_hello(struct vxc_local_client *c, struct vxc_msg_hello hello)
{
    struct vxc_message m = {.kind = VXC_KIND_HELLO, .hello = hello};
    const uint32_t id = next_id(c);

    if (id == 0) {
        return -1;
    }
    m.hello.version_min = m.hello.version_max = VXC_PROTOCOL_VERSION;
    return add_slot(c, m.kind, vxc_message_frame(&m, VXC_FRAME_REQUEST, id, &c->out), "");
}

int vxc_local_client_add_hello(struct vxc_local_client *c, struct vxc_bytes token,
                               struct vxc_bytes namespace_name)
{
    return add_hello(c, (struct vxc_msg_hello){.client_name = vxc_slice_of_string("node"),
                                               .token = vxc_slice_of(token),
                                               .namespace_name = vxc_slice_of(namespace_name)});
}

int vxc_local_client_limit_staleness(struct vxc_local_client *c, uint32_t max_staleness_ms)
{
    return add_hello(c, (struct vxc_msg_hello){.max_staleness_ms = max_staleness_ms});
}

bool vxc_local_client_send(struct vxc_local_client *c)
{
    int rv = c->connection == NULL ? VXC_ECLOSED : 0;

    if (rv == 0 && c->out.size > 0) {
        rv = vxc_node_process(c->connection, c->out.data, c->out.size);
    }
    vxc_buffer_clear(&c->out);
    if (rv != 0) {
        (void)pthread_mutex_lock(&c->lock);
        set_closed(c, rv, vxc_strerror(rv));
        (void)pthread_mutex_unlock(&c->lock);
    }
    return rv == 0;
}

static bool is_canceled(const struct vxc_local_client *c)
{
    return c->canceled != NULL && atomic_load(c->canceled);
}

bool vxc_local_client_wait(struct vxc_local_client *c, uint64_t deadline_ms)
{
    uint64_t now_ms;
    bool is_done;

    (void)vxc_local_client_send(c); /* a failure shows up in the replies */
    (void)pthread_mutex_lock(&c->lock);
    while (!(is_done = c->replies_count == c->count || c->closed.code != 0) && !is_canceled(c) &&
           (now_ms = vxc_clock_now_ms()) < deadline_ms) {
        (void)vxc_thread_wait(&c->changed, &c->lock,
                              vxc_min_u64(deadline_ms, now_ms + CANCEL_POLL_MS));
    }
    (void)pthread_mutex_unlock(&c->lock);
    return is_done;
}

const struct vxc_reply *vxc_local_client_reply(struct vxc_local_client *c, int number)
{
    static const struct vxc_reply stopped = {.code = VXC_ECLOSED,
                                             .message = "the node is stopping"};
    static const struct vxc_reply timed_out = {.code = VXC_ETIMEOUT,
                                               .message = "the node does not respond"};
    const struct vxc_reply *reply = is_canceled(c) ? &stopped : &timed_out;

    (void)pthread_mutex_lock(&c->lock); /* a late response may be arriving */
    if (number >= 0 && c->slots[number].has_reply) {
        reply = &c->slots[number].reply;
    } else if (c->closed.code != 0) {
        reply = &c->closed;
    }
    (void)pthread_mutex_unlock(&c->lock);
    return reply;
}

bool vxc_local_client_take_reply(struct vxc_local_client *c, int number, struct vxc_reply *reply)
{
    const struct vxc_reply *own = vxc_local_client_reply(c, number);

    if (number < 0 || own != &c->slots[number].reply) {
        (void)vxc_reply_copy(reply, own); /* on failure, *reply reports out of memory */
        return false;
    }
    *reply = *own;
    c->slots[number].reply = (struct vxc_reply){.message = ""};
    return true;
}

int vxc_local_client_await(struct vxc_local_client *c, int number, const struct vxc_reply **out,
                           struct vxc_error *err)
{
    const struct vxc_reply *reply;

    (void)vxc_local_client_wait(c, vxc_clock_now_ms() + AWAIT_MS);
    c->starts_batch = true;
    reply = vxc_local_client_reply(c, number);
    if (out != NULL) {
        *out = reply;
    }
    return reply->code == 0 ? 0
                            : vxc_error_set(err, reply->code, "%s",
                                            reply->message[0] != '\0' ? reply->message
                                                                      : vxc_strerror(reply->code));
}
