/* Waits for listen addresses that are assigned late, as by DHCP. */
#include "base/text/endpoint.h"
#include "node/node_internal.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PROBE_INTERVAL_MS = 100 };

/* Binding also detects an IPv6 address that is assigned but still tentative. */
static bool is_address_unassigned(const char *host)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    struct addrinfo *address;
    bool missing = false;
    int fd;

    if (getaddrinfo(host, NULL, &hints, &address) != 0) {
        return false;
    }
    fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        missing = bind(fd, address->ai_addr, address->ai_addrlen) != 0 && errno == EADDRNOTAVAIL;
        (void)close(fd); /* never connected */
    }
    freeaddrinfo(address);
    return missing;
}

int vxc_node_await_addresses(struct vxc_node *n, uint64_t *wait_ms, struct vxc_error *err)
{
    const uint64_t now_ms = vxc_clock_now_ms();
    const char *option = "host";
    const char *host = n->options.host;
    struct vxc_endpoint admin;

    if (host == NULL || !is_address_unassigned(host)) {
        if (vxc_endpoint_parse(n->options.admin, strlen(n->options.admin), &admin) != 0 ||
            !is_address_unassigned(admin.host)) {
            vxc_node_enter_state(n, VXC_STATE_OPENING);
            return 0;
        }
        option = "admin";
        host = admin.host;
    }
    /* On timeout, vxcd must not exit as for a configuration error, because a service manager would
     * then not restart it. */
    if (now_ms >= n->start.deadline_ms) {
        return vxc_error_set(err, n->options.is_vxcd ? VXC_EIO : VXC_EADDRESS,
                             "cannot listen on %s: no network interface has this address; "
                             "correct --%s, or use --address-wait if it is assigned later",
                             host, option);
    }
    if (atomic_load(&n->stops_requested) != 0) {
        return vxc_error_set(err, VXC_ECANCELED, "the node was stopped while it waited for %s",
                             host);
    }
    if (n->start.missing != option) {
        n->start.missing = option;
        vxc_status_probe_set_startup_wait(&n->probe, "a network interface with the address ", host);
        vxc_logger_event(&n->logger, VXC_LOGGED_ADDRESS_AWAITED,
                         "option=%s address=%s timeout_ms=%" PRIu64, option, host,
                         n->start.deadline_ms - now_ms);
    }
    *wait_ms = PROBE_INTERVAL_MS;
    return 0;
}
