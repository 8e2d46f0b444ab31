/* The members and sites of a cluster, derived from the statuses of its nodes. No I/O, no clock. */
#ifndef VXC_NODE_DIAGNOSIS_TOPOLOGY_H
#define VXC_NODE_DIAGNOSIS_TOPOLOGY_H

#include "node/diagnosis/status.h"

/* The result of polling one node's status. The pointers are borrowed. */
struct vxc_polled_node {
    uint64_t id; /* 0 = an endpoint that has not responded */
    const char *address;
    const struct vxc_status *status; /* NULL = no response */
    uint64_t age_ms;                 /* since the status was requested */
    bool is_local;                   /* the polling code runs inside this node */
    bool is_indirect;                /* responded, but not at its advertised address */
    bool is_other_cluster;           /* the member's address leads to another cluster */
};

struct vxc_site {
    char name[VXC_SITE_TEXT_SIZE];
    uint64_t member_ids[VXC_MEMBERS_MAX];
    size_t members, voters;
    /* Only vxc_topology_build_from_statuses() sets the remaining fields. A lag is that of the
     * slowest member of the fastest majority, so it bounds what a failover can lose. */
    size_t reachable;
    uint64_t lag_ms, lag_entries; /* or VXC_LAG_UNKNOWN */
};

struct vxc_topology {
    struct vxc_site sites[VXC_MEMBERS_MAX]; /* by name */
    size_t count;
    size_t members, voters;
    size_t voting_sites; /* sites with a voter */
    /* Only vxc_topology_build_from_statuses() sets the remaining fields. */
    const struct vxc_status *source; /* borrowed: the most current status; NULL = no response */
    uint64_t epoch;                  /* the highest that any node reports */
    uint64_t primary_id;             /* of that epoch; 0 = none */
};

/* Adds a member to a topology that was initially zeroed. Members beyond VXC_MEMBERS_MAX are
 * ignored. */
void vxc_topology_add(struct vxc_topology *topology, const char *site, uint64_t id, bool is_voter);

/* Builds the topology from the most current member list. Lags are upper bounds that include the age
 * of each status. */
void vxc_topology_build_from_statuses(const struct vxc_polled_node *nodes, size_t count,
                                      struct vxc_topology *topology);

/* The least lagging standby site with a reachable majority, or NULL. */
const struct vxc_site *vxc_topology_failover_target(const struct vxc_topology *topology);

#endif
