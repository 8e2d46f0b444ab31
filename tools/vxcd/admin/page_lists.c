#include "page_lists.h"

#include "client/payload/payload.h"
#include "page_records.h"
#include "page_text.h"

enum {
    LOCK_REQUESTS_MAX = 3,      /* fewer than for other lists, because the web UI polls the locks */
    SESSIONS_PER_REQUEST = 250, /* sessions searched for nodes; each node costs two more requests */
    CONSUMERS_MAX = 20,         /* nodes listed per address */
    NODE_INFO_MAX = 16384       /* bytes of a node's info that are parsed as JSON */
};

/* ---- locks ---- */

enum { AWAITED, HELD, LOCK_PARTS };

static bool prepare_locks(struct page_query *q, const struct page_arguments *arguments,
                          unsigned part, struct vxc_request *request)
{
    (void)q;
    request->operation = VXC_CALL_LOCK_SEARCH;
    request->what = part == AWAITED ? VXC_LOCKS_AWAITED : VXC_LOCKS_HELD;
    vxc_request_set_prefix(request, vxc_slice_of(arguments->prefix));
    return true;
}

static json_t *convert_lock(struct page_query *q, const struct page_arguments *arguments,
                            unsigned part, struct vxc_bytes name, struct vxc_bytes record)
{
    struct vxc_message m;

    (void)q;
    if (!page_has_prefix(name, arguments->prefix) ||
        vxc_message_decode(VXC_KIND_LOCK_INFO, vxc_slice_of(record), &m) != 0 ||
        (part == HELD && m.lock_info.waiting > 0)) {
        return NULL;
    }
    return page_lock(&m.lock_info);
}

int page_list_locks(struct page_query *q, const struct page_arguments *arguments)
{
    static const struct page_list list = {LOCK_PARTS, LOCK_REQUESTS_MAX, PAGE_ROWS_MAX,
                                          prepare_locks, convert_lock};

    return page_query_list(q, &list, arguments);
}

/* ---- nodes ---- */

static bool prepare_nodes(struct page_query *q, const struct page_arguments *arguments,
                          unsigned part, struct vxc_request *request)
{
    (void)q, (void)arguments, (void)part;
    request->operation = VXC_CALL_SESSION_LIST;
    request->limit_rows = SESSIONS_PER_REQUEST;
    return true;
}

/* Also appends the namespace and id of the node to q->scratch. */
static json_t *convert_node(struct page_query *q, const struct page_arguments *arguments,
                            unsigned part, struct vxc_bytes id, struct vxc_bytes record)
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
    json_t *node = page_session(s);

    page_add_ref(node, "namespace_ref", namespace_name);
    page_add_ref(node, "ref", vxc_bytes_of(s->node_id));
    return node;
}

/* The Vert.x manager stores {"host": …, "port": …}; other clients store anything. */
static void add_event_bus(json_t *node, struct vxc_bytes info)
{
    json_t *json = info.size <= NODE_INFO_MAX ? json_loadb(info.data, info.size, 0, NULL) : NULL;

    page_add_text(node, "bus_host", vxc_text(page_string(json, "host")));
    page_add_number(node, "bus_port", (uint64_t)json_integer_value(json_object_get(json, "port")));
    json_decref(json);
}

