/* The rows of locks and their waiters.
 *
 * The queue is a doubly linked list of waiter rows, so every operation touches only a few rows,
 * however long the queue is.
 *
 *   'l' namespace(8) name
 *       flags u8 (1 created) | id u64 | holder u64 | token u64 | ticket u64 | since ms u64 |
 *       waiters u32 | next order u64 | first (session u64, ticket u64) |
 *       last (session u64, ticket u64) | name (the rest)
 *   'w' lock id(8) session(8) ticket(8)
 *       flags u8 (1 legacy) | order u64 | reply ticket u64 | sequence u64 | since ms u64 |
 *       due ms u64 (all ones = never) | previous (session u64, ticket u64) |
 *       next (session u64, ticket u64) | row key of the lock (the rest)
 */
#ifndef VXC_FSM_OBJECTS_LOCK_ROW_H
#define VXC_FSM_OBJECTS_LOCK_ROW_H

#include "fsm/state.h"

enum { VXC_WAITER_KEY_SIZE = 1 + 3 * 8 };

constexpr uint64_t VXC_WAIT_NEVER = UINT64_MAX; /* deadline of an indefinite wait */

/* Identifies a waiter within its lock; session 0 = none. */
struct vxc_waiter_ref {
    uint64_t session;
    uint64_t ticket; /* 0 for a legacy session's only waiter */
};

struct vxc_lock {
    struct vxc_row_key key;
    bool created;
    uint64_t id;
    uint64_t holder; /* session; 0 = free */
    uint64_t token;
    uint64_t ticket;
    uint64_t since_ms;
    uint32_t waiter_count;
    uint64_t next_order;
    struct vxc_waiter_ref first;
    struct vxc_waiter_ref last;
    uint64_t namespace_id; /* from the key */
    struct vxc_slice name; /* borrowed from the command, or kept in scratch */
};

struct vxc_waiter {
    uint64_t lock_id;
    struct vxc_waiter_ref ref;
    bool legacy;
    uint64_t order;    /* increases along the queue */
    uint64_t ticket;   /* reported in the outcome event */
    uint64_t sequence; /* of the acquire, whose cached reply gets the outcome */
    uint64_t since_ms;
    uint64_t due_ms;
    struct vxc_waiter_ref previous;
    struct vxc_waiter_ref next;
    struct vxc_row_key lock_key;
};

/* ---- rows ---- */

/* Decodes all fields except the key; the name borrows from the body. VXC_ECORRUPT. */
[[nodiscard]] int vxc_lock_decode(struct vxc_slice body, struct vxc_lock *lock);
void vxc_lock_put(struct vxc_fsm *fsm, const struct vxc_lock *lock);

void vxc_waiter_key(struct vxc_row_key *key, uint64_t lock_id, struct vxc_waiter_ref ref);
[[nodiscard]] int vxc_waiter_decode(struct vxc_slice key, struct vxc_slice body,
                                    struct vxc_waiter *waiter);
void vxc_waiter_put(struct vxc_fsm *fsm, const struct vxc_waiter *waiter);
void vxc_waiter_del(struct vxc_fsm *fsm, const struct vxc_waiter *waiter);

/* ---- loading ---- */

/* Loads the lock at lock->key. Copies its name to scratch, because the row may change. */
bool vxc_lock_load_row(struct vxc_fsm *fsm, struct vxc_lock *lock);
/* Loads a lock by name. If it does not exist, initializes *lock with id 0. */
bool vxc_lock_load(struct vxc_fsm *fsm, uint64_t namespace_id, struct vxc_slice name,
                   struct vxc_lock *lock);
/* For reads: makes a lock held by a marked session appear free, or absent (id 0). */
void vxc_lock_hide_marked_holder(const struct vxc_fsm *fsm, struct vxc_lock *lock);
/* Returns true and fails *result if the load found a hash collision or a malformed row. */
bool vxc_lock_fail_if_name_collides(const struct vxc_lock *lock, struct vxc_result *result);
bool vxc_waiter_load(struct vxc_fsm *fsm, uint64_t lock_id, struct vxc_waiter_ref ref,
                     struct vxc_waiter *waiter);
/* Loads a waiter that the queue links to. Failure is corruption, which stops the node before the
 * entry's effects are visible. */
bool vxc_waiter_load_linked(struct vxc_fsm *fsm, const struct vxc_lock *lock,
                            struct vxc_waiter_ref ref, struct vxc_waiter *waiter);

#endif
