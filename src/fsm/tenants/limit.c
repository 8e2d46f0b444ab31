/* Commands:
 *
 *   LIMIT_SET   a = resource, name = namespace or user, b = limit (0 removes it),
 *               key = name of a user that exists implicitly, without a row
 *               -> number = usage; found = the subject (for a removal, the limit) existed
 *   LIMIT_LIST  key = cursor, b = limits -> pairs (name, record)
 *
 * Rows.  'l' resource(1) namespace(8)   resource u8 | limit u64 | used u64 | excess u64 | name
 *        'l' resource(1) user name      the same, with used and excess 0
 *
 * All limits are kept in memory. A flush writes namespace usage back. A user's sessions are counted
 * as they are loaded.
 */
#include "base/minmax.h"
#include "base/planted.h"
#include "fsm/expiry/deadline.h"
#include "fsm/expiry/expired_backlog.h"
#include "fsm/hash.h"
#include "fsm/inspect/describe.h"
#include "fsm/memory.h"
#include "fsm/task.h"
#include "fsm/tenants/usage.h"
#include "fsm/tenants/user.h"

enum {
    TAG = 'l',
    KEY_HEAD_SIZE = 1 + 1,
    HEAD_SIZE = 1 + 3 * 8,
    /* A command adds less usage than this factor times its size, plus one item. */
    USAGE_PER_BYTE_MAX = 16,
};

const char vxc_text_namespace_bytes[] = "the namespace has reached its byte limit: delete data, or "
                                        "raise the limit with vxc limit set namespace-bytes";
const char vxc_text_user_sessions[] = "the user has reached its session limit: close a session, or "
                                      "raise the limit with vxc limit set user-sessions";

struct limit {
    struct vxc_limit_view view; /* owns view.name */
    /* Bytes by which the usage has exceeded the limit ever since that was set. The headroom of
     * sessions begins there. Before format 7, the number of TTLs added since then. */
    uint64_t excess;
    struct vxc_slice key; /* row key; owned */
    bool dirty;
    LIST_ENTRY(limit) of_dirty;
    UT_hash_handle by_key;
};

struct vxc_limits {
    struct limit *by_key;
    LIST_HEAD(, limit) dirty;
    bool has_recent; /* whether the cached namespace lookup below is valid */
    uint64_t recent_id;
    struct limit *recent; /* NULL if recent_id has no limit */
};

const char *vxc_resource_name(uint64_t resource)
{
    switch (resource) {
#define X(NAME, number, text)                                                                      \
    case number:                                                                                   \
        return text;
        VXC_RESOURCE_MAP(X)
#undef X
    default:
        return NULL;
    }
}

/* ---- rows ---- */

static void namespace_key(struct vxc_row_key *key, uint64_t namespace_id)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, TAG);
    vxc_row_key_append_u8(key, VXC_RESOURCE_NAMESPACE_BYTES);
    vxc_row_key_append_u64(key, namespace_id);
}

static void user_key(struct vxc_row_key *key, enum vxc_resource resource, struct vxc_slice user)
{
    vxc_row_key_begin(key);
    vxc_row_key_append_u8(key, TAG);
    vxc_row_key_append_u8(key, (uint8_t)resource);
    vxc_row_key_append_user_key(key, user);
}

static bool row_decode(struct vxc_slice body, struct vxc_limit_view *view, uint64_t *excess)
{
    struct vxc_reader reader = vxc_reader(body);

    view->resource = (enum vxc_resource)vxc_reader_u8(&reader);
    view->limit = vxc_reader_u64(&reader);
    view->used = vxc_reader_u64(&reader);
    *excess = vxc_reader_u64(&reader);
    view->name = vxc_reader_raw(&reader, vxc_reader_left(&reader));
    return vxc_reader_ok(&reader) && vxc_resource_name(view->resource) != NULL && view->limit != 0;
}

