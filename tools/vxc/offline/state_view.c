#include "tools/vxc/offline/state_view.h"

#include "base/check.h"
#include "storage/snapshot/chown.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/offline/pending_writes.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define REMEDY "read the running node with vxc dump (without --data), or stop it first"
#define INVALIDATED                                                                                \
    "the output is incomplete: a node changed the state during the read, and state/lock.mdb is "   \
    "read-only or was replaced; " REMEDY

enum {
    LOCK_FILE_WAIT_MS = 1000, /* a compaction removes lock.mdb for a few milliseconds */
    LOCK_FILE_POLL_MS = 10,
};

/* ---- crashes: LMDB trusts its pages, even if a node is overwriting them ---- */

static const int crash_signals[] = {SIGSEGV, SIGBUS, SIGABRT};
enum { CRASH_SIGNAL_COUNT = sizeof crash_signals / sizeof crash_signals[0] };

static struct vxc_inspection *guarded;
static struct sigaction previous_handlers[CRASH_SIGNAL_COUNT];

static void restore_handlers(void)
{
    for (size_t i = 0; i < CRASH_SIGNAL_COUNT; i++) {
        (void)sigaction(crash_signals[i], &previous_handlers[i], NULL); /* cannot fail */
    }
}

static void on_crash(int number)
{
    static const char message[] = "vxc: " INVALIDATED "\n";

    if (!vxc_inspection_is_valid(guarded)) {
        /* the exit status also reports it */
        (void)!write(STDERR_FILENO, message, sizeof message - 1);
        _exit(VXC_EXIT_REFUSED);
    }
    restore_handlers();
    (void)raise(number);
}

static void install_crash_handlers(struct vxc_inspection *view)
{
    const struct sigaction action = {.sa_handler = on_crash};

    vxc_check(guarded == NULL);
    guarded = view;
    for (size_t i = 0; i < CRASH_SIGNAL_COUNT; i++) {
        (void)sigaction(crash_signals[i], &action, &previous_handlers[i]); /* cannot fail */
    }
}

/* ---- the view ---- */

static bool is_missing(const char *data, const char *name)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/%s", data, name);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* Whether a node runs without lock.mdb; it would then ignore the lock file that a reader
 * creates. */
static bool node_lacks_lock_file(const char *data)
{
    for (int waited_ms = 0; waited_ms < LOCK_FILE_WAIT_MS; waited_ms += LOCK_FILE_POLL_MS) {
        if (!is_missing(data, "state/lock.mdb") || is_missing(data, "state/data.mdb") ||
            !vxc_has_running_node(data)) {
            return false;
        }
        (void)poll(NULL, 0, LOCK_FILE_POLL_MS);
    }
    return true;
}

[[nodiscard]] static int fail_locked(const char *data, int errnum, struct vxc_error *err)
{
    return vxc_error_set(err, VXC_ELOCKED,
                         "%s is in use by a node, so reading it requires write access to "
                         "state/lock.mdb: %s; " REMEDY,
                         data, strerror(errnum));
}

int vxc_state_view_open(const char *data, struct vxc_inspection **view, struct vxc_error *err)
{
    struct vxc_inspection *opened;
    char path[PATH_MAX];

    if (node_lacks_lock_file(data)) {
        return fail_locked(data, ENOENT, err);
    }
    (void)snprintf(path, sizeof path, "%s/state", data);
    const int rv = vxc_inspection_open(path, &opened, err);

    if (rv != 0) {
        return rv;
    }
    const int lock_error = vxc_inspection_lock_file_errno(opened);

    if (lock_error != 0 && vxc_has_running_node(data)) {
        vxc_inspection_close(opened);
        return fail_locked(data, lock_error, err);
    }
    (void)vxc_chown_files_to_directory_owner(path,
                                             NULL); /* LMDB may have created lock.mdb as root */
    install_crash_handlers(opened);
    *view = opened;
    return 0;
}

int vxc_state_view_open_store(const char *data, struct vxc_inspection *view,
                              struct vxc_store **store, struct vxc_error *err)
{
    const struct vxc_store_options options = {.read_only = true, .env = vxc_inspection_env(view)};
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/state", data);
    return vxc_store_open(path, &options, store, err);
}

int vxc_state_view_check_valid(struct vxc_inspection *view, int rv, struct vxc_error *err)
{
    return view == NULL || vxc_inspection_is_valid(view)
               ? rv
               : vxc_error_set(err, VXC_ELOCKED, INVALIDATED);
}

void vxc_state_view_close(struct vxc_inspection *view)
{
    if (view != NULL) {
        restore_handlers();
        guarded = NULL;
        vxc_inspection_close(view);
    }
}
