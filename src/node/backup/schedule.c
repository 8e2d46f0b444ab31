#include "node/backup/schedule.h"

/* Additional delay per rank: long enough for a backup of several gigabytes, but short compared with
 * the backup interval. */
enum { RANK_DELAY_MS_MIN = 2000, RANK_DELAY_MS_MAX = 10 * 60 * 1000, RANK_DELAY_DIVISOR = 10 };

static uint64_t rank_delay_ms(const struct vxc_backup_schedule_input *v)
{
    const uint64_t part = v->every_ms / RANK_DELAY_DIVISOR;

    return part < RANK_DELAY_MS_MIN   ? RANK_DELAY_MS_MIN
           : part > RANK_DELAY_MS_MAX ? RANK_DELAY_MS_MAX
                                      : part;
}

/* The age of the newest backup. If a wrong clock dated it far in the future, waited_ms is used
 * instead, so that it does not block further backups. */
static uint64_t age_ms(const struct vxc_backup_schedule_input *v)
{
    if (v->newest_unix_ms <= v->now_unix_ms) {
        return v->now_unix_ms - v->newest_unix_ms;
    }
    return v->newest_unix_ms - v->now_unix_ms <= v->every_ms ? 0 : v->waited_ms;
}

uint64_t vxc_backup_schedule_wait_ms(const struct vxc_backup_schedule_input *v)
{
    const uint64_t delay_ms = v->is_own ? 0 : v->rank * rank_delay_ms(v);
    const uint64_t due_ms = v->newest_unix_ms == 0 ? delay_ms : v->every_ms + delay_ms;
    const uint64_t elapsed_ms = v->newest_unix_ms == 0 ? v->waited_ms : age_ms(v);

    if (!v->is_ready || v->is_busy) {
        return VXC_BACKUP_NEVER;
    }
    return elapsed_ms >= due_ms ? 0 : due_ms - elapsed_ms;
}
