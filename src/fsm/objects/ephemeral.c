#include "fsm/objects/ephemeral.h"

#include "base/check.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/memory.h"
#include "fsm/objects/marked_names.h"
#include "fsm/objects/object.h"
#include "fsm/task.h"

#include <stdlib.h>

static_assert(VXC_EPHEMERAL_PATTERN_SIZE_MAX <= VXC_ROW_KEY_PLAIN_MAX,
              "a prefix is a prefix of the row key, also where the rest of the name is hashed");

/* Limits per step. A step cannot pause, and each one opens a scan. */
enum { STEP_NAMES_MAX = 64, STEP_BYTES_MAX = 64 * 1024 };

/* Names that NODE_JOIN removes directly, so that an ordinary join leaves no mark. Part of format
 * 7. */
enum { JOIN_ITEMS_MAX = 256 };

struct watched {
    enum vxc_watch_kind kind;
    struct vxc_slice name; /* borrowed from the watch, which outlives the task */
};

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
    struct vxc_buffer patterns; /* the encoded patterns */
    struct vxc_slice rest;      /* unfinished part of `patterns` */
    size_t kind;                /* index into kinds[] */
    struct vxc_buffer cursor;   /* next page's cursor; initially empty */
    struct vxc_buffer page;
    struct vxc_result result;

    /* Used from format 7 on. */
    struct vxc_buffer watched; /* sorted array of struct watched */
    size_t notified;           /* items of `watched` already notified */
    uint64_t items;            /* items examined for removal */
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

static bool is_prefix(struct vxc_slice pattern)
{
    return pattern.data[pattern.size - 1] == '*';
}

/* ---- formats 5 and 6: destroy objects one by one ---- */

static void destroy_object(struct vxc_fsm *fsm, struct sweep *sweep, struct vxc_slice name)
{
    const struct vxc_command command = {
        .op = kinds[sweep->kind].destroy_op, .namespace_id = sweep->namespace_id, .name = name};
    struct vxc_result result = {0};

    kinds[sweep->kind].apply(fsm, &command, &result);
    sweep->result.token += result.found;
}

/* Destroys the next page of objects with the prefix. True if it was the last. */
static bool destroy_page(struct vxc_fsm *fsm, struct sweep *sweep, struct vxc_slice prefix)
{
    struct vxc_command query = {.op = kinds[sweep->kind].list_op,
                                .namespace_id = sweep->namespace_id,
                                .b = (uint64_t)STEP_NAMES_MAX << 32 | STEP_BYTES_MAX};
    struct vxc_result listed = {0};
    struct vxc_slice rest, name, sizes;
    uint32_t count;

    if (sweep->cursor.size == 0) {
        /* a listing starts after its cursor, so it would miss the name equal to the prefix */
        destroy_object(fsm, sweep, prefix);
        vxc_page_encode_cursor(&sweep->cursor, prefix);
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
        destroy_object(fsm, sweep, name);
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
    if (!is_prefix(pattern)) {
        destroy_object(fsm, sweep, pattern);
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

/* ---- from format 7 on: the events first, then a mark for each prefix ---- */

static bool matches_any_pattern(struct vxc_slice patterns, struct vxc_slice name)
{
    struct vxc_slice pattern;

    while (vxc_list_next(&patterns, &pattern) == 0) {
        if (is_prefix(pattern)
                ? vxc_slice_has_prefix(name, vxc_slice(pattern.data, pattern.size - 1))
                : vxc_slice_equal(name, pattern)) {
            return true;
        }
    }
    return false;
}

static void collect_watched(void *data, enum vxc_watch_kind kind, struct vxc_slice name)
{
    struct sweep *sweep = data;

    if (kind <= VXC_WATCH_COUNTER) {
        vxc_must(vxc_buffer_append(&sweep->watched, &(struct watched){kind, name},
                                   sizeof(struct watched)));
    }
}

static int compare_watched(const void *a, const void *b)
{
    const struct watched *x = a, *y = b;

    return x->kind != y->kind ? (int)x->kind - (int)y->kind : vxc_slice_compare(x->name, y->name);
}

static bool object_exists(struct vxc_fsm *fsm, const struct vxc_command *named,
                          enum vxc_watch_kind kind)
{
    struct vxc_result counter = {0};
    struct vxc_object *object;

    if (kind == VXC_WATCH_COUNTER) {
        vxc_counter_query(fsm, named, &counter);
        return counter.found;
    }
    return vxc_object_find(fsm, kind, named->namespace_id, named->name, &object) == 0 &&
           object != NULL;
}

static void notify_destroy(struct vxc_fsm *fsm, const struct sweep *sweep,
                           const struct watched *watched)
{
    const struct vxc_command named = {
        .op = VXC_OP_COUNTER_GET, .namespace_id = sweep->namespace_id, .name = watched->name};

    if (matches_any_pattern(sweep->rest, named.name) && object_exists(fsm, &named, watched->kind)) {
        vxc_object_notify(fsm, VXC_EVENT_DESTROY, watched->kind, &named, vxc_slice(NULL, 0),
                          vxc_slice(NULL, 0));
    }
}

static void remove_name(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name)
{
    for (enum vxc_watch_kind kind = VXC_WATCH_MAP; kind <= VXC_WATCH_MULTIMAP; kind++) {
        struct vxc_object *object;

        if (vxc_object_find(fsm, kind, namespace_id, name, &object) == 0 && object != NULL) {
            vxc_object_destroy(fsm, object);
        }
    }
    vxc_counter_remove(fsm, namespace_id, name);
}

static bool mark_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct sweep *sweep = (struct sweep *)task;
    const uint64_t names = fsm->stats.objects + fsm->stats.counters;
    struct vxc_slice pattern;

    if (sweep->notified < sweep->watched.size / sizeof(struct watched)) {
        notify_destroy(fsm, sweep,
                       (struct watched *)(void *)sweep->watched.data + sweep->notified++);
        return false;
    }
    if (vxc_list_next(&sweep->rest, &pattern) != 0) {
        *result = sweep->result;
        return true;
    }
    if (is_prefix(pattern)) {
        const uint64_t items_max = vxc_min_u64(JOIN_ITEMS_MAX, fsm->removal_items_max);
        struct vxc_mark *mark =
            vxc_names_mark(fsm, sweep->namespace_id, vxc_slice(pattern.data, pattern.size - 1));
        bool is_done = false;

        while (!is_done && (sweep->items < items_max || VXC_PLANTED(removal_is_unbounded))) {
            is_done = vxc_mark_step(fsm, mark, &sweep->items);
        }
        sweep->result.token += !is_done;
    } else {
        remove_name(fsm, sweep->namespace_id, pattern);
    }
    sweep->result.token += names - (fsm->stats.objects + fsm->stats.counters);
    return false;
}

static void sweep_free(struct vxc_task *task)
{
    struct sweep *sweep = (struct sweep *)task;

    vxc_buffer_free(&sweep->patterns);
    vxc_buffer_free(&sweep->cursor);
    vxc_buffer_free(&sweep->page);
    vxc_buffer_free(&sweep->watched);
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
    if (fsm->format >= VXC_FORMAT_MARKS) {
        sweep->task.step = mark_step;
        (void)vxc_watches_each_object(fsm, namespace_id, sweep, collect_watched);
    }
    if (sweep->watched.size != 0) {
        qsort(sweep->watched.data, sweep->watched.size / sizeof(struct watched),
              sizeof(struct watched), compare_watched);
    }
    vxc_task_run(fsm, &sweep->task, result);
}
