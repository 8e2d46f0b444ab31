/* Socketless connections for a program that embeds the node (vxc_node_connect).
 *
 * The owner's threads append bytes to the connection's inbox and post its mailbox message. The
 * driver thread feeds the inbox to a connection of the listener, and closes that once the owner has
 * disconnected. The gateway, sessions, leases and limits treat it like any other connection.
 *
 * It is referenced by the owner until it disconnects, by the driver until on_close has run, and by
 * the mailbox while the message is posted. The last of them frees it.
 */
#ifndef VXC_NODE_LOCAL_CONNECTION_H
#define VXC_NODE_LOCAL_CONNECTION_H

#include "base/error.h"
#include "gateway/gateway.h"
#include "net/listener.h"
#include "node/local/mailbox.h"
#include "vxc/node.h"

enum { VXC_CONNECTION_ADDRESS_SIZE = 64 }; /* bytes of "[IPv6]:port" */

/* On whose behalf a connection acts; all zeros = this program, with all permissions. Copied. */
struct vxc_connection_principal {
    const char *user; /* acts with this user's permissions */
    /* Alternatively, a remote client's certificate, which the gateway authenticates as usual. */
    const struct vxc_client_certificate *certificate;
    const char *address;       /* of the remote client; NULL = none */
    const char *source;        /* component name for the audit log; static; may be NULL */
    bool is_exempt_from_limit; /* exempt from the connection limit */
};

/* Opens an embedded connection, from any thread. Only the driver accesses the listener, until the
 * connection closes. VXC_EINVAL, VXC_ENOMEM, VXC_ECLOSED: the mailbox is closed. */
[[nodiscard]] int vxc_connection_open(struct vxc_mailbox *mailbox, struct vxc_listener *listener,
                                      const struct vxc_connection_options *options,
                                      const struct vxc_connection_principal *principal,
                                      struct vxc_connection **connection, struct vxc_error *err);

/* Like vxc_node_connect(), but on behalf of `principal`. */
[[nodiscard]] int vxc_node_connect_for(struct vxc_node *node,
                                       const struct vxc_connection_options *options,
                                       const struct vxc_connection_principal *principal,
                                       struct vxc_connection **connection, struct vxc_error *err);

#endif
