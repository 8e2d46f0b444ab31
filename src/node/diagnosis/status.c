#include "node/diagnosis/status.h"

#include "base/text/json_view.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* numbers are clamped to this, so that no rule overflows */
constexpr int64_t NUMBER_MAX = INT64_C(1) << 56;

#define READ_TEXT(object, name, field) (void)vxc_json_get_string(object, name, field, sizeof(field))

static int64_t read_number_or_unknown(struct vxc_slice object, const char *name)
{
    const struct vxc_slice value = vxc_json_member(object, name);
    const int64_t integer = vxc_json_integer(value);

    if (value.size == 0 || value.data[0] < '0' || value.data[0] > '9') {
        return VXC_UNKNOWN;
    }
    return integer < NUMBER_MAX ? integer : NUMBER_MAX;
}

uint64_t vxc_status_lag_ms(struct vxc_slice object)
{
    const int64_t lag_ms = read_number_or_unknown(object, "lag_ms");

    return lag_ms == VXC_UNKNOWN ? VXC_LAG_UNKNOWN : (uint64_t)lag_ms;
}

static bool read_bool(struct vxc_slice object, const char *name)
{
    return vxc_json_member_is(object, name, "true");
}

static void read_site(struct vxc_slice object, const char *name, char site[VXC_SITE_TEXT_SIZE])
{
    char text[VXC_SITE_TEXT_SIZE + 1];

    READ_TEXT(object, name, text);
    vxc_site_name_copy(site, vxc_slice_of_string(text));
}

/* A node reports zeros until it has the id. */
static void read_hex_id(struct vxc_slice object, const char *name, char id[VXC_STATUS_WORD_SIZE])
{
    (void)vxc_json_get_string(object, name, id, VXC_STATUS_WORD_SIZE);
    if (id[strspn(id, "0")] == '\0') {
        id[0] = '\0';
    }
}

static void read_usage(struct vxc_slice object, struct vxc_status_usage *usage)
{
    if (read_number_or_unknown(object, "used") >= 0 &&
        read_number_or_unknown(object, "limit") >= 0) {
        usage->used = (uint64_t)read_number_or_unknown(object, "used");
        usage->limit = (uint64_t)read_number_or_unknown(object, "limit");
    }
}

static void read_limits(struct vxc_slice json, struct vxc_status *s)
{
    static const char *const bounds[VXC_STATUS_BOUNDS] = {"connections", "sessions", "quota"};
    struct vxc_slice resources = vxc_json_member(json, "limits"), resource, group, tenant, limit;

    for (size_t i = 0; i < VXC_STATUS_BOUNDS; i++) {
        (void)snprintf(s->bounds[i].resource, sizeof s->bounds[i].resource, "%s", bounds[i]);
        read_usage(vxc_json_member(vxc_json_member(json, "bounds"), bounds[i]), &s->bounds[i]);
    }
    if (resources.size == 0) { /* only the admin port lists the tenants */
        limit = vxc_json_member(json, "fullest_limit");
        READ_TEXT(limit, "unit", s->limits[0].resource);
        read_usage(limit, &s->limits[s->limit_count++]);
    }
    while (vxc_json_next(&resources, &resource, &group)) {
        struct vxc_slice fullest = vxc_json_member(group, "fullest");
        const size_t end = s->limit_count + VXC_STATUS_LIMITS_PER_RESOURCE;

        while (s->limit_count < end && s->limit_count < VXC_STATUS_LIMITS_MAX &&
               vxc_json_next(&fullest, &tenant, &limit) && resource.data != NULL &&
               tenant.data != NULL) {
            struct vxc_status_usage *u = &s->limits[s->limit_count++];

            (void)snprintf(u->resource, sizeof u->resource, "%.*s", (int)resource.size,
                           (const char *)resource.data);
            (void)snprintf(u->tenant, sizeof u->tenant, "%.*s", (int)tenant.size,
                           (const char *)tenant.data);
            u->has_tenant = true;
            read_usage(limit, u);
        }
    }
}

