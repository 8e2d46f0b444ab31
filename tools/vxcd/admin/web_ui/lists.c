#include "lists.h"

#include "client/payload/payload.h"
#include "records.h"
#include "text.h"

enum {
    LOCK_REQUESTS_MAX = 3,      /* fewer than for other lists, because the web UI polls the locks */
    SESSIONS_PER_REQUEST = 250, /* sessions searched for nodes; each node costs two more requests */
    CONSUMERS_MAX = 20,         /* nodes listed per address */
    NODE_INFO_MAX = 16384       /* bytes of a node's info that are parsed as JSON */
};

/* ---- locks ---- */

enum { AWAITED, HELD, LOCK_PARTS };

static bool prepare_lock_search_request(struct web_ui_query *q,
                                        const struct web_ui_arguments *arguments, unsigned part,
                                        struct vxc_request *request)
{
    (void)q;
    request->operation = VXC_CALL_LOCK_SEARCH;
    request->what = part == AWAITED ? VXC_LOCKS_AWAITED : VXC_LOCKS_HELD;
    vxc_request_set_prefix(request, vxc_slice_of(arguments->prefix));
    return true;
}

static json_t *lock_row_to_json(struct web_ui_query *q, const struct web_ui_arguments *arguments,
                                unsigned part, struct vxc_bytes name, struct vxc_bytes record)
{
    struct vxc_message m;

    (void)q;
    if (!web_ui_has_prefix(name, arguments->prefix) ||
        vxc_message_decode(VXC_KIND_LOCK_INFO, vxc_slice_of(record), &m) != 0 ||
        (part == HELD && m.lock_info.waiting > 0)) {
        return NULL;
    }
    return web_ui_lock_to_json(&m.lock_info);
}

int web_ui_list_locks(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    static const struct web_ui_list_definition list = {LOCK_PARTS, LOCK_REQUESTS_MAX,
                                                       WEB_UI_ROWS_MAX, prepare_lock_search_request,
                                                       lock_row_to_json};

    return web_ui_query_list(q, &list, arguments);
}

/* ---- nodes ---- */

static bool prepare_node_search_request(struct web_ui_query *q,
                                        const struct web_ui_arguments *arguments, unsigned part,
                                        struct vxc_request *request)
{
    (void)q, (void)arguments, (void)part;
    request->operation = VXC_CALL_SESSION_LIST;
    request->limit_rows = SESSIONS_PER_REQUEST;
    return true;
}

/* Also appends the namespace and id of the node to q->scratch. */
static json_t *application_node_to_json(struct web_ui_query *q,
                                        const struct web_ui_arguments *arguments, unsigned part,
                                        struct vxc_bytes id, struct vxc_bytes record)
{
    struct vxc_message m;
    const struct vxc_msg_session_info *s = &m.session_info;

    (void)part, (void)id;
    if (vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_slice_of(record), &m) != 0 ||
        s->node_id.size == 0) {
        return NULL;
    }
    const struct vxc_bytes namespace_name = vxc_bytes_of(s->namespace_name);

    if ((arguments->namespace_name.data != NULL &&
         !vxc_bytes_equal(namespace_name, arguments->namespace_name)) ||
        vxc_buffer_put_bytes(&q->scratch, s->namespace_name) != 0 ||
        vxc_buffer_put_bytes(&q->scratch, s->node_id) != 0) {
        return NULL;
    }
    json_t *node = web_ui_session_to_json(s);

    web_ui_json_add_url_encoded(node, "namespace_ref", namespace_name);
    web_ui_json_add_url_encoded(node, "ref", vxc_bytes_of(s->node_id));
    return node;
}

/* The Vert.x manager stores {"host": …, "port": …}; other clients store anything. */
static void add_event_bus_endpoint(json_t *node, struct vxc_bytes info)
{
    json_t *json = info.size <= NODE_INFO_MAX ? json_loadb(info.data, info.size, 0, NULL) : NULL;

    web_ui_json_add_text(node, "bus_host", vxc_text(web_ui_json_get_string(json, "host")));
    web_ui_json_add_number(node, "bus_port",
                           (uint64_t)json_integer_value(json_object_get(json, "port")));
    json_decref(json);
}

