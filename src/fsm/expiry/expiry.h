/* Expiry of map entries from state format 6 on, as the other layers see it.
 *
 * An entry becomes invisible, and its expiry event is sent, when the horizon passes its deadline
 * (horizon.h). From format 7 on, an entry of a map without a watch needs only the stamp to pass.
 * Its row is removed later, by the first of these:
 *
 *   - the start of a log entry without VXC_ENTRY_DEFERS_EXPIRY, which removes the oldest few;
 *   - an EXPIRE command, with which the primary paces the removal of a backlog;
 *   - a write to its key, or a clear or destroy of its map.
 *
 * Sizes and tenant limits exclude the backlog. Each member counts it in memory by reading the
 * deadlines in order. Whatever needs the count completes it first, so results never depend on how
 * far a member has come; callers use the functions below only to keep that off a single turn. */
#ifndef VXC_FSM_EXPIRY_EXPIRY_H
#define VXC_FSM_EXPIRY_EXPIRY_H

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
    /* Bytes of memory beyond which the backlog is counted only on demand. That is 350,000 distinct
     * deadlines or 30,000 maps. */
    VXC_EXPIRY_COUNT_BYTES_MAX = 8 * VXC_MIB,
    /* Expired entries that a waiting scan passes per turn: a sixteenth of the work for reads. */
    VXC_EXPIRY_SKIP_ROWS = 1000,
};

/* Entries that are due and counted, but not yet removed. */
uint64_t vxc_fsm_expired_rows(const struct vxc_fsm *fsm);
/* Whether such rows may remain, counted or not. */
bool vxc_fsm_has_expired(const struct vxc_fsm *fsm);
/* Whether entries that are due wait for their events or for the disk. */
bool vxc_fsm_expiry_is_behind(const struct vxc_fsm *fsm);
/* Whether the query could return an entry that was due by this time, but waits for its event. */
bool vxc_fsm_query_is_late(struct vxc_fsm *fsm, const struct vxc_command *query, uint64_t time_ms);

/* Whether a query of this operation may need the next function. */
bool vxc_fsm_query_may_await_count(const struct vxc_fsm *fsm, uint16_t op);
/* Whether it would have to complete the count. If so, the calls of vxc_fsm_count_reclaimable() will
 * complete it. */
bool vxc_fsm_query_awaits_count(struct vxc_fsm *fsm, const struct vxc_command *query);

/* Whether enough rows are absent for a query of this operation to need the next function. */
bool vxc_fsm_scan_may_wait(const struct vxc_fsm *fsm, uint16_t op);
/* Passes some of the expired or marked rows before the first row of its page. True if more may
 * follow, which the query would otherwise have to pass all at once. */
bool vxc_fsm_scan_must_wait(struct vxc_fsm *fsm, const struct vxc_command *query);

#endif
