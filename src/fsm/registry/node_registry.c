/* The node registry: the application nodes of each namespace, in join order.
 *
 *   NODE_JOIN      session, key node id, value info (no bytes: none yet), name of a map to clear
 *                  when this is the first node → number epoch, found = it joined now; in format 1
 *                  also value, the list of node ids in join order. From format 5 on, the first
 *                  node also destroys the objects that match the list in `expect`
 *                  (ephemeral.h) → token, their number
 *   NODE_LEAVE     session, key node id (optional) → found, number epoch
 *   NODE_SET_INFO  session, key node id (optional), value info → found
 *   NODE_GET       key node id → found = it has info, value info, number join order,
 *                  token session; VXC_ENOTFOUND when it has not joined
 *   NODE_LIST      key cursor, b limits (0: all that fit a reply) → value pairs
 *                  (node id, info) in join order, number epoch
 *
 * The join order is the epoch at which each node joined. The epoch counts the joins and leaves of
 * the namespace and never decreases. Events of format 1 contain the ordered list of node ids; in
 * format 2 it is rebuilt for the clients that need it (node_list.h).
 *
 * A session has at most one node. When a node id joins again under a new session while the old one
 * is live, the node moves to the new session. Its position, the epoch and the list are unchanged,
 * so watchers see no false failure; only changed info causes an event. The end of the old session
 * then does not affect the node. A node that leaves loses the session's registrations first, each
 * with its event, then its row; but see marked_sessions.h.
 *
 * Rows.  namespace(8) 'n' node id   order u64 | session u64 | joined ms u64 |
 *                                   flags u8 (1 has info) | node id (u32 length + bytes) |
 *                                   info (the rest)
 *        namespace(8) 'e'           epoch u64 | u8 1, from format 5 on, if the last change was the
 *                                   expiry of a node's session
 */
#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/objects/ephemeral.h"
#include "fsm/registry/node_list.h"
#include "fsm/sessions/marked_sessions.h"
#include "fsm/state.h"
#include "fsm/tenants/usage.h"

/* Limit on a namespace's encoded list of node ids, so that it fits in a reply or event. */
constexpr unsigned NODE_VIEW_SIZE_MAX = 4u * VXC_MIB;
/* Limit on a node's info (host, port, a little metadata). */
constexpr unsigned NODE_INFO_SIZE_MAX = VXC_NAME_SIZE_MAX;
/* Page size for a query without limits; fits in a frame. */
constexpr unsigned NODE_LIST_SIZE_MAX = 8u * VXC_MIB;

static_assert(NODE_VIEW_SIZE_MAX + NODE_INFO_SIZE_MAX < VXC_VALUE_SIZE_MAX,
              "a membership event fits a frame");

enum { NODE_HAS_INFO = 1, EPOCH_KEY_SIZE = 8 + 1 };

struct node_row {
    struct vxc_row_key key;
    uint64_t order;
    uint64_t session;
    uint64_t joined_ms;
    bool has_info;
    struct vxc_slice node_id;
    struct vxc_slice info;
};

/* ---- rows ---- */

static void row_key(struct vxc_row_key *key, uint64_t namespace_id, struct vxc_slice node_id)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, namespace_id);
    vxc_row_key_append_u8(key, 'n');
    vxc_row_key_append_user_key(key, node_id);
}

[[nodiscard]] static int row_decode(struct vxc_slice body, struct node_row *row)
{
    struct vxc_reader reader = vxc_reader(body);
    uint8_t flags;

    row->order = vxc_reader_u64(&reader);
    row->session = vxc_reader_u64(&reader);
    row->joined_ms = vxc_reader_u64(&reader);
    flags = vxc_reader_u8(&reader);
    row->has_info = flags == NODE_HAS_INFO;
    row->node_id = vxc_reader_bytes(&reader);
    row->info = vxc_reader_raw(&reader, vxc_reader_left(&reader));
    return vxc_reader_ok(&reader) && flags <= NODE_HAS_INFO ? 0 : VXC_ECORRUPT;
}

