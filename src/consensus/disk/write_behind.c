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
static void keep_base(struct vxc_write_behind *freeze, int place, struct vxc_log_base *to,
                      const struct vxc_log_base *from)
{
    struct vxc_buffer *buffer = &freeze->configurations[place];

    vxc_buffer_clear(buffer);
    vxc_need_memory(vxc_buffer_append(buffer, from->configuration.data, from->configuration.size) ==
                        0,
                    "a Raft configuration");
    *to = *from;
    to->configuration = vxc_buffer_slice(buffer);
}

/* Records the store's last commit as the committed base. */
static void note_committed(struct vxc_write_behind *freeze)
{
    const struct vxc_store_meta *meta = vxc_store_meta(freeze->store);

    freeze->state_bytes = vxc_store_size(freeze->store);
    keep_base(freeze, COMMITTED, &freeze->committed,
              &(struct vxc_log_base){
                  .index = meta->applied_index,
                  .term = meta->applied_term,
                  .configuration_index = meta->configuration_index,
                  .configuration = meta->configuration,
              });
}

int vxc_write_behind_init(struct vxc_write_behind *freeze, struct vxc_table *table,
                          struct vxc_store *store, struct vxc_fsm *fsm,
                          const struct vxc_budget *budget, uint64_t idle_ms,
                          uint64_t sync_log_bytes)
{
    const struct vxc_store_meta *meta = vxc_store_meta(store);

    *freeze = (struct vxc_write_behind){
        .table = table,
        .store = store,
        .fsm = fsm,
        .budget = budget,
        .page_size = vxc_store_page_size(store),
        .disk_commit_bytes = UINT64_MAX,
        .idle_ms = idle_ms != 0 ? idle_ms : VXC_WRITE_BEHIND_IDLE_MS,
        .sync_log_bytes = sync_log_bytes != 0 ? sync_log_bytes : VXC_SYNC_LOG_BYTES,
    };
    for (size_t i = 0; i < sizeof freeze->configurations / sizeof freeze->configurations[0]; i++) {
        if (vxc_buffer_reserve(&freeze->configurations[i], meta->configuration.size + 1) != 0) {
            return VXC_ENOMEM;
        }
    }
    if (vxc_buffer_append(&freeze->configuration, meta->configuration.data,
                          meta->configuration.size) != 0) {
        return VXC_ENOMEM;
    }
    freeze->configuration_index = meta->configuration_index;
    freeze->replaying = true;
    note_committed(freeze);
    /* The log bytes that the previous run left unsynced are unknown, so the first sync is due
     * immediately. */
    freeze->logged_bytes = freeze->sync_log_bytes;
    freeze->logged_at[FROZEN] = freeze->logged_at[COMMITTED] = freeze->logged_bytes;
    return 0;
}

void vxc_write_behind_deinit(struct vxc_write_behind *freeze)
{
    vxc_buffer_free(&freeze->configuration);
    for (size_t i = 0; i < sizeof freeze->configurations / sizeof freeze->configurations[0]; i++) {
        vxc_buffer_free(&freeze->configurations[i]);
    }
}

/* ---- notifications ---- */

void vxc_write_behind_configure(struct vxc_write_behind *freeze, uint64_t index,
                                struct vxc_slice configuration)
{
    vxc_buffer_clear(&freeze->configuration);
    vxc_need_memory(
        vxc_buffer_append(&freeze->configuration, configuration.data, configuration.size) == 0,
        "a Raft configuration");
    freeze->configuration_index = index;
}

void vxc_write_behind_applied(struct vxc_write_behind *freeze, uint64_t now_ms)
{
    freeze->newest_ms = now_ms == 0 ? 1 : now_ms;
    if (freeze->applied_ms == 0 || freeze->only_ticks) {
        freeze->applied_ms = freeze->newest_ms;
    }
    freeze->only_ticks = false;
}

void vxc_write_behind_ticked(struct vxc_write_behind *freeze, uint64_t now_ms)
{
    if (freeze->applied_ms == 0) {
        freeze->applied_ms = now_ms == 0 ? 1 : now_ms;
        freeze->only_ticks = true;
    }
}

