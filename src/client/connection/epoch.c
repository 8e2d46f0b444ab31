#include "client/connection/epoch.h"

#include "base/minmax.h"

#include <string.h>

/* Returns VXC_CLIENT_CLUSTERS_MAX for an unknown cluster. */
static size_t find(const struct vxc_cluster_epoch_table *epochs, const uint8_t *cluster_id)
{
    size_t i = 0;

    while (i < VXC_CLIENT_CLUSTERS_MAX &&
           memcmp(epochs->clusters[i].cluster_id, cluster_id, VXC_EPOCHS_ID_SIZE) != 0) {
        i++;
    }
    return i;
}

uint64_t vxc_epochs_highest(const struct vxc_cluster_epoch_table *epochs, const uint8_t *cluster_id)
{
    const size_t i = find(epochs, cluster_id);

    return i < VXC_CLIENT_CLUSTERS_MAX ? epochs->clusters[i].epoch : 0;
}

void vxc_epochs_note(struct vxc_cluster_epoch_table *epochs, const uint8_t *cluster_id,
                     uint64_t epoch)
{
    const size_t before = vxc_min_u64(find(epochs, cluster_id), VXC_CLIENT_CLUSTERS_MAX - 1);
    struct vxc_cluster_epoch seen = {
        .epoch = vxc_max_u64(epoch, vxc_epochs_highest(epochs, cluster_id))};

    memcpy(seen.cluster_id, cluster_id, sizeof seen.cluster_id);
    memmove(&epochs->clusters[1], &epochs->clusters[0], before * sizeof seen);
    epochs->clusters[0] = seen;
}