static void row_put(struct vxc_fsm *fsm, const struct node_row *row)
{
    struct vxc_buffer head = {0};

    vxc_must(vxc_buffer_put_u64(&head, row->order));
    vxc_must(vxc_buffer_put_u64(&head, row->session));
    vxc_must(vxc_buffer_put_u64(&head, row->joined_ms));
    vxc_must(vxc_buffer_put_u8(&head, row->has_info ? NODE_HAS_INFO : 0));
    vxc_must(vxc_buffer_put_bytes(&head, row->node_id));
    vxc_table_put(fsm->table, VXC_DB_NODES, vxc_row_key_slice(&row->key), vxc_buffer_slice(&head),
                  row->info);
    vxc_buffer_free(&head);
}

/* Node id and info borrow from the table until its next change. */
static bool row_get(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice node_id,
                    struct node_row *row)
{
    struct vxc_slice body;

    row_key(&row->key, namespace_id, node_id);
    if (vxc_table_get(fsm->table, VXC_DB_NODES, vxc_row_key_slice(&row->key), &body) != 0) {
        return false;
    }
    if (row_decode(body, row) != 0) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NODES, "malformed application node");
        return false;
    }
    return true;
}

/* Reads the row of the node at `position`. Returns false if it is marked. */
static bool row_at(struct vxc_fsm *fsm, const struct vxc_node_list *list, size_t position,
                   struct node_row *row)
{
    if (!row_get(fsm, list->namespace_id, list->entries[position].node_id, row)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NODES, "missing application node");
        return false;
    }
    return !vxc_node_is_marked(fsm, row->session);
}

static bool has_nodes(struct vxc_fsm *fsm, const struct vxc_node_list *list)
{
    struct node_row row;

    for (size_t i = 0; list != NULL && i < list->count; i++) {
        if (!vxc_sessions_have_marks(fsm) || row_at(fsm, list, i, &row)) {
            return true;
        }
    }
    return false;
}

static int64_t usage_of(const struct node_row *row)
{
    return vxc_usage_cost(row->node_id.size + row->info.size);
}

int64_t vxc_node_row_usage(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                           struct vxc_slice body)
{
    struct node_row row;

    (void)fsm, (void)namespace_id;
    if (key.size == EPOCH_KEY_SIZE) {
        return 0;
    }
    return row_decode(body, &row) == 0 ? usage_of(&row) : -1;
}

/* Adds `growth` to the usage of the namespace. False, with *result set, when it does not fit. The
 * primary's close marker always fits, because other nodes must stop sending to this one. */
static bool charge_usage(struct vxc_fsm *fsm, const struct vxc_command *command,
                         uint64_t namespace_id, int64_t growth, struct vxc_result *result)
{
    const bool is_exempt =
        (command->flags & VXC_COMMAND_CLOSE_MARKER) != 0 && fsm->format >= VXC_FORMAT_HEADROOM;

    if (!is_exempt &&
        !vxc_usage_check_growth(fsm, vxc_session_growth(namespace_id, growth), result)) {
        return false;
    }
    vxc_usage_adjust(fsm, namespace_id, growth);
    return true;
}

static void epoch_key(struct vxc_row_key *key, uint64_t namespace_id)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, namespace_id);
    vxc_row_key_append_u8(key, 'e');
}

static void epoch_put(struct vxc_fsm *fsm, const struct vxc_node_list *list)
{
    struct vxc_row_key key;
    uint8_t body[8 + 1] = {[8] = 1};

    epoch_key(&key, list->namespace_id);
    vxc_store_u64(body, list->epoch);
    vxc_table_put(fsm->table, VXC_DB_NODES, vxc_row_key_slice(&key),
                  vxc_slice(body, list->after_expiry ? 9 : 8), vxc_slice(NULL, 0));
}

[[nodiscard]] static int epoch_decode(struct vxc_slice body, uint64_t *epoch, bool *after_expiry)
{
    *after_expiry = body.size == 9 && body.data[8] == 1;
    if (body.size != 8 && !*after_expiry) {
        return VXC_ECORRUPT;
    }
    *epoch = vxc_load_u64(body.data);
    return 0;
}

