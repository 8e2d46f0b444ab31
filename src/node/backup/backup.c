#include "node/backup/backup.h"

#include "node/backup/local_view.h"
#include "node/backup/make.h"
#include "node/backup/report.h"
#include "node/backup/retention.h"

#include "base/error.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/system/clock.h"
#include "base/system/path.h"
#include "base/system/thread.h"
#include "consensus/policy/retention.h"
#include "node/node_internal.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

enum {
    /* the worker polls every twentieth of the backup interval, within these limits */
    POLL_MS_MIN = 50,
    POLL_MS_MAX = 30 * 1000,
    UNREADY_MS = 1000,    /* longest poll interval while the node is not ready */
    SCAN_MS = 60 * 1000,  /* directory scan interval; other members may write there */
    RETRY_MS = 60 * 1000, /* delay after a failure, at most the backup interval */
    /* minimum wait before a blocked backup counts as failed; exceeds the delay that a stalled
     * snapshot reader can cause */
    BLOCKED_MS_MIN = 30 * 1000,
    FIRST_CHECK_MS = 2000,   /* how long startup waits for the directory check */
    SHUTDOWN_WAIT_MS = 3000, /* how long shutdown waits for the worker */
};

struct vxc_backups {
    struct vxc_backup_node_link link;
    char *path; /* of the backup directory */
    char *data_dir;
    struct vxc_backup_policy policy;
    struct vxc_backup_report report;
    pthread_t worker;
    uint64_t configuration_index; /* of the last applied configuration; loop thread only */
    /* Worker thread only: */
    char target[PATH_MAX]; /* `path` with its symbolic links resolved */
    struct vxc_backup_dir directory;
    struct vxc_backup_local_view view;
    uint64_t retry_at_ms; /* earliest time of the next attempt */
    uint64_t failed_unix_ms;
    uint64_t
        /* since when a lock or a snapshot has blocked a due backup; 0 = not blocked */
        blocked_since_ms;
    uint64_t needed_bytes; /* estimated size of the next backup */
    /* Protected by the lock: */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool has_checked;              /* the worker has run the initial directory check */
    struct vxc_error check_result; /* result of the initial directory check */
    bool has_exited;
    bool is_abandoned; /* the node is gone, so the worker frees this struct */
};

/* ---- making one backup under the directory lock ---- */

static void on_corrupt_file(void *data, const struct vxc_error *why)
{
    struct vxc_backups *b = data;
    char text[sizeof why->text + sizeof "why=\"\""];

    (void)snprintf(text, sizeof text, "why=\"%s\"", why->text);
    vxc_backup_node_link_log(&b->link, VXC_LOGGED_BACKUP_CORRUPT, text);
    vxc_backup_node_link_record_corruption(&b->link);
}

static struct vxc_backup_retention
make_retention_options(struct vxc_backups *b, uint64_t index,
                       const struct vxc_snapshot_progress *progress)
{
    const struct vxc_clock *clock = vxc_clock_system();

    return (struct vxc_backup_retention){.dir = &b->directory,
                                         .policy = b->policy,
                                         .now_unix_ms = clock->wall_us(clock->data) / 1000,
                                         .index = index,
                                         .progress = progress,
                                         .data = b,
                                         .on_corrupt = on_corrupt_file};
}

[[nodiscard]] static int remove_expired_backups(struct vxc_backups *b, const char *made,
                                                uint64_t index, struct vxc_error *err)
{
    const struct vxc_snapshot_progress progress = vxc_backup_report_progress_callback(&b->report);
    struct vxc_backup_retention retention = make_retention_options(b, index, &progress);
    int rv;

    retention.made = made;
    vxc_backup_report_begin_io(&b->report);
    rv = vxc_backup_retention_apply(&retention, err);
    vxc_backup_report_end_io(&b->report);
    return rv;
}

