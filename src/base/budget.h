/* How the memory that a node may take is shared among its caches and buffers. */
#ifndef VXC_BASE_BUDGET_H
#define VXC_BASE_BUDGET_H

#include <stdint.h>

struct vxc_budget {
    /* bytes: */
    uint64_t all;      /* that the node may use */
    uint64_t commit;   /* that one LMDB commit needs: its rows and the pages they change */
    uint64_t clean;    /* rows as LMDB has them */
    uint64_t dirty;    /* rows that LMDB has yet to get */
    uint64_t log;      /* on the disk, that the state there lacks */
    uint64_t inflight; /* requests of all clients that are under way */
    uint64_t deferred; /* of these, reads whose client must first take earlier replies */
    uint64_t held;     /* unfinished frames and unread replies of all connections */
    uint64_t backlog;  /* events that await delivery */
    uint64_t history;  /* events kept for sessions that resume */
};

/* What limits.h allows: as on a machine with enough of it. */
extern const struct vxc_budget vxc_budget_usual;

/* memory: bytes that the node may take; 0 = half of what the machine gives the process, for the
 * other half is the page cache's, through which LMDB reads. */
struct vxc_budget vxc_budget_of(uint64_t memory);

#endif
