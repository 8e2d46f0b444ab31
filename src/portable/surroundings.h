/* The limits of the portable node. */
#ifndef VXC_PORTABLE_SURROUNDINGS_H
#define VXC_PORTABLE_SURROUNDINGS_H

#include "base/limits.h"

/* bytes of LMDB's map. The 2 GiB of address space also hold the heap, and a copy of the state while
 * it is verified. */
#define VXC_PORTABLE_MAP_BYTES (512ull * VXC_MIB)
/* bytes of the state file at which the disk counts as full; the rest of the map is for deletes */
#define VXC_PORTABLE_STATE_BYTES_MAX (448ull * VXC_MIB)
/* MiB of --memory that the node uses at most, so that pending writes fit the map */
#define VXC_PORTABLE_MEMORY_MIB_MAX 256u

/* Reduces the free disk space to what the state file can still grow by, once that is little. */
uint64_t vxc_portable_usable_bytes(uint64_t free_bytes);

#endif
