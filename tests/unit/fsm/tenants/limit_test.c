/* Tenant limits in the state machine: namespace bytes and sessions per user. */
#include "unit/fsm/harness.h"

#include "fsm/expiry/expiry.h"
#include "fsm/tenants/limit.h"
#include "fsm/tenants/user.h"
#include "lib/environment.h"

#include <stdio.h>

enum { ITEM = 64, AMPLE = 1 << 30 };

static const struct vxc_result *set_limit(struct harness *h, enum vxc_resource resource,
                                          const char *name, uint64_t limit)
{
    return harness_run(h,
                       (struct vxc_command){
                           .op = VXC_OP_LIMIT_SET, .a = resource, .name = text(name), .b = limit});
}

/* Of the default namespace. Returns its usage. */
static uint64_t limit_bytes(struct harness *h, uint64_t limit)
{
    assert_int_equal(set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, "", limit)->code, 0);
    return (uint64_t)h->f.result.number;
}

static uint64_t used(struct harness *h)
{
    struct vxc_limit_view view;

    assert_true(vxc_fsm_namespace_limit(h->f.fsm, 0, &view));
    return view.used;
}

static uint64_t measure_again(struct harness *h, uint64_t limit)
{
    (void)limit_bytes(h, 0);
    return limit_bytes(h, limit);
}

static int run(struct harness *h, uint64_t session, uint16_t op, const char *name, const char *key,
               const char *value)
{
    return run_as(h, session, fixture_command(op, name, key, value))->code;
}

static void append(struct vxc_buffer *list, struct vxc_command command)
{
    struct vxc_buffer item = {0};

    if (list->size == 0) {
        assert_int_equal(vxc_buffer_put_u32(list, 0), 0);
    }
    assert_int_equal(vxc_command_encode(&command, &item), 0);
    assert_int_equal(vxc_buffer_put_bytes(list, vxc_buffer_slice(&item)), 0);
    vxc_store_u32(list->data, vxc_load_u32(list->data) + 1);
    vxc_buffer_free(&item);
}

/* ---- namespace bytes ---- */

static bool has_headroom(const struct vxc_command *command)
{
    return vxc_op_info(command->op)->write_class == VXC_WRITE_SESSION;
}

static void each_item_is_charged_its_exact_cost_against_the_limit(void **state)
{
    static const struct {
        uint16_t op;
        const char *name, *key, *value;
        int64_t a;
        uint64_t b, cost;
    } writes[] = {
        {VXC_OP_MAP_CREATE, "", NULL, NULL, 0, 0, ITEM},
        {VXC_OP_MAP_PUT, "", "", "", 0, 0, ITEM},
        {VXC_OP_MAP_PUT, "map", "k", "vv", 0, 0, ITEM + 3 + ITEM + 3},
        {VXC_OP_MAP_REPLACE, "map", "k", "vvvv", 0, 0, 2},
        {VXC_OP_SET_ADD, "set", "k", NULL, 0, 0, ITEM + 3 + ITEM + 1},
        {VXC_OP_MULTIMAP_PUT, "mm", "k", "vv", 0, 0, ITEM + 2 + ITEM + 3},
        {VXC_OP_COUNTER_ADD, "c", NULL, NULL, 1, 0, ITEM + 1 + 8},
        {VXC_OP_LOCK_CREATE, "kept", NULL, NULL, 0, 0, ITEM + 4},
        {VXC_OP_LOCK_ACQUIRE, "l", NULL, NULL, -1, 1, ITEM + 1},
        {VXC_OP_LOCK_ACQUIRE, "l", NULL, NULL, -1, 2, ITEM + 1},
        {VXC_OP_NODE_JOIN, NULL, "n1", "info", 0, 0, ITEM + 6},
        {VXC_OP_NODE_SET_INFO, NULL, NULL, "info+", 0, 0, 1},
        {VXC_OP_NODE_JOIN, NULL, "n1", "info+++", 0, 0, 2},
        {VXC_OP_REGISTRATION_ADD, "bus", "n1", "d", 1, 0, ITEM + 6},
        {VXC_OP_WATCH_ADD, "map", "k", NULL, VXC_WATCH_MAP, 0, ITEM + 4},
    };
    struct harness *h = *state;
    const uint64_t session = open_session(h, "app");
    uint64_t total = 0;

    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        struct vxc_command c =
            fixture_command(writes[i].op, writes[i].name, writes[i].key, writes[i].value);

        c.a = writes[i].a, c.b = writes[i].b;
        assert_int_equal(limit_bytes(h, total + writes[i].cost - 1), total);
        if (!has_headroom(&c)) {
            assert_int_equal(run_as(h, session, c)->code, VXC_ELIMIT);
            assert_ptr_equal(h->f.result.text, vxc_text_namespace_bytes);
            assert_int_equal(limit_bytes(h, total + writes[i].cost), total);
        }
        assert_int_equal(run_as(h, session, c)->code, 0);
        total += writes[i].cost;
    }
    assert_int_equal(measure_again(h, AMPLE), total);
}

