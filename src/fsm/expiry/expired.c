/* The backlog counts expired entries by reading the deadline rows, so far up to the key `last`. The
 * totals form a tree of groups: root, namespaces, maps. Each map lists its "runs": its deadlines
 * that are due in the same millisecond. A run's rows are adjacent, so they are found without
 * reading other maps' rows.
 */
#include "fsm/expiry/expired.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/horizon.h"
#include "fsm/hash.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"

/* Pseudo namespace for the deadlines of cleared or destroyed maps. */
#define OBSOLETE_NAMESPACE UINT64_MAX

enum {
    TURN_DIVISOR = 4, /* counting may read from disk, so it gets a quarter of the work limit */
    /* Maps up to this size are scanned for expired entries instead of waiting until all are
     * counted. */
    SMALL_MAP_ROWS = 64,
};

struct run {
    uint64_t due_ms;
    struct vxc_expired_sum sum;
};

struct group_key {
    uint64_t id;
    uint64_t generation; /* 0 for a namespace */
};

struct group {
    struct group_key key;
    struct vxc_expired_sum sum;
    struct group *parent;
    TAILQ_HEAD(, group) children; /* least recently selected for removal first */
    TAILQ_ENTRY(group) of_parent;
    uint64_t child_count;
    struct run *runs; /* maps only; sorted by time, and empty before first_run */
    size_t first_run, run_count, run_capacity;
    UT_hash_handle by_key;
};

struct vxc_expired_backlog {
    struct group root;
    struct group *by_key;
    struct vxc_row_key last;
    size_t bytes;    /* memory used by groups and runs */
    bool is_awaited; /* a query waits until all expired entries are counted */
};

/* ---- groups ---- */

static struct group *find_group(const struct vxc_expired_backlog *expired, struct group_key key)
{
    struct group *group = NULL;

    HASH_FIND(by_key, expired->by_key, &key, sizeof key, group);
    return group;
}

static void attach_group(struct group *group, struct group *parent)
{
    group->parent = parent;
    TAILQ_INSERT_TAIL(&parent->children, group, of_parent);
    parent->child_count++;
}

static void detach_group(struct group *group)
{
    TAILQ_REMOVE(&group->parent->children, group, of_parent);
    group->parent->child_count--;
}

static struct group *create_group(struct vxc_expired_backlog *expired, struct group_key key,
                                  struct group *parent)
{
    struct group *group = vxc_must_calloc(1, sizeof *group);

    group->key = key;
    TAILQ_INIT(&group->children);
    attach_group(group, parent);
    HASH_ADD(by_key, expired->by_key, key, sizeof key, group);
    expired->bytes += sizeof *group;
    return group;
}

static void free_group(struct vxc_expired_backlog *expired, struct group *group)
{
    HASH_DELETE(by_key, expired->by_key, group);
    expired->bytes -= sizeof *group + (group->run_count - group->first_run) * sizeof(struct run);
    vxc_free(group->runs);
    vxc_free(group);
}

static struct group *ensure_namespace(struct vxc_expired_backlog *expired, uint64_t id)
{
    const struct group_key key = {.id = id};
    struct group *group = find_group(expired, key);

    return group != NULL ? group : create_group(expired, key, &expired->root);
}

static void add_to_group(struct group *group, struct vxc_expired_sum sum)
{
    for (; group != NULL; group = group->parent) {
        group->sum.rows += sum.rows;
        group->sum.bytes += sum.bytes;
    }
}

/* Subtracts `sum` from the group and its ancestors, freeing emptied groups. */
static void subtract_from_group(struct vxc_expired_backlog *expired, struct group *group,
                                struct vxc_expired_sum sum)
{
    while (group != NULL) {
        struct group *parent = group->parent;

        vxc_check(group->sum.rows >= sum.rows);
        group->sum.rows -= sum.rows;
        group->sum.bytes -= sum.bytes;
        if (group->sum.rows == 0 && parent != NULL) {
            detach_group(group);
            free_group(expired, group);
        }
        group = parent;
    }
}

int vxc_expired_create(struct vxc_fsm *fsm)
{
    fsm->expired = vxc_calloc(1, sizeof *fsm->expired);
    if (fsm->expired == NULL) {
        return VXC_ENOMEM;
    }
    TAILQ_INIT(&fsm->expired->root.children);
    return 0;
}

