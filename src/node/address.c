/* Where this node listens, and where others find it.
 *
 * The port: as --port says, else as --initial-cluster does, else, for a member of a cluster, the
 * one that it had before, for the others and the clients look for it there.
 *
 * The address for others: as --advertise says, else as --initial-cluster does, else where it
 * listens. Who listens on all addresses has none of these: it says what the cluster knew before if
 * that can still be right, else the address of the only network there is, or of the one with the
 * default route. That is a guess, and gives way to what the members say that have reached it
 * (cluster/cluster_address.c).
 */
#include "base/text/endpoint.h"
#include "node/node_internal.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- what is known from before ---- */

/* Its entry in the member table. */
static bool read_own_entry(const struct vxc_node *n, struct vxc_endpoint *endpoint)
{
    struct vxc_member_view member;

    return n->fsm != NULL && vxc_fsm_member(n->fsm, n->options.node_id, &member) == 0 &&
           !member.gone && member.address.size > 0 &&
           vxc_endpoint_parse((const char *)member.address.data, member.address.size, endpoint) ==
               0;
}

static bool has_others(const struct vxc_node *n)
{
    return n->founding.spec.count > 0 || n->founding.stored.members.count > 1;
}

uint16_t vxc_node_port(const struct vxc_node *n)
{
    const char *told = vxc_cluster_spec_address(&n->founding.spec, n->options.node_id);
    struct vxc_endpoint own;
    uint16_t port;

    if (n->options.port != 0) {
        return (uint16_t)n->options.port;
    }
    if (told != NULL && vxc_endpoint_parse(told, strlen(told), &own) == 0) {
        return (uint16_t)strtoul(own.port, NULL, 10);
    }
    if (!has_others(n)) {
        return 0;
    }
    port = vxc_identity_read_port(&n->identity);
    return port == 0 && read_own_entry(n, &own) ? (uint16_t)strtoul(own.port, NULL, 10) : port;
}

/* ---- a node that listens on all addresses ---- */

/* Of the interface with the default route of IP version 4; "" = there is none. */
static void read_default_interface(char name[IF_NAMESIZE])
{
    FILE *file = fopen("/proc/net/route", "re");
    char line[256];
    char interface[IF_NAMESIZE];
    char destination[16];

    name[0] = '\0';
    while (file != NULL && name[0] == '\0' && fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "%15s %15s", interface, destination) == 2 &&
            strcmp(destination, "00000000") == 0) {
            memcpy(name, interface, sizeof interface);
        }
    }
    if (file != NULL) {
        (void)fclose(file); /* only read from */
    }
}

/* As text, when others can reach it; a link-local one means nothing without its interface. */
static bool write_host(const struct sockaddr *address, char host[INET6_ADDRSTRLEN])
{
    if (address->sa_family == AF_INET) {
        const struct in_addr *four = &((const struct sockaddr_in *)(const void *)address)->sin_addr;
        return ntohl(four->s_addr) >> 16 != 0xa9fe && /* 169.254.0.0/16 */
               inet_ntop(AF_INET, four, host, INET6_ADDRSTRLEN) != NULL;
    }
    if (address->sa_family == AF_INET6) {
        const struct in6_addr *six =
            &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
        return !IN6_IS_ADDR_LINKLOCAL(six) &&
               inet_ntop(AF_INET6, six, host, INET6_ADDRSTRLEN) != NULL;
    }
    return false;
}

/* The addresses of this machine's networks, without loopback. */
struct networks {
    int family;
    char preferred[IF_NAMESIZE]; /* interface */
    char host[INET6_ADDRSTRLEN]; /* the one to say; "" = none */
    unsigned count;
    bool is_preferred;
};

static void look_at(struct networks *n, const struct ifaddrs *at)
{
    char host[INET6_ADDRSTRLEN];
    bool preferred;

    if (at->ifa_addr == NULL || at->ifa_addr->sa_family != n->family ||
        (at->ifa_flags & IFF_UP) == 0 || (at->ifa_flags & IFF_LOOPBACK) != 0 ||
        !write_host(at->ifa_addr, host)) {
        return;
    }
    n->count++;
    preferred = strcmp(at->ifa_name, n->preferred) == 0;
    if (n->host[0] == '\0' || (preferred && !n->is_preferred)) {
        memcpy(n->host, host, sizeof host);
        n->is_preferred = preferred;
    }
}

