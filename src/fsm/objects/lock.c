/* Locks: fenced, granted in log order, owned by sessions.
 *
 *   LOCK_CREATE   name -> found = it existed. A created lock stays until destroyed; one made
 *                 by an acquire is removed with its last holder or waiter.
 *   LOCK_ACQUIRE  session, name, a = wait ms (0 do not queue, -1 forever), b = ticket (0: sequence)
 *                 -> found, token: acquired
 *                 -> not found, number: queue position from 1, or 0 if not queued
 *   LOCK_CANCEL   session, name, b = ticket
 *                 -> found, number: 0 left the queue, 1 released the already granted lock
 *   LOCK_RELEASE  session, name, b = token (0: any) -> found = it was held
 *   LOCK_DESTROY  name -> found; VXC_EBUSY while held or awaited
 *   LOCK_INFO     name, key = cursor, b = limits -> found, token (0: free), number of waiters,
 *                 value: the lock record (first page only), then waiter records in queue order
 *   LOCK_LIST     key = cursor, value = prefix, b = limits -> pairs (name, lock record)
 *   LOCK_SEARCH   as LOCK_LIST, a = mode, session = holder (0: any)
 *                 -> pairs (name, namespace name | list as in LOCK_INFO)
 *   LOCK_HELD     session, name -> found = this session holds it, token
 *
 *   lock record    holder session u64 (0 = free) | token u64 | ticket u64 | since ms u64 |
 *                  waiters u32 | holder's node id | client name | process
 *   waiter record  session u64 | ticket u64 | since ms u64 | due ms u64 (all ones = never) |
 *                  node id | client name | process         (byte fields: u32 length + bytes)
 *
 * Locks are not reentrant, as Vert.x requires: a session that acquires with two tickets waits for
 * itself. Repeating a ticket reattaches to its grant or queue position. The position is then an
 * upper bound, because departed waiters are not subtracted. With the LEGACY flag, a session has one
 * waiter per lock and waits forever, and a holder that acquires again gets its current token.
 *
 * The outcome of a wait (granted, VXC_ETIMEOUT or VXC_ECANCELED) is sent to the session as an event
 * with the ticket, and replaces the acquire's cached reply. Rows: lock_row.h.
 */
#include "base/check.h"
#include "base/limits.h"
#include "base/planted.h"
#include "fsm/objects/lock_row.h"
#include "fsm/objects/object.h"
#include "fsm/sessions/marked_sessions.h"

enum {
    CREATED_COST = 96, /* bytes of a lock's row, excluding its name */
    /* Waiters of marked sessions count against the removal budget in batches of this size; fewer
     * are always removed. */
    MARKED_WAITERS_PER_CHARGE = VXC_MARK_STEP_ITEMS + 1,
};

#define TEXT_IN_USE "cannot destroy a lock while it is held"

/* Namespace usage of the lock, and of each of its waiters. */
static int64_t usage_of(const struct vxc_lock *lock)
{
    return vxc_usage_cost(lock->name.size);
}

int64_t vxc_lock_row_usage(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                           struct vxc_slice body)
{
    struct vxc_lock lock;

    (void)fsm, (void)namespace_id, (void)key;
    return vxc_lock_decode(body, &lock) == 0 ? usage_of(&lock) * ((int64_t)lock.waiter_count + 1)
                                             : -1;
}

/* ---- the queue ---- */

static void queue_append(struct vxc_fsm *fsm, struct vxc_lock *lock, struct vxc_waiter *waiter)
{
    struct vxc_waiter last;

    waiter->previous = lock->last;
    waiter->next = (struct vxc_waiter_ref){0, 0};
    waiter->order = lock->next_order++;
    if (lock->waiter_count == 0) {
        lock->first = waiter->ref;
    } else if (vxc_waiter_load_linked(fsm, lock, lock->last, &last)) {
        last.next = waiter->ref;
        vxc_waiter_put(fsm, &last);
    }
    lock->last = waiter->ref;
    lock->waiter_count++;
    vxc_usage_adjust(fsm, lock->namespace_id, usage_of(lock));
    vxc_waiter_put(fsm, waiter);
}

