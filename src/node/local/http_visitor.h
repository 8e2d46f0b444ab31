/* Authentication and auditing of visitors, which are the clients of vxcd's HTTP port. The gateway
 * authenticates them like its own clients, and audits their denials. Any thread may call.
 */
#ifndef VXC_NODE_LOCAL_HTTP_VISITOR_H
#define VXC_NODE_LOCAL_HTTP_VISITOR_H

#include "base/limits.h"
#include "gateway/gateway.h"
#include "vxc/node.h"

struct vxc_http_visitor {
    const char *address;                              /* "HOST:PORT" */
    const struct vxc_client_certificate *certificate; /* NULL = no certificate */
    const char *token;                                /* "" = no token */
};

struct vxc_http_visitor_identity {
    char user[VXC_USER_NAME_SIZE_MAX + 1];
    uint8_t levels; /* permissions in the default namespace; a mask of VXC_LEVEL_BIT */
};

/* Uses this node's own state, so it needs no primary, and waits for at most
 * VXC_STATUS_PROBE_TIMEOUT_MS. The visitor must have a certificate or a token. VXC_EDENIED:
 * authentication failed, which is in the audit log; any other error: the node could not decide. */
[[nodiscard]] int vxc_http_visitor_authenticate(struct vxc_node *node,
                                                const struct vxc_http_visitor *visitor,
                                                struct vxc_http_visitor_identity *identity,
                                                struct vxc_error *err);

/* Queues a denial for the audit log. Everything is copied. */
void vxc_http_visitor_audit_denial(struct vxc_node *node, const struct vxc_http_denial *denial);

/* Sets a callback (NULL = none) that the driver thread invokes after the node reloads its TLS
 * files. Call only while no other thread drives the node. */
void vxc_http_visitor_on_tls_reload(struct vxc_node *node, void *data,
                                    void (*on_reload)(void *data));

#endif
