/* Every bound of the program: name, unit, reason, and its relation to the others.
 *
 * Nothing in this program grows in silence: what is full answers "busy" (try again) or "no space"
 * (give room first), and `vxc status` prints bounds and fill. A number that people may want to
 * change is an option of the daemon whose default stands here.
 */
#ifndef VXC_BASE_LIMITS_H
#define VXC_BASE_LIMITS_H

#include <assert.h>

#define VXC_KIB 1024u
#define VXC_MIB (1024u * 1024u)

/* ---- what travels ---- */
#define VXC_FRAME_HEADER_SIZE 16u             /* bytes; fixed by the protocol */
#define VXC_FRAME_SIZE_MAX    (16u * VXC_MIB) /* bytes; a reader can buffer one whole frame */
#define VXC_KEY_SIZE_MAX      (64u * VXC_KIB) /* bytes; map keys, set values, multimap keys */
#define VXC_NAME_SIZE_MAX     (64u * VXC_KIB) /* bytes; map, lock, node, namespace … names */
/* bytes; key + name + heads fit beside */
#define VXC_VALUE_SIZE_MAX (VXC_FRAME_SIZE_MAX - 128u * VXC_KIB)
/* bytes kept of the name, program and host that a client reports; a DNS name has at most 253 */
#define VXC_PROCESS_TEXT_SIZE_MAX    255u
#define VXC_TRANSACTION_OPS_MAX      1024u  /* operations in one atomic request: bounds one apply */
#define VXC_SCAN_PAGE_ROWS_MAX       10000u /* rows per page: one turn stays short */
#define VXC_SCAN_PAGE_BYTES_MAX      (1u * VXC_MIB) /* bytes per page, at least one row */
#define VXC_SCAN_PAGE_BYTES_DEFAULT  (256u * VXC_KIB)
#define VXC_SEARCH_WAITERS_MAX       16u   /* per lock in a search; lock_get has the others */
#define VXC_USAGE_PAGE_OBJECTS_MAX   2000u /* objects measured per page; each costs a row lookup */
#define VXC_CONNECTION_PAGE_ROWS_MAX 1000u /* per page, each with about 1 KiB at most */

/* ---- the client ---- */
/* bytes of a lent value; a smaller one is copied, which costs less than a part of its own in a
 * write */
#define VXC_CLIENT_BORROW_SIZE_MIN (16u * VXC_KIB)
/* addresses of members that a client learns besides the endpoints it was given: all of a cluster */
#define VXC_CLIENT_LEARNED_MAX 16u
/* ms until a place that failed is tried again: doubled by each failure, half of it chance. A node
 * restarts in about the smallest. */
#define VXC_CLIENT_RECONNECT_MS_MIN 20u
#define VXC_CLIENT_RECONNECT_MS_MAX 1000u
/* ms until a denied client retries with the same credentials; it doubles with each denial. The
 * maximum is well within a session timeout, so that a correction on the server is noticed. */
#define VXC_CLIENT_DENIED_MS_MIN 100u
#define VXC_CLIENT_DENIED_MS_MAX 2000u
/* The factor by which failures can extend the timeout of a connection attempt: enough for a slow
 * link, while a dead address delays the others only for a bounded time. */
#define VXC_CLIENT_TIMEOUT_GROWTH_MAX 16u
/* ms until a node that is not the primary is asked again. An election takes one election timeout or
 * two, and a write is to be possible within a second of the old primary's end … */
#define VXC_CLIENT_SEARCH_MS_MIN 10u
#define VXC_CLIENT_SEARCH_MS_MAX 100u
/* … but a cluster that has had no primary for so long (ms) is asked so many times less often */
#define VXC_CLIENT_SEARCH_EAGER_MS   5000u
#define VXC_CLIENT_SEARCH_LAZY_TIMES 5u
/* ms for a connection to be accepted: with nowhere else to go, and else (doubled by each
 * failure) */
#define VXC_CLIENT_CONNECT_MS_ALONE 3000u
#define VXC_CLIENT_CONNECT_MS       300u
/* ms for a host's name to be looked up before the next place is tried, if there are others (doubled
 * by each failure): a name server that has to ask around itself takes some 100 */
#define VXC_CLIENT_LOOKUP_MS 500u
/* the same while the last look-up had no answer: the name server is silent for all names, or
 * answers them when we come back */
#define VXC_CLIENT_LOOKUP_MS_SILENT 100u
/* ms that a load (vxc bench) waits for a name: a first name server that is dead costs 5,000 */
#define VXC_LOOKUP_WAIT_MS 10000
/* names that the clients of a process look up at once, each by a thread: those of two clusters */
#define VXC_CLIENT_LOOKUPS_MAX 32u
/* ms after which a look-up is not waited for by newcomers: they begin another one */
#define VXC_CLIENT_LOOKUP_SHARED_MS 3000u
/* ms that an answer is kept for which nobody waited any more: a client is back by then */
#define VXC_CLIENT_LOOKUP_KEPT_MS 10000u
/* ms until a node is left that accepts but does not answer the hello, if there are others (doubled
 * by each failure: a link may be long) */
#define VXC_CLIENT_HELLO_MS 500u
/* ms without a word after which a server with a request under way is pinged, and after which one
 * that was pinged is left, if there are others; the latter doubles each time the same node is left
 * so */
#define VXC_CLIENT_ASK_MS     500u
#define VXC_CLIENT_SILENCE_MS 2000u
/* with nowhere else to go: three pings, but no longer than this (ms) */
#define VXC_CLIENT_SILENCE_MS_ALONE 20000u
/* ms that a client stays with a node that lost its primaryship, for the fate of what cannot be
 * asked again elsewhere; the node answers at once or is cut off */
#define VXC_CLIENT_LEAVE_MS 300u
/* ms that a session outlives a connection that was closed. As long as a proxy or a tunnel takes to
 * be there again, and some times what a client needs to come back; short for who waits for the lock
 * of a process that was killed */
#define VXC_CLIENT_CLOSE_GRACE_MS 3000u
/* Pings per session timeout. After an outage of half the timeout, more than a quarter remains for
 * reconnecting before the session is in doubt. */
#define VXC_CLIENT_PINGS_PER_LEASE 8u
/* ms between confirmation rounds that only the pings of idle sessions need. It is far below every
 * deadline for a pong. A session with a short timeout waits at most the given fraction of it. */
#define VXC_PING_ROUND_SPACING_MS     20u
#define VXC_PING_ROUNDS_PER_LEASE_MIN 256u
/* ms that a step of a connection attempt may take however short the lease is: several WAN round
 * trips */
