#include "consensus/disk/write_behind.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

enum { COMMITTED, SYNCING, SYNCED, FROZEN }; /* indexes into configurations[] and logged_at[] */

enum {
    WAIT_STEP_MS = 20,       /* poll interval while waiting for a commit */
    SORT_BYTES_PER_ROW = 56, /* memory for the lists in which a commit sorts its rows */
    MERGE_MS = 1000, /* between merges of a commit that lacks space; each merge visits all rows */
    EACH_WAIT_MS_MAX = 30000, /* how long `--apply each` waits for disk space */
};

/* Copies a base, and stores its configuration in the buffer `slot`. */
static void copy_log_base(struct vxc_write_behind *write_behind, int slot, struct vxc_log_base *to,
                          const struct vxc_log_base *from)
{
    struct vxc_buffer *buffer = &write_behind->configurations[slot];

    vxc_buffer_clear(buffer);
    vxc_exit_unless_allocated(
        vxc_buffer_append(buffer, from->configuration.data, from->configuration.size) == 0,
        "a Raft configuration");
    *to = *from;
    to->configuration = vxc_buffer_slice(buffer);
}

static void record_last_store_commit(struct vxc_write_behind *write_behind)
{
    const struct vxc_store_meta *meta = vxc_store_meta(write_behind->store);

    write_behind->state_bytes = vxc_store_size(write_behind->store);
    copy_log_base(write_behind, COMMITTED, &write_behind->committed,
                  &(struct vxc_log_base){
                      .index = meta->applied_index,
                      .term = meta->applied_term,
                      .configuration_index = meta->configuration_index,
                      .configuration = meta->configuration,
                  });
}

int vxc_write_behind_init(struct vxc_write_behind *write_behind, struct vxc_table *table,
                          struct vxc_store *store, struct vxc_fsm *fsm,
                          const struct vxc_budget *budget, uint64_t idle_ms,
                          uint64_t sync_log_bytes)
{
    const struct vxc_store_meta *meta = vxc_store_meta(store);

    *write_behind = (struct vxc_write_behind){
        .table = table,
        .store = store,
        .fsm = fsm,
        .budget = budget,
        .page_size = vxc_store_page_size(store),
        .disk_commit_bytes = UINT64_MAX,
        .idle_ms = idle_ms != 0 ? idle_ms : VXC_WRITE_BEHIND_IDLE_MS,
        .sync_log_bytes = sync_log_bytes != 0 ? sync_log_bytes : VXC_SYNC_LOG_BYTES,
    };
    for (size_t i = 0;
         i < sizeof write_behind->configurations / sizeof write_behind->configurations[0]; i++) {
        if (vxc_buffer_reserve(&write_behind->configurations[i], meta->configuration.size + 1) !=
            0) {
            return VXC_ENOMEM;
        }
    }
    if (vxc_buffer_append(&write_behind->configuration, meta->configuration.data,
                          meta->configuration.size) != 0) {
        return VXC_ENOMEM;
    }
    write_behind->configuration_index = meta->configuration_index;
    write_behind->replaying = true;
    record_last_store_commit(write_behind);
    /* The log bytes that the previous run left unsynced are unknown, so the first sync is due
     * immediately. */
    write_behind->logged_bytes = write_behind->sync_log_bytes;
    write_behind->logged_at[FROZEN] = write_behind->logged_at[COMMITTED] =
        write_behind->logged_bytes;
    return 0;
}

void vxc_write_behind_deinit(struct vxc_write_behind *write_behind)
{
    vxc_buffer_free(&write_behind->configuration);
    for (size_t i = 0;
         i < sizeof write_behind->configurations / sizeof write_behind->configurations[0]; i++) {
        vxc_buffer_free(&write_behind->configurations[i]);
    }
}

/* ---- notifications ---- */

void vxc_write_behind_on_configuration(struct vxc_write_behind *write_behind, uint64_t index,
                                       struct vxc_slice configuration)
{
    vxc_buffer_clear(&write_behind->configuration);
    vxc_exit_unless_allocated(vxc_buffer_append(&write_behind->configuration, configuration.data,
                                                configuration.size) == 0,
                              "a Raft configuration");
    write_behind->configuration_index = index;
}

void vxc_write_behind_on_applied(struct vxc_write_behind *write_behind, uint64_t now_ms)
{
    write_behind->newest_ms = now_ms == 0 ? 1 : now_ms;
    if (write_behind->oldest_ms == 0 || write_behind->only_ticks) {
        write_behind->oldest_ms = write_behind->newest_ms;
    }
    write_behind->only_ticks = false;
}

