/* Compares two states by iterating over both in key order, object by object and row by row. */
#include "storage/snapshot/internal.h"

/* A cursor over one state's rows. Keys are compared without their first `skip` bytes. */
struct row_cursor {
    struct vxc_store_cursor *cursor;
    size_t skip;
    bool exists;
    struct vxc_slice key; /* without the skipped prefix */
    struct vxc_slice body;
};

[[nodiscard]] static int advance_row_cursor(struct row_cursor *side, struct vxc_error *err)
{
    struct vxc_slice key;
    int rv;

    if (side->cursor == NULL) {
        return 0;
    }
    rv = vxc_store_cursor_next(side->cursor, &key, &side->body, err);
    side->exists = rv == 0;
    if (rv == 0) {
        side->key = vxc_slice(key.data + side->skip, key.size - side->skip);
    }
    return rv == VXC_ENOTFOUND ? 0 : rv;
}

/* Positions the cursor at the first row with `prefix`. A NULL prefix means no rows. */
[[nodiscard]] static int open_row_cursor(struct row_cursor *side, struct vxc_store *store,
                                         enum vxc_database db, const struct vxc_row_key *prefix,
                                         struct vxc_error *err)
{
    int rv;

    *side = (struct row_cursor){0};
    if (prefix == NULL) {
        return 0;
    }
    side->skip = prefix->size;
    rv = vxc_store_cursor_open(store, db, vxc_row_key_slice(prefix), vxc_slice(NULL, 0),
                               &side->cursor, err);
    return rv != 0 ? rv : advance_row_cursor(side, err);
}

static void close_row_cursor(struct row_cursor *side)
{
    if (side->cursor != NULL) {
        vxc_store_cursor_close(side->cursor);
    }
}

[[nodiscard]] static int compare_rows(struct row_cursor *before, struct row_cursor *after,
                                      struct vxc_snapshot_difference *d, struct vxc_error *err)
{
    int rv = 0;

    while (rv == 0 && (before->exists || after->exists)) {
        int order = !before->exists  ? 1
                    : !after->exists ? -1
                                     : vxc_slice_compare(before->key, after->key);
        if (order < 0) {
            d->removed++;
            rv = advance_row_cursor(before, err);
        } else if (order > 0) {
            d->added++;
            rv = advance_row_cursor(after, err);
        } else {
            d->changed += vxc_slice_equal(before->body, after->body) ? 0 : 1;
            rv = advance_row_cursor(before, err);
            rv = rv != 0 ? rv : advance_row_cursor(after, err);
        }
    }
    return rv;
}

struct diff_context {
    struct vxc_store *before;
    struct vxc_store *after;
    void *data;
    void (*on_difference)(void *data, const struct vxc_snapshot_difference *);
};

[[nodiscard]] static int compare_rows_with_prefix(const struct diff_context *diff,
                                                  struct vxc_snapshot_difference *d,
                                                  const struct vxc_row_key *before_prefix,
                                                  const struct vxc_row_key *after_prefix,
                                                  struct vxc_error *err)
{
    struct row_cursor before = {0};
    struct row_cursor after = {0};
    int rv = open_row_cursor(&before, diff->before, d->db, before_prefix, err);

    rv = rv != 0 ? rv : open_row_cursor(&after, diff->after, d->db, after_prefix, err);
    rv = rv != 0 ? rv : compare_rows(&before, &after, d, err);
    close_row_cursor(&before);
    close_row_cursor(&after);
    return rv;
}

static void report_if_different(const struct diff_context *diff,
                                const struct vxc_snapshot_difference *d)
{
    bool is_added_or_removed = vxc_database_has_objects(d->db) &&
                               (d->before_header.data == NULL || d->after_header.data == NULL);

    if (is_added_or_removed || d->added + d->removed + d->changed > 0) {
        diff->on_difference(diff->data, d);
    }
}

/* ---- objects ---- */

struct object_cursor {
    bool exists;
    uint64_t id;
    struct vxc_slice header;
};

