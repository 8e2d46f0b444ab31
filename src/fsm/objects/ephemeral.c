#include "fsm/objects/ephemeral.h"

#include "base/check.h"
#include "base/memory.h"
#include "fsm/memory.h"
#include "fsm/task.h"

static_assert(VXC_EPHEMERAL_PATTERN_SIZE_MAX <= VXC_ROW_KEY_PLAIN_MAX,
              "a prefix is a prefix of the row key, also where the rest of the name is hashed");

/* Names per step. A step is not interrupted, and each one opens a scan. */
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

struct sweep {
    struct vxc_task task;
    uint64_t namespace_id;
    struct vxc_buffer patterns; /* the items of the list */
    struct vxc_slice rest;      /* the current pattern and those after it */
    size_t kind;                /* index into kinds[] */
    struct vxc_buffer cursor;   /* of the next page; empty before the first */
    struct vxc_buffer page;
    struct vxc_result result;
};

int vxc_ephemeral_check(struct vxc_slice patterns, const char **text)
{
    struct vxc_slice rest, pattern;
    uint32_t count;

    *text = "an ephemeral pattern must be a name, or a prefix followed by *";
    if (vxc_list_read_head(patterns, &count, &rest) != 0) {
        return VXC_EINVAL;
    }
    if (count > VXC_EPHEMERAL_PATTERNS_MAX) {
        *text = "the ephemeral patterns exceed the limit of 256; use a prefix followed by *";
        return VXC_ETOOBIG;
    }
    for (uint32_t i = 0; i < count; i++) {
        if (vxc_list_next(&rest, &pattern) != 0 || pattern.size == 0 ||
            memchr(pattern.data, '*', pattern.size - 1) != NULL) {
            return VXC_EINVAL;
        }
        if (pattern.size > VXC_EPHEMERAL_PATTERN_SIZE_MAX) {
            *text =
                "an ephemeral pattern exceeds the limit of 255 bytes; use a prefix followed by *";
            return VXC_ETOOBIG;
        }
    }
    return rest.size == 0 ? 0 : VXC_EINVAL;
}

static void destroy(struct vxc_fsm *fsm, struct sweep *sweep, struct vxc_slice name)
{
    const struct vxc_command command = {
        .op = kinds[sweep->kind].destroy_op, .namespace_id = sweep->namespace_id, .name = name};
    struct vxc_result result = {0};

    kinds[sweep->kind].apply(fsm, &command, &result);
    sweep->result.token += result.found;
}

/* Destroys the next page of objects whose names start with the prefix. True: it was the last. */
static bool destroy_page(struct vxc_fsm *fsm, struct sweep *sweep, struct vxc_slice prefix)
{
    struct vxc_command query = {.op = kinds[sweep->kind].list_op,
                                .namespace_id = sweep->namespace_id,
                                .b = (uint64_t)STEP_NAMES_MAX << 32 | STEP_BYTES_MAX};
    struct vxc_result listed = {0};
    struct vxc_slice rest, name, sizes;
    uint32_t count;

    if (sweep->cursor.size == 0) { /* a listing continues after its cursor */
        destroy(fsm, sweep, prefix);
        vxc_page_cursor(&sweep->cursor, prefix);
    }
    query.key = vxc_buffer_slice(&sweep->cursor);
    vxc_buffer_clear(&fsm->scratch);
    kinds[sweep->kind].query(fsm, &query, &listed);
    vxc_buffer_clear(&sweep->cursor);
    vxc_buffer_clear(&sweep->page);
    vxc_must(vxc_buffer_append(&sweep->cursor, listed.next.data, listed.next.size));
    vxc_must(vxc_buffer_append(&sweep->page, listed.value.data, listed.value.size));
    vxc_check(vxc_list_read_head(vxc_buffer_slice(&sweep->page), &count, &rest) == 0);
    while (vxc_list_next(&rest, &name) == 0 && vxc_list_next(&rest, &sizes) == 0) {
        if (!vxc_slice_has_prefix(name, prefix)) {
            return true;
        }
        destroy(fsm, sweep, name);
    }
    return sweep->cursor.size == 0;
}

static bool sweep_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct sweep *sweep = (struct sweep *)task;
    struct vxc_slice rest = sweep->rest;
    struct vxc_slice pattern;

    if (vxc_list_next(&rest, &pattern) != 0) {
        *result = sweep->result;
        return true;
    }
    if (pattern.data[pattern.size - 1] != '*') {
        destroy(fsm, sweep, pattern);
    } else if (!destroy_page(fsm, sweep, vxc_slice(pattern.data, pattern.size - 1))) {
        return false;
    }
    vxc_buffer_clear(&sweep->cursor);
    if (++sweep->kind == sizeof kinds / sizeof kinds[0]) {
        sweep->kind = 0;
        sweep->rest = rest;
    }
    return false;
}

static void sweep_free(struct vxc_task *task)
{
    struct sweep *sweep = (struct sweep *)task;

    vxc_buffer_free(&sweep->patterns);
    vxc_buffer_free(&sweep->cursor);
    vxc_buffer_free(&sweep->page);
    vxc_free(sweep);
}

void vxc_ephemeral_destroy(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice patterns,
                           struct vxc_result *result)
{
    struct sweep *sweep = vxc_must_calloc(1, sizeof *sweep);
    struct vxc_slice items;
    uint32_t count;

    vxc_check(vxc_list_read_head(patterns, &count, &items) == 0);
    vxc_check(result->value.data == NULL);
    sweep->task = (struct vxc_task){.step = sweep_step, .free = sweep_free, .changes_data = true};
    sweep->namespace_id = namespace_id;
    vxc_must(vxc_buffer_append(&sweep->patterns, items.data, items.size));
    sweep->rest = vxc_buffer_slice(&sweep->patterns);
    sweep->result = *result;
    vxc_task_run(fsm, &sweep->task, result);
}
