/*   row key  'r' | kind u8 | subject
 *   body     namespace u64 | id u64 | version u64 | rows u64 | flags u8 | stage u8 | cursor
 */
#include "fsm/expiry/mark.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"

enum {
    KEY_HEAD_SIZE = 1 + 1,
    HEAD_SIZE = 4 * 8 + 1 + 1,
    ID_SIZE = 8,
    /* Removals up to this size never need a mark, which would not be cheaper. Part of state format
     * 7. */
    SMALL_REMOVAL_ITEMS = 16,
    /* Each new mark lets background removal delete this many more rows, so that it keeps up with
     * many small marks. */
    BUDGET_ROWS_PER_MARK = 4 * SMALL_REMOVAL_ITEMS,
};

/* ---- rows ---- */

static void row_key(struct vxc_row_key *key, enum vxc_mark_kind kind, struct vxc_slice subject)
{
    vxc_check(subject.size <= sizeof key->data - KEY_HEAD_SIZE);
    key->data[0] = VXC_MARK_TAG;
    key->data[1] = (uint8_t)kind;
    if (subject.size != 0) {
        memcpy(key->data + KEY_HEAD_SIZE, subject.data, subject.size);
    }
    key->size = (uint16_t)(KEY_HEAD_SIZE + subject.size);
}

static bool is_valid_subject_size(enum vxc_mark_kind kind, size_t size)
{
    switch (kind) {
    case VXC_MARK_NAMES:
        return size >= ID_SIZE && size <= ID_SIZE + VXC_EPHEMERAL_PATTERN_SIZE_MAX;
    case VXC_MARK_VALUES:
        return size > VXC_ROW_ELEMENT_KEY_MIN;
    case VXC_MARK_SESSIONS:
    case VXC_MARK_REGISTRATIONS:
    case VXC_MARK_EVENTS:
        return size == ID_SIZE;
    case VXC_MARK_DEADLINES:
        return size == 0;
    case VXC_MARK_KINDS_END:
    default:
        return false;
    }
}

/* The slices borrow from the row. */
static bool row_decode(struct vxc_slice key, struct vxc_slice body, struct vxc_mark *mark)
{
    struct vxc_reader reader = vxc_reader(body);

    if (key.size < KEY_HEAD_SIZE || !is_valid_subject_size(key.data[1], key.size - KEY_HEAD_SIZE)) {
        return false;
    }
    *mark = (struct vxc_mark){.kind = key.data[1], .key = key};
    mark->namespace_id = vxc_reader_u64(&reader);
    mark->id = vxc_reader_u64(&reader);
    mark->version = vxc_reader_u64(&reader);
    mark->rows = vxc_reader_u64(&reader);
    mark->flags = vxc_reader_u8(&reader);
    mark->stage = vxc_reader_u8(&reader);
    mark->cursor = vxc_reader_raw(&reader, vxc_reader_left(&reader));
    return vxc_reader_ok(&reader) && mark->cursor.size <= VXC_ROW_KEY_SIZE_MAX;
}

static void write_row(struct vxc_fsm *fsm, const struct vxc_mark *mark)
{
    uint8_t head[HEAD_SIZE];

    vxc_store_u64(head, mark->namespace_id);
    vxc_store_u64(head + 8, mark->id);
    vxc_store_u64(head + 16, mark->version);
    vxc_store_u64(head + 24, mark->rows);
    head[32] = mark->flags;
    head[33] = mark->stage;
    vxc_table_put(fsm->table, VXC_DB_CLUSTER, mark->key, vxc_slice(head, sizeof head),
                  mark->cursor);
}

/* ---- the marks that cover usage, by namespace ---- */

struct vxc_namespace_marks {
    uint64_t namespace_id;
    TAILQ_HEAD(, vxc_mark) marks; /* not empty; in the order of their versions, which differ */
    UT_hash_handle hh;
};

