#include "storage/state/lmdb/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/system/file_locks.h"

enum {
    REPLACE_ATTEMPTS_MAX = 32, /* another program may create the file again each time */
    /* How long to wait for a held lock before replacing the file. A running program holds one for
     * microseconds. This is shorter than the timeout for reporting a failure, because clients wait
     * while the node reopens its state. */
    REPLACE_AFTER_MS = 200,
    FAIL_AFTER_MS = 2000,
    WAIT_STEP_MS = 10,
    CACHE_LINE_SIZE = 64, /* bytes; as LMDB assumes on every machine */
};

constexpr unsigned LOCK_MAGIC = 0xBEEFC0DE;
constexpr unsigned LOCK_FORMAT = 0x10001; /* version 1, with a file lock per process id */

union mutex {
    pthread_mutex_t posix;
    uint32_t futex; /* in the kernel's format for robust futexes */
    uint8_t bytes[sizeof(pthread_mutex_t)];
};

/* The start of the file; the reader table follows. */
struct lock_file_header {
    uint32_t magic, format;
    union mutex reader_mutex;
    uint64_t txnid;
    uint32_t reader_count;
    alignas(CACHE_LINE_SIZE) union mutex writer_mutex;
};

struct vxc_lmdb_lock {
    int fd;
    struct lock_file_header *header; /* mapped read-only */
};

/* ---- the mutexes ---- */

int vxc_lmdb_lock_holder(const struct vxc_lmdb_lock *lock, enum vxc_lmdb_mutex mutex)
{
    const union mutex *m;

    if (lock == NULL) {
        return 0;
    }
    m = mutex == VXC_LMDB_READER_MUTEX ? &lock->header->reader_mutex : &lock->header->writer_mutex;
    /* The kernel clears these bits when the holder dies. */
    return (int)(__atomic_load_n(&m->futex, __ATOMIC_RELAXED) & FUTEX_TID_MASK);
}

/* Sleeps one step, or returns false on timeout. Counts steps rather than time, so that suspending
 * this process causes no timeout. */
static bool sleep_unless_timed_out(int *left_ms)
{
    if (*left_ms <= 0) {
        return false;
    }
    *left_ms -= WAIT_STEP_MS;
    (void)poll(NULL, 0, WAIT_STEP_MS);
    return true;
}

[[nodiscard]] static int await_mutex(const struct vxc_lmdb_lock *lock, enum vxc_lmdb_mutex mutex,
                                     int wait_ms)
{
    while (vxc_lmdb_lock_holder(lock, mutex) != 0) {
        if (!sleep_unless_timed_out(&wait_ms)) {
            return VXC_LMDB_LOCK_HELD;
        }
    }
    return 0;
}

int vxc_lmdb_lock_await_mutex(const struct vxc_lmdb_lock *lock, enum vxc_lmdb_mutex mutex)
{
    return await_mutex(lock, mutex, FAIL_AFTER_MS);
}

/* Whether it is a robust, shared mutex of our C library. The bytes that initialization sets
 * describe the type and never change. */
static bool is_native_mutex(const union mutex *mutex)
{
    union mutex model = {.bytes = {0}};
    pthread_mutexattr_t attributes;
    bool same = true;

    /* These cannot fail where LMDB's identical calls succeed. */
    (void)pthread_mutexattr_init(&attributes);
    (void)pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
    (void)pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
    (void)pthread_mutex_init(&model.posix, &attributes);
    for (size_t i = 0; i < sizeof model.bytes; i++) {
        same = same && (model.bytes[i] == 0 || model.bytes[i] == mutex->bytes[i]);
    }
    (void)pthread_mutex_destroy(&model.posix);
    (void)pthread_mutexattr_destroy(&attributes);
    return same;
}

/* ---- the file ---- */

int vxc_lmdb_lock_fd(const struct vxc_lmdb_lock *lock)
{
    return lock->fd;
}

uint64_t vxc_lmdb_lock_txnid(const struct vxc_lmdb_lock *lock)
{
    return __atomic_load_n(&lock->header->txnid, __ATOMIC_ACQUIRE);
}

static bool is_compatible(const struct vxc_lmdb_lock *lock)
{
    struct lock_file_header header;

    return pread(lock->fd, &header, sizeof header, 0) == sizeof header &&
           header.magic == LOCK_MAGIC && header.format == LOCK_FORMAT &&
           is_native_mutex(&header.reader_mutex) && is_native_mutex(&header.writer_mutex);
}

/* LMDB locks the first byte: exclusively to initialize the file, shared to use it. Locks belong to
 * the process, so LMDB's own calls succeed once we hold either. */
static bool lock_first_byte(int fd, short type)
{
    const struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_len = 1};

    return fcntl(fd, F_SETLK, &lock) == 0 || (errno != EACCES && errno != EAGAIN);
}

