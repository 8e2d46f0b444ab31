/* One blocking HTTPS request to a server that is not a node. */
#ifndef VXC_TLS_HTTPS_H
#define VXC_TLS_HTTPS_H

#include "base/bytes.h"
#include "base/error.h"

enum {
    VXC_HTTPS_TIMEOUT_S = 30,              /* for the connection, and for each read and write */
    VXC_HTTPS_RESPONSE_SIZE_MAX = 4 << 20, /* bytes; a Kubernetes object has at most 1.5 MiB */
};

struct vxc_https_server {
    const char *host; /* a name or an address, which the server's certificate must have */
    const char *port;
    const char *ca_file;
};

/* Sends `request`, which must be HTTP/1.0 so that the response ends with the connection. Sets the
 * status code, and fills the empty buffer `body`. VXC_EINVAL: ca_file is unusable; VXC_EIO. */
int vxc_https_exchange(const struct vxc_https_server *server, struct vxc_slice request, int *status,
                       struct vxc_buffer *body, struct vxc_error *err);

#endif
