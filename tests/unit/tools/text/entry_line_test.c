#include "tools/vxc/text/entry_line.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define S(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

static void a_map_entry_round_trips(void **state)
{
    static const struct {
        struct vxc_slice key, value;
        uint64_t ttl_ms;
    } entries[] = {
        {S(""), S(""), 0},
        {S("k"), S("a\0b"), 5},
        {S("\xed\xa0\x80"), S("\xff\xfe"), UINT32_MAX},
        {S("\xe2\x80\xa8"), S("\xc2\x9b\r\n\x7f"), 3153600000000ull},
        {S("base64:"), S("\xef\xbb\xbf"), 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof entries / sizeof entries[0]; i++) {
        struct vxc_buffer line = {0};
        struct vxc_entry_line entry;
        const struct vxc_entry_to_write written = {.kind = VXC_ENTRY_OF_MAP,
                                                   .key = entries[i].key,
                                                   .value = entries[i].value,
                                                   .ttl_ms = entries[i].ttl_ms};
        assert_int_equal(vxc_entry_line_write(&line, &written), 0);
        assert_int_equal(line.data[line.size - 1], '\n');
        assert_int_equal(vxc_entry_line_read(VXC_ENTRY_OF_MAP, vxc_buffer_slice(&line), &entry), 0);
        assert_true(vxc_slice_equal(vxc_slice(entry.key.data, entry.key.size), entries[i].key));
        assert_true(
            vxc_slice_equal(vxc_slice(entry.value.data, entry.value.size), entries[i].value));
        assert_true(entry.ttl_ms == entries[i].ttl_ms);
        vxc_entry_line_free(&entry);
        vxc_buffer_free(&line);
    }
}

static void a_ttl_may_be_null_a_whole_float_or_the_largest_integer(void **state)
{
    static const struct {
        const char *line;
        uint64_t ttl_ms;
    } lines[] = {
        {"{\"key\":\"a\",\"value\":\"b\",\"ttl_ms\":null}", 0},
        {"{\"key\":\"a\",\"value\":\"b\",\"ttl_ms\":5000.0}", 5000},
        {"{\"key\":\"a\",\"value\":\"b\",\"ttl_ms\":9223372036854775807}", INT64_MAX},
    };

    (void)state;
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        struct vxc_entry_line entry;
        assert_int_equal(
            vxc_entry_line_read(VXC_ENTRY_OF_MAP, vxc_slice_of_string(lines[i].line), &entry), 0);
        assert_true(entry.ttl_ms == lines[i].ttl_ms);
        vxc_entry_line_free(&entry);
    }
}

