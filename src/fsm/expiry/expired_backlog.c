/* The backlog counts expired entries by reading the deadline rows, so far up to the key `last`. The
 * totals form a tree of groups: root, namespaces, maps. Each map lists its "runs": its deadlines
 * that are due in the same millisecond. A run's rows are adjacent, so they are found without
 * reading other maps' rows.
 */
#include "fsm/expiry/expired_backlog.h"

#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/horizon.h"
#include "fsm/hash.h"
#include "fsm/memory.h"
#include "fsm/objects/element.h"

/* Pseudo namespace for the deadlines of cleared or destroyed maps. */
constexpr uint64_t OBSOLETE_NAMESPACE = UINT64_MAX;

enum {
    TURN_DIVISOR = 4, /* counting may read from disk, so it gets a quarter of the work limit */
    /* Maps up to this size are scanned for expired entries instead of waiting until all are
     * counted. */
    SMALL_MAP_ROWS = 64,
};

struct same_time_deadlines {
    uint64_t due_ms;
    struct vxc_expired_totals sum;
};

struct backlog_group_key {
    uint64_t id;
    uint64_t generation; /* 0 for a namespace */
};

struct backlog_group {
    struct backlog_group_key key;
    struct vxc_expired_totals sum;
    struct backlog_group *parent;
    TAILQ_HEAD(, backlog_group) children; /* least recently selected for removal first */
    TAILQ_ENTRY(backlog_group) of_parent;
    uint64_t child_count;
    struct same_time_deadlines *runs; /* maps only; sorted by time, and empty before first_run */
    size_t first_run, run_count, run_capacity;
    UT_hash_handle by_key;
};

struct vxc_expired_backlog {
    struct backlog_group root;
    struct backlog_group *by_key;
    struct vxc_row_key last;
    size_t bytes;    /* memory used by groups and runs */
    bool is_awaited; /* a query waits until all expired entries are counted */
};

/* ---- groups ---- */

static struct backlog_group *find_group(const struct vxc_expired_backlog *expired,
                                        struct backlog_group_key key)
{
    struct backlog_group *group = NULL;

    HASH_FIND(by_key, expired->by_key, &key, sizeof key, group);
    return group;
}

static void attach_group(struct backlog_group *group, struct backlog_group *parent)
{
    group->parent = parent;
    TAILQ_INSERT_TAIL(&parent->children, group, of_parent);
    parent->child_count++;
}

static void detach_group(struct backlog_group *group)
{
    TAILQ_REMOVE(&group->parent->children, group, of_parent);
    group->parent->child_count--;
}

static struct backlog_group *create_group(struct vxc_expired_backlog *expired,
                                          struct backlog_group_key key,
                                          struct backlog_group *parent)
{
    struct backlog_group *group = vxc_must_calloc(1, sizeof *group);

    group->key = key;
    TAILQ_INIT(&group->children);
    attach_group(group, parent);
    HASH_ADD(by_key, expired->by_key, key, sizeof key, group);
    expired->bytes += sizeof *group;
    return group;
}

static void free_group(struct vxc_expired_backlog *expired, struct backlog_group *group)
{
    HASH_DELETE(by_key, expired->by_key, group);
    expired->bytes -=
        sizeof *group + (group->run_count - group->first_run) * sizeof(struct same_time_deadlines);
    vxc_free(group->runs);
    vxc_free(group);
}

static struct backlog_group *ensure_namespace(struct vxc_expired_backlog *expired, uint64_t id)
{
    const struct backlog_group_key key = {.id = id};
    struct backlog_group *group = find_group(expired, key);

    return group != NULL ? group : create_group(expired, key, &expired->root);
}

static void add_to_group(struct backlog_group *group, struct vxc_expired_totals sum)
{
    for (; group != NULL; group = group->parent) {
        group->sum.rows += sum.rows;
        group->sum.bytes += sum.bytes;
    }
}

