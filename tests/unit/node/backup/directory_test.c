/* The backup directory: names, the newest backup, the lock and free space. */
#include "unit/node/backup_fixture.h"

#include <sys/wait.h>
#include <unistd.h>

static const struct vxc_backup_history named = {.cluster_id = {0xab, 1, 2, 3}};

static void file_names_encode_time_cluster_and_index(void **state)
{
    const struct vxc_backup_dir folder = {.history = &named};
    char name[VXC_BACKUP_NAME_MAX];
    struct vxc_backup_file file;

    (void)state;
    vxc_backup_dir_format_name(&folder, 1896055200123, 9187, name);
    assert_string_equal(name, "vxc-2030-01-31T02-00-00Z-cluster-ab010203-index-9187.snap");
    assert_true(vxc_backup_dir_parse_name(&folder, name, &file));
    assert_true(file.unix_ms == 1896055200000);
    assert_int_equal(file.index, 9187);
}

static void foreign_and_malformed_file_names_are_not_recognized(void **state)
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
    const struct vxc_backup_dir folder = {.history = &named};
    struct vxc_backup_file file;

    (void)state;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (vxc_backup_dir_parse_name(&folder, names[i], &file)) {
            fail_msg("\"%s\" is taken for one of ours", names[i]);
        }
    }
}

static void the_newest_backup_excludes_truncated_foreign_and_future_files(void **state)
{
    char names[4][VXC_BACKUP_NAME_MAX];
    struct vxc_backup_file newest;
    struct fixture f;

    (void)state;
    init(&f);
    save(&f, MONDAY, 1, names[0]);
    save(&f, MONDAY + HOUR, 2, names[1]);
    truncate_backup(&f, names[1]);
    save(&f, MONDAY + DAY, 3, names[2]);
    f.writer.origin++;
    save(&f, MONDAY + 2 * HOUR, 4, names[3]);
    assert_int_equal(vxc_backup_dir_find_newest(&f.dir, MONDAY + DAY, &newest, &f.err), 0);
    assert_string_equal(newest.name, names[2]);
    assert_int_equal(newest.node_id, NODE_ID);
    assert_int_equal(vxc_backup_dir_find_newest(&f.dir, MONDAY + 3 * HOUR, &newest, &f.err), 0);
    assert_string_equal(newest.name, names[0]);
    deinit(&f);
}

static void the_directory_lock_is_exclusive_per_cluster(void **state)
{
    const struct vxc_backup_history another = {.cluster_id = {0xcd}};
    struct vxc_backup_dir other;
    struct fixture f;

    (void)state;
    init(&f);
    other = f.dir;
    assert_int_equal(vxc_backup_dir_lock(&f.dir, &f.err), 0);
    assert_int_equal(vxc_backup_dir_lock(&other, &f.err), VXC_ELOCKED);
    other.history = &another; /* another cluster is not concerned */
    assert_int_equal(vxc_backup_dir_lock(&other, &f.err), 0);
    vxc_backup_dir_unlock(&other);
    vxc_backup_dir_unlock(&f.dir);
    assert_int_equal(vxc_backup_dir_lock(&f.dir, &f.err), 0);
    vxc_backup_dir_unlock(&f.dir);
    deinit(&f);
}

static void a_forked_child_does_not_keep_the_lock(void **state)
{
    struct fixture f;
    int alive[2];
    pid_t child;
    int rv;

    (void)state;
    init(&f);
    assert_int_equal(pipe(alive), 0);
    assert_int_equal(vxc_backup_dir_lock(&f.dir, &f.err), 0);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        char byte;

        (void)close(alive[1]);
        _exit((int)read(alive[0], &byte, 1));
    }
    vxc_backup_dir_unlock(&f.dir);
    rv = vxc_backup_dir_lock(&f.dir, &f.err);
    (void)close(alive[0]);
    (void)close(alive[1]);
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_int_equal(rv, 0);
    vxc_backup_dir_unlock(&f.dir);
    deinit(&f);
}

static void the_space_check_reports_the_required_and_missing_space(void **state)
{
    struct vxc_error err = {0};

    (void)state;
    assert_int_equal(vxc_backup_dir_check_space("/tmp", 0, 0, "it", &err), 0);
    assert_int_equal(vxc_backup_dir_check_space("/tmp", 1ull << 60, 0, "a backup", &err),
                     VXC_ENOSPC);
    assert_non_null(
        strstr(err.text, "/tmp: not enough disk space for a backup: 1152921.5 TB required, "));
    assert_non_null(strstr(err.text, " missing"));
    assert_int_equal(vxc_backup_dir_check_space("/tmp/none-there", 0, 0, "it", &err),
                     VXC_ENOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(file_names_encode_time_cluster_and_index),
        cmocka_unit_test(foreign_and_malformed_file_names_are_not_recognized),
        cmocka_unit_test(the_newest_backup_excludes_truncated_foreign_and_future_files),
        cmocka_unit_test(the_directory_lock_is_exclusive_per_cluster),
        cmocka_unit_test(a_forked_child_does_not_keep_the_lock),
        cmocka_unit_test(the_space_check_reports_the_required_and_missing_space),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