void vxc_write_behind_logged(struct vxc_write_behind *freeze, uint64_t bytes)
{
    freeze->logged_bytes += bytes;
}

void vxc_write_behind_want(struct vxc_write_behind *freeze, uint64_t index)
{
    freeze->wanted = freeze->committed.index >= index ? 0 : index;
    if (freeze->wanted != 0) {
        vxc_store_hurry(freeze->store);
    }
}

/* ---- commits ---- */

static void freeze_applied(struct vxc_write_behind *freeze, bool is_checkpoint)
{
    const unsigned place = vxc_table_frozen_batches(freeze->table);
    struct vxc_store_meta meta = {0};

    vxc_check(place < VXC_TABLE_FROZEN_MAX);
    vxc_fsm_flush(freeze->fsm, &meta); /* fills in the index, term, position and time */
    meta.configuration_index = freeze->configuration_index;
    meta.configuration = vxc_buffer_slice(&freeze->configuration);
    freeze->batches[place] = (struct vxc_write_behind_batch){
        .logged_bytes = freeze->logged_bytes,
        .released_bytes = vxc_fsm_released_bytes(freeze->fsm),
        .is_checkpoint = is_checkpoint,
    };
    freeze->logged_at[FROZEN] = freeze->logged_bytes;
    freeze->applied_ms = 0;
    freeze->only_ticks = false;
    vxc_store_expect_large_commit(freeze->store, false);
    freeze->wanted = freeze->wanted <= meta.applied_index ? 0 : freeze->wanted;
    vxc_table_freeze(freeze->table, &meta);
    vxc_write_behind_collect(freeze); /* a synchronous store has already finished */
}

static void start_commit(struct vxc_write_behind *freeze)
{
    vxc_check(!vxc_table_freezing(freeze->table));
    freeze_applied(freeze, false);
}

void vxc_write_behind_checkpoint(struct vxc_write_behind *freeze)
{
    vxc_write_behind_collect(freeze);
    if (!freeze->no_space && vxc_table_frozen_batches(freeze->table) < VXC_TABLE_FROZEN_MAX) {
        freeze_applied(freeze, true);
    }
}

static void look_at_store(struct vxc_write_behind *freeze, struct vxc_store_stats *stats)
{
    vxc_store_stats(freeze->store, stats);
    freeze->no_space = stats->no_space;
    if (freeze->syncing.index != 0 && stats->synced_index >= freeze->syncing.index) {
        keep_base(freeze, SYNCED, &freeze->synced, &freeze->syncing);
        freeze->logged_at[SYNCED] = freeze->logged_at[SYNCING];
        freeze->syncing.index = 0;
    }
}

/* Called when the store has committed the oldest frozen batch. */
static void finish_commit(struct vxc_write_behind *freeze)
{
    const struct vxc_write_behind_batch batch = freeze->batches[0];

    memmove(&freeze->batches[0], &freeze->batches[1], sizeof freeze->batches - sizeof batch);
    note_committed(freeze);
    freeze->logged_at[COMMITTED] = batch.logged_bytes;
    freeze->released_committed = batch.released_bytes;
    freeze->no_space = freeze->paced = false;
    if (batch.is_checkpoint) {
        freeze->checkpoint_index = freeze->committed.index;
        freeze->checkpoint_digest = vxc_store_digest(freeze->store);
    }
    vxc_table_thaw(freeze->table);
}

void vxc_write_behind_collect(struct vxc_write_behind *freeze)
{
    struct vxc_store_stats stats;

    if (vxc_store_collect(freeze->store)) {
        finish_commit(freeze);
    }
    if (freeze->syncing.index != 0) {
        look_at_store(freeze, &stats);
    }
}

/* Bytes of the pages that a commit of the dirty rows may rewrite: one per row, or all of them. */
static uint64_t changed_bytes(const struct vxc_write_behind *freeze,
                              const struct vxc_table_stats *stats)
{
    return vxc_min_u64(stats->dirty_rows * freeze->page_size,
                       freeze->state_bytes + 2 * stats->frozen_bytes);
}

/* Whether a commit of the dirty rows may need all the memory or all the disk space available to it.
 * LMDB copies each page that a row changes, and builds new pages for the values, which may stay
 * half empty. */