/* ---- creation and teardown ---- */

[[nodiscard]] static int load_row(struct vxc_node_registry *registry, struct vxc_slice key,
                                  struct vxc_slice body)
{
    struct node_row row;
    struct vxc_node_list *list;

    if (key.size < EPOCH_KEY_SIZE) {
        return VXC_ECORRUPT;
    }
    list = vxc_node_list_ensure(registry, vxc_load_be64(key.data));
    if (key.data[8] == 'e') {
        return key.size == EPOCH_KEY_SIZE ? epoch_decode(body, &list->epoch, &list->after_expiry)
                                          : VXC_ECORRUPT;
    }
    if (key.data[8] != 'n' || row_decode(body, &row) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_node_list_push(list, row.order, row.node_id);
    return 0;
}

int vxc_node_registry_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    struct vxc_slice all = {NULL, 0};
    struct vxc_table_scan *scan;
    struct vxc_slice key;
    struct vxc_slice body;
    int rv = 0;

    fsm->nodes = vxc_node_lists_create();
    if (fsm->nodes == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the node registry");
    }
    scan = vxc_table_scan_open(fsm->table, VXC_DB_NODES, all, all, false);
    while (rv == 0 && vxc_table_scan_next(scan, &key, &body)) {
        rv = load_row(fsm->nodes, key, body);
    }
    vxc_table_scan_close(scan);
    if (rv != 0) {
        vxc_node_registry_free(fsm);
        return vxc_error_set(err, rv, "corrupt row in database nodes");
    }
    vxc_node_lists_sort(fsm->nodes);
    return 0;
}

void vxc_node_registry_free(struct vxc_fsm *fsm)
{
    vxc_node_lists_free(fsm->nodes);
    fsm->nodes = NULL;
}

bool vxc_node_registry_is_empty(const struct vxc_fsm *fsm, uint64_t namespace_id)
{
    const struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, namespace_id);

    return list == NULL || list->count == 0;
}

void vxc_node_registry_drop(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, namespace_id);
    struct vxc_row_key key;

    if (list != NULL) {
        epoch_key(&key, namespace_id);
        vxc_table_del(fsm->table, VXC_DB_NODES, vxc_row_key_slice(&key));
        vxc_node_list_drop(fsm->nodes, list);
    }
}

/* ---- changes ---- */

static struct vxc_slice info_of(const struct node_row *row)
{
    return row->has_info ? row->info : vxc_slice(NULL, 0);
}

static void notify(struct vxc_fsm *fsm, struct vxc_node_list *list, enum vxc_event_type type,
                   const struct node_row *row)
{
    struct vxc_event event = {.type = type, .kind = VXC_WATCH_MEMBERS};

    if (!vxc_is_watched(fsm, VXC_WATCH_MEMBERS, list->namespace_id, vxc_slice(NULL, 0))) {
        return;
    }
    event.key = row->node_id;
    event.value = type == VXC_EVENT_NODE_LEFT ? vxc_slice(NULL, 0) : info_of(row);
    event.number = (int64_t)list->epoch;
    if (fsm->format == VXC_FORMAT_LISTS) {
        event.view = vxc_node_list_encoded_ids(list);
    } else {
        event.count = (uint32_t)list->count;
        event.join_order = type == VXC_EVENT_NODE_LEFT ? row->order : 0;
    }
    vxc_watch_notify(fsm, list->namespace_id, &event);
}

