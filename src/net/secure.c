#include "net/secure.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/planted.h"
#include "tls/hello.h"
#include "wire/message.h"

#include <string.h>

#define PLAINTEXT_REFUSED                                                                          \
    "this port requires TLS: configure the client with the directory that contains ca.crt (vxc "   \
    "--tls DIR, VERTX_CLUSTER_CLIENT_TLS)"

const struct vxc_tls_stream *vxc_conn_tls(const struct vxc_conn *conn)
{
    return conn->tls;
}

static bool buffer_input(struct vxc_conn *conn, struct vxc_slice bytes)
{
    if (vxc_buffer_append(&conn->pending, bytes.data, bytes.size) != 0) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return false;
    }
    return true;
}

/* ---- plaintext on a TLS port ---- */

/* Appends the error in the protocol of the request, legacy or current. */
[[nodiscard]] static int append_error_reply(struct vxc_conn *conn, const struct vxc_frame *frame,
                                            const char *text)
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

static void refuse_plaintext(struct vxc_conn *conn, struct vxc_slice all)
{
    struct vxc_frame frame;
    uint32_t need;
    int rv = vxc_frame_decode(all, VXC_TLS_HANDSHAKE_SIZE_MAX, &frame, &need);

    if (rv == VXC_EBUSY) {
        return; /* the client reads only after sending the whole frame */
    }
    conn->channel = CHANNEL_PLAINTEXT;
    rv = rv != 0 ? rv : append_error_reply(conn, &frame, PLAINTEXT_REFUSED);
    vxc_conn_disconnect(conn, rv != 0 ? rv : VXC_EUNSUPPORTED,
                        "plaintext connection to a port that requires TLS", rv == 0);
}

/* ---- the handshake ---- */

/* Queues the complete TLS records in `pending` as the next step, unless a step is in progress. */
static void queue_handshake_step(struct vxc_conn *conn)
{
    struct vxc_handshake *handshake = conn->handshake;
    const size_t whole = vxc_tls_complete_records_size(vxc_buffer_slice(&conn->pending));
    const bool begins = conn->slot == SLOT_DIALED && handshake->steps == 0;

    if (conn->pending.size > VXC_TLS_HANDSHAKE_SIZE_MAX - handshake->size) {
        vxc_conn_abort(conn, VXC_ETOOBIG, "TLS handshake exceeds the size limit");
        return;
    }
    if (handshake->state != HANDSHAKE_IDLE || (whole == 0 && !begins)) {
        return;
    }
    if (handshake->steps == VXC_TLS_HANDSHAKE_STEPS_MAX) {
        vxc_conn_abort(conn, VXC_EPROTO, "TLS handshake takes too many steps");
        return;
    }
    vxc_buffer_clear(&handshake->in);
    if (vxc_buffer_append(&handshake->in, conn->pending.data, whole) != 0) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return;
    }
    conn->pending.size -= whole;
    if (conn->pending.size > 0) {
        memmove(conn->pending.data, conn->pending.data + whole, conn->pending.size);
    }
    handshake->size += whole;
    if (handshake->steps == 0 && !begins) {
        handshake->priority = vxc_tls_hello_has_member_alpn(vxc_buffer_slice(&handshake->in))
                                  ? HANDSHAKE_MEMBER
                                  : HANDSHAKE_CLIENT;
    }
    handshake->queued_ms = vxc_loop_now_ms(conn->listener->loop);
    vxc_handshake_worker_add(conn->listener->tls.worker, handshake);
}

bool vxc_secure_handshake_is_queued(const struct vxc_conn *conn)
{
    return conn->handshake != NULL && conn->handshake->state != HANDSHAKE_IDLE &&
           !VXC_PLANTED(handshake_times_out_in_queue);
}

static void begin_handshake(struct vxc_conn *conn)
{
    conn->handshake = vxc_calloc(1, sizeof *conn->handshake);
    if (conn->handshake == NULL) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return;
    }
    conn->handshake->conn = conn;
    conn->channel = CHANNEL_HANDSHAKE;
    queue_handshake_step(conn);
}

