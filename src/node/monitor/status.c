/* A node's status as one JSON object: identity, replication progress and resource usage. */
#include "consensus/policy/retention.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "node/node_internal.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/limits.h"
#include "base/minmax.h"
#include "base/text/json_string.h"
#include "node/config/config.h"
#include "node/data/state_format.h"
#include "node/diagnosis/thresholds.h"
#include "node/health/health.h"
#include "tls/context.h"

/* Status from the replica and the state; a repairing node has neither. */
struct replica_view {
    struct vxc_replica_status replica;
    struct vxc_store_stats store;
    struct vxc_table_stats table;
    struct vxc_intended_topology intended;
    uint64_t expired_rows;
    uint64_t reclaimable_rows;
    const struct vxc_failover *last_failover;
    uint64_t epoch, lag_ms, retained_bytes, remote_retained_bytes;
    enum vxc_admission write; /* the decision that an ordinary write would get */
    unsigned format;
    bool is_primary;
    uint32_t member_count;
    struct vxc_replica_member members[VXC_CONFIGURATION_MEMBERS_MAX];
};

static void collect_replica_view(const struct vxc_node *n, struct replica_view *r)
{
    *r = (struct replica_view){.replica.headroom_bytes = UINT64_MAX,
                               .epoch =
                                   vxc_term_epoch(vxc_log_term(n->log, vxc_log_last_index(n->log))),
                               .write = VXC_ACCEPT,
                               .lag_ms = UINT64_MAX};
    r->member_count = vxc_cluster_members(n->cluster, r->members);
    if (!vxc_node_has_replica(n)) {
        return;
    }
    vxc_replica_status(n->replica, &r->replica);
    vxc_store_stats(n->store, &r->store);
    vxc_table_stats(n->table, &r->table);
    r->intended = *vxc_replica_intended_topology(n->replica);
    r->last_failover = vxc_fsm_last_failover(n->fsm);
    r->epoch = vxc_replica_epoch(n->replica);
    r->lag_ms = vxc_replica_lag_ms(n->replica);
    r->retained_bytes = vxc_replica_retained_bytes(n->replica);
    r->remote_retained_bytes = vxc_replica_remote_retained_bytes(n->replica);
    r->write = vxc_replica_preview_admission(n->replica, VXC_HEALTH_WRITE_BYTES);
    r->expired_rows = vxc_fsm_expired_rows(n->fsm);
    r->reclaimable_rows = vxc_fsm_reclaimable_rows(n->fsm);
    r->format = vxc_fsm_format(n->fsm);
    r->is_primary = vxc_replica_is_primary(n->replica);
}

/* A JSON object under construction. Keys and formats are trusted; string values are escaped. */
struct writer {
    struct vxc_buffer *out;
    bool first;
};

static void put(struct writer *w, const char *format, ...) __attribute__((format(printf, 2, 3)));

static void put(struct writer *w, const char *format, ...)
{
    char text[512];
    va_list args;
    int size;

    va_start(args, format);
    size = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (size > 0) {
        /* the status is truncated if memory runs out */
        (void)vxc_buffer_append(w->out, text, (size_t)vxc_min_u64((uint64_t)size, sizeof text - 1));
    }
}

static void key(struct writer *w, const char *name)
{
    put(w, "%s\"%s\":", w->first ? "" : ",", name);
    w->first = false;
}

static void number(struct writer *w, const char *name, uint64_t value)
{
    key(w, name);
    put(w, "%" PRIu64, value);
}

/* null for UINT64_MAX */
static void optional_number(struct writer *w, const char *name, uint64_t value)
{
    key(w, name);
    if (value == UINT64_MAX) {
        put(w, "null");
    } else {
        put(w, "%" PRIu64, value);
    }
}

static void boolean(struct writer *w, const char *name, bool value)
{
    key(w, name);
    put(w, value ? "true" : "false");
}

