/* A cluster (cluster.h) whose members are in several sites. */
#ifndef VXC_TESTS_UNIT_CONSENSUS_SITES_H
#define VXC_TESTS_UNIT_CONSENSUS_SITES_H

#include "cluster.h"

enum { TURN_MS = 5, SECOND = 1000 / TURN_MS };

/* One letter per node. Node 1 is the only voter. */
void create(struct cluster *c, const char *sites);
/* Proposes the command at the primary and waits for its success. */
void commit(struct cluster *c, struct vxc_command command);
struct vxc_replica_status status_of(struct cluster *c, uint64_t id);

/* One step of a switchover, and all of them. */
int take_step(struct cluster *c, const char *site, struct vxc_switchover_step *step);
void switch_over(struct cluster *c, const char *site);

#endif
