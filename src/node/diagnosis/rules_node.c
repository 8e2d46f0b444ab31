/* The rules that need only the status of one node. */
#include "node/diagnosis/rules.h"

constexpr int64_t DAY_S = INT64_C(86400);

/* ---- replication and writes ---- */

static bool primary_unknown(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->primary_id == 0 && (s->cluster == NULL || s->cluster->has_primary) &&
           SET(f->cause, "no known primary: writes are rejected");
}

static bool awaits_majority(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->awaits_majority &&
           SET(f->cause, "the cluster began as a single node, and serves no application until a "
                         "majority of --expect has joined it");
}

static bool repairing(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->is_repairing &&
           SET(f->cause, "the node is fetching its state from another member");
}

static bool apply_backlog(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const int64_t entries = s->status->commit_index - s->status->applied_index;

    return s->status->applied_index != VXC_UNKNOWN && entries > VXC_HEALTH_BEHIND_ENTRIES &&
           SET(f->cause, "%" PRId64 " committed entries are not applied yet", entries);
}

static bool is_quota(const struct vxc_status_usage *usage)
{
    return strcmp(usage->resource, "quota") == 0;
}

static bool is_limit_reached(const struct vxc_status_usage *usage)
{
    return usage->limit > 0 &&
           usage->used + (is_quota(usage) ? VXC_HEALTH_WRITE_BYTES : 1) > usage->limit;
}

/* Reports that the primary rejects writes, unless a more specific rule reports the cause. */
static bool writes_rejected(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    for (size_t i = 0; i < VXC_STATUS_BOUNDS; i++) {
        if (is_quota(&s->status->bounds[i]) && is_limit_reached(&s->status->bounds[i])) {
            return false;
        }
    }
    return s->status->write_rejection[0] != '\0' && !s->status->no_space &&
           SET(f->cause, "writes are rejected: %s", s->status->write_rejection);
}

static bool writes_delayed(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->write_delay_ms >= VXC_HEALTH_WRITE_DELAY_MS &&
           SET(f->cause, "writes have been waiting for a disk or a quorum for %" PRId64 " s",
               s->status->write_delay_ms / 1000);
}

/* For a degraded member, paging is the likely cause, so it is reported immediately. */
static bool working_set_exceeds_memory(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status *n = s->status;
    const bool is_impaired = n->impaired_ms >= VXC_HEALTH_IMPAIRED_MS;

    return n->paging_ms > 0 &&
           (n->paging_ms >= VXC_HEALTH_PAGING_MS || is_impaired || writes_delayed(s, f) ||
            apply_backlog(s, f)) &&
           SET(f->cause, "the working set exceeds memory, so requests wait for disk reads%s%s",
               is_impaired ? "; degraded: " : "", is_impaired ? n->impairment_cause : "");
}

/* Reports a member that declares itself impaired, unless a more specific rule reports the cause. */
static bool impaired(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status *n = s->status;

    return n->impaired_ms >= VXC_HEALTH_IMPAIRED_MS && !n->no_space && n->flush_slow_ms <= 0 &&
           n->paging_ms <= 0 &&
           SET(f->cause, "degraded or overloaded for %" PRId64 " s: %s", n->impaired_ms / 1000,
               n->impairment_cause);
}

/* ---- limits ---- */

static bool describe_limit(const struct vxc_status_usage *usage, struct vxc_finding *f,
                           const char *state)
{
    if (is_quota(usage)) {
        f->advice = "delete data or raise --state-quota; find the largest namespaces with";
        (void)SET(f->command, "vxc namespace list");
    } else if (strcmp(usage->resource, "connections") == 0) {
        f->advice = "stop clients or raise --connections-max; those with a session are listed by";
    }
    return SET(f->title, "%s limit %s", usage->resource, state) &&
           SET(f->cause,
               "uses %" PRIu64 " of %" PRIu64 " %s: requests above the limit are rejected",
               usage->used, usage->limit,
               is_quota(usage) ? "bytes of the state quota" : usage->resource);
}

