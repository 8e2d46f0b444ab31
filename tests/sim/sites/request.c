#include "state.h"

#include "../conn.h"
#include "base/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { POLL_MS = 5, SWITCHOVER_MS = 2000, FAILOVER_MS = 8000 };

static uint64_t named_member(struct vxc_slice message)
{
    char text[VXC_ERROR_TEXT_MAX];

    (void)snprintf(text, sizeof text, "%.*s", (int)message.size, (const char *)message.data);
    return strstr(text, "has a more recent log") != NULL
               ? strtoull(text + strlen("member "), NULL, 10)
               : 0;
}

static void on_frame(void *data, const struct vxc_frame *frame, struct conn_progress progress)
{
    struct site_request *request = data;
    struct vxc_message m, record;

    (void)progress;
    vxc_check(vxc_message_decode(frame->kind, frame->payload, &m) == 0);
    request->is_done = true;
    request->code = 0;
    switch (m.kind) {
    case VXC_KIND_NUMBER_REPLY:
        request->remaining = m.number_reply.number;
        break;
    case VXC_KIND_VALUE_REPLY:
        vxc_check(vxc_message_decode(VXC_KIND_FAILOVER_INFO, m.value_reply.value.bytes, &record) ==
                  0);
        request->info = record.failover_info;
        request->info.site = vxc_slice(NULL, 0); /* it was borrowed */
        break;
    case VXC_KIND_ERROR_REPLY:
        request->code = (int)m.error_reply.code;
        request->newer_member = named_member(m.error_reply.message);
        if (request->node->world->options.trace) {
            printf("  refused: %.*s\n", (int)m.error_reply.message.size,
                   (const char *)m.error_reply.message.data);
        }
        break;
    default:
        vxc_check(m.kind == VXC_KIND_LEADER_REDIRECT);
        request->code = VXC_ENOTPRIMARY;
        break;
    }
}

static void on_close(void *data)
{
    ((struct site_request *)data)->is_done = true;
}

static void send_request(struct site_request *request, const struct vxc_message *m)
{
    const struct conn_peer peer = {.data = request, .on_frame = on_frame, .on_close = on_close};
    struct vxc_buffer frame = {0};
    struct vxc_slice bytes;

    request->kind = m->kind;
    request->code = VXC_EUNKNOWN;
    request->conn = conn_open_raw(request->node, &peer);
    vxc_check(vxc_message_frame(m, VXC_FRAME_REQUEST, 1, &frame) == 0);
    bytes = vxc_buffer_slice(&frame);
    conn_send(request->conn, &bytes, 1);
    vxc_buffer_free(&frame);
}

void request_switchover(struct site_request *request, struct node *node, unsigned site)
{
    struct vxc_message m = {.kind = VXC_KIND_SITE_SWITCHOVER};

    *request = (struct site_request){.node = node};
    m.site_switchover.site = vxc_slice_of_string(site_name(site));
    sim_trace(node->world, SIM_TRACE_SWITCHOVER, node->id, site, 0, 0);
    send_request(request, &m);
}

void request_failover(struct site_request *request, struct node *node, uint32_t flags)
{
    const unsigned site = node->world->sites->site_of[node->id];
    struct vxc_message m = {.kind = VXC_KIND_SITE_FAILOVER};

    *request = (struct site_request){.node = node, .flags = flags};
    m.site_failover.site = vxc_slice_of_string(site_name(site));
    m.site_failover.flags = flags;
    sim_trace(node->world, SIM_TRACE_FAILOVER, node->id, site, flags, 0);
    verdict_on_request(request);
    send_request(request, &m);
}

int request_await(struct site_request *request)
{
    struct world *world = request->node->world;
    const bool is_failover = request->kind == VXC_KIND_SITE_FAILOVER;

    for (unsigned ms = 0; !request->is_done && ms < (is_failover ? FAILOVER_MS : SWITCHOVER_MS);
         ms += POLL_MS) {
        sim_run_for(world, POLL_MS);
    }
    conn_leave(request->conn);
    sim_trace(world, SIM_TRACE_RESPONSE, request->node->id, (uint64_t)-request->code,
              is_failover ? request->info.epoch : (uint64_t)request->remaining,
              request->info.index);
    if (is_failover) {
        verdict_on_response(request);
    }
    return request->code;
}
