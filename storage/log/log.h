/* The durable Raft log.
 *
 *   append()  encodes an entry into the open write unit
 *   flush()   issues the unit as one write, padded to 4 KiB blocks and never rewritten; up to
 *             VXC_LOG_INFLIGHT_MAX are in flight
 *   poll()    collects completed writes and advances durable_index over the contiguous prefix
 *
 * Payloads stay in memory until vxc_log_release_payloads(). Older ones are read from their segment
 * and checked by CRC.
 *
 * docs/reference/format.md specifies the formats, and storage/README.md the recovery rules.
 * Segments are preallocated and recycled. Every record has a CRC, an index, a term and the previous
 * record's CRC (the chain). Every unit header records what was durable when it was issued, and an
 * idle or cleanly closed log writes a marker unit for that purpose. Recovery reports corruption of
 * data that is recorded as durable (VXC_ECORRUPT, with file and offset), and never truncates it.
 * Corruption beyond that is a torn tail, which is durably erased before open returns.
 *
 * A log can start with small segments. They grow when one fills quickly and on
 * vxc_log_grow_segments(), and never shrink. Without space for a larger one, the log continues with
 * its existing files.
 *
 * Without space for the next segment, append and flush return VXC_ENOSPC and can be retried. One
 * spare segment is kept, so that the node can still vote and delete. Any other failure to write or
 * flush issued data aborts the process (vxc_fatal), because its outcome is unknown.
 *
 * Loop thread only. Completed writes make vxc_log_fd() readable; the loop then calls
 * vxc_log_poll().
 */
#ifndef VXC_STORAGE_LOG_LOG_H
#define VXC_STORAGE_LOG_LOG_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/stats/latency.h"

#include <stdint.h>

struct vxc_log;

/* How writes reach the disk: io_uring, or a thread with fdatasync. AUTO prefers io_uring. */
enum vxc_log_io { VXC_LOG_IO_AUTO, VXC_LOG_IO_URING, VXC_LOG_IO_THREAD };

struct vxc_log_options {
    enum vxc_log_io io;
    uint64_t cluster_id_lo, cluster_id_hi; /* 0, 0 = not known yet; a mismatch is VXC_EFOREIGN */
    uint64_t node_id;
    uint64_t segment_size;       /* bytes; 0 = VXC_LOG_SEGMENT_SIZE; small in tests */
    uint64_t first_segment_size; /* initial size, which grows to segment_size; 0 = no growth */
    bool read_only;              /* for offline tools: never writes, and ignores a torn tail */
    /* With read_only, for a stopped node: corrupt segments below the base are omitted, as a
     * writable log always does. */
    bool may_omit_trailing;
};

/* The options for writing the log in this data directory, with segment sizes that suit its disk. */
struct vxc_log_options vxc_log_options_of_node(const char *data_dir, uint64_t node_id,
                                               enum vxc_log_io io);

/* Entry types, equal to the Raft library's (checked by static_assert in src/consensus). */
enum vxc_log_entry_type : uint16_t { VXC_LOG_COMMAND = 1, VXC_LOG_BARRIER = 2, VXC_LOG_CHANGE = 3 };

struct vxc_log_entry {
    uint64_t index;
    uint64_t term;
    enum vxc_log_entry_type type;
    /* borrowed until the entry is released or truncated, or the next get */
    struct vxc_slice payload;
};

/* The compaction point: all entries up to `index` are in the committed, flushed state. */
struct vxc_log_base {
    uint64_t index; /* 0 = the log holds everything from entry 1 */
    uint64_t term;
    uint64_t configuration_index;
    struct vxc_slice configuration; /* in the Raft library's encoding; owned by the log */
};

/* Opens and recovers the log, creating the directory `path` if it is absent (unless read_only).
 * VXC_ECORRUPT with file and offset, VXC_EFOREIGN, VXC_ENOSPC, VXC_EREADONLY, VXC_EIO. */
[[nodiscard]] int vxc_log_open(const char *path, const struct vxc_log_options *options,
                               struct vxc_log **log, struct vxc_error *err);

/* Waits for pending writes, writes a final marker and frees the log. Accepts NULL. */
void vxc_log_close(struct vxc_log *log);

/* base.index + 1, or lower if trailing entries are retained */
uint64_t vxc_log_first_index(const struct vxc_log *log);
uint64_t vxc_log_last_index(const struct vxc_log *log); /* appended, perhaps not durable */
/* end of the contiguous durable prefix */
uint64_t vxc_log_durable_index(const struct vxc_log *log);
const struct vxc_log_base *vxc_log_base(const struct vxc_log *log);

