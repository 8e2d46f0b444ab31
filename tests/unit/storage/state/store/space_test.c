/* Free pages and compaction on a full disk, at each page size. */
#include "unit/storage/lmdb_fixture.h"

#include <poll.h>
#include <sched.h>
#include <sys/mount.h>

#include "storage/disk/capacity.h"

enum { VALUES = 24, RESERVE = 16 * VXC_MIB }; /* values of 1 MiB */

static struct {
    char *directory;
    char path[PATH_SIZE];
    struct vxc_store *store;
} f;

static struct vxc_store_space space(void)
{
    struct vxc_store_space result;

    assert_true(vxc_store_space(f.store, &result));
    return result;
}

static uint64_t compactions(void)
{
    struct vxc_store_stats stats;

    vxc_store_stats(f.store, &stats);
    return stats.compactions_total;
}

static void fill_disk(uint64_t left)
{
    char path[PATH_SIZE];
    int fd;

    join_path(path, f.directory, "other");
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_int_equal(
        posix_fallocate(fd, 0, (off_t)(vxc_capacity_of_file_system(f.directory).free - left)), 0);
    assert_int_equal(close(fd), 0);
}

/* Each value is deleted by its own commit, and so gets its own record in the free list. */
static void init_emptied(uint32_t page_size)
{
    f.directory = make_folder();
    assert_int_equal(mount("vxc", f.directory, "tmpfs", 0, "size=80m"), 0);
    create_state(f.path, f.directory, page_size);
    f.store = open_state(f.path,
                         (struct vxc_store_options){.reserve_bytes = RESERVE, .synchronous = true});
    for (size_t i = 0; i < 8; i++) { /* free pages for the B-trees, in front of the values */
        commit_value(f.store, VALUES, 1 + i % 2 * 4 * page_size);
    }
    for (uint64_t i = 0; i < VALUES; i++) {
        commit_value(f.store, i, VXC_MIB);
    }
    for (uint64_t i = 0; i <= VALUES; i++) {
        commit_value(f.store, i, 0);
    }
    fill_disk(0);
}

static void deinit(void)
{
    struct vxc_verify_report report;

    vxc_store_close(f.store);
    assert_int_equal(vxc_verify_state(f.path, &report, NULL), 0);
    assert_int_equal(umount(f.directory), 0);
    remove_folder_of_test(f.directory);
}

static void pages_freed_by_several_commits_form_one_contiguous_run(void **state)
{
    (void)state;
    for (size_t i = 0; i < PAGE_SIZES; i++) {
        struct vxc_store_space before;

        init_emptied(page_size_at(i));
        before = space();
        assert_in_range(before.contiguous, VALUES / 2 * VXC_MIB, before.reusable);
        commit_value(f.store, 0, before.contiguous - VXC_MIB);
        assert_int_equal(space().preallocated, before.preallocated);
        deinit();
    }
}

static void expect_compaction(uint32_t page_size, bool at_open)
{
    init_emptied(page_size);
    vxc_store_close(f.store);
    if (at_open) {
        fill_disk(VALUES * VXC_MIB); /* most of the log's claim, but too little for a copy */
    }
    f.store = open_state(
        f.path, (struct vxc_store_options){.reserve_bytes = RESERVE, .compact_at_open = at_open});
    vxc_store_set_keep_free_bytes(f.store, 0);
    for (const time_t start_s = test_now_s(); !at_open && compactions() == 0;
         test_check_hang(start_s)) {
        const struct vxc_store_space now = space();

        assert_true(now.reusable + now.disk_free >= (uint64_t)(VALUES - 1) * VXC_MIB);
        (void)poll(NULL, 0, 1);
        (void)vxc_store_collect_finished_commit(f.store);
    }
    assert_int_equal(compactions(), 1);
    assert_int_equal(space().preallocated, RESERVE);
    assert_true(space().disk_free >= (uint64_t)(VALUES - 1) * VXC_MIB);
    deinit();
}

static void an_emptied_state_on_a_full_disk_is_compacted_at_open(void **state)
{
    (void)state;
    for (size_t i = 0; i < PAGE_SIZES; i++) {
        expect_compaction(page_size_at(i), true);
    }
}

static void compaction_is_skipped_if_the_state_would_lose_its_only_free_pages(void **state)
{
    (void)state;
    init_emptied(4096);
    vxc_store_close(f.store);
    f.store = open_state(
        f.path, (struct vxc_store_options){.reserve_bytes = RESERVE, .compact_at_open = true});
    assert_int_equal(compactions(), 0);
    assert_true(space().reusable >= (uint64_t)(VALUES - 1) * VXC_MIB);
    deinit();
}

static void an_emptied_state_on_a_full_disk_is_compacted_when_idle(void **state)
{
    (void)state;
    expect_compaction(4096, false);
}

static void the_store_reports_the_page_size_that_its_file_was_created_with(void **state)
{
    (void)state;
    for (size_t i = 0; i < PAGE_SIZES; i++) {
        f.directory = make_folder();
        create_state(f.path, f.directory, page_size_at(i));
        f.store = open_state(f.path, (struct vxc_store_options){.reserve_bytes = VXC_MIB});
        assert_int_equal(vxc_store_page_size(f.store), page_size_at(i));
        assert_int_equal(space().page_size, page_size_at(i));
        vxc_store_close(f.store);
        remove_folder_of_test(f.directory);
    }
}

static int unshare_mounts(void **state)
{
    (void)state;
    return unshare(CLONE_NEWNS) != 0 || mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_store_reports_the_page_size_that_its_file_was_created_with),
    };
    const struct CMUnitTest system_tests[] = {
        cmocka_unit_test(pages_freed_by_several_commits_form_one_contiguous_run),
        cmocka_unit_test(an_emptied_state_on_a_full_disk_is_compacted_at_open),
        cmocka_unit_test(an_emptied_state_on_a_full_disk_is_compacted_when_idle),
        cmocka_unit_test(compaction_is_skipped_if_the_state_would_lose_its_only_free_pages),
    };

    return test_is_system(argc, argv) ? cmocka_run_group_tests(system_tests, unshare_mounts, NULL)
                                      : cmocka_run_group_tests(tests, NULL, NULL);
}
