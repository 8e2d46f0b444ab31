#include "node/backup/schedule.h"

/* Additional delay per rank: long enough for a backup of several gigabytes, but short compared with
 * the backup interval. */
enum { PATIENCE_MS_MIN = 2000, PATIENCE_MS_MAX = 10 * 60 * 1000, PATIENCE_PART = 10 };

static uint64_t patience_ms(const struct vxc_backup_schedule *v)
{
    const uint64_t part = v->every_ms / PATIENCE_PART;

    return part < PATIENCE_MS_MIN   ? PATIENCE_MS_MIN
           : part > PATIENCE_MS_MAX ? PATIENCE_MS_MAX
                                    : part;
}

/* The age of the newest backup. If a wrong clock dated it far in the future, waited_ms is used
 * instead, so that it does not block further backups. */
static uint64_t age_ms(const struct vxc_backup_schedule *v)
{
    if (v->newest_unix_ms <= v->now_unix_ms) {
        return v->now_unix_ms - v->newest_unix_ms;
    }
    return v->newest_unix_ms - v->now_unix_ms <= v->every_ms ? 0 : v->watched_ms;
}

uint64_t vxc_backup_schedule_wait_ms(const struct vxc_backup_schedule *v)
{
    const uint64_t turn_ms = v->is_own ? 0 : v->place * patience_ms(v);
    const uint64_t due_ms = v->newest_unix_ms == 0 ? turn_ms : v->every_ms + turn_ms;
    const uint64_t passed_ms = v->newest_unix_ms == 0 ? v->watched_ms : age_ms(v);

    if (!v->can_serve || v->is_busy) {
        return VXC_BACKUP_NEVER;
    }
    return passed_ms >= due_ms ? 0 : due_ms - passed_ms;
}