static void read_members(struct vxc_slice json, struct vxc_status *s)
{
    struct vxc_slice list = vxc_json_member(json, "members"), name, entry;

    while (s->member_count < VXC_MEMBERS_MAX && vxc_json_next(&list, &name, &entry)) {
        struct vxc_status_member *m = &s->members[s->member_count++];

        m->id = (uint64_t)vxc_json_get_integer(entry, "id");
        read_site(entry, "site", m->site);
        m->is_unreachable = vxc_json_member_is(entry, "role", "\"unreachable\"");
        m->is_voter = read_bool(entry, "voter");
        m->silent_ms = read_number_or_unknown(entry, "silent_ms");
        m->is_silent = read_bool(entry, "silent");
        m->match_index = read_number_or_unknown(entry, "match_index");
        m->lag_ms = vxc_status_lag_ms(entry);
    }
}

static void read_topology(struct vxc_slice json, struct vxc_status *s)
{
    const struct vxc_slice topology = vxc_json_member(json, "topology");
    const int64_t epoch = read_number_or_unknown(json, "epoch");
    struct vxc_slice sites = vxc_json_member(topology, "sites"), name, site;

    s->epoch = epoch > 1 ? (uint64_t)epoch : 1;
    s->lag_ms = vxc_status_lag_ms(json);
    read_site(json, "site", s->site);
    read_site(vxc_json_member(json, "last_failover"), "site", s->failover_site);
    s->failover_incomplete = read_bool(json, "failover_incomplete");
    s->discover_misses_cluster = read_bool(json, "discover_misses_cluster");
    s->expected_voters = read_number_or_unknown(json, "expected_voters");
    s->intended.voters = read_number_or_unknown(topology, "voters");
    s->intended.is_switching = vxc_json_member(topology, "switchover").size > strlen("\"\"");
    for (bool is_first = true;
         s->intended.vacant_count < VXC_MEMBERS_MAX && vxc_json_next(&sites, &name, &site);
         is_first = false) {
        struct vxc_slice rest = sites, next;
        const bool is_only = is_first && !vxc_json_next(&rest, &name, &next);

        if (is_only || read_number_or_unknown(site, "missing_voters") > 0) {
            read_site(site, "name", s->intended.vacant_sites[s->intended.vacant_count++]);
        }
    }
}

static void read_storage(struct vxc_slice json, struct vxc_status *s)
{
    const struct vxc_slice store = vxc_json_member(json, "store");
    const struct vxc_slice corruption = vxc_json_member(json, "corruption");
    const struct vxc_slice backup = vxc_json_member(json, "backup");
    const int64_t free_bytes = read_number_or_unknown(store, "free_bytes");

    s->no_space = read_bool(json, "no_space");
    READ_TEXT(json, "trouble", s->trouble);
    s->disk_free_bytes = read_number_or_unknown(json, "disk_free_bytes");
    s->disk_total_bytes = read_number_or_unknown(json, "disk_total_bytes");
    s->disk_headroom_bytes = read_number_or_unknown(json, "disk_headroom_bytes");
    s->state_bytes = free_bytes == VXC_UNKNOWN
                         ? VXC_UNKNOWN
                         : read_number_or_unknown(store, "file_bytes") - free_bytes;
    s->flush_slow_ms = read_number_or_unknown(json, "flush_slow_ms");
    s->pinned_bytes = read_number_or_unknown(store, "pinned_bytes");
    s->pinned_by_pid = read_number_or_unknown(store, "pinned_by_pid");
    s->corruption.last_unix_ms = read_number_or_unknown(corruption, "last_unix_ms");
    s->corruption.state_total = read_number_or_unknown(corruption, "state_total");
    s->corruption.log_total = read_number_or_unknown(corruption, "log_total");
    s->corruption.snapshot_total = read_number_or_unknown(corruption, "snapshot_total");
    s->backup.every_ms = read_number_or_unknown(backup, "every_ms");
    s->backup.last_unix_ms = read_number_or_unknown(backup, "last_unix_ms");
    s->backup.capacity_bytes = read_number_or_unknown(backup, "capacity_bytes");
    s->backup.retention_bytes = read_number_or_unknown(backup, "retention_bytes");
    READ_TEXT(backup, "trouble", s->backup.trouble);
}

