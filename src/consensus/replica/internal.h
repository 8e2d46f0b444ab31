/* The replica's state and the functions that its files share:
 *
 *   replica.c           startup, the turn, shutdown, status
 *   primary.c           proposals, reads and role changes
 *   members.c           membership changes
 *   fitness.c           whether this member could serve as the primary
 *   handover.c          transfers of the primary role
 *   election.c          when to campaign, and the election timeout
 *   contact.c           liveness messages that never wait for the disk
 *   queue.c             the limit of the write queue
 *   topology.c          the intended topology
 *   apply.c             applying committed entries
 *   peers.c             messages to and from other members
 *   time.c              cluster time
 *   reclaim.c           the budget for removing expired and marked rows
 *   admission.c         input and results of the admission decision
 *   space.c             disk space measurements, and followers without space
 *   retention.c         log retention for members and backups
 *   disk.c              a hung log or state file
 *   invariant.c         invariants
 *   sites/remote.c      replication to standbys in other sites
 *   sites/lag.c         replication lag
 *   sites/epoch.c       messages of other epochs
 *   sites/sites.c       sites in unapplied entries
 *   sites/switchover.c  switchover
 *   sites/failover.c, sites/promise.c, sites/log_copy.c   failover
 */
#ifndef VXC_CONSENSUS_REPLICA_INTERNAL_H
#define VXC_CONSENSUS_REPLICA_INTERNAL_H

#include "consensus/disk/disk_watch.h"
#include "consensus/disk/stage_delay.h"
#include "consensus/disk/write_behind.h"
#include "consensus/engine/engine.h"
#include "consensus/policy/membership.h"
#include "consensus/policy/retention.h"
#include "consensus/policy/space.h"
#include "consensus/policy/stamp.h"
#include "consensus/replica/replica.h"
#include "consensus/replica/sites/remote.h"
#include "consensus/replication/flow.h"
#include "consensus/replication/outbox.h"
#include "consensus/replication/read_index.h"
#include "fsm/expiry/expiry.h"
#include "fsm/expiry/reclaim.h"

/* Twice the largest configuration, to allow for former and future members. */
enum { VXC_REPLICA_PEERS_MAX = 2 * VXC_CONFIGURATION_MEMBERS_MAX };

/* A state contains all writes that were acknowledged before as_of_ms on this node's clock. */
struct vxc_lag_bound {
    bool known;
    uint64_t as_of_ms;
};

struct vxc_replica_lag {
    struct vxc_lag_bound bound;
    uint64_t term;         /* the term for which the other fields are valid */
    uint64_t nonce;        /* filters out results for an earlier run, which had another clock */
    uint64_t due_ms;       /* when the next request is sent */
    uint64_t confirmed_ms; /* primary's clock in the last applied result; UINT64_MAX = none */
    uint32_t round_trip_ms;
    uint32_t count;
    struct vxc_peer_lag_result results[VXC_LAG_RESULTS_MAX]; /* not applied yet, oldest first */
};

struct vxc_unapplied_member_site {
    uint64_t id;
    uint64_t index, term; /* the entry that sets the site */
    char name[VXC_SITE_TEXT_SIZE];
};

struct vxc_replica_unapplied_sites {
    uint64_t index, term; /* the last entry scanned */
    uint32_t count;
    struct vxc_unapplied_member_site logged[VXC_REPLICA_PEERS_MAX];
};

struct vxc_failover_polled_member {
    uint64_t id;
    uint64_t sent_ms; /* when the request was sent */
    struct vxc_peer_failover_poll_result result;
    /* the member's first response; its log may have grown since */
    struct vxc_peer_failover_poll_result first;
    bool was_source;
    const char *failure; /* why the member's log could not be copied */
};

struct vxc_failover_log_copy {
    uint64_t source;                           /* the member whose log is copied; 0 = none */
    struct vxc_peer_failover_poll_result goal; /* the end of the source's log */
    uint64_t index;                            /* the entries after this one are requested */
    uint64_t progress_ms, due_ms;
    uint64_t raised_term; /* the last term stored as this node's vote because of copied entries */
    bool is_done;         /* the copy has stopped short of `goal`, as in a dry run */
    const char *failure;
};

enum vxc_failover_phase {
    VXC_FAILOVER_IDLE,
    VXC_FAILOVER_POLLING,
    VXC_FAILOVER_PROMISE,
    VXC_FAILOVER_START
};

struct vxc_replica_failover {
    /* ---- state of any member ---- */
    bool has_primary_contact;
    uint64_t primary_contact_ms;
    uint64_t reserved_for, reserved_until_ms;

    /* ---- state of the failover's coordinator ---- */
    enum vxc_failover_phase phase;
    uint32_t flags;
    uint64_t phase_ms, due_ms;
    uint64_t nonce; /* a poll's `attempt` is this plus its send time */
    bool overtaken; /* a member has entered a newer epoch */
    /* members expected to vote for the new epoch's term, according to the poll */
    uint32_t expected_promises;
    uint64_t first_writer; /* the member that writes the epoch's first entries */
    struct vxc_peer_failover request;
    struct vxc_failover_log_copy log_copy;
    uint32_t response_count;
    struct vxc_failover_polled_member responses[VXC_CONFIGURATION_MEMBERS_MAX];
};