static bool node_limit_reached(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return is_limit_reached(s->usage) && describe_limit(s->usage, f, "reached");
}

static bool node_limit_nearly_reached(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return vxc_health_usage_exceeds_percent(s->usage->used, s->usage->limit,
                                            VXC_HEALTH_BOUND_PERCENT) &&
           !is_limit_reached(s->usage) && describe_limit(s->usage, f, "nearly reached");
}

static bool tenant_limit_nearly_reached(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status_usage *u = s->usage;
    const char *kind = strncmp(u->resource, "user", strlen("user")) == 0 ? "user" : "namespace";
    char tenant[sizeof u->tenant + 16];

    if (!vxc_health_usage_exceeds_percent(u->used, u->limit, VXC_HEALTH_TENANT_PERCENT) ||
        (!u->has_tenant && vxc_diagnosis_find(s->cluster, f->rule->name) != NULL)) {
        return false;
    }
    if (u->tenant[0] != '\0') {
        (void)SET(tenant, "%s \"%s\"", kind, u->tenant);
    } else {
        (void)SET(tenant, "%s %s", u->has_tenant ? "the default" : "a", kind);
    }
    return SET(f->title, "%s %s its limit", tenant,
               u->used >= u->limit ? "has reached" : "is near") &&
           SET(f->cause,
               "%s uses %" PRIu64 " of %" PRIu64 " %s: its requests above the limit are rejected",
               tenant, u->used, u->limit, u->resource);
}

/* ---- storage ---- */

/* Prefers the node's own summary, which covers all its disk problems, if that contains `words`. */
static bool set_disk_problem(const struct vxc_rule_input *s, struct vxc_finding *f,
                             const char *words)
{
    return SET(f->problem, "%s",
               strstr(s->status->trouble, words) != NULL ? s->status->trouble : words);
}

static bool disk_full(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->no_space && set_disk_problem(s, f, "no space") &&
           SET(f->cause, "the disk is full: %s",
               s->status->is_primary ? "writes that need disk space are rejected"
                                     : "this member cannot store new data");
}

/* The node also notices failures between two polls, such as a vote that it could not store. */
static bool disk_was_full(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return !s->status->no_space && strstr(s->status->trouble, "no space") != NULL &&
           set_disk_problem(s, f, "no space") &&
           SET(f->cause, "a write has just failed for lack of disk space");
}

static bool disk_low(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const int64_t free_bytes = s->status->disk_free_bytes, total = s->status->disk_total_bytes;

    return !s->status->no_space && strstr(s->status->trouble, "no space") == NULL &&
           free_bytes != VXC_UNKNOWN && total > 0 &&
           vxc_health_is_disk_low((uint64_t)free_bytes, (uint64_t)total) &&
           set_disk_problem(s, f, "little room") &&
           SET(f->cause, "low disk space: %" PRId64 " MiB free of %" PRId64, free_bytes >> 20,
               total >> 20);
}

/* Whether a disk is too small for replacing a member. The new member starts empty, so it fits on a
 * disk like the old one's. But any voter may have to send it a snapshot, and can reuse neither its
 * log nor its free pages meanwhile. A full disk has its own finding. */
static bool lacks_space_to_replace_member(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status *n = s->status;
    const struct vxc_status_member *self = vxc_status_member(n, n->node_id);
    const int64_t needed = n->state_bytes / 100 * VXC_HEALTH_TRANSFER_PERCENT;

    return self != NULL && self->is_voter && n->member_count > 1 && !n->no_space &&
           n->disk_headroom_bytes != VXC_UNKNOWN && n->disk_headroom_bytes < needed &&
           SET(f->cause,
               "a lost member may not be replaceable: sending a snapshot needs %" PRId64
               " MiB of disk space, and %" PRId64 " MiB are left",
               needed >> 20, n->disk_headroom_bytes >> 20);
}

static bool disk_slow(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const char *problem = s->status->trouble;

    return s->status->flush_slow_ms > 0 && set_disk_problem(s, f, "") &&
           SET(f->cause,
               "the disk has been slow or unresponsive for %" PRId64
               " s, which delays writes%s%s%s",
               s->status->flush_slow_ms / 1000, problem[0] != '\0' ? " (" : "", problem,
               problem[0] != '\0' ? ")" : "");
}

