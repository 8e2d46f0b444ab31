#include "net/secure.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/planted.h"
#include "tls/hello.h"
#include "wire/message.h"

#include <string.h>

#define CLEAR_REFUSED                                                                              \
    "this port requires TLS: configure the client with the directory that contains ca.crt (vxc "   \
    "--tls DIR, VERTX_CLUSTER_CLIENT_TLS)"

const struct vxc_tls_stream *vxc_conn_tls(const struct vxc_conn *conn)
{
    return conn->tls;
}

static bool keep(struct vxc_conn *conn, struct vxc_slice bytes)
{
    if (vxc_buffer_append(&conn->pending, bytes.data, bytes.size) != 0) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return false;
    }
    return true;
}

/* ---- plaintext on a TLS port ---- */

/* Appends the error in the protocol of the request, legacy or current. */
static int put_refusal(struct vxc_conn *conn, const struct vxc_frame *frame, const char *text)
{
    struct vxc_message m = {.kind = VXC_KIND_ERROR_REPLY};
    struct vxc_buffer *out = vxc_conn_out(conn);

    if (frame->kind >= VXC_KIND_ERROR_REPLY) {
        m.error_reply.code = VXC_EUNSUPPORTED;
        m.error_reply.message = vxc_slice_of_string(text);
    } else {
        m = (struct vxc_message){.kind = VXC_KIND_LEGACY_ERROR};
        m.legacy_error.code = 1;
        m.legacy_error.error = vxc_slice_of_string(text);
    }
    return vxc_message_frame(&m, VXC_FRAME_RESPONSE, frame->request_id, out);
}

static void refuse_clear(struct vxc_conn *conn, struct vxc_slice all)
{
    struct vxc_frame frame;
    uint32_t need;
    int rv = vxc_frame_decode(all, VXC_TLS_HANDSHAKE_SIZE_MAX, &frame, &need);

    if (rv == VXC_EBUSY) {
        return; /* the client reads only after sending the whole frame */
    }
    conn->channel = CHANNEL_CLEAR;
    rv = rv != 0 ? rv : put_refusal(conn, &frame, CLEAR_REFUSED);
    vxc_conn_cut(conn, rv != 0 ? rv : VXC_EUNSUPPORTED,
                 "plaintext connection to a port that requires TLS", rv == 0);
}

/* ---- the handshake ---- */

/* Queues the complete TLS records in `pending` as the next step, unless a step is in progress. */
static void take_step(struct vxc_conn *conn)
{
    struct vxc_handshake *shake = conn->shake;
    const size_t whole = vxc_tls_whole_records(vxc_buffer_slice(&conn->pending));
    const bool begins = conn->place == PLACE_DIALED && shake->steps == 0;

    if (conn->pending.size > VXC_TLS_HANDSHAKE_SIZE_MAX - shake->size) {
        vxc_conn_abort(conn, VXC_ETOOBIG, "TLS handshake exceeds the size limit");
        return;
    }
    if (shake->place != HANDSHAKE_IDLE || (whole == 0 && !begins)) {
        return;
    }
    if (shake->steps == VXC_TLS_HANDSHAKE_STEPS_MAX) {
        vxc_conn_abort(conn, VXC_EPROTO, "TLS handshake takes too many steps");
        return;
    }
    vxc_buffer_clear(&shake->in);
    if (vxc_buffer_append(&shake->in, conn->pending.data, whole) != 0) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return;
    }
    conn->pending.size -= whole;
    if (conn->pending.size > 0) {
        memmove(conn->pending.data, conn->pending.data + whole, conn->pending.size);
    }
    shake->size += whole;
    if (shake->steps == 0 && !begins) {
        shake->priority = vxc_tls_claims_membership(vxc_buffer_slice(&shake->in))
                              ? HANDSHAKE_MEMBER
                              : HANDSHAKE_CLIENT;
    }
    shake->queued_ms = vxc_loop_now_ms(conn->listener->loop);
    vxc_handshake_worker_add(conn->listener->tls.shaker, shake);
}

