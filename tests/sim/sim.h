/* The simulator: a whole cluster and its clients in one thread, from a seed.
 *
 * What runs is the product: replica, engine, state machine, sessions, table, LMDB store, log, vote,
 * gateway and the client's core. What is simulated is the world around them, and it is all here:
 *
 *   world.c    virtual time, the queue of events, the streams of chance
 *   disk.c     what the nodes' writes become: durable, or lost and torn at a power cut
 *   files.c    what files hold: memory, LMDB's map included
 *   heap.c     what the product's code allocates, by lives
 *   device.c   the log's device: writes in flight complete later, in any order
 *   fatal.c    base/check.h: the end of a node's process is the end of one life of that node
 *   node.c     lives of a node: start, turns, crash
 *   conn.c     net/conn.h between clients and nodes, in memory
 *   tcp.c      packet loss and retransmission on those connections
 *   peers.c    connections between nodes: delay, loss, partitions
 *   client.c   clients on the real core: endpoints, reconnects
 *   load.c     what they ask, and what they note about it
 *   pipeline.c an open-loop client in every workload, which must recover after faults
 *   faults.c   what goes wrong, and when
 *   commits.c  commits that stall, checkpoints, and what must hold of both
 *   replay.c   point-in-time recovery from copies of the states and the logs
 *   cluster_time.c  what must hold of the stamps in the log
 *   witness.c  what all nodes have logged and applied
 *   history.c  the applied entries, replayed by a second state machine and by the naive model of
 *              tests/unit/fsm; a failover can fork it
 *   epochs.c   what must hold between the epochs that failovers start
 *   lag.c      what must hold of a reported replication lag
 *   retention.c  what a compaction of the log must keep
 *   queues.c   who waits for which lock, as the log orders it
 *   check.c    what must hold of every reply, read and event
 *   beliefs.c  what must hold of the locks and errors that clients report
 *   ordering.c what must hold of the order of a session's requests
 *   access/    a second workload, with a model of access control (access/access.h)
 *   discovery/ a third one: empty nodes that find each other (discovery/discovery.h)
 *   sites/     a fourth one: switchovers and failovers between sites (sites/sites.h)
 *   leases/    a fifth one: sessions under faults of known duration (leases/leases.h)
 *   space/     a sixth one: admission on disks of a fixed size (space/space.h)
 *   limited/   a seventh one: availability with limited bandwidth (limited/limited.h)
 *   main.c     options, seeds, what is printed
 *
 * One event runs at a time, to its end; nothing here reads a real clock, a socket or an address of
 * memory to decide anything, so a seed gives the same run each time. A seed has a process of its
 * own.
 */
#ifndef VXC_TESTS_SIM_SIM_H
#define VXC_TESTS_SIM_SIM_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/log/logger.h"
#include "base/system/clock.h"

#include <stdbool.h>
#include <stdint.h>

enum {
    SIM_NODES_MAX = 9, /* ids 1…9: members come and go, an id never comes back */
    SIM_CLIENTS_MAX = 16,
    SIM_PIPELINE_CLIENT = SIM_CLIENTS_MAX, /* its number; it is not among world.clients_of */
    SIM_KINDS_MAX = 300,                   /* message kinds of clients are below it */
    SIM_WATCH_KINDS_MAX = 16,
};

#define SIM_MS 1000000u    /* ns */
#define SIM_US 1000u       /* ns */
#define SIM_S  1000000000u /* ns */

#define SIM_WALL_US 1700000000000000u /* what wall clocks show at time 0 */

struct world;
struct node;
struct client;

enum sim_workload {
    SIM_WORKLOAD_DATA,
    SIM_WORKLOAD_ACCESS,
    SIM_WORKLOAD_DISCOVERY,
    SIM_WORKLOAD_DISCOVERY_SWEEP,
    SIM_WORKLOAD_SITES,
    SIM_WORKLOAD_LEASES,
    SIM_WORKLOAD_SPACE,
    SIM_WORKLOAD_LIMITED,
    SIM_WORKLOADS,
};
extern const char *const sim_workload_names[SIM_WORKLOADS];
bool sim_is_discovery(enum sim_workload workload);

struct sim_options {
    enum sim_workload workload;
    uint64_t seed;
    unsigned seconds; /* simulated, of load and faults; healing comes on top */
    unsigned nodes;   /* voters at the start */
    bool trace;
};

/* ---- world.c: chance ---- */

struct stream {
    uint64_t state;
};