struct vxc_replica_peer {
    uint64_t id;
    uint64_t last_contact_ms; /* loop clock; valid if `has_contact` */
    bool has_contact;
    /* its last stored index, and when that last advanced or matched our log */
    uint64_t stored_index, stored_ms;
    uint64_t caught_up_ms; /* when the peer last had every committed entry */
    /* when its last report of each shortage expires */
    uint64_t shortage_until_ms[VXC_SHORTAGE_LOG + 1];
    uint64_t live_peak;  /* largest size of our state since the peer fell behind, in bytes */
    bool needs_snapshot; /* the peer needs a snapshot; the owner is not notified yet */
    struct vxc_buffer
        offered_configuration;     /* configuration of the snapshot offered in the outbox */
    uint64_t digest_index, digest; /* as reported for its last checkpoint */
    bool digest_compared;
    struct vxc_outbox outbox;
    struct vxc_flow_control flow; /* entries in flight to the peer */
    uint64_t appended_ms;         /* loop clock: when the last append or heartbeat was sent */
    uint64_t drained_ms;          /* when the outbox became empty; 0 = a batch is being sent */
    bool lost_log;                /* already logged that the entries it needs are gone */
    uint64_t probed_round;        /* round of the last probe sent */
    uint64_t answered_round;      /* highest round answered in this node's term */
    uint32_t probes_unanswered; /* probes in flight; lost ones count until the newest is answered */
    struct vxc_lag_bound lag;
    uint32_t round_trip_ms; /* as reported by the peer; 0 = unknown */
    /* `lag_result` is sent once a quorum confirms this ReadIndex round; 0 = none */
    uint64_t lag_round;
    struct vxc_peer_lag_result lag_result;
    struct vxc_peer_health_report report; /* valid only in report.term */
    uint64_t slow_log_ms;                 /* when the peer last reported a slow log */
    uint64_t urgent_ms;                   /* when the last urgent message was sent */
};

struct vxc_replica_report_times {
    uint64_t term, reported_ms, padded_ms;
};

struct vxc_replica_fitness {
    struct vxc_stage_delay log, quorum, apply, commit;
    uint64_t largest_index, largest_size; /* the entry in flight with the largest commands */
    /* clients that reach this primary, and clients that reach this follower but not the primary */
    uint32_t served, stranded;
    uint64_t stranded_term; /* the term in which `stranded` was counted */
    struct vxc_debounced_condition
        slow_votes; /* slow stores of a vote, which count as a slow log */
    bool is_stopping;
    enum vxc_impairment impairment;
    uint64_t impaired_ms; /* duration of the impairment */
    /* times of the last update, assessment and symptom */
    uint64_t updated_ms, assessed_ms, symptom_ms;
};

/* The last time that this node gave up the primary role because it was impaired. */
struct vxc_replica_handover {
    uint64_t term, begun_ms;
    uint64_t transferee; /* 0 = the attempt has ended */
    enum vxc_impairment reason;
    uint64_t hold_ms; /* the cooldown, during which the node reports `reason` to its successor */
    /* after stepping down for a slow disk, no vote is stored until this entry is durable; 0 =
     * none */
    uint64_t draining_index;
};

struct vxc_replica_election {
    uint64_t store_ms; /* how long storing the last vote took */
    /* `terms` and the fields below restart from zero once a primary is known */
    uint64_t terms;
    uint64_t backoff_ms;
    bool has_abstained;
};

struct vxc_replica_write_queue_rate {
    uint64_t recent_bytes; /* bytes of applied proposals; decays exponentially */
    uint64_t applied_bytes, measured_ms;
};

struct vxc_replica_space {
    struct vxc_space disk;
    bool known; /* false if the store cannot measure; only failed writes are then noticed */
    uint64_t measured_ms, measured_index;
    bool ample;            /* writes need no individual space check */
    bool tight;            /* space is so low that no log is kept below the base */
    bool trims_early;      /* commit and sync now, so that a short log can drop a segment */
    bool shrinking;        /* many absent rows are being deleted, or the file is being compacted */
    bool is_pinned;        /* a reader in another process keeps deletes from freeing pages */
    uint64_t live_peak;    /* largest size of the live pages since they last shrank, in bytes */
    uint64_t data_peak;    /* the same for the applied keys and values */
    uint64_t shrunk_ms;    /* when the state last shrank noticeably; 0 = never */
    uint64_t refused_size; /* size of the last refused write; 0 once it would fit */
    uint64_t refused_ms;   /* when that write was refused */
    uint64_t reported_ms;  /* follower: when it last reported a full disk */
    uint64_t declined_index,
        declined_ms;        /* follower: the entry it declines to store, and since when */
    uint64_t retention_max; /* bytes that the disk can spare for retained log */
    uint64_t recycle_max;   /* bytes that the disk can spare for segments awaiting recycling */
};

struct vxc_freed_space_wait {
    uint64_t index; /* writes wait until this entry is in the store; 0 = no wait */
    uint64_t deadline_ms;
    uint64_t paused_until_ms;
};

