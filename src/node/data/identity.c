#include "node/data/identity.h"

#include "base/bytes.h"
#include "base/crc.h"
#include "base/system/clock.h"
#include "base/system/fork.h"
#include "base/system/path.h"
#include "storage/disk/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* DIR/node: magic 8 | format u32 | node id u64 | incarnation u64 | life u64 | crc u32 of what
 * precedes. Format 1 had neither incarnation nor life. */
enum { NODE_FORMAT = 2, NODE_FILE_SIZE = 40, NODE_FILE_SIZE_1 = 24 };
enum { AT_FORMAT = 8, AT_NODE_ID = 12, AT_INCARNATION = 20, AT_LIFE = 28 };
enum { SECTOR_SIZE = 512 }; /* bytes that every disk writes atomically */
enum { LOCK_WAIT_MS = 1000, LOCK_RETRY_MS = 5 };
/* The locked byte is far beyond the text, because a lock on Windows also prevents reading. */
enum { LOCK_OFFSET = 1 << 30 };
static const char magic[8] = {'v', 'x', 'c', ' ', 'n', 'o', 'd', 'e'};

void vxc_identity_path(const struct vxc_identity *identity, const char *name, char out[1200])
{
    (void)snprintf(out, 1200, "%s/%s", identity->path, name);
}

[[nodiscard]] static int errno_error(struct vxc_error *err, const char *what, const char *path)
{
    /* an invalid path is a configuration error, not a disk error */
    int code = errno == ENOENT || errno == ENOTDIR || errno == ENAMETOOLONG || errno == ELOOP
                   ? VXC_EINVAL
                   : vxc_error_from_errno(errno);
    const char *advice =
        code == VXC_ENOSPC      ? "; free disk space or choose another --data"
        : code == VXC_EREADONLY ? "; make it writable for this user or choose another --data"
        : code == VXC_EINVAL
            ? "; --data must be a directory, or a new name in an existing directory"
            : "";

    return vxc_error_set(err, code, "%s %s: %s%s", what, path, strerror(errno), advice);
}

int vxc_identity_flush_directory(const struct vxc_identity *identity, struct vxc_error *err)
{
    int dir = open(identity->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int rv = 0;

    if (dir < 0 || fsync(dir) != 0) {
        rv = errno_error(err, "cannot fsync", identity->path);
    }
    if (dir >= 0) {
        (void)close(dir); /* read-only */
    }
    return rv;
}

/* Writes a small file atomically. With `durable`, it also survives a power failure. */
[[nodiscard]] static int write_atomically(const struct vxc_identity *identity, const char *name,
                                          const void *bytes, size_t size, bool durable,
                                          struct vxc_error *err)
{
    char path[1200];
    char part[1210];
    int fd;
    bool written;

    vxc_identity_path(identity, name, path);
    (void)snprintf(part, sizeof part, "%s.part", path);
    fd = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return errno_error(err, "cannot write", part);
    }
    written = vxc_disk_write(fd, 0, bytes, size) == 0 && (!durable || fsync(fd) == 0);
    if (close(fd) != 0 || !written || rename(part, path) != 0) {
        int rv = errno_error(err, "cannot write", path);
        (void)unlink(part); /* best effort: the write error is already set */
        return rv;
    }
    return durable ? vxc_identity_flush_directory(identity, err) : 0;
}

/* Replaces the content of an existing file without a new block or inode. */
static bool overwrite(int fd, const void *bytes, size_t size)
{
    return vxc_disk_write(fd, 0, bytes, size) == 0 && ftruncate(fd, (off_t)size) == 0;
}

