#include "tools/vxcd/admin/web_ui/text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

static void expect(const char *name, size_t size, const char *shown)
{
    json_t *text = web_ui_name_to_json(vxc_bytes(name, size));

    assert_non_null(text);
    assert_int_equal(json_string_length(text), strlen(shown));
    assert_string_equal(json_string_value(text), shown);
    json_decref(text);
}

static void invalid_utf8_is_shown_as_hex_escapes(void **state)
{
    (void)state;
    expect("", 0, "");
    expect("orders", 6, "orders");
    expect("\xd0\xb7\xe2\x82\xac\xf0\x9f\x98\x80", 9, "з€😀");
    expect("a\xff\xc3", 3, "a\\xff\\xc3"); /* one that is cut, at the end */
    expect("\xed\xa0\x80\xc0\x80", 5,
           "\\xed\\xa0\\x80\\xc0\\x80");                   /* a surrogate, an overlong form */
    expect("\xf4\x90\x80\x80", 4, "\\xf4\\x90\\x80\\x80"); /* above U+10FFFF */
}

static void long_text_is_truncated_at_a_character_boundary(void **state)
{
    static char name[65536], shown[WEB_UI_TEXT_MAX + 8];

    (void)state;
    memset(name, 'x', sizeof name);
    memcpy(name + WEB_UI_TEXT_MAX - 1, "€", 3);
    memset(shown, 'x', WEB_UI_TEXT_MAX - 1);
    (void)strcpy(shown + WEB_UI_TEXT_MAX - 1, "€…");
    expect(name, sizeof name, shown);
    shown[WEB_UI_TEXT_MAX - 1] = '\0';
    expect(name, WEB_UI_TEXT_MAX - 1, shown);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_utf8_is_shown_as_hex_escapes),
        cmocka_unit_test(long_text_is_truncated_at_a_character_boundary),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