void vxc_write_behind_on_tick(struct vxc_write_behind *write_behind, uint64_t now_ms)
{
    if (write_behind->oldest_ms == 0) {
        write_behind->oldest_ms = now_ms == 0 ? 1 : now_ms;
        write_behind->only_ticks = true;
    }
}

void vxc_write_behind_on_logged(struct vxc_write_behind *write_behind, uint64_t bytes)
{
    write_behind->logged_bytes += bytes;
}

void vxc_write_behind_request_commit(struct vxc_write_behind *write_behind, uint64_t index)
{
    write_behind->requested_index = write_behind->committed.index >= index ? 0 : index;
    if (write_behind->requested_index != 0) {
        vxc_store_expedite_commit(write_behind->store);
    }
}

/* ---- commits ---- */

static void freeze_changed_rows(struct vxc_write_behind *write_behind, bool is_checkpoint)
{
    const unsigned slot = vxc_table_frozen_batches(write_behind->table);
    struct vxc_store_meta meta = {0};

    vxc_check(slot < VXC_TABLE_FROZEN_MAX);
    vxc_fsm_flush(write_behind->fsm, &meta); /* fills in the index, term, position and time */
    meta.configuration_index = write_behind->configuration_index;
    meta.configuration = vxc_buffer_slice(&write_behind->configuration);
    write_behind->batches[slot] = (struct vxc_write_behind_batch){
        .logged_bytes = write_behind->logged_bytes,
        .released_bytes = vxc_fsm_session_cleanup_bytes(write_behind->fsm),
        .is_checkpoint = is_checkpoint,
    };
    write_behind->logged_at[FROZEN] = write_behind->logged_bytes;
    write_behind->oldest_ms = 0;
    write_behind->only_ticks = false;
    vxc_store_expect_large_commit(write_behind->store, false);
    write_behind->requested_index =
        write_behind->requested_index <= meta.applied_index ? 0 : write_behind->requested_index;
    vxc_table_freeze(write_behind->table, &meta);
    vxc_write_behind_collect_finished(write_behind); /* a synchronous store has already finished */
}

static void start_commit(struct vxc_write_behind *write_behind)
{
    vxc_check(!vxc_table_has_frozen_batch(write_behind->table));
    freeze_changed_rows(write_behind, false);
}

void vxc_write_behind_checkpoint(struct vxc_write_behind *write_behind)
{
    vxc_write_behind_collect_finished(write_behind);
    if (!write_behind->no_space &&
        vxc_table_frozen_batches(write_behind->table) < VXC_TABLE_FROZEN_MAX) {
        freeze_changed_rows(write_behind, true);
    }
}

static void poll_store(struct vxc_write_behind *write_behind, struct vxc_store_stats *stats)
{
    vxc_store_stats(write_behind->store, stats);
    write_behind->no_space = stats->no_space;
    if (write_behind->syncing.index != 0 && stats->synced_index >= write_behind->syncing.index) {
        copy_log_base(write_behind, SYNCED, &write_behind->synced, &write_behind->syncing);
        write_behind->logged_at[SYNCED] = write_behind->logged_at[SYNCING];
        write_behind->syncing.index = 0;
    }
}

/* Called when the store has committed the oldest frozen batch. */
static void finish_commit(struct vxc_write_behind *write_behind)
{
    const struct vxc_write_behind_batch batch = write_behind->batches[0];

    memmove(&write_behind->batches[0], &write_behind->batches[1],
            sizeof write_behind->batches - sizeof batch);
    record_last_store_commit(write_behind);
    write_behind->logged_at[COMMITTED] = batch.logged_bytes;
    write_behind->released_committed = batch.released_bytes;
    write_behind->no_space = write_behind->paced = false;
    if (batch.is_checkpoint) {
        write_behind->checkpoint_index = write_behind->committed.index;
        write_behind->checkpoint_digest = vxc_store_digest(write_behind->store);
    }
    vxc_table_finish_commit(write_behind->table);
}

void vxc_write_behind_collect_finished(struct vxc_write_behind *write_behind)
{
    struct vxc_store_stats stats;

    if (vxc_store_collect_finished_commit(write_behind->store)) {
        finish_commit(write_behind);
    }
    if (write_behind->syncing.index != 0) {
        poll_store(write_behind, &stats);
    }
}

/* Bytes of the pages that a commit of the dirty rows may rewrite: one per row, or all of them. */
static uint64_t rewritten_page_bytes(const struct vxc_write_behind *write_behind,
                                     const struct vxc_table_stats *stats)
{
    return vxc_min_u64(stats->dirty_rows * write_behind->page_size,
                       write_behind->state_bytes + 2 * stats->frozen_bytes);
}

