#include "base/system/memory_limit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define CGROUP "proc/self/cgroup"
#define V1     "/sys/fs/cgroup/memory"
#define V2     "/sys/fs/cgroup"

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

/* `source` is the path below the root. */
static struct vxc_memory_limit expect(uint64_t mib, const char *source)
{
    const struct vxc_memory_limit limit = vxc_memory_limit_read(root, 0);

    assert_int_equal(limit.bytes, mib << 20);
    assert_string_equal(limit.source + strlen(root), source);
    return limit;
}

static int make_root(void **state)
{
    (void)state;
    (void)snprintf(root, sizeof root, "/tmp/vxc-machine-XXXXXX");
    assert_non_null(mkdtemp(root));
    put("proc/meminfo", "MemTotal:     524288 kB\nAnonPages:  3072 kB\nMapped:  2048 kB\n"
                        "Shmem:  1024 kB\nShmemHugePages:  8192 kB\n");
    return 0;
}

static int remove_root(void **state)
{
    char command[100];

    (void)state;
    (void)snprintf(command, sizeof command, "rm -r '%s'", root);
    return system(command);
}

static void without_cgroups_the_limit_is_the_physical_memory(void **state)
{
    const struct vxc_memory_limit limit = expect(512, "/proc/meminfo");

    (void)state;
    assert_int_equal(limit.anonymous_bytes, 4 << 20);
    assert_int_equal(limit.mapped_bytes, 2 << 20);
    put(CGROUP, "0::/\n");
    assert_false(expect(512, "/proc/meminfo").may_be_hidden);
    put(CGROUP, "nothing that is known\n\n:\n::\n");
    expect(512, "/proc/meminfo");
}

static void the_lowest_limit_of_all_parents_applies(void **state)
{
    (void)state;
    put(CGROUP, "0::/pods/one/vxcd\n");
    put(V2 "/pods/one/vxcd/memory.max", "max\n");
    put(V2 "/pods/memory.max", "4294967296\n");
    expect(512, "/proc/meminfo");
    put(V2 "/pods/one/memory.max", "268435456\n");
    expect(256, V2 "/pods/one/memory.max");
    put(V2 "/pods/one/vxcd/memory.max", "134217728\n");
    put(V2 "/pods/one/vxcd/memory.high", "max\n");
    expect(128, V2 "/pods/one/vxcd/memory.max");
    put(V2 "/pods/memory.high", "104857600\n");
    expect(100, V2 "/pods/memory.high");
}

static void usage_is_read_from_the_cgroup_that_sets_the_limit(void **state)
{
    (void)state;
    put(CGROUP, "0::/pod/vxcd\n");
    put(V2 "/pod/memory.max", "268435456\n");
    put(V2 "/pod/memory.stat", "anon 100\nanon_thp 7\nshmem 20\nfile_mapped 3\n");
    put(V2 "/pod/vxcd/memory.stat", "anon 1\n");
    const struct vxc_memory_limit limit = expect(256, V2 "/pod/memory.max");

    assert_int_equal(limit.anonymous_bytes, 120);
    assert_int_equal(limit.mapped_bytes, 3);
}

static void
a_container_without_a_visible_limit_is_flagged_as_possibly_limited_by_a_parent(void **state)
{
    (void)state;
    put(CGROUP, "0::/\n");
    put(V2 "/cgroup.type", "domain\n");
    put(V2 "/memory.max", "max\n");
    assert_true(expect(512, "/proc/meminfo").may_be_hidden);
    put(V2 "/memory.max", "268435456\n");
    assert_false(expect(256, V2 "/memory.max").may_be_hidden);
}

static void cgroup_v1_limits_apply(void **state)
{
    (void)state;
    put(CGROUP, "5:cpu,cpuacct:/a\n4:blkio,memory:/a/b\n0::/\n");
    put(V1 "/a/memory.limit_in_bytes", "268435456\n");
    put(V1 "/a/b/memory.limit_in_bytes", "9223372036854771712\n");
    put(V1 "/a/b/memory.stat", "hierarchical_memory_limit 268435456\n");
    expect(256, V1 "/a/memory.limit_in_bytes");
}

static void cgroup_v1_reports_the_limit_of_a_hidden_parent(void **state)
{
    (void)state;
    put(CGROUP, "4:memory:/ecs/task/container\n");
    put(V1 "/memory.limit_in_bytes", "9223372036854771712\n");
    put(V1 "/memory.stat", "rss 1\nhierarchical_memory_limit 167772160\ntotal_rss 100\n"
                           "total_rss_huge 7\ntotal_shmem 20\ntotal_mapped_file 3\n");
    const struct vxc_memory_limit limit = expect(160, V1 "/memory.stat");

    assert_false(limit.may_be_hidden);
    assert_int_equal(limit.anonymous_bytes, 120);
    assert_int_equal(limit.mapped_bytes, 3);
}

static void this_process_has_a_limit(void **state)
{
    (void)state;
    assert_in_range(vxc_memory_limit_get().bytes, 64 << 20, UINT64_MAX - 1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, make_root, remove_root)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(without_cgroups_the_limit_is_the_physical_memory),
        CASE(the_lowest_limit_of_all_parents_applies),
        CASE(usage_is_read_from_the_cgroup_that_sets_the_limit),
        CASE(a_container_without_a_visible_limit_is_flagged_as_possibly_limited_by_a_parent),
        CASE(cgroup_v1_limits_apply),
        CASE(cgroup_v1_reports_the_limit_of_a_hidden_parent),
        cmocka_unit_test(this_process_has_a_limit),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
