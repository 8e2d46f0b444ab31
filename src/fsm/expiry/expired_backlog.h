/* The count of expired map entries whose rows still exist (expiry.h). From format 7 on, it includes
 * those that are due but wait for their events. It is not replicated. */
#ifndef VXC_FSM_EXPIRY_EXPIRED_BACKLOG_H
#define VXC_FSM_EXPIRY_EXPIRED_BACKLOG_H

#include "fsm/expiry/deadline.h"

struct vxc_expired_totals {
    uint64_t rows;
    uint64_t bytes; /* total size of keys and values */
};

[[nodiscard]] int vxc_expired_backlog_create(struct vxc_fsm *fsm); /* returns 0 or VXC_ENOMEM */
void vxc_expired_backlog_free(struct vxc_fsm *fsm);

static inline bool vxc_expired_backlog_is_counted(const struct vxc_fsm *fsm)
{
    return fsm->uncounted_ms > fsm->stamp_ms || fsm->uncounted_ms == UINT64_MAX ||
           fsm->is_counted_to_horizon;
}

/* Continues counting expired entries for about `work` units. Changes no row and invalidates no
 * pointer. */
void vxc_expired_backlog_continue_count(struct vxc_fsm *fsm, uint64_t work);
/* Continues counting expired entries, within the work limit, if the command needs their number.
 * False if the count is incomplete, so the log entry must pause. */
bool vxc_expired_backlog_count_for_command(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Uncounts the removed deadline row `key`, of an entry of `size` bytes. */
void vxc_expired_backlog_on_deadline_removed(struct vxc_fsm *fsm, struct vxc_slice key,
                                             uint64_t size);
/* Call before this generation of a map is cleared or destroyed. */
void vxc_expired_backlog_on_map_cleared(struct vxc_fsm *fsm, uint64_t id, uint64_t generation);

/* vxc_expired_backlog_totals_of_map() sums a map's expired entries. For a large map with TTLs, it
 * first finishes counting all expired entries. */
struct vxc_object_header;
struct vxc_expired_totals vxc_expired_backlog_totals_of_map(struct vxc_fsm *fsm, uint64_t id,
                                                            const struct vxc_object_header *header);
/* Key and value bytes of the expired entries counted so far. */
uint64_t vxc_expired_backlog_bytes(const struct vxc_fsm *fsm);
/* Selects up to `rows` expired entries, in equal shares per namespace and map, and passes them to
 * `propose` as EXPIRE commands. */
void vxc_expired_backlog_plan_removal(struct vxc_fsm *fsm, uint64_t rows, void *data,
                                      void (*propose)(void *data,
                                                      const struct vxc_command *command));
/* Namespace usage (usage.h) of the expired entries counted so far. */
uint64_t vxc_expired_backlog_namespace_usage(const struct vxc_fsm *fsm, uint64_t namespace_id);

#endif
