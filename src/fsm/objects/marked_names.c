#include "fsm/objects/marked_names.h"

#include "fsm/objects/object.h"
#include "fsm/objects/skip_cache.h"

enum { NAMESPACE_SIZE = 8, NO_TAG = 0 };

/* Removes the marked row with this key. */
typedef void remove_cb(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);

static void remove_object(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body)
{
    struct vxc_object *object = vxc_object_find_by_id(fsm, key.data[0], vxc_load_u64(body.data));

    if (object == NULL) {
        vxc_fsm_report_corruption(fsm, VXC_DB_NAMES, "name without an object");
    } else {
        vxc_object_destroy(fsm, object);
    }
}

static const struct stage {
    enum vxc_database db;
    uint8_t tag; /* the byte before the namespace id */
    remove_cb *remove;
} stages[] = {
    {VXC_DB_NAMES, VXC_WATCH_MAP, remove_object},
    {VXC_DB_NAMES, VXC_WATCH_SET, remove_object},
    {VXC_DB_NAMES, VXC_WATCH_MULTIMAP, remove_object},
    {VXC_DB_COUNTERS, NO_TAG, vxc_counter_remove_row},
    {VXC_DB_LOCKS, 'l', vxc_lock_remove_row}, /* only with VXC_MARK_LOCKS */
};

static void build_mark_subject(struct vxc_row_key *subject, uint64_t namespace_id,
                               struct vxc_slice name)
{
    vxc_row_key_begin(subject);
    vxc_row_key_append_u64(subject, namespace_id);
    vxc_row_key_append_user_key(subject, name);
}

struct vxc_mark *vxc_mark_names_with_prefix(struct vxc_fsm *fsm, uint64_t namespace_id,
                                            struct vxc_slice prefix)
{
    struct vxc_row_key subject;

    build_mark_subject(&subject, namespace_id, prefix);
    return vxc_mark_add(fsm, VXC_MARK_NAMES, vxc_row_key_slice(&subject), namespace_id);
}

const struct vxc_mark *vxc_mark_find_covering_name(const struct vxc_fsm *fsm, uint64_t namespace_id,
                                                   struct vxc_slice name)
{
    VXC_UNINITIALIZED struct vxc_row_key subject;
    const struct vxc_mark *newest = NULL;

    if (name.size > VXC_EPHEMERAL_PATTERN_SIZE_MAX) {
        name.size = VXC_EPHEMERAL_PATTERN_SIZE_MAX;
    }
    build_mark_subject(&subject, namespace_id, name);
    for (size_t size = 0; size <= name.size; size++) {
        const struct vxc_mark *mark =
            fsm->marks->prefix_counts[size] == 0
                ? NULL
                : vxc_mark_find(fsm, VXC_MARK_NAMES,
                                vxc_slice(subject.data, NAMESPACE_SIZE + size));

        newest =
            mark != NULL && (newest == NULL || mark->version > newest->version) ? mark : newest;
    }
    return newest;
}

bool vxc_marked_names_reclaim(struct vxc_fsm *fsm, struct vxc_mark *mark, uint64_t *items)
{
    const size_t stage_count =
        sizeof stages / sizeof stages[0] - ((mark->flags & VXC_MARK_LOCKS) == 0);
    VXC_UNINITIALIZED struct vxc_mark_batch batch;
    struct vxc_row_key prefix;
    struct vxc_slice body;

    if (mark->stage >= stage_count) {
        return true;
    }
    const struct stage *stage = &stages[mark->stage];

    vxc_row_key_begin(&prefix);
    if (stage->tag != NO_TAG) {
        vxc_row_key_append_u8(&prefix, stage->tag);
    }
    vxc_row_key_append_user_key(&prefix, mark->subject);
    if (vxc_mark_next_batch(fsm, mark, stage->db, vxc_row_key_slice(&prefix), &batch)) {
        mark->stage++;
        vxc_mark_set_cursor(fsm, mark, vxc_slice(NULL, 0));
    }
    for (uint32_t i = 0; i < batch.count; i++) {
        const struct vxc_slice key = vxc_row_key_slice(&batch.keys[i]);

        if (vxc_table_get(fsm->table, stage->db, key, &body) == 0 &&
            (stage->db == VXC_DB_LOCKS ||
             vxc_row_is_expired_or_marked(fsm, stage->db, key, body))) {
            stage->remove(fsm, key, body);
        }
    }
    *items += batch.count;
    return mark->stage == stage_count;
}
