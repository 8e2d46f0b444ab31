#include "base/text/json_view.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const char document[] =
    "{\"text\":\"a\\\"},[\\\\\\n\\u00e9\",\"inner\":{\"n\":1,\"list\":[{\"n\":2}, 3 "
    ",[]],\"none\":[]},"
    " \"n\" : -7,\"big\":18446744073709551615,\"yes\":true,\"no\":false,\"nothing\":null}";

static void key_lookup_returns_direct_members_and_ignores_nested_objects(void **state)
{
    const struct vxc_slice root = vxc_slice_of_string(document);

    (void)state;
    assert_true(vxc_json_get_integer(root, "n") == -7);
    assert_int_equal(vxc_json_get_integer(vxc_json_member(root, "inner"), "n"), 1);
    assert_int_equal(vxc_json_member(root, "list").size, 0);
    assert_int_equal(vxc_json_member(vxc_json_member(root, "absent"), "n").size, 0);
    assert_int_equal(vxc_json_get_integer(root, "big"), INT64_MAX);
    assert_int_equal(vxc_json_get_integer(root, "yes"), 1);
    assert_int_equal(vxc_json_get_integer(root, "no"), 0);
    assert_int_equal(vxc_json_get_integer(root, "text"), 0);
    assert_true(vxc_json_member_is(root, "nothing", "null"));
    assert_false(vxc_json_member_is(root, "absent", "null"));
}

static void arrays_are_iterated(void **state)
{
    const struct vxc_slice inner = vxc_json_member(vxc_slice_of_string(document), "inner");
    struct vxc_slice list = vxc_json_member(inner, "list");
    struct vxc_slice none = vxc_json_member(inner, "none");
    struct vxc_slice name, value;

    (void)state;
    assert_true(vxc_json_next(&list, &name, &value));
    assert_int_equal(name.size, 0);
    assert_int_equal(vxc_json_get_integer(value, "n"), 2);
    assert_true(vxc_json_next(&list, &name, &value));
    assert_int_equal(vxc_json_integer(value), 3);
    assert_true(vxc_json_next(&list, &name, &value));
    assert_false(vxc_json_next(&list, &name, &value));
    assert_false(vxc_json_next(&none, &name, &value));
}

static void strings_are_decoded_and_truncated(void **state)
{
    const struct vxc_slice root = vxc_slice_of_string(document);
    char text[16];

    (void)state;
    assert_string_equal(vxc_json_get_string(root, "text", text, 10), "a\"},[\\\n\xc3\xa9");
    assert_string_equal(vxc_json_get_string(root, "text", text, 9), "a\"},[\\\n");
    assert_string_equal(vxc_json_get_string(root, "n", text, sizeof text), "");
    assert_string_equal(vxc_json_get_string(root, "absent", text, sizeof text), "");
}

/* Each prefix has an allocation of its exact size, so ASan detects a read beyond it. */
static void truncated_text_is_not_read_out_of_bounds(void **state)
{
    (void)state;
    for (size_t size = 1; size < sizeof document - sizeof "\"nothing\":null}"; size++) {
        uint8_t *copy = malloc(size);
        char text[16];

        assert_non_null(copy);
        memcpy(copy, document, size);
        (void)vxc_json_get_string(vxc_slice(copy, size), "text", text, sizeof text);
        assert_true(text[0] == '\0' || text[0] == 'a');
        assert_int_equal(vxc_json_member(vxc_slice(copy, size), "nothing").size, 0);
        free(copy);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(key_lookup_returns_direct_members_and_ignores_nested_objects),
        cmocka_unit_test(arrays_are_iterated),
        cmocka_unit_test(strings_are_decoded_and_truncated),
        cmocka_unit_test(truncated_text_is_not_read_out_of_bounds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
