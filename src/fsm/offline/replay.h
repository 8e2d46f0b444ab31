/* Point-in-time recovery: applies the committed entries of a member's Raft log to a backup.
 *
 *     vxc_replay_prepare() -> vxc_replay_run()
 *
 * No file records the commit index. But a member applies only committed entries, and an index and a
 * term identify an entry with all its predecessors. So the log is committed up to the last entry in
 * the member's state, if it has that entry with the same term, and always up to its base. A running
 * member never truncates those entries, so the state may be read at any time before the log is
 * opened.
 */
#ifndef VXC_FSM_OFFLINE_REPLAY_H
#define VXC_FSM_OFFLINE_REPLAY_H

#include "fsm/offline/catch_up.h"

struct vxc_replay {
    /* Set by the caller. */
    struct vxc_store *store;               /* the backup's store; synchronous, borrowed */
    struct vxc_log *log;                   /* borrowed */
    struct vxc_fsm_catch_up_report member; /* the state of the member that owns the log */

    /* Set by vxc_replay_prepare(). Without a later command entry, the times are the backup's. */
    struct vxc_fsm_catch_up_report backup;
    uint64_t committed_index; /* the last entry that can be replayed; 0 after a failure */
    uint64_t first_time_ms;   /* cluster time of the first command entry after the backup */
    uint64_t last_time_ms;    /* cluster time of the last committed command entry */
};

/* Checks that the log continues the backup. VXC_EFOREIGN: it belongs to another cluster or another
 * history; VXC_ECORRUPT: entries are missing; VXC_EINVAL: the backup is more recent. */
[[nodiscard]] int vxc_replay_prepare(struct vxc_replay *replay, struct vxc_error *err);

/* Replays up to `until`, where index UINT64_MAX means the last committed entry. VXC_EINVAL: the
 * limit is before the backup or after that entry; VXC_EFOREIGN: the result contradicts the member's
 * state. The other errors are those of vxc_fsm_catch_up(). */
[[nodiscard]] int vxc_replay_run(const struct vxc_replay *replay,
                                 struct vxc_fsm_catch_up_options until,
                                 struct vxc_fsm_catch_up_report *report, struct vxc_error *err);

#endif