static bool on_handshake_step_begin(void *data, struct vxc_handshake *handshake)
{
    struct vxc_listener *l = data;
    struct vxc_conn *conn = handshake->conn;
    struct vxc_error err = {0};
    int rv;

    if (handshake->stream != NULL) {
        return true;
    }
    rv = vxc_tls_stream_create(conn->slot == SLOT_DIALED ? l->tls.client : l->tls.server, NULL,
                               &handshake->stream, &err);
    if (rv != 0) {
        vxc_conn_abort(conn, rv, err.text);
    }
    return rv == 0;
}

/* A step's output is so small that the kernel accepts all of it, unless the remote side is not
 * reading. */
static bool send_handshake_output(struct vxc_conn *conn, struct vxc_slice bytes)
{
    union {
        const uint8_t *in;
        char *out;
    } address = {.in = bytes.data}; /* libuv only reads, but uv_buf_t is not const */
    const uv_buf_t buf = uv_buf_init(address.out, (unsigned)bytes.size);

    return bytes.size == 0 || uv_try_write((uv_stream_t *)&conn->tcp, &buf, 1) == (int)bytes.size;
}

static void decrypt_and_deliver(struct vxc_conn *conn, struct vxc_slice in)
{
    struct vxc_error err = {0};
    uv_buf_t space;
    size_t got;
    int rv;

    do {
        vxc_conn_reserve_input(conn, &space);
        if (space.len == 0) {
            vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
            return;
        }
        rv = vxc_tls_decrypt(conn->tls, &in, space.base, space.len, &got, &err);
        if (rv != 0) {
            vxc_conn_abort(conn, rv, err.text);
            return;
        }
        if (got > 0) {
            vxc_conn_commit_input(conn, (const uint8_t *)space.base, got);
        }
    } while (got == space.len && conn->state == CONN_OPEN);
}

/* Switches to CHANNEL_TLS, and decrypts the input that followed the handshake. */
static void finish_handshake(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    struct vxc_handshake *handshake = conn->handshake;
    const size_t left = handshake->in.size - handshake->used;
    struct vxc_slice rest = vxc_slice(l->tls.encrypted_in, left + conn->pending.size);

    if (left > 0) {
        memcpy(l->tls.encrypted_in, handshake->in.data + handshake->used, left);
    }
    if (conn->pending.size > 0) {
        memcpy(l->tls.encrypted_in + left, conn->pending.data, conn->pending.size);
    }
    vxc_buffer_free(&conn->pending);
    conn->tls = handshake->stream;
    handshake->stream = NULL;
    conn->handshake = NULL;
    vxc_handshake_worker_drop(l->tls.worker, handshake);
    conn->channel = CHANNEL_TLS;
    if (conn->slot == SLOT_DIALED) {
        vxc_dial_report_established(conn);
    }
    if (conn->state == CONN_OPEN && rest.size > 0) {
        decrypt_and_deliver(conn, rest);
    }
    if (conn->state != CONN_CLOSING && conn->out.size > 0) {
        vxc_conn_mark_dirty(conn);
    }
}

static void on_handshake_step_done(void *data, struct vxc_handshake *handshake)
{
    struct vxc_conn *conn = handshake->conn;
    const bool sent = send_handshake_output(conn, vxc_buffer_slice(&handshake->out));

    (void)data;
    vxc_buffer_clear(&handshake->out);
    handshake->steps++;
    if (conn->waiting_since_ms != 0 && conn->waiting_since_ms <= handshake->queued_ms) {
        conn->waiting_since_ms += vxc_loop_now_ms(conn->listener->loop) - handshake->queued_ms;
    }
    if (handshake->code != 0 && handshake->code != VXC_EBUSY) {
        vxc_conn_abort(conn, handshake->code, handshake->err.text);
    } else if (!sent) {
        vxc_conn_abort(conn, VXC_ECLOSED, "cannot send the TLS handshake");
    } else if (handshake->code == 0) {
        finish_handshake(conn);
    } else {
        queue_handshake_step(conn);
    }
    if (conn->state != CONN_CLOSING) {
        vxc_conn_update_held_bytes(conn);
    }
}