static void text(struct writer *w, const char *name, const char *value)
{
    key(w, name);
    (void)vxc_json_append_string(w->out, vxc_slice_of_string(value), VXC_JSON_ESCAPES_NUMERIC);
}

static void open_object(struct writer *w, const char *name)
{
    key(w, name);
    put(w, "{");
    w->first = true;
}

static void close_object(struct writer *w)
{
    put(w, "}");
    w->first = false;
}

static void put_limit(struct writer *w, const char *name, const char *unit, uint64_t limit,
                      uint64_t used)
{
    open_object(w, name);
    number(w, "limit", limit);
    number(w, "used", used);
    text(w, "unit", unit);
    close_object(w);
}

/* Certificate expiry, and connections that do not use TLS. */
static void put_tls(struct writer *w, const struct vxc_node *n)
{
    const char *last = "";
    const uint32_t count = vxc_listener_plaintext_count(n->listener, &last);
    char until[VXC_UTC_TEXT_SIZE];

    boolean(w, "tls", vxc_node_uses_tls(n));
    if (vxc_node_uses_tls(n)) {
        const struct vxc_tls_expiry *expiry = vxc_tls_context_expiry(n->tls.server);

        vxc_node_certificate_expiry(n, until);
        text(w, "certificate_until", until);
        text(w, "certificate_name", expiry->name);
        boolean(w, "certificate_is_authority", expiry->is_authority);
        number(w, "clear_connections", count);
        text(w, "last_clear_address", last);
    }
}

/* Whether all peers agree on which cluster this is. */
static void put_conflicts(struct writer *w, const struct vxc_node *n)
{
    const char *reason;

    boolean(w, "cluster_id_pinned", n->options.cluster_id[0] != '\0');
    number(w, "expected_voters", n->options.expect); /* 0 without --discover */
    boolean(w, "discover_misses_cluster", n->discover_misses_cluster);
    boolean(w, "awaits_majority", vxc_growth_awaits_majority(&n->growth));
    number(w, "cluster_conflicts", vxc_cluster_conflicting_peer_count(n->cluster, &reason));
    text(w, "cluster_conflict", reason);
}

static void put_identity(struct writer *w, const struct vxc_node *n, const struct vxc_node_stats *s)
{
    char hex[VXC_CLUSTER_ID_TEXT_SIZE];

    vxc_cluster_id_text(s->cluster_id, hex);
    text(w, "version", vxc_version());
    text(w, "state", vxc_lifecycle_state_name(n->state));
    number(w, "node_id", s->node_id);
    text(w, "cluster_id", hex);
    put_conflicts(w, n);
    key(w, "start_id");
    put(w, "\"%016" PRIx64 "\"", n->run_id);
    text(w, "address", n->address);
    text(w, "data", n->options.data);
    number(w, "clock_ms", n->clock->wall_us(n->clock->data) / 1000);
    text(w, "apply", n->options.apply_each ? "each" : "fast");
    key(w, "plaintext_on");
    put(w, vxc_config_is_plaintext(&n->options) ? "\"%s\"" : "null", n->options.host);
    put_tls(w, n);
    text(w, "admin_name", n->options.admin_name);
    boolean(w, "require_auth", n->options.require_auth);
    boolean(w, "secret", n->options.secret_file[0] != '\0');
}

static void put_replica(struct writer *w, const struct vxc_node_stats *s)
{
    text(w, "role", s->role);
    number(w, "term", s->term);
    number(w, "primary_id", s->primary_id);
    number(w, "commit_index", s->commit_index);
    number(w, "applied_index", s->applied_index);
    number(w, "lmdb_applied_index", s->lmdb_applied_index);
    number(w, "synced_index", s->synced_index);
    number(w, "last_index", s->last_index);
    number(w, "durable_index", s->durable_index);
    number(w, "log_first_index", s->log_first_index);
    key(w, "state_digest");
    put(w, "\"%016" PRIx64 "\"", s->state_digest);
    number(w, "digest_index", s->digest_index);
    number(w, "entries_total", s->entries_total);
    number(w, "commands_total", s->commands_total);
    boolean(w, "no_space", s->no_space);
    number(w, "cluster_time_ms", s->cluster_time_ms);
    number(w, "admission_percent", s->admission_percent);
}