static bool overwrite_file(const char *path, const void *bytes, size_t size, bool durable)
{
    const int fd = open(path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    const bool written = fd >= 0 && overwrite(fd, bytes, size) && (!durable || fsync(fd) == 0);

    return fd >= 0 && close(fd) == 0 && written;
}

/* For files that remain between starts. On a full disk the file is overwritten in place, which is
 * atomic too if it fits one sector. */
[[nodiscard]] static int rewrite_file(const struct vxc_identity *identity, const char *name,
                                      const void *bytes, size_t size, bool durable,
                                      struct vxc_error *err)
{
    const int rv = write_atomically(identity, name, bytes, size, durable, err);
    char path[1200];

    vxc_identity_path(identity, name, path);
    if (rv != VXC_ENOSPC || size > SECTOR_SIZE || !overwrite_file(path, bytes, size, durable)) {
        return rv;
    }
    return durable ? vxc_identity_flush_directory(identity, err) : 0;
}

/* Removes "endpoint" or "clean" by renaming it to "spare", which keeps its block and inode for the
 * next one, even if the disk fills. The two never exist together. Returns whether the file
 * existed. */
static bool rename_to_spare_file(const struct vxc_identity *identity, const char *name)
{
    char path[1200];
    char spare[1200];

    vxc_identity_path(identity, name, path);
    vxc_identity_path(identity, "spare", spare);
    return rename(path, spare) == 0 || unlink(path) == 0;
}

[[nodiscard]] static int write_using_spare_file(const struct vxc_identity *identity,
                                                const char *name, const char *text, bool durable,
                                                struct vxc_error *err)
{
    char path[1200];
    char spare[1200];

    vxc_identity_path(identity, name, path);
    vxc_identity_path(identity, "spare", spare);
    if (overwrite_file(spare, text, strlen(text), durable) && rename(spare, path) == 0) {
        return durable ? vxc_identity_flush_directory(identity, err) : 0;
    }
    (void)unlink(spare); /* missing or unusable */
    return rewrite_file(identity, name, text, strlen(text), durable, err);
}

/* Call before opening the log and the state, which may preallocate all free space. */
static void create_spare_file(const struct vxc_identity *identity)
{
    char spare[1200];

    vxc_identity_path(identity, "spare", spare);
    if (access(spare, F_OK) != 0) {
        (void)write_atomically(identity, "spare", "\n", 1, false, NULL); /* the disk may be full */
    }
}

/* The lock holder's process id, from the file's text; 0 if unreadable. */
static long read_holder_pid(int fd)
{
    char text[32] = {0};

    return pread(fd, text, sizeof text - 1, 0) > 0 ? strtol(text, NULL, 10) : 0;
}

/* Takes both flock() and a record lock, which do not exclude each other, so that no process that
 * uses either can share the directory. The portable node can take only the record lock. */
static bool try_lock(int fd)
{
    const struct flock byte = {
        .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = LOCK_OFFSET, .l_len = 1};

    return flock(fd, LOCK_EX | LOCK_NB) == 0 &&
           (fcntl(fd, F_OFD_SETLK, &byte) == 0 || errno != EWOULDBLOCK);
}

/* Retries for a second, because a killed process holds its lock until the kernel has freed its
 * memory, and cannot be distinguished from a live one. */
static bool lock_file(int fd)
{
    const struct timespec pause = {.tv_nsec = LOCK_RETRY_MS * 1000000};

    for (int waited_ms = 0; !try_lock(fd); waited_ms += LOCK_RETRY_MS) {
        if (errno != EWOULDBLOCK || waited_ms >= LOCK_WAIT_MS) {
            return false;
        }
        (void)nanosleep(&pause, NULL); /* an interruption is harmless */
    }
    return true;
}

[[nodiscard]] static int take_lock(struct vxc_identity *identity, struct vxc_error *err)
{
    char path[1200];
    char text[32];
    int fd;
    int size;

    vxc_identity_path(identity, "lock", path);
    fd = vxc_fork_safe_open(AT_FDCWD, path, O_RDWR | O_CREAT);
    if (fd < 0) {
        return errno_error(err, "cannot open the lock file", path);
    }
    if (!lock_file(fd)) {
        int rv = errno == EWOULDBLOCK ? 0 : errno_error(err, "cannot lock", path);
        long pid = read_holder_pid(fd);

        (void)close(fd);
        if (rv != 0) {
            return rv;
        }
        return vxc_error_set(err, VXC_ELOCKED,
                             "data directory %s is in use by another node (pid %ld); stop it or "
                             "choose another --data",
                             identity->path, pid);
    }
    size = snprintf(text, sizeof text, "%ld\n", (long)getpid());
    /* The process id is only used in an error message. */
    if (!overwrite(fd, text, (size_t)size) && vxc_error_from_errno(errno) != VXC_ENOSPC) {
        int rv = errno_error(err, "cannot write", path);
        (void)close(fd);
        return rv;
    }
    identity->lock_descriptor = fd;
    return 0;
}

uint64_t vxc_identity_new_incarnation(void)
{
    const struct vxc_clock *clock = vxc_clock_system();
    uint64_t incarnation = 0;

    while (incarnation == 0) {
        clock->random(clock->data, &incarnation, sizeof incarnation);
    }
    return incarnation;
}

/* Increments the start count (`life`) in DIR/node. The node must send nothing before this is
 * durable. */
[[nodiscard]] static int increment_start_count(struct vxc_identity *identity, struct vxc_error *err)
{
    uint8_t raw[NODE_FILE_SIZE];

    if (identity->incarnation == 0) {
        identity->incarnation = vxc_identity_new_incarnation();
    }
    identity->life++;
    memcpy(raw, magic, sizeof magic);
    vxc_store_u32(raw + AT_FORMAT, NODE_FORMAT);
    vxc_store_u64(raw + AT_NODE_ID, identity->node_id);
    vxc_store_u64(raw + AT_INCARNATION, identity->incarnation);
    vxc_store_u64(raw + AT_LIFE, identity->life);
    vxc_store_u32(raw + sizeof raw - 4, vxc_crc32(0, raw, sizeof raw - 4));
    return rewrite_file(identity, "node", raw, sizeof raw, true, err);
}

/* Whether a log, vote or state exists, in which case a missing DIR/node was lost. */
static bool has_log_vote_or_state(const struct vxc_identity *identity)
{
    static const char *const names[] = {"log", "vote", "state"};
    char path[1200];

    for (size_t i = 0; i < 3; i++) {
        vxc_identity_path(identity, names[i], path);
        if (access(path, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_node_file_intact(const uint8_t *raw, ssize_t size)
{
    return size >= NODE_FILE_SIZE_1 && memcmp(raw, magic, sizeof magic) == 0 &&
           vxc_load_u32(raw + size - 4) == vxc_crc32(0, raw, (size_t)size - 4);
}

/* Decodes the node id, incarnation and life from DIR/node. */
[[nodiscard]] static int decode_node_file(struct vxc_identity *identity, const char *path,
                                          const uint8_t *raw, ssize_t size, struct vxc_error *err)
{
    uint32_t format = is_node_file_intact(raw, size) ? vxc_load_u32(raw + AT_FORMAT) : 0;

    if (format > NODE_FORMAT) {
        return vxc_error_set(err, VXC_EVERSION, "%s was written by a newer version (format %u)",
                             path, format);
    }
    if (format == 0 || size != (format == 1 ? NODE_FILE_SIZE_1 : NODE_FILE_SIZE)) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s is corrupt (offset 0, %zd of %d bytes): this file identifies the "
                             "node that owns the data; restore it from a copy",
                             path, size, NODE_FILE_SIZE);
    }
    identity->node_id = vxc_load_u64(raw + AT_NODE_ID);
    if (format > 1) {
        identity->incarnation = vxc_load_u64(raw + AT_INCARNATION);
        identity->life = vxc_load_u64(raw + AT_LIFE);
    }
    return 0;
}

int vxc_identity_read_file(const struct vxc_identity *identity, const char *name, uint8_t *bytes,
                           size_t *size, struct vxc_error *err)
{
    char path[1200];
    ssize_t got;
    int fd;
    int rv;

    vxc_identity_path(identity, name, path);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOENT ? VXC_ENOTFOUND : errno_error(err, "cannot read", path);
    }
    got = read(fd, bytes, *size);
    rv = got < 0 ? errno_error(err, "cannot read", path) : 0;
    (void)close(fd); /* read-only */
    *size = got < 0 ? 0 : (size_t)got;
    return rv;
}

int vxc_identity_write_file(const struct vxc_identity *identity, const char *name,
                            struct vxc_slice bytes, struct vxc_error *err)
{
    return write_atomically(identity, name, bytes.data, bytes.size, true, err);
}

[[nodiscard]] static int check_node_file(struct vxc_identity *identity, struct vxc_error *err)
{
    uint8_t raw[256]; /* a newer version may write a larger file */
    size_t size = sizeof raw;
    char path[1200];
    const int rv = vxc_identity_read_file(identity, "node", raw, &size, err);

    vxc_identity_path(identity, "node", path);
    if (rv != VXC_ENOTFOUND) {
        return rv != 0 ? rv : decode_node_file(identity, path, raw, (ssize_t)size, err);
    }
    if (has_log_vote_or_state(identity)) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "%s is missing although a log, vote or state exists, as after an "
                             "interrupted restore: move the contents of the directory away, "
                             "then restore a snapshot or replace the member",
                             path);
    }
    identity->fresh = true;
    return 0;
}

