#include "tools/vxc/transfer/source.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/system/clock.h"
#include "client/payload/payload.h"
#include "fsm/fsm.h"
#include "storage/state/table/table.h"
#include "tools/inspect/value.h"
#include "tools/vxc/snapshot/snapshot.h"
#include "tools/vxc/text/text.h"
#include "wire/codec.h"

enum {
    NUMBER_SIZE = 8,           /* bytes of a counter, or of the expiry time before a value */
    CLEAN_BYTES = 8 * VXC_MIB, /* row cache size; each row is read only once */
};

/* The operations for each object type: requests to a node, and queries of a local state machine. */
static const struct {
    int list_call, scan_call;
    uint16_t list_op, scan_op, size_op;
} kinds[] = {
    [VXC_ENTRY_OF_MAP] = {VXC_CALL_MAP_LIST, VXC_CALL_MAP_SCAN, VXC_OP_MAP_LIST, VXC_OP_MAP_SCAN,
                          VXC_OP_MAP_SIZE},
    [VXC_ENTRY_OF_SET] = {VXC_CALL_SET_LIST, VXC_CALL_SET_SCAN, VXC_OP_SET_LIST, VXC_OP_SET_SCAN,
                          VXC_OP_SET_SIZE},
    [VXC_ENTRY_OF_MULTIMAP] = {VXC_CALL_MULTIMAP_LIST, VXC_CALL_MULTIMAP_SCAN, VXC_OP_MULTIMAP_LIST,
                               VXC_OP_MULTIMAP_SCAN, VXC_OP_MULTIMAP_SIZE},
    [VXC_ENTRY_OF_COUNTERS] = {.list_call = VXC_CALL_COUNTER_LIST, .list_op = VXC_OP_COUNTER_LIST},
};

struct paged_read {
    struct vxc_source *source;
    enum vxc_entry_kind kind;
    bool is_list;
    struct vxc_slice name;
    void *data;
    vxc_source_row_cb on_row;
    struct vxc_buffer prefix;
    struct vxc_buffer cursor; /* empty before the first page and after the last */
};

/* ---- opening ---- */

[[nodiscard]] static int fail_missing(const struct vxc_source *s, const char *what,
                                      struct vxc_slice name)
{
    struct vxc_buffer shown = {0};
    int status;

    if (vxc_text_escape(&shown, name) != VXC_OK || vxc_buffer_put_u8(&shown, 0) != VXC_OK) {
        vxc_buffer_free(&shown);
        return vxc_cli_fail_code(s->cli, VXC_ENOMEM, "");
    }
    status = vxc_cli_fail(s->cli, VXC_EXIT_FALSE, "the snapshot has no %s \"%.200s\"%s", what,
                          (const char *)shown.data,
                          strcmp(what, "namespace") == 0 ? "" : " in this namespace (see -n)");
    vxc_buffer_free(&shown);
    return status;
}

[[nodiscard]] static int query(struct vxc_source *s, struct vxc_command *command,
                               struct vxc_result *result)
{
    struct vxc_error err = {0};

    command->namespace_id = s->namespace_id;
    vxc_fsm_query(s->fsm, command, result);
    if (vxc_table_error(s->table, &err) != VXC_OK) {
        return vxc_cli_fail_code(s->cli, err.code, err.text);
    }
    return result->code != VXC_OK ? vxc_cli_fail_code(s->cli, result->code, result->text) : 0;
}

[[nodiscard]] static int open_snapshot(struct vxc_source *s)
{
    const char *namespace_name = s->cli->value[VXC_OPTION_NAMESPACE];
    struct vxc_command find = {
        .op = VXC_OP_NAMESPACE_FIND,
        .name = vxc_slice_of_string(namespace_name != NULL ? namespace_name : "")};
    struct vxc_error err = {0};
    struct vxc_result result;
    int rv = vxc_snapshot_unpack_argument(s->cli, s->cli->value[VXC_OPTION_SNAPSHOT], &s->view);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_table_create(s->view.store, CLEAN_BYTES, &s->table);
    rv = rv != 0 ? rv : vxc_fsm_create(s->table, &s->fsm, &err);
    if (rv != 0) {
        return vxc_cli_fail_code(s->cli, rv, err.text);
    }
    s->cluster_ms = vxc_fsm_time_ms(s->fsm);
    rv = query(s, &find, &result);
    s->namespace_id = (uint64_t)result.number;
    return rv == 0 && !result.found ? fail_missing(s, "namespace", find.name) : rv;
}

