/* Parses the member lists and addresses of --initial-cluster, --join, --discover and --advertise,
 * and formats and parses ids.
 *
 *   1=10.0.0.1:7400,2=node-b.example:7400,3=[fd00::3]:7400
 *
 * Every node of a new cluster must be given the same text, and a restore derives the new cluster's
 * id from it (node/data/restore.c). The syntax is therefore strict: no leading zeros, and IPv6
 * addresses in brackets. Only spaces around the commas are ignored. Names are not resolved here.
 */
#include "cluster/cluster.h"

#include "base/text/endpoint.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

constexpr int QUOTED_CHARS_MAX = 80; /* characters of an invalid item quoted in an error */

static_assert(VXC_MEMBER_ADDRESS_SIZE_MAX == VXC_ADDRESS_TEXT_MAX - 1,
              "the member table keeps every address");
static_assert(VXC_MEMBERS_MAX >= 2 * VXC_CONFIGURATION_MEMBERS_MAX,
              "the member table has room for a configuration and for those who come and go");

enum { HOST_SIZE_MAX = 253 }; /* bytes; the longest DNS name */

/* One item of a comma-separated list. */
struct address_list_item {
    const char *text;
    size_t size;
    uint32_t position; /* 1-based */
    bool port_is_optional;
};

[[nodiscard]] static int invalid_item_error(const struct address_list_item *item, const char *what,
                                            struct vxc_error *err)
{
    return vxc_error_set(err, VXC_EINVAL, "item %" PRIu32 ", \"%.*s%s\": %s", item->position,
                         item->size < QUOTED_CHARS_MAX ? (int)item->size : QUOTED_CHARS_MAX,
                         item->text, item->size < QUOTED_CHARS_MAX ? "" : "…", what);
}

/* Reads a decimal number without leading zeros. Returns false if it is invalid or above `max`. */
static bool read_number(const char *text, size_t size, uint64_t max, uint64_t *number)
{
    uint64_t value = 0;

    if (size == 0 || text[0] == '0') {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        if (text[i] < '0' || text[i] > '9') {
            return false;
        }
        value = value * 10 + (uint64_t)(text[i] - '0');
        if (value > max) {
            return false;
        }
    }
    *number = value;
    return true;
}

/* ---- hosts ---- */

static bool is_ipv6(const char *host, size_t size)
{
    char text[INET6_ADDRSTRLEN] = {0};
    struct in6_addr address;

    if (size >= sizeof text) {
        return false;
    }
    memcpy(text, host, size);
    return inet_pton(AF_INET6, text, &address) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&address);
}

