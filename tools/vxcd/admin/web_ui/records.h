/* Converts locks, sessions and connections to JSON. Fields that are empty or 0 are omitted. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_RECORDS_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_RECORDS_H

#include "vxc/client.h"
#include "wire/message.h"

#include <jansson.h>

enum {
    WEB_UI_WAITERS_MAX = 12, /* waiters listed per lock; the others are only counted */
    WEB_UI_CLIENTS_MAX = 30  /* connections per member, for each of the two sort orders */
};

json_t *web_ui_lock_to_json(const struct vxc_msg_lock_info *lock);
json_t *web_ui_session_to_json(const struct vxc_msg_session_info *session);

/* Requests the first page of sessions. Only the primary knows which are connected. */
struct vxc_request web_ui_sessions_request(void);
json_t *web_ui_sessions_to_json(const struct vxc_reply *reply);

/* Requests a node's busiest connections, by request rate or byte rate. web_ui_set_clients() sets
 * "clients" or "clients_error" of `member` from the first reply; web_ui_merge_clients() adds the
 * second. */
struct vxc_request web_ui_clients_request(bool by_bytes);
void web_ui_set_clients(json_t *member, const struct vxc_reply *reply);
void web_ui_merge_clients(json_t *member, const struct vxc_reply *reply);
/* Whether the member denied the request. */
bool web_ui_client_list_was_refused(const json_t *member);

#endif
