#include "base/budget.h"

#include "base/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static uint64_t sum(const struct vxc_budget *b)
{
    return b->clean + b->dirty + b->commit + b->inflight + b->held + b->backlog;
}

static void the_budgets_sum_to_at_most_the_available_memory(void **state)
{
    (void)state;
    for (uint64_t mib = 512; mib <= 64 * 1024; mib *= 2) {
        const struct vxc_budget budget = vxc_budget_of(mib << 20);

        assert_true(sum(&budget) <= mib << 20);
        assert_true(budget.clean == (mib << 20) / 2);
    }
}

static void the_smallest_budget_still_fits_the_largest_frame(void **state)
{
    const struct vxc_budget budget = vxc_budget_of(1);

    (void)state;
    assert_true(budget.dirty >= VXC_FRAME_SIZE_MAX);
    assert_true(budget.held >= VXC_FRAME_SIZE_MAX);
    assert_true(budget.commit > 0 && budget.inflight > 0 && budget.clean > 0);
}

static void ample_memory_gives_the_default_limits(void **state)
{
    struct vxc_budget budget = vxc_budget_of(64ull << 30);

    (void)state;
    budget.all = vxc_budget_default.all;
    budget.clean = vxc_budget_default.clean;
    assert_memory_equal(&budget, &vxc_budget_default, sizeof budget);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_budgets_sum_to_at_most_the_available_memory),
        cmocka_unit_test(the_smallest_budget_still_fits_the_largest_frame),
        cmocka_unit_test(ample_memory_gives_the_default_limits),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
