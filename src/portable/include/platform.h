/* Included before every file of the portable node: the parts of Linux that WASI's headers lack.
 *
 * Nonessential calls are defined here to fail or do nothing. The others are only declared, so the
 * link fails if the node needs one that this directory does not implement.
 */
#ifndef VXC_PORTABLE_PLATFORM_H
#define VXC_PORTABLE_PLATFORM_H

#include "own_functions.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "libraries.h"

/* The build passes the version without quotes, which do not survive a command line on Windows. */
#define QUOTED(text)   #text
#define EXPANDED(text) QUOTED(text)
#define VXC_VERSION    EXPANDED(VXC_VERSION_TEXT)

/* Size of LMDB's map, which limits the state file. The 2 GiB address space also holds the heap, and
 * a copy of the state during verification. */
#define VXC_PORTABLE_MAP_BYTES (512ull * 1024 * 1024)

/* Small segments: without fallocate(), every byte is written, and read at a restart. */
#define VXC_LOG_SEGMENT_SIZE VXC_LOG_SEGMENT_SIZE_MIN

/* ---- constants that have no effect ---- */

enum { O_DIRECT, O_PATH = 0, FALLOC_FL_KEEP_SIZE = 0, GRND_NONBLOCK = 0, STATX_MTIME = 0 };
enum { O_NOATIME, RWF_NOWAIT };
enum { SYNC_FILE_RANGE_WAIT_BEFORE, SYNC_FILE_RANGE_WRITE, SYNC_FILE_RANGE_WAIT_AFTER };
enum { BTRFS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC, XFS_SUPER_MAGIC, NFS_SUPER_MAGIC };
enum { SMB_SUPER_MAGIC = NFS_SUPER_MAGIC + 1, V9FS_MAGIC };
enum { FS_IOC_GETFLAGS, FS_IOC_SETFLAGS, FS_NOCOW_FL, SIOCOUTQ, SIOCOUTQNSD };
enum { CLONE_VM, CLONE_VFORK, CLONE_FILES, PRIO_PROCESS, SYS_ioprio_set };
enum { SO_ERROR, RLIMIT_NOFILE, RUSAGE_THREAD, SIG_BLOCK, SIG_UNBLOCK, SIG_SETMASK, __WALL };

/* ---- constants that this directory interprets ---- */

enum { SEEK_DATA = 3, SEEK_HOLE, S_BLKSIZE = 512, ENODATA = EIO };
enum { F_RDLCK, F_WRLCK, F_UNLCK };
enum { F_GETLK = 100, F_SETLK, F_SETLKW, F_OFD_GETLK, F_OFD_SETLK };
enum { F_DUPFD_CLOEXEC = 200, F_SETSIG, F_SETPIPE_SZ };
#define CLOCK_BOOTTIME           CLOCK_MONOTONIC
#define CLOCK_PROCESS_CPUTIME_ID NULL
#define CLOCK_THREAD_CPUTIME_ID  NULL

/* ---- calls that fail with ENOSYS ---- */

int vxc_portable_fail(int unused, ...);
#define FAILS(...) vxc_portable_fail(0, __VA_ARGS__)

struct rlimit {
    uint64_t rlim_cur, rlim_max;
};
struct statx {
    struct {
        int64_t tv_sec;
        uint32_t tv_nsec;
    } stx_mtime;
};
#define rusage vxc_portable_rusage
struct rusage {
    long ru_majflt, ru_nvcsw;
};

