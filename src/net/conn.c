#include "net/conn.h"

#include "base/check.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/system/fork.h"
#include "base/system/socket_error.h"
#include "net/conn_internal.h"
#include "net/secure.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>

enum { KEEPALIVE_SECONDS = 15 };

void *vxc_conn_user_data(const struct vxc_conn *conn)
{
    return conn->user;
}

uint32_t vxc_conn_id(const struct vxc_conn *conn)
{
    return conn->id;
}

const char *vxc_conn_address(const struct vxc_conn *conn)
{
    return conn->address;
}

bool vxc_conn_is_local(const struct vxc_conn *conn)
{
    return conn->peer.on_frame != NULL;
}

enum vxc_account vxc_conn_account(const struct vxc_conn *conn)
{
    uv_os_fd_t fd = -1;

    if (vxc_conn_is_local(conn)) {
        return VXC_ACCOUNT_TRUSTED;
    }
    (void)uv_fileno((const uv_handle_t *)&conn->tcp, &fd); /* without a socket, the peer is gone */
    return vxc_account_of_peer(conn->listener->account_check, fd, conn->slot == SLOT_DIALED);
}

const char *vxc_conn_acting_user(const struct vxc_conn *conn)
{
    return conn->peer.acts_as;
}

const void *vxc_conn_peer_certificate(const struct vxc_conn *conn)
{
    return conn->peer.certificate;
}

const char *vxc_conn_source(const struct vxc_conn *conn)
{
    return conn->peer.source;
}

/* ---- memory accounting ---- */

void vxc_conn_update_held_bytes(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;
    uint64_t held = 0;

    /* Count capacity, which can be twice the size of the contents. */
    if (conn->state != CONN_CLOSING) {
        held += conn->pending.size > conn->pending_at ? conn->pending.capacity : 0;
        held += conn->out.size > 0 ? conn->out.capacity : 0;
        held += conn->writing ? conn->sending.capacity : 0;
        held += conn->slices.frames.capacity;
    }

    l->held_bytes = l->held_bytes - conn->held_bytes + held;
    conn->held_bytes = held;
    if (l->held_bytes > l->held_bytes_max) {
        vxc_listener_enforce_memory_limit(l);
    }
}

uint64_t vxc_conn_stuck_since_ms(const struct vxc_conn *conn)
{
    uint64_t waiting = conn->waiting_since_ms == 0 ? UINT64_MAX : conn->waiting_since_ms;
    uint64_t writing = conn->writing ? conn->writing_since_ms : UINT64_MAX;

    return waiting < writing ? waiting : writing;
}

/* ---- closing ---- */

void vxc_conn_free(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    vxc_buffer_free(&conn->pending);
    vxc_buffer_free(&conn->out);
    vxc_buffer_free(&conn->sending);
    vxc_buffer_free(&conn->slices.head);
    vxc_buffer_free(&conn->slices.frames);
    vxc_tls_stream_free(conn->tls);
    vxc_check(l->count > 0);
    l->count--;
    l->uncounted -= conn->slot != SLOT_REGULAR;
    vxc_free(conn);
    vxc_listener_free_if_closed(l);
}

void vxc_conn_on_closed(uv_handle_t *handle)
{
    struct vxc_conn *conn = handle->data;

    if (conn->user != NULL || conn->slot == SLOT_DIALED) {
        conn->hooks->on_close(conn->hooks->data, conn, conn->close_code, conn->close_reason);
    }
    if (vxc_conn_is_local(conn)) {
        conn->peer.on_close(conn->peer.data, conn->close_code, conn->close_reason);
    }
    vxc_dial_free(conn);
    vxc_conn_free(conn);
}

static void unlink_from(struct vxc_conn **list, struct vxc_conn *conn, size_t link_offset)
{
    struct vxc_conn **at = list;

    while (*at != NULL && *at != conn) {
        at = (struct vxc_conn **)(void *)((char *)*at + link_offset);
    }
    if (*at == conn) {
        *at = *(struct vxc_conn **)(void *)((char *)conn + link_offset);
    }
}

void vxc_tcp_shut_down(uv_tcp_t *tcp)
{
    uv_os_fd_t fd;

    if (uv_fileno((uv_handle_t *)tcp, &fd) == 0) {
        (void)shutdown(fd, SHUT_RDWR); /* fails if already disconnected */
    }
}

