#include "tools/vxc/view/view.h"

#include "base/check.h"
#include "base/permission.h"
#include "client/auth/levels.h"
#include "client/payload/payload.h"

#include <stdlib.h>

static void append(struct vxc_buffer *buffer, const void *data, size_t size)
{
    if (vxc_buffer_append(buffer, data, size) != 0) {
        vxc_fatal("out of memory while formatting the output");
    }
}

static void append_item(struct vxc_buffer *list, struct vxc_slice item)
{
    uint8_t size[4];

    vxc_store_u32(size, (uint32_t)item.size);
    append(list, size, sizeof size);
    append(list, item.data, item.size);
}

static bool has_permission_level(struct vxc_client *client, enum vxc_level level)
{
    return (vxc_client_levels(client) & VXC_LEVEL_BIT(level)) != 0;
}

/* ---- requests ---- */

int vxc_view_call(struct vxc_view *view, struct vxc_request request, struct vxc_reply *reply)
{
    request.flags |= vxc_cli_read_flags(view->cli);
    const int rv = vxc_client_call(view->client, &request, reply);

    return rv == 0 ? 0 : vxc_error_set(&view->err, rv, "%s", reply->message);
}

int vxc_view_for_each_row(struct vxc_view *view, struct vxc_request request, vxc_view_row_cb on_row)
{
    struct vxc_reply previous = {0}, reply;
    struct vxc_bytes first, second;
    int rv;

    do {
        rv = vxc_view_call(view, request, &reply);
        vxc_reply_free(&previous);
        previous = reply;
        request.cursor = reply.next;
        while (rv == 0 && vxc_rows_next(&reply.rows, &first, &second)) {
            rv = on_row(view, vxc_slice_of(first), vxc_slice_of(second));
        }
    } while (rv == 0 && request.cursor.data != NULL);
    vxc_reply_free(&previous);
    return rv;
}

struct vxc_request vxc_view_list_request(const struct vxc_cli *cli, int operation)
{
    struct vxc_request request = vxc_request(operation);

    vxc_request_set_prefix(&request, vxc_slice_of(vxc_text(cli->value[VXC_OPTION_PREFIX])));
    return request;
}

bool vxc_view_matches_prefix(const struct vxc_cli *cli, struct vxc_slice name)
{
    return vxc_slice_has_prefix(name, vxc_slice_of(vxc_text(cli->value[VXC_OPTION_PREFIX])));
}

/* ---- the sessions of application nodes ---- */

static int compare_nodes(const void *left, const void *right)
{
    const struct vxc_msg_session_info *a = left, *b = right;
    const int order = vxc_slice_compare(a->namespace_name, b->namespace_name);

    return order != 0 ? order : vxc_slice_compare(a->node_id, b->node_id);
}

static int save_session_record(struct vxc_view *view, struct vxc_slice id, struct vxc_slice record)
{
    (void)id;
    append_item(&view->records, record);
    return 0;
}

int vxc_view_load_nodes(struct vxc_view *view)
{
    const size_t size = sizeof(struct vxc_msg_session_info);
    struct vxc_message m;

    if (view->has_all_sessions) {
        return 0;
    }
    vxc_buffer_clear(&view->records);
    vxc_buffer_clear(&view->sessions);
    const int rv =
        vxc_view_for_each_row(view, vxc_request(VXC_CALL_SESSION_LIST), save_session_record);

    for (struct vxc_reader r = vxc_reader(vxc_buffer_slice(&view->records));
         vxc_reader_left(&r) > 0;) {
        if (vxc_message_decode(VXC_KIND_SESSION_INFO, vxc_reader_bytes(&r), &m) == 0) {
            append(&view->sessions, &m.session_info, size);
        }
    }
    if (view->sessions.size > 0) {
        qsort(view->sessions.data, view->sessions.size / size, size, compare_nodes);
    }
    view->has_all_sessions = rv == 0 && view->is_operator;
    return rv;
}

const struct vxc_msg_session_info *vxc_view_find_node(const struct vxc_view *view,
                                                      struct vxc_slice node_id)
{
    static const struct vxc_msg_session_info none;
    const struct vxc_msg_session_info key = {.namespace_name = view->namespace_name,
                                             .node_id = node_id};
    const struct vxc_msg_session_info *found =
        view->sessions.size == 0 || node_id.size == 0
            ? NULL
            : bsearch(&key, view->sessions.data, view->sessions.size / sizeof key, sizeof key,
                      compare_nodes);

