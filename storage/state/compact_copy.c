#include "storage/state/compact_copy.h"

#include "base/system/fork.h"
#include "base/system/thread.h"
#include "storage/state/store/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

enum {
    PIPE_SIZE = 1024 * 1024, /* bytes; LMDB's write size, and the limit without privileges */
    /* how far verification runs ahead of the copy; exceeds the pipe plus LMDB's two buffers */
    LEAD_BYTES = 4 * PIPE_SIZE,
};

[[nodiscard]] static int copy_error(const struct vxc_compact_copy *copy, int rc,
                                    struct vxc_error *err)
{
    return vxc_store_set_error(copy->store, err, rc, "copy the state");
}

static void *run_copy(void *data)
{
    struct vxc_compact_copy *copy = data;

    (void)pthread_setname_np(pthread_self(), "vxc-copy"); /* only for diagnostics */
    copy->rc = vxc_lmdb_lock_await_mutex(vxc_lmdb_lock_of(copy->store->env), VXC_LMDB_READER_MUTEX);
    if (copy->rc == 0) {
        copy->rc = mdb_env_copyfd2(copy->store->env, copy->write_fd, MDB_CP_COMPACT);
    }
    (void)close(copy->write_fd); /* the reader sees EOF */
    return NULL;
}

[[nodiscard]] static int start_copy_thread(struct vxc_compact_copy *copy, struct vxc_error *err)
{
    int ends[2];
    int rc;

    if (vxc_fork_safe_pipe(ends) != 0) {
        return copy_error(copy, errno, err);
    }
    (void)fcntl(ends[0], F_SETPIPE_SZ, PIPE_SIZE); /* only for speed */
    copy->read_fd = ends[0];
    copy->write_fd = ends[1];
    rc = vxc_thread_create(&copy->thread, run_copy, copy);
    if (rc != 0) {
        (void)close(copy->read_fd); /* the pipe is empty */
        (void)close(copy->write_fd);
        copy->read_fd = -1;
        return copy_error(copy, rc, err);
    }
    return 0;
}

/* Waits for the first bytes or EOF, after which the copy's transaction has begun or never will. */
[[nodiscard]] static int await_first_bytes(const struct vxc_compact_copy *copy,
                                           struct vxc_error *err)
{
    struct pollfd ready = {.fd = copy->read_fd, .events = POLLIN};

    while (poll(&ready, 1, -1) < 0) {
        if (errno != EINTR) {
            return copy_error(copy, errno, err);
        }
    }
    return 0;
}

[[nodiscard]] static int begin_verification(struct vxc_compact_copy *copy, struct vxc_error *err)
{
    MDB_txn *txn;
    const int rc = vxc_lmdb_begin(copy->store->env, MDB_RDONLY, &txn);

    if (rc != 0) {
        return copy_error(copy, rc, err);
    }
    copy->walk = vxc_verify_walk_begin(copy->store, txn);
    return copy->walk != NULL ? 0 : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

/* Closing the pipe makes LMDB's next write fail. LMDB consumes the SIGPIPE on its own thread. */
static void stop_copy_thread(struct vxc_compact_copy *copy)
{
    if (copy->read_fd >= 0) {
        (void)close(copy->read_fd);             /* read-only */
        (void)pthread_join(copy->thread, NULL); /* cannot fail for a joinable thread */
        copy->read_fd = -1;
    }
}

int vxc_compact_copy_begin(struct vxc_compact_copy *copy, struct vxc_store *store,
                           struct vxc_error *err)
{
    int rv;

    *copy = (struct vxc_compact_copy){.store = store, .read_fd = -1};
    rv = begin_verification(copy, err);
    rv = rv != 0 ? rv : start_copy_thread(copy, err);
    rv = rv != 0 ? rv : await_first_bytes(copy, err);
    if (rv != 0) {
        vxc_compact_copy_end(copy);
    }
    return rv;
}

int vxc_compact_copy_read(struct vxc_compact_copy *copy, void *data, size_t size, size_t *got,
                          struct vxc_error *err)
{
    uint8_t *to = data;
    size_t done = 0;
    const int rv = vxc_verify_walk_advance_to(copy->walk, copy->offset + size + LEAD_BYTES, err);

    if (rv != 0) {
        return rv;
    }
    while (done < size && copy->read_fd >= 0) {
        const ssize_t n = read(copy->read_fd, to + done, size - done);

        if (n == 0) {
            break;
        }
        if (n < 0 && errno != EINTR) {
            return copy_error(copy, errno, err);
        }
        done += n < 0 ? 0 : (size_t)n;
    }
    if (done < size && copy->read_fd >= 0) { /* EOF: the copy has finished or failed */
        stop_copy_thread(copy);
        if (copy->rc != 0) {
            return copy_error(copy, copy->rc, err);
        }
    }
    *got = done;
    copy->offset += done;
    return done < size ? vxc_verify_walk_advance_to(copy->walk, UINT64_MAX, err) : 0;
}

void vxc_compact_copy_end(struct vxc_compact_copy *copy)
{
    stop_copy_thread(copy);
    vxc_verify_walk_end(copy->walk);
    copy->walk = NULL;
}
