/* Allocation of in-memory rows and their value buffers. */
#include "storage/state/table/internal.h"

#include "base/memory.h"

#include <stddef.h>

enum {
    HEADER_SIZE = offsetof(struct vxc_row, data),
    MALLOC_HEADER_SIZE = 8,             /* bytes that malloc puts before each block */
    ROUND_SMALL = 16,                   /* bytes; the size step of small rows, and of malloc */
    ROUND_SHIFT = 3,                    /* larger rows grow in steps of an eighth */
    CAPACITY_MIN = 8,                   /* bytes; holds the pointer to an external buffer */
    OVERHEAD = MALLOC_HEADER_SIZE + 13, /* bytes per row: 13 are its share of the index */
    WASTE_MIN = 1024,                   /* bytes; smaller buffers never count as oversized */
    WASTE_FACTOR = 4,
};

[[noreturn]] static void out_of_memory(void)
{
    vxc_fatal("out of memory for the in-memory table");
}

static struct vxc_row_external_buffer *external_buffer_of(const struct vxc_row *row)
{
    struct vxc_row_external_buffer *external;

    memcpy(&external, row->data + row->key_size, sizeof external);
    return external;
}

uint8_t *vxc_row_value_buffer(struct vxc_row *row)
{
    return row->is_external ? external_buffer_of(row)->data : row->data + row->key_size;
}

/* Size classes let a value change its size a little in place. Each class includes malloc's header,
 * which would otherwise cost an extra step. Classes are numbered like floating-point numbers with
 * ROUND_SHIFT bits of mantissa. */
static uint8_t size_class_of(size_t size)
{
    const size_t steps = (size + MALLOC_HEADER_SIZE - 1) / ROUND_SMALL;
    const int shift = 63 - __builtin_clzll(steps | 1 << ROUND_SHIFT) - ROUND_SHIFT;

    return (uint8_t)(((size_t)shift << ROUND_SHIFT) + (steps >> shift) + 1);
}

static size_t class_size(uint8_t size_class)
{
    const size_t exponent = size_class >> ROUND_SHIFT;
    const size_t shift = exponent - (exponent > 0);

    return ((size_class - (shift << ROUND_SHIFT)) * ROUND_SMALL << shift) - MALLOC_HEADER_SIZE;
}

struct vxc_row *vxc_row_create(struct vxc_slice key, size_t value_size)
{
    size_t capacity = value_size < CAPACITY_MIN ? CAPACITY_MIN : value_size;
    const uint8_t size_class = size_class_of((size_t)HEADER_SIZE + key.size + capacity);
    struct vxc_row *row;

    vxc_check(key.size > 1 && key.size <= VXC_PACKED_KEY_SIZE_MAX);
    vxc_check(value_size <= UINT32_MAX / 2);
    row = vxc_malloc(class_size(size_class));
    if (row == NULL) {
        out_of_memory();
    }
    row->epoch = 0;
    row->value_size = (uint32_t)value_size;
    row->size_class = size_class;
    row->key_size = key.size & 0x3fff;
    row->flags = 0;
    row->deleted = 0;
    row->is_external = 0;
    memcpy(row->data, key.data, key.size);
    return row;
}

void vxc_row_free(struct vxc_row *row)
{
    if (row->is_external) {
        vxc_free(external_buffer_of(row));
    }
    vxc_free(row);
}

static size_t capacity_of(const struct vxc_row *row)
{
    return row->is_external ? external_buffer_of(row)->capacity
                            : class_size(row->size_class) - HEADER_SIZE - row->key_size;
}

bool vxc_row_fits(const struct vxc_row *row, size_t value_size)
{
    return value_size <= capacity_of(row);
}

bool vxc_row_is_oversized(const struct vxc_row *row, size_t value_size)
{
    size_t capacity = capacity_of(row);

    return capacity >= WASTE_MIN && value_size < capacity / WASTE_FACTOR;
}

void vxc_row_grow(struct vxc_row *row, size_t value_size, struct vxc_row_external_buffer **old)
{
    size_t size = class_size(size_class_of(sizeof(struct vxc_row_external_buffer) + value_size));
    struct vxc_row_external_buffer *external = vxc_malloc(size);

    if (external == NULL) {
        out_of_memory();
    }
    external->capacity = size - sizeof *external;
    *old = row->is_external ? external_buffer_of(row) : NULL;
    memcpy(row->data + row->key_size, &external, sizeof external);
    row->is_external = 1;
}

uint64_t vxc_row_bytes(struct vxc_row *row)
{
    uint64_t bytes = class_size(row->size_class) + OVERHEAD;

    if (row->is_external) {
        bytes += external_buffer_of(row)->capacity + sizeof(struct vxc_row_external_buffer) + 8;
    }
    return bytes;
}
