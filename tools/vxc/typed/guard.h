/* Protects the collections of Vert.x applications from writes that the applications cannot read,
 * and explains lookups that miss for lack of a type tag. With --type, nothing is checked.
 *
 * Such a write is refused unless --yes is given.
 */
#ifndef VXC_TOOLS_TYPED_GUARD_H
#define VXC_TOOLS_TYPED_GUARD_H

#include "tools/vxc/typed/typed.h"

constexpr unsigned VXC_TYPED_GUARD_REASON_SIZE = 128; /* bytes */

/* Whether the command was typed on a terminal that also shows its messages. */
bool vxc_typed_guard_is_interactive(const struct vxc_cli *cli);

/* Whether Java could not decode the key or value that the request stores. Needs no lookup. */
bool vxc_typed_guard_java_cannot_read(const struct vxc_request *write,
                                      char reason[VXC_TYPED_GUARD_REASON_SIZE]);

/* These return 0 if the write may proceed, or an exit status after a message. */

/* Call before the request of a command. *lost_ttl_ms is the TTL that the write removes, or 0. */
[[nodiscard]] int vxc_typed_guard_check_command(struct vxc_typed *typed,
                                                const struct vxc_request *request,
                                                uint64_t *lost_ttl_ms);
/* Call before a transaction, for each operation. `location` names it, such as "then[0]". */
[[nodiscard]] int vxc_typed_guard_check_txn_operation(struct vxc_typed *typed,
                                                      const struct vxc_request *call,
                                                      const char *location, uint64_t *lost_ttl_ms);
/* Call before an import writes a line for which vxc_typed_guard_java_cannot_read() gave `reason`.
 * Uses only the operation and name of `write`. */
[[nodiscard]] int vxc_typed_guard_check_import_line(struct vxc_typed *typed,
                                                    const struct vxc_request *write, uint64_t line,
                                                    const char *reason);

/* Call after a write that was predicted to remove a TTL. If the TTL is gone, a message names the
 * option or field that would have kept it. */
void vxc_typed_guard_report_lost_ttl(struct vxc_typed *typed, const struct vxc_request *write,
                                     uint64_t lost_ttl_ms, const char *option);

/* Call after a command has found nothing. On a terminal, suggests the command that would match. */
void vxc_typed_guard_explain_not_found(struct vxc_typed *typed, const struct vxc_request *request);

#endif
