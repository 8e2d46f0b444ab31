/* One connection of the load generator: sends pipelined requests and checks the responses. */
#include "tools/vxc/load/internal.h"

#include "base/crc.h"
#include "client/self.h"
#include "wire/frame.h"
#include "wire/message.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/socket.h>

/* ---- requests ---- */

static bool may_send_more_requests(const struct load *l)
{
    if (l->phase == PHASE_FILL) {
        return l->issued < l->options->keys;
    }
    return l->now_ns < l->end_ns && (l->options->count == 0 || l->issued < l->options->count);
}

int vxc_load_out_of_memory(struct load *l)
{
    return vxc_error_set(l->err, VXC_ENOMEM, "%s", vxc_strerror(VXC_ENOMEM));
}

/* Fills a connection's pipeline, while its unsent output is below 1 MiB. */
[[nodiscard]] static int issue_requests(struct load *l, struct load_conn *c)
{
    const size_t request_size_max = vxc_load_request_size_max(l->options);
    const uint64_t before = c->sent;

    while (c->sent - c->answered < l->window && c->out.size < VXC_MIB &&
           may_send_more_requests(l)) {
        if (c->out.capacity - c->out.size < request_size_max &&
            vxc_buffer_reserve(&c->out, request_size_max) != VXC_OK) {
            return vxc_load_out_of_memory(l);
        }
        if (l->phase == PHASE_FILL) {
            vxc_load_append_fill_request(&l->ops, l->issued, ++c->request_id, &c->out);
        } else {
            vxc_load_append_request(&l->ops, c->index, c->sent, ++c->request_id, &c->out);
        }
        c->sent++;
        l->issued++;
    }
    if (c->sent > before) {
        c->batches[c->end++ % l->window_max] =
            (struct request_batch){.sent_ns = l->now_ns, .left = c->sent - before};
    }
    return VXC_OK;
}

/* ---- the socket ---- */

[[nodiscard]] static int fail_conn(struct load *l, const struct load_conn *c, const char *what)
{
    return vxc_error_set(l->err, VXC_ECLOSED, "connection %u: %s", c->index, what);
}

[[nodiscard]] static int flush(struct load *l, struct load_conn *c)
{
    struct vxc_buffer *out = c->tls == NULL ? &c->out : &c->sealed;

    while (c->out_sent < out->size) {
        const ssize_t n =
            send(c->fd, out->data + c->out_sent, out->size - c->out_sent, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0 && errno != EAGAIN) {
            return fail_conn(l, c, strerror(errno));
        }
        if (n < 0) {
            break;
        }
        c->out_sent += (size_t)n;
    }
    const bool wants_write = c->out_sent < out->size;
    if (!wants_write) {
        out->size = c->out_sent = 0;
    }
    if (wants_write != c->wants_write) {
        struct epoll_event e = {.events = EPOLLIN | (wants_write ? EPOLLOUT : 0), .data.ptr = c};
        c->wants_write = wants_write;
        (void)epoll_ctl(l->epoll, EPOLL_CTL_MOD, c->fd, &e); /* the descriptor is registered */
    }
    return VXC_OK;
}

[[nodiscard]] static int send_message(struct load *l, struct load_conn *c,
                                      const struct vxc_message *m)
{
    return vxc_message_frame(m, VXC_FRAME_REQUEST, ++c->request_id, &c->out) == VXC_OK
               ? VXC_OK
               : vxc_load_out_of_memory(l);
}

/* ---- replies ---- */

[[nodiscard]] static int fail_refused(struct load *l, const struct load_conn *c, int64_t code,
                                      struct vxc_slice why)
{
    return vxc_error_set(l->err,
                         code == VXC_EDENIED || code == VXC_ELIMIT ? (int)code : VXC_ECLOSED,
                         "connection %u: rejected by the server: %.*s", c->index, (int)why.size,
                         why.size > 0 ? (const char *)why.data : "");
}