uint64_t sim_draw(struct stream *stream, uint64_t below); /* 0 ≤ … < below; 0 when below is 0 */
uint64_t sim_between(struct stream *stream, uint64_t least, uint64_t most);
bool sim_chance(struct stream *stream, unsigned per_mille);

/* ---- world.c: events ---- */

typedef void (*sim_event_cb)(struct world *world, void *subject, uint64_t number);

/* Runs `run` at `at_ns`; events of one time run in the order in which they were asked for. */
void sim_at(struct world *world, uint64_t at_ns, sim_event_cb run, void *subject, uint64_t number);
void sim_after(struct world *world, uint64_t delay_ns, sim_event_cb run, void *subject,
               uint64_t number);

/* Queues a transfer on a disk or link that is busy until *busy_ns. Returns ns until it is done. */
uint64_t sim_transfer_ns(const struct world *world, uint64_t *busy_ns, uint64_t bytes_per_s,
                         uint64_t bytes);

/* Runs the events of the next `ms`. Not from within an event. */
void sim_run_for(struct world *world, uint64_t ms);

/* By message kind, and from SIM_KINDS_MAX on by watch kind. */
struct sim_coverage {
    uint64_t served[SIM_KINDS_MAX + SIM_WATCH_KINDS_MAX];
    uint64_t denied[SIM_KINDS_MAX + SIM_WATCH_KINDS_MAX];
};

