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
    enum { LAST_RELEASED_FORMAT = 7 };
    static const uint16_t released[][2] = {{1, 28},  {30, 34}, {40, 45}, {50, 53},  {60, 64},
                                           {70, 72}, {80, 82}, {90, 92}, {100, 101}};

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
    /* What the releases did. Any other result would change the state that their logs give. */
    static const unsigned first_formats[VXC_OP_NUMBERS] = {
        [VXC_OP_LIMIT_SET] = 3,    [VXC_OP_SITE_SET] = 4,        [VXC_OP_FAILOVER] = 4,
        [VXC_OP_TOPOLOGY_SET] = 5, [VXC_OP_WATCH_CHANGES] = 5,   [VXC_OP_EXPIRE] = 6,
        [VXC_OP_RECLAIM] = 7,      [VXC_OP_NAMESPACE_PRUNE] = 7, [VXC_OP_NAMESPACE_REMOVE] = 7,
        [VXC_OP_MAP_TOUCH] = 8,
    };

    (void)state;
    for (fixture_format = 1; fixture_format < VXC_FORMAT_LATEST; fixture_format++) {
        struct fixture f = {0};

        fixture_open(&f);
        for (uint16_t op = 0; op < VXC_OP_NUMBERS; op++) {
            const struct vxc_command command = fixture_command(op, "name", NULL, NULL);

            if (vxc_op_name(op) != NULL && !vxc_op_is_query(op)) {
                assert_int_equal(fixture_run(&f, &command)->code == VXC_EUNSUPPORTED,
                                 fixture_format < first_formats[op]);
            }
        }
        fixture_close(&f);
    }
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
