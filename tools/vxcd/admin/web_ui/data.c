#include "data.h"

#include "client/payload/payload.h"
#include "text.h"
#include "tools/inspect/value.h"
#include "wire/message.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    SORTED_ROWS_MAX = 1000, /* per response, for lists that the browser sorts by size */
    VALUE_TEXT_MAX = 65536, /* bytes of text per response; vxc can show more */
    EXPIRY_SIZE = 8         /* bytes before the value in VXC_ROWS_TIMED_ENTRIES */
};

enum { MAP, SET, MULTIMAP, COUNTER, TYPES };

static const struct {
    const char *name;
    int list, scan, get; /* 0 = the type has no such operation */
} types[TYPES] = {
    {"map", VXC_CALL_MAP_LIST, VXC_CALL_MAP_SCAN, VXC_CALL_MAP_GET},
    {"set", VXC_CALL_SET_LIST, VXC_CALL_SET_SCAN, 0},
    {"multimap", VXC_CALL_MULTIMAP_LIST, VXC_CALL_MULTIMAP_SCAN, VXC_CALL_MULTIMAP_GET},
    {"counter", VXC_CALL_COUNTER_LIST, 0, VXC_CALL_COUNTER_GET}};

/* Returns TYPES for an unknown type. */
static int requested_object_type(const struct web_ui_arguments *arguments)
{
    int type = 0;

    while (type < TYPES && !web_ui_argument_is(arguments->type, types[type].name)) {
        type++;
    }
    return type;
}

/* ---- namespaces ---- */

static bool prepare_namespace_usage_request(struct web_ui_query *q,
                                            const struct web_ui_arguments *arguments, unsigned part,
                                            struct vxc_request *request)
{
    (void)q, (void)arguments, (void)part;
    request->operation = VXC_CALL_NAMESPACE_USAGE;
    return true;
}

static json_t *create_row_with_name(struct vxc_bytes name)
{
    json_t *row = json_object();

    web_ui_json_add_text(row, "name", name);
    web_ui_json_add_url_encoded(row, "ref", name);
    return row;
}

static json_t *namespace_usage_to_json(struct web_ui_query *q,
                                       const struct web_ui_arguments *arguments, unsigned part,
                                       struct vxc_bytes name, struct vxc_bytes record)
{
    struct vxc_message m;

    (void)q, (void)part;
    if (!web_ui_has_prefix(name, arguments->prefix) ||
        vxc_message_decode(VXC_KIND_USAGE_INFO, vxc_slice_of(record), &m) != 0) {
        return NULL;
    }
    json_t *row = create_row_with_name(name);

    web_ui_json_add_number(row, "objects", m.usage_info.objects);
    web_ui_json_add_number(row, "entries", m.usage_info.entries);
    web_ui_json_add_number(row, "bytes", m.usage_info.bytes);
    return row;
}

int web_ui_list_namespaces(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    static const struct web_ui_list_definition list = {1, WEB_UI_REQUESTS_MAX, SORTED_ROWS_MAX,
                                                       prepare_namespace_usage_request,
                                                       namespace_usage_to_json};

    return web_ui_query_list(q, &list, arguments);
}

/* ---- objects ---- */

static bool prepare_object_list_request(struct web_ui_query *q,
                                        const struct web_ui_arguments *arguments, unsigned type,
                                        struct vxc_request *request)
{
    (void)q;
    request->operation = types[type].list;
    vxc_request_set_prefix(request, vxc_slice_of(arguments->prefix));
    return true;
}

static json_t *object_to_json(struct web_ui_query *q, const struct web_ui_arguments *arguments,
                              unsigned type, struct vxc_bytes name, struct vxc_bytes sizes)
{
    (void)q;
    if (!web_ui_has_prefix(name, arguments->prefix)) {
        return NULL;
    }
    json_t *row = create_row_with_name(name);

    web_ui_json_add_text(row, "type", vxc_text(types[type].name));
    if (type != COUNTER) {
        struct vxc_reader reader = vxc_reader(vxc_slice_of(sizes));

        web_ui_json_add_number(row, "entries", vxc_reader_u64(&reader));
        web_ui_json_add_number(row, "bytes", vxc_reader_u64(&reader));
    }
    return row;
}

int web_ui_list_objects(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    static const struct web_ui_list_definition list = {TYPES, WEB_UI_REQUESTS_MAX, SORTED_ROWS_MAX,
                                                       prepare_object_list_request, object_to_json};
    const int rv = web_ui_query_select_namespace(q, arguments->namespace_name);

    return rv != 0 ? rv : web_ui_query_list(q, &list, arguments);
}

/* ---- keys and values ---- */

/* Returns an object with "type" and at most size_max bytes of "text". Untagged or malformed bytes
 * are shown as stored. */
