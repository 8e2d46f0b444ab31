#include "tenant.h"

#include "base/check.h"
#include "sim/world.h"

static void send_message(const struct tenant *tenant, const struct vxc_message *m)
{
    struct vxc_buffer frame = {0};
    struct vxc_slice bytes;

    vxc_check(vxc_message_frame(m, VXC_FRAME_REQUEST, 1, &frame) == 0);
    bytes = vxc_buffer_slice(&frame);
    conn_send(tenant->conn, &bytes, 1);
    vxc_buffer_free(&frame);
}

static void on_close(void *data)
{
    struct tenant *tenant = data;

    tenant->conn = NULL;
    tenant->in_flight = 0;
}

static void on_frame(void *data, const struct vxc_frame *frame, struct conn_progress progress)
{
    struct tenant *tenant = data;

    (void)progress;
    if (frame->kind == VXC_KIND_ERROR_REPLY || frame->kind == VXC_KIND_LEADER_REDIRECT) {
        conn_leave(tenant->conn);
        on_close(tenant);
    } else if (frame->kind != VXC_KIND_HELLO_REPLY) {
        tenant->in_flight--;
        tenant->successes++;
        tenant->success_ns = tenant->world->now_ns;
        tenant->world->counts.acknowledged++;
    }
}

static void connect_to(struct tenant *tenant, struct node *node)
{
    const struct conn_peer peer = {.data = tenant, .on_frame = on_frame, .on_close = on_close};
    const struct vxc_message hello = {
        .kind = VXC_KIND_HELLO,
        .hello = {.version_min = 1,
                  .version_max = 1,
                  .namespace_name = vxc_slice_of_string(tenant->namespace_name)}};

    tenant->conn = conn_open_raw(node, &peer);
    send_message(tenant, &hello);
}

static void send_request(struct tenant *tenant)
{
    static const uint8_t value[4 * VXC_MIB];
    const struct vxc_slice name = vxc_slice_of_string("m");
    const uint64_t key = tenant->writes_new_keys ? sim_draw(&tenant->world->load, UINT32_MAX) : 0;
    const struct vxc_message get = {.kind = VXC_KIND_MAP_GET,
                                    .map_get = {.map = name, .key = name}};
    const struct vxc_message put = {
        .kind = VXC_KIND_MAP_PUT,
        .map_put = {.map = name,
                    .key = tenant->writes_new_keys ? vxc_slice(&key, sizeof key) : name,
                    .value = vxc_slice(value, tenant->value_size)}};

    vxc_check(tenant->value_size <= sizeof value);
    send_message(tenant, tenant->value_size == 0 ? &get : &put);
    tenant->in_flight++;
    tenant->requests_left--;
}

static void on_due(struct world *world, void *subject, uint64_t number)
{
    struct tenant *tenant = subject;

    (void)number;
    if (tenant->conn == NULL && node_primary(world) != NULL) {
        connect_to(tenant, node_primary(world));
    }
    if (tenant->conn != NULL && tenant->requests_left > 0 &&
        tenant->in_flight < tenant->in_flight_max) {
        send_request(tenant);
    }
    tenant_start(tenant);
}

void tenant_start(struct tenant *tenant)
{
    sim_after(tenant->world, (uint64_t)tenant->interval_ms * SIM_MS, on_due, tenant, 0);
}
