#include "storage/log/log_io.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/system/thread.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

void vxc_log_device_await_event(struct vxc_log_device *device)
{
    struct pollfd p = {.fd = device->event_fd, .events = POLLIN};

    while (poll(&p, 1, -1) < 0) {
        if (errno != EINTR) {
            vxc_fatal("Raft log: poll failed: %s", strerror(errno));
        }
    }
}

/* ---- a thread with fdatasync ---- */

struct write_list {
    struct vxc_log_write *first;
    struct vxc_log_write **end;
};

struct thread_device {
    struct vxc_log_device device;
    pthread_t thread;
    pthread_mutex_t mutex; /* protects the fields below */
    pthread_cond_t work;
    struct write_list waiting;
    struct write_list done;
    bool stop;
};

static void list_init(struct write_list *list)
{
    list->first = NULL;
    list->end = &list->first;
}

static void list_push(struct write_list *list, struct vxc_log_write *write)
{
    write->next = NULL;
    *list->end = write;
    list->end = &write->next;
}

/* Group commit: performs all writes, then flushes each file once. */
static void write_and_flush_batch(struct vxc_log_write *first)
{
    int flushed_fd = -1;
    int flush_result = 0;

    for (struct vxc_log_write *w = first; w != NULL; w = w->next) {
        int rv = vxc_disk_write(w->fd, w->offset, w->data, w->size);
        w->result = rv == 0 ? 0 : errno;
    }
    for (struct vxc_log_write *w = first; w != NULL; w = w->next) {
        if (w->fd != flushed_fd) {
            flush_result = fdatasync(w->fd) == 0 ? 0 : errno;
            flushed_fd = w->fd;
        }
        w->result = w->result != 0 ? w->result : flush_result;
    }
}

static void *threaded_run(void *data)
{
    struct thread_device *t = data;

    (void)pthread_setname_np(pthread_self(), "vxc-log"); /* only for diagnostics */
    (void)pthread_mutex_lock(&t->mutex);
    for (;;) {
        struct vxc_log_write *batch;

        while (t->waiting.first == NULL && !t->stop) {
            (void)pthread_cond_wait(&t->work, &t->mutex);
        }
        if (t->waiting.first == NULL) {
            break;
        }
        batch = t->waiting.first;
        list_init(&t->waiting);
        (void)pthread_mutex_unlock(&t->mutex);
        write_and_flush_batch(batch);
        (void)pthread_mutex_lock(&t->mutex);
        while (batch != NULL) {
            struct vxc_log_write *next = batch->next;
            list_push(&t->done, batch);
            batch = next;
        }
        (void)eventfd_write(t->device.event_fd, 1); /* can only fail when already readable */
    }
    (void)pthread_mutex_unlock(&t->mutex);
    return NULL;
}

static void threaded_submit(struct vxc_log_device *device, struct vxc_log_write *write)
{
    struct thread_device *t = (struct thread_device *)device;

    (void)pthread_mutex_lock(&t->mutex);
    list_push(&t->waiting, write);
    (void)pthread_cond_signal(&t->work);
    (void)pthread_mutex_unlock(&t->mutex);
}

static struct vxc_log_write *threaded_collect(struct vxc_log_device *device)
{
    struct thread_device *t = (struct thread_device *)device;
    struct vxc_log_write *write;

    (void)pthread_mutex_lock(&t->mutex);
    write = t->done.first;
    if (write != NULL) {
        t->done.first = write->next;
        if (t->done.first == NULL) {
            t->done.end = &t->done.first;
        }
    }
    (void)pthread_mutex_unlock(&t->mutex);
    return write;
}

static void threaded_free(struct vxc_log_device *device)
{
    struct thread_device *t = (struct thread_device *)device;

    (void)pthread_mutex_lock(&t->mutex);
    t->stop = true;
    (void)pthread_cond_signal(&t->work);
    (void)pthread_mutex_unlock(&t->mutex);
    (void)pthread_join(t->thread, NULL);
    (void)pthread_cond_destroy(&t->work);
    (void)pthread_mutex_destroy(&t->mutex);
    (void)close(device->event_fd); /* an eventfd has no data to lose */
    vxc_free(t);
}

[[nodiscard]] static int threaded_create(struct vxc_log_device **device)
{
    struct thread_device *t = vxc_calloc(1, sizeof *t);

    if (t == NULL) {
        return VXC_ENOMEM;
    }
    t->device = (struct vxc_log_device){.name = "thread",
                                        .event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                        .submit = threaded_submit,
                                        .collect = threaded_collect,
                                        .wait = vxc_log_device_await_event,
                                        .free = threaded_free};
    list_init(&t->waiting);
    list_init(&t->done);
    if (t->device.event_fd < 0) {
        goto free_threaded;
    }
    if (pthread_mutex_init(&t->mutex, NULL) != 0) {
        goto close_event;
    }
    if (pthread_cond_init(&t->work, NULL) != 0) {
        goto destroy_mutex;
    }
    if (vxc_thread_create(&t->thread, threaded_run, t) != 0) {
        goto destroy_cond;
    }
    *device = &t->device;
    return 0;

destroy_cond:
    (void)pthread_cond_destroy(&t->work);
destroy_mutex:
    (void)pthread_mutex_destroy(&t->mutex);
close_event:
    (void)close(t->device.event_fd);
free_threaded:
    vxc_free(t);
    return VXC_ENOMEM;
}

int vxc_log_device_create(enum vxc_log_io kind, struct vxc_log_device **device,
                          struct vxc_error *err)
{
    int rv = VXC_EUNSUPPORTED;

    if (kind != VXC_LOG_IO_THREAD) {
        rv = vxc_log_io_uring_create(device);
    }
    if (kind == VXC_LOG_IO_THREAD || (kind == VXC_LOG_IO_AUTO && rv != 0)) {
        rv = threaded_create(device);
    }
    if (rv != 0) {
        return vxc_error_set(err, rv, "cannot use %s to write the Raft log",
                             kind == VXC_LOG_IO_THREAD ? "a thread" : "io_uring");
    }
    return 0;
}
