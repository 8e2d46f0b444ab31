#include "tools/vxc/text/json_position.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

static void the_line_number_of_a_json_member_is_found(void **state)
{
    static const char text[] = "\n{ \"then\": [ 7, \"]\\\"{\", {\"a\": {\"b\": [1, 2]}},\n"
                               "   {\"x\": null,\n"
                               "    \"b\" : 5}\n"
                               "  ],\n"
                               "\"if\": [],\n"
                               "\"else\":\n"
                               "[{}, {\n"
                               "\"y\": [\n"
                               "]}]}\n";
    const struct vxc_slice all = vxc_slice_of_string(text);

    (void)state;
    assert_int_equal(vxc_json_line_of(all, "then", 2, "a"), 2);
    assert_int_equal(vxc_json_line_of(all, "then", 3, NULL), 3);
    assert_int_equal(vxc_json_line_of(all, "then", 3, "b"), 4);
    assert_int_equal(vxc_json_line_of(all, "then", 3, "nothing"), 3);
    assert_int_equal(vxc_json_line_of(all, "if", 0, "x"), 6);
    assert_int_equal(vxc_json_line_of(all, "else", 1, "y"), 9);
    assert_int_equal(vxc_json_line_of(all, "nowhere", SIZE_MAX, NULL), 2);
    assert_int_equal(vxc_json_line_of(vxc_slice_of_string("{}"), "then", 0, "a"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(the_line_number_of_a_json_member_is_found)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
