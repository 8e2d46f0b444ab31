#include "fsm/events/topic.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "fsm/memory.h"

enum { BUCKETS_INITIAL = 64 };

struct topic_id {
    const struct vxc_topic *object;
    enum vxc_watch_kind kind;
    uint64_t namespace_id;
    struct vxc_slice name;
};

static uint64_t hash_of(const struct topic_id *id)
{
    const uint64_t seed =
        id->object != NULL ? id->object->hash
                           : id->namespace_id * UINT64_C(0x9e3779b97f4a7c15) + (uint64_t)id->kind;

    return XXH3_64bits_withSeed(id->name.data, id->name.size, seed);
}

static struct vxc_topic **bucket_of(const struct vxc_topics *topics, uint64_t hash)
{
    return &topics->buckets[hash & (topics->bucket_count - 1)];
}

static struct vxc_topic *find(const struct vxc_topics *topics, const struct topic_id *id)
{
    const uint64_t hash = hash_of(id);
    struct vxc_topic *topic = topics->count == 0 ? NULL : *bucket_of(topics, hash);

    while (topic != NULL &&
           (topic->hash != hash || topic->object != id->object || topic->kind != id->kind ||
            topic->namespace_id != id->namespace_id || !vxc_slice_equal(topic->name, id->name))) {
        topic = topic->next;
    }
    return topic;
}

struct vxc_topic *vxc_topic_find(const struct vxc_topics *topics, enum vxc_watch_kind kind,
                                 uint64_t namespace_id, struct vxc_slice name)
{
    if (topics->objects_of_kind[kind] == 0) {
        return NULL;
    }
    if (vxc_watch_kind_stores_events_as_rows(kind)) {
        name = vxc_slice(NULL, 0);
    }
    return find(topics, &(struct topic_id){NULL, kind, namespace_id, name});
}

struct vxc_topic *vxc_topic_find_key(const struct vxc_topics *topics,
                                     const struct vxc_topic *object, struct vxc_slice key)
{
    return LIST_EMPTY(&object->keys)
               ? NULL
               : find(topics, &(struct topic_id){object, object->kind, object->namespace_id, key});
}

struct vxc_topic *vxc_topic_next_matching_event(const struct vxc_topics *topics,
                                                const struct vxc_event *event,
                                                const struct vxc_topic *after)
{
    if (after == NULL) {
        return vxc_topic_find(topics, event->kind, event->namespace_id, event->name);
    }
    if (vxc_event_concerns_all_keys(event)) {
        return after->object == NULL ? LIST_FIRST(&after->keys) : LIST_NEXT(after, of_object);
    }
    if (after->object != NULL) {
        return NULL;
    }
    return vxc_topic_find_key(topics, after,
                              event->kind == VXC_WATCH_REGISTRATIONS ? event->name : event->key);
}

static void insert(struct vxc_topics *topics, struct vxc_topic *topic)
{
    struct vxc_topic **bucket = bucket_of(topics, topic->hash);

    topic->next = *bucket;
    *bucket = topic;
}

static void grow(struct vxc_topics *topics)
{
    struct vxc_topic **old = topics->buckets;
    const size_t old_count = topics->bucket_count;

    topics->bucket_count = old_count == 0 ? BUCKETS_INITIAL : old_count * 2;
    topics->buckets = vxc_must_calloc(topics->bucket_count, sizeof(struct vxc_topic *));
    for (size_t i = 0; i < old_count; i++) {
        for (struct vxc_topic *topic = old[i], *next; topic != NULL; topic = next) {
            next = topic->next;
            insert(topics, topic);
        }
    }
    vxc_free(old);
}

static struct vxc_topic *ensure_topic(struct vxc_topics *topics, struct vxc_topic *object,
                                      const struct topic_id *id)
{
    struct vxc_topic *topic = find(topics, id);

    if (topic != NULL) {
        return topic;
    }
    if (2 * topics->count >= topics->bucket_count) { /* so most lookups hit an empty bucket */
        grow(topics);
    }
    topic = vxc_must_calloc(1, sizeof *topic + id->name.size);
    topic->object = object;
    topic->kind = id->kind;
    topic->namespace_id = id->namespace_id;
    if (id->name.size != 0) {
        memcpy(topic->bytes, id->name.data, id->name.size);
    }
    topic->name = vxc_slice(topic->bytes, id->name.size);
    topic->hash = hash_of(id);
    insert(topics, topic);
    topics->count++;
    if (object == NULL) {
        topics->objects_of_kind[id->kind]++;
    } else {
        LIST_INSERT_HEAD(&object->keys, topic, of_object);
        object->references++;
    }
    return topic;
}

struct vxc_topic *vxc_topic_acquire(struct vxc_topics *topics, enum vxc_watch_kind kind,
                                    uint64_t namespace_id, struct vxc_slice name,
                                    struct vxc_slice key)
{
    struct vxc_topic *topic =
        ensure_topic(topics, NULL, &(struct topic_id){NULL, kind, namespace_id, name});

    if (key.data != NULL) {
        topic = ensure_topic(topics, topic, &(struct topic_id){topic, kind, namespace_id, key});
    }
    topic->references++;
    return topic;
}

void vxc_topic_release(struct vxc_topics *topics, struct vxc_topic *topic)
{
    while (topic != NULL && --topic->references == 0) {
        struct vxc_topic *object = topic->object;
        struct vxc_topic **link = bucket_of(topics, topic->hash);

        while (*link != topic) {
            link = &(*link)->next;
        }
        *link = topic->next;
        topics->count--;
        if (object == NULL) {
            topics->objects_of_kind[topic->kind]--;
        } else {
            LIST_REMOVE(topic, of_object);
        }
        vxc_event_chain_deinit(&topic->chain);
        vxc_free(topic);
        topic = object;
    }
}

void vxc_topics_deinit(struct vxc_topics *topics)
{
    vxc_free(topics->buckets);
}
