/* The rules about the cluster's identity, its quorum and its members. */
#include "node/diagnosis/rules.h"

/* ---- comparing nodes ---- */

typedef bool (*pair_cb)(const struct vxc_polled_node *a, const struct vxc_polled_node *b,
                        struct vxc_finding *f);

/* Whether the condition holds for any two nodes that have responded. */
static bool holds_for_any_node_pair(const struct vxc_rule_input *s, struct vxc_finding *f,
                                    pair_cb holds)
{
    const struct vxc_polled_node *nodes = s->cluster->nodes;

    for (const struct vxc_polled_node *b = nodes; b < nodes + s->cluster->node_count; b++) {
        for (const struct vxc_polled_node *a = nodes; a < b; a++) {
            if (a->status != NULL && b->status != NULL && holds(a, b, f)) {
                return true;
            }
        }
    }
    return false;
}

static bool are_known_and_different(const char *a, const char *b)
{
    return a[0] != '\0' && b[0] != '\0' && strcmp(a, b) != 0;
}

/* Copies of one data directory have the same cluster id and node id, but different start ids. */
bool vxc_statuses_show_split_brain(const struct vxc_status *a, const struct vxc_status *b)
{
    return a != NULL && b != NULL &&
           (are_known_and_different(a->cluster_id, b->cluster_id) ||
            (a->node_id == b->node_id && are_known_and_different(a->start_id, b->start_id)));
}

static bool nodes_show_split_brain(const struct vxc_polled_node *a, const struct vxc_polled_node *b,
                                   struct vxc_finding *f)
{
    if (are_known_and_different(a->status->cluster_id, b->status->cluster_id)) {
        return SET(f->cause, "the endpoints belong to different clusters: %.60s to %s, %.60s to %s",
                   a->address, a->status->cluster_id, b->address, b->status->cluster_id);
    }
    return vxc_statuses_show_split_brain(a->status, b->status) &&
           SET(f->cause,
               "%.60s and %.60s are different nodes with the id %" PRIu64
               ": a data directory was copied or restored twice",
               a->address, b->address, b->id);
}

static bool split_brain(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    for (size_t i = 0; i < s->cluster->node_count; i++) {
        const struct vxc_polled_node *node = &s->cluster->nodes[i];

        if (node->is_other_cluster) {
            return SET(f->cause,
                       "%.100s, the address of member %" PRIu64 ", belongs to a different cluster",
                       node->address, node->id);
        }
    }
    return holds_for_any_node_pair(s, f, nodes_show_split_brain);
}

static bool cluster_conflict(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->cluster_conflicts > 0 &&
           SET(f->cause,
               "a peer belongs to another cluster or has a different --initial-cluster (%s)",
               s->status->cluster_conflict);
}

static bool have_different_digests(const struct vxc_polled_node *a, const struct vxc_polled_node *b,
                                   struct vxc_finding *f)
{
    return a->status->checkpoint_index > 0 &&
           a->status->checkpoint_index == b->status->checkpoint_index &&
           are_known_and_different(a->status->checkpoint_digest, b->status->checkpoint_digest) &&
           a->status->epoch == b->status->epoch &&
           !vxc_statuses_show_split_brain(a->status, b->status) &&
           SET(f->cause,
               "members %" PRIu64 " and %" PRIu64 " have different state digests at index %" PRId64
               ": one of them is corrupt",
               a->id, b->id, a->status->checkpoint_index);
}

static bool states_differ(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return holds_for_any_node_pair(s, f, have_different_digests);
}

static bool have_different_versions(const struct vxc_polled_node *a,
                                    const struct vxc_polled_node *b, struct vxc_finding *f)
{
    return are_known_and_different(a->status->version, b->status->version) &&
           SET(f->cause, "members run different releases, %s and %s", a->status->version,
               b->status->version);
}

static bool versions_differ(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return holds_for_any_node_pair(s, f, have_different_versions);
}

