/* The witness: what all nodes have logged and applied.
 *
 * It compares every entry that any node has in its log (same index and term, same bytes) and every
 * entry that any node applies (same index and epoch, same entry). The first time an entry is
 * applied anywhere, it is appended to a history (history.h).
 *
 * An index and a term identify an entry and all its predecessors, so the applied entries form a
 * tree. It branches only where a failover continues from an entry that the old site continues from
 * too. Each branch has a history of its own, and a response is checked against the history of the
 * last entry that the responding node had applied. */
#ifndef VXC_TESTS_SIM_WITNESS_H
#define VXC_TESTS_SIM_WITNESS_H

#include "history.h"
#include "node.h"

/* An entry as some node's log had it. */
struct entry {
    struct entry *next; /* of the same index, with another term */
    uint64_t index, term;
    uint64_t parent_term; /* of the entry before it */
    uint64_t written_ms;  /* cluster_time_fastest_ms() when it was first seen */

    struct history *history; /* the first that has it; NULL until a node applies it */
    bool is_checkpoint;      /* and applied */
    bool has_digest;         /* every checkpoint has, and some other entries */
    uint64_t digest;         /* of the state after it */
    unsigned format;         /* of that state; 0 until it is applied in a cluster that has an id */
    /* A node in the entry's own epoch has applied it. A failover can also
     * apply entries that their own epoch never committed. */
    bool is_committed;
    /* From when clients can have been told of it: a primary of that epoch has applied it or a
     * successor. 0 ns = not yet. */
    struct moment acknowledged;

    uint16_t type;
    size_t size;
    uint8_t bytes[];
};

struct witness *witness_create(struct world *world);
void witness_begin_life(struct world *world, struct node *node);
/* After a turn of the node, and before it trims its log. */
void witness_look(struct world *world, struct node *node);
/* After a turn that a power cut interrupted: the entries it applied may already be durable. */
void witness_interrupted(struct world *world, struct node *node);

/* These return NULL when there is no such entry. */
struct entry *witness_entry(const struct witness *witness, uint64_t index, uint64_t term);
struct entry *witness_parent(const struct witness *witness, const struct entry *entry);
/* The entry that the epoch of `term` has committed at this index. */
struct entry *witness_committed(const struct witness *witness, uint64_t index, uint64_t term);

/* A history that has this entry; the first one if the entry was not applied. */
struct history *witness_history(const struct witness *witness, uint64_t index, uint64_t term);
/* The history that the remaining members follow. */
struct history *witness_current(const struct witness *witness);

uint64_t witness_hash(struct vxc_slice bytes);
/* Of a list of registrations: begin with 0, go on with each. */
uint64_t witness_hash_registration(uint64_t before, struct vxc_slice node_id, uint64_t seq,
                                   struct vxc_slice data);
uint64_t witness_hash_event(struct vxc_slice name, struct vxc_slice key, struct vxc_slice value);

#endif
