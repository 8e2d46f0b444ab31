/* Sets of byte strings.
 *
 *   SET_ADD     name key   found = added now
 *   SET_REMOVE  name key   found = removed
 *   SET_CREATE, SET_CLEAR, SET_DESTROY   name   see object.h
 *
 * Adding creates the set. A member's row is an element (element.h) without a value.
 */
#include "fsm/objects/element.h"

#include "base/check.h"

static void add_member(struct vxc_fsm *fsm, const struct vxc_command *command,
                       struct vxc_element_lookup *lookup, struct vxc_result *result)
{
    uint64_t name_cost = lookup->object == NULL ? vxc_object_cost(command->name) : 0;
    struct vxc_element element = {.version = fsm->index, .key = command->key};

    if (!vxc_object_check_namespace_limit(fsm, command, lookup->object,
                                          vxc_usage_cost(command->key.size), result)) {
        return;
    }
    if (!vxc_quota_has_space(fsm, command->key.size + name_cost)) {
        vxc_result_fail(result, VXC_ENOSPC, VXC_TEXT_QUOTA);
        return;
    }
    if (lookup->object == NULL) {
        lookup->object = vxc_object_create(fsm, VXC_WATCH_SET, command);
        vxc_object_row_key(lookup->object, &lookup->key);
        vxc_row_key_append_user_key(&lookup->key, command->key);
    }
    vxc_element_put(fsm, VXC_DB_SETS, &lookup->key, &element);
    vxc_object_adjust_totals(fsm, lookup->object, 1, (int64_t)command->key.size);
    result->found = true;
    vxc_object_notify(fsm, VXC_EVENT_PUT, VXC_WATCH_SET, command, command->key, vxc_slice(NULL, 0));
}

static void apply_member(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;

    if (!vxc_element_find(fsm, VXC_WATCH_SET, command, &lookup, result)) {
        return;
    }
    if (command->op == VXC_OP_SET_ADD) {
        if (!lookup.found) {
            add_member(fsm, command, &lookup, result);
        }
    } else if (lookup.found) { /* SET_REMOVE */
        vxc_table_del(fsm->table, VXC_DB_SETS, vxc_row_key_slice(&lookup.key));
        vxc_object_adjust_totals(fsm, lookup.object, -1, -(int64_t)command->key.size);
        vxc_object_drop_empty_transient(fsm, lookup.object);
        result->found = true;
        vxc_object_notify(fsm, VXC_EVENT_REMOVE, VXC_WATCH_SET, command, command->key,
                          vxc_slice(NULL, 0));
    }
}

void vxc_set_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                   struct vxc_result *result)
{
    switch (command->op) {
    case VXC_OP_SET_CREATE:
        vxc_object_apply_create(fsm, VXC_WATCH_SET, command, result);
        break;
    case VXC_OP_SET_CLEAR:
        vxc_object_apply_clear(fsm, VXC_WATCH_SET, command, result);
        break;
    case VXC_OP_SET_DESTROY:
        vxc_object_apply_destroy(fsm, VXC_WATCH_SET, command, result);
        break;
    case VXC_OP_SET_ADD:
    case VXC_OP_SET_REMOVE:
        apply_member(fsm, command, result);
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}

void vxc_set_query(struct vxc_fsm *fsm, const struct vxc_command *query, struct vxc_result *result)
{
    VXC_UNINITIALIZED struct vxc_element_lookup lookup;

    switch (query->op) {
    case VXC_OP_SET_SIZE:
        vxc_object_query_size(fsm, VXC_WATCH_SET, query, result);
        break;
    case VXC_OP_SET_LIST:
        vxc_object_query_list(fsm, VXC_WATCH_SET, query, result);
        break;
    case VXC_OP_SET_SCAN:
        vxc_element_scan(fsm, VXC_WATCH_SET, query, VXC_SCAN_KEYS, result);
        break;
    case VXC_OP_SET_CONTAINS:
        result->found =
            vxc_element_find(fsm, VXC_WATCH_SET, query, &lookup, result) && lookup.found;
        break;
    default:
        vxc_result_unimplemented(result);
        break;
    }
}
