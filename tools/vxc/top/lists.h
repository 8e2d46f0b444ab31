/* The lists of sessions and contended locks for `vxc top`.
 *
 * They are read from the primary page by page, over a separate connection. The display does not
 * wait for them, but shows the last complete lists.
 */
#ifndef VXC_TOOLS_VXC_TOP_LISTS_H
#define VXC_TOOLS_VXC_TOP_LISTS_H

#include "base/bytes.h"
#include "base/process.h"
#include "tools/vxc/top/clients.h"

#include <poll.h>

constexpr unsigned VXC_TOP_ROWS_MAX = 200;   /* per list; more than a terminal can show */
constexpr unsigned VXC_TOP_READ_MAX = 10000; /* rows read per list and refresh */
constexpr unsigned VXC_TOP_NAME_SIZE = 128;  /* bytes; longer names are truncated */

/* A possibly truncated name of arbitrary bytes. */
struct vxc_top_name {
    uint8_t data[VXC_TOP_NAME_SIZE];
    size_t size;
    bool is_truncated;
};

struct vxc_top_process {
    struct vxc_top_name program, host;
    uint32_t pid;
};

static inline struct vxc_process vxc_top_process_of(const struct vxc_top_process *p)
{
    return (struct vxc_process){vxc_slice(p->program.data, p->program.size),
                                vxc_slice(p->host.data, p->host.size), p->pid};
}

struct vxc_top_session {
    uint64_t id, idle_ms, locks_held, locks_waiting;
    bool connected;
    struct vxc_top_name name, address;
    struct vxc_top_process process;
};

struct vxc_top_lock {
    uint64_t session, token, waiting;
    bool held;
    struct vxc_top_name name, namespace_name, owner;
    struct vxc_top_process process; /* of the holder */
};

enum vxc_top_session_order {
    VXC_TOP_BY_LOCKS,
    VXC_TOP_BY_IDLE,
    VXC_TOP_BY_NAME,
    VXC_TOP_ORDERS_COUNT
};

/* The top rows of both lists, sorted. */
struct vxc_top_list_results {
    struct vxc_top_session sessions[VXC_TOP_ROWS_MAX];
    struct vxc_top_lock locks[VXC_TOP_ROWS_MAX]; /* longest queue first */
    size_t sessions_count, locks_count;
    bool is_partial; /* some rows were not read or did not fit */
};

struct vxc_top_lists;

/* Copies `endpoints`. `namespace_filter` (borrowed) is the namespace to show, or NULL for all.
 * Returns NULL if out of memory. */
struct vxc_top_lists *vxc_top_lists_new(const char *endpoints, const char *namespace_filter);
void vxc_top_lists_free(struct vxc_top_lists *lists);
/* Starts a refresh, unless one is in progress. */
void vxc_top_lists_refresh(struct vxc_top_lists *lists, enum vxc_top_session_order order,
                           enum vxc_top_client_order client_order);
/* Handles received responses. Returns true if no refresh is in progress. */
bool vxc_top_lists_dispatch(struct vxc_top_lists *lists);
/* Returns the descriptor and events to poll. Lowers *timeout_ms (-1 = none) to the client's
 * timeout. */
struct pollfd vxc_top_lists_poll(const struct vxc_top_lists *lists, int64_t *timeout_ms);
/* The number of responses received so far. */
uint64_t vxc_top_lists_response_count(const struct vxc_top_lists *lists);
/* The last complete lists, and the error of the last refresh ("" if it succeeded). */
const struct vxc_top_list_results *vxc_top_lists_results(const struct vxc_top_lists *lists);
const char *vxc_top_lists_error(const struct vxc_top_lists *lists);
/* The connections to the primary in the filtered namespace (clients.h). They are read here only for
 * a tenant, who cannot see them from the default namespace, in which the members are polled. */
const struct vxc_buffer *vxc_top_lists_connections(const struct vxc_top_lists *lists);

#endif
