/* Supplies peers with an image of the state: a backup that needs what the log no longer holds, a
 * new member, a node whose state is damaged.
 *
 * There is one image at a time, for all who want one. It is made as a snapshot for clients is, by
 * an instance of snapshot.h of its own, so that neither waits for the other: a commit of all that
 * is applied, then an image in DATA/outgoing, written by a thread. While the image is of use, the
 * log after it is held, so that a peer that has installed it can continue from there.
 *
 *   on_image_wanted  of the replica: a peer needs an image. It is made, vxc_replica_offer_image()
 *                    tells the peer's engine, and that node asks here with peer_image_want
 *   peer_image_want  → peer_image (term 0): name, size and last index. While the image is being
 *                    made: peer_image_bytes with image 0 and VXC_EBUSY; VXC_ENOTFOUND when this
 *                    node cannot have one
 *   peer_image_read  → peer_image_bytes, in order, as far as the connection takes them; at most
 *                    VXC_PEER_IMAGE_TURN_BYTES per turn, so that heartbeats pass between
 *
 * While clients are active, the primary paces both the making and the sending (pace.h), unless the
 * cluster lacks redundancy or the transfer is at risk.
 *
 * The image is given up, and its log let go, when each peer has either replayed nearly all of that
 * log, or made no progress for VXC_SNAPSHOT_IDLE_MS. It is also given up when the log after it has
 * grown over VXC_LOG_HELD_BYTES_MAX or the retention limit, whichever is larger. Then a peer that
 * still fetches it gets VXC_ENOTFOUND, and another image is made when the replica wants it.
 *
 * An image that only remote standbys need must not burden the primary. It is abandoned when the
 * primary is low on disk space, or when the log after it exceeds the retention limit, if there is
 * one. Each further attempt waits twice as long.
 *
 * Loop thread only. Hooks of the replica only take notes here; all work is done in turns.
 */
#ifndef VXC_CLUSTER_SUPPLY_H
#define VXC_CLUSTER_SUPPLY_H

#include "cluster/snapshot.h"
#include "consensus/replica.h"
#include "fsm/fsm.h"
#include "wire/message.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_supply;

struct vxc_supply_options {
    const char *folder; /* DATA/outgoing; copied */
    const struct vxc_clock *clock;
    const struct vxc_logger *logger;
    uint64_t node_id;
    uint64_t retention_bytes; /* --log-retention */
    void *data;
    /* VXC_ECLOSED: no connection; VXC_EBUSY: it is full. */
    int (*send)(void *data, uint64_t peer, const struct vxc_message *message);
    /* Whether send() would return VXC_EBUSY. The owner runs a turn when that ends. May be NULL. */
    bool (*is_full)(void *data, uint64_t peer);
};

/* Empties the folder. VXC_ENOMEM, VXC_EIO. */
int vxc_supply_create(const struct vxc_supply_options *options, struct vxc_supply **supply,
                      struct vxc_error *err);
/* Before the store is closed. NULL is fine. */
void vxc_supply_free(struct vxc_supply *supply);

/* What is supplied from; all NULL while there is no state, and then there is no image. Waits for
 * the thread of one that is being made. All borrowed. */
void vxc_supply_set_replica(struct vxc_supply *supply, struct vxc_replica *replica,
                            struct vxc_fsm *fsm, struct vxc_store *store, struct vxc_log *log);

/* The replica's hook. */
void vxc_supply_on_wanted(struct vxc_supply *supply, uint64_t peer);
/* Messages 321 and 322 of a peer; others are ignored. */
void vxc_supply_on_message(struct vxc_supply *supply, uint64_t peer,
                           const struct vxc_message *message);
/* Part of each turn; returns ms until it wants the next. */
uint64_t vxc_supply_turn(struct vxc_supply *supply);

/* Where the image that is there ends; 0 = there is none. */
uint64_t vxc_supply_index(const struct vxc_supply *supply);

#endif