static void queue_unlink(struct vxc_fsm *fsm, struct vxc_lock *lock,
                         const struct vxc_waiter *waiter)
{
    struct vxc_waiter neighbor;

    vxc_check(lock->waiter_count > 0);
    if (waiter->previous.session == 0) {
        lock->first = waiter->next;
    } else if (vxc_waiter_load_linked(fsm, lock, waiter->previous, &neighbor)) {
        neighbor.next = waiter->next;
        vxc_waiter_put(fsm, &neighbor);
    }
    if (waiter->next.session == 0) {
        lock->last = waiter->previous;
    } else if (vxc_waiter_load_linked(fsm, lock, waiter->next, &neighbor)) {
        neighbor.previous = waiter->previous;
        vxc_waiter_put(fsm, &neighbor);
    }
    lock->waiter_count--;
    vxc_usage_adjust(fsm, lock->namespace_id, -usage_of(lock));
    vxc_waiter_del(fsm, waiter);
}

/* Removes a waiter from its queue and session, and its deadline unless `due`. The caller writes the
 * lock. */
static void remove_waiter(struct vxc_fsm *fsm, struct vxc_lock *lock,
                          const struct vxc_waiter *waiter, bool due)
{
    struct vxc_row_key key;

    vxc_waiter_key(&key, waiter->lock_id, waiter->ref);
    queue_unlink(fsm, lock, waiter);
    vxc_session_remove_owned_item(fsm, waiter->ref.session, VXC_OWNED_WAIT,
                                  vxc_row_key_slice(&key));
    if (!due && waiter->due_ms != VXC_WAIT_NEVER) {
        vxc_deadline_remove(fsm, waiter->due_ms, VXC_DEADLINE_LOCK_WAIT, vxc_row_key_slice(&key),
                            0);
    }
}

static int64_t queue_position(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                              const struct vxc_waiter *waiter)
{
    struct vxc_waiter first;
    uint64_t ahead;

    if (!vxc_waiter_load_linked(fsm, lock, lock->first, &first)) {
        return 1;
    }
    ahead = waiter->order - first.order;
    return (int64_t)(ahead < lock->waiter_count ? ahead + 1 : lock->waiter_count);
}

/* ---- grants and releases ---- */

static void notify_watchers(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                            enum vxc_event_type type)
{
    struct vxc_event event = {.type = type, .kind = VXC_WATCH_LOCK};

    if (vxc_is_watched(fsm, VXC_WATCH_LOCK, lock->namespace_id, lock->name)) {
        event.name = lock->name;
        event.number = (int64_t)lock->holder;
        event.token = lock->token;
        vxc_watch_notify(fsm, lock->namespace_id, &event);
    }
}

/* Sends a wait's outcome to the session and updates the acquire's cached reply. */
static void notify_waiter(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                          const struct vxc_waiter *waiter, enum vxc_event_type type,
                          const struct vxc_result *outcome)
{
    struct vxc_event event = {
        .type = type,
        .ticket = waiter->ticket,
        .token = outcome->token,
        .name = lock->name,
    };

    if (vxc_session_is_marked(fsm, waiter->ref.session)) {
        return;
    }
    if (waiter->sequence != 0) {
        vxc_session_update_reply(fsm, waiter->ref.session, waiter->sequence, outcome);
    }
    vxc_session_notify(fsm, waiter->ref.session, &event);
}

static void set_holder(struct vxc_fsm *fsm, struct vxc_lock *lock, uint64_t session,
                       uint64_t ticket)
{
    vxc_check(lock->holder == 0);
    lock->holder = session;
    lock->token = vxc_fsm_allocate_token(fsm);
    lock->ticket = ticket;
    lock->since_ms = fsm->time_ms;
    vxc_session_add_owned_item(fsm, session, VXC_OWNED_LOCK, vxc_row_key_slice(&lock->key));
}

/* Grants a free lock to the first live waiter, dropping waiters of ending sessions. If waiters of
 * marked sessions exhaust the log entry's removal budget, the lock stays free until its queue next
 * changes, at the latest when those sessions are reclaimed. */
static void grant_next(struct vxc_fsm *fsm, struct vxc_lock *lock)
{
    unsigned marked = 0;

    while (lock->holder == 0 && lock->waiter_count > 0) {
        struct vxc_result outcome = {.found = true, .index = fsm->index};
        struct vxc_waiter waiter;

        if (vxc_session_is_marked(fsm, lock->first.session) &&
            ++marked % MARKED_WAITERS_PER_CHARGE == 0 &&
            !vxc_try_charge_removal_budget(fsm, MARKED_WAITERS_PER_CHARGE)) {
            return;
        }
        if (!vxc_waiter_load_linked(
                fsm, lock, VXC_PLANTED(lock_out_of_order) ? lock->last : lock->first, &waiter)) {
            return;
        }
        remove_waiter(fsm, lock, &waiter, false);
        if (!VXC_PLANTED(grant_to_expired_session) &&
            !vxc_session_is_live(fsm, waiter.ref.session)) {
            continue;
        }
        set_holder(fsm, lock, waiter.ref.session, waiter.ticket);
        outcome.token = lock->token;
        notify_waiter(fsm, lock, &waiter, VXC_EVENT_LOCK_GRANTED, &outcome);
        notify_watchers(fsm, lock, VXC_EVENT_LOCKED);
    }
}