static struct vxc_namespace_marks *find_namespace(const struct vxc_marks *marks, uint64_t id)
{
    struct vxc_namespace_marks *found = NULL;

    HASH_FIND(hh, marks->by_namespace, &id, sizeof id, found);
    return found;
}

static void append_to_namespace(struct vxc_marks *marks, struct vxc_mark *mark)
{
    if (mark->kind == VXC_MARK_DEADLINES || mark->kind == VXC_MARK_EVENTS) {
        return;
    }
    struct vxc_namespace_marks *list = find_namespace(marks, mark->namespace_id);

    if (list == NULL) {
        list = vxc_must_calloc(1, sizeof *list);
        list->namespace_id = mark->namespace_id;
        TAILQ_INIT(&list->marks);
        HASH_ADD(hh, marks->by_namespace, namespace_id, sizeof list->namespace_id, list);
    }
    TAILQ_INSERT_TAIL(&list->marks, mark, of_namespace);
    mark->namespace_marks = list;
}

static void remove_from_namespace(struct vxc_marks *marks, struct vxc_mark *mark)
{
    struct vxc_namespace_marks *list = mark->namespace_marks;

    if (list == NULL) {
        return;
    }
    TAILQ_REMOVE(&list->marks, mark, of_namespace);
    mark->namespace_marks = NULL;
    if (TAILQ_EMPTY(&list->marks)) {
        HASH_DELETE(hh, marks->by_namespace, list);
        vxc_free(list);
    }
}

static int compare_versions(const struct vxc_mark *a, const struct vxc_mark *b)
{
    return (a->version > b->version) - (a->version < b->version);
}

struct vxc_mark *vxc_mark_oldest_with_usage(const struct vxc_fsm *fsm, uint64_t namespace_id)
{
    const struct vxc_namespace_marks *list = find_namespace(fsm->marks, namespace_id);

    list = list != NULL ? list : find_namespace(fsm->marks, VXC_MARK_ALL_NAMESPACES);
    return list != NULL ? TAILQ_FIRST(&list->marks) : NULL;
}

/* ---- in-memory marks ---- */

static void adjust_counts(struct vxc_marks *marks, const struct vxc_mark *mark, int change)
{
    marks->counts[mark->kind] += (uint32_t)change;
    if (mark->kind == VXC_MARK_NAMES) {
        marks->prefix_counts[mark->subject.size - ID_SIZE] += (uint32_t)change;
    }
}

static struct vxc_mark *attach_mark(struct vxc_marks *marks, const struct vxc_mark *fields)
{
    struct vxc_mark *mark = vxc_must_calloc(1, sizeof *mark);

    *mark = *fields;
    mark->key = vxc_must_copy(fields->key);
    mark->subject = vxc_slice(mark->key.data + KEY_HEAD_SIZE, mark->key.size - KEY_HEAD_SIZE);
    mark->cursor = vxc_must_copy(fields->cursor);
    HASH_ADD_KEYPTR(by_key, marks->by_key, mark->key.data, mark->key.size, mark);
    mark->queue = mark->kind == VXC_MARK_SESSIONS        ? VXC_MARKS_WITH_LOCKS
                  : mark->kind == VXC_MARK_REGISTRATIONS ? VXC_MARKS_AWAITED
                                                         : VXC_MARKS_PACED;
    TAILQ_INSERT_TAIL(&marks->queues[mark->queue], mark, of_queue);
    adjust_counts(marks, mark, 1);
    return mark;
}

static void free_mark(struct vxc_marks *marks, struct vxc_mark *mark)
{
    adjust_counts(marks, mark, -1);
    if (mark->dirty) {
        LIST_REMOVE(mark, of_dirty);
    }
    remove_from_namespace(marks, mark);
    TAILQ_REMOVE(&marks->queues[mark->queue], mark, of_queue);
    HASH_DELETE(by_key, marks->by_key, mark);
    vxc_slice_free(&mark->cursor);
    vxc_slice_free(&mark->key);
    vxc_free(mark);
}

