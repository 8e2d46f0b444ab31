#include "tools/vxc/completion/live_names.h"

#include "base/system/clock.h"
#include "tools/vxc/context/context.h"
#include "tools/vxc/data/namespace.h"
#include "tools/vxc/site/topology.h"
#include "tools/vxc/text/text.h"

#include <inttypes.h>

enum {
    NAMES_MAX = 200,     /* a longer list is not useful */
    NAME_SIZE_MAX = 256, /* longer names are skipped */
    CURSOR_SIZE_MAX = 4096,
};

struct name_search {
    struct vxc_cli *cli;
    struct vxc_request request;
    const char *prefix;
    vxc_live_name_cb on_name;
    void *data;
    int found;
    uint8_t cursor[CURSOR_SIZE_MAX]; /* of the next page */
};

static void offer_if_matches(struct name_search *s, struct vxc_bytes name)
{
    const int operation = s->request.operation;
    char text[NAME_SIZE_MAX];

    if (operation == VXC_CALL_MEMBER_LIST || operation == VXC_CALL_SESSION_LIST) {
        (void)snprintf(text, sizeof text, "%" PRIu64,
                       name.size == 8 ? vxc_load_be64((const uint8_t *)name.data) : 0);
    } else if (name.size == 0 || name.size >= sizeof text ||
               !vxc_text_is_printable(vxc_slice(name.data, name.size))) {
        return;
    } else {
        (void)snprintf(text, sizeof text, "%.*s", (int)name.size, (const char *)name.data);
    }
    if (strncmp(text, s->prefix, strlen(s->prefix)) == 0) {
        s->on_name(s->data, text);
        s->found++;
    }
}

/* Returns false if the request failed or no further page is needed. */
static bool search_page(struct name_search *s)
{
    struct vxc_bytes name, rest;
    struct vxc_reply reply;
    bool has_more = vxc_client_call(s->cli->client, &s->request, &reply) == VXC_OK;

    while (has_more && s->found < NAMES_MAX && vxc_rows_next(&reply.rows, &name, &rest)) {
        offer_if_matches(s, name);
    }
    has_more = has_more && s->found < NAMES_MAX && reply.next.data != NULL &&
               reply.next.size <= sizeof s->cursor;
    if (has_more) {
        memcpy(s->cursor, reply.next.data, reply.next.size);
        s->request.cursor = vxc_bytes(s->cursor, reply.next.size);
    }
    vxc_reply_free(&reply);
    return has_more;
}

void vxc_live_names_fetch(struct vxc_cli *cli, int operation, const char *object,
                          const char *prefix, vxc_live_name_cb on_name, void *data)
{
    const struct vxc_clock *clock = vxc_clock_system();
    const uint64_t timeout_ms = cli->timeout_ms; /* overrides the context's timeout */
    const uint64_t deadline_ms = vxc_clock_ms(clock) + timeout_ms;
    struct name_search s = {.cli = cli,
                            .request = vxc_request(operation),
                            .prefix = prefix,
                            .on_name = on_name,
                            .data = data};
    uint64_t now_ms = vxc_clock_ms(clock);
    bool namespace_missing;

    s.request.flags = VXC_REQUEST_STALE; /* any node may respond */
    s.request.name = vxc_text(object);
    s.request.what = object[0] != '\0' ? VXC_ROWS_KEYS : 0;
    if (vxc_context_enter(cli) != 0) {
        return;
    }
    cli->timeout_ms = timeout_ms;
    /* Completion must not create the namespace that the line names. */
    if (operation == VXC_CALL_MEMBER_LIST || operation == VXC_CALL_USER_LIST ||
        operation == VXC_CALL_NAMESPACE_LIST) {
        cli->value[VXC_OPTION_NAMESPACE] = NULL;
    } else if (operation == VXC_CALL_SESSION_LIST) {
        cli->value[VXC_OPTION_NAMESPACE] = vxc_namespace_filter(cli);
    }
    if (vxc_namespace_require_visible(cli, &namespace_missing) != 0 || namespace_missing ||
        vxc_cli_ensure_client(cli) != 0) {
        return;
    }
    do {
        s.request.timeout_ms = (int64_t)(deadline_ms - now_ms);
        if (!search_page(&s)) {
            return;
        }
        now_ms = vxc_clock_ms(clock);
    } while (now_ms < deadline_ms);
}

void vxc_live_names_fetch_sites(struct vxc_cli *cli, vxc_live_name_cb on_name, void *data)
{
    const uint64_t timeout_ms = cli->timeout_ms; /* overrides the context's timeout */
    struct vxc_topology topology;
    struct vxc_members members;

    if (vxc_context_enter(cli) != 0) {
        return;
    }
    cli->value[VXC_OPTION_NAMESPACE] = NULL;
    if (vxc_cli_ensure_client(cli) != 0 ||
        vxc_members_request(cli, true, timeout_ms, &members) != VXC_OK) {
        return;
    }
    vxc_topology_of_members(&members, &topology);
    for (size_t i = 0; i < topology.count; i++) {
        on_name(data, topology.sites[i].name);
    }
}
