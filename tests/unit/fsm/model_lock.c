/* The model's locks. */
#include "model_internal.h"

#include <string.h>

struct lock *model_find_lock(struct model *m, uint64_t space, struct vxc_slice name)
{
    for (unsigned i = 0; i < m->lock_count; i++) {
        if (m->locks[i].space == space && vxc_slice_equal(m->locks[i].name, name)) {
            return &m->locks[i];
        }
    }
    return NULL;
}

uint64_t model_token(struct model *m, uint64_t space, struct vxc_slice name)
{
    const struct lock *lock = model_find_lock(m, space, name);

    return lock != NULL ? lock->token : 0;
}

static void settle_lock(struct model *m, struct lock *lock)
{
    if (lock->holder == 0 && lock->waiter_count == 0 && !lock->created) {
        *lock = m->locks[--m->lock_count];
    }
}

static struct waiter take_waiter(struct lock *lock, unsigned position)
{
    struct waiter waiter = lock->waiters[position];

    lock->waiter_count--;
    memmove(&lock->waiters[position], &lock->waiters[position + 1],
            (lock->waiter_count - position) * sizeof waiter);
    return waiter;
}

/* The outcome of waiting replaces the cached reply of the acquire. */
static void tell_waiter(struct model *m, const struct waiter *waiter, struct vxc_result outcome)
{
    struct session *session = model_find_session(m, waiter->session);
    struct reply *reply = session == NULL || waiter->sequence == 0
                              ? NULL
                              : model_find_reply(session, waiter->sequence);

    if (reply != NULL) {
        outcome.index = m->index;
        reply->result = outcome;
    }
}

static void hold(struct model *m, struct lock *lock, uint64_t session, uint64_t ticket)
{
    lock->holder = session;
    lock->ticket = ticket;
    lock->token = m->next_token++;
}

static void grant_first(struct model *m, struct lock *lock)
{
    const struct waiter waiter = take_waiter(lock, 0);

    if (waiter.session != m->ending) {
        hold(m, lock, waiter.session, waiter.ticket);
        tell_waiter(m, &waiter, (struct vxc_result){.found = true, .token = lock->token});
    }
}

static void release(struct model *m, struct lock *lock)
{
    lock->holder = lock->token = lock->ticket = 0;
    while (lock->holder == 0 && lock->waiter_count > 0 && !m->follows_grants) {
        grant_first(m, lock);
    }
    settle_lock(m, lock);
}

static void acquire(struct model *m, const struct vxc_command *c, struct lock *lock,
                    struct model_result *out)
{
    uint64_t ticket = c->b != 0 ? c->b : c->sequence;

    if (c->a < -1) {
        out->result.code = VXC_EINVAL;
        return;
    }
    if (lock != NULL && (lock->holder != 0 || lock->waiter_count > 0) && c->a == 0) {
        return;
    }
    if (lock == NULL) {
        vxc_check(m->lock_count < SESSIONS_MAX);
        lock = &m->locks[m->lock_count++];
        *lock = (struct lock){.space = c->namespace_id, .name = model_intern(m, c->name)};
    }
    if (lock->holder != 0 || lock->waiter_count > 0) {
        vxc_check(lock->waiter_count < WAITERS_MAX);
        lock->waiters[lock->waiter_count++] = (struct waiter){
            c->session, ticket, c->sequence, c->a < 0 ? UINT64_MAX : m->stamp_ms + (uint64_t)c->a};
        out->result.number = lock->waiter_count;
        return;
    }
    hold(m, lock, c->session, ticket);
    out->result.found = true;
    out->result.token = lock->token;
}

static void cancel(struct model *m, const struct vxc_command *c, struct lock *lock,
                   struct model_result *out)
{
    if (lock != NULL && lock->holder == c->session && lock->ticket == c->b) {
        release(m, lock);
        out->result.found = true;
        out->result.number = 1;
        return;
    }
    for (unsigned i = 0; lock != NULL && i < lock->waiter_count; i++) {
        if (lock->waiters[i].session == c->session && lock->waiters[i].ticket == c->b) {
            struct waiter waiter = take_waiter(lock, i);
            tell_waiter(m, &waiter, (struct vxc_result){.code = VXC_ECANCELED});
            settle_lock(m, lock);
            out->result.found = true;
            return;
        }
    }
}

