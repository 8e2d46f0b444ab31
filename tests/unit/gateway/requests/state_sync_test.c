/* The state sync of the legacy protocol, and the audit of legacy removals. */
#include "unit/gateway/request_fixture.h"

#include "wire/operations.h"

#include <string.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static uint32_t send_sync(struct client *c, uint64_t sync_id,
                          const struct vxc_sync_operation *operations, uint32_t count)
{
    struct vxc_message m = message_of(VXC_KIND_STATE_SYNC);
    struct vxc_buffer encoded = {0};
    uint32_t id;

    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(vxc_sync_encode(&operations[i], &encoded), 0);
    }
    m.state_sync.sync_id = sync_id;
    m.state_sync.operations = (struct vxc_list){count, vxc_buffer_slice(&encoded)};
    id = client_send(c, &m);
    vxc_buffer_free(&encoded);
    return id;
}

static void expect_ack(struct client *c, uint32_t request_id, uint64_t sync_id)
{
    struct vxc_message m;

    client_expect(c, request_id, VXC_KIND_STATE_SYNC_ACK, &m);
    assert_int_equal(m.state_sync_ack.code, 0);
    assert_int_equal(m.state_sync_ack.sync_id, sync_id);
}

static int64_t counter(struct world *w, const char *name)
{
    return fixture_ask(&w->state,
                       &(struct vxc_command){.op = VXC_OP_COUNTER_GET, .name = text(name)})
        ->number;
}

static void a_state_sync_is_one_entry_applied_once(void **state)
{
    struct world *w = *state;
    struct vxc_sync_operation operations[] = {
        {.tag = VXC_SYNC_MAP_UPDATED,
         .map_updated = {text("m"), text("k"), {.present = true, .bytes = text("v")}}},
        {.tag = VXC_SYNC_COUNTER_UPDATED, .counter_updated = {text("c"), 5}},
        {.tag = VXC_SYNC_NODE_CONNECTION_ADDED, .node_connection_added = {text("n"), 1}},
    };
    struct client c;
    uint64_t before;
    uint32_t id;

    client_open(w, &c);
    before = w->state.index;
    id = send_sync(&c, 9, operations, 3);
    client_expect_nothing(&c); /* it is acknowledged when it is committed */
    assert_int_equal(w->replica.proposal_count, 1);
    world_commit(w);
    assert_int_equal(w->state.index, before + 1);
    expect_ack(&c, id, 9);
    assert_int_equal(counter(w, "c"), 5);
    store(w, &c, "k", "newer");
    id = send_sync(&c, 9, operations, 3);
    world_commit(w);
    expect_ack(&c, id, 9);
    expect_read(&c, get(&c, "k"), "newer");
    client_close(&c);
}

static void collect_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)level;
    assert_int_equal(vxc_buffer_append(data, line, strlen(line)), 0);
}

static bool has_logged(const struct vxc_buffer *log, const char *part)
{
    return log->size > 0 && memmem(log->data, log->size, part, strlen(part)) != NULL;
}

static void legacy_clears_and_destroys_are_audited_even_if_the_client_has_disconnected(void **state)
{
    struct world *w = *state;
    const struct vxc_sync_operation operations[] = {
        {.tag = VXC_SYNC_COUNTER_UPDATED, .counter_updated = {text("updated"), 5}},
        {.tag = VXC_SYNC_MAP_DELETED, .map_deleted = {text("m")}},
    };
    struct vxc_message clear = message_of(VXC_KIND_LEGACY_CLEAR);
    struct vxc_buffer log = {0};
    struct client c;

    w->logger = (struct vxc_logger){.data = &log, .level = VXC_LOG_INFO, .sink = collect_line};
    client_open(w, &c);
    clear.legacy_clear.multimap_name = text("mm");
    (void)client_send(&c, &clear);
    (void)send_sync(&c, 9, operations, 2);
    client_expect_nothing(&c);
    client_close(&c);
    assert_false(has_logged(&log, "audit"));
    world_commit(w);
    assert_true(has_logged(&log, "what=multimap_clear name=mm result=ok"));
    assert_true(has_logged(&log, "what=map_destroy name=m result=ok"));
    assert_false(has_logged(&log, "name=updated"));
    w->logger.sink = NULL;
    vxc_buffer_free(&log);
}

static bool exists(struct world *w, uint16_t list_op, const char *name)
{
    const struct vxc_result *r = fixture_ask(&w->state, &(struct vxc_command){.op = list_op});
    uint32_t count = r->value.size == 0 ? 0 : fixture_count(r->value);

    for (uint32_t i = 0; i < count; i += 2) {
        if (vxc_slice_equal(fixture_item(r->value, i), text(name))) {
            return true;
        }
    }
    return false;
}

static uint64_t ask_number(struct world *w, uint16_t op, const char *name, const char *key,
                           const char *value)
{
    struct vxc_command query = fixture_command(op, name, key, value);
    const struct vxc_result *r = fixture_ask(&w->state, &query);

    return r->number != 0 ? (uint64_t)r->number : r->found;
}

