/* The writes are sorted by object and item, and those of each item are replayed on its cost. */
#include "fsm/objects/net_growth.h"

#include "base/order.h"
#include "fsm/memory.h"
#include "fsm/objects/object.h"

#include <stdlib.h>

enum effect {
    NONE,
    /* on the object */
    CREATE,
    CLEAR,
    DESTROY,
    /* on one item */
    PUT,
    PUT_IF_ABSENT,
    MAYBE_PUT,
    REPLACE,
    MAYBE_REPLACE,
    REMOVE,
    MAYBE_REMOVE,
};

/* Counters and locks are single items without an object around them. */
static const struct rule {
    uint8_t kind; /* enum vxc_watch_kind */
    uint8_t effect;
} rules[] = {
    [VXC_OP_MAP_CREATE] = {VXC_WATCH_MAP, CREATE},
    [VXC_OP_MAP_PUT] = {VXC_WATCH_MAP, PUT},
    [VXC_OP_MAP_PUT_IF_ABSENT] = {VXC_WATCH_MAP, PUT_IF_ABSENT},
    [VXC_OP_MAP_REMOVE] = {VXC_WATCH_MAP, REMOVE},
    [VXC_OP_MAP_REMOVE_IF] = {VXC_WATCH_MAP, MAYBE_REMOVE},
    [VXC_OP_MAP_REPLACE] = {VXC_WATCH_MAP, REPLACE},
    [VXC_OP_MAP_REPLACE_IF] = {VXC_WATCH_MAP, MAYBE_REPLACE},
    [VXC_OP_MAP_CLEAR] = {VXC_WATCH_MAP, CLEAR},
    [VXC_OP_MAP_DESTROY] = {VXC_WATCH_MAP, DESTROY},
    [VXC_OP_SET_CREATE] = {VXC_WATCH_SET, CREATE},
    [VXC_OP_SET_ADD] = {VXC_WATCH_SET, PUT},
    [VXC_OP_SET_REMOVE] = {VXC_WATCH_SET, REMOVE},
    [VXC_OP_SET_CLEAR] = {VXC_WATCH_SET, CLEAR},
    [VXC_OP_SET_DESTROY] = {VXC_WATCH_SET, DESTROY},
    [VXC_OP_MULTIMAP_CREATE] = {VXC_WATCH_MULTIMAP, CREATE},
    [VXC_OP_MULTIMAP_PUT] = {VXC_WATCH_MULTIMAP, PUT},
    [VXC_OP_MULTIMAP_REMOVE] = {VXC_WATCH_MULTIMAP, REMOVE},
    [VXC_OP_MULTIMAP_CLEAR] = {VXC_WATCH_MULTIMAP, CLEAR},
    [VXC_OP_MULTIMAP_DESTROY] = {VXC_WATCH_MULTIMAP, DESTROY},
    [VXC_OP_COUNTER_CREATE] = {VXC_WATCH_COUNTER, PUT},
    [VXC_OP_COUNTER_ADD] = {VXC_WATCH_COUNTER, PUT},
    [VXC_OP_COUNTER_CAS] = {VXC_WATCH_COUNTER, MAYBE_PUT},
    [VXC_OP_COUNTER_DESTROY] = {VXC_WATCH_COUNTER, REMOVE},
    [VXC_OP_LOCK_CREATE] = {VXC_WATCH_LOCK, PUT},
    [VXC_OP_LOCK_DESTROY] = {VXC_WATCH_LOCK, REMOVE},
};

struct write {
    struct rule rule;
    uint32_t position; /* in the list, from 1 */
    struct vxc_slice name;
    struct vxc_slice key;   /* of an element */
    struct vxc_slice value; /* of a multimap entry, which it identifies */
    int64_t cost_before;    /* of the item; 0 = it is absent */
    int64_t cost;           /* of the item as written */
};

static bool has_object(const struct write *write)
{
    return write->rule.kind <= VXC_WATCH_MULTIMAP;
}

