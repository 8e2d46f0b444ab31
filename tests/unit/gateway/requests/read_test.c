/* The work limit of reads, with and without pipelined writes behind them. */
#include "unit/gateway/gateway_fixture.h"

#include "base/limits.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"
#include "fsm/tenants/limit.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum {
    ROWS = 2000,
    READS = 40, /* of ROWS each: several times the limit of one turn */
};

/* Appends a request to the client's output, for flush() to send. */
static void queue(struct client *c, const struct vxc_message *m)
{
    assert_int_equal(vxc_message_frame(m, VXC_FRAME_REQUEST, ++c->request_id, &c->out), 0);
}

/* Sends the queued requests within the current turn. */
static void flush(struct client *c)
{
    vxc_conn_feed(c->conn, vxc_buffer_slice(&c->out));
    vxc_buffer_clear(&c->out);
}

static void queue_add(struct client *c, uint64_t seq)
{
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_ADD);

    m.registration_add.address = text("news");
    m.registration_add.node_id = text("n");
    m.registration_add.seq = seq;
    queue(c, &m);
}

static void queue_lookups(struct client *c, unsigned count)
{
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_GET);

    m.registration_get.address = text("news");
    for (unsigned i = 0; i < count; i++) {
        queue(c, &m);
    }
}

static void expect_add(struct client *c, uint32_t *id)
{
    struct vxc_message m;

    client_expect(c, (*id)++, vxc_message_schema(VXC_KIND_REGISTRATION_ADD)->reply, &m);
}

static void expect_lookups(struct client *c, uint32_t *id, unsigned count, uint32_t rows)
{
    struct vxc_message m;

    for (unsigned i = 0; i < count; i++) {
        client_expect(c, (*id)++, VXC_KIND_PAGE_REPLY, &m);
        assert_int_equal(m.page_reply.rows.count, rows);
    }
}

/* Registers ROWS consumers. Returns the id of the client's next request. */
static uint32_t open_node(struct world *w, struct client *c)
{
    uint32_t id;

    client_open(w, c);
    (void)client_open_session(c);
    id = c->request_id + 1;
    for (uint64_t seq = 0; seq < ROWS; seq++) {
        queue_add(c, seq);
        flush(c);
        world_commit(w);
        expect_add(c, &id);
    }
    return id;
}

static struct vxc_gateway_stats stats_of(const struct world *w)
{
    struct vxc_gateway_stats stats;

    vxc_gateway_stats(w->gateway, &stats);
    return stats;
}

static void run_turns(struct world *w)
{
    for (int i = 0; i < READS; i++) {
        world_settle(w);
    }
}

static void large_reads_are_spread_over_turns(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id = open_node(w, &c);
    const uint64_t replies = stats_of(w).replies_total;

    queue_lookups(&c, READS);
    flush(&c);
    assert_in_range(stats_of(w).replies_total - replies, 1, READS / 2);
    assert_int_equal(stats_of(w).inflight_requests, 1);
    run_turns(w);
    expect_lookups(&c, &id, READS, ROWS);
    client_close(&c);
}

static void a_light_reader_is_not_starved_between_heavy_ones(void **state)
{
    struct world *w = *state;
    static struct client c[3]; /* the teardown closes them after a failure */
    uint32_t id = 1;

    (void)open_node(w, &c[0]);
    client_open(w, &c[1]);
    client_open(w, &c[2]);
    w->replica.round = 1;
    for (unsigned i = 0; i < 3; i++) {
        queue_lookups(&c[i], i == 1 ? 1 : READS);
        flush(&c[i]);
    }
    world_confirm(w, 1);
    expect_lookups(&c[1], &id, 1, ROWS);
    for (unsigned i = 0; i < 3; i++) {
        client_close(&c[i]);
    }
}

