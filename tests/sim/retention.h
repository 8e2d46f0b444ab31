/* Log retention (consensus/policy/retention.h). In the workloads `data` and `sites`, some seeds
 * retain log and make backups. While a node's disk and its limit allow it, every compaction must
 * keep:
 *
 *   - the entries since the node's last backup;
 *   - on a primary, those that a remote standby lacks, and those that another member lacks if they
 *     are smaller than the state.
 *
 * No compaction keeps more than the limit. The workload `space` checks that retention yields.
 */
#ifndef VXC_TESTS_SIM_RETENTION_H
#define VXC_TESTS_SIM_RETENTION_H

#include "sim.h"

/* Chooses the options of a new node. */
void retention_configure(struct node *node);
/* After each call into a node: reports a backup at regular indexes. */
void retention_back_up(struct node *node);
/* Before each compaction. */
void retention_check(const struct node *node, uint64_t base_index, uint64_t trailing_bytes);

#endif
