/* How long entries wait for one stage of the log: the local disk, the quorum, apply or the state
 * commit.
 *
 * Two entries are timed at a time, so the cost does not depend on the number of entries. */
#ifndef VXC_CONSENSUS_DISK_STAGE_DELAY_H
#define VXC_CONSENSUS_DISK_STAGE_DELAY_H

#include "base/stats/peak.h"

#include <stdint.h>

struct vxc_stage_delay {
    uint64_t index;      /* the entry being timed; 0 = none is waiting */
    uint64_t age_ms;     /* how long that entry has waited */
    uint64_t next_index; /* the entry to time next, if higher than `index` */
    uint64_t next_age_ms;
    uint64_t last_ms;     /* how long the previous timed entry took */
    struct vxc_peak peak; /* recent maximum of `age_ms` */
    uint64_t clock_ms;    /* the sum of all time steps */
    uint64_t fast_ms;     /* how long all entries have been much faster than the peak */
};

/* Advances the clock by `step_ms`. The stage has received the entries up to `entered`, and
 * completed those up to `completed`. */
void vxc_stage_delay_update(struct vxc_stage_delay *delay, uint64_t step_ms, uint64_t entered,
                            uint64_t completed);
/* After an update: drops the peak if entries have been much faster for a second. */
void vxc_stage_delay_drop_stale_peak(struct vxc_stage_delay *delay, uint64_t step_ms);

/* The delay that a new entry can expect; 0 if none is waiting. */
uint64_t vxc_stage_delay_current_ms(const struct vxc_stage_delay *delay);
/* The highest delay of the last one to two VXC_DELAY_PEAK_MS, or since the peak was dropped. */
uint64_t vxc_stage_delay_peak_ms(const struct vxc_stage_delay *delay);

#endif