int vxc_source_open(struct vxc_cli *cli, struct vxc_source *s)
{
    *s = (struct vxc_source){.cli = cli};
    return vxc_cli_has(cli, VXC_OPTION_SNAPSHOT) ? open_snapshot(s) : 0;
}

void vxc_source_close(struct vxc_source *s)
{
    vxc_fsm_free(s->fsm);
    vxc_table_free(s->table);
    vxc_snapshot_unpacked_close(&s->view);
}

int vxc_source_require_object(struct vxc_source *s, enum vxc_entry_kind kind, struct vxc_slice name)
{
    struct vxc_command size = {.op = kinds[kind].size_op, .name = name};
    struct vxc_result result;
    int rv;

    if (s->fsm == NULL) {
        return 0;
    }
    rv = query(s, &size, &result);
    return rv == 0 && !result.found ? fail_missing(s, vxc_entry_type_name(kind), name) : rv;
}

/* ---- prefixes ---- */

bool vxc_source_next_prefix(const struct vxc_cli *cli, bool for_keys, unsigned *position,
                            struct vxc_buffer *prefix)
{
    /* The type tags of keys that can be typed as text, in key order. The leading NUL stands for the
     * prefix without a tag. */
    static const char tags[] = "\0BabdfhijlUsty";
    const char *text = cli->value[VXC_OPTION_PREFIX] != NULL ? cli->value[VXC_OPTION_PREFIX] : "";
    const bool is_decoded = for_keys && (cli->out.terminal || vxc_cli_has(cli, VXC_OPTION_TYPE));

    while (*position < (is_decoded ? sizeof tags - 1 : 1)) {
        const int rv = vxc_value_key_prefix(tags[(*position)++], vxc_slice_of_string(text), prefix);

        if (rv == VXC_ENOMEM) {
            vxc_fatal("out of memory while reading --prefix");
        }
        if (rv == VXC_OK) {
            return true;
        }
    }
    return false;
}

/* ---- rows ---- */

/* Passes a row to the callback. Its expiry time becomes a remaining TTL, because the importing
 * cluster has a different clock. */
[[nodiscard]] static int emit_row(const struct paged_read *w, struct vxc_slice first,
                                  struct vxc_slice second)
{
    const struct vxc_source *s = w->source;
    struct vxc_source_row row = {.key = first, .value = second};

    if (!vxc_slice_has_prefix(first, vxc_buffer_slice(&w->prefix))) {
        return 0;
    }
    if (w->kind == VXC_ENTRY_OF_COUNTERS && second.size >= NUMBER_SIZE) {
        row.number = (int64_t)vxc_load_u64(second.data);
    } else if (w->kind == VXC_ENTRY_OF_MAP && !w->is_list && second.size >= NUMBER_SIZE) {
        const uint64_t expires_ms = vxc_load_u64(second.data);
        const uint64_t now_ms =
            s->cluster_ms + (s->sampled_ms == 0 ? 0 : vxc_clock_now_ms() - s->sampled_ms);

        if (expires_ms != 0 && expires_ms <= now_ms) {
            return 0; /* expired, but not removed yet */
        }
        row.ttl_ms = expires_ms == 0 ? 0 : expires_ms - now_ms;
        row.value = vxc_slice(second.data + NUMBER_SIZE, second.size - NUMBER_SIZE);
    }
    return w->on_row(w->data, &row);
}

[[nodiscard]] static int save_cursor(struct paged_read *w, const void *data, size_t size)
{
    vxc_buffer_clear(&w->cursor);
    return data != NULL && vxc_buffer_append(&w->cursor, data, size) != VXC_OK
               ? vxc_cli_fail_code(w->source->cli, VXC_ENOMEM, "")
               : 0;
}

/* ---- pages of a snapshot ---- */

