/* A thread looks whether a backup is due, makes it, and waits for the folder, for ever perhaps. The
 * node does no more for it than for a client that saves a snapshot. */
#include "backup.h"

#include "make.h"
#include "report.h"
#include "sight.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/thread.h"
#include "node/program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

enum {
    TICK_MS_MIN = 50,        /* between looks at what the others do: a twentieth of the time … */
    TICK_MS_MAX = 30 * 1000, /* … between two backups, within these … */
    UNREADY_MS = 1000,       /* … or less, while the node has no primary */
    SCAN_MS = 60 * 1000,     /* between looks at the folder, where others may write */
    RETRY_MS = 60 * 1000,    /* after a failure, or earlier where backups are more frequent */
    FIRST_LOOK_MS = 2000,    /* a start waits no longer for the folder */
    LAST_WAIT_MS = 3000,     /* nor does an end */
};

struct backup {
    struct vxc_node *node;
    const char *data; /* directory of the node */
    uint64_t keep;
    struct report report;
    atomic_bool stops;
    pthread_t worker;
    /* the worker's: */
    struct folder folder;
    struct sight sight;
    uint64_t retry_ms;     /* not before */
    uint64_t needed_bytes; /* of the next one, perhaps */
    /* under the lock: */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool has_looked;        /* the worker, for the first time … */
    struct vxc_error first; /* … with this result */
    bool has_ended;
};

static void ask(void *data)
{
    report_ask(data);
}

static void answer(void *data)
{
    report_answer(data);
}

/* ---- one backup ---- */

/* With the folder. */
static int make(struct backup *b, struct vxc_error *err)
{
    const uint64_t began_ms = vxc_clock_now_ms();
    struct make wish = {.node = b->node,
                        .data = b->data,
                        .node_id = b->sight.stats.node_id,
                        .folder = &b->folder,
                        .stops = &b->stops,
                        .is_primary = b->sight.place == 0,
                        .needed_bytes =
                            b->needed_bytes != 0 ? b->needed_bytes : b->sight.found.bytes,
                        .watcher = &b->report,
                        .on_ask = ask,
                        .on_answer = answer};
    char name[FOLDER_NAME_MAX];
    struct record made;
    int rv = make_backup(&wish, &made, err);

    b->needed_bytes = wish.needed_bytes;
    if (rv != 0) {
        return rv;
    }
    sight_made(&b->sight, &made);
    folder_write_name(&b->folder, made.unix_ms, made.index, name);
    report_made(&b->report, name, &made, vxc_clock_now_ms() - began_ms);
    report_ask(&b->report);
    rv = folder_prune(&b->folder, b->keep, err);
    report_answer(&b->report);
    return rv;
}

static int take_turn(struct backup *b, struct vxc_error *err)
{
    int rv;

    report_ask(&b->report);
    rv = folder_take(&b->folder, err);
    report_answer(&b->report);
    if (rv != 0) {
        return rv;
    }
    rv = sight_scan(&b->sight, err); /* another member may just have made one */
    if (rv == 0 && sight_wait_ms(&b->sight) == 0) {
        rv = make(b, err);
        if (rv == 0) {
            report_success(&b->report, TROUBLE_MAKING);
        }
    }
    report_ask(&b->report);
    folder_leave(&b->folder);
    report_answer(&b->report);
    return rv;
}

/* Others are at it, or the node has no time for it: no trouble of the backups. */
static bool is_passing(int code)
{
    return code == VXC_ELOCKED || code == VXC_EBUSY || code == VXC_ECLOSED ||
           code == VXC_ENOTPRIMARY || code == VXC_ENOQUORUM;
}

static void settle(struct backup *b, int rv, enum trouble trouble, const struct vxc_error *err)
{
    if (rv != 0 && !is_passing(rv) && !atomic_load(&b->stops)) {
        b->retry_ms =
            vxc_clock_now_ms() + (b->sight.every_ms < RETRY_MS ? b->sight.every_ms : RETRY_MS);
        report_failure(&b->report, trouble, err);
    }
}