static bool lock_is_in_use(const struct vxc_lock *lock)
{
    return lock->holder != 0 || lock->waiter_count != 0;
}

/* Grants a free lock and writes it. Deletes it if unused and not explicitly created. */
static void grant_and_store(struct vxc_fsm *fsm, struct vxc_lock *lock)
{
    grant_next(fsm, lock);
    if (lock_is_in_use(lock) || lock->created) {
        vxc_lock_put(fsm, lock);
        return;
    }
    vxc_table_del(fsm->table, VXC_DB_LOCKS, vxc_row_key_slice(&lock->key));
    vxc_usage_adjust(fsm, lock->namespace_id, -usage_of(lock));
    fsm->stats.locks--;
    fsm->meta_dirty = true;
}

static void release(struct vxc_fsm *fsm, struct vxc_lock *lock)
{
    vxc_check(lock->holder != 0);
    vxc_session_remove_owned_item(fsm, lock->holder, VXC_OWNED_LOCK, vxc_row_key_slice(&lock->key));
    notify_watchers(fsm, lock, VXC_EVENT_UNLOCKED);
    lock->holder = 0;
    lock->token = 0;
    lock->ticket = 0;
    lock->since_ms = 0;
    grant_and_store(fsm, lock);
}

/* If a marked session holds the lock or blocks its queue, hands the lock on and returns true. */
static bool release_if_session_marked(struct vxc_fsm *fsm, struct vxc_lock *lock)
{
    if (!vxc_session_is_marked(fsm, lock->holder != 0 ? lock->holder : lock->first.session)) {
        return false;
    }
    if (lock->holder != 0) {
        release(fsm, lock);
    } else {
        grant_and_store(fsm, lock);
    }
    return true;
}

/* Loads the command's lock, first releasing it from a marked holder. Its id is 0 if it does not
 * exist. */
static void load_for_change(struct vxc_fsm *fsm, const struct vxc_command *command,
                            struct vxc_lock *lock)
{
    if (vxc_lock_load(fsm, command->namespace_id, command->name, lock) && lock->id != UINT64_MAX &&
        release_if_session_marked(fsm, lock)) {
        (void)vxc_lock_load(fsm, command->namespace_id, command->name, lock);
    }
}

static void ensure_lock_id(struct vxc_fsm *fsm, struct vxc_lock *lock)
{
    if (lock->id == 0) {
        lock->id = vxc_fsm_allocate_id(fsm);
        vxc_usage_adjust(fsm, lock->namespace_id, usage_of(lock));
        fsm->stats.locks++;
        fsm->meta_dirty = true;
    }
}

/* ---- acquire ---- */

static bool is_legacy(const struct vxc_command *command)
{
    return (command->flags & VXC_COMMAND_LEGACY) != 0;
}

static uint64_t ticket_of(const struct vxc_command *command)
{
    return command->b != 0 ? command->b : command->sequence;
}

static struct vxc_waiter_ref waiter_ref_of(const struct vxc_command *command)
{
    return (struct vxc_waiter_ref){command->session, is_legacy(command) ? 0 : ticket_of(command)};
}

[[nodiscard]] static int check_acquire(struct vxc_fsm *fsm, const struct vxc_command *command,
                                       const char **text)
{
    if (!vxc_session_is_live(fsm, command->session)) {
        *text = VXC_TEXT_SESSION;
        return VXC_ESESSION;
    }
    if (command->a < -1) {
        *text = "invalid lock wait time: expected milliseconds, 0 (do not wait) or -1 (wait "
                "indefinitely)";
        return VXC_EINVAL;
    }
    if (!is_legacy(command) && ticket_of(command) == 0) {
        *text = "acquiring a lock requires a ticket or a sequence number";
        return VXC_EINVAL;
    }
    return 0;
}

