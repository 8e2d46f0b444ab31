/* Snapshots of a running node: the image files that clients are fetching.
 *
 *   begin  asks the replica for a commit of all that is applied; await() says which one that is
 *   (make) once LMDB has it, a thread writes an image into DATA/snapshots (storage/image/image.h),
 *          while the node goes on
 *   read   the finished file is opened and its name removed, so it is gone when it is closed,
 *          whatever happens; it is read in pieces
 *   end
 *
 * A snapshot belongs to the connection that began it, and ends with it, also while it is being
 * made. It also ends when it was not asked for in VXC_SNAPSHOT_IDLE_MS. The next start removes what
 * a killed node has left in the folder.
 *
 * A program that embeds the node can save to a path of its choice instead. That image is flushed
 * and stays where it is.
 *
 * One snapshot of either kind is made at a time. A finished one delays the next for at most
 * VXC_SNAPSHOT_EXCLUSIVE_MS, so a slow or stalled reader does not block others.
 *
 * Loop thread only; the thread that writes is private. Without snapshots (NULL) every call gives
 * VXC_EUNSUPPORTED, and there is nothing to forget or free.
 */
#ifndef VXC_CLUSTER_SNAPSHOT_H
#define VXC_CLUSTER_SNAPSHOT_H

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/logger.h"
#include "consensus/replica.h"
#include "storage/image/image.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_snapshots;

struct vxc_snapshots_options {
    const char *folder;      /* made when it is needed; copied */
    struct vxc_store *store; /* borrowed */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    uint64_t node_id;
    void *data;
    void (*on_corrupt)(void *data); /* a snapshot failed with VXC_ECORRUPT; may be NULL */
    uint32_t origin;                /* for the header of each image */
};

/* Empties the folder. VXC_ENOMEM, VXC_EIO. */
int vxc_snapshots_create(const struct vxc_snapshots_options *options, struct vxc_snapshots **out,
                         struct vxc_error *err);
/* Ends a thread that still writes and waits for it; before the store is closed. */
void vxc_snapshots_free(struct vxc_snapshots *snapshots);

/* The state is replaced by another one: what there is ends, and its thread is waited for. NULL:
 * there is no state at present, and no snapshot can be begun. */
void vxc_snapshots_set_store(struct vxc_snapshots *snapshots, struct vxc_store *store);

/* VXC_EBUSY: another one blocks it, or there is no state; VXC_EINVAL: no such compression. `owner`
 * is only compared. */
int vxc_snapshots_begin(struct vxc_snapshots *snapshots, const void *owner, uint8_t compression,
                        const uint8_t *cluster_id, uint64_t *id, struct vxc_error *err);
/* A save. On success on_done comes exactly once: from a turn, cancel or free. VXC_EBUSY,
 * VXC_EINVAL, VXC_ENOMEM. */
typedef void (*vxc_snapshots_done_cb)(void *data, int code, const struct vxc_image_info *info,
                                      const struct vxc_error *err);
int vxc_snapshots_save(struct vxc_snapshots *snapshots, const char *path, uint8_t compression,
                       const uint8_t *cluster_id, void *data, vxc_snapshots_done_cb on_done,
                       struct vxc_error *err);
/* Ends a save that is under way, and waits for its thread: VXC_ECANCELED. NULL is fine. */
void vxc_snapshots_cancel(struct vxc_snapshots *snapshots);
/* The one just begun has to hold this entry. */
void vxc_snapshots_await(struct vxc_snapshots *snapshots, uint64_t index);
/* Part of each turn; returns ms until it wants the next. */
uint64_t vxc_snapshots_turn(struct vxc_snapshots *snapshots, struct vxc_replica *replica);
/* Called each turn, this slows snapshots while clients are active (pace.h).
 * `log_bytes` is the Raft log that is held for them. */
void vxc_snapshots_pace(struct vxc_snapshots *snapshots, const struct vxc_fsm *fsm,
                        uint64_t log_bytes);
/* The existing snapshots are no longer paced. */
void vxc_snapshots_hurry(struct vxc_snapshots *snapshots);

struct vxc_snapshot_view {
    uint64_t id;
    uint8_t step;  /* enum vxc_image_step */
    bool is_paced; /* at present; a reader should be slow too */
    uint64_t done, total;
    uint64_t file_bytes;                /* that can be read by now; all of it once it is ready */
    const struct vxc_image_info *image; /* NULL until it is ready */
};
/* VXC_ENOTFOUND: the owner has no such snapshot; or why it could not be made, and then it is gone.
 */
int vxc_snapshots_look(struct vxc_snapshots *snapshots, const void *owner, uint64_t id,
                       struct vxc_snapshot_view *view, struct vxc_error *err);
/* Bytes from `offset` into `out`, which is emptied first; fewer at the end of the file. VXC_EBUSY
 * where it is not written yet, VXC_EINVAL, VXC_ENOTFOUND, VXC_EIO. */
int vxc_snapshots_read(struct vxc_snapshots *snapshots, const void *owner, uint64_t id,
                       uint64_t offset, uint32_t size, struct vxc_buffer *out,
                       struct vxc_error *err);
/* True when the owner had it. */
bool vxc_snapshots_end(struct vxc_snapshots *snapshots, const void *owner, uint64_t id);
/* The owner is gone. */
void vxc_snapshots_forget(struct vxc_snapshots *snapshots, const void *owner);

#endif
