/* Checks the session invariants, between log entries and while one is paused.
 *
 * Locks and waiters are rows, and reading the store would change the cache and the work count. So
 * the check starts from the rows that were modified since the last commit, and follows a reference
 * only if its target is in memory.
 */
#include "fsm/sessions/internal.h"

#include "fsm/events/watch_internal.h"
#include "fsm/objects/lock_row.h"
#include "fsm/sessions/marked_sessions.h"

enum { SESSION_ITEMS = 8 }; /* cost of checking a session and its replies, in rows */

/* ---- sessions ---- */

/* The window must be sorted, because retries are found by binary search. */
static void check_replies(const struct vxc_fsm *fsm, const struct vxc_reply_window *window)
{
    uint64_t sequence = window->floor;
    uint64_t bytes = 0;

    vxc_check(window->count <= window->capacity);
    vxc_check(window->count <= VXC_SESSION_REPLIES_MAX + 1);
    vxc_check(window->last_command_index <= fsm->applied_index + 1);
    for (uint32_t i = 0; i < window->count; i++) {
        const struct vxc_reply_slot *slot =
            &window->slots[(window->head + i) & (window->capacity - 1)];

        vxc_check(slot->sequence > sequence);
        sequence = slot->sequence;
        bytes += (uint64_t)VXC_REPLY_OVERHEAD_BYTES + slot->value_size + slot->next_size;
    }
    vxc_check(bytes == window->bytes);
}

static void check_watches(const struct vxc_session *session)
{
    const struct vxc_watch *watch;
    uint64_t count = 0;

    LIST_FOREACH(watch, &session->watches.list, of_session)
    {
        vxc_check(watch->session == session->id);
        vxc_check(watch->muted == session->ending);
        count++;
    }
    vxc_check(count == session->owned[VXC_OWNED_WATCH]);
}

static void check_session(const struct vxc_fsm *fsm, const struct vxc_session *session)
{
    const struct vxc_session *previous = session->by_id.prev;

    /* Replicas list and expire sessions in this order, and an id is never reused. */
    vxc_check(previous == NULL || previous->id < session->id);
    vxc_check(session->id < fsm->next_id);
    vxc_check(vxc_session_lookup(fsm->sessions, session->id) == session);
    vxc_check(session->opened_index <= fsm->applied_index + 1);
    vxc_check(session->legacy == (session->legacy_key.size != 0));

    /* An unmarked session ends within one entry, so it is never committed half ended. */
    vxc_check(!session->ending || session->is_marked || fsm->entry.paused);
    vxc_check(!session->is_marked || vxc_marks_exist(fsm, VXC_MARK_SESSIONS));
    vxc_check(!session->expired || session->ending);

    vxc_check(session->owned[VXC_OWNED_NODE] == (session->node_id.size != 0));
    vxc_check(fsm->entry.paused ||
              (session->registrations == 0) == (session->owned[VXC_OWNED_REGISTRATION] == 0));
    check_watches(session);
    check_replies(fsm, &session->replies);
}

/* A modified session missing from the dirty list would lose its changes at a restart. */
static uint64_t count_dirty(const struct vxc_session_set *set)
{
    const struct vxc_session *session;
    uint64_t count = 0;

    TAILQ_FOREACH(session, &set->dirty, dirty_link)
    {
        vxc_check(session->lease_dirty || session->replies_dirty);
        count++;
    }
    return count;
}