/* Replies from the ticket's existing grant or queue position. False if it has neither. */
static bool answer_repeated_acquire(struct vxc_fsm *fsm, const struct vxc_command *command,
                                    const struct vxc_lock *lock, struct vxc_result *result)
{
    struct vxc_waiter waiter;

    if (lock->holder == command->session &&
        (is_legacy(command) || lock->ticket == ticket_of(command))) {
        result->found = true;
        result->token = lock->token;
        return true;
    }
    if (lock->waiter_count == 0 ||
        !vxc_waiter_load(fsm, lock->id, waiter_ref_of(command), &waiter)) {
        return false;
    }
    result->number = queue_position(fsm, lock, &waiter);
    waiter.ticket = ticket_of(command);
    if (command->sequence != 0) {
        waiter.sequence = command->sequence;
    }
    vxc_waiter_put(fsm, &waiter);
    return true;
}

bool vxc_lock_rebuild_reply(struct vxc_fsm *fsm, const struct vxc_command *command,
                            struct vxc_result *result)
{
    struct vxc_waiter waiter;
    struct vxc_lock lock;

    if (!vxc_lock_load(fsm, command->namespace_id, command->name, &lock) ||
        vxc_lock_fail_if_name_collides(&lock, result)) {
        return false;
    }
    if (lock.holder == command->session && lock.ticket == ticket_of(command)) {
        result->found = true;
        result->token = lock.token;
    } else if (vxc_waiter_load(fsm, lock.id, waiter_ref_of(command), &waiter)) {
        result->number = queue_position(fsm, &lock, &waiter);
    } else {
        return false;
    }
    result->index = fsm->index;
    result->replayed = true;
    return true;
}

[[nodiscard]] static int check_limits(struct vxc_fsm *fsm, uint64_t session,
                                      const struct vxc_lock *lock, const char **text)
{
    uint64_t count = vxc_session_owned_count(fsm, session, VXC_OWNED_LOCK) +
                     vxc_session_owned_count(fsm, session, VXC_OWNED_WAIT);

    if (count >= VXC_SESSION_LOCKS_MAX) {
        *text = "the session holds or is waiting for too many locks; release some";
        return VXC_ELIMIT;
    }
    if (lock->waiter_count >= VXC_LOCK_WAITERS_MAX) {
        *text = "too many sessions are waiting for this lock";
        return VXC_ELIMIT;
    }
    return 0;
}

static uint64_t wait_deadline_ms(const struct vxc_fsm *fsm, const struct vxc_command *command)
{
    uint64_t wait = (uint64_t)command->a;

    if (is_legacy(command) || command->a < 0 || wait >= VXC_WAIT_NEVER - fsm->stamp_ms) {
        return VXC_WAIT_NEVER;
    }
    return fsm->stamp_ms + wait;
}

static void enqueue(struct vxc_fsm *fsm, const struct vxc_command *command, struct vxc_lock *lock,
                    struct vxc_result *result)
{
    struct vxc_waiter waiter = {
        .lock_id = lock->id,
        .ref = waiter_ref_of(command),
        .legacy = is_legacy(command),
        .ticket = ticket_of(command),
        .sequence = command->sequence,
        .since_ms = fsm->time_ms,
        .due_ms = wait_deadline_ms(fsm, command),
        .lock_key = lock->key,
    };
    struct vxc_row_key key;

    vxc_waiter_key(&key, waiter.lock_id, waiter.ref);
    queue_append(fsm, lock, &waiter);
    vxc_session_add_owned_item(fsm, command->session, VXC_OWNED_WAIT, vxc_row_key_slice(&key));
    if (waiter.due_ms != VXC_WAIT_NEVER) {
        vxc_deadline_add(fsm, waiter.due_ms, VXC_DEADLINE_LOCK_WAIT, vxc_row_key_slice(&key), 0);
    }
    vxc_lock_put(fsm, lock);
    result->number = lock->waiter_count;
}

static void apply_acquire(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_lock *lock, struct vxc_result *result)
{
    const char *text = NULL;
    int rv = check_acquire(fsm, command, &text);

    if (rv == 0 && lock->id != 0 && answer_repeated_acquire(fsm, command, lock, result)) {
        return;
    }
    if (rv == 0 && lock_is_in_use(lock) && command->a == 0 && !is_legacy(command)) {
        return; /* in use, and the client does not wait */
    }
    if (rv == 0) {
        rv = check_limits(fsm, command->session, lock, &text);
    }
    if (rv != 0) {
        vxc_result_fail(result, rv, text);
        return;
    }
    if ((lock->id == 0 || lock_is_in_use(lock)) &&
        !vxc_usage_check_growth(fsm, vxc_session_growth(lock->namespace_id, usage_of(lock)),
                                result)) {
        return;
    }
    ensure_lock_id(fsm, lock);
    if (lock_is_in_use(lock)) {
        enqueue(fsm, command, lock, result);
        return;
    }
    set_holder(fsm, lock, command->session, ticket_of(command));
    vxc_lock_put(fsm, lock);
    result->found = true;
    result->token = lock->token;
    notify_watchers(fsm, lock, VXC_EVENT_LOCKED);
}

