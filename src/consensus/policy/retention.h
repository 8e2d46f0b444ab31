/* Log retention: the segments that stay below the log's base, although the state covers them.
 *
 * The log is kept from the oldest entry that one of these needs:
 *
 *   - a remote standby;
 *   - another member, while its missing entries are smaller than the state;
 *   - a recovery from the last backup.
 *
 * Retained log is limited to the option retention_bytes and to half of the unused disk space, and
 * the oldest segments are dropped first. Admission counts it as free space.
 */
#ifndef VXC_CONSENSUS_POLICY_RETENTION_H
#define VXC_CONSENSUS_POLICY_RETENTION_H

#include <stdint.h>

struct vxc_replica;

/* Reports the newest backup to a replica with has_backups, which retains as much as it can until
 * the first call. `index` is the backup's last entry; 0 = none. Retention leaves `space_bytes` of
 * the disk free for the next backup. */
void vxc_replica_set_last_backup(struct vxc_replica *replica, uint64_t index, uint64_t space_bytes);

/* Bytes of log retained below the base, excluding the one segment kept by default. */
uint64_t vxc_replica_retained_bytes(const struct vxc_replica *replica);
/* Bytes of retained log that remote standbys need. */
uint64_t vxc_replica_remote_retained_bytes(const struct vxc_replica *replica);
/* Disk space that the log releases on demand: retained and dropped segments. */
uint64_t vxc_replica_reclaimable_log_bytes(const struct vxc_replica *replica);

#endif
