/* The budget for removing expired and marked rows (fsm/expiry/reclaim.h).
 *
 * The primary removes one window of rows, proposes a checkpoint, and continues when the voters have
 * committed it to LMDB and their disks have been idle for as long again. A window fills at most
 * half a commit, so apply does not wait because of it, and it grows while commits are fast.
 *
 * Writes add to the budget: each new TTL pays for one removal, so a sustained load cannot outrun
 * the removal, and is slowed by its full cost like any other.
 *
 * While a client waits for a removal, each batch follows the previous one regardless of the budget,
 * as fast as the primary's own commits allow. */
#include "consensus/replica/internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "base/timing/duty_cycle.h"
#include "fsm/prefetch.h"

enum {
    WORK_PER_ROW = 16, /* units of apply work, so that a batch takes about one turn */
    /* removal batches per checkpoint, and in flight; a larger commit saves few page writes */
    BATCHES_MAX = 64,
    /* removals per checkpoint double if a commit is faster than this, and otherwise halve */
    COMMIT_MS_SLOW = 1000,
    /* A voter that takes longer is not awaited again until it has committed that checkpoint. */
    COMMIT_MS_MAX = 5000,
    /* this many client commands allow one more removal, because any load also slows the
     * checkpoints */
    COMMANDS_PER_ROW = 8,
    CREDIT_MS = 500, /* removal budget added by writes stays valid for one to two such periods */
    RETRY_MS = 100,
    AWAITED_ROWS_PER_ITEM = 3, /* a registration changes its row, its owner's and its address's */
    STALL_US_MAX =
        50000, /* how long a write may wait behind expired rows that are read from disk */
};

static uint64_t rows_awaiting_removal(const struct vxc_replica *replica)
{
    return vxc_min_u64(vxc_fsm_rows_ready_to_reclaim(replica->options.fsm), UINT64_MAX / 2);
}

static uint64_t rows_per_removal_batch(const struct vxc_replica *replica)
{
    return vxc_min_u64(VXC_REAP_ROWS_PER_ENTRY, replica->options.apply_work / WORK_PER_ROW + 1);
}

/* The expired rows that can be read from disk within STALL_US_MAX. Their cost is unknown at first,
 * so a node that has been waiting for its disk starts with a few. */
static uint64_t rows_within_read_time_limit(const struct vxc_replica *replica)
{
    const struct vxc_replica_row_removal_budget *e = &replica->reclaim;

    if (vxc_fsm_disk_stall_us(replica->options.fsm) < STALL_US_MAX ||
        VXC_PLANTED(expiry_ignores_stalls)) {
        return UINT64_MAX;
    }
    return vxc_max_u64(e->examined_rows * STALL_US_MAX / (e->stalled_us + STALL_US_MAX / 2),
                       VXC_REAP_ROWS_PER_ENTRY / VXC_EXPIRY_SLOW_DIVISOR);
}

/* Limited by memory and disk space. A removal changes two rows. */
static uint64_t removals_per_checkpoint(const struct vxc_replica *replica)
{
    uint64_t rows = replica->reclaim.window_batches * rows_per_removal_batch(replica);

    while (rows > VXC_EXPIRY_ROWS_PER_ENTRY &&
           vxc_write_behind_deletes_fill_commit(&replica->write_behind, 2 * (2 * rows))) {
        rows -= rows / 8;
    }
    return rows;
}

static void reset_budget_for_new_term(struct vxc_replica *replica)
{
    replica->reclaim = (struct vxc_replica_row_removal_budget){
        .term = replica->term,
        .window_batches = 1,
        .last_stats = vxc_fsm_reclaim_stats(replica->options.fsm),
        .credited_commands = replica->commands_total,
    };
    replica->reclaim.budget_rows = removals_per_checkpoint(replica);
}

