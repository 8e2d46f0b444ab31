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
    /* how far the walk runs ahead; exceeds the pipe plus LMDB's two buffers */
    LEAD_BYTES = 4 * PIPE_SIZE,
};

static int failed(const struct vxc_compact_copy *copy, int rc, struct vxc_error *err)
{
    return vxc_store_fail(copy->store, err, rc, "copy the state");
}

static void *run_copy(void *data)
{
    struct vxc_compact_copy *copy = data;

    (void)pthread_setname_np(pthread_self(), "vxc-copy"); /* only for diagnostics */
    copy->rc = vxc_lmdb_lock_await(vxc_lmdb_lock_of(copy->store->env), VXC_LMDB_READER_MUTEX);
    if (copy->rc == 0) {
        copy->rc = mdb_env_copyfd2(copy->store->env, copy->to, MDB_CP_COMPACT);
    }
    (void)close(copy->to); /* the reader sees EOF */
    return NULL;
}

static int start(struct vxc_compact_copy *copy, struct vxc_error *err)
{
    int ends[2];
    int rc;

    if (vxc_fork_safe_pipe(ends) != 0) {
        return failed(copy, errno, err);
    }
    (void)fcntl(ends[0], F_SETPIPE_SZ, PIPE_SIZE); /* only for speed */
    copy->from = ends[0];
    copy->to = ends[1];
    rc = vxc_thread_create(&copy->thread, run_copy, copy);
    if (rc != 0) {
        (void)close(copy->from); /* the pipe is empty */
        (void)close(copy->to);
        copy->from = -1;
        return failed(copy, rc, err);
    }
    return 0;
}

/* Waits for the first bytes or EOF, after which the copy's transaction has begun or never will. */
static int await(const struct vxc_compact_copy *copy, struct vxc_error *err)
{
    struct pollfd ready = {.fd = copy->from, .events = POLLIN};

    while (poll(&ready, 1, -1) < 0) {
        if (errno != EINTR) {
            return failed(copy, errno, err);
        }
    }
    return 0;
}

static int begin_walk(struct vxc_compact_copy *copy, struct vxc_error *err)
{
    MDB_txn *txn;
    const int rc = vxc_lmdb_begin(copy->store->env, MDB_RDONLY, &txn);

    if (rc != 0) {
        return failed(copy, rc, err);
    }
    copy->walk = vxc_verify_walk_begin(copy->store, txn);
    return copy->walk != NULL ? 0 : vxc_error_set(err, VXC_ENOMEM, "out of memory");
}

/* Closing the pipe makes LMDB's next write fail. LMDB consumes the SIGPIPE on its own thread. */
static void stop(struct vxc_compact_copy *copy)
{
    if (copy->from >= 0) {
        (void)close(copy->from);                /* read-only */
        (void)pthread_join(copy->thread, NULL); /* cannot fail for a joinable thread */
        copy->from = -1;
    }
}

int vxc_compact_copy_begin(struct vxc_compact_copy *copy, struct vxc_store *store,
                           struct vxc_error *err)
{
    int rv;

    *copy = (struct vxc_compact_copy){.store = store, .from = -1};
    rv = begin_walk(copy, err);
    rv = rv != 0 ? rv : start(copy, err);
    rv = rv != 0 ? rv : await(copy, err);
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
    const int rv = vxc_verify_walk_to(copy->walk, copy->offset + size + LEAD_BYTES, err);

    if (rv != 0) {
        return rv;
    }
    while (done < size && copy->from >= 0) {
        const ssize_t n = read(copy->from, to + done, size - done);

        if (n == 0) {
            break;
        }
        if (n < 0 && errno != EINTR) {
            return failed(copy, errno, err);
        }
        done += n < 0 ? 0 : (size_t)n;
    }
    if (done < size && copy->from >= 0) { /* EOF: the copy has finished or failed */
        stop(copy);
        if (copy->rc != 0) {
            return failed(copy, copy->rc, err);
        }
    }
    *got = done;
    copy->offset += done;
    return done < size ? vxc_verify_walk_to(copy->walk, UINT64_MAX, err) : 0;
}

void vxc_compact_copy_end(struct vxc_compact_copy *copy)
{
    stop(copy);
    vxc_verify_walk_end(copy->walk);
    copy->walk = NULL;
}
