/* A table whose store has nothing in the page cache, on a disk with 500 IOPS. */
#ifndef TESTS_LIB_SLOW_READS_H
#define TESTS_LIB_SLOW_READS_H

#include "storage/state/table/table.h"

enum { SLOW_READ_US = 2000 };

static inline uint64_t slow_lap_us(struct vxc_stall_meter *meter, bool after)
{
    (void)meter;
    return after ? SLOW_READ_US : 0;
}

/* Evicts the unmodified rows. Each lookup in the store, and each page of a scan, then stalls. */
static inline void slow_down_reads(struct vxc_table *table)
{
    vxc_table_limit_cache(table, 0);
    while (vxc_table_needs_cleanup(table) || vxc_table_is_evicting(table)) {
        vxc_table_end_turn(table);
    }
    vxc_table_limit_cache(table, UINT32_MAX);
    vxc_table_set_stall_meter(table, (struct vxc_stall_meter){.lap_us = slow_lap_us});
}

static inline uint64_t slow_reads(const struct vxc_table *table)
{
    return vxc_table_stalled_us(table) / SLOW_READ_US;
}

#endif
