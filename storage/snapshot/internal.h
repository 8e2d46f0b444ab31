/* Helpers shared by the files of storage/snapshot. */
#ifndef VXC_STORAGE_SNAPSHOT_INTERNAL_H
#define VXC_STORAGE_SNAPSHOT_INTERNAL_H

#include "storage/snapshot/read.h"

/* True for "." and "..", and for what file systems keep in the root directory of a volume: an empty
 * volume counts as an empty directory, as it does for vxcd. */
bool vxc_snapshot_is_fs_metadata_entry(const char *name);

/* Opens the directory `path`, creating it if absent (*created). VXC_EEXISTS unless it is empty. */
[[nodiscard]] int vxc_snapshot_open_empty_directory(const char *path, int *directory_fd,
                                                    bool *created, struct vxc_error *err);

/* Unpacks the rest of the snapshot into data.mdb in the open directory `path`, atomically and
 * durably. Until it is complete, the file is data.mdb.part, or has no name if `unnamed`. */
[[nodiscard]] int vxc_snapshot_unpack_state(struct vxc_snapshot_reader *reader, int directory_fd,
                                            const char *path, bool unnamed,
                                            const struct vxc_snapshot_progress *progress,
                                            struct vxc_error *err);

/* Verifies all rows of an unpacked state directory, and compares it with the snapshot's
 * metadata. */
[[nodiscard]] int vxc_snapshot_verify_state(const char *path,
                                            const struct vxc_snapshot_metadata *info,
                                            const struct vxc_snapshot_progress *progress,
                                            struct vxc_error *err);

/* Removes a directory and its files, ignoring errors. Does not allocate memory. */
void vxc_snapshot_remove_directory(const char *path);

/* Finds the first object with an id >= `from`. `body` is borrowed until the store's reads end.
 * VXC_ENOTFOUND. */
[[nodiscard]] int vxc_snapshot_next_object(struct vxc_store *store, enum vxc_database db,
                                           uint64_t from, uint64_t *object_id,
                                           struct vxc_slice *body, struct vxc_error *err);

#endif
