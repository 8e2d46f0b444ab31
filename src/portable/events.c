#include "portable/events.h"

#include "base/check.h"
#include "base/system/fork.h"
#include "portable/host.h"

#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>

enum {
    FIRST_FD = 1 << 30, /* above the host's descriptors */
    CHANNELS_MAX = 16,  /* a node has two eventfds and one pipe */
};

/* A pipe has two descriptors and no buffer: its writer waits until everything has been read. */
static struct channel {
    int open_ends;
    bool is_pipe;
    uint64_t count; /* the eventfd counter, or the pipe's unread bytes */
    const char *offered;
} channels[CHANNELS_MAX];

static struct channel *channel_of(int fd)
{
    return &channels[(fd - FIRST_FD) / 2];
}

static int open_channel(bool is_pipe)
{
    for (int i = 0; i < CHANNELS_MAX; i++) {
        if (channels[i].open_ends == 0) {
            channels[i] = (struct channel){.open_ends = is_pipe ? 2 : 1, .is_pipe = is_pipe};
            return FIRST_FD + 2 * i;
        }
    }
    return vxc_host_result(-EMFILE);
}

int eventfd(unsigned initial, int flags)
{
    vxc_check(initial == 0 && (flags & EFD_NONBLOCK) != 0);
    return open_channel(false);
}

int vxc_fork_safe_pipe(int ends[2])
{
    ends[0] = open_channel(true);
    ends[1] = ends[0] + 1;
    return ends[0] < 0 ? -1 : 0;
}

bool vxc_events_owns(int fd)
{
    return fd >= FIRST_FD;
}

bool vxc_events_is_readable(int fd)
{
    const struct channel *c = channel_of(fd);

    return c->count > 0 || (c->is_pipe && c->open_ends < 2);
}

int eventfd_read(int fd, eventfd_t *value)
{
    *value = channel_of(fd)->count;
    channel_of(fd)->count = 0;
    return *value > 0 ? 0 : vxc_host_result(-EAGAIN);
}

int eventfd_write(int fd, eventfd_t value)
{
    channel_of(fd)->count += value;
    vxc_host_wake(channel_of(fd));
    vxc_host_interrupt_select();
    return 0;
}

ssize_t vxc_events_read(int fd, void *bytes, size_t size)
{
    struct channel *c = channel_of(fd);

    if (!c->is_pipe) {
        return eventfd_read(fd, bytes) == 0 ? (ssize_t)sizeof(eventfd_t) : -1;
    }
    while (!vxc_events_is_readable(fd)) {
        (void)vxc_host_sleep(c, -1);
    }
    size = size < c->count ? size : (size_t)c->count;
    memcpy(bytes, c->offered, size);
    c->offered += size;
    c->count -= size;
    vxc_host_wake(c);
    return (ssize_t)size;
}

ssize_t vxc_events_write(int fd, const void *bytes, size_t size)
{
    struct channel *c = channel_of(fd);

    if (!c->is_pipe) {
        return eventfd_write(fd, *(const eventfd_t *)bytes) == 0 ? (ssize_t)size : -1;
    }
    c->offered = bytes;
    c->count = size;
    vxc_host_wake(c);
    while (c->count > 0 && c->open_ends == 2) {
        (void)vxc_host_sleep(c, -1);
    }
    return c->count == 0 ? (ssize_t)size : vxc_host_result(-EPIPE);
}

int vxc_events_close(int fd)
{
    channel_of(fd)->open_ends--;
    vxc_host_wake(channel_of(fd));
    return 0;
}

/* Supports one descriptor, or none in order to sleep. Only an eventfd or pipe can be unready. */
int poll(struct pollfd *fds, nfds_t count, int wait_ms)
{
    const int64_t deadline_ns = vxc_host_time_ns(false) + wait_ms * 1000000LL;

    vxc_check(count <= 1);
    while (count == 0 || (vxc_events_owns(fds->fd) && !vxc_events_is_readable(fds->fd))) {
        const int64_t left_ns = deadline_ns - vxc_host_time_ns(false);

        if (wait_ms >= 0 && left_ns <= 0) {
            (void)vxc_host_sleep(NULL, 0); /* lets the other threads run */
            return 0;
        }
        (void)vxc_host_sleep(count == 0 ? NULL : channel_of(fds->fd), wait_ms < 0 ? -1 : left_ns);
    }
    fds->revents = fds->events;
    return 1;
}