/* Removes the session's node. row->node_id is copied to scratch memory. */
static void leave(struct vxc_fsm *fsm, struct vxc_session *session, struct node_row *row)
{
    uint64_t namespace_id = vxc_session_node_namespace(session);
    struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, namespace_id);
    const bool is_seen = !vxc_node_leaves_unseen(fsm, row->session);

    vxc_check(list != NULL);
    row->node_id = vxc_fsm_copy_to_scratch(fsm, row->node_id);
    vxc_table_del(fsm->table, VXC_DB_NODES, vxc_row_key_slice(&row->key));
    vxc_usage_adjust(fsm, namespace_id, -usage_of(row));
    vxc_node_list_remove(list, row->order);
    list->epoch += is_seen;
    list->after_expiry = fsm->format >= VXC_FORMAT_EPHEMERAL && vxc_session_has_expired(session);
    epoch_put(fsm, list);
    vxc_session_remove_owned_item(fsm, row->session, VXC_OWNED_NODE, vxc_row_key_slice(&row->key));
    vxc_session_set_node(fsm, session, 0, vxc_slice(NULL, 0));
    if (is_seen) {
        vxc_node_list_add_departed(fsm->nodes, list, row->order, list->epoch, row->node_id);
        notify(fsm, list, VXC_EVENT_NODE_LEFT, row);
    }
}

void vxc_node_registry_remove_owned(struct vxc_fsm *fsm, uint64_t id, struct vxc_slice key)
{
    struct vxc_session *session = vxc_session_find(fsm, id);
    struct node_row row;

    (void)key; /* a session has only one node */
    vxc_check(session != NULL);
    if (!row_get(fsm, vxc_session_node_namespace(session), vxc_session_node_id(session), &row) ||
        row.session != id) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NODES, "a session lists a missing application node");
        return;
    }
    leave(fsm, session, &row);
}

/* ---- join ---- */

[[nodiscard]] static int check_join(struct vxc_fsm *fsm, const struct vxc_command *command,
                                    const struct vxc_session *session, const char **text)
{
    const struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, command->namespace_id);
    size_t view_size = list == NULL ? 4 : list->view_size;
    struct vxc_slice own;

    if (session == NULL) {
        *text = "joining as an application node requires an open session";
        return VXC_ESESSION;
    }
    if (command->key.size == 0) {
        *text = "the node id must not be empty";
        return VXC_EINVAL;
    }
    if (command->value.size > NODE_INFO_SIZE_MAX) {
        *text = "the node info exceeds the limit of 64 KiB";
        return VXC_ETOOBIG;
    }
    own = vxc_session_node_id(session);
    if (own.size != 0 && (!vxc_slice_equal(own, command->key) ||
                          vxc_session_node_namespace(session) != command->namespace_id)) {
        *text = "the session has already joined under another node id; leave first, or open "
                "another session";
        return VXC_EEXISTS;
    }
    if (own.size == 0 && view_size + 4 + command->key.size > NODE_VIEW_SIZE_MAX) {
        *text =
            "the node ids in this namespace would exceed their total size limit; use shorter ids";
        return VXC_ELIMIT;
    }
    return 0;
}

static void join_new(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_session *session, struct node_row *row)
{
    struct vxc_node_list *list = vxc_node_list_ensure(fsm->nodes, command->namespace_id);

    if (command->name.size != 0 && !has_nodes(fsm, list)) {
        vxc_map_clear_by_name(fsm, command->namespace_id, command->name);
    }
    list->epoch++;
    list->after_expiry = false;
    epoch_put(fsm, list);
    row->order = list->epoch;
    row->session = command->session;
    row->joined_ms = fsm->time_ms;
    row->has_info = command->value.size != 0;
    row->node_id = command->key;
    row->info = command->value;
    row_put(fsm, row);
    vxc_node_list_push(list, row->order, command->key);
    vxc_session_add_owned_item(fsm, command->session, VXC_OWNED_NODE, vxc_row_key_slice(&row->key));
    vxc_session_set_node(fsm, session, command->namespace_id, command->key);
    notify(fsm, list, VXC_EVENT_NODE_JOINED, row);
}

