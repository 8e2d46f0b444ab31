#include "tools/vxc/text/text.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <jansson.h>

#include <cmocka.h>

#include "lib/environment.h"

#define S(text) vxc_slice(text, sizeof(text) - 1)

static void utf8_validation_is_strict(void **state)
{
    static const struct {
        struct vxc_slice bytes;
        bool valid;
    } cases[] = {
        {{(const uint8_t *)"", 0}, true},
        {{(const uint8_t *)"a\0b", 3}, true},
        {{(const uint8_t *)"\xc3\xa4", 2}, true},
        {{(const uint8_t *)"\xe2\x82\xac", 3}, true},
        {{(const uint8_t *)"\xf0\x9f\x98\x80", 4}, true},
        {{(const uint8_t *)"\xf4\x8f\xbf\xbf", 4}, true},
        {{(const uint8_t *)"\x80", 1}, false},             /* continuation alone */
        {{(const uint8_t *)"\xc3", 1}, false},             /* cut */
        {{(const uint8_t *)"\xc0\x80", 2}, false},         /* overlong */
        {{(const uint8_t *)"\xe0\x9f\xbf", 3}, false},     /* overlong */
        {{(const uint8_t *)"\xf0\x8f\xbf\xbf", 4}, false}, /* overlong */
        {{(const uint8_t *)"\xed\xa0\x80", 3}, false},     /* surrogate */
        {{(const uint8_t *)"\xf4\x90\x80\x80", 4}, false}, /* above U+10FFFF */
        {{(const uint8_t *)"\xff", 1}, false},
        {{(const uint8_t *)"1234567\xff", 8}, false},
        {{(const uint8_t *)"12345678\xff", 9}, false},
        {{(const uint8_t *)"1234567\xc3\xa4", 9}, true},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(vxc_utf8_is_valid(cases[i].bytes), cases[i].valid);
    }
    assert_true(vxc_text_is_printable(S("a \xc3\xa4")));
    assert_false(vxc_text_is_printable(S("\x1b[31m")));
    assert_false(vxc_text_is_printable(S("\xc2\x9b"))); /* the same as one C1 character */
}

/* For any bytes: what is printed is JSON, and jansson reads the same bytes out of it. */
static void json_of_any_bytes_is_read_back_the_same(void **state)
{
    uint32_t random = test_seed(12345);

    (void)state;
    for (int round = 0; round < 3000; round++) {
        uint8_t bytes[40];
        struct vxc_buffer out = {0}, decoded = {0};
        size_t size;
        json_t *object;
        const json_t *text;

        random = random * 1664525u + 1013904223u;
        size = random >> 8 & 31;
        for (size_t i = 0; i < size; i++) {
            random = random * 1664525u + 1013904223u;
            bytes[i] = (uint8_t)(round % 3 == 0 ? random >> 24 : (random >> 24) & 0x7f);
        }
        assert_int_equal(vxc_buffer_put_u8(&out, '{'), 0);
        assert_int_equal(vxc_text_json_member(&out, "key", vxc_slice(bytes, size)), 0);
        assert_int_equal(vxc_buffer_put_u8(&out, '}'), 0);
        object = json_loadb((const char *)out.data, out.size, JSON_ALLOW_NUL, NULL);
        assert_non_null(object);
        text = json_object_get(object, "key");
        if (text != NULL) {
            assert_int_equal(
                vxc_buffer_append(&decoded, json_string_value(text), json_string_length(text)), 0);
        } else {
            text = json_object_get(object, "key64");
            assert_int_equal(
                vxc_base64_decode(vxc_slice(json_string_value(text), json_string_length(text)),
                                  &decoded),
                0);
        }
        assert_int_equal(decoded.size, size);
        if (size > 0) {
            assert_memory_equal(decoded.data, bytes, size);
        }
        json_decref(object);
        vxc_buffer_free(&out);
        vxc_buffer_free(&decoded);
    }
}

static void base64_matches_the_rfc_vectors_and_rejects_invalid_input(void **state)
{
    static const char *const pairs[][2] = {
        {"", ""},
        {"f", "Zg=="},
        {"fo", "Zm8="},
        {"foo", "Zm9v"},
        {"foob", "Zm9vYg=="},
        {"fooba", "Zm9vYmE="},
        {"foobar", "Zm9vYmFy"},
    };
    static const char *const wrong[] = {"Z",    "Zg",   "Zg=",       "Zg=a",
                                        "====", "Z===", "Zm9v Zm9v", "Zm-_"};

    (void)state;
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        struct vxc_buffer coded = {0}, back = {0};
        assert_int_equal(vxc_base64_encode(&coded, vxc_slice_of_string(pairs[i][0])), 0);
        assert_true(vxc_slice_equal(vxc_buffer_slice(&coded), vxc_slice_of_string(pairs[i][1])));
        assert_int_equal(vxc_base64_decode(vxc_buffer_slice(&coded), &back), 0);
        assert_true(vxc_slice_equal(vxc_buffer_slice(&back), vxc_slice_of_string(pairs[i][0])));
        vxc_buffer_free(&coded);
        vxc_buffer_free(&back);
    }
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        struct vxc_buffer back = {0};
        assert_int_equal(vxc_base64_decode(vxc_slice_of_string(wrong[i]), &back), VXC_EINVAL);
        vxc_buffer_free(&back);
    }
}

