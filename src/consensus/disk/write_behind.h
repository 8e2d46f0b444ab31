/* Write-behind: decides when changed rows are frozen and committed to the store, and when the store
 * is synced.
 *
 * A freeze happens at an entry boundary, and one commit runs at a time. Only a checkpoint freezes
 * while a commit runs. The other triggers are:
 *
 * - Size: a quarter of the budget for changed rows (half during replay, so that the node is ready
 *   sooner); an eighth of the log budget, which bounds the replay after a crash; or a commit that
 *   would need its whole memory budget. In the last case, apply waits until the commit can begin.
 * - Age: VXC_WRITE_BEHIND_IDLE_MS after the newest change. Each commit is flushed, which delays
 *   flushes of the log. So under continuous load, a commit starts only when the oldest change is
 *   VXC_WRITE_BEHIND_TRICKLE_MS old, and is paced (vxc_store_set_commit_pacing) if the load is
 *   light. With many changed rows, most of the cost is per page, so the age limit grows with the
 *   pages to rewrite.
 *
 * Truncation: the store is synced when its commits are VXC_SYNC_LOG_BYTES of log ahead of the last
 * sync, and at a clean shutdown. The synced index becomes the log's base, at which the caller trims
 * the engine and the log.
 *
 * Backpressure: the admission percentage falls from 100 to 0 once changed and frozen rows exceed
 * half of their budget during a commit, or the unsynced log exceeds half of its budget. At 50,
 * heavy writers wait for the store; at 0, only removals are accepted. Rows removed with a session
 * do not count: clients cannot repeat that load.
 *
 * `--apply each`, the reference mode, instead commits and waits after every command.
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

#include <stdint.h>

enum {
    /* changed rows that indicate a heavy load: more than a sequential client produces per commit */
    VXC_WRITE_BEHIND_MANY_ROWS = 10000,
    VXC_WRITE_BEHIND_TRICKLE_MS =
        1500, /* dump tools see a change after at most this time plus one commit */
    /* Under heavy load, the age limit is the time to rewrite the changed pages at this rate, within
     * the next two limits. */
    VXC_WRITE_BEHIND_BYTES_PER_S = 64 * 1024 * 1024,
    VXC_WRITE_BEHIND_LOADED_MS_MIN = 5000,
    /* limit on the age of uncommitted changes; below VXC_LOG_RECYCLE_MS */
    VXC_WRITE_BEHIND_LOADED_MS_MAX = 20000,
    /* how long entries that only advance the time may stay uncommitted; a restart replays about 300
     * of them */
    VXC_WRITE_BEHIND_TICKS_MS = 600000,
    VXC_WRITE_BEHIND_POLL_MS = 100, /* between reads of the store's statistics, which are costly */
    VXC_SYNC_LOG_BYTES = 32 * 1024 * 1024, /* log bytes between syncs: half of the trailing log */
};

/* Bookkeeping for a frozen batch until its commit is collected. */
struct vxc_write_behind_batch {
    uint64_t logged_bytes;   /* log bytes written when the batch was frozen */
    uint64_t released_bytes; /* vxc_fsm_session_cleanup_bytes() at the freeze */
    bool is_checkpoint;
};

struct vxc_write_behind {
    struct vxc_table *table; /* borrowed, like the next three */
    struct vxc_store *store;
    struct vxc_fsm *fsm;
    const struct vxc_budget *budget;
    uint64_t idle_ms;        /* default: VXC_WRITE_BEHIND_IDLE_MS */
    uint64_t sync_log_bytes; /* default: VXC_SYNC_LOG_BYTES */
    uint64_t page_size;      /* of the state file, in bytes */

    /* set by replica/space.c */
    uint64_t disk_commit_bytes; /* bytes of pages for which one commit has disk space */
    bool syncs_always;          /* sync after every commit, so that the log can drop a segment */

    /* the applied Raft configuration, which the state machine does not track */
    struct vxc_buffer configuration;
    uint64_t configuration_index;
    uint64_t oldest_ms;       /* when the oldest unfrozen entry was applied; 0 = none */
    uint64_t newest_ms;       /* when the newest entry was applied */
    bool only_ticks;          /* no unfrozen entry has changed a row */
    uint64_t state_bytes;     /* size of the pages in use after the last commit */
    uint64_t requested_index; /* a caller awaits the commit of this entry; 0 = none */

    /* progress of the store */
    struct vxc_write_behind_batch batches[VXC_TABLE_FROZEN_MAX]; /* oldest first, as in the table */
    struct vxc_log_base committed;                               /* the last commit */
    struct vxc_log_base syncing; /* the sync in progress; index 0 = none */
    struct vxc_log_base synced;  /* survives a power loss; index 0 = no sync since startup */
    /* storage for the Raft configurations of `committed`, `syncing` and `synced` */
    struct vxc_buffer configurations[3];
    uint64_t logged_bytes; /* log bytes written since startup */
    /* `logged_bytes` as of `committed`, `syncing`, `synced` and the last freeze */
    uint64_t logged_at[4];
    uint64_t released_committed; /* vxc_fsm_session_cleanup_bytes() of the last commit */
    uint64_t merged_ms; /* when a commit that lacked space was last merged with later changes */
    uint64_t polled_ms; /* when the store's statistics were last read */
    /* the node is not ready yet, and commits would only delay its replay */
    bool replaying;
    bool no_space; /* a commit lacks disk space; the store keeps the frozen rows and retries */
    bool paced;    /* the running commit may pause */
    uint64_t paced_until_ms; /* pacing of the running commit stops at this time */