static void read_certificate(struct vxc_slice json, struct vxc_status *s)
{
    struct tm utc = {0};

    READ_TEXT(json, "certificate_until", s->certificate.until);
    READ_TEXT(json, "certificate_name", s->certificate.name);
    s->certificate.is_authority = read_bool(json, "certificate_is_authority");
    s->certificate.until_s = strptime(s->certificate.until, "%Y-%m-%dT%H:%M:%SZ", &utc) != NULL
                                 ? (int64_t)timegm(&utc)
                                 : VXC_UNKNOWN;
}

void vxc_status_parse(struct vxc_slice json, struct vxc_status *s)
{
    *s = (struct vxc_status){
        .node_id = (uint64_t)vxc_json_get_integer(json, "node_id"),
        .primary_id = (uint64_t)vxc_json_get_integer(json, "primary_id"),
        .is_primary = vxc_json_member_is(json, "role", "\"primary\""),
        .is_repairing = vxc_json_member_is(json, "role", "\"repairing\""),
        .catching_up = read_bool(json, "catching_up"),
        .awaits_majority = read_bool(json, "awaits_majority"),
        .cluster_conflicts = read_number_or_unknown(json, "cluster_conflicts"),
        .clock_ms = read_number_or_unknown(json, "clock_ms"),
        .uptime_ms = read_number_or_unknown(json, "uptime_ms"),
        .state_format = read_number_or_unknown(json, "state_format"),
        .state_format_held = read_number_or_unknown(json, "state_format_held"),
        .term = read_number_or_unknown(json, "term"),
        .last_term = read_number_or_unknown(json, "last_term"),
        .last_index = read_number_or_unknown(json, "last_index"),
        .commit_index = read_number_or_unknown(json, "commit_index"),
        .applied_index = read_number_or_unknown(json, "applied_index"),
        .checkpoint_index = read_number_or_unknown(json, "checkpoint_index"),
        .impaired_ms = read_number_or_unknown(json, "impaired_ms"),
        .paging_ms = read_number_or_unknown(json, "paging_ms"),
        .write_delay_ms = read_number_or_unknown(json, "write_delay_ms"),
        .sessions = read_number_or_unknown(json, "sessions"),
    };
    READ_TEXT(json, "version", s->version);
    read_hex_id(json, "cluster_id", s->cluster_id);
    read_hex_id(json, "start_id", s->start_id);
    READ_TEXT(json, "cluster_conflict", s->cluster_conflict);
    READ_TEXT(json, "checkpoint_digest", s->checkpoint_digest);
    READ_TEXT(json, "impairment_cause", s->impairment_cause);
    READ_TEXT(json, "write_rejection", s->write_rejection);
    read_storage(json, s);
    read_certificate(json, s);
    read_limits(json, s);
    read_topology(json, s);
    read_members(json, s);
}

const struct vxc_status_member *vxc_status_member(const struct vxc_status *status, uint64_t id)
{
    for (size_t i = 0; status != NULL && i < status->member_count; i++) {
        if (status->members[i].id == id) {
            return &status->members[i];
        }
    }
    return NULL;
}

int64_t vxc_status_entries_behind(const struct vxc_status *status, uint64_t id)
{
    const struct vxc_status_member *m = vxc_status_member(status, id);

    if (m == NULL || !status->is_primary || m->match_index < 0 || status->last_index < 0) {
        return VXC_UNKNOWN;
    }
    return id != status->node_id && status->last_index > m->match_index
               ? status->last_index - m->match_index
               : 0;
}

const char *vxc_role_for_display(const char *role, bool is_terminal)
{
    return is_terminal && strcmp(role, "backup") == 0 ? "follower" : role;
}
