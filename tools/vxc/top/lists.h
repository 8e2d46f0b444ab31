/* The sessions of all clients, and the locks that somebody waits for, for `vxc top`.
 *
 * They are read from the primary page by page, over a connection of their own. The display does not
 * wait for them, and shows the last complete lists. */
#ifndef VXC_TOOLS_VXC_TOP_LISTS_H
#define VXC_TOOLS_VXC_TOP_LISTS_H

#include "base/bytes.h"
#include "base/process.h"
#include "tools/vxc/top/clients.h"

#include <poll.h>

#define VXC_TOP_ROWS_MAX  200u   /* of each list; no terminal has more lines */
#define VXC_TOP_READ_MAX  10000u /* rows that one look reads at most */
#define VXC_TOP_NAME_SIZE 128u   /* bytes; more of a name is not shown */

/* The beginning of a name, which may be any bytes. */
struct vxc_top_name {
    uint8_t data[VXC_TOP_NAME_SIZE];
    size_t size;
    bool cut;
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
    struct vxc_top_name name, place, owner; /* place: its namespace */
    struct vxc_top_process process;         /* of the holder */
};

enum vxc_top_order { VXC_TOP_BY_LOCKS, VXC_TOP_BY_IDLE, VXC_TOP_BY_NAME, VXC_TOP_ORDERS_COUNT };

/* The first ones in their order. */
struct vxc_top_page {
    struct vxc_top_session sessions[VXC_TOP_ROWS_MAX];
    struct vxc_top_lock locks[VXC_TOP_ROWS_MAX]; /* the longest queue first */
    size_t sessions_count, locks_count;
    bool is_part; /* there are more than were read, or than have room here */
};

struct vxc_top_lists;

/* NULL = out of memory. The endpoints are copied. `only`: the one namespace to show, borrowed; NULL
 * = all. */
struct vxc_top_lists *vxc_top_lists_new(const char *endpoints, const char *only);
void vxc_top_lists_free(struct vxc_top_lists *lists);
/* Begins to read, unless it does already. `is_upgraded`: the primary reports each session's
 * namespace. */
void vxc_top_lists_ask(struct vxc_top_lists *lists, enum vxc_top_order order,
                       enum vxc_top_client_order client_order, bool is_upgraded);
/* Handles what has come; true when nothing is under way. */
bool vxc_top_lists_turn(struct vxc_top_lists *lists);
/* What poll() has to wait for. Lowers *timeout_ms (-1 = none) to what the client needs. */
struct pollfd vxc_top_lists_poll(const struct vxc_top_lists *lists, int64_t *timeout_ms);
/* Answers that servers gave to these lists so far. */
uint64_t vxc_top_lists_answers(const struct vxc_top_lists *lists);
/* The last lists that were whole, and why there are no newer ones ("" = they are new). */
const struct vxc_top_page *vxc_top_lists_page(const struct vxc_top_lists *lists);
const char *vxc_top_lists_why(const struct vxc_top_lists *lists);
/* The connections to the primary in the namespace `only` (clients.h). They are read here only
 * for a tenant, who cannot see them from the default namespace, in which the members are polled. */
const struct vxc_buffer *vxc_top_lists_connections(const struct vxc_top_lists *lists);

#endif