static void the_error_for_an_invalid_line_names_the_cause(void **state)
{
    static const char *const cases[][2] = {
        {"{\"key\":\"a\",\"value\":\"b\",\"ttl\":5}", "unknown field \"ttl\"; did you mean ttl_ms"},
        {"{\"key\":\"a\",\"value\":\"b\",\"banana\":5}",
         "unknown field \"banana\"; expected a line"},
        {"{\"key\":\"a\",\"value\":\"b\",\"\\u001b[1m\":5}", "unknown field \"\\1b[1m\""},
        {"{\"key\":\"a\",\"value\":1}", "\"value\" must be a string"},
        {"{\"key\":\"a\",\"value\":\"b\",\"ttl_ms\":-1}", "\"ttl_ms\" must be a number"},
        {"{\"key\":\"a\",\"key64\":\"YQ==\",\"value\":\"b\"}", "the key is specified twice"},
        {"{\"key\":\"a\",\"value\":\"b\",\"ttl_ms\":0.5}", "\"ttl_ms\" must be a number"},
        {"{\"value\":\"b\"}", "missing key"},
        {"[]", "expected a JSON object"},
        {"\x1b]0;x", "invalid JSON"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct vxc_entry_line entry;
        assert_int_equal(
            vxc_entry_line_read(VXC_ENTRY_OF_MAP, vxc_slice_of_string(cases[i][0]), &entry),
            VXC_EINVAL);
        if (strstr(entry.error_text, cases[i][1]) == NULL ||
            strchr(entry.error_text, '\x1b') != NULL) {
            fail_msg("%s", entry.error_text);
        }
        vxc_entry_line_free(&entry);
    }
}

static void each_entry_kind_accepts_only_its_own_fields(void **state)
{
    static const struct {
        enum vxc_entry_kind of;
        const char *line, *wrong;
    } cases[] = {
        {VXC_ENTRY_OF_SET, "{\"value\":\"a\"}", NULL},
        {VXC_ENTRY_OF_SET, "{\"value64\":\"/w==\"}", NULL},
        {VXC_ENTRY_OF_SET, "{\"key\":\"a\",\"value\":\"a\"}", "unknown field \"key\""},
        {VXC_ENTRY_OF_SET, "{}", "missing value"},
        {VXC_ENTRY_OF_MULTIMAP, "{\"key\":\"a\",\"value\":\"b\"}", NULL},
        {VXC_ENTRY_OF_MULTIMAP, "{\"key\":\"a\",\"value\":\"b\",\"ttl_ms\":5}", "unknown field"},
        {VXC_ENTRY_OF_COUNTERS, "{\"name\":\"a\",\"value\":-5}", NULL},
        {VXC_ENTRY_OF_COUNTERS, "{\"name\":\"a\",\"value\":\"5\"}", "must be an integer"},
        {VXC_ENTRY_OF_COUNTERS, "{\"name\":\"a\"}", "missing value"},
        {VXC_ENTRY_OF_COUNTERS, "{\"value\":5}", "missing name (field name or name64)"},
        {VXC_ENTRY_OF_NAMESPACE, "{\"set64\":\"/w==\"}", NULL},
        {VXC_ENTRY_OF_NAMESPACE, VXC_ENTRY_LINE_END, NULL},
        {VXC_ENTRY_OF_NAMESPACE, "{\"counter\":\"c\"}", "missing value"},
        {VXC_ENTRY_OF_NAMESPACE, "{\"map\":\"m\",\"key\":\"a\"}", "missing value"},
        {VXC_ENTRY_OF_NAMESPACE, "{\"map\":\"m\",\"set\":\"s\"}", "unknown field \"set\""},
        {VXC_ENTRY_OF_NAMESPACE, "{\"key\":\"a\",\"value\":\"b\"}", "missing field map"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct vxc_entry_line entry;
        const int rc = vxc_entry_line_read(cases[i].of, vxc_slice_of_string(cases[i].line), &entry);
        if (rc != (cases[i].wrong == NULL ? VXC_OK : VXC_EINVAL) ||
            (cases[i].wrong != NULL && strstr(entry.error_text, cases[i].wrong) == NULL)) {
            fail_msg("%s: %s", cases[i].line, entry.error_text);
        }
        vxc_entry_line_free(&entry);
    }
}

static void the_json_complexity_limit_counts_only_punctuation_outside_strings(void **state)
{
    uint8_t line[VXC_ENTRY_LINE_PUNCTUATION_MAX + 4];

    (void)state;
    memset(line, ',', sizeof line);
    assert_false(vxc_entry_line_is_too_complex(vxc_slice(line, VXC_ENTRY_LINE_PUNCTUATION_MAX)));
    assert_true(vxc_entry_line_is_too_complex(vxc_slice(line, VXC_ENTRY_LINE_PUNCTUATION_MAX + 1)));
    line[0] = line[2] = '"';
    line[1] = '\\';
    assert_false(vxc_entry_line_is_too_complex(vxc_slice(line, sizeof line)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_map_entry_round_trips),
        cmocka_unit_test(a_ttl_may_be_null_a_whole_float_or_the_largest_integer),
        cmocka_unit_test(the_error_for_an_invalid_line_names_the_cause),
        cmocka_unit_test(each_entry_kind_accepts_only_its_own_fields),
        cmocka_unit_test(the_json_complexity_limit_counts_only_punctuation_outside_strings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