/* The state behind struct vxc_admission_facts, and the results of the decisions. */
struct vxc_replica_admission {
    int log_error;
    bool log_accepts_removals;
    bool log_could_recycle; /* a segment could be recycled when log_error occurred */
    uint64_t log_retry_ms;  /* when log_error expires */
    enum vxc_resource_shortage quorum;
    uint64_t reports_until_ms; /* when the last report of any peer expires */
    struct vxc_freed_space_wait reclaim;
    uint64_t quota_in_flight;
    /* Sizes in bytes from which the extra growth allowed to session state is measured; 0 = not yet
     * known. */
    uint64_t quorum_base; /* the smallest state size since a quorum began to lack space */
    uint64_t quota_base;  /* the quota, or the lowest usage if usage has always exceeded it */
    /* bit sets of the reasons for which writes waited in this turn and the previous one */
    uint32_t stalls, previous_stalls;
    uint64_t totals[VXC_ADMISSION_COUNT];
};

struct vxc_replica_remote_standbys {
    uint64_t standbys[VXC_CONFIGURATION_MEMBERS_MAX]; /* the standbys outside this node's site */
    uint32_t count;
    bool is_follower; /* this node is a standby of a primary in another site */
    /* refreshed at this time, or when the configuration changes */
    uint64_t refresh_ms, configuration_index;
};

struct vxc_replica_retention {
    /* the oldest entry that a member needs, according to the last primary */
    uint64_t members_index;
    /* primary: the index assumed for members that have not responded yet */
    uint64_t inherited_index;
    uint64_t backup_index;       /* the last entry of the newest backup; UINT64_MAX = no backups */
    uint64_t backup_space_bytes; /* disk space to leave free for the next backup */
    uint64_t release_ms;         /* when retained log is next checked for release */
};

struct vxc_replica_time {
    struct vxc_time_anchor stamp;
    struct vxc_stamped_entry last_entry; /* the last command entry recovered or received */
    /* the term in which this node has stamped entries after last_entry; 0 = none */
    uint64_t primary_term;
    struct vxc_entry_id preceding;          /* see struct vxc_time_record */
    struct vxc_time_record record;          /* the latest record; its write may be incomplete */
    struct vxc_time_record previous_record; /* may still be the stored record after a crash */
    bool is_storing;                        /* the write of `record` is incomplete */
    uint64_t checked_ns; /* boot clock, at the last check for a pause of the process */

    /* primary only, in cluster time */
    uint64_t term_began_ms;
    uint64_t stamped_ms; /* stamp of the last entry */
    uint64_t overdue_ms; /* reads wait until the deadlines up to this time have expired */
};

/* The membership change of this primary; all zero if there is none. */
struct vxc_replica_member_change {
    enum vxc_membership_change kind;
    uint64_t id;
    char target[VXC_SITE_TEXT_SIZE]; /* target site, if this is a switchover step; "" = none */
    struct vxc_proposal *proposal;
    uint64_t liveness_round; /* the probe round that the change waits for; 0 = none */
    uint64_t probed_ms, deadline_ms;
    uint64_t index, term; /* the configuration entry, once submitted */
};

struct vxc_replica_topology {
    uint64_t term; /* the term as primary for which the other fields are valid */
    struct vxc_intended_topology intended;
    /* the last topology proposed; assumed to be in flight until retry_ms */
    struct vxc_intended_topology proposed;
    uint64_t retry_ms;
    uint64_t due_ms;
};

struct vxc_replica_row_removal_budget {
    uint64_t term;        /* the term as primary for which the other fields are valid */
    uint64_t budget_rows; /* rows that may be removed before the next checkpoint */
    /* rows that client writes have added to budget_rows since the last removal was proposed */
    uint64_t earned_rows;
    uint64_t period_rows; /* rows added to budget_rows since period_ms */
    uint64_t period_ms;
    uint64_t window_batches;
    uint64_t expiring_index; /* the last submitted entry that may examine expiry deadlines */
    /* rows examined by expiry, and its disk waits; halved periodically */
    uint64_t examined_rows, stalled_us;
    struct vxc_reclaim_stats last_stats; /* at the last budget update */
    uint64_t credited_commands;          /* client commands already counted toward budget_rows */
    uint64_t proposed_index;             /* entry of the last EXPIRE or RECLAIM command */
    uint64_t retry_ms;                   /* no proposal before this time, after a rejection */
    uint64_t checkpoint_index;           /* the awaited checkpoint; 0 = none */
    uint64_t checkpoint_ms;              /* when that checkpoint was proposed */
    uint64_t missed_index; /* the last checkpoint that a follower did not commit in time */
    uint64_t refill_ms;    /* when budget_rows is next refilled; 0 = not scheduled */
};

struct vxc_replica {
    struct vxc_replica_options options;
    struct vxc_vote vote; /* as stored on disk */
    struct vxc_engine *engine;
    struct vxc_proposals proposals;
    struct vxc_write_behind write_behind;
    struct vxc_replica_time time;
    struct vxc_replica_row_removal_budget reclaim;
    bool stopping;

    /* as last reported to the owner */
    bool role_reported;
    enum vxc_engine_role role;
    uint64_t term;
    uint64_t leader;

    /* progress of this node's term as primary */
    uint64_t noop_index;  /* the term's first entry; 0 = not written yet */
    uint64_t setup_index; /* the last entry with BOOTSTRAP or UPGRADE; 0 = none */
    bool ready;           /* see vxc_replica_is_ready() */

    /* ---- applying entries ---- */
    uint64_t applied_index; /* the last fully applied entry */
    /* entries up to here may be on disk only: they were recovered, or released to save memory */
    uint64_t disk_only_index;
    /* commands of the next entry that `--apply each` has already committed */
    uint32_t applied_position;
    bool applying;
    bool applying_ours; /* the entry being applied is the oldest of our proposals */