/* ---- input ---- */

static void refuse_tls(struct vxc_conn *conn)
{
    (void)send_handshake_output(conn, vxc_tls_version_alert); /* best effort */
    vxc_conn_abort(conn, VXC_EPROTO, "TLS connection to a port without TLS");
}

/* Detects from the first bytes whether the connection is TLS or plaintext. */
static void detect_transport(struct vxc_conn *conn, struct vxc_slice bytes)
{
    struct vxc_listener *l = conn->listener;
    const bool was_empty = conn->pending.size == 0;
    struct vxc_slice all = bytes;
    enum vxc_tls_detection detected;

    if (!was_empty) {
        if (!buffer_input(conn, bytes)) {
            return;
        }
        all = vxc_buffer_slice(&conn->pending);
    }
    detected = vxc_tls_detect_client_hello(all);
    if (detected == VXC_TLS_IS_PLAINTEXT && (l->tls.server == NULL || l->tls.allows_plaintext)) {
        conn->channel = CHANNEL_PLAINTEXT;
        if (l->tls.server != NULL) {
            memcpy(l->tls.last_plaintext_address, conn->address,
                   sizeof l->tls.last_plaintext_address);
        }
        if (was_empty) {
            vxc_conn_deliver_bytes(conn, bytes);
        } else {
            vxc_conn_deliver_pending(conn);
        }
        return;
    }
    if (detected == VXC_TLS_IS_HELLO && l->tls.server == NULL) {
        refuse_tls(conn);
        return;
    }
    if (was_empty && !buffer_input(conn, bytes)) {
        return;
    }
    if (detected == VXC_TLS_IS_HELLO) {
        begin_handshake(conn);
    } else if (detected == VXC_TLS_IS_PLAINTEXT) {
        refuse_plaintext(conn, vxc_buffer_slice(&conn->pending));
    }
}

void vxc_secure_read(struct vxc_conn *conn, struct vxc_slice bytes)
{
    if (conn->channel == CHANNEL_TLS) {
        decrypt_and_deliver(conn, bytes);
    } else if (conn->channel == CHANNEL_UNKNOWN) {
        detect_transport(conn, bytes);
    } else if (buffer_input(conn, bytes)) {
        conn->handshake->is_refused |= vxc_tls_is_alert(vxc_buffer_slice(&conn->pending));
        queue_handshake_step(conn);
    }
    if (conn->state != CONN_CLOSING) {
        vxc_conn_update_held_bytes(conn);
    }
}

/* ---- output ---- */

struct vxc_buffer *vxc_secure_encrypt(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    struct vxc_error err = {0};
    int rv;

    if (conn->channel != CHANNEL_TLS) {
        if (l->tls.server == NULL) {
            return &conn->out; /* output before any input, on a port without TLS */
        }
        if (conn->state == CONN_DRAINING) {
            vxc_conn_abort(conn, conn->close_code, conn->close_reason);
        }
        return NULL;
    }
    vxc_spare_buffers_recycle(conn, &l->tls.encrypted_out);
    if (l->tls.encrypted_out.capacity < conn->out.size && l->spare_count > 0) {
        vxc_buffer_free(&l->tls.encrypted_out);
        vxc_spare_buffers_take(l, &l->tls.encrypted_out);
    }
    rv = vxc_tls_encrypt(conn->tls, vxc_buffer_slice(&conn->out), &l->tls.encrypted_out, &err);
    if (rv != 0) {
        vxc_conn_abort(conn, rv, err.text);
        return NULL;
    }
    vxc_spare_buffers_recycle(conn, &conn->out);
    return &l->tls.encrypted_out;
}

/* Whether the handshake failed because the remote side has no TLS. Releases without TLS support
 * stay silent; others send an alert. A plain close or a local cancellation does not count: a
 * restarting member would accept the plaintext retry, and that connection would stay
 * unencrypted. */
static bool remote_lacks_tls(const struct vxc_conn *conn)
{
    return conn->handshake->is_refused ||
           (conn->close_code != VXC_ECLOSED && conn->close_code != VXC_ECANCELED);
}

