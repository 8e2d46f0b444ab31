/* What the files of the replica share:
 *
 *   replica.c          start, turns, stop, status
 *   primary.c  what only a primary does: proposals, reads
 *   members.c  membership changes
 *   fitness.c  whether this member could serve as the primary
 *   handover.c transfers of the primary role
 *   contact.c  contact between members that waits for no data
 *   queue.c    the limit of the write queue
 *   topology.c the intended topology
 *   apply.c    committed entries become state
 *   peers.c    messages to and from the other members
 *   time.c     cluster time
 *   reclaim.c  the budget for removing expired and marked rows
 *   admission.c  input and results of the admission decision
 *   space.c    disk space measurements, and followers without space
 *   sites/remote.c   replication to standbys in other sites
 *   retention.c  the log that is kept for members and backups
 *   disk.c     a log or state file that hangs
 *   sites/lag.c      replication lag
 *   sites/epoch.c    messages of other epochs
 *   sites/sites.c    sites in entries that are not applied yet
 *   sites/switchover.c, sites/failover.c, sites/promise.c   changes of the active site
 *   invariant.c  what holds between calls
 *   sites/adopt.c    a failover copies a more recent log
 */
#ifndef VXC_CONSENSUS_REPLICA_INTERNAL_H
#define VXC_CONSENSUS_REPLICA_INTERNAL_H

#include "consensus/disk/delay.h"
#include "consensus/disk/disk_watch.h"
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

/* Members of the newest configuration, and as many again that were or will be. */
enum { VXC_REPLICA_PEERS_MAX = 2 * VXC_CONFIGURATION_MEMBERS_MAX };

/* A state contains all writes that were acknowledged before as_of_ms on this node's clock. */
struct vxc_lag_bound {
    bool known;
    uint64_t as_of_ms;
};

struct vxc_replica_lag {
    struct vxc_lag_bound bound;
    uint64_t term;         /* that the rest belongs to */
    uint64_t nonce;        /* excludes results for an earlier process, which had another clock */
    uint64_t due_ms;       /* of the next request */
    uint64_t confirmed_ms; /* on the primary's clock; UINT64_MAX = nothing yet */
    uint32_t round_trip_ms;
    uint32_t count;
    struct vxc_peer_lag_result results[VXC_LAG_RESULTS_MAX]; /* not applied yet, oldest first */
};

struct vxc_logged_site {
    uint64_t id;
    uint64_t index, term; /* of the entry that sets it */
    char name[VXC_SITE_TEXT_SIZE];
};

struct vxc_replica_sites {
    uint64_t index, term; /* of the last entry that was scanned */
    uint32_t count;
    struct vxc_logged_site logged[VXC_REPLICA_PEERS_MAX];
};

struct vxc_survey_answer {
    uint64_t id;
    uint64_t sent_ms; /* of the request */
    struct vxc_peer_survey_result result;
    struct vxc_peer_survey_result first; /* a log that is still replicated keeps growing */
    bool was_source;
    const char *failure; /* why its log could not be adopted */
};

struct vxc_adoption {
    uint64_t source;                    /* 0 = none is in progress */
    struct vxc_peer_survey_result goal; /* the end of its log */
    uint64_t index;                     /* the entries after this one are requested */
    uint64_t progress_ms, due_ms;
    uint64_t raised_term; /* the last that was stored for adopted entries */
    bool is_done;         /* before the goal, as in a dry run */
    const char *failure;
};

enum vxc_failover_phase {
    VXC_FAILOVER_IDLE,
    VXC_FAILOVER_SURVEY,
    VXC_FAILOVER_PROMISE,
    VXC_FAILOVER_START
};

struct vxc_replica_failover {
    /* as a member */
    bool has_heard_primary;
    uint64_t primary_heard_ms;
    uint64_t reserved_for, reserved_until_ms;

    /* as the coordinator */
    enum vxc_failover_phase phase;
    uint32_t flags;
    uint64_t phase_ms, due_ms;
    uint64_t nonce;    /* `attempt` is this plus the time of the request */
    bool overtaken;    /* a member has entered a newer epoch */
    uint32_t expected; /* promises, according to the survey */
    uint64_t founder;  /* the member that writes the first entries */
    struct vxc_peer_failover order;
    struct vxc_adoption adoption;
    uint32_t answer_count;
    struct vxc_survey_answer answers[VXC_CONFIGURATION_MEMBERS_MAX];
};

