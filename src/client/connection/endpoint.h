/* Parses lists of endpoints (base/text/endpoint.h) and opens TCP connections to them. */
#ifndef VXC_CLIENT_CONNECTION_ENDPOINT_H
#define VXC_CLIENT_CONNECTION_ENDPOINT_H

#include "base/error.h"
#include "base/system/lookup.h"
#include "base/text/endpoint.h"

#include <stddef.h>
#include <sys/socket.h>

constexpr unsigned VXC_ENDPOINTS_MAX = 16; /* per client */

/* Parses a comma-separated list, ignoring blanks around items. VXC_EADDRESS names the invalid
 * item. */
[[nodiscard]] int vxc_endpoints_parse(const char *text, struct vxc_endpoint *endpoints,
                                      size_t *count, struct vxc_error *err);

/* Starts a non-blocking connect. Returns the socket, to poll for POLLOUT, or -1 with errno set. */
[[nodiscard]] int vxc_address_connect(const union vxc_address *address, const char *port);
/* Waits up to timeout_ms for the connect. Returns 0, an errno, or EINPROGRESS if it is
 * unfinished. */
[[nodiscard]] int vxc_connect_result(int fd, int timeout_ms);
bool vxc_socket_is_loopback(int fd);

/* Resolves the name and tries its addresses in order; may block. *fd is non-blocking; poll it for
 * POLLOUT. VXC_EADDRESS, VXC_ECLOSED. */
[[nodiscard]] int vxc_endpoint_connect(const struct vxc_endpoint *endpoint, int *fd,
                                       struct vxc_error *err);

/* brackets, colon, port and NUL */
constexpr unsigned VXC_ENDPOINT_TEXT_SIZE = VXC_ENDPOINT_HOST_MAX + 10;

/* Writes "host:port", with an IPv6 address in brackets. */
void vxc_endpoint_format(const struct vxc_endpoint *endpoint, char text[VXC_ENDPOINT_TEXT_SIZE]);
bool vxc_endpoints_equal(const struct vxc_endpoint *a, const struct vxc_endpoint *b);

#endif
