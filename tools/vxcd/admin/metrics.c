#include "metrics.h"

#include "metrics_process.h"
#include "metrics_text.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

/* ---- single numbers ---- */

/* Where it stands in the status: a member, or a member of a member. */
struct metric {
    const char *name, *type, *help;
    const char *object, *member;
    double unit; /* of the number, in that of the metric */
};

static const struct metric metrics[] = {
    {"elections_total", "counter", "Terms of the cluster: each election begins one.", NULL, "term",
     1},
    {"commit_index", "gauge", "Newest entry of the log that is decided.", NULL, "commit_index", 1},
    {"applied_index", "gauge", "Newest entry of the log that is in the state.", NULL,
     "applied_index", 1},
    {"last_index", "gauge", "Newest entry of the log.", NULL, "last_index", 1},
    {"disk_full", "gauge", "1 while writes that need room are refused.", NULL, "no_space", 1},
    {"disk_free_bytes", "gauge", "Room on the disk of the data directory.", NULL, "disk_free_bytes",
     1},
    {"disk_size_bytes", "gauge", "Size of that disk.", NULL, "disk_total_bytes", 1},
    {"disk_slow_seconds", "gauge", "For so long flushes have been slow or have not ended.", NULL,
     "flush_slow_ms", 1e-3},
    {"log_bytes", "gauge", "Files of the log.", "log", "bytes", 1},
    {"state_bytes", "gauge", "File of the state.", "store", "file_bytes", 1},
    {"state_pinned_bytes", "gauge", "Pages of the state that a foreign reader keeps.", "store",
     "pinned_bytes", 1},
    {"corruption_state_total", "counter",
     "Times the state was found corrupt; kept across restarts.", "corruption", "state_total", 1},
    {"corruption_log_total", "counter",
     "Times the log or the vote was found corrupt; kept across restarts.", "corruption",
     "log_total", 1},
    {"corruption_snapshot_total", "counter",
     "Times a snapshot that this node made or received was corrupt; kept across restarts.",
     "corruption", "snapshot_total", 1},
    {"corruption_last_timestamp_seconds", "gauge",
     "When corruption was last detected, since 1970; 0 = never.", "corruption", "last_unix_ms",
     1e-3},
    {"connections", "gauge", "Connections of clients.", NULL, "connections", 1},
    {"sessions", "gauge", "Sessions of the cluster.", NULL, "sessions", 1},
    {"locks_held", "gauge", "Locks that somebody holds.", NULL, "locks_held", 1},
    {"locks_waiting", "gauge", "Acquires that wait for a lock.", NULL, "locks_waiting", 1},
    {"registrations", "gauge", "Registrations of the event bus.", NULL, "registrations", 1},
    {"requests_total", "counter", "Requests that were read.", NULL, "requests_total", 1},
    {"errors_total", "counter", "Requests that were answered with an error.", NULL, "errors_total",
     1},
    {"slow_requests_total", "counter", "Requests that took longer than --slow-request.", NULL,
     "slow_requests_total", 1},
    {"events_total", "counter", "Events that were sent to clients.", NULL, "events_total", 1},
    {"entries_total", "counter", "Entries that this node wrote as the primary.", NULL,
     "entries_total", 1},
    {"connections_refused_total", "counter", "Connections for which there was no place.", NULL,
     "connections_refused_total", 1},
    {"sessions_expired_total", "counter", "Sessions that ended because nothing was heard of them.",
     NULL, "sessions_silent_total", 1},
    {"cache_hits_total", "counter", "Rows that were in memory when they were needed.", "table",
     "hits_total", 1},
    {"cache_misses_total", "counter", "Rows that were read from the file of the state.", "table",
     "misses_total", 1},
};

/* Of a node that makes backups. */
static const struct metric backups[] = {
    {"backup_last_timestamp_seconds", "gauge",
     "When the newest backup was made, since 1970; 0 = never.", "backup", "last_unix_ms", 1e-3},
    {"backup_interval_seconds", "gauge", "So often a backup is due.", "backup", "every_ms", 1e-3},
    {"backup_last_bytes", "gauge", "Size of the newest backup.", "backup", "last_bytes", 1},
    {"backups_total", "counter", "Backups that this node has made.", "backup", "made_total", 1},
    {"backup_failures_total", "counter", "Backups that this node could not make.", "backup",
     "failed_total", 1},
};

