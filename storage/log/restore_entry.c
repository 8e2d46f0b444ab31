#include "storage/log/restore_entry.h"

#include "base/check.h"
#include "base/crc.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/system/clock.h"
#include "storage/disk/disk.h"
#include "storage/log/vote.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    VERSION = 1,
    AT_CRC = 8,
    AT_VERSION = 12,
    AT_FLAGS = 14,
    AT_INDEX = 16,
    AT_TERM = 24,
    AT_VOTE_TERM = 32,
    AT_KNOWN = 40,
    AT_TOKEN = 48,
    AT_TOKEN_AT = 56,
    AT_ENTRY_SIZE = 60,
    FLAG_STARTED = 1,
    CLOCKS_DIFFER_US = 60000000, /* a minute; less may be timestamp granularity or a slow disk */
};

static const uint8_t magic[8] = "VXCREST\n";

/* ---- the record ---- */

static bool has_token(const struct vxc_restore_entry *b)
{
    return b->entry.size >= sizeof b->token && b->entry.size <= VXC_RESTORE_ENTRY_ENTRY_MAX &&
           b->token_at <= b->entry.size - sizeof b->token;
}

int vxc_restore_entry_encode(const struct vxc_restore_entry *b, struct vxc_buffer *out)
{
    uint8_t head[VXC_RESTORE_ENTRY_HEAD_SIZE] = {0};
    uint32_t crc;

    if (!has_token(b)) {
        return VXC_EINVAL;
    }
    memcpy(head, magic, sizeof magic);
    vxc_store_u16(head + AT_VERSION, VERSION);
    vxc_store_u16(head + AT_FLAGS, b->started ? FLAG_STARTED : 0);
    vxc_store_u64(head + AT_INDEX, b->index);
    vxc_store_u64(head + AT_TERM, b->term);
    vxc_store_u64(head + AT_VOTE_TERM, b->vote_term);
    vxc_store_u64(head + AT_KNOWN, b->known);
    vxc_store_u64(head + AT_TOKEN, b->token);
    vxc_store_u32(head + AT_TOKEN_AT, b->token_at);
    vxc_store_u32(head + AT_ENTRY_SIZE, (uint32_t)b->entry.size);
    crc = vxc_crc32(0, head + AT_VERSION, sizeof head - AT_VERSION);
    vxc_store_u32(head + AT_CRC, vxc_crc32(crc, b->entry.data, b->entry.size));
    if (vxc_buffer_reserve(out, sizeof head + b->entry.size) != 0) {
        return VXC_ENOMEM;
    }
    (void)vxc_buffer_append(out, head, sizeof head); /* reserved above */
    (void)vxc_buffer_append(out, b->entry.data, b->entry.size);
    return 0;
}

int vxc_restore_entry_decode(struct vxc_slice bytes, struct vxc_restore_entry *b)
{
    const uint8_t *head = bytes.data;

    if (bytes.size < VXC_RESTORE_ENTRY_HEAD_SIZE || bytes.size > VXC_RESTORE_ENTRY_SIZE_MAX ||
        memcmp(head, magic, sizeof magic) != 0 ||
        vxc_load_u32(head + AT_CRC) != vxc_crc32(0, head + AT_VERSION, bytes.size - AT_VERSION)) {
        return VXC_ECORRUPT;
    }
    if (vxc_load_u16(head + AT_VERSION) != VERSION) {
        return VXC_EVERSION;
    }
    *b = (struct vxc_restore_entry){
        .index = vxc_load_u64(head + AT_INDEX),
        .term = vxc_load_u64(head + AT_TERM),
        .vote_term = vxc_load_u64(head + AT_VOTE_TERM),
        .known = vxc_load_u64(head + AT_KNOWN),
        .token = vxc_load_u64(head + AT_TOKEN),
        .started = (vxc_load_u16(head + AT_FLAGS) & FLAG_STARTED) != 0,
        .token_at = vxc_load_u32(head + AT_TOKEN_AT),
        .entry =
            vxc_slice(head + VXC_RESTORE_ENTRY_HEAD_SIZE, bytes.size - VXC_RESTORE_ENTRY_HEAD_SIZE),
    };
    return has_token(b) && b->entry.size == vxc_load_u32(head + AT_ENTRY_SIZE) ? 0 : VXC_ECORRUPT;
}

/* ---- the file ---- */

static int failed(struct vxc_error *err, const char *data, const char *doing)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s/" VXC_RESTORE_ENTRY_FILE ": %s: %s",
                         data, doing, strerror(errno));
}

