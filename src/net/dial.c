/* Outgoing connections: resolves the name and tries its addresses in order, each with a new handle.
 *
 * Each name is resolved on its own thread (base/system/lookup.h), so an unresponsive name server
 * delays no other name. A canceled attempt leaves the lookup running, and the next attempt uses its
 * result.
 *
 * A failed attempt is reported like any other close, from the handle's close callback.
 */
#include "net/dial.h"

#include "base/memory.h"
#include "base/system/fork.h"
#include "base/system/lookup.h"
#include "base/text/endpoint.h"
#include "net/conn_internal.h"
#include "net/secure.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    ATTEMPT_MS_MIN = 250
}; /* least connect timeout per address: an intercontinental round trip */

/* A DNS lookup, which outlives the attempt until its poll handle is closed. */
struct dns_lookup {
    struct vxc_lookup lookup;
    uv_poll_t poll; /* data = the connection */
};

struct vxc_dial {
    uv_connect_t connect;
    struct dns_lookup *resolution; /* NULL = no lookup in progress */
    char port[6];
    struct vxc_addresses found;
    size_t next; /* index of the next address to try */
    uint32_t ack_timeout_ms;
    bool is_reopening; /* the handle is closing, to be reopened for the next address */
};

static void free_resolution(uv_handle_t *handle)
{
    vxc_free((char *)handle - offsetof(struct dns_lookup, poll));
}

[[nodiscard]] static int finish_resolution(struct vxc_dial *dial, struct vxc_error *err)
{
    struct dns_lookup *resolution = dial->resolution;
    int rv;

    dial->resolution = NULL;
    uv_close((uv_handle_t *)&resolution->poll, free_resolution); /* stops polling at once */
    rv = vxc_lookup_end(&resolution->lookup, &dial->found, err); /* closes the descriptor */
    return rv;
}

void vxc_dial_free(struct vxc_conn *conn)
{
    vxc_free(conn->dial);
    conn->dial = NULL;
}

bool vxc_dial_stop(struct vxc_conn *conn)
{
    if (conn->dial->resolution != NULL) {
        (void)finish_resolution(conn->dial, NULL); /* discards the result */
    }
    return conn->dial->is_reopening;
}

static void connect_to(struct vxc_conn *conn, const struct sockaddr *address);

static void connect_to_next(struct vxc_conn *conn)
{
    union vxc_address *address = &conn->dial->found.list[conn->dial->next++];

    (void)vxc_address_set_port(address, conn->dial->port);
    connect_to(conn, &address->any);
}

static void on_closed_for_retry(uv_handle_t *handle)
{
    struct vxc_conn *conn = handle->data;

    conn->dial->is_reopening = false;
    if (conn->state == CONN_CLOSING) {
        vxc_conn_on_closed(handle);
        return;
    }
    (void)uv_tcp_init(vxc_loop_handle(conn->listener->loop), &conn->tcp); /* opens no socket yet */
    conn->tcp.data = conn;
    connect_to_next(conn);
}

/* Tries the next address with a new handle, or closes the connection if none is left. */
static void on_connect_failed(struct vxc_conn *conn, int uv_code)
{
    char reason[160];

    if (conn->dial->next < conn->dial->found.count) {
        conn->dial->is_reopening = true;
        uv_close((uv_handle_t *)&conn->tcp, on_closed_for_retry);
        return;
    }
    (void)snprintf(reason, sizeof reason, "cannot connect: %s", uv_strerror(uv_code));
    vxc_conn_abort(conn, VXC_ECLOSED, reason);
}

/* Sets how long TCP waits for an acknowledgment, including that of the SYN. Best effort. */
static void set_ack_timeout(int fd, uint32_t ms)
{
    const unsigned value = ms;

    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &value, sizeof value);
}

void vxc_conn_set_ack_timeout(const struct vxc_conn *conn, uint32_t ms)
{
    uv_os_fd_t fd;

    if (conn->state != CONN_CLOSING && uv_fileno((const uv_handle_t *)&conn->tcp, &fd) == 0) {
        set_ack_timeout(fd, ms);
    }
}