/* Each clock was read up to age_ms ago, so only a larger difference counts as skew. */
static bool clock_skew_exceeds(const struct vxc_rule_input *s, struct vxc_finding *f,
                               int64_t threshold_ms)
{
    const struct vxc_polled_node *nodes = s->cluster->nodes, *early = NULL, *late = NULL;
    int64_t early_ms = INT64_MAX;

    for (const struct vxc_polled_node *n = nodes; n < nodes + s->cluster->node_count; n++) {
        if (n->status == NULL || n->status->clock_ms == VXC_UNKNOWN) {
            continue;
        }
        if (n->status->clock_ms + (int64_t)n->age_ms < early_ms) {
            early = n;
            early_ms = n->status->clock_ms + (int64_t)n->age_ms;
        }
        late = late == NULL || n->status->clock_ms > late->status->clock_ms ? n : late;
    }
    return early != NULL && late != NULL && late->status->clock_ms - early_ms > threshold_ms &&
           SET(f->cause,
               "the clock of member %" PRIu64 " is %.1f s behind that of member %" PRIu64
               "; this affects log timestamps, certificate validation and fencing tokens after a "
               "restore",
               early->id, (double)(late->status->clock_ms - early->status->clock_ms) / 1000,
               late->id);
}

static bool clock_skew(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return clock_skew_exceeds(s, f, VXC_HEALTH_SKEW_MS);
}

static bool minor_clock_skew(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return !clock_skew(s, f) && clock_skew_exceeds(s, f, VXC_HEALTH_SKEW_NOTICE_MS);
}

/* ---- quorum ---- */

static bool no_primary(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_topology *t = &s->cluster->topology;
    const struct vxc_site *survivor = vxc_topology_failover_target(t);

    if (t->voters > 0 && 2 * s->cluster->lost_voters >= t->voters) {
        /* From a standby site, a broken link looks the same as the loss of the active site. */
        if (survivor != NULL) {
            f->advice = "restart the unreachable voters; if their site is lost, and not only cut "
                        "off from here, check what a failover would lose";
            (void)SET(f->command, "vxc site failover %s --dry-run", survivor->name);
        }
        return SET(f->title, "no quorum: writes are rejected") &&
               SET(f->cause,
                   "the cluster has no primary: writes are rejected (%zu of %zu voters are "
                   "reachable, and a quorum needs %zu)",
                   t->voters - s->cluster->lost_voters, t->voters, t->voters / 2 + 1);
    }
    if (!s->cluster->has_primary && t->source != NULL && t->source->last_index == 1) {
        f->advice = "start the founders that are missing, or mount the disks of the empty ones";
        return SET(f->cause, "the cluster has no primary: these nodes are empty, and create a "
                             "cluster only once all founders run");
    }
    f->advice =
        "unless a leader election completes, see docs/operators/recovery.md, No primary, and run";
    return !s->cluster->has_primary &&
           SET(f->cause, "the cluster has no primary: writes are rejected");
}

static bool member_lost(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    if (!s->member->is_voter) {
        f->advice = "a standby does not affect the quorum; restart it with the same options, or "
                    "replace it if it is permanently lost";
    }
    if (s->member->is_silent && s->status->is_primary && s->member->silent_ms > 0) {
        (void)SET(f->problem, "silent for %" PRId64 " s", s->member->silent_ms / 1000);
    } else if (s->node->status == NULL) {
        (void)SET(f->problem, "no answer");
    }
    return vxc_diagnosis_cluster_lost_member(s->cluster, s->member->id) &&
           SET(f->cause, "unreachable");
}

/* The member's status could not be fetched, so the cluster cannot count as healthy. */
static bool member_unreachable_by_poller(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const bool is_needed =
        !s->cluster->is_direct && s->member->id == s->cluster->topology.primary_id;

    if (is_needed) {
        f->advice =
            "point the load balancer or port forward at it, or list an endpoint for every member";
    }
    return vxc_diagnosis_only_poller_lost_member(s->cluster, s->node) &&
           SET(f->problem, "no answer") &&
           SET(f->cause, "unreachable from this host, but connected to the cluster%s",
               is_needed ? " as its primary, so requests from here fail" : "");
}

static bool quorum_at_risk(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const size_t voters = s->cluster->topology.voters, alive = voters - s->cluster->lost_voters;

    return alive < voters && alive == voters / 2 + 1 &&
           SET(f->cause, "only %zu of %zu voters are reachable: one more failure loses the quorum",
               alive, voters);
}

