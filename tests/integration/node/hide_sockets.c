/* Preloaded into a node. HIDE_SOCKETS=netlink makes the kernel lack NETLINK_SOCK_DIAG, as gVisor
 * does; HIDE_SOCKETS=all also hides /proc/self/net. */
#define _GNU_SOURCE /* RTLD_NEXT */
#include <dlfcn.h>
#include <errno.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

static bool hides(const char *what)
{
    const char *hidden = getenv("HIDE_SOCKETS");

    return hidden != NULL && strcmp(hidden, what) == 0;
}

int socket(int domain, int type, int protocol)
{
    typeof(socket) *real;

    if (domain == AF_NETLINK && protocol == NETLINK_SOCK_DIAG &&
        (hides("netlink") || hides("all"))) {
        errno = EPROTONOSUPPORT;
        return -1;
    }
    *(void **)&real = dlsym(RTLD_NEXT, "socket");
    return real(domain, type, protocol);
}

FILE *fopen(const char *restrict path, const char *restrict mode)
{
    typeof(fopen) *real;

    if (strncmp(path, "/proc/self/net/", strlen("/proc/self/net/")) == 0 && hides("all")) {
        errno = ENOENT;
        return NULL;
    }
    *(void **)&real = dlsym(RTLD_NEXT, "fopen");
    return real(path, mode);
}
