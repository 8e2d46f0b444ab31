/* Full lists, for subscribers that do not take deltas.
 *
 * A run of registration events is reduced to the last one of each address and watch. The list that
 * is sent for it is the current one, which also covers later events that are still queued. Those
 * are skipped, so a subscriber that is far behind gets each list once. */
#include "fsm/events/watch_internal.h"

#include "base/planted.h"
#include "fsm/memory.h"
#include "fsm/registry/node_list.h"
#include "fsm/registry/registration.h"
#include "fsm/sessions/marked_sessions.h"

struct vxc_coalesced_list {
    struct vxc_event_record *record; /* event of the pending list; NULL if none */
    uint64_t covered;                /* a sent list covers the events up to this sequence */
    bool replayed; /* `record` was replayed, so the client may drop it as a duplicate */
    TAILQ_ENTRY(vxc_coalesced_list) of_pending;
    UT_hash_handle hh;
    uint8_t key[]; /* watch id u64, address */
};

static void drop_record(struct vxc_feed *feed, struct vxc_coalesced_address_lists *lists,
                        struct vxc_coalesced_list *list)
{
    if (list->record != NULL) {
        TAILQ_REMOVE(&lists->pending, list, of_pending);
        vxc_feed_release_record(feed, list->record);
        list->record = NULL;
    }
}

void vxc_coalesced_lists_clear(struct vxc_fsm *fsm, struct vxc_coalesced_address_lists *lists)
{
    struct vxc_feed *feed = &fsm->watches->feed;
    struct vxc_coalesced_list *list = lists->by_address;

    HASH_CLEAR(hh, lists->by_address);
    while (list != NULL) {
        struct vxc_coalesced_list *next = list->hh.next;

        drop_record(feed, lists, list);
        feed->stats.bytes -= sizeof *list + list->hh.keylen;
        vxc_free(list);
        list = next;
    }
}

bool vxc_coalesced_lists_add(struct vxc_fsm *fsm, struct vxc_coalesced_address_lists *lists,
                             struct vxc_event_record *record, uint64_t watch, uint64_t sequence,
                             bool replayed)
{
    struct vxc_feed *feed = &fsm->watches->feed;
    const struct vxc_slice address = record->event.name;
    const size_t key_size = 8 + address.size;
    struct vxc_coalesced_list *fresh = vxc_must_realloc(NULL, 1, sizeof *fresh + key_size);
    struct vxc_coalesced_list *list = NULL;

    vxc_store_u64(fresh->key, watch);
    memcpy(fresh->key + 8, address.data, address.size);
    HASH_FIND(hh, lists->by_address, fresh->key, key_size, list);
    if (list == NULL && HASH_COUNT(lists->by_address) == VXC_COALESCED_ADDRESSES_MAX) {
        if (!TAILQ_EMPTY(&lists->pending)) {
            vxc_free(fresh);
            return false;
        }
        vxc_coalesced_lists_clear(fsm, lists);
    }
    if (list == NULL) {
        list = fresh;
        list->record = NULL;
        list->covered = 0;
        HASH_ADD_KEYPTR(hh, lists->by_address, list->key, key_size, list);
        feed->stats.bytes += sizeof *list + key_size;
    } else {
        vxc_free(fresh);
    }
    if (sequence > list->covered) {
        drop_record(feed, lists, list);
        list->record = record;
        list->replayed = replayed;
        vxc_feed_retain_record(feed, record);
        TAILQ_INSERT_TAIL(&lists->pending, list, of_pending);
    }
    return true;
}

struct vxc_event_record *vxc_coalesced_lists_take(struct vxc_fsm *fsm,
                                                  struct vxc_coalesced_address_lists *lists,
                                                  uint64_t *watch)
{
    struct vxc_feed *feed = &fsm->watches->feed;
    struct vxc_coalesced_list *list = TAILQ_FIRST(&lists->pending);
    struct vxc_event_record *record = list->record;

    if (record->event.view.data == NULL) {
        if (vxc_address_is_being_edited(fsm, record->event.namespace_id, record->event.name)) {
            return NULL;
        }
        if (!list->replayed || VXC_PLANTED(replayed_list_covers)) {
            list->covered = feed->stats.sequence + VXC_PLANTED(list_covers_next_event);
        }
    }
    *watch = vxc_load_u64(list->key);
    (void)vxc_event_record_retain(record);
    drop_record(feed, lists, list);
    return record;
}

bool vxc_should_skip_stale_member_list(const struct vxc_fsm *fsm, const struct vxc_event *event,
                                       uint32_t readers)
{
    const struct vxc_node_list *nodes = vxc_node_list_find(fsm->nodes, event->namespace_id);

    if (nodes == NULL) {
        return true; /* the namespace was removed */
    }
    const uint64_t behind = nodes->epoch - (uint64_t)event->number;
    const uint64_t count = event->count > nodes->count ? event->count : nodes->count;
    /* Assumes that the ids of nodes that have since left are as long as the event's node id. */
    const uint64_t size = nodes->view_size + (count - nodes->count) * (4 + event->key.size);

    return readers > 0 && behind > VXC_MEMBER_LIST_BYTES_MAX / readers / size;
}

struct vxc_slice vxc_fsm_node_ids_at_epoch(struct vxc_fsm *fsm, uint64_t namespace_id,
                                           uint64_t epoch, struct vxc_buffer *buffer)
{
    static const struct vxc_node_list none;
    const struct vxc_node_list *nodes = vxc_node_list_find(fsm->nodes, namespace_id);

    fsm->extra_work +=
        vxc_node_list_encode_at_epoch(nodes != NULL ? nodes : &none, epoch, buffer) / 16;
    if (vxc_sessions_have_marks(fsm)) {
        vxc_nodes_omit_marked(fsm, namespace_id, buffer);
    }
    fsm->extra_work += buffer->size / VXC_WORK_UNIT_BYTES;
    return vxc_buffer_slice(buffer);
}

struct vxc_slice vxc_fsm_event_full_list(struct vxc_fsm *fsm, const struct vxc_event *event,
                                         struct vxc_buffer *buffer)
{
    if (event->view.data != NULL) {
        return event->view;
    }
    return event->kind == VXC_WATCH_REGISTRATIONS
               ? vxc_registration_encode_list(fsm, event->namespace_id, event->name, buffer)
               : vxc_fsm_node_ids_at_epoch(fsm, event->namespace_id, (uint64_t)event->number,
                                           buffer);
}
