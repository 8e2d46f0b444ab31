/* The segment worker: a thread for the Raft log's slow file operations (creating, recycling,
 * activating and unlinking segments), so that the loop never waits for the file system's journal.
 *
 * Jobs run one at a time in submission order. The caller allocates a job, usually inside the object
 * that it works on, and must not touch it between submit and collect. Without an event descriptor
 * there is no thread, and jobs run inside submit.
 */
#ifndef VXC_STORAGE_LOG_LOG_SEGMENT_WORKER_H
#define VXC_STORAGE_LOG_LOG_SEGMENT_WORKER_H

struct vxc_segment_worker;

struct vxc_log_job {
    void (*run)(struct vxc_log_job *job);  /* on the worker thread */
    void (*done)(struct vxc_log_job *job); /* on the loop thread, from vxc_segment_worker_collect */
    void *data;                            /* for the caller */
    int rv;                                /* result, set by run */
    struct vxc_log_job *next;
};

/* event_fd (borrowed) is made readable when a job has finished; -1 = run jobs inside submit. */
struct vxc_segment_worker *vxc_segment_worker_create(int event_fd);
void vxc_segment_worker_submit(struct vxc_segment_worker *worker, struct vxc_log_job *job);

/* Calls done() of every finished job. */
void vxc_segment_worker_collect(struct vxc_segment_worker *worker);

/* Finishes and collects all submitted jobs, then stops the thread. Accepts NULL. */
void vxc_segment_worker_free(struct vxc_segment_worker *worker);

#endif
