/* The replica: one node's part in the cluster. It drives the engine, the log, the vote and the
 * state machine.
 *
 *   propose()     encodes a command into the open entry
 *   turn()        stamps and closes the entry, submits it to the engine, appends what the engine
 *                 says to the log, and issues one write
 *   (the engine)  commits the entry when a majority has it on disk
 *   turn()        applies it, at most up to what is both committed and durable here, and calls
 *                 on_result for each of our proposals, in log order
 *
 * A node alone is a cluster of one voter on the same path.
 *
 * The replica reads no clock and no socket. Time, randomness, log, vote and state come in through
 * the options. The owner calls turn() once per loop turn, and on_log() and on_store() when the
 * descriptors of log and store are readable. So the same code runs under the simulator.
 *
 * Rows go to LMDB by size under load and by age when idle, always at an entry boundary (disk/write_behind.h).
 * Then the log is cut: the store is synced (vxc_store_sync), the log's base moves up to what it
 * covers (vxc_log_begin_compaction), the engine is told, and whole segments are dropped.
 *
 * An engine error other than a refused submit, damage met while reading, and a failed flush end the
 * process (vxc_fatal) with a report. Without space proposals are refused (VXC_ENOSPC), and the
 * write is tried again.
 */
#ifndef VXC_CONSENSUS_REPLICA_REPLICA_H
#define VXC_CONSENSUS_REPLICA_REPLICA_H

#include "base/error.h"
#include "base/log/logger.h"
#include "base/stats/latency.h"
#include "base/system/clock.h"
#include "consensus/engine/configuration.h"
#include "consensus/policy/admission.h"
#include "consensus/policy/stamp.h"
#include "consensus/replication/peer.h"
#include "consensus/replication/proposal.h"
#include "fsm/cluster/intended.h"
#include "fsm/cluster/site.h"
#include "fsm/command.h"
#include "fsm/fsm.h"
#include "storage/log/log.h"
#include "storage/log/vote.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"

#include <stdbool.h>
#include <stdint.h>

struct vxc_replica;

/* How cluster time continues across a restart. */
struct vxc_time_options {
    uint8_t boot_id[VXC_BOOT_ID_SIZE]; /* identifies the clock's boot_ns; zeros = unknown */
    bool trust_wall_clock;             /* if the record is of another boot */
    struct vxc_time_record record;     /* as stored last; zeros = none */
    void *data;
    /* Replaces the stored record, or removes it if that fails. With `wait`, that is done on return.
     * Without, it must not block, and returns false while an earlier call is incomplete. */
    bool (*store)(void *data, const struct vxc_time_record *record, bool wait);
    /* Whether a call is incomplete. The owner runs a turn when it completes. */
    bool (*is_storing)(void *data);
};

struct vxc_replica_options {
    uint64_t node_id;              /* ≥ 1; also the engine's address */
    struct vxc_log *log;           /* borrowed, opened */
    struct vxc_vote_file *vote;    /* borrowed, opened */
    struct vxc_vote initial_vote;  /* as loaded */
    struct vxc_store *store;       /* borrowed, opened, verified */
    struct vxc_table *table;       /* borrowed */
    struct vxc_fsm *fsm;           /* borrowed; the replica sets its hooks */
    const struct vxc_clock *clock; /* borrowed */
    const struct vxc_logger *logger;
    struct vxc_time_options time;
    uint32_t election_timeout_ms;
    uint32_t heartbeat_ms;
    bool apply_each; /* reference mode: commit LMDB after every command */
    bool sites;      /* measure the replication lag */
    /* An earlier release may open the directory next. It discards log segments below the full size,
     * and cannot replace them on a full disk. */
    bool may_roll_back;

    uint64_t quota_bytes; /* of keys and values that a primary admits; 0 = no limit of its own */

    uint64_t retention_bytes; /* limit of the retained log (retention.h); 0 = none */
    bool has_backups;         /* the log since the last backup is retained */

    const struct vxc_budget *budget; /* borrowed; NULL = vxc_budget_usual */

    /* What an empty node begins with: entry 1 of every voter of a new cluster, all the same. NULL:
     * a cluster of its own, with itself as the only voter. Not looked at when there is a log. */
    const struct vxc_configuration *initial;
    /* An empty node writes no entry 1: it waits until a cluster that has added it sends its log. */
    bool joins;
    /* The id that a new cluster gets, 16 bytes; NULL = a random one. Borrowed. */
    const uint8_t *cluster_id;