static bool member_behind(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const int64_t entries = vxc_status_entries_behind(s->status, s->member->id);

    return entries > 0 && !s->member->is_unreachable && !s->member->is_silent &&
           vxc_health_is_behind((uint64_t)entries, s->member->lag_ms, s->member->is_voter) &&
           SET(f->cause, "%" PRId64 " entries behind", entries);
}

/* ---- the number of voters ---- */

/* A reachable standby that can fill a vacancy, or 0. */
static uint64_t find_promotable_standby(const struct vxc_rule_input *s)
{
    const struct vxc_status *n = s->status;

    for (const struct vxc_status_member *m = n->members; m < n->members + n->member_count; m++) {
        bool has_vacancy = n->intended.vacant_count == 0;

        for (size_t i = 0; i < n->intended.vacant_count; i++) {
            has_vacancy = has_vacancy || strcmp(n->intended.vacant_sites[i], m->site) == 0;
        }
        if (has_vacancy && !m->is_voter && !m->is_unreachable && !m->is_silent) {
            return m->id;
        }
    }
    return 0;
}

static bool voters_missing(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status *n = s->status;
    const size_t voters = s->cluster->topology.voters;
    const uint64_t standby = find_promotable_standby(s);
    char where[128] = "", promotion[96] = "";

    if (voters == 0 || (int64_t)voters >= n->intended.voters) {
        return false;
    }
    for (size_t i = 0; i < n->intended.vacant_count; i++) {
        const size_t used = strlen(where);

        if (are_known_and_different(n->intended.vacant_sites[i], VXC_SITE_DEFAULT)) {
            (void)vxc_finding_format(where + used, sizeof where - used, "%s%s",
                                     used == 0 ? " in site " : ", ", n->intended.vacant_sites[i]);
        }
    }
    if (standby != 0) {
        f->advice = "promote the standby";
        (void)SET(f->command, "vxc member promote %" PRIu64, standby);
        (void)SET(promotion, ", or promote standby %" PRIu64 " (%s)", standby, f->command);
    }
    return SET(f->title, "the cluster has %zu of its %" PRId64 " voters", voters,
               n->intended.voters) &&
           SET(f->cause, "only %zu of %" PRId64 " expected voters have joined: %s%s%s%s", voters,
               n->intended.voters, n->expected_voters > 0 ? "start the others" : "add members",
               where, n->expected_voters > 0 ? " and see 'discovery waiting' in their logs" : "",
               promotion);
}

/* During a switchover the number of voters is transient, and a site rule reports it. */
static bool has_stable_voters(const struct vxc_rule_input *s)
{
    return s->cluster->topology.voting_sites != 2 && !s->status->intended.is_switching;
}

static bool has_too_many_voters(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const size_t voters = s->cluster->topology.voters;

    return has_stable_voters(s) && s->status->intended.voters > 0 &&
           (int64_t)voters > s->status->intended.voters &&
           SET(f->cause, "the cluster has %zu voters, but %" PRId64 " are expected", voters,
               s->status->intended.voters);
}

static bool has_even_voter_count(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const size_t voters = s->cluster->topology.voters;

    if (voters == 0 || voters % 2 != 0 || !has_stable_voters(s) ||
        (s->status->intended.voters > 0 && (int64_t)voters != s->status->intended.voters)) {
        return false;
    }
    if (voters == 2) {
        f->advice = "add a third voter";
        return SET(f->command, "vxc member add HOST:7400") &&
               SET(f->cause, "the cluster has two voters: if either fails, writes stop");
    }
    return SET(f->cause,
               "%zu voters tolerate the loss of %zu, no more than %zu would, and each write needs "
               "one more acknowledgment",
               voters, voters / 2 - 1, voters - 1);
}

/* The --expect of a voter; 0 or less if it has none or is not a voter. */
static int64_t expected_voters_of(const struct vxc_status *status)
{
    const struct vxc_status_member *own = vxc_status_member(status, status->node_id);

    return own != NULL && own->is_voter ? status->expected_voters : 0;
}

