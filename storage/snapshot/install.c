#include "storage/snapshot/install.h"

#include "base/check.h"
#include "base/crc.h"
#include "base/memory.h"
#include "storage/disk/disk.h"
#include "storage/log/restore_entry.h"
#include "storage/log/vote.h"
#include "storage/snapshot/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    VERSION = 1,
    AT_CRC = 8,
    AT_VERSION = 12,
    AT_FLAGS = 14,
    AT_CLUSTER_ID = 16,
    AT_INDEX = 32,
    AT_TERM = 40,
    AT_CONFIGURATION_INDEX = 48,
    AT_CONFIGURATION_SIZE = 56,
    FLAG_KEEP_LOG = 1,
};

static const uint8_t magic[8] VXC_NONSTRING = "VXCINST\n";

/* ---- encoding of the intent ---- */

int vxc_install_intent_encode(const struct vxc_install_intent *install, struct vxc_buffer *out)
{
    const struct vxc_slice configuration = install->base.configuration;
    uint8_t head[VXC_INSTALL_HEAD_SIZE] = {0};
    uint32_t crc;

    if (configuration.size == 0 || configuration.size > VXC_INSTALL_CONFIGURATION_MAX) {
        return VXC_EINVAL;
    }
    memcpy(head, magic, sizeof magic);
    vxc_store_u16(head + AT_VERSION, VERSION);
    vxc_store_u16(head + AT_FLAGS, install->keep_log ? FLAG_KEEP_LOG : 0);
    memcpy(head + AT_CLUSTER_ID, install->cluster_id, sizeof install->cluster_id);
    vxc_store_u64(head + AT_INDEX, install->base.index);
    vxc_store_u64(head + AT_TERM, install->base.term);
    vxc_store_u64(head + AT_CONFIGURATION_INDEX, install->base.configuration_index);
    vxc_store_u32(head + AT_CONFIGURATION_SIZE, (uint32_t)configuration.size);
    crc = vxc_crc32(0, head + AT_VERSION, sizeof head - AT_VERSION);
    vxc_store_u32(head + AT_CRC, vxc_crc32(crc, configuration.data, configuration.size));
    if (vxc_buffer_reserve(out, sizeof head + configuration.size) != 0) {
        return VXC_ENOMEM;
    }
    (void)vxc_buffer_append(out, head, sizeof head); /* space is reserved */
    (void)vxc_buffer_append(out, configuration.data, configuration.size);
    return 0;
}

[[nodiscard]] static int corruption_error(struct vxc_error *err, const char *what)
{
    return vxc_error_set(err, VXC_ECORRUPT, "%s", what);
}

int vxc_install_intent_decode(struct vxc_slice bytes, struct vxc_install_intent *install,
                              struct vxc_error *err)
{
    const uint8_t *head = bytes.data;

    if (bytes.size < VXC_INSTALL_HEAD_SIZE || bytes.size > VXC_INSTALL_SIZE_MAX ||
        memcmp(head, magic, sizeof magic) != 0) {
        return corruption_error(err, "invalid file header");
    }
    if (vxc_load_u32(head + AT_CRC) != vxc_crc32(0, head + AT_VERSION, bytes.size - AT_VERSION)) {
        return corruption_error(err, "checksum mismatch");
    }
    if (vxc_load_u16(head + AT_VERSION) != VERSION) {
        return vxc_error_set(err, VXC_EVERSION, "format version %u was written by a newer release",
                             vxc_load_u16(head + AT_VERSION));
    }
    *install = (struct vxc_install_intent){
        .base = {.index = vxc_load_u64(head + AT_INDEX),
                 .term = vxc_load_u64(head + AT_TERM),
                 .configuration_index = vxc_load_u64(head + AT_CONFIGURATION_INDEX),
                 .configuration =
                     vxc_slice(head + VXC_INSTALL_HEAD_SIZE, bytes.size - VXC_INSTALL_HEAD_SIZE)},
        .keep_log = (vxc_load_u16(head + AT_FLAGS) & FLAG_KEEP_LOG) != 0,
    };
    memcpy(install->cluster_id, head + AT_CLUSTER_ID, sizeof install->cluster_id);
    if (install->base.configuration.size != vxc_load_u32(head + AT_CONFIGURATION_SIZE) ||
        install->base.configuration.size == 0 || install->base.index == 0 ||
        install->base.term == 0 || install->base.configuration_index > install->base.index) {
        return corruption_error(err, "inconsistent contents");
    }
    return 0;
}