[[nodiscard]] static int on_handshake(struct load *l, struct load_conn *c,
                                      const struct vxc_frame *frame)
{
    struct vxc_message m;

    if (vxc_message_decode(frame->kind, frame->payload, &m) != VXC_OK) {
        return fail_conn(l, c, "rejected by the server");
    }
    if (frame->kind == VXC_KIND_ERROR_REPLY) {
        return fail_refused(l, c, m.error_reply.code, m.error_reply.message);
    }
    if (frame->kind == VXC_KIND_HELLO_REPLY && m.hello_reply.refusal.size > 0) {
        return fail_refused(l, c, VXC_EDENIED, m.hello_reply.refusal);
    }
    if (c->stage == STAGE_HELLO && l->options->op == VXC_LOAD_LOCK) {
        m = (struct vxc_message){.kind = VXC_KIND_SESSION_OPEN};
        m.session_open.name = vxc_slice_of_string("vxc bench");
        c->stage = STAGE_SESSION;
        return send_message(l, c, &m);
    }
    c->stage = STAGE_RUNNING;
    l->running++;
    return VXC_OK;
}

static void count_error(struct vxc_load_report *r, int code)
{
    unsigned i = 0;

    while (i < r->error_kinds_count && r->error_kinds[i].code != code &&
           i < VXC_LOAD_ERROR_KINDS_MAX - 1) {
        i++;
    }
    if (i == r->error_kinds_count) {
        r->error_kinds[r->error_kinds_count++].code = code;
    }
    r->error_kinds[i].count++;
    r->errors++;
}

/* Records the latency of the `count` oldest requests in flight, one batch at a time. */
static void record_latency(struct load *l, struct load_conn *c, uint64_t count)
{
    while (count > 0) {
        struct request_batch *b = &c->batches[c->first % l->window_max];
        const uint64_t answered = count < b->left ? count : b->left;
        if (l->phase == PHASE_MEASURE) {
            vxc_histogram_record_many(&l->report->latency_ns, l->now_ns - b->sent_ns, answered);
        }
        b->left -= answered;
        count -= answered;
        c->first += b->left == 0;
    }
}

[[nodiscard]] static int fail_map_fill(struct load *l, const struct vxc_frame *frame, int code)
{
    struct vxc_slice why = vxc_slice_of_string(vxc_strerror(code));
    struct vxc_message m;

    if (frame->kind == VXC_KIND_ERROR_REPLY &&
        vxc_message_decode(frame->kind, frame->payload, &m) == VXC_OK &&
        m.error_reply.message.size > 0) {
        why = m.error_reply.message;
    }
    return vxc_error_set(l->err, code, "filling map bench: %.*s", (int)why.size,
                         (const char *)why.data);
}

[[nodiscard]] static int on_response(struct load *l, struct load_conn *c,
                                     const struct vxc_frame *frame)
{
    int code;

    if (c->sent == c->answered ||
        frame->request_id != c->request_id - (uint32_t)(c->sent - c->answered) + 1) {
        (void)vxc_error_set(l->err, VXC_EPROTO, "connection %u: received a response out of order",
                            c->index);
        return VXC_EPROTO;
    }
    if (l->phase == PHASE_FILL) {
        code = vxc_load_check_put_reply(frame);
        if (code != VXC_OK) {
            return fail_map_fill(l, frame, code);
        }
    } else {
        code = vxc_load_check_reply(&l->ops, c->index, c->answered, frame);
        if (code == VXC_ENOTPRIMARY) { /* only the primary can be measured */
            return vxc_error_set(l->err, code, "connection %u: %s", c->index, vxc_strerror(code));
        }
        if (code != VXC_OK) {
            count_error(l->report, code);
        } else {
            l->second_successes++;
        }
    }
    c->answered++;
    l->answered++;
    return VXC_OK;
}

[[nodiscard]] static int on_frame(struct load *l, struct load_conn *c,
                                  const struct vxc_frame *frame)
{
    if (c->stage < STAGE_RUNNING) {
        return on_handshake(l, c, frame);
    }
    return (frame->flags & VXC_FRAME_EVENT) != 0 ? VXC_OK : on_response(l, c, frame);
}

[[nodiscard]] static int bad_frame(struct load *l, const struct load_conn *c, int code)
{
    return vxc_error_set(l->err, code, "connection %u: %s", c->index, vxc_strerror(code));
}

