/* The replica: one node's part of the cluster. It drives the Raft engine, the log, the vote and the
 * state machine.
 *
 *   propose()     encodes a command into the open entry
 *   turn()        stamps and closes the entry, appends it to the log, submits it to the engine
 *                 and starts one write
 *   (the engine)  commits the entry when a majority has it on disk
 *   turn()        applies entries that are both committed and locally durable, and calls
 *                 on_result for each local proposal, in log order
 *
 * A single node is a cluster of one voter and uses the same path.
 *
 * The replica uses no system clock and no socket. Time, randomness, log, vote and state come from
 * the options, so the same code runs in the simulator. The owner calls turn() once per loop
 * iteration, and on_log() and on_store_fd_readable() when the descriptors of the log and the store
 * are readable.
 *
 * Rows are committed to LMDB at entry boundaries, by size or age (disk/write_behind.h). The log is
 * then compacted: the store is synced (vxc_store_sync), the log's base advances to the synced index
 * (vxc_log_begin_compaction), the engine is notified, and whole segments are dropped.
 *
 * An engine error other than a rejected submit, corruption found by a read, and a failed flush exit
 * the process (vxc_fatal). Without disk space, proposals are rejected (VXC_ENOSPC) and the write is
 * retried.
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
#include "fsm/cluster/intended_topology.h"
#include "fsm/cluster/site.h"
#include "fsm/command.h"
#include "fsm/fsm.h"
#include "storage/log/log.h"
#include "storage/log/vote.h"
#include "storage/state/store/store.h"
#include "storage/state/table/table.h"

#include <stdint.h>

struct vxc_replica;

/* How cluster time continues across a restart. */
struct vxc_time_options {
    uint8_t boot_id[VXC_BOOT_ID_SIZE]; /* identifies the boot clock; zeros = unknown */
    bool trust_wall_clock;             /* use the wall clock if the record is from another boot */
    struct vxc_time_record record;     /* the stored record; zeros = none */
    void *data;
    /* Replaces the stored record, or removes it if that fails. With `wait`, the write is complete
     * on return. Otherwise it must not block, and returns false while an earlier write is
     * incomplete. */
    bool (*store)(void *data, const struct vxc_time_record *record, bool wait);
    /* Whether a write is incomplete. The owner runs a turn when it completes. */
    bool (*is_storing)(void *data);
};

struct vxc_replica_options {
    uint64_t node_id;              /* at least 1 */
    struct vxc_log *log;           /* borrowed, opened */
    struct vxc_vote_file *vote;    /* borrowed, opened */
    struct vxc_vote initial_vote;  /* as loaded from the vote file */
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

    uint64_t quota_bytes; /* limit on the keys and values that a primary admits; 0 = none */

    uint64_t retention_bytes; /* limit of the retained log (retention.h); 0 = none */
    bool has_backups;         /* the log since the last backup is retained */

    const struct vxc_budget *budget; /* borrowed; NULL = vxc_budget_default */

    /* The configuration for entry 1 of an empty node, identical on all voters of a new cluster.
     * NULL = this node is the only voter. Ignored if there is a log. */
    const struct vxc_configuration *initial;
    /* An empty node writes no entry 1: it waits until a cluster that has added it sends its log. */
    bool joins;
    /* The 16-byte id for a new cluster; NULL = random. Borrowed. */
    const uint8_t *cluster_id;

    /* Overrides of the defaults in limits.h and disk/write_behind.h (0 = default), with which tests
     * and the simulator cover hours of operation in seconds. */
    uint32_t write_behind_idle_ms;
    uint64_t sync_log_bytes; /* log bytes between two syncs of the state */
    uint64_t trailing_bytes; /* log bytes kept below the base */
    uint64_t inflight_bytes; /* entry bytes in flight to one peer */
    uint64_t apply_work;     /* units of apply work per turn */

