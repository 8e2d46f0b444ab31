/* Reads wait for the ReadIndex round that confirms the primary, and keep their order with writes.
 */
#include "unit/gateway/request_fixture.h"

#include <stdio.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void a_single_node_answers_reads_at_once(void **state)
{
    struct world *w = *state;
    struct client c;

    client_open(w, &c);
    store(w, &c, "k", "v");
    expect_read(&c, get(&c, "k"), "v");
    client_close(&c);
}

static void a_read_waits_for_its_quorum_round(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t id;

    client_open(w, &c);
    store(w, &c, "k", "v");
    w->replica.round = 7;
    id = get(&c, "k");
    client_expect_nothing(&c);
    world_confirm(w, 6);
    client_expect_nothing(&c);
    world_confirm(w, 7);
    expect_read(&c, id, "v");
    client_close(&c);
}

static void a_later_round_answers_earlier_reads_too(void **state)
{
    struct world *w = *state;
    struct client a;
    struct client b;
    uint32_t first;
    uint32_t second;

    client_open(w, &a);
    client_open(w, &b);
    w->replica.round = 1;
    first = get(&a, "k");
    w->replica.round = 2;
    second = get(&b, "k");
    world_confirm(w, 2);
    expect_read(&a, first, NULL);
    expect_read(&b, second, NULL);
    client_close(&a);
    client_close(&b);
}

static void replies_keep_the_order_of_requests(void **state)
{
    struct world *w = *state;
    struct vxc_gateway_stats stats;
    struct client c;
    uint32_t ids[4];
    struct vxc_message m;

    client_open(w, &c);
    w->replica.round = 1;
    ids[0] = get(&c, "k");
    ids[1] = put(&c, "k", "1");
    w->replica.round = 2;
    ids[2] = get(&c, "k");
    ids[3] = put(&c, "k", "2");
    world_confirm(w, 1);
    expect_read(&c, ids[0], NULL);
    client_expect_nothing(&c);
    world_commit(w); /* both writes; the read between them waits for its own round */
    client_expect(&c, ids[1], VXC_KIND_VALUE_REPLY, &m);
    client_expect_nothing(&c);
    world_confirm(w, 2);
    expect_read(&c, ids[2], "1"); /* and not what was written behind it */
    client_expect(&c, ids[3], VXC_KIND_VALUE_REPLY, &m);
    vxc_gateway_stats(w->gateway, &stats);
    assert_int_equal(stats.inflight_requests, 0);
    assert_int_equal(stats.inflight_bytes, 0);
    client_close(&c);
}

static void a_read_executed_before_its_quorum_round_is_rejected_if_the_round_fails(void **state)
{
    struct world *w = *state;
    struct vxc_gateway_stats stats;
    struct client c;
    uint32_t ids[3];

    client_open(w, &c);
    w->replica.round = 1;
    ids[0] = get(&c, "k");
    ids[1] = put(&c, "k", "v"); /* the read has looked */
    ids[2] = get(&c, "k");
    world_commit(w);
    client_expect_nothing(&c);
    vxc_gateway_on_read_round(w->gateway, 1, VXC_ENOTPRIMARY);
    world_settle(w);
    client_expect_error(&c, ids[0], VXC_ENOTPRIMARY, "not the primary");
    client_expect(&c, ids[1], VXC_KIND_VALUE_REPLY,
                  &(struct vxc_message){0}); /* it was committed */
    client_expect_error(&c, ids[2], VXC_ENOTPRIMARY, "not the primary");
    vxc_gateway_stats(w->gateway, &stats);
    assert_int_equal(stats.inflight_bytes, 0);
    client_close(&c);
}

static void
pipelined_reads_stay_in_order_when_a_write_fails_before_earlier_ones_commit(void **state)
{
    const struct vxc_result full = {.code = VXC_ENOSPC, .text = "no space"};
    struct world *w = *state;
    struct client c;
    uint32_t ids[4];
    struct vxc_message m;

    client_open(w, &c);
    w->replica.round = 1;
    ids[0] = put(&c, "k", "1");
    ids[1] = put(&c, "k", "2"); /* does not reach the log: its failure comes first */
    ids[2] = get(&c, "k");
    ids[3] = put(&c, "k", "3");
    vxc_gateway_on_result(w->gateway, w->replica.proposals[1].proposal, &full);
    vxc_buffer_free(&w->replica.proposals[1].command);
    w->replica.proposals[1] = w->replica.proposals[2];
    w->replica.proposal_count = 2;
    world_commit(w);
    world_confirm(w, 1);
    client_expect(&c, ids[0], VXC_KIND_VALUE_REPLY, &m);
    client_expect_error(&c, ids[1], VXC_ENOSPC, "no space");
    expect_read(&c, ids[2], "1");
    client_expect(&c, ids[3], VXC_KIND_VALUE_REPLY, &m);
    client_close(&c);
}