/* ---- other commands ---- */

/* Quota bytes of an explicitly created lock. Other locks end with their sessions and cost none. */
static uint64_t created_lock_quota_bytes(const struct vxc_lock *lock)
{
    return CREATED_COST + lock->name.size;
}

static void apply_create(struct vxc_fsm *fsm, struct vxc_lock *lock, struct vxc_result *result)
{
    if (lock->id == 0 &&
        !vxc_usage_check_growth(fsm, vxc_data_growth(lock->namespace_id, usage_of(lock)), result)) {
        return;
    }
    if (!lock->created && !vxc_quota_has_space(fsm, created_lock_quota_bytes(lock))) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    result->found = lock->id != 0;
    ensure_lock_id(fsm, lock);
    if (!lock->created) {
        lock->created = true;
        vxc_quota_adjust(fsm, (int64_t)created_lock_quota_bytes(lock));
        vxc_lock_put(fsm, lock);
    }
}

static void apply_cancel(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_lock *lock, struct vxc_result *result)
{
    struct vxc_result outcome = {
        .code = VXC_ECANCELED, .text = "the wait for the lock was canceled", .index = fsm->index};
    struct vxc_waiter waiter;

    if (!vxc_session_is_live(fsm, command->session)) {
        vxc_result_fail(result, VXC_ESESSION, VXC_TEXT_SESSION);
        return;
    }
    if (lock->id == 0) {
        return;
    }
    if (lock->holder == command->session && lock->ticket == ticket_of(command)) {
        release(fsm, lock);
        result->found = true;
        result->number = 1;
    } else if (lock->waiter_count > 0 &&
               vxc_waiter_load(fsm, lock->id, waiter_ref_of(command), &waiter)) {
        remove_waiter(fsm, lock, &waiter, false);
        grant_and_store(fsm, lock);
        notify_waiter(fsm, lock, &waiter, VXC_EVENT_LOCK_CANCELED, &outcome);
        result->found = true;
    }
}

static void apply_release(struct vxc_fsm *fsm, const struct vxc_command *command,
                          struct vxc_lock *lock, struct vxc_result *result)
{
    if (!vxc_session_is_live(fsm, command->session)) {
        vxc_result_fail(result, VXC_ESESSION, VXC_TEXT_SESSION);
        return;
    }
    if (lock->holder == command->session && (command->b == 0 || lock->token == command->b)) {
        result->token = lock->token;
        release(fsm, lock);
        result->found = true;
    }
}

static void destroy(struct vxc_fsm *fsm, struct vxc_lock *lock)
{
    lock->created = false;
    vxc_quota_adjust(fsm, -(int64_t)created_lock_quota_bytes(lock));
    grant_and_store(fsm, lock);
}

void vxc_lock_remove_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_lock lock;

    (void)body;
    vxc_row_key_begin(&lock.key);
    vxc_row_key_set(&lock.key, key);
    if (vxc_lock_load_row(fsm, &lock) && lock.created) {
        destroy(fsm, &lock);
    }
}

static void apply_destroy(struct vxc_fsm *fsm, struct vxc_lock *lock, struct vxc_result *result)
{
    if (lock->id == 0) {
        return;
    }
    if (lock_is_in_use(lock)) {
        vxc_result_fail(result, VXC_EBUSY, TEXT_IN_USE);
        return;
    }
    destroy(fsm, lock);
    notify_watchers(fsm, lock, VXC_EVENT_DESTROY);
    result->found = true;
}

void vxc_lock_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                    struct vxc_result *result)
{
    struct vxc_lock lock;

    load_for_change(fsm, command, &lock);
    if (vxc_lock_fail_if_name_collides(&lock, result)) {
        return;
    }
    switch (command->op) {
    case VXC_OP_LOCK_CREATE:
        apply_create(fsm, &lock, result);
        break;
    case VXC_OP_LOCK_ACQUIRE:
        apply_acquire(fsm, command, &lock, result);
        break;
    case VXC_OP_LOCK_CANCEL:
        apply_cancel(fsm, command, &lock, result);
        break;
    case VXC_OP_LOCK_RELEASE:
        apply_release(fsm, command, &lock, result);
        break;
    case VXC_OP_LOCK_DESTROY:
        apply_destroy(fsm, &lock, result);
        break;
    default:
        vxc_result_unimplemented(result);
    }
}