    void *data; /* passed to the hooks below */
    /* Returns the --site and --expect of a member. *site is preset to the recorded site and *expect
     * to 0; see struct vxc_placed_member. May be NULL. */
    void (*get_member_options)(void *data, uint64_t id, const char **site, uint32_t *expect);
    /* The highest state format that a member, which may be this node, supports and does not hold
     * back; 0 if it has not connected yet. NULL = VXC_FORMAT_LATEST for all. */
    unsigned (*member_format)(void *data, uint64_t id);
    /* Polled on the primary while a migration is due, which false delays. May be NULL. */
    bool (*may_migrate)(void *data);
    /* Called once for each accepted proposal. result->code is VXC_EUNKNOWN if the node lost the
     * primary role while it was in flight. Slices are borrowed during the call. */
    void (*on_result)(void *data, struct vxc_proposal *proposal, const struct vxc_result *result);
    /* Called on every node for each event of apply, before the results of the same command. */
    void (*on_event)(void *data, const struct vxc_event *event);
    /* Called when the role, term or primary has changed, and when a new primary becomes ready. */
    void (*on_role)(void *data);
    /* The reads of this and earlier rounds may be served from the applied state (code 0), or must
     * be rejected (VXC_ENOTPRIMARY). Round 0 means that a partly applied entry is now complete, and
     * the reads that vxc_fsm_can_read() held back must run now. */
    void (*on_reads)(void *data, uint64_t round, int code);
    /* `peer` needs entries that the log no longer has. The owner creates a snapshot at or above
     * vxc_replica_base_index() and passes it to vxc_replica_offer_snapshot(). May be called again
     * in the meantime. NULL = no snapshots are sent. */
    void (*on_snapshot_needed)(void *data, uint64_t peer);
    /* `peer`, the primary, offers a snapshot that ends at `base` (borrowed). Apply stops. The owner
     * fetches the snapshot, stops the replica, installs the snapshot and starts a new replica; to
     * give up, it starts one on the old data. If NULL, the process exits. */
    void (*on_install)(void *data, uint64_t peer, const struct vxc_log_base *base);
    /* A newer epoch is about to replace the entries from `index` on, which may have been
     * acknowledged. Unless this returns 0, the entries stay and the call is repeated later. May be
     * NULL. */
    int (*on_discard)(void *data, uint64_t index, uint64_t epoch);
    /* At a checkpoint, a majority of the voters agrees on a different digest, so the local state is
     * corrupt. If NULL, this is only logged. */
    void (*on_corrupt_state)(void *data, uint64_t index, uint64_t ours, uint64_t theirs);
    /* Called once for each vxc_replica_failover() that returned 0, with either `err` or `failover`.
     * VXC_EUNKNOWN: the failover has started and must be repeated. Any other error has changed
     * nothing. May be NULL. */
    void (*on_failover)(void *data, const struct vxc_error *err,
                        const struct vxc_failover *failover);
};

/* Starts a replica: checks the log against the state, bootstraps an empty directory (entry 1) and
 * starts the engine. The owner then calls turn(), which replays the log. VXC_ECORRUPT if, for
 * example, the log ends before the state's applied index. */
[[nodiscard]] int vxc_replica_start(const struct vxc_replica_options *options,
                                    struct vxc_replica **replica, struct vxc_error *err);

/* Stops and frees the replica, after flushing the log and committing and syncing the state. Pending
 * proposals get VXC_EUNKNOWN. */
void vxc_replica_stop(struct vxc_replica *replica);

/* Copies a command into the open entry. `proposal` is NULL if no result is needed. Nothing is added
 * on error: VXC_ENOTPRIMARY, VXC_EBUSY (a limit in limits.h), VXC_ENOSPC or VXC_ETOOBIG. */
[[nodiscard]] int vxc_replica_propose(struct vxc_replica *replica,
                                      const struct vxc_command *command,
                                      struct vxc_proposal *proposal);

/* Does the work of one loop iteration. Returns the most milliseconds until the next call. */
uint64_t vxc_replica_turn(struct vxc_replica *replica);
void vxc_replica_on_log_fd_readable(struct vxc_replica *replica);
void vxc_replica_on_store_fd_readable(struct vxc_replica *replica);

