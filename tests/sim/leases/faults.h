/* The faults of the leases workload. Each one ends by itself. */
#ifndef VXC_TESTS_SIM_LEASES_FAULTS_H
#define VXC_TESTS_SIM_LEASES_FAULTS_H

#include "sim/sim.h"

/* Starts a random fault that sessions must survive if it is short. */
void leases_inject_tolerated(struct world *world, uint64_t duration_ns);
/* Starts a random fault that may end sessions. */
void leases_inject_severe(struct world *world, uint64_t duration_ns);
/* Runs a sequence of faults whose timing random choices rarely hit. Not from within an event. */
void leases_run_sequence(struct world *world);

#endif
