#include "storage/log/log_index.h"

#include "base/check.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/memory.h"

#include <string.h>

enum { CAPACITY_FIRST = 16 };

[[nodiscard]] static int reserve(void **items, size_t count, size_t *capacity, size_t item_size)
{
    const size_t new_capacity = count < CAPACITY_FIRST ? CAPACITY_FIRST : 2 * (count - 1);
    void *grown;

    if (count <= *capacity) {
        return 0;
    }
    grown = vxc_realloc(*items, new_capacity * item_size);
    if (grown == NULL) {
        return VXC_ENOMEM;
    }
    *items = grown;
    *capacity = new_capacity;
    return 0;
}

void vxc_log_index_deinit(struct vxc_log_index *ix)
{
    vxc_free(ix->runs);
    vxc_free(ix->locations);
    memset(ix, 0, sizeof *ix);
}

int vxc_log_index_add(struct vxc_log_index *ix, uint64_t index, uint64_t term, uint16_t type)
{
    const struct vxc_log_term_run *last = ix->run_count == 0 ? NULL : &ix->runs[ix->run_count - 1];
    void *items = ix->runs;
    int rv;

    if (last != NULL && last->term == term && last->type == type) {
        return 0;
    }
    rv = reserve(&items, ix->run_count + 1, &ix->run_capacity, sizeof *ix->runs);
    ix->runs = items;
    if (rv == 0) {
        ix->runs[ix->run_count++] = (struct vxc_log_term_run){index, term, type};
    }
    return rv;
}

int vxc_log_index_reserve_locations(struct vxc_log_index *ix, size_t count)
{
    void *items = ix->locations;
    const int rv =
        reserve(&items, ix->location_count + count, &ix->location_capacity, sizeof *ix->locations);

    ix->locations = items;
    return rv;
}

void vxc_log_index_add_location(struct vxc_log_index *ix, uint64_t index, uint64_t segment,
                                uint64_t offset)
{
    const struct vxc_log_location *last =
        ix->location_count == 0 ? NULL : &ix->locations[ix->location_count - 1];

    if (last != NULL && !ix->needs_location && last->segment == segment &&
        offset - last->offset < VXC_LOG_INDEX_STRIDE) {
        return;
    }
    vxc_check(ix->location_count < ix->location_capacity);
    ix->locations[ix->location_count++] = (struct vxc_log_location){index, segment, offset};
    ix->needs_location = false;
}

void vxc_log_index_truncate(struct vxc_log_index *ix, uint64_t index)
{
    while (ix->run_count > 0 && ix->runs[ix->run_count - 1].first_index >= index) {
        ix->run_count--;
    }
    while (ix->location_count > 0 && ix->locations[ix->location_count - 1].index >= index) {
        ix->location_count--;
    }
    ix->needs_location = true;
}

void vxc_log_index_drop_prefix(struct vxc_log_index *ix, uint64_t index, uint64_t segment)
{
    size_t n = 0;

    while (n + 1 < ix->run_count && ix->runs[n + 1].first_index <= index) {
        n++;
    }
    if (n > 0) {
        ix->run_count -= n;
        memmove(ix->runs, ix->runs + n, ix->run_count * sizeof *ix->runs);
    }
    n = 0;
    while (n < ix->location_count && ix->locations[n].segment < segment) {
        n++;
    }
    if (n > 0) {
        ix->location_count -= n;
        memmove(ix->locations, ix->locations + n, ix->location_count * sizeof *ix->locations);
    }
}

const struct vxc_log_term_run *vxc_log_index_find_term_run(const struct vxc_log_index *ix,
                                                           uint64_t index)
{
    size_t low = 0;
    size_t high = ix->run_count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (ix->runs[middle].first_index <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low == 0 ? NULL : &ix->runs[low - 1];
}

static size_t count_locations_up_to(const struct vxc_log_index *ix, uint64_t index)
{
    size_t low = 0;
    size_t high = ix->location_count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (ix->locations[middle].index <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct vxc_log_location *vxc_log_index_find_location(const struct vxc_log_index *ix,
                                                           uint64_t index)
{
    const size_t count = count_locations_up_to(ix, index);

    return count == 0 ? NULL : &ix->locations[count - 1];
}
