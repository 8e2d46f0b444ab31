#define _GNU_SOURCE /* SOCK_CLOEXEC, SOCK_NONBLOCK */
#include "client/connection/endpoint.h"

#include "base/limits.h"
#include "base/system/fork.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int vxc_endpoints_parse(const char *text, struct vxc_endpoint *endpoints, size_t *count,
                        struct vxc_error *err)
{
    const char *word;
    size_t size;

    for (*count = 0; vxc_text_list_next(&text, &word, &size); ++*count) {
        if (*count == VXC_ENDPOINTS_MAX) {
            return vxc_error_set(err, VXC_EADDRESS, "too many endpoints; the limit is %u",
                                 VXC_ENDPOINTS_MAX);
        }
        if (vxc_endpoint_parse(word, size, &endpoints[*count]) != 0) {
            return vxc_error_set(
                err, VXC_EADDRESS,
                "\"%.*s\" is not a valid endpoint; expected host:port, such as 127.0.0.1:7400",
                size < 300 ? (int)size : 300, word);
        }
    }
    return 0;
}

void vxc_endpoint_format(const struct vxc_endpoint *endpoint, char text[VXC_ENDPOINT_TEXT_SIZE])
{
    (void)snprintf(text, VXC_ENDPOINT_TEXT_SIZE,
                   strchr(endpoint->host, ':') != NULL ? "[%s]:%s" : "%s:%s", endpoint->host,
                   endpoint->port);
}

bool vxc_endpoints_equal(const struct vxc_endpoint *a, const struct vxc_endpoint *b)
{
    return strcmp(a->host, b->host) == 0 && strcmp(a->port, b->port) == 0;
}

int vxc_address_connect(const union vxc_address *address, const char *port)
{
    union vxc_address to = *address;
    const socklen_t size = vxc_address_set_port(&to, port);
    const int one = 1;
    const int fd = vxc_fork_safe_socket(to.any.sa_family);

    if (fd < 0) {
        return -1;
    }
    /* Avoids delaying small requests. A failure only costs latency. */
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    if (connect(fd, &to.any, size) == 0 || errno == EINPROGRESS) {
        return fd;
    }
    const int saved = errno;
    (void)close(fd);
    errno = saved;
    return -1;
}

bool vxc_socket_is_loopback(int fd)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } peer;
    socklen_t size = sizeof peer;

    if (getpeername(fd, &peer.any, &size) != 0) {
        return false;
    }
    return (peer.any.sa_family == AF_INET && ntohl(peer.v4.sin_addr.s_addr) >> 24 == 127) ||
           (peer.any.sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&peer.v6.sin6_addr));
}

int vxc_connect_result(int fd, int timeout_ms)
{
    struct pollfd poller = {.fd = fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof error;

    if (poll(&poller, 1, timeout_ms) <= 0) {
        return EINPROGRESS;
    }
    return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size) != 0 ? errno : error;
}

/* Connects to the first address that accepts. With a single address, it does not wait for the
 * result. */
[[nodiscard]] static int connect_to_any(const struct vxc_addresses *addresses, const char *port)
{
    int reason = 0;

    for (size_t i = 0; i < addresses->count; i++) {
        const int fd = vxc_address_connect(&addresses->list[i], port);
        reason = fd < 0                  ? errno
                 : addresses->count == 1 ? 0
                                         : vxc_connect_result(fd, VXC_CLIENT_CONNECT_MS_MAX);
        if (fd >= 0 && reason == 0) {
            return fd;
        }
        if (fd >= 0) {
            (void)close(fd);
        }
    }
    errno = reason == EINPROGRESS ? ETIMEDOUT : reason;
    return -1;
}

/* Waits for a started lookup, and releases it. */
[[nodiscard]] static int await_lookup(struct vxc_lookup *lookup, struct vxc_addresses *addresses,
                                      struct vxc_error *err)
{
    struct pollfd poller = {.fd = lookup->fd, .events = POLLIN};

    if (!vxc_lookup_is_done(lookup) && poll(&poller, 1, VXC_LOOKUP_WAIT_MS) == 0) {
        (void)vxc_lookup_end(lookup, NULL, NULL); /* discards the result */
        return vxc_error_set(err, VXC_EADDRESS, "host name lookup timed out");
    }
    return vxc_lookup_end(lookup, addresses, err);
}

int vxc_endpoint_connect(const struct vxc_endpoint *endpoint, int *fd, struct vxc_error *err)
{
    struct vxc_addresses addresses;
    struct vxc_lookup lookup;
    int rv = vxc_lookup_begin(&lookup, endpoint->host, err);

    if (rv != 0) {
        return rv;
    }
    rv = await_lookup(&lookup, &addresses, err);
    if (rv == 0) {
        *fd = connect_to_any(&addresses, endpoint->port);
        rv = *fd >= 0 ? 0 : vxc_error_set(err, VXC_ECLOSED, "%s", strerror(errno));
    }
    return rv == 0 ? 0 : vxc_error_prefix(err, "%s:%s", endpoint->host, endpoint->port);
}
