#include "node/monitor/metrics.h"

#include "base/text/json_view.h"
#include "node/monitor/metrics_limits.h"
#include "node/monitor/metrics_process.h"
#include "node/monitor/metrics_sites.h"
#include "node/monitor/metrics_text.h"

#include <inttypes.h>
#include <locale.h>

/* ---- scalar metrics ---- */

/* A metric whose value is the status field `object`.`member`, or `member` if `object` is NULL. */
struct metric {
    const char *name, *type, *help;
    const char *object, *member;
    double scale; /* converts the status value to the metric's unit */
};

static const struct metric metrics[] = {
    {"epoch", "gauge", "This node's epoch: 1, plus one for each site failover.", NULL, "epoch", 1},
    {"failover_incomplete", "gauge", "1 if a site failover has started here but not completed.",
     NULL, "failover_incomplete", 1},
    {"cluster_conflicts", "gauge", "Peers with another cluster id or --initial-cluster.", NULL,
     "cluster_conflicts", 1},
    {"commit_index", "gauge", "Index of the last committed Raft log entry.", NULL, "commit_index",
     1},
    {"applied_index", "gauge", "Index of the last applied Raft log entry.", NULL, "applied_index",
     1},
    {"last_index", "gauge", "Index of the last Raft log entry.", NULL, "last_index", 1},
    {"disk_full", "gauge", "1 while the node lacks disk space for new data.", NULL, "no_space", 1},
    {"disk_free_bytes", "gauge", "Free space on the data volume.", NULL, "disk_free_bytes", 1},
    {"disk_size_bytes", "gauge", "Size of the data volume.", NULL, "disk_total_bytes", 1},
    {"disk_headroom_bytes", "gauge", "How much the state can grow before writes are rejected.",
     NULL, "disk_headroom_bytes", 1},
    {"quota_refusals_total", "counter", "Writes rejected by the state quota.", NULL,
     "quota_refusals_total", 1},
    {"disk_slow_seconds", "gauge", "How long the disk has been slow or unresponsive.", NULL,
     "flush_slow_ms", 1e-3},
    {"impaired_seconds", "gauge", "How long the node has been unfit to be the primary.", NULL,
     "impaired_ms", 1e-3},
    {"log_bytes", "gauge", "Size of the Raft log files.", "log", "bytes", 1},
    {"log_retained_bytes", "gauge", "Raft log that is kept only for standbys in other sites.",
     "wan", "log_retained_bytes", 1},
    {"log_retention_bytes", "gauge", "Limit of the retained Raft log (--log-retention).", "wan",
     "log_retention_bytes", 1},
    {"wan_raw_bytes_total", "counter", "Raft log data sent to other sites, before compression.",
     "wan", "append_raw_bytes_total", 1},
    {"wan_sent_bytes_total", "counter", "Raft log data sent to other sites, after compression.",
     "wan", "append_sent_bytes_total", 1},
    {"state_bytes", "gauge", "Size of the state file.", "store", "file_bytes", 1},
    {"state_pinned_bytes", "gauge", "State pages pinned by a reader in another process.", "store",
     "pinned_bytes", 1},
    {"corruption_state_total", "counter", "Corruptions detected in the state; survives restarts.",
     "corruption", "state_total", 1},
    {"corruption_log_total", "counter",
     "Corruptions detected in the Raft log or vote; survives restarts.", "corruption", "log_total",
     1},
    {"corruption_snapshot_total", "counter",
     "Corrupt snapshots created or received; survives restarts.", "corruption", "snapshot_total",
     1},
    {"corruption_last_timestamp_seconds", "gauge",
     "Unix time of the last detected corruption; 0 if none.", "corruption", "last_unix_ms", 1e-3},
    {"connections", "gauge", "Open client connections.", NULL, "connections", 1},
    {"sessions", "gauge", "Open sessions in the cluster.", NULL, "sessions", 1},
    {"locks_held", "gauge", "Locks currently held.", NULL, "locks_held", 1},
    {"locks_waiting", "gauge", "Requests waiting for a lock.", NULL, "locks_waiting", 1},
    {"objects", "gauge", "Stored maps, sets and multimaps.", NULL, "objects", 1},
    {"counters", "gauge", "Stored counters.", NULL, "counters", 1},
    {"reclaimable_rows", "gauge", "Estimated rows that wait for background removal.", NULL,
     "reclaimable_rows", 1},
    {"expiry_backlog", "gauge", "Expired map entries that wait for their removal.", NULL,
     "expiry_backlog", 1},
    {"registrations", "gauge", "Event bus registrations.", NULL, "registrations", 1},
    {"requests_total", "counter", "Requests received.", NULL, "requests_total", 1},
    {"errors_total", "counter", "Requests that returned an error.", NULL, "errors_total", 1},
    {"slow_requests_total", "counter", "Requests that took longer than --slow-request.", NULL,
     "slow_requests_total", 1},
    {"events_total", "counter", "Events sent to clients.", NULL, "events_total", 1},
    {"entries_total", "counter", "Raft log entries written as primary.", NULL, "entries_total", 1},
    {"connections_refused_total", "counter", "Connections rejected at the connection limit.", NULL,
     "connections_refused_total", 1},
    {"sessions_expired_total", "counter", "Sessions whose lease expired.", NULL,
     "sessions_silent_total", 1},
    {"cache_hits_total", "counter", "Row lookups served from memory.", "table", "hits_total", 1},
    {"cache_misses_total", "counter", "Row lookups that read the state file.", "table",
     "misses_total", 1},
    {"cache_stalls_total", "counter",
     "Accesses to the state file that made the event loop wait for the disk.", "table",
     "stalls_total", 1},
    {"cache_stall_seconds_total", "counter",
     "Time that the event loop waited for disk reads of the state file.", "table",
     "stalled_us_total", 1e-6},
    {"paging_seconds", "gauge", "How long the working set has exceeded memory.", NULL, "paging_ms",
     1e-3},
};

