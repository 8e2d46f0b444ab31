/* Readiness and metrics of an embedded node, from every thread and in every driving mode. */
#include "unit/node/embedded_fixture.h"

#include "lib/environment.h"
#include "node/node_internal.h"

#include <poll.h>

static struct place place;

static int set_up(void **state)
{
    (void)state;
    make_place(&place);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    remove_place(&place);
    return 0;
}

static bool metrics_have(const char *part)
{
    char *text;
    bool found;

    assert_int_equal(vxc_node_metrics(place.node, &text, NULL), 0);
    found = strstr(text, part) != NULL;
    vxc_node_free_text(text);
    return found;
}

/* On a loaded machine even a healthy loop can miss the timeout. */
static void *await_readiness(void *code)
{
    for (const time_t start_s = test_now_s(); vxc_node_ready(place.node, NULL) != *(int *)code;
         test_check_hang(start_s)) {
        (void)poll(NULL, 0, 1);
    }
    return NULL;
}

static void a_node_is_ready_between_start_and_stop(void **state)
{
    struct vxc_error err = {0};

    (void)state;
    assert_int_equal(vxc_node_create(&place.options, &place.node, NULL), 0);
    assert_int_equal(vxc_node_ready(place.node, &err), VXC_EINVAL);
    assert_true(metrics_have("\nvxc_up 0\n"));
    assert_int_equal(vxc_node_start(place.node, NULL), 0);
    assert_int_equal(vxc_node_ready(place.node, &err), 0);
    assert_true(metrics_have("\nvxc_is_primary 1\n"));
    assert_int_equal(vxc_node_spawn(place.node, NULL), 0);
    (void)await_readiness(&(int){0});
    vxc_node_stop(place.node);
    assert_int_equal(vxc_node_ready(place.node, &err), VXC_ECLOSED);
    vxc_node_join(place.node);
    assert_true(metrics_have("\nvxc_up 0\n"));
}

static void the_report_names_the_failed_check(void **state)
{
    struct vxc_error err = {0};
    struct place other;
    char *report;

    (void)state;
    make_place(&other); /* listens, but is not driven and so never answers */
    other.options.host = "127.0.0.1";
    start(&other);
    place.options.host = "127.0.0.1";
    place.options.join = vxc_node_address(other.node);
    start(&place);
    assert_int_equal(vxc_node_readiness(place.node, VXC_READINESS_JSON, NULL, &report, &err),
                     VXC_EBUSY);
    assert_non_null(strstr(err.text, "not ready: no known primary"));
    assert_non_null(strstr(report, "{\"name\":\"primary\",\"ok\":false,"));
    vxc_node_free_text(report);
    assert_int_equal(
        vxc_node_readiness(place.node, VXC_READINESS_VERBOSE, "disk_room,primary", &report, &err),
        0);
    assert_non_null(strstr(report, "[+] caught_up ok\n"));
    assert_null(strstr(report, "disk_room"));
    vxc_node_free_text(report);
    assert_int_equal(vxc_node_readiness(place.node, VXC_READINESS_BRIEF, "primar", &report, &err),
                     VXC_EINVAL);
    assert_non_null(strstr(err.text, "\"primar\""));
    assert_null(report);
    assert_int_equal(vxc_node_readiness(place.node, 3, NULL, &report, &err), VXC_EINVAL);
    remove_place(&other);
}

static atomic_int finished;

static void *await_ready(void *data)
{
    (void)data;
    (void)await_readiness(&(int){0});
    atomic_fetch_add(&finished, 1);
    return NULL;
}

static void
readiness_checks_from_other_threads_complete_only_while_the_loop_is_dispatched(void **state)
{
    int timeout = VXC_ETIMEOUT;
    pthread_t threads[4];

    (void)state;
    start(&place);
    assert_int_equal(pthread_create(&threads[0], NULL, await_readiness, &timeout), 0);
    assert_int_equal(pthread_join(threads[0], NULL), 0);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, await_ready, NULL), 0);
    }
    for (const time_t start_s = test_now_s(); finished < 4; test_check_hang(start_s)) {
        drive(place.node);
        assert_int_equal(vxc_node_ready(place.node, NULL), 0);
    }
    for (int i = 0; i < 4; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
}

static atomic_bool hanging;
static atomic_int ready_in_callback = 1;

static void hang(struct vxc_mailbox_message *letter)
{
    (void)letter;
    atomic_store(&ready_in_callback, vxc_node_ready(place.node, NULL));
    while (hanging) {
        (void)poll(NULL, 0, 1);
    }
}

static void a_hanging_loop_is_reported_and_recovers(void **state)
{
    static struct vxc_mailbox_message letter = {.handler = hang};

    (void)state;
    spawn(&place);
    hanging = true;
    assert_true(vxc_mailbox_post(place.node->mailbox, &letter));
    (void)await_readiness(&(int){VXC_ETIMEOUT});
    assert_true(metrics_have("\nvxc_up 0\n"));
    assert_true(metrics_have("\nprocess_open_fds "));
    hanging = false;
    (void)await_readiness(&(int){0});
    assert_int_equal(ready_in_callback, 0);
}

/* Scrapes for one second, to cover every phase of the wall clock and the boot clock. */
static void the_start_time_is_constant(void **state)
{
    char line[64];
    char *text;
    const char *at;

    (void)state;
    assert_int_equal(vxc_node_create(&place.options, &place.node, NULL), 0);
    assert_int_equal(vxc_node_metrics(place.node, &text, NULL), 0);
    at = strstr(text, "\nprocess_start_time_seconds ");
    assert_non_null(at);
    (void)snprintf(line, sizeof line, "%.*s", (int)strcspn(at + 1, "\n") + 2, at);
    vxc_node_free_text(text);
    for (int i = 0; i < 100; i++) {
        assert_true(metrics_have(line));
        (void)poll(NULL, 0, 10);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_node_is_ready_between_start_and_stop),
        TEST(the_report_names_the_failed_check),
        TEST(readiness_checks_from_other_threads_complete_only_while_the_loop_is_dispatched),
        TEST(a_hanging_loop_is_reported_and_recovers),
        TEST(the_start_time_is_constant),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
