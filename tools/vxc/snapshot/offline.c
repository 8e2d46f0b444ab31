/* vxc snapshot save --data: saves a stopped node's state, for example after the loss of its quorum
 * or its machine.
 *
 * The data directory is only read, so it may be a read-only copy. Log entries beyond the state are
 * applied to a temporary copy. A shared lock on the directory keeps nodes from starting there
 * meanwhile.
 */
#include "tools/vxc/snapshot/offline.h"

#include "base/crc.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/system/clock.h"

#include "consensus/engine/configuration.h"
#include "node/site.h"
#include "storage/disk/disk.h"
#include "storage/log/log.h"
#include "storage/snapshot/unnamed.h"
#include "storage/state/store/store.h"
#include "storage/state/verify.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/offline/pending_writes.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    COPY_SIZE = 1024 * 1024, /* bytes per read */
    LOCK_ATTEMPTS_MAX = 50,  /* a killed process holds its lock until its memory is freed */
    LOCK_PAUSE_US = 20000,   /* between attempts to lock */
    NODE_FILE_FORMAT = 2,    /* newest known format of DATA/node */
    NODE_FILE_SIZE_MIN = 24,
    NODE_FILE_SIZE = 40, /* since format 2 */
};

[[nodiscard]] static int fail_errno(struct vxc_offline_save *w, const char *operation,
                                    const char *name)
{
    return vxc_error_set(&w->err, vxc_error_from_errno(errno), "%s%s%s: %s: %s", w->data,
                         *name == '\0' ? "" : "/", name, operation, strerror(errno));
}

static bool has_file(const struct vxc_offline_save *w, const char *name)
{
    return faccessat(w->dir_fd, name, F_OK, 0) == 0;
}

/* ---- lock and identity ---- */

[[nodiscard]] static int fail_locked(struct vxc_offline_save *w)
{
    char text[32] = {0};
    long pid = pread(w->lock_fd, text, sizeof text - 1, 0) > 0 ? strtol(text, NULL, 10) : 0;

    return vxc_error_set(&w->err, VXC_ELOCKED,
                         "%s is in use by a node (pid %ld): stop the node first, or omit --data to "
                         "save from the running node",
                         w->data, pid);
}

[[nodiscard]] static int take_lock(struct vxc_offline_save *w)
{
    w->lock_fd = openat(w->dir_fd, "lock", O_RDONLY | O_CLOEXEC);
    for (int i = 0; w->lock_fd >= 0 && !vxc_try_lock_directory_shared(w->lock_fd); i++) {
        if (i == LOCK_ATTEMPTS_MAX) {
            return fail_locked(w);
        }
        (void)usleep(LOCK_PAUSE_US);
    }
    return w->lock_fd >= 0 || errno == ENOENT ? 0 : fail_errno(w, "open", "lock");
}

/* Returns the read result `rv`, or VXC_ELOCKED if a node may have changed the directory. */
[[nodiscard]] static int release_lock(struct vxc_offline_save *w, int rv)
{
    if (w->lock_fd >= 0) {
        (void)close(w->lock_fd); /* read-only */
        w->lock_fd = -1;
    } else if (has_file(w, "lock")) {
        return vxc_error_set(&w->err, VXC_ELOCKED,
                             "a node started in %s while it was being read: stop the node first, "
                             "or omit --data to save from the running node",
                             w->data);
    }
    return rv;
}

/* A copy of the directory may lack the `node` file. */
int vxc_offline_save_read_identity(struct vxc_offline_save *w)
{
    uint8_t raw[256]; /* newer formats may be longer */
    int fd = openat(w->dir_fd, "node", O_RDONLY | O_CLOEXEC);
    ssize_t size;

    if (fd < 0) {
        return errno == ENOENT ? 0 : fail_errno(w, "open", "node");
    }
    size = read(fd, raw, sizeof raw);
    (void)close(fd); /* opened read-only */
    if (size < NODE_FILE_SIZE_MIN || memcmp(raw, "vxc node", 8) != 0 ||
        vxc_load_u32(raw + size - 4) != vxc_crc32(0, raw, (size_t)size - 4)) {
        return 0; /* corrupt, but the identity is optional here */
    }
    if (vxc_load_u32(raw + 8) > NODE_FILE_FORMAT) {
        return vxc_error_set(&w->err, VXC_EVERSION,
                             "%s was written by a newer version (format %" PRIu32
                             "): use the vxc of that version",
                             w->data, vxc_load_u32(raw + 8));
    }
    w->node_id = vxc_load_u64(raw + 12);
    if (size >= NODE_FILE_SIZE) {
        w->incarnation = vxc_load_u64(raw + 20);
        w->start_count = vxc_load_u64(raw + 28);
    }
    return 0;
}

