/* The backup directory: its lock, its files and its free space.
 *
 * Several members, and several clusters, may share it. File names sort by time and contain the
 * cluster id and the log index:
 *
 *     vxc-2030-01-31T02-00-00Z-cluster-1a2b3c4d-index-9187.snap
 *
 * Other files are neither read nor removed. Calls block indefinitely if the directory hangs. Error
 * messages name the directory or file, and the remedy.
 */
#ifndef VXC_NODE_BACKUP_DIRECTORY_H
#define VXC_NODE_BACKUP_DIRECTORY_H

#include "node/backup/history.h"
#include "vxc/error.h"

#include <stdint.h>

enum { VXC_BACKUP_NAME_MAX = 96 }; /* bytes of a backup file name, including the NUL */

struct vxc_backup_dir {
    const char *path;                         /* borrowed */
    const struct vxc_backup_history *history; /* borrowed */
    int lock_fd;                              /* lock file descriptor; -1 = not locked */
};

struct vxc_backup_file {
    char name[VXC_BACKUP_NAME_MAX];
    uint64_t unix_ms; /* creation time; 0 = no such file */
    uint64_t index;
    uint64_t bytes;
    uint64_t node_id; /* the node that made it; set by vxc_backup_dir_classify() */
};

/* The files whose names belong to this cluster, newest date first. */
struct vxc_backup_list {
    struct vxc_backup_file *files;
    size_t count;
    size_t capacity;
};

enum vxc_backup_file_status {
    VXC_BACKUP_GOOD,    /* from this cluster's history, with an intact header and trailer */
    VXC_BACKUP_CORRUPT, /* from this history, but truncated, corrupt or misnamed */
    VXC_BACKUP_FOREIGN, /* from another history, or of unknown origin */
};

/* Returns false unless `name` is a backup file name of this cluster. */
bool vxc_backup_dir_parse_name(const struct vxc_backup_dir *directory, const char *name,
                               struct vxc_backup_file *file);
void vxc_backup_dir_format_name(const struct vxc_backup_dir *directory, uint64_t unix_ms,
                                uint64_t index, char name[VXC_BACKUP_NAME_MAX]);

/* Whether a directory entry with this name exists. */
bool vxc_backup_dir_has_file(const struct vxc_backup_dir *directory, const char *name);

/* The caller frees list->files, even after a failure. */
[[nodiscard]] int vxc_backup_dir_list(const struct vxc_backup_dir *directory,
                                      struct vxc_backup_list *list, struct vxc_error *err);
/* Reads only the file's header and trailer. Sets file->node_id. */
enum vxc_backup_file_status vxc_backup_dir_classify(const struct vxc_backup_dir *directory,
                                                    struct vxc_backup_file *file);
/* Reads the whole file and checks every checksum. VXC_ECORRUPT and others. */
[[nodiscard]] int vxc_backup_dir_verify(const struct vxc_backup_dir *directory,
                                        const struct vxc_backup_file *file,
                                        const struct vxc_snapshot_progress *progress,
                                        struct vxc_error *err);
[[nodiscard]] int vxc_backup_dir_remove(const struct vxc_backup_dir *directory,
                                        const struct vxc_backup_file *file, struct vxc_error *err);

/* Finds the newest good backup made no later than now_ms; unix_ms is 0 if there is none.
 * VXC_ENOTFOUND, VXC_EINVAL: the path is not a directory; VXC_EREADONLY, VXC_EIO. */
[[nodiscard]] int vxc_backup_dir_find_newest(const struct vxc_backup_dir *directory,
                                             uint64_t now_ms, struct vxc_backup_file *newest,
                                             struct vxc_error *err);

/* Takes the lock that lets one member of a cluster write at a time, and removes partial files of
 * killed members. VXC_ELOCKED: another member holds it. */
[[nodiscard]] int vxc_backup_dir_lock(struct vxc_backup_dir *directory, struct vxc_error *err);
void vxc_backup_dir_unlock(struct vxc_backup_dir *directory);

/* Checks that `bytes` fit with `reserve_bytes` left free. The VXC_ENOSPC message names `what` and
 * the shortfall. */
[[nodiscard]] int vxc_backup_dir_check_space(const char *path, uint64_t bytes,
                                             uint64_t reserve_bytes, const char *what,
                                             struct vxc_error *err);
/* The bytes that must stay free on the data disk: a twentieth of its size, within limits. */
uint64_t vxc_backup_dir_reserve_bytes(const char *data_dir);
/* The free bytes plus those in the files of this cluster; UINT64_MAX if that is unknown. */
uint64_t vxc_backup_dir_capacity(const struct vxc_backup_dir *directory);
bool vxc_backup_dir_shares_file_system(const char *path, const char *data_dir);

#endif
