/* The locks that this client has acquired in its session, and the cancellation of acquires. */
#include "base/memory.h"
#include "base/planted.h"
#include "client/core/internal.h"

/* ---- acquires ---- */

void vxc_core_free_acquire_state(struct pending_request *p)
{
    vxc_free(p->cancel);
    vxc_free(p->lock);
    p->cancel = NULL;
    p->lock = NULL;
}

int vxc_core_allocate_acquire_state(struct pending_request *p, const struct vxc_request *request)
{
    struct vxc_request cancel;

    if (p->kind != VXC_KIND_LOCK_ACQUIRE || p->sequence == 0) {
        return 0;
    }
    p->can_time_out = request->number > 0;
    cancel = vxc_request(VXC_CALL_LOCK_CANCEL);
    cancel.name = request->name;
    cancel.id = p->sequence;
    p->cancel = vxc_core_new_internal_request(&cancel);
    p->lock = vxc_malloc(sizeof *p->lock + request->name.size);
    if (p->cancel == NULL || p->lock == NULL) {
        vxc_core_free_acquire_state(p);
        return VXC_ENOMEM;
    }
    *p->lock = (struct held_lock){.sequence = p->sequence, .name_size = request->name.size};
    if (request->name.size > 0) {
        memcpy(p->lock->name, request->name.data, request->name.size);
    }
    return 0;
}

/* Removes the acquire from the lock's queue, or releases the lock if it was granted. */
static void cancel_acquire(struct vxc_core *core, struct pending_request *p)
{
    if (p->cancel != NULL && core->session.id != 0 && !core->session.closing &&
        vxc_core_may_have_executed(p)) {
        vxc_core_queue_internal_request(core, p->cancel);
        p->cancel = NULL;
    }
}

void vxc_core_cancel_acquires(struct vxc_core *core)
{
    struct pending_request *p;

    TAILQ_FOREACH(p, &core->waiters.list, link)
    {
        cancel_acquire(core, p);
    }
    TAILQ_FOREACH(p, &core->pending, link)
    {
        cancel_acquire(core, p);
    }
}

bool vxc_core_is_canceling(const struct vxc_core *core)
{
    return vxc_core_may_write(core) && core->send.next != NULL && core->waiters.count > 0;
}

/* ---- releases ---- */

static bool has_name(const struct held_lock *lock, struct vxc_slice name)
{
    return vxc_slice_equal(name, vxc_slice(lock->name, lock->name_size));
}

static bool decode_release(const struct pending_request *p, struct vxc_message *m)
{
    return (p->kind == VXC_KIND_LOCK_RELEASE || p->kind == VXC_KIND_LOCK_CANCEL) &&
           vxc_message_decode(p->kind, vxc_slice(p->payload, p->payload_size), m) == 0;
}

static bool releases_lock(const struct vxc_message *m, const struct held_lock *lock)
{
    if (m->kind == VXC_KIND_LOCK_CANCEL) {
        return m->lock_cancel.acquire_sequence == lock->sequence &&
               has_name(lock, m->lock_cancel.lock);
    }
    return (m->lock_release.token == 0 || m->lock_release.token == lock->token) &&
           has_name(lock, m->lock_release.lock);
}

static bool targets_one_specific_grant(const struct vxc_message *m)
{
    return m->kind == VXC_KIND_LOCK_CANCEL || m->lock_release.token != 0;
}

/* Whether a release was submitted before the grant arrived. */
static bool was_released_before_grant_arrived(const struct vxc_core *core,
                                              const struct held_lock *lock)
{
    const struct pending_request *p;
    struct vxc_message m;

    TAILQ_FOREACH(p, &core->pending, link)
    {
        if (p->released_sequence == 0 && decode_release(p, &m) && releases_lock(&m, lock)) {
            return true;
        }
    }
    return false;
}

void vxc_core_note_release(struct vxc_core *core, struct pending_request *p)
{
    struct held_lock *lock;
    struct vxc_message m;

    if (!decode_release(p, &m)) {
        return;
    }
    if (m.kind == VXC_KIND_LOCK_CANCEL) {
        struct pending_request *acquire =
            vxc_core_find_acquire(core, m.lock_cancel.acquire_sequence);

        if (acquire != NULL) {
            acquire->can_time_out = false;
        }
    }
    TAILQ_FOREACH(lock, &core->session.locks, link)
    {
        if (releases_lock(&m, lock) && !lock->releasing &&
            (targets_one_specific_grant(&m) || !was_released_before_grant_arrived(core, lock))) {
            lock->releasing = true;
            p->released_sequence = lock->sequence;
            return;
        }
    }
}

