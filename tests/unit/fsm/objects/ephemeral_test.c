/* The ephemeral objects that a first application node destroys. */
#include "unit/fsm/harness.h"

#include "fsm/tenants/limit.h"

#include <stdio.h>
#include <string.h>

static struct vxc_buffer list;

/* The patterns in a space-separated text; valid until the next call. */
static struct vxc_slice patterns(const char *all)
{
    uint32_t count = 0;

    vxc_buffer_clear(&list);
    assert_int_equal(vxc_buffer_put_u32(&list, 0), 0);
    for (size_t size; *all != '\0'; all += size + (all[size] == ' '), count++) {
        size = strcspn(all, " ");
        assert_int_equal(vxc_buffer_put_bytes(&list, vxc_slice(all, size)), 0);
    }
    vxc_store_u32(list.data, count);
    return vxc_buffer_slice(&list);
}

static int teardown(void **state)
{
    vxc_buffer_free(&list);
    list = (struct vxc_buffer){0};
    fixture_format = VXC_FORMAT_LATEST;
    return harness_teardown(state);
}

static const struct vxc_result *start(struct harness *h, uint64_t session, const char *node,
                                      const char *all)
{
    return run_as(
        h, session,
        (struct vxc_command){.op = VXC_OP_NODE_JOIN, .key = text(node), .expect = patterns(all)});
}

enum { KINDS = 4 };

/* Creates a map, a set, a multimap and a counter. */
static void fill(struct harness *h, uint64_t namespace_id, const char *name)
{
    struct vxc_command command = fixture_command(VXC_OP_MAP_PUT, name, "k", "v");

    command.namespace_id = namespace_id;
    assert_int_equal(harness_run(h, command)->code, 0);
    command.op = VXC_OP_MULTIMAP_PUT;
    assert_int_equal(harness_run(h, command)->code, 0);
    command = fixture_command(VXC_OP_SET_ADD, name, "k", NULL);
    command.namespace_id = namespace_id;
    assert_int_equal(harness_run(h, command)->code, 0);
    command = (struct vxc_command){
        .op = VXC_OP_COUNTER_ADD, .namespace_id = namespace_id, .name = text(name), .a = 7};
    assert_int_equal(harness_run(h, command)->code, 0);
}

static bool exists(struct harness *h, uint64_t namespace_id, const char *name)
{
    struct vxc_command query = {
        .op = VXC_OP_MAP_SIZE, .namespace_id = namespace_id, .name = text(name)};
    const bool found = harness_ask(h, query)->found;

    query.op = VXC_OP_SET_SIZE;
    assert_int_equal(harness_ask(h, query)->found, found);
    query.op = VXC_OP_MULTIMAP_SIZE;
    assert_int_equal(harness_ask(h, query)->found, found);
    query.op = VXC_OP_COUNTER_GET;
    assert_int_equal(harness_ask(h, query)->found, found);
    return found;
}

static void cleanup_destroys_objects_of_any_kind_that_match_a_name_or_prefix_pattern(void **state)
{
    struct harness *h = *state;
    char long_name[600] = "run.";
    const char *const destroyed[] = {"leader", "run.", "run.a", "run.\xff", long_name};
    const char *const kept[] = {"", "lead", "leaders", "run", "run/", "run-"};

    memset(long_name + 4, 'x', sizeof long_name - 5);
    for (size_t i = 0; i < 5; i++) {
        fill(h, 0, destroyed[i]);
        fill(h, 9, destroyed[i]);
    }
    for (size_t i = 0; i < 6; i++) {
        fill(h, 0, kept[i]);
    }
    assert_int_equal(start(h, open_session(h, "c"), "n", "leader absent run.* run.a")->token,
                     5 * KINDS);
    assert_true(h->f.result.found);
    assert_int_equal(h->f.result.number, 1);
    harness_restart(h);
    for (size_t i = 0; i < 5; i++) {
        assert_false(exists(h, 0, destroyed[i]));
        assert_true(exists(h, 9, destroyed[i]));
    }
    for (size_t i = 0; i < 6; i++) {
        assert_true(exists(h, 0, kept[i]));
    }
}

