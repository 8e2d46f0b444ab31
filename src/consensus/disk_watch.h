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
#ifndef VXC_CONSENSUS_DISK_WATCH_H
#define VXC_CONSENSUS_DISK_WATCH_H

#include <stdbool.h>
#include <stdint.h>

struct vxc_disk_watch {
    uint64_t patience_ms;   /* a write that takes so long hangs */
    uint64_t looked_ms;     /* clock, at the last look */
    uint64_t durable_index; /* then */
    uint64_t waiting_ms;    /* for the oldest write; 0 = nothing is under way, or it moves */
    uint64_t behind_ms;     /* of that, with a majority ahead */
    bool hangs;
    bool told; /* that it hangs; until it has not for a while */
    uint64_t told_ms, calm_ms;
};

enum vxc_disk_news { VXC_DISK_NO_NEWS, VXC_DISK_HANGS, VXC_DISK_ANSWERS };

/* What the watch looks at. */
struct vxc_disk_view {
    uint64_t now_ms;
    bool is_waiting;        /* something is on its way to the disk */
    uint64_t durable_index; /* of the log */
    uint64_t commit_index;  /* as the cluster has it */
};

void vxc_disk_watch_init(struct vxc_disk_watch *watch, uint64_t patience_ms);

/* Once per turn. What has to be told, once for a time of trouble: told_ms says how long it
 * lasted. */
enum vxc_disk_news vxc_disk_watch_look(struct vxc_disk_watch *watch,
                                       const struct vxc_disk_view *view);

#endif
