/* The snapshots that a running node is making for its clients or its peers.
 *
 * A snapshot waits in a queue and for a commit of everything that was applied when it was
 * requested. A thread then writes it into a spool (storage/snapshot/spool.h), from which its owner
 * reads. A streamed snapshot needs no disk space, but its commit stays pinned for as long as the
 * writer waits for the reader; throttle.h limits that cost. A staged (not streamed) snapshot goes
 * to a temporary file from its first byte, because a client that requests no stream may wait for
 * the end before it reads.
 *
 * One snapshot is made at a time. After its reader has been behind for VXC_SNAPSHOT_EXCLUSIVE_MS,
 * the next one starts concurrently. A snapshot ends with its owner, or after VXC_SNAPSHOT_IDLE_MS
 * without a request.
 *
 * A save writes a file for a program that embeds the node, and has no reader.
 *
 * Loop thread only. If `jobs` is NULL, vxc_snapshot_jobs_begin() fails with VXC_EUNSUPPORTED and
 * lookups find nothing.
 */
#ifndef VXC_CLUSTER_SNAPSHOT_JOBS_H
#define VXC_CLUSTER_SNAPSHOT_JOBS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/log/logger.h"
#include "base/system/clock.h"
#include "consensus/replica/replica.h"
#include "fsm/fsm.h"
#include "storage/snapshot/snapshot.h"

#include <stdint.h>

struct vxc_snapshot_jobs;

struct vxc_snapshot_jobs_options {
    const char *directory; /* for snapshots that are buffered on disk; created on demand; copied */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    uint64_t node_id;
    void *data;
    void (*on_corrupt)(void *data); /* a snapshot failed with VXC_ECORRUPT; may be NULL */
    uint32_t origin;                /* for the header of each snapshot */
};

/* Also removes the spill directory. VXC_ENOMEM. */
[[nodiscard]] int vxc_snapshot_jobs_create(const struct vxc_snapshot_jobs_options *options,
                                           struct vxc_snapshot_jobs **out, struct vxc_error *err);
/* Call before closing the store. */
void vxc_snapshot_jobs_free(struct vxc_snapshot_jobs *jobs);

/* Switches to a new state. First cancels all snapshots and waits for their threads; a save reports
 * VXC_ECANCELED. The arguments are borrowed, and all NULL while the node has no state. */
void vxc_snapshot_jobs_set_state(struct vxc_snapshot_jobs *jobs, struct vxc_replica *replica,
                                 struct vxc_fsm *fsm, struct vxc_store *store);

typedef void (*vxc_snapshot_save_done_cb)(void *data, int code,
                                          const struct vxc_snapshot_metadata *info,
                                          const struct vxc_error *err);

struct vxc_snapshot_job_request {
    /* identifies the requester, which has at most one snapshot; NULL when saving to `path` */
    const void *owner;
    uint8_t compression;
    bool is_streamed;
    /* Only for saving to a file. If vxc_snapshot_jobs_begin() succeeds, on_done is called exactly
     * once. */
    const char *path;
    vxc_snapshot_save_done_cb on_done;
    void *data;
};

/* VXC_EBUSY: there is no state, the owner has a snapshot, or this one is not streamed and would
 * have to wait. VXC_EINVAL: unknown compression. VXC_ENOMEM. */
[[nodiscard]] int vxc_snapshot_jobs_begin(struct vxc_snapshot_jobs *jobs,
                                          const struct vxc_snapshot_job_request *request,
                                          uint64_t *id, struct vxc_error *err);
/* Cancels a save that is in progress, and waits for its thread. */
void vxc_snapshot_jobs_cancel_save(struct vxc_snapshot_jobs *jobs);
/* Returns ms until the next turn. `log_bytes` is the Raft log that is held for the snapshots. */
uint64_t vxc_snapshot_jobs_turn(struct vxc_snapshot_jobs *jobs, uint64_t log_bytes);
/* Stops throttling the existing snapshots. */
void vxc_snapshot_jobs_unthrottle(struct vxc_snapshot_jobs *jobs);

struct vxc_snapshot_job_status {
    uint64_t id;
    uint8_t step;      /* enum vxc_snapshot_step */
    bool is_throttled; /* currently; the reader should slow down too */
    bool is_ready;     /* it is completely written */
    uint64_t done, total;
    uint64_t first_offset, file_bytes; /* the range that can be read */
    /* NULL while file_bytes is 0. Until it is ready, only the header and `databases` are valid. */
    const struct vxc_snapshot_metadata *metadata;
};
/* Reports a snapshot's progress. VXC_ENOTFOUND: the owner has no such snapshot. Any other error is
 * the snapshot's own failure, and drops it. */
[[nodiscard]] int vxc_snapshot_jobs_poll(struct vxc_snapshot_jobs *jobs, const void *owner,
                                         uint64_t id, struct vxc_snapshot_job_status *view,
                                         struct vxc_error *err);
/* Replaces the contents of `out` with at most `size` bytes from `offset`. VXC_EBUSY: they are not
 * written yet. VXC_EINVAL: they were released. Other errors are those of
 * vxc_snapshot_jobs_poll(). */
[[nodiscard]] int vxc_snapshot_jobs_read(struct vxc_snapshot_jobs *jobs, const void *owner,
                                         uint64_t id, uint64_t offset, uint32_t size,
                                         struct vxc_buffer *out, struct vxc_error *err);
/* Discards the bytes before `offset`, if the owner's snapshot is streamed. */
void vxc_snapshot_jobs_discard_bytes_before(struct vxc_snapshot_jobs *jobs, const void *owner,
                                            uint64_t offset);
/* Drops the snapshot. Returns false if the owner has none with this id. */
bool vxc_snapshot_jobs_drop(struct vxc_snapshot_jobs *jobs, const void *owner, uint64_t id);
/* Drops the owner's snapshot, if any. */
void vxc_snapshot_jobs_drop_for_owner(struct vxc_snapshot_jobs *jobs, const void *owner);

#endif
