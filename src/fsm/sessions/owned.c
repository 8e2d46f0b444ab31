/* Tracks the items that a session owns, and releases them. */
#include "fsm/sessions/internal.h"

#include "base/minmax.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/task.h"

enum { OWNED_BATCH_SIZE = 16 * 1024 }; /* bytes of keys that a cursor copies per scan */

void vxc_session_owned_key(struct vxc_row_key *row, uint64_t session, enum vxc_owned_item_kind kind,
                           struct vxc_slice key)
{
    vxc_check(key.size <= VXC_OWNED_KEY_SIZE_MAX);
    vxc_session_row_key(row, 'o', session);
    vxc_row_key_append_u8(row, (uint8_t)kind);
    if (key.size != 0) {
        memcpy(row->data + row->size, key.data, key.size);
        row->size = (uint16_t)(row->size + key.size);
    }
}

/* The counter in fsm->stats for this kind of item, or NULL. */
static uint64_t *stats_counter_for_kind(struct vxc_fsm *fsm, enum vxc_owned_item_kind kind)
{
    switch (kind) {
    case VXC_OWNED_LOCK:
        return &fsm->stats.locks_held;
    case VXC_OWNED_WAIT:
        return &fsm->stats.locks_waiting;
    case VXC_OWNED_WATCH:
        return &fsm->stats.watches;
    case VXC_OWNED_NODE:
        return &fsm->stats.nodes;
    case VXC_OWNED_REGISTRATION: /* vxc_session_adjust_registration_count() counts them */
    default:
        return NULL;
    }
}

static void count_owned(struct vxc_fsm *fsm, struct vxc_session *session,
                        enum vxc_owned_item_kind kind, uint64_t change)
{
    uint64_t *stat = stats_counter_for_kind(fsm, kind);

    session->owned[kind] += change; /* wraps for a decrease */
    if (stat != NULL) {
        *stat += change;
        fsm->meta_dirty = true;
    }
    vxc_session_set_lease_dirty(fsm, session);
}

static struct vxc_mark *find_mark(const struct vxc_fsm *fsm, uint64_t id,
                                  enum vxc_owned_item_kind kind)
{
    return kind == VXC_OWNED_REGISTRATION && vxc_marks_exist(fsm, VXC_MARK_REGISTRATIONS)
               ? vxc_registrations_find_mark(fsm, id)
               : NULL;
}

void vxc_session_add_owned_item(struct vxc_fsm *fsm, uint64_t id, enum vxc_owned_item_kind kind,
                                struct vxc_slice key)
{
    struct vxc_session *session = vxc_session_find(fsm, id);
    const bool has_version = find_mark(fsm, id, kind) != NULL;
    struct vxc_row_key row;
    uint8_t version[8];

    vxc_check(session != NULL);
    vxc_check(!session->ending);
    vxc_session_owned_key(&row, id, kind, key);
    vxc_store_u64(version, vxc_fsm_current_row_version(fsm));
    vxc_table_put(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&row),
                  vxc_slice(version, has_version ? sizeof version : 0), vxc_slice(NULL, 0));
    count_owned(fsm, session, kind, 1);
}

uint64_t vxc_session_registration_row_version(struct vxc_fsm *fsm, uint64_t id,
                                              struct vxc_slice key)
{
    struct vxc_row_key row;
    struct vxc_slice body;

    vxc_session_owned_key(&row, id, VXC_OWNED_REGISTRATION, key);
    return vxc_table_get(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&row), &body) == 0 &&
                   body.size == sizeof(uint64_t)
               ? vxc_load_u64(body.data)
               : 0;
}

void vxc_session_remove_owned_item(struct vxc_fsm *fsm, uint64_t id, enum vxc_owned_item_kind kind,
                                   struct vxc_slice key)
{
    struct vxc_session *session = vxc_session_find(fsm, id);
    struct vxc_mark *mark = find_mark(fsm, id, kind);
    struct vxc_row_key row;

    vxc_check(session != NULL);
    vxc_check(session->owned[kind] > 0);
    if (mark != NULL && vxc_session_registration_row_version(fsm, id, key) < mark->version) {
        mark->rows -= mark->rows > 0;
        vxc_mark_changed(fsm, mark);
    }
    vxc_session_owned_key(&row, id, kind, key);
    vxc_table_del(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&row));
    count_owned(fsm, session, kind, (uint64_t)-1);
}

bool vxc_session_owns(struct vxc_fsm *fsm, uint64_t id, enum vxc_owned_item_kind kind,
                      struct vxc_slice key)
{
    struct vxc_row_key row;
    struct vxc_slice body;

