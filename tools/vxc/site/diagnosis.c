#include "tools/vxc/site/diagnosis.h"

#include "base/limits.h"

#include <inttypes.h>
#include <stdarg.h>

struct diagnosis {
    const struct vxc_topology *topology;
    void *data;
    vxc_site_problem_cb on_problem;
};

/* The advised command is `command`, followed by `site` unless that is NULL. */
struct remedy {
    const char *advice, *command, *site;
};

static void report(const struct diagnosis *d, enum vxc_site_severity severity, struct remedy remedy,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));
static void report(const struct diagnosis *d, enum vxc_site_severity severity, struct remedy remedy,
                   const char *format, ...)
{
    struct vxc_site_problem problem = {.severity = severity, .advice = remedy.advice};
    va_list args;

    va_start(args, format);
    (void)vsnprintf(problem.what, sizeof problem.what, format, args);
    va_end(args);
    (void)snprintf(problem.command, sizeof problem.command, "%s%s%s", remedy.command,
                   remedy.site == NULL ? "" : " ", remedy.site == NULL ? "" : remedy.site);
    d->on_problem(d->data, &problem);
}

static void diagnose_node(const struct diagnosis *d, const struct vxc_census_row *row)
{
    const struct vxc_topology *t = d->topology;
    const char *site = vxc_status_site(json_object_get(t->source, "last_failover"));
    const char *own = vxc_status_site(json_object_get(row->status, "last_failover"));
    const uint64_t epoch = vxc_status_epoch(row->status);

    if (epoch < t->epoch && vxc_status_member(t->source, row->id) == NULL) {
        report(
            d, VXC_SITE_CRITICAL,
            (struct remedy){"stop it, then list those writes", "site lost-writes --data DIR", NULL},
            "node %" PRIu64 " is still in epoch %" PRIu64 ", but epoch %" PRIu64
            " has removed it: writes that it accepts are lost",
            row->id, epoch, t->epoch);
    } else if (epoch < t->epoch) {
        report(d, VXC_SITE_WARNING,
               (struct remedy){"check its connection to the primary", "member list", NULL},
               "member %" PRIu64 " is still in epoch %" PRIu64
               " and has not caught up with epoch %" PRIu64,
               row->id, epoch, t->epoch);
    } else if (site[0] != '\0' && own[0] != '\0' && strcmp(site, own) != 0) {
        report(
            d, VXC_SITE_DIVERGED,
            (struct remedy){"stop one of the sites (see docs/recovery.md, Split brain), then check",
                            "site status", NULL},
            "sites %s and %s both started epoch %" PRIu64 " and have diverged: node %" PRIu64
            " follows the latter",
            site, own, epoch, row->id);
    } else if (json_is_true(json_object_get(row->status, "failover_incomplete"))) {
        report(
            d, VXC_SITE_CRITICAL,
            (struct remedy){"repeat the failover", "site failover", vxc_status_site(row->status)},
            "member %" PRIu64 " reports an incomplete failover", row->id);
    }
}

static void diagnose_lag(const struct diagnosis *d, const struct vxc_site *site)
{
    const struct remedy remedy = {"check the site's members and the link to it", "member list",
                                  NULL};

    if (site->lag_ms == VXC_LAG_UNKNOWN) {
        report(
            d, VXC_SITE_WARNING, remedy,
            "the replication lag of site %s is unknown: a failover could lose any amount of data",
            site->name);
    } else if (site->lag_ms > VXC_HEALTH_SITE_LAG_MS) {
        report(d, VXC_SITE_WARNING, remedy,
               "site %s lags by up to %" PRIu64 " s: a failover could lose the writes of that time",
               site->name, (site->lag_ms + 999) / 1000);
    }
}

