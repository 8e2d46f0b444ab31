#include "deltas.h"

#include "base/check.h"
#include "conn.h"
#include "wire/message.h"
#include "world.h"

void deltas_ask(const struct vxc_frame *frame, uint8_t *bytes)
{
    if (frame->kind == VXC_KIND_HELLO) {
        bytes[VXC_FRAME_HEADER_SIZE + 2] |= 1; /* features, after the two versions */
    }
}

static void translate_members(const struct vxc_msg_event_members_delta *delta,
                              struct vxc_buffer *out)
{
    const struct vxc_message m = {.kind = VXC_KIND_EVENT_MEMBERS,
                                  .event_members = {.index = delta->index,
                                                    .ordinal = delta->ordinal,
                                                    .watch = delta->watch,
                                                    .type = delta->type,
                                                    .epoch = delta->epoch,
                                                    .node_id = delta->node_id,
                                                    .info = delta->info}};

    vxc_check(vxc_message_frame(&m, VXC_FRAME_EVENT, 0, out) == 0);
}

static void translate_registrations(const struct vxc_msg_event_registrations_delta *delta,
                                    struct vxc_buffer *out)
{
    struct vxc_buffer both = {0};
    struct vxc_message m = {.kind = VXC_KIND_EVENT_REGISTRATIONS,
                            .event_registrations = {.index = delta->index,
                                                    .ordinal = delta->ordinal,
                                                    .watch = delta->watch,
                                                    .address = delta->address}};

    vxc_check(vxc_buffer_append(&both, delta->removed.raw.data, delta->removed.raw.size) == 0);
    vxc_check(vxc_buffer_append(&both, delta->added.raw.data, delta->added.raw.size) == 0);
    m.event_registrations.registrations.count = delta->removed.count + delta->added.count;
    m.event_registrations.registrations.raw = vxc_buffer_slice(&both);
    vxc_check(vxc_message_frame(&m, VXC_FRAME_EVENT, 0, out) == 0);
    vxc_buffer_free(&both);
}

void deltas_translate(struct world *world, struct vxc_slice frames, struct vxc_buffer *out)
{
    struct vxc_frame frame;
    struct vxc_message m;

    while (conn_take_frame(&frames, &frame)) {
        if (frame.kind == VXC_KIND_EVENT_MEMBERS_DELTA) {
            vxc_check(vxc_message_decode(frame.kind, frame.payload, &m) == 0);
            translate_members(&m.event_members_delta, out);
            world->counts.deltas++;
        } else if (frame.kind == VXC_KIND_EVENT_REGISTRATIONS_DELTA) {
            vxc_check(vxc_message_decode(frame.kind, frame.payload, &m) == 0);
            translate_registrations(&m.event_registrations_delta, out);
            world->counts.deltas++;
        } else {
            vxc_check(vxc_buffer_append(out, frames.data - frame.size, frame.size) == 0);
        }
    }
}
