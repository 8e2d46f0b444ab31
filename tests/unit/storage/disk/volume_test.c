/* File systems: which may hold a state, and what one without holes says of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "storage/disk/disk.h"
#include "storage/disk/volume.h"

/* A file system that knows nothing of holes: data until the end, in every file. */
static bool without_holes;

off_t __real_lseek(int fd, off_t offset, int whence);
off_t __wrap_lseek(int fd, off_t offset, int whence);
off_t __wrap_lseek(int fd, off_t offset, int whence)
{
    return without_holes && whence == SEEK_HOLE ? __real_lseek(fd, 0, SEEK_END)
                                                : __real_lseek(fd, offset, whence);
}

static void file_system_types_are_classified_as_local_remote_or_doubtful(void **state)
{
    static const struct {
        const char *type;
        enum vxc_volume volume;
    } types[] = {
        {"ext4", VXC_VOLUME_LOCAL},
        {"xfs", VXC_VOLUME_LOCAL},
        {"btrfs", VXC_VOLUME_LOCAL},
        {"zfs", VXC_VOLUME_LOCAL},
        {"overlay", VXC_VOLUME_LOCAL},
        {"tmpfs", VXC_VOLUME_LOCAL},
        {"fuseblk", VXC_VOLUME_LOCAL},
        {"fuse.fuse-overlayfs", VXC_VOLUME_LOCAL},
        {"", VXC_VOLUME_LOCAL},
        {"nfs", VXC_VOLUME_REMOTE},
        {"nfs4", VXC_VOLUME_REMOTE},
        {"cifs", VXC_VOLUME_REMOTE},
        {"smb3", VXC_VOLUME_REMOTE},
        {"fuse.sshfs", VXC_VOLUME_REMOTE},
        {"fuse.s3fs", VXC_VOLUME_REMOTE},
        {"9p", VXC_VOLUME_DOUBTFUL},
        {"virtiofs", VXC_VOLUME_DOUBTFUL},
        {"fuse", VXC_VOLUME_DOUBTFUL},
        {"fuse.bindfs", VXC_VOLUME_DOUBTFUL},
        {"ceph", VXC_VOLUME_DOUBTFUL},
    };

    (void)state;
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (vxc_volume_classify(types[i].type) != types[i].volume) {
            fail_msg("%s is misjudged", types[i].type);
        }
    }
}

static void the_file_system_type_of_a_local_file_is_detected(void **state)
{
    char type[VXC_VOLUME_TYPE_SIZE];
    FILE *file = fopen("/proc/self/stat", "re");

    (void)state;
    assert_non_null(file);
    assert_int_equal(vxc_volume_of(fileno(file), type), VXC_VOLUME_LOCAL);
    assert_string_equal(type, "proc");
    assert_int_equal(vxc_volume_check(fileno(file), "/proc", NULL), 0);
    (void)fclose(file);
}

static void next_hole_never_reports_unwritten_blocks_as_written(void **state)
{
    enum { SIZE = 1024 * 1024, WRITTEN = 256 * 1024 };
    FILE *file = tmpfile();
    const int fd = fileno(file);

    (void)state;
    assert_int_equal(ftruncate(fd, SIZE), 0);
    for (int round = 0; round < 2; round++) {
        without_holes = round == 1;
        assert_int_equal(vxc_disk_next_hole(fd, 0, SIZE), 0);
        assert_int_equal(vxc_disk_next_hole(fd, 4096, SIZE), 4096);
    }
    assert_int_equal(vxc_disk_zero(fd, 0, WRITTEN), 0);
    assert_int_equal(fsync(fd), 0);
    without_holes = false;
    assert_in_range(vxc_disk_next_hole(fd, 0, SIZE), 0, WRITTEN);
    without_holes = true;
    assert_int_equal(vxc_disk_next_hole(fd, 0, SIZE), 0); /* it cannot be told: zeros once more */
    assert_int_equal(vxc_disk_zero(fd, 0, SIZE), 0);
    assert_int_equal(fsync(fd), 0);
    assert_int_equal(vxc_disk_next_hole(fd, 0, SIZE), SIZE);
    (void)fclose(file);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(file_system_types_are_classified_as_local_remote_or_doubtful),
        cmocka_unit_test(the_file_system_type_of_a_local_file_is_detected),
        cmocka_unit_test(next_hole_never_reports_unwritten_blocks_as_written),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
