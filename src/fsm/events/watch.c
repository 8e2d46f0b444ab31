/* Watches: subscriptions of sessions to changes.
 *
 *   WATCH_ADD     session, a enum vxc_watch_kind, name, key (optional) → number watch id
 *                   map, set, multimap   name of the object; key: only this key or member
 *                   counter, lock        name of the object; no key
 *                   members              no name; key: only this node id
 *                   registrations        name: only this address, empty = all; no key
 *   WATCH_CHANGES session, name, key (optional), flags WANT_OLD → number watch id
 *                   a map watch with an enum vxc_watch_old_value_mode
 *   WATCH_REMOVE  session, a watch id → found
 *   WATCH_LIST    session (0 = all), key cursor, b limits → value a list of watch records
 *
 *   watch record  watch id u64 | session u64 | namespace u64 | kind u8 | has key u8 |
 *                 name | key (u32 length + bytes each; an address watch has the address as key)
 *
 * All watches stay in memory, indexed by topic (topic.h). watch_notify.c records events.
 *
 * Rows.  session(8) watch id(8)   added index u64 | added ordinal u32 | namespace u64 | kind u8 |
 *                                 has key u8 | name | key (u32 length + bytes each) |
 *                                 detail u8 (only if it is not 0; format 5)
 *        From format 7 on, a map watch always has the detail, followed by the cluster time since
 *        which the map has had watches without a gap, u64.
 */
#include "fsm/events/watch_internal.h"

#include "base/limits.h"
#include "base/memory.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/objects/emptied_transient.h"
#include "fsm/tenants/usage.h"

/* Limit on the total size of watched names and keys, because they stay in memory. */
constexpr uint64_t WATCH_NAME_BYTES_MAX = 256ull * VXC_MIB;

enum { WATCH_KEY_SIZE = 8 + 8 };

/* ---- watches ---- */

struct vxc_watch *vxc_watch_find(const struct vxc_watch_set *set, uint64_t id)
{
    struct vxc_watch *watch = NULL;

    HASH_FIND(hh, set->by_id, &id, sizeof id, watch);
    return watch;
}

struct watch_row {
    struct vxc_event_position added;
    uint64_t namespace_id;
    enum vxc_watch_kind kind;
    struct vxc_slice name;
    struct vxc_slice filter; /* data == NULL: the whole object */
    enum vxc_watch_old_value_mode detail;
    uint64_t since_ms;
};

static uint64_t resident_bytes(const struct vxc_topic *topic)
{
    return topic->name.size + (topic->object != NULL ? topic->object->name.size : 0);
}

static bool is_single_address_topic(const struct vxc_topic *topic)
{
    return topic->kind == VXC_WATCH_REGISTRATIONS && topic->object != NULL;
}

static struct vxc_session_watches *watches_of(struct vxc_fsm *fsm, uint64_t session)
{
    return vxc_session_watches(vxc_session_find(fsm, session));
}

static void attach(struct vxc_fsm *fsm, uint64_t session, uint64_t id, const struct watch_row *row)
{
    struct vxc_watch_set *set = fsm->watches;
    struct vxc_session_watches *session_watches = watches_of(fsm, session);
    struct vxc_watch *watch = vxc_must_calloc(1, sizeof *watch);

    watch->id = id;
    watch->session = session;
    watch->added = row->added;
    watch->detail = row->detail;
    watch->topic =
        vxc_topic_acquire(&set->topics, row->kind, row->namespace_id, row->name, row->filter);
    vxc_topic_of_whole_object(watch->topic)->since_ms = row->since_ms;
    LIST_INSERT_HEAD(&watch->topic->watches, watch, of_topic);
    LIST_INSERT_HEAD(&session_watches->list, watch, of_session);
    HASH_ADD(hh, set->by_id, id, sizeof watch->id, watch);
    watch->topic->old_value_watches += watch->detail == VXC_DETAIL_OLD_VALUE;
    set->old_value_watches += watch->detail == VXC_DETAIL_OLD_VALUE;
    session_watches->address_count += is_single_address_topic(watch->topic);
    set->name_bytes += resident_bytes(watch->topic);
    if (session_watches->subscriber != NULL) {
        vxc_feed_attach_watch(session_watches->subscriber, watch);
    }
}

