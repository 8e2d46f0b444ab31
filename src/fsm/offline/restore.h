/* Restore: turns a snapshot's state into the initial state of a new cluster.
 *
 * All sessions end, with their registrations, locks, waiters, watches and nodes. Waiters are
 * removed before holders, so no lock is granted. All member rows are deleted, including those of
 * removed members. The result is deterministic: nodes restored from one file with the same options
 * have the same state. The changes count as one new entry after the snapshot's last. The row
 * "restored" of the meta database records the source state, the changes and the reason.
 *
 * This does not bootstrap the cluster. The state has the new cluster id, and awaits a BOOTSTRAP in
 * the log that sets the first fencing token (storage/log/restore_entry.h).
 */
#ifndef VXC_FSM_OFFLINE_RESTORE_H
#define VXC_FSM_OFFLINE_RESTORE_H

#include "base/bytes.h"
#include "base/error.h"
#include "fsm/fsm.h"
#include "storage/state/store/store.h"

#include <stdint.h>

struct vxc_fsm_restore_options {
    uint8_t cluster_id[16]; /* id of the new cluster */
    uint64_t wall_us;       /* time of the restore, in microseconds since 1970 */
    /* ids and addresses of the new members; may be NULL */
    const struct vxc_member_view *members;
    size_t member_count;
    const uint64_t *former_voters; /* old voter ids; at most VXC_INTENDED_TOPOLOGY_MEMBERS_MAX */
    size_t former_voter_count;
    struct vxc_slice configuration; /* the new cluster's encoded Raft configuration */
    struct vxc_slice reason;        /* human-readable, e.g. "restored from a snapshot" */
};

struct vxc_fsm_restore_report {
    uint8_t cluster_id[16]; /* id of the old cluster */
    uint64_t index;         /* applied index before the restore */
    uint64_t term;
    uint64_t sessions; /* counts of what the restore removed */
    uint64_t locks_held;
    uint64_t locks_waiting;
    uint64_t nodes;
    uint64_t registrations;
    uint64_t watches;
    uint64_t next_token;     /* lower bound on future fencing tokens */
    uint64_t restored_index; /* applied index after the restore */
    unsigned format;
    bool has_users;
};

/* Rewrites and commits the state. The store must be synchronous and exclusively owned.
 * VXC_ECORRUPT, VXC_EVERSION, VXC_ENOSPC (leaves the state unusable). */
[[nodiscard]] int vxc_fsm_restore(struct vxc_store *store,
                                  const struct vxc_fsm_restore_options *options,
                                  struct vxc_fsm_restore_report *report, struct vxc_error *err);

#endif
