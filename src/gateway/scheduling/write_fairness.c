#include "gateway/scheduling/write_fairness.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "gateway/internal.h"

enum {
    PERIOD_MS = 2000,
    WRITE_OVERHEAD = 2 * VXC_PROPOSAL_OVERHEAD, /* queue bytes in addition to the request's size */
    /* A row can cost an LMDB page, so many small writes weigh more than their bytes. */
    ROW_WEIGHT = 1024,
    FREE_BYTES_MAX = 32 * 1024, /* admitted between write queue checks; their rows fit any commit */
    SCHEDULE_MS = 5, /* interval for checking paused connections while the queue is full */
};

/* ---- priorities ---- */

static uint64_t *recent_bytes(const struct vxc_write_fairness *f, struct vxc_write_usage *usage)
{
    if (usage->period != f->period) {
        usage->bytes >>= vxc_min_u64(f->period - usage->period, 63);
        usage->period = f->period;
    }
    return &usage->bytes;
}

static struct vxc_write_usage *namespace_usage(const struct vxc_caller *caller)
{
    return &caller->gateway->fairness.namespaces[caller->namespace_id % VXC_FAIRNESS_NAMESPACES];
}

static void add_write_to_usage(const struct vxc_write_fairness *f, struct vxc_write_usage *usage,
                               struct vxc_write_usage *heaviest, uint64_t size)
{
    *recent_bytes(f, usage) += size + ROW_WEIGHT;
    heaviest->bytes = vxc_max_u64(*recent_bytes(f, heaviest), usage->bytes);
}

static enum vxc_write_priority priority_of(struct vxc_caller *caller, uint64_t size)
{
    struct vxc_write_fairness *f = &caller->gateway->fairness;

    if (VXC_PLANTED(writers_have_equal_priority)) {
        return VXC_PRIORITY_LOW;
    }
    if (*recent_bytes(f, namespace_usage(caller)) + size <
        *recent_bytes(f, &f->heaviest_namespace) / 2) {
        return VXC_PRIORITY_HIGH;
    }
    return *recent_bytes(f, &caller->share.usage) + size <
                   *recent_bytes(f, &f->heaviest_connection) / 2
               ? VXC_PRIORITY_MEDIUM
               : VXC_PRIORITY_LOW;
}

/* ---- admission ---- */

static uint64_t write_queue_space_for(const struct vxc_gateway *g, enum vxc_write_priority priority)
{
    uint64_t space = vxc_gateway_check_primary(g) != 0
                         ? UINT64_MAX
                         : vxc_replica_queue_space(g->options.replica, priority);

    return vxc_sub_saturating(space, g->fairness.credits);
}

static bool reserve_write_queue_space(struct vxc_caller *caller, uint64_t size)
{
    struct vxc_write_fairness *f = &caller->gateway->fairness;
    struct vxc_write_fairness_account *share = &caller->share;

    if (share->credit > 0 && share->credit_turn == f->turn) {
        f->credits = vxc_sub_saturating(f->credits, vxc_min_u64(share->credit, size));
        share->credit = vxc_sub_saturating(share->credit, size);
        return true;
    }
    if (f->free_bytes == 0 && f->paused_count == 0) {
        f->free_bytes =
            vxc_min_u64(write_queue_space_for(caller->gateway, VXC_PRIORITY_LOW), FREE_BYTES_MAX);
    }
    if (f->free_bytes == 0) {
        return false;
    }
    f->free_bytes = vxc_sub_saturating(f->free_bytes, size);
    return true;
}

bool vxc_write_fairness_admit(struct vxc_caller *caller, uint64_t size)
{
    struct vxc_write_fairness *f = &caller->gateway->fairness;

    size += WRITE_OVERHEAD;
    if (!reserve_write_queue_space(caller, size)) {
        caller->share.waiting_size = size;
        TAILQ_INSERT_TAIL(&f->paused, caller, share.paused_link);
        f->paused_count++;
        return false;
    }
    add_write_to_usage(f, namespace_usage(caller), &f->heaviest_namespace, size);
    add_write_to_usage(f, &caller->share.usage, &f->heaviest_connection, size);
    return true;
}

void vxc_write_fairness_unpause(struct vxc_caller *caller)
{
    struct vxc_write_fairness *f = &caller->gateway->fairness;

    if (caller->share.waiting_size != 0) {
        caller->share.waiting_size = 0;
        TAILQ_REMOVE(&f->paused, caller, share.paused_link);
        f->paused_count--;
        vxc_caller_set_pause(caller, VXC_PAUSE_WRITE_QUEUE, false);
    }
}

/* ---- paused connections ---- */

static void resume_writers_of_priority(struct vxc_gateway *g, enum vxc_write_priority priority)
{
    struct vxc_write_fairness *f = &g->fairness;
    uint64_t space = write_queue_space_for(g, priority);
    struct vxc_caller *next;

    for (struct vxc_caller *c = TAILQ_FIRST(&f->paused); c != NULL && space > 0; c = next) {
        next = TAILQ_NEXT(c, share.paused_link);
        if (priority_of(c, c->share.waiting_size) == priority) {
            c->share.credit = vxc_max_u64(c->share.waiting_size,
                                          vxc_min_u64(space / f->paused_count, FREE_BYTES_MAX));
            c->share.credit_turn = f->turn;
            f->credits += c->share.credit;
            space = vxc_sub_saturating(space, c->share.credit);
            vxc_write_fairness_unpause(c);
        }
    }
}

uint64_t vxc_write_fairness_turn(struct vxc_gateway *g)
{
    struct vxc_write_fairness *f = &g->fairness;
    const uint64_t now_ms = g->last_turn_ms;

    f->turn++;
    f->free_bytes = f->credits = 0;
    const bool is_full = f->paused_count > 0 && write_queue_space_for(g, VXC_PRIORITY_LOW) == 0;

    /* Usage does not decay while the queue is full, or a paused heavy writer would seem light. */
    if (now_ms - f->period_ms >= PERIOD_MS && !is_full) {
        f->period++;
        f->period_ms = now_ms;
    }
    if (f->paused_count > 0 && (!is_full || now_ms - f->scheduled_ms >= SCHEDULE_MS)) {
        f->scheduled_ms = now_ms;
        resume_writers_of_priority(g, VXC_PRIORITY_HIGH);
        resume_writers_of_priority(g, VXC_PRIORITY_MEDIUM);
        resume_writers_of_priority(g, VXC_PRIORITY_LOW);
    }
    if (f->paused_count == 0) {
        return UINT64_MAX;
    }
    vxc_replica_record_write_queue_wait(g->options.replica);
    return SCHEDULE_MS;
}