int page_list_nodes(struct page_query *q, const struct page_arguments *arguments)
{
    static const struct page_list list = {1, PAGE_REQUESTS_MAX, PAGE_ROWS_MAX, prepare_nodes,
                                          convert_node};
    int rv = page_query_list(q, &list, arguments);
    struct vxc_reader names = vxc_reader(vxc_buffer_slice(&q->scratch));

    for (size_t done = 0; rv == 0 && done < json_array_size(q->rows);) {
        int numbers[VXC_LOCAL_CLIENT_REQUESTS_MAX / 2];
        size_t count = 0;

        for (;
             count < sizeof numbers / sizeof numbers[0] && done + count < json_array_size(q->rows);
             count++) {
            struct vxc_request request = vxc_request(VXC_CALL_NODE_GET);

            /* Switches to the node's namespace, which exists because it has a session. */
            (void)vxc_local_client_hello(q->client, vxc_text(""),
                                         vxc_bytes_of(vxc_reader_bytes(&names)));
            request.key = vxc_bytes_of(vxc_reader_bytes(&names));
            numbers[count] = vxc_local_client_request(q->client, &request);
        }
        rv = page_query_await(q, numbers[0], NULL);
        for (size_t i = 0; rv == 0 && i < count; i++) {
            add_event_bus(json_array_get(q->rows, done++),
                          vxc_local_client_reply(q->client, numbers[i])->value);
        }
    }
    return rv;
}

/* ---- addresses ---- */

static bool prepare_addresses(struct page_query *q, const struct page_arguments *arguments,
                              unsigned part, struct vxc_request *request)
{
    (void)q, (void)part;
    request->operation = VXC_CALL_REGISTRATION_LIST;
    vxc_request_set_prefix(request, vxc_slice_of(arguments->prefix));
    return true;
}

/* "nodes" has the consumer counts of the first CONSUMERS_MAX nodes; "consumers" is the total. */
static json_t *convert_address(struct page_query *q, const struct page_arguments *arguments,
                               unsigned part, struct vxc_bytes address, struct vxc_bytes record)
{
    bool is_wanted = arguments->key.data == NULL;
    struct vxc_slice node_id, registration;
    struct vxc_list consumers;

    (void)q, (void)part;
    if (!page_has_prefix(address, arguments->prefix) ||
        vxc_list_read_head(vxc_slice_of(record), &consumers.count, &consumers.raw) != 0) {
        return NULL;
    }
    json_t *out = json_object(), *nodes = json_object();

    page_add_text(out, "name", address);
    page_add_number(out, "consumers", consumers.count);
    page_put(out, "nodes", json_incref(nodes));
    while (vxc_list_next_pair(&consumers, &node_id, &registration)) {
        json_t *text = page_text(vxc_bytes_of(node_id));
        const char *name = json_string_value(text);
        const json_t *count = json_object_get(nodes, name);

        is_wanted = is_wanted || vxc_slice_equal(node_id, vxc_slice_of(arguments->key));
        if (count != NULL || json_object_size(nodes) < CONSUMERS_MAX) {
            page_add_number(nodes, name, (uint64_t)json_integer_value(count) + 1);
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

int page_list_addresses(struct page_query *q, const struct page_arguments *arguments)
{
    static const struct page_list list = {1, PAGE_REQUESTS_MAX, PAGE_ROWS_MAX, prepare_addresses,
                                          convert_address};
    const int rv = page_query_select_namespace(q, arguments->namespace_name);

    return rv != 0 ? rv : page_query_list(q, &list, arguments);
}

/* ---- the lists of /v1/page ---- */

void page_lists_add(struct vxc_node *node, json_t *data, json_t *member)
{
    const struct vxc_request sessions = page_sessions_request();
    const struct vxc_request by_requests = page_clients_request(false);
    const struct vxc_request by_bytes = page_clients_request(true);
    struct page_query q;
    struct vxc_error err;

    if (page_query_open(&q, node, PAGE_DATA_TIMEOUT_MS, &err) == 0) {
        const int first = vxc_local_client_request(q.client, &by_requests);
        const int second = vxc_local_client_request(q.client, &by_bytes);
        const struct vxc_reply *reply;

        if (page_query_call(&q, &sessions, &reply) == 0) {
            page_put(data, "sessions", page_sessions(reply));
        }
        page_set_clients(member, vxc_local_client_reply(q.client, first));
        page_merge_clients(member, vxc_local_client_reply(q.client, second));
        if (page_list_locks(&q, &(struct page_arguments){0}) == 0) {
            page_put(data, "locks", json_incref(q.rows));
        }
    }
    page_query_close(&q);
}
