#include "tools/vxc/site/topology.h"

#include "base/clock.h"
#include "base/limits.h"
#include "base/order.h"

#include <stdlib.h>

/* ---- the status of one node ---- */

uint64_t vxc_status_epoch(const json_t *status)
{
    return vxc_max_u64(vxc_census_number(status, "epoch"), 1);
}

uint64_t vxc_status_election_ms(const json_t *status)
{
    return vxc_max_u64(vxc_census_number(status, "election_timeout_ms"),
                       VXC_ELECTION_TIMEOUT_MS_DEFAULT);
}

bool vxc_status_predates_sites(const json_t *status)
{
    return status != NULL && json_object_get(status, "epoch") == NULL;
}

const json_t *vxc_status_member(const json_t *status, uint64_t id)
{
    const json_t *member;
    size_t i;

    json_array_foreach(json_object_get(status, "members"), i, member)
    {
        if (vxc_census_number(member, "id") == id) {
            return member;
        }
    }
    return NULL;
}

const char *vxc_status_site(const json_t *object)
{
    const char *name = json_string_value(json_object_get(object, "site"));

    return name != NULL && vxc_site_name_is_valid(vxc_slice_of_string(name)) ? name : "";
}

uint64_t vxc_status_lag_ms(const json_t *object)
{
    return json_is_integer(json_object_get(object, "lag_ms")) ? vxc_census_number(object, "lag_ms")
                                                              : VXC_LAG_UNKNOWN;
}

/* As in an election. */
static bool has_newer_log(const json_t *a, const json_t *b)
{
    static const char *const order[] = {"last_term", "last_index"};

    for (size_t i = 0; i < sizeof order / sizeof order[0]; i++) {
        if (vxc_census_number(a, order[i]) != vxc_census_number(b, order[i])) {
            return vxc_census_number(a, order[i]) > vxc_census_number(b, order[i]);
        }
    }
    return false;
}

static bool is_primary(const json_t *status)
{
    const char *role = json_string_value(json_object_get(status, "role"));

    return role != NULL && strcmp(role, "primary") == 0;
}

/* ---- sites ---- */

static void add_member(struct vxc_topology *t, const char *name, uint64_t id, bool is_voter)
{
    struct vxc_site *site = t->sites, *end = t->sites + t->count;

    name = name[0] != '\0' ? name : VXC_SITE_DEFAULT;
    while (site < end && strcmp(site->name, name) < 0) {
        site++;
    }
    if (site == end || strcmp(site->name, name) != 0) {
        memmove(site + 1, site, (size_t)(end - site) * sizeof *site);
        *site = (struct vxc_site){.lag_ms = VXC_LAG_UNKNOWN, .lag_entries = VXC_LAG_UNKNOWN};
        vxc_site_copy(site->name, vxc_slice_of_string(name));
        t->count++;
    }
    site->member_ids[site->members++] = id;
    t->voting_sites += is_voter && site->voters == 0;
    site->voters += is_voter;
    t->voters += is_voter;
}

void vxc_topology_of_members(const struct vxc_members *members, struct vxc_topology *topology)
{
    *topology = (struct vxc_topology){.count = 0};
    for (const struct vxc_member *m = members->list; m < members->list + members->count; m++) {
        add_member(topology, m->site, m->id, m->rank != VXC_RANK_STANDBY);
    }
}

const struct vxc_site *vxc_topology_find(const struct vxc_topology *topology, const char *name)
{
    for (size_t i = 0; i < topology->count; i++) {
        if (strcmp(topology->sites[i].name, name) == 0) {
            return &topology->sites[i];
        }
    }
    return NULL;
}

bool vxc_topology_has_sites(const struct vxc_topology *topology)
{
    return topology->count > (vxc_topology_find(topology, VXC_SITE_DEFAULT) != NULL ? 1u : 0u);
}

const char *vxc_topology_site_of(const struct vxc_topology *topology,
                                 const struct vxc_census_row *row)
{
    return vxc_status_site(row->status != NULL ? row->status
                                               : vxc_status_member(topology->source, row->id));
}

void vxc_topology_names(const struct vxc_topology *topology, char text[VXC_SITE_LIST_SIZE])
{
    size_t used = 0;

    text[0] = '\0';
    for (size_t i = 0; i < topology->count; i++) {
        used += (size_t)snprintf(text + used, VXC_SITE_LIST_SIZE - used, "%s%s", i == 0 ? "" : ", ",
                                 topology->sites[i].name);
    }
}

