#include "node/data/lost_writes.h"

#include "base/minmax.h"
#include "node/node_internal.h"
#include "storage/disk/disk.h"
#include "storage/snapshot/internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PART VXC_LOST_WRITES_DIRECTORY "/part"

enum {
    /* most copies are a few entries; a larger entry gets a larger segment */
    SEGMENT_BYTES_MIN = 256 * 1024,
    /* a large copy is split into this many segments, so that at most one or two are unused space */
    SEGMENTS_PER_COPY = 8,
    RETRY_MS = 1000, /* delay after a failure, because each attempt blocks the loop */
};

[[nodiscard]] static int errno_error(const struct vxc_node *n, const char *operation,
                                     const char *name, struct vxc_error *err)
{
    return vxc_error_set(err, vxc_error_from_errno(errno), "%s/%s: %s: %s", n->options.data, name,
                         operation, strerror(errno));
}

[[nodiscard]] static int make_directory(const struct vxc_node *n, const char *name,
                                        struct vxc_error *err)
{
    char path[1200];

    vxc_identity_path(&n->identity, name, path);
    return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : errno_error(n, "create", name, err);
}

[[nodiscard]] static int sync_directory(const struct vxc_node *n, const char *name,
                                        struct vxc_error *err)
{
    char path[1200];
    int fd, rv;

    vxc_identity_path(&n->identity, name, path);
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    rv = fd >= 0 && vxc_disk_sync_directory(fd) == 0 ? 0 : errno_error(n, "flush", name, err);
    if (fd >= 0) {
        (void)close(fd); /* read-only */
    }
    return rv;
}

static void remove_partial_directory(const struct vxc_node *n)
{
    static const char *const names[] = {PART "/log", PART "/state", PART};
    char path[1200];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        vxc_identity_path(&n->identity, names[i], path);
        vxc_snapshot_remove_directory(path);
    }
}

/* ---- saving ---- */

[[nodiscard]] static int append_entries(struct vxc_log *from, uint64_t first, struct vxc_log *to,
                                        struct vxc_error *err)
{
    const uint64_t last = vxc_log_last_index(from);
    int rv = 0;

    for (uint64_t i = first; rv == 0 && i <= last; i++) {
        struct vxc_log_entry entry;

        if (vxc_log_get(from, i, &entry, err) != 0) {
            return err->code;
        }
        rv = vxc_log_append(to, i, entry.term, entry.type, entry.payload);
        if (rv == 0 && (i == last || vxc_log_memory_bytes(to) >= VXC_ENTRY_SIZE_TARGET)) {
            vxc_log_sync(to);
            vxc_log_release_payloads(to, i);
            rv = vxc_log_durable_index(to) == i ? 0 : VXC_ENOSPC;
        }
    }
    return rv == 0 ? 0 : vxc_error_set(err, rv, "%s", vxc_strerror(rv));
}

[[nodiscard]] static int copy_log(struct vxc_node *n, uint64_t first, struct vxc_error *err)
{
    const uint64_t share = vxc_log_bytes_after(n->log, first - 1) / SEGMENTS_PER_COPY;
    const struct vxc_log_options options = {
        .io = VXC_LOG_IO_THREAD,
        .node_id = n->options.node_id,
        .segment_size = vxc_min_u64(vxc_max_u64(share, SEGMENT_BYTES_MIN), VXC_LOG_SEGMENT_SIZE)};
    const uint64_t term = vxc_log_term(n->log, first - 1);
    const struct vxc_log_base base = {.index = first - 1, .term = term != 0 ? term : 1};
    struct vxc_log *copy;
    char path[1200];
    int rv;

    vxc_identity_path(&n->identity, PART "/log", path);
    rv = vxc_log_open(path, &options, &copy, err);
    if (rv != 0) {
        return rv;
    }
    rv = base.index == 0 ? 0 : vxc_log_reset(copy, &base, err);
    rv = rv != 0 ? rv : append_entries(n->log, first, copy, err);
    vxc_log_close(copy);
    return rv;
}

/* Installing a snapshot replaces the file without writing to it, so a hard link preserves the old
 * state. */
