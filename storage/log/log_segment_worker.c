#include "storage/log/log_segment_worker.h"

#include "base/memory.h"
#include "base/system/thread.h"

#include <pthread.h>
#include <sys/eventfd.h>

struct job_list {
    struct vxc_log_job *first;
    struct vxc_log_job **end;
};

struct vxc_segment_worker {
    int event_fd;
    pthread_t thread;
    pthread_mutex_t mutex; /* protects the fields below */
    pthread_cond_t work;
    struct job_list waiting;
    struct job_list finished;
    bool stop;
};

static void list_init(struct job_list *list)
{
    list->first = NULL;
    list->end = &list->first;
}

static void list_push(struct job_list *list, struct vxc_log_job *job)
{
    job->next = NULL;
    *list->end = job;
    list->end = &job->next;
}

static struct vxc_log_job *list_pop(struct job_list *list)
{
    struct vxc_log_job *job = list->first;

    if (job != NULL) {
        list->first = job->next;
        if (list->first == NULL) {
            list->end = &list->first;
        }
    }
    return job;
}

static void *run_worker(void *data)
{
    struct vxc_segment_worker *worker = data;

    (void)pthread_setname_np(pthread_self(), "vxc-segments"); /* only for diagnostics */
    (void)pthread_mutex_lock(&worker->mutex);
    for (;;) {
        struct vxc_log_job *job = list_pop(&worker->waiting);

        if (job != NULL) {
            (void)pthread_mutex_unlock(&worker->mutex);
            job->run(job);
            (void)pthread_mutex_lock(&worker->mutex);
            list_push(&worker->finished, job);
            (void)eventfd_write(worker->event_fd, 1); /* can only fail when already readable */
        } else if (worker->stop) {
            break;
        } else {
            (void)pthread_cond_wait(&worker->work, &worker->mutex);
        }
    }
    (void)pthread_mutex_unlock(&worker->mutex);
    return NULL;
}

struct vxc_segment_worker *vxc_segment_worker_create(int event_fd)
{
    struct vxc_segment_worker *worker = vxc_calloc(1, sizeof *worker);

    if (worker == NULL) {
        return NULL;
    }
    worker->event_fd = event_fd;
    list_init(&worker->waiting);
    list_init(&worker->finished);
    if (pthread_mutex_init(&worker->mutex, NULL) != 0) {
        goto free_worker;
    }
    if (pthread_cond_init(&worker->work, NULL) != 0) {
        goto destroy_mutex;
    }
    if (event_fd >= 0 && vxc_thread_create(&worker->thread, run_worker, worker) != 0) {
        goto destroy_cond;
    }
    return worker;

destroy_cond:
    (void)pthread_cond_destroy(&worker->work);
destroy_mutex:
    (void)pthread_mutex_destroy(&worker->mutex);
free_worker:
    vxc_free(worker);
    return NULL;
}

void vxc_segment_worker_submit(struct vxc_segment_worker *worker, struct vxc_log_job *job)
{
    if (worker->event_fd < 0) {
        job->run(job);
        list_push(&worker->finished, job);
        return;
    }
    (void)pthread_mutex_lock(&worker->mutex);
    list_push(&worker->waiting, job);
    (void)pthread_cond_signal(&worker->work);
    (void)pthread_mutex_unlock(&worker->mutex);
}

void vxc_segment_worker_collect(struct vxc_segment_worker *worker)
{
    for (;;) {
        struct vxc_log_job *job;

        (void)pthread_mutex_lock(&worker->mutex);
        job = list_pop(&worker->finished);
        (void)pthread_mutex_unlock(&worker->mutex);
        if (job == NULL) {
            return;
        }
        job->done(job);
    }
}

void vxc_segment_worker_free(struct vxc_segment_worker *worker)
{
    if (worker == NULL) {
        return;
    }
    if (worker->event_fd >= 0) {
        (void)pthread_mutex_lock(&worker->mutex);
        worker->stop = true;
        (void)pthread_cond_signal(&worker->work);
        (void)pthread_mutex_unlock(&worker->mutex);
        (void)pthread_join(worker->thread, NULL);
    }
    vxc_segment_worker_collect(worker);
    (void)pthread_cond_destroy(&worker->work);
    (void)pthread_mutex_destroy(&worker->mutex);
    vxc_free(worker);
}
