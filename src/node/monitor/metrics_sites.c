/* These metrics use the label site_name, because operators often give their targets a label "site".
 * Prometheus would then rename ours, and the alert rules would group by the wrong one.
 */
#include "node/monitor/metrics_sites.h"

#include "base/text/json_view.h"
#include "node/monitor/metrics_text.h"

#include <inttypes.h>
#include <math.h>

double vxc_metrics_lag_seconds(uint64_t lag_ms)
{
    return lag_ms == VXC_LAG_UNKNOWN ? (double)INFINITY : (double)lag_ms * 1e-3;
}

/* One series for each site. Valid site names need no escaping. */
static void put_site_series(struct vxc_buffer *out, struct vxc_slice status, bool is_primary)
{
    static const char *const families[][2] = {
        {"site_members", "Members in the site."},
        {"site_voters", "Voters in the site; 0 for a standby site."},
        {"site_active", "1 if the site has all voters."},
        {"site_lag_seconds", "Upper bound of the site's replication lag (primary only)."},
    };

    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        struct vxc_slice sites = vxc_json_member(status, "sites"), key, site;
        char name[VXC_SITE_TEXT_SIZE];

        vxc_metrics_header(out, families[f][0], "gauge", families[f][1]);
        while (vxc_json_next(&sites, &key, &site)) {
            /* One value per metric family, in the order of their table; negative = not known. */
            const double values[] = {(double)vxc_json_get_integer(site, "members"),
                                     (double)vxc_json_get_integer(site, "voters"),
                                     vxc_json_member_is(site, "role", "\"active\""),
                                     is_primary ? vxc_metrics_lag_seconds(vxc_status_lag_ms(site))
                                                : -1};

            if (values[f] >= 0) {
                vxc_buffer_format(out, "vxc_%s{site_name=\"%s\"}", families[f][0],
                                  vxc_json_get_string(site, "name", name, sizeof name));
                vxc_metrics_value(out, values[f]);
            }
        }
    }
}

/* Without its epoch, the term counts elections. It restarts at a failover, as a counter may. */
static void put_elections(struct vxc_buffer *out, uint64_t term)
{
    const uint64_t mask = (UINT64_C(1) << VXC_EPOCH_TAG_SHIFT) - 1;

    vxc_metrics_header(out, "elections_total", "counter",
                       "Raft terms in the current epoch; each leader election increments it.");
    vxc_buffer_format(out, "vxc_elections_total %" PRIu64 "\n",
                      vxc_term_epoch(term) == 1 ? term : term & mask);
}

static void put_topology(struct vxc_buffer *out, struct vxc_slice topology)
{
    vxc_metrics_header(out, "voters_intended", "gauge", "Voters that the cluster should have.");
    vxc_buffer_format(out, "vxc_voters_intended %" PRId64 "\n",
                      vxc_json_get_integer(topology, "voters"));
    vxc_metrics_header(
        out, "voters_missing", "gauge",
        "Intended voters that the membership lacks; unreachable voters do not count.");
    vxc_buffer_format(out, "vxc_voters_missing %" PRId64 "\n",
                      vxc_json_get_integer(topology, "missing_voters"));
}

void vxc_metrics_put_sites(struct vxc_buffer *out, struct vxc_slice status,
                           const struct vxc_status *parsed)
{
    put_elections(out, (uint64_t)vxc_json_get_integer(status, "term"));
    put_topology(out, vxc_json_member(status, "topology"));
    vxc_metrics_header(out, "site_info", "gauge", "Always 1; the label is this node's site.");
    vxc_buffer_format(out, "vxc_site_info{site_name=\"%s\"} 1\n", parsed->site);
    vxc_metrics_header(out, "replication_lag_seconds", "gauge",
                       "Upper bound of this node's replication lag.");
    vxc_buffer_format(out, "vxc_replication_lag_seconds");
    vxc_metrics_value(out, vxc_metrics_lag_seconds(parsed->lag_ms));
    put_site_series(out, status, parsed->is_primary);
}
