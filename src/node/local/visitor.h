/* Clients of another port of this process, which is the HTTP port of vxcd. The gateway
 * authenticates them as it does its own clients, and audits their denials. Any thread may call. */
#ifndef VXC_NODE_LOCAL_VISITOR_H
#define VXC_NODE_LOCAL_VISITOR_H

#include "base/limits.h"
#include "gateway/gateway.h"
#include "vxc/node.h"

struct vxc_visitor {
    const char *address;                       /* "HOST:PORT" */
    const struct vxc_certificate_shown *shown; /* NULL: it has no certificate */
    const char *token;                         /* "": it has none */
};

struct vxc_visitor_identity {
    char user[VXC_USER_NAME_SIZE_MAX + 1];
    uint8_t levels; /* VXC_LEVEL_BIT set in the default namespace */
};

/* Uses this node's own state, so it needs no primary, and waits for at most VXC_PROBE_TIMEOUT_MS.
 * The visitor must have a certificate or a token. VXC_EDENIED: authentication failed, which is in
 * the audit log; any other error: the node could not decide. */
int vxc_visitor_authenticate(struct vxc_node *node, const struct vxc_visitor *visitor,
                             struct vxc_visitor_identity *identity, struct vxc_error *err);

/* Queues a denial for the audit log. Everything is copied. */
void vxc_visitor_audit(struct vxc_node *node, const struct vxc_http_denial *denial);

/* The driver calls on_reload (NULL: nothing) after the node has taken new TLS files. Only while no
 * other thread drives the node. */
void vxc_visitor_on_tls_reload(struct vxc_node *node, void *data, void (*on_reload)(void *data));

#endif