/* Flags the held locks that a completed release may have affected, and returns the oldest, or NULL.
 * A release without a fencing token that was submitted before its grant arrived may have released
 * any grant of that lock. */
static struct held_lock *flag_held_locks_as_releasing(struct vxc_core *core,
                                                      const struct pending_request *p,
                                                      const struct vxc_message *m)
{
    struct held_lock *lock, *oldest = NULL;

    TAILQ_FOREACH(lock, &core->session.locks, link)
    {
        if (lock->sequence == p->released_sequence) {
            return lock;
        }
        if (p->released_sequence == 0 && releases_lock(m, lock)) {
            lock->releasing = true;
            oldest = lock;
        }
    }
    return oldest;
}

/* Flags the pending acquires whose grant a completed release may have undone. A retried acquire
 * returns the cached grant, even if the lock has been released since. */
static void flag_pending_acquires_as_releasing(struct pending_list *list,
                                               const struct pending_request *p,
                                               const struct vxc_message *m,
                                               const struct vxc_reply *reply)
{
    struct pending_request *acquire;

    if (p->released_sequence != 0 || (reply->code == 0 && !reply->found)) {
        return;
    }
    TAILQ_FOREACH(acquire, list, link)
    {
        if (acquire->order > p->order && !p->was_refused) {
            return; /* the remaining acquires were applied after the release */
        }
        if (acquire->lock != NULL && releases_lock(m, acquire->lock)) {
            acquire->lock->releasing = true;
        }
    }
}

/* ---- held locks ---- */

static void forget_lock(struct vxc_core *core, struct held_lock *lock)
{
    TAILQ_REMOVE(&core->session.locks, lock, link);
    vxc_free(lock);
}

void vxc_core_update_locks_on_reply(struct vxc_core *core, struct pending_request *p,
                                    const struct vxc_reply *reply)
{
    struct vxc_message m;

    if (decode_release(p, &m)) {
        struct held_lock *released = flag_held_locks_as_releasing(core, p, &m);

        flag_pending_acquires_as_releasing(&core->pending, p, &m, reply);
        if (reply->code != 0) {
            /* a failed release may still be applied after the waiters' grants */
            flag_pending_acquires_as_releasing(&core->waiters.list, p, &m, reply);
        }
        if (released != NULL && reply->code == 0) {
            forget_lock(core, released);
        }
    } else if (p->lock != NULL && reply->code == 0 && reply->found && core->session.id != 0) {
        p->lock->token = reply->token;
        TAILQ_INSERT_HEAD(&core->session.locks, p->lock, link);
        p->lock = NULL;
    } else if (reply->code != 0 && reply->code != VXC_ECANCELED) {
        cancel_acquire(core, p);
    }
    vxc_core_free_acquire_state(p);
}

void vxc_core_forget_locks(struct vxc_core *core)
{
    struct held_lock *lock;

    while ((lock = TAILQ_FIRST(&core->session.locks)) != NULL) {
        forget_lock(core, lock);
    }
}

void vxc_core_lose_locks(struct vxc_core *core, const char *text)
{
    struct held_lock *lock;

    while ((lock = TAILQ_FIRST(&core->session.locks)) != NULL) {
        const struct vxc_notice notice = {.type = VXC_NOTICE_LOCK_LOST,
                                          .token = lock->token,
                                          .name = vxc_bytes(lock->name, lock->name_size),
                                          .text = text};
        TAILQ_REMOVE(&core->session.locks, lock, link);
        vxc_core_deliver_notice(core, &notice);
        vxc_free(lock);
    }
}

bool vxc_core_has_locks(const struct vxc_core *core)
{
    return !TAILQ_EMPTY(&core->session.locks);
}

bool vxc_core_holds_lock(const struct vxc_core *core, struct vxc_slice name, uint64_t now_ms)
{
    const struct held_lock *lock;

    if (core->session.id == 0 || core->session.closing ||
        vxc_core_is_lease_in_doubt(core, now_ms)) {
        return false;
    }
    TAILQ_FOREACH(lock, &core->session.locks, link)
    {
        if (has_name(lock, name) && (!lock->releasing || VXC_PLANTED(lease_held_until_released))) {
            return !was_released_before_grant_arrived(core, lock);
        }
    }
    return false;
}
