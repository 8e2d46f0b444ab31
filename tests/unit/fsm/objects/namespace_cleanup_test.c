/* Objects that vanish when they are empty, and the pruning and removal of namespaces. */
#include "unit/fsm/harness.h"

#include "fsm/events/watch_internal.h"
#include "fsm/tenants/limit.h"

#include <stdio.h>

static uint64_t ensure(struct harness *h, const char *name)
{
    return (uint64_t)harness_run(h, fixture_command(VXC_OP_NAMESPACE_ENSURE, name, NULL, NULL))
        ->number;
}

static const struct vxc_result *run_in(struct harness *h, uint64_t space, struct vxc_command c)
{
    c.namespace_id = space;
    return harness_run(h, c);
}

static void put_transient(struct harness *h, uint16_t op, int64_t ttl_ms)
{
    struct vxc_command put = fixture_command(op, "o", "k", op == VXC_OP_SET_ADD ? NULL : "v");

    put.flags = VXC_COMMAND_TRANSIENT;
    put.a = ttl_ms;
    assert_int_equal(harness_run(h, put)->code, 0);
    assert_int_equal(count_rows(h, VXC_DB_NAMES, ""), 1);
}

static void a_transient_object_vanishes_however_it_is_emptied(void **state)
{
    static const uint16_t ways[][2] = {
        {VXC_OP_MAP_PUT, VXC_OP_MAP_REMOVE},
        {VXC_OP_MAP_PUT_IF_ABSENT, VXC_OP_MAP_CLEAR},
        {VXC_OP_SET_ADD, VXC_OP_SET_REMOVE},
        {VXC_OP_MULTIMAP_PUT, VXC_OP_MULTIMAP_REMOVE},
        {VXC_OP_MULTIMAP_PUT, VXC_OP_MULTIMAP_REMOVE_KEY},
    };
    struct harness *h = *state;

    (void)watch(h, open_session(h, "c"), VXC_WATCH_MAP, "o", NULL);
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        put_transient(h, ways[i][0], 0);
        harness_restart(h);
        assert_true(harness_run(h, fixture_command(ways[i][1], "o", "k", "v"))->found);
        assert_int_equal(count_rows(h, VXC_DB_NAMES, ""), 0);
    }
    put_transient(h, VXC_OP_MAP_PUT, 1);
    fixture_pass_time(&h->f, 1);
    fixture_reclaim(&h->f);
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), 0);
    assert_int_equal(h->event_count, 3 * 2); /* no destroy event, and the watch stays */
}

static void watchers_learn_of_the_destroy_of_a_vanished_object(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");

    (void)watch(h, session, VXC_WATCH_SET, "o", "k");
    for (int round = 0; round < 2; round++) {
        put_transient(h, VXC_OP_SET_ADD, 0);
        (void)harness_run(h, fixture_command(VXC_OP_SET_CLEAR, "o", NULL, NULL));
        (void)watch(h, session, VXC_WATCH_SET, "o", "other");
        harness_restart(h);
        harness_forget(h);
        for (int i = 0; round == 0 && i < 2; i++) {
            (void)harness_run(h, fixture_command(VXC_OP_SET_DESTROY, "o", NULL, NULL));
            assert_int_equal(h->event_count, 2);
        }
    }
    (void)close_session(h, session);
    assert_int_equal(count_rows(h, VXC_DB_CLUSTER, ""), 0);
}

static void an_object_also_created_without_the_transient_flag_survives_emptying(void **state)
{
    struct harness *h = *state;

    for (int created_first = 0; created_first <= 1; created_first++) {
        if (created_first) {
            (void)harness_run(h, fixture_command(VXC_OP_MAP_PUT, "o", "k", "v"));
        }
        put_transient(h, VXC_OP_MAP_PUT, 0);
        if (!created_first) {
            (void)harness_run(h, fixture_command(VXC_OP_MAP_CREATE, "o", NULL, NULL));
        }
        (void)harness_run(h, fixture_command(VXC_OP_MAP_REMOVE, "o", "k", NULL));
        assert_true(harness_run(h, fixture_command(VXC_OP_MAP_DESTROY, "o", NULL, NULL))->found);
    }
}

