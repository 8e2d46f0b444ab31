/* The flow: how many bytes of the log are on their way to one peer.
 *
 * The engine bounds how many entries a peer has not confirmed yet, whatever their size. The flow
 * bounds their bytes, for the peer keeps them in memory until its disk has taken them. While
 * bytes_max are on their way no further entry leaves. The last message may exceed that, so even the
 * largest entry passes.
 *
 * Sent messages are counted in parts, and a part counts until the peer has stored all of it.
 *
 * A peer without disk space or memory drops entries and rejects those that follow, and the engine
 * would resend its whole backlog at once, without end. So after a loss the flow is stalled: it only
 * retries the first missing entry, at intervals, until the peer has stored more.
 */
#ifndef VXC_CONSENSUS_REPLICATION_FLOW_H
#define VXC_CONSENSUS_REPLICATION_FLOW_H

#include <stdbool.h>
#include <stdint.h>

/* A part takes no more messages when it has its share of all that may be on its way. */
enum { VXC_FLOW_PARTS_MAX = 64 };

struct vxc_flow {
    uint64_t bytes_max;
    uint64_t term;       /* in which all of it was sent */
    uint64_t last_index; /* of the highest entry that was sent since nothing was on its way */
    uint64_t bytes;      /* of all parts */
    struct {
        uint64_t last_index; /* of the part's entries */
        uint64_t bytes;
    } parts[VXC_FLOW_PARTS_MAX]; /* ring */
    uint32_t head, count;
    struct {
        uint64_t term, index; /* the peer lost the entries after this one; term 0 = never */
        uint64_t retry_ms;    /* the earliest time of the next retry */
    } stall;
};

void vxc_flow_init(struct vxc_flow *flow, uint64_t bytes_max);

/* Nothing is on its way, or what was is lost. */
void vxc_flow_clear(struct vxc_flow *flow);

/* May entries leave? What was sent in another term is forgotten: its entries may be gone. */
bool vxc_flow_is_open(struct vxc_flow *flow, uint64_t term);

/* Entries up to last_index leave, while the flow is open. */
void vxc_flow_sent(struct vxc_flow *flow, uint64_t last_index, uint64_t bytes);

/* The peer has stored the log up to `index`. */
void vxc_flow_stored(struct vxc_flow *flow, uint64_t index);

/* The peer has stored the log up to `index`, and has lost the entries that were sent after it. */
void vxc_flow_stall(struct vxc_flow *flow, uint64_t term, uint64_t index);
/* Whether that still holds for a peer that has stored the log up to `index`. */
bool vxc_flow_is_stalled(const struct vxc_flow *flow, uint64_t term, uint64_t index);

#endif
