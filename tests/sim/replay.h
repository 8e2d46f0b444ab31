/* Point-in-time recovery (fsm/offline/replay.h), with copies of the nodes' states as backups and
 * the files of a running node's log. It only observes, so it does not affect a seed's trace.
 *
 *   - A replay is refused if and only if the log has a gap, or the node has not applied the last
 *     entry of the backup.
 *   - It never reaches an entry that no node has applied.
 *   - Its result has the digest of the history, also if it stops within an entry and continues.
 */
#ifndef VXC_TESTS_SIM_REPLAY_H
#define VXC_TESTS_SIM_REPLAY_H

#include "sim.h"

void replay_begin(struct world *world);
/* Whether the history must record its digest after this entry. Some seed picks any index. */
bool replay_wants_digest(const struct world *world, uint64_t index);
/* For --coverage. */
bool replay_is_covered(const struct sim_counts *counts, enum sim_workload workload);

#endif
