/* Flow control: limits the bytes of log entries in flight to one peer.
 *
 * The engine limits only the number of unacknowledged entries. The flow limits their bytes, because
 * the peer keeps them in memory until they are on its disk. No entry is sent while bytes_max are in
 * flight. The last message may exceed the limit, so even the largest entry passes.
 *
 * Sent messages are grouped into parts, and a part counts until the peer has stored all of it.
 *
 * A peer without disk space or memory drops entries and rejects those that follow, and the engine
 * would resend its whole backlog endlessly. So after a loss the flow is stalled: it retries only
 * the first missing entry, at intervals, until the peer has stored more.
 */
#ifndef VXC_CONSENSUS_REPLICATION_FLOW_H
#define VXC_CONSENSUS_REPLICATION_FLOW_H

#include <stdint.h>

/* Sends are tracked in up to this many groups (parts), each of about bytes_max / VXC_FLOW_PARTS_MAX
 * bytes. */
enum { VXC_FLOW_PARTS_MAX = 64 };

struct vxc_flow_control {
    uint64_t bytes_max;
    uint64_t term;       /* the term of all sends in flight */
    uint64_t last_index; /* the highest entry sent since the last clear */
    uint64_t bytes;      /* total of all parts */
    struct {
        uint64_t last_index; /* the part's highest entry */
        uint64_t bytes;
    } parts[VXC_FLOW_PARTS_MAX]; /* ring */
    uint32_t head, count;
    struct {
        uint64_t term, index; /* the peer lost the entries after this one; term 0 = never */
        uint64_t retry_ms;    /* the earliest time of the next retry */
    } stall;
};

void vxc_flow_init(struct vxc_flow_control *flow, uint64_t bytes_max);

/* Forgets everything in flight. */
void vxc_flow_clear(struct vxc_flow_control *flow);

/* Whether entries may be sent. Sends of another term are forgotten, because their entries may have
 * been truncated. */
bool vxc_flow_can_send(struct vxc_flow_control *flow, uint64_t term);

/* Records a send of entries up to last_index. Requires vxc_flow_can_send(). */
void vxc_flow_on_sent(struct vxc_flow_control *flow, uint64_t last_index, uint64_t bytes);

/* The peer has stored the log up to `index`. */
void vxc_flow_on_stored(struct vxc_flow_control *flow, uint64_t index);

/* The peer has stored the log up to `index`, and has lost the entries that were sent after it. */
void vxc_flow_on_entries_lost(struct vxc_flow_control *flow, uint64_t term, uint64_t index);
/* Whether the peer, whose log is stored up to `index`, still lacks the first entry that it lost. */
bool vxc_flow_awaits_lost_entry(const struct vxc_flow_control *flow, uint64_t term, uint64_t index);

#endif