static void a_namespace_above_its_limit_can_shrink(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "app");
    struct vxc_command expiring = fixture_command(VXC_OP_MAP_PUT, "m", "ttl", "v");
    struct vxc_buffer list = {0};

    expiring.a = 100;
    assert_int_equal(harness_run(h, expiring)->code, 0);
    assert_int_equal(run(h, 0, VXC_OP_MAP_PUT, "m", "k", "a long value"), 0);
    assert_true(acquire(h, session, "l", 1, -1)->found);
    assert_int_equal(acquire(h, session, "l", 2, -1)->number, 1);
    assert_true(limit_bytes(h, 1) > 1);

    assert_int_equal(run(h, 0, VXC_OP_MAP_PUT, "m", "k", "a long thing"), 0);
    assert_int_equal(run(h, 0, VXC_OP_MAP_PUT, "m", "k", "short"), 0);
    append(&list, fixture_command(VXC_OP_MAP_PUT, "m", "j", "short"));
    append(&list, fixture_command(VXC_OP_MAP_REMOVE, "m", "k", NULL));
    assert_int_equal(harness_run(h, (struct vxc_command){.op = VXC_OP_TRANSACTION,
                                                         .value = vxc_buffer_slice(&list)})
                         ->code,
                     0);
    assert_int_equal(run(h, session, VXC_OP_LOCK_RELEASE, "l", NULL, NULL), 0);
    assert_true(acquire(h, session, "l", 2, -1)->found); /* the waiter was granted the lock */
    assert_int_equal(close_session(h, session)->code, 0);
    fixture_pass_time(&h->f, 100);
    assert_int_equal(used(h), ITEM + 1 + ITEM + 6);
    assert_int_equal(run(h, 0, VXC_OP_MAP_DESTROY, "m", NULL, NULL), 0);
    assert_int_equal(used(h), 0);
    vxc_buffer_free(&list);
}

/* Takes locks until the limit refuses one, and returns the bytes that they have added. */
static uint64_t exhaust_headroom(struct harness *h, uint64_t session)
{
    static char name[VXC_NAME_SIZE_MAX];
    const uint64_t before = used(h);
    unsigned count = 0;

    for (size_t size = sizeof name - 1; size >= 8; size /= 2) {
        do {
            (void)snprintf(name, size + 1, "%0*u", (int)size, count++);
        } while (acquire(h, session, name, 1, 0)->code == 0);
        assert_int_equal(h->f.result.code, VXC_ELIMIT);
    }
    return used(h) - before;
}

