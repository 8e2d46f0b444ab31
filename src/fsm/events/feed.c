/* A chain is a singly linked list of events. A link lives while a cursor is at it or before it, so
 * the chain shrinks from the front as its slowest reader advances. A cursor is either idle in its
 * chain, or in the heap of its subscriber. */
#include "fsm/events/watch_internal.h"

#include "fsm/memory.h"

enum { HEAP_CAPACITY_INITIAL = 4 };

struct vxc_feed_link {
    struct vxc_event_record *record;
    uint64_t sequence;
    struct vxc_feed_link *next;
    struct vxc_event_chain *chain; /* set only in the chain's tail */
    size_t references;             /* from cursors and the previous link */
};

struct vxc_feed_cursor {
    struct vxc_subscriber *subscriber;
    struct vxc_event_chain *chain; /* NULL once closed: it is freed after delivering up to `last` */
    struct vxc_feed_link *link;    /* the next to deliver; NULL while idle */
    struct vxc_watch_replay *replay; /* owned; used instead of chain and link */
    uint64_t sequence;               /* with `watch`, the key in the heap */
    uint64_t watch;
    uint64_t last;
    uint32_t list_readers; /* chain->list_readers at the time when the cursor was closed */
    enum vxc_watch_old_value_mode detail;
    bool keyed;       /* its watch selects one key */
    bool reads_lists; /* counted in chain->list_readers */
    LIST_ENTRY(vxc_feed_cursor) of_idle;
};

struct vxc_subscriber {
    struct vxc_fsm *fsm;
    void *owner;
    uint64_t session; /* 0 while stopped */
    bool deltas;
    bool ready;
    TAILQ_ENTRY(vxc_subscriber) of_ready;
    struct vxc_feed_cursor **heap; /* min-heap by (sequence, watch) */
    size_t count;
    size_t capacity;
    struct vxc_event_chain session_chain; /* events to the session itself */
    struct vxc_feed_cursor *session_cursor;
    struct vxc_coalesced_address_lists lists;
    bool sending_lists;   /* the coalesced lists are being sent; stays true until none is pending */
    uint64_t lists_since; /* sequence of the oldest event coalesced into the pending lists */
    struct vxc_event_record *current; /* the event last pulled */
};

static struct vxc_feed *feed_of(const struct vxc_subscriber *subscriber)
{
    return &subscriber->fsm->watches->feed;
}

const struct vxc_feed_stats *vxc_feed_stats(const struct vxc_fsm *fsm)
{
    return &fsm->watches->feed.stats;
}

void vxc_feed_limit_old_values(struct vxc_fsm *fsm, uint64_t bytes)
{
    fsm->watches->feed.old_value_bytes_max = bytes;
}

/* ---- links ---- */

void vxc_feed_retain_record(struct vxc_feed *feed, struct vxc_event_record *record)
{
    if (vxc_event_record_retain(record)->queued++ == 0) {
        feed->stats.bytes += record->size;
        feed->stats.queued_total += record->size;
    }
}

void vxc_feed_release_record(struct vxc_feed *feed, struct vxc_event_record *record)
{
    if (--record->queued == 0) {
        feed->stats.bytes -= record->size;
    }
    vxc_event_record_release(record);
}

static void link_release(struct vxc_feed *feed, struct vxc_feed_link *link)
{
    while (link != NULL && --link->references == 0) {
        struct vxc_feed_link *next = link->next;

        if (link->chain != NULL) {
            link->chain->tail = NULL;
        }
        vxc_feed_release_record(feed, link->record);
        feed->stats.bytes -= sizeof *link;
        vxc_free(link);
        link = next;
    }
}

void vxc_event_chain_deinit(struct vxc_event_chain *chain)
{
    vxc_check(LIST_EMPTY(&chain->idle));
    if (chain->tail != NULL) {
        chain->tail->chain = NULL;
    }
}

/* ---- the heap of a subscriber ---- */