/* Subtracts `sum` from the group and its ancestors, freeing emptied groups. */
static void subtract_from_group(struct vxc_expired_backlog *expired, struct backlog_group *group,
                                struct vxc_expired_totals sum)
{
    while (group != NULL) {
        struct backlog_group *parent = group->parent;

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

int vxc_expired_backlog_create(struct vxc_fsm *fsm)
{
    fsm->expired = vxc_calloc(1, sizeof *fsm->expired);
    if (fsm->expired == NULL) {
        return VXC_ENOMEM;
    }
    TAILQ_INIT(&fsm->expired->root.children);
    return 0;
}

void vxc_expired_backlog_free(struct vxc_fsm *fsm)
{
    struct backlog_group *group;
    struct backlog_group *next;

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

static void count_deadline_in_map(struct vxc_expired_backlog *expired, struct backlog_group *map,
                                  uint64_t due_ms, uint64_t bytes)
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
    map->runs[map->run_count++] = (struct same_time_deadlines){due_ms, {1, bytes}};
    expired->bytes += sizeof(struct same_time_deadlines);
}

static int compare_by_due_time(const void *left, const void *right)
{
    const struct same_time_deadlines *a = left;
    const struct same_time_deadlines *b = right;

    return (a->due_ms > b->due_ms) - (a->due_ms < b->due_ms);
}

static void uncount_deadline_in_map(struct vxc_expired_backlog *expired, struct backlog_group *map,
                                    uint64_t due_ms, uint64_t bytes)
{
    struct same_time_deadlines *run =
        bsearch(&(struct same_time_deadlines){.due_ms = due_ms}, map->runs + map->first_run,
                map->run_count - map->first_run, sizeof *run, compare_by_due_time);

    vxc_check(run != NULL && run->sum.rows > 0);
    run->sum.rows--;
    run->sum.bytes -= bytes;
    while (map->first_run < map->run_count && map->runs[map->first_run].sum.rows == 0) {
        map->first_run++;
        expired->bytes -= sizeof *run;
    }
}

/* ---- counting ---- */

static struct backlog_group_key map_key_of(const struct vxc_deadline *deadline)
{
    return (struct backlog_group_key){vxc_load_be64(deadline->row.data),
                                      vxc_load_be64(deadline->row.data + VXC_ROW_OBJECT_ID_SIZE)};
}

static struct backlog_group *ensure_map(struct vxc_fsm *fsm, struct backlog_group_key key)
{
    struct backlog_group *map = find_group(fsm->expired, key);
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
    struct backlog_group *map = ensure_map(fsm, map_key_of(deadline));
    const struct vxc_expired_totals sum = {
        1, map->parent->key.id != OBSOLETE_NAMESPACE ? entry_size_of(fsm, deadline, body) : 0};

    count_deadline_in_map(fsm->expired, map, deadline->due_ms, sum.bytes);
    add_to_group(map, sum);
}

void vxc_expired_backlog_continue_count(struct vxc_fsm *fsm, uint64_t work)
{
    struct vxc_row_key *last = &fsm->expired->last;
    struct vxc_table_scan *scan;
    struct vxc_deadline deadline;
    struct vxc_slice key, body;
    uint64_t work_start;

    if (vxc_expired_backlog_is_counted(fsm)) {
        return;
    }
    scan = last->size != 0 && vxc_load_be64(last->data) >= fsm->uncounted_ms
               ? vxc_table_scan_open(fsm->table, VXC_DB_DEADLINES, vxc_slice(NULL, 0),
                                     vxc_row_key_slice(last), true)
               : vxc_deadlines_scan(fsm, fsm->uncounted_ms);
    work_start = vxc_fsm_work_done(fsm);
    do {
        fsm->uncounted_ms = UINT64_MAX;
        if (vxc_table_scan_next(scan, &key, &body) && vxc_deadline_read(fsm, key, &deadline)) {
            fsm->uncounted_ms = deadline.due_ms;
            fsm->is_counted_to_horizon =
                fsm->format < VXC_FORMAT_MARKS && fsm->expiry_horizon.size != 0 &&
                !vxc_expiry_horizon_has_passed(fsm, deadline.due_ms, deadline.row);
        }
        if (vxc_expired_backlog_is_counted(fsm)) {
            fsm->expired->is_awaited = false;
            break;
        }
        count_row(fsm, &deadline, body);
        vxc_row_key_set(last, key);
    } while (vxc_fsm_work_done(fsm) - work_start < work);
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
    vxc_expired_backlog_continue_count(fsm, work_per_turn(fsm));
    return !vxc_expired_backlog_is_counted(fsm);
}

static bool is_large_map_with_ttls(const struct vxc_fsm *fsm, uint64_t id,
                                   const struct vxc_object_header *header)
{
    return vxc_object_may_have_ttls(fsm, id, header) &&
           (header->count > SMALL_MAP_ROWS || header->bytes > VXC_BYTES_PER_STEP ||
            VXC_PLANTED(small_map_awaits_count));
}

/* MAP_CREATE needs it because a transaction looks up the size before running the operation. */
static bool op_needs_map_size(uint16_t op)
{
    return op == VXC_OP_MAP_SIZE || op == VXC_OP_MAP_CLEAR || op == VXC_OP_MAP_DESTROY ||
           op == VXC_OP_MAP_CREATE || op == VXC_OP_NODE_JOIN;
}

static bool op_needs_count_of_all_maps(uint16_t op)
{
    return op == VXC_OP_MAP_LIST || op == VXC_OP_NAMESPACE_USAGE || op == VXC_OP_LIMIT_SET ||
           op == VXC_OP_LIMIT_LIST;
}

static bool operation_needs_expired_count(struct vxc_fsm *fsm, uint64_t namespace_id,
                                          const struct vxc_command *c)
{
    struct vxc_object *map;

    return op_needs_count_of_all_maps(c->op) ||
           (op_needs_map_size(c->op) &&
            vxc_object_find(fsm, VXC_WATCH_MAP, namespace_id, c->name, &map) == 0 && map != NULL &&
            is_large_map_with_ttls(fsm, map->id, &map->header));
}

static bool list_needs_expired_count(struct vxc_fsm *fsm, uint64_t namespace_id,
                                     struct vxc_slice list)
{
    struct vxc_command nested;
    struct vxc_slice rest, item;
    uint32_t count;

    if (vxc_list_read_head(list, &count, &rest) != 0) {
        return false;
    }
    while (count-- > 0 && vxc_list_next(&rest, &item) == 0) {
        if (vxc_command_decode(item, &nested) == 0 &&
            operation_needs_expired_count(fsm, namespace_id, &nested)) {
            return true;
        }
    }
    return false;
}

static bool command_needs_expired_count(struct vxc_fsm *fsm, const struct vxc_command *c)
{
    const uint64_t size = c->name.size + c->key.size + c->value.size + c->expect.size;

    if ((c->op == VXC_OP_TRANSACTION || c->op == VXC_OP_STATE_SYNC) &&
        (list_needs_expired_count(fsm, c->namespace_id, c->value) ||
         list_needs_expired_count(fsm, c->namespace_id, c->expect))) {
        return true;
    }
    if (c->op == VXC_OP_NODE_JOIN && fsm->format < VXC_FORMAT_MARKS) {
        return true; /* NODE_JOIN lists and destroys the ephemeral maps */
    }
    return operation_needs_expired_count(fsm, c->namespace_id, c) ||
           (vxc_op_info(c->op)->write_class != VXC_WRITE_REMOVAL &&
            vxc_usage_may_exceed_limit(fsm, c->namespace_id, size));
}

bool vxc_expired_backlog_count_for_command(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    if (!command_needs_expired_count(fsm, command)) {
        return true;
    }
    vxc_expired_backlog_continue_count(fsm, work_per_turn(fsm));
    return vxc_expired_backlog_is_counted(fsm);
}

bool vxc_fsm_op_may_await_expired_count(const struct vxc_fsm *fsm, uint16_t op)
{
    return !vxc_expired_backlog_is_counted(fsm) &&
           (op_needs_count_of_all_maps(op) || op_needs_map_size(op));
}

bool vxc_fsm_query_awaits_expired_count(struct vxc_fsm *fsm, const struct vxc_command *query)
{
    if (vxc_expired_backlog_is_counted(fsm) ||
        !operation_needs_expired_count(fsm, query->namespace_id, query)) {
        return false;
    }
    fsm->expired->is_awaited = true;
    return true;
}

/* ---- removal ---- */

void vxc_expired_backlog_on_deadline_removed(struct vxc_fsm *fsm, struct vxc_slice key,
                                             uint64_t size)
{
    struct vxc_expired_backlog *expired = fsm->expired;
    struct vxc_deadline deadline;
    struct backlog_group *map;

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
    uncount_deadline_in_map(expired, map, deadline.due_ms, size);
    subtract_from_group(expired, map, (struct vxc_expired_totals){1, size});
}

void vxc_expired_backlog_on_map_cleared(struct vxc_fsm *fsm, uint64_t id, uint64_t generation)
{
    struct backlog_group *map =
        find_group(fsm->expired, (struct backlog_group_key){id, generation});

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

struct removal_plan {
    struct vxc_buffer runs; /* encoded `value` of the next EXPIRE command */
    uint64_t rows;          /* rows selected in `runs` */
    void *data;
    void (*propose)(void *data, const struct vxc_command *command);
};

static void propose_expire_command(struct removal_plan *plan)
{
    const struct vxc_command command = {.op = VXC_OP_EXPIRE,
                                        .value = vxc_buffer_slice(&plan->runs)};

    if (plan->rows > 0) {
        plan->propose(plan->data, &command);
    }
    vxc_buffer_clear(&plan->runs);
    plan->rows = 0;
}

static void plan_removal_in_map(struct removal_plan *plan, struct backlog_group *map, uint64_t rows)
{
    for (const struct same_time_deadlines *run = map->runs + map->first_run; rows > 0; run++) {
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
                propose_expire_command(plan);
            }
        }
    }
}

/* Divides `rows` equally among the children. Unused shares go to the first that can use them. */
static void divide_among_children(struct removal_plan *plan, struct backlog_group *group,
                                  uint64_t rows,
                                  void (*plan_child)(struct removal_plan *plan,
                                                     struct backlog_group *child, uint64_t rows))
{
    const uint64_t served = vxc_min_u64(group->child_count, rows);
    const uint64_t share = VXC_PLANTED(expiry_in_one_queue) ? 0 : rows / vxc_max_u64(served, 1);
    struct backlog_group *child = TAILQ_FIRST(&group->children);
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

static void plan_removal_in_namespace(struct removal_plan *plan,
                                      struct backlog_group *namespace_group, uint64_t rows)
{
    divide_among_children(plan, namespace_group, rows, plan_removal_in_map);
}

void vxc_expired_backlog_plan_removal(struct vxc_fsm *fsm, uint64_t rows, void *data,
                                      void (*propose)(void *data,
                                                      const struct vxc_command *command))
{
    struct removal_plan plan = {.data = data, .propose = propose};

    divide_among_children(&plan, &fsm->expired->root, rows, plan_removal_in_namespace);
    propose_expire_command(&plan);
    vxc_buffer_free(&plan.runs);
}

/* ---- inspection ---- */

static struct vxc_expired_totals sum_by_scanning(struct vxc_fsm *fsm, struct backlog_group_key map)
{
    struct vxc_expired_totals sum = {0};
    struct vxc_element entry;
    struct vxc_row_key prefix;
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;