static void mute(struct vxc_watch *watch)
{
    if (!watch->muted) {
        watch->muted = true;
        LIST_REMOVE(watch, of_topic);
        watch->topic->old_value_watches -= watch->detail == VXC_DETAIL_OLD_VALUE;
        vxc_feed_detach_watch(watch);
    }
}

void vxc_watches_mute(struct vxc_fsm *fsm, struct vxc_session_watches *watches)
{
    for (struct vxc_watch *watch = LIST_FIRST(&watches->list); watch != NULL;
         watch = LIST_NEXT(watch, of_session)) {
        mute(watch);
        fsm->extra_work++;
    }
}

static void detach(struct vxc_fsm *fsm, struct vxc_watch *watch)
{
    struct vxc_watch_set *set = fsm->watches;
    struct vxc_session_watches *session_watches = watches_of(fsm, watch->session);

    mute(watch);
    LIST_REMOVE(watch, of_session);
    HASH_DELETE(hh, set->by_id, watch);
    set->old_value_watches -= watch->detail == VXC_DETAIL_OLD_VALUE;
    session_watches->address_count -= is_single_address_topic(watch->topic);
    session_watches->removals++;
    set->name_bytes -= resident_bytes(watch->topic);
    vxc_topic_release(&set->topics, watch->topic);
    vxc_free(watch);
}

/* ---- rows ---- */

static void row_key(struct vxc_row_key *key, uint64_t session, uint64_t id)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, session);
    vxc_row_key_append_u64(key, id);
}

static void write_row(struct vxc_fsm *fsm, const struct watch_row *row, struct vxc_slice key)
{
    const bool has_time = row->kind == VXC_WATCH_MAP && fsm->format >= VXC_FORMAT_MARKS;
    struct vxc_buffer body = {0};

    vxc_must(vxc_buffer_put_u64(&body, row->added.index));
    vxc_must(vxc_buffer_put_u32(&body, row->added.ordinal));
    vxc_must(vxc_buffer_put_u64(&body, row->namespace_id));
    vxc_must(vxc_buffer_put_u8(&body, (uint8_t)row->kind));
    vxc_must(vxc_buffer_put_u8(&body, row->filter.data != NULL));
    vxc_must(vxc_buffer_put_bytes(&body, row->name));
    vxc_must(vxc_buffer_put_bytes(&body, row->filter));
    if (row->detail != VXC_DETAIL_NONE || has_time) {
        vxc_must(vxc_buffer_put_u8(&body, (uint8_t)row->detail));
    }
    if (has_time) {
        vxc_must(vxc_buffer_put_u64(&body, row->since_ms));
    }
    vxc_table_put(fsm->table, VXC_DB_WATCHES, key, vxc_buffer_slice(&body), vxc_slice(NULL, 0));
    vxc_buffer_free(&body);
}

[[nodiscard]] static int row_decode(struct vxc_slice body, struct watch_row *row)
{
    struct vxc_reader reader = vxc_reader(body);
    uint8_t kind;
    uint8_t has_filter;

    row->added.index = vxc_reader_u64(&reader);
    row->added.ordinal = vxc_reader_u32(&reader);
    row->namespace_id = vxc_reader_u64(&reader);
    kind = vxc_reader_u8(&reader);
    has_filter = vxc_reader_u8(&reader);
    row->name = vxc_reader_bytes(&reader);
    row->filter = vxc_reader_bytes(&reader);
    row->detail = VXC_DETAIL_NONE;
    row->since_ms = 0;
    if (kind == VXC_WATCH_MAP && vxc_reader_left(&reader) > 0) {
        const bool has_time = vxc_reader_left(&reader) > 1;

        row->detail = vxc_reader_u8(&reader);
        row->since_ms = has_time ? vxc_reader_u64(&reader) : 0;
        if (row->detail != VXC_DETAIL_EXISTED && row->detail != VXC_DETAIL_OLD_VALUE &&
            !(has_time && row->detail == VXC_DETAIL_NONE)) {
            return VXC_ECORRUPT;
        }
    }
    if (!vxc_reader_at_end(&reader) || kind < 1 || kind > VXC_WATCH_KINDS || has_filter > 1) {
        return VXC_ECORRUPT;
    }
    row->kind = kind;
    if (has_filter == 0) {
        row->filter = vxc_slice(NULL, 0);
    }
    return 0;
}