static bool is_data_directory(const char *directory)
{
    char path[PATH_MAX + 8];
    char head[sizeof magic];

    (void)snprintf(path, sizeof path, "%s/node", directory);
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    const bool is_node_file = fd >= 0 && read(fd, head, sizeof head) == (ssize_t)sizeof head &&
                              memcmp(head, magic, sizeof head) == 0;

    if (fd >= 0) {
        (void)close(fd); /* read-only */
    }
    return is_node_file;
}

/* Whether a node writes to the subdirectory of this name. "state.*" are replaced states. */
static bool is_node_subdirectory_name(const char *name)
{
    static const char *const names[] = {"log",      "vote",     "state",      "snapshots",
                                        "incoming", "outgoing", "lost-writes"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return strncmp(name, "state.", 6) == 0;
}

/* Whether `path`, which need not exist, is within a node's own subdirectory. If so, `owner` is set
 * to that node's data directory. */
static bool find_enclosing_data_directory(const char *path, char owner[PATH_MAX])
{
    if (realpath(path, owner) == NULL) {
        (void)snprintf(owner, PATH_MAX, "%s", path);
    }
    for (char *slash; (slash = strrchr(owner, '/')) != NULL;) {
        *slash = '\0';
        if (is_node_subdirectory_name(slash + 1) && is_data_directory(owner)) {
            return true;
        }
    }
    return false;
}

/* Refuses to create an empty node where the user expects data, before anything is written. A node
 * that an earlier release created there still opens. */
[[nodiscard]] static int check_not_misplaced_directory(const struct vxc_identity *identity,
                                                       struct vxc_error *err)
{
    char owner[PATH_MAX];
    char path[1200];

    vxc_identity_path(identity, "node", path);
    if (access(path, F_OK) == 0) {
        return 0;
    }
    if (find_enclosing_data_directory(identity->path, owner)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%.200s is part of another data directory: set --data to %.200s",
                             identity->path, owner);
    }
    vxc_identity_path(identity, "data.mdb", path);
    if (access(path, F_OK) == 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "%.200s is an LMDB database, not a data directory. If it is an "
                             "extracted snapshot, run: vxc snapshot restore FILE --data "
                             "NEW_DIRECTORY. Without the snapshot file, see "
                             "docs/operators/inspection.md, LMDB tools",
                             identity->path);
    }
    return 0;
}