static int write_file(int folder, const char *data, struct vxc_slice bytes, struct vxc_error *err)
{
    static const char part[] = VXC_RESTORE_ENTRY_FILE ".part";
    int fd = openat(folder, part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rv = 0;

    if (fd < 0) {
        return failed(err, data, "create");
    }
    if (vxc_disk_write(fd, 0, bytes.data, bytes.size) != 0 || fsync(fd) != 0) {
        rv = failed(err, data, "write");
    }
    if (close(fd) != 0 && rv == 0) {
        rv = failed(err, data, "write");
    }
    if (rv == 0 && renameat(folder, part, folder, VXC_RESTORE_ENTRY_FILE) != 0) {
        rv = failed(err, data, "rename");
    }
    if (rv != 0) {
        (void)unlinkat(folder, part, 0); /* best effort: *err is already set */
    }
    return rv;
}

int vxc_restore_entry_write(const char *data, const struct vxc_restore_entry *b,
                            struct vxc_error *err)
{
    struct vxc_buffer bytes = {0};
    int folder = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv;

    if (folder < 0) {
        return failed(err, data, "open directory");
    }
    rv = vxc_restore_entry_encode(b, &bytes);
    rv = rv != 0
             ? vxc_error_set(err, rv, "%s/" VXC_RESTORE_ENTRY_FILE ": %s", data, vxc_strerror(rv))
             : write_file(folder, data, vxc_buffer_slice(&bytes), err);
    vxc_buffer_free(&bytes);
    (void)close(folder); /* read-only */
    return rv;
}

/* Reads the record of data directory `name`, relative to dir_fd. VXC_ENOTFOUND if it is missing or
 * invalid. */
static int read_file(int folder, const char *name, uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1],
                     struct vxc_restore_entry *b)
{
    char path[PATH_MAX];
    ssize_t size;
    int fd = -1;

    if (snprintf(path, sizeof path, "%s/" VXC_RESTORE_ENTRY_FILE, name) < (int)sizeof path) {
        fd = openat(folder, path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    }
    if (fd < 0) {
        return VXC_ENOTFOUND;
    }
    size = read(fd, bytes, VXC_RESTORE_ENTRY_SIZE_MAX + 1);
    (void)close(fd); /* read-only */
    return size > 0 && vxc_restore_entry_decode(vxc_slice(bytes, (size_t)size), b) == 0
               ? 0
               : VXC_ENOTFOUND;
}

/* ---- the token ---- */

uint64_t vxc_restore_entry_token(uint64_t wall_us, uint64_t known)
{
    const bool is_time = wall_us < VXC_FENCING_TOKEN_MAX - VXC_RESTORE_TOKENS_AHEAD;

    return is_time && wall_us + VXC_RESTORE_TOKENS_AHEAD > known
               ? wall_us + VXC_RESTORE_TOKENS_AHEAD
               : known + VXC_RESTORE_TOKENS_STEP + (is_time ? wall_us / 1000 : 0);
}

/* The highest first token of this data directory and its siblings. Huge values are ignored, so that
 * a foreign file cannot exhaust this cluster's tokens. */
static uint64_t look_around(const char *data)
{
    char *path = vxc_format("%s/..", data);
    DIR *folder = path == NULL ? NULL : opendir(path);
    uint64_t token = 0;
    const struct dirent *entry;

    vxc_free(path);
    for (unsigned i = 0;
         folder != NULL && i < VXC_NEIGHBOURS_MAX && (entry = readdir(folder)) != NULL; i++) {
        uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1];
        struct vxc_restore_entry b;

        if ((entry->d_type == DT_DIR || entry->d_type == DT_LNK || entry->d_type == DT_UNKNOWN) &&
            read_file(dirfd(folder), entry->d_name, bytes, &b) == 0 && b.token > token &&
            b.token < VXC_FENCING_TOKEN_MAX / 2) {
            token = b.token;
        }
    }
    if (folder != NULL) {
        (void)closedir(folder); /* read-only */
    }
    return token;
}

/* The wall clock, or the just-written directory's mtime if they differ widely: a process may have
 * its own clock, but all users of this volume share the file system's. */
static uint64_t now_us(const char *data)
{
    const struct vxc_clock *clock = vxc_clock_system();
    const uint64_t wall_us = clock->wall_us(clock->data);
    struct statx st = {0};
    uint64_t written_us;

    if (statx(AT_FDCWD, data, 0, STATX_MTIME, &st) != 0 || st.stx_mtime.tv_sec <= 0) {
        return wall_us;
    }
    written_us = (uint64_t)st.stx_mtime.tv_sec * 1000000 + st.stx_mtime.tv_nsec / 1000;
    return wall_us + CLOCKS_DIFFER_US < written_us || written_us + CLOCKS_DIFFER_US < wall_us
               ? written_us
               : wall_us;
}

