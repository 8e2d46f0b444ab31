/* Linearizable reads without clocks: term probes.
 *
 * A ready primary has applied every acknowledged write. A read that arrives at time t may therefore
 * be answered from its state once it is certain that nobody else was primary at t, without waiting
 * for any disk. The primary of term T asks every voter, after t, which term it has stored. When a
 * majority (itself included) has answered with at most T, no later primary can have been elected
 * before t: it would have needed a majority that had stored a higher term, and any two majorities
 * meet. While a configuration is pending, the majority is needed in the committed and in the newest
 * one. (Ongaro's thesis, 6.4, with a term in place of a heartbeat.)
 *
 * One round of questions serves all reads that came before it was begun. Terms only rise, so an
 * answer to a later round is one to all rounds before it.
 */
#ifndef VXC_CONSENSUS_REPLICATION_READ_INDEX_H
#define VXC_CONSENSUS_REPLICATION_READ_INDEX_H

#include "consensus/engine/configuration.h"

#include <stdbool.h>
#include <stdint.h>

enum { VXC_READ_ROUNDS_MAX = 16 }; /* under way; more would only wait for the same answers */

struct vxc_read_index {
    uint64_t next;   /* of the reads that wait for a round to begin; begins at 1, never back */
    bool wanted;     /* there are such reads */
    uint64_t due_ms; /* if so, when their round begins */
    struct {
        uint64_t round, begun_ms;
    } rounds[VXC_READ_ROUNDS_MAX]; /* begun and not told, oldest first */
    uint32_t count;
    struct {
        uint64_t id, round; /* the highest that it answered */
    } answers[VXC_CONFIGURATION_MEMBERS_MAX];
    uint64_t asked_ms; /* when the newest round was sent */
    uint64_t withheld; /* a confirmed round whose reads wait for overdue expiries; 0 = none */
};

void vxc_read_index_init(struct vxc_read_index *reads);

/* Returns the round of a new read. It is due `spacing_ms` after the previous round, or sooner for
 * another read. */
uint64_t vxc_read_index_want(struct vxc_read_index *reads, uint32_t spacing_ms);

/* Begins a round, if reads want one or if answers are overdue (asked more than retry_ms ago): the
 * number to ask the voters with; 0 = nothing is to be asked. */
uint64_t vxc_read_index_begin(struct vxc_read_index *reads, uint64_t now_ms, uint64_t retry_ms);

/* ms until vxc_read_index_begin() must be called again; UINT64_MAX if no read waits. */
uint64_t vxc_read_index_wait_ms(const struct vxc_read_index *reads, uint64_t now_ms,
                                uint64_t retry_ms);

/* A round for probes other than those of reads: an answer to it was sent after this call. */
uint64_t vxc_read_index_reserve(struct vxc_read_index *reads);

/* A voter answered `round` with a term that is not above ours. */
void vxc_read_index_answer(struct vxc_read_index *reads, uint64_t id, uint64_t round);

/* The newest round that is confirmed by majorities of both configurations;
 * 0 = none that was not given before. */
uint64_t vxc_read_index_collect(struct vxc_read_index *reads, uint64_t self,
                                const struct vxc_configuration *committed,
                                const struct vxc_configuration *newest);

/* The primaryship is lost: all that waits is to be refused. The newest round that somebody may wait
 * for; 0 = nobody does. */
uint64_t vxc_read_index_abort(struct vxc_read_index *reads);

/* Whether a round has been waiting for its answers for at least `limit_ms`. */
bool vxc_read_index_is_overdue(const struct vxc_read_index *reads, uint64_t now_ms,
                               uint64_t limit_ms);

/* Does anybody wait? */
bool vxc_read_index_is_busy(const struct vxc_read_index *reads);

#endif