static void a_write_waits_behind_large_reads(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id = open_node(w, &c);

    for (uint32_t round = 0; round < 2; round++) { /* a single node, then a cluster */
        const struct vxc_gateway_stats before = stats_of(w);

        w->replica.round = round;
        queue_lookups(&c, READS);
        queue_add(&c, ROWS + round);
        queue_lookups(&c, 1);
        flush(&c);
        assert_in_range(stats_of(w).replies_total - before.replies_total, 1, READS / 2);
        assert_int_equal(w->replica.proposal_count, 0);
        world_confirm(w, round);
        run_turns(w);
        world_commit(w);
        expect_lookups(&c, &id, READS, ROWS + round);
        expect_add(&c, &id);
        expect_lookups(&c, &id, 1, ROWS + round + 1);
        assert_int_equal(stats_of(w).requests_total - before.requests_total, READS + 2);
    }
    client_close(&c);
}

static void
a_pipelined_write_behind_too_many_scans_waits_for_the_previous_write_to_commit(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id = open_node(w, &c);

    queue_add(&c, ROWS);
    queue_lookups(&c, VXC_CONN_SCANS_BETWEEN_WRITES_MAX);
    queue_add(&c, ROWS + 1);
    queue_lookups(&c, VXC_CONN_SCANS_BETWEEN_WRITES_MAX + 1);
    queue_add(&c, ROWS + 2);
    flush(&c);
    assert_int_equal(w->replica.proposal_count, 2);
    world_commit(w);
    assert_int_equal(w->replica.proposal_count, 1);
    world_commit(w);
    expect_add(&c, &id);
    expect_lookups(&c, &id, VXC_CONN_SCANS_BETWEEN_WRITES_MAX, ROWS + 1);
    expect_add(&c, &id);
    expect_lookups(&c, &id, VXC_CONN_SCANS_BETWEEN_WRITES_MAX + 1, ROWS + 2);
    expect_add(&c, &id);
    client_close(&c);
}

static void a_waiting_write_is_not_proposed_after_a_failover(void **state)
{
    struct world *w = *state;
    struct client c;

    (void)open_node(w, &c);
    w->replica.round = 1;
    queue_lookups(&c, READS);
    queue_add(&c, ROWS);
    flush(&c);
    world_follow(w, 2);
    run_turns(w);
    assert_null(c.conn);
    assert_int_equal(c.close_code, VXC_ENOTPRIMARY);
    assert_int_equal(w->replica.proposal_count, 0);
    assert_int_equal(stats_of(w).inflight_bytes, 0);
    client_close(&c);
}

static void buffered_read_replies_between_two_writes_are_limited(void **state)
{
    enum { GETS = 2 * VXC_CONN_OUTBOUND_BYTES_MAX / VXC_MIB };
    static const uint8_t value[VXC_MIB];
    struct world *w = *state;
    struct vxc_message put = message_of(VXC_KIND_MAP_PUT);
    struct vxc_message get = message_of(VXC_KIND_MAP_GET);
    struct client c;

    client_open(w, &c);
    put.map_put.map = get.map_get.map = text("m");
    put.map_put.value = vxc_slice(value, sizeof value);
    w->replica.round = 1; /* never confirmed */
    queue(&c, &put);
    for (unsigned i = 0; i < GETS; i++) {
        queue(&c, &get);
    }
    queue(&c, &put);
    flush(&c);
    world_commit(w);
    assert_null(c.conn);
    assert_int_equal(c.close_code, VXC_ELIMIT);
    assert_int_equal(stats_of(w).inflight_bytes, 0);
    client_close(&c);
}

