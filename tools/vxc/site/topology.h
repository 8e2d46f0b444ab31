/* The sites of a cluster, derived from a census or a member list. */
#ifndef VXC_TOOLS_SITE_TOPOLOGY_H
#define VXC_TOOLS_SITE_TOPOLOGY_H

#include "base/site.h"
#include "tools/vxc/status/census.h"

#define VXC_LAG_UNKNOWN UINT64_MAX

/* Bytes for the names of all sites, separated by ", ". */
#define VXC_SITE_LIST_SIZE (VXC_SHOWN_MEMBERS_MAX * (VXC_SITE_NAME_MAX + 2))

struct vxc_site {
    char name[VXC_SITE_TEXT_SIZE];
    uint64_t member_ids[VXC_SHOWN_MEMBERS_MAX];
    size_t members, voters;
    /* The remaining fields need a census. A lag is that of the majority-th freshest member, which
     * is what a failover is certain to have. */
    size_t reachable;
    uint64_t lag_ms, lag_entries; /* or VXC_LAG_UNKNOWN */
};

struct vxc_topology {
    struct vxc_site sites[VXC_SHOWN_MEMBERS_MAX]; /* by name */
    size_t count;
    size_t voters;
    size_t voting_sites; /* that have a voter */
    /* The remaining fields need a census. */
    const json_t *source; /* borrowed: the most current status; NULL = no node responded */
    uint64_t epoch;       /* the highest that any node reports */
    uint64_t primary_id;  /* of that epoch; 0 = none */
};

void vxc_topology_of_members(const struct vxc_members *members, struct vxc_topology *topology);

/* Uses the members of the highest epoch. The lags are upper bounds at the time of this call. */
void vxc_topology_of_census(const struct vxc_census *census, struct vxc_topology *topology);

/* NULL = no member is in that site. */
const struct vxc_site *vxc_topology_find(const struct vxc_topology *topology, const char *name);

/* Whether any member is in a site other than the default one. */
bool vxc_topology_has_sites(const struct vxc_topology *topology);

/* "a, b" */
void vxc_topology_names(const struct vxc_topology *topology, char text[VXC_SITE_LIST_SIZE]);

/* "active" (all voters), "voting" (some) or "standby" (none). */
const char *vxc_site_role(const struct vxc_topology *topology, const struct vxc_site *site);

/* The site of a census row, also if only other nodes report it; "" = unknown. */
const char *vxc_topology_site_of(const struct vxc_topology *topology,
                                 const struct vxc_census_row *row);

/* ---- the status of one node ---- */

uint64_t vxc_status_epoch(const json_t *status);

/* The node's election timeout, but at least the default. `status` may be NULL. */
uint64_t vxc_status_election_ms(const json_t *status);

/* Whether a node responded, and runs a release without sites. */
bool vxc_status_predates_sites(const json_t *status);

/* The entry of a member in the node's member list; NULL = none. */
const json_t *vxc_status_member(const json_t *status, uint64_t id);

/* The site of a status or of a member entry; "" = not reported. */
const char *vxc_status_site(const json_t *object);

/* The lag of a status or of a member entry, or VXC_LAG_UNKNOWN. */
uint64_t vxc_status_lag_ms(const json_t *object);

#endif
