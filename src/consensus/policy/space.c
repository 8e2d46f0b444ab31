#include "consensus/policy/space.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "base/planted.h"

enum {
    /* The segment that awaits a commit, the current one and the spare. */
    LOG_SEGMENTS = 3,
    /* Pages may be half empty. */
    ROW_FACTOR = 2,
    /* Pages may be half empty, and an entry may also add expiry and event rows. */
    ENTRY_FACTOR = 3,
    /* One commit may use this fraction of the available space. Pages that it frees are reusable
     * only two commits later, and it can overshoot by an entry. */
    COMMIT_DIVISOR = 8,
    /* Uncommitted writes may occupy this fraction of the space reserved for deletes. Otherwise
     * commits would become ever smaller as the disk fills. */
    OVERDRAFT_DIVISOR = 4,
    /* On a nearly full disk, a large session value may use only this fraction of the state file's
     * remaining growth. */
    SESSION_VALUE_DIVISOR = 64,
    /* The part of the unused space that dropped segments may withhold from other programs. */
    RECYCLE_DIVISOR = 8,
};

/* Bytes that the state file must leave free. */
static uint64_t reserved_free_bytes(const struct vxc_space *space, uint64_t margin)
{
    return vxc_sub_saturating(LOG_SEGMENTS * space->segment, space->log) + VXC_DISK_FLOOR_BYTES +
           margin;
}

static uint64_t growth_limit_on_disk(const struct vxc_space *space, uint64_t margin)
{
    return space->state.preallocated +
           vxc_sub_saturating(space->state.disk_free, reserved_free_bytes(space, margin));
}

/* Space by which the state file can grow, with `margin` left on the file system. The map is small
 * only where address space is: under `ulimit -v`, under gVisor and in the portable node. */
static uint64_t state_file_growth_limit(const struct vxc_space *space, uint64_t margin)
{
    return space->state.map_free == 0
               ? growth_limit_on_disk(space, margin)
               : vxc_min_u64(growth_limit_on_disk(space, margin), space->state.map_free);
}

/* A primary stops accepting growth this many bytes earlier than a follower. */
static uint64_t primary_extra_margin_bytes(const struct vxc_space *space)
{
    return space->segment / 2;
}

static uint64_t available_bytes(const struct vxc_space *space, uint64_t margin)
{
    return space->state.reusable + state_file_growth_limit(space, margin);
}

/* Bytes of new pages for the backlog, without the copies of changed ones. */
static uint64_t backlog_growth_bytes(const struct vxc_space_backlog *backlog)
{
    return ROW_FACTOR * backlog->row_bytes + ENTRY_FACTOR * backlog->entry_bytes;
}

/* A value larger than half a page needs consecutive pages, which scattered free ones do not
 * provide. */
static bool has_consecutive_pages(const struct vxc_space *space, uint64_t extra, uint64_t pending,
                                  uint64_t size)
{
    const uint64_t consecutive =
        vxc_max_u64(state_file_growth_limit(space, 0) + extra, space->state.contiguous);

    return size <= space->state.page_size / 2 ||
           consecutive >= pending + size + space->state.reserve / OVERDRAFT_DIVISOR;
}

/* Whether `size` bytes fit in addition to `pending`, with `extra` more bytes available. */
static bool write_fits(const struct vxc_space *space, uint64_t extra, uint64_t pending,
                       uint64_t size)
{
    return available_bytes(space, primary_extra_margin_bytes(space)) + extra >=
               space->state.reserve + pending + size &&
           has_consecutive_pages(space, extra, pending, size);
}

/* Whether a session write fits, using part of the space reserved for deletes. Only the preallocated
 * part counts, since another program may fill the disk. That part may consist of scattered free
 * pages, which suffice for a commit's page copies, so no margin is kept at the end of the file. */
static bool session_write_fits(const struct vxc_space *space, uint64_t pending, uint64_t size)
{
    const uint64_t reserve = vxc_min_u64(space->state.reserve, VXC_STATE_RESERVE_MAX);
    const uint64_t every_page = space->state.live + pending + size + VXC_DISK_HYSTERESIS_BYTES;
    const uint64_t for_deletes = vxc_min_u64(reserve - reserve / OVERDRAFT_DIVISOR, every_page);

    return available_bytes(space, 0) >= for_deletes + pending + size &&
           (has_consecutive_pages(space, 0, pending, size) ||
            state_file_growth_limit(space, 0) >= pending + SESSION_VALUE_DIVISOR * size);
}

/* Few pinned pages are reported as 0: aborting snapshots for them would free little, and prevent
 * backups of a full disk. */
uint64_t vxc_space_snapshot_pinned_bytes(const struct vxc_space *space)
{
    return space->state.pinned > space->state.reserve / OVERDRAFT_DIVISOR ? space->state.pinned : 0;
}