static bool reader_pins_state_pages(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->pinned_bytes > (int64_t)VXC_HEALTH_PINNED_BYTES &&
           SET(f->command, "ps -fp %" PRId64, s->status->pinned_by_pid) &&
           SET(f->cause,
               "process %" PRId64 " on its host holds an old read transaction that prevents the "
               "reuse of %" PRId64 " MiB, so the state file grows",
               s->status->pinned_by_pid, s->status->pinned_bytes >> 20);
}

static bool had_recent_corruption(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status *n = s->status;
    const int64_t age_s = (n->clock_ms - n->corruption.last_unix_ms) / 1000;

    return n->corruption.last_unix_ms > 0 && age_s < VXC_HEALTH_CORRUPTION_S &&
           age_s > -VXC_HEALTH_CORRUPTION_S &&
           SET(f->cause,
               "corruption was detected %" PRId64 " min ago (counts: state %" PRId64
               ", log %" PRId64 ", snapshot %" PRId64 ")",
               age_s < 0 ? 0 : age_s / 60, n->corruption.state_total, n->corruption.log_total,
               n->corruption.snapshot_total);
}

/* ---- backups ---- */

static bool backup_failed(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->backup.trouble[0] != '\0' && SET(f->problem, "no backups") &&
           SET(f->cause, "the last backup failed: %s", s->status->backup.trouble);
}

bool vxc_status_has_recent_backup(const struct vxc_status *status, int64_t now_ms)
{
    return status->backup.last_unix_ms > 0 &&
           now_ms - status->backup.last_unix_ms <=
               VXC_HEALTH_BACKUP_INTERVALS * status->backup.every_ms;
}

/* After startup, a node is allowed one interval, or VXC_HEALTH_BACKUP_INTERVALS for its first
 * backup. */
static bool backup_overdue(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const struct vxc_status *n = s->status;
    const bool has_one = n->backup.last_unix_ms > 0;

    return n->backup.every_ms > 0 && n->backup.trouble[0] == '\0' &&
           !vxc_status_has_recent_backup(n, s->now_ms) &&
           n->uptime_ms > (has_one ? 1 : VXC_HEALTH_BACKUP_INTERVALS) * n->backup.every_ms &&
           SET(f->cause, "%s %" PRId64 " min",
               has_one ? "the newest backup is older than" : "no backup was made for",
               (has_one ? s->now_ms - n->backup.last_unix_ms : n->uptime_ms) / 60000);
}

static bool backup_directory_too_small(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const int64_t needed = s->status->backup.retention_bytes;
    const int64_t capacity = s->status->backup.capacity_bytes;

    return needed > 0 && capacity != VXC_UNKNOWN &&
           needed > capacity / 100 * VXC_HEALTH_BACKUP_SPACE_PERCENT &&
           SET(f->cause,
               "the configured backup retention needs %" PRId64
               " MiB at the size of the last backup, and the directory has %" PRId64 " MiB for it",
               needed >> 20, capacity >> 20);
}

/* ---- certificates ---- */

/* Whether the time until the certificate expires is at least `min_s` and less than `end_s`. */
static bool expires_within(const struct vxc_rule_input *s, struct vxc_finding *f, int64_t min_s,
                           int64_t end_s)
{
    const int64_t left_s = s->status->certificate.until_s - s->now_ms / 1000;
    const char *name = s->status->certificate.name;
    char which[sizeof s->status->certificate.name + 40];

    if (s->status->certificate.until_s == VXC_UNKNOWN || left_s < min_s || left_s >= end_s) {
        return false;
    }
    if (s->status->certificate.is_authority) {
        f->advice = VXC_ADVICE_ROTATE_CA;
        (void)SET(f->command, "vxc cert init new");
    }
    (void)SET(which, "the certificate%s%s%s",
              s->status->certificate.is_authority ? " of the CA" : "", name[0] != '\0' ? " " : "",
              name);
    return left_s > 0 ? SET(f->cause, "%s expires in %" PRId64 " days", which, left_s / DAY_S)
                      : SET(f->cause, "%s expired at %s: new client connections fail", which,
                            s->status->certificate.until);
}

