/* Finds a node on this machine when no endpoint is configured: the one in ./vxc-data, the installed
 * one, or the embedded server of a Vert.x application, in this order. */
#ifndef VXC_TOOLS_VXC_CONNECTION_LOCAL_H
#define VXC_TOOLS_VXC_CONNECTION_LOCAL_H

#include "tools/vxc/cli.h"

/* Sets cli->endpoints. Returns 0, or an exit status after a message. */
[[nodiscard]] int vxc_local_find_endpoint(struct vxc_cli *cli);
/* Suggests a running embedded server when the preferred local node is unreachable. vxc never
 * switches automatically, because a script would then write to another cluster during an outage. */
void vxc_local_suggest_embedded(const struct vxc_cli *cli);

#endif
