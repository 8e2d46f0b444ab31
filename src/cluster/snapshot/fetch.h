/* Fetches a snapshot from a peer, for a node that is too far behind, empty or corrupt.
 *
 * The loop sends peer_image_want until the peer responds with a snapshot id, and then requests a
 * few pieces at a time. They pass through a spool to a thread, which unpacks and verifies the state
 * (storage/snapshot/unpacker.h). When the fetch is ready, vxc_install_write_intent() can use that
 * state.
 *
 * After a lost connection, a corrupt chunk or a restart of this node, the fetch continues if the
 * peer still has the rest of the snapshot, and otherwise starts again. Files left by a previous run
 * are removed after VXC_SNAPSHOT_IDLE_MS.
 *
 * It fails if the peer is silent for VXC_PEER_SNAPSHOT_SILENCE_MS, drops the snapshot or keeps
 * sending a corrupt chunk; if the disk is full; and if the snapshot is of another cluster or
 * invalid.
 *
 * Loop thread only.
 */
#ifndef VXC_CLUSTER_SNAPSHOT_FETCH_H
#define VXC_CLUSTER_SNAPSHOT_FETCH_H

#include "base/error.h"
#include "base/log/logger.h"
#include "base/system/clock.h"
#include "storage/snapshot/snapshot.h"
#include "wire/message.h"

#include <stdint.h>

struct vxc_fetch;

enum vxc_fetch_state {
    VXC_FETCH_NONE,
    VXC_FETCH_REQUESTING, /* waiting for a snapshot id from the peer */
    VXC_FETCH_RECEIVING,  /* receiving pieces */
    VXC_FETCH_VERIFYING,  /* all received; the thread finishes unpacking and verifies the state */
    VXC_FETCH_READY,
    VXC_FETCH_FAILED,
};

struct vxc_fetch_options {
    /* DATA/incoming: created on demand and removed afterward; copied */
    const char *directory;
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    void *data;
    /* VXC_ECLOSED: no connection; VXC_EBUSY: its buffer is full. Neither fails the fetch. */
    int (*send)(void *data, uint64_t peer, const struct vxc_message *message);
    void (*on_corrupt)(void *data); /* a piece failed its checks; may be NULL */
    /* Whether a frame from the peer is arriving, which takes seconds on a slow link. May be
     * NULL. */
    bool (*is_receiving)(void *data, uint64_t peer);
};

/* Fails only with VXC_ENOMEM. */
[[nodiscard]] int vxc_fetch_create(const struct vxc_fetch_options *options,
                                   struct vxc_fetch **fetch, struct vxc_error *err);
/* Waits for the thread. A partial snapshot stays on disk for the next run. Accepts NULL. */
void vxc_fetch_free(struct vxc_fetch *fetch);

/* Requests a snapshot from `peer` that ends at entry `index` or later, and drops any earlier fetch.
 * `cluster_id` is NULL if this node belongs to no cluster yet.
 *
 * To fetch from a member of this site instead of the primary, pass the term that the primary
 * announced for entry `index`; otherwise `term` is 0. The snapshot must then be of that term or a
 * later one of its epoch. Such a fetch also fails if the member reports no progress, and does not
 * log a refusal.
 */
void vxc_fetch_begin(struct vxc_fetch *fetch, uint64_t peer, uint64_t index, uint64_t term,
                     const uint8_t *cluster_id);
/* Handles peer_image and peer_image_bytes from the fetch's peer; ignores everything else. */
void vxc_fetch_on_message(struct vxc_fetch *fetch, uint64_t peer,
                          const struct vxc_message *message);
/* Runs in each turn. Returns the ms until the next turn is due. */
uint64_t vxc_fetch_turn(struct vxc_fetch *fetch);

enum vxc_fetch_state vxc_fetch_state(const struct vxc_fetch *fetch);
uint64_t vxc_fetch_peer(const struct vxc_fetch *fetch); /* the source; 0 = none */
/* Bytes that have arrived, and their expected total: of the state if the snapshot is streamed, and
 * of the file otherwise. */
void vxc_fetch_progress(const struct vxc_fetch *fetch, uint64_t *done, uint64_t *total);
/* The size of the state in the last snapshot that a peer has offered; 0 = unknown. */
uint64_t vxc_fetch_state_bytes(const struct vxc_fetch *fetch);
/* A number that changes while the fetch makes progress, for members that wait for it. */
uint64_t vxc_fetch_progress_counter(const struct vxc_fetch *fetch);
/* The snapshot's metadata; only in state READY. */
const struct vxc_snapshot_metadata *vxc_fetch_metadata(const struct vxc_fetch *fetch);
/* The reason for state FAILED. */
const struct vxc_error *vxc_fetch_error(const struct vxc_fetch *fetch);
/* Returns to state NONE, and removes the files unless they were installed. */
void vxc_fetch_end(struct vxc_fetch *fetch);

#endif
