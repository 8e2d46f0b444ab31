#include "cluster/snapshot/source.h"

void vxc_fetch_source_init(struct vxc_fetch_source_selector *source, uint64_t self,
                           uint64_t primary)
{
    *source = (struct vxc_fetch_source_selector){.self = self, .primary = primary};
}

/* The position of `id` in `tried`, or tried_count if absent. */
static uint32_t find_tried(const struct vxc_fetch_source_selector *source, uint64_t id)
{
    uint32_t i = 0;

    while (i < source->tried_count && source->tried[i] != id) {
        i++;
    }
    return i;
}

uint64_t vxc_fetch_source_next(struct vxc_fetch_source_selector *source, const uint64_t *neighbors,
                               uint32_t count, bool may_use_primary)
{
    uint64_t lowest = 0;

    for (uint32_t i = 0; i < count && source->tried_count < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        if (find_tried(source, neighbors[i]) == source->tried_count &&
            (lowest == 0 || neighbors[i] < lowest)) {
            lowest = neighbors[i];
        }
    }
    if (lowest != 0) {
        source->tried[source->tried_count++] = lowest;
    }
    source->current = lowest == 0 && may_use_primary ? source->primary : lowest;
    return source->current;
}

bool vxc_fetch_source_should_peer_wait(struct vxc_fetch_source_selector *source, uint64_t neighbor)
{
    const uint32_t at = find_tried(source, neighbor);

    if (source->current == source->primary || source->self < neighbor) {
        return true;
    }
    if (at < source->tried_count) {
        source->tried[at] = source->tried[--source->tried_count];
    }
    return false;
}
