/* Commits to a store without a table. */
#ifndef VXC_TESTS_LIB_COMMIT_H
#define VXC_TESTS_LIB_COMMIT_H

#include "storage/state/store.h"

static inline void copy_changes(void *data, struct vxc_store_change *changes, size_t count)
{
    const struct vxc_store_change *source = data;

    for (size_t i = 0; i < count; i++) {
        changes[i] = source[i];
    }
}

/* The array and all it points to are borrowed until the commit is collected. */
static inline void commit_array(struct vxc_store *store, struct vxc_store_change *changes,
                                size_t count, const struct vxc_store_meta *meta)
{
    vxc_store_commit(store, count, changes, meta, copy_changes);
}

#endif
