/* vxc_gateway_invariant() detects corruption of each of the gateway's structures. */
#include "user_fixture.h"

#include "gateway/internal.h"
#include "lib/corruption.h"

static struct client client;
static struct vxc_gateway *g;
static struct vxc_caller *c;

/* A connection with a session, a proposed write and a read behind it. */
static int set_up(void **state)
{
    (void)world_setup(state);
    enter(*state, &client, "", "");
    (void)client_open_session(&client);
    (void)send_put(&client, "m");
    (void)send_get(&client, "m");
    g = client.world->gateway;
    c = vxc_conn_user_data(client.conn);
    return 0;
}

static int tear_down(void **state)
{
    client_close(&client);
    return world_teardown(state);
}

static _Noreturn void verify(void)
{
    vxc_gateway_invariant(g);
    _exit(0);
}

static void a_consistent_gateway_passes(void **state)
{
    (void)state;
    assert_detects((void)0, NULL);
}

static void a_corrupt_request_queue_is_detected(void **state)
{
    (void)state;
    assert_detects(c->tail = c->head, "c->tail");
    assert_detects(c->requests++, "requests == c->requests");
    assert_detects(c->proposed++, "proposed == c->proposed");
    assert_detects(c->tail->cost++, "bytes == c->bytes");
    assert_detects(c->tail->state = VXC_PENDING_BEGUN, "r == c->head");
    assert_detects((c->head->state = VXC_PENDING_READY, c->proposed--), "c->awaits_round");
}

static void connection_pause_flags_that_contradict_the_callers_state_are_detected(void **state)
{
    (void)state;
    assert_detects(vxc_caller_set_pause(c, VXC_PAUSE_LEAVING, true), "leave_reason");
    assert_detects(vxc_caller_set_pause(c, VXC_PAUSE_REPLIES, true), "vxc_delivery_is_full");
    assert_detects(vxc_caller_set_pause(c, VXC_PAUSE_WRITE_QUEUE, true), "waiting_size");
    assert_detects(vxc_caller_set_pause(c, VXC_PAUSE_DISK_STALL, true), "VXC_PAUSE_DISK_STALL");
    assert_detects(c->lease->expiring = true, "is_expiring");
    assert_detects(c->produced_bytes = VXC_BACKLOG_PRODUCER_BYTES, "is_producer");
    assert_detects(vxc_conn_pause(c->conn), "vxc_conn_is_paused");
    assert_detects(c->pause_reasons = VXC_PAUSE_BLOCKED, "vxc_conn_is_paused");
}

static void wrong_connection_request_and_byte_counters_are_detected(void **state)
{
    (void)state;
    assert_detects(g->stats.active_connections++, "active_connections");
    assert_detects(g->stats.inflight_requests++, "inflight_requests");
    assert_detects(g->stats.inflight_bytes++, "inflight_bytes");
    assert_detects(g->busy_callers++, "busy_callers");
    assert_detects(g->deferred_bytes++, "deferred_bytes");
    assert_detects(g->fairness.paused_count++, "paused_count");
    assert_detects(g->access.change_count++, "change_count");
}

static void inconsistent_caller_lists_and_lease_fields_are_detected(void **state)
{
    (void)state;
    assert_detects(c->awaits_round = true, "awaits_round");
    assert_detects(LIST_INSERT_HEAD(&g->backlog.producers, c, producers_link), "produced_bytes");
    assert_detects(c->lease->callers = NULL, "attached");
    assert_detects(c->lease->closed_ms = 1, "closed_ms");
    assert_detects(c->lease->unsettled.count = 2, "unsettled");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_consistent_gateway_passes),
        cmocka_unit_test(a_corrupt_request_queue_is_detected),
        cmocka_unit_test(connection_pause_flags_that_contradict_the_callers_state_are_detected),
        cmocka_unit_test(wrong_connection_request_and_byte_counters_are_detected),
        cmocka_unit_test(inconsistent_caller_lists_and_lease_fields_are_detected),
    };

    return cmocka_run_group_tests(tests, set_up, tear_down);
}
