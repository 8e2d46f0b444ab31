/* Internal declarations of watches, the feed and the event history. */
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
    struct vxc_event_position added;
    enum vxc_watch_old_value_mode detail;
    bool muted;                     /* its session is ending; it is not in topic->watches */
    struct vxc_feed_cursor *cursor; /* NULL while its session has no subscriber */
    LIST_ENTRY(vxc_watch) of_topic;
    LIST_ENTRY(vxc_watch) of_session;
    UT_hash_handle hh; /* by id */
};

/* State shared by all subscribers. */
struct vxc_feed {
    struct vxc_feed_stats stats;
    uint64_t old_value_bytes_max; /* see vxc_feed_limit_old_values() */
    TAILQ_HEAD(, vxc_subscriber) ready;
};

/* The current retention period of the in-memory event history (history.c). */
struct vxc_history_retention_period {
    uint64_t term;
    uint64_t index; /* events up to this index expire at end_ms */
    uint64_t end_ms;
    size_t kept; /* events kept by the last expiry step */
};

struct vxc_watch_set {
    struct vxc_watch *by_id;
    struct vxc_topics topics;
    uint64_t name_bytes;
    /* watches that want old values, over all topics; if 0, writes skip looking for one */
    size_t old_value_watches;
    struct vxc_event_ring ring;
    struct vxc_history_retention_period period;
    size_t replays; /* in progress; no event expires meanwhile */
    struct vxc_event_rows rows;
    struct vxc_feed feed;
};

struct vxc_watch *vxc_watch_find(const struct vxc_watch_set *set, uint64_t id);

/* ---- feed.c ---- */

/* Start and stop queueing a watch's events. Queued events are still delivered. */
void vxc_feed_attach_watch(struct vxc_subscriber *subscriber, struct vxc_watch *watch);
void vxc_feed_detach_watch(struct vxc_watch *watch); /* no-op if not attached */
/* Queues the newest event. The caller has just incremented feed.stats.sequence. */
void vxc_feed_publish(struct vxc_fsm *fsm, struct vxc_event_chain *chain,
                      struct vxc_event_record *record);
void vxc_feed_publish_to_subscriber(struct vxc_subscriber *subscriber,
                                    struct vxc_event_record *record);
void vxc_subscriber_on_session_freed(struct vxc_subscriber *subscriber);
/* Take and drop a reference to an event. While such a reference exists, its size counts as
 * backlog. */
void vxc_feed_retain_record(struct vxc_feed *feed, struct vxc_event_record *record);
void vxc_feed_release_record(struct vxc_feed *feed, struct vxc_event_record *record);

/* ---- feed_lists.c: coalescing for subscribers that receive full lists ---- */

struct vxc_coalesced_list;

struct vxc_coalesced_address_lists {
    struct vxc_coalesced_list *by_address;
    TAILQ_HEAD(, vxc_coalesced_list) pending; /* not yet sent, in the order of their events */
};

/* Schedules sending the list of the event's address; `sequence` is the event's. Returns false if
 * the pending lists must be sent first. */
bool vxc_coalesced_lists_add(struct vxc_fsm *fsm, struct vxc_coalesced_address_lists *lists,
                             struct vxc_event_record *record, uint64_t watch, uint64_t sequence,
                             bool replayed);
/* Dequeues the first pending list and returns a new reference to its event; NULL while its address
 * is being changed. */
struct vxc_event_record *vxc_coalesced_lists_take(struct vxc_fsm *fsm,
                                                  struct vxc_coalesced_address_lists *lists,
                                                  uint64_t *watch);
void vxc_coalesced_lists_clear(struct vxc_fsm *fsm, struct vxc_coalesced_address_lists *lists);
/* Whether to skip a members event, because sending the full node list of every event since then to
 * its `readers` watchers would take too many bytes. */
bool vxc_should_skip_stale_member_list(const struct vxc_fsm *fsm, const struct vxc_event *event,
                                       uint32_t readers);

/* ---- watch_replay.c: incremental replay of the events that a session missed ---- */

struct vxc_watch_replay;

/* Returns VXC_ERESYNC if the history lacks some missed events. *replay is NULL if there is nothing
 * to replay. */
[[nodiscard]] int vxc_watch_replay_create(struct vxc_fsm *fsm, struct vxc_session *session,
                                          uint64_t id, uint64_t last_index,
                                          struct vxc_watch_replay **replay);
void vxc_watch_replay_free(struct vxc_watch_replay *replay);
/* VXC_FEED_EVENT with the next event, borrowed until pop, and its watch (NULL for an event to the
 * session itself); VXC_FEED_AGAIN, VXC_FEED_EMPTY or VXC_FEED_LOST. */
enum vxc_feed_status vxc_watch_replay_peek(struct vxc_watch_replay *replay,
                                           struct vxc_event_record **record,
                                           const struct vxc_watch **watch);
void vxc_watch_replay_pop(struct vxc_watch_replay *replay);

#endif
