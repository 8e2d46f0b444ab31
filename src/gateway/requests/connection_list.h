/* Per-connection statistics, and the request that lists this node's clients and their load. Nothing
 * here is replicated.
 *
 * Rates need no timer. A request or a listing takes a sample if the last one is a second old, and a
 * rate covers the time since the sample before the last.
 */
#ifndef VXC_GATEWAY_REQUESTS_CONNECTION_LIST_H
#define VXC_GATEWAY_REQUESTS_CONNECTION_LIST_H

#include "net/conn.h"
#include "wire/message.h"

/* long enough to average over a client's batches */
constexpr unsigned VXC_RATE_SAMPLE_US = 1000000;

struct vxc_traffic_sample {
    uint64_t time_us;
    uint64_t requests;
    uint64_t bytes; /* received and sent */
};

struct vxc_connection_stats {
    uint64_t requests;
    struct vxc_traffic_sample last, previous;
    uint64_t opened_us;
    struct vxc_buffer client; /* from the hello: the client name, then the encoded process */
    size_t name_size;
};

struct vxc_caller;

void vxc_connection_stats_init(struct vxc_connection_stats *stats, uint64_t now_us);
void vxc_connection_stats_deinit(struct vxc_connection_stats *stats);
void vxc_connection_stats_on_hello(struct vxc_connection_stats *stats, const struct vxc_conn *conn,
                                   const struct vxc_msg_hello *hello);
/* The encoded process (base/process.h), borrowed; size 0 without a hello. */
struct vxc_slice vxc_connection_stats_process(const struct vxc_connection_stats *stats);

void vxc_connection_stats_sample(struct vxc_connection_stats *stats, const struct vxc_conn *conn,
                                 uint64_t now_us);

static inline void vxc_connection_stats_on_request(struct vxc_connection_stats *stats,
                                                   const struct vxc_conn *conn, uint64_t now_us)
{
    if (now_us >= stats->last.time_us + VXC_RATE_SAMPLE_US) {
        vxc_connection_stats_sample(stats, conn, now_us);
    }
    stats->requests++;
}

void vxc_connection_list_answer(struct vxc_caller *caller, uint32_t request_id,
                                const struct vxc_msg_connection_list *request);

#endif