/* ---- the entry ---- */

int vxc_restore_entry_append(const char *data, struct vxc_log *log, struct vxc_restore_entry *b,
                             struct vxc_error *err)
{
    const uint64_t around = look_around(data);
    const uint64_t own = b->token > b->known ? b->token : b->known;
    uint8_t entry[VXC_RESTORE_ENTRY_ENTRY_MAX];
    struct vxc_log_stats stats = {0};
    int rv;

    vxc_check(has_token(b));
    b->token = vxc_restore_entry_token(now_us(data), around > own ? around : own);
    memcpy(entry, b->entry.data, b->entry.size);
    vxc_store_u64(entry + b->token_at, b->token);
    rv = vxc_log_append(log, b->index, b->term, VXC_LOG_COMMAND, vxc_slice(entry, b->entry.size));
    if (rv == 0) {
        vxc_log_sync(log);
        vxc_log_stats(log, &stats);
        rv = vxc_log_durable_index(log) == b->index ? 0 : stats.lack;
    }
    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "%s/log: cannot write the first entry: %s", data,
                                   vxc_strerror(rv));
}

/* ---- the first start ---- */

/* Whether the entry is still unknown to other nodes. An older release may have run here without
 * updating the file, but as primary it would have raised the vote's term, and as a follower it
 * would have received entries. An interrupted start may have removed the entry. */
static bool is_untouched(const struct vxc_restore_entry *b, const struct vxc_log *log,
                         const struct vxc_vote *vote)
{
    const uint64_t last = vxc_log_last_index(log);

    return vxc_log_base(log)->index == b->index - 1 && vote->term == b->vote_term &&
           vote->voted_for == 0 &&
           (last == b->index - 1 || (last == b->index && vxc_log_term(log, last) == b->term));
}

static int replace_entry(const char *data, struct vxc_log *log, struct vxc_restore_entry *b,
                         struct vxc_error *err)
{
    int rv = vxc_log_last_index(log) < b->index ? 0 : vxc_log_truncate(log, b->index, err);

    if (rv == VXC_ENOSPC) {
        return 0; /* the entry from the restore is good enough */
    }
    return rv != 0 ? rv : vxc_restore_entry_append(data, log, b, err);
}

/* If the log or the vote cannot be opened, the node's own startup reports it. */
static int begin(const char *data, uint64_t node_id, struct vxc_restore_entry *b,
                 struct vxc_error *err)
{
    const struct vxc_log_options options =
        vxc_log_options_of_node(data, node_id, VXC_LOG_IO_THREAD);
    char *log_path = vxc_format("%s/log", data);
    char *vote_path = vxc_format("%s/vote", data);
    struct vxc_vote_file *file = NULL;
    struct vxc_log *log = NULL;
    struct vxc_vote vote;
    int rv = 0;

    if (log_path == NULL || vote_path == NULL) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    } else if (vxc_vote_open(vote_path, 0, node_id, &file, &vote, NULL) == 0 &&
               vxc_log_open(log_path, &options, &log, NULL) == 0) {
        if (is_untouched(b, log, &vote)) {
            rv = replace_entry(data, log, b, err);
        }
        vxc_log_close(log);
        b->started = rv == 0;
    }
    if (file != NULL) {
        vxc_vote_close(file);
    }
    vxc_free(log_path);
    vxc_free(vote_path);
    return rv;
}

uint64_t vxc_restore_entry_waiting(const char *data)
{
    uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1];
    struct vxc_restore_entry b;

    return read_file(AT_FDCWD, data, bytes, &b) == 0 && !b.started ? b.index : 0;
}

int vxc_restore_entry_start(const char *data, uint64_t node_id, struct vxc_error *err)
{
    uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1];
    struct vxc_restore_entry b;
    int folder = open(data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool first;
    int rv;

    if (folder < 0) {
        return failed(err, data, "open directory");
    }
    first = read_file(folder, ".", bytes, &b) == 0 && !b.started;
    rv = first ? begin(data, node_id, &b, err) : 0;
    if (rv == 0 && first && b.started) {
        rv = vxc_restore_entry_write(data, &b, err);
        if (rv == 0 && vxc_disk_sync_directory(folder) != 0) {
            rv = failed(err, data, "fsync directory");
        }
    }
    (void)close(folder); /* read-only */
    return rv;
}