static bool is_before(const struct vxc_feed_cursor *a, const struct vxc_feed_cursor *b)
{
    return a->sequence != b->sequence ? a->sequence < b->sequence : a->watch < b->watch;
}

static void heap_push(struct vxc_subscriber *subscriber, struct vxc_feed_cursor *cursor)
{
    size_t at = subscriber->count++;

    if (at == subscriber->capacity) {
        subscriber->capacity = at == 0 ? HEAP_CAPACITY_INITIAL : 2 * at;
        subscriber->heap = vxc_must_realloc(subscriber->heap, subscriber->capacity,
                                            sizeof(struct vxc_feed_cursor *));
    }
    for (; at > 0 && is_before(cursor, subscriber->heap[(at - 1) / 2]); at = (at - 1) / 2) {
        subscriber->heap[at] = subscriber->heap[(at - 1) / 2];
    }
    subscriber->heap[at] = cursor;
    if (subscriber->count == 1) {
        vxc_subscriber_set_ready(subscriber, false);
    }
}

/* Replaces the root with `cursor` and restores the heap order. */
static void heap_replace_first(struct vxc_subscriber *subscriber, struct vxc_feed_cursor *cursor)
{
    struct vxc_feed_cursor **heap = subscriber->heap;
    size_t at = 0;

    for (size_t child = 1; child < subscriber->count; child = 2 * at + 1) {
        child += child + 1 < subscriber->count && is_before(heap[child + 1], heap[child]);
        if (!is_before(heap[child], cursor)) {
            break;
        }
        heap[at] = heap[child];
        at = child;
    }
    heap[at] = cursor;
}

static void heap_pop(struct vxc_subscriber *subscriber)
{
    subscriber->count--;
    heap_replace_first(subscriber, subscriber->heap[subscriber->count]);
}

/* ---- cursors ---- */

static struct vxc_feed_cursor *cursor_open(struct vxc_subscriber *subscriber,
                                           struct vxc_event_chain *chain, uint64_t watch)
{
    struct vxc_feed_cursor *cursor = vxc_must_calloc(1, sizeof *cursor);

    cursor->subscriber = subscriber;
    cursor->chain = chain;
    cursor->watch = watch;
    cursor->last = UINT64_MAX;
    cursor->reads_lists = !subscriber->deltas;
    chain->list_readers += cursor->reads_lists;
    LIST_INSERT_HEAD(&chain->idle, cursor, of_idle);
    return cursor;
}

static void cursor_free(struct vxc_feed_cursor *cursor)
{
    link_release(feed_of(cursor->subscriber), cursor->link);
    vxc_watch_replay_free(cursor->replay);
    vxc_free(cursor);
}

static void cursor_close(struct vxc_feed_cursor *cursor)
{
    cursor->list_readers = cursor->chain->list_readers;
    cursor->chain->list_readers -= cursor->reads_lists;
    cursor->chain = NULL;
    cursor->last = feed_of(cursor->subscriber)->stats.sequence;
    if (cursor->link == NULL) {
        LIST_REMOVE(cursor, of_idle);
        cursor_free(cursor);
    }
}

/* Moves the first cursor of the heap past its event. */
static void advance_first_cursor(struct vxc_subscriber *subscriber)
{
    struct vxc_feed_cursor *cursor = subscriber->heap[0];
    struct vxc_feed_link *done = cursor->link;

    if (cursor->replay != NULL) {
        vxc_watch_replay_pop(cursor->replay);
        return;
    }
    cursor->link = done->next != NULL && done->next->sequence <= cursor->last ? done->next : NULL;
    if (cursor->link != NULL) {
        cursor->link->references++;
        cursor->sequence = cursor->link->sequence;
        heap_replace_first(subscriber, cursor);
    } else if (cursor->chain != NULL) {
        heap_pop(subscriber);
        LIST_INSERT_HEAD(&cursor->chain->idle, cursor, of_idle);
    } else {
        heap_pop(subscriber);
        cursor_free(cursor);
    }
    link_release(feed_of(subscriber), done);
}