    vxc_session_owned_key(&row, id, kind, key);
    return vxc_table_get(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&row), &body) == 0;
}

uint64_t vxc_session_owned_count(struct vxc_fsm *fsm, uint64_t id, enum vxc_owned_item_kind kind)
{
    const struct vxc_session *session = vxc_session_find(fsm, id);

    return session == NULL ? 0 : session->owned[kind];
}

uint64_t vxc_session_item_count(const struct vxc_session *session)
{
    uint64_t items = 0;

    for (int kind = 1; kind <= VXC_OWNED_KINDS; kind++) {
        items += session->owned[kind];
    }
    return items;
}

void vxc_session_adjust_registration_count(struct vxc_fsm *fsm, uint64_t id, int64_t delta)
{
    struct vxc_session *session = vxc_session_find(fsm, id);

    if (delta == 0) {
        return;
    }
    vxc_check(session != NULL);
    vxc_check(delta > 0 || session->registrations >= (uint64_t)-delta);
    session->registrations += (uint64_t)delta;
    fsm->stats.registrations += (uint64_t)delta;
    fsm->meta_dirty = true;
    vxc_session_set_lease_dirty(fsm, session);
}

uint64_t vxc_session_registration_count(struct vxc_fsm *fsm, uint64_t id)
{
    const struct vxc_session *session = vxc_session_find(fsm, id);
    const struct vxc_mark *mark = find_mark(fsm, id, VXC_OWNED_REGISTRATION);

    return session == NULL ? 0 : session->registrations - (mark != NULL ? mark->rows : 0);
}

void vxc_session_set_node(struct vxc_fsm *fsm, struct vxc_session *session, uint64_t namespace_id,
                          struct vxc_slice node_id)
{
    struct vxc_slice copy = vxc_must_copy(node_id);

    fsm->sessions->name_bytes += copy.size;
    fsm->sessions->name_bytes -= session->node_id.size;
    vxc_slice_free(&session->node_id);
    session->node_id = copy;
    session->node_namespace = namespace_id;
    vxc_session_set_lease_dirty(fsm, session);
}

/* ---- cursors ---- */

void vxc_owned_item_cursor_open(struct vxc_owned_item_cursor *cursor, uint64_t session,
                                enum vxc_owned_item_kind kind, struct vxc_slice prefix)
{
    vxc_session_owned_key(&cursor->prefix, session, kind, prefix);
    cursor->last.size = 0;
    vxc_buffer_clear(&cursor->keys);
    cursor->offset = 0;
    cursor->more = true;
}

static void copy_batch(struct vxc_fsm *fsm, struct vxc_owned_item_cursor *cursor)
{
    struct vxc_table_scan *scan =
        vxc_table_scan_open(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&cursor->prefix),
                            vxc_row_key_slice(&cursor->last), true);
    struct vxc_slice key;
    struct vxc_slice body;

    vxc_buffer_clear(&cursor->keys);
    cursor->offset = 0;
    cursor->more = false;
    while (!cursor->more && vxc_table_scan_next(scan, &key, &body)) {
        vxc_check(key.size > VXC_OWNED_HEAD_SIZE && key.size <= VXC_ROW_KEY_SIZE_MAX);
        vxc_must(vxc_buffer_put_u16(&cursor->keys, (uint16_t)(key.size - VXC_OWNED_HEAD_SIZE)));
        vxc_must(vxc_buffer_append(&cursor->keys, key.data + VXC_OWNED_HEAD_SIZE,
                                   key.size - VXC_OWNED_HEAD_SIZE));
        vxc_row_key_set(&cursor->last, key);
        cursor->more = cursor->keys.size >= OWNED_BATCH_SIZE;
    }
    vxc_table_scan_close(scan);
}

bool vxc_owned_item_cursor_next(struct vxc_fsm *fsm, struct vxc_owned_item_cursor *cursor,
                                struct vxc_slice *key)
{
    if (cursor->offset == cursor->keys.size && cursor->more) {
        copy_batch(fsm, cursor);
    }
    if (cursor->offset == cursor->keys.size) {
        return false;
    }
    *key = vxc_slice(cursor->keys.data + cursor->offset + 2,
                     vxc_load_u16(cursor->keys.data + cursor->offset));
    cursor->offset += 2 + key->size;
    return true;
}

void vxc_owned_item_cursor_deinit(struct vxc_owned_item_cursor *cursor)
{
    vxc_buffer_free(&cursor->keys);
}

/* ---- releasing ---- */