/* What is counted, and the name under which it is printed. */
struct sim_counts {
    uint64_t simulated_ms;
#define SIM_COUNTS(X)                                                                              \
    X(submitted, "operations")                                                                     \
    X(acknowledged, "acknowledged")                                                                \
    X(unknown, "unknown")                                                                          \
    X(refused, "refused")                                                                          \
    X(reads, "reads")                                                                              \
    X(stale_reads, "stale_reads")                                                                  \
    X(deltas, "deltas")                                                                            \
    X(held_writes, "held_writes")                                                                  \
    X(paused_turns, "paused_turns")                                                                \
    X(deferred_expiries, "deferred_expiries")                                                      \
    X(reclaims, "reclaims")                                                                        \
    X(upgrades, "upgrades")                                                                        \
    X(notices, "events")                                                                           \
    X(resyncs, "resyncs")                                                                          \
    X(sessions_lost, "sessions_lost")                                                              \
    X(entries, "entries")                                                                          \
    X(faults, "faults")                                                                            \
    X(crashes, "crashes")                                                                          \
    X(power_cuts, "power_cuts")                                                                    \
    X(torn_writes, "torn")                                                                         \
    X(pauses, "pauses")                                                                            \
    X(partitions, "partitions")                                                                    \
    X(breaks, "breaks")                                                                            \
    X(full_disks, "full_disks")                                                                    \
    X(hangs, "hangs")                                                                              \
    X(stalls, "stalls")                                                                            \
    X(standstills, "standstills")                                                                  \
    X(losses, "losses")                                                                            \
    X(elections, "elections")                                                                      \
    X(images, "images")                                                                            \
    X(repairs, "repairs")                                                                          \
    X(replays, "replays")                                                                          \
    X(election_replays, "election_replays")                                                        \
    X(upgrade_replays, "upgrade_replays")                                                          \
    X(failover_replays, "failover_replays")                                                        \
    X(partial_replays, "partial_replays")                                                          \
    X(diverged_replays, "diverged_replays")                                                        \
    X(changes, "changes")                                                                          \
    X(checkpoints, "checkpoints")
#define SIM_PIPELINE_COUNTS(X)                                                                     \
    X(pipelined, "pipelined")                                                                      \
    X(pipeline_failures, "pipeline_failures")                                                      \
    X(limit_refusals, "limit_refusals")                                                            \
    X(shortfalls, "shortfalls")                                                                    \
    X(pipelined_denials, "pipelined_denials")                                                      \
    X(cache_refusals, "cache_refusals")                                                            \
    X(admission_refusals, "admission_refusals")                                                    \
    X(full_disk_refusals, "full_disk_refusals")                                                    \
    X(pipelined_reconnects, "pipelined_reconnects")                                                \
    X(recoveries, "recoveries")
#define SIM_ACCESS_COUNTS(X)                                                                       \
    X(user_changes, "user_changes")                                                                \
    X(resumes, "resumes")                                                                          \
    X(foreign_resumes, "foreign_resumes")                                                          \
    X(replayed_events, "replayed_events")                                                          \
    X(retries, "retries")                                                                          \
    X(lock_grants, "lock_grants")                                                                  \
    X(slow_readers, "slow_readers")
#define SIM_DISCOVERY_COUNTS(X)                                                                    \
    X(rounds, "rounds")                                                                            \
    X(steps, "steps")                                                                              \
    X(step_crashes, "step_crashes")                                                                \
    X(promises, "promises")                                                                        \
    X(attempts, "new_attempts")                                                                    \
    X(clusters, "clusters")                                                                        \
    X(splits, "second_clusters")                                                                   \
    X(admissions, "admissions")                                                                    \
    X(promotions, "promotions")                                                                    \
    X(wipes, "wipes")                                                                              \
    X(removals, "removals")                                                                        \
    X(lost_founders, "lost_founders")                                                              \
    X(lost_quorums, "lost_quorums")
#define SIM_SITES_COUNTS(X)                                                                        \
    X(switchovers, "switchovers")                                                                  \
    X(calm_switchovers, "calm_switchovers")                                                        \
    X(resumed, "resumed")                                                                          \
    X(reversed, "reversed")                                                                        \
    X(sole_voters, "sole_voters")                                                                  \
    X(switchover_crashes, "switchover_crashes")                                                    \
    X(switchover_cuts, "switchover_cuts")                                                          \
    X(failovers, "failovers")                                                                      \
    X(lossy_failovers, "lossy_failovers")                                                          \
    X(adoptions, "adoptions")                                                                      \
    X(saved_tails, "saved_tails")                                                                  \
    X(second_failovers, "second_failovers")                                                        \
    X(repeated_failovers, "repeated_failovers")                                                    \
    X(concurrent_failovers, "concurrent_failovers")                                                \
    X(split_failovers, "split_failovers")                                                          \
    X(switchover_failovers, "switchover_failovers")                                                \
    X(conflicting_tails, "conflicting_tails")                                                      \
    X(pending_changes, "pending_changes")                                                          \
    X(snapshot_disasters, "snapshot_disasters")                                                    \
    X(failover_cuts, "failover_cuts")                                                              \
    X(failover_crashes, "failover_crashes")                                                        \
    X(failover_full_disks, "failover_full_disks")                                                  \
    X(refused_active, "refused_active")                                                            \
    X(refused_minority, "refused_minority")                                                        \
    X(refused_concurrent, "refused_concurrent")                                                    \
    X(dry_runs, "dry_runs")                                                                        \
    X(rival_epochs, "rival_epochs")                                                                \
    X(forks, "forks")                                                                              \
    X(diverged, "diverged")                                                                        \
    X(fenced, "fenced")                                                                            \
    X(failbacks, "failbacks")                                                                      \
    X(old_site_writes, "old_site_writes")                                                          \
    X(old_site_tokens, "old_site_tokens")                                                          \
    X(client_moves, "client_moves")                                                                \
    X(own_lags, "own_lags")                                                                        \
    X(member_lags, "member_lags")                                                                  \
    X(deposed_lags, "deposed_lags")                                                                \
    X(slow_clock_lags, "slow_clock_lags")                                                          \
    X(fast_clock_lags, "fast_clock_lags")                                                          \
    X(limited_reads, "limited_reads")
#define SIM_LEASES_COUNTS(X)                                                                       \
    X(disk_stalls, "disk_stalls")                                                                  \
    X(stalled_and_full, "stalled_and_full")                                                        \
    X(retransmissions, "retransmissions")                                                          \
    X(connect_timeouts, "connect_timeouts")                                                        \
    X(resets, "resets")                                                                            \
    X(half_open, "half_open")                                                                      \
    X(keepalive_timeouts, "keepalive_timeouts")                                                    \
    X(late_segments, "late_segments")                                                              \
    X(address_changes, "address_changes")                                                          \
    X(online_resumes, "online_resumes")                                                            \
    X(offline_resumes, "offline_resumes")                                                          \
    X(slow_clients, "slow_clients")                                                                \
    X(client_kills, "client_kills")                                                                \
    X(withdrawals, "withdrawals")                                                                  \
    X(node_marks, "node_marks")                                                                    \
    X(spared_holders, "spared_holders")                                                            \
    X(recalled_acquires, "recalled_acquires")                                                      \
    X(parked, "parked")                                                                            \
    X(parked_closes, "parked_closes")                                                              \
    X(paused_closes, "paused_closes")                                                              \
    X(doubts, "doubts")                                                                            \
    X(survivals, "survivals")                                                                      \
    X(lost_locks, "lost_locks")                                                                    \
    X(definite_errors, "definite_errors")                                                          \
    X(failed_acquires, "failed_acquires")
#define SIM_SPACE_COUNTS(X)                                                                        \
    X(space_rejections, "rejections")                                                              \
    X(truncation_waits, "truncation_waits")                                                        \
    X(commit_waits, "commit_waits")                                                                \
    X(reclaim_waits, "reclaim_waits")                                                              \
    X(full_restarts, "full_restarts")                                                              \
    X(foreign_fills, "foreign_fills")                                                              \
    X(large_pages, "large_pages")
#define X(field, name) uint64_t field;
    SIM_COUNTS(X)
    SIM_PIPELINE_COUNTS(X)
    SIM_ACCESS_COUNTS(X)
    SIM_DISCOVERY_COUNTS(X)
    SIM_SITES_COUNTS(X)
    SIM_LEASES_COUNTS(X)
    SIM_SPACE_COUNTS(X)
#undef X
    struct sim_coverage coverage;
};

