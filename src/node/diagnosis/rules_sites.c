/* The rules about epochs and sites. */
#include "node/diagnosis/rules.h"

/* ---- epochs ---- */

static bool is_in_old_epoch(const struct vxc_rule_input *s, bool is_member)
{
    const struct vxc_topology *t = &s->cluster->topology;

    return s->status->epoch < t->epoch &&
           (vxc_status_member(t->source, s->node->id) != NULL) == is_member;
}

static bool node_removed_by_failover(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return is_in_old_epoch(s, false) &&
           SET(f->cause,
               "node %" PRIu64 " is still in epoch %" PRIu64 ", but epoch %" PRIu64
               " has removed it: writes that it accepts are lost",
               s->node->id, s->status->epoch, s->cluster->topology.epoch);
}

/* An incomplete failover has moved the node's term to a later epoch than the one in which its site
 * is active. The node ignores the primary, and the site refuses another failover. */
static bool is_in_epoch_of_abandoned_failover(const struct vxc_rule_input *s)
{
    const struct vxc_topology *t = &s->cluster->topology;

    return s->status->failover_incomplete && t->source->is_primary && t->voting_sites == 1 &&
           vxc_term_epoch((uint64_t)s->status->term) > t->epoch &&
           strcmp(t->source->site, s->status->site) == 0;
}

static bool member_in_old_epoch(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return is_in_old_epoch(s, true) && !is_in_epoch_of_abandoned_failover(s) &&
           SET(f->cause, "still in epoch %" PRIu64 ", and has not caught up with epoch %" PRIu64,
               s->status->epoch, s->cluster->topology.epoch);
}

static bool sites_diverged(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_topology *t = &s->cluster->topology;
    const char *site = t->source->failover_site, *own = s->status->failover_site;
    const uint64_t term = (uint64_t)t->source->term, own_term = (uint64_t)s->status->term;

    if (s->status->epoch != t->epoch || site[0] == '\0' || own[0] == '\0') {
        return false;
    }
    if (strcmp(site, own) != 0) {
        return SET(f->cause,
                   "sites %s and %s both started epoch %" PRIu64 " and have diverged: node %" PRIu64
                   " follows the latter",
                   site, own, t->epoch, s->node->id);
    }
    return vxc_term_epoch(term) == t->epoch && vxc_term_epoch(own_term) == t->epoch &&
           !vxc_terms_share_epoch(term, own_term) &&
           SET(f->cause,
               "two parts of site %s both started epoch %" PRIu64
               " and have diverged: node %" PRIu64 " is not on the side of node %" PRIu64,
               site, t->epoch, s->node->id, t->source->node_id);
}

static bool failover_incomplete(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    if (is_in_epoch_of_abandoned_failover(s)) {
        f->advice = "replace it (see docs/operators/operations.md, Replace a member)";
        return SET(f->command, "vxc member remove %" PRIu64, s->node->id) &&
               SET(f->cause,
                   "cannot follow the primary: it accepted another failover to site %s, which "
                   "was interrupted",
                   s->status->site);
    }
    return s->status->failover_incomplete && s->status->epoch == s->cluster->topology.epoch &&
           !sites_diverged(s, f) && SET(f->command, "vxc site failover %s", s->status->site) &&
           SET(f->cause, "an incomplete failover to site %s", s->status->site);
}

/* ---- sites ---- */

/* Without a primary every lag grows. */
static bool has_reliable_site_stats(const struct vxc_rule_input *s)
{
    return s->cluster->topology.primary_id != 0;
}

bool vxc_site_is_lagging(const struct vxc_site *site)
{
    return site->voters == 0 && site->lag_ms > VXC_HEALTH_SITE_LAG_MS;
}

