#include "fsm/registry/node_list.h"

#include "base/limits.h"
#include "fsm/memory.h"

#include <stdlib.h>

enum { NODES_INITIAL = 8 };

struct vxc_departed_node {
    struct vxc_node_entry entry;
    uint64_t epoch; /* when the node left */
    LIST_ENTRY(vxc_departed_node) of_list;
    TAILQ_ENTRY(vxc_departed_node) of_registry;
};

struct vxc_node_registry {
    struct vxc_node_list *lists;
    TAILQ_HEAD(, vxc_departed_node) departed; /* oldest first */
    size_t departed_count;
    size_t departed_bytes;
};

/* ---- the current list ---- */

struct vxc_node_list *vxc_node_list_find(const struct vxc_node_registry *registry,
                                         uint64_t namespace_id)
{
    struct vxc_node_list *list = NULL;

    HASH_FIND(hh, registry->lists, &namespace_id, sizeof namespace_id, list);
    return list;
}

struct vxc_node_list *vxc_node_list_ensure(struct vxc_node_registry *registry,
                                           uint64_t namespace_id)
{
    struct vxc_node_list *list = vxc_node_list_find(registry, namespace_id);

    if (list == NULL) {
        list = vxc_must_calloc(1, sizeof *list);
        list->namespace_id = namespace_id;
        list->view_size = 4;
        HASH_ADD(hh, registry->lists, namespace_id, sizeof list->namespace_id, list);
    }
    return list;
}

static void append_encoded_id(struct vxc_node_list *list, const struct vxc_node_entry *entry)
{
    vxc_must(vxc_buffer_put_bytes(&list->view, entry->node_id));
    vxc_store_u32(list->view.data, (uint32_t)list->count);
}

struct vxc_slice vxc_node_list_encoded_ids(struct vxc_node_list *list)
{
    if (!list->view_current) {
        vxc_buffer_clear(&list->view);
        vxc_must(vxc_buffer_put_u32(&list->view, (uint32_t)list->count));
        for (size_t i = 0; i < list->count; i++) {
            append_encoded_id(list, &list->entries[i]);
        }
        list->view_current = true;
    }
    vxc_check(list->view.size == list->view_size);
    return vxc_buffer_slice(&list->view);
}

void vxc_node_list_push(struct vxc_node_list *list, uint64_t order, struct vxc_slice node_id)
{
    struct vxc_node_entry *entry;

    if (list->count == list->capacity) {
        list->capacity = list->capacity == 0 ? NODES_INITIAL : list->capacity * 2;
        list->entries = vxc_must_realloc(list->entries, list->capacity, sizeof *list->entries);
    }
    entry = &list->entries[list->count++];
    entry->order = order;
    entry->node_id = vxc_must_copy(node_id);
    list->view_size += 4 + node_id.size;
    if (list->view_current) {
        append_encoded_id(list, entry);
    }
}

