/* Topics: the index of what is watched. A topic is a whole object, or one key of an object. An
 * event finds its watches with at most two lookups, however many other keys are watched.
 *
 * The members and the registrations of a namespace are objects without a name; their keys are node
 * ids and addresses. */
#ifndef VXC_FSM_EVENTS_TOPIC_H
#define VXC_FSM_EVENTS_TOPIC_H

#include "fsm/state.h"

enum { VXC_WATCH_KINDS = VXC_WATCH_REGISTRATIONS };

/* The events of one topic that await delivery (feed.c). */
struct vxc_event_chain {
    LIST_HEAD(, vxc_feed_cursor) idle; /* cursors that have reached the end */
    struct vxc_feed_link *tail;        /* NULL if every cursor is idle */
    uint32_t list_readers;             /* cursors of subscribers that need full lists */
};

/* Unlinks the chain from its remaining events, which cursors of removed watches may still
 * deliver. */
void vxc_event_chain_deinit(struct vxc_event_chain *chain);

struct vxc_topic {
    struct vxc_topic *object; /* parent of a key's topic; NULL for a whole object */
    enum vxc_watch_kind kind;
    uint64_t namespace_id;
    struct vxc_slice name; /* object name or key; points into `bytes` */
    uint64_t hash;
    struct vxc_topic *next;          /* next in the hash bucket */
    size_t references;               /* from its watches (even muted ones) and key topics */
    LIST_HEAD(, vxc_watch) watches;  /* excludes muted ones */
    LIST_HEAD(, vxc_topic) keys;     /* an object's key topics */
    LIST_ENTRY(vxc_topic) of_object; /* link in object->keys */
    struct vxc_event_chain chain;
    struct vxc_event_history_watermarks history;
    uint64_t since_ms;          /* whole maps only: watched continuously since this cluster time */
    uint32_t old_value_watches; /* watches that want old values */
    uint64_t old_value_lost_index; /* index of the newest event whose old value was dropped */
    uint8_t bytes[];
};

struct vxc_topics {
    struct vxc_topic **buckets;
    size_t bucket_count; /* a power of two */
    size_t count;
    size_t objects_of_kind[VXC_WATCH_KINDS + 1];
};

/* Returns NULL if the object is not watched. */
struct vxc_topic *vxc_topic_find(const struct vxc_topics *topics, enum vxc_watch_kind kind,
                                 uint64_t namespace_id, struct vxc_slice name);
struct vxc_topic *vxc_topic_find_key(const struct vxc_topics *topics,
                                     const struct vxc_topic *object, struct vxc_slice key);
/* A new reference to the topic of that key, or of the whole object if key.data is NULL. */
struct vxc_topic *vxc_topic_acquire(struct vxc_topics *topics, enum vxc_watch_kind kind,
                                    uint64_t namespace_id, struct vxc_slice name,
                                    struct vxc_slice key);
void vxc_topic_release(struct vxc_topics *topics, struct vxc_topic *topic);
void vxc_topics_deinit(struct vxc_topics *topics); /* all topics must have been released */

/* Iterates over the topics that an event concerns: start with `after` = NULL. NULL at the end.
 * Clearing or destroying an object concerns all its keys. */
struct vxc_topic *vxc_topic_next_matching_event(const struct vxc_topics *topics,
                                                const struct vxc_event *event,
                                                const struct vxc_topic *after);

static inline struct vxc_topic *vxc_topic_of_whole_object(struct vxc_topic *topic)
{
    return topic->object != NULL ? topic->object : topic;
}

static inline bool vxc_watch_kind_stores_events_as_rows(enum vxc_watch_kind kind)
{
    return kind == VXC_WATCH_MEMBERS || kind == VXC_WATCH_REGISTRATIONS;
}

static inline bool vxc_event_concerns_all_keys(const struct vxc_event *event)
{
    return event->type == VXC_EVENT_CLEAR || event->type == VXC_EVENT_DESTROY;
}

#endif
