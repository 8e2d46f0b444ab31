/* The nodes of each namespace in join order, kept in memory. Recently departed nodes are kept too,
 * so that the list as of an earlier epoch can be rebuilt when its event is delivered. */
#ifndef VXC_FSM_REGISTRY_NODE_LIST_H
#define VXC_FSM_REGISTRY_NODE_LIST_H

#include "fsm/hash.h"
#include "fsm/state.h"

struct vxc_node_entry {
    uint64_t order;           /* the epoch at which it joined */
    struct vxc_slice node_id; /* owned */
};

struct vxc_node_list {
    uint64_t namespace_id;
    uint64_t epoch;
    bool after_expiry; /* the last change removed the node of an expired session (format 5) */
    struct vxc_node_entry *entries; /* in join order */
    size_t count;
    size_t capacity;
    size_t view_size; /* bytes in the encoded list */
    bool view_current;
    struct vxc_buffer view;                  /* the encoded list, valid if view_current */
    LIST_HEAD(, vxc_departed_node) departed; /* newest first */
    UT_hash_handle hh;
};

struct vxc_node_registry *vxc_node_lists_create(void); /* NULL: out of memory */
void vxc_node_lists_free(struct vxc_node_registry *registry);
/* Sorts every list into join order, after loading. */
void vxc_node_lists_sort(struct vxc_node_registry *registry);

/* NULL when no node has ever joined the namespace. */
struct vxc_node_list *vxc_node_list_find(const struct vxc_node_registry *registry,
                                         uint64_t namespace_id);
struct vxc_node_list *vxc_node_list_ensure(struct vxc_node_registry *registry,
                                           uint64_t namespace_id);

/* Frees the list, and forgets its departed nodes. */
void vxc_node_list_drop(struct vxc_node_registry *registry, struct vxc_node_list *list);

void vxc_node_list_push(struct vxc_node_list *list, uint64_t order, struct vxc_slice node_id);
void vxc_node_list_remove(struct vxc_node_list *list, uint64_t order);
/* Records a node that left at `epoch`; epochs must rise from call to call. */
void vxc_node_list_add_departed(struct vxc_node_registry *registry, struct vxc_node_list *list,
                                uint64_t order, uint64_t epoch, struct vxc_slice node_id);

/* Position of the first node whose join order is at least `order`. */
size_t vxc_node_list_position(const struct vxc_node_list *list, uint64_t order);
/* The list of node ids in join order, borrowed until the next join or leave. */
struct vxc_slice vxc_node_list_encoded_ids(struct vxc_node_list *list);
/* Writes the list as of an earlier epoch to `out`, without departed nodes that were forgotten
 * (VXC_DEPARTED_NODES_MAX). Returns the number of nodes examined. */
size_t vxc_node_list_encode_at_epoch(const struct vxc_node_list *list, uint64_t epoch,
                                     struct vxc_buffer *out);

#endif
