/* Users are set and removed all the time, by whoever is the primary. */
#ifndef VXC_TESTS_SIM_USERS_H
#define VXC_TESTS_SIM_USERS_H

#include "fsm/tenants/user.h"
#include "sim.h"

struct world;

/* Appends the value of a USER_SET command. `token_hash` may be empty. */
void users_encode(const struct vxc_grant *grant, struct vxc_slice token_hash,
                  struct vxc_buffer *value);

void users_begin(struct world *world); /* until faults end */

#endif