[[nodiscard]] static int open_data_directory(struct vxc_offline_save *w)
{
    int rv;

    w->dir_fd = open(w->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (w->dir_fd < 0) {
        rv = fail_errno(w, "open", "");
        return errno == ENOENT || errno == ENOTDIR ? VXC_ENOTFOUND : rv;
    }
    if (!has_file(w, "state") && !has_file(w, "log")) {
        return vxc_error_set(
            &w->err, VXC_ENOTFOUND,
            "%s is not a vxcd data directory: it contains neither a state nor a Raft log", w->data);
    }
    return 0;
}

[[nodiscard]] static int lock_data_directory(struct vxc_offline_save *w)
{
    int rv = take_lock(w);

    rv = rv != 0 ? rv : vxc_await_pending_writes(w->data, &w->bar, &w->err);
    rv = rv != 0 ? rv : vxc_offline_save_read_identity(w);
    if (rv == 0 && has_file(w, "install")) {
        rv = vxc_error_set(
            &w->err, VXC_EBUSY,
            "%s: the node stopped while installing a snapshot from another node: start vxcd on "
            "this directory or on a copy to finish the installation, then stop it again",
            w->data);
    }
    return rv;
}

/* ---- the state ---- */

int vxc_offline_save_write_scratch(struct vxc_offline_save *w,
                                   struct vxc_disk_writeback_progress *trickle, uint64_t offset,
                                   struct vxc_slice bytes)
{
    if (vxc_disk_write(w->scratch.fd, offset, bytes.data, bytes.size) == 0 &&
        vxc_disk_trickle_writeback(trickle, w->scratch.fd, offset + bytes.size) == 0) {
        return 0;
    }
    return vxc_error_set(
        &w->err, vxc_error_from_errno(errno),
        "cannot copy the state to %s: %s; set TMPDIR to a directory with more free space",
        w->scratch.parent, strerror(errno));
}

[[nodiscard]] static int copy_bytes(struct vxc_offline_save *w, int from, uint64_t size)
{
    struct vxc_disk_writeback_progress trickle = {0};
    void *piece = vxc_malloc(COPY_SIZE);
    int rv = piece == NULL ? vxc_error_set(&w->err, VXC_ENOMEM, "out of memory") : 0;

    for (uint64_t at = 0; rv == 0 && at < size;) {
        const size_t count = size - at < COPY_SIZE ? (size_t)(size - at) : COPY_SIZE;

        rv = vxc_disk_read(from, at, piece, count) != 0
                 ? fail_errno(w, "read", "state/data.mdb")
                 : vxc_offline_save_write_scratch(w, &trickle, at, vxc_slice(piece, count));
        at += count;
        if (rv == 0 &&
            !w->bar.hooks.on_progress(w->bar.hooks.data, VXC_SNAPSHOT_EXTRACTING, at, size)) {
            rv = vxc_error_set(&w->err, VXC_ECANCELED, "interrupted");
        }
    }
    vxc_free(piece);
    return rv;
}

[[nodiscard]] static int copy_state(struct vxc_offline_save *w, int from)
{
    struct stat status;
    const int rv = vxc_scratch_open(&w->scratch, NULL, &w->err);

    if (rv != 0) {
        return rv;
    }
    return fstat(from, &status) != 0 ? fail_errno(w, "stat", "state/data.mdb")
                                     : copy_bytes(w, from, (uint64_t)status.st_size);
}

/* Returns false if log entries must be applied, or if the output is a stream: the directory stays
 * locked until the snapshot is written, and a stream's reader could stall. Opening through a
 * symbolic link keeps LMDB's lock file out of the directory. */
static bool try_open_state_without_copy(struct vxc_offline_save *w, int fd)
{
    const struct vxc_store_options options = {.read_only = true};
    struct vxc_scratch_state_file link = {.fd = -1};
    char path[PATH_MAX], target[32];

    (void)snprintf(link.directory, sizeof link.directory, "%s/vxc-state.XXXXXX",
                   vxc_temporary_directory());
    if (w->lock_fd < 0 || w->pipe.name != NULL || mkdtemp(link.directory) == NULL) {
        return false;
    }
    (void)snprintf(path, sizeof path, "%s/data.mdb", link.directory);
    (void)snprintf(target, sizeof target, "/proc/self/fd/%d", fd);
    w->is_in_place =
        symlink(target, path) == 0 &&
        vxc_scratch_open_store(&link, &options, &w->store, NULL) == 0 &&
        (w->log == NULL || vxc_log_last_index(w->log) <= vxc_store_meta(w->store)->applied_index);
    vxc_scratch_close(&link);
    if (!w->is_in_place) {
        vxc_store_close(w->store);
        w->store = NULL;
    }
    return w->is_in_place;
}

int vxc_offline_save_open_log(struct vxc_offline_save *w, bool may_omit_trailing)
{
    const struct vxc_log_options options = {.read_only = true,
                                            .may_omit_trailing = may_omit_trailing};
    char *path = vxc_format("%s/log", w->data);
    int rv;

    if (path == NULL) {
        return vxc_error_set(&w->err, VXC_ENOMEM, "out of memory");
    }
    rv = has_file(w, "log") ? vxc_log_open(path, &options, &w->log, &w->err) : 0;
    vxc_free(path);
    return rv;
}

/* Returns VXC_ENOTFOUND if a corrupt state can be rebuilt, because the log starts at index 1. */
[[nodiscard]] static int fall_back_to_log(struct vxc_offline_save *w, int rv)
{
    if (rv != VXC_ECORRUPT || w->log == NULL || vxc_log_last_index(w->log) == 0 ||
        vxc_log_first_index(w->log) != 1) {
        return vxc_error_prefix(&w->err, "%s/state", w->data);
    }
    vxc_cli_print_message(
        w->cli, "%s/state is corrupt; rebuilding the state from the Raft log, which is complete",
        w->data);
    return VXC_ENOTFOUND;
}

[[nodiscard]] static int open_state(struct vxc_offline_save *w)
{
    const struct vxc_store_options options = {.synchronous = true};
    const int fd = openat(w->dir_fd, "state/data.mdb", O_RDONLY | O_CLOEXEC);
    struct vxc_verify_report report;
    int rv = fd < 0 ? fail_errno(w, "open", "state/data.mdb") : 0;

    if (rv == 0) {
        rv = vxc_verify_file_in_child(fd, "data.mdb", NULL, &report, &w->err);
        rv = rv == 0 ? 0 : fall_back_to_log(w, rv);
        rv = rv != 0 || try_open_state_without_copy(w, fd) ? rv : copy_state(w, fd);
        (void)close(fd); /* read-only */
    }
    /* A node that was killed before its first commit has no state, and a complete log. */
    if (rv == VXC_ENOTFOUND && w->scratch.parent == NULL) {
        w->err = (struct vxc_error){0};
        w->scratch.parent = vxc_temporary_directory();
        rv = 0;
    }
    return rv != 0 || w->is_in_place
               ? rv
               : vxc_scratch_open_store(&w->scratch, &options, &w->store, &w->err);
}

[[nodiscard]] static int apply_log_to_state(struct vxc_offline_save *w)
{
    static const uint8_t none[sizeof w->report.cluster_id];
    int rv = vxc_fsm_catch_up(w->store, w->log, NULL, &w->report, &w->err);

    if (rv != 0) {
        return vxc_error_prefix(&w->err, "%s", w->data);
    }
    if (w->report.index == 0 || memcmp(w->report.cluster_id, none, sizeof none) == 0) {
        return vxc_error_set(&w->err, VXC_ENOTFOUND,
                             "%s: nothing to save: this node was never a member of a cluster",
                             w->data);
    }
    return 0;
}

static int build_state_from_directory(struct vxc_offline_save *w)
{
    int rv = lock_data_directory(w);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_offline_save_open_log(w, true);
    if (w->log != NULL && vxc_log_corruption_below_base(w->log) != NULL) {
        vxc_cli_print_message(w->cli, "ignoring the retained Raft log: %s",
                              vxc_log_corruption_below_base(w->log));
    }
    if (rv == VXC_ECORRUPT) {
        vxc_cli_print_message(
            w->cli, "to save the state without the latest writes, use a copy of %s without log/",
            w->data);
    }
    rv = rv != 0 ? rv : open_state(w);
    rv = rv != 0 ? rv : apply_log_to_state(w);
    return w->is_in_place ? rv : release_lock(w, rv);
}

/* ---- writing the snapshot ---- */

static bool should_continue(void *data)
{
    return !vxc_progress_is_canceled(&((struct vxc_offline_save *)data)->bar);
}

static int write_to_pipe(void *data, const void *bytes, size_t size, struct vxc_error *err)
{
    return vxc_snapshot_pipe_write(&((struct vxc_offline_save *)data)->pipe, bytes, size,
                                   should_continue, data, err);
}

[[nodiscard]] static int write_to_stream(struct vxc_offline_save *w,
                                         const struct vxc_snapshot_write_options *options)
{
    const int rv = vxc_snapshot_stream(w->store, (struct vxc_snapshot_sink){w, write_to_pipe},
                                       options, &w->bar.hooks, &w->info, &w->err);

    return rv != 0 ? rv : vxc_snapshot_pipe_end(&w->pipe, &w->bar.hooks, &w->err);
}

[[nodiscard]] static int write_snapshot(struct vxc_offline_save *w)
{
    const struct vxc_clock *clock = vxc_clock_system();
    struct vxc_snapshot_write_options options = {.compression = w->compression,
                                                 .node_id = w->node_id,
                                                 .saved_at_us = clock->wall_us(clock->data)};

    memcpy(options.cluster_id, w->report.cluster_id, sizeof options.cluster_id);
    return w->pipe.name != NULL ? write_to_stream(w, &options)
                                : vxc_snapshot_write(w->store, w->output, &options, &w->bar.hooks,
                                                     &w->info, &w->err);
}

bool vxc_offline_save_warn_fenced(const struct vxc_offline_save *w)
{
    struct vxc_failover_removal fence;

    if (vxc_fence_read(w->data, &fence, NULL) != VXC_OK) {
        return false;
    }
    vxc_cli_warn("%s is fenced: the snapshot has the state of the previous site, without the "
                 "writes of epoch %" PRIu64 " in site %s",
                 w->data, fence.epoch, fence.site);
    return true;
}

/* Reports writes that the snapshot may lack, or that may be uncommitted. */
static void report_snapshot_caveats(const struct vxc_offline_save *w)
{
    struct vxc_configuration members;

    if (w->log == NULL) {
        vxc_cli_print_message(w->cli,
                              "%s has no Raft log: writes after entry %" PRIu64
                              " are missing from the snapshot",
                              w->data, w->info.applied_index);
    } else if (vxc_log_last_index(w->log) < w->report.state_index) {
        vxc_cli_print_message(w->cli,
                              "the Raft log in %s is truncated: it ends at entry %" PRIu64
                              ", which is older than the state",
                              w->data, vxc_log_last_index(w->log));
    }
    if (!vxc_offline_save_warn_fenced(w) &&
        vxc_configuration_decode(vxc_slice(w->info.configuration, w->info.configuration_size),
                                 &members) == 0 &&
        vxc_configuration_voters(&members) > 1) {
        vxc_cli_print_message(
            w->cli,
            "the snapshot contains all of this node's entries, up to entry %" PRIu64
            " of term %" PRIu64 "; the last ones may not have been committed by a quorum",
            w->info.applied_index, w->info.applied_term);
        vxc_cli_print_message(w->cli,
                              "if other nodes survived, save a snapshot from each and restore the "
                              "one with the highest term, then the highest entry");
    }
}

/* ---- the command ---- */

static void close_all(struct vxc_offline_save *w)
{
    vxc_snapshot_pipe_close(&w->pipe);
    vxc_store_close(w->store);
    vxc_log_close(w->log);
    vxc_scratch_close(&w->scratch);
    if (w->lock_fd >= 0) {
        (void)close(w->lock_fd); /* releases the lock */
    }
    if (w->dir_fd >= 0) {
        (void)close(w->dir_fd); /* opened read-only */
    }
}

int vxc_offline_save_run(struct vxc_offline_save *w)
{
    struct vxc_cli *cli = w->cli;
    int rv = vxc_snapshot_pipe_open(cli, w->output, &w->pipe);

    w->data = cli->value[VXC_OPTION_DATA];
    w->dir_fd = w->lock_fd = w->scratch.fd = -1;
    rv = rv != 0 ? rv : vxc_progress_begin(cli, &w->bar);
    if (rv != 0) {
        vxc_snapshot_pipe_close(&w->pipe);
        return rv;
    }
    rv = open_data_directory(w);
    rv = rv != 0 ? rv : w->build(w);
    rv = rv != 0 ? rv : write_snapshot(w);
    vxc_progress_end(&w->bar);
    if (rv == 0) {
        vxc_cli_print_message(cli, "%s: %" PRIu64 " bytes, index %" PRIu64,
                              w->pipe.name != NULL ? w->pipe.name : w->output, w->info.file_bytes,
                              w->info.applied_index);
        w->show(w);
    } else if (w->pipe.name != NULL && rv == VXC_ECLOSED) {
        rv = vxc_cli_fail(cli, VXC_EXIT_SIGNAL + SIGPIPE, "%s", w->err.text);
    } else {
        rv = vxc_snapshot_fail(cli, &w->bar, rv, &w->err);
    }
    close_all(w);
    return rv;
}

int vxc_run_snapshot_save_offline(struct vxc_cli *cli, enum vxc_snapshot_codec compression)
{
    return vxc_offline_save_run(&(struct vxc_offline_save){.cli = cli,
                                                           .output = cli->argv[0],
                                                           .compression = compression,
                                                           .build = build_state_from_directory,
                                                           .show = report_snapshot_caveats});
}