int vxc_marks_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    static const uint8_t tag = VXC_MARK_TAG;
    const struct vxc_slice prefix = vxc_slice(&tag, 1);
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;
    bool ok = true;

    fsm->marks = vxc_calloc(1, sizeof *fsm->marks);
    if (fsm->marks == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory for the marks");
    }
    for (enum vxc_mark_queue queue = 0; queue < VXC_MARK_QUEUES; queue++) {
        TAILQ_INIT(&fsm->marks->queues[queue]);
    }
    scan = vxc_table_scan_open(fsm->table, VXC_DB_CLUSTER, prefix, prefix, false);
    while (ok && vxc_table_scan_next(scan, &key, &body)) {
        struct vxc_mark mark;

        ok = row_decode(key, body, &mark);
        if (ok) {
            (void)attach_mark(fsm->marks, &mark);
        }
    }
    vxc_table_scan_close(scan);
    HASH_SRT(by_key, fsm->marks->by_key, compare_versions);
    for (struct vxc_mark *mark = fsm->marks->by_key; mark != NULL; mark = mark->by_key.next) {
        append_to_namespace(fsm->marks, mark);
    }
    return ok ? 0 : vxc_error_set(err, VXC_ECORRUPT, "corrupt mark in database cluster");
}

void vxc_marks_free(struct vxc_fsm *fsm)
{
    struct vxc_mark *mark;
    struct vxc_mark *next;

    if (fsm->marks == NULL) {
        return;
    }
    HASH_ITER(by_key, fsm->marks->by_key, mark, next)
    {
        free_mark(fsm->marks, mark);
    }
    vxc_free(fsm->marks);
    fsm->marks = NULL;
}

void vxc_marks_flush(struct vxc_fsm *fsm)
{
    struct vxc_mark *mark;

    LIST_FOREACH(mark, &fsm->marks->dirty, of_dirty)
    {
        write_row(fsm, mark);
        mark->dirty = false;
    }
    LIST_INIT(&fsm->marks->dirty);
}

/* ---- changes ---- */

void vxc_fsm_set_removal_items_max(struct vxc_fsm *fsm, uint64_t items)
{
    fsm->removal_items_max = items;
}

bool vxc_try_charge_removal_budget(struct vxc_fsm *fsm, uint64_t items)
{
    if (fsm->format < VXC_FORMAT_MARKS || VXC_PLANTED(removal_is_unbounded)) {
        return true;
    }
    if (items > vxc_min_u64(SMALL_REMOVAL_ITEMS, fsm->removal_items_max) &&
        fsm->removed_items + items > fsm->removal_items_max) {
        return false;
    }
    fsm->removed_items += items;
    return true;
}

struct vxc_mark *vxc_mark_find_by_key(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    struct vxc_mark *mark = NULL;

    HASH_FIND(by_key, fsm->marks->by_key, key.data, key.size, mark);
    return mark;
}

struct vxc_mark *vxc_mark_find(const struct vxc_fsm *fsm, enum vxc_mark_kind kind,
                               struct vxc_slice subject)
{
    VXC_UNINITIALIZED struct vxc_row_key key;

    if (!vxc_marks_exist(fsm, kind)) {
        return NULL;
    }
    row_key(&key, kind, subject);
    return vxc_mark_find_by_key(fsm, vxc_row_key_slice(&key));
}

void vxc_mark_changed(struct vxc_fsm *fsm, struct vxc_mark *mark)
{
    if (!mark->dirty) {
        mark->dirty = true;
        LIST_INSERT_HEAD(&fsm->marks->dirty, mark, of_dirty);
    }
}

void vxc_mark_set_cursor(struct vxc_fsm *fsm, struct vxc_mark *mark, struct vxc_slice key)
{
    vxc_slice_free(&mark->cursor);
    mark->cursor = vxc_must_copy(key);
    vxc_mark_changed(fsm, mark);
}

