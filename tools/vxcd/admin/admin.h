/* The HTTP admin server of a node, for monitoring systems and operators.
 *
 *     GET /metrics     metrics in the Prometheus text format
 *     GET /livez       whether the node is starting or its event loop responds
 *     GET /readyz      whether the node should get clients; ?verbose lists each check,
 *                      ?exclude=NAME skips one, and ?in_sync also fails while it is catching up
 *     GET /startupz    whether the node has caught up with its cluster since it started
 *     GET /primaryz    whether the node is the primary
 *     GET /v1/status   the same as vxc status -o json
 *     GET /            the web UI (web_ui/web_ui.h), with /v1/page and /v1/view
 *
 * The server is read-only, has its own thread, and queries the node with a timeout
 * (monitor/status_probe.h). So it reports a hung node within a second, and no request can block the
 * node.
 */
#ifndef VXC_TOOLS_VXCD_ADMIN_H
#define VXC_TOOLS_VXCD_ADMIN_H

#include "node/config/config.h"
#include "vxc/error.h"
#include "vxc/node.h"

struct admin;

/* Listens on --admin: plaintext on loopback, otherwise TLS with the files of --tls. access.h
 * authorizes requests. Errors: VXC_EINVAL (invalid address, or TLS is missing), VXC_EADDRINUSE,
 * VXC_EADDRESS, VXC_ENOMEM. */
[[nodiscard]] int admin_start(struct vxc_node *node, const struct vxc_config *config,
                              struct admin **admin, struct vxc_error *err);
void admin_stop(struct admin *admin); /* call before freeing the node; accepts NULL */

#endif