const char *vxc_site_role(const struct vxc_topology *topology, const struct vxc_site *site)
{
    if (site->voters == 0) {
        return "standby";
    }
    return site->voters == topology->voters ? "active" : "voting";
}

/* ---- from a census ---- */

/* Whether a's member list is more current than b's. */
static bool is_newer(const json_t *a, const json_t *b)
{
    if (vxc_status_epoch(a) != vxc_status_epoch(b)) {
        return vxc_status_epoch(a) > vxc_status_epoch(b);
    }
    if (is_primary(a) != is_primary(b)) {
        /* A deposed primary may not have stepped down yet. */
        const json_t *primary = is_primary(a) ? a : b, *other = is_primary(a) ? b : a;
        const bool is_deposed =
            vxc_census_number(other, "last_term") > vxc_census_number(primary, "term");

        return is_primary(a) != is_deposed;
    }
    return has_newer_log(a, b);
}

static const struct vxc_census_row *find_response(const struct vxc_census *census, uint64_t id)
{
    for (size_t i = 0; i < census->count; i++) {
        if (census->rows[i].id == id && census->rows[i].status != NULL) {
            return &census->rows[i];
        }
    }
    return NULL;
}

/* The node measured the lag after the request was sent, and it grows no faster than time. */
static uint64_t lag_now_ms(const struct vxc_census_row *row, const json_t *object)
{
    const uint64_t lag_ms = vxc_status_lag_ms(object);

    return lag_ms == VXC_LAG_UNKNOWN ? lag_ms : lag_ms + (vxc_clock_now_ms() - row->requested_ms);
}

static int by_value(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static uint64_t majority_value(uint64_t *values, size_t count)
{
    qsort(values, count, sizeof *values, by_value);
    return values[count / 2];
}

static void measure(const struct vxc_census *census, const struct vxc_topology *t,
                    const struct vxc_census_row *source, struct vxc_site *site)
{
    const bool has_primary = is_primary(source->status);
    const uint64_t commit_index = vxc_census_number(source->status, "commit_index");
    uint64_t lags_ms[VXC_SHOWN_MEMBERS_MAX], entries[VXC_SHOWN_MEMBERS_MAX];
    bool contains_primary = false;

    for (size_t i = 0; i < site->members; i++) {
        const struct vxc_census_row *row = find_response(census, site->member_ids[i]);
        const json_t *entry = vxc_status_member(source->status, site->member_ids[i]);
        uint64_t index = vxc_census_number(entry, "match_index");

        lags_ms[i] = lag_now_ms(source, entry);
        if (row != NULL && vxc_status_epoch(row->status) == t->epoch) {
            lags_ms[i] = vxc_min_u64(lags_ms[i], lag_now_ms(row, row->status));
            index = vxc_max_u64(index, vxc_census_number(row->status, "applied_index"));
        }
        entries[i] =
            has_primary ? commit_index - vxc_min_u64(index, commit_index) : VXC_LAG_UNKNOWN;
        site->reachable += row != NULL;
        contains_primary = contains_primary || (has_primary && row == source);
    }
    site->lag_ms = contains_primary ? 0 : majority_value(lags_ms, site->members);
    site->lag_entries = contains_primary ? 0 : majority_value(entries, site->members);
}

void vxc_topology_of_census(const struct vxc_census *census, struct vxc_topology *topology)
{
    const struct vxc_census_row *source = NULL;

    *topology = (struct vxc_topology){.count = 0};
    for (const struct vxc_census_row *r = census->rows; r < census->rows + census->count; r++) {
        if (r->status != NULL && (source == NULL || is_newer(r->status, source->status))) {
            source = r;
        }
    }
    if (source == NULL) {
        return;
    }
    topology->source = source->status;
    topology->epoch = vxc_status_epoch(source->status);
    topology->primary_id = vxc_census_number(source->status, "primary_id");

    const json_t *members = json_object_get(source->status, "members");
    for (size_t i = 0; i < json_array_size(members) && i < VXC_SHOWN_MEMBERS_MAX; i++) {
        const json_t *member = json_array_get(members, i);
        const uint64_t id = vxc_census_number(member, "id");
        const struct vxc_census_row *row = find_response(census, id);
        const char *name = vxc_status_site(member);

        if (name[0] == '\0' && row != NULL) { /* the source runs a release without sites */
            name = vxc_status_site(row->status);
        }
        add_member(topology, name, id, json_is_true(json_object_get(member, "voter")));
    }
    for (size_t i = 0; i < topology->count; i++) {
        measure(census, topology, source, &topology->sites[i]);
    }
}
