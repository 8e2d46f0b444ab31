/* Backup status for monitoring, and backup log events. A failure is logged when it begins and when
 * it ends. A watchdog thread reports an unresponsive directory, because the worker is then blocked.
 *
 * Thread-safe. Nothing is logged once the link is canceled.
 */
#ifndef VXC_NODE_BACKUP_REPORT_H
#define VXC_NODE_BACKUP_REPORT_H

#include "node/backup/backup.h"
#include "node/backup/record.h"

#include <pthread.h>

/* The kind of a failure determines which success clears it. */
enum vxc_backup_failure {
    VXC_BACKUP_FAILURE_NONE,
    VXC_BACKUP_FAILURE_DIRECTORY, /* the directory cannot be read */
    VXC_BACKUP_FAILURE_MAKING,    /* a backup cannot be written */
};

struct vxc_backup_report {
    struct vxc_backup_node_link *link;
    const char *path; /* of the backup directory */
    pthread_t watchdog;
    bool has_watchdog;
    pthread_mutex_t lock;
    /* Protected by the lock: */
    uint64_t io_started_ms; /* start of the directory call in progress; 0 = none */
    enum vxc_backup_failure failure;
    int failure_code;
    struct vxc_backup_status status;
};

void vxc_backup_report_init(struct vxc_backup_report *report, struct vxc_backup_node_link *link,
                            const char *path, uint64_t every_ms);
/* Starts the thread that detects a hung directory. Returns 0 or an errno value. */
[[nodiscard]] int vxc_backup_report_start_watchdog(struct vxc_backup_report *report);
/* Call after the link is canceled. */
void vxc_backup_report_stop_watchdog(struct vxc_backup_report *report);
void vxc_backup_report_free(struct vxc_backup_report *report);

/* Bracket each call that accesses the directory, so that the watchdog can time it. */
void vxc_backup_report_begin_io(struct vxc_backup_report *report);
void vxc_backup_report_end_io(struct vxc_backup_report *report);
/* For long directory reads: progress resets the watchdog, and a shutdown cancels the read. */
struct vxc_snapshot_progress vxc_backup_report_progress_callback(struct vxc_backup_report *report);

void vxc_backup_report_failure(struct vxc_backup_report *report, enum vxc_backup_failure failure,
                               const struct vxc_error *err);
/* A readable directory may still be full, so VXC_BACKUP_FAILURE_DIRECTORY clears only that kind.
 * VXC_BACKUP_FAILURE_MAKING clears both. */
void vxc_backup_report_success(struct vxc_backup_report *report, enum vxc_backup_failure failure);
void vxc_backup_report_newest_backup(struct vxc_backup_report *report,
                                     const struct vxc_backup_record *newest);
void vxc_backup_report_capacity(struct vxc_backup_report *report, uint64_t bytes);
void vxc_backup_report_completed(struct vxc_backup_report *report, const char *name,
                                 const struct vxc_backup_record *made, uint64_t took_ms);
void vxc_backup_report_get_status(struct vxc_backup_report *report,
                                  struct vxc_backup_status *status);

#endif
