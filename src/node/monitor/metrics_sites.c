/* The label is site_name, because operators often give their targets a label "site". Prometheus
 * would then rename ours, and the alert rules would group by the wrong one. */
#include "node/monitor/metrics_sites.h"

#include "base/json_view.h"
#include "base/site.h"
#include "node/monitor/metrics_text.h"

#include <inttypes.h>
#include <math.h>

double vxc_metrics_lag_seconds(struct vxc_slice object)
{
    const struct vxc_slice lag = vxc_json_member(object, "lag_ms");

    return lag.size == 0 || vxc_json_member_is(object, "lag_ms", "null")
               ? (double)INFINITY
               : (double)vxc_json_integer(lag) * 1e-3;
}

static double read_members(struct vxc_slice site)
{
    return (double)vxc_json_get_integer(site, "members");
}

static double read_voters(struct vxc_slice site)
{
    return (double)vxc_json_get_integer(site, "voters");
}

static double read_active(struct vxc_slice site)
{
    return vxc_json_member_is(site, "role", "\"active\"");
}

/* One series for each element of `sites`. Valid site names need no escaping. */
static void put_each(struct vxc_buffer *out, struct vxc_slice sites, const char *name,
                     const char *help, double (*read)(struct vxc_slice))
{
    struct vxc_slice site;
    struct vxc_slice key;

    vxc_metrics_head(out, name, "gauge", help);
    while (vxc_json_next(&sites, &key, &site)) {
        char text[VXC_SITE_TEXT_SIZE];

        vxc_metrics_put(out, "vxc_%s{site_name=\"%s\"}", name,
                        vxc_json_get_string(site, "name", text, sizeof text));
        vxc_metrics_value(out, read(site));
    }
}

/* Without its epoch, the term counts elections. It restarts at a failover, as a counter may. */
static void put_elections(struct vxc_buffer *out, uint64_t term)
{
    const uint64_t mask = (UINT64_C(1) << VXC_EPOCH_TAG_SHIFT) - 1;

    vxc_metrics_head(out, "elections_total", "counter",
                     "Raft terms in the current epoch; each leader election increments it.");
    vxc_metrics_put(out, "vxc_elections_total %" PRIu64 "\n",
                    vxc_term_epoch(term) == 1 ? term : term & mask);
}

static void put_topology(struct vxc_buffer *out, struct vxc_slice topology)
{
    vxc_metrics_head(out, "voters_intended", "gauge", "Voters that the cluster should have.");
    vxc_metrics_put(out, "vxc_voters_intended %" PRId64 "\n",
                    vxc_json_get_integer(topology, "voters"));
    vxc_metrics_head(out, "voters_missing", "gauge",
                     "Intended voters that the membership lacks; unreachable voters do not count.");
    vxc_metrics_put(out, "vxc_voters_missing %" PRId64 "\n",
                    vxc_json_get_integer(topology, "missing_voters"));
}

void vxc_metrics_put_sites(struct vxc_buffer *out, struct vxc_slice status)
{
    const struct vxc_slice sites = vxc_json_member(status, "sites");
    const bool is_primary = vxc_json_member_is(status, "role", "\"primary\"");
    char own[VXC_SITE_TEXT_SIZE];

    put_elections(out, (uint64_t)vxc_json_get_integer(status, "term"));
    put_topology(out, vxc_json_member(status, "topology"));
    vxc_metrics_head(out, "site_info", "gauge", "Always 1; the label is this node's site.");
    vxc_metrics_put(out, "vxc_site_info{site_name=\"%s\"} 1\n",
                    vxc_json_get_string(status, "site", own, sizeof own));
    vxc_metrics_head(out, "replication_lag_seconds", "gauge",
                     "Upper bound of this node's replication lag.");
    vxc_metrics_put(out, "vxc_replication_lag_seconds");
    vxc_metrics_value(out, vxc_metrics_lag_seconds(status));
    put_each(out, sites, "site_members", "Members in the site.", read_members);
    put_each(out, sites, "site_voters", "Voters in the site; 0 for a standby site.", read_voters);
    put_each(out, sites, "site_active", "1 if the site has all voters.", read_active);
    put_each(out, is_primary ? sites : (struct vxc_slice){0}, "site_lag_seconds",
             "Upper bound of the site's replication lag (primary only).", vxc_metrics_lag_seconds);
}
