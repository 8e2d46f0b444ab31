/* Parses an HTTP/1.1 response (RFC 9112). libevent's client cannot use a connection that the caller
 * has opened. No I/O. */
#ifndef VXC_TOOLS_KUBERNETES_RESPONSE_H
#define VXC_TOOLS_KUBERNETES_RESPONSE_H

#include "base/bytes.h"

struct vxc_http_response {
    unsigned status;
    uint32_t retry_after_s; /* 0 = absent, or not a number */
    struct vxc_buffer body; /* owned */
};

/* Parses all bytes received so far into *response, which is zero or the result of an earlier call.
 * VXC_EBUSY: it is incomplete; VXC_EPROTO, VXC_ENOMEM. */
int vxc_http_response_parse(struct vxc_slice bytes, bool is_closed,
                            struct vxc_http_response *response);

#endif