bool vxc_limit_decode(struct vxc_slice record, struct vxc_limit_view *view)
{
    uint64_t excess;

    return row_decode(record, view, &excess);
}

static void head_encode(const struct limit *limit, uint64_t used, uint8_t head[HEAD_SIZE])
{
    head[0] = (uint8_t)limit->view.resource;
    vxc_store_u64(head + 1, limit->view.limit);
    vxc_store_u64(head + 9, used);
    vxc_store_u64(head + 17, limit->excess);
}

static bool is_namespace_limit(const struct limit *limit)
{
    return limit->view.resource == VXC_RESOURCE_NAMESPACE_BYTES;
}

static void mark_clean(struct limit *limit)
{
    if (limit->dirty) {
        limit->dirty = false;
        LIST_REMOVE(limit, of_dirty);
    }
}

static void mark_dirty(struct vxc_limits *limits, struct limit *limit)
{
    if (!limit->dirty) {
        limit->dirty = true;
        LIST_INSERT_HEAD(&limits->dirty, limit, of_dirty);
    }
}

static void write_row(struct vxc_fsm *fsm, struct limit *limit)
{
    uint8_t head[HEAD_SIZE];

    head_encode(limit, is_namespace_limit(limit) ? limit->view.used : 0, head);
    vxc_table_put(fsm->table, VXC_DB_CLUSTER, limit->key, vxc_slice(head, sizeof head),
                  limit->view.name);
    mark_clean(limit);
}

/* ---- in-memory limits ---- */

static struct limit *find(const struct vxc_fsm *fsm, struct vxc_slice key)
{
    struct limit *limit = NULL;

    HASH_FIND(by_key, fsm->limits->by_key, key.data, key.size, limit);
    return limit;
}

static struct limit *find_namespace_limit(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    struct vxc_limits *limits = fsm->limits;

    if (!limits->has_recent || limits->recent_id != namespace_id) {
        VXC_UNINITIALIZED struct vxc_row_key key;

        namespace_key(&key, namespace_id);
        limits->recent = find(fsm, vxc_row_key_slice(&key));
        limits->recent_id = namespace_id;
        limits->has_recent = true;
    }
    return limits->recent;
}

static struct limit *find_user_limit(const struct vxc_fsm *fsm, enum vxc_resource resource,
                                     struct vxc_slice user)
{
    VXC_UNINITIALIZED struct vxc_row_key key;

    user_key(&key, resource, user);
    return find(fsm, vxc_row_key_slice(&key));
}

static struct limit *attach_limit(struct vxc_fsm *fsm, struct vxc_slice key,
                                  const struct vxc_limit_view *view)
{
    struct limit *limit = vxc_must_calloc(1, sizeof *limit);

    limit->view = *view;
    limit->view.name = vxc_must_copy(view->name);
    limit->key = vxc_must_copy(key);
    HASH_ADD_KEYPTR(by_key, fsm->limits->by_key, limit->key.data, limit->key.size, limit);
    fsm->limits->has_recent = false;
    fsm->limited_namespaces += is_namespace_limit(limit);
    return limit;
}

static void free_limit(struct vxc_fsm *fsm, struct limit *limit)
{
    HASH_DELETE(by_key, fsm->limits->by_key, limit);
    mark_clean(limit);
    fsm->limits->has_recent = false;
    fsm->limited_namespaces -= is_namespace_limit(limit);
    vxc_slice_free(&limit->view.name);
    vxc_slice_free(&limit->key);
    vxc_free(limit);
}

