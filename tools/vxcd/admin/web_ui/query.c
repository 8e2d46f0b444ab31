#include "query.h"

#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "text.h"

int web_ui_query_open(struct web_ui_query *q, struct vxc_node *node, uint64_t timeout_ms,
                      struct vxc_error *err)
{
    /* Exempt from the connection limit, because the web UI is needed most when that is reached. */
    const struct vxc_connection_principal origin = {.source = VXC_SOURCE_ADMIN_PORT,
                                                    .is_exempt_from_limit = true};

    *q = (struct web_ui_query){.result = json_pack("{s:[]}", "rows"),
                               .client = vxc_local_client_open(node, &origin, NULL),
                               .deadline_ms = vxc_clock_now_ms() + timeout_ms,
                               .err = err};
    q->rows = json_object_get(q->result, "rows");
    return q->rows != NULL && q->client != NULL ? 0
                                                : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

void web_ui_query_close(struct web_ui_query *q)
{
    vxc_local_client_close(q->client);
    json_decref(q->result);
    vxc_buffer_free(&q->scratch);
}

int web_ui_query_await(struct web_ui_query *q, int number, const struct vxc_reply **reply)
{
    if (!vxc_local_client_wait(q->client, q->deadline_ms)) {
        (void)vxc_error_set(q->err, VXC_ETIMEOUT, "the node is not responding in time");
        return VXC_ETIMEOUT;
    }
    return vxc_local_client_await(q->client, number, reply, q->err);
}

int web_ui_query_call(struct web_ui_query *q, const struct vxc_request *request,
                      const struct vxc_reply **reply)
{
    return web_ui_query_await(q, vxc_local_client_add_stale_ok(q->client, request), reply);
}

/* ---- lists ---- */

bool web_ui_has_prefix(struct vxc_bytes name, struct vxc_bytes prefix)
{
    return vxc_slice_has_prefix(vxc_slice_of(name), vxc_slice_of(prefix));
}

bool web_ui_argument_is(struct vxc_bytes argument, const char *text)
{
    return vxc_bytes_equal(argument, vxc_text(text));
}

/* A list's cursor is one letter for the request (part) in progress, followed by the node's cursor
 * for that request. */
[[nodiscard]] static int set_cursor(struct web_ui_query *q, struct vxc_buffer *cursor,
                                    unsigned part, struct vxc_bytes next)
{
    vxc_buffer_clear(cursor);
    return vxc_buffer_put_u8(cursor, (uint8_t)('a' + part)) == 0 &&
                   vxc_buffer_append(cursor, next.data, next.size) == 0
               ? 0
               : vxc_error_set(q->err, VXC_ENOMEM, "out of memory");
}

/* Returns the number of bytes in the page. */
static size_t add_rows(struct web_ui_query *q, const struct web_ui_list_definition *list,
                       const struct web_ui_arguments *arguments, unsigned part,
                       struct vxc_rows rows)
{
    struct vxc_bytes first, second;
    size_t size = 0;

    while (vxc_rows_next(&rows, &first, &second)) {
        size += first.size + second.size;
        (void)json_array_append_new(q->rows, list->convert(q, arguments, part, first, second));
    }
    return size;
}

int web_ui_query_list(struct web_ui_query *q, const struct web_ui_list_definition *list,
                      const struct web_ui_arguments *arguments)
{
    const struct vxc_bytes from = arguments->cursor.size > 0 ? arguments->cursor : vxc_text("a");
    const uint8_t *bytes = from.data;
    unsigned part = bytes[0] - (unsigned)'a', requests = 0;
    struct vxc_buffer cursor = {0};
    size_t size = 0;
    int rv = part < list->parts
                 ? set_cursor(q, &cursor, part, vxc_bytes(bytes + 1, from.size - 1))
                 : vxc_error_set(q->err, VXC_EINVAL, "invalid cursor: open the first page");

    while (rv == 0 && part < list->parts && requests < list->requests_max &&
           size < WEB_UI_READ_BYTES_MAX && json_array_size(q->rows) < list->rows_max) {
        struct vxc_request request = vxc_request(0);
        struct vxc_bytes next = {0};
        const struct vxc_reply *reply;

        request.limit_rows = list->rows_max - (uint32_t)json_array_size(q->rows);
        request.cursor = vxc_bytes(cursor.size > 1 ? cursor.data + 1 : NULL, cursor.size - 1);
        if (list->prepare(q, arguments, part, &request)) {
            requests++;
            rv = web_ui_query_call(q, &request, &reply);
            if (rv != 0) {
                break;
            }
            size += add_rows(q, list, arguments, part, reply->rows);
            next = reply->next;
        }
        part += next.data == NULL;
        rv = set_cursor(q, &cursor, part, next);
    }
    if (rv == 0 && part < list->parts) {
        web_ui_json_add_url_encoded(q->result, "next", vxc_bytes(cursor.data, cursor.size));
    }
    vxc_buffer_free(&cursor);
    return rv;
}

/* ---- namespaces ---- */

static bool prepare_namespace_list_request(struct web_ui_query *q,
                                           const struct web_ui_arguments *arguments, unsigned part,
                                           struct vxc_request *request)
{
    (void)q, (void)arguments, (void)part;
    request->operation = VXC_CALL_NAMESPACE_LIST;
    request->limit_rows = VXC_SCAN_PAGE_ROWS_MAX;
    return true;
}

static json_t *match_requested_namespace(struct web_ui_query *q,
                                         const struct web_ui_arguments *arguments, unsigned part,
                                         struct vxc_bytes name, struct vxc_bytes id)
{
    (void)q, (void)part, (void)id;
    return vxc_bytes_equal(name, arguments->namespace_name) ? json_true() : NULL;
}

/* A hello from the admin port succeeds even if the namespace is missing, so search for it first. */
int web_ui_query_select_namespace(struct web_ui_query *q, struct vxc_bytes name)
{
    static const struct web_ui_list_definition names = {
        1, WEB_UI_REQUESTS_MAX, 1, prepare_namespace_list_request, match_requested_namespace};

    if (name.size == 0) {
        return 0;
    }
    const int rv = web_ui_query_list(q, &names, &(struct web_ui_arguments){.namespace_name = name});
    const bool exists = json_array_size(q->rows) > 0;
    const bool is_complete = json_object_del(q->result, "next") != 0;

    (void)json_array_clear(q->rows);
    if (rv != 0) {
        return rv;
    }
    if (!exists) {
        return vxc_error_set(q->err, VXC_ENOTFOUND,
                             is_complete
                                 ? "this namespace does not exist"
                                 : "there are too many namespaces to find this one; use vxc");
    }
    return web_ui_query_await(q, vxc_local_client_add_hello(q->client, vxc_text(""), name), NULL);
}