/* Starts a linearizable read. If *round is 0, it may be served now, because this node is the only
 * voter and no expiry is overdue. Otherwise it must wait until on_reads reports this or a later
 * round; all reads of one turn share a round. With `spacing_ms`, the round may be delayed until
 * that long after the previous one, so that more reads share it. Fails with VXC_ENOTPRIMARY, or
 * VXC_EBUSY if a new primary is not ready. */
[[nodiscard]] int vxc_replica_read(struct vxc_replica *replica, uint32_t spacing_ms,
                                   uint64_t *round);
/* A ReadIndex round that a quorum has confirmed, but whose reads still wait for overdue expiries; 0
 * = none. It suffices for renewing a lease. */
uint64_t vxc_replica_read_round_awaiting_expiry(const struct vxc_replica *replica);
/* The cluster time at which the primary's term began or its process last resumed from a pause.
 * Reads must not return map entries whose TTL had ended by then
 * (vxc_fsm_query_sees_overdue_entry). */
uint64_t vxc_replica_expiry_cutoff_ms(const struct vxc_replica *replica);
/* Whether this is a ready primary that can store entries, so that a request may wait for expiry
 * events or removals. */
bool vxc_replica_can_make_progress(const struct vxc_replica *replica);

/* ---- peers: all other members of the newest configuration ---- */

/* Processes a peer's message. VXC_EPROTO: the message is invalid, and the connection should be
 * closed. VXC_ECONFLICT: the peer is in a rival epoch with the same number. VXC_EFOREIGN: this node
 * is a voter of an epoch that another site has superseded, and must stop. */
[[nodiscard]] int vxc_replica_receive(struct vxc_replica *replica,
                                      const struct vxc_peer_message *message);

/* Call when part of a message from `peer` has arrived. */
void vxc_replica_on_partial_message(struct vxc_replica *replica, uint64_t peer);

/* Once per turn: takes a message that must not wait behind earlier ones to `peer`, if any. The
 * caller may drop it if there is no second connection. */
bool vxc_replica_next_urgent_message(struct vxc_replica *replica, uint64_t peer,
                                     struct vxc_peer_message *message);

/* Takes the next message for `peer`; false if there is none. An append has entries up to bytes_max,
 * but at least one unless it is a heartbeat; the rest comes with the next call. Slices are valid
 * until the next call into the replica. */
bool vxc_replica_next_message(struct vxc_replica *replica, uint64_t peer, size_t bytes_max,
                              struct vxc_peer_message *message);

/* Call when the connection to `peer` is lost or replaced. Discards the queued messages. */
void vxc_replica_on_disconnect(struct vxc_replica *replica, uint64_t peer);

/* Call when `peer` has closed its sending connection, which usually means that its process is
 * exiting. If it was the primary, an election starts without waiting for the election timeout. */
void vxc_replica_on_peer_closed(struct vxc_replica *replica, uint64_t peer);

/* False once the snapshot of on_install must no longer be installed. The engine was restarted, as
 * after a vote that found no disk space, and may have caught up from the log since. */
bool vxc_replica_awaits_snapshot(const struct vxc_replica *replica);

/* Reports that the offered snapshot cannot be stored (VXC_ENOSPC or VXC_ENOMEM; 0 clears this). The
 * primary then counts this node as unable to store entries. */
void vxc_replica_set_snapshot_shortage(struct vxc_replica *replica, int error);

/* The log may lack entries below this index, so a snapshot for a peer must end at or above it. */
uint64_t vxc_replica_base_index(const struct vxc_replica *replica);
/* Offers a snapshot to `peer`, if this node is still the primary and the snapshot is recent
 * enough. */
void vxc_replica_offer_snapshot(struct vxc_replica *replica, uint64_t peer,
                                const struct vxc_log_base *snapshot);
