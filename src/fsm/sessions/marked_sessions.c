/* While a session's registrations are marked for removal, each new one stores its version in its
 * ownership ('o') row, which shows that the mark does not cover it. So does each one that a large
 * resync lists.
 */
#include "fsm/sessions/marked_sessions.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/registry/address.h"
#include "fsm/sessions/internal.h"

enum { ALL_SESSIONS = 0, ALL_KINDS = 0 };

static struct vxc_slice session_mark_subject(uint64_t session, uint8_t bytes[8])
{
    vxc_store_be64(bytes, session);
    return vxc_slice(bytes, 8);
}

/* ---- sessions ---- */

/* The first session that the mark covers, or the next one after `session`. */
static struct vxc_session *next_session_covered_by_mark(const struct vxc_fsm *fsm,
                                                        const struct vxc_mark *mark,
                                                        const struct vxc_session *session)
{
    const uint64_t id = vxc_load_be64(mark->subject.data);
    struct vxc_session *next = session == NULL ? fsm->sessions->by_id : session->by_id.next;

    if (id != ALL_SESSIONS) {
        return session == NULL ? vxc_session_lookup(fsm->sessions, id) : NULL;
    }
    return next != NULL && next->id < mark->id ? next : NULL;
}

static void hide_session(struct vxc_fsm *fsm, struct vxc_session *session,
                         const struct vxc_mark *mark)
{
    vxc_session_remove_from_counts(fsm, session);
    session->ending = session->is_marked = true;
    session->expired = (mark->flags & VXC_MARK_EXPIRED) != 0;
    vxc_watches_mute(fsm, &session->watches);
}

void vxc_sessions_load_marks(struct vxc_fsm *fsm)
{
    /* A session's own mark is older than a mark on all sessions, so it is applied first. */
    for (int covers_all = 0; covers_all <= 1; covers_all++) {
        for (struct vxc_mark *mark = fsm->marks->by_key; mark != NULL; mark = mark->by_key.next) {
            if (mark->kind != VXC_MARK_SESSIONS ||
                (vxc_load_be64(mark->subject.data) == ALL_SESSIONS) != covers_all) {
                continue;
            }
            for (struct vxc_session *s = NULL;
                 (s = next_session_covered_by_mark(fsm, mark, s)) != NULL;) {
                if (!s->is_marked) {
                    hide_session(fsm, s, mark);
                }
            }
        }
    }
}

static bool grants_come_first(const struct vxc_fsm *fsm)
{
    return fsm->format >= VXC_FORMAT_GRANTS_FIRST && !VXC_PLANTED(grants_follow_registrations);
}

static uint64_t lock_count(const struct vxc_session *session)
{
    return session->owned[VXC_OWNED_LOCK] + session->owned[VXC_OWNED_WAIT];
}

bool vxc_marked_session_has_locks(const struct vxc_fsm *fsm, const struct vxc_mark *mark)
{
    const struct vxc_session *session =
        vxc_session_lookup(fsm->sessions, vxc_load_be64(mark->subject.data));

    return session != NULL && lock_count(session) != 0;
}

static void on_awaited_items_released(struct vxc_fsm *fsm, uint64_t id, uint64_t argument,
                                      struct vxc_result *result)
{
    (void)fsm, (void)id, (void)argument;
    result->found = true;
}

void vxc_sessions_mark_for_removal(struct vxc_fsm *fsm, uint64_t id, enum vxc_event_type type,
                                   struct vxc_result *result)
{
    const struct vxc_session *one = vxc_session_lookup(fsm->sessions, id);
    uint8_t subject[8];
    struct vxc_mark *mark = vxc_mark_add(fsm, VXC_MARK_SESSIONS, session_mark_subject(id, subject),
                                         one != NULL ? one->namespace_id : VXC_MARK_ALL_NAMESPACES);

