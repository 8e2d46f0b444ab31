/* The permission that each request kind and watch kind needs. The table is independent of the
 * levels in message.def, so that a mistake there is found. */
#ifndef VXC_TESTS_SIM_ACCESS_KINDS_H
#define VXC_TESTS_SIM_ACCESS_KINDS_H

#include "../sim.h"
#include "policy.h"
#include "wire/message.h"

enum {
    WATCH_KINDS = VXC_WATCH_REGISTRATIONS
}; /* a node that accepts a higher one fails the test */

/* What the level is needed for. */
enum scope {
    SCOPE_NONE,        /* the cluster */
    SCOPE_SOME,        /* any part of the namespace */
    SCOPE_WHOLE,       /* the whole namespace */
    SCOPE_OBJECT,      /* the object that the first field names */
    SCOPE_SESSION,     /* the whole namespace, or any part of it for the caller's own session */
    SCOPE_WATCH,       /* what is watched */
    SCOPE_TRANSACTION, /* any part of the namespace, and what each compare and operation needs */
};

struct kind {
    uint16_t number;
    enum level level;
    enum scope scope;
    bool always_fails; /* in the simulator, after it has passed authorization */
};

extern const struct kind kinds[];
extern const unsigned kind_count;

const struct kind *kind_find(uint16_t number); /* NULL when unknown */
enum target watch_target(unsigned watch_kind, struct vxc_slice name);

/* Reports a violation when message.def has a request or event that the model does not know. */
void kinds_check_complete(struct world *world);
/* True when each kind was both permitted and denied, and each scenario occurred. Prints gaps. */
bool kinds_are_covered(const struct sim_counts *counts);

#endif