#define VXC_CLIENT_ATTEMPT_MS_MIN 1000u
/* Abandoned connections that a client keeps open. Each was silent for seconds, or is closed by a
 * node that is no longer the primary, so a lease expires before there are this many. */
#define VXC_CLIENT_PARKED_MAX 8u
/* Connections that a client keeps while it searches for the primary: seven members and a load
 * balancer. */
#define VXC_CLIENT_KEPT_MAX 8u
/* ms after which such a connection is replaced. Each handshake with a load balancer is a chance to
 * reach another node, so the time starts at an election timeout there. */
#define VXC_CLIENT_KEPT_MS_MIN 500u
#define VXC_CLIENT_KEPT_MS_MAX 30000u
/* ms without a pong until a client tests the path to the primary with a TCP connection, and ms for
 * that connection: more than a WAN round trip and a retransmission. */
#define VXC_CLIENT_PATH_CHECK_MS 500u
/* ms without such tests after one has failed, so that a congested link costs few reconnections */
#define VXC_CLIENT_PATH_CHECK_PAUSE_MS 30000u
/* ms for which a request, or a report of an unreachable primary, counts as evidence. A client sends
 * no reports while it tries the primary, which takes 1,250 with a session of 10 s. */
#define VXC_REACH_WINDOW_MS 1500u
/* ms by which a new primary postpones an expiry at most while other sessions are being resumed:
 * 15,000 TLS handshakes. The locks of a dead client are released that much later. */
#define VXC_LEASE_POSTPONE_MS_MAX 30000u
/* ms after a stall during which no grace period expires, for clients that close a silent
 * connection. It covers the interval between lease checks, their backoff and their reconnect. */
#define VXC_LEASE_RECONNECT_MS 3000u
/* Unrequested renewals per session timeout, and the range of ms between them. The first one takes
 * up to two intervals, which is half of the silence that a client tolerates. The minimum limits the
 * cost of sampling all connections. */
#define VXC_RENEWALS_PER_LEASE 16u
#define VXC_RENEWAL_MS_MIN     20u
#define VXC_RENEWAL_MS_MAX     (VXC_CLIENT_SILENCE_MS / 4)
/* bytes received in one such interval that suggest a queue in the client */
#define VXC_RENEWAL_UPLOAD_BYTES (16u * VXC_KIB)
/* session timeouts for which a pause counts as contact; a live client reconnects after 10 */
#define VXC_PAUSE_LEASES_MAX 12u
/* send times that a client keeps per session timeout; a renewal loses at most one interval */
#define VXC_CLIENT_SEND_MARKS 32u
/* bytes that a client may always have in flight, so that light ones are never held */
#define VXC_CLIENT_WINDOW_BYTES_MIN (64u * VXC_KIB)
/* bytes in flight until a latency has been measured: one second of the slowest supported link */
#define VXC_CLIENT_WINDOW_BYTES_FIRST (1u * VXC_MIB)
/* reads that a client may have in flight until their responses show how large they are, and how
 * many more for each read in flight beside an answered one: 4,096 in four round trips */
#define VXC_CLIENT_WINDOW_READS_MIN    16u
#define VXC_CLIENT_WINDOW_READS_GROWTH 8u
/* ms that a client's requests may queue behind each other once they are sent: enough to keep a
 * server busy, and short for a lock call that follows them */
#define VXC_CLIENT_WINDOW_QUEUE_MS 50u
/* An overloading client sends a request only with this fraction of its timeout to spare, so that
 * a slow commit does not make the outcome unknown. */
#define VXC_CLIENT_WINDOWS_PER_TIMEOUT 4u
/* ms until a client resends refused requests. The delay doubles while the same request is refused
 * first, and half of it is jitter. The maximum is small beside a timeout. */
#define VXC_CLIENT_BUSY_RETRY_MS_MIN 5u
#define VXC_CLIENT_BUSY_RETRY_MS_MAX 250u
/* ms that nobody drives a client with a session until the library keeps it alive: longer than a
 * program needs between two calls, which then cost no change of threads, and much shorter than the
 * grace above */
#define VXC_CLIENT_KEEP_AFTER_MS 200u
/* bytes of notices that are kept meanwhile for the program: some thousand events of usual size */
#define VXC_CLIENT_HELD_BYTES_MAX (4u << 20)
/* ms that a client which is freed waits for the word that its open session keeps its whole lease */
#define VXC_CLIENT_FAREWELL_MS 2000u
/* ms between two looks at the list of members */
#define VXC_CLIENT_MEMBERS_MS 30000u
/* clusters whose highest epoch a client remembers; its cluster changes only with a restore */
#define VXC_CLIENT_CLUSTERS_MAX 16u
/* ms after the primary's connection ended during which other sites are tried only if a redirect
 * names them: a wrong guess costs two WAN round trips, and the nearby members know the successor
 * sooner. Well below an election timeout. */
#define VXC_CLIENT_NEARBY_MS 250u
/* ms that a ping may be unanswered before scouts look for a newer epoch: a WAN round trip */
#define VXC_CLIENT_PROBE_AFTER_MS 250u
/* ms between the hellos of a scout, and between polls of the scouts' sockets. Both add to the time
 * of a site failover, of which the server needs about 1,100. The first doubles after
 * VXC_CLIENT_SEARCH_EAGER_MS. */
#define VXC_CLIENT_PROBE_HELLO_MS 100u
#define VXC_CLIENT_PROBE_TURN_MS  20u
/* ms for a scout's connection to be accepted, and for its hello: five round trips to a distant
 * site. It doubles with each failure, up to VXC_CLIENT_CONNECT_MS_ALONE. */
#define VXC_CLIENT_PROBE_CONNECT_MS 1000u
/* scouts of all clients of a process. Each takes two descriptors and a TLS handshake; together they
 * use a quarter of the usual descriptor limit of 1,024. */
#define VXC_CLIENT_PROBES_MAX 128u
/* ms that a client with a staleness limit stays on the primary without needing it. Each attempt to
 * return to a node that still lags costs one read about three WAN round trips. */
#define VXC_CLIENT_RETURN_MS 5000u

/* ---- the log ---- */
#define VXC_ENTRY_SIZE_TARGET  (1u * VXC_MIB) /* bytes; an entry is closed at this size … */
#define VXC_ENTRY_SIZE_MAX     (VXC_FRAME_SIZE_MAX + 4u * VXC_KIB) /* … or one larger message */
#define VXC_ENTRY_COMMANDS_MAX 65535u /* position within an entry fits 16 bits */
/* operations at which an entry is closed: a commit takes whole entries, and each operation may
 * change an LMDB page, so an entry exceeds the budget of a commit by about 8 MiB at most */
