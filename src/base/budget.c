#include "base/budget.h"

#include "base/limits.h"
#include "base/machine.h"

enum {
    PAGE_BYTES = 4096,      /* of LMDB, which keeps each changed one in memory until the commit */
    COMMIT_ROWS_MIN = 4096, /* fewer drain too slowly */
};

/* A part of the memory, within its bounds: the least with which everything that is allowed still
 * works, one message of the largest size included, and the most that is of use. */
static uint64_t part(uint64_t memory, unsigned divisor, uint64_t least, uint64_t most)
{
    const uint64_t share = memory / divisor;

    return share < least ? least : share > most ? most : share;
}

const struct vxc_budget vxc_budget_usual = {
    .commit_rows = UINT64_MAX,
    .clean = VXC_CLEAN_BYTES_USUAL,
    .dirty = VXC_DIRTY_BYTES_MAX,
    .log = VXC_LOG_UNSYNCED_MAX,
    .inflight = VXC_NODE_INFLIGHT_BYTES_MAX,
    .deferred = VXC_NODE_DEFERRED_BYTES_MAX,
    .held = VXC_NODE_HELD_BYTES_MAX,
    .backlog = VXC_BACKLOG_BYTES_MAX,
};

struct vxc_budget vxc_budget_of(uint64_t memory)
{
    const uint64_t all = memory != 0 ? memory : vxc_machine_memory() / 2;
    const uint64_t pages = part(all, 8 * PAGE_BYTES, COMMIT_ROWS_MIN, UINT64_MAX);

    return (struct vxc_budget){
        .commit_rows = pages >= VXC_COMMIT_PAGES_BYTES_MAX / PAGE_BYTES ? UINT64_MAX : pages,
        .clean = part(all, 2, 1ull * VXC_MIB, UINT64_MAX),
        .dirty = part(all, 8, 2ull * VXC_FRAME_SIZE_MAX, VXC_DIRTY_BYTES_MAX),
        .log = VXC_LOG_UNSYNCED_MAX,
        .inflight = part(all, 16, 2ull * VXC_FRAME_SIZE_MAX, VXC_NODE_INFLIGHT_BYTES_MAX),
        .deferred = part(all, 64, 4ull * VXC_MIB, VXC_NODE_DEFERRED_BYTES_MAX),
        .held = part(all, 8, 2ull * VXC_FRAME_SIZE_MAX, VXC_NODE_HELD_BYTES_MAX),
        .backlog = part(all, 16, VXC_BACKLOG_BYTES_MIN, VXC_BACKLOG_BYTES_MAX),
    };
}