void vxc_expired_free(struct vxc_fsm *fsm)
{
    struct group *group;
    struct group *next;

    if (fsm->expired == NULL) {
        return;
    }
    HASH_ITER(by_key, fsm->expired->by_key, group, next)
    {
        free_group(fsm->expired, group);
    }
    vxc_free(fsm->expired);
    fsm->expired = NULL;
}

/* ---- runs ---- */

static void add_to_run(struct vxc_expired_backlog *expired, struct group *map, uint64_t due_ms,
                       uint64_t bytes)
{
    if (map->run_count > 0 && map->runs[map->run_count - 1].due_ms == due_ms) {
        map->runs[map->run_count - 1].sum.rows++;
        map->runs[map->run_count - 1].sum.bytes += bytes;
        return;
    }
    if (map->run_count == map->run_capacity) {
        map->run_count -= map->first_run;
        if (map->first_run > 0) {
            memmove(map->runs, map->runs + map->first_run, map->run_count * sizeof *map->runs);
        }
        map->first_run = 0;
        map->run_capacity = map->run_count + map->run_count / 2 + 1;
        map->runs = vxc_must_realloc(map->runs, map->run_capacity, sizeof *map->runs);
    }
    map->runs[map->run_count++] = (struct run){due_ms, {1, bytes}};
    expired->bytes += sizeof(struct run);
}

static int compare_runs(const void *left, const void *right)
{
    const struct run *a = left;
    const struct run *b = right;

    return (a->due_ms > b->due_ms) - (a->due_ms < b->due_ms);
}

static void remove_from_run(struct vxc_expired_backlog *expired, struct group *map, uint64_t due_ms,
                            uint64_t bytes)
{
    struct run *run = bsearch(&(struct run){.due_ms = due_ms}, map->runs + map->first_run,
                              map->run_count - map->first_run, sizeof *run, compare_runs);

    vxc_check(run != NULL && run->sum.rows > 0);
    run->sum.rows--;
    run->sum.bytes -= bytes;
    while (map->first_run < map->run_count && map->runs[map->first_run].sum.rows == 0) {
        map->first_run++;
        expired->bytes -= sizeof *run;
    }
}

/* ---- counting ---- */

static struct group_key map_key_of(const struct vxc_deadline *deadline)
{
    return (struct group_key){vxc_load_be64(deadline->row.data),
                              vxc_load_be64(deadline->row.data + VXC_ROW_OBJECT_ID_SIZE)};
}

static struct group *ensure_map(struct vxc_fsm *fsm, struct group_key key)
{
    struct group *map = find_group(fsm->expired, key);
    struct vxc_object_header header;
    bool is_current;

    if (map != NULL) {
        return map;
    }
    is_current =
        vxc_object_peek(fsm, VXC_WATCH_MAP, key.id, &header) && header.generation == key.generation;
    return create_group(
        fsm->expired, key,
        ensure_namespace(fsm->expired, is_current ? header.namespace_id : OBSOLETE_NAMESPACE));
}

/* Deadlines from before format 6 store no size, so it is read from the map entry. */
static uint64_t entry_size_of(struct vxc_fsm *fsm, const struct vxc_deadline *deadline,
                              struct vxc_slice body)
{
    return body.size == sizeof(uint32_t) ? vxc_load_u32(body.data)
                                         : vxc_map_entry_size(fsm, deadline->row);
}

static void count_row(struct vxc_fsm *fsm, const struct vxc_deadline *deadline,
                      struct vxc_slice body)
{
    struct group *map = ensure_map(fsm, map_key_of(deadline));
    const struct vxc_expired_sum sum = {
        1, map->parent->key.id != OBSOLETE_NAMESPACE ? entry_size_of(fsm, deadline, body) : 0};

    add_to_run(fsm->expired, map, deadline->due_ms, sum.bytes);
    add_to_group(map, sum);
}

void vxc_expired_count(struct vxc_fsm *fsm, uint64_t work)
{
    struct vxc_row_key *last = &fsm->expired->last;
    struct vxc_table_scan *scan;
    struct vxc_deadline deadline;
    struct vxc_slice key, body;
    uint64_t work_start;

    if (vxc_expired_is_counted(fsm)) {
        return;
    }
    scan = last->size != 0 && vxc_load_be64(last->data) >= fsm->uncounted_ms
               ? vxc_table_scan_open(fsm->table, VXC_DB_DEADLINES, vxc_slice(NULL, 0),
                                     vxc_row_key_slice(last), true)
               : vxc_deadlines_scan(fsm, fsm->uncounted_ms);
    work_start = vxc_fsm_work(fsm);
    do {
        fsm->uncounted_ms = UINT64_MAX;
        if (vxc_table_scan_next(scan, &key, &body) && vxc_deadline_read(fsm, key, &deadline)) {
            fsm->uncounted_ms = deadline.due_ms;
            fsm->is_counted_to_horizon = fsm->format < VXC_FORMAT_MARKS && fsm->horizon.size != 0 &&
                                         !vxc_horizon_covers(fsm, deadline.due_ms, deadline.row);
        }
        if (vxc_expired_is_counted(fsm)) {
            fsm->expired->is_awaited = false;
            break;
        }
        count_row(fsm, &deadline, body);
        vxc_row_key_set(last, key);
    } while (vxc_fsm_work(fsm) - work_start < work);
    vxc_table_scan_close(scan);
}

