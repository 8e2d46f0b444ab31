/* JSON strings and the Unicode codecs below them, compared with jansson. */
#include "base/text/json_string.h"

#include "base/text/unicode.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

static void expect_member(const char *bytes, enum vxc_json_escapes escapes, const char *expected)
{
    struct vxc_buffer out = {0};

    assert_int_equal(vxc_json_append_member(&out, "k", vxc_slice_of_string(bytes), escapes), 0);
    assert_int_equal(vxc_buffer_put_u8(&out, 0), 0);
    assert_string_equal((const char *)out.data, expected);
    vxc_buffer_free(&out);
}

static void string_values_are_escaped_and_invalid_utf8_is_base64_encoded(void **state)
{
    (void)state;
    expect_member("", VXC_JSON_ESCAPES_SHORT, "\"k\":\"\"");
    expect_member("a\"\\\n\v", VXC_JSON_ESCAPES_SHORT, "\"k\":\"a\\\"\\\\\\n\\u000b\"");
    expect_member("a\n\x7f", VXC_JSON_ESCAPES_NUMERIC, "\"k\":\"a\\u000a\\u007f\"");
    expect_member("\xc3\xa9\xe2\x80\xa8", VXC_JSON_ESCAPES_NUMERIC, "\"k\":\"\xc3\xa9\\u2028\"");
    expect_member("\xff", VXC_JSON_ESCAPES_SHORT, "\"k64\":\"/w==\"");
}

static void every_code_point_survives_a_round_trip(void **state)
{
    struct vxc_buffer text = {0};
    struct vxc_buffer out = {0};
    json_t *parsed;

    (void)state;
    for (uint32_t point = 0; point <= 0x10ffff; point++) {
        uint8_t bytes[VXC_UTF8_SIZE_MAX];
        uint32_t decoded = 0;
        const size_t size = vxc_utf8_encode(point, bytes);

        if (vxc_unicode_is_surrogate(point)) {
            assert_int_equal(vxc_utf8_decode(bytes, size, &decoded), 0);
            continue;
        }
        assert_int_equal(vxc_utf8_decode(bytes, size, &decoded), size);
        assert_int_equal(decoded, point);
        assert_int_equal(vxc_buffer_append(&text, bytes, size), 0);
    }
    assert_int_equal(vxc_json_append_string(&out, vxc_buffer_slice(&text), VXC_JSON_ESCAPES_SHORT),
                     0);
    parsed = json_loadb((const char *)out.data, out.size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    assert_non_null(parsed);
    assert_int_equal(json_string_length(parsed), text.size);
    assert_memory_equal(json_string_value(parsed), text.data, text.size);
    json_decref(parsed);
    vxc_buffer_free(&text);
    vxc_buffer_free(&out);
}

static void invalid_bytes_become_replacement_characters(void **state)
{
    static const char *const invalid[] = {
        "\x80", "\xc0\x80", "\xe0\x9f\xbf", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80", "\xe2\x80"};

    (void)state;
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
        const struct vxc_slice bytes = vxc_slice_of_string(invalid[i]);
        struct vxc_buffer out = {0};

        assert_false(vxc_utf8_is_valid(bytes));
        assert_int_equal(vxc_json_append_string(&out, bytes, VXC_JSON_ESCAPES_NUMERIC), 0);
        assert_int_equal(out.size, 2 + bytes.size * strlen("\\ufffd"));
        assert_memory_equal(out.data, "\"\\ufffd", 7);
        vxc_buffer_free(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(string_values_are_escaped_and_invalid_utf8_is_base64_encoded),
        cmocka_unit_test(every_code_point_survives_a_round_trip),
        cmocka_unit_test(invalid_bytes_become_replacement_characters),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
