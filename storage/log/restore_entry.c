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
    AT_KNOWN_TOKEN = 40,
    AT_TOKEN = 48,
    AT_TOKEN_OFFSET = 56,
    AT_ENTRY_SIZE = 60,
    FLAG_STARTED = 1,
    /* a minute; a smaller difference between the wall clock and mtime may be rounding or a slow
     * disk */
    CLOCK_DIFFERENCE_MAX_US = 60000000,
};

static const uint8_t magic[8] VXC_NONSTRING = "VXCREST\n";

/* ---- the record ---- */

static bool has_valid_token_offset(const struct vxc_restore_entry *restore)
{
    return restore->entry.size >= sizeof restore->token &&
           restore->entry.size <= VXC_RESTORE_ENTRY_PAYLOAD_MAX &&
           restore->token_offset <= restore->entry.size - sizeof restore->token;
}

int vxc_restore_entry_encode(const struct vxc_restore_entry *restore, struct vxc_buffer *out)
{
    uint8_t head[VXC_RESTORE_ENTRY_HEAD_SIZE] = {0};
    uint32_t crc;

    if (!has_valid_token_offset(restore)) {
        return VXC_EINVAL;
    }
    memcpy(head, magic, sizeof magic);
    vxc_store_u16(head + AT_VERSION, VERSION);
    vxc_store_u16(head + AT_FLAGS, restore->started ? FLAG_STARTED : 0);
    vxc_store_u64(head + AT_INDEX, restore->index);
    vxc_store_u64(head + AT_TERM, restore->term);
    vxc_store_u64(head + AT_VOTE_TERM, restore->vote_term);
    vxc_store_u64(head + AT_KNOWN_TOKEN, restore->known_token);
    vxc_store_u64(head + AT_TOKEN, restore->token);
    vxc_store_u32(head + AT_TOKEN_OFFSET, restore->token_offset);
    vxc_store_u32(head + AT_ENTRY_SIZE, (uint32_t)restore->entry.size);
    crc = vxc_crc32(0, head + AT_VERSION, sizeof head - AT_VERSION);
    vxc_store_u32(head + AT_CRC, vxc_crc32(crc, restore->entry.data, restore->entry.size));
    if (vxc_buffer_reserve(out, sizeof head + restore->entry.size) != 0) {
        return VXC_ENOMEM;
    }
    (void)vxc_buffer_append(out, head, sizeof head); /* reserved above */
    (void)vxc_buffer_append(out, restore->entry.data, restore->entry.size);
    return 0;
}

int vxc_restore_entry_decode(struct vxc_slice bytes, struct vxc_restore_entry *restore)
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
    *restore = (struct vxc_restore_entry){
        .index = vxc_load_u64(head + AT_INDEX),
        .term = vxc_load_u64(head + AT_TERM),
        .vote_term = vxc_load_u64(head + AT_VOTE_TERM),
        .known_token = vxc_load_u64(head + AT_KNOWN_TOKEN),
        .token = vxc_load_u64(head + AT_TOKEN),
        .started = (vxc_load_u16(head + AT_FLAGS) & FLAG_STARTED) != 0,
        .token_offset = vxc_load_u32(head + AT_TOKEN_OFFSET),
        .entry =
            vxc_slice(head + VXC_RESTORE_ENTRY_HEAD_SIZE, bytes.size - VXC_RESTORE_ENTRY_HEAD_SIZE),
    };
    return has_valid_token_offset(restore) &&
                   restore->entry.size == vxc_load_u32(head + AT_ENTRY_SIZE)
               ? 0
               : VXC_ECORRUPT;
}

/* ---- the file ---- */

[[nodiscard]] static int errno_error(struct vxc_error *err, const char *data_dir,
                                     const char *operation)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s/" VXC_RESTORE_ENTRY_FILE ": %s: %s",
                         data_dir, operation, strerror(errno));
}

[[nodiscard]] static int write_file(int dir_fd, const char *data_dir, struct vxc_slice bytes,
                                    struct vxc_error *err)
{
    static const char part[] = VXC_RESTORE_ENTRY_FILE ".part";
    int fd = openat(dir_fd, part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rv = 0;

    if (fd < 0) {
        return errno_error(err, data_dir, "create");
    }
    if (vxc_disk_write(fd, 0, bytes.data, bytes.size) != 0 || fsync(fd) != 0) {
        rv = errno_error(err, data_dir, "write");
    }
    if (close(fd) != 0 && rv == 0) {
        rv = errno_error(err, data_dir, "write");
    }
    if (rv == 0 && renameat(dir_fd, part, dir_fd, VXC_RESTORE_ENTRY_FILE) != 0) {
        rv = errno_error(err, data_dir, "rename");
    }
    if (rv != 0) {
        (void)unlinkat(dir_fd, part, 0); /* best effort: *err is already set */
    }
    return rv;
}

int vxc_restore_entry_write(const char *data_dir, const struct vxc_restore_entry *restore,
                            struct vxc_error *err)
{
    struct vxc_buffer bytes = {0};
    int dir_fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv;

