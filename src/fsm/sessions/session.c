/* Sessions: replicated leases, and exactly-once execution of commands.
 *
 * All leases stay in memory, indexed by id and, for legacy clients, by (namespace, node id).
 *
 *   SESSION_OPEN    value secret (16 bytes), a timeout ms, name client name, expect its user
 *                   (ignored before format 3); key its process (ignored before format 7), or
 *                   with the flag LEGACY its node id
 *                   → token session id, number timeout ms,
 *                   found = it was open already
 *   SESSION_CLOSE   session → found
 *   SESSION_EXPIRE  a session id, b guard → found; a nonzero guard is a log index: a session
 *                   with a remembered command after it does not expire (found = false).
 *                   From format 6, the flags WITHDRAW and WITHDRAW_IF_HOLDER can limit it to the
 *                   session's registrations (found = false)
 *   SESSION_GET     a session id → found, value a session record
 *   SESSION_LIST    key cursor, b limits → value a list of session records, by id
 *
 *   session record  id u64 | namespace u64 | opened index u64 | timeout ms u32 |
 *                   flags u8 (1 legacy) | locks held u64 | locks waiting u64 |
 *                   registrations u64 | watches u64 | node id | client name | process
 *                   (u32 length + bytes each); the secret is never shown
 *
 * One command ends a session. It removes, in this order, registrations (with their events), locks
 * held (granted to the next in the queue), lock requests, watches, the node entry (its node-left
 * event last), and then the lease. Meanwhile the session is not live: it gets no locks, and no
 * event except the final one. From format 7 on, a session that owns too much for one log entry is
 * marked instead (marked_sessions.h).
 */
#include "fsm/sessions/internal.h"

#include "base/memory.h"
#include "base/planted.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/task.h"
#include "fsm/tenants/usage.h"

/* Limit on the total size of session names and node ids, because they stay in memory. */
constexpr uint64_t SESSION_NAME_BYTES_MAX = 256ull * VXC_MIB;

/* ---- lookup ---- */

struct vxc_session *vxc_session_lookup(const struct vxc_session_set *set, uint64_t id)
{
    struct vxc_session *session = NULL;

    HASH_FIND(by_id, set->by_id, &id, sizeof id, session);
    return session;
}

struct vxc_session *vxc_session_find(struct vxc_fsm *fsm, uint64_t id)
{
    struct vxc_session **recent = &fsm->sessions->recent[id % VXC_RECENT_SESSIONS];

    if (*recent == NULL || (*recent)->id != id) {
        struct vxc_session *session = vxc_session_lookup(fsm->sessions, id);
        if (session == NULL) {
            return NULL;
        }
        *recent = session;
    }
    return *recent;
}

struct vxc_session *vxc_session_find_unmarked(struct vxc_fsm *fsm, uint64_t id)
{
    struct vxc_session *session = vxc_session_find(fsm, id);

    return session != NULL && session->is_marked ? NULL : session;
}

bool vxc_session_is_live(const struct vxc_fsm *fsm, uint64_t id)
{
    const struct vxc_session *session = vxc_session_lookup(fsm->sessions, id);

    return session != NULL && !session->ending;
}

struct vxc_session_watches *vxc_session_watches(struct vxc_session *session)
{
    return &session->watches;
}

struct vxc_slice vxc_session_client_name(const struct vxc_session *session)
{
    return session->name;
}

struct vxc_slice vxc_session_client_process(const struct vxc_session *session)
{
    return session->process;
}

struct vxc_slice vxc_session_node_id(const struct vxc_session *session)
{
    return session->node_id;
}

bool vxc_session_has_expired(const struct vxc_session *session)
{
    return session->expired;
}

uint64_t vxc_session_node_namespace(const struct vxc_session *session)
{
    return session->node_namespace;
}

uint64_t vxc_session_last_event_index(const struct vxc_session *session)
{
    return session->notified_index;
}

struct vxc_slice vxc_session_legacy_key(uint64_t namespace_id, struct vxc_slice node_id)
{
    uint8_t *key = vxc_must_calloc(1, 8 + node_id.size);