/* Whether a commit of the dirty rows may need all the memory or all the disk space available to it.
 * LMDB copies each page that a row changes, and builds new pages for the values, which may stay
 * half empty. */
static bool reaches_commit_size_limit(const struct vxc_write_behind *write_behind,
                                      const struct vxc_table_stats *stats)
{
    const uint64_t changed = rewritten_page_bytes(write_behind, stats);
    const uint64_t memory = vxc_min_u64(changed, VXC_COMMIT_PAGES_BYTES_MAX) +
                            3 * stats->dirty_bytes + stats->dirty_rows * SORT_BYTES_PER_ROW;

    return memory >= write_behind->budget->commit ||
           changed + 2 * stats->dirty_bytes >= write_behind->disk_commit_bytes;
}

bool vxc_write_behind_deletes_fill_commit(const struct vxc_write_behind *write_behind,
                                          uint64_t rows)
{
    return reaches_commit_size_limit(
        write_behind,
        &(struct vxc_table_stats){.dirty_rows = rows, .dirty_bytes = rows * VXC_DELETED_ROW_BYTES});
}

static bool is_commit_due_by_size(const struct vxc_write_behind *write_behind,
                                  const struct vxc_table_stats *stats)
{
    if (reaches_commit_size_limit(write_behind, stats)) {
        return true;
    }
    if (write_behind->replaying) {
        return stats->dirty_bytes >= write_behind->budget->dirty / 2;
    }
    return write_behind->logged_bytes - write_behind->logged_at[FROZEN] >=
               write_behind->budget->log / 8 ||
           stats->dirty_bytes >= write_behind->budget->dirty / 4;
}

void vxc_write_behind_commit_if_large(struct vxc_write_behind *write_behind)
{
    struct vxc_table_stats stats;

    if (write_behind->oldest_ms == 0 || vxc_table_has_frozen_batch(write_behind->table)) {
        return;
    }
    vxc_table_stats(write_behind->table, &stats);
    if (is_commit_due_by_size(write_behind, &stats)) {
        start_commit(write_behind);
    }
}

/* Includes the rows of queued checkpoints. */
static struct vxc_table_stats stats_of_next_commit(const struct vxc_write_behind *write_behind)
{
    struct vxc_table_stats stats;

    vxc_table_stats(write_behind->table, &stats);
    stats.dirty_rows += stats.queued_rows;
    stats.dirty_bytes += stats.queued_bytes;
    stats.frozen_bytes -= stats.queued_bytes;
    return stats;
}

bool vxc_write_behind_blocks_apply(const struct vxc_write_behind *write_behind)
{
    if (!vxc_table_has_frozen_batch(write_behind->table) || write_behind->no_space) {
        return false;
    }
    const struct vxc_table_stats stats = stats_of_next_commit(write_behind);

    return reaches_commit_size_limit(write_behind, &stats);
}

bool vxc_write_behind_is_congested(const struct vxc_write_behind *write_behind, uint64_t rows,
                                   uint64_t bytes)
{
    if (!vxc_write_behind_awaits_disk(write_behind)) {
        return false;
    }
    struct vxc_table_stats stats = stats_of_next_commit(write_behind);

    stats.dirty_rows = (stats.dirty_rows + rows) * 100 / VXC_COMMIT_CONGESTED_PERCENT;
    stats.dirty_bytes = (stats.dirty_bytes + bytes) * 100 / VXC_COMMIT_CONGESTED_PERCENT;
    return (vxc_table_has_frozen_batch(write_behind->table) &&
            reaches_commit_size_limit(write_behind, &stats)) ||
           vxc_write_behind_admission_percent(write_behind) <=
               2 * (100 - VXC_COMMIT_CONGESTED_PERCENT);
}

static void start_sync(struct vxc_write_behind *write_behind)
{
    copy_log_base(write_behind, SYNCING, &write_behind->syncing, &write_behind->committed);
    write_behind->logged_at[SYNCING] = write_behind->logged_at[COMMITTED];
    vxc_store_sync(write_behind->store);
    vxc_write_behind_collect_finished(write_behind); /* a synchronous store has already finished */
}

/* Starts a sync once it would cover enough additional log. It must not wait for a pause between
 * commits: there may be none, and a commit that lacks space needs the log truncated. */
static void maybe_sync(struct vxc_write_behind *write_behind)
{
    const uint64_t covered = write_behind->logged_at[COMMITTED] - write_behind->logged_at[SYNCED];

    if (write_behind->syncing.index == 0 &&
        (covered >= write_behind->sync_log_bytes || write_behind->syncs_always) &&
        write_behind->committed.index > write_behind->synced.index) {
        start_sync(write_behind);
    }
}