static void an_application_starts_in_a_full_namespace_within_a_bounded_headroom(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "app");
    uint64_t full;

    assert_int_equal(run(h, 0, VXC_OP_MAP_PUT, "cache", "k", "v"), 0);
    full = limit_bytes(h, limit_bytes(h, AMPLE));
    assert_int_equal(join(h, session, "n", "info")->code, 0);
    assert_int_equal(add_registration(h, session, "orders", "n", 1, "")->code, 0);
    assert_int_equal(run(h, session, VXC_OP_MAP_PUT, "__vertx.haInfo", "n", "{}"), 0);
    (void)watch(h, session, VXC_WATCH_MEMBERS, NULL, NULL);
    assert_int_equal(run(h, session, VXC_OP_MAP_PUT, "cache", "k", "vv"), VXC_ELIMIT);
    assert_int_equal(run(h, session, VXC_OP_LOCK_CREATE, "kept", NULL, NULL), VXC_ELIMIT);
    (void)exhaust_headroom(h, session);
    assert_in_range(used(h) - full, VXC_USAGE_HEADROOM_BYTES_MIN - 2 * ITEM,
                    VXC_USAGE_HEADROOM_BYTES_MIN);
    char info[3 * ITEM] = "info";

    while (strlen(info) < sizeof info - 2) {
        info[strlen(info)] = ' ';
        const struct vxc_command mark = {
            .op = VXC_OP_NODE_SET_INFO, .flags = VXC_COMMAND_CLOSE_MARKER, .value = text(info)};

        assert_int_equal(run_as(h, session, mark)->code, 0);
    }
    info[strlen(info)] = ' ';
    assert_int_equal(run(h, session, VXC_OP_NODE_SET_INFO, NULL, NULL, info), VXC_ELIMIT);
}

static void the_headroom_begins_at_data_that_exceeds_a_lowered_limit(void **state)
{
    static const uint8_t value[VXC_USAGE_HEADROOM_BYTES_MIN * 3 / 4];
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "cache", "a", NULL);
    struct harness h;

    (void)state;
    fixture_format = VXC_FORMAT_HEADROOM - 1;
    harness_open(&h);
    fixture_format = VXC_FORMAT_LATEST;
    put.value = vxc_slice(value, sizeof value);
    assert_int_equal(harness_run(&h, put)->code, 0);
    (void)limit_bytes(&h, 1);
    assert_int_equal(exhaust_headroom(&h, open_session(&h, "old format")), 0);
    (void)harness_run(&h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_HEADROOM});
    for (int step = 0; step < 3; step++) { /* after the migration, a new limit and a removal */
        const uint64_t session = open_session(&h, "app");

        harness_restart(&h);
        assert_in_range(exhaust_headroom(&h, session), VXC_USAGE_HEADROOM_BYTES_MIN - 4 * ITEM,
                        VXC_USAGE_HEADROOM_BYTES_MIN);
        (void)close_session(&h, session);
        if (step == 0) {
            (void)measure_again(&h, 2);
        } else {
            assert_int_equal(run(&h, 0, VXC_OP_MAP_CLEAR, "cache", NULL, NULL), 0);
        }
    }
    harness_close(&h);
}

static void setting_a_limit_measures_the_usage_of_a_large_namespace_in_several_steps(void **state)
{
    enum { COUNTERS = 3000, WORK = 500 };
    struct harness *h = *state;
    unsigned pauses = 0;

    for (int i = 0; i < COUNTERS; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "%04d", i);
        assert_int_equal(run(h, 0, VXC_OP_COUNTER_CREATE, name, NULL, NULL), 0);
    }
    vxc_fsm_limit_work(h->f.fsm, WORK);
    (void)set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, "", AMPLE);
    for (; vxc_fsm_is_paused(h->f.fsm); pauses++) {
        assert_true(vxc_fsm_can_read(h->f.fsm, true));
        vxc_table_end_turn(h->f.table);
        assert_int_equal(vxc_fsm_resume_entry(h->f.fsm, NULL), 0);
    }
    assert_true(pauses >= 3);
    assert_int_equal(h->f.result.number, COUNTERS * (ITEM + 4 + 8));
}

static void deadlines_of_cleared_maps_do_not_accumulate(void **state)
{
    struct harness *h = *state;
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "kept", "k", "v");

    put.a = 1000000;
    (void)limit_bytes(h, 1000);
    assert_int_equal(harness_run(h, put)->code, 0);
    put.name = text("cleared");
    for (int i = 0; i < 2000; i++) {
        assert_int_equal(harness_run(h, put)->code, 0);
        assert_int_equal(
            run(h, 0, i % 2 == 0 ? VXC_OP_MAP_CLEAR : VXC_OP_MAP_DESTROY, "cleared", NULL, NULL),
            0);
        if (fixture_format >= VXC_FORMAT_MARKS && i % 100 == 0) {
            fixture_reclaim(&h->f);
        }
        assert_in_range(h->f.fsm->deadline_count, 1, 256);
    }
    fixture_pass_time(&h->f, 1000000);
    while (vxc_fsm_has_expired_rows(h->f.fsm)) {
        fixture_pass_time(&h->f, 0);
    }
    assert_int_equal(count_rows(h, VXC_DB_DEADLINES, ""), 0);
    assert_int_equal(used(h), ITEM + 4); /* the live deadline was kept, and has expired */
}