/* A member is unreachable if this node has no connection to it. Only the primary, to which every
 * member responds, also counts silence. */
static const char *role_of(const struct vxc_node *n, const struct vxc_replica_member *m,
                           uint64_t primary_id, bool is_primary)
{
    bool other = m->id != n->options.node_id;

    if (!other && !vxc_node_has_replica(n)) {
        return "repairing";
    }
    if (other && (!vxc_cluster_is_connected(n->cluster, m->id) ||
                  (is_primary && m->since_contact_ms > n->options.election_timeout_ms))) {
        return "unreachable";
    }
    if (m->id == primary_id) {
        return "primary";
    }
    return m->role == VXC_MEMBER_VOTER ? "backup" : "standby";
}

static void put_members(struct writer *w, const struct vxc_node *n, const struct replica_view *r)
{
    const struct vxc_health *health = n->health;

    key(w, "members");
    put(w, "[");
    for (uint32_t i = 0; i < r->member_count; i++) {
        const struct vxc_replica_member *m = &r->members[i];
        bool own = m->id == n->options.node_id;

        put(w, i == 0 ? "{" : ",{");
        w->first = true;
        number(w, "id", m->id);
        text(w, "address", vxc_cluster_address(n->cluster, m->id));
        text(w, "role", role_of(n, m, r->replica.primary_id, r->is_primary));
        boolean(w, "voter", m->role == VXC_MEMBER_VOTER);
        number(w, "match_index", m->match_index);
        optional_number(w, "silent_ms", own ? UINT64_MAX : m->since_contact_ms);
        text(w, "site", vxc_cluster_site(n->cluster, m->id));
        optional_number(w, "lag_ms", m->lag_ms);
        boolean(w, "awaits_promotion",
                r->is_primary && n->options.expect != 0 &&
                    vxc_cluster_member_expected_voters(n->cluster, m->id) != 0 &&
                    vxc_replica_has_voter_vacancy_for(n->replica, m->id));
        boolean(w, "silent", health != NULL && vxc_health_is_member_silent(health, m->id));
        close_object(w);
    }
    put(w, "]");
}

static void put_last_failover(struct writer *w, const struct vxc_failover *f)
{
    if (f == NULL) {
        optional_number(w, "last_failover", UINT64_MAX);
        return;
    }
    open_object(w, "last_failover");
    number(w, "epoch", f->epoch);
    text(w, "site", f->site);
    number(w, "index", f->index);
    number(w, "term", f->term);
    number(w, "unix_ms", f->unix_ms);
    optional_number(w, "lag_ms", f->lag_ms);
    optional_number(w, "silent_ms", f->silent_ms);
    number(w, "voters", f->voters);
    number(w, "removed", f->removed_count);
    close_object(w);
}

/* A follower's own commit index ends at its last entry, so only the lag shows what it lacks. */
static bool is_catching_up(const struct vxc_node *n, const struct replica_view *r)
{
    if (n->state == VXC_STATE_INSTALLING || r->replica.primary_id == 0) {
        return true;
    }
    return !r->is_primary && r->lag_ms > VXC_HEALTH_STARTED_LAG_MS + n->options.election_timeout_ms;
}