#define VXC_ENTRY_OPS_TARGET 2048u
#define VXC_LOG_BLOCK_SIZE   4096u           /* bytes; write units are padded to it */
#define VXC_LOG_SEGMENT_SIZE (64u * VXC_MIB) /* bytes; preallocated and recycled */
/* bytes of a segment on a small disk: the largest entry still fits */
#define VXC_LOG_SEGMENT_SIZE_MIN (20u * VXC_MIB)
/* bytes of the segments of a new log: an entry of the target size fits, and so does the reserve */
#define VXC_LOG_SEGMENT_SIZE_FIRST (2u * VXC_MIB)
/* A segment that fills in less time is followed by larger ones: a rotation costs flushes. */
#define VXC_LOG_SEGMENT_FILL_MS 60000u
/* bytes of the last segment that are kept for removals: 192 entries of them, and 64 elections */
#define VXC_LOG_RESERVE      (1u * VXC_MIB)
#define VXC_LOG_INFLIGHT_MAX 4u /* write units in flight: 2–4 give 2.4x the flushes */
/* bytes submitted but not yet applied; then busy */
#define VXC_LOG_UNCOMMITTED_MAX (64u * VXC_MIB)
#define VXC_LOG_TRAILING_SIZE   (64u * VXC_MIB) /* bytes kept below the base for slow backups */
#define VXC_LOG_MARKER_IDLE_MS  100u            /* an idle log writes one marker unit after this */

/* bytes of dropped segments that wait to be recycled: the log of one commit at its largest */
#define VXC_LOG_RECYCLE_BYTES_MAX (VXC_LOG_UNSYNCED_MAX / 8)
/* ms after which they are removed instead: under load the next commit comes sooner */
#define VXC_LOG_RECYCLE_MS 30000u

#define VXC_LOG_RECENT_MS 10000u /* a flush counts as recent for so long: a look or two of people */

/* ---- what the log of events tells once when it begins and once when it ends ---- */
#define VXC_HEALTH_LOOK_MS 1000u /* between two looks at the disk and the members */
/* µs of a flush that count as slow: a hundred times a usual one, and an election timeout */
#define VXC_HEALTH_FLUSH_SLOW_US 500000u
/* ms with room until a full disk counts as over: where a little comes and goes it is told once */
#define VXC_HEALTH_QUIET_MS 5000u
/* ms without a word of a member until it counts as silent: a restart takes less */
#define VXC_HEALTH_SILENCE_MS 3000u
/* ms that a member lags until it is logged: catching up after a restart takes less */
#define VXC_HEALTH_BEHIND_MS 10000u
/* ms of replication lag above which a standby site is reported: twenty times the lag of a loaded
 * intercontinental link, and more than a leader election or a restart causes. */
#define VXC_HEALTH_SITE_LAG_MS 10000u
/* ms by which the clock is set between two looks; time services correct less step by step */
#define VXC_HEALTH_CLOCK_MS 1000
/* a reader of the state that stands still for so long (ms) and keeps so many bytes from being used
 * again is named; a dump of a million rows takes less of both */
#define VXC_HEALTH_READER_MS    10000u
#define VXC_HEALTH_PINNED_BYTES (16ull * VXC_MIB)

/* ---- between the nodes of a cluster ---- */
#define VXC_OUTBOX_MESSAGES_MAX                                                                    \
    256u /* to one peer; a range of the log is one; more is taken for lost */
#define VXC_PEER_ENTRIES_MAX 256u /* entries in one message: nodes of release 0.1.0 take no more */
/* entries on their way to one peer: 10,000 a second over 200 ms there and back, while packets are
 * lost and sent again … */
#define VXC_PEER_INFLIGHT_ENTRIES 8192u
/* … and their bytes, which the peer keeps in memory until its disk has taken them: as much as a
 * primary itself has in flight, and less with little memory */
#define VXC_PEER_INFLIGHT_BYTES VXC_LOG_UNCOMMITTED_MAX
#define VXC_CHECKPOINT_MS       60000u /* between comparisons of the members' digests */

/* ---- the state ---- */
#define VXC_ROW_KEY_SIZE_MAX  511u /* bytes; LMDB's own limit */
#define VXC_ROW_KEY_PLAIN_MAX 440u /* bytes of a user key stored plainly in a row key */
#define VXC_CLEAN_BYTES_USUAL                                                                      \
    (256ull * VXC_MIB) /* bytes of clean rows that an offline tool keeps */
/* bytes of dirty + frozen rows; admission paces at half. After kill -9 they are replayed */
#define VXC_DIRTY_BYTES_MAX (1024ull * VXC_MIB)
/* bytes of modified pages after which a commit writes them to the disk, so that its final flush is
 * short; the interval grows from the minimum to the maximum in a very large commit */
#define VXC_COMMIT_PAGES_BYTES_MIN (32ull * VXC_MIB)
#define VXC_COMMIT_PAGES_BYTES_MAX (128ull * VXC_MIB)
/* ms for which a commit may pause between its writes; it ends before the next one is due */
#define VXC_COMMIT_PACE_MS_MAX 1000u
/* bytes that one commit may need for those pages, its rows and their copies in LMDB; apply waits
 * for the running commit rather than collect more */
#define VXC_COMMIT_BYTES_MAX (2048ull * VXC_MIB)
/* bytes of --memory that the row cache leaves to commits, requests, the log and snapshots */
#define VXC_WORKING_BYTES_MIN (64ull * VXC_MIB)
/* a longer replay reads a state that fits memory as a whole before */
#define VXC_PRELOAD_LOG_BYTES (16ull * VXC_MIB)
/* bytes of log that the state on disk lacks; an eighth starts a commit, and admission paces from
 * half of it on. It bounds the log's room on the disk, and what a start replays */
#define VXC_LOG_UNSYNCED_MAX        (4096ull * VXC_MIB)
#define VXC_WRITE_BEHIND_IDLE_MS    100u /* age of the oldest dirty row that starts one when idle */
#define VXC_RECLAIM_ROWS_PER_COMMIT 20000u       /* rows of cleared objects deleted per commit */
#define VXC_LMDB_MAP_SIZE           (1ull << 40) /* bytes of address space, not of disk */
/* bytes of page buffers that a transaction may leave behind, and ms after the last one that left
 * more until they are given back: what comes next would only take them again */
#define VXC_STORE_KEPT_BYTES   (32ull * VXC_MIB)
#define VXC_STORE_KEPT_MS      5000u
#define VXC_LMDB_DATABASES_MAX 16u /* named databases, never one per map */
/* ms until a failed compaction is retried. It doubles with each failure, because an attempt may
 * copy the whole state. */