    /* the log */
    uint64_t flush_indexes[VXC_LOG_INFLIGHT_MAX]; /* the last index of each recent flush */
    uint64_t flushes;
    uint64_t durable_index;   /* as reported to the engine */
    uint64_t unflushed_bytes; /* appended since the last flush */
    bool awaits_segment;      /* the open entry waits for a log segment */
    bool open_grows;          /* the open entry has a command that is not a removal */
    int snapshot_shortage;    /* why a snapshot cannot be stored: VXC_ENOSPC, VXC_ENOMEM or 0 */
    uint64_t snapshot_shortage_ms; /* when that was last reported to the primary */
    uint64_t no_space_total;       /* votes, entries and snapshots that could not be stored */
    struct vxc_replica_admission admission;
    struct vxc_replica_space space;
    struct vxc_replica_remote_standbys remote;
    struct vxc_replica_retention retention;
    struct vxc_disk_watch disk;
    /* leader of a newer term that cannot be stored yet; 0 = none */
    uint64_t later_leader;
    uint64_t base_retry_ms; /* when to retry a log base that lacked space; 0 = no failure */
    uint64_t vote_retry_ms; /* when to retry storing a vote; 0 = no failure */
    bool restart_engine;    /* the engine's state differs from what the disk could store */

    /* ---- detection of hung disks and other impairments ---- */
    struct vxc_disk_watch state_watch;
    struct vxc_replica_fitness fitness;
    struct vxc_replica_report_times contact;
    struct vxc_replica_handover handover;
    struct vxc_replica_write_queue_rate queue;
    struct vxc_replica_election election;

    /* members */
    struct vxc_configuration committed; /* the newest applied configuration */
    struct vxc_replica_peer *peers[VXC_REPLICA_PEERS_MAX];
    uint32_t peers_count;
    uint64_t receiving_from; /* sender of the message being processed */
    struct vxc_read_index reads;
    struct vxc_replica_member_change change;
    struct vxc_replica_topology topology;
    struct vxc_buffer outgoing; /* payloads read from disk for the last outgoing append */
    struct vxc_engine_entry outgoing_entries[VXC_PEER_ENTRIES_MAX];
    /* the log keeps the entries after this one for a snapshot transfer; UINT64_MAX = none */
    uint64_t held_index;
    bool install_pending; /* on_install has yet to be called */
    uint64_t install_from;
    struct vxc_log_base install; /* its configuration points into install_configuration */
    struct vxc_buffer install_configuration;

    /* sites */
    struct vxc_replica_unapplied_sites sites;
    struct vxc_replica_lag lag;
    struct vxc_replica_failover failover;
    bool diverged;

    /* checkpoints */
    uint64_t digest_sent_index; /* the last checkpoint whose digest was sent */
    uint64_t checkpoint_ms;     /* when the primary proposes the next checkpoint */
    uint64_t changed_index;     /* the last applied entry that changed more than the cluster time */
    uint64_t proposed_checkpoint_index; /* entry of the last checkpoint that this node proposed */

    uint64_t turns_total, entries_total, commands_total;
    struct vxc_latency applies; /* apply time per turn */
};

static inline uint64_t vxc_replica_now_ms(const struct vxc_replica *replica)
{
    return vxc_clock_ms(replica->options.clock);
}

static inline uint64_t vxc_replica_now_ns(const struct vxc_replica *replica)
{
    return replica->options.clock->monotonic_ns(replica->options.clock->data);
}

/* ---- replica.c ---- */

/* Exits the process because an entry or row cannot be read, and none may be skipped. Memory and
 * disk errors are not reported as corruption. */
[[noreturn]] void vxc_replica_fatal_read_error(const struct vxc_error *err, const char *operation);

/* The engine's store_vote hook. Any other caller must restart the engine afterward. */
[[nodiscard]] int vxc_replica_store_vote(void *data, uint64_t term, uint64_t voted_for);
/* Starts a new engine from the log and the stored vote. */
void vxc_replica_restart_engine(struct vxc_replica *replica);

/* ---- sites/lag.c ---- */

/* Once per turn, after apply. Returns ms until the next lag request. */
uint64_t vxc_replica_measure_lag(struct vxc_replica *replica, uint64_t now_ms);
void vxc_replica_on_lag_request(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                                const struct vxc_peer_lag_request *request);
void vxc_replica_on_lag_result(struct vxc_replica *replica,
                               const struct vxc_peer_lag_result *result);
/* Call once `term` is known to have had a primary: discards a lag measured in an older epoch. */
void vxc_replica_discard_lag_of_old_epoch(struct vxc_replica *replica, uint64_t term);
/* Call when a quorum has confirmed this read round. */
void vxc_replica_respond_to_lag_requests(struct vxc_replica *replica, uint64_t round);
uint64_t vxc_replica_member_lag_ms(const struct vxc_replica *replica, uint64_t id);

/* ---- sites/epoch.c ---- */

/* 0: pass the message to the engine; VXC_ECANCELED: drop it; other errors as for
 * vxc_replica_receive(). */
[[nodiscard]] int vxc_replica_check_epoch(struct vxc_replica *replica,
                                          const struct vxc_engine_message *m);
