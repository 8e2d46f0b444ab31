/* Recovery: rebuilds the Raft log from its segments. storage/README.md has the rules.
 *
 * Units are read in order of segment and offset, and each must have the next sequence number. The
 * first missing unit (the hole) is either the end of the log or corruption. Everything after it is
 * searched for valid unit headers (matching log, segment and offset). If the highest durable
 * sequence in those or in the base record reaches the missing unit, that unit was once durable:
 * this is corruption, which is reported and never truncated. Otherwise it is a torn tail: at most
 * VXC_LOG_INFLIGHT_MAX units that were in flight together. None was acknowledged, unless the last
 * marker was lost too (docs/reference/format.md, "Undetectable corruption"). A torn tail is erased:
 * later segments are removed from the base record and unlinked, the torn units are zeroed, and
 * everything is flushed before open returns.
 *
 * A recycled segment ends in units from its earlier uses. They name other segments, so they are
 * ignored and left in place.
 *
 * Searching only the in-flight window would suffice for torn writes. The full search also finds
 * corruption that extends beyond that window.
 *
 * The state covers the trailing log (the entries up to the base), so corruption there need not stop
 * the node: a writable log drops those segments, as a compaction would.
 */
#include "storage/log/log_internal.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "storage/disk/disk.h"
#include "storage/log/log_pending.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct segment_file {
    uint64_t number;
    uint64_t first_index;
    char name[VXC_LOG_SEGMENT_NAME_SIZE];
};

struct recovery_scan {
    struct vxc_log *log;
    struct vxc_error *err;
    bool may_write;
    struct segment_file *files; /* sorted by number, from record.first_segment on */
    size_t file_count, file_capacity;
    /* read window over one segment at a time */
    int fd;
    size_t fd_file; /* index in files[] of the open file */
    uint8_t *window;
    size_t capacity;
    uint64_t window_offset;
    size_t window_size;
    /* results so far */
    uint64_t sequence; /* expected in the next unit; 0 = not known yet */
    uint64_t
        /* highest durable sequence in the base record or any valid unit header */
        max_durable_sequence;
    uint64_t content_sequence; /* sequence of the last unit that is not a marker */
    /* the hole: where the first expected unit is missing */
    size_t hole_file;
    uint64_t hole_offset;
    struct vxc_error hole_err; /* its offset is relative to the file */
    /* in the file with the missing unit: end of the last unit with a valid header */
    uint64_t torn_end;
    /* first error in add_record() */
    int visit_rv;
};

/* ---- listing the segment files ---- */

static int compare_segment_files(const void *a, const void *b)
{
    const struct segment_file *x = a;
    const struct segment_file *y = b;

    return x->number < y->number ? -1 : x->number > y->number;
}

[[nodiscard]] static int add_file(struct recovery_scan *s, const char *name)
{
    struct segment_file f;

    if (!vxc_log_segment_parse(name, &f.number, &f.first_index)) {
        size_t length = strlen(name);
        bool part = length > 5 && strcmp(name + length - 5, ".part") == 0;
        if (part && s->may_write) {
            (void)unlinkat(s->log->dir_fd, name, 0); /* a leftover; harmless if it stays */
        }
        return 0;
    }
    if (f.number < s->log->record.first_segment) {
        if (s->may_write) {
            (void)log_spare_adopt_or_unlink_file(
                s->log, name); /* a dropped segment; harmless if it stays */
        }
        return 0;
    }
    if (s->file_count == s->file_capacity) {
        size_t new_capacity = s->file_capacity == 0 ? 16 : s->file_capacity * 2;
        struct segment_file *files = vxc_realloc(s->files, new_capacity * sizeof *files);
        if (files == NULL) {
            return VXC_ENOMEM;
        }
        s->files = files;
        s->file_capacity = new_capacity;
    }
    vxc_log_segment_name(f.number, f.first_index, f.name);
    s->files[s->file_count++] = f;
    return 0;
}

