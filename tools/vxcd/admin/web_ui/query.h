/* Reads the state of this node for one HTTP request of the web UI.
 *
 * All reads are stale reads, so they work on every member. The number of requests to the node and
 * the size of each are limited, however much the node stores. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_QUERY_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_QUERY_H

#include "node/local/local_client.h"
#include "web_ui.h"

#include <jansson.h>

enum {
    WEB_UI_OVERVIEW_TIMEOUT_MS =
        250, /* timeout for the lists of /v1/page, which is polled every second */
    WEB_UI_VIEW_TIMEOUT_MS = 1000, /* timeout for a view; health probes wait for the same thread */
    WEB_UI_REQUESTS_MAX =
        16, /* the usual requests_max of a list; allows one request per key type */
    WEB_UI_READ_BYTES_MAX = 1 << 20, /* bytes after which a list reads no further page */
    WEB_UI_ROWS_MAX = 100            /* rows per page of the web UI */
};

struct web_ui_query {
    json_t *result; /* an object with "rows" */
    json_t *rows;
    struct vxc_local_client *client;
    uint64_t deadline_ms;
    struct vxc_error *err;     /* describes each failure */
    struct vxc_buffer scratch; /* for use by the view */
};

/* A list that concatenates the pages of one or more requests. */
struct web_ui_list_definition {
    unsigned parts;        /* the number of different requests */
    unsigned requests_max; /* most pages to read from the node */
    uint32_t rows_max;     /* no further page is read once there are this many rows */
    /* Fills in the request for part number `part`. False skips that part. */
    bool (*prepare)(struct web_ui_query *query, const struct web_ui_arguments *arguments,
                    unsigned part, struct vxc_request *request);
    /* Converts a row to JSON; NULL omits it. */
    json_t *(*convert)(struct web_ui_query *query, const struct web_ui_arguments *arguments,
                       unsigned part, struct vxc_bytes first, struct vxc_bytes second);
};

/* Close the query even if this fails. 0 or VXC_ENOMEM. */
[[nodiscard]] int web_ui_query_open(struct web_ui_query *query, struct vxc_node *node,
                                    uint64_t timeout_ms, struct vxc_error *err);
void web_ui_query_close(struct web_ui_query *query);

/* Sends the client's batch and waits for the reply to its request `number`. The batch's replies are
 * valid until the next request. `reply` may be NULL. */
[[nodiscard]] int web_ui_query_await(struct web_ui_query *query, int number,
                                     const struct vxc_reply **reply);
[[nodiscard]] int web_ui_query_call(struct web_ui_query *query, const struct vxc_request *request,
                                    const struct vxc_reply **reply);

/* Selects the namespace of later requests. VXC_ENOTFOUND if it does not exist. */
[[nodiscard]] int web_ui_query_select_namespace(struct web_ui_query *query,
                                                struct vxc_bytes namespace_name);

/* Appends the list to query->rows, from arguments->cursor. Sets "next" unless it is complete. */
[[nodiscard]] int web_ui_query_list(struct web_ui_query *query,
                                    const struct web_ui_list_definition *list,
                                    const struct web_ui_arguments *arguments);

bool web_ui_has_prefix(struct vxc_bytes name, struct vxc_bytes prefix);
bool web_ui_argument_is(struct vxc_bytes argument, const char *text);

#endif