/* Rejoins a node, under the same session or one that takes it over. */
static void join_again(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_session *session, struct node_row *row)
{
    struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, command->namespace_id);
    bool new_info =
        command->value.size != 0 && !(row->has_info && vxc_slice_equal(row->info, command->value));
    struct vxc_session *previous_owner = vxc_session_find(fsm, row->session);

    if (previous_owner == NULL) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NODES, "application node of a missing session");
        return;
    }
    row->node_id = command->key;
    row->info = new_info ? command->value : vxc_fsm_copy_to_scratch(fsm, row->info);
    row->has_info = row->has_info || new_info;
    if (previous_owner != session) {
        vxc_session_remove_owned_item(fsm, row->session, VXC_OWNED_NODE,
                                      vxc_row_key_slice(&row->key));
        vxc_session_set_node(fsm, previous_owner, 0, vxc_slice(NULL, 0));
        row->session = command->session;
        vxc_session_add_owned_item(fsm, command->session, VXC_OWNED_NODE,
                                   vxc_row_key_slice(&row->key));
        vxc_session_set_node(fsm, session, command->namespace_id, command->key);
    } else if (!new_info) {
        return;
    }
    row_put(fsm, row);
    if (new_info) {
        notify(fsm, list, VXC_EVENT_NODE_INFO, row);
    }
}

static struct vxc_session *live_session(struct vxc_fsm *fsm, uint64_t id)
{
    return vxc_session_is_live(fsm, id) ? vxc_session_find(fsm, id) : NULL;
}

/* Removes now any marked node that would block the join. */
static void remove_blocking_marked_nodes(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    struct node_row row;

    vxc_node_remove_if_marked(fsm, command->session);
    if (row_get(fsm, command->namespace_id, command->key, &row)) {
        vxc_node_remove_if_marked(fsm, row.session);
    }
}

static void apply_join(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_result *result)
{
    if (vxc_sessions_have_marks(fsm)) {
        remove_blocking_marked_nodes(fsm, command);
    }
    struct vxc_session *session = live_session(fsm, command->session);
    const char *text = NULL;
    int rv = check_join(fsm, command, session, &text);
    struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, command->namespace_id);
    const bool has_patterns = fsm->format >= VXC_FORMAT_EPHEMERAL && command->expect.size != 0;
    const bool destroys = has_patterns && !has_nodes(fsm, list);
    struct node_row row;

    if (rv == 0 && has_patterns) {
        rv = vxc_ephemeral_check_patterns(command->expect, &text);
    }
    if (rv != 0) {
        vxc_result_fail(result, rv, text);
        return;
    }
    if (!row_get(fsm, command->namespace_id, command->key, &row)) {
        const int64_t cost = vxc_usage_cost(command->key.size + command->value.size);

        /* Skip the limit check if the join destroys ephemeral objects, which may be what fills the
         * namespace. */
        if (!destroys &&
            !vxc_usage_check_growth(fsm, vxc_session_growth(command->namespace_id, cost), result)) {
            return;
        }
        vxc_usage_adjust(fsm, command->namespace_id, cost);
        join_new(fsm, command, session, &row);
        result->found = true;
    } else if (vxc_slice_equal(row.node_id, command->key)) {
        if (command->value.size != 0 &&
            !charge_usage(fsm, command, command->namespace_id,
                          (int64_t)command->value.size - (int64_t)row.info.size, result)) {
            return;
        }
        join_again(fsm, command, session, &row);
    } else {
        vxc_result_fail(result, VXC_EEXISTS,
                        "hash collision with another node id; use a different id");
        return;
    }
    list = vxc_node_list_ensure(fsm->nodes, command->namespace_id);
    if (fsm->format == VXC_FORMAT_LISTS) {
        result->value = vxc_node_list_encoded_ids(list);
        fsm->extra_work += result->value.size / VXC_WORK_UNIT_BYTES + list->count / 16;
    }
    result->number = (int64_t)list->epoch;
    if (destroys) {
        vxc_ephemeral_destroy(fsm, command->namespace_id, command->expect, result);
    }
}

/* ---- the other commands ---- */

/* Finds the session's node. Returns false, with *result set, if it has none or the key differs. */
static bool find_session_node(struct vxc_fsm *fsm, const struct vxc_command *command,
                              struct vxc_session **session, struct vxc_slice *node_id,
                              struct vxc_result *result)
{
    *session = live_session(fsm, command->session);
    if (*session == NULL) {
        vxc_result_fail(result, VXC_ESESSION, VXC_TEXT_SESSION);
        return false;
    }
    *node_id = vxc_session_node_id(*session);
    if (node_id->size == 0 || vxc_node_is_marked(fsm, command->session) ||
        (command->key.size != 0 && !vxc_slice_equal(command->key, *node_id))) {
        vxc_result_fail(result, VXC_ENOTFOUND, "the session has not joined under this node id");
        return false;
    }
    return true;
}