struct vxc_replica_peer {
    uint64_t id;
    uint64_t heard_ms; /* loop clock; meaningless until heard */
    bool heard;
    uint64_t stored_index, stored_ms; /* last when it had stored more, or all there was */
    uint64_t current_ms;              /* when it last had every committed entry */
    uint64_t shortage_until_ms[VXC_SHORTAGE_LOG + 1]; /* when its last report of each expires */
    uint64_t live_peak;              /* bytes: the largest size of our state since it fell behind */
    bool image_wanted;               /* the engine asked for one; the owner has yet to be told */
    struct vxc_buffer image_offered; /* configuration of the image that the outbox announces */
    uint64_t digest_index, digest;   /* what it said at its last checkpoint */
    bool digest_seen;                /* that was compared with ours */
    struct vxc_outbox outbox;
    struct vxc_flow flow;       /* of the entries that left it */
    uint64_t appended_ms;       /* loop clock: when the last append left, with entries or without */
    uint64_t drained_ms;        /* when its outbox became empty; 0 = a batch is leaving */
    bool lost_log;              /* it was logged that the log no longer has what it needs */
    uint64_t probed_round;      /* of the last probe that it was sent */
    uint64_t answered_round;    /* of the last probe that it answered in this node's term */
    uint32_t probes_unanswered; /* lost ones count until it answers the last */
    struct vxc_lag_bound lag;
    uint32_t round_trip_ms; /* as it reports; 0 = unknown */
    uint64_t lag_round;     /* that lag_result waits for; 0 = none */
    struct vxc_peer_lag_result lag_result;
    struct vxc_peer_report report; /* valid in its term */
    uint64_t slow_log_ms;          /* when it last reported a slow log */
    uint64_t urgent_ms;            /* when it was last sent an urgent message */
};

/* The reports that this follower has sent. */
struct vxc_replica_contact {
    uint64_t term, reported_ms, padded_ms;
};

struct vxc_replica_fitness {
    struct vxc_delay log, quorum, apply, commit;
    uint64_t largest_index, largest_size; /* the entry in flight with the largest commands */
    uint32_t served, stranded;            /* see vxc_replica_note_clients() */
    uint64_t stranded_term;               /* of the primary that they cannot reach */
    struct vxc_episode slow_votes;        /* slow stores of a vote, which count as a slow log */
    bool is_stopping;
    enum vxc_impairment impairment;
    uint64_t impaired_ms;                         /* how long it has had one */
    uint64_t updated_ms, assessed_ms, symptom_ms; /* when each occurred last */
};

/* The last time that this node gave up the primary role because it was impaired. */
struct vxc_replica_handover {
    uint64_t term, begun_ms;
    uint64_t heir; /* 0 = the attempt is over */
    enum vxc_impairment reason;
    uint64_t hold_ms;        /* for which it reports the reason */
    uint64_t draining_index; /* it stores no vote before this entry is durable; 0 = none */
};

struct vxc_replica_election {
    uint64_t store_ms; /* that the last vote took to store */
    /* Since a primary was last known: */
    uint64_t terms;
    uint64_t backoff_ms;
    bool has_abstained;
};

struct vxc_replica_queue {
    uint64_t recent_bytes; /* of applied proposals; decays exponentially */
    uint64_t done_bytes, measured_ms;
};

struct vxc_replica_space {
    struct vxc_space disk;
    bool known; /* false: the store does not measure, and only failed writes are noticed */
    uint64_t measured_ms, measured_index;
    bool ample;            /* writes need not be checked one by one */
    bool tight;            /* the log keeps no trailing part */
    bool trims_early;      /* a short log has a segment to drop: commit and sync now */
    bool shrinking;        /* many absent rows are being deleted, or the file compacted */
    uint64_t live_peak;    /* bytes: the largest size of the state since … */
    uint64_t shrunk_ms;    /* … it last shrank noticeably; 0 = never */
    uint64_t refused_size; /* of the last refused write, until it would fit */
    uint64_t refused_ms;   /* when that was */
    uint64_t reported_ms;  /* follower: when it last reported a full disk */
    uint64_t declined_index,
        declined_ms;        /* follower: the entry it does not store, and since when */
    uint64_t retention_max; /* bytes that the disk can spare for retained log */
    uint64_t recycle_max;   /* and for dropped segments that wait to be recycled */
};

struct vxc_reclaim_wait {
    uint64_t index; /* of the entry whose commit writes wait for; 0 = none waits */
    uint64_t deadline_ms;
    uint64_t paused_until_ms;
};

/* The state behind struct vxc_admission_facts, and the results of the decisions. */
struct vxc_replica_admission {
    int log_error;
    bool log_takes_removals;
    bool log_could_recycle; /* when the error occurred */
    uint64_t log_retry_ms;  /* when it expires */
    enum vxc_shortage quorum;
    uint64_t reports_until_ms; /* when the last report of any peer expires */
    struct vxc_reclaim_wait reclaim;
    uint64_t quota_in_flight;
    /* Bytes from which the allowances of session state count; 0 = not yet known. */
    uint64_t quorum_base; /* the least size of the state during the quorum's shortage */
    uint64_t quota_base;  /* the quota, or the least usage if that has always been higher */
    uint32_t stalls, previous_stalls; /* bit sets of the waits in this turn and the one before */
    uint64_t totals[VXC_ADMISSION_COUNT];
};

