#include "node/backup/directory.h"

#include "base/error.h"
#include "base/limits.h"
#include "base/memory.h"
#include "base/system/fork.h"
#include "base/text/size.h"
#include "storage/disk/capacity.h"
#include "storage/snapshot/atomic_file.h"
#include "storage/snapshot/snapshot.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

/* Space that must stay free on the data disk, for future log segments and state commits. */
constexpr uint64_t RESERVE_MIN = 16ull * VXC_MIB;
constexpr uint64_t RESERVE_MAX = 1024ull * VXC_MIB;

[[nodiscard]] static int errno_error(struct vxc_error *err, const char *operation, const char *path)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s: %s", path, operation,
                         strerror(errno));
}

/* Turns errno into a message that tells the operator why the directory is unusable. */
[[nodiscard]] static int directory_error(struct vxc_error *err, const char *path)
{
    switch (errno) {
    case ENOENT:
        return vxc_error_set(
            err, VXC_ENOTFOUND,
            "%s: the directory does not exist; create it, or mount its file system", path);
    case ENOTDIR:
        return vxc_error_set(err, VXC_EINVAL, "%s: not a directory", path);
    case EACCES:
    case EPERM:
        return vxc_error_set(err, VXC_EREADONLY,
                             "%s: permission denied for the user of this process (uid %u)", path,
                             (unsigned)geteuid());
    default:
        return errno_error(err, "open", path);
    }
}

/* ---- names ---- */

static void format_cluster_tag(const struct vxc_backup_dir *directory, char tag[9])
{
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(tag + 2 * i, 3, "%02x", directory->history->cluster_id[i]);
    }
}

void vxc_backup_dir_format_name(const struct vxc_backup_dir *directory, uint64_t unix_ms,
                                uint64_t index, char name[VXC_BACKUP_NAME_MAX])
{
    const time_t seconds = (time_t)(unix_ms / 1000);
    struct tm parts = {0};
    char time[32];
    char tag[9];

    format_cluster_tag(directory, tag);
    (void)gmtime_r(&seconds, &parts); /* an out-of-range time yields the year 1900 */
    (void)strftime(time, sizeof time, "%Y-%m-%dT%H-%M-%SZ", &parts);
    (void)snprintf(name, VXC_BACKUP_NAME_MAX, "vxc-%s-cluster-%s-index-%" PRIu64 ".snap", time, tag,
                   index);
}

bool vxc_backup_dir_parse_name(const struct vxc_backup_dir *directory, const char *name,
                               struct vxc_backup_file *file)
{
    static const char before_index[] = "-cluster-########-index-";
    struct tm parts = {0};
    char formatted[VXC_BACKUP_NAME_MAX];
    const char *at =
        strlen(name) < sizeof formatted ? strptime(name, "vxc-%Y-%m-%dT%H-%M-%SZ", &parts) : NULL;

    if (at == NULL || strlen(at) <= strlen(before_index)) {
        return false;
    }
    *file = (struct vxc_backup_file){.unix_ms = (uint64_t)timegm(&parts) * 1000,
                                     .index = strtoull(at + strlen(before_index), NULL, 10)};
    (void)snprintf(file->name, sizeof file->name, "%s", name);
    vxc_backup_dir_format_name(directory, file->unix_ms, file->index, formatted);
    return strcmp(name, formatted) == 0; /* the round trip checks the format and the cluster id */
}

/* ---- listing and checking files ---- */

bool vxc_backup_dir_has_file(const struct vxc_backup_dir *directory, const char *name)
{
    char *path = vxc_format("%s/%s", directory->path, name);
    struct stat status;
    const bool has = path != NULL && lstat(path, &status) == 0;

    vxc_free(path);
    return has;
}

static int compare_newest_first(const void *a, const void *b)
{
    const struct vxc_backup_file *left = a;
    const struct vxc_backup_file *right = b;

    return left->unix_ms != right->unix_ms ? (left->unix_ms < right->unix_ms ? 1 : -1)
                                           : strcmp(right->name, left->name);
}

[[nodiscard]] static int add_file(struct vxc_backup_list *list, const struct vxc_backup_file *file,
                                  struct vxc_error *err)
{
    if (list->count == list->capacity) {
        const size_t capacity = list->capacity == 0 ? 32 : 2 * list->capacity;
        struct vxc_backup_file *files = vxc_realloc(list->files, capacity * sizeof *files);

        if (files == NULL) {
            return vxc_error_set(err, VXC_ENOMEM, "out of memory");
        }
        list->files = files;
        list->capacity = capacity;
    }
    list->files[list->count++] = *file;
    return 0;
}