/* Keeps the entries after `index` in the log, and its base at or below `index`, until the next call
 * (UINT64_MAX releases them) or until writes need the disk space. */
void vxc_replica_keep_log_after(struct vxc_replica *replica, uint64_t index);
/* Whether the snapshots in progress must be aborted, because writes need their pages. */
bool vxc_replica_must_abort_snapshots(const struct vxc_replica *replica);

/* ---- members ---- */

struct vxc_replica_member {
    uint64_t id;
    enum vxc_member_role role; /* in the newest configuration */
    uint64_t match_index;      /* known only on the primary; 0 elsewhere */
    uint64_t since_contact_ms; /* time since its last message; UINT64_MAX = none yet */
    uint64_t lag_ms; /* known for this node, and on the primary for all; else UINT64_MAX */
};
/* Fills in at most VXC_CONFIGURATION_MEMBERS_MAX members, and returns their number. */
uint32_t vxc_replica_members(const struct vxc_replica *replica, struct vxc_replica_member *members);

/* Whether this node is the primary, and the cluster tolerates a failure without `id`: it is not a
 * voter, and there are at least three voters, all reachable. */
bool vxc_replica_member_is_redundant(const struct vxc_replica *replica, uint64_t id);

/* The index of the last applied configuration entry. */
uint64_t vxc_replica_configuration_index(const struct vxc_replica *replica);

/* Membership changes, one at a time. on_result is called once the new configuration is committed,
 * with its entry in result->index. Errors have a text with the remedy: VXC_ENOTPRIMARY, VXC_EBUSY
 * (another change is in progress), VXC_EINVAL (the cluster would lose its quorum or shrink to one
 * voter), VXC_ENOTFOUND, VXC_EEXISTS, VXC_ELIMIT. A change of the voters counts only members that
 * respond after the call, so on_result can report the same errors. */
[[nodiscard]] int vxc_replica_add_standby(struct vxc_replica *replica, uint64_t id,
                                          struct vxc_proposal *proposal, struct vxc_error *err);
/* Makes a standby a voter. VXC_EBUSY if it has not caught up. */
[[nodiscard]] int vxc_replica_promote(struct vxc_replica *replica, uint64_t id,
                                      struct vxc_proposal *proposal, struct vxc_error *err);
/* Makes a member a standby that discovery does not promote again. It may already be a standby. */
[[nodiscard]] int vxc_replica_demote(struct vxc_replica *replica, uint64_t id,
                                     struct vxc_proposal *proposal, struct vxc_error *err);
[[nodiscard]] int vxc_replica_remove(struct vxc_replica *replica, uint64_t id,
                                     struct vxc_proposal *proposal, struct vxc_error *err);
/* The primary's in-memory intended topology, which may not be stored yet; elsewhere, the stored
 * one. */
const struct vxc_intended_topology *
vxc_replica_intended_topology(const struct vxc_replica *replica);
/* On the primary: whether the intended topology has a vacancy among the voters for this standby. */
bool vxc_replica_has_voter_vacancy_for(struct vxc_replica *replica, uint64_t id);
/* On the primary: a change is waiting for the members, or is not committed yet. */
bool vxc_replica_is_changing_members(const struct vxc_replica *replica);
/* Transfers the primary role to `id` (0 = the best follower); on_role reports the outcome.
 * VXC_EBUSY if that member is more impaired than this one. */
[[nodiscard]] int vxc_replica_transfer(struct vxc_replica *replica, uint64_t id,
                                       struct vxc_error *err);

/* Sets the numbers of clients that reach this primary, and that have returned to this follower
 * because they cannot reach the primary. */
void vxc_replica_set_client_counts(struct vxc_replica *replica, uint32_t served, uint32_t stranded);
/* The node is about to stop, and should not become the primary. */
void vxc_replica_note_shutdown(struct vxc_replica *replica);

/* Whether a transfer to another site is in the first of its two round trips, while the target
 * receives the rest of the log. New writes should wait instead of being retried with backoff. */
