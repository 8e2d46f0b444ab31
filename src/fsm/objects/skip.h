/* Skips: long ranges of absent rows, which are expired or marked, at the start of a page.
 *
 * A page has at least one row if any remain, however many absent ones precede it. Those are
 * passed over several turns beforehand (vxc_fsm_scan_must_wait). A write into the range shortens
 * it, so the page still shows the state at its own index. Skips are not replicated.
 *
 * The search of a multimap for a value passes the entries with other values in the same way. */
#ifndef VXC_FSM_OBJECTS_SKIP_H
#define VXC_FSM_OBJECTS_SKIP_H

#include "fsm/state.h"

/* Scans that advance at the same time; others wait. Every put checks them while they exist. */
enum { VXC_SKIPS_MAX = 16 };

struct vxc_skip_start {
    struct vxc_row_key key;
    bool after; /* the key itself is excluded */
};

struct vxc_skip {
    struct vxc_skip_start start;
    struct vxc_row_key end;  /* no entry from the start to before this key is wanted */
    uint64_t reserved_until; /* in calls; 0 once it is complete */
};

/* NULL if there is none, or `skips` is NULL. */
struct vxc_skip *vxc_skips_find(struct vxc_skips *skips, const struct vxc_skip_start *start);
/* Whether the start of any skip has the id and generation of this row. */
bool vxc_skips_concern(const struct vxc_skips *skips, const struct vxc_row_key *row);
/* The skip with this start, or one that may be overwritten, or NULL. Creates *skips. */
struct vxc_skip *vxc_skips_claim(struct vxc_skips **skips, const struct vxc_skip_start *start);
void vxc_skips_reserve(const struct vxc_skips *skips, struct vxc_skip *skip, bool reserved);

/* Whether a stored row is expired or marked. Only a put can make it visible again. */
bool vxc_row_is_absent(struct vxc_fsm *fsm, enum vxc_database db, struct vxc_slice key,
                       struct vxc_slice body);
/* Its cases, in the modules that own the rows. */
bool vxc_counter_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                               struct vxc_slice body);
bool vxc_multimap_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice key,
                                struct vxc_slice body);
bool vxc_lock_row_is_marked(const struct vxc_fsm *fsm, struct vxc_slice body);
bool vxc_address_row_is_marked(struct vxc_fsm *fsm, struct vxc_slice key, struct vxc_slice body);
/* Appends the prefix that a client has requested to that of the rows, and sets where their page
 * starts. False if the cursor is invalid. */
bool vxc_page_narrow(struct vxc_row_key *prefix, struct vxc_slice match, struct vxc_slice cursor,
                     struct vxc_skip_start *start);
/* The same for REGISTRATION_LIST; it sets the whole prefix. */
bool vxc_registration_list_start(const struct vxc_command *query, struct vxc_row_key *prefix,
                                 struct vxc_row_key *from);

/* A scan from `start`, or from the end of its skip. */
struct vxc_table_scan *vxc_skip_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                     struct vxc_slice prefix, const struct vxc_skip_start *start);

void vxc_skips_shorten(struct vxc_fsm *fsm, const struct vxc_row_key *key);

/* Follows the put of a row that could have been absent. */
static inline void vxc_skips_note_put(struct vxc_fsm *fsm, const struct vxc_row_key *key)
{
    if (fsm->skips != NULL) {
        vxc_skips_shorten(fsm, key);
    }
}

#endif