int vxc_limits_create(struct vxc_fsm *fsm, struct vxc_error *err)
{
    static const uint8_t tag = TAG;
    const struct vxc_slice prefix = vxc_slice(&tag, 1);
    struct vxc_table_scan *scan;
    struct vxc_slice key, body;
    bool ok = true;

    fsm->limits = vxc_must_calloc(1, sizeof *fsm->limits);
    scan = vxc_table_scan_open(fsm->table, VXC_DB_CLUSTER, prefix, prefix, false);
    while (ok && vxc_table_scan_next(scan, &key, &body)) {
        struct vxc_limit_view view;
        uint64_t excess;

        ok = row_decode(body, &view, &excess) && key.size > KEY_HEAD_SIZE &&
             key.data[1] == view.resource;
        if (ok) {
            attach_limit(fsm, key, &view)->excess = excess;
        }
    }
    vxc_table_scan_close(scan);
    return ok ? 0
              : vxc_error_set(err, VXC_ECORRUPT, "corrupt tenant limit row in database cluster");
}

void vxc_limits_free(struct vxc_fsm *fsm)
{
    struct limit *limit;
    struct limit *next;

    if (fsm->limits == NULL) {
        return;
    }
    HASH_ITER(by_key, fsm->limits->by_key, limit, next)
    {
        free_limit(fsm, limit);
    }
    vxc_free(fsm->limits);
    fsm->limits = NULL;
}

void vxc_limits_flush(struct vxc_fsm *fsm)
{
    while (!LIST_EMPTY(&fsm->limits->dirty)) {
        write_row(fsm, LIST_FIRST(&fsm->limits->dirty));
    }
}

/* ---- usage ---- */

/* Returns the limit's view, with the expired entries counted so far subtracted from its usage. */
static struct vxc_limit_view view_without_expired_entries(const struct vxc_fsm *fsm,
                                                          const struct limit *limit)
{
    struct vxc_limit_view view = limit->view;

    if (is_namespace_limit(limit)) {
        view.used -= vxc_expired_backlog_namespace_usage(
            fsm, vxc_load_be64(limit->key.data + KEY_HEAD_SIZE));
    }
    return view;
}

static uint64_t exact_usage(struct vxc_fsm *fsm, const struct limit *limit)
{
    vxc_expired_backlog_continue_count(fsm, UINT64_MAX);
    return view_without_expired_entries(fsm, limit).used;
}

static uint64_t bytes_above_limit(const struct limit *limit)
{
    return is_namespace_limit(limit)
               ? limit->view.used - vxc_min_u64(limit->view.used, limit->view.limit)
               : 0;
}

/* The usage up to which `owner` may add bytes. */
static uint64_t capacity_for(const struct vxc_fsm *fsm, const struct limit *limit,
                             enum vxc_usage_owner owner)
{
    if (owner == VXC_USAGE_DATA || fsm->format < VXC_FORMAT_HEADROOM ||
        VXC_PLANTED(sessions_without_headroom)) {
        return limit->view.limit;
    }
    return limit->view.limit + limit->excess +
           vxc_max_u64(VXC_USAGE_HEADROOM_BYTES_MIN,
                       limit->view.limit / VXC_USAGE_HEADROOM_DIVISOR);
}

bool vxc_limit_has_space(struct vxc_fsm *fsm, struct vxc_usage_growth growth)
{
    const struct limit *limit = find_namespace_limit(fsm, growth.namespace_id);

    if (limit == NULL) {
        return true;
    }
    const uint64_t capacity = capacity_for(fsm, limit, growth.owner);

    return view_without_expired_entries(fsm, limit).used + (uint64_t)growth.bytes <= capacity ||
           exact_usage(fsm, limit) + (uint64_t)growth.bytes <= capacity;
}

bool vxc_limit_fits_when_empty(struct vxc_fsm *fsm, struct vxc_usage_growth growth)
{
    return (uint64_t)growth.bytes <=
           capacity_for(fsm, find_namespace_limit(fsm, growth.namespace_id), growth.owner);
}

void vxc_limits_enable_headroom(struct vxc_fsm *fsm)
{
    for (struct limit *limit = fsm->limits->by_key; limit != NULL; limit = limit->by_key.next) {
        if (limit->excess != bytes_above_limit(limit)) {
            limit->excess = bytes_above_limit(limit);
            mark_dirty(fsm->limits, limit);
        }
    }
}