static void every_state_sync_operation_is_translated_and_applied(void **state)
{
    struct world *w = *state;
    struct vxc_sync_operation making[] = {
        {.tag = VXC_SYNC_MAP_CREATED, .map_created = {text("m1")}},
        {.tag = VXC_SYNC_MAP_UPDATED,
         .map_updated = {text("m2"), text("k"), {.present = true, .bytes = text("v")}}},
        {.tag = VXC_SYNC_SET_CREATED, .set_created = {text("s1")}},
        {.tag = VXC_SYNC_SET_UPDATED, .set_updated = {text("s2"), text("x"), 1}},
        {.tag = VXC_SYNC_COUNTER_CREATED, .counter_created = {text("c1")}},
        {.tag = VXC_SYNC_COUNTER_UPDATED, .counter_updated = {text("c2"), 5}},
        {.tag = VXC_SYNC_COUNTER_UPDATED, .counter_updated = {text("c2"), -7}},
        {.tag = VXC_SYNC_MULTIMAP_CREATED, .multimap_created = {text("u1")}},
        {.tag = VXC_SYNC_MULTIMAP_UPDATED,
         .multimap_updated = {text("u2"), text("k"), text("a"), 1}},
        {.tag = VXC_SYNC_MULTIMAP_UPDATED,
         .multimap_updated = {text("u2"), text("k"), text("b"), 1}},
        {.tag = VXC_SYNC_LOCK_CREATED, .lock_created = {text("l1")}},
        {.tag = VXC_SYNC_LOCK_ACQUIRED, .lock_acquired = {text("l2"), text("n")}},
        {.tag = VXC_SYNC_LOCK_RELEASED, .lock_released = {text("l2"), text("n")}},
        {.tag = VXC_SYNC_NODE_JOINED, .node_joined = {text("n")}},
        {.tag = VXC_SYNC_NODE_LEFT, .node_left = {text("n")}},
        {.tag = VXC_SYNC_NODE_CONNECTION_REMOVED, .node_connection_removed = {text("n"), 1}},
    };
    struct vxc_sync_operation unmaking[] = {
        {.tag = VXC_SYNC_MAP_UPDATED, .map_updated = {text("m2"), text("k"), {.present = false}}},
        {.tag = VXC_SYNC_MAP_DELETED, .map_deleted = {text("m1")}},
        {.tag = VXC_SYNC_SET_UPDATED, .set_updated = {text("s2"), text("x"), 0}},
        {.tag = VXC_SYNC_SET_DELETED, .set_deleted = {text("s1")}},
        {.tag = VXC_SYNC_COUNTER_DELETED, .counter_deleted = {text("c2")}},
        {.tag = VXC_SYNC_MULTIMAP_UPDATED,
         .multimap_updated = {text("u2"), text("k"), text("a"), 0}},
        {.tag = VXC_SYNC_MULTIMAP_KEY_CLEARED, .multimap_key_cleared = {text("u2"), text("k")}},
        {.tag = VXC_SYNC_MULTIMAP_DELETED, .multimap_deleted = {text("u1")}},
        {.tag = VXC_SYNC_LOCK_DELETED, .lock_deleted = {text("l1")}},
    };
    struct client c;
    uint32_t id;

    client_open(w, &c);
    id = send_sync(&c, 1, making, sizeof making / sizeof making[0]);
    world_commit(w);
    expect_ack(&c, id, 1);
    assert_true(exists(w, VXC_OP_MAP_LIST, "m1"));
    assert_int_equal(ask_number(w, VXC_OP_MAP_CONTAINS, "m2", "k", NULL), 1);
    assert_true(exists(w, VXC_OP_SET_LIST, "s1"));
    assert_int_equal(ask_number(w, VXC_OP_SET_CONTAINS, "s2", "x", NULL), 1);
    assert_true(exists(w, VXC_OP_COUNTER_LIST, "c1"));
    assert_int_equal(counter(w, "c2"), -7);
    assert_true(exists(w, VXC_OP_MULTIMAP_LIST, "u1"));
    assert_int_equal(ask_number(w, VXC_OP_MULTIMAP_SIZE, "u2", NULL, NULL), 2);
    assert_true(exists(w, VXC_OP_LOCK_LIST, "l1"));
    assert_true(exists(w, VXC_OP_LOCK_LIST, "l2"));

    id = send_sync(&c, 2, unmaking, sizeof unmaking / sizeof unmaking[0]);
    world_commit(w);
    expect_ack(&c, id, 2);
    assert_false(exists(w, VXC_OP_MAP_LIST, "m1"));
    assert_int_equal(ask_number(w, VXC_OP_MAP_CONTAINS, "m2", "k", NULL), 0);
    assert_false(exists(w, VXC_OP_SET_LIST, "s1"));
    assert_int_equal(ask_number(w, VXC_OP_SET_CONTAINS, "s2", "x", NULL), 0);
    assert_false(exists(w, VXC_OP_COUNTER_LIST, "c2"));
    assert_false(exists(w, VXC_OP_MULTIMAP_LIST, "u1"));
    assert_int_equal(ask_number(w, VXC_OP_MULTIMAP_CONTAINS_KEY, "u2", "k", NULL), 0);
    assert_false(exists(w, VXC_OP_LOCK_LIST, "l1"));
    client_close(&c);
}

static void an_empty_state_sync_is_acknowledged(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    id = send_sync(&c, 3, NULL, 0);
    world_commit(w);
    expect_ack(&c, id, 3);
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_state_sync_is_one_entry_applied_once),
        TEST(legacy_clears_and_destroys_are_audited_even_if_the_client_has_disconnected),
        TEST(every_state_sync_operation_is_translated_and_applied),
        TEST(an_empty_state_sync_is_acknowledged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