static void put_metrics(struct vxc_buffer *out, const struct metric *list, size_t count,
                        const json_t *status)
{
    for (const struct metric *m = list; m < list + count; m++) {
        const json_t *from = m->object == NULL ? status : json_object_get(status, m->object);
        const json_t *value = json_object_get(from, m->member);

        metrics_head(out, m->name, m->type, m->help);
        metrics_put(out, "vxc_%s %.15g\n", m->name,
                    json_is_boolean(value) ? json_boolean_value(value)
                                           : json_number_value(value) * m->unit);
    }
}

/* ---- families ---- */

static void put_role(struct vxc_buffer *out, const json_t *status)
{
    const char *version = json_string_value(json_object_get(status, "version"));
    const char *role = json_string_value(json_object_get(status, "role"));

    metrics_head(out, "build_info", "gauge", "Always 1; the label is the release.");
    metrics_put(out, "vxc_build_info{version=\"%s\"} 1\n", version == NULL ? "" : version);
    metrics_head(out, "is_primary", "gauge", "1 on the primary.");
    metrics_put(out, "vxc_is_primary %d\n", role != NULL && strcmp(role, "primary") == 0);
    metrics_head(out, "has_primary", "gauge", "1 while this node knows a primary.");
    metrics_put(out, "vxc_has_primary %d\n",
                json_integer_value(json_object_get(status, "primary_id")) != 0);
}

static void put_certificate(struct vxc_buffer *out, const json_t *status)
{
    const char *until = json_string_value(json_object_get(status, "certificate_until"));
    struct tm parts = {0};

    if (until != NULL && strptime(until, "%Y-%m-%dT%H:%M:%SZ", &parts) != NULL) {
        metrics_head(out, "certificate_expiry_timestamp_seconds", "gauge",
                     "When the node's certificate ends, since 1970.");
        metrics_put(out, "vxc_certificate_expiry_timestamp_seconds %" PRId64 "\n",
                    (int64_t)timegm(&parts));
    }
}

/* One family: a number of each other member that has it. */
static void put_members(struct vxc_buffer *out, const json_t *status, const char *name,
                        const char *help, bool (*read)(const json_t *, const json_t *, double *))
{
    const int64_t own = json_integer_value(json_object_get(status, "node_id"));
    const json_t *members = json_object_get(status, "members");
    const json_t *m;
    size_t i;

    metrics_head(out, name, "gauge", help);
    json_array_foreach(members, i, m)
    {
        const int64_t id = json_integer_value(json_object_get(m, "id"));
        double value;

        if (id != own && read(status, m, &value)) {
            metrics_put(out, "vxc_%s{member=\"%" PRId64 "\"} %.15g\n", name, id, value);
        }
    }
}

static bool read_reachable(const json_t *status, const json_t *member, double *value)
{
    const char *role = json_string_value(json_object_get(member, "role"));

    (void)status;
    *value = role != NULL && strcmp(role, "unreachable") != 0;
    return true;
}

static bool read_silence(const json_t *status, const json_t *member, double *value)
{
    const json_t *silent = json_object_get(member, "silent_ms");

    (void)status;
    *value = json_number_value(silent) * 1e-3;
    return json_is_integer(silent);
}

/* The primary alone knows what the others have. */
static bool read_lag(const json_t *status, const json_t *member, double *value)
{
    const char *role = json_string_value(json_object_get(status, "role"));
    const int64_t last = json_integer_value(json_object_get(status, "last_index"));
    const int64_t has = json_integer_value(json_object_get(member, "match_index"));

    *value = last > has ? (double)(last - has) : 0;
    return role != NULL && strcmp(role, "primary") == 0;
}

/* A voter that is silent is missing in a majority. */
static void put_voters(struct vxc_buffer *out, const json_t *status)
{
    const char *role = json_string_value(json_object_get(status, "role"));
    const json_t *members = json_object_get(status, "members");
    const json_t *m;
    int voters = 0, heard = 0;
    size_t i;

    metrics_head(
        out, "voters_to_lose", "gauge",
        "Voters that may still fall silent until nothing can be written; the primary alone "
        "knows.");
    if (role == NULL || strcmp(role, "primary") != 0) {
        return;
    }
    json_array_foreach(members, i, m)
    {
        const char *its = json_string_value(json_object_get(m, "role"));

        if (json_is_true(json_object_get(m, "voter"))) {
            voters++;
            heard += its != NULL && strcmp(its, "unreachable") != 0;
        }
    }
    metrics_put(out, "vxc_voters_to_lose %d\n", heard - (voters / 2 + 1));
}

