/* Cluster time: the arithmetic, and the record that carries it across a restart.
 *
 * Cluster time is never early: the stamps of two entries of one log never differ by more than the
 * real time between their creation. A node that has the last entry of its log at some moment may
 * therefore continue at that entry's stamp plus the time since that moment. This also holds after
 * the entry is truncated, but implies nothing about the age of a later entry.
 *
 * No I/O and no clock: the readings are arguments.
 */
#ifndef VXC_CONSENSUS_POLICY_STAMP_H
#define VXC_CONSENSUS_POLICY_STAMP_H

#include <stdint.h>

enum { VXC_BOOT_ID_SIZE = 16 };

/* Cluster time had reached time_ms when the boot clock showed boot_ns. */
struct vxc_time_anchor {
    uint64_t time_ms;
    uint64_t boot_ns; /* VXC_TIME_ANCHOR_STOPPED = cluster time is not running yet */
};
constexpr uint64_t VXC_TIME_ANCHOR_STOPPED = UINT64_MAX;

/* A command entry of the Raft log. */
struct vxc_stamped_entry {
    uint64_t index, term, stamp_ms;
    /* the entry has left the log; index and term are those of the log's last entry */
    bool compacted;
};

struct vxc_entry_id {
    uint64_t index, term;
};

/* Simultaneous readings of a node's clocks. */
struct vxc_clock_reading {
    uint8_t boot_id[VXC_BOOT_ID_SIZE]; /* identifies the boot clock; zeros = unknown */
    uint64_t boot_ns;
    uint64_t wall_us;
};

/* Cluster time had reached time_ms at `reading`. That applies to a log whose last command entry is
 *
 *   - of primary_term, in which this node derived every stamp from the same reading;
 *   - `entry` or `preceding`, or an earlier entry of the same term;
 *   - a later entry of the term of `entry`, stamped at most VXC_TIME_RECORD_SPAN_MS after it, if
 *     neither is compacted. Cluster time is then VXC_TIME_RECORD_SLACK_MS less. The node must
 *     replace the record before it appends an entry that arrives later than that
 *     (vxc_time_record_conflicts_with).
 *
 * An outdated record thus stays true, and merely stops applying. All zeros apply to nothing. */
struct vxc_time_record {
    uint64_t time_ms;
    struct vxc_clock_reading reading;
    struct vxc_stamped_entry entry;
    uint64_t primary_term; /* 0 = none */
    /* The log's last command entry before the newer of primary_term and entry.term began on this
     * node. A crash can make it the last one again, if no entry of that term is durable yet. */
    struct vxc_entry_id preceding;
};

uint64_t vxc_time_anchor_cluster_ms(const struct vxc_time_anchor *stamp, uint64_t boot_ns);

/* `last` is the log's last command entry. */
bool vxc_time_record_is_valid_for(const struct vxc_time_record *record,
                                  const struct vxc_stamped_entry *last);

/* Cluster time at `now` for a log whose last command entry is `last`: that entry's stamp, unless
 * the record proves more. A record of another boot counts only with trust_wall_clock, and only up
 * to VXC_REBOOT_DOWNTIME_MS_MAX. */
uint64_t vxc_time_record_resumed_time_ms(const struct vxc_time_record *record,
                                         const struct vxc_stamped_entry *last,
                                         const struct vxc_clock_reading *now,
                                         bool trust_wall_clock);

/* Whether appending `entry` at boot_ns would let a record of this boot overstate the cluster
 * time. */
bool vxc_time_record_conflicts_with(const struct vxc_time_record *record,
                                    const struct vxc_stamped_entry *entry, uint64_t boot_ns);

/* Whether a record of this boot is due for replacement: it will soon stop applying to the entries
 * after `last`, or the wall clock was set. */
bool vxc_time_record_needs_refresh(const struct vxc_time_record *record,
                                   const struct vxc_stamped_entry *last,
                                   const struct vxc_clock_reading *now);

#endif
