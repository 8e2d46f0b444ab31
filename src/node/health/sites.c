/* Reports a standby site whose replication lag is too high, and its recovery. */
#include "node/health/internal.h"

#include <inttypes.h>
#include <string.h>

#define ADVICE "; a failover would lose the writes that the site lacks (see vxc site status)"

/* NULL if the site was not a standby site in the last sample. */
static const struct vxc_debounced_condition *find_site_lag_condition(const struct vxc_health *h,
                                                                     const char *site)
{
    for (uint32_t i = 0; site != NULL && i < h->site_count; i++) {
        if (strcmp(h->sites[i].name, site) == 0) {
            return &h->sites[i].lag;
        }
    }
    return NULL;
}

bool vxc_health_site_is_behind(const struct vxc_health *h, const char *site)
{
    const struct vxc_debounced_condition *e = find_site_lag_condition(h, site);

    return e != NULL && e->reported;
}

/* Every lag is briefly unknown after a leader election, so an unknown lag counts only if it
 * persists. */
static void check_site_lag(const struct vxc_health *h, const struct vxc_health_site *site,
                           struct vxc_debounced_condition *e, uint64_t now_ms)
{
    const bool is_known = site->lag_ms != UINT64_MAX;
    const bool is_high = site->lag_ms > VXC_HEALTH_SITE_LAG_MS;

    switch (vxc_debounced_condition_update(e, is_high, now_ms,
                                           is_known ? 0 : VXC_HEALTH_SITE_LAG_MS,
                                           e->reported ? VXC_HEALTH_QUIET_MS : 0)) {
    case VXC_DEBOUNCED_CONDITION_BEGAN:
        vxc_logger_event(h->logger, VXC_LOGGED_SITE_BEHIND,
                         is_known ? "site=\"%s\" lag_ms=%" PRIu64 ADVICE
                                  : "site=\"%s\" lag_unknown_for_ms=%" PRIu64 ADVICE,
                         site->name,
                         is_known ? site->lag_ms : vxc_debounced_condition_duration_ms(e, now_ms));
        break;
    case VXC_DEBOUNCED_CONDITION_ENDED:
        vxc_logger_event(h->logger, VXC_LOGGED_SITE_CAUGHT_UP,
                         "site=\"%s\" lag_ms=%" PRIu64 " behind_ms=%" PRIu64, site->name,
                         site->lag_ms, e->last_ms - e->since_ms);
        break;
    default:
        break;
    }
}

/* A site that is missing from the sample is dropped without an event: it was removed, it has voters
 * now, or another node is the primary and reports it. */
void vxc_health_check_sites(struct vxc_health *h, const struct vxc_health_sample *s,
                            uint64_t now_ms)
{
    struct vxc_debounced_condition episodes[VXC_CONFIGURATION_MEMBERS_MAX];

    for (uint32_t i = 0; i < s->site_count; i++) {
        const struct vxc_debounced_condition *before = find_site_lag_condition(h, s->sites[i].name);

        episodes[i] = before != NULL ? *before : (struct vxc_debounced_condition){0};
    }
    h->site_count = s->site_count;
    for (uint32_t i = 0; i < s->site_count; i++) {
        vxc_site_name_copy(h->sites[i].name, vxc_slice_of_string(s->sites[i].name));
        h->sites[i].lag = episodes[i];
        check_site_lag(h, &s->sites[i], &h->sites[i].lag, now_ms);
    }
}
