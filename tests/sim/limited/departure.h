/* A large session ends beside a degraded member and another tenant's large removals.
 *
 * Its lock must reach the waiter, and watchers must see its node leave, within the pause that the
 * availability guarantee allows. So must the events of all its registrations, which take only a few
 * log entries at the primary's own pace. */
#ifndef VXC_TESTS_SIM_LIMITED_DEPARTURE_H
#define VXC_TESTS_SIM_LIMITED_DEPARTURE_H

#include "sim/sim.h"

/* `fault` names what degrades the member. */
void departure_run(struct world *world, const char *fault, uint64_t pause_ms_max);

#endif