static void update_removal_budget(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_row_removal_budget *e = &replica->reclaim;
    const struct vxc_reclaim_stats now = vxc_fsm_reclaim_stats(replica->options.fsm);
    const uint64_t share = (replica->commands_total - e->credited_commands) / COMMANDS_PER_ROW;
    const uint64_t earned =
        VXC_PLANTED(expiry_ignores_load) ? 0 : now.added - e->last_stats.added + share;

    e->budget_rows += earned;
    e->budget_rows -= vxc_min_u64(e->budget_rows, now.removed - e->last_stats.removed);
    e->earned_rows += earned;
    e->credited_commands += share * COMMANDS_PER_ROW;
    /* Keep only recently added budget: enough for a steady load, but a bulk load must not save up
     * budget and then expire all at once. */
    if (now_ms - e->period_ms >= CREDIT_MS) {
        const uint64_t periods = vxc_min_u64((now_ms - e->period_ms) / CREDIT_MS, 63);
        const uint64_t recent = periods == 1 ? e->period_rows : 0;

        e->budget_rows =
            vxc_min_u64(e->budget_rows, rows_awaiting_removal(replica) +
                                            removals_per_checkpoint(replica) + recent + earned);
        e->examined_rows >>= periods;
        e->stalled_us >>= periods;
        e->period_ms = now_ms;
        e->period_rows = 0;
    }
    e->period_rows += earned;
    e->examined_rows += now.examined - e->last_stats.examined;
    e->stalled_us += now.stalled_us - e->last_stats.stalled_us;
    e->last_stats = now;
    e->earned_rows = vxc_min_u64(e->earned_rows, e->budget_rows);
}

static bool followers_committed_checkpoint(const struct vxc_replica *replica)
{
    for (uint32_t i = 0; i < replica->committed.count; i++) {
        const uint64_t id = replica->committed.members[i].id;
        const struct vxc_replica_peer *peer = vxc_replica_peer(replica, id);

        if (replica->committed.members[i].role == VXC_MEMBER_VOTER && peer != NULL &&
            vxc_replica_member_is_up(replica, id) &&
            peer->digest_index >= replica->reclaim.missed_index &&
            peer->digest_index < replica->reclaim.checkpoint_index) {
            return VXC_PLANTED(expiry_ignores_followers);
        }
    }
    return true;
}

static void await_checkpoint(struct vxc_replica *replica, uint64_t now_ms)
{
    static const struct vxc_duty_cycle cycle = {.pause_ratio = VXC_RECLAIM_PAUSE_FACTOR,
                                                .pause_max = VXC_RECLAIM_PAUSE_MS_MAX};
    struct vxc_replica_row_removal_budget *e = &replica->reclaim;
    const uint64_t took_ms = now_ms - e->checkpoint_ms;

    /* A commit without disk space may succeed only after further removals. */
    if (replica->write_behind.no_space
            ? took_ms <= COMMIT_MS_SLOW
            : replica->write_behind.committed.index < e->checkpoint_index) {
        return;
    }
    if (!followers_committed_checkpoint(replica)) {
        if (took_ms < COMMIT_MS_MAX) {
            return;
        }
        e->missed_index = e->checkpoint_index;
    }
    e->window_batches = took_ms <= COMMIT_MS_SLOW ? vxc_min_u64(2 * e->window_batches, BATCHES_MAX)
                                                  : (e->window_batches + 1) / 2;
    e->checkpoint_index = 0;
    e->refill_ms = now_ms + vxc_duty_cycle_pause(&cycle, took_ms);
}

/* Returns the index of the entry that will contain the command, or 0 if it was rejected. */
static uint64_t propose(struct vxc_replica *replica, const struct vxc_command *command)
{
    if (vxc_replica_propose(replica, command, NULL) != 0) {
        replica->reclaim.retry_ms = vxc_replica_now_ms(replica) + RETRY_MS;
        return 0;
    }
    replica->reclaim.proposed_index = vxc_engine_last_index(replica->engine) + 1;
    return replica->reclaim.proposed_index;
}

static void propose_batch(void *data, const struct vxc_command *command)
{
    (void)propose(data, command); /* after a failure, the next plan selects these rows again */
}

/* The rows that may be removed now because a client waits for that. */
static uint64_t awaited_rows(const struct vxc_replica *replica)
{
    const uint64_t batch = rows_per_removal_batch(replica);
    const uint64_t changes = batch * AWAITED_ROWS_PER_ITEM;
    const bool is_awaited = vxc_fsm_has_awaited_marks(replica->options.fsm) ||
                            vxc_replica_has_write_waiting_for(replica, VXC_WAIT_QUOTA) ||
                            vxc_replica_has_write_waiting_for(replica, VXC_WAIT_RECLAIM);

    return is_awaited && !VXC_PLANTED(awaited_removal_is_paced) &&
                   !replica->write_behind.no_space &&
                   !vxc_write_behind_is_congested(&replica->write_behind, changes,
                                                  changes * VXC_DELETED_ROW_BYTES)
               ? batch
               : 0;
}