/* An incompatible lock file is unlocked and tried again, because the programs that use it may be
 * about to exit. LMDB 0.9.31 makes it incompatible by destroying its mutexes on close (see
 * vxc_lmdb_lock_preserve_mutexes()). */
[[nodiscard]] static int acquire_file_lock(const struct vxc_lmdb_lock *lock, int wait_ms)
{
    int rc = VXC_LMDB_LOCK_HELD;

    do {
        if (lock_first_byte(lock->fd, F_WRLCK)) {
            return 0; /* no other user: LMDB initializes the file */
        }
        if (lock_first_byte(lock->fd, F_RDLCK)) {
            if (is_compatible(lock)) {
                return await_mutex(lock, VXC_LMDB_READER_MUTEX, wait_ms);
            }
            (void)lock_first_byte(lock->fd, F_UNLCK);
            rc = VXC_LMDB_LOCK_INCOMPATIBLE;
        }
    } while (sleep_unless_timed_out(&wait_ms));
    return rc;
}

/* Returns NULL and sets errno on failure. */
static struct vxc_lmdb_lock *map_file(const char *file)
{
    struct vxc_lmdb_lock *lock = vxc_malloc(sizeof *lock);

    if (lock == NULL) {
        errno = ENOMEM;
        return NULL;
    }
    lock->fd = open(file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    lock->header = lock->fd < 0
                       ? MAP_FAILED
                       : mmap(NULL, sizeof *lock->header, PROT_READ, MAP_SHARED, lock->fd, 0);
    if (lock->header == MAP_FAILED) {
        const int errnum = errno;

        vxc_lmdb_lock_close(lock);
        errno = errnum;
        return NULL;
    }
    return lock;
}

/* The lock file holds nothing durable, and the writer owns the directory. Another program keeps the
 * old file, so its pages are unprotected and its dump may fail. It must not be writing: two
 * concurrent write transactions would corrupt the state. EACCES means that a tool run by root
 * created the file. */
static bool can_replace_lock_file(const struct vxc_lmdb_lock *lock, int rc)
{
    if (lock == NULL) {
        return rc == EACCES;
    }
    return !is_compatible(lock) || vxc_lmdb_lock_holder(lock, VXC_LMDB_WRITER_MUTEX) == 0;
}

int vxc_lmdb_lock_open(const char *path, bool read_only, struct vxc_lmdb_lock **lock)
{
    char file[PATH_MAX + sizeof "/lock.mdb"];
    bool should_replace = true;
    int rc = 0;

    (void)snprintf(file, sizeof file, "%s/lock.mdb", path);
    for (int i = 0; i < REPLACE_ATTEMPTS_MAX && should_replace; i++) {
        struct vxc_lmdb_lock *found = map_file(file);

        rc = found == NULL ? errno
                           : acquire_file_lock(found, read_only ? FAIL_AFTER_MS : REPLACE_AFTER_MS);
        if (rc == 0) {
            *lock = found;
            return 0;
        }
        should_replace = !read_only && can_replace_lock_file(found, rc);
        vxc_lmdb_lock_close(found);
        if (should_replace && unlink(file) != 0 && errno != ENOENT) {
            return errno;
        }
    }
    return rc;
}

/* An open file description (OFD) lock conflicts even with this process's locks. On a kernel without
 * OFD locks, a program that opens the state during our close may fail. */
static void set_ofd_lock(int fd, short type)
{
    const struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_len = 1};

    (void)fcntl(fd, F_OFD_SETLK, &lock);
}

void vxc_lmdb_lock_preserve_mutexes(const struct vxc_lmdb_lock *lock)
{
    if (lock != NULL) {
        set_ofd_lock(lock->fd, F_RDLCK);
    }
}

void vxc_lmdb_lock_close(struct vxc_lmdb_lock *lock)
{
    if (lock == NULL) {
        return;
    }
    if (lock->header != MAP_FAILED) {
        (void)munmap(lock->header, sizeof *lock->header);
    }
    if (lock->fd >= 0) {
        set_ofd_lock(lock->fd, F_UNLCK); /* a forked child would keep the lock */
        (void)close(lock->fd);           /* nothing was written through it */
    }
    vxc_free(lock);
}

/* A reader locks the byte at the offset of its pid. This reads /proc/locks, because opening and
 * closing the lock file would release our own locks. */
int vxc_lmdb_lock_translate_reader_pid(const char *path, int pid)
{
    char file[PATH_MAX + sizeof "/lock.mdb"];
    struct vxc_file_lock_iterator locks;
    struct vxc_file_lock lock;
    int found = 0;

    (void)snprintf(file, sizeof file, "%s/lock.mdb", path);
    vxc_file_locks_open(&locks, file);
    while (vxc_file_locks_next(&locks, &lock)) {
        if (lock.is_posix && lock.first_byte == pid && (found == 0 || lock.is_on_same_device)) {
            found = lock.pid;
        }
    }
    vxc_file_locks_close(&locks);
    return found;
}