static bool certificate_expired(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return expires_within(s, f, INT64_MIN, 1);
}

static bool certificate_expires_imminently(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return expires_within(s, f, 1, VXC_HEALTH_CERTIFICATE_CRITICAL_DAYS * DAY_S);
}

static bool certificate_expiring(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return expires_within(s, f, VXC_HEALTH_CERTIFICATE_CRITICAL_DAYS * DAY_S,
                          VXC_HEALTH_CERTIFICATE_DAYS * DAY_S);
}

/* ---- configuration ---- */

static bool state_format_held_by_option(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    const int64_t held = s->status->state_format_held, format = s->status->state_format;

    if (held > 0 && format > held) {
        return SET(f->problem, "cannot hold state format %" PRId64, held) &&
               SET(f->cause,
                   "state-format is %" PRId64 ", but the cluster already has format %" PRId64
                   ": remove the option, or the next start fails",
                   held, format);
    }
    return held > 0 && SET(f->problem, "holds state format %" PRId64, held) &&
           SET(f->cause, "the state format is held at %" PRId64 " by the option state-format",
               held);
}

static bool discover_option_finds_no_member(const struct vxc_rule_input *s, struct vxc_finding *f)
{
    return s->status->discover_misses_cluster &&
           SET(f->cause, "--discover leads to no member, so a new node may not find the cluster");
}

#define UNREADY (VXC_RULE_READINESS | VXC_RULE_ON_PRIMARY)

