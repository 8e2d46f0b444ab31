/* Polls the members of a cluster for their status.
 *
 * Every node has its own connection and all are polled concurrently, so a node that hangs does not
 * delay the others. Most commands poll once, with vxc_census_take() or vxc_census_ask(). `vxc top`
 * keeps its census open and drives it from its own loop with the functions under "polling". */
#ifndef VXC_TOOLS_STATUS_CENSUS_H
#define VXC_TOOLS_STATUS_CENSUS_H

#include "client/endpoint.h"
#include "client/failure.h"
#include "client/pin.h"
#include "node/diagnosis/diagnosis.h"
#include "tools/vxc/members.h"

#include <jansson.h>
#include <poll.h>

#define VXC_CENSUS_MAX (VXC_SHOWN_MEMBERS_MAX + VXC_ENDPOINTS_MAX)
#define VXC_CENSUS_MS  2000u /* who has not answered by then is called unreachable */

/* Rows move when the census is sorted or a row is removed. */
struct vxc_census_row {
    void *data;  /* for the caller; see free_data */
    uint64_t id; /* 0 = not known: an endpoint without an answer, in no list of members */
    char address[VXC_MEMBER_ADDRESS_SIZE];
    json_t *status;               /* owned; NULL = no response yet, or the last request failed */
    struct vxc_status *parsed;    /* owned; the same for the health rules, and NULL with it */
    uint64_t sampled_ms;          /* when that status was requested, by vxc_clock_now_ms() */
    struct vxc_error err;         /* why the last request failed */
    enum vxc_failure_cause cause; /* of that error */
    uint64_t requested_ms;        /* when the last request was sent */
    bool is_other_cluster;        /* the address of a member leads to a node of another cluster */
    bool is_indirect;             /* the status did not come from the node's advertised address */
    uint64_t responses;           /* received from the node so far, hellos included */
    struct vxc_client *client;    /* owned; NULL = not connected */
    /* private */
    bool must_reconnect; /* the next request replaces the client */
    bool is_pending;
    uint64_t responded_ms;
    bool has_new_hello; /* since the last status */
};

struct vxc_census {
    const char *endpoints;          /* borrowed; the addresses that the user specified */
    struct vxc_cluster_pin cluster; /* every other address must lead to this cluster */
    const char *client_name;
    uint64_t timeout_ms; /* of each request */
    /* Keep connections open between requests, and fail a node as soon as its connection closes. */
    bool is_continuous;
    void (*free_data)(void *data);              /* called for each removed row; may be NULL */
    struct vxc_census_row rows[VXC_CENSUS_MAX]; /* by id, those without one last */
    size_t count;
    /* private */
    struct vxc_census_row *dispatching; /* the row whose client is running callbacks, or NULL */
};

/* ---- polling (census_poll.c) ---- */

/* Appends a row. Returns NULL if the census is full. */
struct vxc_census_row *vxc_census_add(struct vxc_census *census, uint64_t id, const char *address);
/* Appends a row for each endpoint that has none. */
void vxc_census_add_endpoints(struct vxc_census *census);
void vxc_census_remove(struct vxc_census *census, size_t index);
void vxc_census_sort(struct vxc_census *census);
/* Removes all rows. */
void vxc_census_free(struct vxc_census *census);

/* Replaces the row's status with a response. Returns false and leaves none if it is invalid. */
bool vxc_census_set_status(struct vxc_census_row *row, struct vxc_slice json);

/* Whether the user specified this address. */
bool vxc_census_is_endpoint(const struct vxc_census *census, const char *address);

/* Requests the node's status unless a request is in flight. Returns 0, or a VXC_E… code that is
 * also recorded in the row. */
int vxc_census_request(struct vxc_census *census, struct vxc_census_row *row);
/* Processes responses and timeouts without blocking. */
void vxc_census_dispatch(struct vxc_census *census);
/* Whether any request is in flight. */
bool vxc_census_is_waiting(const struct vxc_census *census);
/* Fills `fds` (VXC_CENSUS_MAX at most) for poll() and lowers *timeout_ms (-1 = none) as needed. */
nfds_t vxc_census_fds(const struct vxc_census *census, struct pollfd *fds, int64_t *timeout_ms);
/* If the row is an endpoint that has responded, other nodes must match its cluster. */
void vxc_census_learn_cluster(struct vxc_census *census, struct vxc_census_row *row);
/* Closes the connection and cancels its request. The row keeps its status and error. */
void vxc_census_disconnect(struct vxc_census_row *row);

/* ---- polling once (census.c) ---- */

/* Asks the members (none is fine: an older node has no list) and the endpoints of the run. The same
 * node is one row. Takes at most VXC_CENSUS_MS, or --timeout if that is less. Returns 0, or an exit
 * status after a message. */
int vxc_census_take(struct vxc_cli *cli, const struct vxc_members *members,
                    struct vxc_census *census);

/* Polls the endpoints of the run, and each member as soon as a response names it, so an endpoint
 * that hangs delays nothing but the end. Stops early at a row for which `is_done` (may be NULL)
 * returns true. The nodes that responded stay connected. Returns like vxc_census_take(). */
typedef bool (*vxc_census_done_cb)(const struct vxc_census_row *row, const void *data);
int vxc_census_explore(struct vxc_cli *cli, uint64_t timeout_ms, struct vxc_census *census,
                       vxc_census_done_cb is_done, const void *data);

/* After vxc_census_explore(), polls the nodes that responded again, so that each status is about
 * one round trip old. */
int vxc_census_refresh(struct vxc_cli *cli, struct vxc_census *census);

struct vxc_census_response {
    struct vxc_status parsed; /* valid if there is a status */
    struct vxc_error err;
    enum vxc_failure_cause cause;
};

/* The status of the node at this address, to be freed by json_decref(); NULL without an answer.
 * Then *response says why (may be NULL). */
json_t *vxc_census_ask(struct vxc_cli *cli, const char *address, uint64_t timeout_ms,
                       struct vxc_census_response *response);

/* A number of a status, for display; 0 when it is not there. */
uint64_t vxc_census_number(const json_t *status, const char *name);

#endif
