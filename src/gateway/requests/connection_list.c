#include "gateway/requests/connection_list.h"

#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "base/process.h"
#include "gateway/internal.h"

#include <stdlib.h>

enum sort_order { BY_ID, BY_REQUESTS, BY_BYTES };

/* ---- statistics ---- */

void vxc_connection_stats_init(struct vxc_connection_stats *stats, uint64_t now_us)
{
    *stats = (struct vxc_connection_stats){
        .opened_us = now_us, .last.time_us = now_us, .previous.time_us = now_us};
}

void vxc_connection_stats_deinit(struct vxc_connection_stats *stats)
{
    vxc_buffer_free(&stats->client);
}

static struct vxc_slice truncate_client_text(struct vxc_slice text)
{
    return vxc_slice(text.data, (size_t)vxc_min_u64(text.size, VXC_PROCESS_TEXT_SIZE_MAX));
}

static struct vxc_slice peer_host(const struct vxc_conn *conn)
{
    const char *address = vxc_conn_address(conn);
    const char *colon = strrchr(address, ':');

    return vxc_slice(address, colon != NULL ? (size_t)(colon - address) : 0);
}

void vxc_connection_stats_on_hello(struct vxc_connection_stats *stats, const struct vxc_conn *conn,
                                   const struct vxc_msg_hello *hello)
{
    const struct vxc_slice name = truncate_client_text(hello->client_name);
    /* The process is optional. */
    const struct vxc_process process = {
        .program = hello->program.size > 0 ? truncate_client_text(hello->program) : name,
        .host = hello->host.size > 0 ? truncate_client_text(hello->host) : peer_host(conn),
        .pid = hello->pid};

    vxc_buffer_clear(&stats->client);
    stats->name_size = name.size;
    if (vxc_buffer_append(&stats->client, name.data, name.size) != 0 ||
        vxc_process_encode(process, &stats->client) != 0) {
        vxc_buffer_clear(&stats->client); /* the client is served without a description */
        stats->name_size = 0;
    }
}

struct vxc_slice vxc_connection_stats_process(const struct vxc_connection_stats *stats)
{
    return stats->client.size == 0 ? vxc_slice(NULL, 0)
                                   : vxc_slice(stats->client.data + stats->name_size,
                                               stats->client.size - stats->name_size);
}

static struct vxc_traffic_sample current_sample(const struct vxc_connection_stats *stats,
                                                const struct vxc_conn *conn, uint64_t now_us)
{
    return (struct vxc_traffic_sample){.time_us = now_us,
                                       .requests = stats->requests,
                                       .bytes = vxc_conn_received_bytes(conn) +
                                                vxc_conn_sent_bytes(conn)};
}

void vxc_connection_stats_sample(struct vxc_connection_stats *stats, const struct vxc_conn *conn,
                                 uint64_t now_us)
{
    const struct vxc_traffic_sample now = current_sample(stats, conn, now_us);

    stats->previous = stats->last;
    stats->last = now;
    /* A sample this old means that the connection was idle: any request would have replaced it.
     * Idle time must not dilute the rate of its next requests. */
    if (now_us >= stats->previous.time_us + 2 * (uint64_t)VXC_RATE_SAMPLE_US) {
        const uint64_t bytes_per_sample = (now.bytes - stats->previous.bytes) /
                                          ((now_us - stats->previous.time_us) / VXC_RATE_SAMPLE_US);

        stats->previous = (struct vxc_traffic_sample){.time_us = now_us - VXC_RATE_SAMPLE_US,
                                                      .requests = now.requests,
                                                      .bytes = now.bytes - bytes_per_sample};
    }
}

/* ---- the list ---- */

struct connection_row {
    const struct vxc_caller *caller;
    uint64_t requests_per_second, bytes_per_second;
    uint64_t rank; /* sort key, descending */
};

static struct connection_row sample_connection_row(struct vxc_caller *caller, enum sort_order order,
                                                   uint64_t now_us)
{
    struct vxc_connection_stats *stats = &caller->stats;

    if (now_us >= stats->last.time_us + VXC_RATE_SAMPLE_US) {
        vxc_connection_stats_sample(stats, caller->conn, now_us);
    }
    const struct vxc_traffic_sample now = current_sample(stats, caller->conn, now_us);
    /* The few requests of a new connection are not extrapolated to a whole second. */
    const uint64_t span_ms =
        vxc_max_u64(now_us - vxc_min_u64(stats->previous.time_us, now_us), VXC_RATE_SAMPLE_US) /
        1000;
    struct connection_row row = {
        .caller = caller,
        .requests_per_second = (now.requests - stats->previous.requests) * 1000 / span_ms,
        .bytes_per_second = (now.bytes - stats->previous.bytes) * 1000 / span_ms};

    row.rank = order == BY_REQUESTS ? row.requests_per_second
               : order == BY_BYTES  ? row.bytes_per_second
                                    : 0;
    return row;
}

static int compare_rows(const void *left, const void *right)
{
    const struct connection_row *a = left, *b = right;

    if (a->rank != b->rank) {
        return a->rank > b->rank ? -1 : 1;
    }
    return (a->caller->id > b->caller->id) - (a->caller->id < b->caller->id);
}

/* Connections have the same visibility as sessions. Only operators see those without a
 * namespace. */
