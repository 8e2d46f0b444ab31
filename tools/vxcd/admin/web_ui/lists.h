/* The web UI's lists of locks, application nodes and event bus addresses. */
#ifndef VXC_TOOLS_VXCD_ADMIN_WEB_UI_LISTS_H
#define VXC_TOOLS_VXCD_ADMIN_WEB_UI_LISTS_H

#include "query.h"

/* Adds "locks" and "sessions" to the overview `data`, and "clients" to this node's `member`, which
 * may be NULL. A list that the node does not provide in time is omitted. */
void web_ui_add_overview_lists(struct vxc_node *node, json_t *data, json_t *member);

/* The held locks of all namespaces, first those with waiters. Arguments: prefix. */
[[nodiscard]] int web_ui_list_locks(struct web_ui_query *query,
                                    const struct web_ui_arguments *arguments);
/* The sessions that have a node entry. Arguments: namespace (absent = all). */
[[nodiscard]] int web_ui_list_nodes(struct web_ui_query *query,
                                    const struct web_ui_arguments *arguments);
/* Addresses with their consumers. Arguments: namespace, prefix, key (only this node's). */
[[nodiscard]] int web_ui_list_addresses(struct web_ui_query *query,
                                        const struct web_ui_arguments *arguments);

#endif
