/* The discovery workloads: empty nodes found and join clusters, as with vxcd --discover.
 *
 * Formation, enrollment and the record's encoding are production code, and so are the replicas that
 * they start. The rest is here:
 *
 *   host.c      a process on each node: rounds, responses, saves and the start of the replica
 *   ledger.c    every directory, promise, cluster and write so far, and what must hold of them
 *   operator.c  removes lost members and repairs what only an operator may; checks liveness
 *   scenario.c  what a seed does: random faults, two fixed stories, or the sweep
 */
#ifndef VXC_TESTS_SIM_DISCOVERY_DISCOVERY_H
#define VXC_TESTS_SIM_DISCOVERY_DISCOVERY_H

#include "../node.h"

/* Consecutive seeds in a sweep, from a multiple of this. Its k-th seed crashes at step k. */
enum { DISCOVERY_SWEEP_STEPS = 64 };

/* Runs the whole seed. */
void discovery_run(struct world *world);

/* The --expect of all nodes; 0 in other workloads. */
uint32_t discovery_expect(const struct world *world);

/* The address of a member of the node's cluster; "" if it is unknown. */
const char *discovery_address_of(const struct node *node, uint64_t member_id);

/* After a turn of the node. May crash a node. */
void discovery_on_turn(struct node *node);
void discovery_on_crash(struct node *node);
/* False if the proposal is not this workload's. */
bool discovery_on_result(struct node *node, const struct vxc_proposal *proposal,
                         const struct vxc_result *result);
/* The peer handshake of two running members. */
bool discovery_is_same_cluster(const struct world *world, uint64_t a, uint64_t b);

#endif
