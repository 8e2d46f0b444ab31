/* Operations that read a whole snapshot: inspecting, verifying and unpacking. */
#include "storage/snapshot/snapshot.h"

#include "base/limits.h"
#include "base/minmax.h"
#include "storage/disk/disk.h"
#include "storage/disk/page_cache.h"
#include "storage/snapshot/chown.h"
#include "storage/snapshot/internal.h"
#include "storage/snapshot/read.h"
#include "storage/snapshot/scratch.h"
#include "storage/snapshot/unnamed.h"
#include "storage/state/verify.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { YIELD_BYTES = 512 * 1024 }; /* bytes verified between yields of the CPU: about 200 us */

/* Write-back of a scratch file starts only after this many bytes, because the file is usually
 * discarded first. If the kernel wrote more at once, that could stall the Raft log of a node on the
 * same disk. */
constexpr uint64_t SCRATCH_DIRTY_BYTES_MAX = 1024ull * VXC_MIB;

[[nodiscard]] static int io_error(struct vxc_error *err, const char *action, const char *path)
{
    int code = errno == EFBIG ? VXC_ENOSPC : vxc_error_from_errno(errno);

    return vxc_error_set(err, code, "%s: %s: %s", path, action, strerror(errno));
}

/* ---- reading to the end ---- */

/* Yields the CPU every YIELD_BYTES, because threads that serve clients could otherwise wait
 * milliseconds for this time slice to end. Even the shortest sleep ends it. */
static void yield_cpu(uint64_t before, uint64_t after)
{
    if (before / YIELD_BYTES != after / YIELD_BYTES) {
        (void)usleep(1); /* an interruption is harmless */
    }
}

/* Reads the rest of the snapshot, and writes the state to `out` unless that is -1. Write-back
 * starts only after `dirty_bytes_max` bytes, or earlier if spare memory runs out. */
[[nodiscard]] static int read_all(struct vxc_snapshot_reader *r, int out, const char *out_path,
                                  uint64_t dirty_bytes_max,
                                  const struct vxc_snapshot_progress *progress,
                                  struct vxc_error *err)
{
    const enum vxc_snapshot_step step = out >= 0 ? VXC_SNAPSHOT_EXTRACTING : VXC_SNAPSHOT_CHECKING;
    const uint64_t spare_bytes = out >= 0 ? vxc_page_cache_measure().spare_bytes : UINT64_MAX;
    const uint64_t dirty_bytes = vxc_min_u64(dirty_bytes_max, spare_bytes);
    struct vxc_disk_writeback_progress trickle = {.step_start = dirty_bytes,
                                                  .step_end = dirty_bytes};
    uint64_t written = 0;
    struct vxc_slice raw;
    int rv;

    while ((rv = vxc_snapshot_reader_next(r, &raw, err)) == 0) {
        if (out >= 0 && vxc_disk_write(out, written, raw.data, raw.size) != 0) {
            return io_error(err, "write", out_path);
        }
        if (out < 0) {
            yield_cpu(written, written + raw.size);
        } else if (written > spare_bytes) {
            vxc_disk_drop_cache_behind(out, written, written + raw.size);
        }
        written += raw.size;
        if (out >= 0 && vxc_disk_trickle_writeback(&trickle, out, written) != 0) {
            return io_error(err, "flush", out_path);
        }
        rv = vxc_snapshot_report_progress(progress, step, r->offset, r->file_size, err);
        if (rv != 0) {
            return rv;
        }
    }
    return rv == VXC_ENOTFOUND
               ? vxc_snapshot_report_progress(progress, step, r->offset, r->offset, err)
               : rv;
}

/* Reads and checks the rest of the snapshot, and closes the reader. */
[[nodiscard]] static int inspect(struct vxc_snapshot_reader *reader,
                                 const struct vxc_snapshot_progress *progress,
                                 struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    const int rv = read_all(reader, -1, NULL, 0, progress, err);

    if (rv == 0) {
        *info = reader->info;
    }
    vxc_snapshot_reader_close(reader);
    return rv;
}

int vxc_snapshot_inspect(const char *path, const struct vxc_snapshot_progress *progress,
                         struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct vxc_snapshot_reader reader;
    const int rv = vxc_snapshot_reader_open(path, &reader, err);

    return rv != 0 ? rv : inspect(&reader, progress, info, err);
}