/* Returns how long nothing will happen. */
static uint64_t turn(struct backup *b)
{
    struct sight *sight = &b->sight;
    struct vxc_error err = {0};
    uint64_t now_ms;
    int rv = sight_ask_members(sight, &err);

    if (rv != 0 || !sight->can_serve) {
        return UNREADY_MS;
    }
    now_ms = vxc_clock_now_ms();
    if (now_ms < b->retry_ms) {
        return b->retry_ms - now_ms;
    }
    if (sight->scanned_ms == 0 || now_ms - sight->scanned_ms >= SCAN_MS) {
        rv = sight_scan(sight, &err);
        settle(b, rv, TROUBLE_FOLDER, &err);
        if (rv == 0) {
            report_success(&b->report, TROUBLE_FOLDER);
        }
    }
    if (rv == 0 && sight_wait_ms(sight) == 0) {
        settle(b, take_turn(b, &err), TROUBLE_MAKING, &err);
    }
    return sight_wait_ms(sight);
}

/* ---- the worker ---- */

static bool is_within(const char *path, const char *folder)
{
    const size_t size = strlen(folder);

    return strncmp(path, folder, size) == 0 && (path[size] == '/' || path[size] == '\0');
}

/* What no time will mend. */
static void check_place(const struct backup *b, struct vxc_error *err)
{
    struct stat status;
    char *path = realpath(b->folder.path, NULL);
    char *data = realpath(b->data, NULL);

    if (stat(b->folder.path, &status) == 0 && !S_ISDIR(status.st_mode)) {
        (void)vxc_error_set(err, VXC_EINVAL, "--backup: %s is no folder", b->folder.path);
    } else if (path != NULL && data != NULL && is_within(path, data)) {
        (void)vxc_error_set(err, VXC_EINVAL,
                            "--backup: %s lies in the data directory, and would be lost with it: "
                            "name a folder elsewhere, best on another disk",
                            b->folder.path);
    }
    free(path);
    free(data);
}

/* With the lock. Until it is signaled, or so long. */
static void wait_for(struct backup *b, uint64_t ms)
{
    const uint64_t until_ms = vxc_clock_now_ms() + ms;
    const struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
                                   .tv_nsec = (long)(until_ms % 1000) * 1000000};

    (void)pthread_cond_timedwait(&b->changed, &b->lock, &until);
}

/* With the lock. */
static void work_once(struct backup *b)
{
    const uint64_t part_ms = b->sight.every_ms / 20;
    uint64_t pause_ms = TICK_MS_MIN; /* until somebody drives the node */

    if (vxc_node_is_driven(b->node)) {
        (void)pthread_mutex_unlock(&b->lock);
        pause_ms = turn(b);
        (void)pthread_mutex_lock(&b->lock);
        pause_ms = pause_ms > part_ms ? part_ms : pause_ms;
        pause_ms = pause_ms > TICK_MS_MAX ? TICK_MS_MAX : pause_ms;
        pause_ms = pause_ms < TICK_MS_MIN ? TICK_MS_MIN : pause_ms;
    }
    if (!atomic_load(&b->stops)) {
        wait_for(b, pause_ms);
    }
}

static void *work(void *data)
{
    struct backup *b = data;
    struct vxc_error err = {0};

    (void)pthread_setname_np(pthread_self(), "vxc-backup");
    vxc_thread_stand_back(); /* clients come first */
    report_ask(&b->report);
    check_place(b, &err);
    report_answer(&b->report);
    (void)pthread_mutex_lock(&b->lock);
    b->first = err;
    b->has_looked = true;
    (void)pthread_cond_broadcast(&b->changed);
    while (!atomic_load(&b->stops)) {
        work_once(b);
    }
    b->has_ended = true;
    (void)pthread_cond_broadcast(&b->changed);
    (void)pthread_mutex_unlock(&b->lock);
    return NULL;
}