static bool have_different_expected_voters(const struct vxc_polled_node *a,
                                           const struct vxc_polled_node *b, struct vxc_finding *f)
{
    const int64_t x = expected_voters_of(a->status), y = expected_voters_of(b->status);

    return x > 0 && y > 0 && x != y &&
           SET(f->cause,
               "voters run with --expect %" PRId64 " and %" PRId64
               ": a new value takes effect when all have it",
               x, y);
}

static bool expected_voters_differ(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return holds_for_any_node_pair(s, f, have_different_expected_voters);
}

#define ADVICE_SPLIT                                                                               \
    "stop the nodes of the wrong cluster (see docs/operators/recovery.md, Split brain); run"
#define ADVICE_NTP "check NTP synchronization on both hosts"

const struct vxc_rule vxc_cluster_rules[] = {
    {"split_brain", "one_cluster", "one_cluster", VXC_CRITICAL, VXC_PER_CLUSTER, VXC_RULE_SPLIT,
     split_brain, "split brain", ADVICE_SPLIT, "vxc status"},
    {"no_primary", "primary", "primary", VXC_CRITICAL, VXC_PER_CLUSTER, 0, no_primary, "no primary",
     "restart the unreachable voters; if they are lost, see docs/operators/recovery.md, Quorum "
     "loss",
     "vxc status"},
    {"member_lost", "members", "members", VXC_WARNING, VXC_PER_MEMBER, 0, member_lost,
     "unreachable", "restart it with the same options, or replace it if it is permanently lost",
     "vxc member list"},
    {"member_not_polled", "members", "members", VXC_WARNING, VXC_PER_MEMBER, 0,
     member_unreachable_by_poller, "status unavailable",
     "check the route to its address and the credentials, or list an endpoint for every member",
     "vxc status"},
    {"quorum_at_risk", "members", "voters", VXC_WARNING, VXC_PER_CLUSTER, 0, quorum_at_risk,
     "one more failure stops writes",
     "bring the unreachable voters back before you restart another", "vxc member list"},
    {"cluster_conflict", "one_cluster", "members", VXC_CRITICAL, VXC_PER_NODE, 0, cluster_conflict,
     "cluster conflict", ADVICE_SPLIT, "vxc status"},
    {"member_behind", "behind", "members", VXC_WARNING, VXC_PER_MEMBER, 0, member_behind, "lagging",
     "check its disk and its network", "vxc top"},
    {"voters_missing", "members", "voters", VXC_WARNING, VXC_PER_CLUSTER, 0, voters_missing, "",
     "start or add a node, then check", "vxc member list"},
    {"voters_surplus", "members", "voters", VXC_WARNING, VXC_PER_CLUSTER, 0, has_too_many_voters,
     "more voters than expected", "raise --expect on all voters, or demote one",
     "vxc member demote ID"},
    {"voters_even", "members", "voters", VXC_NOTICE, VXC_PER_CLUSTER, 0, has_even_voter_count,
     "an even number of voters", "add or remove a voter to get an odd number", "vxc member list"},
    {"expect_differs", "members", "voters", VXC_WARNING, VXC_PER_CLUSTER, 0, expected_voters_differ,
     "the voters disagree on --expect", "restart the others with the new value", "vxc member list"},
    {"states_differ", "states", "states", VXC_CRITICAL, VXC_PER_CLUSTER, 0, states_differ,
     "the states differ",
     "compare the digests again, then see docs/operators/recovery.md, Corruption",
     "vxc status --checkpoint"},
    {"versions_differ", "versions", "versions", VXC_WARNING, VXC_PER_CLUSTER, 0, versions_differ,
     "the releases differ", "list the versions and finish the upgrade", "vxc status"},
    {"clock_skew", "clocks", "clocks", VXC_WARNING, VXC_PER_CLUSTER, VXC_RULE_ON_HOST, clock_skew,
     "the clocks differ", ADVICE_NTP, "timedatectl"},
    {"clock_drift", "clocks", "clocks", VXC_NOTICE, VXC_PER_CLUSTER, VXC_RULE_ON_HOST,
     minor_clock_skew, "the clocks differ", ADVICE_NTP, "timedatectl"},
    {0},
};
