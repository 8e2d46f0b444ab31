/* Stalls: the time that the event loop waits for pages of the state that are not in memory.
 *
 * The table gets the meter as a parameter, so that the simulator can supply reproducible stalls. */
#ifndef VXC_STORAGE_STATE_TABLE_STALL_H
#define VXC_STORAGE_STATE_TABLE_STALL_H

#include <stdint.h>

struct vxc_stall_meter {
    void *data;
    /* Called before an access, and `after` it. The latter call returns the microseconds since the
     * previous one if the thread has waited for the disk, and otherwise 0. */
    uint64_t (*lap_us)(struct vxc_stall_meter *meter, bool after);

    /* private to the meter that counts page faults */
    uint64_t lap_start_us;
    uint64_t faults;
};

/* Returns the major page faults of the calling thread. */
uint64_t vxc_stall_major_fault_count(void);
struct vxc_stall_meter vxc_stall_meter_from_page_faults(void);

#endif
