/* The access workload (vxc-sim --workload access): callers with random credentials send every
 * request kind while users change and faults occur. A model checks each reply, event and write.
 *
 *   policy.c   the model: what a credential permits at each log index
 *   kinds.c    what each request kind needs
 *   request.c  random requests and user changes
 *   callers.c  connections, credentials and sessions; they speak frames, without the client library
 *   ledger.c   what the log says: namespaces, what sessions own, and whether a write was permitted
 *   verdict.c  checks of replies and events
 */
#ifndef VXC_TESTS_SIM_ACCESS_ACCESS_H
#define VXC_TESTS_SIM_ACCESS_ACCESS_H

#include "../sim.h"
#include "fsm/fsm.h"
#include "gateway/gateway.h"

/* Before the nodes start. */
void access_begin(struct world *world);
void access_configure(const struct world *world, struct vxc_gateway_options *options);

/* From the witness, in log order. */
void access_on_result(struct world *world, uint64_t index, const struct vxc_command *command,
                      const struct vxc_result *result);
void access_on_event(struct world *world, const struct vxc_event *event);

/* After the faults have ended: a write succeeds, and every open connection gets all its replies. */
void access_end(struct world *world);

#endif