static void on_node_left(struct vxc_fsm *fsm, uint64_t session, uint64_t namespace_id,
                         struct vxc_result *result)
{
    (void)session;
    result->found = true;
    result->number = (int64_t)vxc_node_list_find(fsm->nodes, namespace_id)->epoch;
}

static void apply_leave(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result)
{
    struct vxc_session *session;
    struct vxc_slice node_id;

    if (!find_session_node(fsm, command, &session, &node_id, result)) {
        if (result->code == VXC_ENOTFOUND) {
            *result = (struct vxc_result){0}; /* leaving twice is not an error */
        }
        return;
    }
    vxc_session_withdraw_registrations(fsm, command->session, vxc_session_node_namespace(session),
                                       result, on_node_left);
}

static void apply_set_info(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result)
{
    struct vxc_session *session;
    struct vxc_slice node_id;
    struct vxc_node_list *list;
    struct node_row row;

    if (!find_session_node(fsm, command, &session, &node_id, result)) {
        return;
    }
    if (command->value.size > NODE_INFO_SIZE_MAX) {
        vxc_result_fail(result, VXC_ETOOBIG, "the node info exceeds the limit of 64 KiB");
        return;
    }
    list = vxc_node_list_find(fsm->nodes, vxc_session_node_namespace(session));
    if (!row_get(fsm, vxc_session_node_namespace(session), node_id, &row)) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NODES, "a session lists a missing application node");
        return;
    }
    if (!charge_usage(fsm, command, vxc_session_node_namespace(session),
                      (int64_t)command->value.size - (int64_t)row.info.size, result)) {
        return;
    }
    result->found = true;
    if (row.has_info && vxc_slice_equal(row.info, command->value)) {
        return;
    }
    row.node_id = node_id;
    row.has_info = true;
    row.info = vxc_fsm_copy_to_scratch(fsm, command->value);
    row_put(fsm, &row);
    notify(fsm, list, VXC_EVENT_NODE_INFO, &row);
}

void vxc_node_registry_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                             struct vxc_result *result)
{
    switch (command->op) {
    case VXC_OP_NODE_JOIN:
        apply_join(fsm, command, result);
        break;
    case VXC_OP_NODE_LEAVE:
        apply_leave(fsm, command, result);
        break;
    case VXC_OP_NODE_SET_INFO:
        apply_set_info(fsm, command, result);
        break;
    default:
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown node registry operation");
    }
}

/* ---- queries ---- */

static void query_get(struct vxc_fsm *fsm, const struct vxc_command *query,
                      struct vxc_result *result)
{
    struct node_row row;

    if (!row_get(fsm, query->namespace_id, query->key, &row) ||
        !vxc_slice_equal(row.node_id, query->key) || vxc_node_is_marked(fsm, row.session)) {
        vxc_result_fail(result, VXC_ENOTFOUND, "application node not found");
        return;
    }
    result->found = row.has_info;
    result->number = (int64_t)row.order;
    result->token = row.session;
    if (row.has_info) {
        result->value = vxc_fsm_copy_to_scratch(fsm, row.info);
    }
}

/* Finds the first position after the cursor (byte 1, join order). False if the cursor is
 * malformed. */
static bool position_after_cursor(const struct vxc_node_list *list, struct vxc_slice cursor,
                                  size_t *position)
{
    *position = 0;
    if (cursor.data == NULL) {
        return true;
    }
    if (cursor.size != 1 + 8 || cursor.data[0] != 1) {
        return false;
    }
    *position = list == NULL ? 0 : vxc_node_list_position(list, vxc_load_be64(cursor.data + 1) + 1);
    return true;
}

