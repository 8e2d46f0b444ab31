/* What the compiler cannot check about the rows of base/operation.def. */
#include "harness.h"

static void every_operation_is_implemented(void **state)
{
    struct fixture *f = *state;

    for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
        const struct vxc_command command = fixture_command(op, "name", NULL, NULL);
        const struct vxc_result *result;

        if (vxc_op_name(op) == NULL) {
            continue;
        }
        result = vxc_op_is_query(op) ? fixture_ask(f, &command) : fixture_run(f, &command);
        if (result->code == VXC_EUNSUPPORTED) {
            fail_msg("%s: %s", vxc_op_name(op), result->text);
        }
    }
}

/* A member of an earlier release exits on a write that it does not know. When a release is made,
 * add its writes here. */
static void a_new_write_operation_requires_an_unreleased_state_format(void **state)
{
    enum { LAST_RELEASED_FORMAT = VXC_FORMAT_EXPIRY };
    static const uint16_t released[][2] = {{1, 18},  {20, 28}, {30, 34}, {40, 45}, {50, 53},
                                           {60, 64}, {70, 72}, {80, 82}, {90, 92}};

    (void)state;
    for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
        const unsigned format = vxc_op_info(op)->format;
        bool is_released = false;

        for (size_t i = 0; i < sizeof released / sizeof released[0]; i++) {
            is_released |= op >= released[i][0] && op <= released[i][1];
        }
        assert_in_range(format, 0, VXC_FORMAT_LATEST);
        if (vxc_op_name(op) != NULL && !vxc_op_is_query(op) &&
            is_released != (format <= LAST_RELEASED_FORMAT)) {
            fail_msg("%s cannot have state format %u", vxc_op_name(op), format);
        }
    }
}

static void a_write_that_needs_a_newer_state_format_is_rejected_as_unsupported(void **state)
{
    struct fixture f = {0};

    (void)state;
    fixture_format = VXC_FORMAT_LISTS;
    fixture_open(&f);
    fixture_format = VXC_FORMAT_LATEST;
    for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
        const struct vxc_command command = fixture_command(op, "name", NULL, NULL);

        if (vxc_op_name(op) != NULL && !vxc_op_is_query(op) &&
            vxc_op_info(op)->format > VXC_FORMAT_LISTS) {
            assert_int_equal(fixture_run(&f, &command)->code, VXC_EUNSUPPORTED);
            assert_non_null(strstr(f.result.text, "needs state format"));
        }
    }
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_operation_is_implemented, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test(a_new_write_operation_requires_an_unreleased_state_format),
        cmocka_unit_test(a_write_that_needs_a_newer_state_format_is_rejected_as_unsupported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
