/* The leases workload: a light load on clients with the default timeouts and grace periods, and
 * fault episodes with a full recovery between them.
 *
 * It checks rule 2 of docs/reference/leases.md. A client keeps its session through a tolerated
 * fault that is shorter than half its timeout, and is in doubt only if the other side closed a
 * connection. Longer and overlapping faults exercise rules 1 and 3, which beliefs.h checks. */
#ifndef VXC_TESTS_SIM_LEASES_LEASES_H
#define VXC_TESTS_SIM_LEASES_LEASES_H

#include "sim/sim.h"

/* Before nodes and clients start: chooses their clocks, machines and session settings. */
void leases_create(struct world *world);
/* Runs episodes until the time for faults is over. */
void leases_operate(struct world *world);
void leases_on_doubt(struct client *client);
/* Prints each fault or outcome that never occurred. */
bool leases_are_covered(const struct sim_counts *counts);

#endif