/* When the age trigger fires, if nothing more is applied. */
static uint64_t commit_due_ms(const struct vxc_write_behind *write_behind,
                              const struct vxc_table_stats *stats)
{
    const uint64_t loaded_ms = vxc_min_u64(
        vxc_max_u64(rewritten_page_bytes(write_behind, stats) * 1000 / VXC_WRITE_BEHIND_BYTES_PER_S,
                    VXC_WRITE_BEHIND_LOADED_MS_MIN),
        VXC_WRITE_BEHIND_LOADED_MS_MAX);
    const uint64_t age_max_ms =
        stats->dirty_rows < VXC_WRITE_BEHIND_MANY_ROWS ? VXC_WRITE_BEHIND_TRICKLE_MS : loaded_ms;

    if (write_behind->only_ticks) {
        return write_behind->oldest_ms + VXC_WRITE_BEHIND_TICKS_MS;
    }
    return vxc_min_u64(write_behind->newest_ms + write_behind->idle_ms,
                       write_behind->oldest_ms + age_max_ms);
}

/* Whether a light load continues and nothing waits for a commit. */
static bool is_light_load(const struct vxc_write_behind *write_behind,
                          const struct vxc_table_stats *stats, uint64_t now_ms)
{
    return now_ms < write_behind->newest_ms + write_behind->idle_ms &&
           write_behind->requested_index == 0 && stats->dirty_rows < VXC_WRITE_BEHIND_MANY_ROWS &&
           !is_commit_due_by_size(write_behind, stats) &&
           vxc_table_frozen_batches(write_behind->table) <= 1;
}

static void set_commit_pacing(struct vxc_write_behind *write_behind, bool paced)
{
    write_behind->paced = paced;
    vxc_store_set_commit_pacing(write_behind->store, paced);
}

/* A commit that lacks space would be retried unchanged forever, even if all its rows have since
 * been deleted. So it is merged with the later changes. */
static void merge_failed_commit(struct vxc_write_behind *write_behind, uint64_t now_ms)
{
    if (write_behind->no_space && now_ms - write_behind->merged_ms >= MERGE_MS &&
        (write_behind->oldest_ms != 0 || vxc_table_frozen_batches(write_behind->table) > 1) &&
        !vxc_fsm_is_paused(write_behind->fsm) && vxc_table_unfreeze(write_behind->table)) {
        write_behind->merged_ms = now_ms;
        start_commit(write_behind);
    }
}

uint64_t vxc_write_behind_turn(struct vxc_write_behind *write_behind, uint64_t now_ms)
{
    struct vxc_table_stats table;

    if (vxc_table_has_frozen_batch(write_behind->table) || write_behind->syncing.index != 0) {
        if (now_ms - write_behind->polled_ms >= VXC_WRITE_BEHIND_POLL_MS) {
            struct vxc_store_stats store;

            write_behind->polled_ms = now_ms;
            vxc_write_behind_collect_finished(
                write_behind); /* a synchronous store retries only in this call */
            poll_store(write_behind, &store);
            merge_failed_commit(write_behind, now_ms);
        }
    }
    maybe_sync(write_behind);
    if (write_behind->paced) {
        vxc_table_stats(write_behind->table, &table);
        if (!is_light_load(write_behind, &table, now_ms) ||
            now_ms >= write_behind->paced_until_ms) {
            set_commit_pacing(write_behind, false);
        }
    }
    if (vxc_table_has_frozen_batch(write_behind->table)) {
        return VXC_WRITE_BEHIND_POLL_MS;
    }
    if (write_behind->oldest_ms == 0 || vxc_fsm_is_paused(write_behind->fsm)) {
        return UINT64_MAX;
    }
    vxc_table_stats(write_behind->table, &table);
    if (is_commit_due_by_size(write_behind, &table) ||
        now_ms >= commit_due_ms(write_behind, &table) || write_behind->requested_index != 0) {
        set_commit_pacing(write_behind, is_light_load(write_behind, &table, now_ms));
        write_behind->paced_until_ms = now_ms + VXC_COMMIT_PACE_MS_MAX;
        start_commit(write_behind);
        maybe_sync(write_behind);
        return VXC_WRITE_BEHIND_POLL_MS;
    }
    vxc_store_expect_large_commit(write_behind->store,
                                  table.dirty_rows >= VXC_WRITE_BEHIND_MANY_ROWS);
    return commit_due_ms(write_behind, &table) - now_ms;
}

