#include "tools/vxc/kubernetes/response.h"

#include "base/error.h"
#include "base/order.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { LINE_SIZE = 128 }; /* bytes kept of a line; those that are interpreted are shorter */

struct framing {
    bool is_chunked;
    bool has_length;
    uint32_t length;
};

static void skip(struct vxc_slice *rest, size_t size)
{
    *rest = vxc_slice(rest->data + size, rest->size - size);
}

static bool take_line(struct vxc_slice *rest, char line[LINE_SIZE])
{
    const uint8_t *end = rest->size > 0 ? memchr(rest->data, '\n', rest->size) : NULL;

    if (end == NULL) {
        return false;
    }
    const size_t size = (size_t)(end - rest->data);

    memset(line, 0, LINE_SIZE);
    memcpy(line, rest->data, vxc_min_u64(size, LINE_SIZE - 1));
    line[strcspn(line, "\r")] = '\0';
    skip(rest, size + 1);
    return true;
}

/* The number ends at white space, a chunk extension or the end of the text. */
static bool read_number(const char *text, int base, uint32_t *number)
{
    char *end;
    const unsigned long long value = strtoull(text, &end, base);

    if (!isxdigit((unsigned char)text[0]) || strchr(" \t;", *end) == NULL || value > UINT32_MAX) {
        return false;
    }
    *number = (uint32_t)value;
    return true;
}

static int read_header(char *line, struct framing *framing, struct vxc_http_response *response)
{
    char *value = line;
    const char *name = strsep(&value, ":");

    if (value == NULL) {
        return 0; /* a truncated name */
    }
    value += strspn(value, " \t");
    if (strcasecmp(name, "Content-Length") == 0) {
        framing->has_length = true;
        return read_number(value, 10, &framing->length) ? 0 : VXC_EPROTO;
    }
    if (strcasecmp(name, "Transfer-Encoding") == 0) {
        framing->is_chunked = true; /* the request accepts no other coding */
    } else if (strcasecmp(name, "Retry-After") == 0) {
        (void)read_number(value, 10, &response->retry_after_s); /* Kubernetes sends no date */
    }
    return 0;
}

static int read_head(struct vxc_slice *rest, struct framing *framing,
                     struct vxc_http_response *response)
{
    char line[LINE_SIZE];
    uint32_t status;

    if (!take_line(rest, line)) {
        return VXC_EBUSY;
    }
    if (strncmp(line, "HTTP/1.", strlen("HTTP/1.")) != 0 ||
        !read_number(line + strlen("HTTP/1.1 "), 10, &status)) {
        return VXC_EPROTO;
    }
    *framing = (struct framing){0};
    response->status = status;
    response->retry_after_s = 0;
    while (take_line(rest, line)) {
        if (line[0] == '\0') {
            return 0;
        }
        if (read_header(line, framing, response) != 0) {
            return VXC_EPROTO;
        }
    }
    return VXC_EBUSY;
}

static int take_bytes(struct vxc_slice *rest, size_t size, struct vxc_buffer *body)
{
    const int rv = rest->size < size ? VXC_EBUSY : vxc_buffer_append(body, rest->data, size);

    if (rv == 0) {
        skip(rest, size);
    }
    return rv;
}

static int read_chunks(struct vxc_slice *rest, struct vxc_buffer *body)
{
    char line[LINE_SIZE];
    uint32_t size;

    while (take_line(rest, line)) {
        const int rv = read_number(line, 16, &size) ? take_bytes(rest, size, body) : VXC_EPROTO;

        if (rv != 0 || size == 0) {
            return rv; /* trailers are ignored */
        }
        if (take_line(rest, line) && line[0] != '\0') {
            return VXC_EPROTO;
        }
    }
    return VXC_EBUSY;
}

int vxc_http_response_parse(struct vxc_slice bytes, bool is_closed,
                            struct vxc_http_response *response)
{
    struct framing framing;
    int rv;

    do {
        rv = read_head(&bytes, &framing, response);
    } while (rv == 0 && response->status / 100 == 1); /* an interim response */
    if (rv != 0) {
        return rv;
    }
    vxc_buffer_clear(&response->body);
    if (framing.is_chunked) {
        return read_chunks(&bytes, &response->body);
    }
    if (framing.has_length) {
        return take_bytes(&bytes, framing.length, &response->body);
    }
    return is_closed ? take_bytes(&bytes, bytes.size, &response->body) : VXC_EBUSY;
}