static void unprintable_bytes_are_escaped(void **state)
{
    struct vxc_buffer out = {0};

    (void)state;
    assert_int_equal(vxc_text_escape(&out, S("a\xff\n\\\xc3\xa4\xc2\x9b")), 0);
    assert_true(vxc_slice_equal(vxc_buffer_slice(&out), S("a\\ff\\0a\\5c\xc3\xa4\\c2\\9b")));
    vxc_buffer_free(&out);
}

/* A terminal obeys C1 controls as well, and turns text round or ends lines for others. */
static void terminal_control_characters_are_always_escaped(void **state)
{
    static const char *const obeyed[] = {
        "\x1b",
        "\x7f",
        "\b",
        "\x07",
        "\xc2\x85",
        "\xc2\x9b",
        "\xe2\x80\xa8",
        "\xe2\x80\xae\xe2\x80\xac",
        "\xe2\x81\xa6\xe2\x81\xa9",
        "\xef\xbb\xbf",
        "\xd8\x9c",
        "\xe2\x80\x8f",
        "\r",
        "\xff",
        "\xe2\x80",
    };
    static const char *const plain[] = {"Zo\xc3\xab", "\xe2\x82\xac", "\xf0\x9f\x98\x80",
                                        "\xd7\x90", "\xc2\xa0"};

    (void)state;
    for (size_t i = 0; i < sizeof obeyed / sizeof obeyed[0]; i++) {
        const struct vxc_slice bytes = vxc_slice_of_string(obeyed[i]);
        struct vxc_buffer shown = {0}, json = {0};
        assert_false(vxc_text_is_printable(bytes));
        assert_int_equal(vxc_text_escape_lines(&shown, bytes, VXC_TEXT_ESCAPES_CONTROLS), 0);
        assert_true(vxc_text_is_printable(vxc_buffer_slice(&shown)));
        if (vxc_utf8_is_valid(bytes)) {
            assert_int_equal(vxc_text_json_string(&json, bytes), 0);
            assert_true(vxc_text_is_printable(vxc_buffer_slice(&json)));
        }
        vxc_buffer_free(&shown);
        vxc_buffer_free(&json);
    }
    for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++) {
        struct vxc_buffer shown = {0};
        assert_true(vxc_text_is_printable(vxc_slice_of_string(plain[i])));
        assert_int_equal(
            vxc_text_escape_lines(&shown, vxc_slice_of_string(plain[i]), VXC_TEXT_ESCAPES_ALL), 0);
        assert_true(vxc_slice_equal(vxc_buffer_slice(&shown), vxc_slice_of_string(plain[i])));
        vxc_buffer_free(&shown);
    }
}

static void escaping_multiline_text_preserves_line_breaks_and_tabs(void **state)
{
    struct vxc_buffer out = {0};

    (void)state;
    assert_int_equal(vxc_text_escape_lines(&out, S("a\tb\r\nc\\\rd\n"), VXC_TEXT_ESCAPES_CONTROLS),
                     0);
    assert_true(vxc_slice_equal(vxc_buffer_slice(&out), S("a\tb\r\nc\\\\0dd\n")));
    vxc_buffer_clear(&out);
    assert_int_equal(vxc_text_escape_lines(&out, S("\\\x1b"), VXC_TEXT_ESCAPES_ALL), 0);
    assert_true(vxc_slice_equal(vxc_buffer_slice(&out), S("\\5c\\1b")));
    vxc_buffer_clear(&out);
    assert_int_equal(vxc_text_escape_lines(&out, S("[\"\xc2\x9b\"]\n"), VXC_TEXT_ESCAPES_JSON), 0);
    assert_true(vxc_slice_equal(vxc_buffer_slice(&out), S("[\"\\u009b\"]\n")));
    vxc_buffer_free(&out);
}

