#include "net/listener.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/system/fork.h"
#include "base/timing/loop_gap.h"
#include "net/conn_internal.h"
#include "net/secure.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

/* All clients connect at once after a failover, and a full backlog makes the node look unreachable.
 * The kernel limits it to net.core.somaxconn. */
enum { BACKLOG = 16384 };
enum { SWEEP_MS = VXC_LISTENER_PAUSE_MS / 2 };

static void accept_and_close(struct vxc_listener *l);

static void accept_one(struct vxc_listener *l)
{
    if (vxc_conn_accept(l) == UV_ENOMEM) { /* other errors affect only that connection */
        accept_and_close(l);
    }
}

static void on_refused_closed(uv_handle_t *handle)
{
    struct vxc_listener *l = handle->data;

    l->handles--;
    l->refusing = false;
    if (l->has_pending_accept && !l->stopped) {
        l->has_pending_accept = false;
        accept_one(l);
    }
    vxc_listener_free_if_closed(l);
}

/* libuv reports no further connection until this one is accepted. So without memory, a preallocated
 * handle accepts and closes it. */
static void accept_and_close(struct vxc_listener *l)
{
    if (l->refusing) {
        l->has_pending_accept = true;
        return;
    }
    if (uv_tcp_init(vxc_loop_handle(l->loop), &l->refused) != 0) {
        return;
    }
    l->refusing = true;
    l->handles++;
    l->refused.data = l;
    l->refused_total++;
    (void)uv_accept((uv_stream_t *)&l->tcp, (uv_stream_t *)&l->refused); /* closed in any case */
    uv_close((uv_handle_t *)&l->refused, on_refused_closed);
}

static void on_connection(uv_stream_t *stream, int status)
{
    struct vxc_listener *l = stream->data;

    /* After UV_EMFILE or UV_ENFILE, libuv has already closed the connection. */
    if (status == 0 && !l->stopped) {
        accept_one(l);
    }
}

void vxc_listener_sweep(struct vxc_listener *l)
{
    uint64_t now_ms = vxc_loop_now_ms(l->loop);
    struct vxc_conn *next;

    bool late = vxc_loop_gap_if_over_limit(l->swept_ms, now_ms, VXC_LISTENER_PAUSE_MS) != 0;

    l->swept_ms = now_ms;
    if (late) {
        return; /* the process was paused, and has yet to read the input from that time */
    }
    for (struct vxc_conn *c = l->conns; c != NULL; c = next) {
        next = c->next;
        if (!vxc_secure_handshake_is_queued(c)) {
            vxc_conn_check_timeouts(c, now_ms);
        }
    }
    if (!l->spare_taken) {
        vxc_spare_buffers_free(l);
    }
    l->spare_taken = false;
}

static void on_sweep(uv_timer_t *timer)
{
    vxc_listener_sweep(timer->data);
}

/* VXC_EADDRESS if the host is not numeric. */
[[nodiscard]] static int parse_address(const char *host, uint16_t port,
                                       struct sockaddr_storage *address)
{
    memset(address, 0, sizeof *address);
    if (uv_ip4_addr(host, port, (struct sockaddr_in *)address) == 0) {
        return 0;
    }
    return uv_ip6_addr(host, port, (struct sockaddr_in6 *)address) == 0 ? 0 : VXC_EADDRESS;
}

/* Returns 0 or a libuv error. */
[[nodiscard]] static int open_socket(struct vxc_listener *l, int family)
{
    const int fd = vxc_fork_safe_socket(family);
    const int rv = fd < 0 ? uv_translate_sys_error(errno) : uv_tcp_open(&l->tcp, fd);

    if (fd >= 0 && rv != 0) {
        (void)close(fd);
    }
    l->forks = vxc_fork_count();
    return rv;
}

[[nodiscard]] static int bind_and_listen(struct vxc_listener *l,
                                         const struct vxc_listener_options *options,
                                         struct vxc_error *err)
{
    struct sockaddr_storage address;
    int size = (int)sizeof address;
    int rv;

    if (parse_address(options->host, options->port, &address) != 0) {
        return vxc_error_set(err, VXC_EADDRESS,
                             "cannot listen on \"%s\": not a numeric IPv4 or IPv6 address",
                             options->host);
    }
    rv = open_socket(l, address.ss_family);
    rv = rv != 0 ? rv : uv_tcp_bind(&l->tcp, (struct sockaddr *)&address, 0);
    if (rv == 0) {
        rv = uv_listen((uv_stream_t *)&l->tcp, BACKLOG, on_connection);
    }
    if (rv == UV_EADDRINUSE) {
        return vxc_error_set(err, VXC_EADDRINUSE,
                             "cannot listen on %s:%u: the port is in use by another process; "
                             "choose another --port, or 0 for any free port",
                             options->host, options->port);
    }
    if (rv != 0) {
        return vxc_error_set(
            err, rv == UV_EADDRNOTAVAIL || rv == UV_EACCES ? VXC_EADDRESS : VXC_EIO,
            "cannot listen on %s:%u: %s", options->host, options->port, uv_strerror(rv));
    }
    /* cannot fail after bind */
    (void)uv_tcp_getsockname(&l->tcp, (struct sockaddr *)&address, &size);
    l->port = ntohs(address.ss_family == AF_INET ? ((struct sockaddr_in *)&address)->sin_port
                                                 : ((struct sockaddr_in6 *)&address)->sin6_port);
    if (options->checks_accounts) {
        uv_os_fd_t fd = -1;

        (void)uv_fileno((uv_handle_t *)&l->tcp, &fd); /* cannot fail after bind */
        l->account_check = vxc_account_choose_check(fd);
    }
    return 0;
}