int web_ui_list_nodes(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    static const struct web_ui_list_definition list = {1, WEB_UI_REQUESTS_MAX, WEB_UI_ROWS_MAX,
                                                       prepare_node_search_request,
                                                       application_node_to_json};
    int rv = web_ui_query_list(q, &list, arguments);
    struct vxc_reader names = vxc_reader(vxc_buffer_slice(&q->scratch));

    for (size_t done = 0; rv == 0 && done < json_array_size(q->rows);) {
        int numbers[VXC_LOCAL_CLIENT_REQUESTS_MAX / 2];
        size_t count = 0;

        for (;
             count < sizeof numbers / sizeof numbers[0] && done + count < json_array_size(q->rows);
             count++) {
            struct vxc_request request = vxc_request(VXC_CALL_NODE_GET);

            /* Switches to the node's namespace, which exists because it has a session. */
            (void)vxc_local_client_add_hello(q->client, vxc_text(""),
                                             vxc_bytes_of(vxc_reader_bytes(&names)));
            request.key = vxc_bytes_of(vxc_reader_bytes(&names));
            numbers[count] = vxc_local_client_add_stale_ok(q->client, &request);
        }
        rv = web_ui_query_await(q, numbers[0], NULL);
        for (size_t i = 0; rv == 0 && i < count; i++) {
            add_event_bus_endpoint(json_array_get(q->rows, done++),
                                   vxc_local_client_reply(q->client, numbers[i])->value);
        }
    }
    return rv;
}

/* ---- addresses ---- */

static bool prepare_address_list_request(struct web_ui_query *q,
                                         const struct web_ui_arguments *arguments, unsigned part,
                                         struct vxc_request *request)
{
    (void)q, (void)part;
    request->operation = VXC_CALL_REGISTRATION_LIST;
    vxc_request_set_prefix(request, vxc_slice_of(arguments->prefix));
    return true;
}

/* "nodes" has the consumer counts of the first CONSUMERS_MAX nodes; "consumers" is the total. */
static json_t *address_to_json(struct web_ui_query *q, const struct web_ui_arguments *arguments,
                               unsigned part, struct vxc_bytes address, struct vxc_bytes record)
{
    bool is_wanted = arguments->key.data == NULL;
    struct vxc_slice node_id, registration;
    struct vxc_list consumers;

    (void)q, (void)part;
    if (!web_ui_has_prefix(address, arguments->prefix) ||
        vxc_list_read_head(vxc_slice_of(record), &consumers.count, &consumers.raw) != 0) {
        return NULL;
    }
    json_t *out = json_object(), *nodes = json_object();

    web_ui_json_add_text(out, "name", address);
    web_ui_json_add_number(out, "consumers", consumers.count);
    web_ui_json_set(out, "nodes", json_incref(nodes));
    while (vxc_list_next_pair(&consumers, &node_id, &registration)) {
        json_t *text = web_ui_name_to_json(vxc_bytes_of(node_id));
        const char *name = json_string_value(text);
        const json_t *count = json_object_get(nodes, name);

        is_wanted = is_wanted || vxc_slice_equal(node_id, vxc_slice_of(arguments->key));
        if (count != NULL || json_object_size(nodes) < CONSUMERS_MAX) {
            web_ui_json_add_number(nodes, name, (uint64_t)json_integer_value(count) + 1);
        }
        json_decref(text);
    }
    json_decref(nodes);
    if (!is_wanted) {
        json_decref(out);
        return NULL;
    }
    return out;
}

int web_ui_list_addresses(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    static const struct web_ui_list_definition list = {
        1, WEB_UI_REQUESTS_MAX, WEB_UI_ROWS_MAX, prepare_address_list_request, address_to_json};
    const int rv = web_ui_query_select_namespace(q, arguments->namespace_name);

    return rv != 0 ? rv : web_ui_query_list(q, &list, arguments);
}

/* ---- the lists of /v1/page ---- */

void web_ui_add_overview_lists(struct vxc_node *node, json_t *data, json_t *member)
{
    const struct vxc_request sessions = web_ui_sessions_request();
    const struct vxc_request by_requests = web_ui_clients_request(false);
    const struct vxc_request by_bytes = web_ui_clients_request(true);
    struct web_ui_query q;
    struct vxc_error err;

    if (web_ui_query_open(&q, node, WEB_UI_OVERVIEW_TIMEOUT_MS, &err) == 0) {
        const int first = vxc_local_client_add_stale_ok(q.client, &by_requests);
        const int second = vxc_local_client_add_stale_ok(q.client, &by_bytes);
        const struct vxc_reply *reply;

        if (web_ui_query_call(&q, &sessions, &reply) == 0) {
            web_ui_json_set(data, "sessions", web_ui_sessions_to_json(reply));
        }
        web_ui_set_clients(member, vxc_local_client_reply(q.client, first));
        web_ui_merge_clients(member, vxc_local_client_reply(q.client, second));
        if (web_ui_list_locks(&q, &(struct web_ui_arguments){0}) == 0) {
            web_ui_json_set(data, "locks", json_incref(q.rows));
        }
    }
    web_ui_query_close(&q);
}