bool vxc_secure_is_queued(const struct vxc_conn *conn)
{
    return conn->shake != NULL && conn->shake->place != HANDSHAKE_IDLE &&
           !VXC_PLANTED(handshake_times_out_in_queue);
}

static void begin_shake(struct vxc_conn *conn)
{
    conn->shake = vxc_calloc(1, sizeof *conn->shake);
    if (conn->shake == NULL) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return;
    }
    conn->shake->conn = conn;
    conn->channel = CHANNEL_SHAKING;
    take_step(conn);
}

static bool on_begin(void *data, struct vxc_handshake *shake)
{
    struct vxc_listener *l = data;
    struct vxc_conn *conn = shake->conn;
    struct vxc_error err = {0};
    int rv;

    if (shake->stream != NULL) {
        return true;
    }
    rv = vxc_tls_stream_create(conn->place == PLACE_DIALED ? l->tls.client : l->tls.server, NULL,
                               &shake->stream, &err);
    if (rv != 0) {
        vxc_conn_abort(conn, rv, err.text);
    }
    return rv == 0;
}

/* A step's output is so small that the kernel accepts all of it, unless the remote side is not
 * reading. */
static bool send_step(struct vxc_conn *conn, struct vxc_slice bytes)
{
    union {
        const uint8_t *in;
        char *out;
    } address = {.in = bytes.data}; /* libuv only reads, but uv_buf_t is not const */
    const uv_buf_t buf = uv_buf_init(address.out, (unsigned)bytes.size);

    return bytes.size == 0 || uv_try_write((uv_stream_t *)&conn->tcp, &buf, 1) == (int)bytes.size;
}

static void open_all(struct vxc_conn *conn, struct vxc_slice in)
{
    struct vxc_error err = {0};
    uv_buf_t room;
    size_t got;
    int rv;

    do {
        vxc_conn_room(conn, &room);
        if (room.len == 0) {
            vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
            return;
        }
        rv = vxc_tls_open(conn->tls, &in, room.base, room.len, &got, &err);
        if (rv != 0) {
            vxc_conn_abort(conn, rv, err.text);
            return;
        }
        if (got > 0) {
            vxc_conn_take(conn, (const uint8_t *)room.base, got);
        }
    } while (got == room.len && conn->life == CONN_OPEN);
}

/* Switches to CHANNEL_TLS, and decrypts the input that followed the handshake. */
static void finish_shake(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    struct vxc_handshake *shake = conn->shake;
    const size_t left = shake->in.size - shake->used;
    struct vxc_slice rest = vxc_slice(l->tls.sealed, left + conn->pending.size);

    if (left > 0) {
        memcpy(l->tls.sealed, shake->in.data + shake->used, left);
    }
    if (conn->pending.size > 0) {
        memcpy(l->tls.sealed + left, conn->pending.data, conn->pending.size);
    }
    vxc_buffer_free(&conn->pending);
    conn->tls = shake->stream;
    shake->stream = NULL;
    conn->shake = NULL;
    vxc_handshake_worker_drop(l->tls.shaker, shake);
    conn->channel = CHANNEL_SEALED;
    if (conn->place == PLACE_DIALED) {
        vxc_dial_open(conn);
    }
    if (conn->life == CONN_OPEN && rest.size > 0) {
        open_all(conn, rest);
    }
    if (conn->life != CONN_CLOSING && conn->out.size > 0) {
        vxc_conn_touch(conn);
    }
}

