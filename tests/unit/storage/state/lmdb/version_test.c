/* An unsupported LMDB is rejected before it touches a file. */
#include "unit/storage/lmdb_fixture.h"

static const struct release {
    int major, minor, patch;
    bool supported;
} releases[] = {
    {0, 9, 24, false}, {0, 9, 30, false}, {0, 9, 31, true},  {0, 9, 36, true},
    {0, 9, 70, false}, {1, 0, 2, false},  {1, 9, 31, false},
};

static const struct release *loaded;

__typeof__(mdb_version) __wrap_mdb_version;

char *__wrap_mdb_version(int *major, int *minor, int *patch)
{
    *major = loaded->major;
    *minor = loaded->minor;
    *patch = loaded->patch;
    return NULL;
}

static void only_a_supported_lmdb_version_opens_a_state(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof releases / sizeof releases[0]; i++) {
        char *directory = make_folder();
        struct vxc_error err = {0, ""};
        struct vxc_store *store = NULL;
        char path[PATH_SIZE];
        char name[64];

        loaded = &releases[i];
        (void)snprintf(name, sizeof name, "LMDB %d.%d.%d ", loaded->major, loaded->minor,
                       loaded->patch);
        join_path(path, directory, "state");
        assert_int_equal(vxc_store_open(path, &(struct vxc_store_options){0}, &store, &err),
                         loaded->supported ? 0 : VXC_EUNSUPPORTED);
        assert_true(loaded->supported || strstr(err.text, name) != NULL);
        assert_int_equal(access(path, F_OK) == 0, loaded->supported);
        vxc_store_close(store);
        remove_folder_of_test(directory);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_supported_lmdb_version_opens_a_state),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
