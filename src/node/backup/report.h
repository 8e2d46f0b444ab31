/* What is known and told of the backups: the numbers that monitoring asks for, and the log. Each
 * trouble is logged when it begins and when it ends. A thread of its own tells when the folder does
 * not answer, for whoever asked it is held up by that.
 *
 * Any thread. Nothing is logged once the link is canceled. */
#ifndef VXC_NODE_BACKUP_REPORT_H
#define VXC_NODE_BACKUP_REPORT_H

#include "node/backup/backup.h"
#include "node/backup/record.h"

#include <pthread.h>

/* What a trouble is of decides what ends it. */
enum vxc_backup_trouble {
    VXC_BACKUP_TROUBLE_NONE,
    VXC_BACKUP_TROUBLE_DIRECTORY, /* it cannot be read */
    VXC_BACKUP_TROUBLE_MAKING,    /* no backup gets there */
};

struct vxc_backup_report {
    struct vxc_backup_link *link;
    const char *path; /* of the folder */
    pthread_t watcher;
    bool is_watched;
    pthread_mutex_t lock;
    /* under the lock: */
    uint64_t asked_ms; /* the folder has not answered since; 0 = it has */
    enum vxc_backup_trouble trouble;
    int trouble_code;
    struct vxc_backup_status seen;
};

void vxc_backup_report_init(struct vxc_backup_report *report, struct vxc_backup_link *link,
                            const char *path, uint64_t every_ms);
/* Starts the thread that detects a hung directory. Returns 0 or an errno value. */
int vxc_backup_report_watch(struct vxc_backup_report *report);
/* After the link is canceled. */
void vxc_backup_report_stop_watching(struct vxc_backup_report *report);
void vxc_backup_report_free(struct vxc_backup_report *report);

/* Around each call that asks the folder. */
void vxc_backup_report_ask(struct vxc_backup_report *report);
void vxc_backup_report_answer(struct vxc_backup_report *report);
/* For long reads between these two: progress counts as an answer, and a stop cancels the read. */
struct vxc_snapshot_progress vxc_backup_report_progress(struct vxc_backup_report *report);

void vxc_backup_report_failure(struct vxc_backup_report *report, enum vxc_backup_trouble trouble,
                               const struct vxc_error *err);
/* A folder that can be read says nothing of whether there is room in it:
 * VXC_BACKUP_TROUBLE_DIRECTORY ends only that, VXC_BACKUP_TROUBLE_MAKING both. */
void vxc_backup_report_success(struct vxc_backup_report *report, enum vxc_backup_trouble trouble);
void vxc_backup_report_newest(struct vxc_backup_report *report,
                              const struct vxc_backup_record *newest);
void vxc_backup_report_capacity(struct vxc_backup_report *report, uint64_t bytes);
void vxc_backup_report_made(struct vxc_backup_report *report, const char *name,
                            const struct vxc_backup_record *made, uint64_t took_ms);
void vxc_backup_report_look(struct vxc_backup_report *report, struct vxc_backup_status *seen);

#endif
