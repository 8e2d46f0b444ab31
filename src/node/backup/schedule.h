/* Decides when a member makes the next backup. No I/O.
 *
 * Normally the primary makes it, because it is unique and alone can record the backup in the state.
 * Another member takes over if the primary is late, because it has no --backup or cannot write to
 * its directory. Each member waits longer than the one ranked before it, so that it sees that
 * member's backup.
 */
#ifndef VXC_NODE_BACKUP_SCHEDULE_H
#define VXC_NODE_BACKUP_SCHEDULE_H

#include <stdint.h>

constexpr uint64_t VXC_BACKUP_NEVER = UINT64_MAX;

struct vxc_backup_schedule_input {
    uint64_t every_ms;
    uint64_t now_unix_ms;
    uint64_t newest_unix_ms; /* the newest backup that this member knows of; 0 = none */
    bool is_own;             /* this member made the newest backup */
    /* monotonic time since this member's start, its last backup or a membership change */
    uint64_t waited_ms;
    bool is_ready; /* there is a primary, and this member has a state */
    bool is_busy;  /* some member is making a backup */
    uint32_t rank; /* 0 = the primary; the other members follow in id order */
};

/* Time until this member should make a backup; 0 = now, VXC_BACKUP_NEVER = not in the current
 * state. */
uint64_t vxc_backup_schedule_wait_ms(const struct vxc_backup_schedule_input *schedule);

#endif
