/* The feed: events that await delivery. It is local to a node and not part of the state.
 *
 * Applying a command appends its event once to the queue (chain) of each watched object or key that
 * it concerns, and wakes the subscribers that had reached the end. Everything else happens when a
 * subscriber pulls, at its own pace: it merges the chains of its session's watches into the order
 * (index, ordinal, watch). The backlog therefore grows with the number of events, not with events
 * times watchers.
 *
 * A subscriber that does not take deltas gets full lists, and may get one in place of several:
 *   registrations  consecutive changes of an address are merged, and the list is the current one
 *   members        each event has its exact list, but old events are skipped when the lists of all
 *                  watchers would exceed VXC_MEMBER_LIST_BYTES_MAX
 *
 * Loop thread only. Out of memory is fatal, as everywhere in the state machine.
 */
#ifndef VXC_FSM_EVENTS_FEED_H
#define VXC_FSM_EVENTS_FEED_H

#include "fsm/fsm.h"

/* The events for one connection, which may serve several sessions one after another. */
struct vxc_subscriber;

struct vxc_feed_stats {
    uint64_t sequence;     /* number of the newest event; counts from 1 in each process */
    uint64_t bytes;        /* memory used by the backlog */
    uint64_t queued_total; /* total bytes of events ever queued */
    size_t ready;          /* subscribers that vxc_feed_pop_ready_subscriber() would return */
};
const struct vxc_feed_stats *vxc_feed_stats(const struct vxc_fsm *fsm);
/* An old value that would grow the backlog beyond `bytes` is dropped; its watchers must resync. */
void vxc_feed_limit_old_values(struct vxc_fsm *fsm, uint64_t bytes);

/* vxc_feed_pop_ready_subscriber() returns `owner`. Free the subscriber before the state machine. */
struct vxc_subscriber *vxc_subscriber_create(struct vxc_fsm *fsm, void *owner);
void vxc_subscriber_free(struct vxc_subscriber *subscriber); /* accepts NULL */
void vxc_subscriber_set_accepts_deltas(struct vxc_subscriber *subscriber, bool deltas);

/* Switches the subscriber to the future events of `session`, which must be live and have no
 * subscriber. Must not be called while an entry is paused. */
void vxc_subscriber_start(struct vxc_subscriber *subscriber, uint64_t session);
/* Call right after start, to also queue the session's events after `last_index`. If some are gone,
 * queues none and returns VXC_ERESYNC. */
[[nodiscard]] int vxc_subscriber_replay(struct vxc_subscriber *subscriber, uint64_t last_index);
/* Queues no further events. Those already queued can still be pulled. */
void vxc_subscriber_stop(struct vxc_subscriber *subscriber);

enum vxc_feed_status {
    VXC_FEED_EVENT,
    VXC_FEED_AGAIN, /* made progress, but has no event yet */
    VXC_FEED_EMPTY, /* nothing is queued up to sequence `until` */
    VXC_FEED_WAIT,  /* the next registration list is being changed by the paused log entry */
    /* a missed event or a requested old value was dropped: the client must resume its session
     * again */
    VXC_FEED_LOST,
};

/* What a map watch reports about an entry's previous state. Stored in the watch's row. */
enum vxc_watch_old_value_mode : uint8_t {
    VXC_DETAIL_NONE = 0,
    VXC_DETAIL_EXISTED = 1,
    VXC_DETAIL_OLD_VALUE = 2, /* implies VXC_DETAIL_EXISTED */
};

struct vxc_event_delivery {
    const struct vxc_event *event; /* borrowed until the subscriber's next call */
    uint64_t watch;                /* 0 for an event to the session itself */
    bool as_list;                  /* send the full list, from vxc_fsm_event_full_list() */
    enum vxc_watch_old_value_mode detail;
};

/* Takes one step of bounded cost towards the next event whose sequence is at most `until`. */
enum vxc_feed_status vxc_subscriber_pull(struct vxc_subscriber *subscriber, uint64_t until,
                                         struct vxc_event_delivery *delivery);
/* Sequence of the oldest queued event; UINT64_MAX when there is none. */
uint64_t vxc_subscriber_oldest_queued_sequence(const struct vxc_subscriber *subscriber);

/* Appends the subscriber to the ready queue, as its first queued event also does. `urgent` moves it
 * to the front, as does an event to the session itself. */
void vxc_subscriber_set_ready(struct vxc_subscriber *subscriber, bool urgent);
/* Pops the ready queue and returns that subscriber's owner; NULL if the queue is empty. */
void *vxc_feed_pop_ready_subscriber(struct vxc_fsm *fsm);

#endif
