/* Recovery: checks the log, the state and the vote of a starting node, and starts the engine from
 * them.
 *
 * The three must agree. The log starts at or before the entry that follows the state, and does not
 * end before the state. Where both record a term, it is the same. The vote's term is not below the
 * log's. Anything else is reported as corruption and never repaired by guessing: a node that has
 * lost part of its log or its vote may have forgotten an acknowledgment or a vote.
 *
 * An empty node has no entry, no state, and no vote beyond term 1, which a crash during bootstrap
 * can leave. It becomes a cluster of one, or a voter of a new cluster; entry 1 is the
 * configuration. A joining node writes nothing and waits.
 */
#ifndef VXC_CONSENSUS_DISK_RECOVERY_H
#define VXC_CONSENSUS_DISK_RECOVERY_H

#include "base/error.h"
#include "consensus/engine/engine.h"
#include "storage/log/log.h"
#include "storage/log/vote.h"
#include "storage/state/store/store.h"

/* Checks that the log continues where the state ends. VXC_ECORRUPT: the state is missing or too old
 * for the log to bring it up to date. */
[[nodiscard]] int vxc_recovery_check_state(const struct vxc_log *log,
                                           const struct vxc_store_meta *state,
                                           struct vxc_error *err);

/* Runs all checks; VXC_ECORRUPT with the reason. `joins`: the node is waiting for the log of a
 * cluster that added it, so it may have a term but no entries. */
[[nodiscard]] int vxc_recovery_check(const struct vxc_log *log, const struct vxc_store_meta *state,
                                     const struct vxc_vote *vote, bool joins,
                                     struct vxc_error *err);

/* If the node is empty, durably writes term 1 and entry 1, which are identical on all voters of a
 * new cluster. Can fail with VXC_ENOSPC. */
[[nodiscard]] int vxc_recovery_bootstrap(struct vxc_log *log, const struct vxc_store_meta *state,
                                         struct vxc_vote_file *file, struct vxc_vote *vote,
                                         const struct vxc_configuration *initial,
                                         struct vxc_error *err);

/* Starts the engine with the terms and configurations in the log, on top of `state` (index 0 = no
 * state). */
[[nodiscard]] int vxc_recovery_start_engine(struct vxc_engine *engine, uint64_t now_ms,
                                            struct vxc_log *log, const struct vxc_log_base *state,
                                            const struct vxc_vote *vote, struct vxc_error *err);

#endif
