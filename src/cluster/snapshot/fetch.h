/* Fetches a snapshot from a peer, for a node that is too far behind, empty or corrupt.
 *
 * The loop sends peer_image_want until the peer names a snapshot, and then requests a few pieces at
 * a time. They pass through a spool to a thread, which unpacks and verifies the state
 * (storage/snapshot/unpacker.h). When the fetch is ready, vxc_install_plan() can use that state.
 *
 * After a lost connection, a corrupt chunk or a restart of this node, the fetch continues if the
 * peer still has the rest of the snapshot, and otherwise starts again. The files of a fetch before
 * a restart are removed after VXC_SNAPSHOT_IDLE_MS.
 *
 * It fails if the peer is silent for VXC_PEER_SNAPSHOT_SILENCE_MS, drops the snapshot or keeps sending
 * a corrupt chunk; if the disk is full; and if the snapshot is of another cluster or invalid.
 *
 * Loop thread only. */
#ifndef VXC_CLUSTER_SNAPSHOT_FETCH_H
#define VXC_CLUSTER_SNAPSHOT_FETCH_H

#include "base/error.h"
#include "base/log/logger.h"
#include "base/system/clock.h"
#include "storage/snapshot/snapshot.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_fetch;

enum vxc_fetch_state {
    VXC_FETCH_NONE,
    VXC_FETCH_ASKING,   /* waits for the peer to name an image */
    VXC_FETCH_FETCHING, /* pieces come */
    VXC_FETCH_CHECKING, /* all are there; the thread unpacks the last of them and walks */
    VXC_FETCH_READY,
    VXC_FETCH_FAILED,
};

struct vxc_fetch_options {
    /* DATA/incoming: made when it is needed, emptied when it is done with; copied */
    const char *folder;
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    void *data;
    /* VXC_ECLOSED: no connection; VXC_EBUSY: it is full. Neither is a failure here. */
    int (*send)(void *data, uint64_t peer, const struct vxc_message *message);
    void (*on_corrupt)(void *data); /* a piece failed its checks; may be NULL */
    /* Whether a frame of the peer is arriving; on a slow link that takes seconds. May be NULL. */
    bool (*is_receiving)(void *data, uint64_t peer);
};

/* VXC_ENOMEM. */
int vxc_fetch_create(const struct vxc_fetch_options *options, struct vxc_fetch **fetch,
                     struct vxc_error *err);
/* Waits for its thread. What has arrived of an image stays for the next life. NULL is fine. */
void vxc_fetch_free(struct vxc_fetch *fetch);

/* Requests a snapshot from `peer` that ends at entry `index` or later, and drops any earlier fetch.
 * `cluster_id` is NULL if this node belongs to no cluster yet.
 *
 * `term` is 0 unless the peer is a member of this site, asked in place of the primary that
 * announced entry `index` of `term`. The snapshot must then be of that term or a later one of its
 * epoch. Such a fetch also fails if the member reports no progress, and does not log a refusal. */
void vxc_fetch_begin(struct vxc_fetch *fetch, uint64_t peer, uint64_t index, uint64_t term,
                     const uint8_t *cluster_id);
/* Messages 320 and 323 of a peer; others, and those of somebody else, are ignored. */
void vxc_fetch_on_message(struct vxc_fetch *fetch, uint64_t peer,
                          const struct vxc_message *message);
/* Part of each turn; returns ms until it wants the next. */
uint64_t vxc_fetch_turn(struct vxc_fetch *fetch);

enum vxc_fetch_state vxc_fetch_state(const struct vxc_fetch *fetch);
uint64_t vxc_fetch_peer(const struct vxc_fetch *fetch); /* of whom; 0 = none */
/* Bytes that have arrived, and their expected total: of the state if the snapshot is streamed, and
 * of the file otherwise. */
void vxc_fetch_progress(const struct vxc_fetch *fetch, uint64_t *done, uint64_t *total);
/* The size of the state in the last snapshot that a peer has named; 0 = unknown. */
uint64_t vxc_fetch_state_bytes(const struct vxc_fetch *fetch);
/* A number that changes while the fetch makes progress, for members that wait for it. */
uint64_t vxc_fetch_activity(const struct vxc_fetch *fetch);
/* READY: what the image says of itself. */
const struct vxc_snapshot_metadata *vxc_fetch_info(const struct vxc_fetch *fetch);
/* FAILED: why. */
const struct vxc_error *vxc_fetch_error(const struct vxc_fetch *fetch);
/* Back to NONE: its files go, unless the state was installed. */
void vxc_fetch_end(struct vxc_fetch *fetch);

#endif