#define VXC_COMPACT_RETRY_MS_MIN 60000u
#define VXC_COMPACT_RETRY_MS_MAX 3600000u
/* bytes of keys and values: the default of --state-quota, and the limit of state format 1 */
#define VXC_QUOTA_BYTES_DEFAULT (64ull << 30)
#define VXC_QUOTA_BYTES_MAX     (VXC_LMDB_MAP_SIZE / 2) /* pages may be half empty */

/* ---- duty cycles of background work (duty_cycle.h) ---- */
/* The pause of a snapshot's thread at full load, as a multiple of its CPU time, so that it uses a
 * quarter of a core. The maximum is short because a cancellation waits for the pause. */
#define VXC_SNAPSHOT_THROTTLE_PAUSE_TIMES  3u
#define VXC_SNAPSHOT_THROTTLE_PAUSE_NS_MAX 100000000u
/* The pause after a step that frees part of a deleted file, as a multiple of its duration, so that
 * the log has the disk most of the time. The maximum is short because a stopping node waits. */
#define VXC_DISK_RELEASE_PAUSE_TIMES  3u
#define VXC_DISK_RELEASE_PAUSE_NS_MAX 100000000u
/* The pause after a compaction of scattered free pages, as a multiple of its duration. Commits wait
 * for such a compaction, and some workloads fragment the file again immediately. */
#define VXC_HOLES_PAUSE_TIMES  50u
#define VXC_HOLES_PAUSE_MS_MIN 60000u
/* The pause after trimming the heap, as a multiple of its duration, so that trimming takes at most
 * a fifth of the event loop's time. */
#define VXC_TRIM_PAUSE_TIMES 4u
/* The pause after a checkpoint of reclaimed rows, as a multiple of its duration, so that the
 * slowest disk sets the pace. The maximum keeps one stalled commit from delaying reclamation. */
#define VXC_RECLAIM_PAUSE_TIMES  1u
#define VXC_RECLAIM_PAUSE_MS_MAX 1000u

/* ---- disk space ---- */
/* bytes preallocated behind the state file for the pages that deletes copy: three commits that each
 * expire VXC_REAP_ROWS_PER_ENTRY scattered rows fit the minimum */
#define VXC_STATE_RESERVE_MIN (16ull * VXC_MIB)
#define VXC_STATE_RESERVE_MAX (32ull * VXC_MIB)
/* bytes of state up to which a single node keeps its first segment size and reserve */
#define VXC_STATE_SMALL_BYTES (1ull * VXC_MIB)
/* bytes of that reserve: a quarter for session state, a copy of every page, and the margins */
#define VXC_STATE_RESERVE_FIRST (10ull * VXC_MIB)
/* bytes by which session state may grow the state while a majority of the voters is full: a part of
 * the smallest reserve that deletes do not need */
#define VXC_SESSION_ALLOWANCE_BYTES (VXC_STATE_RESERVE_MIN / 4)
/* bytes by which the HA entries of Vert.x nodes may exceed the state quota */
#define VXC_QUOTA_ALLOWANCE_BYTES (1ull * VXC_MIB)
/* bytes that the state leaves free for the small files of a start and for a small image */
#define VXC_DISK_FLOOR_BYTES (4ull * VXC_MIB)
/* bytes beyond the reserve at which growth stops: more than the few pages that every commit frees,
 * so that a full disk does not alternate between refusing and accepting writes */
#define VXC_DISK_HYSTERESIS_BYTES (1ull * VXC_MIB)
/* bytes of free disk space above which the free pages of the state are not worth counting */
#define VXC_DISK_PLENTY_BYTES (1024ull * VXC_MIB)

/* ---- sessions and what they own ---- */
#define VXC_SESSIONS_MAX               65536u /* replicated leases */
#define VXC_SESSION_TIMEOUT_MS_MIN     100u
#define VXC_SESSION_TIMEOUT_MS_MAX     3600000u
#define VXC_SESSION_TIMEOUT_MS_DEFAULT 20000u
#define VXC_SESSION_REPLIES_MAX        4096u /* cached replies per session = its in-flight window */
#define VXC_SESSION_REPLY_BYTES_MAX    (1u * VXC_MIB) /* bytes of cached replies per session */
#define VXC_SESSION_LOCKS_MAX          131072u        /* locks held or waited for per session */
#define VXC_SESSION_WATCHES_MAX        4096u
/* watches of single addresses, in addition to those: a Vert.x node has one per address it uses */
#define VXC_SESSION_ADDRESS_WATCHES_MAX 131072u
#define VXC_SESSION_REGISTRATIONS_MAX   1048576u
#define VXC_LOCK_WAITERS_MAX            65536u /* per lock */
/* bytes of events kept for sessions that resume: from thousands of typical events to several of the
 * largest size */
#define VXC_EVENT_HISTORY_BYTES_MIN (4ull * VXC_MIB)
#define VXC_EVENT_HISTORY_BYTES_MAX (64ull * VXC_MIB)
#define VXC_REAP_ROWS_PER_ENTRY     1000u /* due rows reaped at the head of one entry */
/* Items that the commands of one entry remove themselves, about 3 MiB of changed rows; the rest is
 * marked. The session of a large Vert.x node fits. Part of state format 7. */
#define VXC_REMOVAL_ITEMS_PER_ENTRY 8192u
/* A gap between turns after which reads wait for expiry; twice the longest sleep of the loop. */
#define VXC_PAUSE_MS_MIN 1000u
/* ms of later stamps to which a follower's time record applies; it is rewritten after half of that.
 * Below 1000, which is what a primary of an older release counts for a pause of any length. */
#define VXC_TIME_RECORD_SPAN_MS 900u
/* ms by which those entries may arrive later than the recorded one; a crash can forget as much */
#define VXC_TIME_RECORD_SLACK_MS 100u
/* ms between the empty entries of an idle primary while a deadline is pending. The maximum is the
 * running time that a reboot can forget; each entry costs a flush of the log. */
#define VXC_TICK_MS_MAX 2000u
#define VXC_TICK_MS_MIN 250u /* the first interval of a term */

/* ---- the cluster's members ---- */
/* rows of members that are not forgotten: twice a configuration (VXC_CONFIGURATION_MEMBERS_MAX),
 * for one is announced before it takes part and forgotten after it has left */
#define VXC_MEMBERS_MAX 32u
/* ids that never come back; 40 bytes each. Beyond it nobody is removed: restore a snapshot */
#define VXC_MEMBERS_FORGOTTEN_MAX   65536u
#define VXC_MEMBER_ADDRESS_SIZE_MAX 299u /* bytes of "host:port"; names of hosts have at most 253 */
/* fencing tokens of a restored cluster begin so many microseconds ahead of the clock: 25 days. That
 * is above what release 0.1.0 gave after a restore (it left 2^40 out), and a clock that is less
 * behind still brings higher ones than a cluster has that was never restored */
