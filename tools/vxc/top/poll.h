/* What `vxc top` knows about the members: a continuous census that follows membership changes, and
 * the earlier statuses of each member. Rates are computed from two statuses and the member's own
 * clock. */
#ifndef VXC_TOOLS_VXC_TOP_POLL_H
#define VXC_TOOLS_VXC_TOP_POLL_H

#include "tools/vxc/status/findings.h"
#include "tools/vxc/top/clients.h"

#define VXC_TOP_WINDOW_MS 60000u /* over which flush latency is measured */

/* The `data` of a census row; NULL before its first poll, or if out of memory. */
struct vxc_top_history {
    json_t *now;    /* the last status, even if later requests failed */
    json_t *before; /* the one before that */
    json_t *window; /* the one that the window begins with … */
    json_t *middle; /* … and the one with which the next window will */
    uint64_t middle_ms;
    uint64_t own;                  /* responses to our own requests; … */
    uint64_t own_now, own_before;  /* … before `now`, and before `before` */
    struct vxc_buffer connections; /* the busiest ones (clients.h) */
};

struct vxc_top_look {
    struct vxc_status_poll census;
    struct vxc_diagnosis diagnosis; /* of the census, as of the last turn */
    uint64_t others;                /* answers that the primary gave to other questions of ours */
};

/* What two answers say together. */
struct vxc_top_rates {
    bool known;           /* there were two, with neither a restart nor another role between them */
    double writes, reads; /* a second */
};

/* The endpoints of the run are whom to ask first; the members are learned from their answers. */
void vxc_top_look_begin(struct vxc_top_look *look, const char *endpoints);
/* Asks everybody who is not being asked. */
void vxc_top_look_ask(struct vxc_top_look *look, enum vxc_top_client_order order);
/* Handles what has come; true when nobody is waited for any more. */
bool vxc_top_look_turn(struct vxc_top_look *look);

/* The primary, if it answers; else NULL. */
const struct vxc_status_poll_row *vxc_top_primary(const struct vxc_top_look *look);
size_t vxc_top_answering(const struct vxc_top_look *look);
struct vxc_top_rates vxc_top_rates_of(const struct vxc_status_poll_row *member);
/* How far the member's state is behind the primary's log, in entries; false = not known. */
bool vxc_top_lag_of(const struct vxc_top_look *look, const struct vxc_status_poll_row *member,
                    uint64_t *entries);
/* What 99 of 100 flushes did not exceed, in steps of base/stats/latency.h: within the window, or since
 * the member's start while the window has too few to say. 0 = not known. */
uint64_t vxc_top_flush_p99_us(const struct vxc_status_poll_row *member);
/* The name of the bound that is fullest, with its percentage; NULL = not known. */
const char *vxc_top_fullest(const struct vxc_status_poll_row *member, unsigned *percent);

#endif
