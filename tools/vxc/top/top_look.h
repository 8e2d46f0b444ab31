/* What `vxc top` knows of the members.
 *
 * Each is asked again and again over a connection of its own, all at the same time, so that a
 * member that does not answer holds nobody up. Rates come from two answers of a member and its own
 * clock between them. */
#ifndef VXC_TOOLS_TOP_TOP_LOOK_H
#define VXC_TOOLS_TOP_TOP_LOOK_H

#include "tools/vxc/status/census.h"

#include <poll.h>

#define VXC_TOP_PATIENCE_MS 2000u  /* who has not answered for so long is said not to answer */
#define VXC_TOP_WINDOW_MS   60000u /* over which the flushes are judged */
#define VXC_TOP_WHY_SIZE    160u   /* bytes with NUL */

struct vxc_top_look;

struct vxc_top_member {
    const struct vxc_top_look *look;
    uint64_t id; /* 0 = an endpoint that has not said yet who it is */
    char address[VXC_MEMBER_ADDRESS_SIZE];
    struct vxc_client *client; /* NULL = to be made when it is asked next */
    bool asking;
    bool broken;    /* its connection is to be made anew */
    bool is_denied; /* its last reply */
    bool answers;   /* `now` counts */
    json_t *now;    /* its last status; NULL = it has never answered */
    json_t *before; /* the one before that */
    json_t *window; /* the one that the window begins with … */
    json_t *middle; /* … and the one with which the next window will */
    uint64_t asked_ms, middle_ms;
    bool greeted;                 /* since its last status, which costs it one more answer */
    uint64_t own;                 /* answers that we have had of it; … */
    uint64_t own_now, own_before; /* … before `now`, and before `before` */
    char why[VXC_TOP_WHY_SIZE];   /* it does not answer */
};

struct vxc_top_look {
    const char *endpoints;          /* borrowed */
    struct vxc_cluster_pin cluster; /* the one that they led to last */
    uint64_t others;                /* answers that the primary gave to other questions of ours */
    /* by id, those without one last; each stays where it is, for its client calls back there */
    struct vxc_top_member *members[VXC_CENSUS_MAX];
    size_t count;
};

/* What two answers say together. */
struct vxc_top_rates {
    bool known;           /* there were two, with neither a restart nor another role between them */
    double writes, reads; /* a second */
};

/* The endpoints of the run are whom to ask first; the members are learned from their answers. */
void vxc_top_look_begin(struct vxc_top_look *look, const char *endpoints);
/* Asks everybody who is not being asked. */
void vxc_top_look_ask(struct vxc_top_look *look);
/* Handles what has come; true when nobody is waited for any more. */
bool vxc_top_look_turn(struct vxc_top_look *look);
/* Adds what poll() has to wait for, and lowers *timeout_ms (-1 = none) to what the clients need. */
nfds_t vxc_top_look_poll(const struct vxc_top_look *look, struct pollfd *fds, int64_t *timeout_ms);
void vxc_top_look_end(struct vxc_top_look *look);

/* The answering member that is primary in the latest term; NULL = there is none. */
const struct vxc_top_member *vxc_top_primary(const struct vxc_top_look *look);
size_t vxc_top_answering(const struct vxc_top_look *look);
struct vxc_top_rates vxc_top_rates_of(const struct vxc_top_member *member);
/* How far the member's state is behind the primary's log, in entries; false = not known. */
bool vxc_top_lag_of(const struct vxc_top_look *look, const struct vxc_top_member *member,
                    uint64_t *entries);
/* What 99 of 100 flushes did not exceed, in steps of base/latency.h: within the window, or since
 * the member's start while the window has too few to say. 0 = not known. */
uint64_t vxc_top_flush_p99_us(const struct vxc_top_member *member);
/* The name of the bound that is fullest, with its percentage; NULL = not known. */
const char *vxc_top_fullest(const struct vxc_top_member *member, unsigned *percent);
/* What is wrong with the member in words, "" = nothing. */
void vxc_top_trouble_of(const struct vxc_top_look *look, const struct vxc_top_member *member,
                        char *text, size_t size);

#endif
