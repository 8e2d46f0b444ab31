/* Write-behind: when changed rows are frozen and handed to the store, and what follows from that.
 *
 * A freeze happens at an entry boundary, and one commit runs at a time. Only a checkpoint freezes
 * while a commit runs. Otherwise:
 *
 *   by size  at a quarter of the budget for changed rows, and while the log is replayed only at
 *            half of it, so that the node is ready sooner; at an eighth of the budget for the log,
 *            which bounds the replay after a crash; and when the commit would need all the
 *            memory of its budget. Apply then waits until the commit can begin
 *   by age   VXC_WRITE_BEHIND_IDLE_MS after the newest change: the node is idle. Each commit is flushed,
 *            and a flush of the log waits for the pages that it writes; so while changes go on, one
 *            comes when the oldest change is VXC_WRITE_BEHIND_TRICKLE_MS old, and is paced
 *            (vxc_store_pace) while that load lasts. With many changed rows, most of the cost is
 *            per page, so the age grows with the pages that the commit would rewrite
 *
 * Truncation: when what is committed is VXC_SYNC_LOG_BYTES of log ahead of the last sync, and at a
 * clean stop, the store is synced. What the sync covers becomes the log's base, and the caller cuts
 * engine and log there.
 *
 * Pacing: while a commit runs and changed and frozen rows fill more than half of their budget, or
 * the log that is not synced half of its own, less is read from clients, from 100 down to 0
 * percent. So the load settles where the store drains. Rows removed with a session do not count:
 * clients cannot repeat that load, and pings must be read while it is committed.
 *
 * `--apply each`, the reference mode, freezes and waits after every command instead.
 */
#ifndef VXC_CONSENSUS_DISK_WRITE_BEHIND_H
#define VXC_CONSENSUS_DISK_WRITE_BEHIND_H

#include "base/budget.h"
#include "base/bytes.h"
#include "base/error.h"
#include "fsm/fsm.h"
#include "storage/log/log.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    VXC_WRITE_BEHIND_MANY_ROWS =
        10000, /* more than one client changes that waits for each answer */
    VXC_WRITE_BEHIND_TRICKLE_MS =
        1500, /* dump tools see a value at most this and one commit later */
    /* the same under load: the time to rewrite the changed pages at this rate, within bounds */
    VXC_WRITE_BEHIND_BYTES_PER_S = 64 * 1024 * 1024,
    VXC_WRITE_BEHIND_LOADED_MS_MIN = 5000,
    VXC_WRITE_BEHIND_LOADED_MS_MAX = 20000, /* below VXC_LOG_RECYCLE_MS */
    VXC_WRITE_BEHIND_TICKS_MS = 600000, /* for entries that change no row: a replay of 300 ticks */
    VXC_WRITE_BEHIND_LOOK_MS = 100, /* between looks at the store's statistics, which are costly */
    VXC_SYNC_LOG_BYTES = 32 * 1024 * 1024, /* bytes of log between syncs: half the trailing part */
};

/* What is remembered of a frozen batch until its commit is collected. */
struct vxc_write_behind_batch {
    uint64_t logged_bytes;   /* when it was frozen */
    uint64_t released_bytes; /* vxc_fsm_released_bytes(), likewise */
    bool is_checkpoint;
};

struct vxc_write_behind {
    struct vxc_table *table; /* borrowed, as all of these */
    struct vxc_store *store;
    struct vxc_fsm *fsm;
    const struct vxc_budget *budget;
    uint64_t idle_ms;        /* VXC_WRITE_BEHIND_IDLE_MS, if nobody wanted another */
    uint64_t sync_log_bytes; /* VXC_SYNC_LOG_BYTES, likewise */
    uint64_t page_size;      /* bytes; of the state file */

    /* set by replica/space.c */
    uint64_t disk_commit_bytes; /* of pages that one commit has disk space for */
    bool syncs_always;          /* after every commit, so that the log can drop a segment */

    /* what is applied, beside what the state machine knows itself */
    struct vxc_buffer configuration; /* newest committed one that is applied */
    uint64_t configuration_index;
    uint64_t applied_ms;  /* when the oldest entry not yet frozen was applied; 0 = none */
    uint64_t newest_ms;   /* when the newest one was */
    bool only_ticks;      /* none of them has changed a row */
    uint64_t state_bytes; /* of the pages in use after the last commit */
    uint64_t wanted;      /* somebody waits for a commit of this entry; 0 = nobody does */

