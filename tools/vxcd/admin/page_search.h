/* Finds the locks that somebody waits for among thousands.
 *
 * The page has the first hundred locks by name, and those with a queue are what people look for.
 * While the node counts more waiters than the page shows, each look asks for one further page of
 * the default namespace, round and round. Names with a queue are remembered and asked for by name
 * from then on, until their queue is gone. From one thread at a time. */
#ifndef VXC_TOOLS_VXCD_PAGE_SEARCH_H
#define VXC_TOOLS_VXCD_PAGE_SEARCH_H

#include "node/local/local_client.h"

#include <jansson.h>

enum {
    PAGE_SEARCH_ROWS = 1000, /* of a page: a fraction of a millisecond for the node */
    PAGE_SEARCH_MAX = 16     /* names that are remembered */
};

/* Asks for the locks that are remembered, on a connection in the default namespace. */
void page_search_ask(struct vxc_local_client *talk);

/* Adds them to `list`, which has the locks that are shown already. `first`: the reply that has the
 * first page of locks; `waiting`: waiters of all locks. */
void page_search_take(struct vxc_local_client *talk, const struct vxc_reply *first,
                      uint64_t waiting, json_t *list);

void page_search_end(void); /* gives the memory back */

#endif
