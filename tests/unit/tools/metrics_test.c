/* The metrics of a node that has everything stand in docs/operators/monitoring.md, word by word,
 * and no others do. */
#include "base/site.h"
#include "node/monitor/metrics.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* Of a primary with TLS, backups and two other members, one of them silent. */
static const char everything[] =
    "{\"role\":\"primary\",\"node_id\":1,\"primary_id\":1,\"version\":\"1.0\",\"last_index\":50,"
    "\"certificate_until\":\"2036-12-21T04:18:07Z\",\"no_space\":true,\"flush_slow_ms\":1500,"
    "\"impaired_ms\":2500,"
    "\"members\":[{\"id\":1,\"role\":\"primary\",\"voter\":true,\"silent_ms\":null},"
    "{\"id\":2,\"role\":\"backup\",\"voter\":true,\"match_index\":48,\"silent_ms\":250},"
    "{\"id\":3,\"role\":\"unreachable\",\"voter\":true,\"match_index\":7,\"silent_ms\":90000}],"
    "\"bounds\":{\"sessions\":{\"limit\":100,\"used\":7}},"
    "\"latency\":{\"steps_us\":[100,1000],\"write\":{\"counts\":[5,0,2],\"sum_us\":4000000}},"
    "\"backup\":{\"every_ms\":3600000,\"last_unix_ms\":1798085435890,\"trouble\":\"\"}}";

static char *metrics_of(const char *text)
{
    struct vxc_buffer out = {0};
    char *copy;

    vxc_metrics_write(vxc_slice_of_string(text), 0.25, &out);
    copy = strndup((const char *)out.data, out.size);
    assert_non_null(copy);
    vxc_buffer_free(&out);
    return copy;
}

static char *read_page(void)
{
    FILE *file = fopen(MONITORING_PAGE, "re");
    char *text = calloc(1, 1 << 20);

    assert_non_null(file);
    assert_non_null(text);
    assert_true(fread(text, 1, (1 << 20) - 1, file) > 0);
    assert_int_equal(fclose(file), 0);
    return text;
}

static void has(const char *text, const char *line)
{
    if (strstr(text, line) == NULL) {
        fail_msg("not there: %s", line);
    }
}

static void the_manual_lists_exactly_the_exported_metrics(void **state)
{
    char *metrics = metrics_of(everything);
    char *page = read_page();
    int here = 0, there = 0;

    (void)state;
    for (char *line = strtok(metrics, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        char name[128], type[16], row[640];
        static char help[400];

        if (sscanf(line, "# HELP %127s %399[^\n]", name, help) == 2) {
            here++;
        } else if (sscanf(line, "# TYPE %127s %15s", name, type) == 2) {
            (void)snprintf(row, sizeof row, "| `%s` | %s | %s |\n", name, type, help);
            has(page, row);
        }
    }
    for (const char *at = page; (at = strstr(at, "\n| `")) != NULL; at++) {
        there += strncmp(at, "\n| `vxc_", 8) == 0 || strncmp(at, "\n| `process_", 12) == 0;
    }
    assert_int_equal(there, here);
    free(page);
    free(metrics);
}

static void metric_values_are_converted_to_the_unit_in_the_metric_name(void **state)
{
    char *text = metrics_of(everything);

    (void)state;
    has(text, "\nvxc_up 1\n");
    has(text, "\nvxc_loop_delay_seconds 0.250000\n");
    has(text, "\nvxc_disk_full 1\n");
    has(text, "\nvxc_disk_slow_seconds 1.5\n");
    has(text, "\nvxc_impaired_seconds 2.5\n");
    has(text, "\nvxc_certificate_expiry_timestamp_seconds 2113445887\n");
    has(text, "\nvxc_backup_last_timestamp_seconds 1798085435.89\n");
    has(text, "\nvxc_backup_interval_seconds 3600\n");
    has(text, "\nvxc_member_silent_seconds{member=\"3\"} 90\n");
    has(text, "\nvxc_member_behind_entries{member=\"2\"} 2\n");
    has(text, "\nvxc_member_reachable{member=\"3\"} 0\n");
    has(text, "\nvxc_voters_to_lose 0\n");
    has(text, "\nvxc_write_duration_seconds_bucket{le=\"0.0001\"} 5\n");
    has(text, "\nvxc_write_duration_seconds_bucket{le=\"0.001\"} 5\n");
    has(text, "\nvxc_write_duration_seconds_bucket{le=\"+Inf\"} 7\n");
    has(text, "\nvxc_write_duration_seconds_sum 4\n");
    free(text);
}

static void an_unknown_lag_is_infinite(void **state)
{
    char *text = metrics_of(
        "{\"role\":\"primary\",\"node_id\":1,\"site\":\"a\",\"lag_ms\":0,\"members\":["
        "{\"id\":2,\"voter\":false,\"lag_ms\":240},{\"id\":3,\"voter\":false,\"lag_ms\":null}],"
        "\"sites\":[{\"name\":\"a\",\"lag_ms\":0},{\"name\":\"b\",\"lag_ms\":240},"
        "{\"name\":\"c\",\"lag_ms\":null}]}");

    (void)state;
    has(text, "\nvxc_replication_lag_seconds 0\n");
    has(text, "\nvxc_member_lag_seconds{member=\"2\"} 0.24\n");
    has(text, "\nvxc_member_lag_seconds{member=\"3\"} +Inf\n");
    has(text, "\nvxc_site_lag_seconds{site_name=\"b\"} 0.24\n");
    has(text, "\nvxc_site_lag_seconds{site_name=\"c\"} +Inf\n");
    free(text);

    /* Other nodes cannot know the lag of a site, which must not raise an alert. */
    text = metrics_of("{\"role\":\"standby\",\"lag_ms\":null,\"failover_incomplete\":true,"
                      "\"sites\":[{\"name\":\"b\",\"lag_ms\":null}]}");
    has(text, "\nvxc_replication_lag_seconds +Inf\n");
    has(text, "\nvxc_failover_incomplete 1\n");
    assert_null(strstr(text, "\nvxc_site_lag_seconds"));
    free(text);
}

static void a_failover_does_not_count_as_many_elections(void **state)
{
    static const uint64_t epochs[] = {1, 2, 512};

    (void)state;
    for (size_t i = 0; i < sizeof epochs / sizeof epochs[0]; i++) {
        char status[64];
        char *text;

        (void)snprintf(status, sizeof status, "{\"term\":%" PRIu64 "}",
                       vxc_epoch_first_term(epochs[i], i == 0 ? 0 : UINT16_MAX) + 3);
        text = metrics_of(status);
        has(text, "\nvxc_elections_total 3\n");
        free(text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_manual_lists_exactly_the_exported_metrics),
        cmocka_unit_test(metric_values_are_converted_to_the_unit_in_the_metric_name),
        cmocka_unit_test(an_unknown_lag_is_infinite),
        cmocka_unit_test(a_failover_does_not_count_as_many_elections),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