static void on_step(void *data, struct vxc_handshake *shake)
{
    struct vxc_conn *conn = shake->conn;
    const bool sent = send_step(conn, vxc_buffer_slice(&shake->out));

    (void)data;
    vxc_buffer_clear(&shake->out);
    shake->steps++;
    if (conn->waiting_since_ms != 0 && conn->waiting_since_ms <= shake->queued_ms) {
        conn->waiting_since_ms += vxc_loop_now_ms(conn->listener->loop) - shake->queued_ms;
    }
    if (shake->code != 0 && shake->code != VXC_EBUSY) {
        vxc_conn_abort(conn, shake->code, shake->err.text);
    } else if (!sent) {
        vxc_conn_abort(conn, VXC_ECLOSED, "cannot send the TLS handshake");
    } else if (shake->code == 0) {
        finish_shake(conn);
    } else {
        take_step(conn);
    }
    if (conn->life != CONN_CLOSING) {
        vxc_conn_count_held(conn);
    }
}

/* ---- input ---- */

static void refuse_tls(struct vxc_conn *conn)
{
    (void)send_step(conn, vxc_tls_refusal); /* best effort */
    vxc_conn_abort(conn, VXC_EPROTO, "TLS connection to a port without TLS");
}

/* Detects from the first bytes whether the connection is TLS or plaintext. */
static void tell_apart(struct vxc_conn *conn, struct vxc_slice bytes)
{
    struct vxc_listener *l = conn->listener;
    const bool was_empty = conn->pending.size == 0;
    struct vxc_slice all = bytes;
    enum vxc_tls_beginning beginning;

    if (!was_empty) {
        if (!keep(conn, bytes)) {
            return;
        }
        all = vxc_buffer_slice(&conn->pending);
    }
    beginning = vxc_tls_look(all);
    if (beginning == VXC_TLS_IS_NONE && (l->tls.server == NULL || l->tls.takes_clear)) {
        conn->channel = CHANNEL_CLEAR;
        if (l->tls.server != NULL) {
            memcpy(l->tls.last_clear, conn->address, sizeof l->tls.last_clear);
        }
        if (was_empty) {
            vxc_conn_take_in(conn, bytes);
        } else {
            vxc_conn_take_pending(conn);
        }
        return;
    }
    if (beginning == VXC_TLS_IS_HELLO && l->tls.server == NULL) {
        refuse_tls(conn);
        return;
    }
    if (was_empty && !keep(conn, bytes)) {
        return;
    }
    if (beginning == VXC_TLS_IS_HELLO) {
        begin_shake(conn);
    } else if (beginning == VXC_TLS_IS_NONE) {
        refuse_clear(conn, vxc_buffer_slice(&conn->pending));
    }
}

void vxc_secure_read(struct vxc_conn *conn, struct vxc_slice bytes)
{
    if (conn->channel == CHANNEL_SEALED) {
        open_all(conn, bytes);
    } else if (conn->channel == CHANNEL_NEW) {
        tell_apart(conn, bytes);
    } else if (keep(conn, bytes)) {
        conn->shake->is_refused |= vxc_tls_is_alert(vxc_buffer_slice(&conn->pending));
        take_step(conn);
    }
    if (conn->life != CONN_CLOSING) {
        vxc_conn_count_held(conn);
    }
}

/* ---- output ---- */

struct vxc_buffer *vxc_secure_seal(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    struct vxc_error err = {0};
    int rv;

    if (conn->channel != CHANNEL_SEALED) {
        if (l->tls.server == NULL) {
            return &conn->out; /* output before any input, on a port without TLS */
        }
        if (conn->life == CONN_DRAINING) {
            vxc_conn_abort(conn, conn->close_code, conn->close_reason);
        }
        return NULL;
    }
    vxc_spares_give_back(conn, &l->tls.sealing);
    if (l->tls.sealing.capacity < conn->out.size && l->spare_count > 0) {
        vxc_buffer_free(&l->tls.sealing);
        vxc_spares_take(l, &l->tls.sealing);
    }
    rv = vxc_tls_seal(conn->tls, vxc_buffer_slice(&conn->out), &l->tls.sealing, &err);
    if (rv != 0) {
        vxc_conn_abort(conn, rv, err.text);
        return NULL;
    }
    vxc_spares_give_back(conn, &conn->out);
    return &l->tls.sealing;
}