int64_t vxc_watch_row_usage(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice key,
                            struct vxc_slice body)
{
    struct watch_row row;

    (void)fsm, (void)key;
    if (row_decode(body, &row) != 0) {
        return -1;
    }
    return row.namespace_id == namespace_id ? vxc_usage_cost(row.name.size + row.filter.size) : 0;
}

[[nodiscard]] static int load_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body)
{
    struct watch_row row;

    if (key.size != WATCH_KEY_SIZE || row_decode(body, &row) != 0 ||
        vxc_session_find(fsm, vxc_load_be64(key.data)) == NULL) {
        return VXC_ECORRUPT;
    }
    attach(fsm, vxc_load_be64(key.data), vxc_load_be64(key.data + 8), &row);
    fsm->stats.watches++;
    return 0;
}

int vxc_watches_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    struct vxc_slice all = {NULL, 0};
    struct vxc_table_scan *scan;
    struct vxc_slice key;
    struct vxc_slice body;
    int rv = 0;

    fsm->watches = vxc_calloc(1, sizeof *fsm->watches);
    if (fsm->watches == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "watches");
    }
    fsm->stats.watches = 0;
    TAILQ_INIT(&fsm->watches->feed.ready);
    fsm->watches->feed.old_value_bytes_max = UINT64_MAX;
    /* The events of a partially applied entry are lost, like all earlier ones. */
    vxc_event_ring_init(&fsm->watches->ring, fsm->applied_index + (fsm->applied_position != 0));
    scan = vxc_table_scan_open(fsm->table, VXC_DB_WATCHES, all, all, false);
    while (rv == 0 && vxc_table_scan_next(scan, &key, &body)) {
        rv = load_row(fsm, key, body);
    }
    vxc_table_scan_close(scan);
    if (rv != 0) {
        (void)vxc_error_set(err, rv, "corrupt row in database watches");
    } else {
        rv = vxc_event_rows_load(fsm, &fsm->watches->rows, err);
    }
    if (rv != 0) {
        vxc_watches_free(fsm);
    }
    return rv;
}

void vxc_watches_free(struct vxc_fsm *fsm)
{
    struct vxc_watch_set *set = fsm->watches;
    struct vxc_watch *watch;
    struct vxc_watch *next;

    if (set == NULL) {
        return;
    }
    HASH_ITER(hh, set->by_id, watch, next)
    {
        detach(fsm, watch);
    }
    vxc_topics_deinit(&set->topics);
    vxc_event_ring_deinit(&set->ring);
    vxc_event_rows_deinit(&set->rows);
    vxc_free(set);
    fsm->watches = NULL;
}

void vxc_watches_flush(struct vxc_fsm *fsm)
{
    vxc_event_rows_flush(fsm, &fsm->watches->rows);
}

/* ---- commands ---- */

[[nodiscard]] static int
check_session_watch_limit(struct vxc_fsm *fsm, const struct vxc_command *command, const char **text)
{
    const bool separate =
        fsm->format >= VXC_FORMAT_DELTAS; /* address watches have their own limit */
    const uint64_t addresses = separate ? watches_of(fsm, command->session)->address_count : 0;

    if (separate && command->a == VXC_WATCH_REGISTRATIONS && command->name.size != 0) {
        *text = "the session watches too many addresses; watch all addresses, or remove some";
        return addresses < VXC_SESSION_ADDRESS_WATCHES_MAX ? 0 : VXC_ELIMIT;
    }
    *text = "the session has too many watches; watch whole maps, or remove some";
    return vxc_session_owned_count(fsm, command->session, VXC_OWNED_WATCH) - addresses <
                   VXC_SESSION_WATCHES_MAX
               ? 0
               : VXC_ELIMIT;
}

