/* Operator commands that prune and remove namespaces (state format 7).
 *
 *   NAMESPACE_PRUNE   key = cursor  destroys the empty ones among the namespace's next maps, sets
 *                                   and multimaps; number = destroyed, next = cursor
 *   NAMESPACE_REMOVE  name          found = it existed; VXC_ECONFLICT while a session uses it
 *
 * The cursor's tail is the kind u8 and the name as stored in its row key.
 */
#include "fsm/memory.h"
#include "fsm/objects/marked_names.h"
#include "fsm/objects/object.h"
#include "fsm/objects/skip_cache.h"
#include "fsm/registry/address.h"
#include "fsm/task.h"

enum {
    PRUNE_NAMES_MAX = 1000, /* names examined per command */
    NAME_OFFSET = 1 + 8,
};

/* ---- pruning ---- */

struct prune_task {
    struct vxc_task task;
    struct vxc_row_key last; /* last key examined in `names`, or just the kind's prefix */
    bool after;              /* `last` itself was examined */
    uint32_t examined;
    int64_t destroyed;
};

static void prune_object(struct vxc_fsm *fsm, struct prune_task *p, uint64_t id)
{
    const enum vxc_watch_kind kind = p->last.data[0];
    const struct vxc_object *object = vxc_object_find_by_id(fsm, kind, id);

    if (object == NULL) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NAMES, "name without an object");
    } else if (object->header.count == 0) {
        const struct vxc_command destroy = {.namespace_id = object->header.namespace_id,
                                            .name =
                                                vxc_fsm_copy_to_scratch(fsm, object->header.name)};
        struct vxc_result result = {0};

        vxc_object_apply_destroy(fsm, kind, &destroy, &result);
        p->destroyed += result.found;
    }
}

static void set_cursor(struct vxc_fsm *fsm, const struct prune_task *p, struct vxc_result *result)
{
    struct vxc_row_key tail;
    struct vxc_page page;

    vxc_row_key_set(&tail,
                    vxc_slice(p->last.data + NAME_OFFSET - 1, p->last.size - (NAME_OFFSET - 1U)));
    tail.data[0] = p->last.data[0];
    vxc_page_set_cursor(&page, vxc_row_key_slice(&tail));
    fsm->cursor = page.last;
    result->next = vxc_slice(fsm->cursor.data, fsm->cursor.size);
}

static bool prune_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct prune_task *p = (struct prune_task *)task;
    struct vxc_table_scan *scan =
        vxc_table_scan_open(fsm->table, VXC_DB_NAMES, vxc_slice(p->last.data, NAME_OFFSET),
                            vxc_row_key_slice(&p->last), p->after);
    struct vxc_row_key next;
    struct vxc_slice key, body;
    uint64_t id = 0;

    p->after = vxc_table_scan_next(scan, &key, &body);
    if (p->after) {
        vxc_row_key_set(&next, key);
        id = body.size == sizeof id ? vxc_load_u64(body.data) : 0;
    }
    vxc_table_scan_close(scan);
    if (p->after) {
        vxc_row_key_set(&p->last, vxc_row_key_slice(&next));
        vxc_buffer_clear(&fsm->scratch);
        prune_object(fsm, p, id);
    } else {
        p->last.size = NAME_OFFSET;
        p->last.data[0]++;
    }
    if (p->after ? ++p->examined < PRUNE_NAMES_MAX : p->last.data[0] <= VXC_WATCH_MULTIMAP) {
        return false;
    }
    if (p->after) {
        set_cursor(fsm, p, result);
    }
    result->found = p->destroyed != 0;
    result->number = p->destroyed;
    return true;
}

static void prune_free(struct vxc_task *task)
{
    vxc_free(task);
}

static void apply_prune(struct vxc_fsm *fsm, const struct vxc_command *command,
                        struct vxc_result *result)
{
    const bool has_cursor = command->key.data != NULL;
    struct vxc_row_key start, from;
    struct prune_task *p;

    /* The cursor is (kind, name), but the row key is (kind, namespace id, name). Decode it at an
     * offset that puts the name in place; kind and id are written below. */
    start = (struct vxc_row_key){.size = NAME_OFFSET - 1};
    if (!vxc_page_start_key(&start, command->key, &from) ||
        (has_cursor && (from.size < NAME_OFFSET || from.data[start.size] < VXC_WATCH_MAP ||
                        from.data[start.size] > VXC_WATCH_MULTIMAP))) {
        vxc_result_fail(result, VXC_EINVAL, VXC_TEXT_CURSOR);
        return;
    }
    from.data[0] = has_cursor ? from.data[start.size] : VXC_WATCH_MAP;
    from.size = has_cursor ? from.size : NAME_OFFSET;
    vxc_store_be64(from.data + 1, command->namespace_id);
    p = vxc_must_calloc(1, sizeof *p);
    p->task = (struct vxc_task){.step = prune_step, .free = prune_free, .changes_data = true};
    p->last = from;
    p->after = has_cursor;
    vxc_task_run(fsm, &p->task, result);
}

/* ---- removing ---- */

static bool has_registrations(struct vxc_fsm *fsm, uint64_t id)
{
    struct vxc_table_scan *scan;
    struct vxc_row_key prefix;
    struct vxc_slice key, body;
    bool has;

    vxc_row_key_begin(&prefix);
    vxc_row_key_append_u8(&prefix, VXC_ADDRESS_TAG);
    vxc_row_key_append_u64(&prefix, id);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_REGISTRATIONS, vxc_row_key_slice(&prefix),
                               vxc_row_key_slice(&prefix), false);
    has = vxc_table_scan_next(scan, &key, &body);
    vxc_table_scan_close(scan);
    return has;
}

/* Sessions of other namespaces can own items here too. */
static bool is_in_use(struct vxc_fsm *fsm, uint64_t id)
{
    return vxc_sessions_use_namespace(fsm, id) || !vxc_node_registry_is_empty(fsm, id) ||
           has_registrations(fsm, id) || vxc_watches_each_object(fsm, id, NULL, NULL) != 0;
}

static void apply_remove(struct vxc_fsm *fsm, const struct vxc_command *command,
                         struct vxc_result *result)
{
    const struct vxc_command find = {.op = VXC_OP_NAMESPACE_FIND, .name = command->name};

    if (command->name.size == 0) {
        vxc_result_fail(result, VXC_EINVAL, "the default namespace cannot be removed");
        return;
    }
    vxc_namespace_query(fsm, &find, result);
    if (result->code != 0 || !result->found) {
        return;
    }
    const uint64_t id = (uint64_t)result->number;

    if (is_in_use(fsm, id)) {
        *result = (struct vxc_result){0};
        vxc_result_fail(result, VXC_ECONFLICT,
                        "the namespace is in use by a session; stop its applications, and retry "
                        "when their sessions have ended");
        return;
    }
    vxc_mark_names_with_prefix(fsm, id, vxc_slice(NULL, 0))->flags |= VXC_MARK_LOCKS;
    vxc_limits_drop_namespace(fsm, id);
    vxc_node_registry_drop(fsm, id);
    vxc_namespace_drop(fsm, command->name);
}

void vxc_namespace_cleanup_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                                 struct vxc_result *result)
{
    if (command->op == VXC_OP_NAMESPACE_PRUNE) {
        apply_prune(fsm, command, result);
    } else {
        apply_remove(fsm, command, result);
    }
}
