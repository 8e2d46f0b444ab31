/* The log: the ordered entries of the cluster, durable before they count.
 *
 *   append()  encodes an entry into the open write unit
 *   flush()   issues the unit as one write, padded to 4 KiB blocks and never written again; up to
 *             VXC_LOG_INFLIGHT_MAX are under way
 *   poll()    collects what is written, and moves durable_index over the part without a gap
 *
 * Payloads stay in memory until vxc_log_release(). Older ones are read back from the segment and
 * checked by CRC.
 *
 * docs/reference/format.md has the formats (segments, units, records, markers, the base record),
 * and storage/README.md the rules of recovery. In short: segments are preallocated and recycled.
 * Every record carries CRC, index, term and the chain to the one before. Every unit header carries
 * the durable index known when it was issued, and an idle or cleanly closed log writes one marker
 * unit. Damage at or below the highest durable index that recovery finds is reported (VXC_ECORRUPT,
 * file and offset) and never cut. What is damaged above it is a torn tail: it is cut, flushed and
 * zeroed before open returns.
 *
 * A log can start with small segments. They grow when one fills quickly and on vxc_log_grow(), and
 * never shrink. Without space for a larger one, the log continues with the files that it has.
 *
 * Without space for the next segment append and flush give VXC_ENOSPC and may be tried again; one
 * spare segment is kept, so that the node can still vote and delete. A failed write or flush of
 * issued data ends the process (vxc_fatal), because its outcome is unknown.
 *
 * Loop thread only. Finished writes make a descriptor readable (vxc_log_fd); the loop then calls
 * vxc_log_poll().
 */
#ifndef VXC_STORAGE_LOG_LOG_H
#define VXC_STORAGE_LOG_LOG_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/stats/latency.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_log;

/* How blocks reach the disk: io_uring, a thread with fdatasync, or a simulated disk in tests. */
enum vxc_log_io { VXC_LOG_IO_AUTO, VXC_LOG_IO_URING, VXC_LOG_IO_THREAD };

struct vxc_log_options {
    enum vxc_log_io io;
    uint64_t cluster_id_lo, cluster_id_hi; /* 0,0 = not known yet; a foreign one is VXC_EFOREIGN */
    uint64_t node_id;
    uint64_t segment_size;       /* bytes; 0 = VXC_LOG_SEGMENT_SIZE; small in tests */
    uint64_t first_segment_size; /* bytes, from which they grow to that; 0 = they do not grow */
    bool read_only; /* offline tools: never writes, never cuts; torn tail is just not shown */
    /* With read_only, for a stopped node: corrupt segments below the base are left out, as a
     * writable log always does. */
    bool may_omit_trailing;
};

/* For everything that writes the log in this data directory: segments that suit its disk. */
struct vxc_log_options vxc_log_options_of_node(const char *data, uint64_t node_id,
                                               enum vxc_log_io io);

/* Entry types, equal to the engine's (checked by static_assert in src/consensus). */
enum vxc_log_entry_type { VXC_LOG_COMMAND = 1, VXC_LOG_BARRIER = 2, VXC_LOG_CHANGE = 3 };

struct vxc_log_entry {
    uint64_t index;
    uint64_t term;
    uint16_t type;            /* enum vxc_log_entry_type */
    struct vxc_slice payload; /* borrowed: until release/truncate past it, or the next get */
};

/* What the log begins after: everything up to `index` is in the committed, synced state. */
struct vxc_log_base {
    uint64_t index; /* 0 = the log holds everything from entry 1 */
    uint64_t term;
    uint64_t configuration_index;
    struct vxc_slice configuration; /* engine's encoding; owned by the log */
};

/* Creates the folder `path` when absent (not when read_only); recovers; leaves the log ready.
 * VXC_ECORRUPT with file and offset, VXC_EFOREIGN, VXC_ENOSPC, VXC_EREADONLY, VXC_EIO. */
int vxc_log_open(const char *path, const struct vxc_log_options *options, struct vxc_log **log,
                 struct vxc_error *err);

/* Waits for what is in flight, writes the closing marker, frees. NULL is fine. */
void vxc_log_close(struct vxc_log *log);

