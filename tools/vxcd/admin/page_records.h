/* Locks, sessions and connections as JSON. Members that are empty or 0 are omitted. */
#ifndef VXC_TOOLS_VXCD_PAGE_RECORDS_H
#define VXC_TOOLS_VXCD_PAGE_RECORDS_H

#include "vxc/client.h"
#include "wire/message.h"

#include <jansson.h>

enum {
    PAGE_WAITERS_MAX = 12, /* named per lock; the others are counted */
    PAGE_CLIENTS_MAX = 30  /* connections per member, for each of the two orders */
};

json_t *page_lock(const struct vxc_msg_lock_info *lock);
json_t *page_session(const struct vxc_msg_session_info *session);

/* The first sessions. Every node has them, but only the primary knows which are connected. */
struct vxc_request page_sessions_request(void);
json_t *page_sessions(const struct vxc_reply *reply);

/* The busiest connections of a node. The reply for the order by requests sets "clients" of
 * `member`, or else "clients_error"; the reply for the order by bytes adds to it. */
struct vxc_request page_clients_request(bool by_bytes);
void page_set_clients(json_t *member, const struct vxc_reply *reply);
void page_merge_clients(json_t *member, const struct vxc_reply *reply);
/* Whether the member has denied the request, or runs a release without it. */
bool page_clients_are_refused(const json_t *member);

#endif
