#include "node/monitor/probe.h"

#include "base/clock.h"
#include "node/monitor/metrics_limits.h"
#include "node/node_internal.h"

#include <inttypes.h>
#include <time.h>

#define NS_PER_MS UINT64_C(1000000)
#define NS_PER_S  UINT64_C(1000000000)

/* Bytes; several times a usual status. Reserved first, because the writer drops what it has no
 * memory for. */
enum { STATUS_RESERVE = 32 * 1024 };

/* The clock of the condition variable. */
static uint64_t now_ns(void)
{
    struct timespec now;

    (void)clock_gettime(CLOCK_MONOTONIC, &now); /* cannot fail for this clock */
    return (uint64_t)now.tv_sec * NS_PER_S + (uint64_t)now.tv_nsec;
}

/* On the driver, without the lock. */
static void build(struct vxc_probe *p, struct vxc_buffer *status)
{
    if (vxc_buffer_reserve(status, STATUS_RESERVE) == 0) {
        vxc_node_status(p->node, status);
        vxc_metrics_gather_limits(p->node->gateway, status);
    }
}

static void answer(struct vxc_letter *letter)
{
    struct vxc_probe *p = (struct vxc_probe *)(void *)letter;
    struct vxc_buffer status = {0};

    build(p, &status);
    (void)pthread_mutex_lock(&p->lock);
    vxc_buffer_free(&p->status);
    p->status = status;
    p->answered_ns = now_ns();
    p->pending = false;
    (void)pthread_cond_broadcast(&p->changed);
    (void)pthread_mutex_unlock(&p->lock);
}

/* With the lock. */
static void build_here(struct vxc_probe *p, struct vxc_buffer *status)
{
    p->building = true;
    (void)pthread_mutex_unlock(&p->lock);
    build(p, status);
    (void)pthread_mutex_lock(&p->lock);
    p->building = false;
    (void)pthread_cond_broadcast(&p->changed);
}

/* With the lock. */
static int ask_driver(struct vxc_probe *p, struct vxc_buffer *status, double *delay_s,
                      struct vxc_error *err)
{
    struct timespec deadline;
    uint64_t asked_ns;

    if (!p->pending &&
        (p->answered_ns == 0 || now_ns() - p->answered_ns >= VXC_PROBE_FRESH_MS * NS_PER_MS)) {
        p->asked_ns = now_ns();
        p->pending = vxc_mailbox_post(p->node->mailbox, &p->letter);
    }
    asked_ns = p->asked_ns;
    deadline.tv_sec = (time_t)((asked_ns + VXC_PROBE_TIMEOUT_MS * NS_PER_MS) / NS_PER_S);
    deadline.tv_nsec = (long)((asked_ns + VXC_PROBE_TIMEOUT_MS * NS_PER_MS) % NS_PER_S);
    /* Another caller may post the next request before this one wakes up. */
    while (p->pending && p->asked_ns == asked_ns) {
        if (pthread_cond_timedwait(&p->changed, &p->lock, &deadline) != 0 && p->pending &&
            p->asked_ns == asked_ns) {
            return vxc_error_set(err, VXC_ETIMEOUT,
                                 "the event loop has been stalled for %" PRIu64 " ms",
                                 (now_ns() - asked_ns) / NS_PER_MS);
        }
    }
    *delay_s = (double)(p->answered_ns - asked_ns) * 1e-9;
    (void)vxc_buffer_append(status, p->status.data, p->status.size); /* or it stays empty */
    return 0;
}

int vxc_node_probe(struct vxc_node *n, struct vxc_buffer *status, double *delay_s,
                   struct vxc_error *err)
{
    struct vxc_probe *p = &n->probe;
    int rv = 0;

    vxc_buffer_clear(status);
    *delay_s = 0;
    (void)pthread_mutex_lock(&p->lock);
    if (!p->has_driver) {
        rv = vxc_error_set(err, VXC_EINVAL, "the node is not started yet (state: %s)",
                           vxc_state_name(n->state));
    } else if (n->state == VXC_STATE_STOPPED) {
        rv = vxc_error_set(err, VXC_ECLOSED, "the node has stopped");
    } else if (pthread_equal(p->driver, pthread_self())) {
        build_here(p, status);
    } else {
        rv = ask_driver(p, status, delay_s, err);
    }
    (void)pthread_mutex_unlock(&p->lock);
    return rv == 0 && status->size == 0 ? vxc_error_set(err, VXC_ENOMEM, "out of memory") : rv;
}

void vxc_probe_set_driver(struct vxc_probe *p)
{
    (void)pthread_mutex_lock(&p->lock);
    while (p->building) { /* the previous driver is still reading the node */
        (void)pthread_cond_wait(&p->changed, &p->lock);
    }
    p->driver = pthread_self();
    p->has_driver = true;
    (void)pthread_mutex_unlock(&p->lock);
}

void vxc_probe_init(struct vxc_probe *p, struct vxc_node *node)
{
    pthread_condattr_t attributes;

    *p = (struct vxc_probe){.letter = {.open = answer}, .node = node};
    (void)pthread_mutex_init(&p->lock, NULL); /* none of these can fail on Linux */
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&p->changed, &attributes);
    (void)pthread_condattr_destroy(&attributes);
}

void vxc_probe_deinit(struct vxc_probe *p)
{
    vxc_buffer_free(&p->status);
    (void)pthread_cond_destroy(&p->changed); /* no caller is left */
    (void)pthread_mutex_destroy(&p->lock);
}