/* base.index + 1 … or lower (trailing part) */
uint64_t vxc_log_first_index(const struct vxc_log *log);
uint64_t vxc_log_last_index(const struct vxc_log *log); /* appended, perhaps not durable */
/* end of the contiguous durable prefix */
uint64_t vxc_log_durable_index(const struct vxc_log *log);
const struct vxc_log_base *vxc_log_base(const struct vxc_log *log);

/* Term of an entry, or of the base; 0 when the log no longer knows. O(1) or O(log n), no I/O.
 * A read-only log also knows the term of the entry before its first. */
uint64_t vxc_log_term(const struct vxc_log *log, uint64_t index);
/* Type of an entry without I/O, 0 when not held (the engine is restarted from terms and types). */
uint16_t vxc_log_type(const struct vxc_log *log, uint64_t index);

/* Adds the entry last_index + 1 to the open unit (copies the payload). Not durable, not issued yet.
 * VXC_ENOSPC, VXC_ENOMEM leave the log unchanged. VXC_EINVAL: not the next index, a falling term,
 * an unknown type; VXC_ETOOBIG: over VXC_ENTRY_SIZE_MAX. */
int vxc_log_append(struct vxc_log *log, uint64_t index, uint64_t term, uint16_t type,
                   struct vxc_slice payload);

/* Issues the open unit if it holds anything and a slot in flight is free; else it is issued from
 * poll() when one is. Called once per loop turn. */
int vxc_log_flush(struct vxc_log *log);

/* Flushed entries wait for disk space, and no write is in flight. This can begin after a flush that
 * succeeded: when earlier writes complete, or when the next segment cannot be created. */
bool vxc_log_is_out_of_space(const struct vxc_log *log);

/* Readable when poll() has something to do. */
int vxc_log_fd(const struct vxc_log *log);

/* Collects completions; returns true when durable_index has moved. Also issues what waited. */
bool vxc_log_poll(struct vxc_log *log);

/* Blocks until all that was appended is durable (start-up, tests, clean stop); returns early only
 * when there is no space for it, which durable_index < last_index then shows. */
void vxc_log_sync(struct vxc_log *log);

/* Called when the loop idles: writes one marker unit if VXC_LOG_MARKER_IDLE_MS have passed since
 * the last unit and the durable index it would carry is news. Returns ms until it wants to be
 * called again, UINT64_MAX for not at all. */
uint64_t vxc_log_idle(struct vxc_log *log, uint64_t now_ms);

/* Declares that the silent loss of this entry would be harmless. If only that entry lacks a record
 * of its durability, vxc_log_idle() writes no marker for it. */
void vxc_log_omit_marker(struct vxc_log *log, uint64_t index);

/* Entry by index: from memory while unreleased, else read back and checked.
 * VXC_ENOTFOUND outside first..last, VXC_ECORRUPT with file and offset. A read-only log gives
 * VXC_EBUSY, also in open, if a running node has dropped a segment that it needs. */
int vxc_log_get(struct vxc_log *log, uint64_t index, struct vxc_log_entry *entry,
                struct vxc_error *err);

/* Whether vxc_log_get() can return this entry without waiting for the disk. If not, it is read in
 * the background with the entries after it, and vxc_log_fd() becomes readable when that is done.
 * Also true if the background read is impossible or has failed. */
bool vxc_log_background_read(struct vxc_log *log, uint64_t index);

/* Payloads up to `index` need not stay in memory once they are durable. */
void vxc_log_release(struct vxc_log *log, uint64_t index);
/* Memory taken by the payloads that stay. */
uint64_t vxc_log_memory_bytes(const struct vxc_log *log);

/* Removes entries ≥ index (a follower's conflicting tail): drains what is in flight first.
 * VXC_EINVAL at or below the base; VXC_ENOSPC leaves the log unchanged. */
int vxc_log_truncate(struct vxc_log *log, uint64_t index, struct vxc_error *err);

/* Starts to record, in the background, that the synced state covers `base`. That must be a durable
 * entry at or above the old base (VXC_EINVAL else); its configuration is copied. Needs no disk
 * space, except on a file system that writes elsewhere. One compaction runs at a time. */
int vxc_log_begin_compaction(struct vxc_log *log, const struct vxc_log_base *base,
                             uint64_t trailing_bytes, struct vxc_error *err);
bool vxc_log_is_compacting(const struct vxc_log *log);
/* Once the record is durable, moves the base and drops whole segments at or below it, keeping at
 * most trailing_bytes of them. Without `wait`, returns VXC_EBUSY until then; vxc_log_fd() signals
 * the completion. VXC_ENOSPC and VXC_ENOMEM end the compaction and leave the log as it is. */
