/* TLS for the connections of a listener. Private to src/net.
 *
 *     UNKNOWN --a frame--> PLAINTEXT
 *     UNKNOWN --a TLS hello, or a dial--> HANDSHAKE --> TLS
 *
 * Input that arrives in UNKNOWN or HANDSHAKE waits in `pending`, and counts against held_bytes_max.
 * TLS input is decrypted into the buffers that a plaintext connection reads into, and is then
 * processed alike.
 */
#ifndef VXC_NET_SECURE_H
#define VXC_NET_SECURE_H

#include "net/conn_internal.h"

/* Processes input on a connection that is not known to be plaintext. */
void vxc_secure_read(struct vxc_conn *conn, struct vxc_slice bytes);
/* Encrypts `out`. Returns the buffer to write, or NULL before the handshake is complete or on
 * failure. */
struct vxc_buffer *vxc_secure_encrypt(struct vxc_conn *conn);
/* Drops the handshake of a closing connection. */
void vxc_secure_on_close(struct vxc_conn *conn);

/* Starts TLS on a dialed connection. Returns false if it uses plaintext instead. */
bool vxc_secure_dial(struct vxc_conn *conn);

void vxc_secure_stop(struct vxc_listener *listener); /* stops the handshake worker */
void vxc_secure_free(struct vxc_listener *listener);

/* Whether the connection's handshake waits for this node. That time does not count toward its
 * timeouts. */
bool vxc_secure_handshake_is_queued(const struct vxc_conn *conn);

#endif