/* Term of an entry or of the base; 0 if unknown. At most O(log n), no I/O. A read-only log also
 * knows the term of the entry before its first. */
uint64_t vxc_log_term(const struct vxc_log *log, uint64_t index);
/* Type of an entry, without I/O; 0 if it is not in the log. Raft restarts from terms and types
 * alone. */
uint16_t vxc_log_type(const struct vxc_log *log, uint64_t index);

/* Copies entry last_index + 1 into the open unit, without writing it yet. VXC_ENOSPC and VXC_ENOMEM
 * leave the log unchanged. VXC_EINVAL: wrong index, decreasing term or unknown type; VXC_ETOOBIG:
 * over VXC_ENTRY_SIZE_MAX. */
[[nodiscard]] int vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                                 struct vxc_slice payload);

/* Starts writing the appended entries. If too many writes are in flight, vxc_log_poll() starts it
 * later. Called once per turn. */
[[nodiscard]] int vxc_log_flush(struct vxc_log *log);

/* Whether flushed entries wait for disk space, and no write is in flight. This can begin after a
 * flush that succeeded: when earlier writes complete, or when the next segment cannot be
 * created. */
bool vxc_log_is_out_of_space(const struct vxc_log *log);

/* A descriptor that is readable when vxc_log_poll() has work. */
int vxc_log_fd(const struct vxc_log *log);

/* Collects completions and issues waiting units. Returns true if durable_index advanced. */
bool vxc_log_poll(struct vxc_log *log);

/* Blocks until all appended entries are durable (startup, tests, clean stop). Returns early, with
 * durable_index < last_index, only for lack of space. */
void vxc_log_sync(struct vxc_log *log);

/* Call when the loop is idle. Writes a marker unit VXC_LOG_MARKER_IDLE_MS after the last unit,
 * unless that unit's durability is already recorded. Returns the ms until the next call is due, or
 * UINT64_MAX. */
uint64_t vxc_log_on_idle(struct vxc_log *log, uint64_t now_ms);

/* Declares that losing this entry undetected would be harmless. If it is the only entry whose
 * durability is not yet recorded on disk, vxc_log_on_idle() writes no marker unit for it. */
void vxc_log_skip_durability_marker(struct vxc_log *log, uint64_t index);

/* Gets an entry from memory, or once released, from disk with a CRC check. VXC_ENOTFOUND outside
 * first..last, VXC_ECORRUPT with file and offset. A read-only log returns VXC_EBUSY, also from
 * open, if a running node has dropped a segment that it needs. */
[[nodiscard]] int vxc_log_get(struct vxc_log *log, uint64_t index, struct vxc_log_entry *entry,
                              struct vxc_error *err);

/* Whether vxc_log_get() can return this entry without waiting for the disk. If not, it is read in
 * the background with the entries after it, and vxc_log_fd() becomes readable when that is done.
 * Also true if the background read is impossible or has failed. */
bool vxc_log_is_readable_or_prefetch(struct vxc_log *log, uint64_t index);

/* Payloads up to `index` need not stay in memory once they are durable. */
void vxc_log_release_payloads(struct vxc_log *log, uint64_t index);
/* Memory used by the units that are not yet released. */
uint64_t vxc_log_memory_bytes(const struct vxc_log *log);

/* Removes the entries from `index` on (a follower's conflicting tail), after waiting for writes in
 * flight. VXC_EINVAL at or below the base; VXC_ENOSPC leaves the log unchanged. */
[[nodiscard]] int vxc_log_truncate(struct vxc_log *log, uint64_t index, struct vxc_error *err);

/* Starts recording, in the background, that the flushed state covers `base`, which must be a
 * durable entry at or above the old base (else VXC_EINVAL). Its configuration is copied. Needs no
 * disk space, except on a copy-on-write file system. One compaction runs at a time. */
[[nodiscard]] int vxc_log_begin_compaction(struct vxc_log *log, const struct vxc_log_base *base,
                                           uint64_t trailing_bytes, struct vxc_error *err);
bool vxc_log_is_compacting(const struct vxc_log *log);
/* Once the record is durable, moves the base and drops whole segments at or below it, keeping at
 * most trailing_bytes of them. Without `wait`, returns VXC_EBUSY until then; vxc_log_fd() signals
 * the completion. VXC_ENOSPC and VXC_ENOMEM abort the compaction and leave the log unchanged. */