#define VXC_RESTORE_TOKENS_AHEAD (1ull << 41)
/* and so far above the highest known token where the clock is behind that: more than a cluster
 * gives in 19 hours at a million a second */
#define VXC_RESTORE_TOKENS_STEP (1ull << 36)
/* A failover adds this to the next fencing token and id. The previous site needs 12 days at a
 * million locks per second to get there. */
#define VXC_FAILOVER_TOKEN_JUMP (1ull << 40)
/* Election timeouts for which the active site must be silent before a failover: it would have
 * elected a new primary by then. */
#define VXC_FAILOVER_SILENCE_TIMES 2u
#define VXC_FAILOVER_POLL_MS       25u /* adds to the recovery time at most twice */
/* One message of an adopted log: 5 Mbit/s carry it within the default election timeout. */
#define VXC_FAILOVER_COPY_BYTES   (256u * VXC_KIB)
#define VXC_FAILOVER_COPY_TIMES   3u /* election timeouts without one, each with a new request */
#define VXC_FAILOVER_APPLY_MS_MAX 60000u /* a request is not held longer for a slow apply */
#define VXC_LAG_INTERVAL_MS       20u    /* between requests from another site; adds to the lag */
#define VXC_LAG_RESULTS_MAX       64u    /* unapplied; then every other one is dropped */
/* A voter that lags more would hold up commits for as long. */
#define VXC_PROMOTION_LAG_MS_MAX 1000u
/* a state that gives higher tokens is damaged: the clock gets there in 140,000 years */
#define VXC_FENCING_TOKEN_MAX (1ull << 62)
/* entries of a folder that are looked at for restored data directories, at a restore and a first
 * start */
#define VXC_NEIGHBOURS_MAX   4096u
#define VXC_STATE_SYNCS_KEPT 1024u /* ids of state syncs that are known when they come again */

/* ---- users ---- */
#define VXC_USERS_MAX          10000u         /* rows; a start looks at all of them */
#define VXC_USER_SIZE_MAX      (4u * VXC_KIB) /* bytes of a row: some hundred grants */
#define VXC_USER_NAME_SIZE_MAX 253u /* bytes; names of hosts, as certificates have them, fit */
#define VXC_USER_TOKENS_MAX    4u   /* a new one is given out while the old ones still count */
#define VXC_TOKEN_SECRET_SIZE  43u  /* characters: 32 random bytes in base64, without its end */

/* Tenant limits (src/fsm/tenants/limit.h). They are resident, and so are the names in them. */
#define VXC_TENANT_LIMITS_MAX     (3u * VXC_USERS_MAX) /* two per user, and one namespace each */
#define VXC_LIMITED_NAME_SIZE_MAX VXC_USER_SIZE_MAX    /* bytes; no grant names a longer one */
/* Bytes that an item counts beyond its data: about what a row adds. Part of state format 3. */
#define VXC_USAGE_ITEM_BYTES 64
/* Limits of one resource in the metrics, fullest first; bounds the number of time series. */
#define VXC_LIMIT_METRICS_MAX 100u

/* ---- connections ---- */
#define VXC_CONNECTIONS_MAX 16384u /* below the usual descriptor limit of 20,000 */
/* descriptors for what is not a client: guests, two connections per member, log, state, images */
#define VXC_DESCRIPTORS_RESERVED 192u
/* connections beyond connections_max that may say that they are a member's: more than all members
 * at once, so that a flood of strangers has to be this wide within a handshake to keep one out */
#define VXC_CONN_GUESTS_MAX            64u
#define VXC_CONN_INFLIGHT_REQUESTS_MAX 8192u /* per connection; then its socket is not read */
#define VXC_CONN_INFLIGHT_BYTES_MAX    (32u * VXC_MIB) /* request bytes waiting per connection */
#define VXC_CONN_OUTBOUND_BYTES_MAX    (64u * VXC_MIB) /* unread replies; a slower reader is cut */
/* replies that do not wait for the turn's end */
#define VXC_CONN_SEND_BYTES (256u * VXC_KIB)
#define VXC_CONN_READ_SIZE  (256u * VXC_KIB) /* bytes asked of the socket per read */
#define VXC_CONN_HELLO_MS   10000u           /* to the first whole frame; a slowloris is cut */
#define VXC_CONN_FRAME_MS   30000u           /* to transfer a frame, or each slice of it */
/* bytes of output between which a renewal can be sent; a batch of VXC_CONN_SEND_BYTES fits */
#define VXC_CONN_SLICE_BYTES (320u * VXC_KIB)
/* unsent bytes in the kernel ahead of a renewal; enough to supply a fast link between two turns */
#define VXC_CONN_UNSENT_BYTES_MAX (256u * VXC_KIB)
/* request bytes waiting on all connections */
#define VXC_NODE_INFLIGHT_BYTES_MAX (256ull * VXC_MIB)
/* of reads whose client must first take earlier replies */
#define VXC_NODE_DEFERRED_BYTES_MAX (64ull * VXC_MIB)
/* unfinished frames + unread replies of all; then the stuck are cut */
#define VXC_NODE_HELD_BYTES_MAX (512ull * VXC_MIB)
#define VXC_CONN_CONNECT_MS     2000u /* to look a name up and connect to it, per attempt */

/* ---- work per loop iteration, in the units of vxc_table_work() ---- */
/* Applying the log, delivering events and large reads each stop after this much, which takes 10 to
 * 20 ms. The loop then sends heartbeats and reads its sockets. */
#define VXC_APPLY_WORK_PER_TURN    16384u
#define VXC_DELIVERY_WORK_PER_TURN 8192u
#define VXC_READ_WORK_PER_TURN     16384u
/* Scans between two pipelined writes of a connection. They all run when the first write is applied;
 * with more, the second write is not proposed until they are answered. */
#define VXC_CONN_SCANS_BETWEEN_WRITES_MAX 4u

/* ---- events that await delivery (the backlog) ---- */
/* bytes; above it, connections that keep producing events are not read */
#define VXC_BACKLOG_BYTES_MIN (16ull * VXC_MIB)
#define VXC_BACKLOG_BYTES_MAX (256ull * VXC_MIB)
/* bytes of events after which a connection counts as such a producer: occasional writers go on */
#define VXC_BACKLOG_PRODUCER_BYTES (64u * VXC_KIB)
/* multiple of the budget at which the slowest watcher is disconnected; requests that were in flight
 * when throttling began fit below it */
#define VXC_BACKLOG_HARD_TIMES 4u
/* times the budget, up to which events keep old values. One small command can remove many large
 * entries; this stays below the hard limit so that only the watchers of old values are affected. */
