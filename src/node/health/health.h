/* The health monitor: logs each condition that needs an operator once when it begins and once when
 * it ends, and shows it in the status.
 *
 *   begins         condition                                      ends
 *   disk_full      no space for writes that add data              disk_has_room
 *   disk_slow      log flushes are very slow                      disk_well
 *   disk_low       disk space is running out                      disk_enough
 *   bound_near     a node limit is nearly reached                 bound_far
 *   no_primary     no primary is known                            primary_found
 *   member_silent  a member does not respond                      member_heard
 *   member_behind  a member is lagging                            member_caught_up
 *   site_behind    a standby site's lag is high or unknown        site_caught_up
 *   reader_pins    another process's old read transaction         reader_gone
 *                  prevents page reuse, so the state file grows
 *   clock_jumped   the machine's wall clock was set
 *
 * sample.c samples the node every VXC_HEALTH_CHECK_MS. The evaluation depends only on the samples
 * and their times, and uses the thresholds of the health rules (node/diagnosis/thresholds.h).
 *
 * Private to src/node; loop thread only.
 */
#ifndef VXC_NODE_HEALTH_HEALTH_H
#define VXC_NODE_HEALTH_HEALTH_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/log/logger.h"
#include "consensus/engine/configuration.h"

#include <stdint.h>

struct vxc_health;
struct vxc_node;

/* ---- evaluation ---- */

struct vxc_health_member {
    uint64_t id;
    bool absent;          /* not connected, or its response is overdue */
    uint64_t match_index; /* its last log index, as known to the primary */
    uint64_t lag_ms;      /* as known to the primary; UINT64_MAX = unknown */
    bool is_voter;
    const char *site; /* borrowed; NULL = unknown */
};

struct vxc_health_site {
    const char *name; /* borrowed */
    uint64_t lag_ms;  /* UINT64_MAX = unknown */
};

enum { VXC_HEALTH_LIMITS_MAX = 4 };

struct vxc_health_usage {
    const char *name;     /* as in the status */
    uint64_t used, limit; /* limit 0 = unknown */
};

struct vxc_health_paging {
    uint64_t reads_total;      /* disk reads that the event loop or a commit has waited for */
    uint64_t stalled_us_total; /* how long the event loop has waited for disk reads */
    uint64_t resident_bytes;   /* of the files that the process maps; 0 = unknown */
};

/* The measurements of one moment. */
struct vxc_health_sample {
    const char *data;       /* the data directory */
    bool no_space;          /* at this moment */
    bool is_limited_by_map; /* LMDB's map size, not the disk, limits the state */
    uint64_t
        no_space_total;    /* failed attempts to allocate space, including those between samples */
    uint64_t free_bytes;   /* of the volume, for this user */
    uint64_t volume_bytes; /* 0 = not known */
    int no_space_code;     /* VXC_ENOSPC, or VXC_ENOMEM if memory ran out */
    uint64_t flush_us;     /* the longest recent flush, including one in progress */
    uint64_t state_stalled_ms; /* how long the state file has been unresponsive; 0 = responsive */
    int reader_pid;            /* the process with the oldest read transaction; 0 = none */
    uint64_t reader_txnid;     /* that transaction's id */
    uint64_t
        /* bytes that the reader pins; set only if vxc_health_should_measure_pinned_bytes() */
        pinned_bytes;
    int reader_process;      /* the reader's pid as seen from here; 0 = in another container */
    const char *reader_name; /* the reader's program; "" = unknown */
    struct vxc_health_paging paging;
    struct vxc_health_usage limits[VXC_HEALTH_LIMITS_MAX];
    struct vxc_health_usage fullest_limit; /* of a tenant */
    int64_t wall_offset_ms;                /* wall clock minus monotonic clock */
    bool leaderless;                       /* the node has peers, but knows no primary */
    uint64_t primary_id;
    uint64_t commit_index; /* 0 except on the primary */
    bool has_uncommitted;  /* this node is the primary and has uncommitted entries */
    bool writes_wait;      /* this node is the primary and delays new writes */
    uint32_t member_count;
    struct vxc_health_member members[VXC_CONFIGURATION_MEMBERS_MAX]; /* excluding this node */
    uint32_t site_count;                                             /* 0 except on the primary */
    struct vxc_health_site sites[VXC_CONFIGURATION_MEMBERS_MAX];     /* standby sites only */
};

struct vxc_health *vxc_health_create(const struct vxc_logger *logger); /* NULL = out of memory */
void vxc_health_free(struct vxc_health *health);                       /* accepts NULL */

/* Whether the reader has held one transaction long enough to be worth counting the bytes that it
 * pins. */
bool vxc_health_should_measure_pinned_bytes(const struct vxc_health *health, int pid,
                                            uint64_t txnid, uint64_t now_ms);
void vxc_health_evaluate(struct vxc_health *health, const struct vxc_health_sample *sample,
                         uint64_t now_ms);

/* ---- for the status; a duration is 0 while its condition does not hold ---- */

/* How long the disk has been full. */
uint64_t vxc_health_disk_full_ms(const struct vxc_health *health, uint64_t now_ms);
/* How long log flushes have been slow or the state file unresponsive. */
uint64_t vxc_health_disk_slow_ms(const struct vxc_health *health, uint64_t now_ms);
/* How long the primary has delayed writes or failed to commit. */
uint64_t vxc_health_write_delay_ms(const struct vxc_health *health, uint64_t now_ms);
/* How long the working set has exceeded memory. */
uint64_t vxc_health_paging_ms(const struct vxc_health *health, uint64_t now_ms);
/* The tenant limit with the highest usage; known only on the primary. */
const struct vxc_health_usage *vxc_health_fullest_limit(const struct vxc_health *health);
bool vxc_health_is_member_silent(const struct vxc_health *health, uint64_t member_id);
/* Summarizes the disk's problems in a few words; "" = none. */
void vxc_health_describe_disk_problems(const struct vxc_health *health, char *text, size_t size);

/* ---- sampling ---- */

/* Starts sampling the node every VXC_HEALTH_CHECK_MS. */
[[nodiscard]] int vxc_health_start(struct vxc_node *node, struct vxc_error *err);
void vxc_health_stop(struct vxc_node *node); /* safe if never started */

struct vxc_health_volume {
    uint64_t free_bytes, total_bytes; /* for this user; 0 = not known */
};
/* The space of the data directory's volume. Reclaimable log counts as free. */
struct vxc_health_volume vxc_health_volume(const struct vxc_node *node);

#endif
