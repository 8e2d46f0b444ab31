/* A summary of the Raft log, the vote and the state, read when they are opened. It is the input of
 * the decisions in lifecycle/founding.h and lifecycle/installer.h.
 */
#ifndef VXC_NODE_DATA_STORAGE_SUMMARY_H
#define VXC_NODE_DATA_STORAGE_SUMMARY_H

#include "cluster/cluster.h"
#include "storage/log/log.h"
#include "storage/log/vote.h"

struct vxc_storage_summary {
    struct vxc_vote vote;             /* set by the caller, which opens the vote file */
    struct vxc_configuration members; /* the newest configuration in the log, committed or not */
    uint64_t members_index;           /* 0 = there is no configuration */
    uint64_t first_index, last_index; /* of the log */
    bool is_empty;                    /* no log entries and no applied state */
    bool has_cluster_id;              /* from the state, or else from the vote */
    uint8_t cluster_id[VXC_CLUSTER_ID_SIZE];
};

/* `fsm` is NULL if the state is lost. Errors as for vxc_storage_summary_read_members(). */
[[nodiscard]] int vxc_storage_summary_read(struct vxc_log *log, const struct vxc_vote_file *vote,
                                           const struct vxc_fsm *fsm,
                                           struct vxc_storage_summary *stored,
                                           struct vxc_error *err);

/* Reads the newest configuration up to entry `last`, and its index; both are zero if there is none.
 * VXC_ECORRUPT, VXC_EIO. */
[[nodiscard]] int vxc_storage_summary_read_members(struct vxc_log *log, uint64_t last,
                                                   struct vxc_configuration *members,
                                                   uint64_t *index, struct vxc_error *err);

#endif