    mark->flags = type == VXC_EVENT_SESSION_EXPIRED ? VXC_MARK_EXPIRED : 0;
    fsm->address->version++;
    for (struct vxc_session *s = NULL; (s = next_session_covered_by_mark(fsm, mark, s)) != NULL;) {
        struct vxc_subscriber *subscriber = s->watches.subscriber;

        if (!s->is_marked) {
            mark->rows += vxc_session_item_count(s);
            hide_session(fsm, s, mark);
            s->watches.subscriber = NULL;
            vxc_session_notify_end(fsm, s->id, subscriber, type);
        }
    }
    if (grants_come_first(fsm) && one != NULL) {
        const unsigned locks = vxc_try_charge_removal_budget(fsm, lock_count(one))
                                   ? 1u << VXC_OWNED_LOCK | 1u << VXC_OWNED_WAIT
                                   : 0;

        vxc_session_release_items(fsm, id, locks | 1u << VXC_OWNED_NODE, 0, result,
                                  on_awaited_items_released);
        return;
    }
    result->found = true;
}

bool vxc_session_is_marked(const struct vxc_fsm *fsm, uint64_t id)
{
    const struct vxc_session *session =
        vxc_marks_exist(fsm, VXC_MARK_SESSIONS) ? vxc_session_lookup(fsm->sessions, id) : NULL;

    return session != NULL && session->is_marked;
}

/* Releases the marked items in the session's next batch of 'o' rows of one kind, or of ALL_KINDS.
 * Returns true after the last batch. */
static bool release_batch(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t session,
                          uint8_t only_kind, uint64_t *items)
{
    VXC_UNINITIALIZED struct vxc_mark_batch batch;
    struct vxc_row_key prefix;

    vxc_session_owned_key(&prefix, session, only_kind, vxc_slice(NULL, 0));
    prefix.size = only_kind == ALL_KINDS ? VXC_OWNED_HEAD_SIZE - 1 : VXC_OWNED_HEAD_SIZE;
    const bool is_last =
        vxc_mark_next_batch(fsm, mark, VXC_DB_SESSIONS, vxc_row_key_slice(&prefix), &batch);

    for (const struct vxc_row_key *row = batch.keys; row < batch.keys + batch.count; row++) {
        if (row->size <= VXC_OWNED_HEAD_SIZE) {
            vxc_fsm_report_corruption(fsm, VXC_DB_SESSIONS, "malformed resource of a session");
            break;
        }
        const uint8_t kind = row->data[VXC_OWNED_HEAD_SIZE - 1];
        const struct vxc_slice key =
            vxc_slice(row->data + VXC_OWNED_HEAD_SIZE, row->size - (size_t)VXC_OWNED_HEAD_SIZE);

        if (kind != VXC_OWNED_REGISTRATION) {
            vxc_registration_finish_removals(fsm);
        }
        if (kind != VXC_OWNED_REGISTRATION || vxc_registration_is_marked(fsm, session, key)) {
            vxc_session_release_item(fsm, session, kind, key);
        }
    }
    vxc_registration_finish_removals(fsm);
    *items += batch.count;
    return is_last;
}

/* Releases a batch of the kind that others wait for most. Returns true after the last batch. */
static bool release_most_awaited_batch(struct vxc_fsm *fsm, struct vxc_mark *mark,
                                       const struct vxc_session *session, uint64_t *items)
{
    static const uint8_t kinds[] = {VXC_OWNED_NODE, VXC_OWNED_LOCK, VXC_OWNED_WAIT,
                                    VXC_OWNED_REGISTRATION, VXC_OWNED_WATCH};

    for (const uint8_t *kind = kinds; kind < kinds + sizeof kinds; kind++) {
        if (session->owned[*kind] > 0) {
            /* If rows are missing, removing the session reports the corruption. */
            return (release_batch(fsm, mark, session->id, *kind, items) &&
                    session->owned[*kind] > 0) ||
                   vxc_session_item_count(session) == 0;
        }
    }
    return true;
}