static void diagnose_voters(const struct diagnosis *d)
{
    const struct vxc_topology *t = d->topology;
    const char *names[2];
    size_t count = 0;

    for (size_t i = 0; t->voting_sites == 2 && i < t->count; i++) {
        if (t->sites[i].voters > 0) {
            names[count++] = t->sites[i].name;
        }
    }
    if (count != 2) {
        return;
    }
    if (t->primary_id == 0) {
        report(d, VXC_SITE_WARNING,
               (struct remedy){"if one of them is lost, fail over to the other",
                               "site failover SITE", NULL},
               "the voters are split between sites %s and %s, and there is no primary", names[0],
               names[1]);
        return;
    }
    const json_t *intended = json_object_get(t->source, "topology");
    if (vxc_census_number(intended, "missing_voters") > 0 &&
        json_string_length(json_object_get(intended, "switchover")) == 0) {
        report(d, VXC_SITE_WARNING,
               (struct remedy){"start a node in the site that lacks a voter, or promote a standby",
                               "member promote ID", NULL},
               "only sites %s and %s have voters: losing one site can stop writes", names[0],
               names[1]);
        return;
    }
    const bool has_default =
        strcmp(names[0], VXC_SITE_DEFAULT) == 0 || strcmp(names[1], VXC_SITE_DEFAULT) == 0;
    const char *advice =
        has_default ? "restart voters that lack --site with that option, or complete the "
                      "switchover to either site"
                    : "add a voter in a third site, or complete the switchover to either one";

    report(d, VXC_SITE_WARNING, (struct remedy){advice, "site switchover SITE", NULL},
           "the voters are split between sites %s and %s, as in an incomplete switchover: "
           "losing one site can stop writes",
           names[0], names[1]);
}

/* As after a failover without a majority, once the other members are back. */
static void diagnose_unused_members(const struct diagnosis *d, const struct vxc_site *site)
{
    const struct vxc_topology *t = d->topology;

    if (t->epoch > 1 && site->voters == t->voters && site->voters < 3 && site->reachable >= 3) {
        report(d, VXC_SITE_WARNING,
               (struct remedy){"promote the others", "site switchover", site->name},
               "only %zu of the %zu members of site %s vote, so the cluster tolerates no failure",
               site->voters, site->members, site->name);
    }
}

void vxc_site_diagnose(const struct vxc_census *census, const struct vxc_topology *topology,
                       void *data, vxc_site_problem_cb on_problem)
{
    const struct diagnosis d = {.topology = topology, .data = data, .on_problem = on_problem};
    bool is_upgrading = false;

    for (size_t i = 0; i < census->count; i++) {
        if (census->rows[i].status != NULL) {
            diagnose_node(&d, &census->rows[i]);
            is_upgrading = is_upgrading || vxc_status_predates_sites(census->rows[i].status);
        }
    }
    if (is_upgrading) {
        return; /* the older members have neither a site nor a lag */
    }
    /* Without a primary every lag grows. */
    for (size_t i = 0; topology->primary_id != 0 && i < topology->count; i++) {
        if (topology->sites[i].voters == 0) {
            diagnose_lag(&d, &topology->sites[i]);
        } else {
            diagnose_unused_members(&d, &topology->sites[i]);
        }
    }
    diagnose_voters(&d);
}

static void on_warning(void *data, const struct vxc_site_problem *problem)
{
    int *status = data;

    vxc_cli_warn("%s\n  %s: vxc %s", problem->what, problem->advice, problem->command);
    *status = problem->severity == VXC_SITE_DIVERGED ? VXC_EXIT_INTEGRITY : *status;
}

int vxc_site_warn(const struct vxc_census *census, const struct vxc_topology *topology)
{
    int status = 0;

    vxc_site_diagnose(census, topology, &status, on_warning);
    return status;
}

const struct vxc_site *vxc_site_find_survivor(const struct vxc_topology *topology)
{
    const struct vxc_site *best = NULL;

    for (const struct vxc_site *s = topology->sites; s < topology->sites + topology->count; s++) {
        if (s->voters == 0 && 2 * s->reachable > s->members &&
            (best == NULL || s->lag_ms < best->lag_ms)) {
            best = s;
        }
    }
    return best;
}
