/* The engine's record of the terms of old entries (libraft's trail), for a log that retains many
 * entries below its base.
 *
 * libraft sends an entry only if the trail has it. Its own events cannot maintain a long one: a
 * start takes a struct for every entry, and only a new snapshot index shortens it. The trail is a
 * ring with one record per term, which holds the term's last index.
 */
#include "consensus/engine/internal.h"

#include "base/check.h"
#include "base/memory.h"

static unsigned term_record_count(const struct raft_trail *trail)
{
    return trail->size == 0 ? 0 : (trail->back + trail->size - trail->front) % trail->size;
}

/* The first index in [low, high] with the term of `high`. Terms never decrease. */
static uint64_t first_index_of_term(const struct vxc_engine_start *start, uint64_t low,
                                    uint64_t high)
{
    const uint64_t term = start->term_of(start->data, high);

    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;

        if (start->term_of(start->data, middle) == term) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

static void grow_term_ring(struct raft_trail *trail)
{
    const unsigned count = term_record_count(trail);
    struct raft_trail grown = *trail;

    grown.size = 2 * trail->size;
    grown.records = raft_calloc(grown.size, sizeof *grown.records);
    vxc_exit_unless_allocated(grown.records != NULL, "the terms of the Raft log");
    for (unsigned i = 0; i < count; i++) {
        grown.records[i] = trail->records[(trail->front + i) % trail->size];
    }
    grown.front = 0;
    grown.back = count;
    raft_free(trail->records);
    *trail = grown;
}

void vxc_engine_load_retained_terms(struct vxc_engine *engine, const struct vxc_engine_start *start)
{
    struct raft_trail *trail = &engine->raft.trail;

    while (trail->offset >= start->retained_index) {
        const uint64_t term = start->term_of(start->data, trail->offset);

        vxc_check(term_record_count(trail) > 0);
        if (trail->records[trail->front].term != term) {
            if (term_record_count(trail) + 1 == trail->size) {
                grow_term_ring(trail);
            }
            trail->front = (trail->front + trail->size - 1) % trail->size;
            trail->records[trail->front].index = trail->offset;
            trail->records[trail->front].term = term;
        }
        trail->offset = first_index_of_term(start, start->retained_index, trail->offset) - 1;
    }
}

void vxc_engine_on_entries_dropped(struct vxc_engine *engine, uint64_t first_index)
{
    struct raft_trail *trail = &engine->raft.trail;

    if (first_index <= trail->offset + 1) {
        return;
    }
    vxc_check(first_index <= trail->snapshot.index + 1);
    while (term_record_count(trail) > 0 && trail->records[trail->front].index < first_index) {
        trail->front = (trail->front + 1) % trail->size;
    }
    trail->offset = first_index - 1;
}
