/* Removes a log or a state from the data directory. */
#include "node/node_internal.h"
#include "storage/snapshot/internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static const char corrupt_prefix[] = "state.damaged-";

/* ---- discarding a founder's storage ---- */

/* Deletes a file or directory. It is renamed first, so that a crash leaves all of it or nothing. */
[[nodiscard]] static int delete_atomically(const struct vxc_node *n, const char *name,
                                           struct vxc_error *err)
{
    char path[1200];
    char discarded[1200];

    vxc_identity_path(&n->identity, name, path);
    vxc_identity_path(&n->identity, "discarded", discarded);
    vxc_snapshot_remove_directory(discarded);
    (void)unlink(discarded); /* a crash may have left a directory or a file */
    if (rename(path, discarded) != 0 && errno != ENOENT) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "cannot rename %s: %s", path,
                             strerror(errno));
    }
    vxc_snapshot_remove_directory(discarded);
    (void)unlink(discarded); /* if it is a file */
    return vxc_identity_flush_directory(&n->identity, err);
}

int vxc_node_discard_storage(struct vxc_node *n, struct vxc_error *err)
{
    int rv;

    vxc_node_close_storage(n);
    rv = delete_atomically(n, "state",
                           err); /* the state goes first: a log without a state is valid */
    rv = rv != 0 ? rv : delete_atomically(n, "log", err);
    return rv != 0 ? rv : vxc_node_open_storage(n, false, err);
}

int vxc_node_discard_state(struct vxc_node *n, struct vxc_error *err)
{
    char path[1200];
    int rv;

    vxc_store_close(n->store);
    n->store = NULL;
    rv = delete_atomically(n, "state", err);
    vxc_identity_path(&n->identity, "discarded", path);
    /* without this marker, a restart reports the missing state as corrupt */
    (void)mkdir(path, 0700);
    return rv != 0 ? rv : vxc_identity_flush_directory(&n->identity, err);
}

bool vxc_node_has_discarded_state(const struct vxc_node *n)
{
    char path[1200];

    vxc_identity_path(&n->identity, "discarded", path);
    return n->corruption_report.is_missing && access(path, F_OK) == 0;
}

void vxc_node_remove_discard_marker(const struct vxc_node *n)
{
    char path[1200];

    vxc_identity_path(&n->identity, "discarded", path);
    vxc_snapshot_remove_directory(path);
}

int vxc_node_discard_unused_cluster(struct vxc_node *n, struct vxc_error *err)
{
    /* The file "alone", which identifies a single-node founder, is removed last: while it exists,
     * the next start resumes the removal. */
    static const char *const names[] = {"state", "log", "vote", "clock", "port", "node", "alone"};

    vxc_identity_remove_endpoint(&n->identity);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const int rv = delete_atomically(n, names[i], err);

        if (rv != 0) {
            return rv;
        }
    }
    n->identity.node_id = n->identity.incarnation = n->identity.life = 0;
    n->identity.fresh = true;
    n->founding.founded_s = 0;
    vxc_logger_event(&n->logger, VXC_LOGGED_UNUSED_CLUSTER_DISCARDED, "data=\"%s\"",
                     n->options.data);
    return 0;
}

/* ---- a corrupt state ---- */

/* Returns N for the name "state.damaged-N", and 0 for any other name. */
static unsigned long parse_corrupt_state_number(const char *name)
{
    return strncmp(name, corrupt_prefix, sizeof corrupt_prefix - 1) == 0
               ? strtoul(name + sizeof corrupt_prefix - 1, NULL, 10)
               : 0;
}

static unsigned long highest_corrupt_state_number(DIR *dir)
{
    const struct dirent *entry;
    unsigned long highest = 0;

    rewinddir(dir);
    while ((entry = readdir(dir)) != NULL) {
        unsigned long number = parse_corrupt_state_number(entry->d_name);

        highest = number > highest ? number : highest;
    }
    return highest;
}

/* Removes corrupt states numbered below `newest`, which is kept for diagnosis. */
static void remove_older_corrupt_states(struct vxc_node *n, DIR *dir, unsigned long newest)
{
    const struct dirent *entry;
    char path[1500];

    rewinddir(dir);
    while ((entry = readdir(dir)) != NULL) {
        unsigned long number = parse_corrupt_state_number(entry->d_name);

        if (number != 0 && number < newest &&
            snprintf(path, sizeof path, "%.1200s/%.255s", n->identity.path, entry->d_name) > 0) {
            vxc_snapshot_remove_directory(path);
        }
    }
}

bool vxc_node_delete_quarantined_states(struct vxc_node *n)
{
    DIR *dir = opendir(n->identity.path);
    unsigned long number = 0;

    if (dir != NULL) {
        number = highest_corrupt_state_number(dir);
        remove_older_corrupt_states(n, dir, number + 1);
        (void)closedir(dir); /* read-only */
    }
    return number != 0;
}

[[nodiscard]] static int rename_corrupt_state(struct vxc_node *n, struct vxc_error *err)
{
    DIR *dir = opendir(n->identity.path);
    unsigned long number;
    int rv = 0;

    if (dir == NULL) {
        return vxc_error_set(err, vxc_error_from_errno(errno), "%s: open: %s", n->options.data,
                             strerror(errno));
    }
    number = highest_corrupt_state_number(dir) + 1;
    (void)snprintf(n->corruption_report.moved_to, sizeof n->corruption_report.moved_to, "%s%lu",
                   corrupt_prefix, number);
    if ((renameat(dirfd(dir), "state", dirfd(dir), n->corruption_report.moved_to) != 0 &&
         errno != ENOENT) ||
        fsync(dirfd(dir)) != 0) {
        rv = vxc_error_set(err, vxc_error_from_errno(errno), "%s/state: cannot rename to %s: %s",
                           n->options.data, n->corruption_report.moved_to, strerror(errno));
    } else {
        remove_older_corrupt_states(n, dir, number);
    }
    (void)closedir(dir); /* read-only */
    return rv;
}

int vxc_node_quarantine_state(struct vxc_node *n, struct vxc_error *err)
{
    char path[1200];

    vxc_store_close(n->store);
    n->store = NULL;
    if (!n->corruption_report.is_missing) {
        return rename_corrupt_state(n, err);
    }
    /* Opening created an empty state, which is not worth keeping. */
    (void)snprintf(n->corruption_report.moved_to, sizeof n->corruption_report.moved_to, "none");
    vxc_identity_path(&n->identity, "state", path);
    vxc_snapshot_remove_directory(path);
    return 0;
}