static uint64_t work_per_turn(const struct vxc_fsm *fsm)
{
    return fsm->work_limit != 0 ? fsm->work_limit / TURN_DIVISOR : UINT64_MAX;
}

bool vxc_fsm_count_reclaimable(struct vxc_fsm *fsm)
{
    if (fsm->expired->bytes >= VXC_EXPIRY_COUNT_BYTES_MAX && !fsm->expired->is_awaited) {
        return false;
    }
    vxc_expired_count(fsm, work_per_turn(fsm));
    return !vxc_expired_is_counted(fsm);
}

static bool is_large_with_ttls(const struct vxc_fsm *fsm, uint64_t id,
                               const struct vxc_object_header *header)
{
    return vxc_object_may_have_ttls(fsm, id, header) &&
           (header->count > SMALL_MAP_ROWS || VXC_PLANTED(small_map_awaits_count));
}

/* MAP_CREATE needs it because a transaction looks up the size before running the operation. */
static bool op_needs_size(uint16_t op)
{
    return op == VXC_OP_MAP_SIZE || op == VXC_OP_MAP_CLEAR || op == VXC_OP_MAP_DESTROY ||
           op == VXC_OP_MAP_CREATE || op == VXC_OP_NODE_JOIN;
}

static bool op_needs_full_count(uint16_t op)
{
    return op == VXC_OP_MAP_LIST || op == VXC_OP_NAMESPACE_USAGE || op == VXC_OP_LIMIT_SET ||
           op == VXC_OP_LIMIT_LIST;
}

static bool item_needs_count(struct vxc_fsm *fsm, uint64_t namespace_id,
                             const struct vxc_command *c)
{
    struct vxc_object *map;

    return op_needs_full_count(c->op) ||
           (op_needs_size(c->op) &&
            vxc_object_find(fsm, VXC_WATCH_MAP, namespace_id, c->name, &map) == 0 && map != NULL &&
            is_large_with_ttls(fsm, map->id, &map->header));
}

static bool list_needs_count(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice list)
{
    struct vxc_command nested;
    struct vxc_slice rest, item;
    uint32_t count;

    if (vxc_list_read_head(list, &count, &rest) != 0) {
        return false;
    }
    while (count-- > 0 && vxc_list_next(&rest, &item) == 0) {
        if (vxc_command_decode(item, &nested) == 0 &&
            item_needs_count(fsm, namespace_id, &nested)) {
            return true;
        }
    }
    return false;
}

static bool needs_count(struct vxc_fsm *fsm, const struct vxc_command *c)
{
    const uint64_t size = c->name.size + c->key.size + c->value.size + c->expect.size;

    if ((c->op == VXC_OP_TRANSACTION || c->op == VXC_OP_STATE_SYNC) &&
        (list_needs_count(fsm, c->namespace_id, c->value) ||
         list_needs_count(fsm, c->namespace_id, c->expect))) {
        return true;
    }
    if (c->op == VXC_OP_NODE_JOIN && fsm->format < VXC_FORMAT_MARKS) {
        return true; /* NODE_JOIN lists and destroys the ephemeral maps */
    }
    return item_needs_count(fsm, c->namespace_id, c) ||
           (vxc_op_info(c->op)->write_class != VXC_WRITE_REMOVAL &&
            vxc_usage_may_exceed(fsm, c->namespace_id, size));
}

bool vxc_expired_prepare(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    if (!needs_count(fsm, command)) {
        return true;
    }
    vxc_expired_count(fsm, work_per_turn(fsm));
    return vxc_expired_is_counted(fsm);
}

bool vxc_fsm_query_may_await_count(const struct vxc_fsm *fsm, uint16_t op)
{
    return !vxc_expired_is_counted(fsm) && (op_needs_full_count(op) || op_needs_size(op));
}

