/* Waits for the server, signals or input, whichever comes first. */
#include "tools/vxc/cli.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>

bool vxc_cli_poll(struct vxc_cli *cli, int fd, int64_t timeout_ms)
{
    struct pollfd pollers[2];
    int64_t client_timeout_ms;

    if (vxc_client_dispatch(cli->client) > 0) { /* also sends queued requests */
        timeout_ms = 0;                         /* callbacks ran: poll without blocking */
    }
    client_timeout_ms = vxc_client_timeout_ms(cli->client);
    if (client_timeout_ms >= 0 && (timeout_ms < 0 || client_timeout_ms < timeout_ms)) {
        timeout_ms = client_timeout_ms;
    }
    if (timeout_ms < 0 || timeout_ms > 60000) {
        timeout_ms = 60000;
    }
    pollers[0] = (struct pollfd){.fd = vxc_client_fd(cli->client),
                                 .events = vxc_client_poll_events(cli->client)};
    pollers[1] = (struct pollfd){.fd = fd, .events = POLLIN};
    if (poll(pollers, 2, (int)timeout_ms) <= 0) {
        return false;
    }
    if (pollers[0].revents != 0) {
        (void)vxc_client_dispatch(cli->client);
    }
    return pollers[1].revents != 0;
}

bool vxc_cli_signal_is_ignored(int number)
{
    struct sigaction action;

    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

int vxc_cli_open_signal_fd(struct vxc_cli *cli, int extra_signal, int *fd)
{
    sigset_t set;

    (void)sigemptyset(&set);
    (void)sigaddset(&set, SIGINT);
    (void)sigaddset(&set, SIGTERM);
    if (!vxc_cli_signal_is_ignored(SIGHUP)) {
        (void)sigaddset(&set, SIGHUP);
    }
    if (extra_signal != 0) {
        (void)sigaddset(&set, extra_signal);
    }
    if (sigprocmask(SIG_BLOCK, &set, NULL) == 0) {
        *fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
        if (*fd >= 0) {
            return 0;
        }
    }
    return vxc_cli_fail(cli, VXC_EXIT_REFUSED, "cannot set up signal handling: %s",
                        strerror(errno));
}