int vxc_identity_lock(const char *path, struct vxc_identity *identity, struct vxc_error *err)
{
    int rv;

    memset(identity, 0, sizeof *identity);
    identity->lock_descriptor = -1;
    (void)snprintf(identity->path, sizeof identity->path, "%s", path);
    rv = check_not_misplaced_directory(identity, err);
    if (rv != 0) {
        return rv;
    }
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        return errno_error(err, "cannot create the data directory", path);
    }
    /* A path that cannot be resolved is used as given. */
    (void)vxc_path_resolve_links(path, identity->path, sizeof identity->path);
    rv = take_lock(identity, err);
    rv = rv != 0 ? rv : check_node_file(identity, err);
    if (rv != 0) {
        vxc_identity_close(identity, false);
    }
    return rv;
}

int vxc_identity_register_start(struct vxc_identity *identity, uint64_t node_id,
                                struct vxc_error *err)
{
    const unsigned long long owner = identity->node_id;
    int rv;

    if (owner != 0 && owner != node_id) {
        rv = vxc_error_set(
            err, VXC_EFOREIGN,
            "%s belongs to node %llu, not to node %llu: pass --node-id %llu or another --data",
            identity->path, owner, (unsigned long long)node_id, owner);
    } else {
        identity->node_id = node_id;
        rv = increment_start_count(identity, err);
    }
    if (rv == 0) {
        vxc_identity_remove_endpoint(identity); /* left by a killed process */
        identity->clean = rename_to_spare_file(identity, "clean");
        create_spare_file(identity);
    } else {
        vxc_identity_close(identity, false);
    }
    return rv;
}

int vxc_identity_open(const char *path, uint64_t node_id, struct vxc_identity *identity,
                      struct vxc_error *err)
{
    const int rv = vxc_identity_lock(path, identity, err);

    return rv != 0 ? rv : vxc_identity_register_start(identity, node_id, err);
}