int vxc_listener_open(struct vxc_loop *loop, const struct vxc_listener_options *options,
                      struct vxc_listener **out, struct vxc_error *err)
{
    struct vxc_listener *l = vxc_calloc(1, sizeof *l);
    uv_loop_t *uv = vxc_loop_handle(loop);
    int rv;

    if (l == NULL || (l->scratch = vxc_malloc(VXC_CONN_READ_SIZE)) == NULL) {
        vxc_free(l);
        return vxc_error_set(err, VXC_ENOMEM, "listener: out of memory");
    }
    l->loop = loop;
    l->hooks = options->hooks;
    l->connections_max = options->connections_max;
    l->guests_max = options->guests_max;
    l->held_bytes_max =
        options->held_bytes_max != 0 ? options->held_bytes_max : VXC_NODE_HELD_BYTES_MAX;
    TAILQ_INIT(&l->guests);
    l->reads_clients = true;
    rv = uv_tcp_init(uv, &l->tcp);
    vxc_check(rv == 0); /* only allocates the handle; the socket comes later */
    (void)uv_timer_init(uv, &l->sweep);
    (void)uv_idle_init(uv, &l->idle);
    l->handles = 3;
    l->tcp.data = l->sweep.data = l->idle.data = l;
    rv = options->host == NULL ? 0 : bind_and_listen(l, options, err);
    if (rv != 0) {
        vxc_listener_close(l);
        return rv;
    }
    (void)uv_timer_start(&l->sweep, on_sweep, SWEEP_MS, SWEEP_MS);
    *out = l;
    return 0;
}

int vxc_listener_attach(struct vxc_listener *l, const struct vxc_conn_peer *peer,
                        struct vxc_conn **conn)
{
    return vxc_conn_start_local(l, peer, conn);
}

enum vxc_account_check vxc_listener_account_check(const struct vxc_listener *l)
{
    return l->account_check;
}

uint64_t vxc_listener_timed_out_total(const struct vxc_listener *l)
{
    return l->silent_total;
}

uint16_t vxc_listener_port(const struct vxc_listener *l)
{
    return l->port;
}

uint64_t vxc_listener_buffered_bytes(const struct vxc_listener *l)
{
    return l->held_bytes;
}

/* Closes connections until the total is within held_bytes_max. Among those that hold at least the
 * average, it picks the one blocked longest, so stalled connections go before busy ones. */
void vxc_listener_enforce_memory_limit(struct vxc_listener *l)
{
    while (l->held_bytes > l->held_bytes_max) {
        struct vxc_conn *stuck = NULL;

        for (struct vxc_conn *c = l->conns; c != NULL; c = c->next) {
            if (c->held_bytes >= l->held_bytes / l->count &&
                (stuck == NULL || vxc_conn_stuck_since_ms(c) < vxc_conn_stuck_since_ms(stuck))) {
                stuck = c;
            }
        }
        vxc_check(stuck != NULL); /* some connection holds at least the average */
        vxc_conn_abort(stuck, VXC_ELIMIT,
                       "connection buffers exceed their memory limit; closed the connection that "
                       "was blocked longest");
    }
}

uint32_t vxc_listener_count(const struct vxc_listener *l)
{
    return l->count - l->uncounted;
}

uint64_t vxc_listener_refused_total(const struct vxc_listener *l)
{
    return l->refused_total;
}

void vxc_listener_flush(struct vxc_listener *l)
{
    struct vxc_conn *list = l->dirty;

    l->dirty = NULL;
    while (list != NULL) {
        struct vxc_conn *conn = list;

        list = conn->next_dirty;
        conn->next_dirty = NULL;
        conn->dirty = false;
        vxc_conn_flush(conn);
    }
}

void vxc_listener_set_reading(struct vxc_listener *l, bool reads_clients)
{
    if (l->reads_clients != reads_clients) {
        l->reads_clients = reads_clients;
        for (struct vxc_conn *c = l->conns; c != NULL; c = c->next) {
            vxc_conn_update_reading(c);
        }
    }
}

void vxc_listener_each(struct vxc_listener *l, void (*each)(void *data, struct vxc_conn *conn),
                       void *data)
{
    struct vxc_conn *next;

    for (struct vxc_conn *c = l->conns; c != NULL; c = next) {
        next = c->next;
        each(data, c);
    }
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct vxc_listener *l = handle->data;

    l->handles--;
    vxc_listener_free_if_closed(l);
}

void vxc_listener_stop(struct vxc_listener *l)
{
    if (!l->stopped) {
        l->stopped = true;
        /* frees the port even if a just-forked child still has the socket */
        vxc_tcp_shut_down(&l->tcp);
        uv_close((uv_handle_t *)&l->tcp, on_handle_closed);
    }
}

static void disconnect_one(void *data, struct vxc_conn *conn)
{
    (void)data;
    vxc_conn_disconnect(conn, VXC_ECLOSED, "the node is shutting down", false);
    if (conn->state == CONN_DRAINING) { /* no sweep would end it if the remote side never reads */
        vxc_conn_close(conn);
    }
}

void vxc_listener_close(struct vxc_listener *l)
{
    if (l->closing) {
        return;
    }
    l->closing = true;
    vxc_listener_stop(l);
    vxc_listener_each(l, disconnect_one, NULL);
    vxc_secure_stop(l);
    uv_close((uv_handle_t *)&l->sweep, on_handle_closed);
    uv_close((uv_handle_t *)&l->idle, on_handle_closed);
}

void vxc_listener_free_if_closed(struct vxc_listener *l)
{
    if (l->closing && l->handles == 0 && l->count == 0) {
        vxc_secure_free(l);
        vxc_spare_buffers_free(l);
        vxc_free(l->scratch);
        vxc_free(l);
    }
}