static void adjust_used(struct limit *limit, int64_t change)
{
    vxc_check(change >= 0 || limit->view.used >= (uint64_t)-change);
    limit->view.used += (uint64_t)change;
}

void vxc_limit_adjust_usage(struct vxc_fsm *fsm, uint64_t namespace_id, int64_t bytes)
{
    struct limit *limit = find_namespace_limit(fsm, namespace_id);

    if (limit != NULL) {
        adjust_used(limit, bytes);
        if (fsm->format >= VXC_FORMAT_HEADROOM) {
            limit->excess = vxc_min_u64(limit->excess, bytes_above_limit(limit));
        }
        mark_dirty(fsm->limits, limit);
    }
}

bool vxc_usage_may_exceed_limit(struct vxc_fsm *fsm, uint64_t namespace_id, uint64_t size)
{
    struct vxc_limit_view limit;

    return vxc_fsm_namespace_limit(fsm, namespace_id, &limit) &&
           limit.used + USAGE_PER_BYTE_MAX * (size + VXC_USAGE_ITEM_BYTES) > limit.limit;
}

uint64_t vxc_limit_count_ttl_write(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    struct limit *limit = find_namespace_limit(fsm, namespace_id);

    if (limit == NULL) {
        return 0;
    }
    mark_dirty(fsm->limits, limit);
    return ++limit->excess;
}

void vxc_limit_count_session(struct vxc_fsm *fsm, struct vxc_slice user, int change)
{
    struct limit *limit = find_user_limit(fsm, VXC_RESOURCE_USER_SESSIONS, user);

    if (limit != NULL) {
        adjust_used(limit, change);
    }
}

/* ---- commands ---- */

static bool drop_limit(struct vxc_fsm *fsm, struct limit *limit)
{
    if (limit == NULL) {
        return false;
    }
    vxc_table_del(fsm->table, VXC_DB_CLUSTER, limit->key);
    free_limit(fsm, limit);
    return true;
}

void vxc_limits_drop_namespace(struct vxc_fsm *fsm, uint64_t namespace_id)
{
    (void)drop_limit(fsm, find_namespace_limit(fsm, namespace_id));
}

void vxc_limits_drop_user(struct vxc_fsm *fsm, struct vxc_slice user)
{
    (void)drop_limit(fsm, find_user_limit(fsm, VXC_RESOURCE_USER_CONNECTIONS, user));
    (void)drop_limit(fsm, find_user_limit(fsm, VXC_RESOURCE_USER_SESSIONS, user));
}

static void store_limit(struct vxc_fsm *fsm, struct limit *limit, uint64_t value,
                        struct vxc_result *result)
{
    limit->view.limit = value;
    if (fsm->format >= VXC_FORMAT_HEADROOM) {
        limit->excess = bytes_above_limit(limit);
    }
    write_row(fsm, limit);
    result->found = true;
    result->number = (int64_t)exact_usage(fsm, limit);
}

static bool check_limit_count(const struct vxc_fsm *fsm, struct vxc_result *result)
{
    if (HASH_CNT(by_key, fsm->limits->by_key) >= VXC_TENANT_LIMITS_MAX) {
        vxc_result_fail(result, VXC_ELIMIT,
                        "the maximum of 30000 tenant limits is reached: remove one first");
    }
    return result->code == 0;
}

struct usage_measurement_task {
    struct vxc_task task;
    struct vxc_usage_scan scan;
    struct vxc_limit_view view; /* owns view.name */
    bool existed;               /* the namespace existed before this command */
};

static bool measure_step(struct vxc_fsm *fsm, struct vxc_task *task, struct vxc_result *result)
{
    struct usage_measurement_task *measure = (struct usage_measurement_task *)task;
    struct vxc_row_key key;

    if (!vxc_usage_scan_step(fsm, &measure->scan)) {
        return false;
    }
    measure->view.used = measure->scan.bytes;
    namespace_key(&key, measure->scan.namespace_id);
    store_limit(fsm, attach_limit(fsm, vxc_row_key_slice(&key), &measure->view),
                measure->view.limit, result);
    result->found = measure->existed;
    return true;
}