int vxc_snapshot_inspect_unpublished(const struct vxc_atomic_file *file,
                                     const struct vxc_snapshot_progress *progress,
                                     struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct vxc_snapshot_reader reader;
    const int fd = fcntl(file->fd, F_DUPFD_CLOEXEC, 0);
    int rv;

    if (fd < 0) {
        return io_error(err, "read back", file->path);
    }
    rv = vxc_snapshot_reader_open_fd(fd, file->path, &reader, err);
    EVP_MD_CTX_free(reader.sha);
    reader.sha = NULL;
    return rv != 0 ? rv : inspect(&reader, progress, info, err);
}

/* ---- unpacking ---- */

/* Creates the file that becomes data.mdb, unnamed if requested and supported. Updates *unnamed. */
[[nodiscard]] static int create_state_file(int directory_fd, const char *path, const char *part,
                                           bool *unnamed)
{
    const int fd = *unnamed ? vxc_unnamed_file_open(path) : -1;

    *unnamed = *unnamed && (fd >= 0 || errno != EOPNOTSUPP);
    return *unnamed ? fd
                    : openat(directory_fd, part, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

int vxc_snapshot_unpack_state(struct vxc_snapshot_reader *reader, int directory_fd,
                              const char *path, bool unnamed,
                              const struct vxc_snapshot_progress *progress, struct vxc_error *err)
{
    static const char part[] = "data.mdb.part";
    const int fd = create_state_file(directory_fd, path, part, &unnamed);
    int rv;

    if (fd < 0) {
        return io_error(err, "create data.mdb", path);
    }
    rv = read_all(reader, fd, path, 0, progress, err);
    if (rv == 0 && fsync(fd) != 0) {
        rv = io_error(err, "flush data.mdb", path);
    }
    if (rv == 0 && unnamed &&
        (vxc_unnamed_file_link(fd, directory_fd, "data.mdb") != 0 || fsync(fd) != 0)) {
        rv = io_error(err, "create data.mdb", path);
    }
    if (close(fd) != 0 && rv == 0) {
        rv = io_error(err, "write data.mdb", path);
    }
    if (rv == 0 && !unnamed && renameat(directory_fd, part, directory_fd, "data.mdb") != 0) {
        rv = io_error(err, "rename data.mdb.part", path);
    }
    if (rv == 0 && vxc_disk_sync_directory(directory_fd) != 0) {
        rv = io_error(err, "flush", path);
    }
    if (rv != 0) {
        (void)unlinkat(directory_fd, part, 0); /* at most one of the two exists */
        (void)unlinkat(directory_fd, "data.mdb", 0);
    }
    return rv;
}

bool vxc_snapshot_is_fs_metadata_entry(const char *name)
{
    static const char *const names[] = {".",          "..",   "lost+found",  ".snapshot",
                                        ".snapshots", ".zfs", "aquota.user", "aquota.group"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns VXC_EEXISTS, naming the first entry, unless the directory is empty. */
[[nodiscard]] static int check_empty(int directory_fd, const char *path, struct vxc_error *err)
{
    const struct dirent *entry;
    int fd = dup(directory_fd);
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);
    int rv = 0;

    if (dir == NULL) {
        rv = io_error(err, "read directory", path);
        if (fd >= 0) {
            (void)close(fd);
        }
        return rv;
    }
    rewinddir(dir);
    while (rv == 0 && (entry = readdir(dir)) != NULL) {
        if (!vxc_snapshot_is_fs_metadata_entry(entry->d_name)) {
            rv = vxc_error_set(err, VXC_EEXISTS,
                               "%s: the directory is not empty (it contains %s); specify an empty "
                               "or new directory",
                               path, entry->d_name);
        }
    }
    (void)closedir(dir);
    return rv;
}

int vxc_snapshot_open_empty_directory(const char *path, int *directory_fd, bool *created,
                                      struct vxc_error *err)
{
    struct stat status;
    const bool absent = stat(path, &status) != 0; /* or inaccessible, which the open reports */
    int rv;

    if (!absent && !S_ISDIR(status.st_mode)) {
        return vxc_error_set(err, VXC_EEXISTS, "%s: exists and is not a directory", path);
    }
    if (vxc_disk_open_directory(path, true, directory_fd) != 0) {
        return io_error(err, "open directory", path);
    }
    *created = absent;
    rv = check_empty(*directory_fd, path, err);
    if (rv != 0) {
        (void)close(*directory_fd);
    }
    return rv;
}

int vxc_snapshot_check_output_directory(const char *path, struct vxc_error *err)
{
    char parent[PATH_MAX];
    struct stat status;
    int rv;
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd >= 0) {
        rv = check_empty(fd, path, err);
        (void)close(fd);
        return rv == 0 && eaccess(path, W_OK | X_OK) != 0 ? io_error(err, "write", path) : rv;
    }
    if (errno != ENOENT && errno != ENOTDIR) {
        return io_error(err, "open", path);
    }
    if (lstat(path, &status) == 0) {
        return vxc_error_set(err, VXC_EEXISTS, "%s: exists and is not a directory", path);
    }
    (void)snprintf(parent, sizeof parent, "%s", path);
    return errno == ENOENT && eaccess(dirname(parent), W_OK | X_OK) == 0
               ? 0
               : io_error(err, "create", path);
}

int vxc_snapshot_extract(const char *path, const char *directory,
                         const struct vxc_snapshot_progress *progress,
                         struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct vxc_snapshot_reader reader;
    bool created;
    int fd;
    int rv = vxc_snapshot_reader_open_file_or_pipe(path, progress, &reader, err);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_snapshot_open_empty_directory(directory, &fd, &created, err);
    if (rv == 0) {
        rv = vxc_snapshot_unpack_state(&reader, fd, directory, true, progress, err);
        if (rv == 0 && (rv = vxc_chown_files_to_directory_owner(directory, err)) != 0) {
            (void)unlinkat(fd, "data.mdb", 0);
        }
        (void)close(fd);
        if (rv != 0 && created) {
            (void)rmdir(directory);
        }
    }
    if (rv == 0 && info != NULL) {
        *info = reader.info;
    }
    vxc_snapshot_reader_close(&reader);
    return rv;
}

/* ---- verifying an unpacked state ---- */

struct verification_progress {
    const struct vxc_snapshot_progress *progress;
    uint64_t total;
};

static bool is_canceled(const void *data)
{
    const struct verification_progress *v = data;

    return vxc_snapshot_report_progress(v->progress, VXC_SNAPSHOT_VERIFYING_ROWS, 0, v->total,
                                        NULL) != 0;
}

[[nodiscard]] static int verify_state_file(int fd, const char *path,
                                           const struct vxc_snapshot_metadata *info,
                                           const struct vxc_snapshot_progress *progress,
                                           struct vxc_error *err)
{
    const struct verification_progress verification = {progress, info->raw_bytes};
    const struct vxc_verify_cancel cancel = {&verification, is_canceled};
    struct vxc_verify_report report;
    int rv = vxc_snapshot_report_progress(progress, VXC_SNAPSHOT_VERIFYING_ROWS, 0, info->raw_bytes,
                                          err);

    if (rv == 0) {
        rv = vxc_verify_file_in_child(fd, path, &cancel, &report, err);
    }
    if (rv != 0) {
        return rv;
    }
    if (report.applied_index != info->applied_index || report.digest != info->digest ||
        report.rows != vxc_snapshot_row_count(info)) {
        return vxc_error_set(err, VXC_ECORRUPT,
                             "the state does not match the snapshot header: found index %" PRIu64
                             " and %" PRIu64 " rows, expected %" PRIu64 " and %" PRIu64,
                             report.applied_index, report.rows, info->applied_index,
                             vxc_snapshot_row_count(info));
    }
    return vxc_snapshot_report_progress(progress, VXC_SNAPSHOT_VERIFYING_ROWS, info->raw_bytes,
                                        info->raw_bytes, err);
}

int vxc_snapshot_verify_state(const char *path, const struct vxc_snapshot_metadata *info,
                              const struct vxc_snapshot_progress *progress, struct vxc_error *err)
{
    char file[PATH_MAX + sizeof "/data.mdb"];
    int fd, rv;

    (void)snprintf(file, sizeof file, "%s/data.mdb", path);
    fd = open(file, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return io_error(err, "open", file);
    }
    rv = verify_state_file(fd, file, info, progress, err);
    (void)close(fd);
    return rv;
}

void vxc_snapshot_remove_directory(const char *path)
{
    alignas(struct dirent64) char entries[4096]; /* opendir() would allocate memory */
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    ssize_t size;

    while (fd >= 0 && (size = getdents64(fd, entries, sizeof entries)) > 0) {
        for (ssize_t at = 0; at < size;) {
            const struct dirent64 *entry = (const struct dirent64 *)(const void *)(entries + at);

            (void)unlinkat(fd, entry->d_name, 0); /* fails harmlessly for "." and ".." */
            at += entry->d_reclen;
        }
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    (void)rmdir(path);
}

/* Unpacks into the scratch file and checks the state. */
[[nodiscard]] static int unpack_scratch(const char *path, struct vxc_scratch_state_file *scratch,
                                        const struct vxc_snapshot_progress *progress,
                                        struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct vxc_snapshot_reader reader;
    int rv = vxc_snapshot_reader_open_file_or_pipe(path, progress, &reader, err);

    if (rv != 0) {
        return rv;
    }
    rv = read_all(&reader, scratch->fd, scratch->parent, SCRATCH_DIRTY_BYTES_MAX, progress, err);
    if (rv == VXC_ENOSPC && err != NULL) {
        (void)vxc_error_prefix(err, "not enough space in TMPDIR to unpack the state");
    }
    if (rv == 0) {
        rv = verify_state_file(scratch->fd, "data.mdb", &reader.info, progress, err);
        if (rv != 0 && rv != VXC_ECANCELED) {
            (void)vxc_error_prefix(err, "%s, unpacked", reader.path);
        }
    }
    if (rv == 0) {
        *info = reader.info;
    }
    vxc_snapshot_reader_close(&reader);
    return rv;
}

int vxc_snapshot_verify(const char *path, const char *scratch,
                        const struct vxc_snapshot_progress *progress,
                        struct vxc_snapshot_metadata *info, struct vxc_error *err)
{
    struct vxc_scratch_state_file file;
    int rv = vxc_scratch_open(&file, scratch, err);

    rv = rv != 0 ? rv : unpack_scratch(path, &file, progress, info, err);
    vxc_scratch_close(&file);
    return rv;
}

/* ---- browsing an unpacked state ---- */

int vxc_snapshot_unpacked_open(const char *path, const char *scratch,
                               const struct vxc_snapshot_progress *progress,
                               struct vxc_snapshot_unpacked *unpacked, struct vxc_error *err)
{
    const struct vxc_store_options options = {.read_only = true};
    struct vxc_scratch_state_file file;
    int rv = vxc_scratch_open(&file, scratch, err);

    *unpacked = (struct vxc_snapshot_unpacked){0};
    rv = rv != 0 ? rv : unpack_scratch(path, &file, progress, &unpacked->info, err);
    rv = rv != 0 ? rv : vxc_scratch_open_store(&file, &options, &unpacked->store, err);
    vxc_scratch_close(&file);
    return rv;
}

void vxc_snapshot_unpacked_close(struct vxc_snapshot_unpacked *unpacked)
{
    vxc_store_close(unpacked->store);
    *unpacked = (struct vxc_snapshot_unpacked){0};
}

int vxc_snapshot_next_object(struct vxc_store *store, enum vxc_database db, uint64_t from,
                             uint64_t *object_id, struct vxc_slice *body, struct vxc_error *err)
{
    struct vxc_store_cursor *cursor;
    struct vxc_row_key key;
    struct vxc_slice found;
    int rv;

    /* Skip to the next id if the first row is not a header: those are leftover elements of a
     * destroyed object. */
    for (;;) {
        vxc_row_key_begin(&key);
        vxc_row_key_append_u64(&key, from);
        rv = vxc_store_cursor_open(store, db, vxc_slice(NULL, 0), vxc_row_key_slice(&key), &cursor,
                                   err);
        if (rv != 0) {
            return rv;
        }
        rv = vxc_store_cursor_next(cursor, &found, body, err);
        vxc_store_cursor_close(cursor);
        if (rv != 0) {
            return rv;
        }
        *object_id = vxc_load_be64(found.data); /* verification has checked the key's length */
        if (vxc_row_is_header(db, found)) {
            return 0;
        }
        if (*object_id == UINT64_MAX) {
            return VXC_ENOTFOUND;
        }
        from = *object_id + 1;
    }
}

int vxc_snapshot_each_object(struct vxc_store *store, enum vxc_database db, void *data,
                             int (*each)(void *data, uint64_t object_id, struct vxc_slice body),
                             struct vxc_error *err)
{
    struct vxc_slice body;
    uint64_t id;
    int rv = vxc_snapshot_next_object(store, db, 0, &id, &body, err);

    while (rv == 0) {
        rv = each(data, id, body);
        if (rv != 0) {
            return rv;
        }
        rv = id == UINT64_MAX ? VXC_ENOTFOUND
                              : vxc_snapshot_next_object(store, db, id + 1, &id, &body, err);
    }
    return rv == VXC_ENOTFOUND ? 0 : rv;
}
