#include "node/backup/report.h"

#include "base/error.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "node/backup/link.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    HANGS_MS = 30 * 1000, /* a directory call that takes this long is reported */
    LOOK_MS = 5 * 1000,
};

void vxc_backup_report_look(struct vxc_backup_report *r, struct vxc_backup_status *seen)
{
    (void)pthread_mutex_lock(&r->lock);
    *seen = r->seen;
    (void)pthread_mutex_unlock(&r->lock);
}

/* ---- failures ---- */

void vxc_backup_report_failure(struct vxc_backup_report *r, enum vxc_backup_trouble trouble,
                               const struct vxc_error *err)
{
    char text[VXC_ERROR_TEXT_MAX + 16];
    bool is_news;

    (void)pthread_mutex_lock(&r->lock);
    is_news = r->trouble == VXC_BACKUP_TROUBLE_NONE || r->trouble_code != err->code;
    r->trouble = trouble > r->trouble ? trouble : r->trouble;
    r->trouble_code = err->code;
    r->seen.failed_total++;
    (void)snprintf(r->seen.trouble, sizeof r->seen.trouble, "%.255s", err->text);
    (void)pthread_mutex_unlock(&r->lock);
    if (is_news) { /* log a repeated failure only if its code changes */
        (void)snprintf(text, sizeof text, "why=\"%s\"", err->text);
        vxc_backup_link_log(r->link, VXC_LOGGED_BACKUP_FAILED, text);
    }
}

void vxc_backup_report_success(struct vxc_backup_report *r, enum vxc_backup_trouble trouble)
{
    char text[64];
    bool is_over;

    (void)pthread_mutex_lock(&r->lock);
    is_over = r->trouble != VXC_BACKUP_TROUBLE_NONE && r->trouble <= trouble;
    if (is_over) {
        r->trouble = VXC_BACKUP_TROUBLE_NONE;
        r->seen.trouble[0] = '\0';
    }
    (void)snprintf(text, sizeof text, "failed_total=%" PRIu64, r->seen.failed_total);
    (void)pthread_mutex_unlock(&r->lock);
    if (is_over) {
        vxc_backup_link_log(r->link, VXC_LOGGED_BACKUP_WORKS, text);
    }
}

/* ---- backups ---- */

void vxc_backup_report_newest(struct vxc_backup_report *r, const struct vxc_backup_record *newest)
{
    (void)pthread_mutex_lock(&r->lock);
    r->seen.last_unix_ms = newest->unix_ms;
    r->seen.last_bytes = newest->bytes;
    r->seen.last_index = newest->index;
    (void)pthread_mutex_unlock(&r->lock);
    atomic_store(&r->link->last_index, newest->index);
}

void vxc_backup_report_capacity(struct vxc_backup_report *r, uint64_t bytes)
{
    (void)pthread_mutex_lock(&r->lock);
    r->seen.capacity_bytes = bytes;
    (void)pthread_mutex_unlock(&r->lock);
}

void vxc_backup_report_made(struct vxc_backup_report *r, const char *name,
                            const struct vxc_backup_record *made, uint64_t took_ms)
{
    char text[512];

    (void)pthread_mutex_lock(&r->lock);
    r->seen.made_total++;
    (void)pthread_mutex_unlock(&r->lock);
    (void)snprintf(text, sizeof text, "file=%s index=%" PRIu64 " bytes=%" PRIu64 " ms=%" PRIu64,
                   name, made->index, made->bytes, took_ms);
    vxc_backup_link_log(r->link, VXC_LOGGED_BACKUP_SAVED, text);
}

/* ---- watchdog for a hung directory ---- */

void vxc_backup_report_ask(struct vxc_backup_report *r)
{
    (void)pthread_mutex_lock(&r->lock);
    r->asked_ms = vxc_clock_now_ms();
    (void)pthread_mutex_unlock(&r->lock);
}

void vxc_backup_report_answer(struct vxc_backup_report *r)
{
    (void)pthread_mutex_lock(&r->lock);
    r->asked_ms = 0;
    (void)pthread_mutex_unlock(&r->lock);
}

static bool on_progress(void *data, enum vxc_snapshot_step step, uint64_t done, uint64_t total)
{
    struct vxc_backup_report *r = data;

    (void)step;
    (void)done;
    (void)total;
    vxc_backup_report_ask(r);
    return !atomic_load(&r->link->canceled);
}

struct vxc_snapshot_progress vxc_backup_report_progress(struct vxc_backup_report *r)
{
    return (struct vxc_snapshot_progress){.data = r, .on_progress = on_progress};
}

static void *watch(void *data)
{
    struct vxc_backup_report *r = data;
    uint64_t told_ms = 0; /* start time of the last call reported as hung */

    (void)pthread_setname_np(pthread_self(), "vxc-backup");
    while (!atomic_load(&r->link->canceled)) {
        uint64_t asked_ms;

        (void)pthread_mutex_lock(&r->lock);
        asked_ms = r->asked_ms;
        (void)pthread_mutex_unlock(&r->lock);
        if (asked_ms != 0 && asked_ms != told_ms && vxc_clock_now_ms() - asked_ms >= HANGS_MS) {
            struct vxc_error err = {0};

            told_ms = asked_ms;
            (void)vxc_error_set(&err, VXC_ETIMEOUT, "%s: unresponsive for %d s", r->path,
                                HANGS_MS / 1000);
            vxc_backup_report_failure(r, VXC_BACKUP_TROUBLE_DIRECTORY, &err);
        }
        vxc_backup_link_sleep(r->link, LOOK_MS);
    }
    return NULL;
}

/* ---- creation and teardown ---- */

void vxc_backup_report_init(struct vxc_backup_report *r, struct vxc_backup_link *link,
                            const char *path, uint64_t every_ms)
{
    *r = (struct vxc_backup_report){
        .link = link, .path = path, .seen = {.every_ms = every_ms, .capacity_bytes = UINT64_MAX}};
    (void)pthread_mutex_init(&r->lock, NULL); /* cannot fail on Linux */
}

int vxc_backup_report_watch(struct vxc_backup_report *r)
{
    const int rc = vxc_thread_create(&r->watcher, watch, r);

    r->is_watched = rc == 0;
    return rc;
}

void vxc_backup_report_stop_watching(struct vxc_backup_report *r)
{
    if (r->is_watched) {
        (void)pthread_join(r->watcher, NULL); /* the watchdog never accesses the directory */
        r->is_watched = false;
    }
}

void vxc_backup_report_free(struct vxc_backup_report *r)
{
    (void)pthread_mutex_destroy(&r->lock);
}