static void query_list(struct vxc_fsm *fsm, const struct vxc_command *query,
                       struct vxc_result *result)
{
    struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, query->namespace_id);
    struct vxc_page page;
    uint8_t tail[8];
    size_t position;
    bool more = false;

    if (!position_after_cursor(list, query->key, &position)) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return;
    }
    vxc_page_begin(fsm, &page, query->b);
    if (query->b == 0) {
        page.row_count_max = UINT32_MAX;
        page.size_max = NODE_LIST_SIZE_MAX;
    }
    for (; list != NULL && position < list->count; position++) {
        const struct vxc_node_entry *entry = &list->entries[position];
        struct node_row row;
        if (!row_at(fsm, list, position, &row)) {
            continue;
        }
        more = !vxc_page_has_space(&page, row.node_id.size + row.info.size);
        if (more) {
            break;
        }
        vxc_store_be64(tail, entry->order);
        vxc_page_add(&page, vxc_slice(tail, sizeof tail), row.node_id, &row.info);
    }
    vxc_page_end(&page, more, result);
    result->number = list == NULL ? 0 : (int64_t)list->epoch;
}

void vxc_node_registry_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                             struct vxc_result *result)
{
    if (query->op == VXC_OP_NODE_GET) {
        query_get(fsm, query, result);
    } else if (query->op == VXC_OP_NODE_LIST) {
        query_list(fsm, query, result);
    } else {
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown node registry query");
    }
}

void vxc_nodes_omit_marked(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_buffer *list)
{
    struct vxc_slice rest = vxc_slice(list->data + 4, list->size - 4);
    struct vxc_slice node_id;
    uint32_t count = 0;

    list->size = 4;
    while (vxc_list_next(&rest, &node_id) == 0) {
        struct node_row row;

        if (!row_get(fsm, namespace_id, node_id, &row) || !vxc_node_is_marked(fsm, row.session)) {
            memmove(list->data + list->size, node_id.data - 4, 4 + node_id.size);
            list->size += 4 + node_id.size;
            count++;
        }
    }
    vxc_store_u32(list->data, count);
}

enum vxc_node_presence vxc_fsm_node_presence(struct vxc_fsm *fsm, uint64_t namespace_id,
                                             bool (*is_alive)(void *data, uint64_t session),
                                             void *data)
{
    const struct vxc_node_list *list = vxc_node_list_find(fsm->nodes, namespace_id);
    enum vxc_node_presence presence = list != NULL && list->count == 0 && list->after_expiry
                                          ? VXC_PRESENCE_EXPIRED
                                          : VXC_PRESENCE_NONE;

    for (size_t i = 0; list != NULL && i < list->count; i++) {
        struct node_row row = {0};

        if (row_at(fsm, list, i, &row)) {
            if (is_alive(data, row.session)) {
                return VXC_PRESENCE_ALIVE;
            }
            presence = VXC_PRESENCE_UNRESPONSIVE;
        } else if (presence == VXC_PRESENCE_NONE && vxc_session_is_marked(fsm, row.session) &&
                   vxc_session_has_expired(vxc_session_find(fsm, row.session))) {
            presence = VXC_PRESENCE_EXPIRED;
        }
    }
    return presence;
}

/* ---- dumps ---- */

int vxc_node_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    struct node_row row;
    uint64_t epoch;
    bool after_expiry;

    if (key.size < EPOCH_KEY_SIZE) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "namespace_id", vxc_load_be64(key.data));
    if (key.data[8] == 'e' && epoch_decode(body, &epoch, &after_expiry) == 0) {
        vxc_json_u64(json, "epoch", epoch);
        if (after_expiry) {
            vxc_json_bool(json, "after_expiry", true);
        }
        return json->code;
    }
    if (key.data[8] != 'n' || row_decode(body, &row) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_json_bytes(json, "node", row.node_id);
    vxc_json_u64(json, "order", row.order);
    vxc_json_u64(json, "session", row.session);
    vxc_json_u64(json, "joined_ms", row.joined_ms);
    if (row.has_info) {
        vxc_json_bytes(json, "info", row.info);
    }
    return json->code;
}
