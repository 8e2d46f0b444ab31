/* Sorts row keys seven bytes at a time, cached next to each key's pointer: by radix sort for large
 * ranges, and by multikey quicksort for small ones. Keys often share a long prefix, which a plain
 * comparison sort would reread at every step.
 */
#ifndef VXC_STORAGE_STATE_TABLE_KEY_SORT_H
#define VXC_STORAGE_STATE_TABLE_KEY_SORT_H

#include <stddef.h>
#include <stdint.h>

struct vxc_key_sort_item {
    uint64_t word;      /* private to the sort */
    const uint8_t *key; /* borrowed */
    uint32_t size;      /* bytes of key */
};

/* Sorts in memcmp order, with a prefix before longer keys, as LMDB does. */
void vxc_key_sort(struct vxc_key_sort_item *items, size_t count);

#endif
