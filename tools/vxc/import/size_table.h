/* A hash table from the fingerprint of an item to a size. A large table is mapped from a temporary
 * file, so that the number of items is not limited by memory. */
#ifndef VXC_TOOLS_IMPORT_SIZE_TABLE_H
#define VXC_TOOLS_IMPORT_SIZE_TABLE_H

#include "base/bytes.h"

#include <stdint.h>

/* A zeroed struct is an empty table. */
struct vxc_size_table {
    struct vxc_size_slot *slots;
    uint64_t capacity; /* a power of two */
    uint64_t count;
};

/* Extends a fingerprint by one field. Colliding items are treated as one. */
uint64_t vxc_fingerprint(uint64_t seed, struct vxc_slice field);

/* Stores a nonzero size and sets *previous to the old one, or 0. Returns 0 or an errno value. */
[[nodiscard]] int vxc_size_table_swap(struct vxc_size_table *table, uint64_t fingerprint,
                                      uint64_t size, uint64_t *previous);
void vxc_size_table_free(struct vxc_size_table *table);

#endif
