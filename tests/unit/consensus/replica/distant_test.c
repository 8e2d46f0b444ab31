/* A peer whose answers take long, or do not come: what is on its way to it meanwhile. */
#include "unit/consensus/cluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

enum { WRITES = 600, LITTLE = 4096 };

static uint64_t last_index(const struct cluster *c, uint64_t id)
{
    return vxc_log_last_index(c->worlds[id].log);
}

static void write_many(struct cluster *c, uint64_t id)
{
    char key[16];

    for (int i = 0; i < WRITES; i++) {
        (void)snprintf(key, sizeof key, "k%d", i);
        put(c, id, key, "0123456789012345678901234567890123456789");
    }
}

/* Three nodes with a small bound of what may be on its way; which one is the primary. */
static uint64_t begin_bounded(struct cluster *c)
{
    uint64_t id;

    cluster_create_of(c, 3);
    for (id = 1; id <= c->count; id++) {
        crash(c, id);
        c->worlds[id].options.inflight_bytes = LITTLE;
    }
    for (id = 1; id <= c->count; id++) {
        start_node(c, id);
    }
    id = primary(c);
    settle(c);
    return id;
}

static void entries_are_pipelined_without_waiting_for_acknowledgments(void **state)
{
    struct cluster c;
    uint64_t id, far;

    (void)state;
    cluster_create_of(&c, 3);
    id = primary(&c);
    put(&c, id, "k", "v"); /* follows the primary's own first entries */
    settle(&c);
    far = another(&c, id);
    c.cut[far][id] = true;
    write_many(&c, id);
    turns(&c, 2);
    assert_int_equal(last_index(&c, far), last_index(&c, id));
    c.cut[far][id] = false;
    settle(&c);
    cluster_destroy(&c);
}

/* carry() looks at each message. */
static void a_new_member_gets_a_long_log_in_messages_that_every_peer_accepts(void **state)
{
    struct cluster c;
    struct write write = {.proposal = {.data = &write}};
    struct vxc_error err;
    uint64_t id, far;

    (void)state;
    cluster_create_of(&c, 1);
    c.frame_bytes = SIZE_MAX;
    id = primary(&c);
    write_many(&c, id);
    far = join_node(&c);
    assert_int_equal(vxc_replica_add_standby(c.worlds[id].replica, far, &write.proposal, &err), 0);
    wait_for(&c, &write, 0);
    settle(&c);
    has(&c, far, "k599", "0123456789012345678901234567890123456789");
    cluster_destroy(&c);
}

static void bytes_in_flight_are_bounded_and_heartbeats_continue(void **state)
{
    struct cluster c;
    uint64_t id, far;

    (void)state;
    id = begin_bounded(&c);
    far = another(&c, id);
    c.cut[far][id] = true;
    write_many(&c, id);
    assert_true(last_index(&c, far) < last_index(&c, id) - WRITES / 2);
    turns(&c, 400); /* some election timeouts: it would leave its primary if it did not hear it */
    assert_true(vxc_replica_is_primary(c.worlds[id].replica));
    assert_true(last_index(&c, far) < last_index(&c, id) - WRITES / 2);
    c.cut[far][id] = false;
    settle(&c);
    has(&c, far, "k599", "0123456789012345678901234567890123456789");
    assert_int_equal(world_digest(&c.worlds[id]), world_digest(&c.worlds[far]));
    cluster_destroy(&c);
}

static void lost_appends_do_not_block_the_flow_control_window(void **state)
{
    struct cluster c;
    uint64_t id, far;

    (void)state;
    id = begin_bounded(&c);
    far = another(&c, id);
    c.cut[id][far] = c.cut[far][id] = true;
    write_many(&c, id);
    c.cut[id][far] = c.cut[far][id] = false;
    settle(&c);
    has(&c, far, "k599", "0123456789012345678901234567890123456789");
    cluster_destroy(&c);
}

static void guard_g12_skips_a_conflicting_tail_in_few_round_trips(void **state)
{
    const struct vxc_command command = {
        .op = VXC_OP_MAP_PUT, .name = vxc_slice("m", 1), .key = vxc_slice("lost", 4)};
    static struct write lost[WRITES / 2];
    struct cluster c;
    int rounds = 0;

    (void)state;
    cluster_create_of(&c, 3);
    const uint64_t old = primary(&c);
    settle(&c);
    const uint64_t first = last_index(&c, old) + 1;
    isolate(&c, old, true);
    for (unsigned i = 0; i < WRITES / 2; i++) {
        lost[i].proposal.data = &lost[i];
        assert_int_equal(vxc_replica_propose(c.worlds[old].replica, &command, &lost[i].proposal),
                         0);
        for (int turn = 0; vxc_log_durable_index(c.worlds[old].log) < first + i; turn++) {
            assert_true(turn < TURNS_MAX);
            world_turn(&c.worlds[old], 0);
        }
    }
    crash(&c, old);
    const uint64_t next = primary(&c);
    write_many(&c, next);
    crash(&c, next); /* a new term probes from the end of the log */
    start_node(&c, next);
    const uint64_t id = primary(&c);

    start_node(&c, old);
    isolate(&c, old, false);
    while (vxc_log_term(c.worlds[old].log, first) != vxc_log_term(c.worlds[id].log, first)) {
        assert_true(++rounds < WRITES / 5);
        cluster_turn(&c);
    }
    assert_true(rounds > 0);
    settle(&c);
    cluster_destroy(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_pipelined_without_waiting_for_acknowledgments),
        cmocka_unit_test(a_new_member_gets_a_long_log_in_messages_that_every_peer_accepts),
        cmocka_unit_test(bytes_in_flight_are_bounded_and_heartbeats_continue),
        cmocka_unit_test(lost_appends_do_not_block_the_flow_control_window),
        cmocka_unit_test(guard_g12_skips_a_conflicting_tail_in_few_round_trips),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
