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
#define RESERVE_MIN (16ull * VXC_MIB)
#define RESERVE_MAX (1024ull * VXC_MIB)

static int failed(struct vxc_error *err, const char *doing, const char *path)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s: %s", path, doing,
                         strerror(errno));
}

/* Turns errno into a message that tells the operator why the directory is unusable. */
static int refuse(struct vxc_error *err, const char *path)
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
        return failed(err, "open", path);
    }
}

/* ---- names ---- */

static void tag_of(const struct vxc_backup_dir *folder, char tag[9])
{
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(tag + 2 * i, 3, "%02x", folder->history->cluster_id[i]);
    }
}

void vxc_backup_dir_write_name(const struct vxc_backup_dir *folder, uint64_t unix_ms,
                               uint64_t index, char name[VXC_BACKUP_NAME_MAX])
{
    const time_t seconds = (time_t)(unix_ms / 1000);
    struct tm parts = {0};
    char time[32];
    char tag[9];

    tag_of(folder, tag);
    (void)gmtime_r(&seconds, &parts); /* an out-of-range time yields the year 1900 */
    (void)strftime(time, sizeof time, "%Y-%m-%dT%H-%M-%SZ", &parts);
    (void)snprintf(name, VXC_BACKUP_NAME_MAX, "vxc-%s-cluster-%s-index-%" PRIu64 ".snap", time, tag,
                   index);
}

bool vxc_backup_dir_read_name(const struct vxc_backup_dir *folder, const char *name,
                              struct vxc_backup_file *file)
{
    static const char before_index[] = "-cluster-########-index-";
    struct tm parts = {0};
    char again[VXC_BACKUP_NAME_MAX];
    const char *at =
        strlen(name) < sizeof again ? strptime(name, "vxc-%Y-%m-%dT%H-%M-%SZ", &parts) : NULL;

    if (at == NULL || strlen(at) <= strlen(before_index)) {
        return false;
    }
    *file = (struct vxc_backup_file){.unix_ms = (uint64_t)timegm(&parts) * 1000,
                                     .index = strtoull(at + strlen(before_index), NULL, 10)};
    (void)snprintf(file->name, sizeof file->name, "%s", name);
    vxc_backup_dir_write_name(folder, file->unix_ms, file->index, again);
    return strcmp(name, again) == 0; /* the round trip checks the format and the cluster id */
}

/* ---- listing and checking files ---- */

bool vxc_backup_dir_has(const struct vxc_backup_dir *folder, const char *name)
{
    char *path = vxc_format("%s/%s", folder->path, name);
    struct stat status;
    const bool has = path != NULL && lstat(path, &status) == 0;

    vxc_free(path);
    return has;
}

static int by_time(const void *a, const void *b)
{
    const struct vxc_backup_file *left = a;
    const struct vxc_backup_file *right = b;

    return left->unix_ms != right->unix_ms ? (left->unix_ms < right->unix_ms ? 1 : -1)
                                           : strcmp(right->name, left->name);
}