struct vxc_replica_remote {
    uint64_t standbys[VXC_CONFIGURATION_MEMBERS_MAX]; /* in other sites than this node's */
    uint32_t count;
    bool is_follower;                      /* this node is a standby of a primary in another site */
    uint64_t look_ms, configuration_index; /* these are looked up again then, or when it changes */
};

struct vxc_replica_retention {
    uint64_t members_index;   /* the oldest entry that a member needs, as the last primary knew */
    uint64_t inherited_index; /* on a primary: assumed of members that have not responded to it */
    uint64_t backup_index;    /* the last entry of the newest backup; UINT64_MAX = no backups */
    uint64_t backup_space_bytes; /* to leave free for the next backup */
    uint64_t release_ms;         /* when retained log is next checked for release */
};

struct vxc_replica_time {
    struct vxc_stamp stamp;
    struct vxc_stamped_entry followed; /* the last one that was recovered or received */
    uint64_t primary_term;             /* in which this node has stamped entries since; 0 = none */
    struct vxc_entry_id preceding;     /* as in the record */
    struct vxc_time_record record;     /* the latest; its write may be incomplete */
    struct vxc_time_record previous_record; /* a crash or a power failure may leave it stored */
    bool is_storing;                        /* the write of `record` is incomplete */
    uint64_t seen_ns;                       /* boot clock, at the last check for a pause */

    /* of a primary, in cluster time */
    uint64_t term_began_ms;
    uint64_t stamped_ms; /* its last entry */
    uint64_t overdue_ms; /* reads wait for the deadlines up to here */
};

/* The membership change of this primary; all zero if there is none. */
struct vxc_replica_change {
    enum vxc_membership_change kind;
    uint64_t id;
    char target[VXC_SITE_TEXT_SIZE]; /* of the switchover that it is a step of; "" = none */
    struct vxc_proposal *proposal;
    uint64_t roll_call; /* the round of probes that it waits for; 0 = it does not wait */
    uint64_t probed_ms, deadline_ms;
    uint64_t index, term; /* of its entry, once that is submitted */
};

struct vxc_replica_topology {
    uint64_t term; /* in which this node was the primary; the rest belongs to it */
    struct vxc_intended intended;
    struct vxc_intended proposed; /* counts as written until retry_ms */
    uint64_t retry_ms;
    uint64_t due_ms;
};

struct vxc_replica_reclaim {
    uint64_t term;        /* in which this node was the primary; the rest is valid for that term */
    uint64_t budget_rows; /* that may be removed before the next checkpoint */
    uint64_t earned_rows; /* added to the budget by writes since the last proposal */
    uint64_t period_rows; /* likewise, since period_ms */
    uint64_t period_ms;
    uint64_t window_batches;
    uint64_t expiring_index;            /* of the last entry that does not hold expiry */
    uint64_t examined_rows, stalled_us; /* for expiry; halved with each period */
    struct vxc_reclaim_stats seen;      /* at the last update of the budget */
    uint64_t seen_commands;             /* likewise */
    uint64_t proposed_index;            /* of the last EXPIRE or RECLAIM command */
    uint64_t retry_ms;                  /* after it was rejected */
    uint64_t checkpoint_index;          /* that is awaited; 0 = none */
    uint64_t checkpoint_ms;             /* when it was proposed */
    uint64_t missed_index; /* of the last checkpoint that a follower did not commit in time */
    uint64_t refill_ms;    /* when the next window starts; 0 = not scheduled */
};

struct vxc_replica {
    struct vxc_replica_options options;
    struct vxc_vote vote; /* as stored */
    struct vxc_engine *engine;
    struct vxc_proposals proposals;
    struct vxc_write_behind freeze;
    struct vxc_replica_time time;
    struct vxc_replica_reclaim reclaim;
    bool stopping;

    /* what the owner was told last */
    bool told;
    enum vxc_engine_role role;
    uint64_t term;
    uint64_t leader;

    /* of our own term as primary; zero when it begins */
    uint64_t noop_index;      /* our first entry; 0 = not written yet */
    uint64_t bootstrap_index; /* 0 = not proposed */
    bool ready;               /* no-op applied and the state bootstrapped */

    /* applying */
    uint64_t applied_index; /* whole entries */
    /* entries up to here may be on disk only: they were recovered, or released to save memory */
    uint64_t disk_only_index;
    uint32_t applied_within; /* commands of the next one that a reference-mode commit has already */
    bool applying;
    bool applying_ours; /* the entry being applied is the oldest of our proposals */