static json_t *tagged_value_to_json(struct vxc_bytes stored, size_t size_max)
{
    const struct vxc_value value = vxc_value_parse(vxc_slice_of(stored));
    char type[VXC_VALUE_TYPE_SIZE];
    struct vxc_buffer text = {0};
    json_t *row = json_object();

    if (value.problem == NULL && vxc_value_text(&value, size_max, &text) == 0) {
        web_ui_json_set(row, "text",
                        web_ui_bytes_to_json_string(vxc_bytes(text.data, text.size), SIZE_MAX));
    } else {
        web_ui_json_set(row, "text", web_ui_bytes_to_json_string(stored, size_max));
    }
    web_ui_json_add_text(row, "type", vxc_text(vxc_value_type(&value, type)));
    vxc_buffer_free(&text);
    return row;
}

/* Keys may start with a type tag, so the search has several parts. Part 0 finds the prefix as
 * typed, and each further part finds it after one type tag. q->scratch holds the current part's
 * prefix. */
static bool prepare_key_scan_request(struct web_ui_query *q,
                                     const struct web_ui_arguments *arguments, unsigned part,
                                     struct vxc_request *request)
{
    const int type = requested_object_type(arguments);

    if (vxc_value_key_prefix((char)(part == 0 ? 0 : VXC_VALUE_KEY_TAGS[part - 1]),
                             vxc_slice_of(arguments->prefix), &q->scratch) != 0) {
        return false;
    }
    request->operation = types[type].scan;
    request->name = arguments->name;
    request->what = type == MAP ? VXC_ROWS_TIMED_ENTRIES : VXC_ROWS_KEYS;
    vxc_request_set_prefix(request, vxc_buffer_slice(&q->scratch));
    return true;
}

static json_t *key_to_json(struct web_ui_query *q, const struct web_ui_arguments *arguments,
                           unsigned part, struct vxc_bytes key, struct vxc_bytes timed)
{
    (void)part;
    if (!web_ui_has_prefix(key, vxc_bytes(q->scratch.data, q->scratch.size))) {
        return NULL;
    }
    json_t *row = tagged_value_to_json(key, WEB_UI_TEXT_MAX);

    web_ui_json_add_url_encoded(row, "ref", key);
    if (requested_object_type(arguments) == MAP && timed.size >= EXPIRY_SIZE) {
        web_ui_json_add_number(row, "expires_ms", vxc_load_u64(timed.data));
        web_ui_json_add_number(row, "bytes", timed.size - EXPIRY_SIZE);
    }
    return row;
}

int web_ui_list_keys(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    static const struct web_ui_list_definition list = {sizeof VXC_VALUE_KEY_TAGS,
                                                       WEB_UI_REQUESTS_MAX, WEB_UI_ROWS_MAX,
                                                       prepare_key_scan_request, key_to_json};

    if (requested_object_type(arguments) >= COUNTER || arguments->name.size == 0) {
        return vxc_error_set(q->err, VXC_EINVAL,
                             "a list of keys needs a name, and the type map, set or multimap");
    }
    const int rv = web_ui_query_select_namespace(q, arguments->namespace_name);

    return rv != 0 ? rv : web_ui_query_list(q, &list, arguments);
}

static void add_values(struct web_ui_query *q, int type, const struct vxc_reply *reply)
{
    struct vxc_rows rows = reply->rows;
    struct vxc_bytes key, value;
    char number[24];

    if (type == MULTIMAP) {
        const size_t size_max = VALUE_TEXT_MAX / (rows.count > 0 ? rows.count : 1);

        while (vxc_rows_next(&rows, &key, &value)) {
            (void)json_array_append_new(q->rows, tagged_value_to_json(value, size_max));
        }
        web_ui_json_add_number(q->result, "more", reply->next.data != NULL);
    } else if (reply->found && type == MAP) {
        (void)json_array_append_new(q->rows, tagged_value_to_json(reply->value, VALUE_TEXT_MAX));
    } else if (reply->found) {
        (void)snprintf(number, sizeof number, "%" PRId64, reply->number);
        (void)json_array_append_new(q->rows, json_pack("{s:s}", "text", number));
    }
}

int web_ui_read_value(struct web_ui_query *q, const struct web_ui_arguments *arguments)
{
    const int type = requested_object_type(arguments);
    const struct vxc_reply *reply;

    if (type == TYPES || type == SET || arguments->name.size == 0 ||
        (type != COUNTER && arguments->key.data == NULL)) {
        return vxc_error_set(
            q->err, VXC_EINVAL,
            "a value needs a name, and the type counter, or map or multimap and a key");
    }
    struct vxc_request request = vxc_request(types[type].get);
    int rv = web_ui_query_select_namespace(q, arguments->namespace_name);

    request.name = arguments->name;
    request.key = arguments->key;
    request.limit_rows = WEB_UI_ROWS_MAX;
    rv = rv != 0 ? rv : web_ui_query_call(q, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    add_values(q, type, reply);
    return json_array_size(q->rows) > 0
               ? 0
               : vxc_error_set(q->err, VXC_ENOTFOUND, "not found: it has expired or was removed");
}
