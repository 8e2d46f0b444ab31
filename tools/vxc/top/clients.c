/* Allocation failures in this file only shorten the list. */
#include "tools/vxc/top/clients.h"

#include "client/payload/payload.h"
#include "client/self.h"

#include <stdlib.h>

struct vxc_request vxc_top_clients_request(enum vxc_top_client_order order)
{
    struct vxc_request request = vxc_request(VXC_CALL_CONNECTION_LIST);

    request.what =
        order == VXC_TOP_BY_BYTES ? VXC_CONNECTIONS_BY_BYTES : VXC_CONNECTIONS_BY_REQUESTS;
    return request;
}

void vxc_top_clients_store(struct vxc_buffer *records, const struct vxc_reply *reply)
{
    struct vxc_rows rows = reply->rows;
    struct vxc_bytes id, record;

    vxc_buffer_clear(records);
    while (reply->code == 0 && vxc_rows_next(&rows, &id, &record)) {
        (void)vxc_buffer_put_bytes(records, vxc_slice_of(record));
    }
}

void vxc_top_clients_add(struct vxc_buffer *clients, const struct vxc_buffer *records,
                         const char *namespace_filter)
{
    char host[VXC_SELF_HOST_SIZE];
    const struct vxc_process self = vxc_describe_own_process(host);
    struct vxc_reader reader = vxc_reader(vxc_buffer_slice(records));
    struct vxc_message m;

    while (vxc_reader_ok(&reader) && vxc_reader_left(&reader) > 0 &&
           vxc_message_decode(VXC_KIND_CONNECTION_INFO, vxc_reader_bytes(&reader), &m) == 0) {
        const struct vxc_top_client client = {.info = m.connection_info, .connections = 1};

        if ((client.info.pid != self.pid || !vxc_slice_equal(client.info.host, self.host)) &&
            (namespace_filter == NULL ||
             vxc_slice_equal(client.info.namespace_name, vxc_slice_of_string(namespace_filter)))) {
            (void)vxc_buffer_append(clients, &client, sizeof client);
        }
    }
}

static int descending(uint64_t a, uint64_t b)
{
    return (a < b) - (a > b);
}

static int by_process(const void *left, const void *right)
{
    const struct vxc_msg_connection_info *a = &((const struct vxc_top_client *)left)->info;
    const struct vxc_msg_connection_info *b = &((const struct vxc_top_client *)right)->info;
    int order = vxc_slice_compare(a->host, b->host);

    order = order != 0 ? order : vxc_slice_compare(a->program, b->program);
    order = order != 0 ? order : descending(a->pid, b->pid);
    order = order != 0 ? order : vxc_slice_compare(a->user, b->user);
    if (order == 0 && a->host.size == 0) {
        /* a client that has not identified itself is known only by its address */
        order = vxc_slice_compare(a->address, b->address);
    }
    return order != 0 ? order : vxc_slice_compare(a->namespace_name, b->namespace_name);
}

static uint64_t sort_key_of(const struct vxc_top_client *client, enum vxc_top_client_order order)
{
    return order == VXC_TOP_BY_REQUESTS ? client->info.requests_per_second
           : order == VXC_TOP_BY_BYTES  ? client->info.bytes_per_second
                                        : client->connections;
}

static int by_sort_key(const void *left, const void *right)
{
    const struct vxc_top_client *a = left, *b = right;
    const int order = descending(a->rank, b->rank);

    return order != 0 ? order : by_process(a, b);
}

static void add_connection_to_client(struct vxc_top_client *sum,
                                     const struct vxc_msg_connection_info *more)
{
    sum->connections++;
    sum->info.requests += more->requests;
    sum->info.received_bytes += more->received_bytes;
    sum->info.sent_bytes += more->sent_bytes;
    sum->info.requests_per_second += more->requests_per_second;
    sum->info.bytes_per_second += more->bytes_per_second;
}

size_t vxc_top_clients_merge_and_sort(struct vxc_buffer *clients, enum vxc_top_client_order order)
{
    struct vxc_top_client *all = (void *)clients->data;
    const size_t count = clients->size / sizeof *all;
    size_t last = 0;

    if (count == 0) {
        return 0;
    }
    qsort(all, count, sizeof *all, by_process);
    for (size_t i = 1; i < count; i++) {
        if (by_process(&all[last], &all[i]) == 0) {
            add_connection_to_client(&all[last], &all[i].info);
        } else {
            all[++last] = all[i];
        }
    }
    for (size_t i = 0; i <= last; i++) {
        all[i].rank = sort_key_of(&all[i], order);
    }
    qsort(all, last + 1, sizeof *all, by_sort_key);
    return last + 1;
}
