/* Opens LMDB's environment, working around address space limits and process id collisions.
 *
 * Address space. LMDB maps the whole file, and for a writer the maximum size. A reader maps little
 * more than the current size, so that only large files hit an address space limit (ulimit -v).
 *
 * gVisor. When a system call reads from a map, as write() does in LMDB's copy, gVisor first maps
 * all of it into its own process, in pieces of 2 MiB. The host allows it 65,530 pieces by default,
 * or 128 GiB for the whole sandbox, and the call fails with EFAULT beyond that. A writer therefore
 * uses a smaller map there.
 *
 * Process ids. LMDB identifies a reader by the pid that created the environment: it locks the byte
 * at that offset in the lock file, and on close frees all slots with that pid. Two containers that
 * share a data directory can have the same pid, most likely 1. LMDB's tools then fail, so a writer
 * uses an id that no process can have. Only the bundled LMDB allows that; otherwise a writer only
 * avoids 1. Readers keep their real pid, so that an operator can find them.
 *
 * If a real pid is taken, a short-lived helper process creates the environment, and another closes
 * it. Helpers share all memory and descriptors with this process.
 */
#include "storage/state/lmdb/env.h"

#include "base/limits.h"
#include "base/memory.h"
#include "base/minmax.h"
#include "storage/state/lmdb/readers.h"

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef VXC_LMDB_HAS_SETPID
#include "tools/packaging/liblmdb/process_id.h"
enum { HAS_SETPID = true };
#else
#define vxc_lmdb_setpid(pid) (void)(pid)
enum { HAS_SETPID = false };
#endif

enum {
    WRITER_ID_MIN = 1 << 22,        /* Linux's PID_MAX_LIMIT */
    HELPER_STACK_SIZE = 256 * 1024, /* bytes; ample for LMDB */
    ATTEMPTS_MAX = 32,              /* for pid collisions and concurrent file growth */
};

/* A writer fails if not even a map of this size fits in the address space. */
constexpr uint64_t MAP_SIZE_MIN = 64ull * VXC_MIB;
/* Allowance for file growth between stat() and mapping. */
constexpr uint64_t MAP_SIZE_HEADROOM = 64ull * VXC_MIB;
/* Under gVisor, unless the file needs more. Seven such maps fit in one sandbox. */
constexpr uint64_t MAP_SIZE_GVISOR = 16ull * 1024 * VXC_MIB;

/* ---- creating and closing under another pid ---- */

/* Runs run(data) in a helper process that shares memory and descriptors, and waits for it. Returns
 * its result (0 to 127), or -1 with errno. */
[[nodiscard]] static int run_in_helper_process(int (*run)(void *data), void *data)
{
    char *stack = vxc_aligned_malloc(64, HELPER_STACK_SIZE);
    sigset_t all;
    sigset_t before;
    int status = 0;
    int errnum;
    pid_t pid;

    if (stack == NULL) {
        errno = ENOMEM;
        return -1;
    }
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before); /* no signal handler may run in the helper */
    pid = clone(run, stack + HELPER_STACK_SIZE, CLONE_VM | CLONE_VFORK | CLONE_FILES, data);
    errnum = errno;
    while (pid > 0 && waitpid(pid, &status, __WALL) < 0 && errno == EINTR) {
    }
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    vxc_aligned_free(stack);
    errno = errnum;
    return pid < 0 ? -1 : WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

struct env_creation {
    MDB_env *env;
    pid_t pid;
    int rc;
};

[[nodiscard]] static int create_in_this_process(void *data)
{
    struct env_creation *c = data;

    c->pid = getpid();
    c->rc = mdb_env_create(&c->env);
    return 0;
}

/* `taken` is the number of process ids that earlier attempts found in use in the lock file. */
[[nodiscard]] static int create_env(unsigned flags, int taken, struct env_creation *c)
{
    if (HAS_SETPID && (flags & MDB_RDONLY) == 0) {
        c->pid = WRITER_ID_MIN + taken;
        vxc_lmdb_setpid(c->pid);
        c->rc = mdb_env_create(&c->env);
        vxc_lmdb_setpid(0);
    } else if (taken == 0) {
        if ((flags & MDB_RDONLY) != 0 || getpid() != 1 ||
            run_in_helper_process(create_in_this_process, c) < 0) {
            (void)create_in_this_process(c);
        }
    } else if (run_in_helper_process(create_in_this_process, c) < 0) {
        return errno;
    }
    return c->rc == 0 && c->env == NULL ? EAGAIN : c->rc;
}