static void large_values_between_two_writes_are_read_over_several_turns(void **state)
{
    enum { LOOKUPS = 128 };
    static const uint8_t value[VXC_MIB];
    struct world *w = *state;
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "k", NULL);
    struct vxc_message m = message_of(VXC_KIND_MAP_CONTAINS);
    struct client c;
    uint32_t id = open_node(w, &c);

    put.value = vxc_slice(value, sizeof value);
    assert_int_equal(fixture_run(&w->state, &put)->code, 0);
    m.map_contains.map = text("m");
    m.map_contains.key = text("k");
    queue_add(&c, ROWS);
    for (unsigned i = 0; i < LOOKUPS; i++) {
        queue(&c, &m);
    }
    queue_add(&c, ROWS + 1);
    flush(&c);
    const uint64_t before = vxc_fsm_work_done(w->state.fsm);

    world_commit(w);
    assert_in_range(vxc_fsm_work_done(w->state.fsm) - before, 1,
                    LOOKUPS / 2 * sizeof value / VXC_WORK_UNIT_BYTES);
    run_turns(w);
    world_commit(w);
    expect_add(&c, &id);
    for (unsigned i = 0; i < LOOKUPS; i++) {
        client_expect(&c, id++, VXC_KIND_TRUTH_REPLY, &m);
    }
    expect_add(&c, &id);
    client_close(&c);
}

/* The client would resume its events after the index of such a response. */
static void replies_of_a_deposed_primary_carry_no_index_from_after_its_step_down(void **state)
{
    const struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "k", "v");
    struct vxc_message m = message_of(VXC_KIND_REGISTRATION_GET);
    struct world *w = *state;
    struct client c;

    (void)open_node(w, &c);
    m.registration_get.address = text("news");
    for (unsigned i = 0; i < READS; i++) {
        assert_int_equal(
            vxc_message_frame(&m, VXC_FRAME_REQUEST | VXC_FRAME_STALE, ++c.request_id, &c.out), 0);
    }
    flush(&c); /* one read waits for the next turn */
    const uint64_t index = vxc_fsm_applied_index(w->state.fsm);
    w->replica.primary = w->replica.ready = false;
    w->replica.primary_id = 2;
    vxc_gateway_on_role(w->gateway);
    assert_int_equal(fixture_run(&w->state, &put)->code, 0);
    run_turns(w);

    while (client_next(&c, &m) && m.kind == VXC_KIND_PAGE_REPLY) {
        assert_int_equal(m.page_reply.index, index);
    }
    assert_int_equal(m.kind, VXC_KIND_ERROR_REPLY);
    assert_int_equal(m.error_reply.index, index);
    assert_int_equal(c.close_code, VXC_ENOTPRIMARY);
    client_close(&c);
}

static void a_map_size_between_writes_waits_for_the_count_of_expired_rows(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_MAP_SIZE);
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "k", "v");
    struct client c;
    uint32_t id = open_node(w, &c);

    put.a = 1000;
    w->state.flags = VXC_ENTRY_DEFERS_EXPIRY;
    for (unsigned i = 0; i < 100; i++) { /* a small map needs no count */
        put.key = vxc_slice(&i, sizeof i);
        (void)fixture_run(&w->state, &put);
    }
    fixture_pass_time(&w->state, 1000);
    m.map_size.map = text("m");
    queue_add(&c, ROWS);
    queue(&c, &m);
    queue_add(&c, ROWS + 1);
    flush(&c);
    world_commit(w);
    expect_add(&c, &id);
    client_expect_nothing(&c);
    assert_false(vxc_fsm_count_reclaimable(w->state.fsm));
    world_settle(w);
    world_commit(w);
    client_expect(&c, id++, VXC_KIND_NUMBER_REPLY, &m);
    assert_int_equal(m.number_reply.number, 0);
    expect_add(&c, &id);
    client_close(&c);
}

static void a_scan_skips_a_long_run_of_expired_rows_over_several_turns(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_MAP_SCAN);
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "last", "v");
    struct client c;
    uint8_t key[8];

    client_open(w, &c);
    w->state.flags = VXC_ENTRY_DEFERS_EXPIRY;
    (void)fixture_run(&w->state, &put);
    put.a = 1000;
    put.key = vxc_slice(key, sizeof key);
    for (uint64_t i = 0; i < 2 * VXC_SCAN_PAGE_ROWS_MAX; i++) {
        vxc_store_be64(key, i);
        (void)fixture_run(&w->state, &put);
    }
    fixture_pass_time(&w->state, 1000);
    m.map_scan.map = text("m");
    m.map_scan.what = VXC_SCAN_KEYS;
    queue(&c, &m);
    flush(&c);
    world_settle(w);
    client_expect_nothing(&c);
    for (int i = 0; i < 10; i++) {
        world_settle(w);
    }
    client_expect(&c, c.request_id, VXC_KIND_PAGE_REPLY, &m);
    assert_int_equal(m.page_reply.rows.count, 1);
    client_close(&c);
}

