/* Fetches the status of a node from any thread, in bounded time even when its loop hangs.
 *
 * The thread that drives the node builds the status itself. Every other thread posts a request to
 * the loop and waits for at most VXC_STATUS_PROBE_TIMEOUT_MS. Once a request has timed out, later
 * calls fail immediately until the loop has responded.
 */
#ifndef VXC_NODE_MONITOR_STATUS_PROBE_H
#define VXC_NODE_MONITOR_STATUS_PROBE_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/local/mailbox.h"

#include <pthread.h>
#include <stdint.h>

enum {
    VXC_STATUS_PROBE_FRESH_MS = 200, /* age up to which a status is reused: at most 5 requests/s */
    VXC_STATUS_PROBE_TIMEOUT_MS = 1000 /* a healthy loop responds within milliseconds */
};

struct vxc_node;

struct vxc_status_probe {
    struct vxc_mailbox_call call; /* makes the driver thread refresh `status` */
    struct vxc_node *node;
    pthread_mutex_t lock; /* guards all below; never held while the status is built */
    pthread_cond_t built;
    bool has_driver;  /* the node has started */
    pthread_t driver; /* the last thread that started, ran or dispatched the node */
    bool building;    /* that thread is building a status for itself */
    uint64_t fresh_until_ms;
    double delay_s;                /* response time of the last request */
    struct vxc_buffer status;      /* the last response; empty = out of memory */
    char wait[VXC_ERROR_TEXT_MAX]; /* what startup is waiting for; "" = nothing */
};

void vxc_status_probe_init(struct vxc_status_probe *probe, struct vxc_node *node);
void vxc_status_probe_deinit(struct vxc_status_probe *probe);

/* The calling thread drives the started node from now on. */
void vxc_status_probe_set_driver_thread(struct vxc_status_probe *probe);

/* Records what startup is waiting for, as `what` followed by `detail`; `what` NULL = nothing. Every
 * unbounded wait for something external must call this, or it blocks the service manager's start
 * job. The next state clears it. */
void vxc_status_probe_set_startup_wait(struct vxc_status_probe *probe, const char *what,
                                       const char *detail);
/* Describes a starting node, and returns whether it is in a wait recorded by
 * vxc_status_probe_set_startup_wait(). Any thread. */
bool vxc_node_describe_start(struct vxc_node *node, char *text, size_t size);

/* Replaces the contents of *status with the status as JSON. *delay_s is how long the loop took to
 * respond. VXC_ETIMEOUT: the loop hangs; VXC_ECLOSED: the node has stopped; VXC_EINVAL: it was not
 * started; VXC_ENOMEM. */
[[nodiscard]] int vxc_node_probe_status(struct vxc_node *node, struct vxc_buffer *status,
                                        double *delay_s, struct vxc_error *err);

#endif
