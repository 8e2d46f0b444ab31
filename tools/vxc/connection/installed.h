/* Finds the node that was installed on this machine together with this vxc. */
#ifndef VXC_TOOLS_VXC_CONNECTION_INSTALLED_H
#define VXC_TOOLS_VXC_CONNECTION_INSTALLED_H

#include <stddef.h>

/* Reads the node's endpoint from PREFIX/etc/vertx-cluster/vxcd.conf for PREFIX/bin/vxc (/etc for
 * /usr/bin). Returns VXC_ENOTFOUND without a file or a port. */
[[nodiscard]] int vxc_installed_endpoint(char *endpoint, size_t size);
/* Whether vxc is using the installed node's endpoint. */
bool vxc_installed_is_in_use(void);

#endif