/* ---- paths ---- */

struct install_directories {
    const char *data_dir;
    const struct vxc_install_observer *observer;
    int fd;       /* the data directory */
    int incoming; /* DATA/incoming; -1 = absent */
};

static void report_step(const struct install_directories *p, const char *name)
{
    if (p->observer != NULL) {
        p->observer->on_step(p->observer->data, name);
    }
}

[[nodiscard]] static int io_error(const struct install_directories *p, struct vxc_error *err,
                                  const char *action, const char *name)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s/%s: %s: %s", p->data_dir, name,
                         action, strerror(errno));
}

[[nodiscard]] static int open_directories(struct install_directories *p, struct vxc_error *err)
{
    p->incoming = -1;
    p->fd = open(p->data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (p->fd < 0) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: open: %s", p->data_dir,
                             strerror(errno));
    }
    p->incoming = openat(p->fd, "incoming", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return p->incoming < 0 && errno != ENOENT ? io_error(p, err, "open", "incoming") : 0;
}

static void close_directories(struct install_directories *p)
{
    if (p->incoming >= 0) {
        (void)close(p->incoming);
    }
    if (p->fd >= 0) {
        (void)close(p->fd);
    }
}

static bool exists_in(int directory_fd, const char *name)
{
    return directory_fd >= 0 && faccessat(directory_fd, name, F_OK, 0) == 0;
}

[[nodiscard]] static int flush_data_dir(const struct install_directories *p, struct vxc_error *err)
{
    return vxc_disk_sync_directory(p->fd) == 0 ? 0 : io_error(p, err, "flush", "");
}

/* ---- the intent ---- */

[[nodiscard]] static int write_intent(const struct install_directories *p, struct vxc_slice bytes,
                                      struct vxc_error *err)
{
    int fd = openat(p->fd, "install.part", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rv = 0;

    if (fd < 0) {
        return io_error(p, err, "create", "install.part");
    }
    if (vxc_disk_write(fd, 0, bytes.data, bytes.size) != 0 || fsync(fd) != 0) {
        rv = io_error(p, err, "write", "install.part");
    }
    if (close(fd) != 0 && rv == 0) {
        rv = io_error(p, err, "write", "install.part");
    }
    report_step(p, "intent written");
    if (rv == 0 && renameat(p->fd, "install.part", p->fd, "install") != 0) {
        rv = io_error(p, err, "rename", "install.part");
    }
    if (rv != 0) {
        (void)unlinkat(p->fd, "install.part", 0); /* the earlier error is the one reported */
        return rv;
    }
    report_step(p, "intent named");
    rv = flush_data_dir(p, err);
    if (rv != 0) {
        (void)unlinkat(p->fd, "install", 0);
    }
    return rv;
}

bool vxc_install_can_keep_log(const struct vxc_log *log, const struct vxc_log_base *base)
{
    const uint64_t first = vxc_log_first_index(log);
    const uint64_t term = vxc_log_term(log, base->index);

    if (vxc_log_last_index(log) < base->index) {
        return false;
    }
    vxc_check(first <= base->index + 1); /* a snapshot that leaves a gap is never requested */
    /* Term 0 means the last compacted entry. It and the snapshot's last entry are both committed,
     * so their terms match. */
    return term == base->term || term == 0;
}

int vxc_install_write_intent(const char *data_dir, const struct vxc_install_intent *install,
                             const struct vxc_install_observer *observer, struct vxc_error *err)
{
    struct install_directories p = {.data_dir = data_dir, .observer = observer};
    struct vxc_buffer bytes = {0};
    int rv = open_directories(&p, err);

    if (rv == 0 && !exists_in(p.incoming, "state/data.mdb")) {
        rv = vxc_error_set(err, VXC_ENOTFOUND, "%s/incoming/state: the received state is missing",
                           data_dir);
    }
    /* Make the new state's directory entry durable before the intent refers to it. */
    if (rv == 0 && vxc_disk_sync_directory(p.incoming) != 0) {
        rv = io_error(&p, err, "flush", "incoming");
    }
    rv = rv != 0 ? rv : flush_data_dir(&p, err);
    if (rv == 0) {
        rv = vxc_install_intent_encode(install, &bytes);
        rv = rv != 0 ? vxc_error_set(err, rv, "%s/install: %s", data_dir, vxc_strerror(rv))
                     : write_intent(&p, vxc_buffer_slice(&bytes), err);
    }
    vxc_buffer_free(&bytes);
    close_directories(&p);
    return rv;
}

/* Reads the intent. Returns VXC_ENOTFOUND, without setting `err`, if there is none. */
[[nodiscard]] static int read_intent(const struct install_directories *p,
                                     uint8_t bytes[VXC_INSTALL_SIZE_MAX + 1],
                                     struct vxc_install_intent *install, struct vxc_error *err)
{
    int fd = openat(p->fd, "install", O_RDONLY | O_CLOEXEC);
    ssize_t size;
    int rv;