/* True if files were removed. If not, the lack of space remains the error to report. */
static bool remove_backups_for_space(struct vxc_backups *b, uint64_t bytes)
{
    const struct vxc_snapshot_progress progress = vxc_backup_report_progress_callback(&b->report);
    const struct vxc_backup_retention retention =
        make_retention_options(b, b->view.stats.applied_index, &progress);
    uint64_t removed;
    char text[sizeof "files= needed_bytes=" + 2 * sizeof "18446744073709551615"];

    vxc_backup_report_begin_io(&b->report);
    (void)vxc_backup_retention_free_space(&retention, bytes, &removed, NULL);
    vxc_backup_report_end_io(&b->report);
    if (removed > 0) {
        (void)snprintf(text, sizeof text, "files=%" PRIu64 " needed_bytes=%" PRIu64, removed,
                       bytes);
        vxc_backup_node_link_log(&b->link, VXC_LOGGED_BACKUPS_THINNED, text);
    }
    return removed > 0;
}

/* Frees space for a backup. If it shares the data disk, the retained Raft log is deleted before any
 * backup is. Returns 0 if the next attempt can start, VXC_EBUSY if it must wait for the log to
 * shrink, or VXC_ENOSPC. */
[[nodiscard]] static int reclaim_space(struct vxc_backups *b, uint64_t bytes)
{
    struct vxc_node_stats stats;
    uint64_t log_bytes = 0;
    bool is_on_data_disk, log_suffices;

    vxc_backup_report_begin_io(&b->report);
    is_on_data_disk = vxc_backup_dir_shares_file_system(b->directory.path, b->data_dir);
    vxc_backup_report_end_io(&b->report);
    if (is_on_data_disk && vxc_backup_node_link_read_node_stats(&b->link, &stats, NULL) == 0) {
        log_bytes = vxc_min_u64(b->link.reclaimable_log_bytes, bytes);
    }
    log_suffices = log_bytes > 0 && vxc_backup_dir_check_space(b->data_dir, bytes - log_bytes, 0,
                                                               "a backup", NULL) == 0;
    if (log_suffices) {
        atomic_store(&b->link.space_bytes, bytes);
        return VXC_EBUSY;
    }
    return remove_backups_for_space(b, bytes - log_bytes) ? 0 : VXC_ENOSPC;
}

static void measure_capacity(struct vxc_backups *b)
{
    uint64_t bytes;

    vxc_backup_report_begin_io(&b->report);
    bytes = vxc_backup_dir_capacity(&b->directory);
    if (bytes != UINT64_MAX && vxc_backup_dir_shares_file_system(b->directory.path, b->data_dir)) {
        bytes += b->link.reclaimable_log_bytes;
        bytes -= vxc_min_u64(bytes, vxc_backup_dir_reserve_bytes(b->data_dir));
    }
    vxc_backup_report_end_io(&b->report);
    vxc_backup_report_capacity(&b->report, bytes);
}

/* The size of the last backup, unless the state has shrunk since. */
static uint64_t estimate_backup_bytes(const struct vxc_backups *b)
{
    return vxc_min_u64(b->needed_bytes != 0 ? b->needed_bytes : b->view.found.bytes,
                       b->view.stats.quota_bytes);
}

[[nodiscard]] static int make_backup(struct vxc_backups *b, struct vxc_error *err)
{
    const uint64_t began_ms = vxc_clock_now_ms();
    struct vxc_backup_job job = {.link = &b->link,
                                 .data_dir = b->data_dir,
                                 .node_id = b->view.stats.node_id,
                                 .directory = &b->directory,
                                 .is_primary = b->view.rank == 0,
                                 .needed_bytes = estimate_backup_bytes(b),
                                 .report = &b->report};
    char name[VXC_BACKUP_NAME_MAX];
    struct vxc_backup_record made;
    int rv;

    do {
        rv = vxc_backup_make(&job, &made, err);
    } while (rv == VXC_ENOSPC && job.space_bytes != 0 &&
             (rv = reclaim_space(b, job.space_bytes)) == 0);
    b->needed_bytes = job.needed_bytes;
    if (rv != 0) {
        return rv;
    }
    atomic_store(&b->link.space_bytes, 0);
    vxc_backup_local_view_record_backup(&b->view, &made);
    vxc_backup_dir_format_name(&b->directory, made.unix_ms, made.index, name);
    vxc_backup_report_completed(&b->report, name, &made, vxc_clock_now_ms() - began_ms);
    return remove_expired_backups(b, name, made.index, err);
}

