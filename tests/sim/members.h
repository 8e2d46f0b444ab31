/* Members come and go: changes asked of whoever is primary, and what follows from those that are
 * committed. */
#ifndef VXC_TESTS_SIM_MEMBERS_H
#define VXC_TESTS_SIM_MEMBERS_H

#include "consensus/engine/configuration.h"
#include "node.h"

/* Asks for some change of the members, or for another primary. */
void members_change(struct world *world);
/* Asks the primary, if there is one, to add a node that is running as a standby. */
void members_add(struct world *world, uint64_t id);
/* Stops a node permanently or deletes its state, if the others are a quorum without it. */
void members_lose(struct world *world, struct node *node);
/* Could those that are neither lost nor have a disk that hangs elect a primary in every
 * configuration that one of them knows? */
bool members_are_enough(const struct world *world);
/* The same for the configuration that each pending change leads to. */
bool members_will_be_enough(const struct world *world);
/* True when the proposal was one of these. */
bool members_on_result(struct node *node, const struct vxc_proposal *proposal,
                       const struct vxc_result *result);
/* A configuration was committed: who is in it no more is shut down. */
void members_committed(struct world *world, const struct vxc_configuration *configuration);

#endif
