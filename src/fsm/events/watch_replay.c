/* Replays all events that a session missed, or reports that it cannot.
 *
 * A watch gets only the events after the position at which it was added. The index of the last
 * event to the session itself is stored in its lease, so after a restart, when the ring is empty,
 * only sessions that may have missed an event must resync.
 *
 * The history is read one event per step, because thousands of sessions resume together after a
 * failover. It may be trimmed between steps.
 */
#include "fsm/events/watch_internal.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/memory.h"

#include <stdlib.h>

/* Where missed events are read from: the in-memory ring, or the event rows of one namespace. */
struct event_source {
    bool is_ring;
    uint64_t namespace_id;
    uint64_t needed_after;          /* the session needs the events after this index */
    struct vxc_event_position from; /* where the search for `next` starts */
    struct vxc_event_record *next;  /* NULL: not yet searched */
    uint64_t complete_after;        /* the source's last dropped index when the replay started */
};

struct replay_watch {
    uint64_t topic_hash;
    uint64_t id;
};

struct vxc_watch_replay {
    struct vxc_fsm *fsm;
    uint64_t session;
    uint32_t removals;             /* the session's count of removed watches at the start */
    struct vxc_event_position end; /* events from here on arrive through the feed */
    struct event_source *sources;
    size_t source_count;
    struct replay_watch *watches; /* the session's watches; sorted at the first event */
    size_t watch_count;
    bool sorted;
    struct vxc_event_record *record; /* the event being replayed */
    uint64_t *recipients;            /* ids of its watches; 0 is the session itself */
    size_t recipient_count;
    size_t recipient_next;
};

static uint64_t source_last_dropped_index(const struct vxc_watch_replay *replay,
                                          const struct event_source *source)
{
    const struct vxc_watch_set *set = replay->fsm->watches;

    return source->is_ring ? set->ring.complete_after
                           : vxc_event_rows_last_dropped_index(&set->rows, source->namespace_id);
}

/* ---- starting ---- */

static void add_or_extend_event_source(struct vxc_watch_replay *replay, bool is_ring,
                                       uint64_t namespace_id, uint64_t after)
{
    struct event_source *source = replay->sources;

    while (source < replay->sources + replay->source_count &&
           (source->is_ring != is_ring || source->namespace_id != namespace_id)) {
        source++;
    }
    if (source == replay->sources + replay->source_count) {
        replay->sources =
            vxc_must_realloc(replay->sources, ++replay->source_count, sizeof *replay->sources);
        source = &replay->sources[replay->source_count - 1];
        *source = (struct event_source){is_ring, namespace_id, .needed_after = after};
    }
    source->needed_after = vxc_min_u64(source->needed_after, after);
}

/* Collects the session's watches. Returns false if an event that a watch needs has expired. */
static bool add_watches(struct vxc_watch_replay *replay, struct vxc_session *session,
                        uint64_t last_index)
{
    const size_t count =
        (size_t)vxc_session_owned_count(replay->fsm, replay->session, VXC_OWNED_WATCH);
    bool complete = true;

    replay->watches = vxc_must_calloc(count, sizeof *replay->watches);
    replay->recipients = vxc_must_calloc(count, sizeof *replay->recipients);
    for (const struct vxc_watch *watch = LIST_FIRST(&vxc_session_watches(session)->list);
         watch != NULL; watch = LIST_NEXT(watch, of_session)) {
        const bool is_ring = !vxc_watch_kind_stores_events_as_rows(watch->topic->kind);
        const uint64_t before = watch->added.index == 0 ? 0 : watch->added.index - 1;
        const uint64_t after = vxc_max_u64(before, last_index);

        vxc_check(replay->watch_count < count);
        replay->watches[replay->watch_count++] =
            (struct replay_watch){watch->topic->hash, watch->id};
        add_or_extend_event_source(replay, is_ring, is_ring ? 0 : watch->topic->namespace_id,
                                   after);
        complete =
            complete && watch->topic->history.expired_index <= after &&
            (watch->detail != VXC_DETAIL_OLD_VALUE || watch->topic->old_value_lost_index <= after);
    }
    return complete;
}

int vxc_watch_replay_create(struct vxc_fsm *fsm, struct vxc_session *session, uint64_t id,
                            uint64_t last_index, struct vxc_watch_replay **created)
{
    struct vxc_watch_replay *replay = vxc_must_calloc(1, sizeof *replay);
    /* A last_index above the applied index comes from a different log history. */
    bool complete = last_index <= fsm->applied_index;

    replay->fsm = fsm;
    replay->session = id;
    replay->removals = vxc_session_watches(session)->removals;
    replay->end = (struct vxc_event_position){fsm->applied_index + 1, fsm->ordinal};
    fsm->watches->replays++;
    complete = add_watches(replay, session, last_index) && complete;
    if (vxc_session_last_event_index(session) > last_index) {
        add_or_extend_event_source(replay, true, 0, last_index);
        complete = complete && vxc_session_watches(session)->history.expired_index <= last_index;
    }
    for (size_t i = 0; i < replay->source_count; i++) {
        struct event_source *source = &replay->sources[i];

        source->from = (struct vxc_event_position){
            source->needed_after + 1, source->is_ring && VXC_PLANTED(lost_watch_event)};
        source->complete_after = source_last_dropped_index(replay, source);
        complete = complete && source->complete_after <= source->needed_after;
    }
    complete = complete || VXC_PLANTED(resync_not_told);
    if (!complete || replay->source_count == 0) {
        vxc_watch_replay_free(replay);
        replay = NULL;
    }
    *created = replay;
    return complete ? 0 : VXC_ERESYNC;
}

