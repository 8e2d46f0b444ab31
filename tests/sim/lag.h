/* A reported replication lag is never below the true one: the time, on the reporting node's clock,
 * since the first entry that the member lacks could be acknowledged in its epoch. */
#ifndef VXC_TESTS_SIM_LAG_H
#define VXC_TESTS_SIM_LAG_H

#include "load.h"

/* After a turn that the witness has seen: the node's own lag, and a primary's view of the
 * others. */
void lag_check_node(const struct node *node);
/* A stale read was answered from the state at `index`, on a connection with a staleness limit. */
void lag_check_read(const struct op *op, uint64_t index);

#endif
