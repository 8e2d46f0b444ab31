#include "base/budget.h"

#include "base/limits.h"
#include "base/machine.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static uint64_t sum(const struct vxc_budget *b)
{
    return b->clean + b->dirty + b->commit + b->inflight + b->held + b->backlog;
}

static void the_parts_are_no_more_than_the_memory(void **state)
{
    (void)state;
    for (uint64_t mib = 512; mib <= 64 * 1024; mib *= 2) {
        const struct vxc_budget budget = vxc_budget_of(mib << 20);

        assert_true(sum(&budget) <= mib << 20);
        assert_true(budget.clean == (mib << 20) / 2);
    }
}

static void little_memory_still_takes_the_largest_message(void **state)
{
    const struct vxc_budget budget = vxc_budget_of(1);

    (void)state;
    assert_true(budget.dirty >= VXC_FRAME_SIZE_MAX);
    assert_true(budget.held >= VXC_FRAME_SIZE_MAX);
    assert_true(budget.commit > 0 && budget.inflight > 0 && budget.clean > 0);
}

static void much_memory_has_the_usual_bounds(void **state)
{
    struct vxc_budget budget = vxc_budget_of(64ull << 30);

    (void)state;
    budget.all = vxc_budget_usual.all;
    budget.clean = vxc_budget_usual.clean;
    assert_memory_equal(&budget, &vxc_budget_usual, sizeof budget);
}

/* ---- what the machine gives ---- */

static char root[] = "/tmp/vxc-machine-XXXXXX";

static void put(const char *name, const char *text)
{
    char path[200];
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *at = path + sizeof root; (at = strchr(at, '/')) != NULL; at++) {
        *at = '\0';
        (void)mkdir(path, 0700);
        *at = '/';
    }
    file = fopen(path, "w");
    assert_non_null(file);
    (void)fputs(text, file);
    (void)fclose(file);
}

static uint64_t limit(void)
{
    return vxc_machine_memory_limit(root, root);
}

static int make_root(void **state)
{
    (void)state;
    (void)snprintf(root, sizeof root, "/tmp/vxc-machine-XXXXXX");
    return mkdtemp(root) == NULL;
}

static int remove_root(void **state)
{
    char command[100];

    (void)state;
    (void)snprintf(command, sizeof command, "rm -r '%s'", root);
    return system(command); /* NOLINT(cert-env33-c): a path that this test made */
}

static void without_groups_there_is_no_limit(void **state)
{
    (void)state;
    assert_true(limit() == UINT64_MAX);
    put("cgroup", "0::/\n");
    assert_true(limit() == UINT64_MAX);
    put("cgroup", "nothing that is known\n\n:\n::\n");
    assert_true(limit() == UINT64_MAX);
}

static void the_lowest_limit_of_the_groups_around_counts(void **state)
{
    (void)state;
    put("cgroup", "0::/pods/one/vxcd\n");
    put("pods/one/vxcd/memory.max", "max\n");
    assert_true(limit() == UINT64_MAX);
    put("pods/one/memory.max", "268435456\n");
    put("pods/memory.max", "4294967296\n");
    assert_true(limit() == 268435456);
    put("pods/one/vxcd/memory.max", "134217728\n");
    assert_true(limit() == 134217728);
    put("pods/one/vxcd/memory.high", "max\n");
    assert_true(limit() == 134217728);
    put("pods/memory.high", "100000000\n");
    assert_true(limit() == 100000000);
}

static void a_container_sees_its_own_group_as_the_root(void **state)
{
    (void)state;
    put("cgroup", "0::/\n");
    put("memory.max", "536870912\n");
    assert_true(limit() == 536870912);
}

static void limits_of_version_1_count_too(void **state)
{
    (void)state;
    put("cgroup", "5:cpu,cpuacct:/a\n4:memory:/a/b\n0::/\n");
    put("memory/a/memory.limit_in_bytes", "1073741824\n");
    put("memory/a/b/memory.limit_in_bytes", "9223372036854771712\n");
    assert_true(limit() == 1073741824);
}

static void the_machine_has_memory(void **state)
{
    (void)state;
    assert_true(vxc_machine_memory() >= 64 * VXC_MIB);
    assert_true(vxc_machine_memory() < UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_parts_are_no_more_than_the_memory),
        cmocka_unit_test(little_memory_still_takes_the_largest_message),
        cmocka_unit_test(much_memory_has_the_usual_bounds),
        cmocka_unit_test_setup_teardown(without_groups_there_is_no_limit, make_root, remove_root),
        cmocka_unit_test_setup_teardown(the_lowest_limit_of_the_groups_around_counts, make_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(a_container_sees_its_own_group_as_the_root, make_root,
                                        remove_root),
        cmocka_unit_test_setup_teardown(limits_of_version_1_count_too, make_root, remove_root),
        cmocka_unit_test(the_machine_has_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