bool vxc_replica_is_preparing_site_transfer(const struct vxc_replica *replica);
/* The target of a transfer to another site while it is being elected; otherwise 0. Proposals then
 * fail with VXC_ENOTPRIMARY, so that clients connect to the target early. */
uint64_t vxc_replica_remote_transferee(const struct vxc_replica *replica);

/* ---- sites ---- */

/* The applied state contains every write that was acknowledged at least this long ago; UINT64_MAX =
 * unknown. */
uint64_t vxc_replica_lag_ms(const struct vxc_replica *replica);

/* The epoch of the applied state; on the primary, that of its term. */
uint64_t vxc_replica_epoch(const struct vxc_replica *replica);

struct vxc_switchover_step {
    enum {
        VXC_SWITCHOVER_DONE,    /* the site is active, and nothing was changed */
        VXC_SWITCHOVER_PROMOTE, /* a standby is being promoted; on_result reports the outcome */
        VXC_SWITCHOVER_DEMOTE,  /* a voter is being demoted; on_result reports the outcome */
        VXC_SWITCHOVER_TRANSFER /* the primary role is being transferred; on_role reports success */
    } kind;
    uint64_t member;
    uint32_t remaining; /* steps after this one */
};
/* Takes the next step that moves all votes to `site`. VXC_ENOTPRIMARY, VXC_EBUSY, VXC_ENOTFOUND;
 * VXC_ELIMIT: a member is unreachable, lagging or too distant. */
[[nodiscard]] int vxc_replica_switchover(struct vxc_replica *replica, const char *site,
                                         struct vxc_proposal *proposal,
                                         struct vxc_switchover_step *step, struct vxc_error *err);

/* Starts a failover to `site`, which must be this node's, with VXC_FAILOVER_* flags. on_failover
 * follows. VXC_EUNSUPPORTED, VXC_ENOTFOUND, VXC_EINVAL, VXC_ELOCKED, VXC_EEXISTS. */
[[nodiscard]] int vxc_replica_failover(struct vxc_replica *replica, const char *site,
                                       uint32_t flags, struct vxc_error *err);

/* The site of a member. A node without a primary also considers unapplied entries. Borrowed until
 * the next turn or message. */
const char *vxc_replica_site(const struct vxc_replica *replica, uint64_t id);
/* False while the cluster records no sites. */
bool vxc_replica_has_sites(const struct vxc_replica *replica);

/* Whether the state contains entries that a failover dropped. The snapshot of on_install must then
 * come from that peer, may end at any index, and also replaces the log. */
bool vxc_replica_has_diverged(const struct vxc_replica *replica);

/* Whether this node is the only voter of the newest configuration. Such a node elects itself
 * whenever its engine starts, so it must not accept the term of a newer epoch: it would lead that
 * epoch without the failover command. */
bool vxc_replica_is_sole_voter(const struct vxc_replica *replica);

bool vxc_replica_is_primary(const struct vxc_replica *replica);
/* Whether this is a primary that has applied its no-op, bootstrapped and migrated the state, and
 * expired what was due before its term. */
bool vxc_replica_is_ready(const struct vxc_replica *replica);

/* Whether a commit or a sync of the state is running, and is not waiting for disk space. */
bool vxc_replica_is_committing(const struct vxc_replica *replica);

/* A status value: 100 until the uncommitted changes exceed half their limit; 0 when a limit is
 * reached. */
int vxc_replica_admission_percent(const struct vxc_replica *replica);

/* Decides which writers may use the end of the write queue, and write while commits are
 * congested. */
enum vxc_write_priority { VXC_PRIORITY_LOW, VXC_PRIORITY_MEDIUM, VXC_PRIORITY_HIGH };

/* Bytes that clients should add to the write queue at most, except that the last write may have any
 * size. The caller enforces this. UINT64_MAX if writes are being rejected or redirected. */
uint64_t vxc_replica_queue_space(const struct vxc_replica *replica,
                                 enum vxc_write_priority priority);