/* ---- random writes ---- */

enum { SESSIONS = 3, OTHER_NAMESPACE = 1000 };

struct chance {
    uint64_t state;
    uint64_t sessions[SESSIONS];
    bool is_exact; /* the command has no nested write whose growth is only estimated */
    struct vxc_buffer list;
};

static uint32_t roll(struct chance *c, uint32_t count)
{
    c->state = c->state * 6364136223846793005u + 1442695040888963407u;
    return (uint32_t)(c->state >> 33) % count;
}

static struct vxc_slice word(struct chance *c)
{
    static const char letters[600] = "abcdefghijklmnopqrstuvwxyz";
    static const size_t sizes[] = {1, 7, sizeof letters};

    return vxc_slice(letters, sizes[roll(c, 3)]);
}

static struct vxc_command any_of(struct chance *c, uint16_t first, uint16_t last)
{
    struct vxc_command command = {0};

    while (vxc_op_name(command.op) == NULL || command.op == VXC_OP_REGISTRATION_RESYNC) {
        command.op = (uint16_t)(first + roll(c, last - first + 1u));
    }
    command.name = word(c);
    command.key = word(c);
    command.value = word(c);
    command.expect = word(c);
    command.a = roll(c, 2) * 20;
    command.b = 1 + roll(c, 3);
    return command;
}

static struct vxc_command any_list(struct chance *c, uint16_t op)
{
    vxc_buffer_clear(&c->list);
    for (uint32_t i = 1 + roll(c, 6); i > 0; i--) {
        struct vxc_command nested =
            op == VXC_OP_REGISTRATION_RESYNC
                ? any_of(c, VXC_OP_REGISTRATION_ADD, VXC_OP_REGISTRATION_ADD)
                : any_of(c, VXC_OP_MAP_CREATE,
                         roll(c, 2) == 0 ? VXC_OP_MAP_DESTROY : VXC_OP_LOCK_CREATE);

        if (op == VXC_OP_TRANSACTION &&
            (nested.op / 10 == VXC_OP_MULTIMAP_PUT / 10 || nested.op == VXC_OP_LOCK_CREATE)) {
            nested.op = VXC_OP_MAP_PUT;
        }
        c->is_exact = c->is_exact && nested.op != VXC_OP_MAP_REMOVE_IF &&
                      nested.op != VXC_OP_MAP_REPLACE_IF && nested.op != VXC_OP_COUNTER_CAS &&
                      nested.op != VXC_OP_MULTIMAP_REMOVE_KEY;
        append(&c->list, nested);
    }
    return (struct vxc_command){.op = op, .value = vxc_buffer_slice(&c->list)};
}

static struct vxc_command any_write(struct chance *c, uint64_t step)
{
    static const uint16_t lists[] = {VXC_OP_TRANSACTION, VXC_OP_STATE_SYNC,
                                     VXC_OP_REGISTRATION_RESYNC};
    struct vxc_command command;

    c->is_exact = true;
    command = roll(c, 3) == 0 ? any_list(c, lists[roll(c, 3)])
                              : any_of(c, VXC_OP_MAP_CREATE, VXC_OP_WATCH_REMOVE);
    if (command.op == VXC_OP_STATE_SYNC) {
        command.a = (int64_t)step + 1;
    } else if (command.op == VXC_OP_WATCH_ADD) {
        command.a = 1 + roll(c, VXC_WATCH_REGISTRATIONS);
        command.key = roll(c, 2) == 0 ? command.key : vxc_slice(NULL, 0);
    } else if (command.op == VXC_OP_NODE_JOIN) {
        command.name = vxc_slice(NULL, 0);
    } else if (command.op == VXC_OP_LOCK_RELEASE) {
        command.b = 0;
    }
    command.session = c->sessions[roll(c, SESSIONS)];
    command.namespace_id = roll(c, 8) == 0 ? OTHER_NAMESPACE : 0;
    return command;
}

