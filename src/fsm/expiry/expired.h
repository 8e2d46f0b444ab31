/* The count of expired map entries whose rows still exist (expiry.h). From format 7 on, it includes
 * those that are due but wait for their events. It is not replicated. */
#ifndef VXC_FSM_EXPIRY_EXPIRED_H
#define VXC_FSM_EXPIRY_EXPIRED_H

#include "fsm/expiry/deadline.h"

struct vxc_expired_sum {
    uint64_t rows;
    uint64_t bytes; /* of keys and values */
};

int vxc_expired_create(struct vxc_fsm *fsm); /* VXC_ENOMEM */
void vxc_expired_free(struct vxc_fsm *fsm);

static inline bool vxc_expired_is_counted(const struct vxc_fsm *fsm)
{
    return fsm->uncounted_ms > fsm->stamp_ms || fsm->uncounted_ms == UINT64_MAX ||
           fsm->is_counted_to_horizon;
}

/* Continues the count for about `work` units. Changes no row and invalidates no pointer. */
void vxc_expired_count(struct vxc_fsm *fsm, uint64_t work);
/* Counts within the entry's work limit if the command may need that. False: the entry must pause
 * before the command. */
bool vxc_expired_prepare(struct vxc_fsm *fsm, const struct vxc_command *command);

/* The deadline row `key` of an entry of `size` bytes was removed. */
void vxc_expired_remove(struct vxc_fsm *fsm, struct vxc_slice key, uint64_t size);
/* This generation of a map is about to be cleared or destroyed. */
void vxc_expired_discard(struct vxc_fsm *fsm, uint64_t id, uint64_t generation);

/* The entries of a map that have expired. For a large map with TTLs, it completes the count. */
struct vxc_object_header;
struct vxc_expired_sum vxc_expired_of_map(struct vxc_fsm *fsm, uint64_t id,
                                          const struct vxc_object_header *header);
/* Of the keys and values that are counted. */
uint64_t vxc_expired_bytes(const struct vxc_fsm *fsm);
/* Selects up to `rows`, in equal shares for the namespaces and for the maps of each, and passes
 * them to `propose` as EXPIRE commands. */
void vxc_expired_plan(struct vxc_fsm *fsm, uint64_t rows, void *data,
                      void (*propose)(void *data, const struct vxc_command *command));
/* Their share of the usage of a namespace (usage.h), as far as they are counted. */
uint64_t vxc_expired_usage(const struct vxc_fsm *fsm, uint64_t namespace_id);

#endif