    if (dir_fd < 0) {
        return errno_error(err, data_dir, "open directory");
    }
    rv = vxc_restore_entry_encode(restore, &bytes);
    rv = rv != 0 ? vxc_error_set(err, rv, "%s/" VXC_RESTORE_ENTRY_FILE ": %s", data_dir,
                                 vxc_strerror(rv))
                 : write_file(dir_fd, data_dir, vxc_buffer_slice(&bytes), err);
    vxc_buffer_free(&bytes);
    (void)close(dir_fd); /* read-only */
    return rv;
}

/* Reads the record of data directory `name`, relative to dir_fd. VXC_ENOTFOUND if it is missing or
 * invalid. */
[[nodiscard]] static int read_file(int dir_fd, const char *name,
                                   uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1],
                                   struct vxc_restore_entry *restore)
{
    char path[PATH_MAX];
    ssize_t size;
    int fd = -1;

    if (snprintf(path, sizeof path, "%s/" VXC_RESTORE_ENTRY_FILE, name) < (int)sizeof path) {
        fd = openat(dir_fd, path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    }
    if (fd < 0) {
        return VXC_ENOTFOUND;
    }
    size = read(fd, bytes, VXC_RESTORE_ENTRY_SIZE_MAX + 1);
    (void)close(fd); /* read-only */
    return size > 0 && vxc_restore_entry_decode(vxc_slice(bytes, (size_t)size), restore) == 0
               ? 0
               : VXC_ENOTFOUND;
}

/* ---- the token ---- */

uint64_t vxc_restore_entry_first_token(uint64_t wall_us, uint64_t known_token)
{
    const bool is_clock_usable = wall_us < VXC_FENCING_TOKEN_MAX - VXC_RESTORE_TOKENS_AHEAD;

    return is_clock_usable && wall_us + VXC_RESTORE_TOKENS_AHEAD > known_token
               ? wall_us + VXC_RESTORE_TOKENS_AHEAD
               : known_token + VXC_RESTORE_TOKENS_STEP + (is_clock_usable ? wall_us / 1000 : 0);
}

/* The highest first token of this data directory and its siblings. Huge values are ignored, so that
 * a foreign file cannot exhaust this cluster's tokens. */
static uint64_t highest_token_in_sibling_dirs(const char *data_dir)
{
    char *path = vxc_format("%s/..", data_dir);
    DIR *parent = path == NULL ? NULL : opendir(path);
    uint64_t token = 0;
    const struct dirent *entry;

    vxc_free(path);
    for (unsigned i = 0;
         parent != NULL && i < VXC_SIBLING_DIRECTORIES_MAX && (entry = readdir(parent)) != NULL;
         i++) {
        uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1];
        struct vxc_restore_entry restore;

        if ((entry->d_type == DT_DIR || entry->d_type == DT_LNK || entry->d_type == DT_UNKNOWN) &&
            read_file(dirfd(parent), entry->d_name, bytes, &restore) == 0 &&
            restore.token > token && restore.token < VXC_FENCING_TOKEN_MAX / 2) {
            token = restore.token;
        }
    }
    if (parent != NULL) {
        (void)closedir(parent); /* read-only */
    }
    return token;
}

/* The wall clock, or the just-written directory's mtime if they differ widely: a process may have
 * its own clock, but all users of this volume share the file system's. */
static uint64_t now_us(const char *data_dir)
{
    const struct vxc_clock *clock = vxc_clock_system();
    const uint64_t wall_us = clock->wall_us(clock->data);
    struct statx st = {0};
    uint64_t written_us;

    if (statx(AT_FDCWD, data_dir, 0, STATX_MTIME, &st) != 0 || st.stx_mtime.tv_sec <= 0) {
        return wall_us;
    }
    written_us = (uint64_t)st.stx_mtime.tv_sec * 1000000 + st.stx_mtime.tv_nsec / 1000;
    return wall_us + CLOCK_DIFFERENCE_MAX_US < written_us ||
                   written_us + CLOCK_DIFFERENCE_MAX_US < wall_us
               ? written_us
               : wall_us;
}

/* ---- the entry ---- */