    return found != NULL ? found : &none;
}

/* ---- namespaces ---- */

struct candidate_namespaces {
    int kind;
    struct vxc_buffer names; /* length-prefixed; may repeat */
};

static int add_listed_namespace(struct vxc_view *view, struct vxc_slice name, struct vxc_slice id)
{
    struct candidate_namespaces *c = view->data;

    (void)id;
    append_item(&c->names, name);
    return 0;
}

static int add_namespace_using_kind(struct vxc_view *view, struct vxc_slice name,
                                    struct vxc_slice usage)
{
    struct candidate_namespaces *c = view->data;
    struct vxc_message m;

    if (vxc_message_decode(VXC_KIND_USAGE_INFO, usage, &m) == 0 && m.usage_info.kind == c->kind) {
        append_item(&c->names, name);
    }
    return 0;
}

[[nodiscard]] static int add_namespaces_from_sessions(struct vxc_view *view,
                                                      struct candidate_namespaces *c)
{
    const int rv = vxc_view_load_nodes(view);
    const struct vxc_msg_session_info *sessions = (const void *)view->sessions.data;

    /* always visit the command's namespace: it may have locks that no session holds */
    append_item(&c->names, view->namespace_name);
    for (size_t i = 0; i < view->sessions.size / sizeof *sessions; i++) {
        const struct vxc_msg_session_info *s = &sessions[i];

        if ((c->kind == VXC_OBJECT_LOCK   ? s->locks_held
             : c->kind == VXC_OBJECT_NODE ? s->node_id.size
                                          : s->registrations) > 0) {
            append_item(&c->names, s->namespace_name);
        }
    }
    return rv;
}

[[nodiscard]] static int find_candidate_namespaces(struct vxc_view *view,
                                                   struct candidate_namespaces *c)
{
    void *data = view->data;
    int rv;

    view->data = c;
    if (view->is_operator && c->kind != VXC_OBJECT_NAMESPACE) {
        rv = c->kind <= VXC_OBJECT_COUNTER
                 ? vxc_view_for_each_row(view, vxc_request(VXC_CALL_NAMESPACE_USAGE),
                                         add_namespace_using_kind)
                 : add_namespaces_from_sessions(view, c);
    } else {
        rv =
            vxc_view_for_each_row(view, vxc_request(VXC_CALL_NAMESPACE_LIST), add_listed_namespace);
    }
    view->data = data;
    return rv;
}

[[nodiscard]] static int visit_other_namespace(struct vxc_view *view, struct vxc_slice name,
                                               vxc_view_visit_cb visit)
{
    struct vxc_client_options options = vxc_client_options();
    struct vxc_client *own = view->client;
    const struct vxc_slice own_name = view->namespace_name;

    options.endpoints = view->cli->endpoints;
    options.client_name = "vxc";
    options.timeout_ms = view->cli->timeout_ms;
    options.namespace_name = vxc_bytes(name.data, name.size);
    int rv = vxc_client_create(&options, &view->client);

    if (rv == 0) {
        vxc_client_max_staleness(view->client, view->cli->max_staleness_ms);
        rv = vxc_client_connect(view->client, NULL);
    }
    if (rv != 0) {
        (void)vxc_error_set(&view->err, rv, "%s", vxc_client_message(view->client));
    } else if (has_permission_level(view->client, VXC_LEVEL_READ)) {
        view->namespace_name = name;
        rv = visit(view);
    }
    vxc_client_free(view->client);
    view->client = own;
    view->namespace_name = own_name;
    return rv;
}

static int compare_names(const void *left, const void *right)
{
    return vxc_slice_compare(*(const struct vxc_slice *)left, *(const struct vxc_slice *)right);
}

int vxc_view_visit_namespaces(struct vxc_view *view, int kind, vxc_view_visit_cb visit)
{
    struct candidate_namespaces c = {.kind = kind};
    struct vxc_buffer sorted = {0};

    if (!view->spans_namespaces) {
        return visit(view);
    }
    int rv = find_candidate_namespaces(view, &c);

    for (struct vxc_reader r = vxc_reader(vxc_buffer_slice(&c.names)); vxc_reader_left(&r) > 0;) {
        const struct vxc_slice name = vxc_reader_bytes(&r);

        append(&sorted, &name, sizeof name);
    }
    struct vxc_slice *names = (void *)sorted.data;
    const size_t count = sorted.size / sizeof *names;

    if (count > 0) {
        qsort(names, count, sizeof *names, compare_names);
    }
    for (size_t i = 0; rv == 0 && i < count; i++) {
        if (i > 0 && vxc_slice_equal(names[i - 1], names[i])) {
            continue;
        }
        rv = vxc_slice_equal(names[i], view->namespace_name)
                 ? visit(view)
                 : visit_other_namespace(view, names[i], visit);
    }
    vxc_buffer_free(&sorted);
    vxc_buffer_free(&c.names);
    return rv;
}

