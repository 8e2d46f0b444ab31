#include "fsm/events/ring.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/memory.h"
#include "fsm/memory.h"

enum {
    CAPACITY_INITIAL = 256,
    RECORD_OVERHEAD = 32, /* bytes: the allocator's header and padding, and up to two slots */
};

void vxc_event_ring_init(struct vxc_event_ring *ring, uint64_t complete_after)
{
    *ring = (struct vxc_event_ring){.complete_after = complete_after,
                                    .bytes_max = VXC_EVENT_HISTORY_BYTES_MAX};
}

static struct vxc_event_record **slot(const struct vxc_event_ring *ring, size_t position)
{
    return &ring->records[(ring->head + position) & (ring->capacity - 1)];
}

void vxc_event_ring_deinit(struct vxc_event_ring *ring)
{
    for (size_t i = 0; i < ring->count; i++) {
        vxc_event_record_release(*slot(ring, i));
    }
    vxc_free(ring->records);
    *ring = (struct vxc_event_ring){0};
}

static void resize(struct vxc_event_ring *ring, size_t capacity)
{
    struct vxc_event_record **records = vxc_must_calloc(capacity, sizeof *records);

    for (size_t i = 0; i < ring->count; i++) {
        records[i] = *slot(ring, i);
    }
    vxc_free(ring->records);
    ring->records = records;
    ring->capacity = capacity;
    ring->head = 0;
}

static void drop_oldest(struct vxc_event_ring *ring)
{
    struct vxc_event_record *record = *slot(ring, 0);

    ring->complete_after = record->event.index;
    ring->bytes -= record->size + RECORD_OVERHEAD;
    ring->head = (ring->head + 1) & (ring->capacity - 1);
    ring->count--;
    vxc_event_record_release(record);
}

void vxc_event_ring_add(struct vxc_event_ring *ring, struct vxc_event_record *record)
{
    vxc_check(ring->count == 0 ||
              (*slot(ring, ring->count - 1))->event.index <= record->event.index);
    if (ring->count == ring->capacity) {
        resize(ring, ring->capacity == 0 ? CAPACITY_INITIAL : ring->capacity * 2);
    }
    ring->count++;
    *slot(ring, ring->count - 1) = vxc_event_record_retain(record);
    ring->bytes += record->size + RECORD_OVERHEAD;
    while (ring->bytes > ring->bytes_max) {
        drop_oldest(ring);
    }
}

size_t vxc_event_ring_filter(struct vxc_event_ring *ring, size_t count, void *data,
                             bool (*keep)(void *data, const struct vxc_event *event))
{
    size_t first_kept = count;

    vxc_check(count <= ring->count);
    for (size_t i = count; i > 0; i--) {
        struct vxc_event_record *record = *slot(ring, i - 1);

        if (keep(data, &record->event)) {
            *slot(ring, --first_kept) = record;
        } else {
            ring->bytes -= record->size + RECORD_OVERHEAD;
            vxc_event_record_release(record);
        }
    }
    ring->head = (ring->head + first_kept) & (ring->capacity - 1);
    ring->count -= first_kept;
    while (ring->capacity > CAPACITY_INITIAL && ring->count < ring->capacity / 4) {
        resize(ring, ring->capacity / 2);
    }
    return count - first_kept;
}

size_t vxc_event_ring_count_before(const struct vxc_event_ring *ring,
                                   struct vxc_event_position position)
{
    size_t low = 0;
    size_t high = ring->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (vxc_event_is_before(vxc_event_position_of(&(*slot(ring, middle))->event), position)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct vxc_event_record *vxc_event_ring_find(const struct vxc_event_ring *ring,
                                             struct vxc_event_position from)
{
    const size_t position = vxc_event_ring_count_before(ring, from);

    return position == ring->count ? NULL : vxc_event_record_retain(*slot(ring, position));
}