    vxc_row_key_begin(&prefix);
    vxc_row_key_append_u64(&prefix, map.id);
    vxc_row_key_append_u64(&prefix, map.generation);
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
static struct vxc_expired_totals sum_expired_at_horizon_time(struct vxc_fsm *fsm,
                                                             struct backlog_group_key map,
                                                             const struct vxc_deadline *horizon)
{
    struct vxc_table_scan *scan =
        vxc_deadlines_scan_map_at_time(fsm, horizon->due_ms, map.id, map.generation);
    struct vxc_expired_totals sum = {0};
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

static struct vxc_expired_totals sum_before_expiry_horizon(struct vxc_fsm *fsm,
                                                           const struct backlog_group *map,
                                                           const struct vxc_deadline *horizon)
{
    struct vxc_expired_totals sum = sum_expired_at_horizon_time(fsm, map->key, horizon);

    for (size_t i = map->first_run; i < map->run_count && map->runs[i].due_ms < horizon->due_ms;
         i++) {
        sum.rows += map->runs[i].sum.rows;
        sum.bytes += map->runs[i].sum.bytes;
    }
    return sum;
}

struct vxc_expired_totals vxc_expired_backlog_totals_of_map(struct vxc_fsm *fsm, uint64_t id,
                                                            const struct vxc_object_header *header)
{
    const struct backlog_group_key key = {id, header->generation};
    struct vxc_deadline horizon;
    const struct backlog_group *map;

    if (!vxc_object_may_have_ttls(fsm, id, header)) {
        return (struct vxc_expired_totals){0};
    }
    if (!vxc_expired_backlog_is_counted(fsm) && !is_large_map_with_ttls(fsm, id, header)) {
        return sum_by_scanning(fsm, key);
    }
    vxc_expired_backlog_continue_count(fsm, UINT64_MAX);
    map = find_group(fsm->expired, key);
    if (map == NULL) {
        return (struct vxc_expired_totals){0};
    }
    return fsm->format >= VXC_FORMAT_MARKS && vxc_expiry_horizon_of_map(fsm, id, &horizon)
               ? sum_before_expiry_horizon(fsm, map, &horizon)
               : map->sum;
}

uint64_t vxc_expired_backlog_namespace_usage(const struct vxc_fsm *fsm, uint64_t namespace_id)
{
    const struct backlog_group *namespace_group =
        find_group(fsm->expired, (struct backlog_group_key){.id = namespace_id});

    return namespace_group != NULL
               ? namespace_group->sum.bytes + namespace_group->sum.rows * VXC_USAGE_ITEM_BYTES
               : 0;
}

bool vxc_fsm_has_expired_rows(const struct vxc_fsm *fsm)
{
    return fsm->expired->root.sum.rows > 0 || !vxc_expired_backlog_is_counted(fsm);
}

uint64_t vxc_fsm_expired_rows(const struct vxc_fsm *fsm)
{
    return fsm->expired->root.sum.rows;
}

uint64_t vxc_expired_backlog_bytes(const struct vxc_fsm *fsm)
{
    return fsm->expired->root.sum.bytes;
}
