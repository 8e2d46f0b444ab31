#include "recipients.h"

#include "fsm/events/watch_internal.h"
#include "fsm/memory.h"

#include <stdlib.h>

static void give(struct vxc_fsm *fsm, const struct vxc_event *e, const struct vxc_watch *watch,
                 void *data, recipient_cb *each)
{
    const bool has_view = vxc_watch_kind_stores_events_as_rows(e->kind);
    struct vxc_buffer view = {0};
    const struct received_event received = {
        .type = e->type,
        .kind = e->kind,
        .index = e->index,
        .ordinal = e->ordinal,
        .session = watch != NULL ? watch->session : e->session,
        .watch = watch != NULL ? watch->id : 0,
        .ticket = e->ticket,
        .token = e->token,
        .number = e->number,
        .name = e->name,
        .key = e->key,
        .value = e->value,
        .view = has_view ? vxc_fsm_event_full_list(fsm, e, &view) : e->view,
        .is_delta = has_view && e->view.data == NULL,
    };

    each(data, &received);
    vxc_buffer_free(&view);
}

static bool concerns(const struct vxc_event *e, const struct vxc_watch *watch)
{
    const struct vxc_topic *topic = watch->topic;
    const struct vxc_topic *object = topic->object != NULL ? topic->object : topic;

    return !watch->muted && topic->kind == e->kind && topic->namespace_id == e->namespace_id &&
           (vxc_watch_kind_stores_events_as_rows(e->kind) ||
            vxc_slice_equal(object->name, e->name)) &&
           (topic == object || vxc_event_concerns_all_keys(e) ||
            vxc_slice_equal(topic->name, e->kind == VXC_WATCH_REGISTRATIONS ? e->name : e->key));
}

static int compare_ids(const void *a, const void *b)
{
    const uint64_t left = *(const uint64_t *)a;
    const uint64_t right = *(const uint64_t *)b;

    return left < right ? -1 : left > right;
}

void recipients_each(struct vxc_fsm *fsm, const struct vxc_event *event, void *data,
                     recipient_cb *each)
{
    uint64_t *ids;
    size_t count = 0;

    if (event->kind == 0) {
        give(fsm, event, NULL, data, each);
        return;
    }
    ids = vxc_must_calloc(HASH_COUNT(fsm->watches->by_id), sizeof *ids);
    for (const struct vxc_watch *watch = fsm->watches->by_id; watch != NULL;
         watch = watch->hh.next) {
        if (concerns(event, watch)) {
            ids[count++] = watch->id;
        }
    }
    qsort(ids, count, sizeof *ids, compare_ids);
    for (size_t i = 0; i < count; i++) {
        give(fsm, event, vxc_watch_find(fsm->watches, ids[i]), data, each);
    }
    vxc_free(ids);
}

int recipients_replay(struct vxc_fsm *fsm, uint64_t session, uint64_t last_index, void *data,
                      recipient_cb *each)
{
    enum vxc_feed_status status = VXC_FEED_AGAIN;
    struct vxc_watch_replay *replay = NULL;
    int rv = VXC_ESESSION;

    if (vxc_session_is_live(fsm, session)) {
        rv = vxc_watch_replay_create(fsm, vxc_session_find(fsm, session), session, last_index,
                                     &replay);
    }
    while (replay != NULL && status != VXC_FEED_EMPTY) {
        struct vxc_event_record *record;
        const struct vxc_watch *watch;

        status = vxc_watch_replay_peek(replay, &record, &watch);
        vxc_check(status != VXC_FEED_LOST);
        if (status == VXC_FEED_EVENT) {
            give(fsm, &record->event, watch, data, each);
            vxc_watch_replay_pop(replay);
        }
    }
    vxc_watch_replay_free(replay);
    return rv;
}
