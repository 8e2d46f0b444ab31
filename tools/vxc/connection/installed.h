/* The node that is installed on this machine, together with this vxc. */
#ifndef VXC_TOOLS_VXC_CONNECTION_INSTALLED_H
#define VXC_TOOLS_VXC_CONNECTION_INSTALLED_H

#include <stdbool.h>
#include <stddef.h>

/* Writes where it listens, as its options say: PREFIX/etc/vertx-cluster/vxcd.conf beside
 * PREFIX/bin/vxc, and /etc/… for /usr/bin. VXC_ENOTFOUND: there is none, or it names no port. */
int vxc_installed_endpoint(char *endpoint, size_t size);
/* Has that been found, and is the one that is asked? */
bool vxc_installed_is_asked(void);

#endif
