/* Allocation of in-memory rows and their value buffers. */
#include "storage/state/table/internal.h"

#include "base/memory.h"

#include <stddef.h>

enum {
    HEAD_SIZE = offsetof(struct vxc_row, data),
    ALLOCATOR_HEAD = 8,             /* bytes that malloc puts before each block */
    ROUND_SMALL = 16,               /* bytes; the size step of small rows, and of malloc */
    ROUND_SHIFT = 3,                /* larger rows grow in steps of an eighth */
    CAPACITY_MIN = 8,               /* bytes; holds the pointer to an external buffer */
    OVERHEAD = ALLOCATOR_HEAD + 13, /* bytes per row: 13 are its share of the index */
    WASTE_MIN = 1024,               /* bytes; smaller buffers never count as oversized */
    WASTE_FACTOR = 4,
};

static _Noreturn void out_of_memory(void)
{
    vxc_fatal("out of memory for the in-memory table");
}

static struct vxc_row_outside *outside_of(const struct vxc_row *row)
{
    struct vxc_row_outside *outside;

    memcpy(&outside, row->data + row->key_size, sizeof outside);
    return outside;
}

uint8_t *vxc_row_room(struct vxc_row *row)
{
    return row->outside ? outside_of(row)->data : row->data + row->key_size;
}

/* Size classes let a value change its size a little in place. Each class includes malloc's header,
 * which would otherwise cost an extra step. Classes are numbered like floating-point numbers with
 * ROUND_SHIFT bits of mantissa. */
static uint8_t class_of(size_t size)
{
    const size_t steps = (size + ALLOCATOR_HEAD - 1) / ROUND_SMALL;
    const int shift = 63 - __builtin_clzll(steps | 1 << ROUND_SHIFT) - ROUND_SHIFT;

    return (uint8_t)(((size_t)shift << ROUND_SHIFT) + (steps >> shift) + 1);
}

static size_t class_size(uint8_t size_class)
{
    const size_t exponent = size_class >> ROUND_SHIFT;
    const size_t shift = exponent - (exponent > 0);

    return ((size_class - (shift << ROUND_SHIFT)) * ROUND_SMALL << shift) - ALLOCATOR_HEAD;
}

struct vxc_row *vxc_row_create(struct vxc_slice key, size_t value_size)
{
    size_t room = value_size < CAPACITY_MIN ? CAPACITY_MIN : value_size;
    const uint8_t size_class = class_of((size_t)HEAD_SIZE + key.size + room);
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
    row->marks = 0;
    row->deleted = 0;
    row->outside = 0;
    memcpy(row->data, key.data, key.size);
    return row;
}

void vxc_row_free(struct vxc_row *row)
{
    if (row->outside) {
        vxc_free(outside_of(row));
    }
    vxc_free(row);
}

static size_t capacity_of(const struct vxc_row *row)
{
    return row->outside ? outside_of(row)->capacity
                        : class_size(row->size_class) - HEAD_SIZE - row->key_size;
}

bool vxc_row_fits(const struct vxc_row *row, size_t value_size)
{
    return value_size <= capacity_of(row);
}

bool vxc_row_wastes(const struct vxc_row *row, size_t value_size)
{
    size_t capacity = capacity_of(row);

    return capacity >= WASTE_MIN && value_size < capacity / WASTE_FACTOR;
}

void vxc_row_grow(struct vxc_row *row, size_t value_size, struct vxc_row_outside **old)
{
    size_t size = class_size(class_of(sizeof(struct vxc_row_outside) + value_size));
    struct vxc_row_outside *outside = vxc_malloc(size);

    if (outside == NULL) {
        out_of_memory();
    }
    outside->capacity = size - sizeof *outside;
    *old = row->outside ? outside_of(row) : NULL;
    memcpy(row->data + row->key_size, &outside, sizeof outside);
    row->outside = 1;
}

uint64_t vxc_row_bytes(struct vxc_row *row)
{
    uint64_t bytes = class_size(row->size_class) + OVERHEAD;

    if (row->outside) {
        bytes += outside_of(row)->capacity + sizeof(struct vxc_row_outside) + 8;
    }
    return bytes;
}