void vxc_watch_replay_free(struct vxc_watch_replay *replay)
{
    if (replay == NULL) {
        return;
    }
    for (size_t i = 0; i < replay->source_count; i++) {
        vxc_event_record_release(replay->sources[i].next);
    }
    vxc_event_record_release(replay->record);
    replay->fsm->watches->replays--;
    vxc_free(replay->sources);
    vxc_free(replay->watches);
    vxc_free(replay->recipients);
    vxc_free(replay);
}

/* ---- the recipients of an event ---- */

/* also compares struct replay_watch, whose first member is a u64 */
static int compare_u64(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a;
    const uint64_t right = *(const uint64_t *)b;

    return left < right ? -1 : left > right;
}

/* Adds `watch` if it watches `topic` or, when `keys` is set, one of its keys. */
static void add_recipient(struct vxc_watch_replay *replay, const struct vxc_watch *watch,
                          const struct vxc_topic *topic, bool keys)
{
    if ((watch->topic == topic || (keys && watch->topic->object == topic)) &&
        !vxc_event_is_before(vxc_event_position_of(&replay->record->event), watch->added)) {
        replay->recipients[replay->recipient_count++] = watch->id;
    }
}

static void add_recipients(struct vxc_watch_replay *replay, const struct vxc_topic *topic,
                           bool keys)
{
    size_t low = 0;
    size_t high = keys ? 0 : replay->watch_count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (replay->watches[middle].topic_hash < topic->hash) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < replay->watch_count && (keys || replay->watches[low].topic_hash == topic->hash);
         low++) {
        add_recipient(replay, vxc_watch_find(replay->fsm->watches, replay->watches[low].id), topic,
                      keys);
        replay->fsm->extra_work++;
    }
}

static void find_recipients(struct vxc_watch_replay *replay)
{
    const struct vxc_topics *topics = &replay->fsm->watches->topics;
    const struct vxc_event *event = &replay->record->event;
    const bool all_keys = vxc_event_concerns_all_keys(event);

    replay->recipient_count = replay->recipient_next = 0;
    if (event->kind == 0) {
        replay->recipients[0] = 0;
        replay->recipient_count = event->session == replay->session;
        return;
    }
    if (!replay->sorted) {
        qsort(replay->watches, replay->watch_count, sizeof *replay->watches, compare_u64);
        replay->sorted = true;
    }
    for (const struct vxc_topic *topic = vxc_topic_next_matching_event(topics, event, NULL);
         topic != NULL;
         topic = all_keys ? NULL : vxc_topic_next_matching_event(topics, event, topic)) {
        add_recipients(replay, topic, all_keys);
    }
    qsort(replay->recipients, replay->recipient_count, sizeof *replay->recipients, compare_u64);
}

/* ---- reading ---- */

/* Finds the next event of a source. Returns false if it may have been dropped. */
static bool find_next_event(struct vxc_watch_replay *replay, struct event_source *source)
{
    struct vxc_watch_set *set = replay->fsm->watches;
    const uint64_t now = source_last_dropped_index(replay, source);

    if (source->next != NULL || !vxc_event_is_before(source->from, replay->end)) {
        return true;
    }
    if (now != source->complete_after && now >= source->from.index) {
        return false;
    }
    source->next = source->is_ring ? vxc_event_ring_find(&set->ring, source->from)
                                   : vxc_event_rows_find(replay->fsm, &set->rows,
                                                         source->namespace_id, source->from);
    if (source->next == NULL ||
        !vxc_event_is_before(vxc_event_position_of(&source->next->event), replay->end)) {
        vxc_event_record_release(source->next);
        source->next = NULL;
        source->from = replay->end;
    }
    return replay->fsm->corruption.code == 0;
}

/* Reads the next event, merging the sources by position. */
static enum vxc_feed_status read_next(struct vxc_watch_replay *replay)
{
    struct event_source *first = NULL;

    for (size_t i = 0; i < replay->source_count; i++) {
        struct event_source *source = &replay->sources[i];

        if (!find_next_event(replay, source)) {
            return VXC_FEED_LOST;
        }
        if (source->next != NULL &&
            (first == NULL || vxc_event_is_before(vxc_event_position_of(&source->next->event),
                                                  vxc_event_position_of(&first->next->event)))) {
            first = source;
        }
    }
    if (first == NULL) {
        return VXC_FEED_EMPTY;
    }
    vxc_event_record_release(replay->record);
    replay->record = first->next;
    first->next = NULL;
    first->from = vxc_event_position_of(&replay->record->event);
    first->from.ordinal++;
    find_recipients(replay);
    return VXC_FEED_AGAIN;
}

/* A replay fails otherwise, because a removed watch's missed events cannot be identified. */
static bool no_watch_was_removed(const struct vxc_watch_replay *replay)
{
    struct vxc_session *session = vxc_session_find_unmarked(replay->fsm, replay->session);

    return session != NULL && vxc_session_watches(session)->removals == replay->removals;
}

enum vxc_feed_status vxc_watch_replay_peek(struct vxc_watch_replay *replay,
                                           struct vxc_event_record **record,
                                           const struct vxc_watch **watch)
{
    if (!no_watch_was_removed(replay)) {
        return VXC_FEED_LOST;
    }
    if (replay->recipient_next == replay->recipient_count) {
        return read_next(replay);
    }
    *record = replay->record;
    *watch = vxc_watch_find(replay->fsm->watches, replay->recipients[replay->recipient_next]);
    return VXC_FEED_EVENT;
}

void vxc_watch_replay_pop(struct vxc_watch_replay *replay)
{
    replay->recipient_next++;
}
