/* Opens the state, the Raft log and the vote in the data directory, and records what is corrupt. */
#include "base/memory.h"
#include "base/system/clock.h"
#include "consensus/disk/recovery.h"
#include "fsm/events/history.h"
#include "node/node_internal.h"
#include "storage/disk/capacity.h"
#include "storage/log/log_pending.h"
#include "storage/snapshot/internal.h"
#include "storage/state/verify.h"

#include <inttypes.h>
#include <stdio.h>

enum { COMPACT_REPORT_MS = 5000 }; /* interval between log lines about a compaction's progress */

/* ---- the state ---- */

/* Verifies the state before it is used, because LMDB does not detect corruption. */
[[nodiscard]] static int verify_state(struct vxc_node *n, const char *path, struct vxc_error *err)
{
    struct vxc_verify_report report;
    int rv;

    if (n->identity.fresh) {
        return 0;
    }
    rv = vxc_verify_state(path, &report, err);
    if (rv == VXC_ENOTFOUND) {
        n->corruption_report.is_missing = true;
        return 0; /* killed before the first commit: the log has all entries */
    }
    if (rv == 0) {
        n->verified_rows = report.rows;
    }
    return rv;
}

/* Logs the progress of a state compaction at startup, which takes about a second per gigabyte of
 * rows. */
static void on_compact(void *data, const struct vxc_store_compaction *progress)
{
    struct vxc_node *n = data;
    const uint64_t now_ms = vxc_clock_now_ms();

    if (progress->finished) {
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_COMPACTED,
                         "bytes=%" PRIu64 " before=%" PRIu64, progress->after_bytes,
                         progress->before_bytes);
    } else if (n->compact_logged_ms == 0) {
        n->compact_logged_ms = now_ms; /* do not log the first step, which may be the only one */
    } else if (now_ms - n->compact_logged_ms >= COMPACT_REPORT_MS) {
        n->compact_logged_ms = now_ms;
        vxc_logger_event(&n->logger, VXC_LOGGED_STATE_COMPACTING, "done=%" PRIu64 " of=%" PRIu64,
                         progress->written_bytes, progress->after_bytes);
    }
}

[[nodiscard]] static int open_state(struct vxc_node *n, bool verify, struct vxc_error *err)
{
    const struct vxc_capacity disk = vxc_capacity_of_file_system(n->identity.path);
    const struct vxc_store_options options = {.reserve_bytes = vxc_capacity_reserve_bytes(disk),
                                              .first_reserve_bytes = VXC_STATE_RESERVE_FIRST,
                                              .buffer_bytes_max = n->budget.commit,
                                              .synchronous = n->options.apply_each,
                                              /* only at startup, when no clients wait */
                                              .compact_at_open = verify,
                                              .on_compact = on_compact,
                                              .on_compact_data = n};
    char path[1200];
    int rv = 0;

    vxc_identity_path(&n->identity, "state", path);
    if (verify) {
        rv = verify_state(n, path, err);
    }
    rv = rv != 0 ? rv : vxc_store_open(path, &options, &n->store, err);
    n->corruption_report.is_in_state = rv == VXC_ECORRUPT;
    return rv;
}

/* ---- log and vote ---- */

static bool on_wait_for_earlier_process(void *data, const char *name, bool report)
{
    struct vxc_node *n = data;

    if (report) {
        vxc_status_probe_set_startup_wait(&n->probe, "an earlier process to finish writing log/",
                                          name);
        vxc_logger_event(&n->logger, VXC_LOGGED_LOG_WRITE_AWAITED,
                         "file=\"%s/log/%s\" why=\"an earlier process can still write to it\"",
                         n->identity.path, name);
    }
    return atomic_load(&n->stops_requested) == 0;
}

int vxc_node_await_pending_writes(struct vxc_node *n, struct vxc_error *err)
{
    char path[1200];

    vxc_identity_path(&n->identity, "log", path);
    return vxc_log_await_writes_of_dead_process(path, err, n, on_wait_for_earlier_process);
}

int vxc_node_open_log(struct vxc_node *n, struct vxc_error *err)
{
    const struct vxc_log_options options =
        vxc_log_options_of_node(n->identity.path, n->options.node_id, VXC_LOG_IO_AUTO);
    char path[1200];
    int rv = 0;

    if (n->log == NULL) {
        vxc_identity_path(&n->identity, "log", path);
        rv = vxc_log_open(path, &options, &n->log, err);
    }
    if (rv == 0 && n->vote == NULL) {
        /* A missing vote is created only if the log is empty. */
        vxc_identity_path(&n->identity, "vote", path);
        rv = vxc_vote_open(path, vxc_log_last_index(n->log) == 0, n->options.node_id, &n->vote,
                           &n->founding.stored.vote, err);
        if (rv == VXC_ENOTFOUND) {
            rv = vxc_error_set(err, VXC_ECORRUPT,
                               "%s: the vote is missing although the Raft log exists, so this node "
                               "could vote twice in one term",
                               path);
        }
    }
    return rv;
}

/* ---- opening and closing the storage ---- */

/* A long replay reads most rows in random order, so a state that fits in memory is read
 * sequentially first. */
static void preload_rows_before_replay(struct vxc_node *n)
{
    const uint64_t applied_index = vxc_store_meta(n->store)->applied_index;
    struct vxc_store_stats stats;

    vxc_store_stats(n->store, &stats);
    if (vxc_log_bytes_after(n->log, applied_index) >= VXC_PRELOAD_LOG_BYTES &&
        stats.file_bytes / 2 <= n->budget.clean) { /* rows are about half of the file */
        vxc_table_preload(n->table, n->verified_rows);
    }
}

int vxc_node_open_storage(struct vxc_node *n, bool verify, struct vxc_error *err)
{
    int rv = open_state(n, verify, err);

    rv = rv != 0 ? rv : vxc_node_open_log(n, err);
    if (rv == 0) { /* a state that ends before the log begins can be repaired from a peer */
        rv = vxc_recovery_check_state(n->log, vxc_store_meta(n->store), err);
        n->corruption_report.is_in_state = rv != 0;
    }
    if (rv == 0 && vxc_table_create(n->store, n->budget.clean, &n->table) != 0) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    if (rv == 0) {
        preload_rows_before_replay(n);
        rv = vxc_fsm_create(n->table, &n->fsm, err);
    }
    if (rv == 0) {
        vxc_history_set_limit(n->fsm, n->budget.history);
        rv = vxc_storage_summary_read(n->log, n->vote, n->fsm, &n->founding.stored, err);
    }
    return rv;
}

void vxc_node_close_storage(struct vxc_node *n)
{
    vxc_fsm_free(n->fsm);
    vxc_table_free(n->table);
    vxc_store_close(n->store);
    vxc_log_close(n->log);
    vxc_vote_close(n->vote);
    n->fsm = NULL;
    n->table = NULL;
    n->store = NULL;
    n->log = NULL;
    n->vote = NULL;
}

int vxc_node_open_snapshots(struct vxc_node *n, struct vxc_error *err)
{
    struct vxc_snapshot_jobs_options options = {.clock = n->clock,
                                                .logger = &n->logger,
                                                .node_id = n->options.node_id,
                                                .data = n,
                                                .on_corrupt = vxc_node_on_corrupt_snapshot};
    char path[1200];

    vxc_identity_path(&n->identity, "snapshots", path);
    options.directory = path;
    options.origin = vxc_snapshot_origin_from_incarnation(n->identity.incarnation);
    return vxc_snapshot_jobs_create(&options, &n->snapshots, err);
}
