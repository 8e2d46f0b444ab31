/* Word wrapping of plain text. */
#ifndef VXC_BASE_TEXT_WRAP_H
#define VXC_BASE_TEXT_WRAP_H

#include <string.h>

/* Returns the size of the next line of *rest and advances *rest to the line after it. A line has as
 * many whole words as fit in `width` bytes, and at least one. */
static inline size_t vxc_wrap_next_line(const char **rest, size_t width)
{
    const char *text = *rest;
    size_t size = strcspn(text, " ");

    while (text[size] != '\0' && size + 1 + strcspn(text + size + 1, " ") <= width) {
        size += 1 + strcspn(text + size + 1, " ");
    }
    *rest = text + size + strspn(text + size, " ");
    return size;
}

#endif