static void put_sites(struct writer *w, const struct vxc_node *n, const struct replica_view *r)
{
    struct vxc_site_summary sites[VXC_CONFIGURATION_MEMBERS_MAX];
    const uint32_t count = vxc_node_sites(n, r->members, r->member_count, sites);

    text(w, "site", vxc_cluster_site(n->cluster, n->options.node_id));
    number(w, "epoch", r->epoch);
    optional_number(w, "lag_ms", r->lag_ms);
    boolean(w, "catching_up", is_catching_up(n, r));
    number(w, "last_term", r->replica.last_term);
    number(w, "election_timeout_ms", n->options.election_timeout_ms);
    boolean(w, "failover_incomplete", r->replica.failover_incomplete);
    put_last_failover(w, r->last_failover);
    key(w, "sites");
    put(w, "[");
    for (uint32_t i = 0; i < count; i++) {
        put(w, i == 0 ? "{" : ",{");
        w->first = true;
        text(w, "name", sites[i].name);
        text(w, "role", sites[i].role);
        number(w, "members", sites[i].members);
        number(w, "voters", sites[i].voters);
        optional_number(w, "lag_ms", sites[i].lag_ms);
        close_object(w);
    }
    put(w, "]");
}

/* The intended topology, and how many of its voters are missing. */
static void put_topology(struct writer *w, const struct vxc_node *n, const struct replica_view *r)
{
    const struct vxc_intended_topology *t = &r->intended;
    const struct vxc_replica_member *members = r->members;
    uint32_t in_site[VXC_INTENDED_TOPOLOGY_MEMBERS_MAX + 1] = {0};
    uint32_t voters = 0;

    for (uint32_t i = 0; i < r->member_count; i++) {
        const bool votes = members[i].role == VXC_MEMBER_VOTER;

        voters += votes;
        in_site[vxc_intended_topology_find_site(t, vxc_cluster_site(n->cluster, members[i].id))] +=
            votes;
    }
    const uint64_t total = t->voters != 0 ? t->voters : vxc_max_u64(voters, n->options.expect);

    open_object(w, "topology");
    number(w, "voters", total);
    number(w, "missing_voters", total > voters ? total - voters : 0);
    text(w, "switchover", t->switchover_target);
    key(w, "sites");
    put(w, "[");
    for (uint32_t i = 0; i < t->site_count; i++) {
        const uint32_t intended = t->sites[i].voters;

        put(w, i == 0 ? "{" : ",{");
        w->first = true;
        text(w, "name", t->sites[i].name);
        number(w, "voters", intended);
        number(w, "missing_voters", intended > in_site[i] ? intended - in_site[i] : 0);
        close_object(w);
    }
    put(w, "]");
    close_object(w);
}

/* Disk space and disk health. */
static void put_disk(struct writer *w, const struct vxc_node *n)
{
    const struct vxc_health *health = n->health;
    const uint64_t now_ms = vxc_clock_ms(n->clock);
    const struct vxc_health_volume volume = vxc_health_volume(n);
    struct vxc_log_stats log;
    char problem[128] = "";

    if (health == NULL) {
        return; /* the node is shutting down */
    }
    vxc_log_stats(n->log, &log);
    vxc_health_describe_disk_problems(health, problem, sizeof problem);
    number(w, "no_space_ms", vxc_health_disk_full_ms(health, now_ms));
    number(w, "disk_free_bytes", volume.free_bytes);
    number(w, "disk_total_bytes", volume.total_bytes);
    number(w, "flush_us_recent", log.flush_us_recent);
    number(w, "flush_slow_ms", vxc_health_disk_slow_ms(health, now_ms));
    number(w, "write_delay_ms", vxc_health_write_delay_ms(health, now_ms));
    number(w, "paging_ms", vxc_health_paging_ms(health, now_ms));
    text(w, "trouble", problem);
}

static void put_corruption(struct writer *w, const struct vxc_corruption *c)
{
    open_object(w, "corruption");
    number(w, "state_total", c->totals[VXC_CORRUPTION_STATE]);
    number(w, "log_total", c->totals[VXC_CORRUPTION_LOG]);
    number(w, "snapshot_total", c->totals[VXC_CORRUPTION_SNAPSHOT]);
    number(w, "last_unix_ms", c->last_unix_ms);
    close_object(w);
}