    /* the log */
    uint64_t flushed[VXC_LOG_INFLIGHT_MAX]; /* last index at each of the last flushes */
    uint64_t flushes;
    uint64_t durable_index;   /* as the engine was told */
    uint64_t unflushed_bytes; /* appended since the last flush */
    bool awaits_segment;      /* the open entry does, of the log */
    bool open_grows;          /* it has a command that is not a removal */
    int image_lack;           /* why a wanted image cannot be stored: VXC_ENOSPC, VXC_ENOMEM, 0 */
    uint64_t image_lack_ms;   /* when the primary was told of it last */
    uint64_t lacks_total;     /* of all three: votes, entries, images */
    struct vxc_replica_admission admission;
    struct vxc_replica_space space;
    struct vxc_replica_remote remote;
    struct vxc_replica_retention retention;
    struct vxc_disk_watch disk;
    /* who leads a term that cannot be stored while the disk hangs; 0 = nobody */
    uint64_t later_leader;
    uint64_t base_retry_ms; /* of a base record that found no space; 0 = the last one was stored */
    uint64_t vote_retry_ms; /* until then no vote is tried to be stored; 0 = the last one was */
    bool restart_engine;    /* the disk could not take what the engine believes to be there */

    /* availability */
    struct vxc_disk_watch state_watch;
    struct vxc_replica_fitness fitness;
    struct vxc_replica_contact contact;
    struct vxc_replica_handover handover;
    struct vxc_replica_queue queue;
    struct vxc_replica_election election;

    /* members */
    struct vxc_configuration committed; /* the newest that is applied */
    struct vxc_replica_peer *peers[VXC_REPLICA_PEERS_MAX];
    uint32_t peers_count;
    uint64_t receiving_from; /* while a message of a peer is being taken */
    struct vxc_read_index reads;
    struct vxc_replica_change change;
    struct vxc_replica_topology topology;
    struct vxc_buffer outgoing; /* entries of the message given last that memory had no more */
    struct vxc_engine_entry outgoing_entries[VXC_PEER_ENTRIES_MAX];
    uint64_t held_index; /* the log keeps what is behind it; UINT64_MAX = nobody asks */
    bool install_asked;  /* the engine waits for an image */
    uint64_t install_from;
    struct vxc_log_base install; /* its configuration is in the buffer */
    struct vxc_buffer install_configuration;

    /* sites */
    struct vxc_replica_sites sites;
    struct vxc_replica_lag lag;
    struct vxc_replica_failover failover;
    bool diverged;

    /* checkpoints */
    uint64_t checkpoint_told; /* digest of this one was sent */
    uint64_t checkpoint_ms;   /* when the primary proposes the next */
    uint64_t changed_index;   /* of the last applied entry that was more than a tick */
    uint64_t checkpoint_seen; /* what was applied when it proposed the last */

