/* The byte limit and the permissions of the pipelined client, in two of five seeds of the default
 * workload.
 *
 * The primary keeps changing the limit of the client's namespace, also to less than its usage. It
 * creates a user that may write only the objects whose names start with TENANCY_PREFIX, and the
 * client becomes that user once it exists. The model (history.h) checks each limited write. */
#ifndef VXC_TESTS_SIM_TENANCY_H
#define VXC_TESTS_SIM_TENANCY_H

#include "client.h"

#define TENANCY_PREFIX "p"

bool tenancy_applies(const struct world *world);
/* Call before each batch of the client. Returns whether its requests are now the user's. */
bool tenancy_step(struct client *client);

#endif