/* Only for a node with scheduled backups. */
static const struct metric backups[] = {
    {"backup_last_timestamp_seconds", "gauge", "Unix time of the latest backup; 0 if none.",
     "backup", "last_unix_ms", 1e-3},
    {"backup_interval_seconds", "gauge", "Configured backup interval.", "backup", "every_ms", 1e-3},
    {"backup_last_bytes", "gauge", "Size of the latest backup.", "backup", "last_bytes", 1},
    {"backups_total", "counter", "Backups completed by this node.", "backup", "made_total", 1},
    {"backup_failures_total", "counter", "Backups that failed on this node.", "backup",
     "failed_total", 1},
};

static void put_metrics(struct vxc_buffer *out, const struct metric *list, size_t count,
                        struct vxc_slice status)
{
    for (const struct metric *m = list; m < list + count; m++) {
        const struct vxc_slice from =
            m->object == NULL ? status : vxc_json_member(status, m->object);

        vxc_metrics_header(out, m->name, m->type, m->help);
        vxc_buffer_format(out, "vxc_%s %.15g\n", m->name,
                          (double)vxc_json_get_integer(from, m->member) * m->scale);
    }
}

/* ---- labeled metrics ---- */

static void put_node(struct vxc_buffer *out, const struct vxc_status *s)
{
    vxc_metrics_header(out, "build_info", "gauge", "Always 1; the label is the version.");
    vxc_buffer_format(out, "vxc_build_info{version=\"%s\"} 1\n", s->version);
    vxc_metrics_header(out, "is_primary", "gauge", "1 on the primary.");
    vxc_buffer_format(out, "vxc_is_primary %d\n", s->is_primary);
    vxc_metrics_header(out, "has_primary", "gauge", "1 if this node knows the primary.");
    vxc_buffer_format(out, "vxc_has_primary %d\n", s->primary_id != 0);
    vxc_metrics_header(out, "cluster_info", "gauge",
                       "Always 1; the label is the cluster id. Absent until the node has one.");
    if (s->cluster_id[0] != '\0') {
        vxc_buffer_format(out, "vxc_cluster_info{cluster_id=\"%s\"} 1\n", s->cluster_id);
    }
    if (s->certificate.until_s != VXC_UNKNOWN) {
        vxc_metrics_header(out, "certificate_expiry_timestamp_seconds", "gauge",
                           "Unix time of the earliest expiry in the certificate chain.");
        vxc_buffer_format(out, "vxc_certificate_expiry_timestamp_seconds %" PRId64 "\n",
                          s->certificate.until_s);
    }
}