static void measure_free(struct vxc_task *task)
{
    vxc_slice_free(&((struct usage_measurement_task *)task)->view.name);
    vxc_free(task);
}

static void add_namespace_limit(struct vxc_fsm *fsm, const struct vxc_command *command,
                                struct vxc_result *result)
{
    struct vxc_result namespace_result = {0};
    struct usage_measurement_task *measure;

    vxc_namespace_apply(fsm,
                        &(struct vxc_command){.op = VXC_OP_NAMESPACE_ENSURE, .name = command->name},
                        &namespace_result);
    if (namespace_result.code != 0) {
        *result = namespace_result;
        return;
    }
    measure = vxc_must_calloc(1, sizeof *measure);
    measure->task = (struct vxc_task){.step = measure_step, .free = measure_free};
    measure->scan.namespace_id = (uint64_t)namespace_result.number;
    measure->view = (struct vxc_limit_view){.resource = VXC_RESOURCE_NAMESPACE_BYTES,
                                            .name = vxc_must_copy(command->name),
                                            .limit = command->b};
    measure->existed = namespace_result.found;
    vxc_task_run(fsm, &measure->task, result);
}

static void set_namespace_limit(struct vxc_fsm *fsm, const struct vxc_command *command,
                                struct vxc_result *result)
{
    const struct vxc_command query = {.op = VXC_OP_NAMESPACE_FIND, .name = command->name};
    struct vxc_result namespace_result = {0};
    struct limit *limit;

    vxc_namespace_query(fsm, &query, &namespace_result);
    limit = namespace_result.found ? find_namespace_limit(fsm, (uint64_t)namespace_result.number)
                                   : NULL;
    if (command->b == 0) {
        result->found = drop_limit(fsm, limit);
    } else if (limit != NULL) {
        store_limit(fsm, limit, command->b, result);
    } else if (vxc_slice_equal(command->name, vxc_slice_of_string("*"))) {
        vxc_result_fail(result, VXC_EINVAL,
                        "a limit applies to one namespace, and * is not a wildcard here: set a "
                        "limit for each namespace");
    } else if (command->name.size > VXC_LIMITED_NAME_SIZE_MAX) {
        vxc_result_fail(result, VXC_ETOOBIG,
                        "a namespace whose name is longer than 4 KiB cannot have a limit");
    } else if (check_limit_count(fsm, result)) {
        add_namespace_limit(fsm, command, result);
    }
}

static void count_session_of_user(void *data, const struct vxc_session_view *session)
{
    struct vxc_limit_view *view = data;

    view->used += vxc_slice_equal(session->user, view->name);
}

static bool user_exists(struct vxc_fsm *fsm, const struct vxc_command *command)
{
    struct vxc_user_view user;

    return vxc_user_name_is_valid(command->name) &&
           !vxc_user_name_denotes_revocation(command->name) &&
           (vxc_slice_equal(command->name, command->key) ||
            vxc_fsm_user(fsm, command->name, &user) == 0);
}

static void set_user_limit(struct vxc_fsm *fsm, const struct vxc_command *command,
                           struct vxc_result *result)
{
    struct vxc_limit_view view = {.resource = (enum vxc_resource)command->a, .name = command->name};
    struct limit *limit = find_user_limit(fsm, view.resource, view.name);
    struct vxc_row_key key;