/* ---- waiting ---- */

/* Waits until no commit is running. Returns false if the commit lacks space or another process
 * blocks it. */
static bool await_commit(struct vxc_write_behind *write_behind)
{
    struct vxc_store_stats stats;

    set_commit_pacing(write_behind, false);
    vxc_write_behind_collect_finished(write_behind);
    while (vxc_table_has_frozen_batch(write_behind->table)) {
        struct pollfd ready = {.fd = vxc_store_completion_fd(write_behind->store),
                               .events = POLLIN};

        (void)poll(&ready, 1, WAIT_STEP_MS); /* the result is unused: the loop rechecks the table */
        vxc_write_behind_collect_finished(write_behind);
        if (!vxc_table_has_frozen_batch(write_behind->table)) {
            break;
        }
        poll_store(write_behind, &stats);
        if (stats.no_space || stats.locked_out) {
            return false;
        }
    }
    return true;
}

bool vxc_write_behind_commit_and_wait(struct vxc_write_behind *write_behind)
{
    if (!await_commit(write_behind)) {
        return false;
    }
    if (write_behind->oldest_ms == 0) {
        return true;
    }
    start_commit(write_behind);
    return await_commit(write_behind);
}

static void await_sync(struct vxc_write_behind *write_behind)
{
    struct vxc_store_stats stats;

    vxc_store_wait(write_behind->store); /* no commit is running, so this waits only for the sync */
    vxc_write_behind_collect_finished(write_behind);
    poll_store(write_behind, &stats);
    vxc_check(write_behind->syncing.index == 0);
}

bool vxc_write_behind_sync(struct vxc_write_behind *write_behind)
{
    if (!vxc_write_behind_commit_and_wait(write_behind)) {
        return false;
    }
    await_sync(write_behind); /* a sync of an older state may be in progress */
    if (write_behind->committed.index > write_behind->synced.index) {
        start_sync(write_behind);
        await_sync(write_behind);
    }
    return true;
}

void vxc_write_behind_commit_or_exit(struct vxc_write_behind *write_behind)
{
    uint64_t waited_ms = 0;

    start_commit(write_behind);
    while (!await_commit(write_behind)) {
        if (waited_ms >= EACH_WAIT_MS_MAX) {
            vxc_fatal("not enough disk space to commit entry %" PRIu64
                      "; --apply each cannot continue without the commit",
                      vxc_fsm_applied_index(write_behind->fsm));
        }
        (void)poll(NULL, 0, WAIT_STEP_MS); /* space may become available */
        waited_ms += WAIT_STEP_MS;
    }
}

/* ---- inspection ---- */

uint64_t vxc_write_behind_stored_index(const struct vxc_write_behind *write_behind)
{
    return write_behind->only_ticks && !vxc_table_has_frozen_batch(write_behind->table)
               ? vxc_fsm_applied_index(write_behind->fsm)
               : write_behind->committed.index;
}

bool vxc_write_behind_awaits_disk(const struct vxc_write_behind *write_behind)
{
    return (vxc_table_has_frozen_batch(write_behind->table) || write_behind->syncing.index != 0) &&
           !write_behind->no_space;
}

uint64_t vxc_write_behind_unsynced_log_bytes(const struct vxc_write_behind *write_behind)
{
    return write_behind->logged_bytes - write_behind->logged_at[SYNCED];
}

/* 100 while at most half of `max` is used, then falling linearly to 0. */
static int admission_percent_for(uint64_t used, uint64_t max)
{
    if (used <= max / 2) {
        return 100;
    }
    if (used >= max) {
        return 0;
    }
    return (int)((max - used) * 100 / (max / 2));
}

int vxc_write_behind_admission_percent(const struct vxc_write_behind *write_behind)
{
    const int by_log = admission_percent_for(vxc_write_behind_unsynced_log_bytes(write_behind),
                                             write_behind->budget->log);
    struct vxc_table_stats stats;
    uint64_t used;
    int by_rows;

    if (!vxc_table_has_frozen_batch(write_behind->table)) {
        return by_log;
    }
    vxc_table_stats(write_behind->table, &stats);
    used = stats.dirty_bytes + stats.frozen_bytes;
    used -= vxc_min_u64(used, vxc_fsm_session_cleanup_bytes(write_behind->fsm) -
                                  write_behind->released_committed);
    by_rows = admission_percent_for(used, write_behind->budget->dirty);
    return by_rows < by_log ? by_rows : by_log;
}

bool vxc_write_behind_is_full(const struct vxc_write_behind *write_behind)
{
    return vxc_write_behind_admission_percent(write_behind) == 0;
}
