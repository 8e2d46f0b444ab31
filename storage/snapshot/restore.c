/* Creates a new data directory from a snapshot.
 *
 * The order matters: `state/` is created first and `node` last, and vxcd refuses a directory with a
 * state but no `node`. A killed restore therefore starts neither as an empty node nor with half a
 * state. A restore that fails, even by a fatal memory or disk error, leaves the directory as it
 * was.
 */
#include "storage/snapshot/snapshot.h"

#include "base/check.h"
#include "base/memory.h"
#include "storage/disk/disk.h"
#include "storage/log/log.h"
#include "storage/log/vote.h"
#include "storage/snapshot/chown.h"
#include "storage/snapshot/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define IDENTITY_DIRECTORY "restoring" /* where the hook writes `node` */

struct restore_context {
    struct vxc_snapshot_reader *reader; /* borrowed, like `directory`, `hooks` and `progress` */
    const char *directory;
    uint64_t node_id;
    const struct vxc_snapshot_restore_hooks *hooks;
    const struct vxc_snapshot_progress *progress;
    int fd; /* of `directory` */
    bool created;
    char *state, *log, *vote, *identity; /* paths within `directory` */
    /* The log's base, taken from the edited state. */
    struct vxc_log_base base;
    struct vxc_buffer configuration;
    struct vxc_restore_entry *restore_entry; /* from the hook; NULL = the log is empty */
};

/* Returns NULL if out of memory. */
static char *path_of(const struct restore_context *r, const char *name)
{
    return vxc_format("%s/%s", r->directory, name);
}

[[nodiscard]] static int io_error(struct vxc_error *err, const char *action, const char *path)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s: %s: %s", path, action,
                         strerror(errno));
}

/* ---- the state ---- */

[[nodiscard]] static int unpack(struct restore_context *r, const char *state, struct vxc_error *err)
{
    int fd;
    int rv;

    if (vxc_disk_open_directory(state, true, &fd) != 0) {
        return io_error(err, "create directory", state);
    }
    rv = vxc_snapshot_unpack_state(r->reader, fd, state, false, r->progress, err);
    (void)close(fd);
    return rv != 0 ? rv : vxc_snapshot_verify_state(state, &r->reader->info, r->progress, err);
}

[[nodiscard]] static int set_log_base_from_state(struct restore_context *r,
                                                 const struct vxc_store_meta *meta,
                                                 struct vxc_error *err)
{
    /* the hook must leave a state that ends with a complete entry */
    vxc_check(meta->applied_index > 0);
    vxc_check(meta->applied_term > 0);
    vxc_check(meta->applied_position == 0);
    vxc_check(meta->configuration.size > 0);
    if (vxc_buffer_append(&r->configuration, meta->configuration.data, meta->configuration.size) !=
        0) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    r->base = (struct vxc_log_base){
        .index = meta->applied_index,
        .term = meta->applied_term,
        .configuration_index = meta->configuration_index,
        .configuration = vxc_buffer_slice(&r->configuration),
    };
    return 0;
}

[[nodiscard]] static int edit_state(struct restore_context *r, const char *state,
                                    struct vxc_error *err)
{
    const struct vxc_store_options options = {.synchronous = true};
    struct vxc_store_stats stats;
    struct vxc_store *store;
    int rv = vxc_store_open(state, &options, &store, err);

    if (rv != 0) {
        return rv;
    }
    rv = r->hooks->edit_state(r->hooks->data, store, &r->reader->info, err);
    rv = rv != 0 ? rv : set_log_base_from_state(r, vxc_store_meta(store), err);
    if (rv == 0) {
        vxc_store_sync(store);
        vxc_store_wait(store);
        vxc_store_stats(store, &stats);
        vxc_check(stats.synced_index == r->base.index);
    }
    vxc_store_close(store);
    return rv;
}

/* ---- log, vote, node ---- */

[[nodiscard]] static int create_log(struct restore_context *r, const char *path,
                                    struct vxc_error *err)
{
    const struct vxc_log_options options =
        vxc_log_options_of_node(r->directory, r->node_id, VXC_LOG_IO_THREAD);
    struct vxc_log *log;
    int rv = vxc_log_open(path, &options, &log, err);

    if (rv != 0) {
        return rv;
    }
    rv = vxc_log_reset(log, &r->base, err);
    if (rv == 0 && r->hooks->make_restore_entry != NULL) {
        rv = r->hooks->make_restore_entry(r->hooks->data, &r->base, &r->restore_entry, err);
        rv = rv != 0 ? rv : vxc_restore_entry_append(r->directory, log, r->restore_entry, err);
    }
    vxc_log_close(log);
    return rv;
}

/* Creates the vote file, with no vote cast, at the highest of the terms that the new cluster starts
 * with. */