size_t vxc_node_list_position(const struct vxc_node_list *list, uint64_t order)
{
    size_t low = 0;
    size_t high = list->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (list->entries[middle].order < order) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void vxc_node_list_remove(struct vxc_node_list *list, uint64_t order)
{
    size_t position = vxc_node_list_position(list, order);

    vxc_check(position < list->count && list->entries[position].order == order);
    list->view_size -= 4 + list->entries[position].node_id.size;
    vxc_slice_free(&list->entries[position].node_id);
    list->count--;
    memmove(&list->entries[position], &list->entries[position + 1],
            (list->count - position) * sizeof *list->entries);
    list->view_current = false;
}

static int compare_entries(const void *a, const void *b)
{
    const struct vxc_node_entry *left = a;
    const struct vxc_node_entry *right = b;

    return left->order < right->order ? -1 : left->order > right->order;
}

/* ---- earlier lists ---- */

static void drop_departed(struct vxc_node_registry *registry, struct vxc_departed_node *node)
{
    TAILQ_REMOVE(&registry->departed, node, of_registry);
    LIST_REMOVE(node, of_list);
    registry->departed_count--;
    registry->departed_bytes -= node->entry.node_id.size;
    vxc_slice_free(&node->entry.node_id);
    vxc_free(node);
}

void vxc_node_list_add_departed(struct vxc_node_registry *registry, struct vxc_node_list *list,
                                uint64_t order, uint64_t epoch, struct vxc_slice node_id)
{
    struct vxc_departed_node *node = vxc_must_calloc(1, sizeof *node);

    node->entry = (struct vxc_node_entry){order, vxc_must_copy(node_id)};
    node->epoch = epoch;
    LIST_INSERT_HEAD(&list->departed, node, of_list);
    TAILQ_INSERT_TAIL(&registry->departed, node, of_registry);
    registry->departed_count++;
    registry->departed_bytes += node_id.size;
    while (registry->departed_count > VXC_DEPARTED_NODES_MAX ||
           registry->departed_bytes > VXC_DEPARTED_NODE_BYTES_MAX) {
        drop_departed(registry, TAILQ_FIRST(&registry->departed));
    }
}

size_t vxc_node_list_encode_at_epoch(const struct vxc_node_list *list, uint64_t epoch,
                                     struct vxc_buffer *out)
{
    const size_t remaining = vxc_node_list_position(list, epoch + 1);
    const size_t changes = (size_t)(list->epoch - epoch);
    const size_t departed_max = changes < VXC_DEPARTED_NODES_MAX ? changes : VXC_DEPARTED_NODES_MAX;
    struct vxc_node_entry *departed = vxc_must_calloc(departed_max, sizeof *departed);
    size_t count = 0;

    for (const struct vxc_departed_node *node = LIST_FIRST(&list->departed);
         node != NULL && node->epoch > epoch && count < departed_max;
         node = LIST_NEXT(node, of_list)) {
        if (node->entry.order <= epoch) {
            departed[count++] = node->entry;
        }
    }
    qsort(departed, count, sizeof *departed, compare_entries);
    vxc_buffer_clear(out);
    vxc_must(vxc_buffer_put_u32(out, (uint32_t)(remaining + count)));
    for (size_t i = 0, j = 0; i < remaining || j < count;) {
        const bool is_remaining =
            j == count || (i < remaining && list->entries[i].order < departed[j].order);

        vxc_must(vxc_buffer_put_bytes(out, is_remaining ? list->entries[i++].node_id
                                                        : departed[j++].node_id));
    }
    vxc_free(departed);
    return remaining + departed_max;
}

/* ---- all namespaces ---- */

struct vxc_node_registry *vxc_node_lists_create(void)
{
    struct vxc_node_registry *registry = vxc_calloc(1, sizeof *registry);

    if (registry != NULL) {
        TAILQ_INIT(&registry->departed);
    }
    return registry;
}

void vxc_node_lists_sort(struct vxc_node_registry *registry)
{
    for (struct vxc_node_list *list = registry->lists; list != NULL; list = list->hh.next) {
        if (list->count > 1) {
            qsort(list->entries, list->count, sizeof *list->entries, compare_entries);
        }
    }
}

void vxc_node_list_drop(struct vxc_node_registry *registry, struct vxc_node_list *list)
{
    for (struct vxc_departed_node *node = LIST_FIRST(&list->departed), *next; node != NULL;
         node = next) {
        next = LIST_NEXT(node, of_list);
        drop_departed(registry, node);
    }
    HASH_DELETE(hh, registry->lists, list);
    for (size_t i = 0; i < list->count; i++) {
        vxc_slice_free(&list->entries[i].node_id);
    }
    vxc_free(list->entries);
    vxc_buffer_free(&list->view);
    vxc_free(list);
}

void vxc_node_lists_free(struct vxc_node_registry *registry)
{
    struct vxc_node_list *list;
    struct vxc_node_list *next;

    if (registry == NULL) {
        return;
    }
    HASH_ITER(hh, registry->lists, list, next)
    {
        vxc_node_list_drop(registry, list);
    }
    vxc_free(registry);
}