[[nodiscard]] int vxc_log_finish_compaction(struct vxc_log *log, bool wait, struct vxc_error *err);

/* Bytes of segments below `base_index` that a compaction must retain (its trailing_bytes) to keep
 * the entries from `from_index` on. */
uint64_t vxc_log_bytes_to_retain_from(const struct vxc_log *log, uint64_t from_index,
                                      uint64_t base_index);
/* Whether the droppable segments below the current base exceed `trailing_bytes`. */
bool vxc_log_exceeds_retained_bytes(const struct vxc_log *log, uint64_t trailing_bytes);

/* Dropped segments wait to be recycled. This removes those that exceed bytes_max or have waited for
 * VXC_LOG_RECYCLE_MS. Returns the ms until the next one expires, or UINT64_MAX. */
uint64_t vxc_log_expire_dropped_segments(struct vxc_log *log, uint64_t bytes_max, uint64_t now_ms);

/* Durably empties the log, so that it starts after `base` (an installed snapshot). After VXC_ENOSPC
 * or VXC_ENOMEM, close the log; its files still hold what was durable before. */
[[nodiscard]] int vxc_log_reset(struct vxc_log *log, const struct vxc_log_base *base,
                                struct vxc_error *err);

/* Whether an entry of this size would have to wait for a segment that is being prepared. If so,
 * append it later: the preparation may find no space, which would leave the entry stuck. */
bool vxc_log_must_wait_for_segment(struct vxc_log *log, size_t size);

/* Starts replacing small segments with two of VXC_LOG_SEGMENT_SIZE_MIN, or of the full size if that
 * is less. Never blocks. */
void vxc_log_grow_segments(struct vxc_log *log);
/* Whether new segments still have the initial size. */
bool vxc_log_has_initial_segment_size(const struct vxc_log *log);

struct vxc_log_space {
    uint64_t available; /* bytes for new entries; UINT64_MAX unless the log has run out of space */
    uint64_t reserve;   /* part of `available` that is reserved for entries that free space */
    bool can_recycle;   /* only a spare is missing, and an older segment can become one */
    /* Size of the largest entry that is certain to fit on a full disk; 0 = no limit. */
    uint64_t entry_max;
    /* entry_max may still rise, because no attempt to enlarge the segments has recently failed */
    bool can_grow;
};
struct vxc_log_space vxc_log_space(const struct vxc_log *log);

struct vxc_log_stats {
    uint64_t bytes_in_memory; /* buffers of the units not yet released */
    uint64_t bytes_on_disk;   /* size of all segments and the spare */
    uint64_t bytes_dropped;   /* size of dropped segments awaiting recycling or removal */
    uint64_t segments;
    uint64_t segments_trailing; /* segments that end at or below the base */
    uint64_t segment_size;      /* full size of a segment, in bytes */
    uint64_t units_total;       /* issued since open */
    uint64_t recycled_total;    /* segments recycled since open */
    uint64_t flush_us_last;     /* time from issue to durability of the last unit */
    uint64_t flush_us_max;
    /* longest flush in the last VXC_LOG_RECENT_MS, including pending ones */
    uint64_t flush_us_recent;
    struct vxc_latency flushes;   /* time from issue to durability of all units */
    const char *io;               /* "io_uring" or "thread" */
    uint64_t recovered_cut_bytes; /* size of the torn tail that open erased */
    bool no_space;            /* no new segment is available: reject writes that grow the data */
    int shortage;             /* cause of no_space: VXC_ENOSPC or VXC_ENOMEM; otherwise 0 */
    uint64_t shortages_total; /* jobs and writes that failed for lack of space or memory */
};
void vxc_log_stats(const struct vxc_log *log, struct vxc_log_stats *stats);

/* Whether open found one copy of the base record corrupt and rewrote it. */
bool vxc_log_base_was_repaired(const struct vxc_log *log);
/* Describes the corruption for which open omitted the segments below the base, or NULL. */
const char *vxc_log_corruption_below_base(const struct vxc_log *log);

/* Approximate size on disk of the entries after `index`. */
uint64_t vxc_log_bytes_after(const struct vxc_log *log, uint64_t index);
/* Like vxc_log_bytes_after(), but excludes padding and the segment that holds `index`. */
uint64_t vxc_log_entry_bytes_after(const struct vxc_log *log, uint64_t index);

/* Aborts unless a writable log is consistent. `step` is for vxc_invariant_scan_is_due(). */
void vxc_log_invariant(const struct vxc_log *log, uint64_t step);

#endif
