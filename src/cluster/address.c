/* Helpers for member addresses in "host:port" form. */
#include "base/text/endpoint.h"
#include "cluster/cluster_internal.h"

#include <inttypes.h>
#include <string.h>

void vxc_address_copy(char to[VXC_ADDRESS_TEXT_MAX], struct vxc_slice from)
{
    size_t size = from.size < VXC_ADDRESS_TEXT_MAX ? from.size : 0;

    if (size > 0) {
        memmove(to, from.data, size);
    }
    to[size] = '\0';
}

bool vxc_address_is_name_preferred_over_ip(const char *a, const char *b)
{
    struct vxc_endpoint name;
    struct vxc_endpoint numeric;

    return vxc_endpoint_parse(a, strlen(a), &name) == 0 &&
           vxc_endpoint_parse(b, strlen(b), &numeric) == 0 &&
           strcmp(name.port, numeric.port) == 0 && !vxc_host_is_numeric(name.host) &&
           vxc_host_is_numeric(numeric.host);
}

const char *vxc_host_strip_ipv4_mapped_prefix(const char *host)
{
    static const char prefix[] = "::ffff:";

    return strncmp(host, prefix, sizeof prefix - 1) == 0 && strchr(host, '.') != NULL
               ? host + sizeof prefix - 1
               : host;
}

bool vxc_address_is_loopback(const char *address)
{
    struct vxc_endpoint endpoint;

    return vxc_endpoint_parse(address, strlen(address), &endpoint) == 0 &&
           vxc_host_is_loopback(vxc_host_strip_ipv4_mapped_prefix(endpoint.host));
}

int vxc_address_check_reachable_by_voter(const char *address, uint64_t voter_id,
                                         const char *voter_address, struct vxc_error *err)
{
    struct vxc_endpoint voter;

    if (!vxc_address_is_loopback(address) || vxc_address_is_loopback(voter_address) ||
        vxc_endpoint_parse(voter_address, strlen(voter_address), &voter) != 0 ||
        vxc_host_is_wildcard(voter.host)) {
        return 0;
    }
    return vxc_error_set(err, VXC_EINVAL,
                         "%.100s is a loopback address, but member %" PRIu64
                         " is at %.100s: specify the new node's address on that network",
                         address, voter_id, voter_address);
}
