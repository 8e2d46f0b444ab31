/* Internal types and functions of the Raft log. Only storage/log/log*.c includes this.
 *
 *   log.c                  open and close, the base record, accessors
 *   log_recover.c          rebuilding the log from its segments
 *   log_unit.c             write units in memory
 *   log_write.c            the write path, truncation, markers
 *   log_compact.c          advancing the base
 *   log_segment.c          the current segment and its rotation
 *   log_spare.c            the next segment: a new or recycled file
 *   log_growth.c           the size of the next segment
 *   log_read.c             reading entries from disk
 *   log_background_read.c  reading them ahead on a thread
 *   log_invariant.c        invariant checks
 *
 * A unit is open (entries are added), issued (assigned an offset and submitted), durable (sequence
 * <= durable_sequence), and finally freed (all its entries are released). Units are kept in one
 * ring in sequence order; `units_issued` and `units_durable` mark the boundaries.
 */
#ifndef VXC_STORAGE_LOG_LOG_INTERNAL_H
#define VXC_STORAGE_LOG_LOG_INTERNAL_H

#include "base/stats/peak.h"
#include "storage/disk/file_pair.h"
#include "storage/log/log.h"
#include "storage/log/log_format.h"
#include "storage/log/log_index.h"
#include "storage/log/log_io.h"
#include "storage/log/log_segment_worker.h"

#include <pthread.h>

enum {
    LOG_UNIT_SIZE_TARGET = 1024 * 1024,     /* bytes; size limit of a unit with several entries */
    LOG_UNITS_PER_SEGMENT_MIN = 4,          /* limits the unit size in small segments */
    LOG_UNIT_CAPACITY_MIN = 16 * 1024,      /* bytes of the smallest unit buffer */
    LOG_POOL_CLASSES = 12,                  /* buffer sizes of 16 KiB * 2^n, up to 32 MiB */
    LOG_POOL_BYTES_MAX = 8 * 1024 * 1024,   /* bytes of unused buffers kept for reuse */
    LOG_SPACE_RETRY_MS = 100,               /* retry delay after running out of space */
    LOG_GROWTH_RETRY_MS = 1000,             /* retry delay for enlarging the spare */
    LOG_GROWTH_FACTOR = 4,                  /* ratio of successive segment sizes */
    LOG_READ_WINDOW = 256 * 1024,           /* bytes read at once; more for a larger unit */
    LOG_READ_BUFFER_KEEP_MAX = 1024 * 1024, /* bytes; a larger read buffer is freed */
    LOG_SCAN_WINDOW = 4 * 1024 * 1024,      /* bytes read at once by recovery */
};

#define LOG_SPARE_NAME "spare"

struct log_segment {
    uint64_t number;
    uint64_t size;        /* file size in bytes */
    uint64_t first_index; /* of its first live entry; lowered by truncation */
    uint32_t first_chain; /* CRC of the record before first_index */
    uint64_t first_sequence;
    uint64_t start;       /* bytes used in all earlier segments, from an arbitrary origin */
    uint64_t offset;      /* offset of the next unit */
    uint64_t entry_bytes; /* size of its records, including truncated ones */
    int fd;               /* open for writing; -1 once it is full and durable */
    bool active;          /* its name is durable: units may be written to it */
    /* a job is writing its header, renaming it and recording it in the base record */
    bool activating;
    bool is_renamed; /* the activation job has renamed the file */
    char name[VXC_LOG_SEGMENT_NAME_SIZE];
    struct vxc_log *log;
    struct vxc_log_segment_header header; /* to be written by the activation job */
    struct vxc_log_job job; /* runs the activation, and later the removal of the file */
    uint64_t
        dropped_ms; /* when vxc_log_expire_dropped_segments() first saw it; UINT64_MAX before */
    struct log_segment *older; /* next in the list of dropped segments */
};

struct log_unit {
    uint8_t *data;   /* capacity bytes, aligned to a block */
    size_t capacity; /* bytes */
    size_t size;     /* bytes in use, header included, not yet padded */
    /* of its first record; without records, the log's last index + 1 at creation */
    uint64_t first_index;
    uint64_t prev_term;
    uint32_t prev_chain;
    enum vxc_log_unit_kind kind;
    uint32_t count;    /* number of records */
    uint32_t *offsets; /* of each record in data */
    uint32_t offsets_capacity;
    uint64_t sequence;           /* set when issued */
    struct log_segment *segment; /* set when issued */
    struct vxc_log_write write;
    uint64_t issued_us;
    bool written;          /* the device has completed the write */
    bool needs_retry;      /* the write found no space and must be resubmitted */
    struct log_unit *next; /* in the pool */
};

