/* Divides a node's memory among its caches and buffers. All fields are in bytes. */
#ifndef VXC_BASE_BUDGET_H
#define VXC_BASE_BUDGET_H

#include <stdint.h>

struct vxc_budget {
    uint64_t all;      /* total for the node */
    uint64_t commit;   /* one LMDB commit: its rows and the pages they change */
    uint64_t clean;    /* cached rows that match LMDB */
    uint64_t dirty;    /* rows not yet written to LMDB */
    uint64_t log;      /* Raft log on disk that is not yet synced to LMDB */
    uint64_t inflight; /* requests in flight from all clients */
    /* part of inflight: reads that wait until their client consumes earlier replies */
    uint64_t deferred;
    uint64_t held;    /* unfinished frames and unread replies of all connections */
    uint64_t backlog; /* events that await delivery */
    uint64_t history; /* events kept for sessions that resume */
};

/* The values of limits.h, for a machine with ample memory. */
extern const struct vxc_budget vxc_budget_default;

/* `memory` is the node's total in bytes. 0 = half of the process's limit, which leaves the rest to
 * LMDB's page cache. */
struct vxc_budget vxc_budget_of(uint64_t memory);

#endif
