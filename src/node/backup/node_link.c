#include "node/backup/node_link.h"

#include "base/memory.h"
#include "base/system/clock.h"
#include "base/system/thread.h"
#include "consensus/policy/retention.h"
#include "node/node_internal.h"

#include <string.h>

struct log_event {
    struct vxc_mailbox_message message; /* must be first */
    const struct vxc_node *node;
    enum vxc_logged event;
    char text[];
};

/* ---- on the loop thread ---- */

static void gather_stats(void *data)
{
    struct vxc_backup_node_link *link = data;

    if (!vxc_node_is_started(link->node)) {
        link->code = VXC_ECLOSED; /* the start has failed, and the node is being freed */
        return;
    }
    vxc_node_collect_stats(link->node, &link->stats);
    link->reclaimable_log_bytes = vxc_node_has_replica(link->node)
                                      ? vxc_replica_reclaimable_log_bytes(link->node->replica)
                                      : 0;
    link->code = vxc_backup_history_read_from_node(&link->history, link->node);
    vxc_backup_membership_read_from_node(&link->membership, link->node);
}

static void log_line(struct vxc_mailbox_message *message)
{
    struct log_event *log_event = (struct log_event *)(void *)message;

    vxc_logger_event(&log_event->node->logger, log_event->event, "%s", log_event->text);
    vxc_free(log_event);
}

static void record_corruption(struct vxc_mailbox_message *message)
{
    const struct vxc_backup_node_link *link =
        (void *)((char *)message - offsetof(struct vxc_backup_node_link, corruption));

    vxc_node_record_corruption(link->node, VXC_CORRUPTION_SNAPSHOT);
}

/* ---- on any thread ---- */

void vxc_backup_node_link_init(struct vxc_backup_node_link *link, struct vxc_node *node)
{
    *link = (struct vxc_backup_node_link){.node = node,
                                          .mailbox = vxc_mailbox_retain(node->mailbox),
                                          .stats_call = {.work = gather_stats, .data = link},
                                          .corruption = {.handler = record_corruption}};
    (void)pthread_cond_init(&link->changed, NULL); /* neither can fail on Linux */
    (void)pthread_mutex_init(&link->lock, NULL);
}

void vxc_backup_node_link_cancel(struct vxc_backup_node_link *link)
{
    (void)pthread_mutex_lock(&link->lock);
    atomic_store(&link->canceled, true);
    (void)pthread_cond_broadcast(&link->changed);
    (void)pthread_mutex_unlock(&link->lock);
    vxc_mailbox_cancel(link->mailbox, &link->stats_call);
}

void vxc_backup_node_link_destroy(struct vxc_backup_node_link *link)
{
    vxc_mailbox_release(link->mailbox);
    vxc_backup_history_free(&link->history);
    (void)pthread_cond_destroy(&link->changed); /* no thread waits */
    (void)pthread_mutex_destroy(&link->lock);
}

static bool post_to_node(struct vxc_backup_node_link *link, struct vxc_mailbox_message *message)
{
    return !atomic_load(&link->canceled) && vxc_mailbox_post(link->mailbox, message);
}

int vxc_backup_node_link_read_node_stats(struct vxc_backup_node_link *link,
                                         struct vxc_node_stats *stats, struct vxc_error *err)
{
    const int rv = vxc_mailbox_await(link->mailbox, &link->stats_call, UINT64_MAX, err);

    if (rv != 0) {
        return rv;
    }
    *stats = link->stats;
    return link->code == 0 ? 0 : vxc_error_set(err, link->code, "%s", vxc_strerror(link->code));
}

int vxc_backup_node_link_connect(struct vxc_backup_node_link *link,
                                 struct vxc_local_client **client, struct vxc_error *err)
{
    /* Backups continue when clients have taken all connections. */
    const struct vxc_connection_principal principal = {.source = "backup",
                                                       .is_exempt_from_limit = true};
    int rv = 0;

    (void)pthread_mutex_lock(&link->lock);
    if (atomic_load(&link->canceled)) {
        rv = vxc_error_set(err, VXC_ECLOSED, "the node has been stopped");
    } else if ((*client = vxc_local_client_open(link->node, &principal, &link->canceled)) == NULL) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    (void)pthread_mutex_unlock(&link->lock);
    return rv;
}

void vxc_backup_node_link_log(struct vxc_backup_node_link *link, enum vxc_logged event,
                              const char *text)
{
    const size_t size = strlen(text) + 1;
    struct log_event *log_event = vxc_malloc(sizeof *log_event + size);

    if (log_event == NULL) {
        return; /* only the log line is lost; the backup status still shows the event */
    }
    log_event->message = (struct vxc_mailbox_message){.handler = log_line};
    log_event->node = link->node;
    log_event->event = event;
    memcpy(log_event->text, text, size);
    if (!post_to_node(link, &log_event->message)) {
        vxc_free(log_event);
    }
}

void vxc_backup_node_link_record_corruption(struct vxc_backup_node_link *link)
{
    (void)post_to_node(link, &link->corruption); /* fails only when the node stops */
}

/* Returns early once *flag is set, and clears it. */
static void sleep_until_flag_or_timeout(struct vxc_backup_node_link *link, uint64_t ms, bool *flag)
{
    const uint64_t until_ms = vxc_clock_now_ms() + ms;

    (void)pthread_mutex_lock(&link->lock);
    while (!atomic_load(&link->canceled) && !*flag &&
           vxc_thread_wait(&link->changed, &link->lock, until_ms)) {
    }
    *flag = false;
    (void)pthread_mutex_unlock(&link->lock);
}

void vxc_backup_node_link_sleep(struct vxc_backup_node_link *link, uint64_t ms)
{
    bool never = false;

    sleep_until_flag_or_timeout(link, ms, &never);
}

void vxc_backup_node_link_await_change(struct vxc_backup_node_link *link, uint64_t ms)
{
    sleep_until_flag_or_timeout(link, ms, &link->has_change);
}

void vxc_backup_node_link_signal_change(struct vxc_backup_node_link *link)
{
    (void)pthread_mutex_lock(&link->lock);
    link->has_change = true;
    (void)pthread_cond_broadcast(&link->changed);
    (void)pthread_mutex_unlock(&link->lock);
}