/* The spare segment is prepared by a job and later becomes the current segment. */
enum spare_segment_state { SPARE_NONE, SPARE_PREPARING, SPARE_READY };
struct log_spare_segment {
    enum spare_segment_state state;
    int fd;
    uint64_t size;
    bool recycled; /* the file is a dropped segment */
};

struct spare_prepare_job {
    struct vxc_log_job job;
    int dir_fd;
    int open_flags;
    uint64_t size;               /* target size in bytes */
    uint64_t size_min, size_max; /* size range in which an existing file is reused */
    uint64_t size_needed;        /* required by a waiting unit; a smaller spare is a failure */
    uint64_t size_before;        /* of the previous spare; 0 = none */
    uint64_t log_id, first_segment;
    struct log_segment *source; /* owned; the dropped segment to recycle, or NULL */
    struct log_spare_segment result;
    int errnum; /* errno of a failure */
};

/* Reads entries from disk through a buffered window over one segment. */
struct log_reader {
    int fd; /* -1 = none open */
    uint64_t segment;
    uint8_t *window;
    size_t capacity;
    uint64_t window_offset;
    size_t window_size;
    bool at_unit; /* the fields below are valid */
    struct vxc_log_unit_header unit;
    uint64_t record_index;  /* next record to decode */
    uint32_t record_offset; /* offset of that record in the unit */
};

struct compaction_job {
    struct vxc_log_job job;
    struct vxc_log_base base;
    uint8_t *configuration; /* owned copy for `base`; NULL = no compaction in progress */
    size_t drop_count;      /* number of segments to drop */
    uint64_t first_segment, durable_sequence;
    bool is_running;
};

struct vxc_log {
    /* resources */
    char *path;
    int dir_fd;
    struct vxc_log_device *device;
    struct vxc_segment_worker *segment_worker;
    /* settings */
    bool read_only, may_omit_trailing;
    uint64_t segment_size_first, segment_size_max;
    struct vxc_log_identity identity;
    /* the base; `base_mutex` protects record and base_pair, which the segment worker also
     * updates */
    pthread_mutex_t base_mutex;
    struct vxc_file_pair base_pair;
    struct vxc_log_base_record record;
    struct vxc_log_base base;
    uint8_t *configuration; /* owned; base and record point to it */
    struct compaction_job compaction;
    struct vxc_error trailing_corruption; /* why open omitted the segments below the base */
    /* contents */
    uint64_t first_index;
    uint64_t preceding_term; /* of entry first_index - 1 when the log was opened; 0 = unknown */
    uint64_t last_index, last_term;
    uint32_t last_chain;
    uint64_t durable_index;
    uint64_t released_index;
    struct vxc_log_index index;
    struct log_segment **segments; /* sorted by number; the last one is the current segment */
    size_t segment_count, segment_capacity;
    uint64_t next_segment; /* number of the next segment */
    uint64_t next_sequence;
    uint64_t durable_sequence;
    uint64_t recorded_durable_sequence; /* the durable sequence recorded in the last issued unit */
    uint64_t content_sequence;          /* sequence of the last unit with entries or a truncation */
    uint64_t content_index; /* first entry of the unit at content_sequence; 0 = unknown */
    /* sequence of a unit whose durability need not be recorded while the log is open */
    uint64_t omitted_sequence;
    /* ring of units; positions only increase, and are masked on access */
    struct log_unit **units;
    size_t unit_mask; /* ring size - 1 */
    uint64_t units_begin, units_durable, units_issued, units_flushed, units_end;
    uint64_t issued_index; /* last entry of the issued units */
    struct log_unit *pool[LOG_POOL_CLASSES];
    size_t pool_bytes;
    size_t unit_target;   /* bytes; size limit of a unit with several entries */
    size_t unit_capacity; /* buffer size of the next unit, adapted to recent units */
    /* segment sizes, in bytes; none of them ever decreases */
    uint64_t segment_size; /* size of new segments */
    /* a smaller current segment is rotated out once the spare is this large */
    uint64_t required_size;
    /* minimum size of the two segment files that are recycled in turn on a full disk */
    uint64_t recycled_size_min;
    uint64_t fill_started_us; /* when writing to the current segment began; 0 = unknown */
    /* when to retry enlarging the spare after lack of space; 0 = not needed */
    uint64_t growth_retry_us;
    /* segment maintenance */
    struct log_spare_segment spare;
    struct spare_prepare_job prepare;
    struct log_segment *dropped; /* waiting to be recycled; the newest first */
    size_t jobs;                 /* submitted and not yet collected */
    bool spare_failed;           /* the last spare preparation ran out of space or memory */
    bool activation_failed;      /* the last segment activation ran out of space or memory */
    bool rotation_failed;        /* the last rotation ran out of memory */
    bool write_failed;           /* a write found no space despite preallocation (copy-on-write) */
    int shortage;                /* cause of the last such failure: VXC_ENOSPC or VXC_ENOMEM */
    uint64_t retry_us;           /* when to retry after that failure */
    uint64_t wanted_size;        /* spare size needed by an oversized unit; 0 = none */
    struct log_reader reader;
    struct log_background_read *background_read; /* NULL while unused */
    /* idle detection */
    uint64_t idle_sequence; /* next_sequence at the last vxc_log_on_idle() */
    uint64_t idle_since_ms;
    /* flush latency */
    uint64_t progress_us;   /* when a unit last became durable, or waiting began */
    struct vxc_peak recent; /* the longest recent flush, in microseconds */
    struct vxc_log_stats stats;
};

