/* The web UI's lists of locks, application nodes and event bus addresses. */
#ifndef VXC_TOOLS_VXCD_PAGE_LISTS_H
#define VXC_TOOLS_VXCD_PAGE_LISTS_H

#include "page_query.h"

/* Adds "locks" and "sessions" to the overview `data`, and "clients" to this node's `member`, which
 * may be NULL. A list that the node does not provide in time is omitted. */
void page_lists_add(struct vxc_node *node, json_t *data, json_t *member);

/* The held locks of all namespaces, first those with waiters. Arguments: prefix. */
int page_list_locks(struct page_query *query, const struct page_arguments *arguments);
/* The sessions that have a node entry. Arguments: namespace (absent = all). */
int page_list_nodes(struct page_query *query, const struct page_arguments *arguments);
/* Addresses with their consumers. Arguments: namespace, prefix, key (only this node's). */
int page_list_addresses(struct page_query *query, const struct page_arguments *arguments);

#endif
