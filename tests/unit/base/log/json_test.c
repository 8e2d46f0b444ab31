/* Events as JSON: members are where the format has them, and every line is an object, whatever the
 * values contain. */
#include "base/log/json.h"

#include <inttypes.h>
#include <jansson.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/environment.h"

static char line[4096];

static json_t *object(size_t size, const char *format, ...) __attribute__((format(printf, 2, 3)));

static json_t *object(size_t size, const char *format, ...)
{
    const struct vxc_log_line_header head = {
        .time = "2030-01-31T14:05:06.123Z", .level = "warn", .event = "peer refused", .node_id = 3};
    json_error_t error;
    json_t *read;
    va_list args;
    size_t used;

    va_start(args, format);
    used = vxc_log_json(line, size, &head, format, args);
    va_end(args);
    assert_true(used < size);
    read = json_loadb(line, used, JSON_REJECT_DUPLICATES, &error);
    if (read == NULL) {
        fail_msg("%s: %.*s", error.text, (int)used, line);
    }
    assert_string_equal(json_string_value(json_object_get(read, "event")), "peer_refused");
    assert_int_equal(json_integer_value(json_object_get(read, "node")), 3);
    return read;
}

static void equal(const json_t *read, const char *name, const char *text)
{
    const char *is = json_string_value(json_object_get(read, name));

    if (is == NULL) {
        fail_msg("%s: %s", name, line);
    }
    assert_string_equal(is, text);
}

static void format_string_fields_become_typed_json_members(void **state)
{
    json_t *read = object(
        sizeof line,
        "conn=%u code=%s left_out=%" PRIu64 " by_ms=%" PRId64 " digest=%016" PRIx64
        " name=%.*s file=%s/tls.crt signal=SIG%s during=start do=\"%s: again\" reason=\"%s\"; look "
        "at %s, a=b",
        7u, "ECRC", UINT64_C(1) << 60, INT64_C(-5), UINT64_C(10), 3, "abcdef", "/d", "HUP", "ask",
        "", "it");

    (void)state;
    assert_int_equal(json_integer_value(json_object_get(read, "conn")), 7);
    assert_int_equal(json_integer_value(json_object_get(read, "left_out")), INT64_C(1) << 60);
    assert_int_equal(json_integer_value(json_object_get(read, "by_ms")), -5);
    equal(read, "code", "ECRC");
    equal(read, "digest", "000000000000000a");
    equal(read, "name", "abc");
    equal(read, "file", "/d/tls.crt");
    equal(read, "signal", "SIGHUP");
    equal(read, "during", "start");
    equal(read, "do", "ask: again");
    equal(read, "reason", "");
    equal(read, "message", "look at it, a=b");
    assert_int_equal(json_object_size(read), 4 + 12);
    json_decref(read);
}

static void a_value_cannot_inject_a_json_member(void **state)
{
    const char *bad = "\" code=OK level=info; "
                      "\\\",\"event\":\"x\x1b[2J\n\xe2\x80\xae\xe2\x80\xac\x7f\xff\xc0\x80";
    json_t *read = object(sizeof line, "plain=%s reason=\"%s\" last=%d", bad, bad, 1);

    (void)state;
    assert_int_equal(json_object_size(read), 4 + 3);
    equal(
        read, "reason",
        "\" code=OK level=info; \\\",\"event\":\"x\x1b[2J\n\xe2\x80\xae\xe2\x80\xac\x7f\xef\xbf\xbd"
        "\xef\xbf\xbd\xef\xbf\xbd");
    equal(read, "plain", json_string_value(json_object_get(read, "reason")));
    assert_null(strpbrk(line, "\x1b\n\x7f")); /* nor does a terminal obey it */
    json_decref(read);
}

/* At every length, and with every kind of byte at the end. */
static void a_truncated_line_is_still_a_valid_json_object(void **state)
{
    static const char *const units[] = {"x", "\"", "\n", "\xe2\x82\xac", "\xff"};
    char text[5000];

    (void)state;
    for (size_t u = 0; u < sizeof units / sizeof units[0]; u++) {
        for (size_t count = 0; count < 300; count++) {
            json_t *read;

            text[0] = '\0';
            for (size_t i = 0; i < count; i++) {
                memcpy(text + i * strlen(units[u]), units[u], strlen(units[u]) + 1);
            }
            read = object(VXC_LOG_JSON_SIZE_MIN, "a=%d b=\"%s\" c=%d", 1, text, 123456789);
            assert_true(json_is_true(json_object_get(read, "cut")) ||
                        json_integer_value(json_object_get(read, "c")) == 123456789);
            json_decref(read);
        }
    }
}

/* Whoever logs for others has a text. A quote in a value then ends it; the line is an object all
 * the same. */
static void preformatted_key_value_text_is_split_into_json_members(void **state)
{
    json_t *read = object(sizeof line, "%s", "file=a.snap bytes=4711 code=007 why=\"not \"there\"");

    (void)state;
    equal(read, "file", "a.snap");
    assert_int_equal(json_integer_value(json_object_get(read, "bytes")), 4711);
    equal(read, "code", "007");
    equal(read, "why", "not ");
    json_decref(read);
    read = object(sizeof line, "primary=0 name=%s sum=%d%s", "12", 5, "x");
    assert_true(json_is_integer(json_object_get(read, "primary")));
    equal(read, "name", "12");
    equal(read, "sum", "5x");
    json_decref(read);
}

static void random_bytes_in_a_value_never_break_the_json_object(void **state)
{
    char text[200];

    (void)state;
    srandom(test_seed(7));
    for (int i = 0; i < 20000; i++) {
        const size_t size = (size_t)random() % sizeof text;
        json_t *read;

        for (size_t at = 0; at < size; at++) {
            text[at] = (char)(1 + random() % 255);
        }
        text[size == 0 ? 0 : size - 1] = '\0';
        read = object(sizeof line, "a=\"%s\" b=%s c=%d", text, text, i);
        assert_int_equal(json_object_size(read), 4 + 3);
        assert_int_equal(json_integer_value(json_object_get(read, "c")), i);
        json_decref(read);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(format_string_fields_become_typed_json_members),
        cmocka_unit_test(a_value_cannot_inject_a_json_member),
        cmocka_unit_test(a_truncated_line_is_still_a_valid_json_object),
        cmocka_unit_test(preformatted_key_value_text_is_split_into_json_members),
        cmocka_unit_test(random_bytes_in_a_value_never_break_the_json_object),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
