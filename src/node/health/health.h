/* What a disk and the other members do that somebody has to look at: told once when it begins and
 * once when it ends, whatever happens in between, and shown in the status.
 *
 *   disk_full      there is no room for what grows the data     … disk_has_room
 *   disk_slow      flushes of the log take very long            … disk_well
 *   disk_low       there will be none soon                      … disk_enough
 *   bound_near     the same of connections, sessions, memory …  … bound_far
 *   no_primary     nobody leads                                 … primary_found
 *   member_silent  nothing is heard of a member                 … member_heard
 *   member_behind  a member does not keep up                    … member_caught_up
 *   site_behind    the lag of a standby site is high or unknown … site_caught_up
 *   reader_pins    another process reads an old state and keeps its pages from being used again, so
 *                  that the file grows                          … reader_gone
 *   clock_jumped   somebody has set the clock of the machine
 *
 * Somebody looks every VXC_HEALTH_LOOK_MS (vxc_health_look) and says what there is to see; the
 * judgement is made of that and of the time that is given with it, and of nothing else. The
 * thresholds are those of the health rules (node/diagnosis/thresholds.h).
 *
 * Private to src/node; loop thread only.
 */
#ifndef VXC_NODE_HEALTH_HEALTH_H
#define VXC_NODE_HEALTH_HEALTH_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/log/logger.h"
#include "consensus/engine/configuration.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_health;
struct vxc_node;

/* ---- the judgement ---- */

struct vxc_health_member {
    uint64_t id;
    bool absent;          /* not connected, or without an answer for longer than it should need */
    uint64_t match_index; /* how far its log goes, as the primary knows */
    uint64_t lag_ms;      /* likewise; UINT64_MAX = unknown */
    bool is_voter;
    const char *site; /* borrowed; NULL = unknown */
};

struct vxc_health_site {
    const char *name; /* borrowed */
    uint64_t lag_ms;  /* UINT64_MAX = unknown */
};

enum { VXC_HEALTH_BOUNDS_MAX = 4 };

struct vxc_health_bound {
    const char *name;     /* as in the status */
    uint64_t used, limit; /* limit 0 = nothing is known of it */
};

struct vxc_health_paging {
    uint64_t reads_total;      /* disk reads that the event loop or a commit has waited for */
    uint64_t stalled_us_total; /* how long the event loop has waited for them */
    uint64_t resident_bytes;   /* of the files that the process maps; 0 = unknown */
};

/* What there is to see at one moment. */
struct vxc_health_sight {
    const char *data;          /* the data directory */
    bool no_space;             /* at this moment */
    bool is_limited_by_map;    /* the state cannot use the free disk space */
    uint64_t lacks_total;      /* tries to get room that found none, also between two looks */
    uint64_t free_bytes;       /* of the volume, for this user */
    uint64_t volume_bytes;     /* 0 = not known */
    int lack;                  /* VXC_ENOSPC; VXC_ENOMEM when it is memory that is missing */
    uint64_t flush_us;         /* the longest flush of late, one that is under way included */
    uint64_t state_stalled_ms; /* how long the state file has hung; 0 = it does not */
    int reader_pid;            /* who reads the oldest state; 0 = nobody */
    uint64_t reader_state;     /* which state that is */
    uint64_t pinned_bytes;   /* what the reader pins; asked for when it has stood still for long */
    int reader_process;      /* which process that is here; 0 = one of another container */
    const char *reader_name; /* its program; "" = not known */
    struct vxc_health_paging paging;
    struct vxc_health_bound bounds[VXC_HEALTH_BOUNDS_MAX];
    struct vxc_health_bound fullest_limit; /* of a tenant */
    int64_t wall_ahead_ms; /* the clock on the wall, seen from the one that never goes back */
    bool leaderless;       /* there are others, and none is known to be the primary */
    uint64_t primary_id;
    uint64_t commit_index; /* of the primary; 0 on others */
    bool has_uncommitted;  /* it is the primary, and has entries that are not committed */
    bool writes_wait;      /* it is the primary, and delays new writes */
    uint32_t member_count;
    struct vxc_health_member members[VXC_CONFIGURATION_MEMBERS_MAX]; /* the others */
    uint32_t site_count;                                             /* 0 except on the primary */
    struct vxc_health_site sites[VXC_CONFIGURATION_MEMBERS_MAX];     /* those without voters */
};

struct vxc_health *vxc_health_create(const struct vxc_logger *logger); /* NULL = no memory */
void vxc_health_free(struct vxc_health *health);                       /* NULL is fine */

/* Has this reader stood still for so long that it is worth to count what it pins? */
bool vxc_health_wants_pinned(const struct vxc_health *health, int pid, uint64_t state,
                             uint64_t now_ms);
void vxc_health_judge(struct vxc_health *health, const struct vxc_health_sight *sight,
                      uint64_t now_ms);

/* ---- for the status ---- */

/* For how long, in ms; 0 = it is not so. */
uint64_t vxc_health_full_ms(const struct vxc_health *health, uint64_t now_ms);
/* Slow flushes of the log, or a state file that hangs. */
uint64_t vxc_health_slow_ms(const struct vxc_health *health, uint64_t now_ms);
/* The primary has delayed writes or committed none of its entries. */
uint64_t vxc_health_write_delay_ms(const struct vxc_health *health, uint64_t now_ms);
/* The working set has exceeded memory. */
uint64_t vxc_health_paging_ms(const struct vxc_health *health, uint64_t now_ms);
/* The tenant limit with the highest usage; known only on the primary. */
const struct vxc_health_bound *vxc_health_fullest_limit(const struct vxc_health *health);
bool vxc_health_is_silent(const struct vxc_health *health, uint64_t member_id);
/* All that is wrong with the disk, in a few words for a table; "" = nothing. */
void vxc_health_describe(const struct vxc_health *health, char *text, size_t size);

/* ---- the look ---- */

/* Looks at the node from now on, every VXC_HEALTH_LOOK_MS. */
int vxc_health_begin(struct vxc_node *node, struct vxc_error *err);
void vxc_health_end(struct vxc_node *node); /* one that was not begun is fine */

struct vxc_health_volume {
    uint64_t free_bytes, total_bytes; /* for this user; 0 = not known */
};
/* Of the data directory. Log that is released when space is needed counts as free. */
struct vxc_health_volume vxc_health_volume(const struct vxc_node *node);

#endif
