/* The state formats that are replayed, but never served. Private to src/fsm.
 *
 * A log or snapshot of any release must still give the rows and the digest that it gave in that
 * release, up to the UPGRADE command that migrates the state. Code that only such a replay runs is
 * in this directory. Where an operation differs only in a detail, it compares fsm->format with one
 * of these names instead.
 */
#ifndef VXC_FSM_OLD_FORMATS_FORMATS_H
#define VXC_FSM_OLD_FORMATS_FORMATS_H

#include "fsm/command.h"

/* The format that introduced each change. */
enum {
    VXC_FORMAT_LISTS = 1,  /* one row per address; events contain full lists */
    VXC_FORMAT_DELTAS = 2, /* one row per registration; events contain changes */
    /* monitor grants, wildcard certificate names, revoked keys, tenant limits */
    VXC_FORMAT_ACCESS = 3,
    VXC_FORMAT_SITES = 4,        /* sites of members, failovers */
    VXC_FORMAT_EPHEMERAL = 5,    /* NODE_JOIN can destroy ephemeral objects */
    VXC_FORMAT_TOPOLOGY = 5,     /* the intended topology */
    VXC_FORMAT_EXPIRY = 6,       /* expired entries are removed in the background */
    VXC_FORMAT_SHARED_LOCKS = 6, /* locks can share a session with registrations and writes */
    VXC_FORMAT_FENCES = 6,       /* writes can be conditional on a lock */
    VXC_FORMAT_ORDER = 7,        /* a session can require that its writes take effect in order */
    /* large removals are deferred (mark.h), and each map can lag in expiry separately */
    VXC_FORMAT_MARKS = 7,
    VXC_FORMAT_TRANSIENT = 7, /* objects can be destroyed automatically when empty */
    VXC_FORMAT_PROCESSES = 7, /* a session records the process that opened it */
    VXC_FORMAT_KEEP_TTL = 7,  /* a write can keep the expiry time of an entry */
};

/* The error message of a command that its format lacks. A client sees it only if it retries a write
 * that it sent to an earlier release. */
#define VXC_TEXT_OLD_FORMAT "the write had no effect: it was sent before the state was migrated"

/* Whether a format before VXC_FORMAT_SERVED_MIN has this operation. */
bool vxc_old_format_has_operation(unsigned format, uint16_t op);

struct vxc_user_lists;
/* Whether a valid USER_SET has an index guard (`b`), a monitor grant, a wildcard name or a revoked
 * key, which formats before VXC_FORMAT_ACCESS reject. */
bool vxc_user_set_needs_format_3(const struct vxc_command *command,
                                 const struct vxc_user_lists *lists);

#endif
