/* Sends snapshots to peers: a member that needs compacted entries, a new one, or one whose state is
 * corrupt.
 *
 *   on_peer_behind   The replica reports that a peer is too far behind. The peer's engine is
 *                    offered the last commit, and the log after that is held.
 *   peer_image_want  Starts a snapshot for that peer, or resumes one that it has partly received.
 *                    The response is peer_image, or peer_image_bytes with VXC_EBUSY until then.
 *   peer_image_read  Served in order, with at most VXC_PEER_SNAPSHOT_TURN_BYTES per turn, so that
 *                    heartbeats are not delayed.
 *
 * The snapshots come from a separate instance of jobs.h, so peers and clients do not wait for each
 * other. They are throttled (throttle.h), unless redundancy is lacking or a transfer is at risk.
 *
 * The log is held until the peer has replayed nearly all of it, or has made no progress for
 * VXC_SNAPSHOT_IDLE_MS. A transfer is abandoned when that log exceeds VXC_LOG_HELD_BYTES_MAX or the
 * retention limit, whichever is larger.
 *
 * A remote standby must not burden the primary. Its transfer is abandoned when the primary is low
 * on disk space, or when the held log exceeds the retention limit, if there is one. Each further
 * attempt waits twice as long.
 *
 * Loop thread only.
 */
#ifndef VXC_CLUSTER_SNAPSHOT_SENDER_H
#define VXC_CLUSTER_SNAPSHOT_SENDER_H

#include "cluster/snapshot/jobs.h"
#include "consensus/replica/replica.h"
#include "fsm/fsm.h"
#include "wire/message.h"

#include <stdint.h>

struct vxc_snapshot_sender;

struct vxc_snapshot_sender_options {
    const char *directory; /* DATA/outgoing; copied */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    uint64_t node_id;
    uint64_t retention_bytes; /* --log-retention */
    void *data;
    /* VXC_ECLOSED: no connection; VXC_EBUSY: its buffer is full. */
    int (*send)(void *data, uint64_t peer, const struct vxc_message *message);
    /* Whether send() would return VXC_EBUSY. The owner runs a turn when space frees up. May be
     * NULL. */
    bool (*is_full)(void *data, uint64_t peer);
};

/* Also removes options->directory. VXC_ENOMEM. */
[[nodiscard]] int vxc_snapshot_sender_create(const struct vxc_snapshot_sender_options *options,
                                             struct vxc_snapshot_sender **sender,
                                             struct vxc_error *err);
/* Call before closing the store. Accepts NULL. */
void vxc_snapshot_sender_free(struct vxc_snapshot_sender *sender);

/* Sets the state that snapshots are made from; all borrowed, and all NULL while there is none.
 * Drops current transfers and waits for their threads. */
void vxc_snapshot_sender_set_replica(struct vxc_snapshot_sender *sender,
                                     struct vxc_replica *replica, struct vxc_fsm *fsm,
                                     struct vxc_store *store, struct vxc_log *log);

void vxc_snapshot_sender_on_peer_behind(struct vxc_snapshot_sender *sender, uint64_t peer);
/* Handles peer_image_want and peer_image_read; ignores other messages. */
void vxc_snapshot_sender_on_message(struct vxc_snapshot_sender *sender, uint64_t peer,
                                    const struct vxc_message *message);
/* Runs in each turn. Returns the ms until the next turn is due. */
uint64_t vxc_snapshot_sender_turn(struct vxc_snapshot_sender *sender);

/* The last index of the newest snapshot for any peer; 0 = none. */
uint64_t vxc_snapshot_sender_newest_index(const struct vxc_snapshot_sender *sender);

#endif
