/* The Raft engine: a wrapper around raft_step of libraft 0.22.1, which decides elections, commits
 * and membership.
 *
 * raft_step is a pure state machine that turns events into updates. Only this module includes
 * raft.h. It gives every event a monotonic time, carries out the updates through the hooks below,
 * and implements the guards G1-G16 against bugs of that version (README.md).
 *
 * After each event, the hooks run in the only safe order:
 *
 *   store_vote  makes the term and vote durable before anything is sent. If that fails, the
 *               caller must ignore all further output and start a new engine
 *   append      entries from a peer, or the engine's own barrier
 *   install     a snapshot must be installed; a new engine then starts from it
 *   send        messages
 *
 * The caller then applies entries up to vxc_engine_commit_index(), but only durable ones, and never
 * while installing. It calls vxc_engine_on_configuration_applied() for each configuration entry. No
 * hook may call back into the engine.
 *
 * A failed event, other than a rejected submit, may leave the engine inconsistent, so the process
 * exits (vxc_fatal). It also exits if a committed entry conflicts with the local log.
 *
 * An engine is used by one thread. It holds runs of {index, term}, never payloads.
 */
#ifndef VXC_CONSENSUS_ENGINE_ENGINE_H
#define VXC_CONSENSUS_ENGINE_ENGINE_H

#include "base/bytes.h"
#include "base/error.h"
#include "consensus/engine/configuration.h"
#include "storage/log/log.h"

#include <stdint.h>

struct vxc_engine;

enum vxc_engine_role {
    VXC_ENGINE_FOLLOWER = 1,
    VXC_ENGINE_CANDIDATE = 2,
    VXC_ENGINE_LEADER = 3,
};

struct vxc_engine_entry {
    uint64_t term;
    enum vxc_log_entry_type type;
    struct vxc_slice payload;
};

enum vxc_engine_message_type {
    VXC_ENGINE_APPEND = 1,
    VXC_ENGINE_APPEND_RESULT = 2,
    VXC_ENGINE_VOTE = 3,
    VXC_ENGINE_VOTE_RESULT = 4,
    VXC_ENGINE_SNAPSHOT = 5,
    VXC_ENGINE_TIMEOUT_NOW = 6,
};

/* A message between two engines. Slices and arrays are borrowed during the call. */
struct vxc_engine_message {
    enum vxc_engine_message_type type;
    uint64_t peer; /* the recipient of an outgoing message, or the sender of an incoming one */
    uint64_t term;
    union {
        struct {
            uint64_t prev_index, prev_term, commit_index;
            uint32_t count;
            /* NULL in an outgoing message: the sender reads the `count` entries after prev_index
             * from its log. */
            const struct vxc_engine_entry *entries;
        } append;
        struct {
            uint64_t rejected; /* the rejected index; 0 = success */
            uint64_t last_index;
        } append_result;
        struct {
            uint64_t last_index, last_term;
            bool disrupt_leader, pre_vote;
        } vote;
        struct {
            bool granted, pre_vote;
        } vote_result;
        /* Empty in an outgoing message: the sender describes its newest snapshot here. */
        struct vxc_log_base snapshot;
        struct {
            uint64_t last_index, last_term;
        } timeout_now;
    };
};

struct vxc_engine_options {
    uint64_t node_id; /* at least 1; also the address in libraft */
    uint32_t election_timeout_ms;
    uint32_t heartbeat_ms;
    uint32_t seed; /* for the election jitter */

    void *data;                                                       /* passed to the hooks */
    int (*store_vote)(void *data, uint64_t term, uint64_t voted_for); /* can fail with VXC_ENOSPC */
    /* Removes the log's entries from `index` on, then appends `entries`, which are borrowed during
     * the call. Not called for submitted entries, which the caller has already appended. */
    void (*append)(void *data, uint64_t index, const struct vxc_engine_entry *entries,
                   uint32_t count);
    void (*install)(void *data, const struct vxc_log_base *base);
    void (*send)(void *data,
                 const struct vxc_engine_message *message); /* NULL: there are no peers */
};