    vxc_store_u64(key, namespace_id);
    if (node_id.size != 0) {
        memcpy(key + 8, node_id.data, node_id.size);
    }
    return vxc_slice(key, 8 + node_id.size);
}

uint64_t vxc_fsm_legacy_session(struct vxc_fsm *fsm, uint64_t namespace_id,
                                struct vxc_slice node_id)
{
    struct vxc_slice key = vxc_session_legacy_key(namespace_id, node_id);
    struct vxc_session *session = NULL;

    HASH_FIND(by_legacy, fsm->sessions->by_legacy, key.data, key.size, session);
    vxc_slice_free(&key);
    return session == NULL ? 0 : session->id;
}

/* ---- creation and teardown ---- */

static uint64_t resident_name_bytes(const struct vxc_session *session)
{
    return session->name.size + session->node_id.size + session->legacy_key.size +
           session->process.size;
}

void vxc_session_attach(struct vxc_fsm *fsm, struct vxc_session *session)
{
    struct vxc_session_set *set = fsm->sessions;

    HASH_ADD(by_id, set->by_id, id, sizeof session->id, session);
    if (session->legacy) {
        HASH_ADD_KEYPTR(by_legacy, set->by_legacy, session->legacy_key.data,
                        session->legacy_key.size, session);
        fsm->stats.legacy_sessions++;
    }
    set->name_bytes += resident_name_bytes(session);
    fsm->stats.sessions++;
    vxc_limit_count_session(fsm, session->user, 1);
}

static void session_free(struct vxc_session *session)
{
    vxc_reply_window_deinit(&session->replies);
    vxc_slice_free(&session->node_id);
    vxc_slice_free(&session->name);
    vxc_slice_free(&session->user);
    vxc_slice_free(&session->process);
    vxc_slice_free(&session->legacy_key);
    vxc_free(session);
}

void vxc_session_remove_from_counts(struct vxc_fsm *fsm, struct vxc_session *session)
{
    if (session->legacy) {
        HASH_DELETE(by_legacy, fsm->sessions->by_legacy, session);
        fsm->stats.legacy_sessions--;
    }
    fsm->stats.sessions--;
    vxc_limit_count_session(fsm, session->user, -1);
}

void vxc_session_remove(struct vxc_fsm *fsm, struct vxc_session *session)
{
    struct vxc_session_set *set = fsm->sessions;
    struct vxc_row_key key;

    if (vxc_session_item_count(session) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_SESSIONS, "a resource owned by a session is missing");
        return;
    }
    vxc_session_row_key(&key, 's', session->id);
    vxc_table_del(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&key));
    if (!vxc_reply_window_is_unused(&session->replies)) {
        vxc_session_row_key(&key, 'r', session->id);
        vxc_table_del(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&key));
    }
    HASH_DELETE(by_id, set->by_id, session);
    if (session->lease_dirty || session->replies_dirty) {
        TAILQ_REMOVE(&set->dirty, session, dirty_link);
    }
    if (set->recent[session->id % VXC_RECENT_SESSIONS] == session) {
        set->recent[session->id % VXC_RECENT_SESSIONS] = NULL;
    }
    set->name_bytes -= resident_name_bytes(session);
    session_free(session);
}

int vxc_sessions_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    int rv;

    fsm->sessions = vxc_calloc(1, sizeof *fsm->sessions);
    if (fsm->sessions == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "sessions");
    }
    TAILQ_INIT(&fsm->sessions->dirty);
    rv = vxc_session_rows_load(fsm, err);
    if (rv == 0) {
        rv = vxc_node_registry_create(fsm, err);
    }
    if (rv != 0) {
        vxc_sessions_free(fsm);
    }
    return rv;
}

void vxc_sessions_free(struct vxc_fsm *fsm)
{
    struct vxc_session *session;
    struct vxc_session *next;

    vxc_node_registry_free(fsm);
    if (fsm->sessions == NULL) {
        return;
    }
    HASH_CLEAR(by_legacy, fsm->sessions->by_legacy);
    HASH_ITER(by_id, fsm->sessions->by_id, session, next)
    {
        HASH_DELETE(by_id, fsm->sessions->by_id, session);
        session_free(session);
    }
    vxc_free(fsm->sessions);
    fsm->sessions = NULL;
}