    /* How closely the state follows the log to LMDB and how much log is kept; 0: what limits.h and
     * disk/write_behind.h say. For tests and the simulator, which want in seconds what else takes hours. */
    uint32_t freeze_idle_ms;
    uint64_t sync_log_bytes; /* log between two syncs of the state */
    uint64_t trailing_bytes; /* log kept below its base */
    uint64_t inflight_bytes; /* of entries on their way to one peer */
    uint64_t apply_work;     /* per turn */

    void *data; /* for the hooks below */
    /* The --site and --expect that a member runs with. *site is preset to the recorded one and
     * *expect to 0; see struct vxc_placed_member. May be NULL. */
    void (*options_of)(void *data, uint64_t id, const char **site, uint32_t *expect);
    /* Once for each accepted proposal. result->code VXC_EUNKNOWN when its fate cannot be known (the
     * primaryship was lost while it was in flight). Slices are borrowed during the call. */
    void (*on_result)(void *data, struct vxc_proposal *proposal, const struct vxc_result *result);
    /* Every event while applying, on every node; before the results of the same command. */
    void (*on_event)(void *data, const struct vxc_event *event);
    /* Role, term or primary changed; also once when a new primary's own no-op is applied. */
    void (*on_role)(void *data);
    /* All reads of this round and of those before it may be answered from the applied state (code
     * 0), or must be refused (VXC_ENOTPRIMARY). Round 0: a paused entry is complete, and the reads
     * that vxc_fsm_can_read() held back must look at the state now. */
    void (*on_reads)(void *data, uint64_t round, int code);
    /* `peer` needs what the log no longer holds: the owner makes an image at or above
     * vxc_replica_base_index() and gives it to vxc_replica_offer_snapshot(). May come again while that
     * is under way. NULL: nobody is helped so. */
    void (*on_image_wanted)(void *data, uint64_t peer);
    /* `peer`, the primary, has an image for us that ends at `base`. From now on nothing is applied;
     * the owner fetches it, stops the replica, puts it in place and starts another one on it. To
     * give up it starts another one on what is there. base is borrowed. NULL: ends the process. */
    void (*on_install)(void *data, uint64_t peer, const struct vxc_log_base *base);
    /* A newer epoch is about to replace the entries from `index` on, which may have been
     * acknowledged. Unless this returns 0, they stay and it is called again later. May be NULL. */
    int (*on_discard)(void *data, uint64_t index, uint64_t epoch);
    /* At a checkpoint a majority of the voters agrees on another digest than ours: our state is
     * damaged, and nothing that is read from it can be trusted. NULL: it is only logged. */
    void (*on_damaged)(void *data, uint64_t index, uint64_t ours, uint64_t theirs);
    /* Once for each vxc_replica_failover() that returned 0; one of the two is NULL. VXC_EUNKNOWN:
     * it has started and must be repeated. Any other error has changed nothing. May be NULL. */
    void (*on_failover)(void *data, const struct vxc_error *err,
                        const struct vxc_failover *failover);
};

/* Recovers: replays the log from the state's applied index, bootstraps a fresh directory as a sole
 * voter (entry 1), starts the engine. After a successful start the owner calls turn() until
 * vxc_replica_is_ready(). VXC_ECORRUPT (e.g. a log that ends before the state's applied index), …
 */
int vxc_replica_start(const struct vxc_replica_options *options, struct vxc_replica **replica,
                      struct vxc_error *err);

/* Stops: drains log and store, commits what is applied, syncs. Pending proposals get VXC_EUNKNOWN.
 */
void vxc_replica_stop(struct vxc_replica *replica);

/* Adds a command to the open entry. proposal may be NULL (nobody waits). Borrowed slices are
 * copied. VXC_ENOTPRIMARY, VXC_EBUSY (a bound of limits.h), VXC_ENOSPC, VXC_ETOOBIG: nothing was
 * added. */
int vxc_replica_propose(struct vxc_replica *replica, const struct vxc_command *command,
                        struct vxc_proposal *proposal);

/* The work of one loop turn; returns ms until it wants to be called again at the latest. */
uint64_t vxc_replica_turn(struct vxc_replica *replica);
/* The log's / store's descriptor was readable. */
void vxc_replica_on_log(struct vxc_replica *replica);
void vxc_replica_on_store(struct vxc_replica *replica);

/* Tells when a linearizable read may be answered from the applied state. 0 and *round 0: now,
 * because this node is alone in the committed and in the newest configuration, and no expiry is
 * overdue after a pause. 0 and *round > 0: when on_reads says so of this round or a later one; all
 * reads of one turn share a round. With `spacing_ms`, the round may be delayed until that long
 * after the previous one, so that more reads share it.
 * VXC_ENOTPRIMARY; VXC_EBUSY: a new primary is not ready yet. */
