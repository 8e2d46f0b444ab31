/* Configures uthash to use our allocator. Allocation failure is fatal (see memory.h). */
#ifndef VXC_FSM_HASH_H
#define VXC_FSM_HASH_H

#include "base/check.h"
#include "base/memory.h"

#define uthash_fatal(message)     vxc_fatal("hash table: %s", message)
#define uthash_malloc(size)       vxc_malloc(size)
#define uthash_free(memory, size) vxc_free(memory)
#include <uthash.h>

#endif
