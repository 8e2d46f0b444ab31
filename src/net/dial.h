/* Information about an outgoing connection (vxc_listener_dial). */
#ifndef VXC_NET_DIAL_H
#define VXC_NET_DIAL_H

#include "net/conn.h"

#include <stddef.h>

enum { VXC_DIALED_TEXT_MAX = 64 }; /* bytes with NUL */

/* Writes the numeric remote address, such as "10.0.0.1:7400", or "" if disconnected. */
void vxc_conn_dialed_address(const struct vxc_conn *conn, char text[VXC_DIALED_TEXT_MAX]);

#endif