/* Splits the connect timeout among several addresses, so that a silent one leaves time for the
 * others. */
static uint32_t connect_timeout_ms(const struct vxc_dial *dial)
{
    const size_t count = dial->found.count;
    const uint32_t share = count > 1 ? VXC_CONN_CONNECT_MS / (uint32_t)count : UINT32_MAX;

    if (share == UINT32_MAX || (dial->ack_timeout_ms != 0 && dial->ack_timeout_ms < share)) {
        return dial->ack_timeout_ms;
    }
    return share > ATTEMPT_MS_MIN ? share : ATTEMPT_MS_MIN;
}

/* Creates the socket without libuv, so that the timeout can be set before the first packet. */
[[nodiscard]] static int make_socket(struct vxc_conn *conn, int family)
{
    int fd = vxc_fork_safe_socket(family);
    int rv;

    if (fd < 0) {
        return uv_translate_sys_error(errno);
    }
    set_ack_timeout(fd, connect_timeout_ms(conn->dial));
    rv = uv_tcp_open(&conn->tcp, fd);
    if (rv != 0) {
        (void)close(fd);
    }
    return rv;
}

void vxc_dial_report_established(struct vxc_conn *conn)
{
    conn->waiting_since_ms = vxc_loop_now_ms(conn->listener->loop);
    conn->user = conn->hooks->on_open(conn->hooks->data, conn);
    if (conn->user == NULL) {
        vxc_conn_abort(conn, VXC_ECANCELED, "connection attempt canceled");
        return;
    }
    vxc_conn_update_reading(conn);
}

static void on_connected(uv_connect_t *connect, int status)
{
    struct vxc_conn *conn = connect->data;
    uv_os_fd_t fd;

    if (conn->state == CONN_CLOSING) {
        return;
    }
    if (status != 0) {
        on_connect_failed(conn, status);
        return;
    }
    if (conn->dial->found.count > 1 && uv_fileno((uv_handle_t *)&conn->tcp, &fd) == 0) {
        set_ack_timeout(fd, conn->dial->ack_timeout_ms);
    }
    vxc_dial_free(conn);
    conn->waiting_since_ms = vxc_loop_now_ms(conn->listener->loop);
    vxc_conn_set_tcp_options(conn);
    if (vxc_secure_dial(conn)) {
        vxc_conn_update_reading(conn);
    } else {
        vxc_dial_report_established(conn);
    }
}

static void connect_to(struct vxc_conn *conn, const struct sockaddr *address)
{
    int rv;

    conn->dial->connect.data = conn;
    rv = make_socket(conn, address->sa_family);
    if (rv == 0) {
        rv = uv_tcp_connect(&conn->dial->connect, &conn->tcp, address, on_connected);
    }
    if (rv != 0) {
        on_connect_failed(conn, rv);
    }
}

static void on_lookup_ready(uv_poll_t *poll, int status, int events)
{
    struct vxc_conn *conn = poll->data;
    struct vxc_error err = {0};
    char reason[160];

    (void)status; /* the lookup's result reports any error */
    (void)events;
    if (!vxc_lookup_is_done(&conn->dial->resolution->lookup)) {
        return;
    }
    if (finish_resolution(conn->dial, &err) != 0) {
        (void)snprintf(reason, sizeof reason, "cannot resolve the host name: %.120s", err.text);
        vxc_conn_abort(conn, VXC_EADDRESS, reason);
        return;
    }
    connect_to_next(conn);
}

/* Starts the lookup, and connects immediately if its result is already known. */
[[nodiscard]] static int resolve_host(struct vxc_conn *conn, const char *host,
                                      struct vxc_error *err)
{
    struct dns_lookup *resolution = vxc_calloc(1, sizeof *resolution);
    int rv;