/* Entries of the map "m" have expired before this primary's term, and their events are owed. */
static void owe_events(struct world *w)
{
    struct vxc_command put = fixture_command(VXC_OP_MAP_PUT, "m", "k", "v");
    struct vxc_command watch = {.op = VXC_OP_WATCH_ADD, .name = text("m"), .a = VXC_WATCH_MAP};

    watch.session = w->state.fsm->next_id;
    (void)fixture_run(&w->state, &(struct vxc_command){.op = VXC_OP_SESSION_OPEN,
                                                       .value = text("0123456789abcdef"),
                                                       .a = 20000});
    put.a = 1000;
    (void)fixture_run(&w->state, &put);
    (void)fixture_run(&w->state, &watch);
    w->state.flags = VXC_ENTRY_DEFERS_EXPIRY | VXC_ENTRY_HOLDS_EXPIRY;
    fixture_pass_time(&w->state, 1000);
    w->replica.overdue_ms = w->state.stamp_ms;
}

static void send_get(struct client *c, const char *map)
{
    struct vxc_message m = message_of(VXC_KIND_MAP_GET);

    m.map_get.map = text(map);
    m.map_get.key = text("k");
    (void)client_send(c, &m);
}

static bool has_found(struct world *w, struct client *c)
{
    struct vxc_message m;

    world_settle(w);
    world_settle(w);
    client_expect(c, c->request_id, VXC_KIND_VALUE_REPLY, &m);
    return m.value_reply.value.present;
}

static void a_new_primary_delays_only_reads_of_map_entries_whose_expiry_is_overdue(void **state)
{
    struct world *w = *state;
    static struct client c; /* the teardown closes it after a failure */

    client_open(w, &c);
    owe_events(w);
    send_get(&c, "other");
    assert_false(has_found(w, &c));
    send_get(&c, "m");
    assert_int_not_equal(vxc_gateway_end_turn(w->gateway), 0); /* it does not poll */
    client_expect_nothing(&c);
    w->state.flags = 0;
    fixture_pass_time(&w->state, 0);
    assert_false(has_found(w, &c));
    client_close(&c);
}

static void an_overdue_map_entry_stays_readable_if_the_primary_cannot_log_its_expiry(void **state)
{
    struct world *w = *state;
    struct client c;

    client_open(w, &c);
    owe_events(w);
    send_get(&c, "m");
    w->replica.cannot_store = true;
    assert_true(has_found(w, &c));
    client_close(&c);
}

#define test(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(a_new_primary_delays_only_reads_of_map_entries_whose_expiry_is_overdue),
        test(an_overdue_map_entry_stays_readable_if_the_primary_cannot_log_its_expiry),
        test(large_reads_are_spread_over_turns),
        test(a_light_reader_is_not_starved_between_heavy_ones),
        test(a_write_waits_behind_large_reads),
        test(a_pipelined_write_behind_too_many_scans_waits_for_the_previous_write_to_commit),
        test(a_map_size_between_writes_waits_for_the_count_of_expired_rows),
        test(a_scan_skips_a_long_run_of_expired_rows_over_several_turns),
        test(a_waiting_write_is_not_proposed_after_a_failover),
        test(replies_of_a_deposed_primary_carry_no_index_from_after_its_step_down),
        test(buffered_read_replies_between_two_writes_are_limited),
        test(large_values_between_two_writes_are_read_over_several_turns),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
