/* DATA/lost-writes: entries that a failover did not keep, saved by a member that stays in the
 * cluster before it follows the new epoch. Only `vxc site lost-writes` reads them, and only an
 * operator removes them.
 *
 *   lost-writes/epoch-E-after-A-last-L/log     the entries after index A, as a Raft log
 *   lost-writes/epoch-E-after-A-last-L/state   the old state, if some of them were compacted
 *
 * A directory gets its name when it is complete and durable. Loop thread only, except for
 * vxc_lost_writes_find_next().
 */
#ifndef VXC_NODE_DATA_LOST_WRITES_H
#define VXC_NODE_DATA_LOST_WRITES_H

#include "base/error.h"

#include <stdint.h>

#define VXC_LOST_WRITES_DIRECTORY "lost-writes"

struct vxc_fsm;
struct vxc_log;
struct vxc_node;

struct vxc_lost_writes {
    uint64_t epoch;       /* the epoch that replaced the entries */
    uint64_t after, last; /* the saved entries are after + 1 to last */
    char name[96];
};

/* The replica's on_discard callback: saves the entries from `index` on before they are removed. */
[[nodiscard]] int vxc_node_on_discard_entries(void *node, uint64_t index, uint64_t epoch);

/* Saves the entries that are missing from the history of the snapshot in DATA/incoming, whose last
 * term is `term`. Call before installing the snapshot, and do not install it on failure. */
[[nodiscard]] int vxc_node_save_lost_writes(struct vxc_node *node, uint64_t term,
                                            struct vxc_error *err);

/* The index after which the log, or the state before it, diverges from the history that ends in
 * `term`. If the exact index is unknown, returns a lower one. */
uint64_t vxc_lost_writes_last_shared_index(const struct vxc_log *log, const struct vxc_fsm *history,
                                           uint64_t term);

/* Advances *found, which starts zeroed, to the next directory in epoch order. VXC_ENOTFOUND, with
 * *err unset, if there is none. */
[[nodiscard]] int vxc_lost_writes_find_next(const char *data_dir, struct vxc_lost_writes *found,
                                            struct vxc_error *err);

#endif
