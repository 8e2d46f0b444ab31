/* The handover decision: whether an impaired primary transfers its role, and to which follower.
 *
 * The role moves only to a follower whose report shows that it would do clearly better, so equally
 * degraded members keep their primary. Reports cannot show whose network is at fault. A transfer
 * for that reason is a trial, and the role does not return during a cooldown.
 *
 *   impairment     the role moves if
 *   space          a majority has VXC_HANDOVER_HEADROOM_MIN
 *   log            a majority is VXC_HANDOVER_SPEEDUP_MIN times faster, or has been healthy for 1 s
 *                  while a write hangs; if only the throughput suffers, 8 times faster after 2 s
 *   state, apply   a voter is VXC_HANDOVER_SPEEDUP_MIN times faster
 *   replication    a majority is unimpaired
 *   clients        the follower that they reach is unimpaired
 *
 * The functions are pure; replica/handover.c collects their input and performs the transfer.
 */
#ifndef VXC_CONSENSUS_POLICY_HANDOVER_H
#define VXC_CONSENSUS_POLICY_HANDOVER_H

#include "consensus/replication/peer.h"

#include <stdint.h>

/* A reachable voter other than the primary. */
struct vxc_handover_follower {
    uint64_t id;
    struct vxc_peer_health_report report;
    /* The follower has sent no report in this term yet. `report` is then zero, except for an
     * impairment that the primary knows from other messages. */
    bool lacks_report;
    bool is_ahead;      /* it has stored entries that the primary has not */
    bool is_far_behind; /* it would not catch up before a transfer times out */
    bool had_slow_log;  /* it has reported a slow log within the last `slow_ms` */
    /* clients that reach this follower but not the primary outnumber the primary's clients */
    bool has_stranded_clients;
    uint64_t match_index;
};

/* A member's last attempt to give up the primary role. */
struct vxc_handover_attempt {
    enum vxc_impairment reason;
    bool is_in_this_term;
    uint64_t age_ms;
    uint64_t hold_ms; /* the cooldown, during which the member reports `reason` to its successor */
};

struct vxc_handover_facts {
    uint64_t election_timeout_ms;
    uint64_t slow_ms; /* a stage with at least this delay impairs the member */
    uint64_t hang_ms; /* a log write that takes this long counts as hung */

    /* the primary's own condition */
    enum vxc_impairment impairment;
    uint64_t impaired_ms;
    uint64_t log_ms, quorum_ms, apply_ms, commit_ms; /* the current delay of each stage */
    bool log_hangs, state_hangs;
    uint64_t behind_ms; /* how long its log has made no progress while a majority was ahead */
    struct vxc_handover_attempt previous;

    uint32_t voters; /* including the primary and unreachable ones */
    uint32_t follower_count;
    struct vxc_handover_follower followers[VXC_CONFIGURATION_MEMBERS_MAX];
};

/* The follower to which the primary transfers its role now; 0 = it keeps the role. */
uint64_t vxc_handover_decide(const struct vxc_handover_facts *facts);

/* How long after this transfer the member avoids becoming the primary again. */
uint64_t vxc_handover_cooldown_ms(const struct vxc_handover_facts *facts);

/* Whether a primary without space will transfer its role if the shortage lasts. */
bool vxc_handover_would_fix_shortage(const struct vxc_handover_facts *facts);

/* The best follower for a transfer without a target, as at shutdown; 0 = none is reachable. */
uint64_t vxc_handover_best_follower(const struct vxc_handover_facts *facts);

/* Whether this impairment also makes a member unfit to be part of a quorum. */
bool vxc_handover_affects_quorum(enum vxc_impairment impairment);

#endif
