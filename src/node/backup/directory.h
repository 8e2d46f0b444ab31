/* The folder of the backups: who may write there, which are there, and whether there is room.
 *
 * Several members, and several clusters, may share it. Names sort by time and say of which cluster
 * the state is, and at which index:
 *
 *     vxc-2030-01-31T02-00-00Z-cluster-1a2b3c4d-index-9187.snap
 *
 * Nothing else in the folder is looked at or removed. All of this may take as long as the folder
 * takes to answer, which may be for ever. Messages name the folder or the file, and what to do. */
#ifndef VXC_NODE_BACKUP_DIRECTORY_H
#define VXC_NODE_BACKUP_DIRECTORY_H

#include "node/backup/history.h"
#include "vxc/error.h"

#include <stdbool.h>
#include <stdint.h>

enum { VXC_BACKUP_NAME_MAX = 96 }; /* bytes of a name of ours, with its end */

struct vxc_backup_dir {
    const char *path;                         /* borrowed */
    const struct vxc_backup_history *history; /* borrowed */
    int lock;                                 /* -1 = not taken */
};

struct vxc_backup_file {
    char name[VXC_BACKUP_NAME_MAX];
    uint64_t unix_ms; /* when it was made; 0 = there is none */
    uint64_t index;
    uint64_t bytes;
    uint64_t node_id; /* who made it; only of a file that was looked into */
};

/* The files that have a name of this cluster, by date, the latest first. */
struct vxc_backup_list {
    struct vxc_backup_file *files;
    size_t count;
    size_t capacity;
};

enum vxc_backup_kind {
    VXC_BACKUP_GOOD,    /* of this history, with an intact header and trailer */
    VXC_BACKUP_CORRUPT, /* of this history, but truncated, corrupt or not what its name says */
    VXC_BACKUP_FOREIGN, /* of another history, or that cannot be determined */
};

/* Says of which backup the name is; false: it is none of this cluster. */
bool vxc_backup_dir_read_name(const struct vxc_backup_dir *folder, const char *name,
                              struct vxc_backup_file *file);
void vxc_backup_dir_write_name(const struct vxc_backup_dir *folder, uint64_t unix_ms,
                               uint64_t index, char name[VXC_BACKUP_NAME_MAX]);

/* Is there a directory entry with this name? */
bool vxc_backup_dir_has(const struct vxc_backup_dir *folder, const char *name);

/* Free list->files also after a failure. */
int vxc_backup_dir_list(const struct vxc_backup_dir *folder, struct vxc_backup_list *list,
                        struct vxc_error *err);
/* Reads only both ends of the file. Sets file->node_id. */
enum vxc_backup_kind vxc_backup_dir_classify(const struct vxc_backup_dir *folder,
                                             struct vxc_backup_file *file);
/* Reads the whole file and checks every checksum. VXC_ECORRUPT and others. */
int vxc_backup_dir_verify(const struct vxc_backup_dir *folder, const struct vxc_backup_file *file,
                          const struct vxc_snapshot_progress *progress, struct vxc_error *err);
int vxc_backup_dir_remove(const struct vxc_backup_dir *folder, const struct vxc_backup_file *file,
                          struct vxc_error *err);

/* The newest good one that was made until now_ms; unix_ms 0 when there is none. VXC_ENOTFOUND,
 * VXC_EINVAL: it is no folder; VXC_EREADONLY, VXC_EIO. */
int vxc_backup_dir_newest(const struct vxc_backup_dir *folder, uint64_t now_ms,
                          struct vxc_backup_file *newest, struct vxc_error *err);

/* One member of a cluster writes there at a time, and removes what killed ones have left.
 * VXC_ELOCKED: another one does. */
int vxc_backup_dir_take(struct vxc_backup_dir *folder, struct vxc_error *err);
void vxc_backup_dir_leave(struct vxc_backup_dir *folder);

/* Is there room for so many bytes and so many more that have to stay free? VXC_ENOSPC says how much
 * is lacking of what. */
int vxc_backup_dir_check_room(const char *path, uint64_t bytes, uint64_t stay_free,
                              const char *what, struct vxc_error *err);
/* What has to stay free on the disk of a node's data: a twentieth of it, within bounds. */
uint64_t vxc_backup_dir_reserve(const char *data);
/* The free bytes plus those in the files of this cluster; UINT64_MAX if that is unknown. */
uint64_t vxc_backup_dir_capacity(const struct vxc_backup_dir *folder);
/* Do they lie on one file system? */
bool vxc_backup_dir_is_beside(const char *path, const char *data);

#endif