[[nodiscard]] static int validate_watch_add(struct vxc_fsm *fsm, const struct vxc_command *command,
                                            const char **text)
{
    bool has_key = command->key.data != NULL;

    if (!vxc_session_is_live(fsm, command->session)) {
        *text = "a watch requires an open session";
        return VXC_ESESSION;
    }
    if (command->a < 1 || command->a > VXC_WATCH_KINDS) {
        *text = "unknown watch target kind";
        return VXC_EINVAL;
    }
    if (command->a == VXC_WATCH_MEMBERS && command->name.size != 0) {
        *text = "a watch on application nodes covers the whole namespace and takes no name";
        return VXC_EINVAL;
    }
    if (has_key && (command->a == VXC_WATCH_COUNTER || command->a == VXC_WATCH_LOCK ||
                    command->a == VXC_WATCH_REGISTRATIONS)) {
        *text = "this kind of watch takes no key";
        return VXC_EINVAL;
    }
    if (check_session_watch_limit(fsm, command, text) != 0) {
        return VXC_ELIMIT;
    }
    if (fsm->watches->name_bytes + command->name.size + command->key.size > WATCH_NAME_BYTES_MAX) {
        *text = "watched names and keys would exceed their total size limit; remove some watches";
        return VXC_ELIMIT;
    }
    return 0;
}

static void apply_add(struct vxc_fsm *fsm, const struct vxc_command *command,
                      enum vxc_watch_old_value_mode detail, struct vxc_result *result)
{
    struct watch_row row = {.added = {fsm->index, fsm->ordinal},
                            .namespace_id = command->namespace_id,
                            .kind = (enum vxc_watch_kind)command->a,
                            .name = command->name,
                            .filter = command->key,
                            .detail = detail};
    const int64_t usage = vxc_usage_cost(command->name.size + command->key.size);
    const char *text = NULL;
    int rv = validate_watch_add(fsm, command, &text);
    struct vxc_row_key key;
    uint64_t id;

    if (rv != 0) {
        vxc_result_fail(result, rv, text);
        return;
    }
    if (!vxc_usage_check_growth(fsm, vxc_session_growth(command->namespace_id, usage), result)) {
        return;
    }
    vxc_usage_adjust(fsm, command->namespace_id, usage);
    if (row.kind == VXC_WATCH_REGISTRATIONS) {
        row.filter = row.name.size != 0 ? row.name : vxc_slice(NULL, 0);
        row.name = vxc_slice(NULL, 0);
    }
    if (row.kind == VXC_WATCH_MAP && fsm->format >= VXC_FORMAT_MARKS &&
        !vxc_map_watched_since(fsm, row.namespace_id, row.name, &row.since_ms)) {
        row.since_ms = fsm->stamp_ms;
    }
    id = vxc_fsm_allocate_id(fsm);
    attach(fsm, command->session, id, &row);
    row_key(&key, command->session, id);
    write_row(fsm, &row, vxc_row_key_slice(&key));
    vxc_session_add_owned_item(fsm, command->session, VXC_OWNED_WATCH, vxc_row_key_slice(&key));
    result->found = true;
    result->number = (int64_t)id;
}

static void remove_watch(struct vxc_fsm *fsm, struct vxc_watch *watch)
{
    struct vxc_watch_set *set = fsm->watches;
    uint64_t namespace_id = watch->topic->namespace_id;
    bool had_stored_events = vxc_watch_kind_stores_events_as_rows(watch->topic->kind);
    const struct vxc_topic *object = vxc_topic_of_whole_object(watch->topic);
    struct vxc_slice no_name = {NULL, 0};
    struct vxc_row_key key;

    if (watch->topic->references == 1 && object->references == 1) { /* the object's last watch */
        (void)vxc_emptied_transient_forget(fsm, object->kind, namespace_id, object->name);
    }
    row_key(&key, watch->session, watch->id);
    vxc_table_del(fsm->table, VXC_DB_WATCHES, vxc_row_key_slice(&key));
    vxc_session_remove_owned_item(fsm, watch->session, VXC_OWNED_WATCH, vxc_row_key_slice(&key));
    vxc_usage_adjust(fsm, namespace_id, -vxc_usage_cost(resident_bytes(watch->topic)));
    detach(fsm, watch);
    if (had_stored_events && !vxc_is_watched(fsm, VXC_WATCH_MEMBERS, namespace_id, no_name) &&
        !vxc_is_watched(fsm, VXC_WATCH_REGISTRATIONS, namespace_id, no_name)) {
        vxc_event_rows_drop(fsm, &set->rows, namespace_id);
    }
}