int vxc_restore_entry_append(const char *data_dir, struct vxc_log *log,
                             struct vxc_restore_entry *restore, struct vxc_error *err)
{
    const uint64_t sibling_token = highest_token_in_sibling_dirs(data_dir);
    const uint64_t own_token =
        restore->token > restore->known_token ? restore->token : restore->known_token;
    uint8_t entry[VXC_RESTORE_ENTRY_PAYLOAD_MAX];
    struct vxc_log_stats stats = {0};
    int rv;

    vxc_check(has_valid_token_offset(restore));
    restore->token = vxc_restore_entry_first_token(
        now_us(data_dir), sibling_token > own_token ? sibling_token : own_token);
    memcpy(entry, restore->entry.data, restore->entry.size);
    vxc_store_u64(entry + restore->token_offset, restore->token);
    rv = vxc_log_append(log, restore->index, restore->term, VXC_LOG_COMMAND,
                        vxc_slice(entry, restore->entry.size));
    if (rv == 0) {
        vxc_log_sync(log);
        vxc_log_stats(log, &stats);
        rv = vxc_log_durable_index(log) == restore->index ? 0 : stats.shortage;
    }
    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "%s/log: cannot write the first entry: %s", data_dir,
                                   vxc_strerror(rv));
}

/* ---- the first start ---- */

/* Whether the entry is still unknown to other nodes. An older release may have run here without
 * updating the file, but as primary it would have raised the vote's term, and as a follower it
 * would have received entries. An interrupted start may have removed the entry. */
static bool is_entry_unreplicated(const struct vxc_restore_entry *restore,
                                  const struct vxc_log *log, const struct vxc_vote *vote)
{
    const uint64_t last = vxc_log_last_index(log);

    return vxc_log_base(log)->index == restore->index - 1 && vote->term == restore->vote_term &&
           vote->voted_for == 0 &&
           (last == restore->index - 1 ||
            (last == restore->index && vxc_log_term(log, last) == restore->term));
}

[[nodiscard]] static int replace_entry(const char *data_dir, struct vxc_log *log,
                                       struct vxc_restore_entry *restore, struct vxc_error *err)
{
    int rv =
        vxc_log_last_index(log) < restore->index ? 0 : vxc_log_truncate(log, restore->index, err);

    if (rv == VXC_ENOSPC) {
        return 0; /* no space to replace the entry; keep the token that the restore chose */
    }
    return rv != 0 ? rv : vxc_restore_entry_append(data_dir, log, restore, err);
}

/* If the log or the vote cannot be opened, the node's own startup reports it. */
[[nodiscard]] static int prepare_first_start(const char *data_dir, uint64_t node_id,
                                             struct vxc_restore_entry *restore,
                                             struct vxc_error *err)
{
    const struct vxc_log_options options =
        vxc_log_options_of_node(data_dir, node_id, VXC_LOG_IO_THREAD);
    char *log_path = vxc_format("%s/log", data_dir);
    char *vote_path = vxc_format("%s/vote", data_dir);
    struct vxc_vote_file *file = NULL;
    struct vxc_log *log = NULL;
    struct vxc_vote vote;
    int rv = 0;

    if (log_path == NULL || vote_path == NULL) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    } else if (vxc_vote_open(vote_path, 0, node_id, &file, &vote, NULL) == 0 &&
               vxc_log_open(log_path, &options, &log, NULL) == 0) {
        if (is_entry_unreplicated(restore, log, &vote)) {
            rv = replace_entry(data_dir, log, restore, err);
        }
        vxc_log_close(log);
        restore->started = rv == 0;
    }
    if (file != NULL) {
        vxc_vote_close(file);
    }
    vxc_free(log_path);
    vxc_free(vote_path);
    return rv;
}

uint64_t vxc_restore_entry_pending_index(const char *data_dir)
{
    uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1];
    struct vxc_restore_entry restore;

    return read_file(AT_FDCWD, data_dir, bytes, &restore) == 0 && !restore.started ? restore.index
                                                                                   : 0;
}

int vxc_restore_entry_on_node_start(const char *data_dir, uint64_t node_id, struct vxc_error *err)
{
    uint8_t bytes[VXC_RESTORE_ENTRY_SIZE_MAX + 1];
    struct vxc_restore_entry restore;
    int dir_fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool first;
    int rv;

    if (dir_fd < 0) {
        return errno_error(err, data_dir, "open directory");
    }
    first = read_file(dir_fd, ".", bytes, &restore) == 0 && !restore.started;
    rv = first ? prepare_first_start(data_dir, node_id, &restore, err) : 0;
    if (rv == 0 && first && restore.started) {
        rv = vxc_restore_entry_write(data_dir, &restore, err);
        if (rv == 0 && vxc_disk_sync_directory(dir_fd) != 0) {
            rv = errno_error(err, data_dir, "fsync directory");
        }
    }
    (void)close(dir_fd); /* read-only */
    return rv;
}
