#include "storage/snapshot/scratch.h"

#include "base/check.h"
#include "storage/snapshot/internal.h"
#include "storage/snapshot/unnamed.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

[[nodiscard]] static int create_error(const struct vxc_scratch_state_file *s, struct vxc_error *err)
{
    return vxc_error_set(err, vxc_error_from_errno(errno),
                         "%s: create a temporary file: %s; set TMPDIR to another directory",
                         s->parent, strerror(errno));
}

/* Creates the directory and returns the path of the file in it, or NULL with errno set. */
static const char *create_directory(struct vxc_scratch_state_file *s, char file[PATH_MAX])
{
    const int size = snprintf(s->directory, sizeof s->directory, "%s/vxc-state.XXXXXX", s->parent);

    errno = ENAMETOOLONG;
    if (size < 0 || (size_t)size >= sizeof s->directory || mkdtemp(s->directory) == NULL) {
        s->directory[0] = '\0';
        return NULL;
    }
    (void)snprintf(file, PATH_MAX, "%s/data.mdb", s->directory);
    return file;
}

int vxc_scratch_open(struct vxc_scratch_state_file *s, const char *parent, struct vxc_error *err)
{
    char file[PATH_MAX];

    *s = (struct vxc_scratch_state_file){.parent =
                                             parent != NULL ? parent : vxc_temporary_directory()};
    s->fd = vxc_unnamed_file_open(s->parent);
    if (s->fd < 0 && errno == EOPNOTSUPP && create_directory(s, file) != NULL) {
        s->fd = open(file, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    }
    return s->fd < 0 ? create_error(s, err) : 0;
}

int vxc_scratch_open_store(struct vxc_scratch_state_file *s,
                           const struct vxc_store_options *options, struct vxc_store **store,
                           struct vxc_error *err)
{
    static const int deferred[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
    char file[PATH_MAX];
    sigset_t blocked, before;
    int rv = 0;

    /* other stores reopen their files by name */
    vxc_check(options->read_only || options->synchronous);
    (void)sigemptyset(&blocked);
    for (size_t i = 0; i < sizeof deferred / sizeof deferred[0]; i++) {
        (void)sigaddset(&blocked, deferred[i]);
    }
    (void)pthread_sigmask(SIG_BLOCK, &blocked, &before);
    if (s->directory[0] == '\0' &&
        (create_directory(s, file) == NULL ||
         (s->fd >= 0 && vxc_unnamed_file_link(s->fd, AT_FDCWD, file) != 0))) {
        rv = create_error(s, err);
    }
    rv = rv != 0 ? rv : vxc_store_open(s->directory, options, store, err);
    vxc_scratch_close(s);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return rv;
}

void vxc_scratch_close(struct vxc_scratch_state_file *s)
{
    if (s->fd >= 0) {
        (void)close(s->fd); /* its contents are not needed */
        s->fd = -1;
    }
    if (s->directory[0] != '\0') {
        vxc_snapshot_remove_directory(s->directory);
        s->directory[0] = '\0';
    }
}