/* ---- exactly once ---- */

/* A client may acknowledge an acquire that is still queued, which drops its cached reply. Retries
 * are then answered from the lock's rows. */
static bool is_acquire_below_floor(const struct vxc_fsm *fsm, const struct vxc_session *session,
                                   const struct vxc_command *command)
{
    return command->op == VXC_OP_LOCK_ACQUIRE && command->sequence <= session->replies.floor &&
           fsm->format >= VXC_FORMAT_SHARED_LOCKS && !VXC_PLANTED(passed_acquire_forgotten);
}

bool vxc_fsm_is_retry(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    struct vxc_session *session =
        command->sequence != 0 ? vxc_session_find_unmarked(fsm, command->session) : NULL;

    return session != NULL && (vxc_reply_window_has(&session->replies, command->sequence) ||
                               is_acquire_below_floor(fsm, session, command));
}

int vxc_session_check_sequence(struct vxc_fsm *fsm, const struct vxc_command *command,
                               struct vxc_result *result)
{
    struct vxc_session *session = vxc_session_find_unmarked(fsm, command->session);
    int rv;

    if (session == NULL) {
        return VXC_ESESSION;
    }
    struct vxc_reply_window *replies = &session->replies;
    const uint64_t floor = replies->floor;
    const bool awaited_restart = replies->awaits_restart;

    rv = vxc_reply_window_admit(replies, command->sequence, command->floor, command->op, result);
    /* Accept the sequence just above the floor even if the reply window is full. The floor cannot
     * rise until it is answered, so it would be refused forever. */
    if (rv == VXC_EBUSY && fsm->format != VXC_FORMAT_LISTS &&
        command->sequence == replies->floor + 1) {
        rv = 0;
    }
    if (command->is_ordered && fsm->format >= VXC_FORMAT_ORDER) {
        rv = vxc_reply_window_enforce_order(replies, command->sequence, rv);
    }
    if (replies->floor != floor || replies->awaits_restart != awaited_restart) {
        vxc_session_set_replies_dirty(fsm, session);
    }
    if (is_acquire_below_floor(fsm, session, command) &&
        vxc_lock_rebuild_reply(fsm, command, result)) {
        return 1;
    }
    return rv;
}

void vxc_session_cache_reply(struct vxc_fsm *fsm, const struct vxc_command *command,
                             const struct vxc_result *result)
{
    struct vxc_session *session = vxc_session_find_unmarked(fsm, command->session);

    if (session == NULL) {
        return; /* this command ended the session */
    }
    vxc_reply_window_remember(&session->replies, command->sequence, fsm->index, command->op,
                              result);
    vxc_session_set_replies_dirty(fsm, session);
}

void vxc_session_refuse_later_writes(struct vxc_fsm *fsm, uint64_t id)
{
    struct vxc_session *session = vxc_session_find_unmarked(fsm, id);

    if (session != NULL) {
        session->replies.awaits_restart = true;
        vxc_session_set_replies_dirty(fsm, session);
    }
}

void vxc_session_update_reply(struct vxc_fsm *fsm, uint64_t id, uint64_t sequence,
                              const struct vxc_result *result)
{
    struct vxc_session *session = vxc_session_find(fsm, id);

    if (session != NULL && vxc_reply_window_replace_result(&session->replies, sequence, result)) {
        vxc_session_set_replies_dirty(fsm, session);
    }
}

void vxc_session_set_last_event_index(struct vxc_fsm *fsm, struct vxc_session *session,
                                      uint64_t index)
{
    if (session->notified_index != index) {
        session->notified_index = index;
        vxc_session_set_lease_dirty(fsm, session);
    }
}

/* ---- commands ---- */