void vxc_feed_attach_watch(struct vxc_subscriber *subscriber, struct vxc_watch *watch)
{
    watch->cursor = cursor_open(subscriber, &watch->topic->chain, watch->id);
    watch->cursor->keyed = watch->topic->object != NULL;
    watch->cursor->detail = watch->detail;
}

void vxc_feed_detach_watch(struct vxc_watch *watch)
{
    if (watch->cursor != NULL) {
        cursor_close(watch->cursor);
        watch->cursor = NULL;
    }
}

/* ---- publishing ---- */

void vxc_feed_publish(struct vxc_fsm *fsm, struct vxc_event_chain *chain,
                      struct vxc_event_record *record)
{
    struct vxc_feed *feed = &fsm->watches->feed;
    struct vxc_feed_link *link;

    fsm->extra_work++;
    if (chain->tail == NULL && LIST_EMPTY(&chain->idle)) {
        return; /* no subscriber, as on every follower */
    }
    link = vxc_must_realloc(NULL, 1, sizeof *link);
    *link =
        (struct vxc_feed_link){.record = record, .sequence = feed->stats.sequence, .chain = chain};
    vxc_feed_retain_record(feed, record);
    feed->stats.bytes += sizeof *link;
    if (chain->tail != NULL) {
        chain->tail->chain = NULL;
        chain->tail->next = link;
        link->references++;
    }
    chain->tail = link;
    for (struct vxc_feed_cursor *cursor = LIST_FIRST(&chain->idle); cursor != NULL;
         cursor = LIST_NEXT(cursor, of_idle)) {
        cursor->link = link;
        cursor->sequence = link->sequence;
        link->references++;
        heap_push(cursor->subscriber, cursor);
        fsm->extra_work++;
    }
    LIST_INIT(&chain->idle);
}

void vxc_feed_publish_to_subscriber(struct vxc_subscriber *subscriber,
                                    struct vxc_event_record *record)
{
    vxc_feed_publish(subscriber->fsm, &subscriber->session_chain, record);
    vxc_subscriber_set_ready(subscriber, true);
}

/* ---- readiness ---- */

static void clear_ready(struct vxc_subscriber *subscriber)
{
    if (subscriber->ready) {
        subscriber->ready = false;
        TAILQ_REMOVE(&feed_of(subscriber)->ready, subscriber, of_ready);
        feed_of(subscriber)->stats.ready--;
    }
}

void vxc_subscriber_set_ready(struct vxc_subscriber *subscriber, bool urgent)
{
    struct vxc_feed *feed = feed_of(subscriber);

    if (urgent) {
        clear_ready(subscriber);
        TAILQ_INSERT_HEAD(&feed->ready, subscriber, of_ready);
    } else if (!subscriber->ready) {
        TAILQ_INSERT_TAIL(&feed->ready, subscriber, of_ready);
    }
    feed->stats.ready += !subscriber->ready;
    subscriber->ready = true;
}

void *vxc_feed_pop_ready_subscriber(struct vxc_fsm *fsm)
{
    struct vxc_subscriber *subscriber = TAILQ_FIRST(&fsm->watches->feed.ready);

    if (subscriber == NULL) {
        return NULL;
    }
    clear_ready(subscriber);
    return subscriber->owner;
}

/* ---- subscribers ---- */

struct vxc_subscriber *vxc_subscriber_create(struct vxc_fsm *fsm, void *owner)
{
    struct vxc_subscriber *subscriber = vxc_must_calloc(1, sizeof *subscriber);

    subscriber->fsm = fsm;
    subscriber->owner = owner;
    subscriber->session_cursor = cursor_open(subscriber, &subscriber->session_chain, 0);
    TAILQ_INIT(&subscriber->lists.pending);
    return subscriber;
}

