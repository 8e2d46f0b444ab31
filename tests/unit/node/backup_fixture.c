#include "backup_fixture.h"

#include "lib/commit.h"

#include <fcntl.h>
#include <unistd.h>

enum { IN_FIRST_CHUNK = 140 }; /* an offset after the header and the head of the chunk */

void init(struct fixture *f)
{
    const struct vxc_store_options options = {.synchronous = true};
    char state[256];

    *f = (struct fixture){.history = {.cluster_id = {0xab, 1, 2, 3, 4}},
                          .writer = {.compression = VXC_SNAPSHOT_CODEC_LZ4,
                                     .node_id = NODE_ID,
                                     .origin = vxc_snapshot_origin_from_incarnation(INCARNATION)}};
    test_directory(f->path, sizeof f->path, "backup");
    (void)snprintf(state, sizeof state, "%s/state", f->path);
    assert_int_equal(vxc_store_open(state, &options, &f->store, &f->err), 0);
    assert_int_equal(vxc_backup_history_add_member(&f->history, NODE_ID, INCARNATION), 0);
    memcpy(f->writer.cluster_id, f->history.cluster_id, sizeof f->writer.cluster_id);
    f->dir = (struct vxc_backup_dir){.path = f->path, .history = &f->history, .lock_fd = -1};
}

void deinit(struct fixture *f)
{
    char command[256];

    vxc_store_close(f->store);
    vxc_backup_history_free(&f->history);
    (void)snprintf(command, sizeof command, "rm -r '%s'", f->path);
    assert_int_equal(system(command), 0);
}

void save(struct fixture *f, uint64_t unix_ms, uint64_t index, char name[VXC_BACKUP_NAME_MAX])
{
    struct vxc_store_meta meta = *vxc_store_meta(f->store);
    char path[512];

    if (meta.applied_index != index) {
        meta.applied_index = index;
        commit_array(f->store, NULL, 0, &meta);
        assert_true(vxc_store_collect_finished_commit(f->store));
    }
    vxc_backup_dir_format_name(&f->dir, unix_ms, index, name);
    (void)snprintf(path, sizeof path, "%s/%s", f->path, name);
    assert_int_equal(vxc_snapshot_write(f->store, path, &f->writer, NULL, NULL, &f->err), 0);
}

static int open_backup(const struct fixture *f, const char *name)
{
    char path[512];
    int fd;

    (void)snprintf(path, sizeof path, "%s/%s", f->path, name);
    fd = open(path, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    return fd;
}

void truncate_backup(const struct fixture *f, const char *name)
{
    const int fd = open_backup(f, name);

    assert_int_equal(ftruncate(fd, IN_FIRST_CHUNK), 0);
    assert_int_equal(close(fd), 0);
}

void corrupt_backup(const struct fixture *f, const char *name)
{
    const int fd = open_backup(f, name);
    uint8_t byte = 0;

    assert_int_equal(pread(fd, &byte, 1, IN_FIRST_CHUNK), 1);
    byte ^= 1;
    assert_int_equal(pwrite(fd, &byte, 1, IN_FIRST_CHUNK), 1);
    assert_int_equal(close(fd), 0);
}