static void only_the_first_node_to_join_destroys_ephemeral_objects(void **state)
{
    struct harness *h = *state;
    const uint64_t first = open_session(h, "c");
    const uint64_t second = open_session(h, "c");
    const uint64_t third = open_session(h, "c");

    (void)start(h, first, "n1", "*");
    fill(h, 0, "m");
    assert_int_equal(start(h, first, "n1", "*")->code, 0);
    assert_int_equal(start(h, second, "n1", "*")->code, 0); /* it takes over the entry */
    assert_int_equal(start(h, third, "n2", "*")->code, 0);
    assert_true(exists(h, 0, "m"));

    (void)expire_session(h, second);
    (void)expire_session(h, third);
    assert_int_equal(join(h, first, "n1", "")->code, 0); /* a rejoin has no patterns */
    assert_true(exists(h, 0, "m"));

    (void)close_session(h, first);
    assert_int_equal(start(h, open_session(h, "c"), "n3", "*")->token, KINDS);
    assert_false(exists(h, 0, "m"));
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), 0);
}

static bool never(void *data, uint64_t session)
{
    (void)data, (void)session;
    return false;
}

static enum vxc_node_presence presence_after_restart(struct harness *h)
{
    harness_restart(h);
    return vxc_fsm_node_presence(h->f.fsm, 0, never, NULL);
}

static void the_state_records_whether_the_last_node_expired(void **state)
{
    struct harness *h = *state;
    uint64_t session = open_session(h, "c");

    assert_int_equal(presence_after_restart(h), VXC_PRESENCE_NONE);
    (void)join(h, session, "n", "");
    assert_int_equal(presence_after_restart(h), VXC_PRESENCE_UNRESPONSIVE);
    (void)expire_session(h, session);
    assert_int_equal(presence_after_restart(h), VXC_PRESENCE_EXPIRED);
    session = open_session(h, "c");
    (void)join(h, session, "n", "");
    (void)close_session(h, session);
    assert_int_equal(presence_after_restart(h), VXC_PRESENCE_NONE);
}

static void watchers_get_a_destroy_event_for_each_ephemeral_object(void **state)
{
    struct harness *h = *state;
    const uint64_t watcher = open_session(h, "w");

    fill(h, 0, "m");
    (void)watch(h, watcher, VXC_WATCH_MAP, "m", NULL);
    (void)watch(h, watcher, VXC_WATCH_SET, "m", NULL);
    (void)watch(h, watcher, VXC_WATCH_MULTIMAP, "m", NULL);
    (void)watch(h, watcher, VXC_WATCH_COUNTER, "m", NULL);
    harness_forget(h);
    (void)start(h, open_session(h, "c"), "n", "*");
    assert_int_equal(h->event_count, KINDS);
    for (size_t i = 0; i < KINDS; i++) {
        assert_int_equal(h->events[i].type, VXC_EVENT_DESTROY);
    }
}

static void no_read_sees_a_partial_ephemeral_cleanup(void **state)
{
    enum { OBJECTS = 3000, WORK = 500 };
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");
    unsigned pauses = 0;

    for (int i = 0; i < OBJECTS; i++) {
        char name[16];

        (void)snprintf(name, sizeof name, "%04d", i);
        fill(h, 0, name);
        if (i == OBJECTS / 2) {
            fixture_commit(&h->f);
        }
    }
    vxc_fsm_limit_work(h->f.fsm, WORK);
    const uint64_t work_before = vxc_fsm_work_done(h->f.fsm);

    (void)start(h, session, "n", "*");
    for (; vxc_fsm_is_paused(h->f.fsm); pauses++) {
        assert_false(vxc_fsm_can_read(h->f.fsm, true));
        vxc_table_end_turn(h->f.table);
        assert_int_equal(vxc_fsm_resume_entry(h->f.fsm, NULL), 0);
    }
    if (fixture_format >= VXC_FORMAT_MARKS) {
        assert_in_range(h->f.result.token, 1, OBJECTS);
        assert_false(harness_ask(h, fixture_command(VXC_OP_COUNTER_LIST, NULL, NULL, NULL))->found);
        fixture_reclaim(&h->f);
    } else {
        assert_true(pauses >= 10);
        assert_in_range(vxc_fsm_work_done(h->f.fsm) - work_before, OBJECTS, 20 * KINDS * OBJECTS);
        assert_int_equal(h->f.result.token, KINDS * OBJECTS);
    }
    assert_int_equal(vxc_fsm_quota_used(h->f.fsm), 0);
}

