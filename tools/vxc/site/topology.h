/* The sites of a cluster (node/diagnosis/topology.h), as the commands show them. */
#ifndef VXC_TOOLS_SITE_TOPOLOGY_H
#define VXC_TOOLS_SITE_TOPOLOGY_H

#include "tools/vxc/status/findings.h"

/* Bytes for the names of all sites, separated by ", ". */
#define VXC_SITE_LIST_SIZE (VXC_MEMBERS_MAX * (VXC_SITE_NAME_MAX + 2))

void vxc_topology_of_members(const struct vxc_members *members, struct vxc_topology *topology);

/* NULL = no member is in that site. */
const struct vxc_site *vxc_topology_find(const struct vxc_topology *topology, const char *name);

/* Whether any member is in a site other than the default one. */
bool vxc_topology_has_sites(const struct vxc_topology *topology);

/* Formats the site names as "a, b". */
void vxc_topology_names(const struct vxc_topology *topology, char text[VXC_SITE_LIST_SIZE]);

/* "active" (all voters), "voting" (some) or "standby" (none). */
const char *vxc_site_role(const struct vxc_topology *topology, const struct vxc_site *site);

/* The site of a polled node, even if only other nodes report it; "" = unknown. */
const char *vxc_topology_site_of(const struct vxc_topology *topology,
                                 const struct vxc_status_poll_row *row);

/* The node's election timeout, but at least the default. `status` may be NULL. */
uint64_t vxc_status_election_ms(const json_t *status);

#endif