/* Removes the entries from `index` on in favor of a log that ends in `term`. Entries of another
 * epoch are passed to on_discard first. VXC_ENOSPC and VXC_ENOMEM leave the log unchanged. */
[[nodiscard]] int vxc_replica_truncate(struct vxc_replica *replica, uint64_t index, uint64_t term);
uint64_t vxc_replica_newest_config_epoch(const struct vxc_replica *replica);
/* Whether the node's term belongs to an epoch whose configuration is not in its log yet. It must
 * not campaign then, because it would ask the old voters. */
bool vxc_replica_awaits_epoch_config(const struct vxc_replica *replica);
/* The newest epoch for which the log has both the configuration and an entry of an elected
 * primary. */
uint64_t vxc_replica_newest_epoch_with_primary(const struct vxc_replica *replica);
/* Whether the node's term belongs to an epoch that has had no primary, according to its log. */
bool vxc_replica_failover_is_incomplete(const struct vxc_replica *replica);
uint64_t vxc_replica_last_term(const struct vxc_replica *replica);
bool vxc_replica_members_share_site(const struct vxc_replica *replica, uint64_t a, uint64_t b);
/* Whether the newest configuration has a voter outside the site of `member`. */
bool vxc_replica_has_voter_in_other_site(const struct vxc_replica *replica, uint64_t member);

/* ---- sites/sites.c ---- */

/* Scans about bytes_max of the unapplied log for vxc_replica_site(). Returns true if more is
 * left. */
bool vxc_replica_scan_log_for_sites(struct vxc_replica *replica, uint64_t bytes_max);

/* ---- sites/switchover.c ---- */

/* VXC_ENOTFOUND if no member is in the site; the text lists the sites. */
[[nodiscard]] int vxc_replica_check_site_exists(const struct vxc_replica *replica, const char *site,
                                                struct vxc_error *err);

/* Checks that the reachable members allow a switchover to the site. */
[[nodiscard]] int vxc_replica_check_switchover(const struct vxc_replica *replica, const char *site,
                                               struct vxc_error *err);

/* ---- sites/failover.c ---- */

/* Once per turn. Returns ms until the next call. */
uint64_t vxc_replica_coordinate_failover(struct vxc_replica *replica);
void vxc_replica_on_failover_poll_result(struct vxc_replica *replica, uint64_t id,
                                         const struct vxc_peer_failover_poll_result *result);
void vxc_replica_abort_failover(struct vxc_replica *replica);
/* Compares the ends of two logs, as an election does. */
bool vxc_failover_log_is_more_recent(const struct vxc_peer_failover_poll_result *a,
                                     const struct vxc_peer_failover_poll_result *b);

/* ---- sites/log_copy.c ---- */

void vxc_replica_begin_log_copy(struct vxc_replica *replica,
                                const struct vxc_failover_polled_member *source);
/* 0: complete; VXC_EBUSY: in progress; VXC_ECONFLICT: log_copy.failure has the reason. */
[[nodiscard]] int vxc_replica_continue_log_copy(struct vxc_replica *replica, uint64_t now_ms);
void vxc_replica_on_log_copy_entries(struct vxc_replica *replica, uint64_t id,
                                     const struct vxc_engine_message *m);
/* Fills in a VXC_PEER_LOG that has only its prev_index, just before it is sent. */
void vxc_replica_fill_log_copy_message(struct vxc_replica *replica,
                                       struct vxc_peer_message *message);

/* ---- sites/promise.c ---- */

struct vxc_peer_failover_poll_result
vxc_replica_on_failover_poll(struct vxc_replica *replica, uint64_t coordinator,
                             const struct vxc_peer_failover_poll *survey);
void vxc_replica_on_failover(struct vxc_replica *replica, uint64_t coordinator,
                             const struct vxc_peer_failover *request);
/* The command and the configuration that this node would write for the failover request. */
void vxc_replica_plan_failover_entries(const struct vxc_replica *replica,
                                       const struct vxc_peer_failover *request,
                                       struct vxc_failover *failover,
                                       struct vxc_configuration *next);
/* Lists the members in the site of member `of`, and returns their number. */
uint32_t vxc_replica_site_members(const struct vxc_replica *replica, uint64_t of, uint32_t *ids);
bool vxc_failover_has_voter(const struct vxc_peer_failover *request, uint64_t id);
/* Whether a failover to this node's site removes the member. */
bool vxc_replica_failover_removes_member(const struct vxc_replica *replica, uint64_t id);
bool vxc_replica_can_write_log_and_vote(const struct vxc_replica *replica);

/* Bytes of log kept below the base for slow followers, without retention: one segment. */
uint64_t vxc_replica_default_trailing_log_bytes(const struct vxc_replica *replica);

/* ---- apply.c ---- */

/* Applies committed, durable entries up to the work limit of a turn. Returns true if more are
 * left. */
bool vxc_replica_apply_committed(struct vxc_replica *replica);

/* The last entry that is applied, or partly applied and paused. It is committed, and its commands
 * may be acknowledged. */
uint64_t vxc_replica_applied_or_paused_index(const struct vxc_replica *replica);
void vxc_replica_finish_paused_entry(struct vxc_replica *replica);

void vxc_replica_install_fsm_hooks(struct vxc_replica *replica);

/* Sends the digest of a finished checkpoint to the peers, and compares it with theirs. */
void vxc_replica_compare_digests(struct vxc_replica *replica);

/* ---- primary.c ---- */