static bool fills_commit(const struct vxc_write_behind *freeze, const struct vxc_table_stats *stats)
{
    const uint64_t changed = changed_bytes(freeze, stats);
    const uint64_t memory = vxc_min_u64(changed, VXC_COMMIT_PAGES_BYTES_MAX) +
                            3 * stats->dirty_bytes + stats->dirty_rows * SORT_BYTES_PER_ROW;

    return memory >= freeze->budget->commit ||
           changed + 2 * stats->dirty_bytes >= freeze->disk_commit_bytes;
}

bool vxc_write_behind_deletes_fill_commit(const struct vxc_write_behind *freeze, uint64_t rows)
{
    enum { DELETED_ROW_BYTES = 128 }; /* table memory per row, with a typical key */

    return fills_commit(freeze, &(struct vxc_table_stats){.dirty_rows = rows,
                                                          .dirty_bytes = rows * DELETED_ROW_BYTES});
}

static bool is_large(const struct vxc_write_behind *freeze, const struct vxc_table_stats *stats)
{
    if (fills_commit(freeze, stats)) {
        return true;
    }
    if (freeze->replaying) {
        return stats->dirty_bytes >= freeze->budget->dirty / 2;
    }
    return freeze->logged_bytes - freeze->logged_at[FROZEN] >= freeze->budget->log / 8 ||
           stats->dirty_bytes >= freeze->budget->dirty / 4;
}

void vxc_write_behind_by_size(struct vxc_write_behind *freeze)
{
    struct vxc_table_stats stats;

    if (freeze->applied_ms == 0 || vxc_table_freezing(freeze->table)) {
        return;
    }
    vxc_table_stats(freeze->table, &stats);
    if (is_large(freeze, &stats)) {
        start_commit(freeze);
    }
}

/* The rows that wait for the running commit, including those of queued checkpoints. */
static struct vxc_table_stats waiting_rows(const struct vxc_write_behind *freeze)
{
    struct vxc_table_stats stats;

    vxc_table_stats(freeze->table, &stats);
    stats.dirty_rows += stats.queued_rows;
    stats.dirty_bytes += stats.queued_bytes;
    stats.frozen_bytes -= stats.queued_bytes;
    return stats;
}

bool vxc_write_behind_holds_apply(const struct vxc_write_behind *freeze)
{
    if (!vxc_table_freezing(freeze->table) || freeze->no_space) {
        return false;
    }
    const struct vxc_table_stats stats = waiting_rows(freeze);

    return fills_commit(freeze, &stats);
}

bool vxc_write_behind_is_congested(const struct vxc_write_behind *freeze, uint64_t rows,
                                   uint64_t bytes)
{
    if (!vxc_write_behind_awaits_disk(freeze)) {
        return false;
    }
    struct vxc_table_stats stats = waiting_rows(freeze);

    stats.dirty_rows = (stats.dirty_rows + rows) * 100 / VXC_COMMIT_CONGESTED_PERCENT;
    stats.dirty_bytes = (stats.dirty_bytes + bytes) * 100 / VXC_COMMIT_CONGESTED_PERCENT;
    return (vxc_table_freezing(freeze->table) && fills_commit(freeze, &stats)) ||
           vxc_write_behind_admission_percent(freeze) <= 2 * (100 - VXC_COMMIT_CONGESTED_PERCENT);
}

static void start_sync(struct vxc_write_behind *freeze)
{
    keep_base(freeze, SYNCING, &freeze->syncing, &freeze->committed);
    freeze->logged_at[SYNCING] = freeze->logged_at[COMMITTED];
    vxc_store_sync(freeze->store);
    vxc_write_behind_collect(freeze); /* a synchronous store has already finished */
}

/* Starts a sync once it would cover enough additional log. It must not wait for a pause between
 * commits: there may be none, and a commit that lacks space needs the log truncated. */
static void maybe_sync(struct vxc_write_behind *freeze)
{
    const uint64_t covered = freeze->logged_at[COMMITTED] - freeze->logged_at[SYNCED];

    if (freeze->syncing.index == 0 && (covered >= freeze->sync_log_bytes || freeze->syncs_always) &&
        freeze->committed.index > freeze->synced.index) {
        start_sync(freeze);
    }
}