bool vxc_fsm_query_awaits_count(struct vxc_fsm *fsm, const struct vxc_command *query)
{
    if (vxc_expired_is_counted(fsm) || !item_needs_count(fsm, query->namespace_id, query)) {
        return false;
    }
    fsm->expired->is_awaited = true;
    return true;
}

/* ---- removal ---- */

void vxc_expired_on_removed(struct vxc_fsm *fsm, struct vxc_slice key, uint64_t size)
{
    struct vxc_expired_backlog *expired = fsm->expired;
    struct vxc_deadline deadline;
    struct group *map;

    if (expired->root.sum.rows == 0 ||
        vxc_slice_compare(key, vxc_row_key_slice(&expired->last)) > 0 ||
        !vxc_deadline_read(fsm, key, &deadline) || deadline.kind != VXC_DEADLINE_MAP_ENTRY) {
        return;
    }
    map = find_group(expired, map_key_of(&deadline));
    if (map == NULL) {
        vxc_fsm_report_corruption(fsm, VXC_DB_DEADLINES, "expired map entry without a deadline");
        return;
    }
    remove_from_run(expired, map, deadline.due_ms, size);
    subtract_from_group(expired, map, (struct vxc_expired_sum){1, size});
}

void vxc_expired_discard(struct vxc_fsm *fsm, uint64_t id, uint64_t generation)
{
    struct group *map = find_group(fsm->expired, (struct group_key){id, generation});

    if (map == NULL) {
        return;
    }
    detach_group(map);
    subtract_from_group(fsm->expired, map->parent, map->sum);
    map->sum.bytes = 0;
    attach_group(map, ensure_namespace(fsm->expired, OBSOLETE_NAMESPACE));
    add_to_group(map->parent, map->sum);
}

/* ---- plans ---- */

struct plan {
    struct vxc_buffer runs; /* encoded `value` of the next EXPIRE command */
    uint64_t rows;          /* rows selected in `runs` */
    void *data;
    void (*propose)(void *data, const struct vxc_command *command);
};

static void finish_command(struct plan *plan)
{
    const struct vxc_command command = {.op = VXC_OP_EXPIRE,
                                        .value = vxc_buffer_slice(&plan->runs)};

    if (plan->rows > 0) {
        plan->propose(plan->data, &command);
    }
    vxc_buffer_clear(&plan->runs);
    plan->rows = 0;
}

static void plan_map(struct plan *plan, struct group *map, uint64_t rows)
{
    for (const struct run *run = map->runs + map->first_run; rows > 0; run++) {
        uint64_t left = vxc_min_u64(rows, run->sum.rows);

        rows -= left;
        while (left > 0) {
            const uint64_t part = vxc_min_u64(left, VXC_REAP_ROWS_PER_ENTRY - plan->rows);

            vxc_must(vxc_buffer_put_u64(&plan->runs, run->due_ms));
            vxc_must(vxc_buffer_put_u64(&plan->runs, map->key.id));
            vxc_must(vxc_buffer_put_u64(&plan->runs, map->key.generation));
            vxc_must(vxc_buffer_put_u32(&plan->runs, (uint32_t)part));
            left -= part;
            plan->rows += part;
            if (plan->rows == VXC_REAP_ROWS_PER_ENTRY) {
                finish_command(plan);
            }
        }
    }
}

/* Divides `rows` equally among the children. Unused shares go to the first that can use them. */
static void divide_among_children(struct plan *plan, struct group *group, uint64_t rows,
                                  void (*plan_child)(struct plan *plan, struct group *child,
                                                     uint64_t rows))
{
    const uint64_t served = vxc_min_u64(group->child_count, rows);
    const uint64_t share = VXC_PLANTED(expiry_in_one_queue) ? 0 : rows / vxc_max_u64(served, 1);
    struct group *child = TAILQ_FIRST(&group->children);
    uint64_t spare = rows;

    for (uint64_t i = 0; i < served; i++, child = TAILQ_NEXT(child, of_parent)) {
        spare -= vxc_min_u64(share, child->sum.rows);
    }
    for (uint64_t i = 0; i < served; i++) {
        child = TAILQ_FIRST(&group->children);
        rows = vxc_min_u64(share + spare, child->sum.rows);
        spare -= rows - vxc_min_u64(share, rows);
        plan_child(plan, child, rows);
        detach_group(child);
        attach_group(child, group);
    }
}

static void plan_namespace(struct plan *plan, struct group *namespace_group, uint64_t rows)
{
    divide_among_children(plan, namespace_group, rows, plan_map);
}

