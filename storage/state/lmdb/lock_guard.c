#include "storage/state/lmdb/lock_guard.h"

#include "base/system/thread.h"
#include "storage/disk/disk.h"
#include "storage/state/lmdb/map.h"
#include "storage/state/store/store.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <time.h>

enum {
    LOCKS_MAX = 16,                 /* guarded states per process */
    RETRY_US = 5000,                /* between attempts */
    ATTEMPTS_WITH_SPACE_MAX = 2000, /* after this many, the fault has another cause */
};

/* free bytes that surely suffice for a block */
constexpr uint64_t ENOUGH_FREE_BYTES = 64ull * VXC_MIB;

static struct guarded_lock {
    _Atomic uintptr_t begin; /* 0 = unused slot */
    _Atomic uintptr_t end;
    _Atomic uintptr_t spare; /* replacement memory for the mapping; 0 = already used */
    atomic_bool stopping;
    char path[1024]; /* the state directory */
} locks[LOCKS_MAX];

static struct sigaction previous_action;
static pthread_once_t handler_once = PTHREAD_ONCE_INIT;
static thread_local unsigned attempts_with_space;

/* ---- the signal handler: async-signal-safe ---- */

static void *to_pointer(uintptr_t address)
{
    return (void *)address; /* NOLINT(performance-no-int-to-ptr): from the kernel */
}

static bool has_space(const struct guarded_lock *lock)
{
    struct statfs fs;

    return statfs(lock->path, &fs) == 0 &&
           (uint64_t)fs.f_bavail * (uint64_t)fs.f_bsize >= ENOUGH_FREE_BYTES;
}

/* Returns false on failure, or if another thread has taken the replacement memory. */
static bool replace_mapping(struct guarded_lock *lock)
{
    const uintptr_t begin = atomic_load(&lock->begin);
    const size_t size = atomic_load(&lock->end) - begin;
    const uintptr_t spare = atomic_exchange(&lock->spare, 0);

    if (spare == 0) {
        return false;
    }
    memcpy(to_pointer(spare), to_pointer(begin), size);
    return mremap(to_pointer(spare), size, size, MREMAP_MAYMOVE | MREMAP_FIXED,
                  to_pointer(begin)) != MAP_FAILED;
}

/* Pauses before the faulting write is retried. Returns false if the address is not in a guarded
 * lock file, or if the fault keeps recurring although the disk has space. */
static bool wait_for_space(uintptr_t address)
{
    const struct timespec pause = {.tv_nsec = RETRY_US * 1000};

    for (size_t i = 0; i < LOCKS_MAX; i++) {
        if (address >= atomic_load(&locks[i].begin) && address < atomic_load(&locks[i].end)) {
            if (atomic_load(&locks[i].stopping) && replace_mapping(&locks[i])) {
                return true;
            }
            attempts_with_space = has_space(&locks[i]) ? attempts_with_space + 1 : 0;
            (void)nanosleep(&pause, NULL);
            return attempts_with_space < ATTEMPTS_WITH_SPACE_MAX;
        }
    }
    return false;
}

static void on_bus_error(int number, siginfo_t *info, void *context)
{
    const int errnum = errno;

    if (!wait_for_space((uintptr_t)info->si_addr)) {
        if ((previous_action.sa_flags & SA_SIGINFO) != 0) {
            previous_action.sa_sigaction(number, info, context);
        } else if (previous_action.sa_handler != SIG_DFL && previous_action.sa_handler != SIG_IGN) {
            previous_action.sa_handler(number);
        } else {
            (void)signal(number, SIG_DFL); /* the retried instruction raises SIGBUS again */
        }
    }
    errno = errnum;
}

/* ---- registration ---- */

static void install_handler(void)
{
    struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO | SA_ONSTACK};

    (void)sigemptyset(&action.sa_mask);
    (void)sigaction(SIGBUS, &action, &previous_action); /* fails for bad arguments only */
}

static uintptr_t map_spare_memory(size_t size)
{
    void *spare = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

    return spare == MAP_FAILED ? 0 : (uintptr_t)spare;
}

void vxc_store_add_sigbus_guard(const char *path)
{
    struct vxc_lmdb_map map;

    if (strlen(path) >= sizeof locks[0].path || !vxc_disk_may_copy_on_write(path) ||
        !vxc_lmdb_find_lock_map(path, &map)) {
        return;
    }
    (void)pthread_once(&handler_once, install_handler);
    for (size_t i = 0; i < LOCKS_MAX; i++) {
        uintptr_t unused = 0;

        if (atomic_compare_exchange_strong(&locks[i].begin, &unused, UINTPTR_MAX)) {
            (void)snprintf(locks[i].path, sizeof locks[i].path, "%s", path);
            atomic_store(&locks[i].spare, map_spare_memory(map.end - map.begin));
            atomic_store(&locks[i].stopping, false);
            atomic_store(&locks[i].end, map.end);
            atomic_store(&locks[i].begin, map.begin);
            break;
        }
    }
    vxc_thread_allow_sigbus_in_new_threads();
}

void vxc_store_cancel_space_waits(const char *path)
{
    for (size_t i = 0; i < LOCKS_MAX; i++) {
        if (atomic_load(&locks[i].begin) != 0 && strcmp(locks[i].path, path) == 0) {
            atomic_store(&locks[i].stopping, true);
        }
    }
}

void vxc_store_remove_sigbus_guard(const char *path)
{
    for (size_t i = 0; i < LOCKS_MAX; i++) {
        if (atomic_load(&locks[i].begin) != 0 && strcmp(locks[i].path, path) == 0) {
            const size_t size = atomic_load(&locks[i].end) - atomic_load(&locks[i].begin);
            const uintptr_t spare = atomic_exchange(&locks[i].spare, 0);

            if (spare != 0) {
                (void)munmap(to_pointer(spare), size);
            }
            atomic_store(&locks[i].end, 0);
            atomic_store(&locks[i].begin, 0);
        }
    }
}
