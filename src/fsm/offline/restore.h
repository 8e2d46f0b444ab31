/* Restore: a state from a snapshot begins a new life as another cluster.
 *
 * What belonged to the old life ends: all sessions with what they owned, which is registrations,
 * held locks, queue places, watches and nodes. Waiters leave before holders, so nothing is granted
 * on the way. The members of the old cluster are no members of the new one, so their rows go, also
 * those of removed members. The result depends on state and options alone: nodes that are restored
 * from one file with the same options have the same state. All of it counts as one entry after the
 * image's (index + 1), which nobody else has. The row "restored" of the meta database records what
 * happened, from which state, and why.
 *
 * This does not bootstrap the cluster. The state has the id of its new cluster, and waits for a
 * BOOTSTRAP in the log that says which fencing token is given first (storage/log/restore_entry.h). */
#ifndef VXC_FSM_OFFLINE_RESTORE_H
#define VXC_FSM_OFFLINE_RESTORE_H

#include "base/bytes.h"
#include "base/error.h"
#include "fsm/fsm.h"
#include "storage/state/store/store.h"

#include <stdint.h>

struct vxc_fsm_restore_options {
    uint8_t cluster_id[16]; /* of the new cluster */
    uint64_t wall_us;       /* for the record: microseconds since 1970 */
    /* of the new cluster, with id and address; may be NULL */
    const struct vxc_member_view *members;
    size_t member_count;
    const uint64_t *former_voters; /* ids in the state's configuration; at most VXC_INTENDED_MAX */
    size_t former_voter_count;
    struct vxc_slice configuration; /* of the new cluster, in the engine's encoding */
    struct vxc_slice reason;        /* for people: "restored from a snapshot" */
};

struct vxc_fsm_restore_report {
    uint8_t cluster_id[16]; /* of the state before */
    uint64_t index;         /* applied index of the state before */
    uint64_t term;
    uint64_t sessions; /* ended, with … */
    uint64_t locks_held;
    uint64_t locks_waiting;
    uint64_t nodes;
    uint64_t registrations;
    uint64_t watches;
    uint64_t next_token;     /* the state gives none below */
    uint64_t restored_index; /* applied index of the state now */
    unsigned format;
    bool has_users;
};

/* Edits and commits; the store must be synchronous and nobody else's. VXC_ECORRUPT, VXC_EVERSION,
 * VXC_ENOSPC (then the state is of no use). */
int vxc_fsm_restore(struct vxc_store *store, const struct vxc_fsm_restore_options *options,
                    struct vxc_fsm_restore_report *report, struct vxc_error *err);

#endif