    if (command->b == 0) {
        result->found = drop_limit(fsm, limit);
    } else if (limit != NULL) {
        store_limit(fsm, limit, command->b, result);
    } else if (!user_exists(fsm, command)) {
        vxc_result_fail(result, VXC_ENOTFOUND, "user not found (see vxc user list)");
    } else if (check_limit_count(fsm, result)) {
        if (view.resource == VXC_RESOURCE_USER_SESSIONS) {
            vxc_fsm_each_session(fsm, count_session_of_user, &view);
            fsm->extra_work += fsm->stats.sessions;
        }
        user_key(&key, view.resource, view.name);
        store_limit(fsm, attach_limit(fsm, vxc_row_key_slice(&key), &view), command->b, result);
    }
}

void vxc_limit_apply(struct vxc_fsm *fsm, const struct vxc_command *command,
                     struct vxc_result *result)
{
    if (vxc_resource_name((uint64_t)command->a) == NULL) {
        vxc_result_fail(result, VXC_EINVAL,
                        "the resource must be 1 (namespace bytes), 2 (user connections) or 3 (user "
                        "sessions)");
    } else if (command->b > INT64_MAX) {
        vxc_result_fail(result, VXC_EINVAL, "a limit must be below 2^63");
    } else if (command->a == VXC_RESOURCE_NAMESPACE_BYTES) {
        set_namespace_limit(fsm, command, result);
    } else {
        set_user_limit(fsm, command, result);
    }
}

/* ---- inspection ---- */

static bool view_of(const struct vxc_fsm *fsm, const struct limit *limit,
                    struct vxc_limit_view *view)
{
    if (limit != NULL) {
        *view = view_without_expired_entries(fsm, limit);
    }
    return limit != NULL;
}

bool vxc_fsm_namespace_limit(struct vxc_fsm *fsm, uint64_t namespace_id,
                             struct vxc_limit_view *view)
{
    return view_of(fsm, find_namespace_limit(fsm, namespace_id), view);
}

bool vxc_fsm_user_limit(struct vxc_fsm *fsm, enum vxc_resource resource, struct vxc_slice user,
                        struct vxc_limit_view *view)
{
    return view_of(fsm, find_user_limit(fsm, resource, user), view);
}

void vxc_fsm_each_limit(struct vxc_fsm *fsm,
                        void (*each)(void *data, const struct vxc_limit_view *view), void *data)
{
    for (const struct limit *l = fsm->limits->by_key; l != NULL; l = l->by_key.next) {
        const struct vxc_limit_view view = view_without_expired_entries(fsm, l);

        each(data, &view);
    }
}

/* The rows only give the order; the in-memory limit has the current usage. */
static bool read_row(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body,
                     struct vxc_buffer *work, struct vxc_page_row *row)
{
    const struct limit *limit = find(fsm, key);
    uint8_t head[HEAD_SIZE];

    (void)body;
    if (limit == NULL) {
        return false;
    }
    head_encode(limit, exact_usage(fsm, limit), head);
    vxc_must(vxc_buffer_append(work, head, sizeof head));
    vxc_must(vxc_buffer_append(work, limit->view.name.data, limit->view.name.size));
    *row = (struct vxc_page_row){limit->view.name, vxc_buffer_slice(work), true};
    return true;
}

void vxc_limit_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                     struct vxc_result *result)
{
    struct vxc_page_source source = {
        .db = VXC_DB_CLUSTER, .corruption_text = "malformed limit", .read = read_row};

    vxc_row_key_begin(&source.prefix);
    vxc_row_key_append_u8(&source.prefix, TAG);
    vxc_page_read_rows(fsm, &source, query->key, query->b, NULL, result);
}

int vxc_limit_describe_row(struct vxc_slice body, struct vxc_json *json)
{
    struct vxc_limit_view view;

    if (!vxc_limit_decode(body, &view)) {
        return VXC_ECORRUPT;
    }
    vxc_json_string(json, "resource", vxc_resource_name(view.resource));
    vxc_json_bytes(json, "name", view.name);
    vxc_json_u64(json, "limit", view.limit);
    if (view.resource == VXC_RESOURCE_NAMESPACE_BYTES) {
        vxc_json_u64(json, "used", view.used);
    }
    return json->code;
}
