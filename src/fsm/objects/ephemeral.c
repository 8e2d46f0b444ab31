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

/* Names that NODE_JOIN removes directly, so that an ordinary join leaves no mark. Part of format
 * 7. */
enum { JOIN_ITEMS_MAX = 256 };

struct watched_object {
    enum vxc_watch_kind kind;
    struct vxc_slice name; /* borrowed from the watch, which outlives the task */
};

struct destroy_task {
    struct vxc_task task;
    uint64_t namespace_id;
    struct vxc_buffer patterns; /* the encoded patterns */
    struct vxc_slice rest;      /* unfinished part of `patterns` */
    struct vxc_result result;
    struct vxc_buffer watched; /* sorted array of struct watched */
    size_t notified;           /* items of `watched` already notified */
    uint64_t items;            /* items examined for removal */
};

int vxc_ephemeral_check_patterns(struct vxc_slice patterns, const char **text)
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

/* ---- the events first, then a mark for each prefix ---- */

static bool matches_any_pattern(struct vxc_slice patterns, struct vxc_slice name)
{
    struct vxc_slice pattern;

    while (vxc_list_next(&patterns, &pattern) == 0) {
        if (vxc_ephemeral_is_prefix(pattern)
                ? vxc_slice_has_prefix(name, vxc_slice(pattern.data, pattern.size - 1))
                : vxc_slice_equal(name, pattern)) {
            return true;
        }
    }
    return false;
}

static void collect_watched(void *data, enum vxc_watch_kind kind, struct vxc_slice name)
{
    struct destroy_task *destruction = data;

    if (kind <= VXC_WATCH_COUNTER) {
        vxc_must(vxc_buffer_append(&destruction->watched, &(struct watched_object){kind, name},
                                   sizeof(struct watched_object)));
    }
}

static int compare_watched(const void *a, const void *b)
{
    const struct watched_object *x = a, *y = b;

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

static void notify_destroy(struct vxc_fsm *fsm, const struct destroy_task *destruction,
                           const struct watched_object *watched)
{
    const struct vxc_command named = {
        .op = VXC_OP_COUNTER_GET, .namespace_id = destruction->namespace_id, .name = watched->name};

    if (matches_any_pattern(destruction->rest, named.name) &&
        object_exists(fsm, &named, watched->kind)) {
        vxc_object_notify(fsm, VXC_EVENT_DESTROY, watched->kind, &named, vxc_slice(NULL, 0),
                          vxc_slice(NULL, 0));
    }
}

static void destroy_objects_named(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name)
{
    for (enum vxc_watch_kind kind = VXC_WATCH_MAP; kind <= VXC_WATCH_MULTIMAP; kind++) {
        struct vxc_object *object;

        if (vxc_object_find(fsm, kind, namespace_id, name, &object) == 0 && object != NULL) {
            vxc_object_destroy(fsm, object);
        }
    }
    vxc_counter_remove(fsm, namespace_id, name);
}

static bool destroy_with_marks_step(struct vxc_fsm *fsm, struct vxc_task *task,
                                    struct vxc_result *result)
{
    struct destroy_task *destruction = (struct destroy_task *)task;
    const uint64_t names = fsm->stats.objects + fsm->stats.counters;
    struct vxc_slice pattern;

    if (destruction->notified < destruction->watched.size / sizeof(struct watched_object)) {
        notify_destroy(fsm, destruction,
                       (struct watched_object *)(void *)destruction->watched.data +
                           destruction->notified++);
        return false;
    }
    if (vxc_list_next(&destruction->rest, &pattern) != 0) {
        *result = destruction->result;
        return true;
    }
    if (vxc_ephemeral_is_prefix(pattern)) {
        const uint64_t items_max = vxc_min_u64(JOIN_ITEMS_MAX, fsm->removal_items_max);
        struct vxc_mark *mark = vxc_mark_names_with_prefix(
            fsm, destruction->namespace_id, vxc_slice(pattern.data, pattern.size - 1));
        bool is_done = false;

        while (!is_done && (destruction->items < items_max || VXC_PLANTED(removal_is_unbounded))) {
            is_done = vxc_mark_reclaim_step(fsm, mark, &destruction->items);
        }
        destruction->result.token += !is_done;
    } else {
        destroy_objects_named(fsm, destruction->namespace_id, pattern);
    }
    destruction->result.token += names - (fsm->stats.objects + fsm->stats.counters);
    return false;
}

static void destroy_task_free(struct vxc_task *task)
{
    struct destroy_task *destruction = (struct destroy_task *)task;

    vxc_buffer_free(&destruction->patterns);
    vxc_buffer_free(&destruction->watched);
    vxc_free(destruction);
}

void vxc_ephemeral_destroy(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice patterns,
                           struct vxc_result *result)
{
    struct destroy_task *destruction;
    struct vxc_slice items;
    uint32_t count;

    vxc_check(vxc_list_read_head(patterns, &count, &items) == 0);
    vxc_check(result->value.data == NULL);
    if (fsm->format < VXC_FORMAT_MARKS) {
        vxc_ephemeral_destroy_one_by_one(fsm, namespace_id, items, result);
        return;
    }
    destruction = vxc_must_calloc(1, sizeof *destruction);
    destruction->task = (struct vxc_task){
        .step = destroy_with_marks_step, .free = destroy_task_free, .changes_data = true};
    destruction->namespace_id = namespace_id;
    vxc_must(vxc_buffer_append(&destruction->patterns, items.data, items.size));
    destruction->rest = vxc_buffer_slice(&destruction->patterns);
    destruction->result = *result;
    (void)vxc_watches_each_object(fsm, namespace_id, destruction, collect_watched);
    if (destruction->watched.size != 0) {
        qsort(destruction->watched.data, destruction->watched.size / sizeof(struct watched_object),
              sizeof(struct watched_object), compare_watched);
    }
    vxc_task_run(fsm, &destruction->task, result);
}
