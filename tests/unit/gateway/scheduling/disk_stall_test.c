/* Connections that use uncached rows, beside one that does not. */
#include "unit/gateway/gateway_fixture.h"

#include "lib/slow_reads.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum {
    CLIENTS = 12,
    EACH = 50,
    ROWS = CLIENTS * EACH,
    READS_MAX = 40, /* in the three turns of world_settle() */
};

static void fill(struct world *w, uint16_t op)
{
    static const char value[1000];

    for (unsigned i = 0; i <= ROWS; i++) {
        const struct vxc_command put = {.op = op,
                                        .name = text("m"),
                                        .key = vxc_slice(&i, sizeof i),
                                        .value = vxc_slice(value, sizeof value)};

        if (i == ROWS) { /* only the last row is cached */
            fixture_commit(&w->state);
            slow_down_reads(w->state.table);
        }
        (void)fixture_run(&w->state, &put);
    }
}

/* Appends gets or puts of consecutive keys to the client's output. */
static void queue(struct client *c, uint16_t kind, unsigned first, unsigned count)
{
    for (unsigned i = first; i < first + count; i++) {
        struct vxc_message m = message_of(kind);

        m.map_put.map = text("m"); /* a get begins with the same fields */
        m.map_put.key = vxc_slice(&i, sizeof i);
        assert_int_equal(vxc_message_frame(&m, VXC_FRAME_REQUEST, ++c->request_id, &c->out), 0);
    }
}

static void flush(struct client *c)
{
    vxc_conn_feed(c->conn, vxc_buffer_slice(&c->out));
    vxc_buffer_clear(&c->out);
}

static unsigned take_replies(struct client *c)
{
    struct vxc_message m;
    unsigned count = 0;

    while (client_next(c, &m)) {
        assert_int_not_equal(m.kind, VXC_KIND_ERROR_REPLY);
        count++;
    }
    return count;
}

static void run_short_turns(struct world *w, uint64_t *reads)
{
    world_commit(w);
    assert_in_range(slow_reads(w->state.table) - *reads, 0, READS_MAX);
    *reads = slow_reads(w->state.table);
}

static void run_beside_a_cached_client(struct world *w, uint16_t kind)
{
    static struct client cold[CLIENTS], cached; /* the teardown closes them after a failure */
    unsigned replies[CLIENTS] = {0}, total = 0;
    uint64_t reads = 0;

    fill(w, VXC_OP_MAP_PUT);
    client_open(w, &cached);
    for (unsigned i = 0; i < CLIENTS; i++) {
        client_open(w, &cold[i]);
        queue(&cold[i], kind, i * EACH, EACH);
    }
    for (unsigned i = 0; i < CLIENTS; i++) {
        flush(&cold[i]);
    }
    for (unsigned i = 0; i < CLIENTS; i++) { /* until each has stalled once */
        run_short_turns(w, &reads);
    }
    for (unsigned round = 0; total < ROWS; round++) {
        assert_in_range(round, 0, ROWS);
        queue(&cached, kind, ROWS, 1);
        flush(&cached);
        run_short_turns(w, &reads);
        assert_int_equal(take_replies(&cached), 1);
        total = 0;
        for (unsigned i = 0; i < CLIENTS; i++) {
            replies[i] += take_replies(&cold[i]);
            total += replies[i];
            assert_in_range(replies[i] + EACH / 5, replies[0], replies[0] + 2 * (EACH / 5));
        }
    }
    for (unsigned i = 0; i < CLIENTS; i++) {
        client_close(&cold[i]);
    }
    client_close(&cached);
}

static void uncached_readers_share_turns_and_do_not_delay_a_cached_reader(void **state)
{
    run_beside_a_cached_client(*state, VXC_KIND_MAP_GET);
}

static void uncached_writers_share_turns_and_do_not_delay_a_cached_writer(void **state)
{
    run_beside_a_cached_client(*state, VXC_KIND_MAP_PUT);
}

static void await_replies(struct world *w, struct client *c, unsigned count)
{
    uint64_t reads = slow_reads(w->state.table);

    flush(c);
    for (unsigned round = 0; count > 0; round++) {
        assert_in_range(round, 0, ROWS);
        run_short_turns(w, &reads);
        count -= take_replies(c);
    }
}

static void uncached_reads_between_two_writes_are_spread_over_turns(void **state)
{
    struct world *w = *state;
    struct client c;

    fill(w, VXC_OP_MAP_PUT);
    client_open(w, &c);
    queue(&c, VXC_KIND_MAP_PUT, ROWS, 1);
    queue(&c, VXC_KIND_MAP_GET, 0, ROWS);
    queue(&c, VXC_KIND_MAP_PUT, ROWS, 1);
    await_replies(w, &c, ROWS + 2);
    client_close(&c);
}

static void an_uncached_multimap_search_is_spread_over_turns(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_LEGACY_CONTAINS_VALUE);
    struct client c;

    fill(w, VXC_OP_MULTIMAP_PUT);
    client_open(w, &c);
    m.legacy_contains_value.multimap_name = text("m");
    assert_int_equal(vxc_message_frame(&m, VXC_FRAME_REQUEST, 1, &c.out), 0);
    await_replies(w, &c, 1);
    client_close(&c);
}

static void
an_uncached_legacy_list_is_read_in_steps_even_if_another_reader_disconnects(void **state)
{
    struct world *w = *state;
    struct vxc_message m = message_of(VXC_KIND_LEGACY_VALUES);
    struct client c, leaver;

    fill(w, VXC_OP_MULTIMAP_PUT);
    client_open(w, &c);
    client_open(w, &leaver);
    m.legacy_values.multimap_name = text("m");
    (void)client_send(&leaver, &m);
    (void)client_send(&c, &m);
    assert_in_range(slow_reads(w->state.table), 1, READS_MAX);
    client_close(&leaver);
    for (unsigned round = 0; !client_next(&c, &m); round++) {
        assert_in_range(round, 0, ROWS);
        world_settle(w);
    }
    assert_int_equal(m.legacy_values_reply.values.count, ROWS + 1);
    client_close(&c);
}

static void paused_writes_are_rejected_after_a_failover(void **state)
{
    struct world *w = *state;
    struct vxc_message m = {0};
    struct client c;
    unsigned replies = 0;

    fill(w, VXC_OP_MAP_PUT);
    client_open(w, &c);
    queue(&c, VXC_KIND_MAP_PUT, 0, EACH);
    flush(&c);
    assert_in_range(w->replica.proposal_count, 1, 2);
    world_follow(w, 2);
    world_settle(w);
    while (client_next(&c, &m)) {
        assert_int_equal(m.kind, VXC_KIND_ERROR_REPLY);
        replies++;
    }
    assert_int_equal(replies, EACH);
    client_close(&c);
}

#define test(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(uncached_readers_share_turns_and_do_not_delay_a_cached_reader),
        test(uncached_writers_share_turns_and_do_not_delay_a_cached_writer),
        test(uncached_reads_between_two_writes_are_spread_over_turns),
        test(an_uncached_multimap_search_is_spread_over_turns),
        test(an_uncached_legacy_list_is_read_in_steps_even_if_another_reader_disconnects),
        test(paused_writes_are_rejected_after_a_failover),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
