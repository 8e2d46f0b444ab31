#include "storage/state/table/stall.h"

#include "base/system/clock.h"

#include <sys/resource.h>

/* No disk read is faster than this, so a shorter access needs no check for page faults. */
enum { STALL_US_MIN = 20 };

uint64_t vxc_stall_major_fault_count(void)
{
    struct rusage usage = {0};

    return getrusage(RUSAGE_THREAD, &usage) == 0 ? (uint64_t)usage.ru_majflt : 0;
}

/* The clock alone would mistake preemption or a large value for a stall. */
static uint64_t measure_disk_wait_us(struct vxc_stall_meter *meter, bool after)
{
    const uint64_t now_us = vxc_clock_now_us();
    const uint64_t took_us = now_us - meter->lap_start_us;
    const uint64_t faults = meter->faults;

    meter->lap_start_us = now_us;
    if (!after || took_us < STALL_US_MIN) {
        return 0;
    }
    meter->faults = vxc_stall_major_fault_count();
    return meter->faults != faults ? took_us : 0;
}

struct vxc_stall_meter vxc_stall_meter_from_page_faults(void)
{
    return (struct vxc_stall_meter){.lap_us = measure_disk_wait_us,
                                    .faults = vxc_stall_major_fault_count()};
}
