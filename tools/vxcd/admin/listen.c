#include "listen.h"

#include "base/text/endpoint.h"
#include "node/config/config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

bool listen_is_local(const char *address)
{
    struct vxc_endpoint endpoint;

    return vxc_endpoint_parse(address, strlen(address), &endpoint) == 0 &&
           vxc_host_is_loopback(endpoint.host);
}

[[nodiscard]] static int parse_address(const char *address, bool has_tls,
                                       struct sockaddr_storage *out, struct vxc_error *err)
{
    struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)out;
    struct sockaddr_in *v4 = (struct sockaddr_in *)out;
    struct vxc_endpoint endpoint;
    const int rv = vxc_config_check_admin(address, has_tls, err);

    *out = (struct sockaddr_storage){0};
    if (rv != 0) {
        return rv;
    }
    (void)vxc_endpoint_parse(address, strlen(address), &endpoint); /* validated above */
    if (inet_pton(AF_INET6, endpoint.host, &v6->sin6_addr) == 1) {
        v6->sin6_family = AF_INET6;
        v6->sin6_port = htons((uint16_t)strtoul(endpoint.port, NULL, 10));
        return 0;
    }
    v4->sin_family = AF_INET;
    v4->sin_port = htons((uint16_t)strtoul(endpoint.port, NULL, 10));
    if (strcasecmp(endpoint.host, "localhost") == 0) {
        v4->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    } else {
        (void)inet_pton(AF_INET, endpoint.host, &v4->sin_addr); /* validated above */
    }
    return 0;
}

int listen_on(const char *address, bool has_tls, int backlog, int *out, struct vxc_error *err)
{
    struct sockaddr_storage bind_address;
    const int rv = parse_address(address, has_tls, &bind_address, err);
    const int yes = 1;
    int failure = 0;
    int fd;

    if (rv != 0) {
        return rv;
    }
    fd = socket(bind_address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    /* The address may be assigned later; the node's startup waits for it, or fails. */
    /* if this fails, bind() rejects an unassigned address */
    (void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &yes, sizeof yes);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
        bind(fd, (const struct sockaddr *)&bind_address,
             bind_address.ss_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                                : sizeof(struct sockaddr_in)) != 0 ||
        listen(fd, backlog) != 0) {
        failure = errno;
        if (fd >= 0) {
            (void)close(fd); /* nothing was written */
        }
        if (failure == EADDRINUSE) {
            return vxc_error_set(err, VXC_EADDRINUSE,
                                 "--admin %s: the port is in use by another process; choose "
                                 "another one",
                                 address);
        }
        return vxc_error_set(err, VXC_EADDRESS, "--admin %s: cannot listen: %s", address,
                             strerror(failure));
    }
    *out = fd;
    return 0;
}
