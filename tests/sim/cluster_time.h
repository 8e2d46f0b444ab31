/* Cluster time is never early, counts provable downtime, and forgets little otherwise. */
#ifndef VXC_TESTS_SIM_CLUSTER_TIME_H
#define VXC_TESTS_SIM_CLUSTER_TIME_H

#include "consensus/replica/replica.h"
#include "sim.h"

struct node;

struct cluster_time {
    uint64_t fastest_ns; /* a clock that always runs as fast as the fastest node's … */
    uint64_t at_ns;      /* … as of this time of the world */
};

/* That clock now. Must also be called before a node's clock changes its rate. */
uint64_t cluster_time_fastest_ms(struct world *world);

/* The next entry of a history has this stamp, and was written when that clock showed this. *lag_ms
 * is the most that a stamp in that history was behind the clock. */
void cluster_time_check_stamp(struct world *world, uint64_t index, uint64_t stamp_ms,
                              uint64_t written_ms, uint64_t *lag_ms);

/* For a replica that starts. Some starts trust the wall clock. */
struct vxc_time_options cluster_time_options(struct node *node);
/* Drops an incomplete write of the time record. A reboot may also lose it or restore an old one. */
void cluster_time_on_crash(struct node *node, bool reboots);

/* In a healed cluster: a TTL is set, nothing happens for a while, then the primary or all nodes
 * lose power. Later all are killed and stay down for a while. */
void cluster_time_check_idle(struct world *world);

#endif
