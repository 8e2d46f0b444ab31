/* A write that exceeds its namespace's limit while marked rows (fsm/expiry/mark.h) still count
 * against it, from state format 8 on.
 *
 * The write has had no effect so far. It removes marked rows of the namespace itself, oldest mark
 * first, and is then executed again. If a bounded number of rows does not free enough, it is
 * answered with VXC_EBUSY, which the session does not cache, so that the client retries it in
 * order.
 */
#ifndef VXC_FSM_TENANTS_SHORTFALL_H
#define VXC_FSM_TENANTS_SHORTFALL_H

#include "fsm/command.h"

struct vxc_fsm;

/* What sessions own may exceed the limit by a bounded headroom, so that data locks nobody out. */
enum vxc_usage_owner : uint8_t { VXC_USAGE_DATA, VXC_USAGE_SESSION };

/* Bytes that a command wants to add to the usage of a namespace. */
struct vxc_usage_growth {
    uint64_t namespace_id;
    int64_t bytes;
    enum vxc_usage_owner owner;
};

struct vxc_shortfall {
    struct vxc_usage_growth growth; /* of the write that was last refused */
    uint64_t items;                 /* marked items that it has examined */
    bool is_open;                   /* the current command is to be executed again */
};

/* The text of that VXC_EBUSY, which is recognized by its pointer. */
extern const char vxc_text_removal_pending[];

/* Returns the error for a growth that does not fit, and sets its *text: VXC_EBUSY if marked rows
 * may free enough, and otherwise VXC_ELIMIT. */
[[nodiscard]] int vxc_shortfall_refuse(struct vxc_fsm *fsm, struct vxc_usage_growth growth,
                                       const char **text);

/* Call when a command has failed with vxc_text_removal_pending. Opens the shortfall after the first
 * attempt. Otherwise closes it, and the result stands. */
void vxc_shortfall_on_refusal(struct vxc_fsm *fsm, const struct vxc_command *command);

/* Removes marked rows for an open shortfall. False if the entry must pause first. */
bool vxc_shortfall_reclaim(struct vxc_fsm *fsm);

#endif
