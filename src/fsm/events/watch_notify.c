/* Records events. Every watched change gets one position (index, ordinal), the same for all its
 * watchers. It is copied once, into a record that the history and the feed share. Member and
 * registration events are stored as rows (rows.h); data and session events stay in memory (ring.h).
 */
#include "fsm/events/watch_internal.h"

bool vxc_is_watched(const struct vxc_fsm *fsm, enum vxc_watch_kind kind, uint64_t namespace_id,
                    struct vxc_slice name)
{
    return vxc_topic_find(&fsm->watches->topics, kind, namespace_id, name) != NULL;
}

bool vxc_map_watched_since(const struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                           uint64_t *since_ms)
{
    const struct vxc_topic *map =
        vxc_topic_find(&fsm->watches->topics, VXC_WATCH_MAP, namespace_id, name);

    *since_ms = map != NULL ? map->since_ms : 0;
    return map != NULL;
}

bool vxc_map_key_watched(const struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                         struct vxc_slice key)
{
    const struct vxc_topics *topics = &fsm->watches->topics;
    const struct vxc_topic *map = vxc_topic_find(topics, VXC_WATCH_MAP, namespace_id, name);

    return !LIST_EMPTY(&map->watches) || vxc_topic_find_key(topics, map, key) != NULL;
}

size_t vxc_watches_each_object(const struct vxc_fsm *fsm, uint64_t namespace_id, void *data,
                               void (*each)(void *data, enum vxc_watch_kind kind,
                                            struct vxc_slice name))
{
    const struct vxc_topics *topics = &fsm->watches->topics;
    size_t count = 0;

    for (size_t i = 0; i < topics->bucket_count; i++) {
        for (const struct vxc_topic *t = topics->buckets[i]; t != NULL; t = t->next) {
            if (t->object == NULL && t->namespace_id == namespace_id) {
                count++;
                if (each != NULL) {
                    each(data, t->kind, t->name);
                }
            }
        }
    }
    return count;
}

/* Assigns the event the next position and copies it. */
static struct vxc_event_record *record_event(struct vxc_fsm *fsm, struct vxc_event *event)
{
    struct vxc_event_record *record;

    event->index = fsm->index;
    event->ordinal = fsm->ordinal++;
    record = vxc_event_record_create(event);
    fsm->watches->feed.stats.sequence++;
    fsm->extra_work += 1 + record->size / VXC_WORK_UNIT_BYTES;
    return record;
}

static void run_hook_and_release_record(struct vxc_fsm *fsm, struct vxc_event_record *record)
{
    if (fsm->hooks.on_event != NULL) {
        fsm->hooks.on_event(fsm->hooks.data, &record->event);
    }
    vxc_event_record_release(record);
}

static void add_to_ring(struct vxc_fsm *fsm, struct vxc_event_record *record)
{
    vxc_event_ring_add(&fsm->watches->ring, record);
    fsm->stats.event_ring_bytes = fsm->watches->ring.bytes;
}

/* Drops the event's old value unless a watch of its key asks for it and the backlog has space. */
static void limit_old_value(struct vxc_fsm *fsm, struct vxc_event *event)
{
    const struct vxc_watch_set *set = fsm->watches;
    const bool fits =
        set->feed.stats.bytes + event->old_value.size <= set->feed.old_value_bytes_max;
    bool wanted = false;

    for (struct vxc_topic *topic = vxc_topic_next_matching_event(&set->topics, event, NULL);
         topic != NULL; topic = vxc_topic_next_matching_event(&set->topics, event, topic)) {
        if (topic->old_value_watches > 0) {
            wanted = true;
            topic->old_value_lost_index = fits ? topic->old_value_lost_index : fsm->index;
        }
    }
    event->old_value_lost = wanted && !fits;
    if (!wanted || !fits) {
        event->old_value = vxc_slice(NULL, 0);
    }
}

void vxc_watch_notify(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_event *event)
{
    struct vxc_watch_set *set = fsm->watches;
    struct vxc_event_record *record = NULL;

    event->namespace_id = namespace_id;
    if (event->kind == VXC_WATCH_MAP && set->old_value_watches == 0) {
        event->old_value = vxc_slice(NULL, 0);
    } else if (event->kind == VXC_WATCH_MAP && event->old_value.data != NULL) {
        limit_old_value(fsm, event);
    }
    if (event->kind == VXC_WATCH_MEMBERS && fsm->format >= VXC_FORMAT_DELTAS) {
        /* Record it even if no watch matches this node: rebuilding an earlier event's node list
         * needs all later events. */
        record = record_event(fsm, event);
    }
    for (struct vxc_topic *topic = vxc_topic_next_matching_event(&set->topics, event, NULL);
         topic != NULL; topic = vxc_topic_next_matching_event(&set->topics, event, topic)) {
        if (!LIST_EMPTY(&topic->watches)) {
            record = record != NULL ? record : record_event(fsm, event);
            vxc_feed_publish(fsm, &topic->chain, record);
        }
    }
    if (record == NULL) {
        return;
    }
    if (vxc_watch_kind_stores_events_as_rows(event->kind)) {
        vxc_event_rows_add(fsm, &set->rows, record);
    } else {
        add_to_ring(fsm, record);
    }
    run_hook_and_release_record(fsm, record);
}

void vxc_session_notify(struct vxc_fsm *fsm, uint64_t id, struct vxc_event *event)
{
    struct vxc_session *session = vxc_session_find(fsm, id);
    struct vxc_event_record *record;

    event->kind = 0;
    event->session = id;
    record = record_event(fsm, event);
    if (session != NULL) {
        vxc_session_set_last_event_index(fsm, session, fsm->index);
        add_to_ring(fsm, record);
    }
    if (session != NULL && vxc_session_watches(session)->subscriber != NULL) {
        vxc_feed_publish_to_subscriber(vxc_session_watches(session)->subscriber, record);
    }
    run_hook_and_release_record(fsm, record);
}

void vxc_session_notify_end(struct vxc_fsm *fsm, uint64_t session,
                            struct vxc_subscriber *subscriber, enum vxc_event_type type)
{
    struct vxc_event_record *record =
        record_event(fsm, &(struct vxc_event){.type = type, .session = session});

    if (subscriber != NULL) {
        vxc_feed_publish_to_subscriber(subscriber, record);
        vxc_subscriber_on_session_freed(subscriber);
    }
    run_hook_and_release_record(fsm, record);
}