uint64_t vxc_replica_queue_bytes(const struct vxc_replica *replica);
/* Call in every turn in which writes wait for queue space. */
void vxc_replica_record_write_queue_wait(struct vxc_replica *replica);

/* A write that a client has sent, before it is proposed. */
struct vxc_held_write {
    enum vxc_write_class write_class;
    uint64_t size;                     /* bytes */
    const struct vxc_command *command; /* NULL = assume that all of `size` is growth */
    bool follows_writes; /* earlier writes of its client, which may free space, are in flight */
};

/* Whether admission delays such a write, so that propose() would return VXC_EBUSY. Call in every
 * turn while the write is held, which speeds up the awaited work. */
bool vxc_replica_write_must_wait(struct vxc_replica *replica, const struct vxc_held_write *write);

/* The decision for a write that adds `size` bytes, without recording it. VXC_ACCEPT unless this is
 * a ready primary. */
enum vxc_admission vxc_replica_preview_admission(struct vxc_replica *replica, uint64_t size);

/* Cluster time now on the primary; elsewhere, that of the last applied entry. */
uint64_t vxc_replica_time_ms(const struct vxc_replica *replica);

struct vxc_replica_status {
    const char *role; /* primary, backup, standby, candidate */
    uint64_t term, voted_for;
    uint64_t commit_index, applied_index, last_index, durable_index;
    uint64_t lmdb_applied_index, synced_index, log_first_index;
    uint64_t state_digest, digest_index;          /* as of the last LMDB commit */
    uint64_t checkpoint_index, checkpoint_digest; /* the last checkpoint; 0 = none since startup */
    uint64_t uncommitted_bytes;                   /* counted against VXC_LOG_UNCOMMITTED_MAX */
    uint64_t unsynced_log_bytes;                  /* counted against the log budget */
    uint64_t primary_id;                          /* 0 = unknown */
    uint64_t entries_total, commands_total;
    struct vxc_latency applies; /* apply time per turn */
    uint64_t no_space_total;    /* votes, entries and snapshots that could not be stored */
    uint64_t state_stalled_ms;  /* how long the state file has been hung; 0 = it is not */
    uint64_t headroom_bytes;    /* how much the state can still grow; UINT64_MAX = unknown */
    uint64_t shortfall_bytes;   /* see vxc_space_shortfall() */
    uint64_t admissions_total[VXC_ADMISSION_COUNT]; /* stalls, and rejected writes */
    enum vxc_impairment impairment;
    uint64_t impaired_ms; /* duration of the impairment */
    uint64_t last_term;
    /* the node has voted for a failover whose epoch has had no primary yet */
    bool failover_incomplete;
    bool no_space;
    bool is_limited_by_map; /* see vxc_space_is_limited_by_lmdb_map() */
};
void vxc_replica_status(struct vxc_replica *replica, struct vxc_replica_status *status);

/* Aborts unless the replica, its log, its table and its session table are consistent. Call it
 * between turns, never from a hook. It changes nothing and does no I/O. */
void vxc_replica_invariant(const struct vxc_replica *replica);

/* Proposes a checkpoint, at which every node commits to LMDB and compares digests. result->index is
 * its entry. Errors as for vxc_replica_propose(). */
[[nodiscard]] int vxc_replica_checkpoint(struct vxc_replica *replica,
                                         struct vxc_proposal *proposal);

/* Requests an LMDB commit of everything applied so far, which includes all acknowledged writes, and
 * returns its index. The commit starts in a later turn, at the end of an entry. */
uint64_t vxc_replica_request_commit(struct vxc_replica *replica);
/* The status of a requested commit: 0 (done), VXC_EBUSY (pending) or VXC_ENOSPC (retried until
 * there is space). */
[[nodiscard]] int vxc_replica_commit_status(const struct vxc_replica *replica, uint64_t index);

/* Commits everything applied to LMDB now and waits for it (clean stop, snapshot, tests). */
void vxc_replica_commit_and_wait(struct vxc_replica *replica);

#endif