/* Whether the handshake failed because the remote side has no TLS. Releases without TLS support
 * stay silent; others send an alert. A plain close or a local cancellation does not count: a
 * restarting member would accept the plaintext retry, and that connection would stay
 * unencrypted. */
static bool speaks_no_tls(const struct vxc_conn *conn)
{
    return conn->shake->is_refused ||
           (conn->close_code != VXC_ECLOSED && conn->close_code != VXC_ECANCELED);
}

/* While a cluster migrates to TLS, some members lack it. Such a member is dialed once in plaintext,
 * and then with TLS again. */
static void call_clear_next(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    char *place = l->tls.clear[conn->id % VXC_TLS_CLEAR_ADDRESSES_MAX]; /* if no slot is free */

    for (size_t i = 0; i < VXC_TLS_CLEAR_ADDRESSES_MAX; i++) {
        if (l->tls.clear[i][0] == '\0') {
            place = l->tls.clear[i];
        }
    }
    memcpy(place, conn->address, sizeof l->tls.clear[0]);
}

static bool is_called_clear(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    for (size_t i = 0; i < VXC_TLS_CLEAR_ADDRESSES_MAX; i++) {
        if (strcmp(l->tls.clear[i], conn->address) == 0) {
            l->tls.clear[i][0] = '\0';
            return true;
        }
    }
    return false;
}

void vxc_secure_leave(struct vxc_conn *conn)
{
    if (conn->shake != NULL) {
        if (conn->place == PLACE_DIALED && conn->listener->tls.takes_clear && speaks_no_tls(conn)) {
            call_clear_next(conn);
        }
        vxc_handshake_worker_drop(conn->listener->tls.shaker, conn->shake);
        conn->shake = NULL;
    }
}

/* ---- outgoing connections ---- */

bool vxc_secure_dial(struct vxc_conn *conn)
{
    if (conn->listener->tls.client == NULL || is_called_clear(conn)) {
        return false;
    }
    begin_shake(conn);
    return true;
}

/* ---- the listener ---- */

static void on_closed(void *data)
{
    struct vxc_listener *l = data;

    l->handles--;
    vxc_listener_finish(l);
}

static int start(struct vxc_listener *l, struct vxc_error *err)
{
    const struct vxc_handshake_worker_hooks hooks = {
        .data = l, .on_begin = on_begin, .on_step = on_step, .on_closed = on_closed};
    int rv;

    l->tls.sealed = vxc_malloc(VXC_CONN_READ_SIZE);
    if (l->tls.sealed == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    rv = vxc_handshake_worker_start(vxc_loop_handle(l->loop), &hooks, &l->tls.shaker, err);
    if (rv != 0) {
        vxc_free(l->tls.sealed);
        l->tls.sealed = NULL;
        return rv;
    }
    l->handles++;
    return 0;
}

int vxc_listener_secure(struct vxc_listener *l, const struct vxc_listener_tls *tls,
                        struct vxc_error *err)
{
    const int rv = l->tls.shaker != NULL ? 0 : start(l, err);

    if (rv == 0) {
        l->tls.server = tls->server;
        l->tls.client = tls->client;
        l->tls.takes_clear = tls->takes_clear;
    }
    return rv;
}

uint32_t vxc_listener_clear_count(const struct vxc_listener *l, const char **last)
{
    uint32_t count = 0;

    for (const struct vxc_conn *c = l->conns; l->tls.server != NULL && c != NULL; c = c->next) {
        count += c->channel == CHANNEL_CLEAR && c->place != PLACE_DIALED && !vxc_conn_is_local(c);
    }
    *last = l->tls.last_clear;
    return count;
}

void vxc_secure_end(struct vxc_listener *l)
{
    if (l->tls.shaker != NULL) {
        vxc_handshake_worker_end(l->tls.shaker);
    }
}

void vxc_secure_free(struct vxc_listener *l)
{
    vxc_handshake_worker_free(l->tls.shaker);
    vxc_free(l->tls.sealed);
    vxc_buffer_free(&l->tls.sealing);
}
