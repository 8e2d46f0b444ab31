#define _GNU_SOURCE /* memrchr */
#include "base/text/endpoint.h"

#include "base/error.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>

[[nodiscard]] static int parse_port(const char *text, size_t size, struct vxc_endpoint *endpoint)
{
    unsigned port = 0;

    if (size == 0 || size >= sizeof endpoint->port) {
        return VXC_EADDRESS;
    }
    for (size_t i = 0; i < size; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return VXC_EADDRESS;
        }
        port = port * 10 + (unsigned)(text[i] - '0');
    }
    if (port == 0 || port > 65535) {
        return VXC_EADDRESS;
    }
    memcpy(endpoint->port, text, size);
    endpoint->port[size] = '\0';
    return 0;
}

static bool is_blank(char c)
{
    return c == ' ' || (c >= '\t' && c <= '\r');
}

static bool has_blank(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (is_blank(text[i])) {
            return true;
        }
    }
    return false;
}

int vxc_endpoint_parse(const char *text, size_t size, struct vxc_endpoint *endpoint)
{
    const char *host = text;
    const char *colon = memrchr(text, ':', size);
    size_t host_size;

    if (colon == NULL) {
        return VXC_EADDRESS;
    }
    host_size = (size_t)(colon - text);
    if (host_size >= 2 && host[0] == '[' && host[host_size - 1] == ']') {
        host++;
        host_size -= 2;
    } else if (memchr(host, ':', host_size) != NULL) {
        return VXC_EADDRESS; /* IPv6 without brackets: the port is ambiguous */
    }
    if (host_size == 0 || host_size >= sizeof endpoint->host || has_blank(host, host_size)) {
        return VXC_EADDRESS;
    }
    memcpy(endpoint->host, host, host_size);
    endpoint->host[host_size] = '\0';
    return parse_port(colon + 1, size - (size_t)(colon + 1 - text), endpoint);
}

bool vxc_text_list_next(const char **rest, const char **word, size_t *size)
{
    const char *begin = *rest;
    const char *end;

    if (begin == NULL) {
        return false;
    }
    end = begin + strcspn(begin, ",");
    *rest = *end == ',' ? end + 1 : NULL;
    while (begin < end && is_blank(*begin)) {
        begin++;
    }
    while (end > begin && is_blank(end[-1])) {
        end--;
    }
    *word = begin;
    *size = (size_t)(end - begin);
    return true;
}

bool vxc_host_is_loopback(const char *host)
{
    struct in_addr ipv4;
    struct in6_addr ipv6;

    if (inet_pton(AF_INET, host, &ipv4) == 1) {
        return (ntohl(ipv4.s_addr) >> 24) == 127;
    }
    if (inet_pton(AF_INET6, host, &ipv6) == 1) {
        return IN6_IS_ADDR_LOOPBACK(&ipv6);
    }
    return strcmp(host, "localhost") == 0;
}

bool vxc_host_is_wildcard(const char *host)
{
    struct in_addr ipv4;
    struct in6_addr ipv6;

    if (inet_pton(AF_INET, host, &ipv4) == 1) {
        return ipv4.s_addr == htonl(INADDR_ANY);
    }
    return inet_pton(AF_INET6, host, &ipv6) == 1 && IN6_IS_ADDR_UNSPECIFIED(&ipv6);
}

bool vxc_host_is_numeric(const char *host)
{
    struct in6_addr any; /* large enough for either family */

    return inet_pton(AF_INET, host, &any) == 1 || inet_pton(AF_INET6, host, &any) == 1;
}
