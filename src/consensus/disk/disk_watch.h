/* The disk watch: does the disk under the log still answer?
 *
 * A disk that hangs fails nothing: its writes simply do not end. Heartbeats need no disk, so its
 * node would stay the primary of a cluster in which nothing can be written. The watch measures how
 * long the oldest write of the log has been under way without any progress, and how much of that
 * time a majority had stored what this log had not: only then is anybody better off with another
 * primary. Disks that are all slow in the same way are slow with every primary.
 *
 * A second watch applies the same rule to commits to the state file. Its durable index is the
 * store's progress counter.
 *
 * Time in which this process itself stood still counts as one step of VXC_DISK_WATCH_STEP_MS_MAX at
 * most.
 */
#ifndef VXC_CONSENSUS_DISK_DISK_WATCH_H
#define VXC_CONSENSUS_DISK_DISK_WATCH_H

#include "base/timing/episode.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_disk_watch {
    uint64_t patience_ms;   /* a write that takes so long hangs */
    uint64_t looked_ms;     /* clock, at the last look */
    uint64_t durable_index; /* then */
    uint64_t waiting_ms;    /* for the oldest write; 0 = nothing is under way, or it moves */
    uint64_t behind_ms;     /* of that, with a majority ahead */
    bool hangs;
    uint64_t clock_ms;          /* the sum of all steps, which excludes pauses of the process */
    struct vxc_episode episode; /* of hangs in close succession */
    uint64_t first_wait_ms;     /* of the write with which the episode began */
};

/* What the watch looks at. */
struct vxc_disk_view {
    uint64_t now_ms;
    bool is_waiting;        /* something is on its way to the disk */
    uint64_t durable_index; /* of the log */
    uint64_t commit_index;  /* as the cluster has it */
};

void vxc_disk_watch_init(struct vxc_disk_watch *watch, uint64_t patience_ms);

/* Called once per turn. Returns whether an episode of hangs begins or ends. */
enum vxc_news vxc_disk_watch_look(struct vxc_disk_watch *watch, const struct vxc_disk_view *view);

/* The duration of the last episode, from the start of its first write to its last hang. */
uint64_t vxc_disk_watch_episode_ms(const struct vxc_disk_watch *watch);

#endif