struct release_task {
    struct vxc_task task;
    uint64_t session;
    unsigned kinds;
    uint8_t kind; /* the kind being released; 0 before the first */
    struct vxc_owned_item_cursor cursor;
    vxc_released_cb *done;
    uint64_t argument;
};

static uint64_t dirty_bytes(const struct vxc_fsm *fsm)
{
    struct vxc_table_stats stats;

    vxc_table_stats(fsm->table, &stats);
    return stats.dirty_bytes;
}

void vxc_session_release_item(struct vxc_fsm *fsm, uint64_t session, enum vxc_owned_item_kind kind,
                              struct vxc_slice key)
{
    const uint64_t before = dirty_bytes(fsm);

    switch (kind) {
    case VXC_OWNED_REGISTRATION:
        vxc_registration_remove_owned(fsm, session, key);
        break;
    case VXC_OWNED_LOCK:
        vxc_lock_release_owned(fsm, session, key);
        break;
    case VXC_OWNED_WAIT:
        vxc_lock_remove_owned_waiter(fsm, session, key);
        break;
    case VXC_OWNED_WATCH:
        vxc_watch_remove_owned(fsm, session, key);
        break;
    case VXC_OWNED_NODE:
        vxc_node_registry_remove_owned(fsm, session, key);
        break;
    default:
        vxc_fsm_report_corruption(fsm, VXC_DB_SESSIONS,
                                  "a session owns a resource of an unknown kind");
    }
    fsm->released_bytes += vxc_max_u64(dirty_bytes(fsm), before) - before;
}

/* Opens the next kind of which the session owns something; false when there is none. */
static bool open_next_owned_kind(struct vxc_fsm *fsm, struct release_task *release)
{
    while (++release->kind <= VXC_OWNED_KINDS) {
        if ((release->kinds & 1u << release->kind) != 0 &&
            vxc_session_owned_count(fsm, release->session, release->kind) > 0) {
            vxc_owned_item_cursor_open(&release->cursor, release->session, release->kind,
                                       vxc_slice(NULL, 0));
            return true;
        }
    }
    return false;
}

static bool release_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct release_task *release = (struct release_task *)task;
    struct vxc_slice key;

    if (vxc_owned_item_cursor_next(fsm, &release->cursor, &key)) {
        vxc_session_release_item(fsm, release->session, release->kind, key);
        return false;
    }
    if (release->kind == VXC_OWNED_REGISTRATION) {
        vxc_registration_finish_removals(fsm);
    }
    if (release->kind != 0 && vxc_session_owned_count(fsm, release->session, release->kind) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_SESSIONS, "a resource owned by a session is missing");
        return true;
    }
    if (open_next_owned_kind(fsm, release)) {
        return false;
    }
    if (release->done != NULL) {
        release->done(fsm, release->session, release->argument, result);
    }
    return true;
}

static void release_free(struct vxc_task *task)
{
    struct release_task *release = (struct release_task *)task;

    vxc_owned_item_cursor_deinit(&release->cursor);
    vxc_free(release);
}

struct vxc_task *vxc_session_create_release_task(uint64_t session, unsigned kinds,
                                                 uint64_t argument, vxc_released_cb *done)
{
    struct release_task *release = vxc_must_calloc(1, sizeof *release);

    release->task = (struct vxc_task){.step = release_step, .free = release_free};
    release->session = session;
    release->kinds = kinds;
    release->done = done;
    release->argument = argument;
    return &release->task;
}

void vxc_session_release_items(struct vxc_fsm *fsm, uint64_t session, unsigned kinds,
                               uint64_t argument, struct vxc_result *result, vxc_released_cb *done)
{
    vxc_task_run(fsm, vxc_session_create_release_task(session, kinds, argument, done), result);
}

void vxc_session_withdraw_registrations(struct vxc_fsm *fsm, uint64_t session, uint64_t argument,
                                        struct vxc_result *result, vxc_released_cb *done)
{
    const unsigned kinds = 1u << VXC_OWNED_REGISTRATION | (done != NULL ? 1u << VXC_OWNED_NODE : 0);

    if (vxc_try_charge_removal_budget(
            fsm, vxc_session_owned_count(fsm, session, VXC_OWNED_REGISTRATION))) {
        vxc_session_release_items(fsm, session, kinds, argument, result, done);
        return;
    }
    vxc_registrations_mark_for_removal(fsm, session, 0, done != NULL ? VXC_MARK_NODE_ENTRY : 0);
    if (done != NULL) {
        done(fsm, session, argument, result);
    }
}