void model_apply_lock(struct model *m, const struct vxc_command *c, struct model_result *out)
{
    struct lock *lock = model_find_lock(m, c->namespace_id, c->name);

    out->result.found = lock != NULL;
    switch (c->op) {
    case VXC_OP_LOCK_CREATE:
        if (lock == NULL) {
            vxc_check(m->lock_count < SESSIONS_MAX);
            lock = &m->locks[m->lock_count++];
            *lock = (struct lock){.space = c->namespace_id, .name = model_intern(m, c->name)};
        }
        lock->created = true;
        return;
    case VXC_OP_LOCK_DESTROY:
        if (lock != NULL && (lock->holder != 0 || lock->waiter_count != 0)) {
            out->result = (struct vxc_result){.code = VXC_EBUSY};
        } else if (lock != NULL) {
            lock->created = false;
            settle_lock(m, lock);
        }
        return;
    default:
        break;
    }
    out->result.found = false;
    if (model_find_session(m, c->session) == NULL) {
        out->result.code = VXC_ESESSION;
    } else if (c->op == VXC_OP_LOCK_ACQUIRE) {
        acquire(m, c, lock, out);
    } else if (c->op == VXC_OP_LOCK_CANCEL) {
        cancel(m, c, lock, out);
    } else if (lock != NULL && lock->holder == c->session && (c->b == 0 || c->b == lock->token)) {
        out->result.found = true;
        out->result.token = lock->token;
        release(m, lock);
    }
}

/* The lock next in (namespace, name) order that the session holds. */
struct lock *model_first_held(struct model *m, uint64_t session)
{
    struct lock *first = NULL;

    for (unsigned i = 0; i < m->lock_count; i++) {
        struct lock *lock = &m->locks[i];
        if (lock->holder == session &&
            (first == NULL || lock->space < first->space ||
             (lock->space == first->space && vxc_slice_compare(lock->name, first->name) < 0))) {
            first = lock;
        }
    }
    return first;
}

void model_drop_locks_of(struct model *m, uint64_t session)
{
    struct lock *lock;

    while ((lock = model_first_held(m, session)) != NULL) {
        release(m, lock);
    }
    for (unsigned i = m->lock_count; i-- > 0;) {
        for (unsigned w = m->locks[i].waiter_count; w-- > 0;) {
            if (m->locks[i].waiters[w].session == session) {
                (void)take_waiter(&m->locks[i], w);
            }
        }
        settle_lock(m, &m->locks[i]);
    }
}

void model_expire_waits(struct model *m)
{
    for (unsigned i = m->lock_count; i-- > 0;) {
        const unsigned granted = m->locks[i].holder == 0; /* its holder is marked */

        for (unsigned w = m->locks[i].waiter_count; w-- > granted;) {
            if (m->locks[i].waiters[w].due_ms <= m->stamp_ms) {
                struct waiter waiter = take_waiter(&m->locks[i], w);
                tell_waiter(m, &waiter, (struct vxc_result){.code = VXC_ETIMEOUT});
            }
        }
        settle_lock(m, &m->locks[i]);
    }
}

/* ---- marks ---- */

void model_follow_grants(struct model *m)
{
    m->follows_grants = true;
}

/* False if the ticket is not the first in the queue of a free lock. */
static bool try_grant(struct model *m, uint64_t session, uint64_t ticket)
{
    for (struct lock *lock = m->locks; lock < m->locks + m->lock_count; lock++) {
        if (lock->holder == 0 && lock->waiter_count > 0 && lock->waiters[0].session == session &&
            lock->waiters[0].ticket == ticket) {
            grant_first(m, lock);
            return true;
        }
    }
    return false;
}

void model_note_grant(struct model *m, uint64_t session, uint64_t ticket)
{
    if (m->follows_grants && (m->grant_count > 0 || !try_grant(m, session, ticket))) {
        vxc_check(m->grant_count < SESSIONS_MAX);
        m->grants[m->grant_count++] = (struct waiter){.session = session, .ticket = ticket};
    }
}

void model_settle_marks(struct model *m, const struct vxc_command *c, const struct vxc_result *real,
                        struct model_result *out)
{
    const bool counts_rows = c->op == VXC_OP_LOCK_ACQUIRE || c->op == VXC_OP_REGISTRATION_ADD ||
                             c->op == VXC_OP_REGISTRATION_REMOVE;

    for (unsigned i = 0; i < m->grant_count; i++) {
        vxc_check(try_grant(m, m->grants[i].session, m->grants[i].ticket));
    }
    m->grant_count = 0;
    if (m->follows_grants && counts_rows && real->number > out->result.number) {
        out->result.number = real->number;
    }
}