static int add(struct vxc_backup_list *list, const struct vxc_backup_file *file,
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

int vxc_backup_dir_list(const struct vxc_backup_dir *folder, struct vxc_backup_list *list,
                        struct vxc_error *err)
{
    DIR *dir = opendir(folder->path);
    const struct dirent *entry;
    int rv = 0;

    *list = (struct vxc_backup_list){.count = 0};
    if (dir == NULL) {
        return refuse(err, folder->path);
    }
    errno = 0;
    while (rv == 0 && (entry = readdir(dir)) != NULL) {
        struct vxc_backup_file file;
        struct stat status;

        if (vxc_backup_dir_read_name(folder, entry->d_name, &file) &&
            fstatat(dirfd(dir), entry->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(status.st_mode)) {
            file.bytes = (uint64_t)status.st_size;
            rv = add(list, &file, err);
        }
        errno = 0;
    }
    if (rv == 0 && errno != 0) {
        rv = failed(err, "read", folder->path);
    }
    (void)closedir(dir); /* read-only */
    if (list->count > 0) {
        qsort(list->files, list->count, sizeof *list->files, by_time);
    }
    return rv;
}

enum vxc_backup_kind vxc_backup_dir_classify(const struct vxc_backup_dir *folder,
                                             struct vxc_backup_file *file)
{
    char *path = vxc_format("%s/%s", folder->path, file->name);
    struct vxc_snapshot_metadata *info =
        vxc_malloc(sizeof *info); /* too large for the thread's stack */
    const int rv =
        path == NULL || info == NULL ? VXC_ENOMEM : vxc_snapshot_read_summary(path, info, NULL);
    enum vxc_backup_kind kind = VXC_BACKUP_FOREIGN;

    if (rv == 0 && vxc_backup_history_contains(folder->history, info)) {
        kind = info->applied_index == file->index ? VXC_BACKUP_GOOD : VXC_BACKUP_CORRUPT;
        file->node_id = info->node_id;
    } else if (rv == VXC_ECORRUPT && !folder->history->is_restored) {
        kind = VXC_BACKUP_CORRUPT; /* no other cluster shares the id in the file name */
    }
    vxc_free(info);
    vxc_free(path);
    return kind;
}

int vxc_backup_dir_verify(const struct vxc_backup_dir *folder, const struct vxc_backup_file *file,
                          const struct vxc_snapshot_progress *progress, struct vxc_error *err)
{
    char *path = vxc_format("%s/%s", folder->path, file->name);
    struct vxc_snapshot_metadata *info = vxc_malloc(sizeof *info);
    const int rv = path == NULL || info == NULL ? vxc_error_set(err, VXC_ENOMEM, "out of memory")
                                                : vxc_snapshot_inspect(path, progress, info, err);

    vxc_free(info);
    vxc_free(path);
    return rv;
}

int vxc_backup_dir_remove(const struct vxc_backup_dir *folder, const struct vxc_backup_file *file,
                          struct vxc_error *err)
{
    char *path = vxc_format("%s/%s", folder->path, file->name);
    int rv = 0;

    if (path == NULL) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    } else if (unlink(path) != 0 && errno != ENOENT) {
        rv = failed(err, "remove", path);
    }
    vxc_free(path);
    return rv;
}

int vxc_backup_dir_newest(const struct vxc_backup_dir *folder, uint64_t now_ms,
                          struct vxc_backup_file *newest, struct vxc_error *err)
{
    struct vxc_backup_list list;
    int rv = vxc_backup_dir_list(folder, &list, err);

    *newest = (struct vxc_backup_file){.unix_ms = 0};
    for (size_t i = 0; rv == 0 && newest->unix_ms == 0 && i < list.count; i++) {
        if (list.files[i].unix_ms <= now_ms &&
            vxc_backup_dir_classify(folder, &list.files[i]) == VXC_BACKUP_GOOD) {
            *newest = list.files[i];
        }
    }
    vxc_free(list.files);
    return rv;
}

/* ---- locking ---- */

/* An unlocked partial file was left by a member that was killed. */
static void remove_dead_part(const struct vxc_backup_dir *folder, int dir, const char *name)
{
    char whole[VXC_BACKUP_NAME_MAX + sizeof VXC_ATOMIC_FILE_SUFFIX];
    const size_t size = strlen(name);
    const size_t suffix = sizeof VXC_ATOMIC_FILE_SUFFIX - 1;
    struct vxc_backup_file file;
    int fd;

    if (size <= suffix || size >= sizeof whole ||
        strcmp(name + size - suffix, VXC_ATOMIC_FILE_SUFFIX) != 0) {
        return;
    }
    (void)snprintf(whole, sizeof whole, "%.*s", (int)(size - suffix), name);
    if (!vxc_backup_dir_read_name(folder, whole, &file)) {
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

static void remove_dead_parts(const struct vxc_backup_dir *folder)
{
    DIR *dir = opendir(folder->path);
    const struct dirent *entry;

    while (dir != NULL && (entry = readdir(dir)) != NULL) {
        remove_dead_part(folder, dirfd(dir), entry->d_name);
    }
    if (dir != NULL) {
        (void)closedir(dir); /* read-only */
    }
}

int vxc_backup_dir_take(struct vxc_backup_dir *folder, struct vxc_error *err)
{
    char tag[9];
    char *path;
    int rv = 0;

    tag_of(folder, tag);
    path = vxc_format("%s/.vxc-%s.lock", folder->path, tag);
    if (path == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    folder->lock = vxc_fork_safe_open(AT_FDCWD, path, O_RDWR | O_CREAT | O_NOFOLLOW);
    if (folder->lock < 0) {
        rv = errno == ENOSPC || errno == EDQUOT || errno == EROFS ? failed(err, "create", path)
                                                                  : refuse(err, folder->path);
    } else if (flock(folder->lock, LOCK_EX | LOCK_NB) != 0) {
        rv = errno == EWOULDBLOCK
                 ? vxc_error_set(err, VXC_ELOCKED, "%s: another process holds the backup lock",
                                 folder->path)
                 : failed(err, "lock", path);
    }
    vxc_free(path);
    if (rv != 0) {
        vxc_backup_dir_leave(folder);
        return rv;
    }
    remove_dead_parts(folder);
    return 0;
}

void vxc_backup_dir_leave(struct vxc_backup_dir *folder)
{
    if (folder->lock >= 0) {
        vxc_fork_safe_unlock(folder->lock);
        folder->lock = -1;
    }
}

/* ---- disk space ---- */

int vxc_backup_dir_check_room(const char *path, uint64_t bytes, uint64_t stay_free,
                              const char *what, struct vxc_error *err)
{
    struct statvfs fs;
    char texts[3][32];
    uint64_t is_free;

    if (statvfs(path, &fs) != 0) {
        return refuse(err, path);
    }
    is_free = (uint64_t)fs.f_bavail * fs.f_frsize;
    if (is_free >= bytes + stay_free) {
        return 0;
    }
    (void)vxc_size_text(bytes + stay_free, texts[0]);
    (void)vxc_size_text(is_free, texts[1]);
    (void)vxc_size_text(bytes + stay_free - is_free, texts[2]);
    return vxc_error_set(err, VXC_ENOSPC,
                         "%s: not enough disk space for %s: %s required, %s free, %s missing", path,
                         what, texts[0], texts[1], texts[2]);
}

uint64_t vxc_backup_dir_reserve(const char *data)
{
    struct statvfs fs;
    uint64_t part;

    if (statvfs(data, &fs) != 0) {
        return RESERVE_MIN;
    }
    part = (uint64_t)fs.f_blocks * fs.f_frsize / 20;
    return part < RESERVE_MIN ? RESERVE_MIN : part > RESERVE_MAX ? RESERVE_MAX : part;
}

uint64_t vxc_backup_dir_capacity(const struct vxc_backup_dir *folder)
{
    const struct vxc_capacity disk = vxc_capacity_of(folder->path);
    struct vxc_backup_list list;
    const int rv = vxc_backup_dir_list(folder, &list, NULL);
    uint64_t bytes = disk.free;

    for (size_t i = 0; i < list.count; i++) {
        bytes += list.files[i].bytes;
    }
    vxc_free(list.files);
    return rv == 0 && disk.total != 0 ? bytes : UINT64_MAX;
}

bool vxc_backup_dir_is_beside(const char *path, const char *data)
{
    struct stat a;
    struct stat b;

    return stat(path, &a) == 0 && stat(data, &b) == 0 && a.st_dev == b.st_dev;
}
