/* The skip cache: ranges of absent (expired or marked) rows at the start of a scan page.
 *
 * A page has at least one row if any remain, however many absent ones precede it. These are skipped
 * beforehand, over several turns (vxc_fsm_scan_must_wait). A write into a range shortens it, so the
 * page still shows the state at its own index. The cache is not replicated. A multimap value search
 * skips nonmatching entries in the same way.
 */
#ifndef VXC_FSM_OBJECTS_SKIP_H
#define VXC_FSM_OBJECTS_SKIP_H

#include "fsm/state.h"

/* Scans that can skip rows concurrently; others wait. Every put checks all cached ranges. */
enum { VXC_SKIPS_MAX = 16 };

struct vxc_skip_start {
    struct vxc_row_key key;
    bool after; /* the key itself is excluded */
};

struct vxc_skip {
    struct vxc_skip_start start;
    struct vxc_row_key end; /* rows from `start` up to this key, exclusive, can be skipped */
    /* the slot is reserved until the cache has counted this many claims; 0 = unreserved */
    uint64_t reserved_until;
};

/* Returns the range with this start, or NULL. `skips` may be NULL. */
struct vxc_skip *vxc_skips_find(struct vxc_skips *skips, const struct vxc_skip_start *start);
bool vxc_skips_cover_object(const struct vxc_skips *skips, const struct vxc_row_key *row);
/* Returns the range with this start, else a reusable slot, else NULL. Allocates *skips on
 * demand. */
struct vxc_skip *vxc_skips_claim(struct vxc_skips **skips, const struct vxc_skip_start *start);
void vxc_skips_reserve(const struct vxc_skips *skips, struct vxc_skip *skip, bool reserved);

/* Whether a stored row is expired or marked. Only a put can make it visible again. */
bool vxc_row_is_absent(struct vxc_fsm *fsm, enum vxc_database db, struct vxc_slice key,
                       struct vxc_slice body);
/* Per-module helpers of vxc_row_is_absent(). */
bool vxc_counter_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                               struct vxc_slice body);
bool vxc_multimap_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                                struct vxc_slice body);
bool vxc_lock_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice body);
bool vxc_address_row_is_marked(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
/* Appends the client's prefix `match` to `prefix`, and sets where the page starts. False if the
 * cursor is invalid. */
bool vxc_page_narrow(struct vxc_row_key *prefix, struct vxc_slice match, struct vxc_slice cursor,
                     struct vxc_skip_start *start);
/* Like vxc_page_narrow() for REGISTRATION_LIST, but sets the whole prefix. */
bool vxc_registration_list_start(const struct vxc_command *query, struct vxc_row_key *prefix,
                                 struct vxc_row_key *from);

/* Opens a scan from `start`, or from the end of the cached range that begins there. */
struct vxc_table_scan *vxc_skip_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                     struct vxc_slice prefix, const struct vxc_skip_start *start);

void vxc_skips_shorten(struct vxc_fsm *fsm, const struct vxc_row_key *key);

/* Call after writing a row that may have been expired or marked. */
static inline void vxc_skips_on_put(struct vxc_fsm *fsm, const struct vxc_row_key *key)
{
    if (fsm->skips != NULL) {
        vxc_skips_shorten(fsm, key);
    }
}

#endif