/* A rejected write is repeated under a higher limit, which shows what it would have added. */
static void only_growth_past_the_limit_is_rejected_and_usage_matches_the_rows(void **state)
{
    struct harness *h = *state;
    struct chance c = {.state = test_seed(1)};
    unsigned rejected = 0;

    for (int i = 0; i < SESSIONS; i++) {
        c.sessions[i] = open_session(h, "app");
    }
    (void)limit_bytes(h, AMPLE);
    for (uint64_t step = 0; step < 6000; step++) {
        const struct vxc_command command = any_write(&c, step);
        const uint64_t before = used(h);
        const uint64_t limit = roll(&c, 2) == 0 ? 1 : before + 1 + roll(&c, 1500);
        uint64_t after;

        (void)limit_bytes(h, limit);
        if (harness_run(h, command)->code == VXC_ELIMIT) {
            assert_int_equal(used(h), before);
            (void)limit_bytes(h, AMPLE);
            assert_int_equal(harness_run(h, command)->code, 0);
            assert_true(!c.is_exact || (used(h) > before && used(h) > limit));
            rejected++;
        } else {
            assert_true(used(h) <= before || used(h) <= limit || has_headroom(&command));
        }
        harness_forget(h);
        if (roll(&c, 40) == 0) {
            uint64_t *session = &c.sessions[roll(&c, SESSIONS)];

            assert_int_equal(expire_session(h, *session)->code, 0);
            *session = open_session(h, "app");
        }
        fixture_pass_time(&h->f, roll(&c, 2));
        after = used(h);
        if (step % 2000 == 1000) {
            harness_restart(h);
            assert_int_equal(used(h), after);
        }
        assert_int_equal(measure_again(h, AMPLE), after);
    }
    assert_true(rejected > 300);
    vxc_buffer_free(&c.list);
}

/* ---- users ---- */

static void add_user(struct harness *h, const char *name)
{
    struct vxc_buffer lists = {0};

    assert_int_equal(vxc_user_lists_encode(&(struct vxc_user_lists){0}, &lists), 0);
    assert_int_equal(harness_run(h, (struct vxc_command){.op = VXC_OP_USER_SET,
                                                         .name = text(name),
                                                         .value = vxc_buffer_slice(&lists)})
                         ->code,
                     0);
    vxc_buffer_free(&lists);
}

/* `node`: of a legacy client, or NULL. */
static const struct vxc_result *open_as(struct harness *h, const char *user, const char *node)
{
    return harness_run(h, (struct vxc_command){.op = VXC_OP_SESSION_OPEN,
                                               .flags = node != NULL ? VXC_COMMAND_LEGACY : 0,
                                               .key = text(node),
                                               .value = text("0123456789abcdef"),
                                               .expect = text(user),
                                               .a = 20000});
}

static void sessions_are_limited_per_user(void **state)
{
    struct harness *h = *state;
    uint64_t first;

    add_user(h, "app");
    first = open_as(h, "app", NULL)->token;
    assert_int_equal(set_limit(h, VXC_RESOURCE_USER_SESSIONS, "app", 2)->number, 1);
    assert_int_equal(open_as(h, "app", "node")->code, 0);
    harness_restart(h);
    add_user(h, "app"); /* a change of the user keeps its limits */
    assert_int_equal(open_as(h, "app", NULL)->code, VXC_ELIMIT);
    assert_int_equal(open_as(h, "app", "second node")->code, VXC_ELIMIT);
    assert_true(open_as(h, "app", "node")->found);
    assert_int_equal(open_as(h, "other", NULL)->code, 0);
    assert_int_equal(expire_session(h, first)->code, 0);
    assert_int_equal(open_as(h, "app", NULL)->code, 0);

    assert_int_equal(run(h, 0, VXC_OP_USER_REMOVE, "app", NULL, NULL), 0);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, "l"), 0);
    add_user(h, "app");
    assert_int_equal(open_as(h, "app", NULL)->code, 0);
    assert_int_equal(set_limit(h, VXC_RESOURCE_USER_SESSIONS, "app", 1)->number, 3);
}