int vxc_log_finish_compaction(struct vxc_log *log, bool wait, struct vxc_error *err);

/* The trailing_bytes that keep the entries from `from_index` on, with the base at `base_index`. */
uint64_t vxc_log_trailing_bytes(const struct vxc_log *log, uint64_t from_index,
                                uint64_t base_index);
/* Whether setting the current base again with these trailing_bytes would drop a segment. */
bool vxc_log_exceeds_trailing(const struct vxc_log *log, uint64_t trailing_bytes);

/* Dropped segments wait to be recycled. This removes those that exceed bytes_max or have waited for
 * VXC_LOG_RECYCLE_MS. Returns the ms until the next one expires, or UINT64_MAX. */
uint64_t vxc_log_expire_dropped(struct vxc_log *log, uint64_t bytes_max, uint64_t now_ms);

/* Empties the log so that it begins after `base` (an installed image). Durable on return. After
 * VXC_ENOSPC or VXC_ENOMEM close the log: what its disk holds is what was durable before. */
int vxc_log_reset(struct vxc_log *log, const struct vxc_log_base *base, struct vxc_error *err);

/* Would an entry of this size have to wait for a segment that is being made? There may be no room
 * for that one, and then all that was appended is stuck: better append it later. */
bool vxc_log_awaits_segment(struct vxc_log *log, size_t size);

/* Starts to replace small segments with two of `size` bytes, or of the full size if that is less.
 * Never blocks. */
void vxc_log_grow(struct vxc_log *log, uint64_t size);
/* Whether new segments still have the first size. */
bool vxc_log_is_small(const struct vxc_log *log);

struct vxc_log_space {
    uint64_t available; /* bytes for new entries; UINT64_MAX unless the log has run out of space */
    uint64_t reserve;   /* bytes of those to keep for entries that free space */
    bool can_recycle;   /* only a spare is missing, and an older segment can become one */
    /* Bytes of the largest entry that is sure to find a segment on a full disk; 0 = any. */
    uint64_t entry_max;
    bool can_grow; /* that limit may rise: the last attempt has not just failed */
};
struct vxc_log_space vxc_log_space(const struct vxc_log *log);

struct vxc_log_stats {
    uint64_t bytes_in_memory; /* payloads not yet released, with their units */
    uint64_t bytes_on_disk;   /* of all segments */
    uint64_t bytes_dropped;   /* of others, which wait to be recycled or removed */
    uint64_t segments;
    uint64_t segments_trailing; /* of those, the ones that end at or below the base */
    uint64_t segment_size;      /* bytes of a new one, once they have grown */
    uint64_t units_total;       /* issued since open */
    uint64_t recycled_total;    /* segments, since open */
    uint64_t flush_us_last;     /* issue → durable of the last unit */
    uint64_t flush_us_max;
    uint64_t flush_us_recent;     /* the longest of the last VXC_LOG_RECENT_MS; what waits counts */
    struct vxc_latency flushes;   /* issue → durable, of all units */
    const char *io;               /* "io_uring" or "thread" */
    uint64_t recovered_cut_bytes; /* torn tail cut by open */
    bool no_space;        /* no further segment can be had now: refuse what grows the data */
    int lack;             /* for want of what: VXC_ENOSPC, VXC_ENOMEM; 0 = no_space is false */
    uint64_t lacks_total; /* tries to get room that found none */
};
void vxc_log_stats(const struct vxc_log *log, struct vxc_log_stats *stats);

/* Whether open found one copy of the base record corrupt and rewrote it. */
bool vxc_log_base_was_repaired(const struct vxc_log *log);
/* Describes the corruption for which open left out the segments below the base, or NULL. */
const char *vxc_log_trailing_corruption(const struct vxc_log *log);

/* About how many bytes the entries behind index take. */
uint64_t vxc_log_bytes_after(const struct vxc_log *log, uint64_t index);
/* The same without the padding of write units, and without the segment that holds `index`. */
uint64_t vxc_log_entry_bytes_after(const struct vxc_log *log, uint64_t index);

/* Aborts unless a writable log is consistent. `step` is for vxc_scan_is_due(). */
void vxc_log_invariant(const struct vxc_log *log, uint64_t step);

#endif
