/* Expiry of map entries from state format 6 on: the interface for other layers.
 *
 * An entry becomes invisible, and its expiry event is sent, when the expiry horizon, a position in
 * the ordered deadlines, passes its deadline (horizon.h). From format 7 on, entries of unwatched
 * maps expire as soon as they are due. An expired entry's row is removed later, by the first of
 * these:
 *
 *   - the start of a log entry without VXC_ENTRY_DEFERS_EXPIRY, which removes the oldest few;
 *   - an EXPIRE command, which the primary proposes to work off a backlog;
 *   - a write to its key, or a clear or destroy of its map.
 *
 * Sizes and tenant limits exclude the backlog. Each member counts it in memory by reading the
 * deadlines in order. An operation that needs the count completes it first, so results never depend
 * on a member's progress. The functions below only spread that work over several turns.
 */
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
    /* VXC_ENTRY_SLOWS_EXPIRY divides the deadline and event limits by this. Reading the entries for
     * 25 events takes 50 ms at 500 IOPS. Part of state format 6. */
    VXC_EXPIRY_SLOW_DIVISOR = 40,
    /* Bytes of memory beyond which the backlog is counted only on demand. That is 350,000 distinct
     * deadlines or 30,000 maps. */
    VXC_EXPIRY_COUNT_BYTES_MAX = 8 * VXC_MIB,
    /* Expired entries that a waiting scan skips per turn: a sixteenth of the read budget. */
    VXC_EXPIRY_SKIP_ROWS = 1000,
};

/* Entries that are due and counted, but not yet removed. */
uint64_t vxc_fsm_expired_rows(const struct vxc_fsm *fsm);
/* Whether any expired rows may remain, counted or not. */
bool vxc_fsm_has_expired_rows(const struct vxc_fsm *fsm);
/* Whether due entries are waiting for their events or for the disk. */
bool vxc_fsm_expiry_is_behind(const struct vxc_fsm *fsm);
/* Whether the query could return an entry that is due by `time_ms` but awaits its expiry event. */
bool vxc_fsm_query_sees_overdue_entry(struct vxc_fsm *fsm, const struct vxc_command *query,
                                      uint64_t time_ms);

/* Cheap precheck for vxc_fsm_query_awaits_expired_count(). */
bool vxc_fsm_op_may_await_expired_count(const struct vxc_fsm *fsm, uint16_t op);
/* Whether the query must wait until expired entries are counted. If so, vxc_fsm_count_reclaimable()
 * will complete the count. */
bool vxc_fsm_query_awaits_expired_count(struct vxc_fsm *fsm, const struct vxc_command *query);

/* Cheap precheck for vxc_fsm_scan_needs_more_turns(): whether enough rows are absent. */
bool vxc_fsm_scan_may_need_more_turns(const struct vxc_fsm *fsm, uint16_t op);
/* Skips some of the expired or marked rows at the start of the query's page. True if more may
 * follow, so the query should wait. */
bool vxc_fsm_scan_needs_more_turns(struct vxc_fsm *fsm, const struct vxc_command *query);

#endif
