/* Polls the members of a cluster for their status, for vxc and the web UI.
 *
 * Every node has its own connection and all are polled concurrently, so a node that hangs does not
 * delay the others. The caller sends requests, waits with poll() and dispatches, on one thread. */
#ifndef VXC_TOOLS_INSPECT_STATUS_POLL_H
#define VXC_TOOLS_INSPECT_STATUS_POLL_H

#include "base/limits.h"
#include "client/connection/endpoint.h"
#include "client/connection/pin.h"
#include "client/failure.h"
#include "node/diagnosis/diagnosis.h"

#include <jansson.h>
#include <poll.h>

constexpr unsigned VXC_SHOWN_MEMBERS_MAX = 64; /* further members are not shown */
constexpr unsigned VXC_MEMBER_ADDRESS_SIZE = VXC_MEMBER_ADDRESS_SIZE_MAX + 1; /* bytes with NUL */
constexpr unsigned VXC_STATUS_POLL_MAX = VXC_SHOWN_MEMBERS_MAX + VXC_ENDPOINTS_MAX; /* rows */

/* Rows move when the poller is sorted or a row is removed. */
struct vxc_status_poll_row {
    void *data;  /* for the caller; see free_data */
    uint64_t id; /* 0 = unknown: an endpoint that has not responded and is in no member list */
    char address[VXC_MEMBER_ADDRESS_SIZE];
    json_t *status; /* owned; NULL = no response yet, or the last request failed */
    /* owned; `status` parsed for the health rules; NULL if `status` is */
    struct vxc_status *parsed;
    uint64_t sampled_ms;          /* when `status` was requested, by vxc_clock_now_ms() */
    struct vxc_error err;         /* why the last request failed */
    enum vxc_failure_cause cause; /* the cause of `err` */
    uint64_t requested_ms;        /* when the last request was sent */
    bool is_other_cluster;        /* the address of a member leads to a node of another cluster */
    bool is_indirect;             /* the status did not come from the node's advertised address */
    uint64_t responses;           /* received from the node so far, hellos included */
    struct vxc_client *client;    /* owned; NULL = not connected */
    /* private */
    bool must_reconnect; /* the next request replaces the client */
    bool is_pending;
    size_t submitted; /* requests of vxc_status_poll_submit() that are in flight */
    uint64_t responded_ms;
    bool has_new_hello; /* a hello arrived since the last status */
};

struct vxc_status_poll {
    const char *endpoints;          /* borrowed; the addresses that the user specified */
    struct vxc_cluster_pin cluster; /* every other address must lead to this cluster */
    const char *client_name;
    uint64_t timeout_ms; /* of each request */
    /* Keep connections open between requests, and fail a node as soon as its connection closes. */
    bool is_continuous;
    void (*free_data)(void *data); /* called for each removed row; may be NULL */
    /* Sets the credentials of each new client; NULL = use the environment. */
    int (*configure)(struct vxc_client *client);
    struct vxc_status_poll_row rows[VXC_STATUS_POLL_MAX]; /* sorted by id, unknown ids last */
    size_t count;
    /* private */
    /* the row whose client is running callbacks, or NULL */
    struct vxc_status_poll_row *dispatching;
};

/* Appends a row. Returns NULL if the poller is full. */
struct vxc_status_poll_row *vxc_status_poll_add(struct vxc_status_poll *poller, uint64_t id,
                                                const char *address);
/* Appends a row for each endpoint that has none. */
void vxc_status_poll_add_endpoints(struct vxc_status_poll *poller);
void vxc_status_poll_remove(struct vxc_status_poll *poller, size_t index);
void vxc_status_poll_sort(struct vxc_status_poll *poller);
/* Removes all rows. */
void vxc_status_poll_free(struct vxc_status_poll *poller);

/* Replaces the row's status with a response. If that is invalid, clears the status and returns
 * false. */
bool vxc_status_poll_set_status(struct vxc_status_poll_row *row, struct vxc_slice json);

/* Whether the user specified this address. */
bool vxc_status_poll_is_endpoint(const struct vxc_status_poll *poller, const char *address);

/* Requests the node's status unless a request is in flight. Returns 0, or a VXC_E* code that is
 * also recorded in the row. */
[[nodiscard]] int vxc_status_poll_request(struct vxc_status_poll *poller,
                                          struct vxc_status_poll_row *row);
/* Sends a stale read on the row's connection, with the poller's timeout. Send it before
 * vxc_status_poll_request(), which reports a failure of the connection. on_reply runs at most once,
 * during a dispatch, and not if the connection is replaced first. Returns 0 or a VXC_E* code. */
typedef void (*vxc_status_poll_reply_cb)(struct vxc_status_poll_row *row,
                                         const struct vxc_reply *reply);
[[nodiscard]] int vxc_status_poll_submit(struct vxc_status_poll *poller,
                                         struct vxc_status_poll_row *row,
                                         struct vxc_request request,
                                         vxc_status_poll_reply_cb on_reply);
/* Processes responses and timeouts without blocking. */
void vxc_status_poll_dispatch(struct vxc_status_poll *poller);
/* Whether any request is in flight. */
bool vxc_status_poll_is_waiting(const struct vxc_status_poll *poller);
/* Fills `fds` (one per row at most) for poll() and lowers *timeout_ms (-1 = none) as needed. */
nfds_t vxc_status_poll_fds(const struct vxc_status_poll *poller, struct pollfd *fds,
                           int64_t *timeout_ms);
/* If the row is an endpoint that has responded, records its cluster id, which other nodes must
 * match. */
void vxc_status_poll_learn_cluster_id(struct vxc_status_poll *poller,
                                      struct vxc_status_poll_row *row);
/* Closes the connection and cancels its requests. The row keeps its status and error. */
void vxc_status_poll_disconnect(struct vxc_status_poll_row *row);

/* A numeric field of a status, for display; 0 if missing. */
uint64_t vxc_status_number(const json_t *status, const char *name);

#endif