void vxc_subscriber_free(struct vxc_subscriber *subscriber)
{
    if (subscriber == NULL) {
        return;
    }
    vxc_subscriber_stop(subscriber);
    cursor_close(subscriber->session_cursor);
    for (size_t i = 0; i < subscriber->count; i++) {
        cursor_free(subscriber->heap[i]);
    }
    vxc_coalesced_lists_clear(subscriber->fsm, &subscriber->lists);
    vxc_event_record_release(subscriber->current);
    clear_ready(subscriber);
    vxc_free(subscriber->heap);
    vxc_free(subscriber);
}

void vxc_subscriber_set_accepts_deltas(struct vxc_subscriber *subscriber, bool deltas)
{
    subscriber->deltas = deltas;
}

static struct vxc_session_watches *watches_of(const struct vxc_subscriber *subscriber)
{
    return vxc_session_watches(vxc_session_find(subscriber->fsm, subscriber->session));
}

void vxc_subscriber_start(struct vxc_subscriber *subscriber, uint64_t session)
{
    struct vxc_session_watches *watches;

    vxc_check(vxc_session_is_live(subscriber->fsm, session));
    vxc_subscriber_stop(subscriber);
    subscriber->session = session;
    watches = watches_of(subscriber);
    vxc_check(watches->subscriber == NULL);
    watches->subscriber = subscriber;
    for (struct vxc_watch *watch = LIST_FIRST(&watches->list); watch != NULL;
         watch = LIST_NEXT(watch, of_session)) {
        vxc_feed_attach_watch(subscriber, watch);
    }
}

int vxc_subscriber_replay(struct vxc_subscriber *subscriber, uint64_t last_index)
{
    struct vxc_fsm *fsm = subscriber->fsm;
    struct vxc_watch_replay *replay = NULL;
    const int rv = vxc_watch_replay_create(fsm, vxc_session_find(fsm, subscriber->session),
                                           subscriber->session, last_index, &replay);

    if (replay != NULL) {
        struct vxc_feed_cursor *cursor = vxc_must_calloc(1, sizeof *cursor);

        /* The replay sorts after all queued events and before all future ones. */
        *cursor = (struct vxc_feed_cursor){.subscriber = subscriber,
                                           .replay = replay,
                                           .sequence = ++feed_of(subscriber)->stats.sequence};
        heap_push(subscriber, cursor);
    }
    return rv;
}

void vxc_subscriber_stop(struct vxc_subscriber *subscriber)
{
    struct vxc_session_watches *watches;

    if (subscriber->session == 0) {
        return;
    }
    watches = watches_of(subscriber);
    for (struct vxc_watch *watch = LIST_FIRST(&watches->list); watch != NULL;
         watch = LIST_NEXT(watch, of_session)) {
        vxc_feed_detach_watch(watch);
    }
    watches->subscriber = NULL;
    subscriber->session = 0;
}

void vxc_subscriber_on_session_freed(struct vxc_subscriber *subscriber)
{
    subscriber->session = 0;
}

uint64_t vxc_subscriber_oldest_queued_sequence(const struct vxc_subscriber *subscriber)
{
    if (!TAILQ_EMPTY(&subscriber->lists.pending)) {
        return subscriber->lists_since;
    }
    return subscriber->count > 0 ? subscriber->heap[0]->sequence : UINT64_MAX;
}

/* ---- pulling ---- */

/* The event at the root of the cursor heap. */
struct next_event {
    struct vxc_event_record *record;
    uint64_t watch;
    /* watchers that need this event's full list; 0 if the event must not be skipped */
    uint32_t list_readers;
    enum vxc_watch_old_value_mode detail;
};

static enum vxc_feed_status peek_next_event(struct vxc_subscriber *subscriber,
                                            struct next_event *next)
{
    struct vxc_feed_cursor *cursor = subscriber->heap[0];
    const struct vxc_watch *watch = NULL;
    enum vxc_feed_status status;