static void put_admission_counts(struct writer *w, const char *name,
                                 const struct vxc_replica_status *status, bool waits)
{
    open_object(w, name);
    for (enum vxc_admission decision = VXC_ACCEPT + 1; decision < VXC_ADMISSION_COUNT; decision++) {
        if (vxc_admission_is_wait(decision) == waits) {
            number(w, vxc_admissions[decision].reason, status->admissions_total[decision]);
        }
    }
    close_object(w);
}

/* Admission: whether writes are rejected, and the remaining headroom. */
static void put_admission(struct writer *w, const struct replica_view *r)
{
    const struct vxc_replica_status *status = &r->replica;

    text(w, "write_rejection",
         vxc_admission_is_wait(r->write) || r->write == VXC_ACCEPT ? ""
                                                                   : vxc_admissions[r->write].text);
    text(w, "impairment", vxc_impairments[status->impairment].name);
    text(w, "impairment_cause", vxc_impairments[status->impairment].text);
    number(w, "impaired_ms", status->impaired_ms);
    if (status->headroom_bytes != UINT64_MAX) {
        number(w, "disk_headroom_bytes", status->headroom_bytes);
        number(w, "disk_shortfall_bytes", status->shortfall_bytes);
    }
    number(w, "quota_refusals_total", status->admissions_total[VXC_REJECT_QUOTA]);
    put_admission_counts(w, "write_stalls_total", status, true);
    put_admission_counts(w, "write_rejections_total", status, false);
}

static void put_checkpoint(struct writer *w, const struct vxc_replica_status *status)
{
    number(w, "checkpoint_index", status->checkpoint_index);
    key(w, "checkpoint_digest");
    put(w, "\"%016" PRIx64 "\"", status->checkpoint_digest);
}

/* Snapshot transfers: the index of the snapshot offered to peers, and the progress of a fetch. */
static void put_snapshot_transfers(struct writer *w, const struct vxc_node *n)
{
    uint64_t done;
    uint64_t total;

    vxc_fetch_progress(n->fetch, &done, &total);
    open_object(w, "image");
    number(w, "supplied_index", vxc_snapshot_sender_newest_index(n->snapshot_sender));
    number(w, "fetched_bytes", done);
    number(w, "fetched_of_bytes", total);
    number(w, "fetched_from", vxc_fetch_peer(n->fetch));
    close_object(w);
}

static void put_wan(struct writer *w, const struct vxc_node *n, const struct replica_view *r)
{
    const struct vxc_wan_stats wan = vxc_cluster_wan_stats(n->cluster);

    open_object(w, "wan");
    number(w, "append_raw_bytes_total", wan.append_raw_bytes_total);
    number(w, "append_sent_bytes_total", wan.append_sent_bytes_total);
    number(w, "log_retained_bytes", r->remote_retained_bytes);
    number(w, "log_retention_bytes", n->options.log_retention_mib * VXC_MIB);
    close_object(w);
}

static void put_clients(struct writer *w, const struct vxc_node_stats *s)
{
    open_object(w, "nodes");
    number(w, "legacy", s->nodes_legacy);
    number(w, "managed", s->nodes_managed);
    number(w, "active", s->active_connections);
    close_object(w);
    number(w, "sessions", s->sessions);
    number(w, "sessions_connected", s->sessions_connected);
    number(w, "sessions_silent_total", s->sessions_silent_total);
    number(w, "connections", s->connections);
    number(w, "connections_refused_total", s->connections_refused_total);
    number(w, "connections_silent_total", s->connections_silent_total);
}

static void put_state(struct writer *w, const struct vxc_node_stats *s)
{
    number(w, "objects", s->objects);
    number(w, "counters", s->counters);
    number(w, "locks", s->locks);
    number(w, "locks_held", s->locks_held);
    number(w, "locks_waiting", s->locks_waiting);
    number(w, "registrations", s->registrations);
    number(w, "watches", s->watches);
    number(w, "requests_total", s->requests_total);
    number(w, "replies_total", s->replies_total);
    number(w, "errors_total", s->errors_total);
    number(w, "events_total", s->events_total);
    number(w, "uptime_ms", s->uptime_ms);
    number(w, "ready_ms", s->ready_ms);
}

