/* When a member makes the next backup. Pure.
 *
 * The primary makes them: of it there is one at a time, and it alone can write down in the state
 * that there is a new one. Another member does it when the primary has missed its time, because it
 * has no --backup or cannot write to its folder. Each of the others waits longer than the one
 * before it, so that the second sees what the first has made. */
#ifndef VXC_NODE_BACKUP_SCHEDULE_H
#define VXC_NODE_BACKUP_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#define VXC_BACKUP_NEVER UINT64_MAX

struct vxc_backup_schedule {
    uint64_t every_ms;
    uint64_t now_unix_ms;
    uint64_t newest_unix_ms; /* the newest backup that this member knows of; 0 = none */
    bool is_own;             /* it made that one itself */
    uint64_t watched_ms;     /* since this process began or made its last one, by a clock that never
                                jumps */
    bool can_serve;          /* there is a primary, and this member has a state */
    bool is_busy;            /* some member is making one */
    uint32_t place;          /* 0 = the primary; then the others, by their ids */
};

/* How long until it is this member's turn, if nothing changes; 0 = now, VXC_BACKUP_NEVER = not as
 * things are. */
uint64_t vxc_backup_schedule_wait_ms(const struct vxc_backup_schedule *view);

#endif