/* Checksums the next bytes of a streamed frame, and handles the frame once it is complete. */
[[nodiscard]] static int continue_streamed_frame(struct load *l, struct load_conn *c,
                                                 struct vxc_slice *bytes)
{
    struct streamed_frame *p = &c->streamed_frame;
    const size_t size = p->left < bytes->size ? p->left : bytes->size;
    struct vxc_frame frame;
    uint32_t checksum;
    int rv;

    p->crc = vxc_crc32(p->crc, bytes->data, size);
    p->left -= (uint32_t)size;
    *bytes = vxc_slice(bytes->data + size, bytes->size - size);
    if (p->left > 0) {
        return VXC_OK;
    }
    rv = vxc_frame_decode_head(vxc_slice(p->head, VXC_LOAD_HEAD_SIZE), VXC_FRAME_SIZE_MAX, &frame,
                               &checksum);
    if (rv == VXC_OK && checksum != p->crc) {
        rv = VXC_ECRC;
    }
    return rv == VXC_OK ? on_frame(l, c, &frame) : bad_frame(l, c, rv);
}

/* `bytes` holds the start, at least VXC_LOAD_HEAD_SIZE bytes, of a frame of `need` bytes. */
static void begin_streamed_frame(struct load_conn *c, struct vxc_slice *bytes, uint32_t need)
{
    struct streamed_frame *p = &c->streamed_frame;

    memcpy(p->head, bytes->data, VXC_LOAD_HEAD_SIZE);
    p->crc =
        vxc_crc32(0, bytes->data + VXC_FRAME_CHECKED_FROM, bytes->size - VXC_FRAME_CHECKED_FROM);
    p->left = need - (uint32_t)bytes->size;
    *bytes = vxc_slice(bytes->data + bytes->size, 0);
}

/* Handles the complete frames at the start of `bytes`, and advances past them. */
[[nodiscard]] static int process_frames(struct load *l, struct load_conn *c,
                                        struct vxc_slice *bytes)
{
    int rv = c->streamed_frame.left > 0 ? continue_streamed_frame(l, c, bytes) : VXC_OK;

    while (rv == VXC_OK) {
        struct vxc_frame frame;
        uint32_t need;
        rv = vxc_frame_decode(*bytes, VXC_FRAME_SIZE_MAX, &frame, &need);
        if (rv == VXC_EBUSY) {
            if (need > VXC_LOAD_PARTIAL_MAX && bytes->size >= VXC_LOAD_HEAD_SIZE) {
                begin_streamed_frame(c, bytes, need);
            }
            return VXC_OK;
        }
        if (rv != VXC_OK) {
            return bad_frame(l, c, rv);
        }
        *bytes = vxc_slice(bytes->data + frame.size, bytes->size - frame.size);
        rv = on_frame(l, c, &frame);
    }
    return rv;
}

/* Handles `size` bytes just read into the shared buffer. Space is reserved before them, so that
 * this connection's incomplete frame can be prepended. */
[[nodiscard]] static int process_input(struct load *l, struct load_conn *c, size_t size)
{
    const size_t kept = c->partial_frame.size;
    const uint64_t answered = c->answered;
    struct vxc_slice bytes;
    int rv;

    if (kept > 0) {
        memcpy(l->input, c->partial_frame.data, kept);
        vxc_buffer_clear(&c->partial_frame);
    }
    bytes = vxc_slice(l->input, kept + size);
    rv = process_frames(l, c, &bytes);
    record_latency(l, c, c->answered - answered);
    if (rv == VXC_OK && vxc_buffer_append(&c->partial_frame, bytes.data, bytes.size) != VXC_OK) {
        rv = vxc_load_out_of_memory(l);
    }
    return rv;
}

/* Decrypts `in` and handles the plaintext. */
[[nodiscard]] static int process_tls_input(struct load *l, struct load_conn *c, struct vxc_slice in)
{
    size_t got;
    int rv;

    do {
        rv = vxc_tls_decrypt(c->tls, &in, l->input + c->partial_frame.size, VXC_LOAD_READ_SIZE,
                             &got, l->err);
        rv = rv != VXC_OK || got == 0 ? rv : process_input(l, c, got);
    } while (rv == VXC_OK && got == VXC_LOAD_READ_SIZE);
    return rv;
}

