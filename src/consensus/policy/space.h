/* Disk space policy: what a node admits so that deletes, commits and restarts always succeed.
 *
 * The space available to the state is the sum of the reusable pages in its file, the blocks
 * preallocated behind it, and the free space of the file system minus what the log may still claim.
 * A write that grows the state is admitted only if the reserve remains afterwards. The reserve is
 * for the pages that deletes copy. Commits become smaller as space runs out, so that one always
 * fits into it.
 *
 * Pure functions of a measurement; replica/space.c takes the measurements. */
#ifndef VXC_CONSENSUS_POLICY_SPACE_H
#define VXC_CONSENSUS_POLICY_SPACE_H

#include "storage/state/store/store.h"

#include <stdint.h>

/* A measurement of disk space, in bytes. */
struct vxc_space {
    struct vxc_store_space state;
    uint64_t segment;     /* size of a log segment, once the log has grown */
    uint64_t log;         /* all segments, the spare included */
    uint64_t log_dropped; /* dropped segments, whose space is freed on demand */
    bool log_can_shrink;  /* the next commit and sync will drop segments */
    bool log_is_held;     /* the log can shrink only if a snapshot transfer is abandoned */
    bool log_is_one_file; /* there was no space for the log's second segment */
};

/* Writes that are accepted but not yet in the state file. */
struct vxc_space_backlog {
    uint64_t rows;        /* rows changed by applied entries */
    uint64_t row_bytes;   /* size of those rows */
    uint64_t entry_bytes; /* size of the entries not yet applied */
};

enum vxc_space_verdict {
    VXC_SPACE_FITS,
    VXC_SPACE_WAIT, /* the write may fit once the backlog is committed */
    /* the write may fit once the snapshots in progress release their pages and log */
    VXC_SPACE_HELD,
    VXC_SPACE_FULL,
};

/* Checks whether a write that adds `size` bytes to the state fits. */
enum vxc_space_verdict vxc_space_check(const struct vxc_space *space,
                                       const struct vxc_space_backlog *backlog, uint64_t size);

/* Bytes of pages that aborting the snapshots would free; 0 if they are too few to be worth it. */
uint64_t vxc_space_snapshot_pinned_bytes(const struct vxc_space *space);

/* Like vxc_space_check(), for session state. That may also use the space reserved for deletes: a
 * quarter of it, or more if the state is too small to need the rest. */
enum vxc_space_verdict vxc_space_check_session(const struct vxc_space *space,
                                               const struct vxc_space_backlog *backlog,
                                               uint64_t size);

/* Whether a follower can store `size` more bytes of entries that grow the state. Its limit is
 * looser than a primary's, so that it accepts what a primary with an equal disk has admitted. */
bool vxc_space_follower_can_store(const struct vxc_space *space,
                                  const struct vxc_space_backlog *backlog, uint64_t size);

/* Bytes of the state once the backlog is committed, at most. */
uint64_t vxc_space_state_bytes(const struct vxc_space *space,
                               const struct vxc_space_backlog *backlog);

/* Bytes by which the state can grow before writes are refused. */
uint64_t vxc_space_headroom(const struct vxc_space *space);

/* Bytes of data that must be deleted before writes are accepted again. Includes the space that the
 * log would take first from what a compaction frees. */
uint64_t vxc_space_shortfall(const struct vxc_space *space);
bool vxc_space_is_limited_by_lmdb_map(const struct vxc_space *space);

/* Free bytes of the file system that the state file must leave unused, mainly for the log. 0 while
 * the log lacks space for its second segment, so that a compaction can free some. */
uint64_t vxc_space_reserved_free_bytes(const struct vxc_space *space);

/* Bytes of pages that one commit may write. */
uint64_t vxc_space_commit_bytes_max(const struct vxc_space *space);

/* Limit on the log bytes retained below the base, of which there are `trailing` now: half of the
 * disk space that is left after the state, the rest of the log and `wanted` further bytes. */
uint64_t vxc_space_retained_log_bytes_max(const struct vxc_space *space, uint64_t trailing,
                                          uint64_t wanted);

/* Limit on the bytes of dropped log segments kept for reuse. Reaches 0 well before the disk is
 * full. */
uint64_t vxc_space_recycled_log_bytes_max(const struct vxc_space *space);

/* Whether so little space is left that the log must be kept as short as possible. */
bool vxc_space_is_tight(const struct vxc_space *space);

#endif
