/* The states of bounds_test.c: each part has n of something that an operation could iterate over.
 * The cases refer to the names that are quoted here. */
#ifndef TESTS_UNIT_FSM_BOUNDS_STATE_H
#define TESTS_UNIT_FSM_BOUNDS_STATE_H

#include "bulk.h"

enum part {
    MAP = 1 << 0,      /* "map" has "k" and n other entries, all with a TTL */
    SET = 1 << 1,      /* "set" has "k" and n other members */
    MULTIMAP = 1 << 2, /* "multimap" has n keys, and n values besides "v" under "k" */
    COUNTERS = 1 << 3, /* "counter" and n others */
    OBJECTS = 1 << 4,  /* n maps with a TTL, n sets and n multimaps, each with an element */
    EMPTY = 1 << 5,    /* n empty ones of each kind */
    CREATED = 1 << 6,  /* "created" and n other locks that are free */
    DATA = MAP | SET | MULTIMAP | COUNTERS | OBJECTS | EMPTY | CREATED,

    /* What the owner has. */
    NODE = 1 << 7,      /* "node" */
    ADDRESSES = 1 << 8, /* a registration at each of n addresses */
    ADDRESS = 1 << 9,   /* n registrations at "address" */
    LOCKS = 1 << 10,    /* n locks with a wait of the rival, and "lock" with n of them */
    WAITS = 1 << 11,    /* waits for n locks of the rival, and n waits for its lock "queue" */
    WATCHES = 1 << 12,  /* watches of n maps and n addresses */
    OWNED = NODE | ADDRESSES | ADDRESS | LOCKS | WAITS | WATCHES,

    /* n sessions, each with a node, a registration at "address", a lock, a wait for "lock" and
     * watches of "map" and of the members */
    SESSIONS = 1 << 13,
    EVENTS = 1 << 14,  /* n event rows, which are retained for the owner's only watch */
    CLUSTER = 1 << 15, /* n namespaces, users, limits, state syncs and forgotten members */

    /* Modifiers. */
    OBSERVED = 1 << 16,  /* the rival watches "map", the members and all registrations */
    LIMITED = 1 << 17,   /* the namespace has a limit */
    DUE = 1 << 18,       /* all TTLs and waits end at the next entry */
    EPHEMERAL = 1 << 19, /* a first node has just destroyed all data */
    WATCHED = 1 << 20,   /* each of the n maps of OBJECTS has a watch */
};

struct bounds_state {
    struct bulk bulk;
    unsigned parts, n;
    uint64_t owner, rival; /* sessions; 0 unless a part needs one */
    uint64_t ticket;       /* of the owner's first wait for "queue" */
    uint64_t watch;        /* one of the owner's */
};

/* The state is committed afterwards. bulk_close() frees it. */
void bounds_state_open(struct bounds_state *s, unsigned format, unsigned parts, unsigned n);

#endif
