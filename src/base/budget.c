#include "base/budget.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/system/memory_limit.h"

/* `least` is the smallest share with which every allowed request, even the largest, still works;
 * more than `most` brings no benefit. */
static uint64_t clamped_share(uint64_t memory, unsigned divisor, uint64_t least, uint64_t most)
{
    const uint64_t share = memory / divisor;

    return share < least ? least : share > most ? most : share;
}

const struct vxc_budget vxc_budget_default = {
    .all = UINT64_MAX,
    .commit = VXC_COMMIT_BYTES_MAX,
    .clean = VXC_CLEAN_BYTES_DEFAULT,
    .dirty = VXC_DIRTY_BYTES_MAX,
    .log = VXC_LOG_UNSYNCED_MAX,
    .inflight = VXC_NODE_INFLIGHT_BYTES_MAX,
    .deferred = VXC_NODE_DEFERRED_BYTES_MAX,
    .held = VXC_NODE_HELD_BYTES_MAX,
    .backlog = VXC_BACKLOG_BYTES_MAX,
    .history = VXC_EVENT_HISTORY_BYTES_MAX,
};

struct vxc_budget vxc_budget_of(uint64_t memory)
{
    const uint64_t all = memory != 0 ? memory : vxc_memory_limit_get().bytes / 2;

    return (struct vxc_budget){
        .all = all,
        .commit = clamped_share(all, 8, 4ull * VXC_MIB, VXC_COMMIT_BYTES_MAX),
        .clean = vxc_max_u64(vxc_min_u64(all / 2, all - vxc_min_u64(all, VXC_WORKING_BYTES_MIN)),
                             VXC_MIB),
        .dirty = clamped_share(all, 8, 2ull * VXC_FRAME_SIZE_MAX, VXC_DIRTY_BYTES_MAX),
        .log = VXC_LOG_UNSYNCED_MAX,
        .inflight = clamped_share(all, 16, 4ull * VXC_MIB, VXC_NODE_INFLIGHT_BYTES_MAX),
        .deferred = clamped_share(all, 64, 4ull * VXC_MIB, VXC_NODE_DEFERRED_BYTES_MAX),
        .held = clamped_share(all, 8, 2ull * VXC_FRAME_SIZE_MAX, VXC_NODE_HELD_BYTES_MAX),
        .backlog = clamped_share(all, 16, VXC_BACKLOG_BYTES_MIN, VXC_BACKLOG_BYTES_MAX),
        .history = clamped_share(all, 16, VXC_EVENT_HISTORY_BYTES_MIN, VXC_EVENT_HISTORY_BYTES_MAX),
    };
}
