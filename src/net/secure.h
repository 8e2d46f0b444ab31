/* TLS of the connections of a listener; only this folder includes this.
 *
 *     new ── a frame ──→ clear
 *      └── a hello of TLS, or we have dialed ──→ shaking ──→ sealed
 *
 * What arrives before a connection is clear or sealed waits in `pending`, and counts among what all
 * connections hold. What a sealed one gets is opened into the buffers that a clear one reads into,
 * and from there on nothing differs. */
#ifndef VXC_NET_SECURE_H
#define VXC_NET_SECURE_H

#include "net/conn_internal.h"

/* Bytes for a connection that is not clear. */
void vxc_secure_read(struct vxc_conn *conn, struct vxc_slice bytes);
/* What has to be written to the socket for what is in `out`; NULL: nothing, at present or any more.
 */
struct vxc_buffer *vxc_secure_seal(struct vxc_conn *conn);
/* The connection closes. */
void vxc_secure_leave(struct vxc_conn *conn);

/* Begins TLS on a connection that we have dialed; false: the other side gets clear text. */
bool vxc_secure_dial(struct vxc_conn *conn);

void vxc_secure_end(struct vxc_listener *listener); /* no handshake goes on */
void vxc_secure_free(struct vxc_listener *listener);

/* Its handshake waits for this node. That time does not count toward the connection's timeouts. */
bool vxc_secure_is_queued(const struct vxc_conn *conn);

#endif