    if (cursor->replay == NULL) {
        const uint32_t readers =
            cursor->chain != NULL ? cursor->chain->list_readers : cursor->list_readers;

        *next = (struct next_event){cursor->link->record, cursor->watch,
                                    cursor->keyed ? 0 : readers, cursor->detail};
        return next->detail == VXC_DETAIL_OLD_VALUE && next->record->event.old_value_lost
                   ? VXC_FEED_LOST
                   : VXC_FEED_EVENT;
    }
    status = vxc_watch_replay_peek(cursor->replay, &next->record, &watch);
    next->watch = watch != NULL ? watch->id : 0;
    next->detail = watch != NULL ? watch->detail : VXC_DETAIL_NONE;
    next->list_readers =
        watch != NULL && watch->topic->object == NULL ? watch->topic->chain.list_readers : 0;
    if (status == VXC_FEED_EMPTY) {
        heap_pop(subscriber);
        cursor_free(cursor);
        return VXC_FEED_AGAIN;
    }
    return status;
}

static enum vxc_feed_status pull_coalesced_list(struct vxc_subscriber *subscriber,
                                                struct vxc_event_delivery *delivery)
{
    subscriber->current =
        vxc_coalesced_lists_take(subscriber->fsm, &subscriber->lists, &delivery->watch);
    subscriber->sending_lists = !TAILQ_EMPTY(&subscriber->lists.pending);
    if (subscriber->current == NULL) {
        return VXC_FEED_WAIT;
    }
    delivery->event = &subscriber->current->event;
    delivery->as_list = true;
    delivery->detail = VXC_DETAIL_NONE;
    return VXC_FEED_EVENT;
}

enum vxc_feed_status vxc_subscriber_pull(struct vxc_subscriber *subscriber, uint64_t until,
                                         struct vxc_event_delivery *delivery)
{
    const bool has_lists = !TAILQ_EMPTY(&subscriber->lists.pending);
    const bool has_event = subscriber->count > 0 && subscriber->heap[0]->sequence <= until;
    const struct vxc_event *event;
    enum vxc_feed_status status;
    struct next_event next;

    vxc_event_record_release(subscriber->current);
    subscriber->current = NULL;
    if (subscriber->sending_lists || (has_lists && !has_event)) {
        return pull_coalesced_list(subscriber, delivery);
    }
    if (!has_event) {
        if (subscriber->count == 0) {
            vxc_coalesced_lists_clear(subscriber->fsm, &subscriber->lists);
        }
        return VXC_FEED_EMPTY;
    }
    status = peek_next_event(subscriber, &next);
    if (status != VXC_FEED_EVENT) {
        return status;
    }
    event = &next.record->event;
    if (event->kind == VXC_WATCH_REGISTRATIONS &&
        (!subscriber->deltas || event->view.data != NULL)) {
        const uint64_t sequence = subscriber->heap[0]->sequence;

        if (!vxc_coalesced_lists_add(subscriber->fsm, &subscriber->lists, next.record, next.watch,
                                     sequence, subscriber->heap[0]->replay != NULL)) {
            return pull_coalesced_list(subscriber, delivery);
        }
        subscriber->lists_since = has_lists ? subscriber->lists_since : sequence;
        advance_first_cursor(subscriber);
        return VXC_FEED_AGAIN;
    }
    *delivery = (struct vxc_event_delivery){
        event, next.watch, event->kind == VXC_WATCH_MEMBERS && !subscriber->deltas, next.detail};
    if (delivery->as_list &&
        vxc_should_skip_stale_member_list(subscriber->fsm, event, next.list_readers)) {
        advance_first_cursor(subscriber);
        return VXC_FEED_AGAIN;
    }
    if (has_lists) {
        return pull_coalesced_list(subscriber, delivery);
    }
    subscriber->current = vxc_event_record_retain(next.record);
    advance_first_cursor(subscriber);
    return VXC_FEED_EVENT;
}
