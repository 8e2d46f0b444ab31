/* A history: one sequence of applied entries, and what follows from it.
 *
 * Each entry is replayed by a state machine that never crashes, and by the naive model of
 * tests/unit/fsm, whose answers must agree. What they say is kept: results by (session, sequence),
 * versions of keys, events by session. A run has one history until a failover forks it. */
#ifndef VXC_TESTS_SIM_HISTORY_H
#define VXC_TESTS_SIM_HISTORY_H

#include "fsm/fsm.h"
#include "sim.h"

struct entry;

/* What became of one sequenced command. */
struct outcome {
    uint64_t session, sequence; /* 0, 0: a free place */
    uint64_t index;
    uint32_t position; /* command of the entry, from 1 */
    uint16_t op;
    bool queued; /* an acquire that waits: its outcome is yet to come */
    bool found;
    bool has_value;
    int code;
    int64_t number;
    uint64_t token;
    uint64_t value; /* hash */
};

/* What a key held from a place in the log on. */
struct version {
    uint64_t index;
    uint32_t position; /* command of the entry; 0 = what fell due before them, then 1, … */
    bool found;
    int64_t number;
    uint64_t value; /* hash; or 1 of a set's member */
};

struct event_seen {
    uint64_t index, ordinal, watch, token, hash;
    uint64_t address; /* hash of the name when it is of an address; else 0 */
    uint64_t list;    /* hash of the registrations or members after it */
    uint64_t delta;   /* hash of the removed and added registrations; 0 in format 1 */
    int64_t number;
    uint32_t type;
};

/* A history that ends with `last`, which another one has applied; an empty one for NULL. */
struct history *history_create(struct world *world, struct entry *last);
/* `entry` is the successor of history_last(). */
void history_append(struct history *history, struct entry *entry);

struct entry *history_last(const struct history *history); /* NULL while it is empty */
uint64_t history_applied(const struct history *history);   /* the index of that entry */
/* NULL when no entry carries it. */
const struct outcome *history_outcome(const struct history *history, uint64_t session,
                                      uint64_t sequence);
/* All versions of a key, oldest first. `what` is 'm', 'c' or 's'. */
const struct version *history_versions(struct history *history, char what, const char *name,
                                       const char *key, size_t *count);
/* Events for a session's watches, in order. */
const struct event_seen *history_events(const struct history *history, uint64_t session,
                                        size_t *count);
bool history_has_session(struct history *history, uint64_t session);
/* The session holds a lock and has no registrations. */
bool history_is_spared(struct history *history, uint64_t session);
/* The info of the session's node, until the next entry; empty if it has none. */
struct vxc_slice history_node_info(struct history *history, uint64_t session);
/* The token with which the session holds this lock; 0 if it does not. */
uint64_t history_lock_token(struct history *history, uint64_t session, const char *name);
uint64_t history_digest(struct history *history);

bool history_has_backlog(const struct history *history); /* of expired or marked rows */
/* The items that one entry may remove. In some seeds they are so few that most sessions end with a
 * mark. */
uint64_t history_removal_items(const struct world *world);
bool history_marks_sessions(const struct world *world);
/* Whether a mark has given the address of `event` this list, at that event or later. */
bool history_had_marked_list(const struct history *history, const struct event_seen *event,
                             uint64_t list);

#endif