static void propose_row_removals(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_row_removal_budget *e = &replica->reclaim;
    const uint64_t batch = rows_per_removal_batch(replica);
    const uint64_t budget = VXC_PLANTED(expiry_without_budget)
                                ? UINT64_MAX
                                : vxc_max_u64(e->budget_rows, awaited_rows(replica));
    const uint64_t rows = vxc_min_u64(vxc_min_u64(budget, rows_within_read_time_limit(replica)),
                                      vxc_min_u64(batch + e->earned_rows, BATCHES_MAX * batch));

    e->earned_rows = 0;
    vxc_fsm_plan_reclaim(replica->options.fsm, rows, replica, propose_batch);
    if (rows == budget && rows < rows_awaiting_removal(replica) && e->checkpoint_index == 0 &&
        e->refill_ms == 0) {
        /* This EXPIRE command acts as a checkpoint, but unlike CHECKPOINT is accepted on a full
         * disk. */
        e->checkpoint_index = propose(replica, &(struct vxc_command){.op = VXC_OP_EXPIRE, .a = 1});
        e->checkpoint_ms = now_ms;
    }
}

/* The open entry is dropped if the log has run out of space. */
static void forget_dropped_proposals(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_row_removal_budget *e = &replica->reclaim;
    const uint64_t last_index =
        vxc_engine_last_index(replica->engine) + (replica->proposals.open_count > 0);

    if (e->proposed_index > last_index) {
        e->proposed_index = last_index;
        e->checkpoint_index = e->checkpoint_index > last_index ? 0 : e->checkpoint_index;
        e->retry_ms = now_ms + RETRY_MS;
    }
}

uint64_t vxc_replica_reclaim_dead_rows(struct vxc_replica *replica, uint64_t now_ms)
{
    struct vxc_replica_row_removal_budget *e = &replica->reclaim;
    const uint64_t wait_ms = vxc_fsm_count_reclaimable(replica->options.fsm) ? 0 : UINT64_MAX;

    if (!replica->ready) {
        return wait_ms;
    }
    if (e->term != replica->term) {
        reset_budget_for_new_term(replica);
    }
    update_removal_budget(replica, now_ms);
    forget_dropped_proposals(replica, now_ms);
    if (e->checkpoint_index != 0) {
        await_checkpoint(replica, now_ms);
    }
    if (e->refill_ms != 0 && now_ms >= e->refill_ms) {
        e->refill_ms = 0;
        e->budget_rows = vxc_max_u64(e->budget_rows, removals_per_checkpoint(replica));
    }
    if (rows_awaiting_removal(replica) == 0) {
        /* start small again: the next rows to remove may be slower to commit */
        e->window_batches = 1;
        return wait_ms;
    }
    if (replica->applied_index >= e->proposed_index && now_ms >= e->retry_ms) {
        propose_row_removals(replica, now_ms);
    }
    return vxc_min_u64(wait_ms, e->refill_ms != 0 ? e->refill_ms - now_ms : RETRY_MS);
}

uint8_t vxc_replica_next_entry_expiry_flags(const struct vxc_replica *replica)
{
    const struct vxc_fsm *fsm = replica->options.fsm;

    if (replica->reclaim.term != replica->term) {
        return 0;
    }
    /* While expiry waits for the disk, only one entry in flight examines deadlines, so that the
     * waits do not add up. */
    if (replica->reclaim.stalled_us >= VXC_STALL_US_PER_STEP && vxc_fsm_expiry_is_behind(fsm) &&
        replica->applied_index < replica->reclaim.expiring_index &&
        !VXC_PLANTED(expiry_stalls_every_entry)) {
        return VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY;
    }
    uint8_t flags =
        rows_within_read_time_limit(replica) < VXC_REAP_ROWS_PER_ENTRY ? VXC_ENTRY_SLOWS_EXPIRY : 0;

    if (replica->reclaim.budget_rows < VXC_EXPIRY_ROWS_PER_ENTRY || vxc_fsm_has_expired_rows(fsm)) {
        flags |= VXC_ENTRY_DEFERS_EXPIRY;
    }
    return flags;
}
