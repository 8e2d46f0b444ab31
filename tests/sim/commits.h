/* Commits to the state file that stall while the log works, and checkpoints in between. */
#ifndef VXC_TESTS_SIM_COMMITS_H
#define VXC_TESTS_SIM_COMMITS_H

#include "sim.h"

/* Until the world heals. */
void commits_begin(struct world *world);
/* Makes every member begin a commit at the same entry. `primary` may be NULL. */
void commits_checkpoint(struct node *primary);
bool commits_are_stalled(const struct node *node);

/* After a turn of the node that asked to sleep for `wait_ms`. */
void commits_check_turn(struct node *node, uint64_t wait_ms);

/* In a healed cluster: the primary's state file hangs, and another node has to take over. */
void commits_check_failover(struct world *world);

#endif
