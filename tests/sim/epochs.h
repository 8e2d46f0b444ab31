/* What is known of each epoch (base/site.h). Two failovers that chose the same number are two
 * epochs here. A run without failovers has one. */
#ifndef VXC_TESTS_SIM_EPOCHS_H
#define VXC_TESTS_SIM_EPOCHS_H

#include "sim.h"

struct entry;

enum { EPOCHS_MAX = 16 };

struct epoch {
    const struct entry *first;
    uint64_t reached[SIM_NODES_MAX + 1];  /* by node: its highest entry applied in any life */
    uint64_t lowest_token, highest_token; /* 0 = it has granted no lock */
};

/* By epoch, the highest index that any client was told of. A request that begins later and is
 * answered in that epoch must see it. */
struct floors {
    uint64_t index[EPOCHS_MAX];
    uint32_t position[EPOCHS_MAX]; /* the last acknowledged command of that entry, from 1 */
};

struct epochs {
    struct epoch all[EPOCHS_MAX];
    unsigned count;
    struct floors floors;
};

/* The position in `all` and `floors` of the epoch that `term` belongs to. That epoch must have
 * an applied entry, unless it is epoch 1. */
unsigned epochs_find(const struct world *world, uint64_t term);

/* An entry is applied. An epoch commits only one first entry. That of an abandoned attempt is
 * applied too if a later failover keeps it, like any other uncommitted entry. */
void epochs_on_entry(struct world *world, const struct entry *entry);
/* True if an epoch with a higher number than that of `term` has started. */
bool epochs_have_newer(const struct world *world, uint64_t term);
void epochs_on_apply(const struct node *node, const struct entry *entry);
/* Checks that the token is above all those of lower epochs, and below all those of higher ones. */
void epochs_take_token(struct world *world, uint64_t term, uint64_t token);

#endif