/* ---- log_unit.c ---- */
/* Appends a unit with space for `size` bytes after its header to the ring. VXC_ENOMEM. */
[[nodiscard]] int log_unit_begin(struct vxc_log *log, uint16_t kind, size_t size,
                                 struct log_unit **unit);
/* Sets *fits if one more record of `size` bytes fits, and reserves its offset slot. VXC_ENOMEM. */
[[nodiscard]] int log_unit_reserve(const struct vxc_log *log, struct log_unit *unit, uint32_t size,
                                   bool *fits);
void log_unit_append_record(struct log_unit *unit, const struct vxc_log_record *record,
                            uint32_t *crc);
/* The CRC of the unit's last record; 0 if it has none. */
uint32_t log_unit_last_record_crc(const struct log_unit *unit);
/* Removes the records from `index` on, in memory only. */
void log_unit_truncate(struct log_unit *unit, uint64_t index);
/* The unit in memory that holds entry `index`, or NULL. */
struct log_unit *log_unit_find(const struct vxc_log *log, uint64_t index);
/* Frees the leading units that are durable and released. */
void log_unit_free_released(struct vxc_log *log);
/* Removes the last unit of the ring. */
void log_unit_pop(struct vxc_log *log);
void log_unit_deinit(struct vxc_log *log); /* frees all units and the pool */
static inline struct log_unit *log_unit_at(const struct vxc_log *log, uint64_t position)
{
    return log->units[position & log->unit_mask];
}

/* ---- log_segment.c ---- */
static inline struct log_segment *log_segment_current(const struct vxc_log *log)
{
    return log->segment_count == 0 ? NULL : log->segments[log->segment_count - 1];
}
/* appends an empty segment; NULL = out of memory */
struct log_segment *log_segment_add(struct vxc_log *log);
/* Finds the segment for a unit of `size` bytes, rotating if necessary. False: the unit must wait
 * for a job or for space. */
bool log_segment_find_space(struct vxc_log *log, uint64_t size, uint64_t first_index,
                            uint64_t prev_term, uint32_t prev_chain, struct log_segment **segment);
/* Submits the jobs that are due: segment activation and spare preparation. Never blocks. */
void log_segment_maintain(struct vxc_log *log);
/* After a truncation at `index`, lowers the first_index of segments that started later. */
void log_segment_truncate(struct vxc_log *log, uint64_t index, uint32_t prev_chain);
/* Removes the first `count` segments from the log. */
void log_segment_drop(struct vxc_log *log, size_t count);
bool log_segment_is_out_of_space(const struct vxc_log *log);
/* Whether no new segment is available, and the unissued units plus `more` bytes would not fit. */
bool log_segment_is_full(const struct vxc_log *log, uint64_t more);
void log_segment_deinit(struct vxc_log *log);
static inline struct log_segment *log_segment_of_job(struct vxc_log_job *job)
{
    return (struct log_segment *)((char *)job - offsetof(struct log_segment, job));
}
void log_job_submit(struct vxc_log *log, struct vxc_log_job *job);
/* Accounts for a finished job, and returns true if it succeeded. Lack of space or memory sets
 * *failed and schedules a retry; any other error is fatal. */
bool log_job_finish(struct vxc_log *log, int rv, int errnum, bool *failed, const char *what);