static void an_incomplete_trailing_utf8_sequence_or_crlf_is_detected(void **state)
{
    (void)state;
    assert_int_equal(vxc_text_incomplete_suffix_size(S("")), 0);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("a")), 0);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("a\r")), 1);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("\xc3")), 1);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("\xc3\xa4")), 0);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("a\xf0\x9f\x98")), 3);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("\xf0\x9f\x98\x80")), 0);
    assert_int_equal(vxc_text_incomplete_suffix_size(S("\x80\x80")), 0);
}

static void integer_parsing_rejects_overflow_and_stray_characters(void **state)
{
    uint64_t u;
    int64_t i;

    (void)state;
    assert_int_equal(vxc_text_u64("18446744073709551615", &u), 0);
    assert_true(u == UINT64_MAX);
    assert_int_equal(vxc_text_u64("18446744073709551616", &u), VXC_EINVAL);
    assert_int_equal(vxc_text_u64("", &u), VXC_EINVAL);
    assert_int_equal(vxc_text_u64("1 ", &u), VXC_EINVAL);
    assert_int_equal(vxc_text_u64("-1", &u), VXC_EINVAL);
    assert_int_equal(vxc_text_i64("-9223372036854775808", &i), 0);
    assert_true(i == INT64_MIN);
    assert_int_equal(vxc_text_i64("9223372036854775807", &i), 0);
    assert_true(i == INT64_MAX);
    assert_int_equal(vxc_text_i64("9223372036854775808", &i), VXC_EINVAL);
    assert_int_equal(vxc_text_i64("-9223372036854775809", &i), VXC_EINVAL);
    assert_int_equal(vxc_text_i64("+5", &i), 0);
    assert_int_equal(i, 5);
    assert_int_equal(vxc_text_i64("--5", &i), VXC_EINVAL);
}

static void a_near_word_is_suggested_and_a_far_one_is_not(void **state)
{
    static const char *const words[] = {"get", "put", "remove", "remove-if", "entries", "timeout"};
    const size_t count = sizeof words / sizeof words[0];

    (void)state;
    assert_string_equal(vxc_text_suggest_spelling("gte", words, count), "get");
    assert_string_equal(vxc_text_suggest_spelling("timout", words, count), "timeout");
    assert_string_equal(vxc_text_suggest_spelling("ent", words, count), "entries");
    assert_string_equal(vxc_text_suggest_spelling("removeif", words, count), "remove-if");
    assert_null(vxc_text_suggest_spelling("banana", words, count));
    assert_null(vxc_text_suggest_spelling("x", words, count));
    assert_null(vxc_text_suggest_spelling(
        "a-word-that-is-longer-than-any-command-or-option-could-ever-be", words, count));
}

static void a_timestamp_needs_a_valid_date_and_a_zone(void **state)
{
    static const char *const same[] = {"2030-01-31T02:40:00.250Z", "2030-01-31 02:40:00.25099Z",
                                       "2030-01-31T04:10:00.25+01:30",
                                       "2030-01-30T21:40:00.25-05:00"};
    static const char *const invalid[] = {"",
                                          "02:40:00Z",
                                          "2030-01-31",
                                          "2030-01-31T02:40:00",
                                          "2030-01-31T02:40Z",
                                          "2030-02-30T02:40:00Z",
                                          "2030-01-31T02:40:00+1",
                                          "2030-01-31T02:40:00Zx",
                                          "2030-01-31T02:40:00+01:00x"};
    char text[VXC_TEXT_TIMESTAMP_SIZE];
    int64_t ms;

    (void)state;
    for (size_t i = 0; i < sizeof same / sizeof same[0]; i++) {
        assert_int_equal(vxc_text_timestamp(same[i], &ms), VXC_OK);
        assert_int_equal(ms, 1896057600250);
    }
    vxc_text_format_timestamp(ms, text);
    assert_string_equal(text, same[0]);
    for (size_t i = 0; i < sizeof invalid / sizeof invalid[0]; i++) {
        assert_int_equal(vxc_text_timestamp(invalid[i], &ms), VXC_EINVAL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(utf8_validation_is_strict),
        cmocka_unit_test(json_of_any_bytes_is_read_back_the_same),
        cmocka_unit_test(base64_matches_the_rfc_vectors_and_rejects_invalid_input),
        cmocka_unit_test(unprintable_bytes_are_escaped),
        cmocka_unit_test(terminal_control_characters_are_always_escaped),
        cmocka_unit_test(escaping_multiline_text_preserves_line_breaks_and_tabs),
        cmocka_unit_test(an_incomplete_trailing_utf8_sequence_or_crlf_is_detected),
        cmocka_unit_test(integer_parsing_rejects_overflow_and_stray_characters),
        cmocka_unit_test(a_timestamp_needs_a_valid_date_and_a_zone),
        cmocka_unit_test(a_near_word_is_suggested_and_a_far_one_is_not),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