[[nodiscard]] static int hard_link_state(const struct vxc_node *n, struct vxc_error *err)
{
    char from[1200], to[1200];
    int rv = make_directory(n, PART "/state", err);

    vxc_identity_path(&n->identity, "state/data.mdb", from);
    vxc_identity_path(&n->identity, PART "/state/data.mdb", to);
    if (rv == 0 && link(from, to) != 0) {
        rv = errno_error(n, "link", "state/data.mdb", err);
    }
    return rv != 0 ? rv : sync_directory(n, PART "/state", err);
}

[[nodiscard]] static int write_directory(struct vxc_node *n, uint64_t after, const char *name,
                                         struct vxc_error *err)
{
    const uint64_t first = vxc_log_first_index(n->log);
    char part[1200], path[1200];
    int rv = make_directory(n, VXC_LOST_WRITES_DIRECTORY, err);

    remove_partial_directory(n);
    rv = rv != 0 ? rv : make_directory(n, PART, err);
    rv = rv != 0 ? rv : copy_log(n, first > after ? first : after + 1, err);
    if (rv == 0 && first > after + 1 && n->store != NULL) {
        rv = hard_link_state(n, err);
    }
    rv = rv != 0 ? rv : sync_directory(n, PART, err);
    vxc_identity_path(&n->identity, PART, part);
    vxc_identity_path(&n->identity, name, path);
    if (rv == 0 && rename(part, path) != 0) {
        rv = errno_error(n, "rename", PART, err);
    }
    remove_partial_directory(n);
    return rv;
}

/* Entries without commands, such as ticks and the first entry of a term, are not worth saving. */
static bool has_commands(struct vxc_log *log, uint64_t after)
{
    for (uint64_t i = after + 1; i <= vxc_log_last_index(log); i++) {
        struct vxc_error ignored = {0};
        struct vxc_log_entry entry;
        struct vxc_entry_head head;
        struct vxc_slice commands;

        if (vxc_log_get(log, i, &entry, &ignored) != 0 ||
            (entry.type == VXC_LOG_COMMAND &&
             (vxc_entry_read_head(entry.payload, &head, &commands) != 0 || head.count > 0))) {
            return true;
        }
    }
    return false;
}

/* Idempotent, because the caller's removal of the entries can fail and be retried. */
[[nodiscard]] static int save_entries(struct vxc_node *n, uint64_t after, uint64_t epoch,
                                      struct vxc_error *err)
{
    const uint64_t last = vxc_log_last_index(n->log);
    char name[128], path[1200];
    bool is_new;
    int rv;

    if (!has_commands(n->log, after)) {
        return 0;
    }
    (void)snprintf(name, sizeof name,
                   VXC_LOST_WRITES_DIRECTORY "/epoch-%" PRIu64 "-after-%" PRIu64 "-last-%" PRIu64,
                   epoch, after, last);
    vxc_identity_path(&n->identity, name, path);
    is_new = access(path, F_OK) != 0;
    rv = is_new ? write_directory(n, after, name, err) : 0;
    rv = rv != 0 ? rv : sync_directory(n, VXC_LOST_WRITES_DIRECTORY, err);
    rv = rv != 0 ? rv : vxc_identity_flush_directory(&n->identity, err);
    if (rv == 0 && is_new) {
        vxc_logger_event(&n->logger, VXC_LOGGED_LOST_WRITES_SAVED,
                         "epoch=%" PRIu64 " after=%" PRIu64 " last_index=%" PRIu64
                         " directory=\"%s\"",
                         epoch, after, last, path);
    } else if (rv != 0 && n->lost_writes_retry_ms == 0) {
        vxc_logger_event(&n->logger, VXC_LOGGED_LOST_WRITES_NOT_SAVED,
                         "epoch=%" PRIu64 " after=%" PRIu64 " why=\"%s\"", epoch, after, err->text);
    }
    n->lost_writes_retry_ms = rv == 0 ? 0 : vxc_clock_ms(n->clock) + RETRY_MS;
    return rv;
}

int vxc_node_on_discard_entries(void *data, uint64_t index, uint64_t epoch)
{
    struct vxc_node *n = data;
    struct vxc_error err = {0};

    return vxc_clock_ms(n->clock) < n->lost_writes_retry_ms
               ? VXC_EBUSY
               : save_entries(n, index - 1, epoch, &err);
}

/* ---- before installing a snapshot ---- */

