/* Unpacks a snapshot from a peer while it arrives, so that only the state takes disk space.
 *
 *   DIRECTORY/image.part    the state, as far as it has arrived
 *   DIRECTORY/image.source  the position after its last chunk (docs/reference/format.md)
 *   DIRECTORY/state         the complete state, flushed and verified
 *
 * A transfer continues from the recorded position after a corrupt chunk or a restart. Neither file
 * is flushed until the end, so a continued transfer first compares the state with the CRC in the
 * record. It cannot check the SHA-256, and relies on the CRCs and on the verification of all rows.
 */
#ifndef VXC_STORAGE_SNAPSHOT_UNPACKER_H
#define VXC_STORAGE_SNAPSHOT_UNPACKER_H

#include "storage/snapshot/snapshot.h"
#include "storage/snapshot/spool.h"

struct vxc_unpacker_position {
    uint64_t peer, snapshot_id; /* the sender, and its id for the snapshot; 0 = none */
    uint64_t offset;            /* in the snapshot stream */
    uint32_t crc;               /* of the state so far */
};

struct vxc_unpacker {
    const char *directory;   /* borrowed */
    struct vxc_spool *spool; /* borrowed; starts at position.offset, and is released up to it */
    struct vxc_unpacker_position position;
    struct vxc_snapshot_metadata info; /* valid if position.offset is not 0; complete at the end */
    struct vxc_snapshot_progress progress;
    /* Returns 0 to accept the snapshot. `data` is progress.data. */
    int (*check_header)(void *data, const struct vxc_snapshot_metadata *info,
                        struct vxc_error *err);
    /* Set after a failure: the stream was corrupt, or the partial state does not match the saved
     * resume position. */
    bool is_stream_corrupt, is_position_lost;
};

/* Sets `position` and `info` from the saved resume position, or clears them if there is no valid
 * one. */
void vxc_unpacker_load_resume_position(struct vxc_unpacker *unpacker);
/* Blocks until DIRECTORY/state is complete. VXC_ECORRUPT, VXC_EVERSION, VXC_ENOSPC, VXC_EIO,
 * VXC_ENOMEM, VXC_ECANCELED. */
[[nodiscard]] int vxc_unpacker_run(struct vxc_unpacker *unpacker, struct vxc_error *err);
/* Removes the directory, ignoring errors. */
void vxc_unpacker_remove_files(const char *directory);

#endif