#define bind(...)                  FAILS(__VA_ARGS__)
#define clone(...)                 FAILS(__VA_ARGS__)
#define dup(...)                   FAILS(__VA_ARGS__)
#define eaccess(...)               FAILS(__VA_ARGS__)
#define fallocate(...)             FAILS(__VA_ARGS__)
#define fstatfs(...)               FAILS(__VA_ARGS__)
#define getaddrinfo(...)           FAILS(__VA_ARGS__)
#define getifaddrs(...)            FAILS(__VA_ARGS__)
#define getnameinfo(...)           FAILS(__VA_ARGS__)
#define getrlimit(...)             FAILS(__VA_ARGS__)
#define getrusage(...)             FAILS(__VA_ARGS__)
#define getsockopt(...)            FAILS(__VA_ARGS__)
#define ioctl(...)                 FAILS(__VA_ARGS__)
#define link(...)                  FAILS(__VA_ARGS__)
#define memfd_create(...)          FAILS(__VA_ARGS__)
#define mincore(...)               FAILS(__VA_ARGS__)
#define preadv2(...)               FAILS(__VA_ARGS__)
#define pthread_getcpuclockid(...) FAILS(__VA_ARGS__)
#define readlink(...)              FAILS(__VA_ARGS__)
#define sendfile(...)              FAILS(__VA_ARGS__)
#define setsockopt(...)            FAILS(__VA_ARGS__)
#define socket(...)                FAILS(__VA_ARGS__)
#define statfs(...)                FAILS(__VA_ARGS__)
#define statx(...)                 FAILS(__VA_ARGS__)
#define sync_file_range(...)       FAILS(__VA_ARGS__)
#define uname(...)                 FAILS(__VA_ARGS__)
#define waitpid(...)               FAILS(__VA_ARGS__)
/* used only for /proc and /sys */
#define fopen(...)    (FAILS(__VA_ARGS__), (FILE *)NULL)
#define realpath(...) (FAILS(__VA_ARGS__), (char *)NULL)

/* ---- calls that have no effect and return 0 ---- */

int vxc_portable_ignore(int unused, ...);
#define IGNORED(...) vxc_portable_ignore(0, __VA_ARGS__)

#define alarm(...)                IGNORED(__VA_ARGS__)
#define backtrace(...)            IGNORED(__VA_ARGS__) /* abort() prints the JVM's stack */
#define backtrace_symbols_fd(...) IGNORED(__VA_ARGS__)
#define freeaddrinfo(...)         IGNORED(__VA_ARGS__)
#define freeifaddrs(...)          IGNORED(__VA_ARGS__)
#define gettid()                  IGNORED(0)
#define flock(...)                IGNORED(__VA_ARGS__) /* Java has only record locks */
#define madvise(...)              IGNORED(__VA_ARGS__)
#define malloc_trim(...)          IGNORED(__VA_ARGS__)
#define posix_fadvise(...)        IGNORED(__VA_ARGS__)
#define prctl(...)                IGNORED(__VA_ARGS__)
#define pthread_atfork(...)       IGNORED(__VA_ARGS__)
#define pthread_setname_np(...)   IGNORED(__VA_ARGS__)
#define setpriority(...)          IGNORED(__VA_ARGS__)
#define shutdown(...)             IGNORED(__VA_ARGS__) /* close() suffices: nothing forks */
#define syscall(...)              IGNORED(__VA_ARGS__)
#define WIFEXITED(status)         IGNORED(status)
#define WEXITSTATUS(status)       IGNORED(status)

/* Signals never interrupt a thread. Only sigwaitinfo() receives them. */
#define pthread_sigmask(...) IGNORED(__VA_ARGS__)
#define sigaddset(...)       IGNORED(__VA_ARGS__)
#define sigdelset(...)       IGNORED(__VA_ARGS__)
#define sigemptyset(...)     IGNORED(__VA_ARGS__)
#define sigfillset(...)      IGNORED(__VA_ARGS__)
#define sigismember(...)     IGNORED(__VA_ARGS__)
#define signal(number, ...)  IGNORED(number)
#define sigpending(...)      IGNORED(__VA_ARGS__)
#define sigtimedwait(...)    IGNORED(__VA_ARGS__)

/* ---- declarations ---- */

/* getdents64() returns one entry at a time, as a record of one byte. */
#undef getdents64
#define d_reclen d_type
ssize_t getdents64(int fd, void *entry, size_t size);

uid_t geteuid(void);
ssize_t getrandom(void *bytes, size_t size, unsigned flags);
int kill(pid_t pid, int number);
int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t clock,
                           const struct timespec *deadline);
pid_t setsid(void);
const char *sigabbrev_np(int number);
int sigwaitinfo(const sigset_t *set, void *info);

#endif
