/* The skip cache: ranges of absent (expired or marked) rows at the start of a scan page.
 *
 * A page has at least one row if any remain, however many absent ones precede it. These are skipped
 * beforehand, over several turns (vxc_fsm_scan_needs_more_turns). A write into a range shortens it,
 * so the page still shows the state at its own index. The cache is not replicated. A multimap value
 * search skips nonmatching entries in the same way.
 */
#ifndef VXC_FSM_OBJECTS_SKIP_CACHE_H
#define VXC_FSM_OBJECTS_SKIP_CACHE_H

#include "fsm/state.h"

/* Scans that can skip rows concurrently; others wait. Every put checks all cached ranges. */
enum { VXC_SKIP_RANGES_MAX = 16 };

struct vxc_scan_start {
    struct vxc_row_key key;
    bool after; /* the key itself is excluded */
};

struct vxc_skip_range {
    struct vxc_scan_start start;
    struct vxc_row_key end; /* rows from `start` up to this key, exclusive, can be skipped */
    /* the slot is reserved until the cache has counted this many claims; 0 = unreserved */
    uint64_t reserved_until;
};

/* Returns the range with this start, or NULL. `skips` may be NULL. */
struct vxc_skip_range *vxc_skip_cache_find(struct vxc_skip_cache *skips,
                                           const struct vxc_scan_start *start);
/* Whether any range starts in this row's object and generation. */
bool vxc_skip_cache_has_range_in_object(const struct vxc_skip_cache *skips,
                                        const struct vxc_row_key *row);
/* Returns the range with this start, else a reusable slot, else NULL. Allocates *skips on
 * demand. */
struct vxc_skip_range *vxc_skip_cache_claim_slot(struct vxc_skip_cache **skips,
                                                 const struct vxc_scan_start *start);
void vxc_skip_cache_set_slot_reserved(const struct vxc_skip_cache *skips,
                                      struct vxc_skip_range *skip, bool reserved);

/* Whether a stored row is expired or marked. Only a put can make it visible again. */
bool vxc_row_is_expired_or_marked(struct vxc_fsm *fsm, enum vxc_database db, struct vxc_slice key,
                                  struct vxc_slice body);
/* Per-module helpers of vxc_row_is_expired_or_marked(). */
bool vxc_counter_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                               struct vxc_slice body);
bool vxc_multimap_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                                struct vxc_slice body);
bool vxc_lock_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice body);
bool vxc_address_row_is_marked(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
/* Appends the client's prefix `match` to `prefix`, and sets where the page starts. False if the
 * cursor is invalid. */
bool vxc_page_compute_scan_start(struct vxc_row_key *prefix, struct vxc_slice match,
                                 struct vxc_slice cursor, struct vxc_scan_start *start);
/* Like vxc_page_compute_scan_start() for REGISTRATION_LIST, but sets the whole prefix. */
bool vxc_registration_list_scan_start(const struct vxc_command *query, struct vxc_row_key *prefix,
                                      struct vxc_row_key *from);

/* Opens a scan from `start`, or from the end of the cached range that begins there. */
struct vxc_table_scan *vxc_skip_cache_open_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                                struct vxc_slice prefix,
                                                const struct vxc_scan_start *start);

void vxc_skip_cache_end_ranges_at_key(struct vxc_fsm *fsm, const struct vxc_row_key *key);

/* Call after writing a row that may have been expired or marked. */
static inline void vxc_skip_cache_on_put(struct vxc_fsm *fsm, const struct vxc_row_key *key)
{
    if (fsm->skip_cache != NULL) {
        vxc_skip_cache_end_ranges_at_key(fsm, key);
    }
}

#endif