/* What happened, in numbers: goes into the trace hash, and is printed with --trace. */
enum sim_trace {
#define SIM_TRACES(X)                                                                              \
    X(SEED, "seed")                                                                                \
    X(START, "start node life")                                                                    \
    X(CRASH, "crash node kind")                                                                    \
    X(STOP, "stop node")                                                                           \
    X(ROLE, "role node term primary")                                                              \
    X(SUBMIT, "submit client kind key")                                                            \
    X(REPLY, "reply client sequence code index")                                                   \
    X(NOTICE, "notice client type index")                                                          \
    X(CONNECT, "connect client node")                                                              \
    X(DISCONNECT, "disconnect client")                                                             \
    X(SESSION, "session client id")                                                                \
    X(MESSAGE, "message from to type")                                                             \
    X(LOST, "lost from to")                                                                        \
    X(BREAK, "break from to")                                                                      \
    X(APPLY, "apply node index")                                                                   \
    X(FAULT, "fault kind a b")                                                                     \
    X(HEAL, "heal")                                                                                \
    X(INSTALL, "install node index")                                                               \
    X(CHANGE, "change kind id code")                                                               \
    X(END, "end entries")                                                                          \
    X(REQUEST, "request caller serial kind sequence")                                              \
    X(FRAME, "frame caller serial kind applied-or-error")                                          \
    X(VIEW, "view node listed")                                                                    \
    X(ROUND, "round node answers responses step")                                                  \
    X(RECORD, "record node attempt founders id")                                                   \
    X(STEP, "step node number")                                                                    \
    X(MEMBERS, "members cluster index count voters")                                               \
    X(WIPE, "wipe node")                                                                           \
    X(SEVER, "sever nodes nodes severed")                                                          \
    X(DISASTER, "disaster lost-site target-site")                                                  \
    X(SWITCHOVER, "switchover node site")                                                          \
    X(FAILOVER, "failover node site flags")                                                        \
    X(RESPONSE, "response node code steps-or-epoch index")                                         \
    X(PROMISE, "promise node term coordinator")                                                    \
    X(FENCE, "fence node by")                                                                      \
    X(PARK, "park client node")                                                                    \
    X(KILL, "kill client session")
#define X(name, text) SIM_TRACE_##name,
    SIM_TRACES(X)
#undef X
};
void sim_trace(struct world *world, enum sim_trace what, uint64_t a, uint64_t b, uint64_t c,
               uint64_t d);

/* The run has shown that something is wrong: says what and how to see it again, and ends the
 * seed. */
_Noreturn void sim_violation(struct world *world, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* The simulator itself cannot go on. */
_Noreturn void sim_broken(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Returns what was allocated; NULL ends the simulator. */
void *sim_must(void *memory);

/* Runs one seed, prints its line, and gives its counts; 0 clean. */
int sim_run(const struct sim_options *options, const char *folder, struct sim_counts *counts);

/* ---- world.c: what was counted, of one seed or of many ---- */

void sim_counts_add(struct sim_counts *sum, const struct sim_counts *counts);
/* For --coverage: prints a violation if the count is 0. */
bool sim_has_occurred(uint64_t count, const char *name);
/* The end of a line: " simulated_s=… operations=…" and so on. */
void sim_counts_print(const struct sim_counts *counts, enum sim_workload workload);

#endif
