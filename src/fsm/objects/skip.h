/* Skips: long ranges of expired entries at the start of a page.
 *
 * A page has at least one row if any remain, however many expired entries precede it. Those are
 * passed over several turns beforehand (vxc_fsm_scan_must_wait). A write into the range shortens
 * it, so the page still shows the state at its own index. Skips are not replicated. */
#ifndef VXC_FSM_OBJECTS_SKIP_H
#define VXC_FSM_OBJECTS_SKIP_H

#include "fsm/state.h"

/* Scans that advance at the same time; others wait. Every put checks them while they exist. */
enum { VXC_SKIPS_MAX = 16 };

/* As vxc_page_scan(), but starts after the entries that are known to have expired. */
struct vxc_table_scan *vxc_skip_scan(struct vxc_fsm *fsm, enum vxc_database db,
                                     const struct vxc_row_key *prefix, struct vxc_slice cursor,
                                     struct vxc_result *result);

/* A map entry was written. Only needed if fsm->skips is not NULL. */
void vxc_skips_note_put(struct vxc_fsm *fsm, const struct vxc_row_key *key);

#endif