    if (resolution == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = vxc_lookup_begin(&resolution->lookup, host, err);
    if (rv == 0 && resolution->lookup.fd < 0) {
        rv = vxc_lookup_end(&resolution->lookup, &conn->dial->found, err);
        vxc_free(resolution);
        if (rv == 0) {
            connect_to_next(conn);
        }
        return rv;
    }
    if (rv != 0) {
        vxc_free(resolution);
        return rv;
    }
    rv = uv_poll_init(vxc_loop_handle(conn->listener->loop), &resolution->poll,
                      resolution->lookup.fd);
    if (rv != 0) {
        (void)vxc_lookup_end(&resolution->lookup, NULL, NULL); /* discards the result */
        vxc_free(resolution);
        return vxc_error_set(err, VXC_EIO, "%s", uv_strerror(rv));
    }
    resolution->poll.data = conn;
    conn->dial->resolution = resolution;
    (void)uv_poll_start(&resolution->poll, UV_READABLE,
                        on_lookup_ready); /* fails on a closing handle only */
    return 0;
}

void vxc_conn_dialed_address(const struct vxc_conn *conn, char text[VXC_DIALED_TEXT_MAX])
{
    union vxc_address peer;
    char host[INET6_ADDRSTRLEN];
    int size = (int)sizeof peer;

    text[0] = '\0';
    if (uv_tcp_getpeername(&conn->tcp, &peer.any, &size) != 0 ||
        (peer.any.sa_family == AF_INET6 ? uv_ip6_name(&peer.ipv6, host, sizeof host)
                                        : uv_ip4_name(&peer.ipv4, host, sizeof host)) != 0) {
        return;
    }
    (void)snprintf(text, VXC_DIALED_TEXT_MAX, peer.any.sa_family == AF_INET6 ? "[%s]:%u" : "%s:%u",
                   host, ntohs(peer.ipv4.sin_port)); /* same offset in IPv4 and IPv6 */
}

static bool parse_numeric_endpoint(const struct vxc_endpoint *endpoint,
                                   struct sockaddr_storage *address)
{
    int port = (int)strtol(endpoint->port, NULL, 10); /* validated by the parser */

    memset(address, 0, sizeof *address);
    return uv_ip4_addr(endpoint->host, port, (struct sockaddr_in *)address) == 0 ||
           uv_ip6_addr(endpoint->host, port, (struct sockaddr_in6 *)address) == 0;
}

int vxc_listener_dial(struct vxc_listener *l, const char *address, uint32_t ack_timeout_ms,
                      const struct vxc_conn_hooks *hooks, struct vxc_conn **out,
                      struct vxc_error *err)
{
    struct sockaddr_storage numeric;
    struct vxc_endpoint endpoint;
    struct vxc_error failure = {0};
    struct vxc_conn *conn;
    int rv;

    if (vxc_endpoint_parse(address, strlen(address), &endpoint) != 0) {
        return vxc_error_set(err, VXC_EINVAL, "\"%s\" is not a valid address; expected host:port",
                             address);
    }
    if (l->closing) {
        return vxc_error_set(err, VXC_ECLOSED, "the listener is closed");
    }
    conn = vxc_conn_add(l);
    if (conn == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    conn->slot = SLOT_DIALED;
    l->uncounted++;
    conn->id = ++l->next_id;
    conn->hooks = hooks;
    conn->waiting_since_ms = vxc_loop_now_ms(l->loop);
    (void)snprintf(conn->address, sizeof conn->address, "%.63s", address);
    *out = conn;
    conn->dial = vxc_calloc(1, sizeof *conn->dial);
    if (conn->dial == NULL) {
        vxc_conn_abort(conn, VXC_ENOMEM, "out of memory");
        return 0;
    }
    conn->dial->ack_timeout_ms = ack_timeout_ms;
    memcpy(conn->dial->port, endpoint.port, sizeof conn->dial->port);
    if (parse_numeric_endpoint(&endpoint, &numeric)) {
        connect_to(conn, (const struct sockaddr *)&numeric);
    } else if ((rv = resolve_host(conn, endpoint.host, &failure)) != 0) {
        vxc_conn_abort(conn, rv, failure.text);
    }
    return 0;
}