/* The persistent state from which an engine starts. */
struct vxc_engine_start {
    uint64_t term, voted_for;
    /* The last entry that the stored state includes; the log may lack earlier ones. NULL if there
     * is no state; the log then begins with entry 1, a configuration. */
    const struct vxc_log_base *base;
    uint64_t first_index, last_index; /* the log's range; last < first if it is empty */
    /* Returns the term and type of an entry, and the payload if it is a configuration. */
    int (*entry)(void *data, uint64_t index, struct vxc_engine_entry *entry, struct vxc_error *err);
    /* Optional: the log also has the entries from retained_index to first_index, which is at most
     * the base's index. Only their terms are needed. */
    uint64_t retained_index;
    uint64_t (*term_of)(void *data, uint64_t index);
    void *data;
};

/* ---- creation and teardown ---- */

/* The version of the linked libraft: 2201 is 0.22.1. Thread-safe. */
unsigned vxc_engine_version(void);

[[nodiscard]] int vxc_engine_create(const struct vxc_engine_options *options,
                                    struct vxc_engine **engine, struct vxc_error *err);
void vxc_engine_free(struct vxc_engine *engine); /* accepts NULL */

/* Must be the first event. A sole voter durably increments its term (G3), and is leader on return.
 * On VXC_ECORRUPT, VXC_ENOMEM or VXC_ENOSPC, the engine is not started. */
[[nodiscard]] int vxc_engine_start(struct vxc_engine *engine, uint64_t now_ms,
                                   const struct vxc_engine_start *start, struct vxc_error *err);

/* ---- events ---- */

/* Proposes one entry, which the caller has already appended to its log, after the engine's last
 * index and in the current term. An accepted entry therefore never lacks space. On error, the
 * engine is unchanged and the caller removes the entry: VXC_ENOTPRIMARY, VXC_EBUSY (a configuration
 * change while one is pending, or before an entry of this term is applied: G4), VXC_ENOSPC,
 * VXC_ECORRUPT (an invalid configuration). */
[[nodiscard]] int vxc_engine_submit(struct vxc_engine *engine, uint64_t now_ms,
                                    const struct vxc_engine_entry *entry);

/* Reports that the entries up to `index` are durable and still match the engine's. Ignored if
 * already reported. */
void vxc_engine_on_persisted(struct vxc_engine *engine, uint64_t now_ms, uint64_t index);

/* Reports that the configuration entry `index` has been applied. */
void vxc_engine_on_configuration_applied(struct vxc_engine *engine, uint64_t now_ms, uint64_t index,
                                         struct vxc_slice configuration);

/* Reports that an entry of the current term has been applied, which allows configuration changes
 * (G4). */
void vxc_engine_on_own_term_entry_applied(struct vxc_engine *engine);

/* The log was trimmed: the synced state covers `base`, the log begins at `first_index`. */
void vxc_engine_on_log_trimmed(struct vxc_engine *engine, uint64_t now_ms,
                               const struct vxc_log_base *base, uint64_t first_index);
/* The log has dropped entries below its base, and now begins at `first_index`. */
void vxc_engine_on_entries_dropped(struct vxc_engine *engine, uint64_t first_index);

/* Reports that the connections to `peer` have closed. If it was the leader, a follower does not
 * wait for its election timer: it forgets the leader, so that it grants votes, and campaigns within
 * one heartbeat, staggered by id. If the leader is alive, its next message cancels this. */
void vxc_engine_on_peer_closed(struct vxc_engine *engine, uint64_t now_ms, uint64_t peer);

/* To be called at vxc_engine_timeout_ms(). */
void vxc_engine_timeout(struct vxc_engine *engine, uint64_t now_ms);

/* Processes a message. Each peer's messages must arrive in order, with none from an older
 * connection. VXC_EPROTO: the message is invalid and was ignored. */
[[nodiscard]] int vxc_engine_receive(struct vxc_engine *engine, uint64_t now_ms,
                                     const struct vxc_engine_message *message);

/* A leader counts `peer` as responsive, although it has acknowledged nothing new. */
void vxc_engine_record_peer_contact(struct vxc_engine *engine, uint64_t now_ms, uint64_t peer);

