/* The byte limit of a namespace, for puts into maps and multimaps. Limits of INT64_MAX are never
 * reached, so their namespaces may hold anything else. */
#include "model_internal.h"

#include "fsm/tenants/limit.h"
#include "fsm/tenants/shortfall.h"

enum { ITEM_BYTES = 64 };

void model_apply_limit(struct model *m, const struct vxc_command *c)
{
    const struct named *space = model_find_named(m, 0, 0, c->name);

    if (c->a == VXC_RESOURCE_NAMESPACE_BYTES && space != NULL) {
        m->limited_space = space->value;
        m->limit_bytes = c->b == INT64_MAX ? 0 : c->b;
    }
}

static int64_t usage_of(const struct model *m, uint64_t space)
{
    size_t bytes = 0;

    for (const struct named *n = m->named; n < m->named + m->named_count; n++) {
        bytes += n->kind != 0 && n->space == space ? ITEM_BYTES + n->name.size : 0;
    }
    for (const struct item *i = m->items; i < m->items + m->item_count; i++) {
        bytes += i->space == space ? ITEM_BYTES + i->key.size + i->value.size : 0;
    }
    return (int64_t)bytes;
}

int64_t model_growth(struct model *m, const struct vxc_command *c)
{
    const uint16_t kind = c->op == VXC_OP_MULTIMAP_PUT ? VXC_WATCH_MULTIMAP : VXC_WATCH_MAP;
    const struct item *old = model_find_item(m, kind, c);
    const bool has_object = model_find_named(m, kind, c->namespace_id, c->name) != NULL;

    if (old != NULL && (c->op == VXC_OP_MAP_PUT || c->op == VXC_OP_MAP_REPLACE)) {
        return (int64_t)c->value.size - (int64_t)old->value.size;
    }
    if (old != NULL || (c->op != VXC_OP_MAP_PUT && c->op != VXC_OP_MAP_PUT_IF_ABSENT &&
                        c->op != VXC_OP_MULTIMAP_PUT)) {
        return 0;
    }
    return (int64_t)(ITEM_BYTES + c->key.size + c->value.size +
                     (has_object ? 0 : ITEM_BYTES + c->name.size));
}

int model_limit_refusal(struct model *m, const struct vxc_command *c, const struct vxc_result *real)
{
    if (m->limit_bytes == 0 || c->namespace_id != m->limited_space) {
        return 0;
    }
    const int64_t growth = model_growth(m, c);

    if (growth <= 0) {
        return 0;
    }
    if (real->text == vxc_text_removal_pending) { /* the model has no marked rows */
        return VXC_EBUSY;
    }
    return usage_of(m, c->namespace_id) + growth > (int64_t)m->limit_bytes ? VXC_ELIMIT : 0;
}
