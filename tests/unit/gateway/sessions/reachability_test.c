/* The counts of served and stranded clients. The connections and the replica are stubs. */
#include "gateway/internal.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TERM = 7, CLIENTS = 10000, STEP_MS = 100 };

struct vxc_conn {
    bool is_local, is_paused, is_stalled;
};

struct vxc_replica {
    bool is_primary;
    uint64_t term;
    uint32_t served, stranded;
};

static struct world {
    struct vxc_gateway gateway;
    struct vxc_replica replica;
    struct vxc_clock clock;
    struct vxc_caller callers[CLIENTS];
    struct vxc_conn conns[CLIENTS];
    uint64_t now_ms, wait_ms;
} world;

__typeof__(vxc_conn_is_local) __wrap_vxc_conn_is_local;
__typeof__(vxc_conn_is_reading) __wrap_vxc_conn_is_reading;
__typeof__(vxc_conn_has_backpressure) __wrap_vxc_conn_has_backpressure;
__typeof__(vxc_conn_is_stalled) __wrap_vxc_conn_is_stalled;
__typeof__(vxc_replica_is_primary) __wrap_vxc_replica_is_primary;
__typeof__(vxc_replica_status) __wrap_vxc_replica_status;
__typeof__(vxc_replica_set_client_counts) __wrap_vxc_replica_set_client_counts;

bool __wrap_vxc_conn_is_local(const struct vxc_conn *conn)
{
    return conn->is_local;
}

bool __wrap_vxc_conn_is_reading(const struct vxc_conn *conn)
{
    return !conn->is_paused;
}

bool __wrap_vxc_conn_has_backpressure(const struct vxc_conn *conn)
{
    (void)conn;
    return false;
}

bool __wrap_vxc_conn_is_stalled(const struct vxc_conn *conn)
{
    return conn->is_stalled;
}

bool __wrap_vxc_replica_is_primary(const struct vxc_replica *r)
{
    return r->is_primary;
}

void __wrap_vxc_replica_status(struct vxc_replica *r, struct vxc_replica_status *status)
{
    status->term = r->term;
}

void __wrap_vxc_replica_set_client_counts(struct vxc_replica *r, uint32_t served, uint32_t stranded)
{
    r->served = served;
    r->stranded = stranded;
}

static uint64_t now_ns(void *data)
{
    return ((const struct world *)data)->now_ms * 1000000;
}

static int setup(void **state)
{
    struct world *w = *state = memset(&world, 0, sizeof world);

    w->now_ms = 1000;
    w->replica.term = TERM;
    w->clock = (struct vxc_clock){.data = w, .monotonic_ns = now_ns};
    w->gateway.options = (struct vxc_gateway_options){.replica = &w->replica, .clock = &w->clock};
    for (size_t i = 0; i < CLIENTS; i++) {
        w->callers[i] = (struct vxc_caller){.gateway = &w->gateway, .conn = &w->conns[i]};
    }
    return 0;
}

static void hello(struct world *w, size_t index, uint64_t process_id, uint64_t term)
{
    vxc_reachability_on_hello(
        &w->callers[index],
        &(struct vxc_msg_hello){.process_id = process_id, .unreachable_term = term});
}

static void request(struct world *w, size_t index, uint16_t kind)
{
    w->gateway.leading = w->replica.is_primary = true;
    vxc_reachability_on_request(&w->callers[index], kind);
}

static void expect_after(struct world *w, uint64_t ms, uint32_t served, uint32_t stranded)
{
    w->now_ms += ms;
    w->gateway.turn_us = 0;
    w->wait_ms = vxc_reachability_turn(&w->gateway);
    assert_int_equal(w->replica.served, served);
    assert_int_equal(w->replica.stranded, stranded);
}

static void clients_that_cannot_reach_the_primary_are_counted_once_per_process(void **state)
{
    struct world *w = *state;

    for (size_t i = 0; i < CLIENTS; i++) {
        hello(w, i, 1 + i / 2, TERM);
    }
    expect_after(w, VXC_REACH_WINDOW_MS - STEP_MS, 0, CLIENTS / 2);
    assert_int_equal(w->wait_ms, STEP_MS);
    expect_after(w, STEP_MS, 0, 0);
    expect_after(w, STEP_MS, 0, 0);
    assert_int_equal(w->wait_ms, UINT64_MAX);
}

static void disconnected_processes_no_longer_count_as_unable_to_reach_the_primary(void **state)
{
    struct world *w = *state;

    for (size_t i = 0; i < 5; i++) {
        hello(w, i, 1 + i, TERM);
        expect_after(w, STEP_MS, 0, 1);
        vxc_reachability_forget_caller(&w->callers[i]);
    }
    expect_after(w, STEP_MS, 0, 0);
}

static void
unreachable_primary_reports_count_only_if_authenticated_and_of_the_current_term(void **state)
{
    struct world *w = *state;

    w->callers[0].refusal = "wrong token";
    w->callers[1].close_due_ms = 1; /* it has no permissions */
    w->conns[2].is_local = true;
    for (size_t i = 0; i < 5; i++) {
        hello(w, i, 1 + i, TERM);
    }
    hello(w, 3, 4, 0);
    hello(w, 5, 6, TERM - 1);
    hello(w, 6, 0, TERM);
    expect_after(w, STEP_MS, 0, 1);
    w->replica.term++;
    expect_after(w, STEP_MS, 0, 0);
}

static void
status_polls_and_local_or_stalled_clients_do_not_count_as_reaching_the_primary(void **state)
{
    struct world *w = *state;

    request(w, 0, VXC_KIND_STATUS);
    request(w, 0, VXC_KIND_MEMBER_LIST);
    request(w, 0, VXC_KIND_PING);
    w->conns[1].is_local = w->conns[2].is_stalled = true;
    for (size_t i = 1; i < 5; i++) { /* released clients have no process id */
        request(w, i, VXC_KIND_MAP_PUT);
    }
    expect_after(w, VXC_REACH_WINDOW_MS - STEP_MS, 2, 0);
    expect_after(w, STEP_MS, 0, 0);
}

static void idle_sessions_and_paused_writers_count_as_clients_that_reach_the_primary(void **state)
{
    struct world *w = *state;

    w->callers[0].lease = &(struct vxc_lease){.timeout_ms = 20000};
    request(w, 0, VXC_KIND_PING);
    request(w, 1, VXC_KIND_MAP_PUT);
    w->conns[1].is_paused = true;
    expect_after(w, 2900, 2, 0);
    expect_after(w, STEP_MS, 1, 0);
    w->replica.is_primary = false;
    expect_after(w, STEP_MS, 0, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(clients_that_cannot_reach_the_primary_are_counted_once_per_process,
                               setup),
        cmocka_unit_test_setup(
            disconnected_processes_no_longer_count_as_unable_to_reach_the_primary, setup),
        cmocka_unit_test_setup(
            unreachable_primary_reports_count_only_if_authenticated_and_of_the_current_term, setup),
        cmocka_unit_test_setup(
            status_polls_and_local_or_stalled_clients_do_not_count_as_reaching_the_primary, setup),
        cmocka_unit_test_setup(
            idle_sessions_and_paused_writers_count_as_clients_that_reach_the_primary, setup),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