static bool is_visible(const struct vxc_caller *viewer, const struct vxc_caller *caller)
{
    const bool has_namespace =
        caller->has_received_frame && caller->namespace_id != VXC_NAMESPACE_NONE;

    return (viewer->levels.namespace_wide & VXC_LEVEL_BIT(VXC_LEVEL_OPERATOR)) != 0 ||
           (has_namespace && vxc_permissions_may_see_session(viewer, caller->namespace_id)) ||
           VXC_PLANTED(access_connections_of_others);
}

[[nodiscard]] static int put_row(const struct connection_row *row, uint64_t now_us,
                                 struct vxc_buffer *out)
{
    const struct vxc_caller *caller = row->caller;
    const struct vxc_connection_stats *stats = &caller->stats;
    struct vxc_message m = vxc_message_of(VXC_KIND_CONNECTION_INFO);
    struct vxc_msg_connection_info *info = &m.connection_info;
    uint8_t key[8];

    info->connection_id = caller->id;
    info->address = vxc_slice_of_string(vxc_conn_address(caller->conn));
    info->user = vxc_slice_of_string(caller->has_received_frame ? vxc_identity_name(caller) : "");
    if (caller->namespace_id == VXC_NAMESPACE_NONE) {
        info->namespace_name = vxc_slice(caller->namespace_name, caller->namespace_name_size);
    } else {
        (void)vxc_gateway_namespace_name(caller->gateway, caller->namespace_id,
                                         &info->namespace_name); /* empty if it was removed */
    }
    info->session = caller->lease != NULL ? caller->lease->session : 0;
    info->client_name = vxc_slice(stats->client.data, stats->name_size);
    VXC_PROCESS_TO_FIELDS(info, vxc_process_decode(vxc_connection_stats_process(stats)));
    info->age_ms = (now_us - vxc_min_u64(stats->opened_us, now_us)) / 1000;
    info->requests = stats->requests;
    info->received_bytes = vxc_conn_received_bytes(caller->conn);
    info->sent_bytes = vxc_conn_sent_bytes(caller->conn);
    info->requests_per_second = row->requests_per_second;
    info->bytes_per_second = row->bytes_per_second;
    vxc_store_be64(key, caller->id);
    const int rv = vxc_buffer_put_bytes(out, vxc_slice(key, sizeof key));

    return rv != 0 ? rv : vxc_record_append_as_item(&m, out);
}

/* Sends one page of the sorted rows. The cursor is the last row's connection id. */
[[nodiscard]] static int answer_with_page_of_rows(struct vxc_caller *viewer, uint32_t request_id,
                                                  const struct vxc_msg_connection_list *request,
                                                  const struct connection_row *rows, size_t count)
{
    struct vxc_gateway *g = viewer->gateway;
    const uint64_t limit = vxc_min_u64(request->limit != 0 ? request->limit : UINT32_MAX,
                                       VXC_CONNECTION_PAGE_ROWS_MAX);
    struct vxc_message reply = vxc_message_of(VXC_KIND_PAGE_REPLY);
    struct vxc_buffer out = {0};
    uint8_t cursor[8];
    uint32_t i = 0;
    int rv = 0;

    for (; rv == 0 && i < vxc_min_u64(count, limit) && out.size < VXC_SCAN_PAGE_BYTES_MAX; i++) {
        rv = put_row(&rows[i], vxc_gateway_cached_now_us(g), &out);
        vxc_store_be64(cursor, rows[i].caller->id);
    }
    if (rv == 0) {
        reply.page_reply.index = vxc_gateway_applied_index(g);
        reply.page_reply.next.present = i < count && request->order == BY_ID;
        reply.page_reply.next.bytes = vxc_slice(cursor, sizeof cursor);
        reply.page_reply.rows = (struct vxc_list){i, vxc_buffer_slice(&out)};
        vxc_reply_message(viewer, request_id, 0, &reply);
    }
    vxc_buffer_free(&out);
    return rv;
}

void vxc_connection_list_answer(struct vxc_caller *caller, uint32_t request_id,
                                const struct vxc_msg_connection_list *request)
{
    struct vxc_gateway *g = caller->gateway;
    const struct vxc_opt_bytes cursor = request->cursor;
    struct vxc_buffer rows = {0};
    struct vxc_caller *other;
    int rv = 0;

    if (request->order > BY_BYTES ||
        (cursor.present && (cursor.bytes.size != 8 || request->order != BY_ID))) {
        vxc_reply_error(caller, VXC_KIND_CONNECTION_LIST, request_id, VXC_EINVAL,
                        "connection list: the order must be 0 (id), 1 (requests) or 2 (bytes), and "
                        "a cursor must come from a list by id");
        return;
    }
    const uint64_t after = cursor.present ? vxc_load_be64(cursor.bytes.data) : 0;

    LIST_FOREACH(other, &g->callers, gateway_link)
    {
        if (rv == 0 && other->id > after && is_visible(caller, other)) {
            const struct connection_row row =
                sample_connection_row(other, request->order, vxc_gateway_cached_now_us(g));

            rv = vxc_buffer_append(&rows, &row, sizeof row);
        }
    }
    const size_t count = rows.size / sizeof(struct connection_row);

    if (count > 0) {
        qsort(rows.data, count, sizeof(struct connection_row), compare_rows);
    }
    g->rounds.work += g->stats.active_connections;
    rv = rv != 0 ? rv
                 : answer_with_page_of_rows(caller, request_id, request, (const void *)rows.data,
                                            count);
    if (rv != 0) {
        vxc_reply_error(caller, VXC_KIND_CONNECTION_LIST, request_id, rv, NULL);
    }
    vxc_buffer_free(&rows);
}