struct vxc_mark *vxc_mark_add(struct vxc_fsm *fsm, enum vxc_mark_kind kind,
                              struct vxc_slice subject, uint64_t namespace_id)
{
    struct vxc_mark *mark = vxc_mark_find(fsm, kind, subject);
    struct vxc_row_key key;

    vxc_check(fsm->format >= VXC_FORMAT_MARKS);
    if (mark == NULL) {
        row_key(&key, kind, subject);
        mark = attach_mark(fsm->marks,
                           &(struct vxc_mark){.kind = kind, .key = vxc_row_key_slice(&key)});
        fsm->reclaim.added += BUDGET_ROWS_PER_MARK;
    }
    remove_from_namespace(fsm->marks, mark);
    mark->namespace_id = namespace_id;
    append_to_namespace(fsm->marks, mark);
    mark->id = fsm->next_id;
    mark->version = vxc_fsm_next_mark_version(fsm);
    mark->stage = 0;
    vxc_mark_set_cursor(fsm, mark, vxc_slice(NULL, 0));
    if (kind != VXC_MARK_DEADLINES && !VXC_PLANTED(mark_covers_later_write)) {
        fsm->version_min = mark->version;
    }
    fsm->meta_dirty = true;
    return mark;
}

void vxc_mark_remove(struct vxc_fsm *fsm, struct vxc_mark *mark)
{
    vxc_table_del(fsm->table, VXC_DB_CLUSTER, mark->key);
    free_mark(fsm->marks, mark);
}

void vxc_mark_requeue(struct vxc_fsm *fsm, struct vxc_mark *mark, enum vxc_mark_queue queue)
{
    TAILQ_REMOVE(&fsm->marks->queues[mark->queue], mark, of_queue);
    TAILQ_INSERT_TAIL(&fsm->marks->queues[queue], mark, of_queue);
    mark->queue = queue;
}

void vxc_mark_await(struct vxc_fsm *fsm, struct vxc_mark *mark)
{
    if (mark->queue == VXC_MARKS_PACED) {
        vxc_mark_requeue(fsm, mark, VXC_MARKS_AWAITED);
    }
}

bool vxc_mark_next_batch(struct vxc_fsm *fsm, struct vxc_mark *mark, enum vxc_database db,
                         struct vxc_slice prefix, struct vxc_mark_batch *batch)
{
    const bool continues = vxc_slice_has_prefix(mark->cursor, prefix);
    struct vxc_table_scan *scan =
        vxc_table_scan_open(fsm->table, db, prefix, continues ? mark->cursor : prefix, continues);
    struct vxc_slice key, body;

    batch->count = 0;
    while (batch->count < VXC_MARK_STEP_ITEMS && vxc_table_scan_next(scan, &key, &body)) {
        vxc_row_key_set(&batch->keys[batch->count++], key);
    }
    vxc_table_scan_close(scan);
    if (batch->count > 0) {
        vxc_mark_set_cursor(fsm, mark, vxc_row_key_slice(&batch->keys[batch->count - 1]));
    }
    return batch->count < VXC_MARK_STEP_ITEMS;
}

/* ---- dumps ---- */

int vxc_mark_describe_row(struct vxc_slice key, struct vxc_slice body, struct vxc_json *json)
{
    static const char *const kinds[VXC_MARK_KINDS_END] = {
        NULL, "names", "values", "sessions", "registrations", "deadlines", "events"};
    struct vxc_mark mark;

    if (!row_decode(key, body, &mark)) {
        return VXC_ECORRUPT;
    }
    vxc_json_string(json, "mark", kinds[mark.kind]);
    vxc_json_u64(json, "namespace_id", mark.namespace_id);
    vxc_json_bytes(json, "row", vxc_slice(key.data + KEY_HEAD_SIZE, key.size - KEY_HEAD_SIZE));
    vxc_json_u64(json, "below_id", mark.id);
    vxc_json_u64(json, "below_version", mark.version);
    return json->code;
}
