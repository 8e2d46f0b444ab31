/* Ephemeral objects in state formats 5 and 6, which destroy them one by one. */
#include "fsm/objects/ephemeral.h"

#include "base/check.h"
#include "fsm/memory.h"
#include "fsm/objects/object.h"
#include "fsm/task.h"

/* Limits per step. A step cannot pause, and each one opens a scan. */
enum { STEP_NAMES_MAX = 64, STEP_BYTES_MAX = 64 * 1024 };

static const struct {
    uint16_t list_op, destroy_op;
    void (*query)(struct vxc_fsm *, const struct vxc_command *, struct vxc_result *);
    void (*apply)(struct vxc_fsm *, const struct vxc_command *, struct vxc_result *);
} kinds[] = {
    {VXC_OP_MAP_LIST, VXC_OP_MAP_DESTROY, vxc_map_query, vxc_map_apply},
    {VXC_OP_SET_LIST, VXC_OP_SET_DESTROY, vxc_set_query, vxc_set_apply},
    {VXC_OP_MULTIMAP_LIST, VXC_OP_MULTIMAP_DESTROY, vxc_multimap_query, vxc_multimap_apply},
    {VXC_OP_COUNTER_LIST, VXC_OP_COUNTER_DESTROY, vxc_counter_query, vxc_counter_apply},
};

struct destroy_task {
    struct vxc_task task;
    uint64_t namespace_id;
    struct vxc_buffer patterns; /* the encoded patterns */
    struct vxc_slice rest;      /* unfinished part of `patterns` */
    size_t kind;                /* index into kinds[] */
    struct vxc_buffer cursor;   /* next page's cursor; initially empty */
    struct vxc_buffer page;
    struct vxc_result result;
};

static void destroy_object(struct vxc_fsm *fsm, struct destroy_task *destruction,
                           struct vxc_slice name)
{
    const struct vxc_command command = {.op = kinds[destruction->kind].destroy_op,
                                        .namespace_id = destruction->namespace_id,
                                        .name = name};
    struct vxc_result result = {0};

    kinds[destruction->kind].apply(fsm, &command, &result);
    destruction->result.token += result.found;
}

/* Destroys the next page of objects with the prefix. True if it was the last. */
static bool destroy_next_objects_with_prefix(struct vxc_fsm *fsm, struct destroy_task *destruction,
                                             struct vxc_slice prefix)
{
    struct vxc_command query = {.op = kinds[destruction->kind].list_op,
                                .namespace_id = destruction->namespace_id,
                                .b = (uint64_t)STEP_NAMES_MAX << 32 | STEP_BYTES_MAX};
    struct vxc_result listed = {0};
    struct vxc_slice rest, name, sizes;
    uint32_t count;

    if (destruction->cursor.size == 0) {
        /* a listing starts after its cursor, so it would miss the name equal to the prefix */
        destroy_object(fsm, destruction, prefix);
        vxc_page_encode_cursor(&destruction->cursor, prefix);
    }
    query.key = vxc_buffer_slice(&destruction->cursor);
    vxc_buffer_clear(&fsm->scratch);
    kinds[destruction->kind].query(fsm, &query, &listed);
    vxc_buffer_clear(&destruction->cursor);
    vxc_buffer_clear(&destruction->page);
    vxc_must(vxc_buffer_append(&destruction->cursor, listed.next.data, listed.next.size));
    vxc_must(vxc_buffer_append(&destruction->page, listed.value.data, listed.value.size));
    vxc_check(vxc_list_read_head(vxc_buffer_slice(&destruction->page), &count, &rest) == 0);
    while (vxc_list_next(&rest, &name) == 0 && vxc_list_next(&rest, &sizes) == 0) {
        if (!vxc_slice_has_prefix(name, prefix)) {
            return true;
        }
        destroy_object(fsm, destruction, name);
    }
    return destruction->cursor.size == 0;
}

static bool destroy_one_by_one_step(struct vxc_fsm *fsm, struct vxc_task *task,
                                    struct vxc_result *result)
{
    struct destroy_task *destruction = (struct destroy_task *)task;
    struct vxc_slice rest = destruction->rest;
    struct vxc_slice pattern;

    if (vxc_list_next(&rest, &pattern) != 0) {
        *result = destruction->result;
        return true;
    }
    if (!vxc_ephemeral_is_prefix(pattern)) {
        destroy_object(fsm, destruction, pattern);
    } else if (!destroy_next_objects_with_prefix(fsm, destruction,
                                                 vxc_slice(pattern.data, pattern.size - 1))) {
        return false;
    }
    vxc_buffer_clear(&destruction->cursor);
    if (++destruction->kind == sizeof kinds / sizeof kinds[0]) {
        destruction->kind = 0;
        destruction->rest = rest;
    }
    return false;
}

static void destroy_task_free(struct vxc_task *task)
{
    struct destroy_task *destruction = (struct destroy_task *)task;

    vxc_buffer_free(&destruction->patterns);
    vxc_buffer_free(&destruction->cursor);
    vxc_buffer_free(&destruction->page);
    vxc_free(destruction);
}

void vxc_ephemeral_destroy_one_by_one(struct vxc_fsm *fsm, uint64_t namespace_id,
                                      struct vxc_slice items, struct vxc_result *result)
{
    struct destroy_task *destruction = vxc_must_calloc(1, sizeof *destruction);

    *destruction = (struct destroy_task){
        .task = {.step = destroy_one_by_one_step, .free = destroy_task_free, .changes_data = true},
        .namespace_id = namespace_id,
        .result = *result};
    vxc_must(vxc_buffer_append(&destruction->patterns, items.data, items.size));
    destruction->rest = vxc_buffer_slice(&destruction->patterns);
    vxc_task_run(fsm, &destruction->task, result);
}