int vxc_replica_read(struct vxc_replica *replica, uint32_t spacing_ms, uint64_t *round);
/* A round that a quorum has confirmed, but that on_reads has not reported because expiries are
 * overdue; 0 = none. It suffices for renewing a lease. */
uint64_t vxc_replica_withheld_round(const struct vxc_replica *replica);
/* The cluster time at which the primary's term began or its last pause ended. A read must not show
 * a map entry that was due by then (vxc_fsm_query_is_late). */
uint64_t vxc_replica_overdue_ms(const struct vxc_replica *replica);
/* Whether this is a ready primary that can store entries, so that a request may wait for expiry
 * events or removals. */
bool vxc_replica_advances(const struct vxc_replica *replica);

/* ---- peers: all other members of the newest configuration ---- */

/* A message came. VXC_EPROTO: no replica sends such a thing; the connection deserves to end.
 * VXC_ECONFLICT: the peer is in a rival epoch with the same number. VXC_EFOREIGN: this node is a
 * voter of an epoch that another site has superseded, and must stop. */
int vxc_replica_receive(struct vxc_replica *replica, const struct vxc_peer_message *message);

/* A part of a message from `peer` has arrived. */
void vxc_replica_receive_part(struct vxc_replica *replica, uint64_t peer);

/* Once per turn: takes a message that must not wait behind those sent to `peer` before, if there is
 * one. It may be dropped if there is no second path. */
bool vxc_replica_next_urgent(struct vxc_replica *replica, uint64_t peer,
                             struct vxc_peer_message *message);

/* Takes the next message for `peer`; false when there is none at present. An append has at least
 * one of its entries and then as many as bytes_max allows; what is left comes with the next call.
 * Slices live until the replica is called again. */
bool vxc_replica_next(struct vxc_replica *replica, uint64_t peer, size_t bytes_max,
                      struct vxc_peer_message *message);

/* The connection to `peer` is gone or new: what waited for it is lost. */
void vxc_replica_disconnected(struct vxc_replica *replica, uint64_t peer);

/* `peer` closed the connection that it sends on: its process has ended, or is about to. If it was
 * the primary, another one is elected without waiting for the election timeout. */
void vxc_replica_peer_gone(struct vxc_replica *replica, uint64_t peer);

/* False once the image of on_install must not be installed any more. The engine was restarted, as
 * after a vote that found no disk space, and may have caught up by the log since. */
bool vxc_replica_awaits_snapshot(const struct vxc_replica *replica);

/* The image that this node was sent for finds no room (VXC_ENOSPC, VXC_ENOMEM): the primary counts
 * the node among those that can take no entry. 0: there is room again. */
void vxc_replica_lack_snapshot(struct vxc_replica *replica, int lack);

/* The log may lack entries below this index: an image for a peer must end here or higher. */
uint64_t vxc_replica_base_index(const struct vxc_replica *replica);
/* An image is there for `peer`: it is announced, if we are still primary and it is still of use. */
void vxc_replica_offer_snapshot(struct vxc_replica *replica, uint64_t peer,
                                const struct vxc_log_base *image);
/* The log keeps all entries behind `index`, and its base stays at or below it, until it is held
 * anew or released (UINT64_MAX), or until writes need its disk space. */
void vxc_replica_hold_log(struct vxc_replica *replica, uint64_t index);
/* Whether the snapshots that are being written must end, because writes need their pages. */
bool vxc_replica_needs_pinned_pages(const struct vxc_replica *replica);

/* ---- members ---- */

struct vxc_replica_member {
    uint64_t id;
    enum vxc_member_role role; /* in the newest configuration */
    uint64_t match_index;      /* the primary's knowledge; 0 elsewhere */
    uint64_t heard_ms;         /* since a message of it came; UINT64_MAX = never */
    uint64_t lag_ms;           /* known of this node, and by the primary; else UINT64_MAX */
};
/* Fills at most VXC_CONFIGURATION_MEMBERS_MAX and returns how many. */
uint32_t vxc_replica_members(const struct vxc_replica *replica, struct vxc_replica_member *members);

/* Whether this node is the primary, and tolerates a failure without member `id`: that is a standby,
 * and there are at least three voters, all reachable. */
bool vxc_replica_can_do_without(const struct vxc_replica *replica, uint64_t id);

/* The index of the last configuration entry that is applied. */
uint64_t vxc_replica_configuration_index(const struct vxc_replica *replica);

