/* The thresholds of the health rules. The node's log events use the same ones, and a test compares
 * them with tools/packaging/monitoring/alerts.yml. base/limits.h has the durations after which the
 * node itself reports a member as silent or its disk as slow. */
#ifndef VXC_NODE_DIAGNOSIS_THRESHOLDS_H
#define VXC_NODE_DIAGNOSIS_THRESHOLDS_H

#include "base/limits.h"

#include <stdint.h>

constexpr uint64_t VXC_LAG_UNKNOWN = UINT64_MAX;

enum {
    /* entries of lag that are tolerated, because a busy cluster commits this many in a moment */
    VXC_HEALTH_BEHIND_ENTRIES = 10000,
    VXC_HEALTH_DISK_FREE_PERCENT = 10, /* below it, a volume fills up soon */
    VXC_HEALTH_BOUND_PERCENT = 85,     /* of a node limit; leaves time to raise it */
    VXC_HEALTH_TENANT_PERCENT = 90,    /* of a tenant limit, which needs no restart */
    VXC_HEALTH_WRITE_BYTES = 1024, /* assumed bytes of an ordinary write: a key and a small value */
    VXC_HEALTH_WRITE_DELAY_MS = 3000, /* longer than a leader election or a commit takes */
    VXC_HEALTH_IMPAIRED_MS = 2000,    /* longer than a handover takes */
    VXC_HEALTH_PAGING_MS = 30000,     /* longer than a change of the working set takes */
    /* a member lagging more than this plus an election timeout is catching up; as in
     * MemberStatus.java */
    VXC_HEALTH_STARTED_LAG_MS = 1000,
    VXC_HEALTH_CERTIFICATE_LOG_DAYS = 90,     /* the server log gives the earliest notice */
    VXC_HEALTH_CERTIFICATE_DAYS = 30,         /* enough for an operator who is away */
    VXC_HEALTH_CERTIFICATE_CRITICAL_DAYS = 3, /* covers a weekend */
    VXC_HEALTH_CORRUPTION_S = 24 * 3600,      /* a repair at night is still reported the next day */
    /* backup intervals without a success that are tolerated, because a single backup may fail */
    VXC_HEALTH_BACKUP_INTERVALS = 3,
    VXC_HEALTH_BACKUP_SPACE_PERCENT = 85, /* of the backup directory; leaves time to enlarge it */
    /* percent of the state's size that clients write during a snapshot transfer: 10 MB/s of writes
     * at a transfer rate of 100 MB/s */
    VXC_HEALTH_TRANSFER_PERCENT = 10,
    VXC_HEALTH_SKEW_NOTICE_MS = 2000, /* more than NTP's usual error */
    VXC_HEALTH_SKEW_MS = 60000,       /* logs can no longer be correlated */
};

static inline bool vxc_health_usage_exceeds_percent(uint64_t used, uint64_t limit, unsigned percent)
{
    return limit > 0 && (double)used * 100 > (double)limit * percent;
}

static inline bool vxc_health_is_disk_low(uint64_t free_bytes, uint64_t total_bytes)
{
    return (double)free_bytes * 100 < (double)total_bytes * (double)VXC_HEALTH_DISK_FREE_PERCENT;
}

/* Whether a member that lacks `entries` is lagging. A distant standby always has a round trip's
 * worth in flight, so only its lag in time counts. */
static inline bool vxc_health_is_behind(uint64_t entries, uint64_t lag_ms, bool is_voter)
{
    return entries > VXC_HEALTH_BEHIND_ENTRIES
               ? is_voter || lag_ms > VXC_HEALTH_SITE_LAG_MS
               : entries > 0 && lag_ms > VXC_HEALTH_SITE_LAG_MS && lag_ms != VXC_LAG_UNKNOWN;
}

#endif