/* Acts on a change of the engine's role, term or leader, and notifies the owner. */
void vxc_replica_update_role(struct vxc_replica *replica);
/* Takes a new primary's next step toward readiness: the no-op, bootstrapping or migrating the
 * state, or expiring overdue deadlines. */
void vxc_replica_try_become_ready(struct vxc_replica *replica);
/* On a ready primary: migrates the state once all members support a later format. */
void vxc_replica_migrate_if_supported(struct vxc_replica *replica);
/* Closes and submits what was proposed since the last turn. */
void vxc_replica_submit_proposed(struct vxc_replica *replica);
/* Submits an empty entry, unless other entries are open or in flight. */
void vxc_replica_submit_tick(struct vxc_replica *replica);
void vxc_replica_checkpoint_if_due(struct vxc_replica *replica, uint64_t now_ms);
/* Sends probes and reports confirmed read rounds. Returns ms until the next call. */
uint64_t vxc_replica_serve_reads(struct vxc_replica *replica);
/* Appends an entry to the log and submits it to the engine. The payload is borrowed. Can fail with
 * VXC_ENOSPC or VXC_ENOMEM. */
[[nodiscard]] int vxc_replica_submit_entry(struct vxc_replica *replica,
                                           const struct vxc_engine_next_entry *next, uint16_t type,
                                           struct vxc_slice payload);
void vxc_replica_fail_proposal(void *data, struct vxc_proposal *proposal, int code);
/* Fails all pending proposals, reads and membership changes. */
void vxc_replica_fail_pending_requests(struct vxc_replica *replica, int open_code);

/* ---- members.c ---- */

/* Whether the member has sent a message within an election timeout. */
bool vxc_replica_member_is_up(const struct vxc_replica *replica, uint64_t id);
/* Whether the member is up and, if a membership change is waiting for a liveness probe, has
 * answered it. */
bool vxc_replica_member_is_confirmed_up(const struct vxc_replica *replica, uint64_t id);
/* 0 if a membership change may begin. */
[[nodiscard]] int vxc_replica_check_can_change_members(const struct vxc_replica *replica,
                                                       struct vxc_error *err);
/* `target` is the site of the switchover that makes the change, or "". */
[[nodiscard]] int vxc_replica_change_members(struct vxc_replica *replica,
                                             enum vxc_membership_change kind, uint64_t id,
                                             const char *target, struct vxc_proposal *proposal,
                                             struct vxc_error *err);
/* Once per turn: submits or refuses a membership change that waits for its liveness probes. Returns
 * ms until the next call. */
uint64_t vxc_replica_continue_liveness_check(struct vxc_replica *replica, uint64_t now_ms);
void vxc_replica_on_configuration_applied(struct vxc_replica *replica,
                                          const struct vxc_log_entry *entry);
/* Fails the pending membership change when this node stops being the primary. */
void vxc_replica_abort_member_change(struct vxc_replica *replica);

/* ---- topology.c ---- */

/* Once per turn. */
void vxc_replica_reconcile_topology(struct vxc_replica *replica, uint64_t now_ms);
/* Records what a change means for the intended topology, before it is submitted. */
void vxc_replica_record_topology_change(struct vxc_replica *replica,
                                        enum vxc_membership_change change, uint64_t id,
                                        const char *target);
/* Proposes the current intended topology. Errors as for vxc_replica_propose(). */
[[nodiscard]] int vxc_replica_write_topology(struct vxc_replica *replica,
                                             struct vxc_proposal *proposal);

/* ---- reclaim.c ---- */

/* Counts expired rows; a primary also proposes removals. Returns ms until the next call. */
uint64_t vxc_replica_reclaim_dead_rows(struct vxc_replica *replica, uint64_t now_ms);
/* The flags of an entry that this node creates now. */
uint8_t vxc_replica_next_entry_expiry_flags(const struct vxc_replica *replica);

/* ---- time.c ---- */

/* At startup: continues from the log and the time record. Fails if the log cannot be read. */
[[nodiscard]] int vxc_replica_resume_time(struct vxc_replica *replica, struct vxc_error *err);
/* Once per turn. */
void vxc_replica_update_time(struct vxc_replica *replica);
/* Call before appending a command entry, except as the primary. */
void vxc_replica_set_time_from_entry(struct vxc_replica *replica, uint64_t index, uint64_t term,
                                     struct vxc_slice payload);
/* Whether the log must not be flushed yet, because the stored record does not apply to its last
 * command entry. The replacement is then being written, and its completion causes a turn. */
bool vxc_replica_awaits_time_record(struct vxc_replica *replica);
/* Replaces the time record synchronously, for a caller that also waits for the log. */
void vxc_replica_store_time_record(struct vxc_replica *replica);
/* Call when this node has become the primary of `term`. */
void vxc_replica_start_time_as_primary(struct vxc_replica *replica, uint64_t term);
/* The stamp for an entry that this node creates now. */
uint64_t vxc_replica_take_stamp(struct vxc_replica *replica);
/* Whether the state has deadlines that passed before this primary's term or during a pause. */
bool vxc_replica_has_overdue_expiries(struct vxc_replica *replica);
/* Submits an entry that expires overdue deadlines. Returns false if none is left, or no entry can
 * be submitted. */