/* ---- life ---- */

static struct backup *new_backup(struct vxc_node *node, const struct vxc_config *config)
{
    struct backup *b = vxc_calloc(1, sizeof *b);
    pthread_condattr_t attributes;

    if (b != NULL) {
        b->node = node;
        b->data = config->data;
        b->keep = config->backup_keep;
        b->folder = (struct folder){.path = config->backup, .lock = -1};
        b->sight = (struct sight){.node = node,
                                  .stops = &b->stops,
                                  .report = &b->report,
                                  .folder = &b->folder,
                                  .every_ms = config->backup_every_ms,
                                  .watched_ms = vxc_clock_now_ms()};
        /* None of these can fail on Linux for a valid argument. */
        (void)pthread_condattr_init(&attributes);
        (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
        (void)pthread_cond_init(&b->changed, &attributes);
        (void)pthread_condattr_destroy(&attributes);
        (void)pthread_mutex_init(&b->lock, NULL);
    }
    return b;
}

static void free_backup(struct backup *b)
{
    report_free(&b->report);
    (void)pthread_cond_destroy(&b->changed); /* nobody waits */
    (void)pthread_mutex_destroy(&b->lock);
    vxc_free(b);
}

/* The result of the worker's first look, if the folder answers. */
static int await_first_look(struct backup *b, struct vxc_error *err)
{
    const uint64_t give_up_ms = vxc_clock_now_ms() + FIRST_LOOK_MS;
    struct vxc_error first;

    (void)pthread_mutex_lock(&b->lock);
    while (!b->has_looked && vxc_clock_now_ms() < give_up_ms) {
        wait_for(b, FIRST_LOOK_MS);
    }
    first = b->first;
    (void)pthread_mutex_unlock(&b->lock);
    return first.code == 0 ? 0 : vxc_error_set(err, first.code, "%s", first.text);
}

int backup_start(struct vxc_node *node, const struct vxc_config *config, struct backup **backup,
                 struct vxc_error *err)
{
    struct backup *b = new_backup(node, config);
    int rv;
    int rc;

    if (b == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = report_open(&b->report, node, b->folder.path, &b->stops, err);
    rc = rv != 0 ? 0 : vxc_thread_create(&b->worker, work, b);
    if (rc != 0) {
        rv = vxc_error_set(err, vxc_error_from_errno(rc), "no thread for the backups");
    }
    if (rv != 0) {
        atomic_store(&b->stops, true);
        report_stop_watching(&b->report);
        free_backup(b);
        return rv;
    }
    rv = await_first_look(b, err);
    if (rv != 0) {
        backup_stop(b);
        return rv;
    }
    *backup = b;
    return 0;
}

void backup_stop(struct backup *b)
{
    const uint64_t give_up_ms = vxc_clock_now_ms() + LAST_WAIT_MS;
    bool has_ended;

    if (b == NULL) {
        return;
    }
    (void)pthread_mutex_lock(&b->lock);
    atomic_store(&b->stops, true);
    (void)pthread_cond_broadcast(&b->changed);
    while (!b->has_ended && vxc_clock_now_ms() < give_up_ms) {
        wait_for(b, LAST_WAIT_MS);
    }
    has_ended = b->has_ended;
    (void)pthread_mutex_unlock(&b->lock);
    report_stop_watching(&b->report);
    if (has_ended) {
        (void)pthread_join(b->worker, NULL);
        free_backup(b);
    } else {
        /* The folder holds it up. It touches nothing but what is its own any more, and ends with
         * the process. */
        (void)pthread_detach(b->worker);
    }
}

void backup_look(struct backup *b, struct backup_look *look)
{
    *look = (struct backup_look){0};
    if (b != NULL) {
        report_look(&b->report, look);
    }
}