void vxc_watch_remove_owned(struct vxc_fsm *fsm, uint64_t session, struct vxc_slice key)
{
    struct vxc_watch *watch;

    vxc_check(key.size == WATCH_KEY_SIZE);
    watch = vxc_watch_find(fsm->watches, vxc_load_be64(key.data + 8));
    vxc_check(watch != NULL);
    vxc_check(watch->session == session);
    remove_watch(fsm, watch);
}

static void apply_remove(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    struct vxc_watch *watch;

    if (!vxc_session_is_live(fsm, command->session)) {
        vxc_result_fail(result, VXC_ESESSION, VXC_TEXT_SESSION);
        return;
    }
    watch = vxc_watch_find(fsm->watches, (uint64_t)command->a);
    if (watch != NULL && watch->session == command->session) {
        remove_watch(fsm, watch);
        result->found = true;
    }
}

void vxc_watch_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result)
{
    if (command->op == VXC_OP_WATCH_ADD) {
        apply_add(fsm, command, VXC_DETAIL_NONE, result);
    } else if (command->op == VXC_OP_WATCH_CHANGES) {
        const bool wants_old = (command->flags & VXC_COMMAND_WANT_OLD) != 0;
        struct vxc_command of_map = *command;

        of_map.a = VXC_WATCH_MAP;
        apply_add(fsm, &of_map, wants_old ? VXC_DETAIL_OLD_VALUE : VXC_DETAIL_EXISTED, result);
    } else if (command->op == VXC_OP_WATCH_REMOVE) {
        apply_remove(fsm, command, result);
    } else {
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown watch operation");
    }
}

/* ---- inspection ---- */

static void record_encode(const struct watch_row *row, struct vxc_slice key, struct vxc_buffer *out)
{
    vxc_buffer_clear(out);
    vxc_must(vxc_buffer_put_u64(out, vxc_load_be64(key.data + 8)));
    vxc_must(vxc_buffer_put_u64(out, vxc_load_be64(key.data)));
    vxc_must(vxc_buffer_put_u64(out, row->namespace_id));
    vxc_must(vxc_buffer_put_u8(out, (uint8_t)row->kind));
    vxc_must(vxc_buffer_put_u8(out, row->filter.data != NULL));
    vxc_must(vxc_buffer_put_bytes(out, row->name));
    vxc_must(vxc_buffer_put_bytes(out, row->filter));
}

static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    struct watch_row watch;

    (void)fsm;
    if (key.size != WATCH_KEY_SIZE || row_decode(body, &watch) != 0) {
        return false;
    }
    record_encode(&watch, key, work);
    row->first = vxc_buffer_slice(work);
    return true;
}

void vxc_watch_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                     struct vxc_result *result)
{
    struct vxc_page_source source = {
        .db = VXC_DB_WATCHES, .corruption_text = "malformed watch", .read = read_row};

    if (query->op != VXC_OP_WATCH_LIST) {
        vxc_result_fail(result, VXC_EUNSUPPORTED, "unknown watch query");
        return;
    }
    vxc_row_key_begin(&source.prefix);
    if (query->session != 0) {
        vxc_row_key_append_u64(&source.prefix, query->session);
    }
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}

int vxc_watch_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    static const char *const kinds[] = {NULL,      "map",  "set",     "multimap",
                                        "counter", "lock", "members", "registrations"};
    struct watch_row row;

    if (key.size != WATCH_KEY_SIZE || row_decode(body, &row) != 0) {
        return VXC_ECORRUPT;
    }
    vxc_json_u64(json, "session", vxc_load_be64(key.data));
    vxc_json_u64(json, "watch", vxc_load_be64(key.data + 8));
    vxc_json_u64(json, "namespace_id", row.namespace_id);
    vxc_json_string(json, "kind", kinds[row.kind]);
    vxc_json_bytes(json, "name", row.name);
    if (row.filter.data != NULL) {
        vxc_json_bytes(json, "only", row.filter);
    }
    if (row.detail != VXC_DETAIL_NONE) {
        vxc_json_string(json, "detail", row.detail == VXC_DETAIL_EXISTED ? "existed" : "old_value");
    }
    return json->code;
}