[[nodiscard]] static int list_files(struct recovery_scan *s)
{
    struct vxc_log *log = s->log;
    int fd = openat(log->dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    struct dirent *entry;
    int rv = 0;

    if (dir == NULL) {
        rv = vxc_error_set(s->err, VXC_EIO, "%s: read directory: %s", log->path, strerror(errno));
        if (fd >= 0) {
            (void)close(fd); /* read-only */
        }
        return rv;
    }
    while (rv == 0 && (errno = 0, entry = readdir(dir)) != NULL) {
        rv = add_file(s, entry->d_name);
    }
    if (rv == 0 && errno != 0) {
        rv = vxc_error_set(s->err, VXC_EIO, "%s: read directory: %s", log->path, strerror(errno));
    } else if (rv != 0) {
        (void)vxc_error_set(s->err, rv, "%s: out of memory", log->path);
    }
    (void)closedir(dir);
    if (s->file_count > 0) {
        qsort(s->files, s->file_count, sizeof *s->files, compare_segment_files);
    }
    return rv;
}

/* Each segment from first_segment to head_segment must exist exactly once. */
[[nodiscard]] static int check_no_segment_missing(struct recovery_scan *s)
{
    const struct vxc_log_base_record *record = &s->log->record;
    uint64_t expected = record->first_segment;

    for (size_t i = 0; i < s->file_count; i++, expected++) {
        if (s->files[i].number < expected) {
            return vxc_error_set(s->err, VXC_ECORRUPT,
                                 "%s/%s: offset 0: duplicate file for segment %" PRIu64,
                                 s->log->path, s->files[i].name, s->files[i].number);
        }
        if (s->files[i].number > expected) {
            break;
        }
    }
    if (expected <= record->head_segment || expected - record->first_segment < s->file_count) {
        return vxc_error_set(s->err, VXC_ECORRUPT,
                             "%s: offset 0: the file of segment %" PRIu64 " (%010" PRIu64
                             "-….log) is missing",
                             s->log->path, expected, expected);
    }
    return 0;
}

/* ---- reading ---- */

/* Ensures that the window holds [offset, offset + size). VXC_EIO, VXC_ENOMEM. */
[[nodiscard]] static int fill_read_buffer(struct recovery_scan *s,
                                          const struct log_segment *segment, uint64_t offset,
                                          uint64_t size)
{
    uint64_t wanted = size > LOG_SCAN_WINDOW ? size : LOG_SCAN_WINDOW;
    int rv;

    if (s->window_size > 0 && offset >= s->window_offset &&
        offset + size <= s->window_offset + s->window_size) {
        return 0;
    }
    if (wanted > segment->size - offset) {
        wanted = segment->size - offset;
    }
    vxc_check(size <= wanted);
    s->window_size = 0;
    if (wanted > s->capacity) {
        vxc_disk_buffer_free(s->window);
        s->capacity = (size_t)wanted;
        s->window = vxc_disk_buffer_alloc(s->capacity);
        if (s->window == NULL) {
            s->capacity = 0;
            return vxc_error_set(s->err, VXC_ENOMEM, "%s: out of memory", s->log->path);
        }
    }
    rv = vxc_disk_read(s->fd, offset, s->window, (size_t)wanted);
    if (rv != 0) {
        return vxc_error_set(s->err, VXC_EIO, "%s/%s: offset %" PRIu64 ": read: %s", s->log->path,
                             segment->name, offset, strerror(errno));
    }
    s->window_offset = offset;
    s->window_size = (size_t)wanted;
    return 0;
}

static const uint8_t *read_buffer_at(const struct recovery_scan *s, uint64_t offset)
{
    return s->window + (offset - s->window_offset);
}

/* ---- segment headers ---- */

[[nodiscard]] static int check_segment_identity(struct recovery_scan *s,
                                                const struct log_segment *segment,
                                                const struct vxc_log_identity *actual)
{
    const struct vxc_log_identity *own = &s->log->identity;

    if (actual->log_id != own->log_id || actual->node_id != own->node_id) {
        return vxc_error_set(s->err, VXC_EFOREIGN,
                             "%s/%s: offset 16: the segment belongs to node %" PRIu64
                             ", log id %016" PRIx64 ", but this is node %" PRIu64
                             ", log id %016" PRIx64,
                             s->log->path, segment->name, actual->node_id, actual->log_id,
                             own->node_id, own->log_id);
    }
    return 0;
}

/* Keeps the window if file i is already open, because check_next_segment_continues() has read its
 * start. */
[[nodiscard]] static int open_file(struct recovery_scan *s, size_t i)
{
    int rv;

    if (s->fd >= 0 && s->fd_file == i) {
        return 0;
    }
    s->window_size = 0;
    if (s->fd >= 0) {
        (void)close(s->fd); /* read-only */
    }
    rv = vxc_disk_open_direct(s->log->dir_fd, s->files[i].name, O_RDONLY, &s->fd);
    if (rv != 0) {
        s->fd = -1;
        return vxc_error_set(s->err, rv == VXC_ENOTFOUND ? VXC_EIO : rv, "%s/%s: open: %s",
                             s->log->path, s->files[i].name, strerror(errno));
    }
    s->fd_file = i;
    return 0;
}

/* Opens file i as `segment` and reads its header. *bad: the file is empty or its header is corrupt
 * (details in hole_err). Returned errors abort the recovery. */
[[nodiscard]] static int open_segment(struct recovery_scan *s, size_t i,
                                      struct log_segment *segment, bool *bad)
{
    struct vxc_log *log = s->log;
    struct stat st;
    int rv;

    memcpy(segment->name, s->files[i].name, sizeof segment->name);
    segment->number = s->files[i].number;
    segment->first_index = s->files[i].first_index;
    segment->active = true;
    rv = open_file(s, i);
    if (rv != 0) {
        return rv;
    }
    if (fstat(s->fd, &st) != 0) {
        return vxc_error_set(s->err, VXC_EIO, "%s/%s: %s", log->path, segment->name,
                             strerror(errno));
    }
    segment->size = (uint64_t)st.st_size / VXC_LOG_BLOCK_SIZE * VXC_LOG_BLOCK_SIZE;
    *bad = segment->size == 0;
    if (*bad) {
        (void)vxc_error_set(&s->hole_err, VXC_ECORRUPT, "offset %lld: unexpected end of file",
                            (long long)st.st_size);
        return 0;
    }
    rv = fill_read_buffer(s, segment, 0, VXC_LOG_BLOCK_SIZE);
    if (rv != 0) {
        return rv;
    }
    rv = vxc_log_segment_decode(vxc_slice(read_buffer_at(s, 0), VXC_LOG_BLOCK_SIZE),
                                &segment->header, &s->hole_err);
    if (rv == VXC_EVERSION) {
        *s->err = s->hole_err;
        return vxc_error_prefix(s->err, "%s/%s", log->path, segment->name);
    }
    *bad = rv != 0;
    if (*bad) {
        return 0;
    }
    rv = check_segment_identity(s, segment, &segment->header.identity);
    if (rv != 0) {
        return rv;
    }
    if (segment->header.size != (uint64_t)st.st_size) {
        return vxc_error_set(s->err, VXC_ECORRUPT,
                             "%s/%s: offset %lld: wrong file size, expected %" PRIu64 " bytes",
                             log->path, segment->name, (long long)st.st_size, segment->header.size);
    }
    if (segment->header.number != segment->number ||
        segment->header.first_index != segment->first_index) {
        return vxc_error_set(
            s->err, VXC_ECORRUPT,
            "%s/%s: offset 0: the file name does not match its header (segment %" PRIu64
            ", first entry %" PRIu64 ")",
            log->path, segment->name, segment->header.number, segment->header.first_index);
    }
    segment->first_sequence = segment->header.first_sequence;
    segment->first_chain = segment->header.prev_chain;
    return 0;
}

/* Initializes the start of the log from its first segment. */
static void init_log_start(struct recovery_scan *s, const struct log_segment *segment)
{
    struct vxc_log *log = s->log;

    log->first_index = segment->first_index;
    log->preceding_term = segment->header.prev_term;
    log->last_index = segment->first_index - 1;
    log->last_term = segment->header.prev_term;
    log->last_chain = segment->header.prev_chain;
    s->sequence = segment->first_sequence;
}

/* ---- units ---- */

static bool header_matches_its_location(const struct recovery_scan *s,
                                        const struct log_segment *segment, uint64_t offset,
                                        const struct vxc_log_unit_header *h)
{
    return h->log_id == s->log->identity.log_id && h->segment == segment->number &&
           h->offset == offset && h->size <= segment->size - offset;
}

static void add_record(void *data, const struct vxc_log_record *record, uint32_t offset)
{
    struct recovery_scan *s = data;

    (void)offset;
    if (s->visit_rv == 0) {
        s->visit_rv = vxc_log_index_add(&s->log->index, record->index, record->term, record->type);
    }
}

static void apply_truncation(struct vxc_log *log, const struct vxc_log_unit_header *h)
{
    vxc_log_index_truncate(&log->index, h->first_index);
    log_segment_truncate(log, h->first_index, h->prev_chain);
    if (h->first_index < log->first_index) {
        log->first_index = h->first_index;
        log->preceding_term = h->prev_term;
    }
    log->last_index = h->first_index - 1;
    log->last_term = h->prev_term;
    log->last_chain = h->prev_chain;
}

static void set_missing_unit_error(struct recovery_scan *s, uint64_t offset, const char *text)
{
    (void)vxc_error_set(&s->hole_err, VXC_ECORRUPT, "offset %" PRIu64 ": %s", offset, text);
}

/* Adds the unit at `offset` to the log. *bad: it is not a valid next unit (details in hole_err). */
[[nodiscard]] static int recover_unit(struct recovery_scan *s, struct log_segment *segment,
                                      uint64_t offset, bool *bad)
{
    struct vxc_log *log = s->log;
    struct vxc_log_unit_header h;
    struct vxc_log_unit_corruption fault;
    uint64_t term;
    uint32_t chain;
    int rv = fill_read_buffer(s, segment, offset, VXC_LOG_BLOCK_SIZE);

    *bad = true;
    if (rv != 0) {
        return rv;
    }
    rv = vxc_log_unit_decode(vxc_slice(read_buffer_at(s, offset), VXC_LOG_BLOCK_SIZE), &h, &fault);
    if (rv != 0) {
        set_missing_unit_error(s, offset + fault.offset, fault.text);
        return 0;
    }
    if (VXC_PLANTED(recycled_unit_accepted) && h.segment < segment->number) {
        s->sequence = h.sequence;
    } else if (!header_matches_its_location(s, segment, offset, &h) || h.sequence != s->sequence ||
               (h.kind != VXC_LOG_UNIT_TRUNCATE &&
                (h.first_index != log->last_index + 1 || h.prev_term != log->last_term ||
                 h.prev_chain != log->last_chain)) ||
               (h.kind == VXC_LOG_UNIT_TRUNCATE && h.first_index > log->last_index + 1)) {
        set_missing_unit_error(s, offset, "misplaced or out-of-sequence write unit");
        return 0;
    }
    rv = fill_read_buffer(s, segment, offset, h.size);
    if (rv != 0) {
        return rv;
    }
    s->visit_rv = 0;
    rv = vxc_log_unit_check(vxc_slice(read_buffer_at(s, offset), h.size), &h, &term, &chain,
                            add_record, s, &fault);
    if (rv != 0) { /* a unit is valid only as a whole, so drop its intact records too */
        set_missing_unit_error(s, offset + fault.offset, fault.text);
        vxc_log_index_truncate(&log->index, h.first_index);
        return 0;
    }
    rv = s->visit_rv != 0 ? s->visit_rv : vxc_log_index_reserve_locations(&log->index, 1);
    if (rv != 0) {
        return vxc_error_set(s->err, rv, "%s: out of memory", log->path);
    }
    *bad = false;
    if (h.kind == VXC_LOG_UNIT_TRUNCATE) {
        apply_truncation(log, &h);
    } else if (h.kind == VXC_LOG_UNIT_ENTRIES) {
        vxc_log_index_add_location(&log->index, h.first_index, segment->number, offset);
        segment->entry_bytes += h.body_size;
        log->last_index += h.count;
        log->last_term = term;
        log->last_chain = chain;
    }
    if (h.kind != VXC_LOG_UNIT_MARKER) {
        s->content_sequence = h.sequence;
    }
    if (h.durable_sequence > s->max_durable_sequence) {
        s->max_durable_sequence = h.durable_sequence;
    }
    s->sequence++;
    segment->offset = offset + h.size;
    return 0;
}

/* ---- searching beyond the first missing unit ---- */

/* Checks every block from `offset` on for a valid unit header of this segment, and updates
 * max_durable_sequence and *torn_end. */
[[nodiscard]] static int search_unit_headers(struct recovery_scan *s,
                                             const struct log_segment *segment, uint64_t offset,
                                             uint64_t *torn_end)
{
    uint64_t o = vxc_disk_next_data(s->fd, offset, segment->size);

    while (o < segment->size) {
        struct vxc_log_unit_header h;
        int rv;

        o = o / VXC_LOG_BLOCK_SIZE * VXC_LOG_BLOCK_SIZE;
        rv = fill_read_buffer(s, segment, o, VXC_LOG_BLOCK_SIZE);
        if (rv != 0) {
            return rv;
        }
        if (vxc_log_unit_decode(vxc_slice(read_buffer_at(s, o), VXC_LOG_BLOCK_SIZE), &h, NULL) ==
                0 &&
            header_matches_its_location(s, segment, o, &h)) {
            *torn_end = vxc_max_u64(*torn_end, o + h.size);
            s->max_durable_sequence = vxc_max_u64(s->max_durable_sequence, h.durable_sequence);
        }
        o += VXC_LOG_BLOCK_SIZE;
        if (o >= s->window_offset + s->window_size) {
            o = vxc_disk_next_data(s->fd, o, segment->size);
        }
    }
    return 0;
}

/* The missing unit, or the bad segment header, is corruption if it was once durable. */
[[nodiscard]] static int fail_if_missing_unit_was_durable(struct recovery_scan *s,
                                                          const struct log_segment *segment,
                                                          bool header_bad)
{
    bool is_corrupt = s->max_durable_sequence >= s->sequence ||
                      (header_bad && segment->number <= s->log->record.head_segment);

    if (!is_corrupt) {
        return 0;
    }
    return vxc_error_set(s->err, VXC_ECORRUPT,
                         "%s/%s: %s; the Raft log is corrupt near entry %" PRIu64
                         ", which was already durable (unit %" PRIu64 ", marker %" PRIu64 ")",
                         s->log->path, segment->name, s->hole_err.text, s->log->last_index + 1,
                         s->sequence, s->max_durable_sequence);
}

/* Searches the rest of segment `i` and all later files for unit headers, to distinguish a torn tail
 * from corruption. */
[[nodiscard]] static int search_beyond_missing_unit(struct recovery_scan *s, size_t i,
                                                    const struct log_segment *segment,
                                                    bool header_bad)
{
    struct log_segment later;
    bool bad;
    int rv = search_unit_headers(s, segment, s->hole_offset, &s->torn_end);
    struct vxc_error hole_err = s->hole_err;

    for (size_t j = i + 1; rv == 0 && j < s->file_count; j++) {
        uint64_t ignored = 0;
        memset(&later, 0, sizeof later);
        rv = open_segment(s, j, &later, &bad);
        if (rv == 0 && bad && later.number <= s->log->record.head_segment) {
            rv =
                vxc_error_set(s->err, VXC_ECORRUPT,
                              "%s/%s: %s; this Raft log segment was already durable and is corrupt",
                              s->log->path, later.name, s->hole_err.text);
        }
        if (rv == 0 && later.size > 0) {
            rv = search_unit_headers(s, &later, VXC_LOG_BLOCK_SIZE, &ignored);
        }
    }
    s->hole_err = hole_err;
    return rv != 0 ? rv : fail_if_missing_unit_was_durable(s, segment, header_bad);
}

/* ---- the scan ---- */

/* Sets *continues if segment i + 1 starts with the next expected sequence number. */
[[nodiscard]] static int check_next_segment_continues(struct recovery_scan *s, size_t i,
                                                      bool *continues)
{
    struct log_segment next;
    struct vxc_error hole_err = s->hole_err;
    bool bad;
    int rv;

    *continues = false;
    if (i + 1 == s->file_count) {
        return 0;
    }
    memset(&next, 0, sizeof next);
    rv = open_segment(s, i + 1, &next, &bad);
    if (rv == 0 && !bad) {
        /* Compare only the sequence: the first unit may be a truncation, and is validated later. */
        *continues = next.first_sequence == s->sequence;
    }
    s->hole_err = hole_err;
    return rv;
}

/* A running node may have written the missing unit, and recorded it as durable, after this scan
 * read its position. That position was then simply the end of the log. */
static bool was_missing_unit_written_since(struct recovery_scan *s, size_t i,
                                           struct log_segment *segment)
{
    bool bad = true;

    s->window_size = 0;
    return segment->offset < segment->size && open_file(s, i) == 0 &&
           recover_unit(s, segment, segment->offset, &bad) == 0 && !bad;
}

[[nodiscard]] static int scan_segment(struct recovery_scan *s, size_t i, bool *end)
{
    struct vxc_log *log = s->log;
    struct log_segment *segment = log_segment_add(log);
    bool bad;
    int rv;

    if (segment == NULL) {
        return vxc_error_set(s->err, VXC_ENOMEM, "%s: out of memory", log->path);
    }
    segment->offset = VXC_LOG_BLOCK_SIZE;
    rv = open_segment(s, i, segment, &bad);
    if (rv != 0) {
        return rv;
    }
    s->hole_file = i;
    if (bad) {
        *end = true;
        s->hole_offset = 0;
        s->sequence = s->sequence == 0 ? log->record.start_sequence : s->sequence;
        return search_beyond_missing_unit(s, i, segment, true);
    }
    if (i == 0) {
        init_log_start(s, segment);
    }
    while (!bad && segment->offset < segment->size) {
        rv = recover_unit(s, segment, segment->offset, &bad);
        if (rv != 0) {
            return rv;
        }
    }
    if (!bad) {
        set_missing_unit_error(s, segment->offset,
                               "the segment is full and no valid segment follows it");
    }
    rv = check_next_segment_continues(s, i, &bad);
    if (rv != 0 || bad) {
        return rv;
    }
    /* The intact log ends here. Reopen this segment and search for later units. */
    *end = true;
    s->hole_offset = segment->offset;
    if (i + 1 < s->file_count) {
        struct log_segment reopened = {.log = log};
        struct vxc_error hole_err = s->hole_err;
        rv = open_segment(s, i, &reopened, &bad);
        s->hole_err = hole_err;
    }
    rv = rv != 0 ? rv : search_beyond_missing_unit(s, i, segment, false);
    return rv == VXC_ECORRUPT && log->read_only && was_missing_unit_written_since(s, i, segment)
               ? 0
               : rv;
}

/* ---- erasing a torn tail ---- */

[[nodiscard]] static int io_error(struct recovery_scan *s, const char *name, const char *step,
                                  int rv)
{
    return vxc_error_set(s->err, rv, "%s/%s: %s: %s", s->log->path, name, step, strerror(errno));
}

/* Zeroes the given range and flushes the segment: the scan may have read cached data that a power
 * failure would lose. */
[[nodiscard]] static int zero_range_and_flush(struct recovery_scan *s, const char *name,
                                              uint64_t zero_from, uint64_t zero_to)
{
    int fd;
    int rv = vxc_disk_open_direct(s->log->dir_fd, name, O_RDWR, &fd);

    if (rv != 0) {
        return io_error(s, name, "open", rv);
    }
    if (zero_from < zero_to) {
        rv = vxc_disk_zero(fd, zero_from, zero_to);
    }
    if (rv == 0 && fsync(fd) != 0) {
        rv = vxc_error_from_errno(errno);
    }
    if (rv != 0) {
        (void)io_error(s, name, "flush", rv);
    }
    (void)close(fd); /* flushed above */
    return rv;
}

/* Removes all but the first `keep` segments: first from the base record, then from the disk. */
[[nodiscard]] static int remove_torn_segments(struct recovery_scan *s, size_t keep)
{
    struct vxc_log *log = s->log;
    struct vxc_log_base_record record = log->record;
    struct stat st;
    int rv;

    if (keep == s->file_count) {
        return 0;
    }
    record.head_segment = record.first_segment + keep - 1;
    rv = log_base_store_at_open(log, record, s->err);
    if (rv != 0) {
        return rv;
    }
    for (size_t i = s->file_count; i > keep; i--) {
        const char *name = s->files[i - 1].name;
        if (fstatat(log->dir_fd, name, &st, 0) == 0) {
            log->stats.recovered_cut_bytes += (uint64_t)st.st_size;
        }
        if (log_spare_adopt_or_unlink_file(log, name) != 0) {
            return io_error(s, name, "unlink", vxc_error_from_errno(errno));
        }
    }
    if (vxc_disk_sync_directory(log->dir_fd) != 0) {
        return io_error(s, "", "fsync directory", VXC_EIO);
    }
    return 0;
}

[[nodiscard]] static int erase_torn_tail(struct recovery_scan *s)
{
    struct vxc_log *log = s->log;
    bool header_bad = s->file_count > 0 && s->hole_offset == 0;
    size_t keep = s->file_count == 0 ? 0 : s->hole_file + (header_bad ? 0 : 1);
    int rv;

    if (header_bad) { /* the last segment was never activated */
        vxc_free(log->segments[--log->segment_count]);
        if (log->segment_count > 0) {
            struct log_segment *last = log_segment_current(log);
            s->hole_offset = last->offset;
        }
    }
    rv = remove_torn_segments(s, keep);
    for (size_t i = 0; rv == 0 && i < keep; i++) {
        bool last = i + 1 == keep && !header_bad;
        rv = zero_range_and_flush(s, s->files[i].name, last ? s->hole_offset : 0,
                                  last ? s->torn_end : 0);
    }
    if (rv == 0 && !header_bad && s->torn_end > s->hole_offset) {
        log->stats.recovered_cut_bytes += s->torn_end - s->hole_offset;
    }
    return rv;
}

/* Opens the last segment for appending. */
[[nodiscard]] static int open_last_segment(struct recovery_scan *s)
{
    struct vxc_log *log = s->log;
    struct log_segment *segment = log_segment_current(log);
    int rv;

    if (segment == NULL) {
        return 0;
    }
    rv = vxc_log_open_for_device(log->dir_fd, segment->name, log->device->open_flags, &segment->fd);
    if (rv != 0) {
        segment->fd = -1;
        return io_error(s, segment->name, "open", rv);
    }
    return 0;
}

/* ---- checking the log against its base ---- */

[[nodiscard]] static int check_log_matches_base(struct recovery_scan *s)
{
    const struct vxc_log *log = s->log;
    const struct vxc_log_base_record *record = &log->record;

    if (log->first_index > record->index + 1) {
        return vxc_error_set(s->err, VXC_ECORRUPT,
                             "%s: offset 0: entries %" PRIu64 " to %" PRIu64
                             " are missing between the base and the first segment",
                             log->path, record->index + 1, log->first_index - 1);
    }
    if (log->last_index < record->index) {
        return vxc_error_set(s->err, VXC_ECORRUPT,
                             "%s: offset 0: the Raft log ends at entry %" PRIu64
                             ", but the base record covers entry %" PRIu64,
                             log->path, log->last_index, record->index);
    }
    if (log->first_index <= record->index && vxc_log_term(log, record->index) != record->term) {
        return vxc_error_set(s->err, VXC_ECORRUPT,
                             "%s: offset 0: entry %" PRIu64 " has term %" PRIu64
                             ", but the base record has term %" PRIu64,
                             log->path, record->index, vxc_log_term(log, record->index),
                             record->term);
    }
    return 0;
}

[[nodiscard]] static int recover(struct recovery_scan *s)
{
    struct vxc_log *log = s->log;
    bool end = false;
    int rv = list_files(s);

    if (rv == 0) {
        rv = check_no_segment_missing(s);
    }
    for (size_t i = 0; rv == 0 && !end && i < s->file_count; i++) {
        rv = scan_segment(s, i, &end);
    }
    if (rv == 0 && s->sequence == 0) {
        /* No segment exists: the log is new, was reset, or was trimmed while its next segment was
         * being activated. Reusing a durable sequence would look like corruption later. */
        s->sequence = log->record.durable_sequence + 1;
    }
    if (rv == 0) {
        rv = check_log_matches_base(s);
    }
    if (rv == 0 && s->may_write) {
        rv = erase_torn_tail(s);
    }
    if (rv == 0 && s->may_write) {
        rv = open_last_segment(s);
    }
    return rv;
}

/* The number of the first segment that may hold entries after the base, according to the file
 * names. */
static uint64_t first_needed_segment(const struct recovery_scan *s)
{
    const struct vxc_log_base_record *record = &s->log->record;
    uint64_t number = record->first_segment;

    for (size_t i = 0; i < s->file_count && s->files[i].number <= record->head_segment; i++) {
        if (s->files[i].first_index <= record->index + 1) {
            number = s->files[i].number;
        }
    }
    return number;
}

/* Rebuilds the in-memory log with one scan. Sets *needed_segment even on failure. */
[[nodiscard]] static int scan_log(struct vxc_log *log, bool may_write, uint64_t *needed_segment,
                                  struct vxc_error *err)
{
    struct recovery_scan s = {.log = log,
                              .err = err,
                              .may_write = may_write,
                              .fd = -1,
                              .max_durable_sequence = log->record.durable_sequence};
    int rv;

    log_segment_deinit(log);
    vxc_log_index_deinit(&log->index);
    log->first_index = log->record.index + 1;
    log->last_index = log->record.index;
    log->last_term = log->record.term;
    log->last_chain = 0;
    rv = recover(&s);
    if (rv == 0) {
        log->next_sequence = s.sequence;
        log->next_segment = log->record.first_segment + log->segment_count;
        log->durable_sequence = s.sequence - 1;
        log->recorded_durable_sequence = s.max_durable_sequence;
        log->content_sequence = s.content_sequence;
        log->durable_index = log->last_index;
        log->released_index = log->last_index;
        log->issued_index = log->last_index;
    }
    if (s.fd >= 0) {
        (void)close(s.fd); /* read-only */
    }
    *needed_segment = first_needed_segment(&s);
    vxc_disk_buffer_free(s.window);
    vxc_free(s.files);
    return rv;
}

int log_recover(struct vxc_log *log, struct vxc_error *err)
{
    uint64_t needed;
    int rv = scan_log(log, !log->read_only, &needed, err);

    if (rv != VXC_ECORRUPT || !log->may_omit_trailing || needed == log->record.first_segment ||
        VXC_PLANTED(corrupt_trailing_log_is_fatal)) {
        return rv;
    }
    log->trailing_corruption = *err;
    log->record.first_segment = needed;
    rv = scan_log(log, false, &needed, err); /* dry run: change nothing unless the rest is intact */
    if (rv != 0 || log->read_only) {
        return rv;
    }
    rv = log_base_store_at_open(log, log->record, err);
    return rv != 0 ? rv : scan_log(log, true, &needed, err);
}