/* "" = there are several, and none is better than the others. */
static void guess_host(const char *all, char host[INET6_ADDRSTRLEN])
{
    struct networks n = {.family = AF_INET}; /* a socket on :: is one for both versions */
    struct ifaddrs *list = NULL;

    (void)snprintf(host, INET6_ADDRSTRLEN, "%s", "127.0.0.1");
    if (getifaddrs(&list) != 0) {
        return;
    }
    read_default_interface(n.preferred);
    for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next) {
        look_at(&n, at);
    }
    if (n.count == 0 && strchr(all, ':') != NULL) {
        n.family = AF_INET6;
        for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next) {
            look_at(&n, at);
        }
    }
    freeifaddrs(list);
    if (n.count > 0) {
        memcpy(host, n.host, sizeof n.host);
    }
    if (n.count > 1 && !n.is_preferred) {
        host[0] = '\0';
    }
}

/* Has this machine the numeric address? */
static bool is_here(const char *host)
{
    struct ifaddrs *list = NULL;
    char own[INET6_ADDRSTRLEN];
    bool found = false;

    if (getifaddrs(&list) != 0) {
        return false;
    }
    for (const struct ifaddrs *at = list; at != NULL && !found; at = at->ifa_next) {
        found = at->ifa_addr != NULL && write_host(at->ifa_addr, own) && strcmp(own, host) == 0;
    }
    freeifaddrs(list);
    return found;
}

static void put(const char *host, uint16_t port, char address[VXC_ADDRESS_TEXT_MAX])
{
    (void)snprintf(address, VXC_ADDRESS_TEXT_MAX,
                   strchr(host, ':') != NULL ? "[%.260s]:%u" : "%.260s:%u", host, port);
}

static void guess_address(struct vxc_node *n, uint16_t port)
{
    struct vxc_endpoint own;
    char host[INET6_ADDRSTRLEN];

    n->reached_is_guess = true;
    if (read_own_entry(n, &own) && strtoul(own.port, NULL, 10) == port &&
        (!vxc_host_is_numeric(own.host) || is_here(own.host))) {
        put(own.host, port, n->reached);
        return;
    }
    guess_host(n->options.host, host);
    if (host[0] != '\0') {
        put(host, port, n->reached);
        vxc_logger_event(&n->logger, VXC_LOGGED_ADDRESS_GUESSED,
                         "address=%s why=\"the node listens on all interfaces\" do=\"to advertise "
                         "a different address, pass --advertise HOST\"",
                         n->reached);
        return;
    }
    n->reached[0] = '\0';
    vxc_logger_event(
        &n->logger, VXC_LOGGED_ADDRESS_UNKNOWN,
        "why=\"the node listens on all interfaces, and this machine is on several networks\" "
        "do=\"pass --advertise HOST with the address that other members can reach\"");
}

/* The cluster looks for it on a network, and it listens for nobody but this machine: most likely
 * --host was forgotten. */
static void warn_if_hidden(struct vxc_node *n)
{
    struct vxc_endpoint own;

    if (has_others(n) && vxc_host_is_loopback(n->options.host) && read_own_entry(n, &own) &&
        vxc_host_is_numeric(own.host) && !vxc_host_is_loopback(own.host)) {
        vxc_logger_event(&n->logger, VXC_LOGGED_ADDRESS_HIDDEN,
                         "why=\"node %" PRIu64 " is registered at %s, but listens on %s, which "
                         "other machines cannot reach\" do=\"--host %s\"",
                         n->options.node_id, own.host, n->options.host, own.host);
    }
}

/* ---- all of it ---- */

void vxc_node_find_address(struct vxc_node *n)
{
    const char *host = n->options.host;
    const char *told = vxc_cluster_spec_address(&n->founding.spec, n->options.node_id);
    const uint16_t port = vxc_listener_port(n->listener);

    (void)snprintf(n->address, sizeof n->address,
                   strchr(host, ':') != NULL ? "[%.100s]:%u" : "%.100s:%u", host, port);
    if (n->options.advertise[0] != '\0') {
        char advertised[VXC_ADDRESS_TEXT_MAX] = ""; /* in brackets where it has to be */
        uint16_t advertised_port = 0;

        /* validated when it was set */
        (void)vxc_cluster_parse_advertised(n->options.advertise, advertised, &advertised_port,
                                           NULL);
        (void)snprintf(n->reached, sizeof n->reached, "%.260s:%u", advertised,
                       advertised_port != 0 ? advertised_port : port);
    } else if (told != NULL) {
        (void)snprintf(n->reached, sizeof n->reached, "%s", told);
    } else if (vxc_host_is_wildcard(host)) {
        guess_address(n, port);
    } else {
        put(host, port, n->reached);
        warn_if_hidden(n);
    }
}
