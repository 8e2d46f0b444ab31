/* What goes wrong, and when: one fault per simulated second and more, chosen by the seed. */
#ifndef VXC_TESTS_SIM_FAULTS_H
#define VXC_TESTS_SIM_FAULTS_H

#include "sim.h"

void faults_begin(struct world *world);
/* All is well from now on: nodes up, disks empty, clocks right; but for a minority that may be lost
 * for good, or have a disk that hangs for longer than the others are given. */
void faults_heal(struct world *world);
/* Cuts the links between this node and the other nodes. Clients still reach it. */
void faults_isolate(struct world *world, struct node *node, uint64_t duration_ns);

#endif