    /* what the store has */
    struct vxc_write_behind_batch batches[VXC_TABLE_FROZEN_MAX]; /* as in the table: oldest first */
    struct vxc_log_base committed;                               /* in the last commit */
    struct vxc_log_base syncing;         /* of the sync under way; index 0 = none */
    struct vxc_log_base synced;          /* safe against a power cut; index 0 = none in this life */
    struct vxc_buffer configurations[3]; /* owned bytes of the three above */
    uint64_t logged_bytes;               /* log written in this life … */
    uint64_t logged_at[4];               /* … at each of those, and at the last freeze */
    uint64_t released_committed;         /* vxc_fsm_released_bytes() of the last commit */
    uint64_t merged_ms;                  /* a commit without space with later changes */
    uint64_t looked_ms;                  /* at the statistics below */
    /* the node is not ready: what it replays is in the log, and commits only delay */
    bool replaying;
    bool no_space;           /* the store keeps its frozen rows and tries again */
    bool paced;              /* the running commit may pause */
    uint64_t paced_until_ms; /* after this, it is no longer slow on purpose */

    uint64_t checkpoint_index; /* of the last one that was committed; 0 = none in this life */
    uint64_t checkpoint_digest;
};

/* Reads where the store stands. idle_ms, sync_log_bytes: 0 = the usual. VXC_ENOMEM. */
int vxc_write_behind_init(struct vxc_write_behind *freeze, struct vxc_table *table,
                          struct vxc_store *store, struct vxc_fsm *fsm,
                          const struct vxc_budget *budget, uint64_t idle_ms,
                          uint64_t sync_log_bytes);
void vxc_write_behind_deinit(struct vxc_write_behind *freeze);

/* ---- what happens to the state ---- */

/* A configuration entry is applied. */
void vxc_write_behind_configure(struct vxc_write_behind *freeze, uint64_t index,
                                struct vxc_slice configuration);
/* A whole entry is applied. */
void vxc_write_behind_applied(struct vxc_write_behind *freeze, uint64_t now_ms);
/* The same for an entry that has only advanced the cluster time. */
void vxc_write_behind_ticked(struct vxc_write_behind *freeze, uint64_t now_ms);
/* Bytes were handed to the log. */
void vxc_write_behind_logged(struct vxc_write_behind *freeze, uint64_t bytes);

/* ---- work ---- */

/* Makes a commit of this entry, which is applied, due with the next turn that no commit runs in. */
void vxc_write_behind_want(struct vxc_write_behind *freeze, uint64_t index);
/* The last applied entry is a checkpoint: freezes exactly that state and queues its commit. The
 * digest is there once that is collected. Never waits: with a full queue, or a store without space,
 * this checkpoint gets no digest here. */
void vxc_write_behind_checkpoint(struct vxc_write_behind *freeze);
/* Starts what is due; returns ms until it wants to be called again. */
uint64_t vxc_write_behind_turn(struct vxc_write_behind *freeze, uint64_t now_ms);
/* Starts a commit if there is as much as the size rule wants (between entries of a long replay). */
void vxc_write_behind_by_size(struct vxc_write_behind *freeze);
/* The dirty rows fill a commit and the previous one still runs: no further entry may be applied.
 * Never without disk space, when the entries that free some must be applied. */
bool vxc_write_behind_holds_apply(const struct vxc_write_behind *freeze);
/* Whether deleting this many scattered rows would fill a commit. */
bool vxc_write_behind_deletes_fill_commit(const struct vxc_write_behind *freeze, uint64_t rows);
/* Whether it is close to that, or to another limit, with so many more changes. */
bool vxc_write_behind_is_congested(const struct vxc_write_behind *freeze, uint64_t rows,
                                   uint64_t bytes);
/* Collects what the store has finished. */
void vxc_write_behind_collect(struct vxc_write_behind *freeze);

/* Commits all that is applied and waits. False: no space, the rows stay in memory (and the log). */
bool vxc_write_behind_settle(struct vxc_write_behind *freeze);
/* Settles and syncs. */
bool vxc_write_behind_sync(struct vxc_write_behind *freeze);
/* Reference mode: commits the state after a command or an entry and waits. Without space it waits a
 * while for some and then ends the process. */
void vxc_write_behind_each(struct vxc_write_behind *freeze);

/* ---- inspection ---- */

/* The last entry up to which the store has every changed row. */
uint64_t vxc_write_behind_rows_index(const struct vxc_write_behind *freeze);

/* A commit or a sync is running, and is not waiting for disk space. */
bool vxc_write_behind_awaits_disk(const struct vxc_write_behind *freeze);

/* Log that the state on disk lacks. */
uint64_t vxc_write_behind_unsynced_log_bytes(const struct vxc_write_behind *freeze);

/* 0…100, see replica.h. */
int vxc_write_behind_admission_percent(const struct vxc_write_behind *freeze);

/* Dirty and frozen rows have reached their bound: nothing that grows is taken any more. */
bool vxc_write_behind_is_full(const struct vxc_write_behind *freeze);

#endif