/* When the age trigger fires, if nothing more is applied. */
static uint64_t due_ms(const struct vxc_write_behind *freeze, const struct vxc_table_stats *stats)
{
    const uint64_t loaded_ms =
        vxc_min_u64(vxc_max_u64(changed_bytes(freeze, stats) * 1000 / VXC_WRITE_BEHIND_BYTES_PER_S,
                                VXC_WRITE_BEHIND_LOADED_MS_MIN),
                    VXC_WRITE_BEHIND_LOADED_MS_MAX);
    const uint64_t most_ms =
        stats->dirty_rows < VXC_WRITE_BEHIND_MANY_ROWS ? VXC_WRITE_BEHIND_TRICKLE_MS : loaded_ms;

    if (freeze->only_ticks) {
        return freeze->applied_ms + VXC_WRITE_BEHIND_TICKS_MS;
    }
    return vxc_min_u64(freeze->newest_ms + freeze->idle_ms, freeze->applied_ms + most_ms);
}

/* Whether a light load continues and nothing waits for a commit. */
static bool is_trickling(const struct vxc_write_behind *freeze, const struct vxc_table_stats *stats,
                         uint64_t now_ms)
{
    return now_ms < freeze->newest_ms + freeze->idle_ms && freeze->wanted == 0 &&
           stats->dirty_rows < VXC_WRITE_BEHIND_MANY_ROWS && !is_large(freeze, stats) &&
           vxc_table_frozen_batches(freeze->table) <= 1;
}

static void set_paced(struct vxc_write_behind *freeze, bool paced)
{
    freeze->paced = paced;
    vxc_store_pace(freeze->store, paced);
}

/* A commit that lacks space would be retried unchanged forever, even if all its rows have since
 * been deleted. So it is merged with the later changes. */
static void merge_failed_commit(struct vxc_write_behind *freeze, uint64_t now_ms)
{
    if (freeze->no_space && now_ms - freeze->merged_ms >= MERGE_MS &&
        (freeze->applied_ms != 0 || vxc_table_frozen_batches(freeze->table) > 1) &&
        !vxc_fsm_is_paused(freeze->fsm) && vxc_table_unfreeze(freeze->table)) {
        freeze->merged_ms = now_ms;
        start_commit(freeze);
    }
}

uint64_t vxc_write_behind_turn(struct vxc_write_behind *freeze, uint64_t now_ms)
{
    struct vxc_table_stats table;

    if (vxc_table_freezing(freeze->table) || freeze->syncing.index != 0) {
        if (now_ms - freeze->looked_ms >= VXC_WRITE_BEHIND_LOOK_MS) {
            struct vxc_store_stats store;

            freeze->looked_ms = now_ms;
            vxc_write_behind_collect(freeze); /* a synchronous store retries only in this call */
            look_at_store(freeze, &store);
            merge_failed_commit(freeze, now_ms);
        }
    }
    maybe_sync(freeze);
    if (freeze->paced) {
        vxc_table_stats(freeze->table, &table);
        if (!is_trickling(freeze, &table, now_ms) || now_ms >= freeze->paced_until_ms) {
            set_paced(freeze, false);
        }
    }
    if (vxc_table_freezing(freeze->table)) {
        return VXC_WRITE_BEHIND_LOOK_MS;
    }
    if (freeze->applied_ms == 0 || vxc_fsm_is_paused(freeze->fsm)) {
        return UINT64_MAX;
    }
    vxc_table_stats(freeze->table, &table);
    if (is_large(freeze, &table) || now_ms >= due_ms(freeze, &table) || freeze->wanted != 0) {
        set_paced(freeze, is_trickling(freeze, &table, now_ms));
        freeze->paced_until_ms = now_ms + VXC_COMMIT_PACE_MS_MAX;
        start_commit(freeze);
        maybe_sync(freeze);
        return VXC_WRITE_BEHIND_LOOK_MS;
    }
    vxc_store_expect_large_commit(freeze->store, table.dirty_rows >= VXC_WRITE_BEHIND_MANY_ROWS);
    return due_ms(freeze, &table) - now_ms;
}

/* ---- waiting ---- */

