/* What waits for a peer, and in which order it leaves. */
#include "consensus/replication/outbox.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct vxc_outbox outbox;

static void push_append(uint64_t term, uint64_t prev_index, uint32_t count)
{
    struct vxc_peer_message m = {.type = VXC_PEER_ENGINE};

    m.engine.type = VXC_ENGINE_APPEND;
    m.engine.term = term;
    m.engine.append.prev_index = prev_index;
    m.engine.append.count = count;
    m.engine.append.commit_index = prev_index;
    vxc_outbox_push(&outbox, &m);
}

static void push_probe(uint64_t round)
{
    struct vxc_peer_message m = {.type = VXC_PEER_PROBE};

    m.probe.round = round;
    vxc_outbox_push(&outbox, &m);
}

static void expect_append(uint64_t prev_index, uint32_t count)
{
    const struct vxc_peer_message *first = vxc_outbox_first(&outbox);

    assert_non_null(first);
    assert_int_equal(first->type, VXC_PEER_ENGINE);
    assert_int_equal(first->engine.append.prev_index, prev_index);
    assert_int_equal(first->engine.append.count, count);
    vxc_outbox_pop(&outbox);
}

static void expect_probe(uint64_t round)
{
    const struct vxc_peer_message *first = vxc_outbox_first(&outbox);

    assert_non_null(first);
    assert_int_equal(first->type, VXC_PEER_PROBE);
    assert_int_equal(first->probe.round, round);
    vxc_outbox_pop(&outbox);
}

static void adjacent_appends_are_merged_without_a_length_limit(void **state)
{
    (void)state;
    vxc_outbox_clear(&outbox);
    for (uint64_t i = 0; i < 5000; i++) {
        push_append(1, 10 + i, 1);
    }
    push_append(1, 5010, 0); /* a heartbeat */
    expect_append(10, 5000);
    assert_null(vxc_outbox_first(&outbox));
}

static void overlapping_appends_are_queued_only_once(void **state)
{
    (void)state;
    vxc_outbox_clear(&outbox);
    push_append(1, 10, 100);
    push_append(1, 10, 100);
    push_append(1, 50, 80);
    push_append(1, 20, 5);
    expect_append(10, 120);
    assert_null(vxc_outbox_first(&outbox));
}

static void appends_with_a_gap_or_another_term_are_not_merged(void **state)
{
    (void)state;
    vxc_outbox_clear(&outbox);
    push_append(1, 10, 10);
    push_append(1, 21, 10); /* one is missing between */
    push_append(1, 5, 1);   /* the peer lacks what came before */
    push_append(2, 6, 10);  /* another term may have others */
    expect_append(10, 10);
    expect_append(21, 10);
    expect_append(5, 1);
    expect_append(6, 10);
    assert_null(vxc_outbox_first(&outbox));
}

static void probes_overtake_queued_entries(void **state)
{
    (void)state;
    vxc_outbox_clear(&outbox);
    push_append(1, 10, 0);
    push_append(2, 10, 1000);
    push_probe(1);
    push_append(2, 1010, 10);
    push_append(3, 10, 1000);
    push_probe(2);
    expect_append(10, 0); /* it is no range: there is nothing to wait for */
    expect_probe(1);
    expect_probe(2);
    expect_append(10, 1010);
    expect_append(10, 1000);
    assert_null(vxc_outbox_first(&outbox));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adjacent_appends_are_merged_without_a_length_limit),
        cmocka_unit_test(overlapping_appends_are_queued_only_once),
        cmocka_unit_test(appends_with_a_gap_or_another_term_are_not_merged),
        cmocka_unit_test(probes_overtake_queued_entries),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