static bool has_reader_slots(MDB_env *env, pid_t pid)
{
    return vxc_lmdb_readers(env, pid).own_slots != 0;
}

static int close_in_this_process(void *data)
{
    MDB_env *env = data;

    if (has_reader_slots(env, getpid())) {
        return 1; /* closing would also free the slots of another process */
    }
    mdb_env_close(env);
    return 0;
}

static bool close_env(MDB_env *env, int pid)
{
    if (pid >= WRITER_ID_MIN || pid == getpid()) {
        vxc_lmdb_setpid(pid);
        mdb_env_close(env);
        vxc_lmdb_setpid(0);
        return true;
    }
    for (int i = 0; i < ATTEMPTS_MAX; i++) {
        if (run_in_helper_process(close_in_this_process, env) == 0) {
            return true;
        }
    }
    return false; /* Left open until exit, which is harmless because it is not reading. */
}

/* Opens lock.mdb and stores it as the environment's user context. */
[[nodiscard]] static int open_lock_file(MDB_env *env, const char *path, unsigned flags)
{
    struct vxc_lmdb_lock *lock;
    const int rc = vxc_lmdb_lock_open(path, (flags & MDB_RDONLY) != 0, &lock);

    return rc != 0 ? rc : mdb_env_set_userctx(env, lock);
}

void vxc_lmdb_close(MDB_env *env, int pid)
{
    struct vxc_lmdb_lock *lock = mdb_env_get_userctx(env);

    vxc_lmdb_lock_preserve_mutexes(lock);
    if (close_env(env, pid)) {
        vxc_lmdb_lock_close(lock);
    }
}

/* ---- calls that take a mutex ---- */

const struct vxc_lmdb_lock *vxc_lmdb_lock_of(MDB_env *env)
{
    return mdb_env_get_userctx(env);
}

int vxc_lmdb_begin(MDB_env *env, unsigned flags, MDB_txn **txn)
{
    const enum vxc_lmdb_mutex mutex =
        (flags & MDB_RDONLY) != 0 ? VXC_LMDB_READER_MUTEX : VXC_LMDB_WRITER_MUTEX;
    const int rc = vxc_lmdb_lock_await_mutex(vxc_lmdb_lock_of(env), mutex);

    return rc != 0 ? rc : mdb_txn_begin(env, NULL, flags, txn);
}

void vxc_lmdb_clear_dead_readers(MDB_env *env)
{
    int dead;

    if (vxc_lmdb_lock_holder(vxc_lmdb_lock_of(env), VXC_LMDB_READER_MUTEX) == 0) {
        (void)mdb_reader_check(env, &dead); /* best effort: it is called regularly */
    }
}

const char *vxc_lmdb_strerror(int rc)
{
    switch (rc) {
    case VXC_LMDB_LOCK_HELD:
        return "another process holds a lock in lock.mdb; resume or stop it (fuser lists the "
               "file's users)";
    case VXC_LMDB_LOCK_INCOMPATIBLE:
        return "lock.mdb is corrupt or in use by an incompatible program (built with musl, or LMDB "
               "1.0); stop that program (fuser lists the file's users)";
    default:
        return mdb_strerror(rc);
    }
}

/* ---- opening ---- */