/* A retargeted symbolic link takes effect between backups; a removed one keeps its last target. */
static void resolve_directory_symlinks(struct vxc_backups *b)
{
    vxc_backup_report_begin_io(&b->report);
    if (vxc_path_resolve_links(b->path, b->target, sizeof b->target)) {
        b->directory.path = b->target;
    }
    vxc_backup_report_end_io(&b->report);
}

[[nodiscard]] static int lock_and_make_if_due(struct vxc_backups *b, struct vxc_error *err)
{
    int rv;

    resolve_directory_symlinks(b);
    vxc_backup_report_begin_io(&b->report);
    rv = vxc_backup_dir_lock(&b->directory, err);
    vxc_backup_report_end_io(&b->report);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_backup_local_view_scan_directory(&b->view,
                                              err); /* another member may have just made a backup */
    if (rv == 0 && vxc_backup_local_view_ms_until_due(&b->view) == 0) {
        rv = make_backup(b, err);
        if (rv == 0) {
            vxc_backup_report_success(&b->report, VXC_BACKUP_FAILURE_MAKING);
        }
    }
    vxc_backup_report_begin_io(&b->report);
    vxc_backup_dir_unlock(&b->directory);
    vxc_backup_report_end_io(&b->report);
    return rv;
}

/* Contention or a temporarily unavailable node, which does not count as a backup failure. */
static bool is_transient_error(int code)
{
    return code == VXC_ELOCKED || code == VXC_EBUSY || code == VXC_ECLOSED ||
           code == VXC_ENOTPRIMARY || code == VXC_ENOQUORUM;
}

/* A lock or a snapshot that blocks a due backup for a whole interval counts as a failure. */
static bool is_blocked_too_long(struct vxc_backups *b, int code)
{
    const uint64_t now_ms = vxc_clock_now_ms();

    if (code != VXC_ELOCKED && code != VXC_EBUSY) {
        return false;
    }
    b->blocked_since_ms = b->blocked_since_ms == 0 ? now_ms : b->blocked_since_ms;
    return now_ms - b->blocked_since_ms >= vxc_max_u64(b->view.every_ms, BLOCKED_MS_MIN);
}

static void report_failure_and_delay_retry(struct vxc_backups *b, int rv,
                                           enum vxc_backup_failure failure,
                                           const struct vxc_error *err)
{
    const struct vxc_clock *clock = vxc_clock_system();

    if (rv != 0 && (!is_transient_error(rv) || is_blocked_too_long(b, rv)) &&
        !atomic_load(&b->link.canceled)) {
        b->retry_at_ms =
            vxc_clock_now_ms() + (b->view.every_ms < RETRY_MS ? b->view.every_ms : RETRY_MS);
        b->failed_unix_ms = clock->wall_us(clock->data) / 1000;
        vxc_backup_report_failure(&b->report, failure, err);
    }
}

