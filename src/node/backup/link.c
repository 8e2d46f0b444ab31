#include "node/backup/link.h"

#include "base/clock.h"
#include "base/memory.h"
#include "node/node_internal.h"

#include <string.h>
#include <time.h>

struct line {
    struct vxc_letter letter; /* first */
    const struct vxc_logger *logger;
    enum vxc_logged event;
    char text[];
};

static int closed(struct vxc_error *err)
{
    return vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
}

/* ---- on the driver ---- */

static void gather_stats(struct vxc_letter *letter)
{
    struct vxc_backup_link *link = (struct vxc_backup_link *)(void *)letter;
    struct vxc_node_stats stats;

    if (!vxc_node_is_started(link->node)) {
        return; /* the start has failed, and the node is being freed */
    }
    vxc_node_gather(link->node, &stats);
    (void)pthread_mutex_lock(&link->lock);
    link->stats = stats;
    link->code = vxc_backup_history_gather(&link->history, link->node);
    vxc_backup_membership_gather(&link->membership, link->node);
    link->is_answered = true;
    (void)pthread_cond_broadcast(&link->changed);
    (void)pthread_mutex_unlock(&link->lock);
}

static void log_line(struct vxc_letter *letter)
{
    struct line *line = (struct line *)(void *)letter;

    vxc_logger_event(line->logger, line->event, "%s", line->text);
    vxc_free(line);
}

static void record_corruption(struct vxc_letter *letter)
{
    const struct vxc_backup_link *link =
        (void *)((char *)letter - offsetof(struct vxc_backup_link, corruption));

    vxc_node_record_corruption(link->node, VXC_CORRUPTION_SNAPSHOT);
}

/* ---- on any thread ---- */

void vxc_backup_link_init(struct vxc_backup_link *link, struct vxc_node *node)
{
    pthread_condattr_t attributes;

    *link = (struct vxc_backup_link){
        .letter = {.open = gather_stats}, .corruption = {.open = record_corruption}, .node = node};
    /* None of these can fail on Linux for a valid argument. */
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&link->changed, &attributes);
    (void)pthread_condattr_destroy(&attributes);
    (void)pthread_mutex_init(&link->lock, NULL);
}

void vxc_backup_link_cancel(struct vxc_backup_link *link)
{
    (void)pthread_mutex_lock(&link->lock);
    atomic_store(&link->canceled, true);
    (void)pthread_cond_broadcast(&link->changed);
    (void)pthread_mutex_unlock(&link->lock);
}

void vxc_backup_link_destroy(struct vxc_backup_link *link)
{
    vxc_backup_history_free(&link->history);
    (void)pthread_cond_destroy(&link->changed); /* no thread waits */
    (void)pthread_mutex_destroy(&link->lock);
}

/* With the lock. */
static bool post(struct vxc_backup_link *link, struct vxc_letter *letter)
{
    return !atomic_load(&link->canceled) && vxc_mailbox_post(link->node->mailbox, letter);
}

int vxc_backup_link_stats(struct vxc_backup_link *link, struct vxc_node_stats *stats,
                          struct vxc_error *err)
{
    int rv;

    (void)pthread_mutex_lock(&link->lock);
    link->is_answered = false;
    if (post(link, &link->letter)) {
        while (!link->is_answered && !atomic_load(&link->canceled)) {
            (void)pthread_cond_wait(&link->changed, &link->lock);
        }
    }
    rv = link->is_answered ? link->code : VXC_ECLOSED;
    *stats = link->stats;
    (void)pthread_mutex_unlock(&link->lock);
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}

int vxc_backup_link_connect(struct vxc_backup_link *link, struct vxc_local_client **client,
                            struct vxc_error *err)
{
    /* Backups continue when clients have taken all connections. */
    const struct vxc_connection_who who = {.source = "backup", .takes_no_place = true};
    int rv = 0;

    (void)pthread_mutex_lock(&link->lock);
    if (atomic_load(&link->canceled)) {
        rv = closed(err);
    } else if ((*client = vxc_local_client_open(link->node, &who, &link->canceled)) == NULL) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_unlock(&link->lock);
    return rv;
}

void vxc_backup_link_log(struct vxc_backup_link *link, enum vxc_logged event, const char *text)
{
    const size_t size = strlen(text) + 1;
    struct line *line = vxc_malloc(sizeof *line + size);
    bool is_posted = false;

    if (line == NULL) {
        return; /* the status still reports it */
    }
    line->letter = (struct vxc_letter){.open = log_line};
    line->event = event;
    memcpy(line->text, text, size);
    (void)pthread_mutex_lock(&link->lock);
    if (!atomic_load(&link->canceled)) {
        line->logger = &link->node->logger;
        is_posted = post(link, &line->letter);
    }
    (void)pthread_mutex_unlock(&link->lock);
    if (!is_posted) {
        vxc_free(line);
    }
}

void vxc_backup_link_record_corruption(struct vxc_backup_link *link)
{
    (void)pthread_mutex_lock(&link->lock);
    (void)post(link, &link->corruption); /* fails only when the node stops */
    (void)pthread_mutex_unlock(&link->lock);
}

/* Ends early once *flag is set, and clears it. */
static void sleep_unless(struct vxc_backup_link *link, uint64_t ms, bool *flag)
{
    const uint64_t until_ms = vxc_clock_now_ms() + ms;
    const struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
                                   .tv_nsec = (long)(until_ms % 1000) * 1000000};

    (void)pthread_mutex_lock(&link->lock);
    while (!atomic_load(&link->canceled) && !*flag && vxc_clock_now_ms() < until_ms) {
        (void)pthread_cond_timedwait(&link->changed, &link->lock, &until);
    }
    *flag = false;
    (void)pthread_mutex_unlock(&link->lock);
}

void vxc_backup_link_sleep(struct vxc_backup_link *link, uint64_t ms)
{
    bool never = false;

    sleep_unless(link, ms, &never);
}

void vxc_backup_link_await_change(struct vxc_backup_link *link, uint64_t ms)
{
    sleep_unless(link, ms, &link->has_change);
}

void vxc_backup_link_signal_change(struct vxc_backup_link *link)
{
    (void)pthread_mutex_lock(&link->lock);
    link->has_change = true;
    (void)pthread_cond_broadcast(&link->changed);
    (void)pthread_mutex_unlock(&link->lock);
}