static void a_prune_destroys_the_empty_objects_of_one_namespace(void **state)
{
    enum { EACH = 700 };
    static const uint16_t creates[] = {VXC_OP_MAP_CREATE, VXC_OP_SET_CREATE,
                                       VXC_OP_MULTIMAP_CREATE};
    struct harness *h = *state;
    const uint64_t space = ensure(h, "shop");
    struct vxc_command prune = {.op = VXC_OP_NAMESPACE_PRUNE};
    struct vxc_cursor cursor;
    int64_t destroyed = 0;

    for (unsigned i = 0; i < 3 * EACH; i++) {
        char name[600];

        (void)snprintf(name, sizeof name, "%0500u", i); /* its row key is hashed */
        (void)run_in(h, space, fixture_command(creates[i % 3], name, NULL, NULL));
    }
    (void)run_in(h, space, fixture_command(VXC_OP_SET_ADD, "used", "k", NULL));
    (void)run_in(h, 0, fixture_command(VXC_OP_MAP_CREATE, "other", NULL, NULL));
    do {
        const struct vxc_result *r = run_in(h, space, prune);

        assert_in_range(r->number, 1, 1000);
        destroyed += r->number;
        prune.key = r->next;
        if (r->next.data != NULL) {
            prune.key.data = memcpy(cursor.data, r->next.data, r->next.size);
        }
    } while (prune.key.data != NULL);
    assert_int_equal(destroyed, 3 * EACH);
    assert_int_equal(count_rows(h, VXC_DB_NAMES, ""), 2);
    prune.key = text("\1\7");
    assert_int_equal(run_in(h, space, prune)->code, VXC_EINVAL);
}

static const struct vxc_result *remove_namespace(struct harness *h, const char *name)
{
    return harness_run(h, fixture_command(VXC_OP_NAMESPACE_REMOVE, name, NULL, NULL));
}

static void a_namespace_in_use_is_not_removed(void **state)
{
    const struct vxc_command uses[] = {
        {.op = VXC_OP_LOCK_ACQUIRE, .name = text("l"), .b = 1},
        {.op = VXC_OP_WATCH_ADD, .name = text("m"), .a = VXC_WATCH_MAP},
        {.op = VXC_OP_REGISTRATION_ADD, .name = text("a"), .key = text("n")},
        {.op = VXC_OP_NODE_JOIN, .key = text("n")},
        {.op = VXC_OP_SESSION_OPEN, .value = text("0123456789abcdef"), .a = 20000},
    };
    struct harness *h = *state;

    assert_int_equal(remove_namespace(h, "")->code, VXC_EINVAL);
    assert_false(remove_namespace(h, "shop")->found);
    for (size_t i = 0; i < sizeof uses / sizeof uses[0]; i++) {
        struct vxc_command use = uses[i];

        use.session = open_session(h, "guest");
        assert_int_equal(run_in(h, ensure(h, "shop"), use)->code, 0);
        const uint64_t user = use.op == VXC_OP_SESSION_OPEN ? h->f.result.token : use.session;

        assert_int_equal(remove_namespace(h, "shop")->code, VXC_ECONFLICT);
        (void)close_session(h, user);
        assert_true(remove_namespace(h, "shop")->found);
    }
    assert_int_equal(count_rows(h, VXC_DB_NODES, ""), 0);
}

static void a_removed_namespace_leaves_no_rows_and_rejects_writes(void **state)
{
    struct harness *h = *state;
    const uint64_t space = ensure(h, "shop");
    const struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "k", "v");
    struct vxc_slice name;

    (void)run_in(h, space, put);
    (void)run_in(h, space, fixture_command(VXC_OP_LOCK_CREATE, "l", NULL, NULL));
    (void)run_in(h, space, fixture_command(VXC_OP_COUNTER_CREATE, "c", NULL, NULL));
    (void)harness_run(h, (struct vxc_command){.op = VXC_OP_LIMIT_SET,
                                              .name = text("shop"),
                                              .a = VXC_RESOURCE_NAMESPACE_BYTES,
                                              .b = 100000});
    assert_true(remove_namespace(h, "shop")->found);
    assert_int_not_equal(ensure(h, "shop"), space);
    for (int life = 0; life < 2; life++) {
        assert_false(vxc_fsm_namespace_name(h->f.fsm, space, &name));
        assert_int_equal(run_in(h, space, put)->code, VXC_ENOTFOUND);
        harness_restart(h);
    }
    assert_true(remove_namespace(h, "shop")->found);
    fixture_reclaim(&h->f);
    harness_restart(h);
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), 0);
    for (enum vxc_database db = 0; db < VXC_DB_COUNT; db++) {
        assert_true(db == VXC_DB_META || count_rows(h, db, "") == 0);
    }
}

static void a_queued_event_of_a_removed_namespace_is_skipped(void **state)
{
    struct harness *h = *state;
    const struct vxc_event event = {.namespace_id = ensure(h, "shop"), .kind = VXC_WATCH_MEMBERS};

    assert_true(remove_namespace(h, "shop")->found);
    assert_true(vxc_should_skip_stale_member_list(h->f.fsm, &event, 1));
}

#define test(name) cmocka_unit_test_setup_teardown(name, harness_setup, harness_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(a_transient_object_vanishes_however_it_is_emptied),
        test(watchers_learn_of_the_destroy_of_a_vanished_object),
        test(an_object_also_created_without_the_transient_flag_survives_emptying),
        test(a_prune_destroys_the_empty_objects_of_one_namespace),
        test(a_queued_event_of_a_removed_namespace_is_skipped),
        test(a_namespace_in_use_is_not_removed),
        test(a_removed_namespace_leaves_no_rows_and_rejects_writes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