static void pipelined_reads_each_see_the_preceding_write(void **state)
{
    enum { COUNT = 100 };
    struct world *w = *state;
    struct client c;
    struct vxc_message m;
    uint32_t writes[COUNT];
    uint32_t reads[COUNT];
    char values[COUNT][8];

    client_open(w, &c);
    for (int i = 0; i < COUNT; i++) {
        (void)snprintf(values[i], sizeof values[i], "%d", i);
        w->replica.round = (uint64_t)i / 7 + 1;
        writes[i] = put(&c, "k", values[i]);
        reads[i] = get(&c, "k");
        if (i % 5 == 4) {
            world_commit(w);
        }
        if (i % 11 == 10) {
            world_confirm(w, (uint64_t)i / 7); /* not the newest ones */
        }
    }
    world_commit(w);
    world_confirm(w, COUNT);
    for (int i = 0; i < COUNT; i++) {
        client_expect(&c, writes[i], VXC_KIND_VALUE_REPLY, &m);
        expect_read(&c, reads[i], values[i]);
    }
    client_expect_nothing(&c);
    client_close(&c);
}

static void a_read_confirmed_before_the_preceding_write_commits_sees_that_write(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t written;
    uint32_t read;
    struct vxc_message m;

    client_open(w, &c);
    w->replica.round = 1;
    written = put(&c, "k", "v");
    read = get(&c, "k");
    world_confirm(w, 1);
    client_expect_nothing(&c);
    world_commit(w);
    client_expect(&c, written, VXC_KIND_VALUE_REPLY, &m);
    expect_read(&c, read, "v");
    client_close(&c);
}

static void a_pending_read_is_freed_when_its_client_disconnects(void **state)
{
    struct world *w = *state;
    struct vxc_gateway_stats stats;
    struct client c;

    client_open(w, &c);
    w->replica.round = 1;
    (void)get(&c, "k");
    client_close(&c);
    world_confirm(w, 1);
    vxc_gateway_stats(w->gateway, &stats);
    assert_int_equal(stats.inflight_requests, 0);
    assert_int_equal(stats.inflight_bytes, 0);
}

static void a_failed_quorum_round_rejects_only_its_own_reads(void **state)
{
    struct world *w = *state;
    struct client c;
    uint32_t first;
    uint32_t second;

    client_open(w, &c);
    w->replica.round = 1;
    first = get(&c, "k");
    w->replica.round = 2;
    second = get(&c, "k");
    vxc_gateway_on_read_round(w->gateway, 1, VXC_ENOTPRIMARY);
    world_settle(w);
    client_expect_error(&c, first, VXC_ENOTPRIMARY, "not the primary");
    client_expect_nothing(&c);
    world_confirm(w, 2);
    expect_read(&c, second, NULL);
    client_close(&c);
}

static void a_new_primary_answers_busy_until_it_is_ready(void **state)
{
    struct world *w = *state;
    struct client c;

    client_open(w, &c);
    w->replica.read_code = VXC_EBUSY;
    client_expect_error(&c, get(&c, "k"), VXC_EBUSY, "busy");
    client_close(&c);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_single_node_answers_reads_at_once),
        TEST(a_read_waits_for_its_quorum_round),
        TEST(a_later_round_answers_earlier_reads_too),
        TEST(replies_keep_the_order_of_requests),
        TEST(a_read_executed_before_its_quorum_round_is_rejected_if_the_round_fails),
        TEST(pipelined_reads_stay_in_order_when_a_write_fails_before_earlier_ones_commit),
        TEST(pipelined_reads_each_see_the_preceding_write),
        TEST(a_read_confirmed_before_the_preceding_write_commits_sees_that_write),
        TEST(a_pending_read_is_freed_when_its_client_disconnects),
        TEST(a_failed_quorum_round_rejects_only_its_own_reads),
        TEST(a_new_primary_answers_busy_until_it_is_ready),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
