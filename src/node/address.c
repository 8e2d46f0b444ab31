/* Determines the node's listen address and the address that it advertises.
 *
 * The port comes from --port, else from --initial-cluster. Failing both, a cluster member reuses
 * its previous port, where peers and clients expect it.
 *
 * The advertised address comes from --advertise, else from --initial-cluster, else from the listen
 * address. A node that listens on all interfaces guesses: its recorded address if that is still
 * plausible, else that of the only network, or of the one with the default route. The address that
 * members report after reaching the node replaces a guess (cluster/cluster_address.c).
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

/* ---- recorded address ---- */

/* Reads this node's address from the member table. */
static bool read_own_member_address(const struct vxc_node *n, struct vxc_endpoint *endpoint)
{
    struct vxc_member_view member;

    return n->fsm != NULL && vxc_fsm_member(n->fsm, n->options.node_id, &member) == 0 &&
           !member.is_removed && member.address.size > 0 &&
           vxc_endpoint_parse((const char *)member.address.data, member.address.size, endpoint) ==
               0;
}

static bool has_peers(const struct vxc_node *n)
{
    return n->founding.spec.count > 0 || n->founding.stored.members.count > 1;
}

uint16_t vxc_node_port(const struct vxc_node *n)
{
    const char *configured = vxc_cluster_address_list_find(&n->founding.spec, n->options.node_id);
    struct vxc_endpoint own;
    uint16_t port;

    if (n->options.port != 0) {
        return (uint16_t)n->options.port;
    }
    if (configured != NULL && vxc_endpoint_parse(configured, strlen(configured), &own) == 0) {
        return (uint16_t)strtoul(own.port, NULL, 10);
    }
    if (!has_peers(n)) {
        return 0;
    }
    port = vxc_identity_read_port(&n->identity);
    return port == 0 && read_own_member_address(n, &own) ? (uint16_t)strtoul(own.port, NULL, 10)
                                                         : port;
}

/* ---- a node that listens on all addresses ---- */

/* Finds the interface with the default IPv4 route; "" = none. */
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
        (void)fclose(file); /* read-only */
    }
}

/* Formats an IP address. Returns false for a link-local one, which is useless without its
 * interface. */
static bool format_host(const struct sockaddr *address, char host[INET6_ADDRSTRLEN])
{
    if (address->sa_family == AF_INET) {
        const struct in_addr *ipv4 = &((const struct sockaddr_in *)(const void *)address)->sin_addr;
        return ntohl(ipv4->s_addr) >> 16 != 0xa9fe && /* 169.254.0.0/16 */
               inet_ntop(AF_INET, ipv4, host, INET6_ADDRSTRLEN) != NULL;
    }
    if (address->sa_family == AF_INET6) {
        const struct in6_addr *ipv6 =
            &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
        return !IN6_IS_ADDR_LINKLOCAL(ipv6) &&
               inet_ntop(AF_INET6, ipv6, host, INET6_ADDRSTRLEN) != NULL;
    }
    return false;
}

/* The addresses of this machine's networks, without loopback. */
struct host_address_search {
    int family;
    char preferred[IF_NAMESIZE]; /* interface with the default route */
    char host[INET6_ADDRSTRLEN]; /* the address to advertise; "" = none */
    unsigned count;
    bool is_preferred;
};

static void consider_interface_address(struct host_address_search *n, const struct ifaddrs *at)
{
    char host[INET6_ADDRSTRLEN];
    bool preferred;

    if (at->ifa_addr == NULL || at->ifa_addr->sa_family != n->family ||
        (at->ifa_flags & IFF_UP) == 0 || (at->ifa_flags & IFF_LOOPBACK) != 0 ||
        !format_host(at->ifa_addr, host)) {
        return;
    }
    n->count++;
    preferred = strcmp(at->ifa_name, n->preferred) == 0;
    if (n->host[0] == '\0' || (preferred && !n->is_preferred)) {
        memcpy(n->host, host, sizeof host);
        n->is_preferred = preferred;
    }
}