static void put_storage(struct writer *w, const struct vxc_node_stats *s,
                        const struct replica_view *r)
{
    open_object(w, "log");
    text(w, "io", s->log_io);
    number(w, "segments", s->log_segments);
    number(w, "bytes", s->log_bytes);
    number(w, "retained_bytes", r->retained_bytes);
    number(w, "units_total", s->log_units_total);
    number(w, "flush_us_last", s->flush_us_last);
    number(w, "flush_us_max", s->flush_us_max);
    close_object(w);
    open_object(w, "store");
    number(w, "commits_total", s->lmdb_commits_total);
    number(w, "rows_total", s->lmdb_rows_total);
    number(w, "commit_us_last", s->lmdb_commit_us_last);
    number(w, "commit_us_max", s->lmdb_commit_us_max);
    number(w, "file_bytes", s->lmdb_bytes);
    number(w, "free_bytes", r->store.free_bytes);
    number(w, "compactions_total", r->store.compactions_total);
    number(w, "pinned_bytes", s->lmdb_pinned_bytes);
    number(w, "pinned_by_pid", s->lmdb_pinned_by_pid);
    boolean(w, "no_space", s->lmdb_no_space);
    close_object(w);
    open_object(w, "table");
    number(w, "clean_rows", s->clean_rows);
    number(w, "dirty_rows", s->dirty_rows);
    number(w, "frozen_rows", s->frozen_rows);
    number(w, "hits_total", s->cache_hits_total);
    number(w, "misses_total", s->cache_misses_total);
    number(w, "stalls_total", r->table.stalls_total);
    number(w, "stalled_us_total", r->table.stalled_us_total);
    close_object(w);
}

static void put_histogram(struct writer *w, const char *name, const struct vxc_latency *h)
{
    open_object(w, name);
    key(w, "counts");
    put(w, "[");
    for (int i = 0; i <= VXC_LATENCY_BUCKETS; i++) {
        put(w, "%s%" PRIu64, i == 0 ? "" : ",", h->counts[i]);
    }
    put(w, "]");
    number(w, "sum_us", h->sum_us);
    close_object(w);
}

/* Latency histograms since startup. The last count is the overflow bucket. */
static void put_latencies(struct writer *w, const struct vxc_node *n, const struct replica_view *r)
{
    struct vxc_gateway_stats gateway;
    struct vxc_log_stats log;

    vxc_gateway_stats(n->gateway, &gateway);
    vxc_log_stats(n->log, &log);
    number(w, "slow_requests_total", gateway.slow_total);
    open_object(w, "latency");
    key(w, "steps_us");
#define X(us) "," #us
    put(w, "[%s]", &(VXC_LATENCY_MAP(X))[1]);
#undef X
    put_histogram(w, "write", &gateway.writes);
    put_histogram(w, "apply", &r->replica.applies);
    put_histogram(w, "flush", &log.flushes);
    put_histogram(w, "commit", &r->store.commits);
    close_object(w);
}

static void put_node_limits(struct writer *w, const struct vxc_node *n,
                            const struct vxc_node_stats *s, const struct replica_view *r)
{
    const struct vxc_budget *budget = &n->budget;

    open_object(w, "bounds");
    put_limit(w, "connections", "connections", n->options.connections_max, s->connections);
    put_limit(w, "sessions", "sessions", VXC_SESSIONS_MAX, s->sessions);
    put_limit(w, "inflight", "bytes", budget->inflight, s->inflight_bytes);
    put_limit(w, "held", "bytes", budget->held, s->held_bytes);
    put_limit(w, "uncommitted_log", "bytes", VXC_LOG_UNCOMMITTED_MAX, s->uncommitted_bytes);
    put_limit(w, "log_memory", "bytes", VXC_LOG_UNCOMMITTED_MAX + VXC_LOG_TRAILING_SIZE,
              s->log_memory_bytes);
    put_limit(w, "clean_rows", "bytes", budget->clean, s->clean_bytes);
    put_limit(w, "dirty_rows", "bytes", budget->dirty, s->dirty_bytes + s->frozen_bytes);
    put_limit(w, "lmdb_buffers", "bytes", vxc_min_u64(n->budget.commit, VXC_COMMIT_PAGES_BYTES_MAX),
              r->store.kept_bytes);
    put_limit(w, "unsynced_log", "bytes", budget->log, r->replica.unsynced_log_bytes);
    put_limit(w, "event_history", "bytes", budget->history, s->event_history_bytes);
    put_limit(w, "quota", "bytes", n->options.state_quota_mib * VXC_MIB, s->quota_bytes);
    close_object(w);
}

