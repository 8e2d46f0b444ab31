#include "node/lifecycle/address_wait.h"

#include "base/clock.h"
#include "base/endpoint.h"

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PROBE_INTERVAL_MS = 100 };

/* Binding also detects an IPv6 address that is assigned but still tentative. */
static bool is_missing(const char *host)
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

static int await_address(const char *option, const char *host, uint64_t deadline_ms,
                         const struct vxc_logger *logger, struct vxc_error *err)
{
    for (bool logged = false; is_missing(host); logged = true) {
        const uint64_t now_ms = vxc_clock_now_ms();

        if (now_ms >= deadline_ms) {
            return vxc_error_set(err, VXC_EADDRESS,
                                 "cannot listen on %s: no network interface has this address; "
                                 "correct --%s, or use --address-wait if it is assigned later",
                                 host, option);
        }
        if (!logged) {
            vxc_logger_event(logger, VXC_LOGGED_ADDRESS_AWAITED,
                             "option=%s address=%s timeout_ms=%" PRIu64, option, host,
                             deadline_ms - now_ms);
        }
        (void)poll(NULL, 0, PROBE_INTERVAL_MS);
    }
    return 0;
}

int vxc_await_addresses(const struct vxc_config *config, const struct vxc_logger *logger,
                        struct vxc_error *err)
{
    const uint64_t deadline_ms = vxc_clock_now_ms() + config->address_wait_ms;
    struct vxc_endpoint admin;
    int rv = 0;

    if (config->host != NULL) {
        rv = await_address("host", config->host, deadline_ms, logger, err);
    }
    if (rv == 0 && vxc_endpoint_parse(config->admin, strlen(config->admin), &admin) == 0) {
        rv = await_address("admin", admin.host, deadline_ms, logger, err);
    }
    return rv;
}
