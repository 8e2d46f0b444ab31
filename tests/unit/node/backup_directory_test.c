/* The folder of the backups: which files are ours, and which of them stay. */
#include "node/backup/directory.h"
#include "storage/image/image.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

enum { HOUR = 3600 * 1000, FIRST = 10 * HOUR };

struct fixture {
    char path[64];
    char state[80];
    struct vxc_store *store;
    struct vxc_backup_dir folder;
    struct vxc_error err;
};

static void init(struct fixture *f)
{
    const struct vxc_store_options options = {.synchronous = true};

    memset(f, 0, sizeof *f);
    (void)snprintf(f->path, sizeof f->path, "/tmp/vxc-folder.XXXXXX");
    assert_non_null(mkdtemp(f->path));
    (void)snprintf(f->state, sizeof f->state, "%s/state", f->path);
    assert_int_equal(vxc_store_open(f->state, &options, &f->store, &f->err), 0);
    f->folder =
        (struct vxc_backup_dir){.path = f->path, .cluster_id = {0xab, 1, 2, 3, 4}, .lock = -1};
}

static void deinit(struct fixture *f)
{
    char command[128];

    vxc_store_close(f->store);
    (void)snprintf(command, sizeof command, "rm -r '%s'", f->path);
    assert_int_equal(system(command), 0);
}

static void path_of(const struct fixture *f, const char *name, char path[1024])
{
    (void)snprintf(path, 1024, "%s/%s", f->path, name);
}

static bool is_there(const struct fixture *f, const char *name)
{
    char path[1024];

    path_of(f, name, path);
    return access(path, F_OK) == 0;
}

/* An image of the empty state, made in that hour. */
static void save(struct fixture *f, int hour, char name[VXC_BACKUP_NAME_MAX])
{
    struct vxc_image_write_options options = {.compression = VXC_IMAGE_LZ4, .node_id = 7};
    char path[1024];

    memcpy(options.cluster_id, f->folder.cluster_id, sizeof options.cluster_id);
    vxc_backup_dir_write_name(&f->folder, FIRST + (uint64_t)hour * HOUR, 0, name);
    path_of(f, name, path);
    assert_int_equal(vxc_image_write(f->store, path, &options, NULL, NULL, &f->err), 0);
}

static void names_say_time_cluster_and_index(void **state)
{
    const struct vxc_backup_dir folder = {.cluster_id = {0xab, 1, 2, 3}};
    char name[VXC_BACKUP_NAME_MAX];
    struct vxc_backup_file file;

    (void)state;
    vxc_backup_dir_write_name(&folder, 1896055200123, 9187, name);
    assert_string_equal(name, "vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-9187.snap");
    assert_true(vxc_backup_dir_read_name(&folder, name, &file));
    assert_true(file.unix_ms == 1896055200000);
    assert_int_equal(file.index, 9187);
}

static void other_names_are_not_ours(void **state)
{
    static const char *const names[] = {
        "",
        "notes.txt",
        "vxc-2030-01-31T02-00-00Z-cluster-ab010204-index-9187.snap",
        "vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-9187.snap.part",
        "vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-9187.snap.keep",
        "vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-09187.snap",
        "vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-.snap",
        "vxc-2030-13-31T02-00-00Z-cluster-ab010203-index-1.snap",
        "vxc-2030-02-31T02-00-00Z-cluster-ab010203-index-1.snap",
        "VXC-2030-01-31T02-00-00Z-cluster-ab010203-index-1.snap",
        " vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-1.snap",
    };
    const struct vxc_backup_dir folder = {.cluster_id = {0xab, 1, 2, 3}};
    struct vxc_backup_file file;

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (vxc_backup_dir_read_name(&folder, names[i], &file)) {
            fail_msg("\"%s\" is taken for one of ours", names[i]);
        }
    }
}

static void the_newest_whole_ones_stay(void **state)
{
    char names[6][VXC_BACKUP_NAME_MAX];
    char path[1024];
    struct vxc_backup_file newest;
    struct fixture f;

    (void)state;
    init(&f);
    for (int i = 0; i < 6; i++) {
        save(&f, i, names[i]);
    }
    path_of(&f, names[4], path);
    assert_int_equal(truncate(path, 200), 0);
    assert_int_equal(vxc_backup_dir_prune(&f.folder, 3, &f.err), 0);
    assert_false(is_there(&f, names[0]));
    assert_false(is_there(&f, names[1]));
    for (int i = 2; i < 6; i++) {
        assert_true(is_there(&f, names[i]));
    }
    assert_int_equal(vxc_backup_dir_newest(&f.folder, FIRST + 5 * HOUR, &newest, &f.err), 0);
    assert_string_equal(newest.name, names[5]);
    assert_int_equal(newest.node_id, 7);
    assert_int_equal(vxc_backup_dir_newest(&f.folder, FIRST + 4 * HOUR, &newest, &f.err), 0);
    assert_string_equal(newest.name, names[3]); /* one is of tomorrow, and one was cut */
    deinit(&f);
}

static void a_folder_is_taken_once(void **state)
{
    struct vxc_backup_dir other;
    struct fixture f;

    (void)state;
    init(&f);
    other = f.folder;
    assert_int_equal(vxc_backup_dir_take(&f.folder, &f.err), 0);
    assert_int_equal(vxc_backup_dir_take(&other, &f.err), VXC_ELOCKED);
    other.cluster_id[0] = 0; /* another cluster is not concerned */
    assert_int_equal(vxc_backup_dir_take(&other, &f.err), 0);
    vxc_backup_dir_leave(&other);
    vxc_backup_dir_leave(&f.folder);
    assert_int_equal(vxc_backup_dir_take(&f.folder, &f.err), 0);
    vxc_backup_dir_leave(&f.folder);
    deinit(&f);
}

static void what_is_lacking_is_told(void **state)
{
    struct vxc_error err = {0};

    (void)state;
    assert_int_equal(vxc_backup_dir_check_room("/tmp", 0, 0, "it", &err), 0);
    assert_int_equal(vxc_backup_dir_check_room("/tmp", 1ull << 60, 0, "a backup", &err),
                     VXC_ENOSPC);
    assert_non_null(strstr(err.text, "/tmp: no room for a backup: 1152921.5 TB have to be free, "));
    assert_non_null(strstr(err.text, " are lacking"));
    assert_int_equal(vxc_backup_dir_check_room("/tmp/none-there", 0, 0, "it", &err), VXC_ENOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_say_time_cluster_and_index),
        cmocka_unit_test(other_names_are_not_ours),
        cmocka_unit_test(the_newest_whole_ones_stay),
        cmocka_unit_test(a_folder_is_taken_once),
        cmocka_unit_test(what_is_lacking_is_told),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