    uint64_t turns_total, entries_total, commands_total;
    struct vxc_latency applies; /* of a turn each */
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

/* Ends the process for an entry or a row that cannot be read. None may be passed over, whether it
 * is damaged, or memory or the disk have failed; the latter say nothing about the data. */
_Noreturn void vxc_replica_end_unread(const struct vxc_error *err, const char *doing);

/* Hook of the engine. After a call from elsewhere, the engine must be restarted. */
int vxc_replica_store_vote(void *data, uint64_t term, uint64_t voted_for);
/* Starts a new engine from the log and the stored vote. */
void vxc_replica_restart_engine(struct vxc_replica *replica);

/* ---- sites/lag.c ---- */

/* Once per turn, after apply. Returns ms until the next request. */
uint64_t vxc_replica_measure_lag(struct vxc_replica *replica, uint64_t now_ms);
void vxc_replica_on_lag(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                        const struct vxc_peer_lag *request);
void vxc_replica_on_lag_result(struct vxc_replica *replica,
                               const struct vxc_peer_lag_result *result);
/* `term` has had a primary: a lag that was measured in an older epoch becomes unknown. */
void vxc_replica_discard_older_lag(struct vxc_replica *replica, uint64_t term);
/* A quorum has confirmed this round of reads. */
void vxc_replica_confirm_lags(struct vxc_replica *replica, uint64_t round);
uint64_t vxc_replica_member_lag_ms(const struct vxc_replica *replica, uint64_t id);

/* ---- sites/epoch.c ---- */

/* 0: the engine may have the message; VXC_ECANCELED: drop it; else as vxc_replica_receive(). */
int vxc_replica_check_epoch(struct vxc_replica *replica, const struct vxc_engine_message *m);
/* Removes the entries from `index` on in favor of a log that ends in `term`. Those of another epoch
 * go to on_discard first. VXC_ENOSPC and VXC_ENOMEM leave the log unchanged. */
int vxc_replica_truncate(struct vxc_replica *replica, uint64_t index, uint64_t term);
/* The newest epoch of which the log has a configuration. */
uint64_t vxc_replica_configured_epoch(const struct vxc_replica *replica);
/* The term is of a newer one. The node must not campaign, because it would ask the old voters. */
bool vxc_replica_is_between_epochs(const struct vxc_replica *replica);
/* The configured epoch, or the one before it while the log has no entry of its first primary. */
uint64_t vxc_replica_elected_epoch(const struct vxc_replica *replica);
/* The term is of a later epoch than that. */
bool vxc_replica_failover_is_incomplete(const struct vxc_replica *replica);
uint64_t vxc_replica_last_term(const struct vxc_replica *replica);
bool vxc_replica_share_site(const struct vxc_replica *replica, uint64_t a, uint64_t b);
/* Whether the newest configuration has a voter outside the site of this member. */
bool vxc_replica_other_site_votes(const struct vxc_replica *replica, uint64_t member);

/* ---- sites/sites.c ---- */

/* Reads about bytes_max of the unapplied log for vxc_replica_site(). True if more is left. */
bool vxc_replica_scan_sites(struct vxc_replica *replica, uint64_t bytes_max);

/* ---- sites/switchover.c ---- */

/* VXC_ENOTFOUND if no member is in the site; the text lists the sites. */
int vxc_replica_find_site(const struct vxc_replica *replica, const char *site,
                          struct vxc_error *err);

/* Whether the members that are present allow a switchover to the site. */
int vxc_replica_check_switchover(const struct vxc_replica *replica, const char *site,
                                 struct vxc_error *err);

/* ---- sites/failover.c ---- */

/* Once per turn. Returns ms until it wants to be called again. */
uint64_t vxc_replica_coordinate(struct vxc_replica *replica);
void vxc_replica_on_survey_result(struct vxc_replica *replica, uint64_t id,
                                  const struct vxc_peer_survey_result *result);
void vxc_replica_abort_failover(struct vxc_replica *replica);
/* Compares the ends of two logs, as an election does. */
bool vxc_survey_is_more_recent(const struct vxc_peer_survey_result *a,
                               const struct vxc_peer_survey_result *b);

/* ---- sites/adopt.c ---- */

void vxc_replica_begin_adoption(struct vxc_replica *replica,
                                const struct vxc_survey_answer *source);
/* 0: complete; VXC_EBUSY: in progress; VXC_ECONFLICT: adoption.failure has the reason. */
int vxc_replica_adopt(struct vxc_replica *replica, uint64_t now_ms);
void vxc_replica_on_log_entries(struct vxc_replica *replica, uint64_t id,
                                const struct vxc_engine_message *m);
/* Completes a VXC_PEER_LOG that has only its prev_index, at the moment it is sent. */
void vxc_replica_fill_log(struct vxc_replica *replica, struct vxc_peer_message *message);

/* ---- sites/promise.c ---- */

struct vxc_peer_survey_result vxc_replica_on_survey(struct vxc_replica *replica,
                                                    uint64_t coordinator,
                                                    const struct vxc_peer_survey *survey);
void vxc_replica_on_failover(struct vxc_replica *replica, uint64_t coordinator,
                             const struct vxc_peer_failover *order);
/* The command and the configuration that this node would write for the order. */
void vxc_replica_plan_epoch(const struct vxc_replica *replica,
                            const struct vxc_peer_failover *order, struct vxc_failover *failover,
                            struct vxc_configuration *next);
/* The members in the site of member `of`; returns their number. */
uint32_t vxc_replica_site_members(const struct vxc_replica *replica, uint64_t of, uint32_t *ids);
bool vxc_failover_has_voter(const struct vxc_peer_failover *order, uint64_t id);
/* Whether a failover to this node's site removes the member. */
bool vxc_replica_failover_removes(const struct vxc_replica *replica, uint64_t id);
bool vxc_replica_can_store(const struct vxc_replica *replica);

/* Bytes of log kept below the base for slow followers, without retention: one segment. */
uint64_t vxc_replica_trailing_bytes(const struct vxc_replica *replica);

/* ---- apply.c ---- */

/* Applies what is committed and durable; returns true when more is left than one turn should do. */
bool vxc_replica_advance(struct vxc_replica *replica);

/* The last entry that is applied or paused. It is committed, and its commands may be
 * acknowledged. */
uint64_t vxc_replica_begun_index(const struct vxc_replica *replica);
/* Completes a paused entry without regard to the work limit. */
void vxc_replica_finish_entry(struct vxc_replica *replica);

/* From now on results and events of the state machine come to the replica. */
void vxc_replica_hook_fsm(struct vxc_replica *replica);

/* Tells the peers of a finished checkpoint and compares what they said of theirs. */
void vxc_replica_compare_digests(struct vxc_replica *replica);

/* ---- primary.c ---- */

/* Looks whether role, term or primary have changed. */
void vxc_replica_observe(struct vxc_replica *replica);
/* A new primary's way to readiness: its no-op, the bootstrap of a state that never had one. */
void vxc_replica_get_ready(struct vxc_replica *replica);
/* Closes and submits what was proposed since the last turn. */
void vxc_replica_submit_proposed(struct vxc_replica *replica);
/* Submits an empty entry, unless other entries are open or in flight. */
void vxc_replica_submit_tick(struct vxc_replica *replica);
/* Proposes a checkpoint when one is due. */
void vxc_replica_keep_checkpoints(struct vxc_replica *replica, uint64_t now_ms);
/* Asks for terms and tells which reads may be answered; ms until it wants to be called again. */
uint64_t vxc_replica_serve_reads(struct vxc_replica *replica);
/* Submits an entry as the next one of the log. VXC_ENOSPC, VXC_ENOMEM. The payload is borrowed. */
int vxc_replica_submit_entry(struct vxc_replica *replica, const struct vxc_engine_next *next,
                             uint16_t type, struct vxc_slice payload);
void vxc_replica_fail_proposal(void *data, struct vxc_proposal *proposal, int code);
/* Fails all proposals whose outcome this node will not learn any more. */
void vxc_replica_fail_all(struct vxc_replica *replica, int open_code);

/* ---- members.c ---- */

/* Heard from within an election timeout. */
bool vxc_replica_is_up(const struct vxc_replica *replica, uint64_t id);
/* Also, it has responded to the roll call, if one is in progress. */
bool vxc_replica_is_present(const struct vxc_replica *replica, uint64_t id);
/* 0 if a membership change may begin. */
int vxc_replica_need_quiet_members(const struct vxc_replica *replica, struct vxc_error *err);
/* `target` is the site of the switchover that makes the change, or "". */
int vxc_replica_change_members(struct vxc_replica *replica, enum vxc_membership_change kind,
                               uint64_t id, const char *target, struct vxc_proposal *proposal,
                               struct vxc_error *err);
/* Once per turn: submits or refuses a change that waits. Returns ms until it is due again. */
uint64_t vxc_replica_call_roll(struct vxc_replica *replica, uint64_t now_ms);
/* A configuration entry was applied. */
void vxc_replica_changed(struct vxc_replica *replica, const struct vxc_log_entry *entry);
/* This node is no longer the primary. */
void vxc_replica_abort_change(struct vxc_replica *replica);

/* ---- topology.c ---- */

/* Once per turn. */
void vxc_replica_keep_topology(struct vxc_replica *replica, uint64_t now_ms);
/* Records what a change means for the intended topology, before it is submitted. */
void vxc_replica_intend(struct vxc_replica *replica, enum vxc_membership_change change, uint64_t id,
                        const char *target);
/* Proposes the record as it is. As vxc_replica_propose(). */
int vxc_replica_write_topology(struct vxc_replica *replica, struct vxc_proposal *proposal);

/* ---- reclaim.c ---- */

/* Counts expired rows; a primary also proposes removals. Returns ms until the next call. */
uint64_t vxc_replica_reclaim(struct vxc_replica *replica, uint64_t now_ms);
/* The flags of an entry that this node creates now. */
uint8_t vxc_replica_entry_flags(const struct vxc_replica *replica);

/* ---- time.c ---- */

/* At startup: continues from the log and the time record. Fails if the log cannot be read. */
int vxc_replica_resume_time(struct vxc_replica *replica, struct vxc_error *err);
/* Once per turn. */
void vxc_replica_count_time(struct vxc_replica *replica);
/* Call before appending a command entry other than as the primary. */
void vxc_replica_follow_time(struct vxc_replica *replica, uint64_t index, uint64_t term,
                             struct vxc_slice payload);
/* Whether the log must not be flushed yet, because the stored record does not apply to its last
 * command entry. The replacement is then being written, and its completion causes a turn. */
bool vxc_replica_awaits_record(struct vxc_replica *replica);
/* Replaces the record and waits for that, for a caller that waits for the log too. */
void vxc_replica_store_time(struct vxc_replica *replica);
/* This node has become the primary of `term`. */
void vxc_replica_take_over_time(struct vxc_replica *replica, uint64_t term);
/* The stamp for an entry that this node creates now. */
uint64_t vxc_replica_take_stamp(struct vxc_replica *replica);
/* Whether the state has deadlines that passed before this primary's term or during a pause. */
bool vxc_replica_has_overdue(struct vxc_replica *replica);
/* Submits an entry that expires some of them. False: none is left, or none can be submitted. */
bool vxc_replica_expire_overdue(struct vxc_replica *replica);
/* An idle primary logs cluster time while a deadline is pending. Returns ms until the next tick. */
uint64_t vxc_replica_tick(struct vxc_replica *replica);
/* Before a clean stop: stores the time record; a single node also logs the time. */
void vxc_replica_save_time(struct vxc_replica *replica);

/* ---- disk.c ---- */

void vxc_replica_begin_disk_watch(struct vxc_replica *replica);
/* A vote was stored, and nothing else happened for so long. */
void vxc_replica_stood_still(struct vxc_replica *replica, uint64_t duration_ms);
void vxc_replica_step_down(struct vxc_replica *replica);
/* Once per turn: checks that the log and the state file make progress. */
void vxc_replica_watch_disk(struct vxc_replica *replica, uint64_t time_ms);
/* The primary as far as this node has heard, even if it cannot follow; 0 = unknown. */
uint64_t vxc_replica_leader(const struct vxc_replica *replica);
/* True for a message that needs a term or a vote stored, while the disk does not take any, and for
 * a hand-over to a node whose state file hangs. */
bool vxc_replica_needs_disk(struct vxc_replica *replica, const struct vxc_peer_message *message);

/* ---- contact.c ---- */

/* The engine has received an append from this member. */
void vxc_replica_on_append(struct vxc_replica *replica, uint64_t id);
void vxc_replica_on_report(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                           const struct vxc_peer_report *report);

/* ---- queue.c ---- */

/* Once per turn, after apply. */
void vxc_replica_measure_queue(struct vxc_replica *replica, uint64_t now_ms);

/* ---- fitness.c ---- */

/* Once per turn, after apply and the flush. */
void vxc_replica_assess(struct vxc_replica *replica, uint64_t now_ms);
bool vxc_replica_lacks_space(const struct vxc_replica *replica); /* on disk or in memory */
/* This primary has submitted an entry whose commands have this average size. */
void vxc_replica_note_entry(struct vxc_replica *replica, uint64_t index, uint64_t command_size);
struct vxc_peer_report vxc_replica_report(const struct vxc_replica *replica);
/* The delay of one stage from which a member is impaired. */
uint64_t vxc_replica_slow_ms(const struct vxc_replica *replica);
/* How long recent commits to the state file have taken. */
uint64_t vxc_replica_commit_ms(const struct vxc_replica *replica);
/* Whether that follower would serve more clients than this primary does. */
bool vxc_replica_has_stranded_clients(const struct vxc_replica *replica,
                                      const struct vxc_replica_peer *peer);

/* ---- handover.c ---- */

/* Once per turn, after vxc_replica_assess(): an impaired primary gives up its role. */
void vxc_replica_hand_over(struct vxc_replica *replica, uint64_t now_ms);
/* Whether this primary lacks space, and will transfer its role if that lasts. */
bool vxc_replica_will_hand_over(const struct vxc_replica *replica);
/* The reason for which it has done so, while the hold-off lasts. */
enum vxc_impairment vxc_replica_resigned_for(const struct vxc_replica *replica);

/* ---- election.c ---- */

/* At the engine's timeout. */
void vxc_replica_time_out(struct vxc_replica *replica, uint64_t time_ms);
/* Before `replica->vote` is updated. */
void vxc_replica_on_vote_stored(struct vxc_replica *replica, uint64_t term, uint64_t duration_ms);
/* In every turn with a known primary. */
void vxc_replica_on_primary_known(struct vxc_replica *replica);

/* ---- admission.c ---- */

/* Once per turn, after vxc_replica_watch_space(). */
void vxc_replica_update_admission(struct vxc_replica *replica, uint64_t now_ms);
/* ms until that is due again. */
uint64_t vxc_replica_admission_wait_ms(const struct vxc_replica *replica, uint64_t now_ms);
/* Decides on a command and records the result. */
enum vxc_admission vxc_replica_admit(struct vxc_replica *replica, const struct vxc_command *command,
                                     enum vxc_write_class *write_class);
/* Whether the log has space for an entry. Records a wait, but not a rejection. */
enum vxc_admission vxc_replica_admit_entry(struct vxc_replica *replica,
                                           enum vxc_write_class write_class, uint64_t size);
/* Counts a stall, and starts the work that it waits for. */
void vxc_replica_record_wait(struct vxc_replica *replica, enum vxc_admission decision);
/* Suspends appends briefly after VXC_ENOSPC or VXC_ENOMEM. A follower reports the error. */
void vxc_replica_back_off(struct vxc_replica *replica, int error);
/* Reports that error to the primary, unless a truncation is about to resolve it. */
void vxc_replica_report_log_error(struct vxc_replica *replica, uint64_t primary);
void vxc_replica_on_shortage(struct vxc_replica *replica, struct vxc_replica_peer *peer,
                             enum vxc_shortage shortage);
/* The most severe of the peer's reports that have not expired. */
enum vxc_shortage vxc_replica_peer_shortage(const struct vxc_replica_peer *peer, uint64_t now_ms);

static inline bool vxc_replica_log_is_blocked(const struct vxc_replica *replica)
{
    return replica->admission.log_error != 0 && !replica->admission.log_takes_removals;
}

/* Whether a write is waiting for this reason. */
static inline bool vxc_replica_is_stalled(const struct vxc_replica *replica,
                                          enum vxc_admission wait)
{
    return ((replica->admission.stalls | replica->admission.previous_stalls) & 1u << wait) != 0;
}

/* ---- space.c ---- */

/* Whether writes need the disk space that snapshots hold in the state file or in the log. */
bool vxc_replica_needs_held_space(const struct vxc_replica *replica);
/* Measures the disk and acts on it; returns ms until it wants to be called again. */
uint64_t vxc_replica_watch_space(struct vxc_replica *replica, uint64_t now_ms);
/* Starts to give a small node the segments for the largest entry, and its whole reserve. */
void vxc_replica_grow_storage(struct vxc_replica *replica);
/* Whether the log drops every segment as early as possible. */
bool vxc_replica_keeps_log_short(const struct vxc_replica *replica);
/* The current measurement and backlog; NULL if the disk is unknown or has ample space. */
const struct vxc_space *vxc_replica_scarce_disk(struct vxc_replica *replica,
                                                struct vxc_space_backlog *backlog);
/* Bytes of the state once all accepted writes are committed, at most. */
uint64_t vxc_replica_state_bytes(const struct vxc_replica *replica);
/* Whether the open entry changes as many pages as one commit has disk space for. */
bool vxc_replica_entry_fills_commit(const struct vxc_replica *replica);
/* Shortens an append to the entries that this follower has disk space for. */
void vxc_replica_limit_append(struct vxc_replica *replica, struct vxc_engine_message *message);
/* Whether a follower that is making progress has not stored this entry yet. */
bool vxc_replica_follower_needs(const struct vxc_replica *replica, uint64_t index);
bool vxc_replica_disk_is_full(const struct vxc_replica *replica);
/* A write or entry of this size did not fit on this node's disk. */
void vxc_replica_record_refusal(struct vxc_replica *replica, uint64_t size);

/* ---- sites/remote.c ---- */

/* Once per turn, before the log is trimmed and messages are taken. */
void vxc_replica_find_remote(struct vxc_replica *replica, uint64_t now_ms);
/* Whether the peer's outbox waits for the next batch. */
bool vxc_replica_defers(const struct vxc_replica *replica, struct vxc_replica_peer *peer);
/* ms until a deferred batch is due. */
uint64_t vxc_replica_batch_wait_ms(const struct vxc_replica *replica, uint64_t now_ms);
/* The last entry that may leave memory: applied, and not about to be sent in a batch. */
uint64_t vxc_replica_releasable_index(struct vxc_replica *replica);
/* Removes from a current append what is already in flight, or a remote standby may discard. */
void vxc_replica_shorten_append(const struct vxc_replica *replica,
                                const struct vxc_replica_peer *peer,
                                struct vxc_engine_message *append);

/* ---- retention.c ---- */

void vxc_replica_init_retention(struct vxc_replica *replica);
/* The oldest entry that is worth keeping for a member; 0 = a remote standby may need any. */
uint64_t vxc_replica_retain_index(const struct vxc_replica *replica);
/* Bytes of trailing log to retain, with the log's base at this index. */
uint64_t vxc_replica_retention_bytes(const struct vxc_replica *replica, uint64_t base_index);
/* Prepares for a change of the primary, and logs the remote standbys that the log has left
 * behind. */
void vxc_replica_check_retention(struct vxc_replica *replica);

/* ---- peers.c ---- */

/* The part of the engine's commit index that followers may learn (G14). */
uint64_t vxc_replica_announced_commit(const struct vxc_replica *replica, uint64_t commit_index);
/* Hook of the engine. */
void vxc_replica_send(void *data, const struct vxc_engine_message *message);
void vxc_replica_push(struct vxc_replica *replica, uint64_t peer, struct vxc_peer_message message);
/* Reads the entries of an append into outgoing_entries, up to bytes_max. Returns their number.
 * Without may_block, it stops before an entry that it would have to read from disk. */
uint32_t vxc_replica_collect_entries(struct vxc_replica *replica,
                                     const struct vxc_engine_message *append, size_t bytes_max,
                                     bool may_block);
/* Tells a peer that entries had to be left out, and for want of what. */
void vxc_replica_tell_lack(struct vxc_replica *replica, uint64_t peer, int lack);
/* To all other members of the newest configuration. */
void vxc_replica_push_all(struct vxc_replica *replica, const struct vxc_peer_message *message);
/* NULL when nothing is known of it. */
struct vxc_replica_peer *vxc_replica_peer(const struct vxc_replica *replica, uint64_t id);
/* Tells the owner which images are wanted. */
void vxc_replica_tell_snapshots(struct vxc_replica *replica);
void vxc_replica_free_peers(struct vxc_replica *replica);

#endif
