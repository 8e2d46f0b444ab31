/* Inside the watches: what watch*.c and feed*.c share. Nobody else includes this. */
#ifndef VXC_FSM_EVENTS_WATCH_INTERNAL_H
#define VXC_FSM_EVENTS_WATCH_INTERNAL_H

#include "fsm/events/feed.h"
#include "fsm/events/ring.h"
#include "fsm/events/rows.h"
#include "fsm/events/topic.h"
#include "fsm/hash.h"

struct vxc_watch {
    uint64_t id;
    uint64_t session;
    struct vxc_topic *topic;
    struct vxc_event_place added;
    enum vxc_watch_detail detail;
    bool muted;                     /* its session is ending; it is not in topic->watches */
    struct vxc_feed_cursor *cursor; /* NULL while its session has no subscriber */
    LIST_ENTRY(vxc_watch) of_topic;
    LIST_ENTRY(vxc_watch) of_session;
    UT_hash_handle hh; /* by id */
};

/* What all subscribers share. */
struct vxc_feed {
    struct vxc_feed_stats stats;
    uint64_t old_value_bytes_max; /* see vxc_feed_limit_old_values() */
    TAILQ_HEAD(, vxc_subscriber) ready;
};

/* The current expiry period of the ring (history.c). */
struct vxc_history_period {
    uint64_t term;
    uint64_t index; /* events up to it expire at end_ms */
    uint64_t end_ms;
    size_t kept; /* events that the last step of the expiry kept */
};

struct vxc_watch_set {
    struct vxc_watch *by_id;
    struct vxc_topics topics;
    uint64_t name_bytes;
    size_t old_value_watches; /* of all topics; while 0, a write needs no lookup for them */
    struct vxc_event_ring ring;
    struct vxc_history_period period;
    size_t replays; /* in progress; no event expires meanwhile */
    struct vxc_event_rows rows;
    struct vxc_feed feed;
};

struct vxc_watch *vxc_watch_find(const struct vxc_watch_set *set, uint64_t id);

/* ---- feed.c ---- */

/* Starts and stops queueing the events of a watch. What is queued is still delivered. */
void vxc_feed_attach(struct vxc_subscriber *subscriber, struct vxc_watch *watch);
void vxc_feed_detach(struct vxc_watch *watch); /* accepts one that is not attached */
/* Queues the newest event, for which feed.stats.sequence was just incremented. */
void vxc_feed_publish(struct vxc_fsm *fsm, struct vxc_chain *chain,
                      struct vxc_event_record *record);
void vxc_feed_publish_to(struct vxc_subscriber *subscriber, struct vxc_event_record *record);
/* The subscriber's session has been freed. */
void vxc_feed_orphan(struct vxc_subscriber *subscriber);
/* A reference that counts towards the backlog. */
void vxc_feed_retain(struct vxc_feed *feed, struct vxc_event_record *record);
void vxc_feed_release(struct vxc_feed *feed, struct vxc_event_record *record);

/* ---- feed_lists.c: coalescing for subscribers that receive full lists ---- */

struct vxc_held_list;

struct vxc_held_lists {
    struct vxc_held_list *by_address;
    TAILQ_HEAD(, vxc_held_list) pending; /* not yet sent, in the order of their events */
};

/* Records that the list of the event's address is due; `sequence` is that of the event. False when
 * the pending lists must be sent first. */
bool vxc_held_lists_add(struct vxc_fsm *fsm, struct vxc_held_lists *lists,
                        struct vxc_event_record *record, uint64_t watch, uint64_t sequence,
                        bool replayed);
/* A new reference to the event of the first pending list. NULL while its address is being changed.
 */
struct vxc_event_record *vxc_held_lists_take(struct vxc_fsm *fsm, struct vxc_held_lists *lists,
                                             uint64_t *watch);
void vxc_held_lists_clear(struct vxc_fsm *fsm, struct vxc_held_lists *lists);
/* True when a members event is to be skipped, because `readers` watchers are too far behind for the
 * list of every event to be sent. */
bool vxc_member_list_is_superseded(const struct vxc_fsm *fsm, const struct vxc_event *event,
                                   uint32_t readers);

/* ---- watch_replay.c: the events that a session missed, read from the history step by step ---- */

struct vxc_replay;

/* 0, or VXC_ERESYNC when they are no longer all kept. *replay is NULL when there can be none. */
int vxc_replay_create(struct vxc_fsm *fsm, struct vxc_session *session, uint64_t id,
                      uint64_t last_index, struct vxc_replay **replay);
void vxc_replay_free(struct vxc_replay *replay);
/* VXC_FEED_EVENT with the next event, borrowed until pop, and its watch (NULL for an event to the
 * session itself); VXC_FEED_AGAIN, VXC_FEED_EMPTY or VXC_FEED_LOST. */
enum vxc_feed_status vxc_replay_peek(struct vxc_replay *replay, struct vxc_event_record **record,
                                     const struct vxc_watch **watch);
void vxc_replay_pop(struct vxc_replay *replay);

#endif