#define VXC_BACKLOG_OLD_VALUE_TIMES 2u
/* ms that a watcher may throttle producers without reading anything: a long garbage collection */
#define VXC_BACKLOG_STALL_MS 2000u
/* ms that it may throttle them while reading; longer is a sustained overload, not a burst */
#define VXC_BACKLOG_PATIENCE_MS 30000u
/* A watcher gets a resync if its call has waited for the first time (ms), which leaves half of the
 * default call timeout for a retry, behind events that need more than the second: twice that
 * timeout. */
#define VXC_BACKLOG_CALL_WAIT_MS 1500u
#define VXC_BACKLOG_DRAIN_MS_MAX 10000u
/* bytes of replies queued behind a connection's events from which its requests are not read */
#define VXC_BACKLOG_REPLY_BYTES (1u * VXC_MIB)
/* addresses whose lists one connection coalesces at a time; about 150 bytes each */
#define VXC_COALESCED_ADDRESSES_MAX 1024u
/* bytes of member lists for all watchers of a namespace together; older events are coalesced. It
 * covers 160 simultaneous changes among 200 applications and takes about 0.3 s to send */
#define VXC_MEMBER_LIST_BYTES_MAX (256ull * VXC_MIB)
/* departed nodes kept for rebuilding past member lists, and bytes of their ids: the event history
 * of several namespaces */
#define VXC_DEPARTED_NODES_MAX      65536u
#define VXC_DEPARTED_NODE_BYTES_MAX (16u * VXC_MIB)
/* names and prefixes of ephemeral objects in one join, and bytes of each: a join may use the disk
 * reserve, so it stays within 64 KiB. Part of state format 5. */
#define VXC_EPHEMERAL_PATTERNS_MAX     256u
#define VXC_EPHEMERAL_PATTERN_SIZE_MAX 255u
/* ms that a starting node leaves expired ones to rejoin before it destroys their ephemeral objects:
 * after an outage, clients reconnect within a second or two */
#define VXC_EPHEMERAL_REJOIN_MS 3000u

/* ---- TLS ---- */
#define VXC_TLS_FILE_SIZE_MAX (1u * VXC_MIB) /* bytes of certificates: some hundred authorities */
/* records under one key, after which a side asks for another one: AES-GCM is good for 24 million */
#define VXC_TLS_KEY_RECORDS 8000000u
/* bytes and steps of one handshake: one with the longest chain of certificates takes half */
#define VXC_TLS_HANDSHAKE_SIZE_MAX  (64u * VXC_KIB)
#define VXC_TLS_HANDSHAKE_STEPS_MAX 8u
/* Handshake steps of each priority that the thread has at a time: a tenth of a second of its work.
 * The others wait without any TLS state. */
#define VXC_TLS_JOBS_MAX 64u
/* addresses of members without TLS that are known, while clear text is accepted: a cluster's */
#define VXC_TLS_CLEAR_ADDRESSES_MAX 16u
/* ms after which the files are looked at again */
#define VXC_TLS_LOOK_MS 60000u
/* ms that a client waits for a handshake before it tries other nodes. A thousand clients take a
 * second or two after a failover. It doubles each time that the connection cannot be kept. */
#define VXC_TLS_PATIENCE_MS_MIN 2000u
#define VXC_TLS_PATIENCE_MS_MAX 8000u

/* ms that a program which embeds the node waits for an answer, if it does not say how long: as a
 * client */
#define VXC_NODE_CALL_MS 5000u

/* ---- vxc watch ---- */
/* Bytes queued for a slow reader of standard output: about 200,000 small events. */
#define VXC_WATCH_OUTPUT_BYTES_MAX (16u * VXC_MIB)

/* ---- requests of vxc to the Kubernetes API ---- */
/* ms until a failed request is retried. It doubles with each failure, up to a maximum at which a
 * recovery is still noticed soon. */
#define VXC_KUBERNETES_RETRY_MS_MIN 100u
#define VXC_KUBERNETES_RETRY_MS_MAX 3200u

/* ---- commands that run under a lock (vxc lock run) ---- */
#define VXC_LOCK_KILL_MS     5000u  /* from SIGTERM to SIGKILL when lock or command are gone */
#define VXC_LOCK_PATIENCE_MS 10000u /* the same when vxc is told to end: work is cleaned up first */
#define VXC_LOCK_QUIT_MS     2000u  /* for leaving the queue of a lock after Ctrl-C */

/* ---- connections between nodes ---- */
/* bytes of an entry beside a frame's head and the few fields of an append */
#define VXC_PEER_FRAME_SIZE_MAX (VXC_ENTRY_SIZE_MAX + 1u * VXC_KIB)
/* bytes of entries per frame: the other side works on the first while the next one travels */
#define VXC_PEER_FRAME_SIZE_TARGET (256u * VXC_KIB)
/* bytes in a connection that the other side has not taken: some 100 ms of a fast network */
#define VXC_PEER_OUTBOUND_BYTES_MAX (2u * VXC_MIB)
/* µs there and back from which on a member is far: more than any network within a site needs, and a
 * lost packet begins to cost throughput */
#define VXC_PEER_FAR_US 5000u
/* election timeouts, and ms at least, without an answer of the other machine to what was sent, or
 * to the call itself: a new connection learns sooner than TCP, which waits twice as long each time,
 * that a network is whole again */
#define VXC_PEER_PATIENCE_TIMES  2u
#define VXC_PEER_PATIENCE_MS_MIN 1000u
/* nothing of what was sent was taken for so long, though the other machine answers: longer, for
 * what a thin link has still to carry looks the same */
#define VXC_PEER_SILENCE_MS      3000u
#define VXC_PEER_LACK_MS         1000u  /* a member without room for entries is believed so long */
#define VXC_PEER_HANDSHAKE_MS    5000u  /* from the connection to the welcome */
#define VXC_PEER_REDIAL_MS_MIN   20u    /* first pause before a member is dialed again … */
#define VXC_PEER_REDIAL_MS_MAX   250u   /* … which doubles up to this */
#define VXC_PEER_REFUSAL_LOG_MS  10000u /* the same refusal is logged at most so often */
#define VXC_PEER_CONFLICT_MS     10000u /* outlasts a round of dials to all addresses of a peer */
#define VXC_ALONE_WAIT_MS        1000u  /* a new node with a secret waits for those who miss it */
#define VXC_ALONE_S              3600u  /* its cluster is new: whoever misses the node ends it */
#define VXC_PEER_SECRET_SIZE_MIN 16u    /* bytes; a shorter secret can be guessed */
#define VXC_PEER_SECRET_SIZE_MAX 4096u  /* bytes */
#define VXC_PEER_SECRET_LOOK_MS  1000u /* until a changed secret file is read, and that is logged */
/* Bytes of a frame before the peer is authenticated; the largest has under 2 KiB. */
#define VXC_PEER_HANDSHAKE_FRAME_SIZE_MAX (64u * VXC_KIB)

