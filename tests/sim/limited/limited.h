/* The limited workload: disks and links with a bandwidth, degraded members and a heavy tenant.
 *
 * A majority is healthy throughout, or all members are equally slow. A light tenant must therefore
 * never pause for long, and the primary may change only if it is the degraded member. One case
 * instead replaces the primary while the pipelined client overloads it. */
#ifndef VXC_TESTS_SIM_LIMITED_LIMITED_H
#define VXC_TESTS_SIM_LIMITED_LIMITED_H

#include "sim/sim.h"

void limited_run(struct world *world);

#endif
