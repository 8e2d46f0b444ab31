/* Session queries, for the primary's lease tracking and for operators. session.c describes the
 * formats.
 */
#include "fsm/sessions/internal.h"

#include "fsm/sessions/marked_sessions.h"

enum { RECORD_LEGACY = 1 };

static struct vxc_slice node_id_of(const struct vxc_fsm *fsm, const struct vxc_session *session)
{
    return vxc_node_is_marked(fsm, session->id) ? vxc_slice(NULL, 0) : session->node_id;
}

static void view_of(struct vxc_fsm *fsm, const struct vxc_session *session,
                    struct vxc_session_view *view)
{
    *view = (struct vxc_session_view){
        .id = session->id,
        .namespace_id = session->namespace_id,
        .timeout_ms = session->timeout_ms,
        .legacy = session->legacy,
        .secret = vxc_slice(session->secret, VXC_SECRET_SIZE),
        .node_id = node_id_of(fsm, session),
        .node_namespace = session->node_namespace,
        .user = session->user,
        .locks_held = session->owned[VXC_OWNED_LOCK],
        .locks_waiting = session->owned[VXC_OWNED_WAIT],
        .registrations = vxc_session_registration_count(fsm, session->id),
        .watches = session->owned[VXC_OWNED_WATCH],
        .opened_index = session->opened_index,
        .withdrawn_index = session->withdrawn_index,
    };
}

int vxc_fsm_session(struct vxc_fsm *fsm, uint64_t id, struct vxc_session_view *view)
{
    const struct vxc_session *session = vxc_session_find_unmarked(fsm, id);

    if (session == NULL) {
        return VXC_ESESSION;
    }
    view_of(fsm, session, view);
    return 0;
}

void vxc_fsm_each_session(struct vxc_fsm *fsm,
                          void (*each)(void *data, const struct vxc_session_view *), void *data)
{
    struct vxc_session *session;
    struct vxc_session *next;

    HASH_ITER(by_id, fsm->sessions->by_id, session, next)
    {
        struct vxc_session_view view;

        if (!session->is_marked) {
            view_of(fsm, session, &view);
            each(data, &view);
        }
    }
}

bool vxc_sessions_use_namespace(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    for (const struct vxc_session *s = fsm->sessions->by_id; s != NULL; s = s->by_id.next) {
        struct vxc_owned_item_cursor cursor = {0};
        struct vxc_row_key locks;
        struct vxc_slice key;
        bool uses = s->namespace_id == namespace_id;

        if (!uses && s->owned[VXC_OWNED_LOCK] > 0) {
            vxc_row_key_begin(&locks);
            vxc_row_key_append_u8(&locks, 'l');
            vxc_row_key_append_u64(&locks, namespace_id);
            vxc_owned_item_cursor_open(&cursor, s->id, VXC_OWNED_LOCK, vxc_row_key_slice(&locks));
            uses = vxc_owned_item_cursor_next(fsm, &cursor, &key);
            vxc_owned_item_cursor_deinit(&cursor);
        }
        if (uses) {
            return true;
        }
    }
    return false;
}

static void record_encode(struct vxc_fsm *fsm, const struct vxc_session *session,
                          struct vxc_buffer *out)
{
    vxc_must(vxc_buffer_put_u64(out, session->id));
    vxc_must(vxc_buffer_put_u64(out, session->namespace_id));
    vxc_must(vxc_buffer_put_u64(out, session->opened_index));
    vxc_must(vxc_buffer_put_u32(out, session->timeout_ms));
    vxc_must(vxc_buffer_put_u8(out, session->legacy ? RECORD_LEGACY : 0));
    vxc_must(vxc_buffer_put_u64(out, session->owned[VXC_OWNED_LOCK]));
    vxc_must(vxc_buffer_put_u64(out, session->owned[VXC_OWNED_WAIT]));
    vxc_must(vxc_buffer_put_u64(out, vxc_session_registration_count(fsm, session->id)));
    vxc_must(vxc_buffer_put_u64(out, session->owned[VXC_OWNED_WATCH]));
    vxc_must(vxc_buffer_put_bytes(out, node_id_of(fsm, session)));
    vxc_must(vxc_buffer_put_bytes(out, session->name));
    vxc_must(vxc_buffer_put_bytes(out, session->process));
}

static void query_get(struct vxc_fsm *fsm, const struct vxc_command *query,
                      struct vxc_result *result)
{
    const struct vxc_session *session = vxc_session_find_unmarked(fsm, (uint64_t)query->a);

    if (session != NULL) {
        record_encode(fsm, session, &fsm->scratch);
        result->found = true;
        result->token = session->id;
        result->number = session->timeout_ms;
        result->value = vxc_buffer_slice(&fsm->scratch);
    }
}

/* A cursor is the byte 1 and the last id returned. */
static bool cursor_id(struct vxc_slice cursor, uint64_t *id)
{
    if (cursor.data == NULL) {
        *id = 0;
        return true;
    }
    if (cursor.size != 1 + 8 || cursor.data[0] != 1) {
        return false;
    }
    *id = vxc_load_be64(cursor.data + 1);
    return true;
}

static void query_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    struct vxc_buffer record = {0};
    struct vxc_session *session;
    struct vxc_session *next;
    struct vxc_page page;
    uint64_t after;
    size_t names_size = 0; /* the reply adds each session's namespace name */
    bool more = false;

    if (!cursor_id(query->key, &after)) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return;
    }
    vxc_page_begin(fsm, &page, query->b);
    HASH_ITER(by_id, fsm->sessions->by_id, session, next)
    {
        struct vxc_slice name;
        uint8_t tail[8];
        if (session->id <= after || session->is_marked) {
            continue;
        }
        vxc_buffer_clear(&record);
        record_encode(fsm, session, &record);
        names_size += vxc_fsm_namespace_name(fsm, session->namespace_id, &name) ? name.size : 0;
        if (!vxc_page_has_space(&page, record.size + names_size)) {
            more = true;
            break;
        }
        vxc_store_be64(tail, session->id);
        vxc_page_add(&page, vxc_slice(tail, sizeof tail), vxc_buffer_slice(&record), NULL);
    }
    vxc_page_end(&page, more, result);
    vxc_buffer_free(&record);
}

void vxc_session_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    switch (query->op) {
    case VXC_OP_SESSION_GET:
        query_get(fsm, query, result);
        break;
    case VXC_OP_SESSION_LIST:
        query_list(fsm, query, result);
        break;
    default:
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown session query");
    }
}
