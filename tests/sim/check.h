/* What must hold, whatever went wrong: of elections, replies, reads, events, and in the end of all
 * nodes. Everything is held against the witness. */
#ifndef VXC_TESTS_SIM_CHECK_H
#define VXC_TESTS_SIM_CHECK_H

#include "load.h"
#include "sim.h"

struct check *check_create(struct world *world);

/* The product's own invariant functions, after every call into a node. */
void check_invariants(const struct node *node);
/* The same for a client, after each of its turns. */
void check_client_invariants(const struct client *client);

/* Election safety. */
void check_elected(struct world *world, uint64_t term, uint64_t id);

void check_reply(struct world *world, const struct op *op, const struct vxc_reply *reply);

void check_session_open(struct world *world, unsigned client, uint64_t session);
void check_session_lost(struct world *world, unsigned client, uint64_t session);
void check_resync(struct world *world, unsigned client);
void check_notice(struct world *world, unsigned client, uint64_t session,
                  const struct vxc_notice *notice);

/* After the faults have ended. */
void check_liveness_begin(struct world *world);
bool check_is_live(struct world *world); /* asks again when not yet; too late is a violation */
bool check_is_quiet(struct world *world);
void check_end(struct world *world);

/* The entry that the primary has applied only in part; 0 = none. */
uint64_t check_paused_index(struct world *world);

#endif