/* Sets `host` to "" if there are several networks and none has the default route. */
static void guess_advertised_host(const char *wildcard, char host[INET6_ADDRSTRLEN])
{
    struct host_address_search n = {.family = AF_INET}; /* a socket on :: also accepts IPv4 */
    struct ifaddrs *list = NULL;

    (void)snprintf(host, INET6_ADDRSTRLEN, "%s", "127.0.0.1");
    if (getifaddrs(&list) != 0) {
        return;
    }
    read_default_interface(n.preferred);
    for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next) {
        consider_interface_address(&n, at);
    }
    if (n.count == 0 && strchr(wildcard, ':') != NULL) {
        n.family = AF_INET6;
        for (const struct ifaddrs *at = list; at != NULL; at = at->ifa_next) {
            consider_interface_address(&n, at);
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

/* Whether this machine has the numeric address. */
static bool is_local_address(const char *host)
{
    struct ifaddrs *list = NULL;
    char own[INET6_ADDRSTRLEN];
    bool found = false;

    if (getifaddrs(&list) != 0) {
        return false;
    }
    for (const struct ifaddrs *at = list; at != NULL && !found; at = at->ifa_next) {
        found = at->ifa_addr != NULL && format_host(at->ifa_addr, own) && strcmp(own, host) == 0;
    }
    freeifaddrs(list);
    return found;
}

static void format_address(const char *host, uint16_t port, char address[VXC_ADDRESS_TEXT_MAX])
{
    (void)snprintf(address, VXC_ADDRESS_TEXT_MAX,
                   strchr(host, ':') != NULL ? "[%.260s]:%u" : "%.260s:%u", host, port);
}

static void guess_address(struct vxc_node *n, uint16_t port)
{
    struct vxc_endpoint own;
    char host[INET6_ADDRSTRLEN];

    n->advertised_is_guess = true;
    if (read_own_member_address(n, &own) && strtoul(own.port, NULL, 10) == port &&
        (!vxc_host_is_numeric(own.host) || is_local_address(own.host))) {
        format_address(own.host, port, n->advertised);
        return;
    }
    guess_advertised_host(n->options.host, host);
    if (host[0] != '\0') {
        format_address(host, port, n->advertised);
        vxc_logger_event(&n->logger, VXC_LOGGED_ADDRESS_GUESSED,
                         "address=%s why=\"the node listens on all interfaces\" do=\"to advertise "
                         "a different address, pass --advertise HOST\"",
                         n->advertised);
        return;
    }
    n->advertised[0] = '\0';
    vxc_logger_event(
        &n->logger, VXC_LOGGED_ADDRESS_UNKNOWN,
        "why=\"the node listens on all interfaces, and this machine is on several networks\" "
        "do=\"pass --advertise HOST with the address that other members can reach\"");
}

/* Warns if the node is registered at a network address but listens on loopback: most likely --host
 * was forgotten. */
static void warn_if_unreachable(struct vxc_node *n)
{
    struct vxc_endpoint own;

    if (has_peers(n) && vxc_host_is_loopback(n->options.host) && read_own_member_address(n, &own) &&
        vxc_host_is_numeric(own.host) && !vxc_host_is_loopback(own.host)) {
        vxc_logger_event(&n->logger, VXC_LOGGED_ADDRESS_HIDDEN,
                         "why=\"node %" PRIu64 " is registered at %s, but listens on %s, which "
                         "other machines cannot reach\" do=\"--host %s\"",
                         n->options.node_id, own.host, n->options.host, own.host);
    }
}

/* ---- address selection ---- */

void vxc_node_find_address(struct vxc_node *n)
{
    const char *host = n->options.host;
    const char *configured = vxc_cluster_address_list_find(&n->founding.spec, n->options.node_id);
    const uint16_t port = vxc_listener_port(n->listener);

    (void)snprintf(n->address, sizeof n->address,
                   strchr(host, ':') != NULL ? "[%.100s]:%u" : "%.100s:%u", host, port);
    if (n->options.advertise[0] != '\0') {
        char advertised_host[VXC_ADDRESS_TEXT_MAX] = ""; /* an IPv6 address is in brackets */
        uint16_t advertised_port = 0;

        /* validated when it was set */
        (void)vxc_cluster_parse_advertised(n->options.advertise, advertised_host, &advertised_port,
                                           NULL);
        (void)snprintf(n->advertised, sizeof n->advertised, "%.260s:%u", advertised_host,
                       advertised_port != 0 ? advertised_port : port);
    } else if (configured != NULL) {
        (void)snprintf(n->advertised, sizeof n->advertised, "%s", configured);
    } else if (vxc_host_is_wildcard(host)) {
        guess_address(n, port);
    } else {
        format_address(host, port, n->advertised);
        warn_if_unreachable(n);
    }
}