/* Without the tenant's name, because every user can read the status. */
static void put_fullest_limit(struct writer *w, const struct vxc_node *n)
{
    const struct vxc_health_usage *b =
        n->health != NULL ? vxc_health_fullest_limit(n->health) : NULL;

    if (b != NULL && b->limit != 0) {
        put_limit(w, "fullest_limit", b->name, b->limit, b->used);
    }
}

/* Whether the last backup plus this member's log allow point-in-time recovery. */
static void put_point_in_time_recovery(struct writer *w, const struct vxc_node *n,
                                       const struct vxc_backup_status *backup)
{
    const uint64_t index = backup->last_index;
    const bool reaches = index != 0 && vxc_log_first_index(n->log) <= index + 1 &&
                         index <= vxc_log_last_index(n->log);

    open_object(w, "recovery");
    number(w, "log_first_index", vxc_log_first_index(n->log));
    number(w, "backup_index", index);
    boolean(w, "reaches_backup", reaches);
    optional_number(w, "since_unix_ms", reaches ? backup->last_unix_ms : UINT64_MAX);
    close_object(w);
}

static void put_backup(struct writer *w, const struct vxc_node *n)
{
    struct vxc_backup_status backup;

    vxc_node_backup_status(n, &backup);
    if (backup.every_ms == 0) {
        return;
    }
    open_object(w, "backup");
    number(w, "every_ms", backup.every_ms);
    number(w, "last_unix_ms", backup.last_unix_ms);
    number(w, "last_bytes", backup.last_bytes);
    number(w, "made_total", backup.made_total);
    number(w, "failed_total", backup.failed_total);
    text(w, "trouble", backup.last_error);
    optional_number(w, "capacity_bytes", backup.capacity_bytes);
    number(w, "retention_bytes", backup.last_bytes * backup.files_max);
    close_object(w);
    put_point_in_time_recovery(w, n, &backup);
}

void vxc_node_status(struct vxc_node *n, struct vxc_buffer *out)
{
    struct writer w = {.out = out, .first = true};
    struct vxc_node_stats stats;
    struct replica_view r;

    vxc_node_collect_stats(n, &stats);
    collect_replica_view(n, &r);
    put(&w, "{");
    put_identity(&w, n, &stats);
    put_replica(&w, &stats);
    text(&w, "primary_address", vxc_cluster_address(n->cluster, stats.primary_id));
    put_checkpoint(&w, &r.replica);
    put_disk(&w, n);
    put_admission(&w, &r);
    put_corruption(&w, &n->corruption);
    put_members(&w, n, &r);
    put_sites(&w, n, &r);
    put_topology(&w, n, &r);
    put_snapshot_transfers(&w, n);
    put_wan(&w, n, &r);
    put_clients(&w, &stats);
    number(&w, "state_format", r.format);
    number(&w, "state_format_held", vxc_node_state_format_limit(n));
    put_state(&w, &stats);
    number(&w, "expiry_backlog", r.expired_rows);
    number(&w, "reclaimable_rows", r.reclaimable_rows);
    put_storage(&w, &stats, &r);
    put_node_limits(&w, n, &stats, &r);
    put_fullest_limit(&w, n);
    put_latencies(&w, n, &r);
    put_backup(&w, n);
    put(&w, "}");
}
