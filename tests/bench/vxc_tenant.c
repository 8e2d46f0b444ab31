/* tenant.h for vertx-cluster. NAME is a namespace. */
#include "tenant.h"

#include <vxc/client.h>

#include <inttypes.h>
#include <stdio.h>

static struct vxc_client *clients[TENANT_SESSIONS_MAX];

static void on_notice(void *data, const struct vxc_notice *notice)
{
    if (notice->type == VXC_NOTICE_SESSION_DOUBTFUL || notice->type == VXC_NOTICE_SESSION_EXPIRED) {
        tenant_on_doubt((uintptr_t)data);
    }
}

void tenant_open(const struct tenant *tenant, size_t session)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client **client = &clients[session];

    options.endpoints = tenant->endpoints;
    options.namespace_name = vxc_text(tenant->name);
    options.timeout_ms = tenant->timeout_ms;
    options.data = (void *)(uintptr_t)session;
    options.on_notice = on_notice;
    if (vxc_client_create(&options, client) != 0) {
        tenant_fail("create a client", vxc_client_message(NULL));
    }
    vxc_client_close_grace(*client, 0); /* the whole timeout, as in the other systems */
    if (vxc_client_start(*client) != 0 ||
        vxc_client_session_open(*client, TENANT_SESSION_MS, vxc_text(tenant->name)) != 0) {
        tenant_fail("open a session", vxc_client_message(*client));
    }
}

void tenant_watch(void)
{
    struct vxc_request request = vxc_request(VXC_CALL_WATCH_ADD);

    request.name = vxc_text("bench");
    request.what = VXC_WATCHED_MAP;
    if (vxc_client_call(clients[0], &request, NULL) != 0) {
        tenant_fail("watch", vxc_client_message(clients[0]));
    }
}

void tenant_lock(void)
{
    uint64_t token;

    if (vxc_lock(clients[0], "bench", -1, &token) != 0) {
        tenant_fail("lock", vxc_client_message(clients[0]));
    }
}

static void on_put(void *data, const struct vxc_reply *reply)
{
    tenant_on_reply((uintptr_t)data, reply->code == 0);
}

static void on_value(void *data, const struct vxc_reply *reply)
{
    tenant_on_reply((uintptr_t)data, reply->code == 0 && reply->found);
}

static void submit(const struct tenant *tenant, size_t number, struct vxc_request request,
                   void (*on_reply)(void *, const struct vxc_reply *))
{
    char key[17];

    /* The multiplication scatters consecutive keys over the pages. */
    (void)snprintf(key, sizeof key, "%016" PRIx64,
                   tenant_key(tenant, number) * UINT64_C(0x9e3779b97f4a7c15));
    request.name = vxc_text("bench");
    request.key = vxc_text(key);
    if (vxc_client_submit(clients[0], &request, (void *)(uintptr_t)number, on_reply) != 0) {
        tenant_on_reply(number, false);
    }
}

static struct vxc_bytes value_of(const struct tenant *tenant, size_t number)
{
    return vxc_bytes(tenant->value + number * tenant->size % TENANT_VALUES, tenant->size);
}

void tenant_put(const struct tenant *tenant, size_t number, uint64_t ttl_ms)
{
    struct vxc_request request = vxc_request(VXC_CALL_MAP_PUT);

    request.value = value_of(tenant, number);
    request.ttl_ms = ttl_ms;
    submit(tenant, number, request, on_put);
}

void tenant_replace(const struct tenant *tenant, size_t number)
{
    struct vxc_request request = vxc_request(VXC_CALL_MAP_REPLACE);

    request.value = value_of(tenant, number);
    submit(tenant, number, request, on_value);
}

void tenant_get(const struct tenant *tenant, size_t number)
{
    submit(tenant, number, vxc_request(VXC_CALL_MAP_GET), on_value);
}

void tenant_check_sessions(const struct tenant *tenant)
{
    (void)tenant; /* the library does */
}
