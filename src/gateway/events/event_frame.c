/* Encodes state machine events as frames. The frames of one event differ only in their watch id, so
 * the event is encoded once and copied for each watcher.
 */
#include "base/check.h"
#include "base/memory.h"
#include "gateway/internal.h"

enum {
    /* offset of the watch id, after index and ordinal */
    WATCH_OFFSET = VXC_FRAME_HEADER_SIZE + 8 + 4,
    FRAME_BYTES_MAX = 8 * VXC_MIB, /* cache limit; fits the lists of a large deployment */
    FRAME_BYTES_IDLE = 1 * VXC_MIB,
};

static void build_data_event(const struct vxc_event *e, struct vxc_message *m)
{
    m->kind = VXC_KIND_EVENT_DATA;
    m->event_data = (struct vxc_msg_event_data){
        .index = e->index,
        .ordinal = e->ordinal,
        .kind = (uint8_t)e->kind,
        .type = (uint8_t)e->type,
        .name = e->name,
        .key = {.present = e->key.data != NULL, .bytes = e->key},
        .value = {.present = e->value.data != NULL, .bytes = e->value},
        .number = e->number,
        .token = e->token,
    };
}

static void build_change_event(const struct vxc_event *e, bool with_old_value,
                               struct vxc_message *m)
{
    m->kind = VXC_KIND_EVENT_CHANGE;
    m->event_change = (struct vxc_msg_event_change){
        .index = e->index,
        .ordinal = e->ordinal,
        .type = (uint8_t)e->type,
        .name = e->name,
        .key = {.present = e->key.data != NULL, .bytes = e->key},
        .value = {.present = e->value.data != NULL, .bytes = e->value},
        .existed = e->existed,
        .old_value = {.present = with_old_value && e->old_value.data != NULL,
                      .bytes = e->old_value},
    };
}

[[nodiscard]] static int build_members_event(struct vxc_gateway *g, const struct vxc_event *e,
                                             struct vxc_message *m)
{
    m->kind = VXC_KIND_EVENT_MEMBERS;
    m->event_members = (struct vxc_msg_event_members){
        .index = e->index,
        .ordinal = e->ordinal,
        .type = (uint8_t)e->type,
        .epoch = (uint64_t)e->number,
        .node_id = e->key,
        .info = e->value,
    };
    return vxc_list_read_items(vxc_fsm_event_full_list(g->options.fsm, e, &g->delivery.view),
                               &m->event_members.view);
}

static void build_members_delta(const struct vxc_event *e, struct vxc_message *m)
{
    m->kind = VXC_KIND_EVENT_MEMBERS_DELTA;
    m->event_members_delta = (struct vxc_msg_event_members_delta){
        .index = e->index,
        .ordinal = e->ordinal,
        .type = (uint8_t)e->type,
        .epoch = (uint64_t)e->number,
        .node_id = e->key,
        .info = e->value,
    };
}

[[nodiscard]] static int build_registrations_event(struct vxc_gateway *g, const struct vxc_event *e,
                                                   struct vxc_message *m)
{
    m->kind = VXC_KIND_EVENT_REGISTRATIONS;
    m->event_registrations = (struct vxc_msg_event_registrations){
        .index = e->index, .ordinal = e->ordinal, .address = e->name};
    return vxc_reply_encode_registrations(
        vxc_fsm_event_full_list(g->options.fsm, e, &g->delivery.view), &g->delivery.pairs[0],
        &m->event_registrations.registrations);
}

[[nodiscard]] static int build_registrations_delta(struct vxc_gateway *g, const struct vxc_event *e,
                                                   struct vxc_message *m)
{
    struct vxc_msg_event_registrations_delta *delta = &m->event_registrations_delta;
    int rv;

    m->kind = VXC_KIND_EVENT_REGISTRATIONS_DELTA;
    *delta = (struct vxc_msg_event_registrations_delta){
        .index = e->index, .ordinal = e->ordinal, .address = e->name};
    rv = vxc_reply_encode_registrations(e->key, &g->delivery.pairs[0], &delta->removed);
    return rv != 0 ? rv
                   : vxc_reply_encode_registrations(e->value, &g->delivery.pairs[1], &delta->added);
}

