/* The highest failover epoch that a client has seen in each cluster. A node in a lower epoch
 * belongs to a site that a failover has replaced, or has not applied the failover yet. */
#ifndef VXC_CLIENT_CONNECTION_EPOCH_H
#define VXC_CLIENT_CONNECTION_EPOCH_H

#include "base/limits.h"

#include <stddef.h>
#include <stdint.h>

constexpr unsigned VXC_EPOCHS_ID_SIZE = 16; /* bytes of a cluster id */

/* All zeros is the empty table. */
struct vxc_cluster_epoch_table {
    struct vxc_cluster_epoch {
        uint8_t cluster_id[VXC_EPOCHS_ID_SIZE];
        uint64_t epoch;
    } clusters[VXC_CLIENT_CLUSTERS_MAX]; /* most recently seen first */
};

/* Returns 0 for an unknown cluster. */
uint64_t vxc_epochs_highest(const struct vxc_cluster_epoch_table *epochs,
                            const uint8_t *cluster_id);
/* A full table forgets the cluster that was seen least recently. */
void vxc_epochs_note(struct vxc_cluster_epoch_table *epochs, const uint8_t *cluster_id,
                     uint64_t epoch);

#endif
