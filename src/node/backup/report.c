#include "node/backup/report.h"

#include "base/error.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "node/backup/node_link.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    HANG_TIMEOUT_MS = 30 * 1000, /* a directory call that takes this long is reported */
    WATCHDOG_INTERVAL_MS = 5 * 1000,
};

void vxc_backup_report_get_status(struct vxc_backup_report *r, struct vxc_backup_status *status)
{
    (void)pthread_mutex_lock(&r->lock);
    *status = r->status;
    (void)pthread_mutex_unlock(&r->lock);
}

/* ---- failures ---- */

void vxc_backup_report_failure(struct vxc_backup_report *r, enum vxc_backup_failure failure,
                               const struct vxc_error *err)
{
    char text[VXC_ERROR_TEXT_MAX + 16];
    bool is_new;

    (void)pthread_mutex_lock(&r->lock);
    is_new = r->failure == VXC_BACKUP_FAILURE_NONE || r->failure_code != err->code;
    r->failure = failure > r->failure ? failure : r->failure;
    r->failure_code = err->code;
    r->status.failed_total++;
    (void)snprintf(r->status.last_error, sizeof r->status.last_error, "%.255s", err->text);
    (void)pthread_mutex_unlock(&r->lock);
    if (is_new) { /* log a repeated failure only if its code changes */
        (void)snprintf(text, sizeof text, "why=\"%s\"", err->text);
        vxc_backup_node_link_log(r->link, VXC_LOGGED_BACKUP_FAILED, text);
    }
}

void vxc_backup_report_success(struct vxc_backup_report *r, enum vxc_backup_failure failure)
{
    char text[64];
    bool is_cleared;

    (void)pthread_mutex_lock(&r->lock);
    is_cleared = r->failure != VXC_BACKUP_FAILURE_NONE && r->failure <= failure;
    if (is_cleared) {
        r->failure = VXC_BACKUP_FAILURE_NONE;
        r->status.last_error[0] = '\0';
    }
    (void)snprintf(text, sizeof text, "failed_total=%" PRIu64, r->status.failed_total);
    (void)pthread_mutex_unlock(&r->lock);
    if (is_cleared) {
        vxc_backup_node_link_log(r->link, VXC_LOGGED_BACKUP_WORKS, text);
    }
}

/* ---- backups ---- */

void vxc_backup_report_newest_backup(struct vxc_backup_report *r,
                                     const struct vxc_backup_record *newest)
{
    (void)pthread_mutex_lock(&r->lock);
    r->status.last_unix_ms = newest->unix_ms;
    r->status.last_bytes = newest->bytes;
    r->status.last_index = newest->index;
    (void)pthread_mutex_unlock(&r->lock);
    atomic_store(&r->link->last_index, newest->index);
}

void vxc_backup_report_capacity(struct vxc_backup_report *r, uint64_t bytes)
{
    (void)pthread_mutex_lock(&r->lock);
    r->status.capacity_bytes = bytes;
    (void)pthread_mutex_unlock(&r->lock);
}

void vxc_backup_report_completed(struct vxc_backup_report *r, const char *name,
                                 const struct vxc_backup_record *made, uint64_t took_ms)
{
    char text[512];

    (void)pthread_mutex_lock(&r->lock);
    r->status.made_total++;
    (void)pthread_mutex_unlock(&r->lock);
    (void)snprintf(text, sizeof text, "file=%s index=%" PRIu64 " bytes=%" PRIu64 " ms=%" PRIu64,
                   name, made->index, made->bytes, took_ms);
    vxc_backup_node_link_log(r->link, VXC_LOGGED_BACKUP_SAVED, text);
}

/* ---- watchdog for a hung directory ---- */

void vxc_backup_report_begin_io(struct vxc_backup_report *r)
{
    (void)pthread_mutex_lock(&r->lock);
    r->io_started_ms = vxc_clock_now_ms();
    (void)pthread_mutex_unlock(&r->lock);
}

void vxc_backup_report_end_io(struct vxc_backup_report *r)
{
    (void)pthread_mutex_lock(&r->lock);
    r->io_started_ms = 0;
    (void)pthread_mutex_unlock(&r->lock);
}

static bool on_progress(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total)
{
    struct vxc_backup_report *r = data;

    (void)step;
    (void)done;
    (void)total;
    vxc_backup_report_begin_io(r);
    return !atomic_load(&r->link->canceled);
}

struct vxc_snapshot_progress vxc_backup_report_progress_callback(struct vxc_backup_report *r)
{
    return (struct vxc_snapshot_progress){.data = r, .on_progress = on_progress};
}

static void *run_watchdog(void *data)
{
    struct vxc_backup_report *r = data;
    uint64_t reported_ms = 0; /* start time of the last call reported as hung */

    (void)pthread_setname_np(pthread_self(), "vxc-backup");
    while (!atomic_load(&r->link->canceled)) {
        uint64_t io_started_ms;

        (void)pthread_mutex_lock(&r->lock);
        io_started_ms = r->io_started_ms;
        (void)pthread_mutex_unlock(&r->lock);
        if (io_started_ms != 0 && io_started_ms != reported_ms &&
            vxc_clock_now_ms() - io_started_ms >= HANG_TIMEOUT_MS) {
            struct vxc_error err = {0};

            reported_ms = io_started_ms;
            (void)vxc_error_set(&err, VXC_ETIMEOUT, "%s: unresponsive for %d s", r->path,
                                HANG_TIMEOUT_MS / 1000);
            vxc_backup_report_failure(r, VXC_BACKUP_FAILURE_DIRECTORY, &err);
        }
        vxc_backup_node_link_sleep(r->link, WATCHDOG_INTERVAL_MS);
    }
    return NULL;
}

/* ---- creation and teardown ---- */

void vxc_backup_report_init(struct vxc_backup_report *r, struct vxc_backup_node_link *link,
                            const char *path, uint64_t every_ms)
{
    *r = (struct vxc_backup_report){
        .link = link, .path = path, .status = {.every_ms = every_ms, .capacity_bytes = UINT64_MAX}};
    (void)pthread_mutex_init(&r->lock, NULL); /* cannot fail on Linux */
}

int vxc_backup_report_start_watchdog(struct vxc_backup_report *r)
{
    const int rc = vxc_thread_create(&r->watchdog, run_watchdog, r);

    r->has_watchdog = rc == 0;
    return rc;
}

void vxc_backup_report_stop_watchdog(struct vxc_backup_report *r)
{
    if (r->has_watchdog) {
        (void)pthread_join(r->watchdog, NULL); /* the watchdog never accesses the directory */
        r->has_watchdog = false;
    }
}

void vxc_backup_report_free(struct vxc_backup_report *r)
{
    (void)pthread_mutex_destroy(&r->lock);
}
