/* The outbox: the messages that wait to be sent to one peer.
 *
 * The engine's messages keep their order. An append is stored as a range of the log, without its
 * entries. Adjacent ranges are merged, so a slow peer needs little memory here, however far behind
 * it is. A range can take long to send, so non-engine messages overtake ranges. At
 * VXC_OUTBOX_MESSAGES_MAX, a new message is dropped; the protocol treats that as network loss and
 * resends.
 */
#ifndef VXC_CONSENSUS_REPLICATION_OUTBOX_H
#define VXC_CONSENSUS_REPLICATION_OUTBOX_H

#include "base/limits.h"
#include "consensus/replication/peer.h"

#include <stdint.h>

struct vxc_outbox {
    struct vxc_peer_message messages[VXC_OUTBOX_MESSAGES_MAX]; /* ring */
    uint32_t head, count;
};

bool vxc_outbox_is_unfilled_append(const struct vxc_peer_message *message);

/* Copies the message, but not the data of its slices, which must stay valid. */
void vxc_outbox_push(struct vxc_outbox *outbox, const struct vxc_peer_message *message);

/* Whether the outbox has only appends and successful results, which may wait for a batch. */
bool vxc_outbox_can_delay_for_batching(struct vxc_outbox *outbox);

/* The oldest message, which may be changed in place; NULL when there is none. */
struct vxc_peer_message *vxc_outbox_first(struct vxc_outbox *outbox);
void vxc_outbox_pop(struct vxc_outbox *outbox);
void vxc_outbox_clear(struct vxc_outbox *outbox);

#endif
