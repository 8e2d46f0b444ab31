#include "node/diagnosis/topology.h"

#include "base/minmax.h"

#include <stdlib.h>
#include <string.h>

void vxc_topology_add(struct vxc_topology *t, const char *name, uint64_t id, bool is_voter)
{
    struct vxc_site *site = t->sites, *end = t->sites + t->count;

    if (t->members == VXC_MEMBERS_MAX) {
        return;
    }
    name = name[0] != '\0' ? name : VXC_SITE_DEFAULT;
    while (site < end && strcmp(site->name, name) < 0) {
        site++;
    }
    if (site == end || strcmp(site->name, name) != 0) {
        memmove(site + 1, site, (size_t)(end - site) * sizeof *site);
        *site = (struct vxc_site){.lag_ms = VXC_LAG_UNKNOWN, .lag_entries = VXC_LAG_UNKNOWN};
        vxc_site_name_copy(site->name, vxc_slice_of_string(name));
        t->count++;
    }
    site->member_ids[site->members++] = id;
    t->voting_sites += is_voter && site->voters == 0;
    site->voters += is_voter;
    t->voters += is_voter;
    t->members++;
}

/* Whether a's member list is more current than b's. */
static bool has_newer_member_list(const struct vxc_status *a, const struct vxc_status *b)
{
    if (a->epoch != b->epoch) {
        return a->epoch > b->epoch;
    }
    if (a->is_primary != b->is_primary) { /* a deposed primary may not have stepped down yet */
        return a->is_primary ? b->last_term <= a->term : a->last_term > b->term;
    }
    if (a->is_primary && a->term != b->term) {
        return a->term > b->term;
    }
    return a->last_term != b->last_term ? a->last_term > b->last_term
                                        : a->last_index > b->last_index;
}

static const struct vxc_polled_node *find_response(const struct vxc_polled_node *nodes,
                                                   size_t count, uint64_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (nodes[i].id == id && nodes[i].status != NULL) {
            return &nodes[i];
        }
    }
    return NULL;
}

/* An upper bound on the current lag, which grows no faster than time and was measured after the
 * request was sent. */
static uint64_t lag_now_ms(const struct vxc_polled_node *node, uint64_t lag_ms)
{
    return lag_ms == VXC_LAG_UNKNOWN ? lag_ms : lag_ms + node->age_ms;
}

static int by_value(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static uint64_t upper_median(uint64_t *values, size_t count)
{
    qsort(values, count, sizeof *values, by_value);
    return values[count / 2];
}

static void measure_site_lag(const struct vxc_polled_node *nodes, size_t count,
                             const struct vxc_polled_node *source, struct vxc_site *site)
{
    const struct vxc_status *s = source->status;
    uint64_t lags_ms[VXC_MEMBERS_MAX], entries[VXC_MEMBERS_MAX];
    bool contains_primary = false;

    for (size_t i = 0; i < site->members; i++) {
        const struct vxc_polled_node *node = find_response(nodes, count, site->member_ids[i]);
        const struct vxc_status_member *member = vxc_status_member(s, site->member_ids[i]);
        int64_t index = member->match_index > 0 ? member->match_index : 0;

        lags_ms[i] = lag_now_ms(source, member->lag_ms);
        if (node != NULL && node->status->epoch == s->epoch) {
            lags_ms[i] = vxc_min_u64(lags_ms[i], lag_now_ms(node, node->status->lag_ms));
            index = node->status->applied_index > index ? node->status->applied_index : index;
        }
        entries[i] = s->commit_index > index ? (uint64_t)(s->commit_index - index) : 0;
        site->reachable += node != NULL;
        contains_primary = contains_primary || (s->is_primary && node == source);
    }
    site->lag_ms = contains_primary ? 0 : upper_median(lags_ms, site->members);
    if (s->is_primary) {
        site->lag_entries = contains_primary ? 0 : upper_median(entries, site->members);
    }
}

void vxc_topology_build_from_statuses(const struct vxc_polled_node *nodes, size_t count,
                                      struct vxc_topology *t)
{
    const struct vxc_polled_node *source = NULL;

    *t = (struct vxc_topology){.count = 0};
    for (const struct vxc_polled_node *n = nodes; n < nodes + count; n++) {
        if (n->status != NULL) {
            source =
                source == NULL || has_newer_member_list(n->status, source->status) ? n : source;
        }
    }
    if (source == NULL) {
        return;
    }
    t->source = source->status;
    t->epoch = t->source->epoch;
    t->primary_id = t->source->primary_id;
    for (size_t i = 0; i < t->source->member_count; i++) {
        const struct vxc_status_member *m = &t->source->members[i];

        vxc_topology_add(t, m->site, m->id, m->is_voter);
    }
    for (size_t i = 0; i < t->count; i++) {
        measure_site_lag(nodes, count, source, &t->sites[i]);
    }
}

const struct vxc_site *vxc_topology_failover_target(const struct vxc_topology *topology)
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