/* Transfers leadership to `id` (0 = the best voter). Nothing can be submitted until that succeeds
 * or an election timeout passes. Fails with VXC_ENOTPRIMARY, or VXC_EINVAL if the target is not
 * another voter. */
[[nodiscard]] int vxc_engine_transfer(struct vxc_engine *engine, uint64_t now_ms, uint64_t id);

/* The target of the transfer in progress; 0 = none. */
uint64_t vxc_engine_transferee(const struct vxc_engine *engine);

bool vxc_engine_has_sent_timeout_now(const struct vxc_engine *engine);

/* Turns a leader into a follower of the same term, without storing anything. The others elect a new
 * leader after their timeout. No effect on a non-leader or a sole voter. */
void vxc_engine_step_down(struct vxc_engine *engine, uint64_t now_ms);

/* Replaces one call of vxc_engine_timeout(): a follower forgets its leader, so that it grants
 * votes, but does not campaign until its next timeout. Returns false, without effect, in any other
 * role. */
bool vxc_engine_skip_campaign(struct vxc_engine *engine, uint64_t now_ms);

/* Makes a follower's election timeout expire now, so that it campaigns at the next timeout
 * event. */
void vxc_engine_campaign(struct vxc_engine *engine, uint64_t now_ms);

/* Replaces the election timeout, also for a timer that is running. A value below the configured
 * timeout restores that. May be called from store_vote. */
void vxc_engine_extend_election_timeout(struct vxc_engine *engine, uint64_t timeout_ms);

/* Whether this is a candidate that has passed or skipped the pre-vote. */
bool vxc_engine_is_past_pre_vote(const struct vxc_engine *engine);

/* Restarts a follower's election timer. */
void vxc_engine_reset_election_timer(struct vxc_engine *engine, uint64_t now_ms);

/* ---- inspection ---- */

enum vxc_engine_role vxc_engine_role(const struct vxc_engine *engine);
uint64_t vxc_engine_term(const struct vxc_engine *engine);
uint64_t vxc_engine_voted_for(const struct vxc_engine *engine);
uint64_t vxc_engine_leader(const struct vxc_engine *engine); /* node id; 0 = unknown */
uint64_t vxc_engine_commit_index(const struct vxc_engine *engine);
uint64_t vxc_engine_last_index(const struct vxc_engine *engine);
/* When vxc_engine_timeout() is due, on the monotonic clock. */
uint64_t vxc_engine_timeout_ms(const struct vxc_engine *engine);
bool vxc_engine_is_installing_snapshot(const struct vxc_engine *engine);
/* The index of the state on which the engine's log builds, as of the start or the last trim. */
uint64_t vxc_engine_base_index(const struct vxc_engine *engine);
/* Whether this is a leader with no transfer in progress, which accepts any command. */
bool vxc_engine_can_submit(const struct vxc_engine *engine);
/* The position of the next submitted entry. VXC_ENOTPRIMARY: not the leader; VXC_EBUSY: a transfer
 * is in progress. */
struct vxc_engine_next_entry {
    uint64_t index, term;
};
[[nodiscard]] int vxc_engine_next_entry(const struct vxc_engine *engine,
                                        struct vxc_engine_next_entry *next);
/* The newest configuration, committed or not. */
void vxc_engine_configuration(const struct vxc_engine *engine,
                              struct vxc_configuration *configuration);
/* The last index that `id` is known to have stored; 0 if unknown or if this node is not the
 * leader. */
uint64_t vxc_engine_match_index(const struct vxc_engine *engine, uint64_t id);
/* True for a voter of the newest configuration. */
bool vxc_engine_is_voter(const struct vxc_engine *engine);
/* Whether this node is the only voter in both the committed and the newest configuration. */
bool vxc_engine_is_sole_voter(const struct vxc_engine *engine);
/* The indexes of the newest committed configuration and of the pending one (0 = none). */
uint64_t vxc_engine_committed_config_index(const struct vxc_engine *engine);
uint64_t vxc_engine_pending_config_index(const struct vxc_engine *engine);

#endif