static void invalid_limits_are_rejected(void **state)
{
    static char name[VXC_LIMITED_NAME_SIZE_MAX + 2];
    struct harness *h = *state;

    assert_int_equal(set_limit(h, VXC_RESOURCE_END, "a", 1)->code, VXC_EINVAL);
    assert_int_equal(set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, "*", 1)->code, VXC_EINVAL);
    assert_int_equal(set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, "a", UINT64_MAX)->code, VXC_EINVAL);
    assert_int_equal(set_limit(h, VXC_RESOURCE_USER_SESSIONS, "nobody", 1)->code, VXC_ENOTFOUND);
    assert_int_equal(set_limit(h, VXC_RESOURCE_USER_SESSIONS, "", 1)->code, VXC_ENOTFOUND);
    assert_false(set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, "a", 0)->found);
    memset(name, 'n', sizeof name - 1);
    assert_int_equal(set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, name, 1)->code, VXC_ETOOBIG);
    assert_int_equal(count_rows(h, VXC_DB_NAMESPACES, ""), 0);
    assert_int_equal(set_limit(h, VXC_RESOURCE_NAMESPACE_BYTES, name + 1, 1)->code, 0);
}

static void the_number_of_limits_is_bounded(void **state)
{
    struct harness *h = *state;
    char name[16];
    struct vxc_command set = {.op = VXC_OP_LIMIT_SET, .a = VXC_RESOURCE_USER_CONNECTIONS, .b = 1};

    for (unsigned i = 0; i <= VXC_TENANT_LIMITS_MAX; i++) {
        (void)snprintf(name, sizeof name, "u%u", i);
        set.name = set.key = text(name);
        assert_int_equal(harness_run(h, set)->code, i < VXC_TENANT_LIMITS_MAX ? 0 : VXC_ELIMIT);
    }
    assert_int_equal(set_limit(h, VXC_RESOURCE_USER_CONNECTIONS, "u0", 2)->code, 0);
    assert_true(set_limit(h, VXC_RESOURCE_USER_CONNECTIONS, "u0", 0)->found);
    assert_int_equal(harness_run(h, set)->code, 0);
}

/* Members of an earlier release write no owner, and all members must have the same rows. */
static void tenant_limits_and_session_owners_are_not_stored_before_state_format_3(void **state)
{
    struct harness h;
    struct vxc_session_view view;
    uint64_t session;

    (void)state;
    fixture_format = VXC_FORMAT_LISTS;
    harness_open(&h);
    fixture_format = VXC_FORMAT_LATEST;
    add_user(&h, "app");
    session = open_as(&h, "app", NULL)->token;
    assert_int_equal(add_registration(&h, session, "bus", "n1", 1, "d")->code, 0);
    assert_int_equal(set_limit(&h, VXC_RESOURCE_NAMESPACE_BYTES, "", 1)->code, VXC_EUNSUPPORTED);
    assert_true(
        harness_run(&h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_ACCESS})->found);
    assert_int_equal(vxc_fsm_session(h.f.fsm, session, &view), 0);
    assert_int_equal(view.user.size, 0);
    assert_int_equal(limit_bytes(&h, 1), ITEM + 6);
    assert_int_equal(set_limit(&h, VXC_RESOURCE_USER_SESSIONS, "app", 1)->number, 0);
    assert_int_equal(close_session(&h, session)->code, 0);
    assert_int_equal(used(&h), 0);
    harness_close(&h);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_item_is_charged_its_exact_cost_against_the_limit),
        TEST(a_namespace_above_its_limit_can_shrink),
        TEST(an_application_starts_in_a_full_namespace_within_a_bounded_headroom),
        cmocka_unit_test(the_headroom_begins_at_data_that_exceeds_a_lowered_limit),
        TEST(setting_a_limit_measures_the_usage_of_a_large_namespace_in_several_steps),
        TEST(deadlines_of_cleared_maps_do_not_accumulate),
        TEST(only_growth_past_the_limit_is_rejected_and_usage_matches_the_rows),
        TEST(sessions_are_limited_per_user),
        TEST(invalid_limits_are_rejected),
        TEST(the_number_of_limits_is_bounded),
        cmocka_unit_test(tenant_limits_and_session_owners_are_not_stored_before_state_format_3),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