static void ephemeral_objects_do_not_block_a_join_in_a_full_namespace(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");

    fill(h, 0, "m");
    (void)harness_run(h, (struct vxc_command){.op = VXC_OP_LIMIT_SET,
                                              .a = VXC_RESOURCE_NAMESPACE_BYTES,
                                              .b = 2 * VXC_USAGE_ITEM_BYTES});
    if (fixture_format < VXC_FORMAT_HEADROOM) {
        assert_int_equal(join(h, session, "n", "")->code, VXC_ELIMIT);
    }
    assert_int_equal(start(h, session, "n", "m")->code, 0);
    assert_int_equal(harness_run(h, fixture_command(VXC_OP_MAP_CREATE, "m", NULL, NULL))->code,
                     VXC_ELIMIT); /* the node entry counts */
}

static void invalid_patterns_change_nothing(void **state)
{
    struct harness *h = *state;
    const uint64_t session = open_session(h, "c");
    char many[2 * VXC_EPHEMERAL_PATTERNS_MAX + 2] = "";
    char large[VXC_EPHEMERAL_PATTERN_SIZE_MAX + 2] = "";

    for (size_t i = 0; i < sizeof many - 1; i++) {
        many[i] = i % 2 == 0 ? 'm' : ' ';
    }
    memset(large, 'x', sizeof large - 1);
    fill(h, 0, "m");
    assert_int_equal(start(h, session, "n", "m a*b")->code, VXC_EINVAL);
    assert_int_equal(start(h, session, "n", "m  a")->code, VXC_EINVAL);
    assert_int_equal(start(h, session, "n", many)->code, VXC_ETOOBIG);
    assert_int_equal(start(h, session, "n", large)->code, VXC_ETOOBIG);
    assert_int_equal(start(h, 0, "n", "m")->code, VXC_ESESSION);
    assert_true(exists(h, 0, "m"));

    assert_true(start(h, session, "n", many + 2)->found);
    assert_false(exists(h, 0, "m"));
    assert_int_equal(start(h, session, "n", large + 1)->code, 0);
}

/* A member of an older release ignores the patterns, and all members must produce the same rows. */
static void ephemeral_patterns_are_ignored_before_format_5(void **state)
{
    struct harness *h = *state;
    uint64_t session;

    harness_close(h);
    fixture_format = VXC_FORMAT_SITES;
    harness_open(h);
    fill(h, 0, "m");
    session = open_session(h, "c");
    assert_int_equal(start(h, session, "n", "*")->code, 0);
    (void)close_session(h, session);
    (void)harness_run(h, (struct vxc_command){.op = VXC_OP_UPGRADE, .a = VXC_FORMAT_EPHEMERAL});
    harness_restart(h);
    assert_true(exists(h, 0, "m"));
    assert_int_equal(start(h, open_session(h, "c"), "n", "*")->token, KINDS);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, harness_setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cleanup_destroys_objects_of_any_kind_that_match_a_name_or_prefix_pattern),
        TEST(only_the_first_node_to_join_destroys_ephemeral_objects),
        TEST(the_state_records_whether_the_last_node_expired),
        TEST(watchers_get_a_destroy_event_for_each_ephemeral_object),
        TEST(no_read_sees_a_partial_ephemeral_cleanup),
        TEST(ephemeral_objects_do_not_block_a_join_in_a_full_namespace),
        TEST(invalid_patterns_change_nothing),
        TEST(ephemeral_patterns_are_ignored_before_format_5),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
