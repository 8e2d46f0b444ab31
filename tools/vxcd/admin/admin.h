/* The HTTP side of a node, for monitoring systems and people with curl.
 *
 *     GET /metrics     Prometheus' text format
 *     GET /livez       is the node starting, or does its loop turn?
 *     GET /readyz      should clients be sent here? ?verbose tells of each check, ?exclude=NAME
 *                      leaves one out, and ?in_sync also fails while the node is catching up
 *     GET /startupz    has it caught up with its cluster since it was started?
 *     GET /primaryz    is it the primary?
 *     GET /v1/status   the same as vxc status -o json
 *     GET /            the web UI (page.h), with /v1/page and /v1/view
 *
 * It reads only. It has a thread of its own, and asks the node as probe.h says. So a node that
 * hangs is told within a second, and nothing that arrives here holds it up. */
#ifndef VXC_TOOLS_VXCD_ADMIN_H
#define VXC_TOOLS_VXCD_ADMIN_H

#include "node/config/config.h"
#include "vxc/error.h"
#include "vxc/node.h"

struct admin;

/* Serves where --admin says: clear text on loopback, elsewhere TLS with the files of --tls, for
 * those that access.h lets in. VXC_EINVAL: it is no such address, or has no TLS; VXC_EADDRINUSE,
 * VXC_EADDRESS, VXC_ENOMEM. */
int admin_start(struct vxc_node *node, const struct vxc_config *config, struct admin **admin,
                struct vxc_error *err);
void admin_stop(struct admin *admin); /* before the node is freed; NULL is fine */

#endif
