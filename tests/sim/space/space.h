/* The space workload: nodes with the product's segment size and reserve, on disks of a fixed size.
 *
 * A run fills the disks and empties them, with slow commits, crashes, large pages, and another
 * program that takes all free space. It checks that:
 *
 *   - a full node restarts with all acknowledged writes, and accepts and commits every delete;
 *   - a write that needs only a commit or a truncation is not rejected, and does not wait forever;
 *   - an emptied node has the headroom of a new one, and accepts large values;
 *   - retained log is given up before a write is rejected. */
#ifndef VXC_TESTS_SIM_SPACE_SPACE_H
#define VXC_TESTS_SIM_SPACE_SPACE_H

#include "consensus/replica/replica.h"
#include "sim/sim.h"

void space_run(struct world *world);
/* False if the proposal does not belong to this workload. */
bool space_on_result(struct world *world, const struct vxc_proposal *proposal,
                     const struct vxc_result *result);
/* Prints each situation that never occurred. */
bool space_is_covered(const struct sim_counts *counts);

#endif
