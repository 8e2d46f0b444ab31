#include "node/monitor/status_probe.h"

#include "base/system/clock.h"
#include "node/monitor/metrics_limits.h"
#include "node/node_internal.h"

#include <stdio.h>

/* Bytes for several times the usual status, reserved in advance because the writer drops output if
 * memory runs out. */
enum { STATUS_RESERVE = 32 * 1024 };

/* Runs on the driver thread, without the lock. */
static void build_status(struct vxc_status_probe *p, struct vxc_buffer *status)
{
    if (vxc_buffer_reserve(status, STATUS_RESERVE) == 0) {
        vxc_node_status(p->node, status);
        vxc_metrics_gather_limits(p->node->gateway, status);
    }
}

static void refresh_status(void *data)
{
    struct vxc_status_probe *p = data;
    struct vxc_buffer status = {0};

    build_status(p, &status);
    (void)pthread_mutex_lock(&p->lock);
    vxc_buffer_free(&p->status);
    p->status = status;
    p->delay_s = (double)(vxc_clock_now_us() - p->call.posted_us) * 1e-6;
    p->fresh_until_ms = vxc_clock_now_ms() + VXC_STATUS_PROBE_FRESH_MS;
    (void)pthread_mutex_unlock(&p->lock);
}

/* The caller holds the lock. */
static void build_on_this_thread(struct vxc_status_probe *p, struct vxc_buffer *status)
{
    p->building = true;
    (void)pthread_mutex_unlock(&p->lock);
    build_status(p, status);
    (void)pthread_mutex_lock(&p->lock);
    p->building = false;
    (void)pthread_cond_broadcast(&p->built);
}

/* The caller holds the lock. */
[[nodiscard]] static int request_from_driver(struct vxc_status_probe *p, struct vxc_buffer *status,
                                             double *delay_s, struct vxc_error *err)
{
    int rv = 0;

    if (vxc_clock_now_ms() >= p->fresh_until_ms) {
        (void)pthread_mutex_unlock(&p->lock);
        rv = vxc_mailbox_await(p->node->mailbox, &p->call, VXC_STATUS_PROBE_TIMEOUT_MS, err);
        (void)pthread_mutex_lock(&p->lock);
    }
    if (rv == 0) {
        *delay_s = p->delay_s;
        /* stays empty on failure */
        (void)vxc_buffer_append(status, p->status.data, p->status.size);
    }
    return rv;
}

int vxc_node_probe_status(struct vxc_node *n, struct vxc_buffer *status, double *delay_s,
                          struct vxc_error *err)
{
    struct vxc_status_probe *p = &n->probe;
    int rv = 0;

    vxc_buffer_clear(status);
    *delay_s = 0;
    (void)pthread_mutex_lock(&p->lock);
    if (!p->has_driver) {
        rv = vxc_error_set(err, VXC_EINVAL, "the node is not started yet (state: %s)",
                           vxc_lifecycle_state_name(n->state));
    } else if (n->state == VXC_STATE_STOPPED) {
        rv = vxc_error_set(err, VXC_ECLOSED, "the node has stopped");
    } else if (pthread_equal(p->driver, pthread_self())) {
        build_on_this_thread(p, status);
    } else {
        rv = request_from_driver(p, status, delay_s, err);
    }
    (void)pthread_mutex_unlock(&p->lock);
    return rv == 0 && status->size == 0 ? vxc_error_set(err, VXC_ENOMEM, "out of memory") : rv;
}

void vxc_status_probe_set_driver_thread(struct vxc_status_probe *p)
{
    (void)pthread_mutex_lock(&p->lock);
    while (p->building) { /* the previous driver is still reading the node */
        (void)pthread_cond_wait(&p->built, &p->lock);
    }
    p->driver = pthread_self();
    p->has_driver = true;
    (void)pthread_mutex_unlock(&p->lock);
}

void vxc_status_probe_set_startup_wait(struct vxc_status_probe *p, const char *what,
                                       const char *detail)
{
    (void)pthread_mutex_lock(&p->lock);
    if (what == NULL || snprintf(p->wait, sizeof p->wait, "%s%s", what, detail) < 0) {
        p->wait[0] = '\0';
    }
    (void)pthread_mutex_unlock(&p->lock);
}

bool vxc_node_describe_start(struct vxc_node *n, char *text, size_t size)
{
    struct vxc_status_probe *p = &n->probe;
    bool waits;

    (void)pthread_mutex_lock(&p->lock);
    waits = p->wait[0] != '\0';
    (void)snprintf(text, size, waits ? "waiting for %s" : "starting: %s",
                   waits ? p->wait : vxc_lifecycle_state_name(n->state));
    (void)pthread_mutex_unlock(&p->lock);
    return waits;
}

void vxc_status_probe_init(struct vxc_status_probe *p, struct vxc_node *node)
{
    *p = (struct vxc_status_probe){.call = {.work = refresh_status, .data = p}, .node = node};
    (void)pthread_mutex_init(&p->lock, NULL); /* neither can fail on Linux */
    (void)pthread_cond_init(&p->built, NULL);
}

void vxc_status_probe_deinit(struct vxc_status_probe *p)
{
    vxc_buffer_free(&p->status);
    (void)pthread_cond_destroy(&p->built); /* no caller is left */
    (void)pthread_mutex_destroy(&p->lock);
}
