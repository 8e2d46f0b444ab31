/* Which backups are kept, and the removal of the others.
 *
 * Backups are ordered by Raft index, which no clock can disturb. The date in a name only assigns a
 * backup to a day and a week, and the current time never expires one. Only files of this cluster's
 * history are removed, and only after the newest ones that stay have been verified.
 *
 * The caller holds the lock of the directory. */
#ifndef VXC_NODE_BACKUP_RETENTION_H
#define VXC_NODE_BACKUP_RETENTION_H

#include "node/backup/directory.h"

/* A backup is kept if any rule selects it. Days and weeks without a backup do not count. */
struct vxc_backup_policy {
    uint64_t keep;     /* number of newest backups; at least 1 */
    uint64_t daily;    /* number of days (UTC) whose newest backup is kept */
    uint64_t weekly;   /* number of weeks, from Monday, whose newest backup is kept */
    uint64_t keep_min; /* minimum kept when a full directory is thinned out; 0 = never thin out */
};

/* How many files the policy needs space for at this interval, including the next one. */
uint64_t vxc_backup_policy_files_max(const struct vxc_backup_policy *policy, uint64_t every_ms);

struct vxc_backup_retention {
    const struct vxc_backup_dir *dir;
    struct vxc_backup_policy policy;
    uint64_t now_unix_ms;
    /* Backups with a higher Raft index than this are not from this node's history, and are neither
     * counted nor removed. */
    uint64_t index;
    const char *made; /* name of the backup that was just made and verified; NULL = none */
    const struct vxc_snapshot_progress *progress; /* of verification; may be NULL */
    void *data;
    /* Called for a file that fails verification; may be NULL. */
    void (*on_corrupt)(void *data, const struct vxc_error *why);
};

/* Removes what the policy does not keep. */
[[nodiscard]] int vxc_backup_retention_apply(const struct vxc_backup_retention *retention,
                                             struct vxc_error *err);

/* For a full directory: applies the policy. If that removes nothing, it removes what the next
 * backup would expire and then the oldest ones down to keep_min, but only if `needed_bytes` are
 * free as a result. The newest good backup always stays. *removed counts the files. */
[[nodiscard]] int vxc_backup_retention_free_space(const struct vxc_backup_retention *retention,
                                                  uint64_t needed_bytes, uint64_t *removed,
                                                  struct vxc_error *err);

#endif
