/* Health events for low disk space, nearly reached node limits and clock jumps. */
#include "node/health/internal.h"

#include "base/limits.h"

#include <inttypes.h>
#include <stdlib.h>

enum { LIMIT_HYSTERESIS_PERCENT = 5 }; /* so that usage around the threshold is logged once */

/* Once reported, low space ends only 25 % above the threshold. */
static bool is_disk_low(const struct vxc_health *h, const struct vxc_health_sample *s)
{
    return vxc_health_is_disk_low(h->low.reported ? s->free_bytes / 5 * 4 : s->free_bytes,
                                  s->volume_bytes);
}

static void check_free_space(struct vxc_health *h, const struct vxc_health_sample *s,
                             uint64_t now_ms)
{
    if (s->volume_bytes == 0) {
        return; /* not known */
    }
    switch (vxc_debounced_condition_update(&h->low, is_disk_low(h, s), now_ms, 0,
                                           VXC_HEALTH_QUIET_MS)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(h->logger, VXC_LOGGED_DISK_LOW,
                         "data=\"%s\" free_bytes=%" PRIu64 " of_bytes=%" PRIu64
                         "; free disk space before writes are rejected",
                         s->data, s->free_bytes, s->volume_bytes);
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_DISK_ENOUGH,
                         "data=\"%s\" free_bytes=%" PRIu64 " low_ms=%" PRIu64, s->data,
                         s->free_bytes, vxc_debounced_condition_duration_ms(&h->low, now_ms));
        break;
    default:
        break;
    }
}

static void check_limit(struct vxc_health *h, size_t i, const struct vxc_health_usage *b,
                        uint64_t now_ms)
{
    struct vxc_debounced_condition *e = &h->limits[i];
    const unsigned percent =
        VXC_HEALTH_BOUND_PERCENT - (e->reported ? LIMIT_HYSTERESIS_PERCENT : 0);

    switch (vxc_debounced_condition_update(
        e, vxc_health_usage_exceeds_percent(b->used, b->limit, percent), now_ms, 0,
        VXC_HEALTH_QUIET_MS)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(h->logger, VXC_LOGGED_BOUND_NEAR,
                         "bound=%s used=%" PRIu64 " limit=%" PRIu64, b->name, b->used, b->limit);
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_BOUND_FAR,
                         "bound=%s used=%" PRIu64 " limit=%" PRIu64 " near_ms=%" PRIu64, b->name,
                         b->used, b->limit, vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    default:
        break;
    }
}

/* Both clocks advance while the process is paused, so a pause is no jump. Suspending the machine
 * does count as one. */
static void check_clock_jump(struct vxc_health *h, const struct vxc_health_sample *s)
{
    const int64_t jump_ms = s->wall_offset_ms - h->wall_offset_ms;

    if (h->has_sample && llabs(jump_ms) >= VXC_HEALTH_CLOCK_MS) {
        vxc_logger_event(h->logger, VXC_LOGGED_CLOCK_JUMPED, "by_ms=%" PRId64, jump_ms);
    }
    h->wall_offset_ms = s->wall_offset_ms;
}

void vxc_health_check_capacity(struct vxc_health *h, const struct vxc_health_sample *s,
                               uint64_t now_ms)
{
    check_free_space(h, s, now_ms);
    for (size_t i = 0; i < VXC_HEALTH_LIMITS_MAX; i++) {
        if (s->limits[i].limit > 0) {
            check_limit(h, i, &s->limits[i], now_ms);
        }
    }
    check_clock_jump(h, s);
}