    if (fd < 0) {
        return errno == ENOENT ? VXC_ENOTFOUND : io_error(p, err, "open", "install");
    }
    size = read(fd, bytes, VXC_INSTALL_SIZE_MAX + 1);
    rv = size < 0 ? io_error(p, err, "read", "install")
                  : vxc_install_intent_decode(vxc_slice(bytes, (size_t)size), install, err);
    (void)close(fd);
    if (rv == VXC_ECORRUPT) {
        (void)vxc_error_prefix(err, "%s/install (progress record of a snapshot installation)",
                               p->data_dir);
    } else if (rv == VXC_EVERSION) {
        (void)vxc_error_prefix(err, "%s/install", p->data_dir);
    }
    return rv;
}

/* ---- the steps ---- */

static void remove_from_incoming(const struct install_directories *p, const char *name)
{
    char *path = vxc_format("%s/incoming/%s", p->data_dir, name);

    if (path != NULL) { /* otherwise the next start removes it */
        vxc_snapshot_remove_directory(path);
        vxc_free(path);
    }
}

/* Moves the old state away and the new one into place, skipping any move that was done before a
 * crash. */
[[nodiscard]] static int replace_state(const struct install_directories *p, struct vxc_error *err)
{
    if (!exists_in(p->incoming, "state")) {
        return exists_in(p->fd, "state")
                   ? 0
                   : vxc_error_set(err, VXC_ECORRUPT,
                                   "%s: cannot complete the snapshot installation: both the "
                                   "received state and the current state are missing",
                                   p->data_dir);
    }
    if (exists_in(p->fd, "state")) {
        remove_from_incoming(p, "old");
        report_step(p, "before the old state moves");
        if (renameat(p->fd, "state", p->incoming, "old") != 0) {
            return io_error(p, err, "move aside", "state");
        }
        report_step(p, "old state moved");
    }
    if (renameat(p->incoming, "state", p->fd, "state") != 0) {
        return io_error(p, err, "move into place", "incoming/state");
    }
    report_step(p, "new state moved");
    if (vxc_disk_sync_directory(p->incoming) != 0) {
        return io_error(p, err, "flush", "incoming");
    }
    return flush_data_dir(p, err);
}

[[nodiscard]] static int reset_log(const struct install_directories *p,
                                   const struct vxc_install_intent *install, uint64_t node_id,
                                   struct vxc_error *err)
{
    const struct vxc_log_options options =
        vxc_log_options_of_node(p->data_dir, node_id, VXC_LOG_IO_THREAD);
    struct vxc_log *log;
    char *path;
    int rv;

