/* Claiming lock.mdb before LMDB opens it, so that no other reader can keep a node from its state.
 *
 * Every LMDB program creates the file when it is absent. One that root runs leaves a file that the
 * node's account cannot open. And the first program to open the file locks it exclusively until it
 * has initialized it; if that program is suspended then, mdb_env_open() blocks for as long.
 *
 * The lock file holds nothing durable, and the directory is ours. So in both cases the file is
 * replaced. The other program keeps the old one: the node no longer preserves the pages that it
 * reads, and its dump may fail. */
#include "storage/state/store_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

enum {
    REPLACE_TRIES_MAX = 32, /* another program may create the file again each time */
    WAIT_MS_MAX = 200,      /* for it to initialize the file, which takes microseconds */
    WAIT_STEP_MS = 2,
};

/* LMDB locks the first byte: exclusively to initialize the file, shared to use it. Locks belong to
 * the process, so its own calls succeed once we hold either. */
static bool lock_first_byte(int fd, short type)
{
    const struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_len = 1};

    return fcntl(fd, F_SETLK, &lock) == 0 || (errno != EACCES && errno != EAGAIN);
}

static bool await_lock(int fd)
{
    for (int waited_ms = 0; waited_ms < WAIT_MS_MAX; waited_ms += WAIT_STEP_MS) {
        if (lock_first_byte(fd, F_WRLCK) || lock_first_byte(fd, F_RDLCK)) {
            return true;
        }
        (void)poll(NULL, 0, WAIT_STEP_MS);
    }
    return false;
}

int vxc_store_claim_lock(const char *path, int *fd)
{
    char file[4200];

    (void)snprintf(file, sizeof file, "%s/lock.mdb", path);
    for (int i = 0; i < REPLACE_TRIES_MAX; i++) {
        *fd = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
        if (*fd < 0 && errno != EACCES) {
            return errno;
        }
        if (*fd >= 0) {
            if (await_lock(*fd)) {
                return 0;
            }
            (void)close(*fd); /* nothing was written through it */
            *fd = -1;
        }
        if (unlink(file) != 0 && errno != ENOENT) {
            return errno;
        }
    }
    return EACCES;
}
