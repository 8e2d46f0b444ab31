/* Versions: what each key held from which place in the log on, from commands and their answers
 * alone. */
#ifndef VXC_TESTS_SIM_VERSIONS_H
#define VXC_TESTS_SIM_VERSIONS_H

#include "witness.h"

struct versions *versions_create(void);
/* Takes away what is due by `stamp_ms`. */
void versions_begin_entry(struct versions *versions, uint64_t index, uint64_t stamp_ms,
                          bool holds_expiry);
/* Sets the name and key of the next value that is due, but remains because the latest entry holds
 * expiry. Start with *cursor = 0. */
bool versions_next_overdue(const struct versions *versions, unsigned *cursor,
                           struct vxc_command *target);
bool versions_expire_if_overdue(struct versions *versions, uint64_t index, uint32_t position,
                                const struct vxc_command *target);
/* Values that have expired so far. */
uint64_t versions_expiries(const struct versions *versions);
struct vxc_event;
/* An event of a map. False for an expiry that is early, repeated, or follows a later write. */
bool versions_note_event(struct versions *versions, const struct vxc_event *event);
/* A command was carried out. */
void versions_note(struct versions *versions, uint64_t index, uint32_t position,
                   const struct vxc_command *command, const struct vxc_result *result);
/* NULL when it never held anything. */
const struct version *versions_of(struct versions *versions, char what, const char *name,
                                  const char *key, size_t *count);

#endif
