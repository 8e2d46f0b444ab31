#include "fsm/registry/node_list.h"

#include "base/limits.h"
#include "fsm/memory.h"

#include <stdlib.h>

enum { NODES_FIRST = 8 };

struct vxc_departed_node {
    struct vxc_node_entry entry;
    uint64_t epoch; /* when the node left */
    LIST_ENTRY(vxc_departed_node) of_list;
    TAILQ_ENTRY(vxc_departed_node) of_registry;
};

struct vxc_node_registry {
    struct vxc_node_list *spaces;
    TAILQ_HEAD(, vxc_departed_node) departed; /* oldest first */
    size_t departed_count;
    size_t departed_bytes;
};

/* ---- the current list ---- */

struct vxc_node_list *vxc_node_list_find(const struct vxc_node_registry *set, uint64_t namespace_id)
{
    struct vxc_node_list *space = NULL;

    HASH_FIND(hh, set->spaces, &namespace_id, sizeof namespace_id, space);
    return space;
}

struct vxc_node_list *vxc_node_list_ensure(struct vxc_node_registry *set, uint64_t namespace_id)
{
    struct vxc_node_list *space = vxc_node_list_find(set, namespace_id);

    if (space == NULL) {
        space = vxc_must_calloc(1, sizeof *space);
        space->namespace_id = namespace_id;
        space->view_size = 4;
        HASH_ADD(hh, set->spaces, namespace_id, sizeof space->namespace_id, space);
    }
    return space;
}

static void view_append(struct vxc_node_list *space, const struct vxc_node_entry *entry)
{
    vxc_must(vxc_buffer_put_bytes(&space->view, entry->node_id));
    vxc_store_u32(space->view.data, (uint32_t)space->count);
}

struct vxc_slice vxc_node_list_view(struct vxc_node_list *space)
{
    if (!space->view_current) {
        vxc_buffer_clear(&space->view);
        vxc_must(vxc_buffer_put_u32(&space->view, (uint32_t)space->count));
        for (size_t i = 0; i < space->count; i++) {
            view_append(space, &space->entries[i]);
        }
        space->view_current = true;
    }
    vxc_check(space->view.size == space->view_size);
    return vxc_buffer_slice(&space->view);
}

void vxc_node_list_push(struct vxc_node_list *space, uint64_t order, struct vxc_slice node_id)
{
    struct vxc_node_entry *entry;

    if (space->count == space->capacity) {
        space->capacity = space->capacity == 0 ? NODES_FIRST : space->capacity * 2;
        space->entries = vxc_must_realloc(space->entries, space->capacity, sizeof *space->entries);
    }
    entry = &space->entries[space->count++];
    entry->order = order;
    entry->node_id = vxc_must_copy(node_id);
    space->view_size += 4 + node_id.size;
    if (space->view_current) {
        view_append(space, entry);
    }
}

size_t vxc_node_list_position(const struct vxc_node_list *space, uint64_t order)
{
    size_t low = 0;
    size_t high = space->count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (space->entries[middle].order < order) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

void vxc_node_list_remove(struct vxc_node_list *space, uint64_t order)
{
    size_t position = vxc_node_list_position(space, order);

    vxc_check(position < space->count && space->entries[position].order == order);
    space->view_size -= 4 + space->entries[position].node_id.size;
    vxc_slice_free(&space->entries[position].node_id);
    space->count--;
    memmove(&space->entries[position], &space->entries[position + 1],
            (space->count - position) * sizeof *space->entries);
    space->view_current = false;
}

static int compare_entries(const void *a, const void *b)
{
    const struct vxc_node_entry *left = a;
    const struct vxc_node_entry *right = b;

    return left->order < right->order ? -1 : left->order > right->order;
}

/* ---- earlier lists ---- */

static void drop_departed(struct vxc_node_registry *set, struct vxc_departed_node *node)
{
    TAILQ_REMOVE(&set->departed, node, of_registry);
    LIST_REMOVE(node, of_list);
    set->departed_count--;
    set->departed_bytes -= node->entry.node_id.size;
    vxc_slice_free(&node->entry.node_id);
    vxc_free(node);
}

void vxc_node_list_add_departed(struct vxc_node_registry *set, struct vxc_node_list *space,
                                uint64_t order, uint64_t epoch, struct vxc_slice node_id)
{
    struct vxc_departed_node *node = vxc_must_calloc(1, sizeof *node);

    node->entry = (struct vxc_node_entry){order, vxc_must_copy(node_id)};
    node->epoch = epoch;
    LIST_INSERT_HEAD(&space->departed, node, of_list);
    TAILQ_INSERT_TAIL(&set->departed, node, of_registry);
    set->departed_count++;
    set->departed_bytes += node_id.size;
    while (set->departed_count > VXC_DEPARTED_NODES_MAX ||
           set->departed_bytes > VXC_DEPARTED_NODE_BYTES_MAX) {
        drop_departed(set, TAILQ_FIRST(&set->departed));
    }
}

size_t vxc_node_list_view_at(const struct vxc_node_list *space, uint64_t epoch,
                             struct vxc_buffer *out)
{
    const size_t remaining = vxc_node_list_position(space, epoch + 1);
    const size_t changes = (size_t)(space->epoch - epoch);
    const size_t departed_max = changes < VXC_DEPARTED_NODES_MAX ? changes : VXC_DEPARTED_NODES_MAX;
    struct vxc_node_entry *departed = vxc_must_calloc(departed_max, sizeof *departed);
    size_t count = 0;

    for (const struct vxc_departed_node *node = LIST_FIRST(&space->departed);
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
            j == count || (i < remaining && space->entries[i].order < departed[j].order);

        vxc_must(vxc_buffer_put_bytes(out, is_remaining ? space->entries[i++].node_id
                                                        : departed[j++].node_id));
    }
    vxc_free(departed);
    return remaining + departed_max;
}

/* ---- all namespaces ---- */

struct vxc_node_registry *vxc_node_lists_create(void)
{
    struct vxc_node_registry *set = vxc_calloc(1, sizeof *set);

    if (set != NULL) {
        TAILQ_INIT(&set->departed);
    }
    return set;
}

void vxc_node_lists_sort(struct vxc_node_registry *set)
{
    for (struct vxc_node_list *space = set->spaces; space != NULL; space = space->hh.next) {
        if (space->count > 1) {
            qsort(space->entries, space->count, sizeof *space->entries, compare_entries);
        }
    }
}

void vxc_node_list_drop(struct vxc_node_registry *set, struct vxc_node_list *space)
{
    for (struct vxc_departed_node *node = LIST_FIRST(&space->departed), *next; node != NULL;
         node = next) {
        next = LIST_NEXT(node, of_list);
        drop_departed(set, node);
    }
    HASH_DELETE(hh, set->spaces, space);
    for (size_t i = 0; i < space->count; i++) {
        vxc_slice_free(&space->entries[i].node_id);
    }
    vxc_free(space->entries);
    vxc_buffer_free(&space->view);
    vxc_free(space);
}

void vxc_node_lists_free(struct vxc_node_registry *set)
{
    struct vxc_node_list *space;
    struct vxc_node_list *next;

    if (set == NULL) {
        return;
    }
    HASH_ITER(hh, set->spaces, space, next)
    {
        vxc_node_list_drop(set, space);
    }
    vxc_free(set);
}