static void check_sessions(const struct vxc_fsm *fsm)
{
    const struct vxc_session_set *set = fsm->sessions;
    uint64_t owned[VXC_OWNED_KINDS + 1] = {0};
    uint64_t registrations = 0, name_bytes = 0, open = 0, legacy = 0, dirty = 0, recent = 0;

    for (const struct vxc_session *s = set->by_id; s != NULL; s = s->by_id.next) {
        check_session(fsm, s);
        for (int kind = 1; kind <= VXC_OWNED_KINDS; kind++) {
            owned[kind] += s->owned[kind];
        }
        registrations += s->registrations;
        name_bytes += s->name.size + s->node_id.size + s->legacy_key.size + s->process.size;
        open += !s->is_marked;
        legacy += s->legacy && !s->is_marked;
        dirty += s->lease_dirty || s->replies_dirty;
        recent += set->recent[s->id % VXC_RECENT_SESSIONS] == s;
    }
    /* Nothing outlives the session that owns it. */
    vxc_check(owned[VXC_OWNED_LOCK] == fsm->stats.locks_held);
    vxc_check(owned[VXC_OWNED_WAIT] == fsm->stats.locks_waiting);
    vxc_check(owned[VXC_OWNED_WATCH] == fsm->stats.watches);
    vxc_check(owned[VXC_OWNED_NODE] == fsm->stats.nodes);
    vxc_check(registrations == fsm->stats.registrations);

    vxc_check(name_bytes == set->name_bytes);
    vxc_check(open == fsm->stats.sessions);
    vxc_check(legacy == fsm->stats.legacy_sessions);
    vxc_check(dirty == count_dirty(set));
    for (unsigned i = 0; i < VXC_RECENT_SESSIONS; i++) {
        recent -= set->recent[i] != NULL;
    }
    vxc_check(recent == 0); /* the cache has no pointer to a freed session */
}

/* ---- locks and waiters: each peek returns 0, VXC_ENOTFOUND, or VXC_EUNKNOWN ---- */

[[nodiscard]] static int peek_lock(const struct vxc_fsm *fsm, struct vxc_slice key,
                                   struct vxc_lock *lock)
{
    struct vxc_slice body;
    const int rv = vxc_table_peek(fsm->table, VXC_DB_LOCKS, key, &body);

    return rv == 0 && vxc_lock_decode(body, lock) != 0 ? VXC_EUNKNOWN : rv;
}

[[nodiscard]] static int peek_waiter(const struct vxc_fsm *fsm, struct vxc_slice key,
                                     struct vxc_waiter *waiter)
{
    struct vxc_slice body;
    const int rv = vxc_table_peek(fsm->table, VXC_DB_LOCKS, key, &body);

    return rv == 0 && vxc_waiter_decode(key, body, waiter) != 0 ? VXC_EUNKNOWN : rv;
}

/* The session must have an ownership ('o') row for the item, or it would not release the item when
 * it ends. */
static void check_session_lists_item(const struct vxc_fsm *fsm, uint64_t id,
                                     enum vxc_owned_item_kind kind, struct vxc_slice key)
{
    const struct vxc_session *owner = vxc_session_lookup(fsm->sessions, id);
    struct vxc_row_key row;
    struct vxc_slice body;

    vxc_check(owner != NULL);
    vxc_check(owner->owned[kind] > 0);
    vxc_session_owned_key(&row, id, kind, key);
    vxc_check(vxc_table_peek(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&row), &body) !=
              VXC_ENOTFOUND);
}

static bool is_same_waiter(struct vxc_waiter_ref a, struct vxc_waiter_ref b)
{
    return a.session == b.session && a.ticket == b.ticket;
}

/* Checks that the waiter `ref` exists and directly follows `before` (zero for the first waiter). */
static void check_waiter_follows(const struct vxc_fsm *fsm, uint64_t lock_id,
                                 struct vxc_waiter_ref ref, struct vxc_waiter_ref before,
                                 uint64_t order_min)
{
    struct vxc_waiter waiter;
    struct vxc_row_key key;
    int rv;

    vxc_waiter_key(&key, lock_id, ref);
    rv = peek_waiter(fsm, vxc_row_key_slice(&key), &waiter);
    vxc_check(rv != VXC_ENOTFOUND);
    vxc_check(rv != 0 || is_same_waiter(waiter.previous, before));
    vxc_check(rv != 0 || waiter.order >= order_min);
}

static void check_lock(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    struct vxc_lock lock;

    if (peek_lock(fsm, key, &lock) != 0) {
        return;
    }
    vxc_check((lock.waiter_count == 0) == (lock.first.session == 0));
    vxc_check((lock.waiter_count <= 1) == is_same_waiter(lock.first, lock.last));
    if (lock.holder == 0) {
        /* A release grants the lock to the next waiter. */
        vxc_check(lock.waiter_count == 0 ? lock.created
                                         : vxc_session_is_marked(fsm, lock.first.session));
        return;
    }
    vxc_check(lock.token < fsm->next_token); /* the next holder gets a higher fencing token */
    check_session_lists_item(fsm, lock.holder, VXC_OWNED_LOCK, key);
    if (lock.waiter_count > 0) {
        check_waiter_follows(fsm, lock.id, lock.first, (struct vxc_waiter_ref){0}, 0);
    }
}