[[nodiscard]] static int create_vote(struct restore_context *r, const char *path,
                                     struct vxc_error *err)
{
    struct vxc_vote_file *file;
    struct vxc_vote vote;
    int rv = vxc_vote_open(path, 1, r->node_id, &file, &vote, err);

    if (rv == 0) {
        vote = (struct vxc_vote){.term = r->restore_entry != NULL ? r->restore_entry->vote_term
                                                                  : r->base.term,
                                 .voted_for = 0};
        rv = vxc_vote_store(file, &vote);
        vxc_vote_close(file);
        if (rv != 0) {
            return vxc_error_set(err, rv, "%s: no space left on the disk", path);
        }
    }
    return rv;
}

[[nodiscard]] static int create_identity(struct restore_context *r, const char *path,
                                         struct vxc_error *err)
{
    int rv;

    if (mkdir(path, 0700) != 0) {
        return io_error(err, "create directory", path);
    }
    rv = r->hooks->write_identity(r->hooks->data, path, err);
    rv = rv != 0 ? rv : vxc_chown_files_to_directory_owner(r->directory, err);
    if (rv != 0) {
        return rv;
    }
    if (vxc_disk_sync_directory(r->fd) != 0) { /* everything else must be durable before `node` */
        return io_error(err, "flush", r->directory);
    }
    if (renameat(r->fd, IDENTITY_DIRECTORY "/node", r->fd, "node") != 0) {
        return io_error(err, "move the identity file into place", path);
    }
    vxc_snapshot_remove_directory(path);
    return vxc_disk_sync_directory(r->fd) == 0 ? 0 : io_error(err, "flush", r->directory);
}

/* ---- the whole restore ---- */

[[nodiscard]] static int create_contents(struct restore_context *r, struct vxc_error *err)
{
    int rv = unpack(r, r->state, err);

    rv = rv != 0 ? rv : edit_state(r, r->state, err);
    rv = rv != 0 ? rv : create_log(r, r->log, err);
    rv = rv != 0 ? rv : create_vote(r, r->vote, err);
    if (rv == 0 && r->restore_entry != NULL) {
        rv = vxc_restore_entry_write(r->directory, r->restore_entry, err);
    }
    return rv != 0 ? rv : create_identity(r, r->identity, err);
}

/* Removes everything that the restore has created. */
static void remove_contents(void *data)
{
    const struct restore_context *r = data;

    (void)unlinkat(r->fd, "node", 0); /* first, so that no node can start here */
    (void)unlinkat(r->fd, VXC_RESTORE_ENTRY_FILE, 0);
    (void)unlinkat(r->fd, VXC_RESTORE_ENTRY_FILE ".part", 0);
    vxc_snapshot_remove_directory(r->identity);
    vxc_snapshot_remove_directory(r->vote);
    vxc_snapshot_remove_directory(r->log);
    vxc_snapshot_remove_directory(r->state);
    if (r->created) {
        (void)rmdir(r->directory);
    }
}

[[nodiscard]] static int create_or_clean_up(struct restore_context *r, struct vxc_error *err)
{
    struct vxc_fatal_hook cleanup = {.run = remove_contents, .data = r};
    int rv;

    vxc_fatal_hook_add(&cleanup);
    rv = create_contents(r, err);
    vxc_fatal_hook_remove(&cleanup);
    if (rv != 0) {
        remove_contents(r);
    }
    return rv;
}

/* Returns false if out of memory. Call free_paths() either way. */
static bool build_paths(struct restore_context *r)
{
    r->state = path_of(r, "state");
    r->log = path_of(r, "log");
    r->vote = path_of(r, "vote");
    r->identity = path_of(r, IDENTITY_DIRECTORY);
    return r->state != NULL && r->log != NULL && r->vote != NULL && r->identity != NULL;
}

static void free_paths(struct restore_context *r)
{
    vxc_free(r->state);
    vxc_free(r->log);
    vxc_free(r->vote);
    vxc_free(r->identity);
}

int vxc_snapshot_restore(struct vxc_snapshot_reader *reader, const char *directory,
                         uint64_t node_id, const struct vxc_snapshot_restore_hooks *hooks,
                         const struct vxc_snapshot_progress *progress, struct vxc_error *err)
{
    struct restore_context r = {.reader = reader,
                                .directory = directory,
                                .node_id = node_id,
                                .hooks = hooks,
                                .progress = progress};
    int rv = build_paths(&r) ? vxc_snapshot_open_empty_directory(directory, &r.fd, &r.created, err)
                             : vxc_error_set(err, VXC_ENOMEM, "out of memory");

    if (rv == 0) {
        rv = create_or_clean_up(&r, err);
        (void)close(r.fd);
    }
    free_paths(&r);
    vxc_buffer_free(&r.configuration);
    return rv;
}