void vxc_expired_plan(struct vxc_fsm *fsm, uint64_t rows, void *data,
                      void (*propose)(void *data, const struct vxc_command *command))
{
    struct plan plan = {.data = data, .propose = propose};

    divide_among_children(&plan, &fsm->expired->root, rows, plan_namespace);
    finish_command(&plan);
    vxc_buffer_free(&plan.runs);
}

/* ---- inspection ---- */

static struct vxc_expired_sum sum_by_scanning(struct vxc_fsm *fsm, struct group_key map)
{
    struct vxc_expired_sum sum = {0};
    struct vxc_element entry;
    struct vxc_row_key prefix;
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;

    vxc_row_key_begin(&prefix);
    vxc_row_key_u64(&prefix, map.id);
    vxc_row_key_u64(&prefix, map.generation);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_MAPS, vxc_row_key_slice(&prefix),
                               vxc_row_key_slice(&prefix), false);
    while (vxc_table_scan_next(scan, &key, &body)) {
        if (vxc_element_decode(key, prefix.size, body, &entry) == 0 &&
            vxc_element_is_expired(fsm, key, &entry)) {
            sum.rows++;
            sum.bytes += entry.key.size + entry.value.size;
        }
    }
    vxc_table_scan_close(scan);
    return sum;
}

/* Sums the map's entries that are due in the same millisecond as its expiry horizon and precede
 * it. */
static struct vxc_expired_sum sum_partial_run(struct vxc_fsm *fsm, struct group_key map,
                                              const struct vxc_deadline *horizon)
{
    struct vxc_table_scan *scan =
        vxc_deadlines_scan_run(fsm, horizon->due_ms, map.id, map.generation);
    struct vxc_expired_sum sum = {0};
    struct vxc_deadline deadline;
    struct vxc_slice key, body;

    while (vxc_table_scan_next(scan, &key, &body) && vxc_deadline_read(fsm, key, &deadline) &&
           vxc_slice_compare(deadline.row, horizon->row) < 0) {
        sum.rows++;
        sum.bytes += entry_size_of(fsm, &deadline, body);
    }
    vxc_table_scan_close(scan);
    return sum;
}

static struct vxc_expired_sum sum_before_horizon(struct vxc_fsm *fsm, const struct group *map,
                                                 const struct vxc_deadline *horizon)
{
    struct vxc_expired_sum sum = sum_partial_run(fsm, map->key, horizon);

    for (size_t i = map->first_run; i < map->run_count && map->runs[i].due_ms < horizon->due_ms;
         i++) {
        sum.rows += map->runs[i].sum.rows;
        sum.bytes += map->runs[i].sum.bytes;
    }
    return sum;
}

struct vxc_expired_sum vxc_expired_of_map(struct vxc_fsm *fsm, uint64_t id,
                                          const struct vxc_object_header *header)
{
    const struct group_key key = {id, header->generation};
    struct vxc_deadline horizon;
    const struct group *map;

    if (!vxc_object_may_have_ttls(fsm, id, header)) {
        return (struct vxc_expired_sum){0};
    }
    if (!vxc_expired_is_counted(fsm) && !is_large_with_ttls(fsm, id, header)) {
        return sum_by_scanning(fsm, key);
    }
    vxc_expired_count(fsm, UINT64_MAX);
    map = find_group(fsm->expired, key);
    if (map == NULL) {
        return (struct vxc_expired_sum){0};
    }
    return fsm->format >= VXC_FORMAT_MARKS && vxc_horizon_of_map(fsm, id, &horizon)
               ? sum_before_horizon(fsm, map, &horizon)
               : map->sum;
}

uint64_t vxc_expired_usage(const struct vxc_fsm *fsm, uint64_t namespace_id)
{
    const struct group *namespace_group =
        find_group(fsm->expired, (struct group_key){.id = namespace_id});

    return namespace_group != NULL
               ? namespace_group->sum.bytes + namespace_group->sum.rows * VXC_USAGE_ITEM_BYTES
               : 0;
}

bool vxc_fsm_has_expired(const struct vxc_fsm *fsm)
{
    return fsm->expired->root.sum.rows > 0 || !vxc_expired_is_counted(fsm);
}

uint64_t vxc_fsm_expired_rows(const struct vxc_fsm *fsm)
{
    return fsm->expired->root.sum.rows;
}

uint64_t vxc_expired_bytes(const struct vxc_fsm *fsm)
{
    return fsm->expired->root.sum.bytes;
}