[[nodiscard]] static int next_object(struct vxc_store *store, enum vxc_database db, uint64_t from,
                                     struct object_cursor *object, struct vxc_error *err)
{
    int rv = vxc_snapshot_next_object(store, db, from, &object->id, &object->header, err);

    object->exists = rv == 0;
    return rv == VXC_ENOTFOUND ? 0 : rv;
}

[[nodiscard]] static int advance_object(struct vxc_store *store, enum vxc_database db,
                                        struct object_cursor *object, struct vxc_error *err)
{
    if (object->id == UINT64_MAX) {
        object->exists = false;
        return 0;
    }
    return next_object(store, db, object->id + 1, object, err);
}

static const struct vxc_row_key *element_key_prefix(const struct object_cursor *object,
                                                    struct vxc_row_key *key)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u64(key, object->id);
    /* the object's generation, which starts its header */
    vxc_row_key_append_u64(key, vxc_load_u64(object->header.data));
    return key;
}

[[nodiscard]] static int compare_object(const struct diff_context *diff, enum vxc_database db,
                                        const struct object_cursor *before,
                                        const struct object_cursor *after, struct vxc_error *err)
{
    struct vxc_snapshot_difference d = {.db = db};
    struct vxc_row_key keys[2];
    const struct vxc_row_key *prefixes[2] = {NULL, NULL};
    int rv;

    if (before != NULL) {
        d.object_id = before->id;
        d.before_header = before->header;
        prefixes[0] = element_key_prefix(before, &keys[0]);
    }
    if (after != NULL) {
        d.object_id = after->id;
        d.after_header = after->header;
        prefixes[1] = element_key_prefix(after, &keys[1]);
    }
    rv = compare_rows_with_prefix(diff, &d, prefixes[0], prefixes[1], err);
    if (rv == 0) {
        report_if_different(diff, &d);
    }
    return rv;
}

[[nodiscard]] static int compare_objects(const struct diff_context *diff, enum vxc_database db,
                                         struct vxc_error *err)
{
    struct object_cursor before = {0};
    struct object_cursor after = {0};
    int rv = next_object(diff->before, db, 0, &before, err);

    rv = rv != 0 ? rv : next_object(diff->after, db, 0, &after, err);
    while (rv == 0 && (before.exists || after.exists)) {
        bool in_before = before.exists && (!after.exists || before.id <= after.id);
        bool in_after = after.exists && (!before.exists || after.id <= before.id);

        rv = compare_object(diff, db, in_before ? &before : NULL, in_after ? &after : NULL, err);
        if (rv == 0 && in_before) {
            rv = advance_object(diff->before, db, &before, err);
        }
        if (rv == 0 && in_after) {
            rv = advance_object(diff->after, db, &after, err);
        }
    }
    return rv;
}

[[nodiscard]] static int compare_database(const struct diff_context *diff, enum vxc_database db,
                                          struct vxc_error *err)
{
    struct vxc_snapshot_difference d = {.db = db};
    struct vxc_row_key all;
    int rv;

    vxc_row_key_begin(&all);
    rv = compare_rows_with_prefix(diff, &d, &all, &all, err);
    if (rv == 0) {
        report_if_different(diff, &d);
    }
    return rv;
}

int vxc_snapshot_diff(struct vxc_store *before, struct vxc_store *after, void *data,
                      void (*on_difference)(void *data, const struct vxc_snapshot_difference *),
                      struct vxc_error *err)
{
    const struct diff_context diff = {before, after, data, on_difference};
    int rv = 0;

    for (int i = 0; rv == 0 && i < VXC_DB_COUNT; i++) {
        enum vxc_database db = (enum vxc_database)i;

        if (vxc_database_has_objects(db)) {
            rv = compare_objects(&diff, db, err);
        } else if (db != VXC_DB_META && db != VXC_DB_GARBAGE) {
            rv = compare_database(&diff, db, err);
        }
    }
    return rv;
}