static void check_waiter(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    struct vxc_waiter waiter;
    struct vxc_lock lock;
    int rv;

    if (peek_waiter(fsm, key, &waiter) != 0) {
        return;
    }
    check_session_lists_item(fsm, waiter.ref.session, VXC_OWNED_WAIT, key);
    if (waiter.next.session != 0) {
        check_waiter_follows(fsm, waiter.lock_id, waiter.next, waiter.ref, waiter.order + 1);
    }
    rv = peek_lock(fsm, vxc_row_key_slice(&waiter.lock_key), &lock);
    vxc_check(rv != VXC_ENOTFOUND);
    if (rv == 0) {
        vxc_check(lock.id == waiter.lock_id);
        vxc_check(waiter.order < lock.next_order);
        vxc_check((waiter.previous.session == 0) == is_same_waiter(lock.first, waiter.ref));
        vxc_check((waiter.next.session == 0) == is_same_waiter(lock.last, waiter.ref));
    }
}

/* The reverse of check_session_lists_item(): a session lists exactly the locks and waiters that
 * name it. */
static void check_listed_item_names_session(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    const uint64_t id = vxc_load_be64(key.data + 1);
    const uint8_t kind = key.data[VXC_OWNED_HEAD_SIZE - 1];
    const struct vxc_slice target =
        vxc_slice(key.data + VXC_OWNED_HEAD_SIZE, key.size - VXC_OWNED_HEAD_SIZE);
    struct vxc_slice body;
    const bool is_owned = vxc_table_peek(fsm->table, VXC_DB_SESSIONS, key, &body) == 0;
    struct vxc_lock lock;
    int rv;

    vxc_check(!is_owned || vxc_session_lookup(fsm->sessions, id) != NULL);
    if (kind == VXC_OWNED_LOCK) {
        rv = peek_lock(fsm, target, &lock);
        vxc_check(rv == VXC_EUNKNOWN || is_owned == (rv == 0 && lock.holder == id));
    } else if (kind == VXC_OWNED_WAIT) {
        rv = vxc_table_peek(fsm->table, VXC_DB_LOCKS, target, &body);
        vxc_check(rv == VXC_EUNKNOWN || is_owned == (rv == 0));
    }
}

static void check_modified_row(const void *data, enum vxc_database db, struct vxc_slice key)
{
    if (db == VXC_DB_LOCKS && key.data[0] == 'l') {
        check_lock(data, key);
    } else if (db == VXC_DB_LOCKS && key.data[0] == 'w') {
        check_waiter(data, key);
    } else if (db == VXC_DB_SESSIONS && key.data[0] == 'o') {
        check_listed_item_names_session(data, key);
    }
}

void vxc_sessions_invariant(const struct vxc_fsm *fsm, uint64_t step)
{
    const struct vxc_session_set *set = fsm->sessions;
    struct vxc_table_stats table;

    if (fsm->corruption.code != 0 || vxc_table_error(fsm->table, NULL) != 0) {
        return; /* corrupt input; the node is about to report it and exit */
    }
    vxc_check(HASH_CNT(by_legacy, set->by_legacy) == fsm->stats.legacy_sessions);
    vxc_check(HASH_COUNT(fsm->watches->by_id) == fsm->stats.watches);
    vxc_check(fsm->stats.locks_held <= fsm->stats.locks);
    vxc_check(fsm->stats.locks_held > 0 || fsm->stats.locks_waiting == 0 ||
              vxc_marks_exist(fsm, VXC_MARK_SESSIONS));
    vxc_check(fsm->time_ms <= fsm->stamp_ms); /* nothing expires early */
    if (vxc_invariant_scan_is_due(step, SESSION_ITEMS * (uint64_t)HASH_CNT(by_id, set->by_id) +
                                            fsm->stats.watches)) {
        check_sessions(fsm);
    }
    vxc_table_stats(fsm->table, &table);
    if (vxc_invariant_scan_is_due(step, table.dirty_rows + table.frozen_rows)) {
        vxc_table_each_change(fsm->table, fsm, check_modified_row);
    }
}
