/* Dump: all rows of the state as JSON lines, page by page (VXC_OP_DUMP). */
#ifndef VXC_FSM_INSPECT_DUMP_H
#define VXC_FSM_INSPECT_DUMP_H

#include "fsm/state.h"

/* key = cursor, b = limits -> pairs (database name, JSON line). Hidden rows count against a page's
 * work, so an empty page may have a successor. */
void vxc_dump_query(struct vxc_fsm *fsm, const struct vxc_command *query,
                    struct vxc_result *result);

#endif
