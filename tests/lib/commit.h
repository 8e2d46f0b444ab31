/* Commits to a store without a table. */
#ifndef VXC_TESTS_LIB_COMMIT_H
#define VXC_TESTS_LIB_COMMIT_H

#include "storage/state/store/store.h"

#include <stdlib.h>

static inline int compare_changes(const void *a, const void *b)
{
    const struct vxc_store_change *x = a;
    const struct vxc_store_change *y = b;

    return x->db != y->db ? (int)x->db - (int)y->db : vxc_slice_compare(x->key, y->key);
}

static inline void leave_sorted(void *data)
{
    (void)data;
}

static inline struct vxc_store_change change_in_array(void *data, size_t at,
                                                      struct vxc_row_key *buffer)
{
    (void)buffer;
    return ((const struct vxc_store_change *)data)[at];
}

/* Sorts the array. It and all it points to are borrowed until the commit is collected. */
static inline void commit_array(struct vxc_store *store, struct vxc_store_change *changes,
                                size_t count, const struct vxc_store_meta *meta)
{
    if (count > 1) {
        qsort(changes, count, sizeof *changes, compare_changes);
    }
    vxc_store_commit(
        store, &(struct vxc_store_changes){count, changes, leave_sorted, change_in_array}, meta);
}

#endif
