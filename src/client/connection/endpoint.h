/* Endpoints (base/text/endpoint.h), several with commas between, and how to get there. */
#ifndef VXC_CLIENT_CONNECTION_ENDPOINT_H
#define VXC_CLIENT_CONNECTION_ENDPOINT_H

#include "base/error.h"
#include "base/system/lookup.h"
#include "base/text/endpoint.h"

#include <stddef.h>
#include <sys/socket.h>

#define VXC_ENDPOINTS_MAX 16u /* of one client */

/* Reads a list of endpoints. Blanks around its parts mean nothing. VXC_EADDRESS says which part is
 * wrong. */
int vxc_endpoints_parse(const char *text, struct vxc_endpoint *endpoints, size_t *count,
                        struct vxc_error *err);

/* Begins a non-blocking connection; poll it for POLLOUT. -1: errno says why not. */
int vxc_address_connect(const union vxc_address *address, const char *port);
/* Waits so many ms for the connection. Returns 0, an errno, or EINPROGRESS when it is still under
 * way. */
int vxc_connect_result(int fd, int timeout_ms);
/* True when the socket is connected to a loopback address. */
bool vxc_socket_is_loopback(int fd);

/* Connects, for programs that may wait: looks the name up and tries its addresses one after the
 * other. Gives a non-blocking connection; poll it for POLLOUT. VXC_EADDRESS, VXC_ECLOSED. */
int vxc_endpoint_connect(const struct vxc_endpoint *endpoint, int *fd, struct vxc_error *err);

#define VXC_ENDPOINT_TEXT_SIZE (VXC_ENDPOINT_HOST_MAX + 10) /* brackets, colon, port and NUL */

/* Writes "host:port", with an IPv6 address in brackets. */
void vxc_endpoint_format(const struct vxc_endpoint *endpoint, char text[VXC_ENDPOINT_TEXT_SIZE]);
bool vxc_endpoints_equal(const struct vxc_endpoint *a, const struct vxc_endpoint *b);

#endif