/* --discover needs a port that is the same on every machine: the clients' default. */
#define VXC_DISCOVERY_PORT 7400u
/* A round asks fewer addresses than this, each on a connection: four times the largest cluster. */
#define VXC_DISCOVERY_ADDRESSES_MAX 64u
/* For the lookup, the connection and the response. A longer wait would delay every step of a join
 * while one address is unreachable. */
#define VXC_DISCOVERY_ROUND_MS     3000u
#define VXC_DISCOVERY_PAUSE_MS_MIN 50u   /* between rounds while the answers change … */
#define VXC_DISCOVERY_PAUSE_MS_MAX 1000u /* … and while a node waits for something */
/* Between the rounds of a healthy voter. With a round it stays below VXC_PEER_CONFLICT_MS, so that
 * the report of a second cluster does not flap. */
#define VXC_DISCOVERY_IDLE_MS 5000u
/* Times the number of members: between the requests of a member to addresses that it knows to be
 * those of connected members. The whole cluster thus opens one such connection in this time. */
#define VXC_DISCOVERY_RECHECK_MS 120000u
/* An empty node with a secret founds no cluster for this long, so that the members of an existing
 * one can contact it: longer than their pause, and after a peer hello also than their round. */
#define VXC_DISCOVERY_LISTEN_MS     (VXC_DISCOVERY_PAUSE_MS_MAX + 500u)
#define VXC_DISCOVERY_LISTEN_MS_MAX (VXC_DISCOVERY_LISTEN_MS + VXC_DISCOVERY_ROUND_MS)
#define VXC_DISCOVERY_LOG_MS        2000u  /* between log lines with different reasons to wait */
#define VXC_DISCOVERY_LOG_REPEAT_MS 60000u /* and with the same reason */

#define VXC_NODE_SPARE_BUFFERS_MAX 16u /* large buffers kept for the next large replies … */
#define VXC_NODE_SPARE_BYTES_MAX   (32u * VXC_MIB) /* … and what they may take together */

/* ---- snapshots ---- */
#define VXC_SNAPSHOT_READ_SIZE_MAX (1u * VXC_MIB) /* bytes per request: a turn stays short */
#define VXC_SNAPSHOT_IDLE_MS       60000u /* nobody asked for it so long: its room is given back */
/* Memory between the writer and the reader of a snapshot: twice the requests in flight. */
#define VXC_SNAPSHOT_BUFFER_BYTES (8ull * VXC_MIB)
/* A snapshot that only waits for its reader delays the next for this long in total. */
#define VXC_SNAPSHOT_EXCLUSIVE_MS 5000u
/* Snapshots that are being read at once; each holds a thread, and a commit or a file. */
#define VXC_SNAPSHOTS_MAX 4u
/* A snapshot that was not read for this long is dropped if another needs its slot or disk space. */
#define VXC_SNAPSHOT_STALLED_MS 10000u

/* ---- images for peers ---- */
#define VXC_PEER_SNAPSHOT_READ_SIZE                                                                \
    (1u * VXC_MIB)                      /* bytes asked for at a time: a turn stays short */
#define VXC_PEER_SNAPSHOT_INFLIGHT   4u /* pieces asked for at a time: heartbeats flow between */
#define VXC_PEER_SNAPSHOT_TURN_BYTES (2u * VXC_MIB) /* bytes sent to all peers in one turn */
#define VXC_PEER_SNAPSHOT_RETRY_MS                                                                 \
    1000u /* what was asked for did not come: it is asked for again */
#define VXC_PEER_SNAPSHOT_SILENCE_MS 30000u /* a peer that says nothing so long is given up */
#define VXC_PEER_SNAPSHOT_REFUSALS_MAX                                                             \
    4u /* damaged pieces in one place before the image is given up */
/* bytes of log kept behind an image while it travels; then the transfer begins anew */
#define VXC_LOG_HELD_BYTES_MAX (4ull << 30)

/* ---- links to other sites ---- */
/* ms between batches of appends to a remote standby, and of its results. Each lost packet stalls
 * the stream for a round trip, so fewer packets mean less lag. Results normally leave with the
 * standby's next lag request. */
#define VXC_REMOTE_APPEND_MS 10u
#define VXC_REMOTE_RESULT_MS 60u
/* bytes of log by which a remote standby may trail and still get its entries from memory … */
#define VXC_REMOTE_NEAR_BYTES (2u * VXC_MIB)
/* … and the memory that those may take: a write unit's buffer is larger than the unit */
#define VXC_REMOTE_MEMORY_BYTES (16u * VXC_MIB)
/* bytes waiting for the socket of a remote standby; more would take from the clients' budget */
#define VXC_REMOTE_OUTBOUND_BYTES_MAX VXC_PEER_FRAME_SIZE_TARGET
/* ms without acknowledgment before the connection of a remote standby is replaced: several
 * retransmissions on a congested link. No election depends on it. */
#define VXC_REMOTE_PATIENCE_MS 5000u
/* bytes of --log-retention; the index of that much log takes 400 MiB of memory */
#define VXC_LOG_RETENTION_MAX (1ull << 40)
/* ms between snapshots for a remote standby whose transfers keep failing. It doubles with each
 * failure, because every attempt loads the primary and the WAN. */
#define VXC_REMOTE_SNAPSHOT_DELAY_MS_MIN 1000u
#define VXC_REMOTE_SNAPSHOT_DELAY_MS_MAX 600000u
/* ms that a member waits for connections within its site before it fetches over the WAN: several
 * attempts to dial */
#define VXC_SITE_CONNECT_WAIT_MS 1000u
/* ms without a response, and without progress, until another source of a snapshot is tried */
#define VXC_SITE_SNAPSHOT_SILENCE_MS 10000u
#define VXC_SITE_SNAPSHOT_STALL_MS   60000u

/* ---- pauses of the event loop (loop_gap.h); see also VXC_PAUSE_MS_MIN ---- */
/* ms by which a wait may overrun its timeout before the sockets are polled again. A second poll
 * costs little, so this only has to exceed scheduling delays. */
#define VXC_LOOP_PAUSE_MS 100u
/* ms between two sweeps of a listener, above which the second is skipped: twice their interval. */
#define VXC_LISTENER_PAUSE_MS 2000u
/* ms between two turns of the gateway, above which all leases are extended: a second more than its
 * longest sleep. */