/* One series for each other member. Only the primary knows how far they have replicated. */
static void put_members(struct vxc_buffer *out, const struct vxc_status *s)
{
    static const char *const families[][2] = {
        {"member_reachable", "1 if this node can reach the member."},
        {"member_silent_seconds", "Time since the last message from the member."},
        {"member_behind_entries", "Replication lag of the member (primary only)."},
        {"member_lag_seconds", "Upper bound of the member's replication lag (primary only)."},
        {"member_voter", "1 for a voter, 0 for a standby (primary only)."},
    };

    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        vxc_metrics_header(out, families[f][0], "gauge", families[f][1]);
        for (size_t i = 0; i < s->member_count; i++) {
            const struct vxc_status_member *m = &s->members[i];
            /* One value per metric family, in the order of their table; negative = not known. */
            const double values[] = {!m->is_unreachable, (double)m->silent_ms * 1e-3,
                                     (double)vxc_status_entries_behind(s, m->id),
                                     s->is_primary ? vxc_metrics_lag_seconds(m->lag_ms) : -1,
                                     s->is_primary ? m->is_voter : -1};

            if (m->id != s->node_id && values[f] >= 0) {
                vxc_buffer_format(out, "vxc_%s{member=\"%" PRIu64 "\"}", families[f][0], m->id);
                vxc_metrics_value(out, values[f]);
            }
        }
    }
}

static void put_voters(struct vxc_buffer *out, const struct vxc_status *s)
{
    int voters = 0, reachable = 0;

    for (size_t i = 0; i < s->member_count; i++) {
        voters += s->members[i].is_voter;
        reachable += s->members[i].is_voter && !s->members[i].is_unreachable;
    }
    vxc_metrics_header(out, "voters_to_lose", "gauge",
                       "Voters that can still fail without quorum loss (primary only).");
    if (s->is_primary) {
        vxc_buffer_format(out, "vxc_voters_to_lose %d\n", reachable - (voters / 2 + 1));
    }
}

static void put_node_limits(struct vxc_buffer *out, struct vxc_slice status)
{
    static const char *const kinds[][3] = {
        {"bound_used", "used", "Usage of a node limit, in its own unit."},
        {"bound_limit", "limit", "Value of a node limit, in its own unit."},
    };

    for (int i = 0; i < 2; i++) {
        struct vxc_slice bounds = vxc_json_member(status, "bounds");
        struct vxc_slice name;
        struct vxc_slice bound;

        vxc_metrics_header(out, kinds[i][0], "gauge", kinds[i][2]);
        while (vxc_json_next(&bounds, &name, &bound)) {
            vxc_buffer_format(out, "vxc_%s{bound=\"%.*s\"} %" PRId64 "\n", kinds[i][0],
                              (int)name.size, (const char *)name.data,
                              vxc_json_get_integer(bound, kinds[i][1]));
        }
    }
}

/* One counter for each key of the status object `name`. */
static void put_counters_by_reason(struct vxc_buffer *out, struct vxc_slice status,
                                   const char *name, const char *help)
{
    struct vxc_slice counts = vxc_json_member(status, name);
    struct vxc_slice reason;
    struct vxc_slice count;

    vxc_metrics_header(out, name, "counter", help);
    while (vxc_json_next(&counts, &reason, &count)) {
        vxc_buffer_format(out, "vxc_%s{reason=\"%.*s\"} %" PRId64 "\n", name, (int)reason.size,
                          (const char *)reason.data, vxc_json_integer(count));
    }
}

