#include "tools/vxc/offline/pending_writes.h"

#include "storage/log/log_pending.h"
#include "tools/vxc/cli.h"
#include "tools/vxc/text/progress.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

struct pending_writes_wait {
    const char *data;
    struct vxc_progress_bar *bar;
    bool has_node;
};

/* Takes both kinds of lock, because the portable node holds only an fcntl() record lock, and a node
 * on a file system without record locks only flock(). A file system without locks counts as
 * success, because no node can run there. */
bool vxc_try_lock_directory_shared(int fd)
{
    const struct flock shared = {.l_type = F_RDLCK, .l_whence = SEEK_SET};

    return (flock(fd, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) &&
           (fcntl(fd, F_OFD_SETLK, &shared) == 0 || errno != EWOULDBLOCK);
}

bool vxc_has_running_node(const char *data)
{
    char path[PATH_MAX];
    bool locked;
    int fd;

    (void)snprintf(path, sizeof path, "%s/lock", data);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == EACCES; /* assume a running node: waiting for its writes would never end */
    }
    locked = !vxc_try_lock_directory_shared(fd);
    (void)close(fd); /* releases the lock; a starting node retries */
    return locked;
}

static bool on_wait(void *data, const char *name, bool report)
{
    struct pending_writes_wait *w = data;

    w->has_node = vxc_has_running_node(w->data);
    if (report) {
        vxc_cli_warn("waiting for %s/log/%s: an earlier process can still write to it (see vxc "
                     "explain log_write_awaited)",
                     w->data, name);
    }
    return !w->has_node && (w->bar == NULL || !vxc_progress_is_canceled(w->bar));
}

int vxc_await_pending_writes(const char *data, struct vxc_progress_bar *bar, struct vxc_error *err)
{
    struct pending_writes_wait w = {.data = data, .bar = bar};
    char path[PATH_MAX];
    int rv;

    (void)snprintf(path, sizeof path, "%s/log", data);
    rv = vxc_log_await_writes_of_dead_process(path, err, &w, on_wait);
    return w.has_node ? 0 : rv;
}
