/* The size of a writer's map. integration.gvisor runs nodes in a real sandbox. */
#include "unit/storage/lmdb_fixture.h"

#include <sys/utsname.h>

#include "storage/state/lmdb/env.h"

#define GIB (1ull << 30)

static const char linux_version[] = "#1 SMP PREEMPT_DYNAMIC Debian 6.1.140-1 (2025-05-22)";
static const char gvisor_version[] = "#1 SMP Sun Jan 10 15:06:54 PST 2016";
static const char *version = linux_version;

__typeof__(uname) __wrap_uname;

int __wrap_uname(struct utsname *name)
{
    *name = (struct utsname){0};
    (void)snprintf(name->version, sizeof name->version, "%s", version);
    return 0;
}

static uint64_t mapped_bytes(const char *kernel, uint64_t file_size, uint64_t map_size)
{
    char *directory = make_folder();
    char path[PATH_SIZE];
    char file[PATH_SIZE];
    MDB_envinfo info;
    MDB_env *env;
    int pid;

    version = kernel;
    create_state(path, directory, 4096);
    join_path(file, path, "data.mdb");
    assert_int_equal(truncate(file, (off_t)file_size), 0);
    assert_lmdb(vxc_lmdb_open(path, MDB_NOTLS, map_size, &env, &pid));
    assert_lmdb(mdb_env_info(env, &info));
    vxc_lmdb_close(env, pid);
    remove_folder_of_test(directory);
    return info.me_mapsize;
}

static void on_linux_the_full_lmdb_map_size_is_mapped(void **state)
{
    (void)state;
    assert_int_equal(mapped_bytes(linux_version, GIB, VXC_LMDB_MAP_SIZE), VXC_LMDB_MAP_SIZE);
}

static void on_gvisor_the_lmdb_map_is_smaller_and_scales_with_the_file_size(void **state)
{
    (void)state;
    assert_int_equal(mapped_bytes(gvisor_version, GIB, VXC_LMDB_MAP_SIZE), 16 * GIB);
    assert_int_equal(mapped_bytes(gvisor_version, 20 * GIB, VXC_LMDB_MAP_SIZE), 40 * GIB);
    assert_int_equal(mapped_bytes(gvisor_version, GIB, 4 * GIB), 4 * GIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(on_linux_the_full_lmdb_map_size_is_mapped),
        cmocka_unit_test(on_gvisor_the_lmdb_map_is_smaller_and_scales_with_the_file_size),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