/* ---- latency histograms ---- */

static void put_latency(struct vxc_buffer *out, struct vxc_slice latency, const char *member,
                        const char *name, const char *help)
{
    struct vxc_slice steps = vxc_json_member(latency, "steps_us");
    const struct vxc_slice one = vxc_json_member(latency, member);
    struct vxc_slice counts = vxc_json_member(one, "counts");
    int64_t sum = 0;
    struct vxc_slice count;
    struct vxc_slice step;
    struct vxc_slice key;

    vxc_metrics_header(out, name, "histogram", help);
    while (vxc_json_next(&counts, &key, &count)) {
        sum += vxc_json_integer(count);
        if (vxc_json_next(&steps, &key, &step)) {
            vxc_buffer_format(out, "vxc_%s_bucket{le=\"%g\"} %" PRId64 "\n", name,
                              (double)vxc_json_integer(step) * 1e-6, sum);
        }
    }
    vxc_buffer_format(out, "vxc_%s_bucket{le=\"+Inf\"} %" PRId64 "\n", name, sum);
    vxc_buffer_format(out, "vxc_%s_sum %.15g\n", name,
                      (double)vxc_json_get_integer(one, "sum_us") * 1e-6);
    vxc_buffer_format(out, "vxc_%s_count %" PRId64 "\n", name, sum);
}

static void put_latencies(struct vxc_buffer *out, struct vxc_slice latency)
{
    put_latency(out, latency, "write", "write_duration_seconds",
                "Latency of successful writes, from proposal to result.");
    put_latency(out, latency, "flush", "flush_duration_seconds",
                "Latency of Raft log writes, including fsync.");
    put_latency(out, latency, "commit", "commit_duration_seconds",
                "Latency of commits to the state file, excluding deliberate pauses.");
    put_latency(out, latency, "apply", "apply_duration_seconds",
                "Time spent applying entries, per loop iteration.");
}

static void put_all(struct vxc_slice status, double delay_s, struct vxc_buffer *out)
{
    struct vxc_status parsed;

    vxc_metrics_header(out, "up", "gauge",
                       "1 if the event loop responds; if 0, most other metrics are absent.");
    vxc_buffer_format(out, "vxc_up %d\n", status.size > 0);
    vxc_metrics_put_process(out);
    if (status.size == 0) {
        return;
    }
    vxc_metrics_header(out, "loop_delay_seconds", "gauge",
                       "Time the event loop took to respond to this scrape.");
    vxc_buffer_format(out, "vxc_loop_delay_seconds %.6f\n", delay_s);
    vxc_status_parse(status, &parsed);
    put_node(out, &parsed);
    put_metrics(out, metrics, sizeof metrics / sizeof metrics[0], status);
    if (vxc_json_member(status, "backup").size > 0) {
        put_metrics(out, backups, sizeof backups / sizeof backups[0], status);
    }
    put_members(out, &parsed);
    put_voters(out, &parsed);
    vxc_metrics_put_sites(out, status, &parsed);
    put_node_limits(out, status);
    put_counters_by_reason(out, status, "write_stalls_total",
                           "Times that the primary began to delay writes.");
    put_counters_by_reason(out, status, "write_rejections_total",
                           "Writes rejected for lack of disk space, quota or memory.");
    vxc_metrics_put_limits(out, status);
    put_latencies(out, vxc_json_member(status, "latency"));
}

void vxc_metrics_write(struct vxc_slice status, double delay_s, struct vxc_buffer *out)
{
    /* The locale of a host program may have a decimal comma. glibc allocates nothing for "C". */
    const locale_t c_locale = newlocale(LC_ALL_MASK, "C", (locale_t)0);
    const locale_t before = uselocale(c_locale);

    put_all(status, delay_s, out);
    (void)uselocale(before);
    if (c_locale != (locale_t)0) {
        freelocale(c_locale);
    }
}
