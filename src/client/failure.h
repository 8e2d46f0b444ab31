/* Why a client's last call failed, where the error code does not determine the remedy. Tools use
 * this instead of inspecting the message. */
#ifndef VXC_CLIENT_FAILURE_H
#define VXC_CLIENT_FAILURE_H

#include "vxc/client.h"

enum vxc_failure_cause {
    VXC_FAILURE_OTHER,       /* no server accepted the connection, or none responded */
    VXC_FAILURE_CERTIFICATE, /* the server's certificate failed verification */
    VXC_FAILURE_HANDSHAKE,   /* a server responded, but the TLS or protocol handshake failed */
    VXC_FAILURE_DISCOVERING, /* the server has not joined a cluster yet */
    VXC_FAILURE_REDIRECT,    /* a follower redirects to an unreachable primary */
    VXC_FAILURE_UNSUPPORTED, /* the servers must be upgraded */
    VXC_FAILURE_CREDENTIALS, /* the credentials are missing, unusable or rejected */
    VXC_FAILURE_OPERATOR,    /* the request requires an operator */
    VXC_FAILURE_NAMESPACE,   /* the user lacks a permission in the namespace */
};

/* Call it right after the call that returned `code`. A NULL client gives VXC_FAILURE_OTHER. */
enum vxc_failure_cause vxc_client_failure_cause(struct vxc_client *client, int code);

#endif