/* Returns 0 on failure. LMDB enlarges a map that is smaller than the file. */
static uint64_t data_file_size(const char *path)
{
    char file[4200];
    struct stat st;

    (void)snprintf(file, sizeof file, "%s/data.mdb", path);
    return stat(file, &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* All gVisor releases report this Linux build. A trial call would be more direct, but its failure
 * leaves gVisor unable to map anything, for any process, until the map is removed. */
static bool is_gvisor(void)
{
    struct utsname name;

    return uname(&name) == 0 && strcmp(name.version, "#1 SMP Sun Jan 10 15:06:54 PST 2016") == 0;
}

/* The file can at least double before the state must be reopened. */
static uint64_t writer_map_size(const char *path, uint64_t map_size)
{
    return is_gvisor()
               ? vxc_min_u64(map_size, vxc_max_u64(MAP_SIZE_GVISOR, 2 * data_file_size(path)))
               : map_size;
}

enum { STALE_LOCK_FILE = -1 }; /* not an LMDB code or errno value */

uint64_t vxc_lmdb_last_txnid(MDB_env *env)
{
    MDB_envinfo info = {0};

    (void)mdb_env_info(env, &info); /* fails only for NULL */
    return info.me_last_txnid;
}

/* LMDB trusts the lock file to name the latest commit. The file is ahead if another process created
 * it for a state that has been replaced since (store/compact.c). It is behind if a reader created
 * it while the writer used a deleted one, and the next commit would then overwrite earlier ones. It
 * is also briefly behind during a commit, while the writer mutex is held. */
[[nodiscard]] static int check_lock_file_is_current(MDB_env *env, bool is_writer)
{
    const uint64_t before = vxc_lmdb_last_txnid(env);
    const bool idle = vxc_lmdb_lock_holder(vxc_lmdb_lock_of(env), VXC_LMDB_WRITER_MUTEX) == 0;
    MDB_txn *txn;
    const int rc = vxc_lmdb_begin(env, MDB_RDONLY, &txn);

    if (rc != 0) {
        return rc;
    }
    const uint64_t txnid = mdb_txn_id(txn);

    mdb_txn_abort(txn);
    return txnid > vxc_lmdb_last_txnid(env) || (is_writer && idle && txnid < before)
               ? STALE_LOCK_FILE
               : 0;
}

/* Registers `pid` in the lock file: LMDB's first read locks the byte at that offset. Returns EAGAIN
 * if another process uses the same id. */
[[nodiscard]] static int register_reader_pid(MDB_env *env, pid_t pid, bool is_writer)
{
    int rc;

    if (has_reader_slots(env, pid)) {
        return EAGAIN; /* slots of a dead process, or one in another PID namespace */
    }
    vxc_lmdb_clear_dead_readers(env); /* dead readers may fill the reader table */
    rc = check_lock_file_is_current(env, is_writer);
    return rc == EACCES ? EAGAIN : rc; /* fcntl() may return either */
}

[[nodiscard]] static int try_open_env(const char *path, unsigned flags, uint64_t map_size,
                                      int ids_taken, MDB_env **env, int *pid)
{
    struct env_creation c = {0};
    int rc = create_env(flags, ids_taken, &c);

    if (rc != 0) {
        return rc;
    }
    (void)mdb_env_set_maxdbs(c.env, VXC_LMDB_DATABASES_MAX); /* fails only after opening */
    (void)mdb_env_set_mapsize(c.env, map_size);              /* fails only after opening */
    rc = (flags & MDB_NOLOCK) != 0 ? 0 : open_lock_file(c.env, path, flags);
    rc = rc != 0 ? rc : mdb_env_open(c.env, path, flags, 0600);
    rc = rc != 0 ? rc : register_reader_pid(c.env, c.pid, (flags & MDB_RDONLY) == 0);
    if (rc != 0) {
        vxc_lmdb_close(c.env, c.pid);
        return rc;
    }
    *env = c.env;
    *pid = c.pid;
    return 0;
}

/* Only a writer unlinks lock.mdb. Processes that have it open keep using the old file. */
static void unlink_lock_file(const char *path, bool read_only)
{
    char file[4200];

    if (!read_only) {
        (void)snprintf(file, sizeof file, "%s/lock.mdb", path);
        (void)unlink(file); /* on failure, the next attempt detects it again */
    }
}

int vxc_lmdb_open(const char *path, unsigned flags, uint64_t map_size, MDB_env **env, int *pid)
{
    const bool read_only = (flags & MDB_RDONLY) != 0;
    int ids_taken = 0;
    int rc = EAGAIN;

    errno = ENODATA; /* returned if the file exists but is empty */
    if (read_only && data_file_size(path) == 0) {
        return errno; /* avoids creating a useless lock file */
    }
    map_size = writer_map_size(path, map_size);
    for (int i = 0; i < ATTEMPTS_MAX; i++) {
        const uint64_t size =
            read_only ? data_file_size(path) + (rc == ENOMEM ? 0 : MAP_SIZE_HEADROOM) : map_size;

        rc = try_open_env(path, flags, size, ids_taken, env, pid);
        if (rc == STALE_LOCK_FILE) {
            unlink_lock_file(path, read_only);
            rc = EAGAIN;
        } else if (rc == EAGAIN) {
            ids_taken++;
        } else if (rc == ENOMEM && !read_only && map_size / 2 >= MAP_SIZE_MIN) {
            map_size /= 2;
        } else if (rc != MDB_MAP_RESIZED && !(rc == ENOMEM && read_only && i < 2)) {
            break;
        }
    }
    return rc;
}