int vxc_backup_dir_list(const struct vxc_backup_dir *directory, struct vxc_backup_list *list,
                        struct vxc_error *err)
{
    DIR *dir = opendir(directory->path);
    const struct dirent *entry;
    int rv = 0;

    *list = (struct vxc_backup_list){.count = 0};
    if (dir == NULL) {
        return directory_error(err, directory->path);
    }
    errno = 0;
    while (rv == 0 && (entry = readdir(dir)) != NULL) {
        struct vxc_backup_file file;
        struct stat status;

        if (vxc_backup_dir_parse_name(directory, entry->d_name, &file) &&
            fstatat(dirfd(dir), entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(status.st_mode)) {
            file.bytes = (uint64_t)status.st_size;
            rv = add_file(list, &file, err);
        }
        errno = 0;
    }
    if (rv == 0 && errno != 0) {
        rv = errno_error(err, "read", directory->path);
    }
    (void)closedir(dir); /* read-only */
    if (list->count > 0) {
        qsort(list->files, list->count, sizeof *list->files, compare_newest_first);
    }
    return rv;
}

enum vxc_backup_file_status vxc_backup_dir_classify(const struct vxc_backup_dir *directory,
                                                    struct vxc_backup_file *file)
{
    char *path = vxc_format("%s/%s", directory->path, file->name);
    struct vxc_snapshot_metadata *info =
        vxc_malloc(sizeof *info); /* too large for the thread's stack */
    const int rv =
        path == NULL || info == NULL ? VXC_ENOMEM : vxc_snapshot_read_summary(path, info, NULL);
    enum vxc_backup_file_status kind = VXC_BACKUP_FOREIGN;

    if (rv == 0 && vxc_backup_history_contains(directory->history, info)) {
        kind = info->applied_index == file->index ? VXC_BACKUP_GOOD : VXC_BACKUP_CORRUPT;
        file->node_id = info->node_id;
    } else if (rv == VXC_ECORRUPT && !directory->history->is_restored) {
        /* the file must be ours: only restored clusters can share a cluster id */
        kind = VXC_BACKUP_CORRUPT;
    }
    vxc_free(info);
    vxc_free(path);
    return kind;
}

int vxc_backup_dir_verify(const struct vxc_backup_dir *directory,
                          const struct vxc_backup_file *file,
                          const struct vxc_snapshot_progress *progress, struct vxc_error *err)
{
    char *path = vxc_format("%s/%s", directory->path, file->name);
    struct vxc_snapshot_metadata *info = vxc_malloc(sizeof *info);
    const int rv = path == NULL || info == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                                                : vxc_snapshot_inspect(path, progress, info, err);

    vxc_free(info);
    vxc_free(path);
    return rv;
}

int vxc_backup_dir_remove(const struct vxc_backup_dir *directory,
                          const struct vxc_backup_file *file, struct vxc_error *err)
{
    char *path = vxc_format("%s/%s", directory->path, file->name);
    int rv = 0;

    if (path == NULL) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    } else if (unlink(path) != 0 && errno != ENOENT) {
        rv = errno_error(err, "remove", path);
    }
    vxc_free(path);
    return rv;
}

int vxc_backup_dir_find_newest(const struct vxc_backup_dir *directory, uint64_t now_ms,
                               struct vxc_backup_file *newest, struct vxc_error *err)
{
    struct vxc_backup_list list;
    int rv = vxc_backup_dir_list(directory, &list, err);

    *newest = (struct vxc_backup_file){.unix_ms = 0};
    for (size_t i = 0; rv == 0 && newest->unix_ms == 0 && i < list.count; i++) {
        if (list.files[i].unix_ms <= now_ms &&
            vxc_backup_dir_classify(directory, &list.files[i]) == VXC_BACKUP_GOOD) {
            *newest = list.files[i];
        }
    }
    vxc_free(list.files);
    return rv;
}

/* ---- locking ---- */