bool vxc_replica_expire_overdue(struct vxc_replica *replica);
/* An idle primary logs cluster time while a deadline is pending. Returns ms until the next tick. */
uint64_t vxc_replica_log_time_if_due(struct vxc_replica *replica);
/* Before a clean stop: stores the time record; a single node also logs the time. */
void vxc_replica_save_time(struct vxc_replica *replica);

/* ---- disk.c ---- */

void vxc_replica_init_disk_watches(struct vxc_replica *replica);
/* Records how long storing a vote has blocked the loop. */
void vxc_replica_note_vote_duration(struct vxc_replica *replica, uint64_t duration_ms);
void vxc_replica_step_down(struct vxc_replica *replica);
/* Once per turn: checks that the log and the state file make progress. */
void vxc_replica_watch_disk(struct vxc_replica *replica, uint64_t time_ms);
/* The primary according to received messages, even if its term cannot be stored yet; 0 =
 * unknown. */
uint64_t vxc_replica_leader(const struct vxc_replica *replica);
/* Whether a message must be dropped: it requires storing a term or vote while the disk cannot, or
 * transfers the role to a node whose state file hangs. */
bool vxc_replica_disk_blocks_message(struct vxc_replica *replica,
                                     const struct vxc_peer_message *message);

/* ---- contact.c ---- */

/* Call after the engine has received an append from this member. */
void vxc_replica_on_append(struct vxc_replica *replica, uint64_t id);
void vxc_replica_on_health_report(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                                  const struct vxc_peer_health_report *report);

/* ---- queue.c ---- */

/* Once per turn, after apply. */
void vxc_replica_measure_write_throughput(struct vxc_replica *replica, uint64_t now_ms);

/* ---- fitness.c ---- */

/* Once per turn, after apply and the flush. */
void vxc_replica_update_impairment(struct vxc_replica *replica, uint64_t now_ms);
bool vxc_replica_lacks_space(const struct vxc_replica *replica); /* on disk or in memory */
/* Records that this primary has submitted an entry whose commands have this average size. */
void vxc_replica_track_largest_command(struct vxc_replica *replica, uint64_t index,
                                       uint64_t command_size);
struct vxc_peer_health_report vxc_replica_build_health_report(const struct vxc_replica *replica);
/* The delay of the log, quorum, apply or commit from which the member counts as impaired. */
uint64_t vxc_replica_slow_threshold_ms(const struct vxc_replica *replica);
/* How long recent commits to the state file have taken. */
uint64_t vxc_replica_recent_commit_duration_ms(const struct vxc_replica *replica);
/* Whether `peer` would serve more clients than this primary does. */
bool vxc_replica_peer_reaches_more_clients(const struct vxc_replica *replica,
                                           const struct vxc_replica_peer *peer);

/* ---- handover.c ---- */

/* Once per turn, after vxc_replica_update_impairment(): an impaired primary gives up its role. */
void vxc_replica_hand_over_if_impaired(struct vxc_replica *replica, uint64_t now_ms);
/* Whether this primary lacks space, and will transfer its role if that lasts. */
bool vxc_replica_will_hand_over(const struct vxc_replica *replica);
/* The impairment for which this node gave up the primary role; VXC_UNIMPAIRED after the
 * cooldown. */
enum vxc_impairment vxc_replica_recent_handover_reason(const struct vxc_replica *replica);

/* ---- election.c ---- */

void vxc_replica_on_engine_timeout(struct vxc_replica *replica, uint64_t time_ms);
/* Call before `replica->vote` is updated. */
void vxc_replica_on_vote_stored(struct vxc_replica *replica, uint64_t term, uint64_t duration_ms);
/* Call in every turn in which a primary is known. */
void vxc_replica_on_primary_known(struct vxc_replica *replica);

/* ---- admission.c ---- */

/* Once per turn, after vxc_replica_watch_space(). */
void vxc_replica_update_admission(struct vxc_replica *replica, uint64_t now_ms);
/* Returns ms until vxc_replica_update_admission() is due again. */
uint64_t vxc_replica_admission_wait_ms(const struct vxc_replica *replica, uint64_t now_ms);
/* Decides whether to accept a command, and records the result. */
enum vxc_admission vxc_replica_admit(struct vxc_replica *replica, const struct vxc_command *command,
                                     enum vxc_write_class *write_class);
/* Whether the log has space for an entry. Records a wait, but not a rejection. */
enum vxc_admission vxc_replica_admit_entry(struct vxc_replica *replica,
                                           enum vxc_write_class write_class, uint64_t size);
/* Records that a write waits for this reason, and starts the work that ends the wait. */
void vxc_replica_record_write_wait(struct vxc_replica *replica, enum vxc_admission decision);
/* Suspends appends briefly after VXC_ENOSPC or VXC_ENOMEM. A follower reports the error. */
void vxc_replica_suspend_appends(struct vxc_replica *replica, int error);
/* Reports the log's error to the primary, unless a truncation is about to resolve it. */
void vxc_replica_send_log_error_to_primary(struct vxc_replica *replica, uint64_t primary);
void vxc_replica_on_shortage(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                             enum vxc_resource_shortage shortage);
/* The most severe of the peer's reports that have not expired. */
enum vxc_resource_shortage vxc_replica_peer_shortage(const struct vxc_replica_peer *peer,
                                                     uint64_t now_ms);

static inline bool vxc_replica_log_is_blocked(const struct vxc_replica *replica)
{
    return replica->admission.log_error != 0 && !replica->admission.log_accepts_removals;
}