bool vxc_sessions_reclaim(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    struct vxc_session *session = next_session_covered_by_mark(fsm, mark, NULL);

    if (session == NULL) {
        return true;
    }
    if (grants_come_first(fsm) ? release_most_awaited_batch(fsm, mark, session, items)
                               : release_batch(fsm, mark, session->id, ALL_KINDS, items)) {
        vxc_session_remove(fsm, session);
        ++*items;
    }
    mark->rows -= vxc_min_u64(mark->rows, *items);
    vxc_mark_changed(fsm, mark);
    return next_session_covered_by_mark(fsm, mark, NULL) == NULL;
}

/* ---- registrations ---- */

struct vxc_mark *vxc_registrations_find_mark(const struct vxc_fsm *fsm, uint64_t session)
{
    uint8_t subject[8];

    return vxc_mark_find(fsm, VXC_MARK_REGISTRATIONS, session_mark_subject(session, subject));
}

void vxc_registrations_mark_for_removal(struct vxc_fsm *fsm, uint64_t id, uint64_t exempt_count,
                                        uint8_t flags)
{
    const struct vxc_session *session = vxc_session_find(fsm, id);
    uint8_t subject[8];
    struct vxc_mark *mark = vxc_mark_add(fsm, VXC_MARK_REGISTRATIONS,
                                         session_mark_subject(id, subject), session->namespace_id);

    mark->rows = session->registrations - exempt_count;
    mark->flags |= flags;
    fsm->address->version++;
    if (grants_come_first(fsm)) {
        vxc_node_remove_if_marked(fsm, id);
    }
}

void vxc_registration_exempt_from_next_mark(struct vxc_fsm *fsm, uint64_t session,
                                            struct vxc_slice key)
{
    struct vxc_row_key row;
    uint8_t version[8];

    vxc_session_owned_key(&row, session, VXC_OWNED_REGISTRATION, key);
    vxc_store_u64(version, vxc_fsm_next_mark_version(fsm));
    vxc_table_put(fsm->table, VXC_DB_SESSIONS, vxc_row_key_slice(&row),
                  vxc_slice(version, sizeof version), vxc_slice(NULL, 0));
}

bool vxc_registration_is_marked(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key)
{
    if (!vxc_sessions_have_marks(fsm)) {
        return false;
    }
    const struct vxc_mark *mark = vxc_registrations_find_mark(fsm, session);

    return vxc_session_is_marked(fsm, session) ||
           (mark != NULL &&
            vxc_session_registration_row_version(fsm, session, key) < mark->version);
}

bool vxc_registrations_reclaim(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    const uint64_t session = vxc_load_be64(mark->subject.data);

    if (!vxc_session_is_live(fsm, session)) {
        return true; /* the ending session removes them itself */
    }
    if (!release_batch(fsm, mark, session, VXC_OWNED_REGISTRATION, items) && mark->rows > 0) {
        return false;
    }
    vxc_node_remove_if_marked(fsm, session);
    return true;
}

/* ---- node entries ---- */

bool vxc_node_is_marked(const struct vxc_fsm *fsm, uint64_t session)
{
    const struct vxc_mark *mark = vxc_registrations_find_mark(fsm, session);

    return vxc_session_is_marked(fsm, session) ||
           (mark != NULL && (mark->flags & VXC_MARK_NODE_ENTRY) != 0);
}

bool vxc_node_leaves_unseen(const struct vxc_fsm *fsm, uint64_t session)
{
    uint8_t subject[8];
    const struct vxc_mark *mark =
        vxc_mark_find(fsm, VXC_MARK_SESSIONS, session_mark_subject(ALL_SESSIONS, subject));

    return mark != NULL && session < mark->id && grants_come_first(fsm);
}

void vxc_node_remove_if_marked(struct vxc_fsm *fsm, uint64_t session)
{
    struct vxc_mark *mark = vxc_registrations_find_mark(fsm, session);

    if (vxc_node_is_marked(fsm, session) &&
        vxc_session_owned_count(fsm, session, VXC_OWNED_NODE) > 0) {
        vxc_node_registry_remove_owned(fsm, session, vxc_slice(NULL, 0));
    }
    if (mark != NULL) {
        mark->flags &= (uint8_t)~VXC_MARK_NODE_ENTRY;
        vxc_mark_changed(fsm, mark);
    }
}