/* Changes of the membership, one at a time: on_result comes for the proposal once the new
 * configuration is committed (result->index its entry). Each refuses with a text that says what to
 * do: VXC_ENOTPRIMARY, VXC_EBUSY (another change is under way), VXC_EINVAL (the cluster would lose
 * its quorum, or the engine does not survive it), VXC_ENOTFOUND, VXC_EEXISTS, VXC_ELIMIT.
 * A change of the voters counts only members that respond after the call, so on_result can bring
 * the same refusals. */
int vxc_replica_add_standby(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                            struct vxc_error *err);
/* A standby that has caught up becomes a voter: VXC_EBUSY when it has not yet. */
int vxc_replica_promote(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                        struct vxc_error *err);
/* Discovery does not promote the member again. It may already be a standby. Needs format 5. */
int vxc_replica_demote(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                       struct vxc_error *err);
int vxc_replica_remove(struct vxc_replica *replica, uint64_t id, struct vxc_proposal *proposal,
                       struct vxc_error *err);
/* The intended topology: the primary's own, which it writes behind, or else the stored one. */
const struct vxc_intended *vxc_replica_intended(const struct vxc_replica *replica);
/* On the primary: whether that has a place for this standby among the voters. */
bool vxc_replica_has_vacancy(struct vxc_replica *replica, uint64_t id);
/* On the primary: a change is waiting for the members, or is not committed yet. */
bool vxc_replica_is_changing_members(const struct vxc_replica *replica);
/* Hands the primaryship to `id` (0: to the best there is); on_role tells the outcome.
 * VXC_EBUSY if that member is more impaired than this one. */
int vxc_replica_transfer(struct vxc_replica *replica, uint64_t id, struct vxc_error *err);

/* The numbers of clients that reach this primary, and that have returned to this follower because
 * they cannot reach the primary. They hold until the next call. */
void vxc_replica_note_clients(struct vxc_replica *replica, uint32_t served, uint32_t stranded);
/* The node is about to stop, and should not become the primary. */
void vxc_replica_note_shutdown(struct vxc_replica *replica);

/* A transfer to another site takes two round trips. During the first, the target receives the rest
 * of the log, and new writes should wait instead of being retried with backoff. */
bool vxc_replica_prepares_successor(const struct vxc_replica *replica);
/* During the second, the target is elected. This returns its id, or 0 at other times. Proposals
 * fail with VXC_ENOTPRIMARY, so that clients connect to the target in the meantime. */
uint64_t vxc_replica_successor(const struct vxc_replica *replica);

/* ---- sites ---- */

/* The applied state contains every write that was acknowledged at least this long ago; UINT64_MAX =
 * unknown. */
uint64_t vxc_replica_lag_ms(const struct vxc_replica *replica);

/* Of the applied state; on the primary, of its term. */
uint64_t vxc_replica_epoch(const struct vxc_replica *replica);

struct vxc_switchover_step {
    enum {
        VXC_SWITCHOVER_DONE,    /* the site is active, and nothing was changed */
        VXC_SWITCHOVER_PROMOTE, /* on_result follows */
        VXC_SWITCHOVER_DEMOTE,  /* likewise */
        VXC_SWITCHOVER_TRANSFER /* on_role follows, if it succeeds */
    } kind;
    uint64_t member;
    uint32_t remaining; /* steps after this one */
};
/* Takes the next step that moves all votes to `site`. VXC_ENOTPRIMARY, VXC_EBUSY, VXC_ENOTFOUND;
 * VXC_ELIMIT: a member is unreachable, lagging or too distant. */
int vxc_replica_switchover(struct vxc_replica *replica, const char *site,
                           struct vxc_proposal *proposal, struct vxc_switchover_step *step,
                           struct vxc_error *err);

/* Starts a failover to `site`, which must be this node's, with VXC_FAILOVER_… flags. on_failover
 * follows. VXC_EUNSUPPORTED, VXC_ENOTFOUND, VXC_EINVAL, VXC_ELOCKED, VXC_EEXISTS. */
int vxc_replica_failover(struct vxc_replica *replica, const char *site, uint32_t flags,
                         struct vxc_error *err);

/* The site of a member. A node without a primary includes entries that it has not applied. Borrowed
 * until the next turn or message. */
const char *vxc_replica_site(const struct vxc_replica *replica, uint64_t id);
/* False while the cluster records no sites. */
bool vxc_replica_has_sites(const struct vxc_replica *replica);

/* The state has entries that a failover dropped. The image of on_install must come from that peer,
 * may end anywhere, and replaces the log too. */
bool vxc_replica_has_diverged(const struct vxc_replica *replica);

/* Such a node elects itself whenever its engine starts, so it must not take the term of a newer
 * epoch: it would lead that epoch without the failover command. */
bool vxc_replica_is_sole_voter(const struct vxc_replica *replica);