/* Waits until no commit is running. Returns false if the commit lacks space or another process
 * blocks it. */
static bool await_commit(struct vxc_write_behind *freeze)
{
    struct vxc_store_stats stats;

    set_paced(freeze, false);
    vxc_write_behind_collect(freeze);
    while (vxc_table_freezing(freeze->table)) {
        struct pollfd ready = {.fd = vxc_store_fd(freeze->store), .events = POLLIN};

        (void)poll(&ready, 1, WAIT_STEP_MS); /* the result is unused: the loop rechecks the table */
        vxc_write_behind_collect(freeze);
        if (!vxc_table_freezing(freeze->table)) {
            break;
        }
        look_at_store(freeze, &stats);
        if (stats.no_space || stats.locked_out) {
            return false;
        }
    }
    return true;
}

bool vxc_write_behind_settle(struct vxc_write_behind *freeze)
{
    if (!await_commit(freeze)) {
        return false;
    }
    if (freeze->applied_ms == 0) {
        return true;
    }
    start_commit(freeze);
    return await_commit(freeze);
}

static void await_sync(struct vxc_write_behind *freeze)
{
    struct vxc_store_stats stats;

    vxc_store_wait(freeze->store); /* no commit is running, so this waits only for the sync */
    vxc_write_behind_collect(freeze);
    look_at_store(freeze, &stats);
    vxc_check(freeze->syncing.index == 0);
}

bool vxc_write_behind_sync(struct vxc_write_behind *freeze)
{
    if (!vxc_write_behind_settle(freeze)) {
        return false;
    }
    await_sync(freeze); /* a sync of an older state may be in progress */
    if (freeze->committed.index > freeze->synced.index) {
        start_sync(freeze);
        await_sync(freeze);
    }
    return true;
}

void vxc_write_behind_each(struct vxc_write_behind *freeze)
{
    uint64_t waited_ms = 0;

    start_commit(freeze);
    while (!await_commit(freeze)) {
        if (waited_ms >= EACH_WAIT_MS_MAX) {
            vxc_fatal("not enough disk space to commit entry %" PRIu64
                      "; --apply each cannot continue without the commit",
                      vxc_fsm_applied_index(freeze->fsm));
        }
        (void)poll(NULL, 0, WAIT_STEP_MS); /* space may become available */
        waited_ms += WAIT_STEP_MS;
    }
}

/* ---- inspection ---- */

uint64_t vxc_write_behind_rows_index(const struct vxc_write_behind *freeze)
{
    return freeze->only_ticks && !vxc_table_freezing(freeze->table)
               ? vxc_fsm_applied_index(freeze->fsm)
               : freeze->committed.index;
}

bool vxc_write_behind_awaits_disk(const struct vxc_write_behind *freeze)
{
    return (vxc_table_freezing(freeze->table) || freeze->syncing.index != 0) && !freeze->no_space;
}

uint64_t vxc_write_behind_unsynced_log_bytes(const struct vxc_write_behind *freeze)
{
    return freeze->logged_bytes - freeze->logged_at[SYNCED];
}

/* 100 while at most half of `max` is used, then falling linearly to 0. */
static int percent_of(uint64_t used, uint64_t max)
{
    if (used <= max / 2) {
        return 100;
    }
    if (used >= max) {
        return 0;
    }
    return (int)((max - used) * 100 / (max / 2));
}

int vxc_write_behind_admission_percent(const struct vxc_write_behind *freeze)
{
    const int by_log = percent_of(vxc_write_behind_unsynced_log_bytes(freeze), freeze->budget->log);
    struct vxc_table_stats stats;
    uint64_t used;
    int by_rows;

    if (!vxc_table_freezing(freeze->table)) {
        return by_log;
    }
    vxc_table_stats(freeze->table, &stats);
    used = stats.dirty_bytes + stats.frozen_bytes;
    used -= vxc_min_u64(used, vxc_fsm_released_bytes(freeze->fsm) - freeze->released_committed);
    by_rows = percent_of(used, freeze->budget->dirty);
    return by_rows < by_log ? by_rows : by_log;
}

bool vxc_write_behind_is_full(const struct vxc_write_behind *freeze)
{
    return vxc_write_behind_admission_percent(freeze) == 0;
}