/* Makes a backup if one is due. Returns the milliseconds until the next check is needed. */
static uint64_t run_schedule(struct vxc_backups *b)
{
    struct vxc_backup_local_view *view = &b->view;
    struct vxc_error err = {0};
    uint64_t now_ms, wait_ms;
    int rv = vxc_backup_local_view_refresh(view, &err);

    if (rv != 0 || !view->is_ready) {
        return UNREADY_MS;
    }
    now_ms = vxc_clock_now_ms();
    if (now_ms < b->retry_at_ms) {
        return b->retry_at_ms - now_ms;
    }
    if (view->scanned_ms == 0 ||
        now_ms - view->scanned_ms >= vxc_min_u64(SCAN_MS, view->every_ms)) {
        resolve_directory_symlinks(b);
        rv = vxc_backup_local_view_scan_directory(view, &err);
        report_failure_and_delay_retry(b, rv, VXC_BACKUP_FAILURE_DIRECTORY, &err);
        if (rv == 0) {
            /* A newer backup by another member shows that the shared directory works again. */
            vxc_backup_report_success(&b->report, view->found.unix_ms > b->failed_unix_ms
                                                      ? VXC_BACKUP_FAILURE_MAKING
                                                      : VXC_BACKUP_FAILURE_DIRECTORY);
            measure_capacity(b);
        }
    }
    if (rv == 0 && vxc_backup_local_view_ms_until_due(view) == 0) {
        report_failure_and_delay_retry(b, lock_and_make_if_due(b, &err), VXC_BACKUP_FAILURE_MAKING,
                                       &err);
    }
    wait_ms = vxc_backup_local_view_ms_until_due(view);
    if (wait_ms != 0) {
        b->blocked_since_ms = 0;
    }
    return wait_ms;
}

/* ---- the worker ---- */

static void free_backups(struct vxc_backups *b)
{
    vxc_backup_report_free(&b->report);
    vxc_backup_node_link_destroy(&b->link);
    (void)pthread_cond_destroy(&b->changed); /* no thread waits */
    (void)pthread_mutex_destroy(&b->lock);
    vxc_free(b->path);
    vxc_free(b->data_dir);
    vxc_free(b);
}

static void run_and_sleep(struct vxc_backups *b)
{
    uint64_t pause_ms =
        vxc_min_u64(run_schedule(b), vxc_min_u64(b->view.every_ms / 20, POLL_MS_MAX));

    vxc_backup_node_link_await_change(&b->link, vxc_max_u64(pause_ms, POLL_MS_MIN));
}

static void *run_worker(void *data)
{
    struct vxc_backups *b = data;
    struct vxc_error err = {0};
    bool is_abandoned;

    (void)pthread_setname_np(pthread_self(), "vxc-backup");
    vxc_thread_lower_priority(); /* clients come first */
    vxc_backup_report_begin_io(&b->report);
    (void)vxc_config_check_backup_directory(b->directory.path, b->data_dir, &err);
    vxc_backup_report_end_io(&b->report);
    resolve_directory_symlinks(b);
    (void)pthread_mutex_lock(&b->lock);
    b->check_result = err;
    b->has_checked = true;
    (void)pthread_cond_broadcast(&b->changed);
    (void)pthread_mutex_unlock(&b->lock);
    while (!atomic_load(&b->link.canceled)) {
        run_and_sleep(b);
    }
    (void)pthread_mutex_lock(&b->lock);
    b->has_exited = true;
    is_abandoned = b->is_abandoned;
    (void)pthread_cond_broadcast(&b->changed);
    (void)pthread_mutex_unlock(&b->lock);
    if (is_abandoned) {
        free_backups(b);
    }
    return NULL;
}

/* ---- creation and teardown ---- */

static struct vxc_backups *new_backups(struct vxc_node *node)
{
    const struct vxc_config *options = &node->options;
    struct vxc_backups *b = vxc_calloc(1, sizeof *b);

    if (b == NULL) {
        return NULL;
    }
    b->path = vxc_strdup(options->backup);
    b->data_dir = vxc_strdup(node->identity.path);
    b->policy = (struct vxc_backup_policy){.keep = options->backup_keep,
                                           .daily = options->backup_keep_daily,
                                           .weekly = options->backup_keep_weekly,
                                           .keep_min = options->backup_keep_min};
    b->directory =
        (struct vxc_backup_dir){.path = b->path, .history = &b->link.history, .lock_fd = -1};
    b->view = (struct vxc_backup_local_view){.link = &b->link,
                                             .report = &b->report,
                                             .directory = &b->directory,
                                             .every_ms = options->backup_every_ms,
                                             .wait_started_ms = vxc_clock_now_ms()};
    vxc_backup_node_link_init(&b->link, node);
    vxc_backup_report_init(&b->report, &b->link, b->path, options->backup_every_ms);
    (void)pthread_cond_init(&b->changed, NULL); /* neither can fail on Linux */
    (void)pthread_mutex_init(&b->lock, NULL);
    if (b->path == NULL || b->data_dir == NULL) {
        free_backups(b);
        return NULL;
    }
    return b;
}

