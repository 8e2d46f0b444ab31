/* The states that a real node passes through, and what its readiness report says in them. */
#include "unit/node/embedded_fixture.h"

#include "base/limits.h"
#include "lib/port.h"
#include "node/health/health.h"
#include "node/monitor/monitor.h"
#include "node/node_internal.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static struct place place;
static char entered[256]; /* the states in the server log */

static void on_log(void *data, enum vxc_log_level level, const char *line)
{
    const char *event = strstr(line, "state_entered");
    const size_t used = strlen(entered);

    (void)data, (void)level;
    if (event != NULL) {
        (void)snprintf(entered + used, sizeof entered - used, " %s", strstr(event, "state=") + 6);
    }
}

static int set_up(void **state)
{
    (void)state;
    make_place(&place);
    place.options.on_log = on_log;
    place.options.log_level = VXC_LOG_DEBUG;
    entered[0] = '\0';
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    remove_place(&place);
    return 0;
}

static void expect_report(int code, const char *text)
{
    struct vxc_buffer out = {0};

    assert_int_equal(
        vxc_node_report_readiness(place.node, VXC_READINESS_BRIEF, NULL, false, &out, NULL), code);
    assert_int_equal(vxc_buffer_put_u8(&out, 0), 0);
    assert_string_equal((const char *)out.data, text);
    vxc_buffer_free(&out);
}

static void every_state_is_reachable_and_leads_to_an_end(void **state)
{
    bool is_reachable[VXC_STATE_COUNT] = {[VXC_STATE_CREATED] = true};

    (void)state;
    for (enum vxc_lifecycle_state from = 0; from < VXC_STATE_COUNT; from++) {
        const enum vxc_lifecycle_state end =
            vxc_lifecycle_state_is_started(from) ? VXC_STATE_STOPPED : VXC_STATE_START_FAILED;

        assert_non_null(vxc_lifecycle_state_name(from));
        assert_true(is_reachable[from]);
        assert_true(from == end || vxc_lifecycle_transition_is_allowed(from, end));
        for (enum vxc_lifecycle_state to = 0; to < VXC_STATE_COUNT; to++) {
            if (vxc_lifecycle_transition_is_allowed(from, to)) {
                is_reachable[to] = true;
                assert_true(vxc_lifecycle_state_is_started(to) || to > from);
            }
        }
    }
}

static void a_new_node_with_a_secret_awaits_peers_and_then_serves(void **state)
{
    char secret[300];
    uint16_t port;
    const int reservation = port_reserve(&port);
    FILE *file;

    (void)state;
    (void)snprintf(secret, sizeof secret, "%s/secret", place.root);
    assert_non_null(file = fopen(secret, "we"));
    assert_true(fputs("0123456789abcdef0123456789abcdef", file) >= 0);
    assert_int_equal(fclose(file), 0);
    assert_int_equal(chmod(secret, 0600), 0);
    place.options.secret_file = secret;
    place.options.host = "127.0.0.1";
    place.options.port = port;
    start(&place);
    assert_string_equal(entered,
                        " awaiting_address opening recovering awaiting_peers replaying serving");
    expect_report(0, "ready\n");

    vxc_node_stop(place.node);
    while (place.node->state == VXC_STATE_SERVING) {
        drive(place.node);
    }
    expect_report(VXC_ECLOSED, "state: stopping\nthe node was asked to stop\nnot ready\n");
    assert_int_equal(vxc_node_run(place.node), 0);
    expect_report(VXC_ECLOSED, "state: stopped\nthe node was asked to stop\nnot ready\n");
    (void)close(reservation);
}

static bool is_replay_held; /* the program is linked with --wrap */

bool __real_vxc_replica_is_ready(const struct vxc_replica *replica);
bool __wrap_vxc_replica_is_ready(const struct vxc_replica *replica);

bool __wrap_vxc_replica_is_ready(const struct vxc_replica *replica)
{
    return !is_replay_held && __real_vxc_replica_is_ready(replica);
}

/* Ends the replay after the node's periodic timers have fired in it. */
static void on_timer(void *data)
{
    static int ticks;

    (void)data;
    if (is_replay_held && place.node->state == VXC_STATE_REPLAYING && ++ticks == 2) {
        expect_report(VXC_EINVAL, "state: replaying\nthe node is not started yet (state: replaying)"
                                  "\nnot ready\n");
        is_replay_held = false;
    }
}

static void timers_may_fire_during_a_long_replay(void **state)
{
    struct vxc_error err;

    (void)state;
    assert_int_equal(vxc_node_create(&place.options, &place.node, &err), 0);
    assert_int_equal(vxc_loop_every(place.node->loop, VXC_HEALTH_CHECK_MS, on_timer, NULL), 0);
    is_replay_held = true;
    assert_int_equal(vxc_node_start(place.node, &err), 0);
    assert_false(is_replay_held);
}

static void a_failed_start_is_final(void **state)
{
    struct vxc_node *second;
    struct vxc_error err;

    (void)state;
    start(&place);
    entered[0] = '\0';
    assert_int_equal(vxc_node_create(&place.options, &second, &err), 0);
    assert_int_equal(vxc_node_start(second, NULL), VXC_ELOCKED);
    assert_string_equal(entered, " awaiting_address opening start_failed");
    assert_int_equal(vxc_node_start(second, &err), VXC_EEXISTS);
    assert_int_equal(vxc_node_run(second), VXC_EINVAL);
    assert_int_equal(vxc_node_ended(second, &err), 0);
    vxc_node_free(second);
}

/* Checks a copy of the serving node in another state. */
static bool invariant_aborts_in(enum vxc_lifecycle_state state)
{
    static struct vxc_node copy;
    const pid_t child = fork();
    int status;

    if (child == 0) {
        (void)signal(SIGABRT, SIG_DFL);
        (void)close(STDERR_FILENO);
        memcpy(&copy, place.node, sizeof copy);
        copy.state = state;
        vxc_node_invariant(&copy);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT;
}

static void
the_invariant_check_aborts_if_the_lifecycle_state_contradicts_open_components(void **state)
{
    (void)state;
    start(&place);
    assert_false(invariant_aborts_in(VXC_STATE_SERVING));
    assert_true(invariant_aborts_in(VXC_STATE_REPAIRING));
    assert_true(invariant_aborts_in(VXC_STATE_RECOVERING));
    assert_true(invariant_aborts_in(VXC_STATE_STOPPING));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_state_is_reachable_and_leads_to_an_end),
        TEST(a_new_node_with_a_secret_awaits_peers_and_then_serves),
        TEST(timers_may_fire_during_a_long_replay),
        TEST(a_failed_start_is_final),
        TEST(the_invariant_check_aborts_if_the_lifecycle_state_contradicts_open_components),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