static bool is_ipv4(const char *host, size_t size)
{
    char text[INET_ADDRSTRLEN] = {0};
    struct in_addr address;

    if (size >= sizeof text) {
        return false;
    }
    memcpy(text, host, size);
    return inet_pton(AF_INET, text, &address) == 1 && address.s_addr != htonl(INADDR_ANY);
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool is_label_char(char c)
{
    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
}

/* Whether `host` consists of dot-separated labels of letters, digits, '-' and '_'. */
static bool is_host_name(const char *host, size_t size)
{
    size_t label = 0; /* offset of the current label */

    if (size == 0 || size > HOST_SIZE_MAX) {
        return false;
    }
    for (size_t i = 0; i <= size; i++) {
        if (i < size && host[i] != '.') {
            if (!is_label_char(host[i])) {
                return false;
            }
        } else if (i == label || i - label > 63) {
            return false; /* the label is empty, or too long for DNS */
        } else if (i < size) {
            label = i + 1;
        }
    }
    return true;
}

/* A host whose last label is all digits must be an IPv4 address. */
static bool ends_in_a_number(const char *host, size_t size)
{
    size_t at = size;

    while (at > 0 && is_digit(host[at - 1])) {
        at--;
    }
    return at < size && (at == 0 || host[at - 1] == '.');
}

static bool is_host(const char *host, size_t size)
{
    if (size >= 2 && host[0] == '[' && host[size - 1] == ']') {
        return is_ipv6(host + 1, size - 2);
    }
    return ends_in_a_number(host, size) ? is_ipv4(host, size) : is_host_name(host, size);
}

/* ---- list items ---- */

[[nodiscard]] static int read_address(const struct address_list_item *item, const char *text,
                                      size_t size, struct vxc_cluster_address *member,
                                      struct vxc_error *err)
{
    const char *colon = memrchr(text, ':', size);
    size_t host_size = colon == NULL ? 0 : (size_t)(colon - text);
    uint64_t port;

    if (memmem(text, size, "://", 3) != NULL) {
        return invalid_item_error(item, "expected HOST:PORT, not a URL", err);
    }
    if (colon == NULL && item->port_is_optional) {
        return invalid_item_error(item, "invalid host; expected a host name or IP address", err);
    }
    if (colon == NULL || text[size - 1] == ']') {
        return invalid_item_error(item, "missing port; expected HOST:PORT", err);
    }
    if (!read_number(colon + 1, size - host_size - 1, UINT16_MAX, &port)) {
        return invalid_item_error(item, "the port must be a number from 1 to 65535", err);
    }
    if (host_size > 0 && text[0] != '[' && memchr(text, ':', host_size) != NULL) {
        return invalid_item_error(item, "an IPv6 address requires brackets, as in [::1]:7400", err);
    }
    if (!is_host(text, host_size)) {
        return invalid_item_error(
            item, "invalid host; expected a host name or IP address that other nodes can reach",
            err);
    }
    memcpy(member->address, text, size); /* a valid host and port always fit */
    member->address[size] = '\0';
    return 0;
}

[[nodiscard]] static int read_id(const struct address_list_item *item, size_t size, uint64_t *id,
                                 struct vxc_error *err)
{
    if (!read_number(item->text, size, UINT32_MAX, id)) {
        return invalid_item_error(item, "the id must be a number from 1 to 4294967295", err);
    }
    return 0;
}

/* Parses "ID=HOST:PORT", or "HOST:PORT" if `with_id` is false. */
[[nodiscard]] static int read_item(const struct address_list_item *item, bool with_id,
                                   struct vxc_cluster_address *member, struct vxc_error *err)
{
    const char *equals = memchr(item->text, '=', item->size);
    size_t id_size = equals == NULL ? 0 : (size_t)(equals - item->text);
    int rv;

    *member = (struct vxc_cluster_address){0};
    if (item->size == 0) {
        return vxc_error_set(err, VXC_EINVAL, "item %" PRIu32 " is empty", item->position);
    }
    if (!with_id) {
        return equals == NULL ? read_address(item, item->text, item->size, member, err)
                              : invalid_item_error(item, "expected HOST:PORT, without an id", err);
    }
    if (equals == NULL || id_size + 1 == item->size) {
        return invalid_item_error(item, "expected ID=HOST:PORT", err);
    }
    rv = read_id(item, id_size, &member->id, err);
    return rv != 0 ? rv : read_address(item, equals + 1, item->size - id_size - 1, member, err);
}

[[nodiscard]] static int check_unique(const struct address_list_item *item,
                                      const struct vxc_cluster_address_list *spec,
                                      const struct vxc_cluster_address *member,
                                      struct vxc_error *err)
{
    for (uint32_t i = 0; i < spec->count; i++) {
        if (member->id != 0 && spec->members[i].id == member->id) {
            return invalid_item_error(item, "duplicate id", err);
        }
        if (strcasecmp(spec->members[i].address, member->address) == 0) {
            return invalid_item_error(item, "duplicate address", err);
        }
    }
    return 0;
}

/* If default_port is 0, every item needs a port. */
[[nodiscard]] static int parse(const char *text, bool with_id, uint16_t default_port,
                               struct vxc_cluster_address_list *spec, struct vxc_error *err)
{
    struct vxc_cluster_address_list parsed = {0};
    struct address_list_item item = {.port_is_optional = default_port != 0};

    while (vxc_text_list_next(&text, &item.text, &item.size)) {
        struct vxc_cluster_address member;
        int rv;

        item.position = parsed.count + 1;
        if (parsed.count == VXC_CONFIGURATION_MEMBERS_MAX) {
            return invalid_item_error(&item, "a cluster can have at most 16 members", err);
        }
        if (default_port != 0 && is_host(item.text, item.size)) {
            member.id = 0;
            (void)snprintf(member.address, sizeof member.address, "%.*s:%u", (int)item.size,
                           item.text, default_port);
            rv = 0;
        } else {
            rv = read_item(&item, with_id, &member, err);
        }
        rv = rv != 0 ? rv : check_unique(&item, &parsed, &member, err);
        if (rv != 0) {
            return rv;
        }
        parsed.members[parsed.count++] = member;
    }
    *spec = parsed;
    return 0;
}

int vxc_cluster_parse_initial(const char *text, struct vxc_cluster_address_list *spec,
                              struct vxc_error *err)
{
    return parse(text, true, 0, spec, err);
}

int vxc_cluster_parse_join(const char *text, struct vxc_cluster_address_list *spec,
                           struct vxc_error *err)
{
    return parse(text, false, 0, spec, err);
}

int vxc_cluster_parse_discover(const char *text, uint16_t port,
                               struct vxc_cluster_address_list *spec, struct vxc_error *err)
{
    return parse(text, false, port, spec, err);
}

int vxc_cluster_parse_advertised(const char *text, char host[VXC_ADDRESS_TEXT_MAX], uint16_t *port,
                                 struct vxc_error *err)
{
    const size_t size = strlen(text);
    const bool bare = is_ipv6(text, size); /* IPv6 without brackets has no port */
    const char *colon = bare || size == 0 || text[size - 1] == ']' ? NULL : strrchr(text, ':');
    const size_t host_size = colon == NULL ? size : (size_t)(colon - text);
    uint64_t number = 0;

    if (colon != NULL && !read_number(colon + 1, strlen(colon + 1), UINT16_MAX, &number)) {
        return vxc_error_set(
            err, VXC_EINVAL,
            "\"%.*s\": the port must be a number from 1 to 65535; expected HOST or HOST:PORT",
            QUOTED_CHARS_MAX, text);
    }
    if (!bare && !is_host(text, host_size)) {
        return vxc_error_set(err, VXC_EINVAL,
                             "\"%.*s\": invalid host; expected HOST or HOST:PORT with a name or IP "
                             "address at which other nodes can reach this node",
                             QUOTED_CHARS_MAX, text);
    }
    (void)snprintf(host, VXC_ADDRESS_TEXT_MAX, bare ? "[%.*s]" : "%.*s", (int)host_size, text);
    *port = (uint16_t)number;
    return 0;
}

/* Compares hosts, allowing for "localhost" and different spellings of an IPv6 address. */
static bool is_same_host(const char *a, const char *b)
{
    struct in6_addr first = {0};
    struct in6_addr second = {0};

    a = strcasecmp(a, "localhost") == 0 ? "127.0.0.1" : a;
    b = strcasecmp(b, "localhost") == 0 ? "127.0.0.1" : b;
    return strcasecmp(a, b) == 0 ||
           (inet_pton(AF_INET6, a, &first) == 1 && inet_pton(AF_INET6, b, &second) == 1 &&
            memcmp(&first, &second, sizeof first) == 0);
}

bool vxc_address_is_same(const char *a, const char *b)
{
    struct vxc_endpoint first;
    struct vxc_endpoint second;

    return strcasecmp(a, b) == 0 ||
           (vxc_endpoint_parse(a, strlen(a), &first) == 0 &&
            vxc_endpoint_parse(b, strlen(b), &second) == 0 &&
            strcmp(first.port, second.port) == 0 && is_same_host(first.host, second.host));
}

void vxc_cluster_id_text(const uint8_t id[VXC_CLUSTER_ID_SIZE], char text[VXC_CLUSTER_ID_TEXT_SIZE])
{
    for (size_t i = 0; i < VXC_CLUSTER_ID_SIZE; i++) {
        (void)snprintf(text + 2 * i, 3, "%02x", id[i]);
    }
}

int vxc_cluster_parse_id(const char *text, uint8_t id[VXC_CLUSTER_ID_SIZE], struct vxc_error *err)
{
    const size_t digits = VXC_CLUSTER_ID_TEXT_SIZE - 1;

    if (strspn(text, "0123456789abcdefABCDEF") != digits || text[digits] != '\0') {
        return vxc_error_set(
            err, VXC_EINVAL,
            "\"%.100s\": expected 32 hexadecimal digits, as cluster_id in vxc status", text);
    }
    if (strspn(text, "0") == digits) {
        return vxc_error_set(err, VXC_EINVAL,
                             "all zeros is not a valid cluster id: run vxc status again once the "
                             "cluster has a primary");
    }
    for (size_t i = 0; i < VXC_CLUSTER_ID_SIZE; i++) {
        const char pair[] = {text[2 * i], text[2 * i + 1], '\0'};

        id[i] = (uint8_t)strtoul(pair, NULL, 16);
    }
    return 0;
}

void vxc_member_ids_text(const struct vxc_configuration *members,
                         char text[VXC_MEMBER_IDS_TEXT_SIZE])
{
    size_t size = 0;

    text[0] = '\0';
    for (uint32_t i = 0; i < members->count; i++) {
        size += (size_t)snprintf(text + size, VXC_MEMBER_IDS_TEXT_SIZE - size, "%s%" PRIu64,
                                 i > 0 ? "," : "", members->members[i].id);
    }
}

bool vxc_member_ids_equal(const struct vxc_configuration *a, const struct vxc_configuration *b)
{
    for (uint32_t i = 0; i < a->count; i++) {
        if (vxc_configuration_find(b, a->members[i].id) < 0) {
            return false;
        }
    }
    return a->count == b->count;
}

const char *vxc_cluster_address_list_find(const struct vxc_cluster_address_list *spec, uint64_t id)
{
    for (uint32_t i = 0; i < spec->count; i++) {
        if (spec->members[i].id == id) {
            return spec->members[i].address;
        }
    }
    return NULL;
}