static inline bool vxc_replica_has_write_waiting_for(const struct vxc_replica *replica,
                                                     enum vxc_admission wait)
{
    return ((replica->admission.stalls | replica->admission.previous_stalls) & 1u << wait) != 0;
}

/* ---- space.c ---- */

/* Whether writes need the disk space that snapshots hold in the state file or in the log. */
bool vxc_replica_must_free_snapshot_space(const struct vxc_replica *replica);
/* Measures the disk space and acts on it. Returns ms until the next call. */
uint64_t vxc_replica_watch_space(struct vxc_replica *replica, uint64_t now_ms);
/* Records deletes that may soon become free space, here or on a follower, so that writes wait for
 * them. Call it after applying entries. */
void vxc_replica_track_state_shrinkage(struct vxc_replica *replica, uint64_t now_ms);
/* Starts growing the log segments from their small initial size to fit the largest entry, and the
 * space reserved for deletes to its full size. */
void vxc_replica_grow_storage(struct vxc_replica *replica);
/* Whether the log drops every segment as early as possible. */
bool vxc_replica_keeps_log_short(const struct vxc_replica *replica);
/* The current measurement and backlog; NULL if the disk is unknown or has ample space. */
const struct vxc_space *vxc_replica_disk_space_if_low(struct vxc_replica *replica,
                                                      struct vxc_space_backlog *backlog);
/* Bytes of the state once all accepted writes are committed, at most. */
uint64_t vxc_replica_state_bytes(const struct vxc_replica *replica);
/* Whether the open entry changes as many pages as one commit has disk space for. */
bool vxc_replica_open_entry_at_disk_limit(const struct vxc_replica *replica);
/* Shortens an append to the entries that this follower has disk space for. */
void vxc_replica_trim_append_to_disk_space(struct vxc_replica *replica,
                                           struct vxc_engine_message *message);
/* Whether a follower that is making progress has not stored this entry yet. */
bool vxc_replica_follower_needs_entry(const struct vxc_replica *replica, uint64_t index);
bool vxc_replica_disk_is_full(const struct vxc_replica *replica);
/* Records that a write or entry of this size did not fit on the disk. */
void vxc_replica_record_disk_full_refusal(struct vxc_replica *replica, uint64_t size);

/* ---- sites/remote.c ---- */

/* Once per turn, before the log is trimmed and messages are sent. */
void vxc_replica_update_remote_standbys(struct vxc_replica *replica, uint64_t now_ms);
/* Whether the peer's outbox waits for the next batch. */
bool vxc_replica_is_batching_for_peer(const struct vxc_replica *replica,
                                      struct vxc_replica_peer *peer);
/* Returns ms until a deferred batch is due. */
uint64_t vxc_replica_batch_wait_ms(const struct vxc_replica *replica, uint64_t now_ms);
/* The last entry that may leave memory: applied, and not about to be sent in a batch. */
uint64_t vxc_replica_last_evictable_log_index(struct vxc_replica *replica);
/* Removes the entries from an append that are already in flight, or that a remote standby might
 * discard. */
void vxc_replica_omit_redundant_entries(const struct vxc_replica *replica,
                                        const struct vxc_replica_peer *peer,
                                        struct vxc_engine_message *append);

/* ---- retention.c ---- */

void vxc_replica_init_retention(struct vxc_replica *replica);
/* The oldest entry that is worth keeping for a member; 0 = a remote standby may need any. */
uint64_t vxc_replica_oldest_index_members_need(const struct vxc_replica *replica);
/* Bytes of trailing log to retain, with the log's base at this index. */
uint64_t vxc_replica_log_bytes_to_retain(const struct vxc_replica *replica, uint64_t base_index);
/* Saves the oldest index that members need, for use after a change of primary. Logs remote standbys
 * whose entries are gone. */
void vxc_replica_update_retention_index(struct vxc_replica *replica);

/* ---- peers.c ---- */

/* The part of the engine's commit index that followers may learn (G14). */
uint64_t vxc_replica_commit_index_to_send(const struct vxc_replica *replica, uint64_t commit_index);
/* The engine's send hook. */
void vxc_replica_send(void *data, const struct vxc_engine_message *message);
void vxc_replica_push_message(struct vxc_replica *replica, uint64_t peer,
                              struct vxc_peer_message message);
/* Reads the entries of an append into outgoing_entries, up to bytes_max. Returns their number.
 * Without may_block, it stops before an entry that it would have to read from disk. */
uint32_t vxc_replica_read_entries_to_send(struct vxc_replica *replica,
                                          const struct vxc_engine_message *append, size_t bytes_max,
                                          bool may_block);
/* Notifies a peer that entries could not be stored because of `error`. */
void vxc_replica_send_shortage(struct vxc_replica *replica, uint64_t peer, int error);
/* Queues a message for all other members of the newest configuration. */
void vxc_replica_broadcast(struct vxc_replica *replica, const struct vxc_peer_message *message);
/* NULL if the peer is unknown. */
struct vxc_replica_peer *vxc_replica_peer(const struct vxc_replica *replica, uint64_t id);
/* Notifies the owner of the peers that need a snapshot. */
void vxc_replica_request_snapshots(struct vxc_replica *replica);
void vxc_replica_free_peers(struct vxc_replica *replica);

#endif
