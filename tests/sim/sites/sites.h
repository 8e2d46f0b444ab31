/* The sites workload: the data workload and its faults, on a cluster with an active site and one or
 * two standby sites, while an operator runs switchovers and failovers.
 *
 *   layout.c      the sites and their links; what vxcd does outside the replica: it records the
 *                 sites of members, and fences those that a failover has removed
 *   request.c     the operator's requests, which go through the gateway
 *   switchover.c  switchovers, and what interrupts them
 *   disaster.c    the loss of the active site, and the logs that it leaves behind
 *   failover.c    failovers, and what interrupts them
 *   verdict.c     what must hold of every failover
 *   survivors.c   no failover destroys a write that has survived on a member
 *   scenario.c    the order of all this, and the recovery at the end
 *
 * The operator is sequential code that lets the world run while it waits. */
#ifndef VXC_TESTS_SIM_SITES_SITES_H
#define VXC_TESTS_SIM_SITES_SITES_H

#include "../node.h"

struct vxc_failover;

/* Before any node starts. The seed chooses the layout, which replaces options.nodes. */
void sites_create(struct world *world);
/* Adds the standbys, and waits until every member knows the sites. */
void sites_form(struct world *world);
/* Until the faults end. */
void sites_operate(struct world *world);
/* After that: ends with one epoch, whose voters are all in one site. */
void sites_recover(struct world *world);
/* True when every scenario occurred. Prints gaps. */
bool sites_are_covered(const struct sim_counts *counts);

/* ---- hooks ---- */

/* The site that a member has told this node, or else the recorded one. */
const char *sites_claimed(void *node, uint64_t id);
void sites_record(struct node *node);  /* within its turn */
void sites_on_turn(struct node *node); /* after it */
void sites_on_send(const struct node *node, const struct vxc_peer_message *message);
void sites_on_receive(const struct node *node, const struct vxc_peer_message *message);
int sites_on_discard(void *node, uint64_t index, uint64_t epoch); /* of the replica */
/* Two nodes that are up can reach each other. False: they refuse the connection. */
bool sites_on_contact(struct node *a, struct node *b);
/* Within its turn: its replica says that it must stop. */
_Noreturn void sites_on_fenced(struct node *node, const struct node *by);
/* `entry` starts an epoch, and was applied for the first time. */
void sites_on_epoch(struct world *world, const struct entry *entry,
                    const struct vxc_failover *failover);

#endif