void vxc_net_growth_add(struct vxc_buffer *writes, const struct vxc_command *command,
                        const struct vxc_result *before)
{
    struct write write = {.position = (uint32_t)(writes->size / sizeof write) + 1,
                          .name = command->name};
    size_t size;

    if (command->op >= sizeof rules / sizeof rules[0] || rules[command->op].effect == NONE) {
        return;
    }
    write.rule = rules[command->op];
    if (has_object(&write)) {
        write.key = command->key;
        write.value = write.rule.kind == VXC_WATCH_MULTIMAP ? command->value : vxc_slice(NULL, 0);
        size = write.key.size + write.value.size;
    } else {
        size = write.name.size + (write.rule.kind == VXC_WATCH_COUNTER ? sizeof(uint64_t) : 0);
    }
    write.cost =
        vxc_usage_cost(size + (write.rule.kind == VXC_WATCH_MAP ? command->value.size : 0));
    write.cost_before = before->found ? vxc_usage_cost(size + before->value.size) : 0;
    vxc_must(vxc_buffer_append(writes, &write, sizeof write));
}

static int compare_objects(const struct write *a, const struct write *b)
{
    return a->rule.kind != b->rule.kind ? a->rule.kind - b->rule.kind
                                        : vxc_slice_compare(a->name, b->name);
}

/* Within one object. The writes to the object itself sort first. */
static int compare_items(const struct write *a, const struct write *b)
{
    int order = (a->rule.effect >= PUT) - (b->rule.effect >= PUT);

    order = order != 0 ? order : vxc_slice_compare(a->key, b->key);
    return order != 0 ? order : vxc_slice_compare(a->value, b->value);
}

static int compare_writes(const void *left, const void *right)
{
    const struct write *a = left;
    const struct write *b = right;
    int order = compare_objects(a, b);

    order = order != 0 ? order : compare_items(a, b);
    return order != 0 ? order : (a->position > b->position) - (a->position < b->position);
}

/* The highest possible cost of an item after those of its writes that follow position `after`. */
static int64_t replay(const struct write *w, const struct write *end, uint32_t after, int64_t cost)
{
    bool maybe_absent = cost == 0;

    for (; w < end; w++) {
        const int64_t larger = w->cost > cost ? w->cost : cost;

        switch (w->position > after ? w->rule.effect : NONE) {
        case PUT:
        case PUT_IF_ABSENT:
            cost = w->rule.effect == PUT ? w->cost : maybe_absent ? larger : cost;
            maybe_absent = false;
            break;
        case MAYBE_PUT:
            cost = larger;
            break;
        case REPLACE:
        case MAYBE_REPLACE:
            cost = cost == 0 ? 0 : w->rule.effect == REPLACE ? w->cost : larger;
            break;
        case REMOVE:
        case MAYBE_REMOVE:
            cost = w->rule.effect == REMOVE ? 0 : cost;
            maybe_absent = true;
            break;
        default:
            break;
        }
    }
    return cost;
}

/* `emptied`: the position of the last clear or destroy, 0 = none. */
static int64_t growth_of_items(const struct write *first, const struct write *end, uint32_t emptied)
{
    int64_t growth = 0;

    for (const struct write *next = first; first < end; first = next) {
        const int64_t before = emptied == 0 && first->rule.effect >= PUT ? first->cost_before : 0;

        while (next < end && compare_items(first, next) == 0) {
            next++;
        }
        growth += replay(first, next, emptied, before) - before;
    }
    return growth;
}

static int64_t growth_of_object(struct vxc_fsm *fsm, uint64_t namespace_id,
                                const struct write *first, const struct write *end)
{
    uint32_t created = 0, emptied = 0, destroyed = 0; /* the last positions */
    struct vxc_object *object = NULL;
    int64_t growth;

    for (const struct write *w = first; w < end; w++) {
        const enum effect effect = w->rule.effect;

        if (effect == CREATE || effect == PUT || effect == PUT_IF_ABSENT) {
            created = (uint32_t)vxc_max_u64(created, w->position);
        } else if (effect == CLEAR || effect == DESTROY) {
            emptied = (uint32_t)vxc_max_u64(emptied, w->position);
            destroyed =
                effect == DESTROY ? (uint32_t)vxc_max_u64(destroyed, w->position) : destroyed;
        }
    }
    growth = growth_of_items(first, end, emptied);
    if (!has_object(first)) {
        return growth;
    }
    /* The survey has rejected names that collide. */
    (void)vxc_object_find(fsm, first->rule.kind, namespace_id, first->name, &object);
    if (object != NULL && emptied != 0) {
        growth -= vxc_object_elements_cost(&object->header);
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
    struct write *all = (struct write *)(void *)writes->data;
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
