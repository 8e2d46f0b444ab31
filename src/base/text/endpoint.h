/* Parses endpoints ("host:port", or "[::1]:7400" for IPv6) and comma-separated lists. */
#ifndef VXC_BASE_TEXT_ENDPOINT_H
#define VXC_BASE_TEXT_ENDPOINT_H

#include <stddef.h>

enum { VXC_ADDRESS_TEXT_MAX = 300 }; /* "host:port" with its NUL */

constexpr unsigned VXC_ENDPOINT_HOST_MAX = 256; /* bytes with NUL: the longest DNS name */

struct vxc_endpoint {
    char host[VXC_ENDPOINT_HOST_MAX]; /* without brackets */
    char port[6];                     /* 1 to 65535 */
};

/* Parses `size` bytes of `text`. Returns VXC_EADDRESS if they are invalid or contain whitespace. */
[[nodiscard]] int vxc_endpoint_parse(const char *text, size_t size, struct vxc_endpoint *endpoint);

/* Returns the next item of a comma-separated list, trimmed and possibly empty, in *word and *size.
 * Set *rest to the list before the first call. Returns false at the end. */
bool vxc_text_list_next(const char **rest, const char **word, size_t *size);

/* Whether the host is in 127.0.0.0/8, ::1 or "localhost". */
bool vxc_host_is_loopback(const char *host);
/* Whether the host is 0.0.0.0 or ::, which other machines cannot connect to. */
bool vxc_host_is_wildcard(const char *host);
bool vxc_host_is_numeric(const char *host);

#endif
