/* The views of application nodes and of the event bus addresses that they consume. */
#include "tools/vxc/view/view.h"

#include "client/payload/payload.h"

#include <jansson.h>

/* Most processes named in a row of the address list; a terminal shows fewer. */
enum { LISTED_CONSUMERS_MAX = 16 };

/* ---- nodes ---- */

/* The info of a Vert.x node is the JSON of its event bus address, which is shown as HOST:PORT. */
static void put_info(struct vxc_out *out, struct vxc_slice info)
{
    json_t *json = json_loadb((const char *)info.data, info.size, 0, NULL);
    char text[VXC_PROCESS_TEXT_SIZE_MAX + 32];
    const char *host;
    int port;

    if (json_unpack(json, "{s:s,s:i}", "host", &host, "port", &port) == 0) {
        (void)snprintf(text, sizeof text, strchr(host, ':') != NULL ? "[%s]:%d" : "%s:%d", host,
                       port);
        info = vxc_slice_of_string(text);
    }
    vxc_out_bytes(out, info);
    json_decref(json);
}

static int put_node(struct vxc_view *view, struct vxc_slice node_id, struct vxc_slice info)
{
    const struct vxc_msg_session_info *session = vxc_view_find_node(view, node_id);
    struct vxc_out *out = &view->cli->out;

    vxc_view_begin_row(view);
    vxc_view_put_process(out, VXC_PROCESS_OF_FIELDS(session), session->name);
    vxc_out_u64(out, session->session);
    vxc_out_bytes(out, node_id);
    put_info(out, info);
    return vxc_view_end_row(view);
}

static int visit_nodes(struct vxc_view *view)
{
    const int rv = vxc_view_load_nodes(view);

    return rv != 0 ? rv : vxc_view_for_each_row(view, vxc_request(VXC_CALL_NODE_LIST), put_node);
}

int vxc_view_nodes(struct vxc_view *view)
{
    static const char *const columns[] = {"namespace", "process", "session", "node", "info", NULL};

    return vxc_view_show(view, VXC_OBJECT_NODE, columns, visit_nodes);
}

/* ---- addresses ---- */

static int put_address(struct vxc_view *view, struct vxc_slice address, struct vxc_slice list)
{
    struct vxc_slice node_id, registration, seen[LISTED_CONSUMERS_MAX];
    struct vxc_out *out = &view->cli->out;
    struct vxc_buffer consumers = {0};
    struct vxc_reader reader = vxc_reader(list);
    const uint32_t count = vxc_reader_u32(&reader);
    struct vxc_list pairs = {count, vxc_reader_raw(&reader, vxc_reader_left(&reader))};
    size_t seen_count = 0;

    if (!vxc_view_matches_prefix(view->cli, address)) {
        return 0;
    }
    while (seen_count < LISTED_CONSUMERS_MAX &&
           vxc_list_next_pair(&pairs, &node_id, &registration)) {
        size_t i = 0;

        while (i < seen_count && !vxc_slice_equal(seen[i], node_id)) {
            i++;
        }
        if (i == seen_count) {
            seen[seen_count++] = node_id;
            vxc_view_add_process(&consumers,
                                 VXC_PROCESS_OF_FIELDS(vxc_view_find_node(view, node_id)), node_id);
        }
    }
    if (pairs.count > 0) {
        vxc_view_add_process(&consumers, (struct vxc_process){0}, vxc_slice_of_string("…"));
    }
    vxc_view_begin_row(view);
    vxc_out_bytes(out, address);
    vxc_out_u64(out, count);
    vxc_out_bytes(out, vxc_buffer_slice(&consumers));
    vxc_buffer_free(&consumers);
    return vxc_view_end_row(view);
}

static int visit_addresses(struct vxc_view *view)
{
    const int rv = vxc_view_load_nodes(view);

    return rv != 0
               ? rv
               : vxc_view_for_each_row(view,
                                       vxc_view_list_request(view->cli, VXC_CALL_REGISTRATION_LIST),
                                       put_address);
}

int vxc_view_addresses(struct vxc_view *view)
{
    static const char *const columns[] = {"namespace", "address", "registrations", "consumers",
                                          NULL};

    return vxc_view_show(view, VXC_OBJECT_REGISTRATION, columns, visit_addresses);
}

/* ---- the consumers of one address ---- */

static int put_consumer(struct vxc_view *view, struct vxc_slice node_id, struct vxc_slice record)
{
    const struct vxc_msg_session_info *session = vxc_view_find_node(view, node_id);
    struct vxc_registration_record registration = {0};
    struct vxc_out *out = &view->cli->out;

    (void)vxc_registration_record_read(vxc_bytes(record.data, record.size), &registration);
    vxc_view_begin_row(view);
    vxc_view_put_process(out, VXC_PROCESS_OF_FIELDS(session), session->name);
    vxc_out_bytes(out, node_id);
    vxc_out_u64(out, registration.seq);
    vxc_out_bytes(out, vxc_slice_of(registration.data));
    return vxc_view_end_row(view);
}

static int visit_consumers(struct vxc_view *view)
{
    struct vxc_request request = vxc_request(VXC_CALL_REGISTRATION_GET);
    const int rv = vxc_view_load_nodes(view);

    request.name = vxc_text(view->cli->argv[0]);
    return rv != 0 ? rv : vxc_view_for_each_row(view, request, put_consumer);
}

int vxc_view_consumers(struct vxc_view *view)
{
    static const char *const columns[] = {"namespace", "process", "node", "seq", "data", NULL};

    view->spans_namespaces = false; /* the exit status refers to one namespace */
    const int rv = vxc_view_show(view, VXC_OBJECT_REGISTRATION, columns, visit_consumers);

    return rv == 0 && view->cli->out.rows == 0 ? VXC_EXIT_FALSE : rv;
}
