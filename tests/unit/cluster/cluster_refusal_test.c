/* How often the log tells of members that are not reached, or refused. */
#include "base/limits.h"
#include "cluster/cluster_internal.h"

#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static uint64_t now_ms;
static unsigned lines;
static char last_line[1024];

static uint64_t monotonic_ns(void *data)
{
    (void)data;
    return now_ms * 1000000;
}

static void take_line(void *data, enum vxc_log_level level, const char *line)
{
    (void)data;
    (void)level;
    lines++;
    (void)snprintf(last_line, sizeof last_line, "%s", line);
}

static const struct vxc_clock CLOCK = {.monotonic_ns = monotonic_ns};
static const struct vxc_logger LOGGER = {.level = VXC_LOG_INFO, .sink = take_line};

static int begin(void **state)
{
    struct vxc_cluster *c = calloc(1, sizeof *c);

    assert_non_null(c);
    c->clock = &CLOCK;
    c->logger = &LOGGER;
    now_ms = 1000;
    lines = 0;
    *state = c;
    return 0;
}

static int end(void **state)
{
    free(*state);
    return 0;
}

/* A member that is down is looked for at each place where it may be, and each has its own
 * answer. */
static void alternating_refusals_are_each_logged_once_per_interval(void **state)
{
    struct vxc_cluster *c = *state;
    struct peer *peer = &c->peers[0];

    for (unsigned i = 0; i < 50; i++) {
        vxc_cluster_log_refusal(c, peer, VXC_LOGGED_PEER_NOT_REACHED, VXC_ECLOSED, "a:1",
                                "refused");
        vxc_cluster_log_refusal(c, peer, VXC_LOGGED_REFUSED_BY_PEER, VXC_EADDRESS, "b:1",
                                "another one");
        now_ms += 100;
    }
    assert_int_equal(lines, 2);
    now_ms += VXC_PEER_REFUSAL_LOG_MS;
    vxc_cluster_log_refusal(c, peer, VXC_LOGGED_PEER_NOT_REACHED, VXC_ECLOSED, "a:1", "refused");
    assert_int_equal(lines, 3);
    assert_non_null(strstr(last_line, "kept_back=49"));
}

static void refusal_logs_are_limited_per_member_and_jointly_for_unknown_peers(void **state)
{
    struct vxc_cluster *c = *state;

    vxc_cluster_log_refusal(c, &c->peers[0], VXC_LOGGED_PEER_REFUSED, VXC_ESECRET, "a:1", "no");
    vxc_cluster_log_refusal(c, &c->peers[1], VXC_LOGGED_PEER_REFUSED, VXC_ESECRET, "b:1", "no");
    vxc_cluster_log_refusal(c, NULL, VXC_LOGGED_PEER_REFUSED, VXC_ESECRET, "c:1", "no");
    assert_int_equal(lines, 3);
    vxc_cluster_log_refusal(c, NULL, VXC_LOGGED_PEER_REFUSED, VXC_ESECRET, "d:1", "no");
    assert_int_equal(lines, 3);
}

/* More kinds than are remembered: the oldest gives way, and nothing is lost but its count. */
static void every_new_error_code_is_logged(void **state)
{
    struct vxc_cluster *c = *state;

    for (int code = -1; code >= -2 * REFUSAL_CODES_MAX; code--) {
        vxc_cluster_log_refusal(c, &c->peers[0], VXC_LOGGED_PEER_REFUSED, code, "a:1", "no");
        now_ms++;
    }
    assert_int_equal(lines, 2 * REFUSAL_CODES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(alternating_refusals_are_each_logged_once_per_interval,
                                        begin, end),
        cmocka_unit_test_setup_teardown(
            refusal_logs_are_limited_per_member_and_jointly_for_unknown_peers, begin, end),
        cmocka_unit_test_setup_teardown(every_new_error_code_is_logged, begin, end),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