/* ---- output ---- */

void vxc_view_put_namespace(struct vxc_out *out, struct vxc_slice name)
{
    vxc_out_bytes(out, name.size > 0 ? name : vxc_slice_of_string("(default)"));
}

void vxc_view_put_process(struct vxc_out *out, struct vxc_process process,
                          struct vxc_slice fallback)
{
    struct vxc_process_text text;

    vxc_out_bytes(out, vxc_process_format(process, fallback, &text));
}

void vxc_view_add_process(struct vxc_buffer *list, struct vxc_process process,
                          struct vxc_slice fallback)
{
    struct vxc_process_text text;
    const struct vxc_slice name = vxc_process_format(process, fallback, &text);

    append(list, ", ", list->size > 0 ? 2 : 0);
    append(list, name.data, name.size);
}

void vxc_view_begin_row(struct vxc_view *view)
{
    if (view->spans_namespaces) {
        vxc_view_put_namespace(&view->cli->out, view->namespace_name);
    }
}

int vxc_view_end_row(struct vxc_view *view)
{
    vxc_out_end_row(&view->cli->out);
    return view->cli->out.rows < view->rows_max ? 0 : VXC_VIEW_STOP;
}

int vxc_view_exit_status(const struct vxc_view *view, int rv)
{
    return rv >= 0 ? VXC_EXIT_DONE : vxc_cli_fail_code(view->cli, rv, view->err.text);
}

int vxc_view_show(struct vxc_view *view, int kind, const char *const *columns,
                  vxc_view_visit_cb visit)
{
    struct vxc_out *out = &view->cli->out;

    view->cli->spans_namespaces = view->spans_namespaces;
    vxc_out_begin(out, view->spans_namespaces ? columns : columns + 1);
    out->truncates_last_column = true;
    const int rv = view->rows_max > 0 ? vxc_view_visit_namespaces(view, kind, visit) : 0;

    vxc_out_end(out);
    return vxc_view_exit_status(view, rv);
}

/* ---- creation and teardown ---- */

int vxc_view_init(struct vxc_view *view, struct vxc_cli *cli, bool *is_available)
{
    const char *name = cli->value[VXC_OPTION_NAMESPACE];
    int rv;

    *view = (struct vxc_view){.cli = cli,
                              .spans_namespaces = name == NULL,
                              .namespace_name = vxc_slice_of(vxc_text(name))};
    *is_available = false;
    if (!vxc_out_is_interactive(&cli->out)) {
        return 0;
    }
    rv = vxc_cli_parse_count(cli, VXC_OPTION_LIMIT, 0, UINT64_MAX, UINT64_MAX, &view->rows_max);
    rv = rv != 0 ? rv : vxc_cli_ensure_client(cli);
    if (rv != 0) {
        return rv;
    }
    view->client = cli->client;
    rv = vxc_client_connect(view->client, NULL);
    if (rv != 0) {
        return vxc_cli_fail_code(cli, rv, vxc_client_message(view->client));
    }
    view->is_operator = has_permission_level(view->client, VXC_LEVEL_OPERATOR);
    /* A cluster-wide command (the namespace list) needs no read permission in the default
     * namespace. */
    *is_available = has_permission_level(view->client, VXC_LEVEL_READ) ||
                    (cli->family->scope == VXC_SCOPE_CLUSTER &&
                     has_permission_level(view->client, VXC_LEVEL_ANY));
    return 0;
}

void vxc_view_deinit(struct vxc_view *view)
{
    vxc_buffer_free(&view->records);
    vxc_buffer_free(&view->sessions);
}

int vxc_view_run(struct vxc_cli *cli, int (*view)(struct vxc_view *view),
                 int (*plain)(struct vxc_cli *cli))
{
    struct vxc_view state;
    bool is_available;
    int rv = vxc_view_init(&state, cli, &is_available);

    if (rv == 0) {
        rv = is_available ? view(&state) : plain(cli);
    }
    vxc_view_deinit(&state);
    return rv;
}
