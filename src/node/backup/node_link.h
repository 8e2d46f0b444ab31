/* The backup threads' access to their node.
 *
 * Everything goes through the node's mailbox, so it works however the node is driven. A thread that
 * is blocked in a hung directory can outlive the node: once the link is canceled, no call touches
 * the node. Any thread. */
#ifndef VXC_NODE_BACKUP_NODE_LINK_H
#define VXC_NODE_BACKUP_NODE_LINK_H

#include "base/log/logger.h"
#include "node/backup/history.h"
#include "node/backup/membership.h"
#include "node/local/local_client.h"
#include "node/local/mailbox.h"

#include <pthread.h>

struct vxc_backup_node_link {
    struct vxc_node *node;                 /* borrowed until `canceled` */
    struct vxc_mailbox *mailbox;           /* holds a reference */
    struct vxc_mailbox_call stats_call;    /* requests the statistics from the loop thread */
    struct vxc_mailbox_message corruption; /* makes the loop thread count a corrupt backup */
    atomic_bool canceled;                  /* set under the lock */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool has_change; /* the membership changed since the last wait; under the lock */
    /* The last backup's index, and the disk space that the log must leave for the next one. Written
     * by the worker, for vxc_replica_set_last_backup(). */
    _Atomic uint64_t last_index, space_bytes;
    /* Written during vxc_backup_node_link_read_node_stats(); its caller may read them after a
     * success. */
    int code;
    struct vxc_node_stats stats;
    uint64_t reclaimable_log_bytes;
    struct vxc_backup_history history;
    struct vxc_backup_membership membership;
};

void vxc_backup_node_link_init(struct vxc_backup_node_link *link, struct vxc_node *node);
/* Wakes all waiters and disconnects from the node. Does not wait. */
void vxc_backup_node_link_cancel(struct vxc_backup_node_link *link);
/* Only after the node's mailbox is closed. */
void vxc_backup_node_link_destroy(struct vxc_backup_node_link *link);

/* Waits until the node's loop responds. VXC_ECLOSED: the link is canceled; VXC_ENOMEM. For one
 * thread only. */
[[nodiscard]] int vxc_backup_node_link_read_node_stats(struct vxc_backup_node_link *link,
                                                       struct vxc_node_stats *stats,
                                                       struct vxc_error *err);
/* Opens a local client with all permissions. VXC_ECLOSED, VXC_ENOMEM. */
[[nodiscard]] int vxc_backup_node_link_connect(struct vxc_backup_node_link *link,
                                               struct vxc_local_client **client,
                                               struct vxc_error *err);
/* Logs an event on the loop thread; `text` is a list of key=value. Does not wait. */
void vxc_backup_node_link_log(struct vxc_backup_node_link *link, enum vxc_logged event,
                              const char *text);
/* Counts a corrupt backup file on the loop thread (node/data/corruption.h). Does not wait. */
void vxc_backup_node_link_record_corruption(struct vxc_backup_node_link *link);
/* Sleeps for `ms`, or until the link is canceled. */
void vxc_backup_node_link_sleep(struct vxc_backup_node_link *link, uint64_t ms);
/* Sleeps for `ms`, or until a cancel or vxc_backup_node_link_signal_change(). For one thread
 * only. */
void vxc_backup_node_link_await_change(struct vxc_backup_node_link *link, uint64_t ms);
void vxc_backup_node_link_signal_change(struct vxc_backup_node_link *link);

#endif
