/* An immutable, reference-counted copy of an event. The history and the queues of all subscribers
 * share it. */
#ifndef VXC_FSM_EVENTS_RECORD_H
#define VXC_FSM_EVENTS_RECORD_H

#include "fsm/fsm.h"

/* Position in the order of events. */
struct vxc_event_position {
    uint64_t index;
    uint32_t ordinal;
};

struct vxc_event_record {
    struct vxc_event event; /* its slices point into `bytes` */
    size_t size;            /* of the whole record, for the memory limits */
    uint32_t references;
    uint32_t queued; /* references that belong to the backlog (feed.c) */
    uint8_t bytes[];
};

/* Returns a record with one reference. */
struct vxc_event_record *vxc_event_record_create(const struct vxc_event *event);
void vxc_event_record_release(struct vxc_event_record *record); /* accepts NULL */

static inline struct vxc_event_record *vxc_event_record_retain(struct vxc_event_record *record)
{
    record->references++;
    return record;
}

static inline struct vxc_event_position vxc_event_position_of(const struct vxc_event *event)
{
    return (struct vxc_event_position){event->index, event->ordinal};
}

static inline bool vxc_event_is_before(struct vxc_event_position a, struct vxc_event_position b)
{
    return a.index != b.index ? a.index < b.index : a.ordinal < b.ordinal;
}

#endif