/* Returns the result of the worker's initial directory check, or 0 on a timeout. */
[[nodiscard]] static int await_initial_directory_check(struct vxc_backups *b, struct vxc_error *err)
{
    const uint64_t deadline_ms = vxc_clock_now_ms() + FIRST_CHECK_MS;
    struct vxc_error result;

    (void)pthread_mutex_lock(&b->lock);
    while (!b->has_checked && vxc_thread_wait(&b->changed, &b->lock, deadline_ms)) {
    }
    result = b->check_result;
    (void)pthread_mutex_unlock(&b->lock);
    return result.code == 0 ? 0 : vxc_error_set(err, result.code, "%s", result.text);
}

int vxc_backups_start(struct vxc_node *node, struct vxc_error *err)
{
    struct vxc_backups *b;
    int rc;

    if (node->options.backup[0] == '\0') {
        return 0;
    }
    b = new_backups(node);
    if (b == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rc = vxc_backup_report_start_watchdog(&b->report);
    rc = rc != 0 ? rc : vxc_thread_create(&b->worker, run_worker, b);
    if (rc != 0) {
        vxc_backups_cancel(b);
        vxc_backup_report_stop_watchdog(&b->report);
        free_backups(b);
        return vxc_error_set(err, vxc_error_from_errno(rc), "cannot start the backup thread");
    }
    node->backups = b;
    return await_initial_directory_check(b, err);
}

/* Watching the configuration index also detects a site failover, which ends with a configuration
 * entry. */
void vxc_backups_on_turn(struct vxc_backups *b)
{
    struct vxc_replica *replica = b != NULL ? b->link.node->replica : NULL;

    if (replica == NULL) {
        return;
    }
    vxc_replica_set_last_backup(replica, atomic_load(&b->link.last_index),
                                atomic_load(&b->link.space_bytes));
    if (b->configuration_index != vxc_replica_configuration_index(replica)) {
        b->configuration_index = vxc_replica_configuration_index(replica);
        vxc_backup_node_link_signal_change(&b->link);
    }
}

void vxc_backups_cancel(struct vxc_backups *b)
{
    if (b != NULL) {
        vxc_backup_node_link_cancel(&b->link);
    }
}

void vxc_backups_free(struct vxc_backups *b)
{
    const uint64_t deadline_ms = vxc_clock_now_ms() + SHUTDOWN_WAIT_MS;
    pthread_t worker;
    bool has_exited;

    if (b == NULL) {
        return;
    }
    worker = b->worker;
    vxc_backups_cancel(b);
    vxc_backup_report_stop_watchdog(&b->report);
    (void)pthread_mutex_lock(&b->lock);
    while (!b->has_exited && vxc_thread_wait(&b->changed, &b->lock, deadline_ms)) {
    }
    has_exited = b->has_exited;
    b->is_abandoned = !has_exited;
    (void)pthread_mutex_unlock(&b->lock);
    if (has_exited) {
        (void)pthread_join(worker, NULL);
        free_backups(b);
    } else {
        (void)pthread_detach(worker);
    }
}

void vxc_node_backup_status(const struct vxc_node *node, struct vxc_backup_status *status)
{
    *status = (struct vxc_backup_status){0};
    if (node->backups != NULL) {
        vxc_backup_report_get_status(&node->backups->report, status);
        status->files_max = vxc_backup_policy_files_max(&node->backups->policy, status->every_ms);
    }
}
