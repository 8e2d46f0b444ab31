/* How much of the log may be on its way to a peer. */
#include "consensus/replication/flow.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { BYTES_MAX = 64000, MESSAGE = 700, TERM = 3 };

/* Sends as much as may leave; the last index. */
static uint64_t fill(struct vxc_flow_control *flow, uint64_t index)
{
    while (vxc_flow_can_send(flow, TERM)) {
        vxc_flow_on_sent(flow, ++index, MESSAGE);
        assert_true(flow->bytes < BYTES_MAX + MESSAGE);
    }
    return index;
}

static void the_window_closes_at_its_limit_and_reopens_on_acknowledgments(void **state)
{
    struct vxc_flow_control flow;
    uint64_t last;

    (void)state;
    vxc_flow_init(&flow, BYTES_MAX);
    last = fill(&flow, 0);
    assert_int_equal(last, BYTES_MAX / MESSAGE + 1);
    vxc_flow_on_stored(&flow, 0);
    assert_false(vxc_flow_can_send(&flow, TERM));
    for (uint64_t stored = 1; stored <= 1000; stored++) {
        vxc_flow_on_stored(&flow, stored);
        last = fill(&flow, last);
        assert_true(last >= stored + BYTES_MAX / MESSAGE - 1); /* the pipe stays full */
    }
    vxc_flow_on_stored(&flow, last);
    assert_int_equal(flow.bytes, 0);
}

static void a_single_message_may_exceed_the_window(void **state)
{
    struct vxc_flow_control flow;

    (void)state;
    vxc_flow_init(&flow, BYTES_MAX);
    assert_true(vxc_flow_can_send(&flow, TERM));
    vxc_flow_on_sent(&flow, 1, 10 * BYTES_MAX);
    assert_false(vxc_flow_can_send(&flow, TERM));
    vxc_flow_on_stored(&flow, 1);
    assert_true(vxc_flow_can_send(&flow, TERM));
}

static void resent_entries_occupy_the_window_until_all_earlier_sends_are_acknowledged(void **state)
{
    struct vxc_flow_control flow;

    (void)state;
    vxc_flow_init(&flow, BYTES_MAX);
    assert_true(vxc_flow_can_send(&flow, TERM));
    vxc_flow_on_sent(&flow, 100, BYTES_MAX / 2);
    vxc_flow_on_sent(&flow, 50, BYTES_MAX / 2);
    vxc_flow_on_stored(&flow, 99);
    assert_false(vxc_flow_can_send(&flow, TERM));
    vxc_flow_on_stored(&flow, 100);
    assert_int_equal(flow.bytes, 0);
}

static void a_new_term_resets_the_window(void **state)
{
    struct vxc_flow_control flow;

    (void)state;
    vxc_flow_init(&flow, BYTES_MAX);
    (void)fill(&flow, 0);
    assert_false(vxc_flow_can_send(&flow, TERM));
    assert_true(vxc_flow_can_send(&flow, TERM + 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_window_closes_at_its_limit_and_reopens_on_acknowledgments),
        cmocka_unit_test(a_single_message_may_exceed_the_window),
        cmocka_unit_test(resent_entries_occupy_the_window_until_all_earlier_sends_are_acknowledged),
        cmocka_unit_test(a_new_term_resets_the_window),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
