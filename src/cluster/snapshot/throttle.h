/* Limits what a snapshot costs the node's clients.
 *
 * A low priority does not keep a snapshot from delaying clients: its thread finishes each time
 * slice, and it also occupies the disk, the network and the event loop. So that thread pauses in
 * proportion to the load, down to working a quarter of the time, and a member receives the snapshot
 * at a fixed rate. While requests mostly wait for the disk, the thread also gets only a fifth of
 * the reads.
 *
 * LMDB cannot reuse pages while a snapshot is written. The rest is therefore written at full speed
 * once the state file has grown by half of the state, or by twice the state if the thread shares
 * the reads. The Raft log is held until the member has the snapshot, so all throttling ends when it
 * reaches twice the state. Each limit is at most a quarter of the free disk space.
 *
 * Past the limit on growth, the writer also stops waiting for a slow reader, if the rest of the
 * snapshot fits on the disk. A snapshot whose reader would fill the disk is aborted.
 */
#ifndef VXC_CLUSTER_SNAPSHOT_THROTTLE_H
#define VXC_CLUSTER_SNAPSHOT_THROTTLE_H

#include "storage/state/store/store.h"

#include <stdatomic.h>
#include <stdint.h>

enum {
    VXC_SNAPSHOT_THROTTLE_UPDATE_MS = 100,
    /* row operations per second from which snapshots are throttled; an idle node does far fewer */
    VXC_SNAPSHOT_THROTTLE_BUSY_WORK_PER_S = 200,
    /* row operations per second for the longest pauses; lower loads shorten them in proportion */
    VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S = 10000,
    VXC_SNAPSHOT_THROTTLE_STALLS_PER_READ =
        4, /* Disk reads of the event loop for each one that the snapshot's thread may do. */
    VXC_SNAPSHOT_THROTTLE_SEND_BYTES_PER_MS =
        32 * 1024,                     /* to each member: a quarter of a 1 Gbit/s link */
    VXC_SNAPSHOT_THROTTLE_SEND_MS = 2, /* between two pieces */
};

/* Totals of the event loop; see vxc_fsm_work_done() and fsm/prefetch.h. */
struct vxc_snapshot_throttle_load {
    uint64_t work, stalls, stalled_us;
};

struct vxc_snapshot_throttle {
    bool ended, is_written;
    bool is_overgrown; /* the state file has grown by more than growth_bytes_max */
    uint64_t updated_ms;
    struct vxc_snapshot_throttle_load load;
    uint64_t first_file_bytes; /* state file size at the first update; 0 = none yet */
    uint64_t growth_bytes_max, log_bytes_max;
    atomic_bool pauses, shares_reads;
    _Atomic uint64_t stalls;
    _Atomic uint64_t work_per_s; /* at most VXC_SNAPSHOT_THROTTLE_FULL_WORK_PER_S */
    /* Only the snapshot's thread uses these. */
    uint64_t cpu_ns, reads; /* the thread's CPU time and disk reads at its last pause */
    /* the event loop's disk reads that have already been offset against the thread's */
    uint64_t used_stalls;
};

/* For the loop thread. `log_bytes` is the size of the held Raft log. */
void vxc_snapshot_throttle_init(struct vxc_snapshot_throttle *throttle);
bool vxc_snapshot_throttle_needs_update(const struct vxc_snapshot_throttle *throttle,
                                        uint64_t now_ms);
void vxc_snapshot_throttle_update(struct vxc_snapshot_throttle *throttle, uint64_t now_ms,
                                  struct vxc_snapshot_throttle_load load,
                                  const struct vxc_store_stats *store, uint64_t log_bytes,
                                  uint64_t disk_free_bytes);
/* From then on, the snapshot cannot make the state file grow. */
void vxc_snapshot_throttle_on_fully_written(struct vxc_snapshot_throttle *throttle);
/* Lets the rest of the snapshot run at full speed. */
void vxc_snapshot_throttle_end(struct vxc_snapshot_throttle *throttle);

/* The disk space of a streamed snapshot whose reader is behind. */
struct vxc_snapshot_slow_reader_disk_usage {
    /* free pages that cannot be reused while the snapshot reads its commit */
    uint64_t pinned_bytes;
    uint64_t spilled_bytes;
    uint64_t remaining_bytes; /* of the snapshot; an estimate */
    uint64_t headroom_bytes;  /* that writes can still use */
    uint64_t reserve_bytes;   /* that only deletes can use, beyond the headroom */
};

enum vxc_snapshot_throttle_verdict {
    VXC_SNAPSHOT_THROTTLE_WAIT,
    VXC_SNAPSHOT_THROTTLE_SPILL,
    VXC_SNAPSHOT_THROTTLE_ABORT
};

enum vxc_snapshot_throttle_verdict
vxc_snapshot_throttle_slow_reader_action(const struct vxc_snapshot_throttle *throttle,
                                         const struct vxc_snapshot_slow_reader_disk_usage *cost);

/* Sleeps as needed. The snapshot's thread calls it after each chunk. */
void vxc_snapshot_throttle_pause(struct vxc_snapshot_throttle *throttle);

#endif