#define VXC_LEASE_PAUSE_MS 2000u
/* ms that one turn adds to a member's delays, at most: the longest sleep of the loop. It is below
 * the delay that impairs a member, so a pause alone does not. */
#define VXC_DELAY_STEP_MS_MAX 500u

/* ---- a disk that hangs ---- */
/* Election timeouts, and ms at least, that one write of the log may take: then the disk hangs. One
 * that works takes a quarter of that on a bad day, and clients wait no longer for another
 * primary. */
#define VXC_DISK_PATIENCE_TIMES  2u
#define VXC_DISK_PATIENCE_MS_MIN 2000u
/* ms counted for one turn at most: a process that was stopped has measured nothing */
#define VXC_DISK_WATCH_STEP_MS_MAX 1000u
/* ms without any progress of a commit, at least: then the state file hangs. Longer than for the
 * log, because clients do not wait for commits. */
#define VXC_STATE_STALL_MS_MIN 10000u
/* ms after which a commit is observed closely; most have finished by then */
#define VXC_STATE_WATCH_MS 2000u
/* Multiples of the hang limit without a hang, after which a disk has recovered. The next hanging
 * write takes one of them to be detected. */
#define VXC_DISK_RECOVERY_TIMES 2u
/* While writes queue, a log is slow at this fraction of the usual delay, which admission caps. */
#define VXC_THROTTLED_LOG_DIVISOR 8u
/* ms of fast entries after which a stage drops its peak delay: less than a primary needs to find
 * itself impaired. */
#define VXC_DELAY_RECOVERY_MS 1000u
/* ms from which a peak is dropped that way; a lower one is ordinary, and delays no handover. */
#define VXC_DELAY_OUTAGE_MS_MIN 250u

/* ---- degraded members and overload ---- */
/* ms for which a member reports its highest delays, at least: longer than a handover takes */
#define VXC_DELAY_PEAK_MS 2500u
/* Times by which a follower must be faster to get the role; similar disks differ by less. */
#define VXC_HANDOVER_SPEEDUP_MIN 4u
/* Bytes of headroom that it needs if the primary has none: twice what the largest write needs. */
#define VXC_HANDOVER_HEADROOM_MIN (32ull * VXC_MIB)
/* ms until a handover on trial is repeated. The hold-off doubles, unless the member has not given
 * up the role for VXC_HANDOVER_QUIET_TIMES as long. */
#define VXC_HANDOVER_HOLD_MS_MIN 15000u
#define VXC_HANDOVER_HOLD_MS_MAX 600000u
#define VXC_HANDOVER_QUIET_TIMES 8u
/* Times by which the election timeout grows while elections fail. With the default timeout, that
 * covers a candidate and a voter whose disks each take 2 s, the time after which a disk hangs. */
#define VXC_ELECTION_EXTENSION_MAX 8u
/* Clients that must fail to reach the primary before its role moves: one may be misconfigured. */
#define VXC_STRANDED_CLIENTS_MIN 2u
/* Bytes per second at which a large value must reach a quorum: a minute for the largest. */
#define VXC_PEER_BYTES_PER_S_MIN (256u * VXC_KIB)
/* At this interval a report has bytes added to fill an Ethernet frame. A primary whose network
 * drops full packets then loses its quorum, instead of serving only small requests. */
#define VXC_PEER_PADDING_MS   1000u
#define VXC_PEER_PADDING_SIZE 1500u
/* ms of work in the write queue: above a round trip between voters, far below a request timeout */
#define VXC_QUEUE_DELAY_MS_MIN 250u
#define VXC_QUEUE_DELAY_MS_MAX 1000u
/* Bytes that it takes regardless of the throughput: one socket read, or 250 ms at 1 MB/s. */
#define VXC_QUEUE_BYTES_MIN (256u * VXC_KIB)
/* Percent of the memory for uncommitted changes that heavy writers may use. The rest keeps light
 * writers running until the commit is complete. */
#define VXC_COMMIT_CONGESTED_PERCENT 75

/* ---- options of the daemon ---- */
#define VXC_PING_INTERVAL_MS_DEFAULT    20000u /* VERTX_CLUSTER_PING_INTERVAL */
#define VXC_ELECTION_TIMEOUT_MS_DEFAULT 500u
#define VXC_HEARTBEAT_MS_DEFAULT        100u
/* heartbeats in the shortest election timeout: one may be lost or late, and the primary stays */
#define VXC_HEARTBEATS_PER_ELECTION_MIN 2u
/* bytes of log lines that wait for whoever reads them: an hour of a busy node; then they are
 * counted */
#define VXC_ASYNC_OUTPUT_QUEUE_SIZE (256u * VXC_KIB)
/* bytes beyond that for audit lines alone: over 10,000 of them; touched only when needed */
#define VXC_ASYNC_OUTPUT_AUDIT_SIZE (2u * VXC_MIB)
/* bytes beyond those for the requests of operators, whose lines no tenant may displace */
#define VXC_ASYNC_OUTPUT_OPERATOR_SIZE (1u * VXC_MIB)
#define VXC_ASYNC_OUTPUT_SIZE_MAX                                                                  \
    4096u /* bytes of one line, and of one write: a pipe takes them as a whole */
#define VXC_SETTINGS_SIZE_MAX VXC_MIB /* bytes of a file with options; more is another file */

static_assert(VXC_VALUE_SIZE_MAX + VXC_KEY_SIZE_MAX + 4096 < VXC_FRAME_SIZE_MAX,
              "the largest value, a largest key and the heads fit one frame");
static_assert(VXC_ENTRY_SIZE_MAX < VXC_LOG_SEGMENT_SIZE_MIN, "an entry fits a segment");
static_assert(VXC_PEER_OUTBOUND_BYTES_MAX + 2 * VXC_PEER_FRAME_SIZE_MAX <
                  VXC_CONN_OUTBOUND_BYTES_MAX,
              "a peer is never cut as a slow reader");
static_assert(VXC_PEER_ENTRIES_MAX <= 256, "nodes of release 0.1.0 take the longest message");
static_assert(VXC_ENTRY_SIZE_MAX < VXC_CONN_INFLIGHT_BYTES_MAX, "one largest request is admitted");
static_assert(8 + 8 + VXC_ROW_KEY_PLAIN_MAX + 16 <= VXC_ROW_KEY_SIZE_MAX, "a row key fits LMDB");
static_assert(VXC_CONNECTIONS_MAX + VXC_DESCRIPTORS_RESERVED < 20000, "descriptors suffice");
static_assert(VXC_CONN_GUESTS_MAX + 64 < VXC_DESCRIPTORS_RESERVED, "and are left for files");

#endif