void vxc_lock_look_up_target(struct vxc_fsm *fsm, const struct vxc_command *command,
                             struct vxc_result *before)
{
    struct vxc_lock lock;

    (void)vxc_lock_load(fsm, command->namespace_id, command->name,
                        &lock); /* id is 0 if the lock does not exist */
    if (vxc_lock_fail_if_name_collides(&lock, before)) {
        return;
    }
    vxc_lock_hide_marked_holder(fsm, &lock);
    if (command->op == VXC_OP_LOCK_CREATE) {
        before->number = lock.created ? 0 : (int64_t)created_lock_quota_bytes(&lock);
    } else if (lock_is_in_use(&lock)) {
        vxc_result_fail(before, VXC_EBUSY, TEXT_IN_USE);
        return;
    }
    before->found = lock.id != 0;
}

/* ---- timeouts and session cleanup ---- */

static bool read_waiter(struct vxc_fsm *fsm, struct vxc_slice row_key, struct vxc_waiter *waiter)
{
    struct vxc_slice body;

    return vxc_table_get(fsm->table, VXC_DB_LOCKS, row_key, &body) == 0 &&
           vxc_waiter_decode(row_key, body, waiter) == 0;
}

void vxc_lock_release_marked_holder(struct vxc_fsm *fsm, struct vxc_slice row_key)
{
    struct vxc_waiter waiter;
    struct vxc_lock lock;

    if (!vxc_marks_exist(fsm, VXC_MARK_SESSIONS) || VXC_PLANTED(wait_times_out_on_marked_holder) ||
        !read_waiter(fsm, row_key, &waiter)) {
        return;
    }
    lock.key = waiter.lock_key;
    if (vxc_lock_load_row(fsm, &lock)) {
        (void)release_if_session_marked(fsm, &lock);
    }
}

void vxc_lock_wait_time_out(struct vxc_fsm *fsm, struct vxc_slice row_key, uint64_t due_ms)
{
    struct vxc_result outcome = {
        .code = VXC_ETIMEOUT, .text = "the wait for the lock timed out", .index = fsm->index};
    struct vxc_waiter waiter;
    struct vxc_lock lock;

    if (!read_waiter(fsm, row_key, &waiter) || waiter.due_ms != due_ms) {
        vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS, "malformed row of an expired lock waiter");
        return;
    }
    lock.key = waiter.lock_key;
    if (!vxc_lock_load_row(fsm, &lock)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS, "waiter for a missing lock");
        return;
    }
    remove_waiter(fsm, &lock, &waiter, true);
    grant_and_store(fsm, &lock);
    notify_waiter(fsm, &lock, &waiter, VXC_EVENT_LOCK_TIMEOUT, &outcome);
}

void vxc_lock_release_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key)
{
    size_t scratch_size = fsm->scratch.size;
    struct vxc_lock lock;

    vxc_row_key_begin(&lock.key);
    vxc_row_key_set(&lock.key, key);
    if (!vxc_lock_load_row(fsm, &lock) || lock.holder != session) {
        vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS,
                                  "a session lists a lock that it does not hold");
        return;
    }
    release(fsm, &lock);
    fsm->scratch.size = scratch_size; /* free the copied name; a session may own very many locks */
}

void vxc_lock_remove_owned_waiter(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key)
{
    size_t scratch_size = fsm->scratch.size;
    struct vxc_slice body;
    struct vxc_waiter waiter;
    struct vxc_lock lock;

    vxc_check(key.size == VXC_WAITER_KEY_SIZE);
    if (vxc_table_get(fsm->table, VXC_DB_LOCKS, key, &body) != 0) {
        return; /* already dequeued by grant_next() */
    }
    if (vxc_waiter_decode(key, body, &waiter) != 0 || waiter.ref.session != session) {
        vxc_fsm_report_corruption(fsm, VXC_DB_LOCKS, "malformed lock waiter");
        return;
    }
    lock.key = waiter.lock_key;
    if (vxc_lock_load_row(fsm, &lock)) {
        remove_waiter(fsm, &lock, &waiter, false);
        grant_and_store(fsm, &lock);
    }
    fsm->scratch.size = scratch_size;
}
