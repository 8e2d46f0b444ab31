/* Expiry of map entries from state format 6 on, as the other layers see it.
 *
 * An entry becomes invisible, and its expiry event is sent, when the horizon passes its deadline
 * (horizon.h). Its row is removed later, by the first of these:
 *
 *   - the start of a log entry without VXC_ENTRY_DEFERS_EXPIRY, which removes the oldest few;
 *   - an EXPIRE command, with which the primary paces the removal of a backlog;
 *   - a write to its key, or a clear or destroy of its map.
 *
 * Sizes and tenant limits exclude the backlog. Each member counts it in memory by reading the
 * deadlines in order. Whatever needs the count completes it first, so results never depend on how
 * far a member has come; callers use the functions below only to keep that off a single turn. */
#ifndef VXC_FSM_EXPIRY_H
#define VXC_FSM_EXPIRY_H

#include "fsm/fsm.h"

enum {
    /* Rows removed at the start of a log entry: enough for a steady load, and few enough that the
     * entries in flight when a mass expiry begins do not fill a commit. Part of state format 6. */
    VXC_EXPIRY_ROWS_PER_ENTRY = 64,
    /* Deadlines that a log entry examines for watched entries, which takes a few milliseconds. Part
     * of state format 6. */
    VXC_EXPIRY_SCAN_ROWS_PER_ENTRY = 16000,
    /* With VXC_ENTRY_SLOWS_EXPIRY, those and the events are divided by this. Reading the entries
     * for 25 events takes 50 ms at 500 IOPS. Part of state format 6. */
    VXC_EXPIRY_SLOW_DIVISOR = 40,
    /* Bytes of memory beyond which the backlog is counted only on demand. That is 500,000 distinct
     * deadlines or 30,000 maps. */
    VXC_EXPIRY_COUNT_BYTES_MAX = 8 * VXC_MIB,
    /* Expired entries that a waiting scan passes per turn: a sixteenth of the work for reads. */
    VXC_EXPIRY_SKIP_ROWS = 1000,
};

struct vxc_expiry_stats {
    uint64_t backlog_rows;     /* expired and counted, but not yet removed */
    uint64_t added_total;      /* entries that got a TTL, since this process loaded the state */
    uint64_t removed_total;    /* by log entries and EXPIRE commands, likewise */
    uint64_t examined_total;   /* rows that were needed for removals and events … */
    uint64_t stalled_us_total; /* … and the time that prefetching them waited for the disk */
};

struct vxc_expiry_stats vxc_fsm_expiry_stats(const struct vxc_fsm *fsm);
/* Whether expired rows may remain, counted or not. */
bool vxc_fsm_has_expired(const struct vxc_fsm *fsm);
/* Whether entries that are due wait for their events or for the disk. */
bool vxc_fsm_expiry_is_behind(const struct vxc_fsm *fsm);

/* Counts for a part of one turn. True if it should be called again. */
bool vxc_fsm_count_expired(struct vxc_fsm *fsm);
/* Whether a query of this operation would have to complete the count. If so, the calls of
 * vxc_fsm_count_expired() will complete it. */
bool vxc_fsm_query_awaits_count(struct vxc_fsm *fsm, uint16_t op);

/* Whether the backlog is large enough for a MAP_SCAN to need the next function. */
bool vxc_fsm_scans_may_wait(const struct vxc_fsm *fsm);
/* Passes some of the expired entries before the first row of its page. True if more may follow,
 * which the query would otherwise have to pass all at once. */
bool vxc_fsm_scan_must_wait(struct vxc_fsm *fsm, const struct vxc_command *query);

/* Selects up to `rows` of the backlog, in equal shares for the namespaces and for the maps of each,
 * and passes them to `propose` as EXPIRE commands, which are borrowed during the call. A further
 * call selects the same rows until these are applied. */
void vxc_fsm_plan_expiry(struct vxc_fsm *fsm, uint64_t rows, void *data,
                         void (*propose)(void *data, const struct vxc_command *command));

#endif
