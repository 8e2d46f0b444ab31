/* The disk watch: detects that the disk of the Raft log hangs.
 *
 * A hung disk returns no errors: its writes never complete. Heartbeats need no disk, so the node
 * would stay primary while nothing can be written. The watch measures how long the oldest log write
 * has made no progress, and for how much of that time a majority had stored entries that this log
 * lacks. Only then would another primary help.
 *
 * A second watch applies the same rule to commits to the state file. Its durable index is the
 * store's progress counter.
 *
 * A pause of this process counts as at most VXC_DISK_WATCH_STEP_MS_MAX.
 */
#ifndef VXC_CONSENSUS_DISK_DISK_WATCH_H
#define VXC_CONSENSUS_DISK_DISK_WATCH_H

#include "base/timing/debounced_condition.h"

#include <stdint.h>

struct vxc_disk_watch {
    uint64_t timeout_ms;    /* a write that takes this long counts as hung */
    uint64_t updated_ms;    /* time of the last update */
    uint64_t durable_index; /* at the last update */
    uint64_t waiting_ms;    /* how long the oldest write has made no progress; 0 = none is stuck */
    uint64_t behind_ms;     /* the part of `waiting_ms` during which a majority was ahead */
    bool hangs;
    uint64_t clock_ms; /* the sum of all time steps, which excludes process pauses */
    struct vxc_debounced_condition episode; /* a series of hangs in close succession */
    uint64_t first_wait_ms; /* how long the write that began the episode had waited */
};

/* The input of one update. */
struct vxc_disk_sample {
    uint64_t now_ms;
    bool is_waiting; /* a write is in flight */
    uint64_t durable_index;
    uint64_t commit_index; /* the cluster's commit index */
};

void vxc_disk_watch_init(struct vxc_disk_watch *watch, uint64_t timeout_ms);

/* Called once per turn. Returns whether an episode of hangs begins or ends. */
enum vxc_debounced_condition_change vxc_disk_watch_update(struct vxc_disk_watch *watch,
                                                          const struct vxc_disk_sample *sample);

/* The duration of the last episode, from the start of its first write to its last hang. */
uint64_t vxc_disk_watch_last_outage_ms(const struct vxc_disk_watch *watch);

#endif
