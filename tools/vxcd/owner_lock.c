#include "owner_lock.h"

#include "signals.h"

#include "base/log/logger.h"
#include "base/system/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

enum {
    RETRY_MS = 100
}; /* after a transient failure, such as a deadlock that the kernel suspects */

struct owner_lock {
    int descriptor;
    struct vxc_logger logger;
};

static void *stop_when_all_owners_exit(void *data)
{
    const struct owner_lock *owner_lock = data;
    struct flock whole = {.l_type = F_WRLCK};

    (void)pthread_setname_np(pthread_self(), "vxcd-owner"); /* only for diagnostics */
    while (fcntl(owner_lock->descriptor, F_SETLKW, &whole) != 0) {
        (void)poll(NULL, 0, RETRY_MS);
    }
    vxc_logger_event(&owner_lock->logger, VXC_LOGGED_OWNERS_GONE, "action=stop");
    signals_request_stop();
    return NULL;
}

int owner_lock_start_monitor(const struct vxc_config *config, struct vxc_error *err)
{
    static struct owner_lock owner_lock;
    struct flock whole = {.l_type = F_WRLCK};
    pthread_t thread;
    int rc;

    if (config->owner_lock[0] == '\0') {
        return 0;
    }
    owner_lock.descriptor = open(config->owner_lock, O_RDWR | O_CLOEXEC);
    if (owner_lock.descriptor < 0 || fcntl(owner_lock.descriptor, F_GETLK, &whole) != 0) {
        return vxc_error_set(err, VXC_EINVAL,
                             "--owner-lock: cannot lock %.300s: %s; the program that starts vxcd "
                             "must create this file and lock a part of it first",
                             config->owner_lock, strerror(errno));
    }
    (void)setsid(); /* fails only in a process that already leads its group */
    vxc_config_init_logger(config, config->log_level, &owner_lock.logger);
    rc = vxc_thread_create(&thread, stop_when_all_owners_exit, &owner_lock);
    if (rc != 0) {
        return vxc_error_set(err, vxc_error_from_errno(rc),
                             "--owner-lock: cannot start a thread: %s", strerror(rc));
    }
    (void)pthread_detach(thread); /* cannot fail */
    return 0;
}
