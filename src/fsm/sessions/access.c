#include "fsm/sessions/access.h"

#include "fsm/events/watch_internal.h"
#include "fsm/memory.h"
#include "fsm/objects/lock_row.h"
#include "fsm/registry/address.h"
#include "fsm/sessions/internal.h"

/* History events searched per resume: about 1 ms, as many sessions resume in one turn. */
enum { SEARCH_STEPS_MAX = 4096 };

struct permission_checker {
    void *data;
    bool (*allows)(void *data, const struct vxc_owned_item *);
};

static const char *find_forbidden_watch(struct vxc_fsm *fsm, struct vxc_session *session,
                                        const struct permission_checker *checker)
{
    for (const struct vxc_watch *watch = LIST_FIRST(&session->watches.list); watch != NULL;
         watch = LIST_NEXT(watch, of_session)) {
        const struct vxc_topic *topic = watch->topic;
        const struct vxc_topic *object = vxc_topic_of_whole_object(watch->topic);
        struct vxc_owned_item item = {"a watch", VXC_LEVEL_READ, topic->namespace_id, {NULL, 0}};

        if (!vxc_watch_kind_stores_events_as_rows(topic->kind)) {
            item.name = object->name;
        }
        fsm->extra_work++;
        if (!checker->allows(checker->data, &item)) {
            return item.what;
        }
    }
    return NULL;
}

/* Checks the lock or waiter with row key `key`. A missing row is allowed. */
static bool allows_lock(struct vxc_fsm *fsm, enum vxc_owned_item_kind kind, struct vxc_slice key,
                        const struct permission_checker *checker, struct vxc_owned_item *item)
{
    struct vxc_waiter waiter;
    struct vxc_slice body;
    struct vxc_lock lock;
    bool allowed;

    if (kind == VXC_OWNED_WAIT) {
        if (vxc_table_get(fsm->table, VXC_DB_LOCKS, key, &body) != 0 ||
            vxc_waiter_decode(key, body, &waiter) != 0) {
            return true;
        }
        key = vxc_row_key_slice(&waiter.lock_key);
    }
    if (vxc_table_get(fsm->table, VXC_DB_LOCKS, key, &body) != 0 ||
        vxc_lock_decode(body, &lock) != 0) {
        return true;
    }
    item->namespace_id = vxc_load_be64(key.data + 1);
    item->name = vxc_must_copy(lock.name); /* copied because the callback reads other rows */
    allowed = checker->allows(checker->data, item);
    vxc_slice_free(&item->name);
    return allowed;
}

static const char *find_forbidden_item_of_kind(struct vxc_fsm *fsm, uint64_t session,
                                               enum vxc_owned_item_kind kind, const char *what,
                                               const struct permission_checker *checker)
{
    struct vxc_owned_item_cursor cursor = {0};
    struct vxc_slice key;
    bool allowed = true;

    vxc_owned_item_cursor_open(&cursor, session, kind, vxc_slice(NULL, 0));
    while (allowed && vxc_owned_item_cursor_next(fsm, &cursor, &key)) {
        struct vxc_owned_item item = {.what = what, .level = VXC_LEVEL_WRITE};

        if (kind == VXC_OWNED_REGISTRATION) { /* keys of format 1 have no tag */
            item.namespace_id = vxc_load_be64(key.data + (key.data[0] == VXC_ADDRESS_TAG));
            allowed = checker->allows(checker->data, &item);
        } else {
            allowed = allows_lock(fsm, kind, key, checker, &item);
        }
    }
    vxc_owned_item_cursor_deinit(&cursor);
    return allowed ? NULL : what;
}

const char *vxc_session_find_forbidden_item(struct vxc_fsm *fsm, uint64_t id, void *data,
                                            bool (*allows)(void *data,
                                                           const struct vxc_owned_item *))
{
    static const struct {
        enum vxc_owned_item_kind kind;
        const char *what;
    } owned[] = {{VXC_OWNED_LOCK, "a lock"},
                 {VXC_OWNED_WAIT, "a lock request"},
                 {VXC_OWNED_REGISTRATION, "a registration"}};
    const struct permission_checker checker = {data, allows};
    struct vxc_session *session = vxc_session_find_unmarked(fsm, id);
    const char *what;

    if (session == NULL) {
        return NULL;
    }
    if (session->owned[VXC_OWNED_NODE] > 0) {
        const struct vxc_owned_item node = {
            "an application node", VXC_LEVEL_WRITE, session->node_namespace, {NULL, 0}};

        if (!allows(data, &node)) {
            return node.what;
        }
    }
    what = find_forbidden_watch(fsm, session, &checker);
    for (size_t i = 0; what == NULL && i < sizeof owned / sizeof owned[0]; i++) {
        if (session->owned[owned[i].kind] > 0) {
            what = find_forbidden_item_of_kind(fsm, id, owned[i].kind, owned[i].what, &checker);
        }
    }
    return what;
}

bool vxc_session_may_have_events(struct vxc_fsm *fsm, uint64_t id, struct vxc_index_range range)
{
    struct vxc_session *session = vxc_session_find_unmarked(fsm, id);
    struct vxc_watch_replay *replay;
    bool may_have = true;

    if (range.after >= range.until || session == NULL) {
        return false;
    }
    if (vxc_watch_replay_create(fsm, session, id, range.after, &replay) != 0) {
        return true;
    }
    if (replay == NULL) {
        return false;
    }
    for (int step = 0; step < SEARCH_STEPS_MAX; step++) {
        struct vxc_event_record *record;
        const struct vxc_watch *watch;
        const enum vxc_feed_status status = vxc_watch_replay_peek(replay, &record, &watch);

        fsm->extra_work++;
        if (status != VXC_FEED_AGAIN) {
            may_have = status == VXC_FEED_EVENT ? record->event.index <= range.until
                                                : status != VXC_FEED_EMPTY;
            break;
        }
    }
    vxc_watch_replay_free(replay);
    return may_have;
}
