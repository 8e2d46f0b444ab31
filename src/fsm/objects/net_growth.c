/* The writes are sorted by object and item, then replayed per item to find its final cost. */
#include "fsm/objects/net_growth.h"

#include "base/minmax.h"
#include "fsm/memory.h"
#include "fsm/objects/object.h"

#include <stdlib.h>

struct pending_write {
    enum vxc_watch_kind kind;
    uint16_t effect;   /* enum vxc_op_effect */
    uint32_t position; /* 1-based position in the list */
    struct vxc_slice name;
    struct vxc_slice key;   /* element key */
    struct vxc_slice value; /* multimaps only; identifies the entry */
    int64_t cost_before;    /* the item's usage before the list; 0 = absent */
    int64_t cost;           /* the item's usage after this write */
};

/* Counters and locks are single items without an object around them. */
static bool targets_collection(const struct pending_write *write)
{
    return write->kind != VXC_WATCH_COUNTER && write->kind != VXC_WATCH_LOCK;
}

static bool targets_single_item(const struct pending_write *write)
{
    return (write->effect & VXC_EFFECTS_ITEM) != 0;
}

void vxc_net_growth_add(struct vxc_buffer *writes, const struct vxc_command *command,
                        const struct vxc_result *before)
{
    struct pending_write write = {.kind = vxc_op_info(command->op)->object,
                                  .effect = vxc_op_info(command->op)->effect,
                                  .position = (uint32_t)(writes->size / sizeof write) + 1,
                                  .name = command->name};
    size_t size;

    if (!vxc_op_has_effect(command->op, VXC_EFFECTS_OBJECT | VXC_EFFECTS_ITEM)) {
        return;
    }
    if (targets_collection(&write)) {
        write.key = command->key;
        write.value = write.kind == VXC_WATCH_MULTIMAP ? command->value : vxc_slice(NULL, 0);
        size = write.key.size + write.value.size;
    } else {
        size = write.name.size + (write.kind == VXC_WATCH_COUNTER ? sizeof(uint64_t) : 0);
    }
    write.cost = vxc_usage_cost(size + (write.kind == VXC_WATCH_MAP ? command->value.size : 0));
    write.cost_before = before->found ? vxc_usage_cost(size + before->value.size) : 0;
    vxc_must(vxc_buffer_append(writes, &write, sizeof write));
}

static int compare_objects(const struct pending_write *a, const struct pending_write *b)
{
    return a->kind != b->kind ? a->kind - b->kind : vxc_slice_compare(a->name, b->name);
}

/* Orders the writes within one object; writes to the object itself come first. */
static int compare_items(const struct pending_write *a, const struct pending_write *b)
{
    int order = targets_single_item(a) - targets_single_item(b);

    order = order != 0 ? order : vxc_slice_compare(a->key, b->key);
    return order != 0 ? order : vxc_slice_compare(a->value, b->value);
}

static int compare_writes(const void *left, const void *right)
{
    const struct pending_write *a = left;
    const struct pending_write *b = right;
    int order = compare_objects(a, b);

    order = order != 0 ? order : compare_items(a, b);
    return order != 0 ? order : (a->position > b->position) - (a->position < b->position);
}

/* The highest possible cost of an item after its writes that follow position `after`. */
static int64_t cost_after_writes(const struct pending_write *w, const struct pending_write *end,
                                 uint32_t after, int64_t cost)
{
    bool maybe_absent = cost == 0;

    for (; w < end; w++) {
        const int64_t larger = w->cost > cost ? w->cost : cost;

        switch (w->position > after ? w->effect : 0) {
        case VXC_EFFECT_PUT:
        case VXC_EFFECT_PUT_IF_ABSENT:
            cost = w->effect == VXC_EFFECT_PUT ? w->cost : maybe_absent ? larger : cost;
            maybe_absent = false;
            break;
        case VXC_EFFECT_MAYBE_PUT:
            cost = larger;
            break;
        case VXC_EFFECT_REPLACE:
        case VXC_EFFECT_MAYBE_REPLACE:
            cost = cost == 0 ? 0 : w->effect == VXC_EFFECT_REPLACE ? w->cost : larger;
            break;
        case VXC_EFFECT_REMOVE:
        case VXC_EFFECT_MAYBE_REMOVE:
            cost = w->effect == VXC_EFFECT_REMOVE ? 0 : cost;
            maybe_absent = true;
            break;
        default:
            break;
        }
    }
    return cost;
}

/* `emptied`: the position of the last clear or destroy, 0 = none. */
static int64_t growth_of_items(const struct pending_write *first, const struct pending_write *end,
                               uint32_t emptied)
{
    int64_t growth = 0;

    for (const struct pending_write *next = first; first < end; first = next) {
        const int64_t before = emptied == 0 && targets_single_item(first) ? first->cost_before : 0;

        while (next < end && compare_items(first, next) == 0) {
            next++;
        }
        growth += cost_after_writes(first, next, emptied, before) - before;
    }
    return growth;
}

static int64_t growth_of_object(struct vxc_fsm *fsm, uint64_t namespace_id,
                                const struct pending_write *first, const struct pending_write *end)
{
    uint32_t created = 0, emptied = 0, destroyed = 0; /* position of the last such write */
    struct vxc_object *object = NULL;
    int64_t growth;

    for (const struct pending_write *w = first; w < end; w++) {
        const enum vxc_op_effect effect = w->effect;

        if ((effect & (VXC_EFFECT_CREATE | VXC_EFFECTS_PUT)) != 0) {
            created = (uint32_t)vxc_max_u64(created, w->position);
        } else if (effect == VXC_EFFECT_CLEAR || effect == VXC_EFFECT_DESTROY) {
            emptied = (uint32_t)vxc_max_u64(emptied, w->position);
            destroyed = effect == VXC_EFFECT_DESTROY ? (uint32_t)vxc_max_u64(destroyed, w->position)
                                                     : destroyed;
        }
    }
    growth = growth_of_items(first, end, emptied);
    if (!targets_collection(first)) {
        return growth;
    }
    /* The transaction's preflight has rejected colliding names. */
    (void)vxc_object_find(fsm, first->kind, namespace_id, first->name, &object);
    if (object != NULL && emptied != 0) {
        const struct vxc_object_header visible =
            vxc_object_visible_header(fsm, object->id, &object->header);

        growth -= vxc_object_elements_cost(&visible);
    }
    if (object == NULL && created > destroyed) {
        growth += vxc_usage_cost(first->name.size);
    } else if (object != NULL && destroyed > created) {
        growth -= vxc_usage_cost(first->name.size);
    }
    return growth;
}

int64_t vxc_net_growth(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_buffer *writes)
{
    struct pending_write *all = (struct pending_write *)(void *)writes->data;
    const size_t count = writes->size / sizeof *all;
    int64_t growth = 0;

    if (count > 1) {
        qsort(all, count, sizeof *all, compare_writes);
    }
    for (size_t first = 0, next = 0; first < count; first = next) {
        while (next < count && compare_objects(&all[first], &all[next]) == 0) {
            next++;
        }
        growth += growth_of_object(fsm, namespace_id, all + first, all + next);
    }
    return growth;
}
