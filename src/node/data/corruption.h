/* The corruption that a node has detected in its data directory.
 *
 * Most corruption is found at startup, before anything can scrape a metric, or stops the process.
 * The counters are therefore kept in DIR/corruption (docs/reference/format.md) and survive
 * restarts. */
#ifndef VXC_NODE_DATA_CORRUPTION_H
#define VXC_NODE_DATA_CORRUPTION_H

#include <stdint.h>

enum vxc_corruption_kind {
    VXC_CORRUPTION_STATE,
    VXC_CORRUPTION_LOG,      /* including its base record and the vote */
    VXC_CORRUPTION_SNAPSHOT, /* a snapshot that the node made or received, or a scheduled backup */
    VXC_CORRUPTION_KINDS
};

struct vxc_corruption {
    uint64_t totals[VXC_CORRUPTION_KINDS];
    uint64_t last_unix_ms; /* 0 = never */
};

struct vxc_node;

/* Reads the counters, once the data directory is locked. A missing or invalid file means zeros. */
void vxc_node_load_corruption(struct vxc_node *node);

/* Counts one detection and saves the counters. Call on the loop thread, or during startup. */
void vxc_node_record_corruption(struct vxc_node *node, enum vxc_corruption_kind kind);

/* Counts and logs any corruption that was repaired while opening the Raft log and the vote. */
void vxc_node_record_log_repairs(struct vxc_node *node);

/* The on_corrupt callback for snapshot jobs and fetches. */
void vxc_node_on_corrupt_snapshot(void *node);

#endif