bool vxc_replica_is_primary(const struct vxc_replica *replica);
/* primary, no-op applied, bootstrapped, and what was due before its term has expired */
bool vxc_replica_is_ready(const struct vxc_replica *replica);

/* Whether a commit or a sync of the state is running, and is not waiting for disk space. */
bool vxc_replica_is_committing(const struct vxc_replica *replica);

/* 100 until the uncommitted changes exceed half their limit; 0 when a limit is reached. */
int vxc_replica_admission_percent(const struct vxc_replica *replica);

/* Who may use the last of the write queue, and write while a commit is congested. */
enum vxc_write_priority { VXC_PRIORITY_LOW, VXC_PRIORITY_MEDIUM, VXC_PRIORITY_HIGH };

/* Bytes that clients should add to the write queue at most, except that the last write may have any
 * size. The caller enforces this. UINT64_MAX if writes are being rejected or redirected. */
uint64_t vxc_replica_queue_space(const struct vxc_replica *replica,
                                 enum vxc_write_priority priority);
uint64_t vxc_replica_queue_bytes(const struct vxc_replica *replica);
/* Call it in every turn in which writes wait for that space. */
void vxc_replica_await_queue(struct vxc_replica *replica);

/* Whether admission delays such a write, for which propose() would return VXC_EBUSY. Call it in
 * every turn while the write is held: that hastens the work that it waits for. */
bool vxc_replica_write_must_wait(struct vxc_replica *replica, enum vxc_write_class write_class,
                                 uint64_t size);

/* The decision for a write that adds `size` bytes, without recording it. VXC_ACCEPT unless this is
 * a ready primary. */
enum vxc_admission vxc_replica_preview_write(struct vxc_replica *replica, uint64_t size);

/* Cluster time now on the primary; elsewhere, that of the last applied entry. */
uint64_t vxc_replica_time_ms(const struct vxc_replica *replica);

struct vxc_replica_status {
    const char *role; /* primary, backup, standby, candidate */
    uint64_t term, voted_for;
    uint64_t commit_index, applied_index, last_index, durable_index;
    uint64_t lmdb_applied_index, synced_index, log_first_index;
    uint64_t state_digest, digest_index; /* of the last LMDB commit */
    uint64_t checkpoint_index,
        checkpoint_digest;       /* of the last checkpoint; 0 = none in this life */
    uint64_t uncommitted_bytes;  /* fill of VXC_LOG_UNCOMMITTED_MAX */
    uint64_t unsynced_log_bytes; /* fill of the budget for the log */
    uint64_t primary_id;         /* 0 = unknown */
    uint64_t entries_total, commands_total;
    struct vxc_latency applies; /* of entries to the state, those of a turn together */
    uint64_t lacks_total;       /* votes, entries and images that found no room */
    uint64_t state_stalled_ms;  /* how long the state file has hung; 0 = it does not */
    uint64_t headroom_bytes;    /* by which the state can grow on the disk; UINT64_MAX = unknown */
    uint64_t shortfall_bytes;   /* see vxc_space_shortfall() */
    uint64_t admissions_total[VXC_ADMISSION_COUNT]; /* stalls, and rejected writes */
    enum vxc_impairment impairment;
    uint64_t impaired_ms; /* how long it has had one */
    uint64_t last_term;
    bool failover_incomplete; /* it has promised an epoch that has had no primary */
    bool no_space;
    bool is_limited_by_map; /* see vxc_space_is_limited_by_map() */
};
void vxc_replica_status(struct vxc_replica *replica, struct vxc_replica_status *status);

/* Aborts unless the replica, its log, its table and its session table are consistent. Call it
 * between turns, never from a hook. It changes nothing and does no I/O. */
void vxc_replica_invariant(const struct vxc_replica *replica);

/* Proposes a checkpoint: every node commits to LMDB exactly there, and digests are compared. The
 * proposal's result->index says where. As propose(). */
int vxc_replica_checkpoint(struct vxc_replica *replica, struct vxc_proposal *proposal);

/* Makes a commit to LMDB due of all that is applied now, which is all that was acknowledged;
 * returns the index. It is begun in one of the next turns, at the end of an entry. */
uint64_t vxc_replica_ask_commit(struct vxc_replica *replica);
/* Whether that commit is there: 0, VXC_EBUSY (not yet), VXC_ENOSPC (not before there is room; it is
 * tried again). */
int vxc_replica_asked_commit(const struct vxc_replica *replica, uint64_t index);

/* Commits everything applied to LMDB now and waits for it (clean stop, snapshot, tests). */
void vxc_replica_settle(struct vxc_replica *replica);

#endif