/* An unlocked partial file was left by a member that was killed. */
static void remove_stale_partial_file(const struct vxc_backup_dir *directory, int dir,
                                      const char *name)
{
    char final_name[VXC_BACKUP_NAME_MAX + sizeof VXC_ATOMIC_FILE_SUFFIX];
    const size_t size = strlen(name);
    const size_t suffix = sizeof VXC_ATOMIC_FILE_SUFFIX - 1;
    struct vxc_backup_file file;
    int fd;

    if (size <= suffix || size >= sizeof final_name ||
        strcmp(name + size - suffix, VXC_ATOMIC_FILE_SUFFIX) != 0) {
        return;
    }
    (void)snprintf(final_name, sizeof final_name, "%.*s", (int)(size - suffix), name);
    if (!vxc_backup_dir_parse_name(directory, final_name, &file)) {
        return;
    }
    fd = openat(dir, name, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd >= 0) {
        if (flock(fd, LOCK_EX | LOCK_NB) == 0) {
            (void)unlinkat(dir, name, 0); /* a failure is retried next time */
        }
        (void)close(fd); /* releases the lock */
    }
}

static void remove_stale_partial_files(const struct vxc_backup_dir *directory)
{
    DIR *dir = opendir(directory->path);
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        remove_stale_partial_file(directory, dirfd(dir), entry->d_name);
    }
    if (dir != NULL) {
        (void)closedir(dir); /* read-only */
    }
}

int vxc_backup_dir_lock(struct vxc_backup_dir *directory, struct vxc_error *err)
{
    char tag[9];
    char *path;
    int rv = 0;

    format_cluster_tag(directory, tag);
    path = vxc_format("%s/.vxc-%s.lock", directory->path, tag);
    if (path == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    directory->lock_fd = vxc_fork_safe_open(AT_FDCWD, path, O_RDWR | O_CREAT | O_NOFOLLOW);
    if (directory->lock_fd < 0) {
        rv = errno == ENOSPC || errno == EDQUOT || errno == EROFS
                 ? errno_error(err, "create", path)
                 : directory_error(err, directory->path);
    } else if (flock(directory->lock_fd, LOCK_EX | LOCK_NB) != 0) {
        rv = errno == EWOULDBLOCK
                 ? vxc_error_set(err, VXC_ELOCKED, "%s: another process holds the backup lock",
                                 directory->path)
                 : errno_error(err, "lock", path);
    }
    vxc_free(path);
    if (rv != 0) {
        vxc_backup_dir_unlock(directory);
        return rv;
    }
    remove_stale_partial_files(directory);
    return 0;
}

void vxc_backup_dir_unlock(struct vxc_backup_dir *directory)
{
    if (directory->lock_fd >= 0) {
        vxc_fork_safe_unlock(directory->lock_fd);
        directory->lock_fd = -1;
    }
}

/* ---- disk space ---- */

int vxc_backup_dir_check_space(const char *path, uint64_t bytes, uint64_t reserve_bytes,
                               const char *what, struct vxc_error *err)
{
    struct statvfs fs;
    char texts[3][32];
    uint64_t free_bytes;

    if (statvfs(path, &fs) != 0) {
        return directory_error(err, path);
    }
    free_bytes = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (free_bytes >= bytes + reserve_bytes) {
        return 0;
    }
    (void)vxc_size_text(bytes + reserve_bytes, texts[0]);
    (void)vxc_size_text(free_bytes, texts[1]);
    (void)vxc_size_text(bytes + reserve_bytes - free_bytes, texts[2]);
    return vxc_error_set(err, VXC_ENOSPC,
                         "%s: not enough disk space for %s: %s required, %s free, %s missing", path,
                         what, texts[0], texts[1], texts[2]);
}

uint64_t vxc_backup_dir_reserve_bytes(const char *data_dir)
{
    struct statvfs fs;
    uint64_t part;

    if (statvfs(data_dir, &fs) != 0) {
        return RESERVE_MIN;
    }
    part = (uint64_t)fs.f_blocks * fs.f_frsize / 20;
    return part < RESERVE_MIN ? RESERVE_MIN : part > RESERVE_MAX ? RESERVE_MAX : part;
}

uint64_t vxc_backup_dir_capacity(const struct vxc_backup_dir *directory)
{
    const struct vxc_capacity disk = vxc_capacity_of_file_system(directory->path);
    struct vxc_backup_list list;
    const int rv = vxc_backup_dir_list(directory, &list, NULL);
    uint64_t bytes = disk.free;

    for (size_t i = 0; i < list.count; i++) {
        bytes += list.files[i].bytes;
    }
    vxc_free(list.files);
    return rv == 0 && disk.total != 0 ? bytes : UINT64_MAX;
}

bool vxc_backup_dir_shares_file_system(const char *path, const char *data_dir)
{
    struct stat a;
    struct stat b;

    return stat(path, &a) == 0 && stat(data_dir, &b) == 0 && a.st_dev == b.st_dev;
}