[[nodiscard]] static int check_open(struct vxc_fsm *fsm, const struct vxc_command *command,
                                    bool legacy, const char **text)
{
    struct vxc_limit_view limit;

    if (command->value.size != VXC_SECRET_SIZE) {
        *text = "the session secret must be 16 bytes";
        return VXC_EINVAL;
    }
    if (command->a < VXC_SESSION_TIMEOUT_MS_MIN || command->a > VXC_SESSION_TIMEOUT_MS_MAX) {
        *text = "the session timeout must be between 100 and 3600000 ms";
        return VXC_EINVAL;
    }
    if (legacy && command->key.size == 0) {
        *text = "a client of the legacy protocol (message kinds 1-74) requires a node id";
        return VXC_EINVAL;
    }
    if (vxc_fsm_user_limit(fsm, VXC_RESOURCE_USER_SESSIONS, command->expect, &limit) &&
        limit.used >= limit.limit) {
        *text = vxc_text_user_sessions;
        return VXC_ELIMIT;
    }
    if (fsm->stats.sessions >= VXC_SESSIONS_MAX) {
        *text = "too many sessions; close some or wait until they expire";
        return VXC_ELIMIT;
    }
    if (fsm->sessions->name_bytes + command->name.size + command->key.size >
        SESSION_NAME_BYTES_MAX) {
        *text = "client names and node ids would exceed their total size limit; use shorter ones";
        return VXC_ELIMIT;
    }
    return 0;
}

static void apply_open(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    bool legacy = (command->flags & VXC_COMMAND_LEGACY) != 0;
    struct vxc_session *session;
    const char *text = NULL;
    uint64_t id = legacy ? vxc_fsm_legacy_session(fsm, command->namespace_id, command->key) : 0;
    int rv;

    result->found = id != 0;
    if (id == 0) {
        rv = check_open(fsm, command, legacy, &text);
        if (rv != 0) {
            vxc_result_fail(result, rv, text);
            return;
        }
        session = vxc_must_calloc(1, sizeof *session);
        session->id = vxc_fsm_allocate_id(fsm);
        session->namespace_id = command->namespace_id;
        session->opened_index = fsm->index;
        session->timeout_ms = (uint32_t)command->a;
        session->legacy = legacy;
        memcpy(session->secret, command->value.data, VXC_SECRET_SIZE);
        session->name = vxc_must_copy(command->name);
        if (fsm->format >= VXC_FORMAT_ACCESS) {
            session->user = vxc_must_copy(command->expect);
        }
        if (legacy) {
            session->legacy_key = vxc_session_legacy_key(command->namespace_id, command->key);
        } else if (fsm->format >= VXC_FORMAT_PROCESSES) {
            session->process = vxc_must_copy(command->key);
        }
        vxc_session_attach(fsm, session);
        vxc_session_set_lease_dirty(fsm, session);
        id = session->id;
    }
    session = vxc_session_find(fsm, id);
    result->token = id;
    result->number = session->timeout_ms;
}

static void on_session_items_released(struct vxc_fsm *fsm, uint64_t id, uint64_t type,
                                      struct vxc_result *result)
{
    struct vxc_session *session = vxc_session_find(fsm, id);
    struct vxc_subscriber *subscriber = session->watches.subscriber;

    vxc_session_remove_from_counts(fsm, session);
    vxc_session_remove(fsm, session);
    vxc_session_notify_end(fsm, id, subscriber, (enum vxc_event_type)type);
    result->found = true;
}

static void end_session(struct vxc_fsm *fsm, struct vxc_session *session, enum vxc_event_type type,
                        struct vxc_result *result)
{
    vxc_check(!session->ending);
    if (!vxc_try_charge_removal_budget(fsm, vxc_session_item_count(session))) {
        vxc_sessions_mark_for_removal(fsm, session->id, type, result);
        return;
    }
    session->ending = true;
    session->expired = type == VXC_EVENT_SESSION_EXPIRED;
    vxc_watches_mute(fsm, &session->watches);
    vxc_session_release_items(fsm, session->id, ~0u, type, result, on_session_items_released);
}

struct expire_all_task {
    struct vxc_task task;
    struct vxc_task *release; /* releases the first remaining session; NULL between sessions */
};