static void build_lock_event(const struct vxc_event *e, struct vxc_message *m)
{
    m->kind = VXC_KIND_EVENT_LOCK;
    m->event_lock = (struct vxc_msg_event_lock){
        .index = e->index,
        .ordinal = e->ordinal,
        .acquire_sequence = e->ticket,
        .type = (uint8_t)e->type,
        .lock = e->name,
        .token = e->token,
    };
}

static bool is_session_end(const struct vxc_event *e)
{
    return e->type == VXC_EVENT_SESSION_EXPIRED || e->type == VXC_EVENT_SESSION_CLOSED;
}

/* Omits the old value or, if there is none, the value. False if the event has neither. */
static bool drop_value_to_shrink_event(struct vxc_message *m)
{
    struct vxc_opt_bytes *part = NULL;

    if (m->kind == VXC_KIND_EVENT_CHANGE) {
        part =
            m->event_change.old_value.present ? &m->event_change.old_value : &m->event_change.value;
    } else if (m->kind == VXC_KIND_EVENT_DATA) {
        part = &m->event_data.value;
    }
    if (part == NULL || !part->present) {
        return false;
    }
    part->present = false;
    return true;
}

/* An event can exceed the frame limit even if its request did not; values are then omitted. */
[[nodiscard]] static int encode_event_to_fit_frame(struct vxc_message *m, struct vxc_buffer *out)
{
    int rv;

    do {
        rv = vxc_message_frame(m, VXC_FRAME_EVENT, 0, out);
    } while (rv == VXC_ETOOBIG && drop_value_to_shrink_event(m));
    return rv;
}

[[nodiscard]] static int encode_event(struct vxc_gateway *g,
                                      const struct vxc_event_delivery *delivery,
                                      struct vxc_buffer *out)
{
    const struct vxc_event *e = delivery->event;
    VXC_UNINITIALIZED struct vxc_message m;
    int rv = 0;

    if (e->kind == VXC_WATCH_REGISTRATIONS) {
        rv = delivery->as_list ? build_registrations_event(g, e, &m)
                               : build_registrations_delta(g, e, &m);
    } else if (e->kind == VXC_WATCH_MEMBERS && delivery->as_list) {
        rv = build_members_event(g, e, &m);
    } else if (e->kind == VXC_WATCH_MEMBERS) {
        build_members_delta(e, &m);
    } else if (delivery->detail != VXC_DETAIL_NONE) {
        build_change_event(e, delivery->detail == VXC_DETAIL_OLD_VALUE, &m);
    } else if (e->kind != 0) {
        build_data_event(e, &m);
    } else if (is_session_end(e)) {
        m.kind = VXC_KIND_EVENT_SESSION;
        m.event_session = (struct vxc_msg_event_session){.index = e->index,
                                                         .ordinal = e->ordinal,
                                                         .session = e->session,
                                                         .type = (uint8_t)e->type};
    } else {
        build_lock_event(e, &m);
    }
    return rv != 0 ? rv : encode_event_to_fit_frame(&m, out);
}

/* ---- frame cache ---- */

void vxc_event_frame_cache_free(struct vxc_gateway *g)
{
    for (size_t i = 0; g->delivery.frames != NULL && i < VXC_EVENT_FRAMES; i++) {
        vxc_buffer_free(&g->delivery.frames[i].bytes);
    }
    vxc_free(g->delivery.frames);
    g->delivery.frames = NULL;
    g->delivery.frame_bytes = 0;
    vxc_buffer_free(&g->delivery.view);
    vxc_buffer_free(&g->delivery.pairs[0]);
    vxc_buffer_free(&g->delivery.pairs[1]);
}

void vxc_event_frame_cache_trim(struct vxc_gateway *g)
{
    if (g->delivery.frame_bytes > FRAME_BYTES_IDLE) {
        vxc_event_frame_cache_free(g);
    }
}

/* 1 for a full list, otherwise the detail level. No event has both. */
static uint8_t encoding_variant(const struct vxc_event_delivery *delivery)
{
    return delivery->as_list ? 1 : (uint8_t)delivery->detail;
}

/* One entry's events get consecutive slots; an event's encodings are a third of the cache apart. */
static size_t frame_cache_slot(const struct vxc_event_delivery *delivery)
{
    const uint64_t first = delivery->event->index * UINT64_C(0x9e3779b97f4a7c15) >> 40;

    return (size_t)(first + delivery->event->ordinal +
                    (uint64_t)encoding_variant(delivery) * (VXC_EVENT_FRAMES / 3)) %
           VXC_EVENT_FRAMES;
}