/* While a cluster migrates to TLS, some members lack it. Such a member is dialed once in plaintext,
 * and then with TLS again. */
static void note_plaintext_fallback(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    /* the entry to overwrite if none is free */
    char *slot = l->tls.plaintext_addresses[conn->id % VXC_TLS_PLAINTEXT_ADDRESSES_MAX];

    for (size_t i = 0; i < VXC_TLS_PLAINTEXT_ADDRESSES_MAX; i++) {
        if (l->tls.plaintext_addresses[i][0] == '\0') {
            slot = l->tls.plaintext_addresses[i];
        }
    }
    memcpy(slot, conn->address, sizeof l->tls.plaintext_addresses[0]);
}

static bool take_plaintext_fallback(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    for (size_t i = 0; i < VXC_TLS_PLAINTEXT_ADDRESSES_MAX; i++) {
        if (strcmp(l->tls.plaintext_addresses[i], conn->address) == 0) {
            l->tls.plaintext_addresses[i][0] = '\0';
            return true;
        }
    }
    return false;
}

void vxc_secure_on_close(struct vxc_conn *conn)
{
    if (conn->handshake != NULL) {
        if (conn->slot == SLOT_DIALED && conn->listener->tls.allows_plaintext &&
            remote_lacks_tls(conn)) {
            note_plaintext_fallback(conn);
        }
        vxc_handshake_worker_drop(conn->listener->tls.worker, conn->handshake);
        conn->handshake = NULL;
    }
}

/* ---- outgoing connections ---- */

bool vxc_secure_dial(struct vxc_conn *conn)
{
    if (conn->listener->tls.client == NULL || take_plaintext_fallback(conn)) {
        return false;
    }
    begin_handshake(conn);
    return true;
}

/* ---- the listener ---- */

static void on_worker_closed(void *data)
{
    struct vxc_listener *l = data;

    l->handles--;
    vxc_listener_free_if_closed(l);
}

[[nodiscard]] static int start_handshake_worker(struct vxc_listener *l, struct vxc_error *err)
{
    const struct vxc_handshake_worker_hooks hooks = {.data = l,
                                                     .on_begin = on_handshake_step_begin,
                                                     .on_step = on_handshake_step_done,
                                                     .on_closed = on_worker_closed};
    int rv;

    l->tls.encrypted_in = vxc_malloc(VXC_CONN_READ_SIZE);
    if (l->tls.encrypted_in == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "TLS: out of memory");
    }
    rv = vxc_handshake_worker_start(vxc_loop_handle(l->loop), &hooks, &l->tls.worker, err);
    if (rv != 0) {
        vxc_free(l->tls.encrypted_in);
        l->tls.encrypted_in = NULL;
        return rv;
    }
    l->handles++;
    return 0;
}

int vxc_listener_enable_tls(struct vxc_listener *l, const struct vxc_listener_tls *tls,
                            struct vxc_error *err)
{
    const int rv = l->tls.worker != NULL ? 0 : start_handshake_worker(l, err);

    if (rv == 0) {
        l->tls.server = tls->server;
        l->tls.client = tls->client;
        l->tls.allows_plaintext = tls->allows_plaintext;
    }
    return rv;
}

uint32_t vxc_listener_plaintext_count(const struct vxc_listener *l, const char **last)
{
    uint32_t count = 0;

    for (const struct vxc_conn *c = l->conns; l->tls.server != NULL && c != NULL; c = c->next) {
        count += c->channel == CHANNEL_PLAINTEXT && c->slot != SLOT_DIALED && !vxc_conn_is_local(c);
    }
    *last = l->tls.last_plaintext_address;
    return count;
}

void vxc_secure_stop(struct vxc_listener *l)
{
    if (l->tls.worker != NULL) {
        vxc_handshake_worker_stop(l->tls.worker);
    }
}

void vxc_secure_free(struct vxc_listener *l)
{
    vxc_handshake_worker_free(l->tls.worker);
    vxc_free(l->tls.encrypted_in);
    vxc_buffer_free(&l->tls.encrypted_out);
}