/* ---- log_growth.c ---- */
/* VXC_ENOSPC if a new log could not even grow to one segment of the full size. */
[[nodiscard]] int log_growth_check_space(const struct vxc_log *log, struct vxc_error *err);
/* Initializes the sizes from the recovered segments. */
void log_growth_init_from_segments(struct vxc_log *log);
/* Called when a spare of `size` bytes replaces the current segment. */
void log_growth_on_rotation(struct vxc_log *log, uint64_t size);
/* Called when the spare has become ready. */
void log_growth_on_spare_ready(struct vxc_log *log);
bool log_growth_may_retry(const struct vxc_log *log);

/* ---- log_spare.c ---- */
/* Starts preparing a spare if there is none, if it is too small, or if a dropped segment is a
 * better one. */
void log_spare_maintain(struct vxc_log *log);
/* Prepares the spare on the calling thread. */
[[nodiscard]] int log_spare_prepare_now(struct vxc_log *log, struct vxc_error *err);
/* Takes ownership of a dropped segment, and recycles or removes it. */
void log_spare_recycle_or_remove(struct vxc_log *log, struct log_segment *segment);
void log_spare_close(struct vxc_log *log);
/* Disposes of a segment's file while the log opens or closes. The file replaces a missing or
 * smaller spare, because a full disk may not return freed space; otherwise it is unlinked. Returns
 * 0, or -1 with errno. */
[[nodiscard]] int log_spare_adopt_or_unlink_file(const struct vxc_log *log, const char *name);
void log_spare_deinit(struct vxc_log *log); /* also removes the dropped segments */

/* ---- log_write.c ---- */
/* The longest flush in the last VXC_LOG_RECENT_MS, including one that is still pending. */
uint64_t log_recent_flush_us(const struct vxc_log *log, uint64_t now_us);
/* Blocks until no write or job is in flight, whatever their results. */
void log_await_io(struct vxc_log *log);
/* Writes a marker, a unit without entries that records that the latest entries are durable, unless
 * that is already recorded. */
void log_write_durability_marker(struct vxc_log *log);
void log_unit_discard_unissued(struct vxc_log *log);
/* Submits the flushed units to the device, as far as the in-flight limit and space allow, and
 * retries writes that found no space. */
void log_submit_waiting_units(struct vxc_log *log);

/* ---- log_read.c ---- */
[[nodiscard]] int log_read_entry(struct vxc_log *log, uint64_t index, struct vxc_log_entry *entry,
                                 struct vxc_error *err);
/* The CRC of the record of entry `index`, from first_index - 1 to last_index. */
[[nodiscard]] int log_read_record_crc(struct vxc_log *log, uint64_t index, uint32_t *chain,
                                      struct vxc_error *err);
void log_read_reset(struct vxc_log *log); /* invalidates all read windows */
/* Invalidates the read window from `offset` on, because a unit was written there. */
void log_read_invalidate_from(struct vxc_log *log, uint64_t segment, uint64_t offset);
void log_read_deinit(struct vxc_log *log);

/* ---- log_background_read.c ---- */
/* Returns this byte range of a segment if a window holds it; otherwise NULL. */
const uint8_t *log_background_read_find(const struct vxc_log *log, uint64_t segment,
                                        uint64_t offset, size_t size);
void log_background_read_reset(struct vxc_log *log); /* invalidates all windows */
/* Releases the windows and the thread once they are unused. */
void log_background_read_expire(struct vxc_log *log, uint64_t now_ms);
void log_background_read_deinit(struct vxc_log *log);

/* ---- log_recover.c ---- */
[[nodiscard]] int log_recover(struct vxc_log *log, struct vxc_error *err);

/* ---- log.c ---- */
[[nodiscard]] int log_check_new_base(const struct vxc_log *log, const struct vxc_log_base *base,
                                     struct vxc_error *err);
/* NULL = out of memory. */
uint8_t *log_copy_configuration(const struct vxc_log_base *base);
void log_record_set_base(struct vxc_log_base_record *record, const struct vxc_log_base *base);
[[nodiscard]] int log_base_error(const struct vxc_log *log, int rv, struct vxc_error *err);
/* Stores `record` with the next sequence number and makes it log->record. The caller holds
 * base_mutex. VXC_ENOSPC changes only the sequence number. */
[[nodiscard]] int log_base_store(struct vxc_log *log, struct vxc_log_base_record record);
/* Like log_base_store(), for use while the log is being opened. Sets *err. */
[[nodiscard]] int log_base_store_at_open(struct vxc_log *log, struct vxc_log_base_record record,
                                         struct vxc_error *err);

#endif
