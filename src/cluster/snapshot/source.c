#include "cluster/snapshot/source.h"

void vxc_source_init(struct vxc_source *source, uint64_t self, uint64_t primary)
{
    *source = (struct vxc_source){.self = self, .primary = primary};
}

/* The position of `id` in `tried`, or tried_count if absent. */
static uint32_t find_asked(const struct vxc_source *source, uint64_t id)
{
    uint32_t i = 0;

    while (i < source->asked_count && source->asked[i] != id) {
        i++;
    }
    return i;
}

uint64_t vxc_source_next(struct vxc_source *source, const uint64_t *neighbors, uint32_t count,
                         bool may_use_primary)
{
    uint64_t lowest = 0;

    for (uint32_t i = 0; i < count && source->asked_count < VXC_CONFIGURATION_MEMBERS_MAX; i++) {
        if (find_asked(source, neighbors[i]) == source->asked_count &&
            (lowest == 0 || neighbors[i] < lowest)) {
            lowest = neighbors[i];
        }
    }
    if (lowest != 0) {
        source->asked[source->asked_count++] = lowest;
    }
    source->current = lowest == 0 && may_use_primary ? source->primary : lowest;
    return source->current;
}

bool vxc_source_on_request(struct vxc_source *source, uint64_t neighbor)
{
    const uint32_t at = find_asked(source, neighbor);

    if (source->current == source->primary || source->self < neighbor) {
        return true;
    }
    if (at < source->asked_count) {
        source->asked[at] = source->asked[--source->asked_count];
    }
    return false;
}
