/* ReadIndex: linearizable reads without clocks, by probing the voters' terms.
 *
 * A ready primary has applied every acknowledged write. It may therefore serve a read that arrives
 * at time t, without waiting for any disk, once it is certain that no other node was primary at t.
 * After t, the primary of term T requests every voter's stored term. If a majority (including
 * itself) responds with at most T, no later primary was elected before t: that would have needed a
 * majority with a higher term, and any two majorities intersect. While a configuration is pending,
 * both the committed and the newest one need a majority. (Ongaro's thesis, 6.4, with a term in
 * place of a heartbeat.)
 *
 * One round of probes serves all reads that arrived before it began. Terms only increase, so a
 * response also confirms all earlier rounds.
 */
#ifndef VXC_CONSENSUS_REPLICATION_READ_INDEX_H
#define VXC_CONSENSUS_REPLICATION_READ_INDEX_H

#include "consensus/engine/configuration.h"

#include <stdint.h>

/* rounds in flight; more would only wait for the same responses */
enum { VXC_READ_ROUNDS_MAX = 16 };

struct vxc_read_index {
    uint64_t next_round; /* the round that new reads join; starts at 1 and only increases */
    bool has_new_reads;  /* reads are waiting for next_round to begin */
    uint64_t due_ms;     /* when next_round begins, if reads are waiting */
    struct {
        uint64_t round, begun_ms;
    } rounds[VXC_READ_ROUNDS_MAX]; /* begun but not confirmed, oldest first */
    uint32_t count;
    struct {
        uint64_t id, round; /* the highest round that the voter has answered */
    } responses[VXC_CONFIGURATION_MEMBERS_MAX];
    uint64_t probed_ms; /* when the last probes were sent */
    uint64_t withheld;  /* a confirmed round whose reads wait for overdue expiries; 0 = none */
};

void vxc_read_index_init(struct vxc_read_index *reads);

/* Returns the round of a new read. It is due `spacing_ms` after the previous round, or sooner if
 * another read requires that. */
uint64_t vxc_read_index_add_read(struct vxc_read_index *reads, uint32_t spacing_ms);

/* Begins a round if reads are waiting, or repeats the last one if it is unanswered after retry_ms.
 * Returns the round to probe the voters with; 0 = none. */
uint64_t vxc_read_index_begin_round(struct vxc_read_index *reads, uint64_t now_ms,
                                    uint64_t retry_ms);

/* Returns ms until vxc_read_index_begin_round() is due again; UINT64_MAX if no read waits. */
uint64_t vxc_read_index_wait_ms(const struct vxc_read_index *reads, uint64_t now_ms,
                                uint64_t retry_ms);

/* Reserves a round for probes other than those of reads. Any response to it was sent after this
 * call. */
uint64_t vxc_read_index_reserve_round(struct vxc_read_index *reads);

/* Records that a voter has responded to `round` with a term that is not above ours. */
void vxc_read_index_on_response(struct vxc_read_index *reads, uint64_t id, uint64_t round);

/* Returns the newest round that majorities of both configurations have confirmed since the last
 * call; 0 = none. */
uint64_t vxc_read_index_take_confirmed_round(struct vxc_read_index *reads, uint64_t self,
                                             const struct vxc_configuration *committed,
                                             const struct vxc_configuration *newest);

/* Abandons all rounds when the primary role is lost. Returns the newest round that a read may be
 * waiting for; 0 = none. */
uint64_t vxc_read_index_abort(struct vxc_read_index *reads);

/* Whether a round has been unconfirmed for at least `limit_ms`. */
bool vxc_read_index_has_overdue_round(const struct vxc_read_index *reads, uint64_t now_ms,
                                      uint64_t limit_ms);

bool vxc_read_index_has_waiting_reads(const struct vxc_read_index *reads);

#endif
