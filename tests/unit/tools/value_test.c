#include "tools/inspect/value.h"

#include "base/error.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define FIELDS_MAX 5u

/* Replaces the escapes of values.txt in place. */
static struct vxc_slice unescape(char *field)
{
    size_t size = 0;

    for (const char *at = strcmp(field, "%") == 0 ? "" : field; *at != '\0'; at++) {
        if (*at == '%') {
            const char hex[] = {at[1], at[2], '\0'};

            field[size++] = (char)strtoul(hex, NULL, 16);
            at += 2;
        } else {
            field[size++] = *at;
        }
    }
    return vxc_slice(field, size);
}

static bool is(struct vxc_slice bytes, const char *text)
{
    return vxc_slice_equal(bytes, vxc_slice_of_string(text));
}

static bool vector_holds(const struct vxc_slice *fields, struct vxc_buffer *out)
{
    if (is(fields[0], "encode") || is(fields[0], "element")) {
        const int rv =
            vxc_value_encode((char)fields[1].data[0], fields[2], is(fields[0], "element"), out);

        return is(fields[3], "-") ? rv == VXC_EINVAL && out->size == 0
                                  : vxc_slice_equal(vxc_buffer_slice(out), fields[3]);
    }
    const struct vxc_value value = vxc_value_parse(fields[1]);
    const bool invalid = is(fields[2], "untagged") ||
                         vxc_slice_has_prefix(fields[2], vxc_slice_of_string("malformed"));
    char type[VXC_VALUE_TYPE_SIZE];

    return vxc_value_text(&value, SIZE_MAX, out) == VXC_OK &&
           vxc_slice_equal(vxc_buffer_slice(out), fields[3]) &&
           is(fields[2], vxc_value_type(&value, type)) && (value.problem != NULL) == invalid;
}

static void values_match_the_test_vectors_shared_with_java(void **state)
{
    FILE *file = fopen(VALUE_VECTORS, "r");
    struct vxc_buffer out = {0};
    char line[8192];
    unsigned checked = 0;
    unsigned failed = 0;

    (void)state;
    assert_non_null(file);
    for (unsigned number = 1; fgets(line, sizeof line, file) != NULL; number++) {
        struct vxc_slice fields[FIELDS_MAX] = {{0}};
        char *rest = line;

        if (line[0] == '#') {
            continue;
        }
        for (unsigned i = 0; i < FIELDS_MAX && rest != NULL; i++) {
            fields[i] = unescape(strsep(&rest, "\t\n"));
        }
        vxc_buffer_clear(&out);
        if (!vector_holds(fields, &out)) {
            print_error("values.txt:%u: got %.*s\n", number, (int)out.size, (char *)out.data);
            failed++;
        }
        checked++;
    }
    assert_int_equal(failed, 0);
    assert_true(checked > 100);
    vxc_buffer_free(&out);
    (void)fclose(file);
}

static void assert_text(const char *stored, size_t size_max, const char *expected)
{
    const struct vxc_value value = vxc_value_parse(vxc_slice_of_string(stored));
    struct vxc_buffer out = {0};

    vxc_buffer_format(&out, ">");
    assert_int_equal(vxc_value_text(&value, size_max, &out), VXC_OK);
    assert_int_equal(vxc_buffer_put_u8(&out, 0), VXC_OK);
    assert_string_equal((char *)out.data + 1, expected);
    vxc_buffer_free(&out);
}

static void long_text_is_cut_between_characters(void **state)
{
    (void)state;
    assert_text("s:a€b", 5, "a€b");
    assert_text("s:a€b", 4, "a€…");
    assert_text("s:a€b", 3, "a…");
    assert_text("s:a€b", 0, "…");
}

static void assert_keys(const char *typed, const char *expected)
{
    struct vxc_buffer key = {0};
    char all[256] = "";

    for (unsigned at = 0;
         vxc_value_next_candidate_key(vxc_slice_of_string(typed), true, &at, &key);) {
        const size_t used = strlen(all);

        (void)snprintf(all + used, sizeof all - used, "%.*s ", (int)key.size, (char *)key.data);
    }
    assert_string_equal(all, expected);
    vxc_buffer_free(&key);
}

static void key_text_is_encoded_once_for_each_java_type_that_can_represent_it(void **state)
{
    (void)state;
    assert_keys("color", "s:color b:color B:color ");
    assert_keys("170", "s:170 l:170 i:170 h:170 d:170.0 f:170.0 b:170 B:170 ");
    assert_keys("{\"b\":1,\"a\":2}", "s:{\"b\":1,\"a\":2} j:{\"a\":2,\"b\":1} b:{\"b\":1,\"a\":2} "
                                     "B:{\"b\":1,\"a\":2} ");
}

static void json_is_valid_up_to_the_depth_that_jackson_allows(void **state)
{
    static char text[2 + 2 * 1001] = "a:";

    (void)state;
    for (size_t depth = 1000; depth <= 1001; depth++) {
        memset(text + 2, '[', depth);
        memset(text + 2 + depth, ']', depth);
        assert_true((vxc_value_parse(vxc_slice(text, 2 + 2 * depth)).problem == NULL) ==
                    (depth == 1000));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_match_the_test_vectors_shared_with_java),
        cmocka_unit_test(long_text_is_cut_between_characters),
        cmocka_unit_test(key_text_is_encoded_once_for_each_java_type_that_can_represent_it),
        cmocka_unit_test(json_is_valid_up_to_the_depth_that_jackson_allows),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
