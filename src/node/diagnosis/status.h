/* The fields of a node's status (node/monitor/status.c) that the health rules use.
 *
 * A node omits those that it does not know. A missing number is VXC_UNKNOWN, which exceeds no
 * threshold; a missing lag is VXC_LAG_UNKNOWN, a missing id 0, a missing string "" and a missing
 * flag false.
 */
#ifndef VXC_NODE_DIAGNOSIS_STATUS_H
#define VXC_NODE_DIAGNOSIS_STATUS_H

#include "base/site.h"
#include "node/diagnosis/thresholds.h"

constexpr int64_t VXC_UNKNOWN = INT64_C(-1);

enum {
    VXC_STATUS_WORD_SIZE = 40,  /* bytes with NUL of a resource, a date or a hex id */
    VXC_STATUS_TEXT_SIZE = 256, /* bytes with NUL of a message; longer ones are truncated */
    /* the node limits at which requests fail: connections, sessions, quota */
    VXC_STATUS_BOUNDS = 3,
    VXC_STATUS_LIMITS_PER_RESOURCE = 3, /* tenant limits; vxc limit list has the rest */
    VXC_STATUS_LIMITS_MAX = 4 * VXC_STATUS_LIMITS_PER_RESOURCE,
};

/* A member, as the reporting node sees it. */
struct vxc_status_member {
    uint64_t id;
    char site[VXC_SITE_TEXT_SIZE];
    bool is_voter;
    bool is_unreachable; /* at this moment */
    bool is_silent;      /* for VXC_HEALTH_SILENCE_MS */
    int64_t silent_ms;
    int64_t match_index; /* valid on the primary */
    uint64_t lag_ms;
};

/* The usage of a node limit or a tenant limit. */
struct vxc_status_usage {
    char resource[VXC_STATUS_WORD_SIZE];
    char tenant[VXC_STATUS_TEXT_SIZE]; /* percent-encoded; "" is the default namespace */
    bool has_tenant;                   /* only the admin port reveals the names */
    uint64_t used, limit;              /* limit 0 = none, or unknown */
};

/* Fields without a comment have the name and meaning of their JSON key. */
struct vxc_status {
    uint64_t node_id, primary_id;
    bool is_primary, is_repairing;
    bool catching_up;
    char version[VXC_STATUS_TEXT_SIZE / 2];
    char cluster_id[VXC_STATUS_WORD_SIZE], start_id[VXC_STATUS_WORD_SIZE]; /* "" = none yet */
    bool awaits_majority;
    int64_t cluster_conflicts;
    char cluster_conflict[2 * VXC_STATUS_TEXT_SIZE];
    int64_t clock_ms, uptime_ms, state_format, state_format_held;

    int64_t term, last_term, last_index, commit_index, applied_index, checkpoint_index;
    char checkpoint_digest[VXC_STATUS_WORD_SIZE];
    char write_rejection[VXC_STATUS_TEXT_SIZE];
    int64_t write_delay_ms;
    char impairment_cause[VXC_STATUS_TEXT_SIZE];
    int64_t impaired_ms, paging_ms;

    bool no_space;
    char trouble[VXC_STATUS_TEXT_SIZE / 2];
    int64_t disk_free_bytes, disk_total_bytes, flush_slow_ms, pinned_bytes, pinned_by_pid;
    int64_t disk_headroom_bytes;
    int64_t state_bytes; /* in the used pages of the state file */
    struct {
        int64_t last_unix_ms, state_total, log_total, snapshot_total;
    } corruption;
    struct {
        int64_t every_ms, last_unix_ms, capacity_bytes, retention_bytes;
        char trouble[VXC_STATUS_TEXT_SIZE];
    } backup;
    struct {
        int64_t until_s; /* Unix time */
        char until[VXC_STATUS_WORD_SIZE], name[VXC_STATUS_TEXT_SIZE / 2];
        bool is_authority;
    } certificate;

    int64_t sessions;
    struct vxc_status_usage bounds[VXC_STATUS_BOUNDS];
    struct vxc_status_usage limits[VXC_STATUS_LIMITS_MAX]; /* the fullest tenant limits */
    size_t limit_count;

    uint64_t epoch;
    uint64_t lag_ms;
    char site[VXC_SITE_TEXT_SIZE];
    char failover_site[VXC_SITE_TEXT_SIZE]; /* the target of the last failover */
    bool failover_incomplete, discover_misses_cluster;
    int64_t expected_voters;
    struct {
        int64_t voters;
        bool is_switching;
        char vacant_sites[VXC_MEMBERS_MAX][VXC_SITE_TEXT_SIZE]; /* sites that lack a voter */
        size_t vacant_count;
    } intended;
    struct vxc_status_member members[VXC_MEMBERS_MAX];
    size_t member_count;
};

/* Accepts any text. Unreadable fields count as missing. */
void vxc_status_parse(struct vxc_slice json, struct vxc_status *status);

/* The field lag_ms of a JSON object. */
uint64_t vxc_status_lag_ms(struct vxc_slice object);

/* Translates a role for display. A terminal shows "follower"; piped output keeps "backup" for
 * scripts. */
const char *vxc_role_for_display(const char *role, bool is_terminal);

/* NULL if `status` is NULL or does not list the member. */
const struct vxc_status_member *vxc_status_member(const struct vxc_status *status, uint64_t id);

/* The number of entries that a member lacks; VXC_UNKNOWN unless the status is a primary's. */
int64_t vxc_status_entries_behind(const struct vxc_status *status, uint64_t id);

#endif
