/* The client of the space workload. It pipelines commands for one map directly to the primary. */
#ifndef VXC_TESTS_SIM_SPACE_WRITER_H
#define VXC_TESTS_SIM_SPACE_WRITER_H

#include "sim/world.h"

struct space_run {
    struct world *world;
    const char *phase;            /* for violations */
    struct vxc_proposal proposal; /* shared by all commands in flight */
    uint32_t in_flight;
    uint64_t unsent_bytes; /* proposed since time last advanced */
    bool may_reject;       /* otherwise a rejection is a violation */
    bool was_rejected;
};

/* Returns when the command is accepted or rejected. */
void writer_send(struct space_run *space, uint16_t op, uint64_t key, size_t value_size);
/* Waits for all results. */
void writer_drain(struct space_run *space);
/* Waits until every node has committed all acknowledged writes to its state file. */
void writer_await_commit(struct space_run *space);
struct node *writer_await_primary(struct space_run *space);
/* What each node has measured, to explain a violation. */
void writer_print_disks(const struct world *world);
/* Entries of the map on the primary. */
uint64_t writer_map_size(struct space_run *space);

#endif