/* All connections read into one buffer. */
[[nodiscard]] static int read_conn(struct load *l, struct load_conn *c)
{
    uint8_t *to = c->tls == NULL ? l->input + c->partial_frame.size : l->sealed;
    const ssize_t got = recv(c->fd, to, VXC_LOAD_READ_SIZE, 0);

    if (got < 0 && (errno == EAGAIN || errno == EINTR)) {
        return VXC_OK;
    }
    if (got <= 0) {
        return fail_conn(l, c, got == 0 ? "closed by the server" : strerror(errno));
    }
    l->now_ns = l->last_receive_ns = l->clock->monotonic_ns(l->clock->data);
    return c->tls == NULL ? process_input(l, c, (size_t)got)
                          : process_tls_input(l, c, vxc_slice(to, (size_t)got));
}

[[nodiscard]] static int send_hello(struct load *l, struct load_conn *c)
{
    struct vxc_message m = {.kind = VXC_KIND_HELLO};
    char host[VXC_SELF_HOST_SIZE];

    if (l->token.size > 0 && c->tls == NULL && !vxc_socket_is_loopback(c->fd)) {
        return vxc_error_set(l->err, VXC_EDENIED,
                             "cannot send a token to a remote host in plaintext; use --tls");
    }
    m.hello.token = vxc_slice((const uint8_t *)l->token.text, l->token.size);
    m.hello.version_min = m.hello.version_max = VXC_PROTOCOL_VERSION;
    m.hello.client_name = vxc_slice_of_string("vxc bench");
    VXC_PROCESS_TO_FIELDS(&m.hello, vxc_describe_own_process(host));
    if (l->options->namespace_name != NULL) {
        m.hello.namespace_name = vxc_slice_of_string(l->options->namespace_name);
    }
    c->stage = STAGE_HELLO;
    return send_message(l, c, &m);
}

/* ---- connecting and serving ---- */

int vxc_load_conn_begin(struct load *l)
{
    struct load_conn *c = &l->conns[l->begun];
    struct epoll_event e = {.events = EPOLLIN | EPOLLOUT, .data.ptr = c};
    const int rv = vxc_endpoint_connect(&l->endpoint, &c->fd, l->err);

    if (rv != VXC_OK) {
        return rv;
    }
    c->index = l->begun++;
    c->wants_write = true;
    if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, c->fd, &e) != 0) {
        return fail_conn(l, c, strerror(errno));
    }
    return VXC_OK;
}

int vxc_load_conn_serve(struct load *l, struct load_conn *c, uint32_t events)
{
    int rv = VXC_OK;

    if (c->stage == STAGE_CONNECTING) {
        int error = 0;
        socklen_t size = sizeof error;
        if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) {
            return fail_conn(l, c, strerror(error != 0 ? error : errno));
        }
        rv = l->tls == NULL ? send_hello(l, c) : vxc_load_tls_begin(l, c);
        if (rv != VXC_OK) {
            return rv;
        }
        c->stage = l->tls == NULL ? c->stage : STAGE_TLS_HANDSHAKE;
    }
    if (c->stage == STAGE_TLS_HANDSHAKE) {
        rv = vxc_load_tls_handshake(l, c);
        rv = rv == VXC_OK ? send_hello(l, c) : rv == VXC_EBUSY ? VXC_OK : rv;
    } else if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) {
        rv = read_conn(l, c);
    }
    if (rv == VXC_OK && c->stage == STAGE_RUNNING && l->phase != PHASE_CONNECT) {
        rv = issue_requests(l, c);
        if (rv == VXC_OK && l->phase == PHASE_MEASURE && c->sent == c->answered &&
            !may_send_more_requests(l)) {
            c->stage = STAGE_DONE;
            l->done++;
        }
    }
    while (rv == VXC_OK && (rv = vxc_load_tls_encrypt_output(l, c)) == VXC_OK) {
        rv = flush(l, c);
        if (c->tls == NULL || c->wants_write || c->out.size == 0) {
            break;
        }
    }
    return rv;
}
