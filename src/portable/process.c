/* Time, randomness, signals and the other properties of the process. */
#include "base/system/fork.h"
#include "portable/host.h"

int vxc_host_result(int result)
{
    if (result >= 0) {
        return result;
    }
    errno = -result;
    return -1;
}

int vxc_portable_fail(int unused, ...)
{
    return vxc_host_result(-ENOSYS);
}

int vxc_portable_ignore(int unused, ...)
{
    return 0;
}

pid_t getpid(void)
{
    return vxc_host_process_id();
}

/* Reports the state file's page size, not WebAssembly's 64 KiB. */
long sysconf(int name)
{
    return name == _SC_PAGESIZE ? 4096 : vxc_host_result(-EINVAL);
}

ssize_t getrandom(void *bytes, size_t size, unsigned flags)
{
    vxc_host_random(bytes, size);
    return (ssize_t)size;
}

/* The CPU time clocks are defined as NULL, and fail. */
int clock_gettime(clockid_t clock, struct timespec *time)
{
    const int64_t ns = clock == NULL ? 0 : vxc_host_time_ns(clock == CLOCK_REALTIME);

    *time = (struct timespec){ns / 1000000000, (long)(ns % 1000000000)};
    return clock == NULL ? vxc_host_result(-EINVAL) : 0;
}

/* ---- signals ---- */

int sigwaitinfo(const sigset_t *set, void *info)
{
    return vxc_host_await_signal();
}

/* The node signals only itself. */
int kill(pid_t pid, int number)
{
    vxc_host_raise(number);
    return 0;
}

pid_t setsid(void)
{
    vxc_host_detach();
    return getpid();
}

const char *sigabbrev_np(int number)
{
    return number == SIGHUP    ? "HUP"
           : number == SIGINT  ? "INT"
           : number == SIGUSR1 ? "USR1"
                               : "TERM";
}

/* ---- base/system/fork.h, in a process that never forks ---- */

int vxc_fork_safe_socket(int family)
{
    return vxc_host_result(vxc_host_socket());
}

int vxc_fork_safe_open(int directory, const char *path, int flags)
{
    return openat(directory, path, flags);
}

void vxc_fork_safe_unlock(int fd)
{
    (void)close(fd); /* a lock file has no data to lose */
}

unsigned vxc_close_on_fork(int fd)
{
    return 0;
}

unsigned vxc_fork_count(void)
{
    return 0;
}
