#include "tools/vxc/text/lines.h"

#include "base/error.h"

#include <errno.h>
#include <unistd.h>

constexpr unsigned READ_SIZE = 256u * 1024u;

void vxc_lines_init(struct vxc_lines *lines, int fd, size_t size_max)
{
    *lines = (struct vxc_lines){.fd = fd, .size_max = size_max};
}

void vxc_lines_free(struct vxc_lines *lines)
{
    if (lines->fd > STDERR_FILENO) {
        (void)close(lines->fd); /* only read */
    }
    vxc_buffer_free(&lines->raw);
    vxc_buffer_free(&lines->buffer);
}

/* Moves the complete characters from `raw` to `buffer`, as UTF-8. */
[[nodiscard]] static int convert_raw_input(struct vxc_lines *lines)
{
    struct vxc_buffer *raw = &lines->raw;
    size_t consumed = 0;
    int rv;

    if (lines->encoding == VXC_ENCODING_UNKNOWN) {
        lines->encoding = vxc_encoding_of(vxc_buffer_slice(raw), lines->at_end);
    }
    if (lines->encoding == VXC_ENCODING_UNKNOWN) {
        return VXC_OK;
    }
    if (lines->encoding == VXC_ENCODING_UTF8) {
        rv = vxc_buffer_append(&lines->buffer, raw->data, raw->size);
        vxc_buffer_free(raw);
        return rv;
    }
    rv = vxc_encoding_convert(lines->encoding, vxc_buffer_slice(raw), &consumed, &lines->buffer);
    if (consumed > 0) {
        memmove(raw->data, raw->data + consumed, raw->size - consumed);
        raw->size -= consumed;
    }
    return rv == VXC_OK && lines->at_end && raw->size > 0 ? VXC_EINVAL : rv;
}

int vxc_lines_read(struct vxc_lines *lines)
{
    struct vxc_buffer *b = &lines->buffer;
    struct vxc_buffer *to = lines->encoding == VXC_ENCODING_UTF8 ? b : &lines->raw;
    ssize_t got;

    if (lines->begin > 0) {
        memmove(b->data, b->data + lines->begin, b->size - lines->begin);
        b->size -= lines->begin;
        lines->searched -= lines->begin;
        lines->begin = 0;
    }
    if (b->size > lines->size_max) {
        lines->at_end = true;
        return VXC_ETOOBIG;
    }
    if (vxc_buffer_reserve(to, READ_SIZE) != VXC_OK) {
        return VXC_ENOMEM;
    }
    do {
        got = read(lines->fd, to->data + to->size, READ_SIZE);
    } while (got < 0 && errno == EINTR);
    if (got < 0) {
        lines->at_end = true;
        return VXC_EIO;
    }
    lines->at_end = got == 0;
    to->size += (size_t)got;
    lines->bytes_read += (uint64_t)got;
    if (to != b) {
        const int rv = convert_raw_input(lines);
        lines->at_end = lines->at_end || rv != VXC_OK;
        return rv;
    }
    return VXC_OK;
}

static bool is_blank(struct vxc_slice line)
{
    for (size_t i = 0; i < line.size; i++) {
        if (line.data[i] != ' ' && line.data[i] != '\t' && line.data[i] != '\r') {
            return false;
        }
    }
    return true;
}

bool vxc_lines_next(struct vxc_lines *lines, struct vxc_slice *line)
{
    const struct vxc_buffer *b = &lines->buffer;

    while (lines->begin < b->size) {
        const uint8_t *from = b->data + lines->searched;
        const uint8_t *end = memchr(from, '\n', b->size - lines->searched);
        if (end == NULL && !lines->at_end) {
            lines->searched = b->size;
            return false;
        }
        const size_t stop = end == NULL ? b->size : (size_t)(end - b->data);
        *line = vxc_slice(b->data + lines->begin, stop - lines->begin);
        *line = vxc_encoding_skip_bom(*line); /* concatenated files may each have one */
        lines->number++;
        lines->begin = lines->searched = end == NULL ? stop : stop + 1;
        if (!is_blank(*line)) {
            return true;
        }
    }
    return false;
}

struct vxc_slice vxc_lines_partial(const struct vxc_lines *lines)
{
    const struct vxc_buffer *b = &lines->buffer;

    return lines->begin == b->size
               ? vxc_slice(NULL, 0)
               : vxc_encoding_skip_bom(vxc_slice(b->data + lines->begin, b->size - lines->begin));
}