void vxc_conn_close(struct vxc_conn *conn)
{
    struct vxc_listener *l = conn->listener;

    if (conn->state == CONN_CLOSING) {
        return;
    }
    conn->state = CONN_CLOSING;
    if (conn->slot == SLOT_GUEST) {
        vxc_guests_remove(conn);
    }
    if (conn->dirty) {
        unlink_from(&l->dirty, conn, offsetof(struct vxc_conn, next_dirty));
        conn->dirty = false;
    }
    if (conn->resumed) {
        unlink_from(&l->resumed, conn, offsetof(struct vxc_conn, next_resumed));
        conn->resumed = false;
    }
    if (conn->previous != NULL) {
        conn->previous->next = conn->next;
    } else {
        l->conns = conn->next;
    }
    if (conn->next != NULL) {
        conn->next->previous = conn->previous;
    }
    vxc_secure_on_close(conn);
    vxc_buffer_free(&conn->out); /* it may be large, and will never be sent */
    vxc_conn_update_held_bytes(conn);
    if (conn->maybe_inherited) {
        vxc_tcp_shut_down(&conn->tcp);
    }
    if (conn->dial == NULL || !vxc_dial_stop(conn)) {
        uv_close((uv_handle_t *)&conn->tcp, vxc_conn_on_closed);
    }
}

static void set_close_reason(struct vxc_conn *conn, int code, const char *reason)
{
    conn->close_code = code;
    (void)snprintf(conn->close_reason, sizeof conn->close_reason, "%s", reason);
}

void vxc_conn_abort(struct vxc_conn *conn, int code, const char *reason)
{
    if (conn->state != CONN_CLOSING) {
        set_close_reason(conn, code, reason);
        vxc_conn_close(conn);
    }
}

void vxc_conn_fail(struct vxc_conn *conn, int status)
{
    int error = status == UV_EOF ? 0 : -status;
    socklen_t size = sizeof error;
    uv_os_fd_t fd;

    /* libuv also reports end of file if a socket with unread input has failed. */
    if (status == UV_EOF && uv_fileno((uv_handle_t *)&conn->tcp, &fd) == 0) {
        (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size); /* on failure, `error` stays 0 */
    }
    vxc_conn_abort(conn, vxc_socket_error_code(error),
                   error == 0 ? "connection closed by the remote side" : uv_strerror(-error));
}

void vxc_conn_disconnect(struct vxc_conn *conn, int code, const char *reason, bool flush)
{
    if (conn->state != CONN_OPEN) {
        return;
    }
    set_close_reason(conn, code, reason);
    if (flush && vxc_conn_outbound_bytes(conn) > 0) {
        conn->state = CONN_DRAINING;
        vxc_conn_update_reading(conn);
        vxc_conn_mark_dirty(conn);
        return;
    }
    vxc_conn_close(conn);
}

/* ---- opening and timeouts ---- */

static void format_remote_address(struct vxc_conn *conn)
{
    struct sockaddr_storage peer;
    int size = (int)sizeof peer;
    char host[INET6_ADDRSTRLEN] = "?";
    unsigned port = 0;

    if (uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)&peer, &size) == 0) {
        if (peer.ss_family == AF_INET) {
            const struct sockaddr_in *in = (const struct sockaddr_in *)&peer;
            (void)uv_ip4_name(in, host, sizeof host);
            port = ntohs(in->sin_port);
        } else if (peer.ss_family == AF_INET6) {
            const struct sockaddr_in6 *in = (const struct sockaddr_in6 *)&peer;
            (void)uv_ip6_name(in, host, sizeof host);
            port = ntohs(in->sin6_port);
        }
    }
    (void)snprintf(conn->address, sizeof conn->address,
                   strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}

struct vxc_conn *vxc_conn_add(struct vxc_listener *l)
{
    struct vxc_conn *conn = vxc_calloc(1, sizeof *conn);

    if (conn == NULL) {
        return NULL;
    }
    conn->listener = l;
    conn->hooks = &l->hooks;
    if (uv_tcp_init(vxc_loop_handle(l->loop), &conn->tcp) != 0) {
        vxc_free(conn);
        return NULL;
    }
    conn->tcp.data = conn;
    l->count++;
    conn->next = l->conns;
    if (l->conns != NULL) {
        l->conns->previous = conn;
    }
    l->conns = conn;
    conn->close_code = VXC_ECLOSED;
    return conn;
}

void vxc_conn_set_tcp_options(struct vxc_conn *conn)
{
    (void)uv_tcp_nodelay(&conn->tcp, 1); /* a failure only costs latency */
    (void)uv_tcp_keepalive(&conn->tcp, 1, KEEPALIVE_SECONDS);
}

/* Calls on_open, and closes the connection if the owner refuses it. */
[[nodiscard]] static int offer_to_owner(struct vxc_conn *conn)
{
    conn->user = conn->hooks->on_open(conn->hooks->data, conn);
    if (conn->user == NULL) {
        conn->peer.on_frame = NULL; /* the peer gets the error code instead of on_close */
        vxc_conn_close(conn);
        return VXC_ENOMEM;
    }
    vxc_conn_update_reading(conn);
    return 0;
}

/* Makes forked children close this socket. libuv accepts it before that can be arranged, so a child
 * may have inherited the first socket accepted after a fork. */
