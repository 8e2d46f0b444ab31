/* Acquires that wait in a lock's queue. They can be many and wait long, so they are kept out of the
 * pending list, which every response searches, and return to it only to be resent.
 */
#include "client/core/internal.h"

#include "base/minmax.h"

void vxc_waiters_enter(struct vxc_core *core, struct pending_request *p)
{
    struct core_lock_waiters *w = &core->waiters;
    struct pending_request *before = TAILQ_LAST(&w->list, pending_list);

    while (before != NULL && before->order > p->order) {
        before = TAILQ_PREV(before, pending_list, link);
    }
    vxc_send_queue_unlink(core, p);
    if (before != NULL) {
        TAILQ_INSERT_AFTER(&w->list, before, p, link);
    } else {
        TAILQ_INSERT_HEAD(&w->list, p, link);
    }
    if (!p->was_queued) {
        p->was_queued = true;
        w->count++;
        LIST_INSERT_HEAD(&w->buckets[p->sequence % WAITER_BUCKETS], p, bucket_link);
    }
    w->due_ms = vxc_min_u64(w->due_ms, p->deadline_ms);
}

void vxc_waiters_leave(struct vxc_core *core, struct pending_request *p)
{
    struct pending_request *after = TAILQ_FIRST(&core->pending);

    while (after != NULL && after->order < p->order) {
        after = TAILQ_NEXT(after, link);
    }
    TAILQ_REMOVE(&core->waiters.list, p, link);
    vxc_window_add_pending(&core->window, p);
    if (after != NULL) {
        TAILQ_INSERT_BEFORE(after, p, link);
    } else {
        TAILQ_INSERT_TAIL(&core->pending, p, link);
    }
}

void vxc_waiters_forget(struct vxc_core *core, struct pending_request *p)
{
    if (p->was_queued) {
        core->waiters.count--;
        LIST_REMOVE(p, bucket_link);
    }
}

/* Goes from newest to oldest, so that each is inserted near the front of the pending list. */
void vxc_waiters_requeue(struct vxc_core *core, uint64_t deadline_ms_max)
{
    struct core_lock_waiters *w = &core->waiters;
    struct pending_request *before;

    if (w->due_ms > deadline_ms_max) {
        return;
    }
    w->due_ms = UINT64_MAX;
    for (struct pending_request *p = TAILQ_LAST(&w->list, pending_list); p != NULL; p = before) {
        before = TAILQ_PREV(p, pending_list, link);
        if (p->deadline_ms <= deadline_ms_max) {
            p->ever_sent = true;
            vxc_core_set_request_state(core, p, PENDING_WAITING);
        } else {
            w->due_ms = vxc_min_u64(w->due_ms, p->deadline_ms);
        }
    }
}

struct pending_request *vxc_core_find_acquire(const struct vxc_core *core, uint64_t sequence)
{
    struct pending_request *p;

    LIST_FOREACH(p, &core->waiters.buckets[sequence % WAITER_BUCKETS], bucket_link)
    {
        if (p->sequence == sequence) {
            return p;
        }
    }
    for (p = TAILQ_FIRST(&core->pending); p != NULL && p->sequence <= sequence;
         p = TAILQ_NEXT(p, link)) {
        if (p->kind == VXC_KIND_LOCK_ACQUIRE && p->sequence == sequence) {
            return p;
        }
    }
    return NULL;
}
