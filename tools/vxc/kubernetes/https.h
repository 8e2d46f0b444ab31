/* One blocking HTTPS request to the API server, with libevent's client. */
#ifndef VXC_TOOLS_KUBERNETES_HTTPS_H
#define VXC_TOOLS_KUBERNETES_HTTPS_H

#include "base/bytes.h"
#include "base/error.h"

#include <event2/http.h>

enum {
    VXC_HTTPS_TIMEOUT_S = 30,              /* for the connection, and for each read and write */
    VXC_HTTPS_RESPONSE_SIZE_MAX = 4 << 20, /* bytes; a Kubernetes object has at most 1.5 MiB */
};

struct vxc_https_request {
    const char *host; /* a name or an address, which the server's certificate must have */
    const char *port;
    const char *ca_file;
    const char *token;
    enum evhttp_cmd_type method;
    const char *path;
    const char *content_type;
    const char *body;
};

/* Sets the status code, and appends the response's body. VXC_EINVAL, VXC_EIO, VXC_ENOMEM. */
int vxc_https_exchange(const struct vxc_https_request *request, int *status,
                       struct vxc_buffer *body, struct vxc_error *err);

#endif
