/* A ring buffer of recent events that are not part of the state: changes to watched data, and
 * events to sessions. Every node fills its own while applying, so any primary can replay missed
 * events. Above bytes_max, the oldest are dropped. The ring is empty after a restart.
 */
#ifndef VXC_FSM_EVENTS_RING_H
#define VXC_FSM_EVENTS_RING_H

#include "fsm/events/record.h"

struct vxc_event_ring {
    uint64_t complete_after; /* the ring has all events after this log index, unless filtered */
    uint64_t bytes;
    uint64_t bytes_max;
    struct vxc_event_record **records; /* circular, ordered by (index, ordinal) */
    size_t capacity;                   /* a power of two */
    size_t head;
    size_t count;
};

void vxc_event_ring_init(struct vxc_event_ring *ring, uint64_t complete_after);
void vxc_event_ring_deinit(struct vxc_event_ring *ring);

/* Takes its own reference to `record`. */
void vxc_event_ring_add(struct vxc_event_ring *ring, struct vxc_event_record *record);

size_t vxc_event_ring_count_before(const struct vxc_event_ring *ring,
                                   struct vxc_event_position position);

/* Visits the `count` oldest events, newest first, and removes those that `keep` rejects. The caller
 * must record these gaps. Returns how many it kept. */
size_t vxc_event_ring_filter(struct vxc_event_ring *ring, size_t count, void *data,
                             bool (*keep)(void *data, const struct vxc_event *event));

/* A new reference to the first event at or after `from`; NULL when there is none. */
struct vxc_event_record *vxc_event_ring_find(const struct vxc_event_ring *ring,
                                             struct vxc_event_position from);

#endif