bool vxc_identity_was_moved_or_deleted(const struct vxc_identity *identity)
{
    char path[1200];
    struct stat held;
    struct stat named;

    vxc_identity_path(identity, "lock", path);
    if (stat(path, &named) == 0) {
        return fstat(identity->lock_descriptor, &held) == 0 &&
               (held.st_dev != named.st_dev || held.st_ino != named.st_ino);
    }
    /* An operator or a cleaner of temporary files may have deleted only the lock file. */
    vxc_identity_path(identity, "log", path);
    return stat(path, &named) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

void vxc_identity_close(struct vxc_identity *identity, bool clean)
{
    if (identity->lock_descriptor < 0) {
        return;
    }
    if (clean && !vxc_identity_was_moved_or_deleted(identity)) {
        /* the file is only informational */
        (void)write_using_spare_file(identity, "clean", "clean\n", true, NULL);
    }
    vxc_fork_safe_unlock(identity->lock_descriptor);
    identity->lock_descriptor = -1;
}

int vxc_identity_write_endpoint(const struct vxc_identity *identity, const char *endpoint,
                                struct vxc_error *err)
{
    char line[160];
    char pid_and_address[192];
    int rv;

    (void)snprintf(line, sizeof line, "%s\n", endpoint);
    /* not flushed: obsolete after a crash */
    rv = write_using_spare_file(identity, "endpoint", line, false, err);
    if (rv == VXC_ENOSPC) {
        /* Put the address into the lock file, which already has a disk block: clients need it to
         * connect and free space. */
        (void)snprintf(pid_and_address, sizeof pid_and_address, "%ld\n%s", (long)getpid(), line);
        (void)overwrite(identity->lock_descriptor, pid_and_address,
                        strlen(pid_and_address)); /* the caller retries */
    }
    return rv;
}

void vxc_identity_remove_endpoint(const struct vxc_identity *identity)
{
    if (!vxc_identity_was_moved_or_deleted(identity)) {
        (void)rename_to_spare_file(identity, "endpoint"); /* it need not exist */
    }
}

void vxc_identity_read_line(const struct vxc_identity *identity, const char *name, char *line,
                            size_t size)
{
    size_t got = size - 1;

    if (vxc_identity_read_file(identity, name, (uint8_t *)line, &got, NULL) != 0) {
        got = 0;
    }
    line[got] = '\0';
    line[strcspn(line, "\n")] = '\0';
}

void vxc_identity_write_line(const struct vxc_identity *identity, const char *name,
                             const char *line)
{
    struct vxc_buffer bytes = {0};

    if (vxc_buffer_append(&bytes, line, strlen(line)) == 0 &&
        vxc_buffer_append(&bytes, "\n", 1) == 0) {
        (void)rewrite_file(identity, name, bytes.data, bytes.size, false, NULL);
    }
    vxc_buffer_free(&bytes);
}

uint16_t vxc_identity_read_port(const struct vxc_identity *identity)
{
    char line[16];
    unsigned long port;

    vxc_identity_read_line(identity, "port", line, sizeof line);
    port = strtoul(line, NULL, 10); /* 0 if missing or invalid */
    return port <= UINT16_MAX ? (uint16_t)port : 0;
}

void vxc_identity_write_port(const struct vxc_identity *identity, uint16_t port)
{
    char line[16];

    (void)snprintf(line, sizeof line, "%u", port);
    if (vxc_identity_read_port(identity) != port) {
        vxc_identity_write_line(identity, "port", line);
    }
}

void vxc_identity_write_peers(const struct vxc_identity *identity, const char *peers)
{
    vxc_identity_write_line(identity, "peers", peers);
}

void vxc_identity_read_peers(const struct vxc_identity *identity, char *peers, size_t size)
{
    vxc_identity_read_line(identity, "peers", peers, size);
}

void vxc_identity_write_founded_alone_at(const struct vxc_identity *identity, uint64_t founded_s)
{
    char path[1200];
    char line[24];

    if (founded_s != 0) {
        (void)snprintf(line, sizeof line, "%llu", (unsigned long long)founded_s);
        vxc_identity_write_line(identity, "alone", line);
        return;
    }
    vxc_identity_path(identity, "alone", path);
    (void)unlink(path); /* it need not exist */
}

uint64_t vxc_identity_read_founded_alone_at(const struct vxc_identity *identity)
{
    char line[24];

    vxc_identity_read_line(identity, "alone", line, sizeof line);
    return strtoull(line, NULL, 10); /* 0 if missing or invalid */
}
