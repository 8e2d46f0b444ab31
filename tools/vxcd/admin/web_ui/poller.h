/* Runs the status poller on a thread, while the web UI has viewers.
 *
 * The thread starts with the first request for the web UI's overview and exits
 * WEB_UI_POLLER_IDLE_MS after the last one. It connects to the other members with this node's
 * certificate, and with the token of a current viewer if there is one. Like the signal handlers, it
 * exists once per process.
 */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_POLLER_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_POLLER_H

#include "node/diagnosis/diagnosis.h"
#include "query.h"

#include <jansson.h>

enum {
    WEB_UI_POLLER_INTERVAL_MS = 500, /* minimum interval between two polls of a member */
    WEB_UI_POLLER_WAIT_MS = 60,      /* how long a viewer waits for members that responded before */
    WEB_UI_POLLER_TIMEOUT_MS = 1500, /* per request */
    WEB_UI_POLLER_AGE_MS_MAX = 3000, /* older responses are not shown */
    WEB_UI_POLLER_IDLE_MS = 5000     /* the thread exits after this time without viewers */
};

/* `tls` is the directory of the node's certificate, or "" for plaintext; it is copied. As for any
 * client, VERTX_CLUSTER_TLS_NAME overrides the name that the members' certificates must have. */
void web_ui_poller_init(const char *tls);
void web_ui_poller_deinit(void); /* joins the thread */

/* Adds "figures" (stats.h) and "clients" (records.h) to each of `members` except
 * `own_id`, or "why" if it has no status. The primary also gets "sessions". Member i's current
 * status is copied to statuses[i] and set in nodes[i]. Call from one thread at a time. */
void web_ui_poller_add_results(json_t *members, uint64_t own_id, const struct web_ui_viewer *viewer,
                               struct vxc_status *statuses, struct vxc_polled_node *nodes);

#endif