/* Returns a watch event's frame with watch id 0, borrowed until the next call. */
[[nodiscard]] static int cached_frame(struct vxc_gateway *g,
                                      const struct vxc_event_delivery *delivery,
                                      struct vxc_slice *bytes)
{
    const struct vxc_event *e = delivery->event;
    const uint64_t version = delivery->as_list && e->kind == VXC_WATCH_REGISTRATIONS
                                 ? vxc_fsm_registrations_version(g->options.fsm)
                                 : 0;
    struct vxc_event_frame *frame =
        g->delivery.frames == NULL ? NULL : &g->delivery.frames[frame_cache_slot(delivery)];
    int rv = 0;

    if (frame == NULL || frame->index != e->index || frame->ordinal != e->ordinal ||
        frame->form != encoding_variant(delivery) || frame->version != version) {
        if (frame == NULL || g->delivery.frame_bytes > FRAME_BYTES_MAX) {
            vxc_event_frame_cache_free(g);
            g->delivery.frames = vxc_calloc(VXC_EVENT_FRAMES, sizeof *frame);
        }
        if (g->delivery.frames == NULL) {
            return VXC_ENOMEM;
        }
        frame = &g->delivery.frames[frame_cache_slot(delivery)];
        g->delivery.frame_bytes -= frame->bytes.capacity;
        vxc_buffer_clear(&frame->bytes);
        rv = encode_event(g, delivery, &frame->bytes);
        g->delivery.frame_bytes += frame->bytes.capacity;
        *frame = (struct vxc_event_frame){rv == 0 ? e->index : 0, e->ordinal,
                                          encoding_variant(delivery), version, frame->bytes};
    }
    *bytes = vxc_buffer_slice(&frame->bytes);
    return rv;
}

int vxc_event_frame_encode(struct vxc_gateway *g, const struct vxc_event_delivery *delivery,
                           struct vxc_buffer *out)
{
    const size_t start = out->size;
    struct vxc_slice frame;
    int rv;

    if (delivery->event->kind == 0) {
        return encode_event(g, delivery,
                            out); /* session events have one recipient, so are not cached */
    }
    rv = cached_frame(g, delivery, &frame);
    rv = rv != 0 ? rv : vxc_buffer_append(out, frame.data, frame.size);
    if (rv == 0) {
        vxc_store_u64(out->data + start + WATCH_OFFSET, delivery->watch);
        vxc_frame_rewrite_request_id(out->data + start, 0);
    }
    return rv;
}

/* ---- session events ---- */

/* A legacy node receives only its lock grants, as a second kind-36 frame with the acquire's request
 * id. */
static void send_legacy_lock_grant(struct vxc_lease *lease, const struct vxc_event *e)
{
    struct vxc_message m = vxc_message_of(VXC_KIND_LEGACY_LOCK_ACQUIRE_REPLY);

    if (e->type != VXC_EVENT_LOCK_GRANTED) {
        return;
    }
    m.legacy_lock_acquire_reply.acquired = true;
    for (struct vxc_caller *c = lease->callers; c != NULL; c = c->next_in_lease) {
        if (c->id == (uint32_t)(e->ticket >> 32)) {
            vxc_reply_message(c, (uint32_t)e->ticket, 0, &m);
            return;
        }
    }
}

void vxc_gateway_on_event(void *data, const struct vxc_event *e)
{
    struct vxc_gateway *g = data;
    struct vxc_lease *lease = e->kind != 0 ? NULL : vxc_lease_find(g, e->session);

    if (lease != NULL && lease->legacy) {
        send_legacy_lock_grant(lease, e);
    }
    if (lease != NULL && is_session_end(e)) {
        uint64_t suppressed = 0;

        if (e->type == VXC_EVENT_SESSION_EXPIRED &&
            vxc_logger_rate_limit_take(&g->expiry_log_limit, vxc_gateway_now_ms(g), &suppressed)) {
            vxc_logger_event(g->options.logger, VXC_LOGGED_SESSION_EXPIRED,
                             "session=%llu left_out=%llu", (unsigned long long)e->session,
                             (unsigned long long)suppressed);
        }
        vxc_lease_drop(g, lease);
    }
}
