#include "consensus/space.h"

#include "base/limits.h"
#include "base/order.h"

enum {
    /* The segment that awaits a commit, the current one and the spare. */
    LOG_SEGMENTS = 3,
    /* Pages may be half empty. */
    ROW_FACTOR = 2,
    /* The same, and an entry may add rows of expiry and of events. */
    ENTRY_FACTOR = 3,
    /* The pages that a commit frees are reusable two commits later, and the size of a commit is
     * checked between entries only. */
    COMMIT_DIVISOR = 8,
    /* The part of the reserve that a backlog may occupy. Without it, commits would become ever
     * smaller as the disk fills. */
    OVERDRAFT_DIVISOR = 4,
    /* The part of the unused space that dropped segments may keep from other programs. */
    RECYCLE_DIVISOR = 8,
};

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a - vxc_min_u64(a, b);
}

/* Space by which the state file can grow, with `margin` left on the file system. */
static uint64_t extension(const struct vxc_space *space, uint64_t margin)
{
    const uint64_t log_claim = minus(LOG_SEGMENTS * space->segment, space->log);

    return space->state.preallocated +
           minus(space->state.disk_free, log_claim + VXC_DISK_FLOOR_BYTES + margin);
}

/* A primary stops this much earlier than a follower. */
static uint64_t primary_margin(const struct vxc_space *space)
{
    return space->segment / 2;
}

static uint64_t available(const struct vxc_space *space, uint64_t margin)
{
    return space->state.reusable + extension(space, margin);
}

/* New pages for the backlog, without the copies of changed ones. */
static uint64_t growth_of(const struct vxc_space_backlog *backlog)
{
    return ROW_FACTOR * backlog->row_bytes + ENTRY_FACTOR * backlog->entry_bytes;
}

/* Whether `size` bytes fit beside `pending` more. A value beyond half a page needs consecutive
 * pages, which scattered free ones do not provide. */
static bool fits(const struct vxc_space *space, uint64_t extra, uint64_t pending, uint64_t size)
{
    const uint64_t margin = primary_margin(space);
    const uint64_t consecutive = vxc_max_u64(extension(space, 0) + extra, space->state.contiguous);

    return available(space, margin) + extra >= space->state.reserve + pending + size &&
           (size <= space->state.page_size / 2 ||
            consecutive >= pending + size + space->state.reserve / OVERDRAFT_DIVISOR);
}

enum vxc_space_verdict vxc_space_judge(const struct vxc_space *space,
                                       const struct vxc_space_backlog *backlog, uint64_t size)
{
    const uint64_t copies = vxc_min_u64(backlog->rows * space->state.page_size, space->state.live);
    const uint64_t pending =
        minus(copies + growth_of(backlog), space->state.reserve / OVERDRAFT_DIVISOR);
    const uint64_t log_excess =
        space->log_dropped +
        (space->log_can_shrink ? minus(space->log, LOG_SEGMENTS * space->segment) : 0);

    if (fits(space, 0, pending, size) && fits(space, 0, VXC_DISK_HYSTERESIS_BYTES, size)) {
        return VXC_SPACE_FITS;
    }
    return fits(space, log_excess, VXC_DISK_HYSTERESIS_BYTES, size) ? VXC_SPACE_WAIT
                                                                    : VXC_SPACE_FULL;
}

bool vxc_space_can_follow(const struct vxc_space *space, const struct vxc_space_backlog *backlog,
                          uint64_t size)
{
    const uint64_t reserve = space->state.reserve - space->state.reserve / OVERDRAFT_DIVISOR;

    return available(space, 0) >= reserve + backlog->row_bytes + backlog->entry_bytes + size;
}

uint64_t vxc_space_headroom(const struct vxc_space *space)
{
    return minus(available(space, primary_margin(space)),
                 space->state.reserve + VXC_DISK_HYSTERESIS_BYTES);
}

uint64_t vxc_space_commit_bytes(const struct vxc_space *space)
{
    return vxc_max_u64(available(space, 0), space->state.reserve) / COMMIT_DIVISOR;
}

/* The headroom includes free pages of the state file, which the log cannot use. */
static uint64_t log_headroom(const struct vxc_space *space)
{
    return vxc_min_u64(vxc_space_headroom(space), space->state.disk_free);
}

uint64_t vxc_space_retention_max(const struct vxc_space *space, uint64_t trailing)
{
    const uint64_t unused = log_headroom(space);

    return minus(unused + space->log_dropped + trailing, 2 * LOG_SEGMENTS * space->segment) / 2;
}

uint64_t vxc_space_recycle_max(const struct vxc_space *space)
{
    return vxc_min_u64(log_headroom(space) / RECYCLE_DIVISOR, VXC_LOG_RECYCLE_BYTES_MAX);
}

bool vxc_space_is_tight(const struct vxc_space *space)
{
    const uint64_t usual = LOG_SEGMENTS * space->segment;

    /* A long log may have taken the space that a large value needs at the end of the state file. */
    return (space->log > usual ? log_headroom(space) : vxc_space_headroom(space)) < usual;
}
