#include "consensus/replication/flow.h"

#include "base/check.h"

#include <string.h>

void vxc_flow_init(struct vxc_flow_control *flow, uint64_t bytes_max)
{
    memset(flow, 0, sizeof *flow);
    flow->bytes_max = bytes_max;
}

void vxc_flow_clear(struct vxc_flow_control *flow)
{
    flow->last_index = 0;
    flow->bytes = 0;
    flow->count = 0;
}

bool vxc_flow_can_send(struct vxc_flow_control *flow, uint64_t term)
{
    if (flow->term != term) {
        vxc_flow_clear(flow);
        flow->term = term;
    }
    return flow->bytes < flow->bytes_max;
}

void vxc_flow_on_sent(struct vxc_flow_control *flow, uint64_t last_index, uint64_t bytes)
{
    uint32_t last = (flow->head + flow->count + VXC_FLOW_PARTS_MAX - 1) % VXC_FLOW_PARTS_MAX;

    if (flow->count == 0 || flow->parts[last].bytes * VXC_FLOW_PARTS_MAX >= flow->bytes_max) {
        /* a ring of full parts would hold bytes_max, and then nothing may be sent */
        vxc_check(flow->count < VXC_FLOW_PARTS_MAX);
        last = (flow->head + flow->count) % VXC_FLOW_PARTS_MAX;
        flow->parts[last].last_index = 0;
        flow->parts[last].bytes = 0;
        flow->count++;
    }
    if (last_index > flow->parts[last].last_index) { /* false for a resend */
        flow->parts[last].last_index = last_index;
    }
    if (last_index > flow->last_index) {
        flow->last_index = last_index;
    }
    flow->parts[last].bytes += bytes;
    flow->bytes += bytes;
}

void vxc_flow_on_stored(struct vxc_flow_control *flow, uint64_t index)
{
    while (flow->count > 0 && flow->parts[flow->head].last_index <= index) {
        flow->bytes -= flow->parts[flow->head].bytes;
        flow->head = (flow->head + 1) % VXC_FLOW_PARTS_MAX;
        flow->count--;
    }
}

bool vxc_flow_awaits_lost_entry(const struct vxc_flow_control *flow, uint64_t term, uint64_t index)
{
    return flow->stall.term == term && flow->stall.index == index;
}

void vxc_flow_on_entries_lost(struct vxc_flow_control *flow, uint64_t term, uint64_t index)
{
    if (!vxc_flow_awaits_lost_entry(flow, term, index)) {
        flow->stall.term = term;
        flow->stall.index = index;
        flow->stall.retry_ms = 0;
    }
}
