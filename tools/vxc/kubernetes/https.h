/* One blocking HTTPS request. It connects and verifies the server like every other client. */
#ifndef VXC_TOOLS_KUBERNETES_HTTPS_H
#define VXC_TOOLS_KUBERNETES_HTTPS_H

#include "base/bytes.h"
#include "base/text/endpoint.h"
#include "tls/context.h"

#include <event2/http.h>

enum { VXC_HTTPS_RESPONSE_SIZE_MAX = 4 << 20 }; /* bytes; a Kubernetes object has at most 1.5 MiB */

struct vxc_https_request {
    const struct vxc_endpoint *server; /* its certificate must be valid for this host */
    const struct vxc_tls_context *tls;
    const char *token;
    enum evhttp_cmd_type method;
    const char *path;
    const char *content_type;
    const char *body;
    uint64_t deadline_ms; /* by vxc_clock_now_ms() */
};

struct vxc_http_response {
    unsigned status;
    uint32_t retry_after_s; /* 0 = absent, or not a number */
    struct vxc_buffer body; /* owned */
};

/* The caller zeroes *response, and frees its body in any case. VXC_ECLOSED: the connection failed
 * or timed out, and the request may have been executed; VXC_EPROTO: an untrusted server or an
 * invalid or oversized response; VXC_ENOMEM. */
[[nodiscard]] int vxc_https_exchange(const struct vxc_https_request *request,
                                     struct vxc_http_response *response, struct vxc_error *err);

#endif
