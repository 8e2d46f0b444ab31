/* The log device: the interface through which write units are submitted, and collected once
 * durable.
 *
 * There are three implementations: io_uring on the loop thread (with O_DSYNC, so a completed write
 * is durable), a thread with pwrite and one fdatasync per batch, and devices of tests or the
 * simulator. Writes may complete in any order. A device never retries a failed write. The log
 * retries one that found no space (ENOSPC, EDQUOT), with the same bytes and offset. Any other
 * failure has an unknown outcome, so the log aborts the process.
 */
#ifndef VXC_STORAGE_LOG_LOG_IO_H
#define VXC_STORAGE_LOG_LOG_IO_H

#include "storage/log/log.h"

#include <stddef.h>
#include <stdint.h>

/* One write. The caller owns it, and keeps it valid until it is collected. */
struct vxc_log_write {
    void *owner;      /* for the caller */
    int fd;           /* from vxc_log_open_for_device(), with the device's open_flags */
    uint64_t offset;  /* aligned to VXC_LOG_BLOCK_SIZE, as are size and data */
    const void *data; /* borrowed until collected */
    size_t size;
    int result;                 /* 0 = durable; otherwise an errno value */
    struct vxc_log_write *next; /* for the device */
};

struct vxc_log_device {
    const char *name; /* "io_uring", "thread" */
    int open_flags;   /* extra flags for opening segments: O_DSYNC or 0 */
    int event_fd;     /* readable when a write or job has completed; -1 = jobs run inline */
    void (*submit)(struct vxc_log_device *device, struct vxc_log_write *write);
    /* Returns one completed write, or NULL. Clear event_fd first, then collect until NULL. */
    struct vxc_log_write *(*collect)(struct vxc_log_device *device);
    /* Blocks until event_fd is readable. A simulated device makes progress instead. */
    void (*wait)(struct vxc_log_device *device);
    void (*free)(struct vxc_log_device *device); /* nothing may be in flight */
};

/* VXC_EUNSUPPORTED if VXC_LOG_IO_URING is requested and the kernel or a filter forbids it.
 * VXC_LOG_IO_AUTO falls back to the thread. */
[[nodiscard]] int vxc_log_device_create(enum vxc_log_io kind, struct vxc_log_device **device,
                                        struct vxc_error *err);

/* For device implementations: the constructor of the io_uring device (VXC_EUNSUPPORTED,
 * VXC_ENOMEM), and a default `wait` function. */
[[nodiscard]] int vxc_log_io_uring_create(struct vxc_log_device **device);
void vxc_log_device_await_event(struct vxc_log_device *device);

/* Like vxc_log_open(), but on the caller's device (taken on success; NULL = use options->io). A
 * device without event_fd runs all jobs inline, so that the simulator has no threads. */
[[nodiscard]] int vxc_log_open_on_device(const char *path, const struct vxc_log_options *options,
                                         struct vxc_log_device *device, struct vxc_log **log,
                                         struct vxc_error *err);

#endif