static void close_on_fork(struct vxc_conn *conn)
{
    const unsigned forks_before = conn->listener->forks;
    uv_os_fd_t fd = -1;

    (void)uv_fileno((uv_handle_t *)&conn->tcp, &fd); /* cannot fail after accept */
    conn->listener->forks = vxc_close_on_fork(fd);
    conn->maybe_inherited = conn->listener->forks != forks_before;
}

int vxc_conn_accept(struct vxc_listener *l)
{
    struct vxc_conn *conn = vxc_conn_add(l);
    int rv;

    if (conn == NULL) {
        return UV_ENOMEM;
    }
    rv = uv_accept((uv_stream_t *)&l->tcp, (uv_stream_t *)&conn->tcp);
    if (rv != 0) {
        vxc_conn_close(conn);
        return rv;
    }
    close_on_fork(conn);
    if (vxc_listener_count(l) > l->connections_max && !vxc_guests_add(conn)) {
        return 0;
    }
    conn->id = ++l->next_id;
    conn->channel = CHANNEL_UNKNOWN;
    conn->waiting_since_ms = vxc_loop_now_ms(l->loop);
    vxc_conn_set_tcp_options(conn);
    format_remote_address(conn);
    (void)offer_to_owner(conn); /* closes the connection on failure */
    return 0;
}

int vxc_conn_start_local(struct vxc_listener *l, const struct vxc_conn_peer *peer,
                         struct vxc_conn **out)
{
    struct vxc_conn *conn;
    int rv;

    if (l->stopped) {
        return VXC_ECLOSED;
    }
    if (!peer->is_exempt_from_limit && vxc_listener_count(l) >= l->connections_max) {
        l->refused_total++;
        return VXC_ELIMIT;
    }
    conn = vxc_conn_add(l);
    if (conn == NULL) {
        return VXC_ENOMEM;
    }
    if (peer->is_exempt_from_limit) {
        conn->slot = SLOT_EXEMPT;
        l->uncounted++;
    }
    conn->id = ++l->next_id;
    (void)snprintf(conn->address, sizeof conn->address, "%s",
                   peer->address != NULL ? peer->address : "local");
    conn->peer = *peer;
    rv = offer_to_owner(conn);
    if (rv == 0) {
        *out = conn;
    }
    return rv;
}

/* Every VXC_CONN_SLICE_BYTES restart the timeout of their direction, so a large frame can cross a
 * slow link. */
static void restart_timeouts_on_progress(struct vxc_conn *conn, uint64_t now_ms)
{
    const uint64_t in = vxc_conn_received_bytes(conn), out = vxc_conn_sent_bytes(conn);

    if (in >= conn->swept_in + VXC_CONN_SLICE_BYTES && conn->has_first_frame) {
        conn->swept_in = in;
        conn->waiting_since_ms = conn->waiting_since_ms != 0 ? now_ms : 0;
    }
    if (out >= conn->swept_out + VXC_CONN_SLICE_BYTES) {
        conn->swept_out = out;
        conn->writing_since_ms = now_ms;
    }
}

void vxc_conn_check_timeouts(struct vxc_conn *conn, uint64_t now_ms)
{
    if (conn->out.size == 0) {
        vxc_spare_buffers_recycle(conn, &conn->out); /* idle connections stay small */
        if (conn->tls != NULL) {
            vxc_tls_stream_release_buffers(conn->tls);
        }
    }
    if (conn->dial != NULL) {
        if (now_ms - conn->waiting_since_ms > VXC_CONN_CONNECT_MS) {
            vxc_conn_abort(conn, VXC_ETIMEOUT, "connection attempt timed out");
        }
        return;
    }
    restart_timeouts_on_progress(conn, now_ms);
    if (conn->writing && !conn->hooks->allows_slow_link &&
        now_ms - conn->writing_since_ms > VXC_CONN_FRAME_MS) {
        conn->listener->silent_total++;
        vxc_conn_abort(conn, VXC_ETIMEOUT, "slow reader: timed out sending to the connection");
    } else if (conn->waiting_since_ms != 0 && conn->reading) {
        bool first = !conn->has_first_frame;
        bool in_handshake = conn->slot == SLOT_DIALED && conn->channel == CHANNEL_HANDSHAKE;
        uint64_t limit = in_handshake ? VXC_PEER_HANDSHAKE_MS
                         : first      ? VXC_CONN_HELLO_MS
                                      : VXC_CONN_FRAME_MS;

        if (now_ms - conn->waiting_since_ms > limit) {
            conn->listener->silent_total++;
            vxc_conn_disconnect(conn, VXC_ETIMEOUT,
                                in_handshake ? "TLS handshake timed out"
                                : first      ? "timed out waiting for the first frame"
                                             : "timed out waiting for the rest of a frame",
                                false);
        }
    }
}
