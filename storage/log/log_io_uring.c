/* The log device that writes through io_uring. */
#include "storage/log/log_io.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <liburing.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { RING_ENTRIES = 16 };
static_assert(RING_ENTRIES >= 2 * VXC_LOG_INFLIGHT_MAX, "a submission entry is always free");

struct io_uring_device {
    struct vxc_log_device device;
    struct io_uring uring;
};

static void ring_submit(struct vxc_log_device *device, struct vxc_log_write *write)
{
    struct io_uring_device *ring = (struct io_uring_device *)device;
    struct io_uring_sqe *sqe = io_uring_get_sqe(&ring->uring);
    int rv;

    vxc_check(sqe != NULL);
    io_uring_prep_write(sqe, write->fd, write->data, (unsigned)write->size, write->offset);
    io_uring_sqe_set_data(sqe, write);
    do {
        rv = io_uring_submit(&ring->uring);
    } while (rv == -EINTR || rv == -EAGAIN);
    if (rv < 0) {
        vxc_fatal("Raft log: io_uring submit failed: %s", strerror(-rv));
    }
}

static struct vxc_log_write *ring_collect(struct vxc_log_device *device)
{
    struct io_uring_device *ring = (struct io_uring_device *)device;
    struct io_uring_cqe *cqe;

    while (io_uring_peek_cqe(&ring->uring, &cqe) == 0) {
        struct vxc_log_write *write = io_uring_cqe_get_data(cqe);
        int result = cqe->res;

        io_uring_cqe_seen(&ring->uring, cqe);
        if (result == -EINTR || result == -EAGAIN) {
            ring_submit(device, write); /* the write did not start, so resubmit it */
            continue;
        }
        /* A short write means that the disk is full. On a copy-on-write file system, this can
         * happen despite preallocation. */
        write->result = result < 0 ? -result : (size_t)result == write->size ? 0 : ENOSPC;
        return write;
    }
    return NULL;
}

static void ring_free(struct vxc_log_device *device)
{
    struct io_uring_device *ring = (struct io_uring_device *)device;

    io_uring_queue_exit(&ring->uring);
    (void)close(device->event_fd); /* an eventfd has no data to lose */
    vxc_free(ring);
}

int vxc_log_io_uring_create(struct vxc_log_device **device)
{
    struct io_uring_device *ring = vxc_calloc(1, sizeof *ring);
    struct io_uring_probe *probe;

    if (ring == NULL) {
        return VXC_ENOMEM;
    }
    if (io_uring_queue_init(RING_ENTRIES, &ring->uring, 0) != 0) {
        goto free_ring;
    }
    probe = io_uring_get_probe_ring(&ring->uring);
    if (probe == NULL || !io_uring_opcode_supported(probe, IORING_OP_WRITE)) {
        io_uring_free_probe(probe);
        goto exit_queue;
    }
    io_uring_free_probe(probe);
    ring->device = (struct vxc_log_device){.name = "io_uring",
                                           .open_flags = O_DSYNC,
                                           .event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                                           .submit = ring_submit,
                                           .collect = ring_collect,
                                           .wait = vxc_log_device_await_event,
                                           .free = ring_free};
    if (ring->device.event_fd < 0) {
        goto exit_queue;
    }
    if (io_uring_register_eventfd(&ring->uring, ring->device.event_fd) != 0) {
        goto close_event;
    }
    *device = &ring->device;
    return 0;

close_event:
    (void)close(ring->device.event_fd);
exit_queue:
    io_uring_queue_exit(&ring->uring);
free_ring:
    vxc_free(ring);
    return VXC_EUNSUPPORTED;
}