static bool expiry_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct expire_all_task *expiry = (struct expire_all_task *)task;
    struct vxc_result ignored = {0};

    if (expiry->release == NULL && fsm->sessions->by_id == NULL) {
        result->found = true;
        return true;
    }
    if (expiry->release == NULL) {
        expiry->release = vxc_session_create_release_task(
            fsm->sessions->by_id->id, ~0U, VXC_EVENT_SESSION_EXPIRED, on_session_items_released);
    }
    if (expiry->release->step(fsm, expiry->release, &ignored)) {
        expiry->release->free(expiry->release);
        expiry->release = NULL;
    }
    return false;
}

static void expiry_free(struct vxc_task *task)
{
    struct expire_all_task *expiry = (struct expire_all_task *)task;

    if (expiry->release != NULL) {
        expiry->release->free(expiry->release);
    }
    vxc_free(expiry);
}

void vxc_sessions_expire_all(struct vxc_fsm *fsm, struct vxc_result *result)
{
    uint64_t items = 0;

    for (const struct vxc_session *s = fsm->sessions->by_id; s != NULL; s = s->by_id.next) {
        items += 1 + vxc_session_item_count(s);
    }
    if (vxc_marks_exist(fsm, VXC_MARK_SESSIONS) || !vxc_try_charge_removal_budget(fsm, items)) {
        vxc_sessions_mark_for_removal(fsm, 0, VXC_EVENT_SESSION_EXPIRED, result);
        return;
    }
    struct expire_all_task *expiry = vxc_must_calloc(1, sizeof *expiry);

    for (struct vxc_session *s = fsm->sessions->by_id; s != NULL; s = s->by_id.next) {
        s->ending = s->expired = true;
        vxc_watches_mute(fsm, &s->watches);
    }
    expiry->task = (struct vxc_task){.step = expiry_step, .free = expiry_free};
    vxc_task_run(fsm, &expiry->task, result);
}

static void apply_close(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result)
{
    struct vxc_session *session = vxc_session_find_unmarked(fsm, command->session);

    if (session == NULL) {
        vxc_result_fail(result, VXC_ESESSION, VXC_TEXT_SESSION);
        return;
    }
    end_session(fsm, session, VXC_EVENT_SESSION_CLOSED, result);
}

static bool loses_only_registrations(const struct vxc_fsm *fsm, const struct vxc_session *session,
                                     uint64_t flags)
{
    return fsm->format >= VXC_FORMAT_SHARED_LOCKS && !VXC_PLANTED(grace_spares_nothing) &&
           ((flags & VXC_COMMAND_WITHDRAW) != 0 ||
            ((flags & VXC_COMMAND_WITHDRAW_IF_HOLDER) != 0 && session->owned[VXC_OWNED_LOCK] > 0));
}

static void withdraw_registrations(struct vxc_fsm *fsm, struct vxc_session *session,
                                   struct vxc_result *result)
{
    if (vxc_session_registration_count(fsm, session->id) > 0) {
        session->withdrawn_index = fsm->index;
        vxc_session_set_lease_dirty(fsm, session);
        vxc_session_withdraw_registrations(fsm, session->id, 0, result, NULL);
    }
}

static void apply_expire(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    struct vxc_session *session = vxc_session_find_unmarked(fsm, (uint64_t)command->a);

    if (session == NULL || (command->b != 0 && session->replies.last_command_index > command->b)) {
        return;
    }
    if (loses_only_registrations(fsm, session, command->flags)) {
        withdraw_registrations(fsm, session, result);
    } else {
        end_session(fsm, session, VXC_EVENT_SESSION_EXPIRED, result);
    }
}

void vxc_session_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    switch (command->op) {
    case VXC_OP_SESSION_OPEN:
        apply_open(fsm, command, result);
        break;
    case VXC_OP_SESSION_CLOSE:
        apply_close(fsm, command, result);
        break;
    case VXC_OP_SESSION_EXPIRE:
        apply_expire(fsm, command, result);
        break;
    default:
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown session operation");
    }
}
