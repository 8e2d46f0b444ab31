#include "node/data/storage_summary.h"

#include <inttypes.h>

int vxc_storage_summary_read_members(struct vxc_log *log, uint64_t last,
                                     struct vxc_configuration *members, uint64_t *index,
                                     struct vxc_error *err)
{
    const struct vxc_log_base *base = vxc_log_base(log);
    struct vxc_log_entry entry = {.payload = base->configuration};
    int rv = 0;

    members->count = 0;
    *index = base->configuration_index <= last ? base->configuration_index : 0;
    for (uint64_t i = last; i >= vxc_log_first_index(log) && i > 0; i--) {
        if (vxc_log_type(log, i) == VXC_LOG_CHANGE) {
            *index = i;
            rv = vxc_log_get(log, i, &entry, err);
            break;
        }
    }
    if (rv == 0 && *index != 0 && vxc_configuration_decode(entry.payload, members) != 0) {
        members->count = 0;
        return vxc_error_set(err, VXC_ECORRUPT,
                             "the configuration in entry %" PRIu64 " of the Raft log is corrupt",
                             *index);
    }
    return rv;
}

int vxc_storage_summary_read(struct vxc_log *log, const struct vxc_vote_file *vote,
                             const struct vxc_fsm *fsm, struct vxc_storage_summary *stored,
                             struct vxc_error *err)
{
    uint64_t low;
    uint64_t high;

    vxc_vote_cluster_id(vote, &low, &high);
    if (fsm != NULL && vxc_fsm_bootstrapped(fsm)) {
        low = vxc_load_u64(vxc_fsm_cluster_id(fsm));
        high = vxc_load_u64(vxc_fsm_cluster_id(fsm) + 8);
    }
    stored->has_cluster_id = low != 0 || high != 0;
    vxc_store_u64(stored->cluster_id, low);
    vxc_store_u64(stored->cluster_id + 8, high);
    stored->first_index = vxc_log_first_index(log);
    stored->last_index = vxc_log_last_index(log);
    stored->is_empty = stored->last_index == 0 && (fsm == NULL || vxc_fsm_applied_index(fsm) == 0);
    return vxc_storage_summary_read_members(log, stored->last_index, &stored->members,
                                            &stored->members_index, err);
}
