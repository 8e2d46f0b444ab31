#include "consensus/replication/outbox.h"

#include "base/check.h"

static struct vxc_peer_message *message_at(struct vxc_outbox *outbox, uint32_t position)
{
    return &outbox->messages[(outbox->head + position) % VXC_OUTBOX_MESSAGES_MAX];
}

bool vxc_outbox_is_unfilled_append(const struct vxc_peer_message *message)
{
    return message->type == VXC_PEER_ENGINE && message->engine.type == VXC_ENGINE_APPEND &&
           message->engine.append.count > 0;
}

/* Merges an append into the newest queued one if their ranges overlap or touch. Within its term a
 * primary only appends to its log, so both refer to the same entries. */
static bool try_merge(struct vxc_outbox *outbox, const struct vxc_peer_message *message)
{
    const struct vxc_engine_message *next = &message->engine;
    struct vxc_engine_message *last;
    uint64_t before;

    if (outbox->count == 0 || message->type != VXC_PEER_ENGINE || next->type != VXC_ENGINE_APPEND) {
        return false;
    }
    if (message_at(outbox, outbox->count - 1)->type != VXC_PEER_ENGINE) {
        return false;
    }
    last = &message_at(outbox, outbox->count - 1)->engine;
    if (last->type != VXC_ENGINE_APPEND || last->term != next->term ||
        next->append.prev_index < last->append.prev_index ||
        next->append.prev_index > last->append.prev_index + last->append.count) {
        return false;
    }
    before = next->append.prev_index - last->append.prev_index;
    if (before + next->append.count > last->append.count) {
        last->append.count = (uint32_t)(before + next->append.count);
    }
    last->append.commit_index = next->append.commit_index;
    return true;
}

void vxc_outbox_push(struct vxc_outbox *outbox, const struct vxc_peer_message *message)
{
    uint32_t position = outbox->count;

    if (try_merge(outbox, message)) {
        return;
    }
    if (outbox->count == VXC_OUTBOX_MESSAGES_MAX) {
        return;
    }
    while (message->type != VXC_PEER_ENGINE && position > 0 &&
           vxc_outbox_is_unfilled_append(message_at(outbox, position - 1))) {
        *message_at(outbox, position) = *message_at(outbox, position - 1);
        position--;
    }
    *message_at(outbox, position) = *message;
    outbox->count++;
}

bool vxc_outbox_can_delay_for_batching(struct vxc_outbox *outbox)
{
    for (uint32_t i = 0; i < outbox->count; i++) {
        const struct vxc_peer_message *m = message_at(outbox, i);

        if (m->type != VXC_PEER_ENGINE ||
            (m->engine.type != VXC_ENGINE_APPEND && (m->engine.type != VXC_ENGINE_APPEND_RESULT ||
                                                     m->engine.append_result.rejected != 0))) {
            return false;
        }
    }
    return outbox->count < VXC_OUTBOX_MESSAGES_MAX / 2;
}

struct vxc_peer_message *vxc_outbox_first(struct vxc_outbox *outbox)
{
    return outbox->count == 0 ? NULL : message_at(outbox, 0);
}

void vxc_outbox_pop(struct vxc_outbox *outbox)
{
    vxc_check(outbox->count > 0);
    outbox->head = (outbox->head + 1) % VXC_OUTBOX_MESSAGES_MAX;
    outbox->count--;
}

void vxc_outbox_clear(struct vxc_outbox *outbox)
{
    outbox->head = 0;
    outbox->count = 0;
}