    uint64_t checkpoint_index; /* the last committed checkpoint; 0 = none since startup */
    uint64_t checkpoint_digest;
};

/* Reads the position of the store's last commit. `idle_ms`, `sync_log_bytes`: 0 = default. Can fail
 * with VXC_ENOMEM. */
[[nodiscard]] int vxc_write_behind_init(struct vxc_write_behind *write_behind,
                                        struct vxc_table *table, struct vxc_store *store,
                                        struct vxc_fsm *fsm, const struct vxc_budget *budget,
                                        uint64_t idle_ms, uint64_t sync_log_bytes);
void vxc_write_behind_deinit(struct vxc_write_behind *write_behind);

/* ---- notifications ---- */

/* Call when a configuration entry has been applied. */
void vxc_write_behind_on_configuration(struct vxc_write_behind *write_behind, uint64_t index,
                                       struct vxc_slice configuration);
/* Call when a whole entry has been applied. */
void vxc_write_behind_on_applied(struct vxc_write_behind *write_behind, uint64_t now_ms);
/* Replaces vxc_write_behind_on_applied() for an entry that only advanced the cluster time. */
void vxc_write_behind_on_tick(struct vxc_write_behind *write_behind, uint64_t now_ms);
/* Call when bytes have been appended to the log. */
void vxc_write_behind_on_logged(struct vxc_write_behind *write_behind, uint64_t bytes);

/* ---- commits and syncs ---- */

/* Requests a commit of the applied entry `index`, as soon as no other commit is running. */
void vxc_write_behind_request_commit(struct vxc_write_behind *write_behind, uint64_t index);
/* Call after applying a checkpoint entry: freezes exactly that state and queues its commit. The
 * digest is available once the commit is collected. Never waits: if the queue is full or the store
 * has no space, this node skips the checkpoint. */
void vxc_write_behind_checkpoint(struct vxc_write_behind *write_behind);
/* Starts a commit or sync that is due. Returns the milliseconds until the next call. */
uint64_t vxc_write_behind_turn(struct vxc_write_behind *write_behind, uint64_t now_ms);
/* Starts a commit if the size trigger is reached. Called between the entries of a long replay. */
void vxc_write_behind_commit_if_large(struct vxc_write_behind *write_behind);
/* Whether apply must wait, because the dirty rows fill a commit while the previous one is running.
 * False without disk space, since the entries that free space must be applied. */
bool vxc_write_behind_blocks_apply(const struct vxc_write_behind *write_behind);
/* Table memory of a deleted row with a typical key, until its commit. */
constexpr uint64_t VXC_DELETED_ROW_BYTES = 128;
/* Whether deleting this many scattered rows would fill a commit. */
bool vxc_write_behind_deletes_fill_commit(const struct vxc_write_behind *write_behind,
                                          uint64_t rows);
/* Whether `rows` and `bytes` more changes would come close to blocking apply or to a budget
 * limit. */
bool vxc_write_behind_is_congested(const struct vxc_write_behind *write_behind, uint64_t rows,
                                   uint64_t bytes);
void vxc_write_behind_collect_finished(struct vxc_write_behind *write_behind);

/* Commits all applied entries and waits. Returns false if there is no space or another process
 * blocks the commit; the rows then stay in memory and in the log. */
bool vxc_write_behind_commit_and_wait(struct vxc_write_behind *write_behind);
/* Like vxc_write_behind_commit_and_wait(), and then syncs the store and waits. */
bool vxc_write_behind_sync(struct vxc_write_behind *write_behind);
/* For `--apply each`: commits after a command or an entry, and waits. Exits the process if a disk
 * space shortage persists. */
void vxc_write_behind_commit_or_exit(struct vxc_write_behind *write_behind);

/* ---- inspection ---- */

/* The last entry up to which the store has every changed row. */
uint64_t vxc_write_behind_stored_index(const struct vxc_write_behind *write_behind);

/* Whether a commit or a sync is running and does not lack disk space. */
bool vxc_write_behind_awaits_disk(const struct vxc_write_behind *write_behind);

/* Bytes of log that the synced state does not cover. */
uint64_t vxc_write_behind_unsynced_log_bytes(const struct vxc_write_behind *write_behind);

/* 100 until the unsynced log or, during a commit, the changed rows use half of their budget, then
 * falling to 0. */
int vxc_write_behind_admission_percent(const struct vxc_write_behind *write_behind);

/* Whether the changed rows or the unsynced log have reached their budget, so that no growth is
 * accepted. */
bool vxc_write_behind_is_full(const struct vxc_write_behind *write_behind);

#endif
