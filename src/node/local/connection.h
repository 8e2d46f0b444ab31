/* Connections without a socket, of a program that embeds the node (vxc_node_connect).
 *
 * The owner's threads put bytes into the connection's inbox and post its letter; the driver opens
 * the letter, hands the inbox to a connection of the listener and, when the owner let go, ends
 * that. From there on it is a connection as any other: gateway, sessions, leases, bounds.
 *
 * Three have it: the owner until it disconnects, the driver until on_close has run, the mailbox
 * while it has the letter. The last of them frees it.
 */
#ifndef VXC_NODE_LOCAL_CONNECTION_H
#define VXC_NODE_LOCAL_CONNECTION_H

#include "base/error.h"
#include "gateway/gateway.h"
#include "net/listener.h"
#include "node/local/mailbox.h"
#include "vxc/node.h"

enum { VXC_CONNECTION_ADDRESS_SIZE = 64 }; /* bytes of "[IPv6]:port" */

/* For whom a connection speaks; all 0: for this program, which may do everything. Copied. */
struct vxc_connection_who {
    const char *user; /* with the rights of that user */
    /* or of whoever has shown this to the program: the gateway judges it as that of any client */
    const struct vxc_certificate_shown *shown;
    const char *address; /* of the remote client that it speaks for; NULL = none */
    const char *source;  /* the part of the program, for the audit log; static; may be NULL */
    bool takes_no_place; /* it is there also when all connections are taken */
};

/* Opens an embedded connection. Any thread may call. Only the driver touches the listener, until
 * the connection has ended. VXC_EINVAL, VXC_ENOMEM, VXC_ECLOSED: the mailbox is closed. */
int vxc_connection_open(struct vxc_mailbox *mailbox, struct vxc_listener *listener,
                        const struct vxc_connection_options *options,
                        const struct vxc_connection_who *who, struct vxc_connection **connection,
                        struct vxc_error *err);

/* vxc_node_connect() for anybody. */
int vxc_node_connect_for(struct vxc_node *node, const struct vxc_connection_options *options,
                         const struct vxc_connection_who *who, struct vxc_connection **connection,
                         struct vxc_error *err);

#endif