enum vxc_space_verdict vxc_space_check(const struct vxc_space *space,
                                       const struct vxc_space_backlog *backlog, uint64_t size)
{
    const uint64_t copies = vxc_min_u64(backlog->rows * space->state.page_size, space->state.live);
    const uint64_t pending = vxc_sub_saturating(copies + backlog_growth_bytes(backlog),
                                                space->state.reserve / OVERDRAFT_DIVISOR);
    const uint64_t log_excess =
        space->log_dropped +
        (space->log_can_shrink ? vxc_sub_saturating(space->log, LOG_SEGMENTS * space->segment) : 0);

    if (write_fits(space, 0, pending, size) &&
        write_fits(space, 0, VXC_DISK_HYSTERESIS_BYTES, size)) {
        return VXC_SPACE_FITS;
    }
    if (write_fits(space, space->log_is_held ? space->log_dropped : log_excess,
                   VXC_DISK_HYSTERESIS_BYTES, size)) {
        return VXC_SPACE_WAIT;
    }
    return write_fits(space, log_excess + vxc_space_snapshot_pinned_bytes(space),
                      VXC_DISK_HYSTERESIS_BYTES, size) &&
                   !VXC_PLANTED(space_snapshot_rejects_writes)
               ? VXC_SPACE_HELD
               : VXC_SPACE_FULL;
}

enum vxc_space_verdict vxc_space_check_session(const struct vxc_space *space,
                                               const struct vxc_space_backlog *backlog,
                                               uint64_t size)
{
    /* Reject slightly before the limit; otherwise every write near it would force a commit. */
    if (!session_write_fits(space, VXC_DISK_HYSTERESIS_BYTES, size)) {
        return VXC_SPACE_FULL;
    }
    return session_write_fits(space, backlog_growth_bytes(backlog), size) ? VXC_SPACE_FITS
                                                                          : VXC_SPACE_WAIT;
}

bool vxc_space_follower_can_store(const struct vxc_space *space,
                                  const struct vxc_space_backlog *backlog, uint64_t size)
{
    const uint64_t reserve = space->state.reserve - space->state.reserve / OVERDRAFT_DIVISOR;

    return available_bytes(space, 0) >= reserve + backlog->row_bytes + backlog->entry_bytes + size;
}

uint64_t vxc_space_state_bytes(const struct vxc_space *space,
                               const struct vxc_space_backlog *backlog)
{
    return space->state.live + backlog_growth_bytes(backlog);
}

uint64_t vxc_space_headroom(const struct vxc_space *space)
{
    return vxc_sub_saturating(available_bytes(space, primary_extra_margin_bytes(space)),
                              space->state.reserve + VXC_DISK_HYSTERESIS_BYTES);
}

uint64_t vxc_space_shortfall(const struct vxc_space *space)
{
    return vxc_sub_saturating(reserved_free_bytes(space, primary_extra_margin_bytes(space)) +
                                  space->state.reserve + VXC_DISK_HYSTERESIS_BYTES,
                              space->state.disk_free + space->state.preallocated +
                                  space->state.reusable);
}

bool vxc_space_is_limited_by_lmdb_map(const struct vxc_space *space)
{
    const uint64_t margin = primary_extra_margin_bytes(space);

    return state_file_growth_limit(space, margin) < growth_limit_on_disk(space, margin);
}

uint64_t vxc_space_reserved_free_bytes(const struct vxc_space *space)
{
    return space->log_is_one_file ? 0
                                  : reserved_free_bytes(space, primary_extra_margin_bytes(space));
}

uint64_t vxc_space_commit_bytes_max(const struct vxc_space *space)
{
    return vxc_max_u64(available_bytes(space, 0), space->state.reserve) / COMMIT_DIVISOR;
}

/* The headroom includes free pages of the state file, which the log cannot use. */
static uint64_t log_headroom(const struct vxc_space *space)
{
    return vxc_min_u64(vxc_space_headroom(space), space->state.disk_free);
}

uint64_t vxc_space_retained_log_bytes_max(const struct vxc_space *space, uint64_t trailing,
                                          uint64_t wanted)
{
    const uint64_t unused = log_headroom(space);

    return vxc_sub_saturating(unused + space->log_dropped + trailing,
                              2 * LOG_SEGMENTS * space->segment + wanted) /
           2;
}

uint64_t vxc_space_recycled_log_bytes_max(const struct vxc_space *space)
{
    return vxc_min_u64(log_headroom(space) / RECYCLE_DIVISOR, VXC_LOG_RECYCLE_BYTES_MAX);
}

bool vxc_space_is_tight(const struct vxc_space *space)
{
    const uint64_t usual = LOG_SEGMENTS * space->segment;

    /* If the log is unusually long, ignore free pages inside the state file: a large value needs
     * the file to grow. */
    return (space->log > usual ? log_headroom(space) : vxc_space_headroom(space)) < usual;
}
