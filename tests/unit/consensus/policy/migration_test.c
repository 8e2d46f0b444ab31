#include "consensus/policy/migration.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { UNKNOWN = 0, OLD = VXC_FORMAT_SERVED_MIN, NEXT = OLD + 1, LATER = OLD + 2 };

static unsigned target(bool is_new_cluster, unsigned own, unsigned second, unsigned third)
{
    return vxc_migration_target((unsigned[]){own, second, third}, 3, is_new_cluster);
}

static void a_late_founder_does_not_hold_back_a_new_cluster(void **state)
{
    (void)state;
    assert_int_equal(target(true, NEXT, NEXT, UNKNOWN), NEXT);
    assert_int_equal(target(true, LATER, UNKNOWN, LATER), LATER);
}

static void a_member_that_has_not_connected_holds_back_an_existing_cluster(void **state)
{
    (void)state;
    assert_int_equal(target(false, NEXT, NEXT, UNKNOWN), OLD);
    assert_int_equal(target(false, NEXT, NEXT, NEXT), NEXT);
}

static void the_lowest_permitted_format_holds_back_any_cluster(void **state)
{
    (void)state;
    for (int is_new = 0; is_new < 2; is_new++) {
        assert_int_equal(target(is_new, OLD, NEXT, NEXT), OLD);
        assert_int_equal(target(is_new, NEXT, OLD, UNKNOWN), OLD);
        assert_int_equal(target(is_new, LATER, LATER, NEXT), NEXT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_founder_does_not_hold_back_a_new_cluster),
        cmocka_unit_test(a_member_that_has_not_connected_holds_back_an_existing_cluster),
        cmocka_unit_test(the_lowest_permitted_format_holds_back_any_cluster),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
