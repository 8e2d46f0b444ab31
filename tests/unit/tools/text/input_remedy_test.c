#include "tools/vxc/text/input_remedy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void a_recognized_file_format_gets_a_conversion_command(void **state)
{
    static const char *const files[][2] = {
        {"\x1f\x8b\x08", "gzip -dc"},
        {"\x28\xb5\x2f\xfd$", "zstd -dc"},
        {"\xfd"
         "7zXZ",
         "xz -dc"},
        {"[{\"key\":\"a\"}]", "jq -c '.[]'"},
        {"{\n  \"key\": \"a\"\n}", "jq -c ."},
        {"{\"header\":{},\"kvs\":[]}",
         "jq -c '.kvs[]? | {key64: .key, value64: (.value // \"\")}'"},
        {"[\n\t{\n\t\t\"key\": \"a\",\n\t\t\"flags\": 0",
         "jq -c '.[] | {key, value64: (.value // \"\")}'"},
        {"{}\r{}\r", "tr '\\r' '\\n'"},
        {"{\"key\":\"Zo\xeb\"}", "iconv -f WINDOWS-1252 -t UTF-8"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct vxc_input_remedy remedy;
        assert_true(vxc_input_remedy_for_format(vxc_slice_of_string(files[i][0]), VXC_ENCODING_UTF8,
                                                true, &remedy));
        assert_string_equal(remedy.command, files[i][1]);
    }
}

static void the_csv_conversion_command_uses_the_detected_delimiter(void **state)
{
    struct vxc_input_remedy remedy;

    (void)state;
    assert_true(vxc_input_remedy_for_format(vxc_slice_of_string("a;b,c;d\n"), VXC_ENCODING_UTF8,
                                            true, &remedy));
    assert_non_null(strstr(remedy.command, "delimiter=\";\""));
    assert_null(strstr(remedy.command, "[1:]"));
    assert_true(vxc_input_remedy_for_format(vxc_slice_of_string("\"Key\"\t\"Value\"\r\na\tb"),
                                            VXC_ENCODING_UTF16LE, true, &remedy));
    assert_non_null(strstr(remedy.command, "delimiter=\"\\t\""));
    assert_non_null(strstr(remedy.command, "utf-16"));
    assert_non_null(strstr(remedy.command, "[1:]"));
}

static void a_malformed_line_gets_no_conversion_command(void **state)
{
    static const char *const files[] = {"", "xx", "{\"key\":\"a\" \"value\":\"b\"}\n",
                                        "{\"key\":\"a\"", "{\"key\":\"\\\"kvs\\\":\"}"};

    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct vxc_input_remedy remedy;
        assert_false(vxc_input_remedy_for_format(vxc_slice_of_string(files[i]), VXC_ENCODING_UTF8,
                                                 true, &remedy));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_recognized_file_format_gets_a_conversion_command),
        cmocka_unit_test(the_csv_conversion_command_uses_the_detected_delimiter),
        cmocka_unit_test(a_malformed_line_gets_no_conversion_command),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
