/* The clients that `vxc top` shows: the busiest connections of all members, added up by process and
 * namespace, so that a process with a pool of connections is one row. */
#ifndef VXC_TOOLS_VXC_TOP_CLIENTS_H
#define VXC_TOOLS_VXC_TOP_CLIENTS_H

#include "vxc/client.h"
#include "wire/message.h"

enum vxc_top_client_order {
    VXC_TOP_BY_REQUESTS,
    VXC_TOP_BY_BYTES,
    VXC_TOP_BY_CONNECTIONS,
    VXC_TOP_CLIENT_ORDERS_COUNT
};

struct vxc_top_client {
    /* The first connection, with the totals and rates of all. It borrows from the records. */
    struct vxc_msg_connection_info info;
    uint64_t connections;
    uint64_t rank; /* the sort key */
};

struct vxc_request vxc_top_clients_request(enum vxc_top_client_order order);
/* Replaces `records` with the rows of the reply to vxc_top_clients_request(); an error empties
 * it. */
void vxc_top_clients_store(struct vxc_buffer *records, const struct vxc_reply *reply);

/* Appends the connections in `records` to `clients`, an array of struct vxc_top_client. Skips those
 * of this process, and those outside `namespace_filter` unless it is NULL. */
void vxc_top_clients_add(struct vxc_buffer *clients, const struct vxc_buffer *records,
                         const char *namespace_filter);
/* Merges the connections of each process and sorts the result. Returns the number of clients. */
size_t vxc_top_clients_merge_and_sort(struct vxc_buffer *clients, enum vxc_top_client_order order);

#endif