static void put_bounds(struct vxc_buffer *out, const json_t *status)
{
    static const char *const kinds[][3] = {
        {"bound_used", "used", "How much of a bound is taken, in its unit."},
        {"bound_limit", "limit", "The bound itself, in its unit."},
    };
    json_t *bounds = json_object_get(status, "bounds");

    for (int i = 0; i < 2; i++) {
        const char *name;
        json_t *bound;

        metrics_head(out, kinds[i][0], "gauge", kinds[i][2]);
        json_object_foreach(bounds, name, bound)
        {
            metrics_put(out, "vxc_%s{bound=\"%s\"} %" JSON_INTEGER_FORMAT "\n", kinds[i][0], name,
                        json_integer_value(json_object_get(bound, kinds[i][1])));
        }
    }
}

/* ---- how long things took ---- */

static void put_latency(struct vxc_buffer *out, const json_t *latency, const char *member,
                        const char *name, const char *help)
{
    const json_t *steps = json_object_get(latency, "steps_us");
    const json_t *one = json_object_get(latency, member);
    const json_t *counts = json_object_get(one, "counts");
    json_int_t sum = 0;
    json_t *count;
    size_t i;

    metrics_head(out, name, "histogram", help);
    json_array_foreach(counts, i, count)
    {
        sum += json_integer_value(count);
        if (i < json_array_size(steps)) {
            metrics_put(out, "vxc_%s_bucket{le=\"%g\"} %" JSON_INTEGER_FORMAT "\n", name,
                        json_number_value(json_array_get(steps, i)) * 1e-6, sum);
        }
    }
    metrics_put(out, "vxc_%s_bucket{le=\"+Inf\"} %" JSON_INTEGER_FORMAT "\n", name, sum);
    metrics_put(out, "vxc_%s_sum %.15g\n", name,
                json_number_value(json_object_get(one, "sum_us")) * 1e-6);
    metrics_put(out, "vxc_%s_count %" JSON_INTEGER_FORMAT "\n", name, sum);
}

static void put_latencies(struct vxc_buffer *out, const json_t *latency)
{
    put_latency(out, latency, "write", "write_duration_seconds",
                "A write, from its request to its answer.");
    put_latency(out, latency, "flush", "flush_duration_seconds",
                "Writing a part of the log until it is durable.");
    put_latency(out, latency, "commit", "commit_duration_seconds",
                "Writing changed rows to the file of the state.");
    put_latency(out, latency, "apply", "apply_duration_seconds",
                "Applying the entries of a turn to the state in memory.");
}

void metrics_write(const json_t *status, double delay_s, struct vxc_buffer *out)
{
    metrics_head(out, "up", "gauge",
                 "1 while the node answers; while it is 0 most others are gone.");
    metrics_put(out, "vxc_up %d\n", status != NULL);
    metrics_put_process(out);
    if (status == NULL) {
        return;
    }
    metrics_head(out, "loop_delay_seconds", "gauge",
                 "From the question for these numbers to the node's answer.");
    metrics_put(out, "vxc_loop_delay_seconds %.6f\n", delay_s);
    put_role(out, status);
    put_metrics(out, metrics, sizeof metrics / sizeof metrics[0], status);
    if (json_object_get(status, "backup") != NULL) {
        put_metrics(out, backups, sizeof backups / sizeof backups[0], status);
    }
    put_certificate(out, status);
    put_members(out, status, "member_reachable", "1 while this node can talk to that member.",
                read_reachable);
    put_members(out, status, "member_silent_seconds", "Since that member was last heard.",
                read_silence);
    put_members(out, status, "member_behind_entries",
                "Entries that the member lacks; the primary alone knows.", read_lag);
    put_voters(out, status);
    put_bounds(out, status);
    put_latencies(out, json_object_get(status, "latency"));
}
