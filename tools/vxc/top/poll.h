/* The member monitor of `vxc top`: a continuous status poll that follows membership changes, and
 * each member's recent statuses. Rates are computed from two statuses and the member's own clock.
 */
#ifndef VXC_TOOLS_VXC_TOP_POLL_H
#define VXC_TOOLS_VXC_TOP_POLL_H

#include "tools/vxc/status/findings.h"
#include "tools/vxc/top/clients.h"

constexpr unsigned VXC_TOP_WINDOW_MS = 60000; /* the period over which flush latency is measured */

/* The `data` of a status poll row; NULL before its first poll, or if out of memory. */
struct vxc_top_status_history {
    json_t *latest;        /* the last status, even if later requests failed */
    json_t *previous;      /* the status before `latest` */
    json_t *window_start;  /* the status at the start of the flush latency window */
    json_t *window_middle; /* the status at which the next window starts */
    uint64_t window_middle_ms;
    uint64_t own_responses;                  /* responses to vxc top's own requests */
    uint64_t own_at_latest, own_at_previous; /* their count at `latest` and at `previous` */
    struct vxc_buffer connections;           /* the busiest connections (clients.h) */
};

struct vxc_top_monitor {
    struct vxc_status_poll status_poll;
    struct vxc_diagnosis diagnosis; /* as of the last dispatch */
    uint64_t list_responses;        /* responses of the primary to the requests in lists.c */
};

/* Request rates between a member's last two statuses. */
struct vxc_top_rates {
    bool known;           /* false before two statuses, and after a restart or role change */
    double writes, reads; /* per second */
};

/* Polling starts with `endpoints`; their responses reveal the other members. */
void vxc_top_monitor_init(struct vxc_top_monitor *monitor, const char *endpoints);
/* Requests the status of every member that has no request in flight. */
void vxc_top_monitor_refresh(struct vxc_top_monitor *monitor, enum vxc_top_client_order order);
/* Handles received responses. Returns true if none is outstanding. */
bool vxc_top_monitor_dispatch(struct vxc_top_monitor *monitor);

/* Returns the primary if it responds, else NULL. */
const struct vxc_status_poll_row *vxc_top_primary(const struct vxc_top_monitor *monitor);
size_t vxc_top_responding_count(const struct vxc_top_monitor *monitor);
struct vxc_top_rates vxc_top_rates_of(const struct vxc_status_poll_row *member);
/* How many entries the member's applied index is behind the primary's commit index; false if
 * unknown. */
bool vxc_top_lag_of(const struct vxc_top_monitor *monitor, const struct vxc_status_poll_row *member,
                    uint64_t *entries);
/* The p99 flush latency, rounded up to a bucket of base/stats/latency.h. It covers the window, or
 * the member's whole uptime if the window has too few flushes. 0 if unknown. */
uint64_t vxc_top_flush_p99_us(const struct vxc_status_poll_row *member);
/* Returns the name of the most heavily used limit, and its usage in *percent; NULL if unknown. */
const char *vxc_top_fullest_limit(const struct vxc_status_poll_row *member, unsigned *percent);

#endif
