/* Compares what clients tell their applications with the history: rules 1 and 3 of
 * docs/reference/leases.md.
 *
 * A client may consider a lock held only while the applied history grants it to its session, with
 * the same token. The history has one holder per lock, so this implies mutual exclusion. A belief
 * can become wrong only when the client takes input or an entry is applied, and both are checked.
 *
 * A write that failed with a definite error is never applied. Once a client has no request pending,
 * its session holds no lock from an acquire that failed. */
#ifndef VXC_TESTS_SIM_BELIEFS_H
#define VXC_TESTS_SIM_BELIEFS_H

#include "load.h"

struct beliefs *beliefs_create(void);

/* Before the client requests a new session. */
void beliefs_begin_session(struct client *client);
void beliefs_on_session(struct client *client);
void beliefs_on_reply(const struct op *op, const struct vxc_reply *reply);
void beliefs_on_lock_lost(struct client *client, uint64_t token);

void beliefs_check_locks(struct client *client);
/* At the end of a run, when no delayed attempt is left. */
void beliefs_check_errors(struct client *client);

#endif
