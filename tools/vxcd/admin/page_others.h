/* What the other members say of themselves, for as long as somebody looks.
 *
 * Each is asked for its status by a client of its own, with the certificate of this node or,
 * without TLS, with the token of the last viewer that had one. The thread that does so begins with
 * the first look and ends PAGE_OTHERS_IDLE_MS after the last one: where no page is open nobody is
 * asked. Like the signals of vxcd it exists once in a process. */
#ifndef VXC_TOOLS_VXCD_PAGE_OTHERS_H
#define VXC_TOOLS_VXCD_PAGE_OTHERS_H

#include "node/diagnosis/diagnosis.h"

#include <jansson.h>

enum {
    PAGE_OTHERS_MAX = 16,       /* members of the largest cluster */
    PAGE_OTHERS_PACE_MS = 500,  /* so old may an answer be before the member is asked again */
    PAGE_OTHERS_ANSWER_MS = 60, /* a look waits so long for members that answered the last time */
    PAGE_OTHERS_PATIENCE_MS = 1500, /* so long a member has to answer */
    PAGE_OTHERS_FRESH_MS = 3000,    /* older answers are not shown */
    PAGE_OTHERS_IDLE_MS = 5000
};

/* `tls`: the folder of the node's certificate; "" = clear text. Copied. Where nodes do not have the
 * usual name in theirs, VERTX_CLUSTER_TLS_NAME says which, as for any client. */
void page_others_begin(const char *tls);
void page_others_end(void); /* waits for the thread */

/* Adds to each member of `members`, which have "id" and "address", what it answered last as
 * "figures" (page_figures.h), or "why" there are none; to the primary also its "sessions". `own`:
 * the id of this node, which is left out. `token`: of the viewer, "" = none. From one thread at a
 * time. For member i, a current response is also copied to statuses[i] and set in nodes[i]. */
void page_others_look(json_t *members, json_int_t own, const char *token,
                      struct vxc_status *statuses, struct vxc_observation *nodes);

#endif