const struct vxc_rule vxc_node_rules[] = {
    {"primary_unknown", "primary", "primary", VXC_CRITICAL, VXC_PER_NODE, UNREADY, primary_unknown,
     "no known primary", "check its connection to the other members", "vxc member list"},
    {"majority_awaited", "primary", "primary", VXC_CRITICAL, VXC_PER_NODE, UNREADY, awaits_majority,
     "waiting for more members", "see docs/operators/operations.md, Grow a single node, and run",
     "vxc status -v"},
    {"repairing", "caught_up", "members", VXC_CRITICAL, VXC_PER_NODE, UNREADY, repairing,
     "repairing its state", "it serves clients again afterwards; follow its progress", "vxc top"},
    {"apply_backlog", "caught_up", "members", VXC_CRITICAL, VXC_PER_NODE, UNREADY, apply_backlog,
     "applying a backlog", "if it does not catch up, check its CPU and disk", "vxc top"},
    {"writes_rejected", "writes", "writes", VXC_CRITICAL, VXC_PER_NODE, 0, writes_rejected,
     "writes are rejected", "find the members that lack disk space or memory", "vxc status"},
    {"writes_delayed", "writes", "writes", VXC_CRITICAL, VXC_PER_NODE, 0, writes_delayed,
     "writes are delayed", "compare the fsync latency and lag of the voters", "vxc top"},
    {"memory_short", "memory", "memory", VXC_WARNING, VXC_PER_NODE, 0, working_set_exceeds_memory,
     "working set exceeds memory",
     "raise its memory limit (not --memory), or use less data; find the largest namespaces with",
     "vxc namespace list"},
    {"impaired", "members", "members", VXC_WARNING, VXC_PER_NODE, 0, impaired,
     "degraded or overloaded", "check its disk, memory, CPU and network, and the write load",
     "vxc top"},
    {"bound_reached", "bounds", "bounds", VXC_CRITICAL, VXC_PER_NODE_LIMIT, VXC_RULE_ON_PRIMARY,
     node_limit_reached, "", "find out what uses them", "vxc session list"},
    {"bound_near", "bounds", "bounds", VXC_WARNING, VXC_PER_NODE_LIMIT, 0,
     node_limit_nearly_reached, "", "find out what uses them", "vxc session list"},
    {"tenant_limit", "limits", "limits", VXC_WARNING, VXC_PER_TENANT_LIMIT, 0,
     tenant_limit_nearly_reached, "",
     "reduce the usage, or raise the limit with vxc limit set; see", "vxc limit list"},
    {"disk_full", "disk_room", "members", VXC_CRITICAL, VXC_PER_NODE, UNREADY | VXC_RULE_ON_HOST,
     disk_full, "out of disk space",
     "free disk space, and the node resumes automatically; on its host, run", "vxc doctor"},
    {"disk_was_full", "disk_room", "members", VXC_WARNING, VXC_PER_NODE, VXC_RULE_ON_HOST,
     disk_was_full, "short of disk space", "free disk space; on its host, run", "vxc doctor"},
    {"disk_low", "disk_room", "members", VXC_WARNING, VXC_PER_NODE, VXC_RULE_ON_HOST, disk_low,
     "low on disk space", "free disk space or enlarge the volume; on its host, run", "vxc doctor"},
    {"replacement_blocked", "members", "members", VXC_WARNING, VXC_PER_NODE, VXC_RULE_ON_HOST,
     lacks_space_to_replace_member, "no space to send a snapshot",
     "free disk space or enlarge the volume; on its host, run", "vxc doctor"},
    {"disk_slow", "disk_flushes", "members", VXC_CRITICAL, VXC_PER_NODE, UNREADY | VXC_RULE_ON_HOST,
     disk_slow, "slow or unresponsive disk", "run this on the member's host", "vxc doctor"},
    {"state_pinned", "readers", "readers", VXC_WARNING, VXC_PER_NODE, VXC_RULE_ON_HOST,
     reader_pins_state_pages, "a reader pins the state",
     "identify the process on that host and stop it", ""},
    {"corruption", "corruption", "corruption", VXC_WARNING, VXC_PER_NODE, VXC_RULE_ON_HOST,
     had_recent_corruption, "recent corruption",
     "check its disk and memory, even if it has repaired itself; on its host, run", "vxc doctor"},
    {"backup_failed", "backup", "members", VXC_WARNING, VXC_PER_NODE, 0, backup_failed,
     "the last backup failed", "fix the cause, and meanwhile save a snapshot manually",
     "vxc snapshot save FILE"},
    {"backup_overdue", "backup", "members", VXC_WARNING, VXC_PER_NODE, 0, backup_overdue,
     "backups are overdue", "check the server logs, and meanwhile save a snapshot manually",
     "vxc snapshot save FILE"},
    {"backup_space", "backup", "members", VXC_WARNING, VXC_PER_NODE, 0, backup_directory_too_small,
     "backups outgrow their directory", "enlarge the directory or keep fewer backups, then check",
     "vxc status"},
    /* These stay critical on followers, because members usually share a certificate. */
    {"certificate_expired", "certificate", "certificates", VXC_CRITICAL, VXC_PER_NODE,
     VXC_RULE_READINESS | VXC_RULE_ON_HOST, certificate_expired, "certificate expired",
     VXC_ADVICE_RENEW, "vxc cert issue certs node"},
    {"certificate_urgent", "certificate", "certificates", VXC_CRITICAL, VXC_PER_NODE,
     VXC_RULE_ON_HOST, certificate_expires_imminently, "certificate is about to expire",
     VXC_ADVICE_RENEW, "vxc cert issue certs node"},
    {"certificate_expiring", "certificate", "certificates", VXC_WARNING, VXC_PER_NODE,
     VXC_RULE_ON_HOST, certificate_expiring, "certificate expires soon", VXC_ADVICE_RENEW,
     "vxc cert issue certs node"},
    {"format_held", "versions", "members", VXC_WARNING, VXC_PER_NODE, 0,
     state_format_held_by_option, "holds the state format",
     "remove the option to finish the upgrade, then check", "vxc status"},
    {"discovery_outdated", "members", "members", VXC_WARNING, VXC_PER_NODE, 0,
     discover_option_finds_no_member, "outdated --discover",
     "list the nodes of all sites in that option; see", "vxc member list"},
    {0},
};
