/* The admission decision: whether the primary accepts a write, delays it or rejects it.
 *
 * A write waits if work that is already pending can make it fit, and is rejected otherwise. The
 * functions are pure; replica/admission.c collects their input and starts the awaited work. */
#ifndef VXC_CONSENSUS_POLICY_ADMISSION_H
#define VXC_CONSENSUS_POLICY_ADMISSION_H

#include "consensus/policy/space.h"
#include "consensus/policy/write_class.h"
#include "storage/log/log.h"

#include <stdint.h>

/* A verdict and its reason. */
enum vxc_admission {
    VXC_ACCEPT,
    VXC_WAIT_LOG_TRUNCATION,
    VXC_WAIT_LOG_GROWTH,
    VXC_WAIT_STATE_COMMIT,
    VXC_WAIT_RECLAIM,
    VXC_WAIT_SNAPSHOT,
    VXC_WAIT_QUOTA,
    VXC_WAIT_COMMIT_BACKLOG,
    VXC_WAIT_WRITE_QUEUE, /* decided by the gateway; see vxc_replica_queue_space() */
    /* the primary lacks space, but is about to hand its role to a member that has some */
    VXC_WAIT_HANDOVER,
    VXC_REJECT_LOG_FULL,
    VXC_REJECT_DISK_FULL,
    VXC_REJECT_QUORUM_DISK_FULL,
    VXC_REJECT_QUOTA,
    VXC_REJECT_MEMORY,
    VXC_REJECT_QUORUM_MEMORY,
    VXC_ADMISSION_COUNT,
};

struct vxc_admission_info {
    int code;           /* 0, VXC_EBUSY for a wait, or the error of a rejection */
    const char *reason; /* metric label */
    const char *text;   /* error message for the client */
};

extern const struct vxc_admission_info vxc_admissions[VXC_ADMISSION_COUNT];

static inline bool vxc_admission_is_wait(enum vxc_admission decision)
{
    return vxc_admissions[decision].code == VXC_EBUSY;
}

/* What a member lacks, in order of severity. */
enum vxc_resource_shortage {
    VXC_SHORTAGE_NONE,
    VXC_SHORTAGE_HEADROOM, /* the member can store only entries that do not grow the state */
    VXC_SHORTAGE_MEMORY,   /* the member cannot store entries, for lack of memory */
    VXC_SHORTAGE_LOG,      /* the member cannot store entries, for lack of disk space */
};

struct vxc_admission_facts {
    struct vxc_log_space log;
    bool truncation_frees_log; /* the next commit and sync will yield a free segment */
    int log_error;             /* error of a recent failed log write: VXC_ENOSPC, VXC_ENOMEM or 0 */
    /* removals are accepted despite log_error, because a smaller entry may fit */
    bool log_accepts_removals;

    const struct vxc_space *disk;     /* NULL if it is unknown or has ample space */
    struct vxc_space_backlog backlog; /* valid with `disk` */
    bool commit_failed;               /* the running commit found no space */
    bool backlog_full;                /* uncommitted changes are at their memory or replay limit */
    bool reclaim_pending;             /* earlier writes may still free space */

    /* the worst resource shortage within the best-off majority of the voters */
    enum vxc_resource_shortage quorum;
    uint64_t quorum_growth; /* bytes that the state has grown since the `quorum` shortage began */

    uint64_t quota_left;        /* bytes; UINT64_MAX without a quota */
    uint64_t quota_allowance;   /* bytes beyond the quota that are left for session state */
    uint64_t quota_reclaimable; /* bytes that expired and marked rows may still free */
    uint64_t quota_in_flight;   /* bytes that accepted writes may still add */
};

struct vxc_admission_request {
    enum vxc_write_class write_class;
    uint64_t entry_bytes;        /* size of the log entry that would contain the write */
    uint64_t state_bytes;        /* upper bound on the growth of the state */
    uint64_t quota_bytes;        /* upper bound on the growth of the quota's usage */
    uint64_t single_entry_bytes; /* upper bound on the size of a log entry with only this write */
};

enum vxc_admission vxc_admission_decide(const struct vxc_admission_facts *facts,
                                        const struct vxc_admission_request *request);

/* The part of vxc_admission_decide() that concerns the log, for an entry whose writes are
 * accepted. */
enum vxc_admission vxc_admission_decide_entry(const struct vxc_admission_facts *facts,
                                              enum vxc_write_class write_class,
                                              uint64_t entry_bytes);

/* The least severe shortage that a majority of `voters` does not exceed. `reports` has the shortage
 * of each reachable voter. If those are not a majority, returns the most severe report. */
enum vxc_resource_shortage vxc_admission_quorum_shortage(const enum vxc_resource_shortage *reports,
                                                         uint32_t reachable, uint32_t voters);

#endif