/* Each failover records the index and term of the last entry that it kept. Only a local entry with
 * that term proves that the logs agree up to it, because that term's primary may have overwritten
 * entries of earlier terms. */
uint64_t vxc_lost_writes_last_shared_index(const struct vxc_log *log, const struct vxc_fsm *history,
                                           uint64_t term)
{
    const uint64_t first = vxc_log_first_index(log);
    uint64_t shared = 0;

    for (uint64_t i = first - 1; i <= vxc_log_last_index(log); i++) {
        const uint64_t ours = vxc_log_term(log, i);
        const struct vxc_failover *next = vxc_fsm_failover_after_term(history, ours);

        if (ours == 0) {
            continue;
        }
        if (next == NULL && !vxc_terms_share_epoch(ours, term)) {
            return shared;
        }
        if (next != NULL && (ours > next->term || i > next->index)) {
            return i < first ? vxc_min_u64(next->index, i - 1) : shared;
        }
        shared = next != NULL && ours == next->term ? i : shared;
    }
    return vxc_log_last_index(log);
}

int vxc_node_save_lost_writes(struct vxc_node *n, uint64_t term, struct vxc_error *err)
{
    const struct vxc_store_options options = {.read_only = true};
    const uint64_t base_term = vxc_log_base(n->log)->term;
    struct vxc_store *store = NULL;
    struct vxc_table *table = NULL;
    struct vxc_fsm *fsm = NULL;
    uint64_t after = 0;
    char path[1200];
    int rv;

    /* The base is committed. If it is in the snapshot's epoch, the log holds nothing that the
     * failover dropped. */
    if (vxc_terms_share_epoch(base_term, term)) {
        return 0;
    }
    vxc_identity_path(&n->identity, "incoming/state", path);
    rv = vxc_store_open(path, &options, &store, err);
    if (rv == 0 && vxc_table_create(store, VXC_CLEAN_BYTES_DEFAULT, &table) != 0) {
        rv = vxc_error_set(err, VXC_ENOMEM, "out of memory");
    }
    rv = rv != 0 ? rv : vxc_fsm_create(table, &fsm, err);
    if (rv == 0) {
        after = vxc_lost_writes_last_shared_index(n->log, fsm, term);
    }
    vxc_fsm_free(fsm);
    vxc_table_free(table);
    vxc_store_close(store);
    return rv != 0 ? rv : save_entries(n, after, vxc_term_epoch(term), err);
}

/* ---- reading ---- */

static bool parse_name(const char *name, struct vxc_lost_writes *out)
{
    char words[3][24];
    int size = 0;

    if (sscanf(name, "epoch-%20[0-9]-after-%20[0-9]-last-%20[0-9]%n", words[0], words[1], words[2],
               &size) != 3 ||
        name[size] != '\0') {
        return false;
    }
    *out = (struct vxc_lost_writes){.epoch = strtoull(words[0], NULL, 10),
                                    .after = strtoull(words[1], NULL, 10),
                                    .last = strtoull(words[2], NULL, 10)};
    memcpy(out->name, name, (size_t)size);
    return true;
}

static bool precedes(const struct vxc_lost_writes *a, const struct vxc_lost_writes *b)
{
    return a->epoch != b->epoch ? a->epoch < b->epoch : strcmp(a->name, b->name) < 0;
}

int vxc_lost_writes_find_next(const char *data_dir, struct vxc_lost_writes *found,
                              struct vxc_error *err)
{
    struct vxc_lost_writes next = {.epoch = UINT64_MAX}, candidate;
    const struct dirent *entry;
    char path[1200];
    DIR *directory;

    (void)snprintf(path, sizeof path, "%s/" VXC_LOST_WRITES_DIRECTORY, data_dir);
    directory = opendir(path);
    if (directory == NULL) {
        return errno == ENOENT ? VXC_ENOTFOUND
                               : vxc_error_set(err, vxc_error_from_errno(errno), "%s: open: %s",
                                               path, strerror(errno));
    }
    while ((entry = readdir(directory)) != NULL) {
        if (parse_name(entry->d_name, &candidate) && precedes(found, &candidate) &&
            precedes(&candidate, &next)) {
            next = candidate;
        }
    }
    (void)closedir(directory); /* read-only */
    if (next.epoch == UINT64_MAX) {
        return VXC_ENOTFOUND;
    }
    *found = next;
    return 0;
}
