#include "tools/vxc/status/trouble.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct vxc_census census;

/* The primary is in contact with member 2 and has lost member 3. Neither responds to vxc. */
static int setup(void **state)
{
    (void)state;
    vxc_census_add(&census, 1, "a:1")->status =
        json_loads("{\"role\":\"primary\",\"members\":["
                   "{\"id\":2,\"silent\":false,\"silent_ms\":40},"
                   "{\"id\":3,\"silent\":true,\"silent_ms\":7000}]}",
                   0, NULL);
    (void)vxc_census_add(&census, 2, "b:1");
    (void)vxc_census_add(&census, 3, "c:1");
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    vxc_census_free(&census);
    return 0;
}

static void silence_is_what_the_primary_reports(void **state)
{
    (void)state;
    (void)json_object_set_new(census.rows[0].status, "trouble", json_string("silent corruption"));
    assert_int_equal(vxc_trouble_silence_ms(&census, 1), 0);
    assert_int_equal(vxc_trouble_silence_ms(&census, 2), 0);
    assert_int_equal(vxc_trouble_silence_ms(&census, 3), 7000);
}

static void request_error_replaces_only_the_generic_text(void **state)
{
    char text[VXC_TROUBLE_DETAIL_SIZE];

    (void)state;
    vxc_trouble_detail(&census, &census.rows[1], text);
    assert_string_equal(text, "no answer");
    (void)vxc_error_set(&census.rows[1].err, VXC_ECLOSED, "refused");
    vxc_trouble_detail(&census, &census.rows[1], text);
    assert_string_equal(text, "refused");
    (void)vxc_error_set(&census.rows[2].err, VXC_ECLOSED, "refused");
    vxc_trouble_detail(&census, &census.rows[2], text);
    assert_string_equal(text, "silent for 7 s; refused");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(silence_is_what_the_primary_reports, setup, teardown),
        cmocka_unit_test_setup_teardown(request_error_replaces_only_the_generic_text, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
