#include "base/log/logger.h"

#include "base/error.h"
#include "base/log/async_output.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

struct kept {
    unsigned lines;
    enum vxc_log_level level;
    char line[4096];
};

static void keep(void *data, enum vxc_log_level level, const char *line)
{
    struct kept *kept = data;

    kept->lines++;
    kept->level = level;
    (void)snprintf(kept->line, sizeof kept->line, "%s", line);
}

static struct vxc_logger logger_to(struct kept *kept, enum vxc_log_level level)
{
    struct vxc_logger logger;

    vxc_logger_init(&logger, level);
    logger.data = kept;
    logger.sink = keep;
    logger.node_id = 3;
    return logger;
}

static void line_has_time_level_event_node_and_fields(void **state)
{
    struct kept kept = {0};
    struct vxc_logger logger = logger_to(&kept, VXC_LOG_INFO);
    unsigned number;
    char rest[256];

    (void)state;
    vxc_logger_event(&logger, VXC_LOGGED_CONN_CUT, "conn=%u reason=\"%s\"", 7u, "slow reader");
    assert_int_equal(kept.lines, 1);
    assert_int_equal(kept.level, VXC_LOG_WARN);
    assert_int_equal(
        sscanf(kept.line, "%*4u-%*2u-%*2uT%*2u:%*2u:%*2u.%3uZ %255[^\n]", &number, rest), 2);
    assert_int_equal(strlen(kept.line) - strlen(rest), strlen("2026-11-23T14:05:06.123Z "));
    assert_string_equal(rest, "warn conn_cut node=3 conn=7 reason=\"slow reader\"");
}

static void events_more_verbose_than_the_log_level_are_dropped(void **state)
{
    struct kept kept = {0};
    struct vxc_logger logger = logger_to(&kept, VXC_LOG_WARN);

    (void)state;
    vxc_logger_event(&logger, VXC_LOGGED_DIVERGENCE, "x=1");
    vxc_logger_event(&logger, VXC_LOGGED_CONN_CUT, "x=1");
    vxc_logger_event(&logger, VXC_LOGGED_READY, "x=1");
    vxc_logger_event(&logger, VXC_LOGGED_CONN_CLOSED, "x=1");
    assert_int_equal(kept.lines, 2);
    vxc_logger_event(NULL, VXC_LOGGED_DIVERGENCE, "x=1");
    assert_int_equal(kept.lines, 2);
}

static void audit_lines_are_logged_at_every_level(void **state)
{
    struct kept kept = {0};
    struct vxc_logger logger = logger_to(&kept, VXC_LOG_ERROR);

    (void)state;
    vxc_logger_event(&logger, VXC_LOGGED_AUDIT, "x=1");
    assert_non_null(strstr(kept.line, " info audit "));
    vxc_logger_event_at(&logger, VXC_LOG_WARN, VXC_LOGGED_AUDIT, "x=1");
    assert_int_equal(kept.lines, 2);
}

static void a_long_line_is_truncated_not_split(void **state)
{
    struct kept kept = {0};
    struct vxc_logger logger = logger_to(&kept, VXC_LOG_INFO);
    char text[4000];

    (void)state;
    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    vxc_logger_event(&logger, VXC_LOGGED_AUDIT, "text=%s", text);
    assert_int_equal(kept.lines, 1);
    assert_int_equal(strlen(kept.line), 2047);
}

static void terminal_control_characters_are_replaced(void **state)
{
    /* NOLINTNEXTLINE(misc-misleading-bidirectional): it is about these characters */
    char text[] = "a\x1b[2J\nb\xc2\x9b"
                  "1m\xe2\x80\xae\xe2\x81\xa9 Zo\xc3\xab \xe2\x82\xac \xc2";

    (void)state;
    vxc_async_output_sanitize(text);
    assert_string_equal(text, "a?[2J?b??1m?????? Zo\xc3\xab \xe2\x82\xac \xc2");
}

static void log_levels_are_parsed_by_name(void **state)
{
    enum vxc_log_level level = VXC_LOG_INFO;

    (void)state;
    assert_int_equal(vxc_logger_level_parse("INFO", &level), 0);
    assert_int_equal(level, VXC_LOG_INFO);
    assert_int_equal(vxc_logger_level_parse("Warning", &level), 0);
    assert_int_equal(level, VXC_LOG_WARN);
    assert_int_equal(vxc_logger_level_parse("debug", &level), 0);
    assert_int_equal(level, VXC_LOG_DEBUG);
    assert_int_equal(vxc_logger_level_parse("error", &level), 0);
    assert_int_equal(level, VXC_LOG_ERROR);
    assert_int_equal(vxc_logger_level_parse("loud", &level), VXC_EINVAL);
    assert_int_equal(vxc_logger_level_parse("", &level), VXC_EINVAL);
    assert_int_equal(level, VXC_LOG_ERROR);
}

static void rate_limit_allows_one_event_per_second_and_counts_the_rest(void **state)
{
    struct vxc_logger_rate_limit pace = {0};
    uint64_t left_out = 7;

    (void)state;
    assert_true(vxc_logger_rate_limit_take(&pace, 5000, &left_out));
    assert_int_equal(left_out, 0);
    assert_int_equal(vxc_logger_rate_limit_flush(&pace, 9000), 0);
    assert_true(vxc_logger_rate_limit_take(&pace, 9000, &left_out));
    for (uint64_t ms = 9001; ms < 9101; ms++) {
        assert_false(vxc_logger_rate_limit_take(&pace, ms, &left_out));
        assert_int_equal(vxc_logger_rate_limit_flush(&pace, ms), 0);
    }
    assert_true(vxc_logger_rate_limit_take(&pace, 10000, &left_out));
    assert_int_equal(left_out, 100);
    assert_false(vxc_logger_rate_limit_take(&pace, 10001, &left_out));
    assert_int_equal(vxc_logger_rate_limit_flush(&pace, 10999), 0);
    assert_int_equal(vxc_logger_rate_limit_flush(&pace, 11000), 1); /* no other one came */
    assert_int_equal(vxc_logger_rate_limit_flush(&pace, 20000), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(line_has_time_level_event_node_and_fields),
        cmocka_unit_test(events_more_verbose_than_the_log_level_are_dropped),
        cmocka_unit_test(audit_lines_are_logged_at_every_level),
        cmocka_unit_test(a_long_line_is_truncated_not_split),
        cmocka_unit_test(terminal_control_characters_are_replaced),
        cmocka_unit_test(log_levels_are_parsed_by_name),
        cmocka_unit_test(rate_limit_allows_one_event_per_second_and_counts_the_rest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