static bool site_lagging(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_site *site = s->site;

    if (!has_reliable_site_stats(s) || !vxc_site_is_lagging(site)) {
        return false;
    }
    (void)SET(f->title, "standby site %s is lagging", site->name);
    return site->lag_ms == VXC_LAG_UNKNOWN
               ? SET(f->cause,
                     "the replication lag of site %s is unknown: a failover could lose any amount "
                     "of data",
                     site->name)
               : SET(f->cause,
                     "site %s lags by up to %" PRIu64
                     " s: a failover could lose the writes of that time",
                     site->name, (site->lag_ms + 999) / 1000);
}

/* Happens after a failover without a majority, once the other members are back. */
static bool active_site_has_too_few_voters(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_topology *t = &s->cluster->topology;
    const struct vxc_site *site = s->site;

    return has_reliable_site_stats(s) && t->epoch > 1 && site->voters > 0 &&
           site->voters == t->voters && site->voters < 3 && site->reachable >= 3 &&
           SET(f->command, "vxc site switchover %s", site->name) &&
           SET(f->cause,
               "only %zu of the %zu members of site %s vote, so the cluster tolerates no failure",
               site->voters, site->members, site->name);
}

static bool voters_in_two_sites(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_topology *t = &s->cluster->topology;
    const char *first = NULL, *last = NULL;

    for (size_t i = 0; i < t->count; i++) {
        if (t->sites[i].voters > 0) {
            last = t->sites[i].name;
            first = first == NULL ? last : first;
        }
    }
    if (first == NULL || t->voting_sites != 2) {
        return false;
    }
    if (t->primary_id == 0) {
        f->advice = "if one of them is lost, fail over to the other";
        return SET(f->command, "vxc site failover SITE") &&
               SET(f->cause,
                   "the voters are split between sites %s and %s, and there is no primary", first,
                   last);
    }
    if ((int64_t)t->voters < s->status->intended.voters && !s->status->intended.is_switching) {
        f->advice = "start a node in the site that lacks a voter, or promote a standby";
        return SET(f->command, "vxc member promote ID") &&
               SET(f->cause, "only sites %s and %s have voters: losing one site can stop writes",
                   first, last);
    }
    if (strcmp(first, VXC_SITE_DEFAULT) == 0 || strcmp(last, VXC_SITE_DEFAULT) == 0) {
        f->advice = "restart voters that lack --site with that option, or complete the switchover "
                    "to either site";
    }
    return SET(f->cause,
               "the voters are split between sites %s and %s, as in an incomplete switchover: "
               "losing one site can stop writes",
               first, last);
}

const struct vxc_rule vxc_site_rules[] = {
    {"epoch_removed", "sites", "sites", VXC_CRITICAL, VXC_PER_NODE, 0, node_removed_by_failover,
     "missed a failover", "stop it, then list those writes", "vxc site lost-writes --data DIR"},
    {"epoch_behind", "sites", "sites", VXC_WARNING, VXC_PER_NODE, 0, member_in_old_epoch,
     "in an old epoch", "check its connection to the primary", "vxc member list"},
    {"sites_diverged", "sites", "sites", VXC_CRITICAL, VXC_PER_NODE, VXC_RULE_SPLIT, sites_diverged,
     "diverged", "stop one of the sides (see docs/operators/recovery.md, Split brain), then check",
     "vxc site status"},
    {"failover_incomplete", "sites", "sites", VXC_CRITICAL, VXC_PER_NODE, 0, failover_incomplete,
     "incomplete failover", "repeat the failover", ""},
    {"site_lagging", "sites", "sites", VXC_WARNING, VXC_PER_SITE, 0, site_lagging, "",
     "check the site's members and the link to it", "vxc member list"},
    {"site_members_unused", "sites", "sites", VXC_WARNING, VXC_PER_SITE, 0,
     active_site_has_too_few_voters, "too few members vote", "promote the others", ""},
    {"voters_in_two_sites", "sites", "sites", VXC_WARNING, VXC_PER_CLUSTER, 0, voters_in_two_sites,
     "the voters are spread over two sites",
     "add a voter in a third site, or complete the switchover to either one",
     "vxc site switchover SITE"},
    {0},
};