    if (install->keep_log) {
        return 0;
    }
    path = vxc_format("%s/log", p->data_dir);
    if (path == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = vxc_log_open(path, &options, &log, err);
    vxc_free(path);
    if (rv != 0) {
        return rv;
    }
    report_step(p, "before the log is emptied");
    rv = vxc_log_reset(log, &install->base, err);
    report_step(p, "log emptied");
    vxc_log_close(log);
    return rv;
}

/* Raises the stored term to the snapshot's. This node cannot have voted in that newer term. */
[[nodiscard]] static int raise_term(const struct install_directories *p,
                                    const struct vxc_install_intent *install, uint64_t node_id,
                                    struct vxc_error *err)
{
    struct vxc_vote_file *file;
    struct vxc_vote vote;
    char *path = vxc_format("%s/vote", p->data_dir);
    int rv;

    if (path == NULL) {
        return vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = vxc_vote_open(path, 0, node_id, &file, &vote, err);
    vxc_free(path);
    if (rv != 0) {
        return rv;
    }
    if (vote.term < install->base.term) {
        vote = (struct vxc_vote){.term = install->base.term};
        rv = vxc_vote_store(file, &vote);
        report_step(p, "vote raised");
    }
    vxc_vote_close(file);
    return rv == 0 ? 0
                   : vxc_error_set(err, rv, "%s/vote: not enough disk space to rewrite the file",
                                   p->data_dir);
}

[[nodiscard]] static int remove_intent(const struct install_directories *p, struct vxc_error *err)
{
    report_step(p, "before the intent goes");
    if (unlinkat(p->fd, "install", 0) != 0) {
        return io_error(p, err, "remove", "install");
    }
    report_step(p, "intent gone");
    return flush_data_dir(p, err);
}

[[nodiscard]] static int execute_intent(const struct install_directories *p,
                                        const struct vxc_install_intent *install, uint64_t node_id,
                                        struct vxc_error *err)
{
    int rv = replace_state(p, err);

    rv = rv != 0 ? rv : reset_log(p, install, node_id, err);
    rv = rv != 0 ? rv : raise_term(p, install, node_id, err);
    return rv != 0 ? rv : remove_intent(p, err);
}

/* Whether a partial snapshot download exists, with the record that is needed to resume it. */
static bool has_partial_download(const struct install_directories *p)
{
    return exists_in(p->incoming, "image.part") && exists_in(p->incoming, "image.source");
}

/* Cleans up DATA/incoming, except for a resumable download. The next start retries any failure. */
static void remove_leftovers(const struct install_directories *p, bool installed)
{
    char *path;

    (void)unlinkat(p->fd, "install.part", 0);
    if (p->incoming < 0) {
        return;
    }
    remove_from_incoming(p, "state");
    remove_from_incoming(p, "old");
    report_step(p, "leftovers half gone");
    if (!installed && has_partial_download(p)) {
        return;
    }
    path = vxc_format("%s/incoming", p->data_dir);
    if (path != NULL) {
        vxc_snapshot_remove_directory(path);
        vxc_free(path);
    }
}

int vxc_install_finish(const char *data_dir, uint64_t node_id,
                       const struct vxc_install_observer *observer, bool *installed,
                       struct vxc_error *err)
{
    struct install_directories p = {.data_dir = data_dir, .observer = observer};
    uint8_t bytes[VXC_INSTALL_SIZE_MAX + 1];
    struct vxc_install_intent install;
    bool found;
    int rv = open_directories(&p, err);

    if (rv != 0) {
        close_directories(&p);
        return rv;
    }
    rv = read_intent(&p, bytes, &install, err);
    found = rv == 0;
    rv = rv == 0 ? execute_intent(&p, &install, node_id, err) : rv == VXC_ENOTFOUND ? 0 : rv;
    if (rv == 0) {
        remove_leftovers(&p, found);
        *installed = found;
    }
    close_directories(&p);
    return rv != 0 ? rv : vxc_restore_entry_on_node_start(data_dir, node_id, err);
}