[[nodiscard]] static int read_snapshot_page(struct paged_read *w)
{
    static const int64_t what[] = {[VXC_ENTRY_OF_MAP] = VXC_SCAN_TIMED_ENTRIES,
                                   [VXC_ENTRY_OF_SET] = VXC_SCAN_KEYS,
                                   [VXC_ENTRY_OF_MULTIMAP] = VXC_SCAN_ENTRIES};
    const bool has_pairs = w->is_list || w->kind != VXC_ENTRY_OF_SET;
    struct vxc_command command = {.op =
                                      w->is_list ? kinds[w->kind].list_op : kinds[w->kind].scan_op,
                                  .a = w->is_list ? 0 : what[w->kind],
                                  .name = w->name,
                                  .key = vxc_buffer_slice(&w->cursor),
                                  .value = vxc_buffer_slice(&w->prefix)};
    struct vxc_slice first, second = {0};
    struct vxc_buffer page = {0}; /* a copy: the callback may make another query */
    struct vxc_result result;
    struct vxc_list list = {0};
    int rv = query(w->source, &command, &result);

    rv = rv != 0 ? rv : save_cursor(w, result.next.data, result.next.size);
    if (rv == 0) {
        int code = vxc_buffer_append(&page, result.value.data, result.value.size);

        code = code != 0 ? code : vxc_list_read_items(vxc_buffer_slice(&page), &list);
        rv = code != 0 ? vxc_cli_fail_code(w->source->cli, code, "") : 0;
    }
    while (rv == 0 && vxc_list_next_item(&list, &first) &&
           (!has_pairs || vxc_list_next_item(&list, &second))) {
        rv = emit_row(w, first, second);
    }
    vxc_buffer_free(&page);
    return rv;
}

/* ---- pages of the cluster ---- */

[[nodiscard]] static int read_cluster_time(struct vxc_source *s)
{
    const struct vxc_request request = vxc_request(VXC_CALL_STATUS);
    struct vxc_reply reply;
    const int rv = vxc_cli_call(s->cli, &request, &reply);

    if (rv == 0) {
        json_t *status = json_loadb(reply.value.data, reply.value.size, JSON_ALLOW_NUL, NULL);

        s->cluster_ms = (uint64_t)json_integer_value(json_object_get(status, "cluster_time_ms"));
        s->sampled_ms = vxc_clock_now_ms();
        json_decref(status);
    }
    return rv;
}

[[nodiscard]] static int read_cluster_page(struct paged_read *w)
{
    struct vxc_source *s = w->source;
    struct vxc_request request =
        vxc_request(w->is_list ? kinds[w->kind].list_call : kinds[w->kind].scan_call);
    struct vxc_bytes first, second;
    struct vxc_reply reply, page;
    int rv;

    if (!w->is_list) {
        request.name = vxc_bytes_of(w->name);
        request.limit_bytes = VXC_SCAN_PAGE_BYTES_MAX;
        request.what = w->kind == VXC_ENTRY_OF_MAP ? VXC_ROWS_TIMED_ENTRIES : VXC_ROWS_ENTRIES;
    }
    vxc_request_set_prefix(&request, vxc_buffer_slice(&w->prefix));
    request.cursor = vxc_bytes(w->cursor.data, w->cursor.size);
    rv = request.what == VXC_ROWS_TIMED_ENTRIES && s->sampled_ms == 0 ? read_cluster_time(s) : 0;
    rv = rv != 0 ? rv : vxc_cli_call(s->cli, &request, &reply);
    if (rv != 0) {
        return rv;
    }
    page = s->cli->last_reply; /* take ownership: the callback may make another call */
    s->cli->last_reply = (struct vxc_reply){0};
    rv = save_cursor(w, reply.next.data, reply.next.size);
    while (rv == 0 && vxc_rows_next(&reply.rows, &first, &second)) {
        rv = emit_row(w, vxc_slice_of(first), vxc_slice_of(second));
    }
    vxc_reply_free(&page);
    return rv;
}

/* ---- all pages ---- */

[[nodiscard]] static int read_all_pages(struct paged_read *w)
{
    unsigned position = 0;
    int rv = 0;

    while (rv == 0 && vxc_source_next_prefix(w->source->cli, !w->is_list, &position, &w->prefix)) {
        do {
            rv = w->source->fsm != NULL ? read_snapshot_page(w) : read_cluster_page(w);
        } while (rv == 0 && w->cursor.size > 0);
    }
    vxc_buffer_free(&w->prefix);
    vxc_buffer_free(&w->cursor);
    return rv == VXC_SOURCE_STOP ? 0 : rv;
}

int vxc_source_list(struct vxc_source *source, enum vxc_entry_kind kind, void *data,
                    vxc_source_row_cb on_row)
{
    return read_all_pages(&(struct paged_read){
        .source = source, .kind = kind, .is_list = true, .data = data, .on_row = on_row});
}

int vxc_source_scan(struct vxc_source *source, enum vxc_entry_kind kind, struct vxc_slice name,
                    void *data, vxc_source_row_cb on_row)
{
    return read_all_pages(&(struct paged_read){
        .source = source, .kind = kind, .name = name, .data = data, .on_row = on_row});
}
