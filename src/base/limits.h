/* All limits and timing constants, each with its unit and reason.
 *
 * Nothing grows without a limit: a full resource yields "busy" (retry) or "no space" (free some
 * first), and `vxc status` shows limits and usage. Tunable values are daemon options whose defaults
 * are here.
 */
#ifndef VXC_BASE_LIMITS_H
#define VXC_BASE_LIMITS_H

#include <stdint.h>

constexpr unsigned VXC_KIB = 1024;
constexpr unsigned VXC_MIB = 1024u * 1024u;

/* ---- protocol sizes ---- */
constexpr unsigned VXC_FRAME_HEADER_SIZE = 16; /* bytes; fixed by the protocol */
/* bytes; a reader can buffer one whole frame */
constexpr unsigned VXC_FRAME_SIZE_MAX = 16u * VXC_MIB;
/* bytes; map keys, set values, multimap keys */
constexpr unsigned VXC_KEY_SIZE_MAX = 64u * VXC_KIB;
/* bytes; map, lock, node, namespace … names */
constexpr unsigned VXC_NAME_SIZE_MAX = 64u * VXC_KIB;
/* bytes; leaves space in a frame for the key, name and headers */
constexpr unsigned VXC_VALUE_SIZE_MAX = VXC_FRAME_SIZE_MAX - 128u * VXC_KIB;
/* bytes kept of the name, program and host that a client reports; a DNS name has at most 253 */
constexpr unsigned VXC_PROCESS_TEXT_SIZE_MAX = 255;
/* operations per transaction; limits the work of one apply */
constexpr unsigned VXC_TRANSACTION_OPS_MAX = 1024;
constexpr unsigned VXC_SCAN_PAGE_ROWS_MAX = 10000;         /* rows per page; keeps a turn short */
constexpr unsigned VXC_SCAN_PAGE_BYTES_MAX = 1u * VXC_MIB; /* bytes per page, at least one row */
constexpr unsigned VXC_SCAN_PAGE_BYTES_DEFAULT = 256u * VXC_KIB;
/* waiters listed per lock in a search; lock_get lists more */
constexpr unsigned VXC_SEARCH_WAITERS_MAX = 16;
/* objects measured per page; each costs a row lookup */
constexpr unsigned VXC_USAGE_PAGE_OBJECTS_MAX = 2000;
/* rows per page, each at most about 1 KiB */
constexpr unsigned VXC_CONNECTION_PAGE_ROWS_MAX = 1000;

/* ---- the client ---- */
/* Smallest value, in bytes, that VXC_REQUEST_BORROW sends without a copy. Copying a smaller one
 * costs less than its own iovec. */
constexpr unsigned VXC_CLIENT_BORROW_SIZE_MIN = 16u * VXC_KIB;
/* member addresses that a client learns in addition to its endpoints: a whole cluster */
constexpr unsigned VXC_CLIENT_LEARNED_MAX = 16;
/* ms before a failed address is retried. The delay doubles per failure, and half of it is jitter. A
 * node restarts in about the minimum. */
constexpr unsigned VXC_CLIENT_RECONNECT_MS_MIN = 20;
constexpr unsigned VXC_CLIENT_RECONNECT_MS_MAX = 1000;
/* ms until a denied client retries with the same credentials; it doubles with each denial. The
 * maximum is well within a session timeout, so that a correction on the server is noticed. */
constexpr unsigned VXC_CLIENT_DENIED_MS_MIN = 100;
constexpr unsigned VXC_CLIENT_DENIED_MS_MAX = 2000;
/* The factor by which failures can extend the timeout of a connection attempt: enough for a slow
 * link, while a dead address delays the others only for a bounded time. */
constexpr unsigned VXC_CLIENT_TIMEOUT_GROWTH_MAX = 16;
/* ms before a client retries a node that is not the primary. An election takes one or two election
 * timeouts, and writes should resume within a second of a primary's failure. */
constexpr unsigned VXC_CLIENT_SEARCH_MS_MIN = 10;
constexpr unsigned VXC_CLIENT_SEARCH_MS_MAX = 100;
/* After this many ms without a primary, the retry delay is multiplied by
 * VXC_CLIENT_SEARCH_SLOWDOWN_FACTOR. */
constexpr unsigned VXC_CLIENT_SEARCH_EAGER_MS = 5000;
constexpr unsigned VXC_CLIENT_SEARCH_SLOWDOWN_FACTOR = 5;
/* Connect timeout in ms: without another address to try, and with one. The latter doubles per
 * failure, up to the former. */
constexpr unsigned VXC_CLIENT_CONNECT_MS_MAX = 3000;
constexpr unsigned VXC_CLIENT_CONNECT_MS = 300;
/* ms for a DNS lookup before another address is tried; doubles per failure. A recursive query takes
 * a few hundred. */
constexpr unsigned VXC_CLIENT_LOOKUP_MS = 500;
/* DNS timeout in ms while the previous lookup is unanswered: the name server is either down, or
 * will have responded by the next attempt. */
constexpr unsigned VXC_CLIENT_LOOKUP_MS_SILENT = 100;
/* ms that vxc bench waits for DNS; a dead first name server costs 5,000 */
constexpr int VXC_LOOKUP_WAIT_MS = 10000;
/* concurrent DNS lookups per process, one thread each: enough for two clusters */
constexpr unsigned VXC_CLIENT_LOOKUPS_MAX = 32;
/* age in ms after which new callers start another DNS lookup instead of sharing a running one */
constexpr unsigned VXC_CLIENT_LOOKUP_SHARED_MS = 3000;
/* ms for which the result of an abandoned DNS lookup is cached; a client retries within that
 * time */
constexpr unsigned VXC_CLIENT_LOOKUP_CACHE_MS = 10000;
/* ms for the response to a hello before another address is tried; doubles per failure, for slow
 * links */
constexpr unsigned VXC_CLIENT_HELLO_MS = 500;
/* ms of silence, with a request in flight, until the server is pinged; and ms after the ping until
 * another address is tried. The latter doubles each time the same node times out. */
constexpr unsigned VXC_CLIENT_PING_AFTER_MS = 500;
constexpr unsigned VXC_CLIENT_SILENCE_MS = 2000;
/* Upper limit in ms of the silence timeout (three ping intervals) if there is no other address. */
constexpr unsigned VXC_CLIENT_SILENCE_MS_MAX = 20000;
/* ms that a client waits on a deposed primary for the outcome of requests that cannot be retried
 * elsewhere; a reachable node responds immediately */
constexpr unsigned VXC_CLIENT_LEAVE_MS = 300;
/* Default grace period: ms that a session outlives its closed connection. It covers a proxy restart
 * and several reconnects, yet frees the locks of a killed process quickly. */
constexpr unsigned VXC_CLIENT_CLOSE_GRACE_MS = 3000;
/* Pings per session timeout. After an outage of half the timeout, more than a quarter remains for
 * reconnecting before the session is in doubt. */
constexpr unsigned VXC_CLIENT_PINGS_PER_LEASE = 8;
/* Minimum ms between the primary's leadership checks when only pings of idle sessions wait for one;
 * far below any ping timeout. A session with a short timeout waits at most
 * 1/VXC_PING_ROUNDS_PER_LEASE_MIN of it. */
constexpr unsigned VXC_PING_ROUND_SPACING_MS = 20;
constexpr unsigned VXC_PING_ROUNDS_PER_LEASE_MIN = 256;
/* ms that a step of a connection attempt may take however short the lease is: several WAN round
 * trips */
constexpr unsigned VXC_CLIENT_ATTEMPT_MS_MIN = 1000;
/* Abandoned connections that a client keeps open. Each was silent for seconds, or is closed by a
 * node that is no longer the primary, so a lease expires before there are this many. */
constexpr unsigned VXC_CLIENT_PARKED_MAX = 8;
/* Connections that a client keeps while it searches for the primary: seven members and a load
 * balancer. */
constexpr unsigned VXC_CLIENT_POOLED_MAX = 8;
/* Maximum age in ms of a pooled connection. Reconnecting through a load balancer may reach another
 * node, so there the age limit starts at an election timeout. */
constexpr unsigned VXC_CLIENT_POOLED_MS_MIN = 500;
constexpr unsigned VXC_CLIENT_POOLED_MS_MAX = 30000;
/* ms without a pong until a client tests the path to the primary with a TCP connection, and the
 * timeout of that test: more than a WAN round trip and a retransmission. */
constexpr unsigned VXC_CLIENT_PATH_CHECK_MS = 500;
/* ms without path checks after one has failed, so that a congested link costs few reconnections */
constexpr unsigned VXC_CLIENT_PATH_CHECK_PAUSE_MS = 30000;
/* ms for which a client's request, or its report of an unreachable primary, counts as evidence of
 * the primary's reachability. It exceeds the 1,250 ms for which a client with a 10 s session tries
 * the primary and sends no reports. */
constexpr unsigned VXC_REACH_WINDOW_MS = 1500;
/* ms by which a new primary postpones an expiry at most while other sessions are being resumed:
 * 15,000 TLS handshakes. The locks of a dead client are released that much later. */
constexpr unsigned VXC_LEASE_POSTPONE_MS_MAX = 30000;
/* ms after a connection has stalled during which its session's grace period does not expire,
 * because the client may close the silent connection itself. It covers the interval between lease
 * checks, and the client's backoff and reconnect. */
constexpr unsigned VXC_LEASE_RECONNECT_MS = 3000;
/* Lease renewals that the primary sends unasked per session timeout, and the range of ms between
 * them. The first may take two intervals, which is half of the silence that a client tolerates. The
 * minimum limits the cost of sampling all connections. */
constexpr unsigned VXC_RENEWALS_PER_LEASE = 16;
constexpr unsigned VXC_RENEWAL_MS_MIN = 20;
constexpr unsigned VXC_RENEWAL_MS_MAX = VXC_CLIENT_SILENCE_MS / 4;
/* bytes received from a client in one renewal interval that suggest that its pings wait behind an
 * upload */
constexpr unsigned VXC_RENEWAL_UPLOAD_BYTES = 16u * VXC_KIB;
/* session timeouts for which TCP acknowledgments alone keep a session alive while no input is read;
 * a live client reconnects after 10 */
constexpr unsigned VXC_PAUSE_LEASES_MAX = 12;
/* send times that a client records per session timeout, to know when it sent the bytes that a
 * renewal acknowledges */
constexpr unsigned VXC_CLIENT_SEND_TIME_SAMPLES = 32;
/* bytes that a client may always have in flight, so that a light load is never delayed */
constexpr unsigned VXC_CLIENT_WINDOW_BYTES_MIN = 64u * VXC_KIB;
/* bytes in flight until a latency has been measured: one second of the slowest supported link */
constexpr unsigned VXC_CLIENT_WINDOW_BYTES_FIRST = 1u * VXC_MIB;
/* A response widens the window to at most N times the bytes in flight when its request was sent,
 * because a rate-limited link passes a short burst much faster than a lasting load. With 3,
 * the limit never applies to round trips of VXC_CLIENT_WINDOW_QUEUE_MS or more. */
constexpr unsigned VXC_CLIENT_WINDOW_BYTES_GROWTH = 3;
/* Reads that a client may have in flight before it knows the response sizes. A response raises the
 * limit to MIN plus GROWTH times the reads that were in flight ahead of its request, which allows
 * 4,096 in four round trips. */
constexpr unsigned VXC_CLIENT_WINDOW_READS_MIN = 16;
constexpr unsigned VXC_CLIENT_WINDOW_READS_GROWTH = 8;
/* ms that a client's requests may queue behind each other once they are sent: enough to keep a
 * server busy, and short for a lock call that follows them */
constexpr unsigned VXC_CLIENT_WINDOW_QUEUE_MS = 50;
/* An overloaded client sends a request only with 1/N of its timeout to spare, so that a slow commit
 * does not make the outcome unknown. */
constexpr unsigned VXC_CLIENT_WINDOWS_PER_TIMEOUT = 4;
/* ms until a client resends refused requests. The delay doubles while the same request is refused
 * first, and half of it is jitter. The maximum is far below a timeout. */
constexpr unsigned VXC_CLIENT_BUSY_RETRY_MS_MIN = 5;
constexpr unsigned VXC_CLIENT_BUSY_RETRY_MS_MAX = 250;
/* ms without a driver until the keepalive thread takes over: longer than the usual gap between
 * calls, which then need no thread switch, and far below the grace period */
constexpr unsigned VXC_CLIENT_KEEPALIVE_AFTER_MS = 200;
/* bytes of notices buffered while the keepalive thread drives: a few thousand typical events */
constexpr unsigned VXC_CLIENT_HELD_BYTES_MAX = 4u << 20;
/* ms that freeing a client waits for the server to confirm that the open session keeps its full
 * lease */
constexpr unsigned VXC_CLIENT_SHUTDOWN_MS = 2000;
/* ms between requests for the member list */
constexpr unsigned VXC_CLIENT_MEMBERS_MS = 30000;
/* clusters whose highest epoch a client remembers; its cluster changes only with a restore */
constexpr unsigned VXC_CLIENT_CLUSTERS_MAX = 16;
/* ms after losing the primary's connection during which a client tries other sites only when
 * redirected there. A wrong guess costs two WAN round trips, and nearby members know the new
 * primary sooner. Well below an election timeout. */
constexpr unsigned VXC_CLIENT_NEARBY_MS = 250;
/* ms that a ping may be unanswered before the client opens extra connections (probes) to check
 * other nodes for a site failover: a WAN round trip */
constexpr unsigned VXC_CLIENT_PROBE_AFTER_MS = 250;
/* ms between the hellos on a probe (a connection that checks for a site failover), and between
 * polls of its socket. Both add to the server's failover time of about 1,100 ms. The hello interval
 * doubles after VXC_CLIENT_SEARCH_EAGER_MS. */
constexpr unsigned VXC_CLIENT_PROBE_HELLO_MS = 100;
constexpr unsigned VXC_CLIENT_PROBE_POLL_MS = 20;
/* ms for a probe's connect, and for its hello: five round trips to a distant site. It doubles per
 * failure, up to VXC_CLIENT_CONNECT_MS_MAX. */
constexpr unsigned VXC_CLIENT_PROBE_CONNECT_MS = 1000;
/* Probes per process. Each takes two descriptors and a TLS handshake; together they use a quarter
 * of the usual descriptor limit of 1,024. */
constexpr unsigned VXC_CLIENT_PROBES_MAX = 128;
/* ms that a client with a staleness limit stays on the primary without needing it. Each attempt to
 * return to a node that still lags costs one read about three WAN round trips. */
constexpr unsigned VXC_CLIENT_RETURN_MS = 5000;

/* ---- the Raft log ---- */
constexpr unsigned VXC_ENTRY_SIZE_TARGET = 1u * VXC_MIB; /* bytes at which an entry is closed */
/* bytes; an entry with one largest request */
constexpr unsigned VXC_ENTRY_SIZE_MAX = VXC_FRAME_SIZE_MAX + 4u * VXC_KIB;
/* a command's position in its entry fits 16 bits */
constexpr unsigned VXC_ENTRY_COMMANDS_MAX = 65535;
/* operations at which an entry is closed: a commit takes whole entries, and each operation may
 * change an LMDB page, so an entry exceeds the budget of a commit by about 8 MiB at most */
constexpr unsigned VXC_ENTRY_OPS_TARGET = 2048;
constexpr unsigned VXC_LOG_BLOCK_SIZE = 4096; /* bytes; write units are padded to it */
#ifndef VXC_LOG_SEGMENT_SIZE                  /* the portable node has smaller ones */
#define VXC_LOG_SEGMENT_SIZE (64u * VXC_MIB)  /* bytes; preallocated and recycled */
#endif
/* bytes of a segment on a small disk: the largest entry still fits */
constexpr unsigned VXC_LOG_SEGMENT_SIZE_MIN = 20u * VXC_MIB;
/* bytes per segment of a new log: fits an entry of the target size and the reserve */
constexpr unsigned VXC_LOG_SEGMENT_SIZE_FIRST = 2u * VXC_MIB;
/* ms; a segment that fills faster is followed by larger ones, because a rotation costs flushes */
constexpr unsigned VXC_LOG_SEGMENT_FILL_MS = 60000;
/* bytes of the last segment that are reserved for 192 entries of deletes and 64 elections */
constexpr unsigned VXC_LOG_RESERVE = 1u * VXC_MIB;
/* write units in flight; 2 to 4 raise the flush rate 2.4 times */
constexpr unsigned VXC_LOG_INFLIGHT_MAX = 4;
/* bytes proposed but not yet applied; further writes get "busy" */
constexpr unsigned VXC_LOG_UNCOMMITTED_MAX = 64u * VXC_MIB;
/* bytes of compactable log that are retained for slow followers */
constexpr unsigned VXC_LOG_TRAILING_SIZE = 64u * VXC_MIB;
/* ms without a write until the Raft log appends an empty unit, which records that the earlier units
 * are durable */
constexpr unsigned VXC_LOG_MARKER_IDLE_MS = 100;

/* bytes of dropped segments that await recycling: the log of one largest commit */
#define VXC_LOG_RECYCLE_BYTES_MAX (VXC_LOG_UNSYNCED_MAX / 8)
/* ms until a dropped segment is unlinked instead of recycled; under load the next commit comes
 * sooner */
constexpr unsigned VXC_LOG_RECYCLE_MS = 30000;

/* ms over which the longest recent flush is reported: one or two status polls */
constexpr unsigned VXC_LOG_RECENT_MS = 10000;

/* ---- health: problems that are logged when they begin and end ---- */
constexpr unsigned VXC_HEALTH_CHECK_MS = 1000; /* ms between checks of the disk and the members */
/* microseconds from which a flush is slow: 100 typical flushes, or an election timeout */
constexpr unsigned VXC_HEALTH_FLUSH_SLOW_US = 500000;
/* ms for which a problem such as a full disk must be gone, so that flapping is logged once */
constexpr unsigned VXC_HEALTH_QUIET_MS = 5000;
/* ms without contact until a member is reported; a restart takes less */
constexpr unsigned VXC_HEALTH_SILENCE_MS = 3000;
/* ms that a member lags until it is logged: catching up after a restart takes less */
constexpr unsigned VXC_HEALTH_BEHIND_MS = 10000;
/* ms of replication lag above which a standby site is reported: twenty times the lag of a loaded
 * intercontinental link, and more than a leader election or a restart causes. */
constexpr unsigned VXC_HEALTH_SITE_LAG_MS = 10000;
/* ms of clock jump between two checks that is reported; time services adjust in smaller steps */
constexpr int VXC_HEALTH_CLOCK_MS = 1000;
/* An external LMDB reader is reported once it has held one transaction for this many ms and pins
 * this many bytes. A dump of a million rows stays below both. */
constexpr unsigned VXC_HEALTH_READER_MS = 10000;
constexpr uint64_t VXC_HEALTH_PINNED_BYTES = 16ull * VXC_MIB;

/* ---- between the nodes of a cluster ---- */
/* messages queued per peer (a log range is one); more are dropped */
constexpr unsigned VXC_OUTBOX_MESSAGES_MAX = 256;
constexpr unsigned VXC_PEER_ENTRIES_MAX = 256; /* entries per message; peers accept no more */
/* entries in flight to one peer: 10,000 per second at a 200 ms round trip, with retransmissions */
constexpr unsigned VXC_PEER_INFLIGHT_ENTRIES = 8192;
/* Bytes in flight to one peer, which holds them in memory until they are on disk. Equal to the
 * primary's own limit; lower if memory is small. */
constexpr unsigned VXC_PEER_INFLIGHT_BYTES = VXC_LOG_UNCOMMITTED_MAX;
constexpr unsigned VXC_CHECKPOINT_MS = 60000; /* ms between comparisons of the members' digests */

/* ---- the state ---- */
constexpr unsigned VXC_ROW_KEY_SIZE_MAX = 511; /* bytes; LMDB's own limit */
/* bytes of a user key that a row key stores unhashed */
constexpr unsigned VXC_ROW_KEY_PLAIN_MAX = 440;
/* bytes of clean rows that an offline tool caches */
constexpr uint64_t VXC_CLEAN_BYTES_DEFAULT = 256ull * VXC_MIB;
/* bytes of dirty and frozen rows, which a crash must replay; heavy writers wait from three
 * quarters of it */
constexpr uint64_t VXC_DIRTY_BYTES_MAX = 1024ull * VXC_MIB;
/* Bytes of modified pages after which a commit writes them out, so that its final flush is short. A
 * very large commit raises this from the minimum to the maximum. */
constexpr uint64_t VXC_COMMIT_PAGES_BYTES_MIN = 32ull * VXC_MIB;
constexpr uint64_t VXC_COMMIT_PAGES_BYTES_MAX = 128ull * VXC_MIB;
/* ms over which a paced commit may spread its writes; it ends before the next one is due */
constexpr unsigned VXC_COMMIT_PACE_MS_MAX = 1000;
/* bytes of memory for one commit: modified pages, rows and their copies in LMDB. Apply waits for
 * the running commit rather than exceed it. */
constexpr uint64_t VXC_COMMIT_BYTES_MAX = 2048ull * VXC_MIB;
/* bytes of --memory that the row cache leaves to commits, requests, the log and snapshots */
constexpr uint64_t VXC_WORKING_BYTES_MIN = 64ull * VXC_MIB;
/* bytes of log to replay from which a start first preloads the state, if it fits in memory */
constexpr uint64_t VXC_PRELOAD_LOG_BYTES = 16ull * VXC_MIB;
/* Bytes of log not yet synced to LMDB, which limits the log's disk usage and the replay at startup.
 * An eighth starts a commit, and heavy writers wait from three quarters. */
constexpr uint64_t VXC_LOG_UNSYNCED_MAX = 4096ull * VXC_MIB;
/* ms without a change until dirty rows are committed */
constexpr unsigned VXC_WRITE_BEHIND_IDLE_MS = 100;
/* rows of cleared objects deleted per commit */
constexpr unsigned VXC_RECLAIM_ROWS_PER_COMMIT = 20000;
constexpr uint64_t VXC_LMDB_MAP_SIZE = 1ull << 40; /* bytes of address space, not of disk */
/* Bytes of page buffers that LMDB may retain after a commit. More is released once no commit has
 * needed it for this many ms; any sooner, the next commit would allocate it again. */
constexpr uint64_t VXC_STORE_RETAINED_BYTES = 32ull * VXC_MIB;
constexpr unsigned VXC_STORE_RETAINED_MS = 5000;
constexpr unsigned VXC_LMDB_DATABASES_MAX = 16; /* named databases, never one per map */
/* ms until a failed compaction is retried. It doubles with each failure, because an attempt may
 * copy the whole state. */
constexpr unsigned VXC_COMPACT_RETRY_MS_MIN = 60000;
constexpr unsigned VXC_COMPACT_RETRY_MS_MAX = 3600000;
/* bytes of keys and values: the default of --state-quota, and the limit of state format 1 */
constexpr uint64_t VXC_QUOTA_BYTES_DEFAULT = 64ull << 30;
/* bytes; half of the map, because pages may be half empty */
constexpr uint64_t VXC_QUOTA_BYTES_MAX = VXC_LMDB_MAP_SIZE / 2;

/* ---- duty cycles of background work (duty_cycle.h) ---- */
/* The pause of a snapshot's thread at full load, as a multiple of its CPU time, so that it uses a
 * quarter of a core. The maximum is short because a cancellation waits for the pause. */
constexpr unsigned VXC_SNAPSHOT_THROTTLE_PAUSE_FACTOR = 3;
constexpr unsigned VXC_SNAPSHOT_THROTTLE_PAUSE_NS_MAX = 100000000;
/* The pause after a step that frees part of a deleted file, as a multiple of its duration, so that
 * the log has the disk most of the time. The maximum is short because a stopping node waits. */
constexpr unsigned VXC_DISK_RELEASE_PAUSE_FACTOR = 3;
constexpr unsigned VXC_DISK_RELEASE_PAUSE_NS_MAX = 100000000;
/* The pause after a compaction of scattered free pages, as a multiple of its duration. Commits wait
 * for such a compaction, and some workloads fragment the file again immediately. */
constexpr unsigned VXC_HOLES_PAUSE_FACTOR = 50;
constexpr unsigned VXC_HOLES_PAUSE_MS_MIN = 60000;
/* The pause after trimming the heap, as a multiple of its duration, so that trimming takes at most
 * a fifth of the event loop's time. */
constexpr unsigned VXC_TRIM_PAUSE_FACTOR = 4;
/* The pause in deleting expired and marked rows after their checkpoint, as a multiple of the time
 * that the voters took to commit it, so that the slowest disk sets the pace. The maximum keeps one
 * stalled commit from delaying the deletion. */
constexpr unsigned VXC_RECLAIM_PAUSE_FACTOR = 1;
constexpr unsigned VXC_RECLAIM_PAUSE_MS_MAX = 1000;

/* ---- disk space ---- */
/* bytes preallocated past the end of the state file for the pages that deletes copy: three commits
 * that each expire VXC_REAP_ROWS_PER_ENTRY scattered rows fit the minimum */
constexpr uint64_t VXC_STATE_RESERVE_MIN = 16ull * VXC_MIB;
constexpr uint64_t VXC_STATE_RESERVE_MAX = 32ull * VXC_MIB;
/* bytes of state up to which a single node keeps its first segment size and reserve */
constexpr uint64_t VXC_STATE_SMALL_BYTES = 1ull * VXC_MIB;
/* bytes of a small node's reserve: a quarter for session state, a copy of every page, and
 * margins */
constexpr uint64_t VXC_STATE_RESERVE_FIRST = 10ull * VXC_MIB;
/* bytes by which session state may grow the state while a majority of the voters is full: a part of
 * the smallest reserve that deletes do not need */
constexpr uint64_t VXC_SESSION_ALLOWANCE_BYTES = VXC_STATE_RESERVE_MIN / 4;
/* bytes by which the HA entries of Vert.x nodes may exceed the state quota */
constexpr uint64_t VXC_QUOTA_ALLOWANCE_BYTES = 1ull * VXC_MIB;
/* bytes that the state leaves free for the files written at startup and a small snapshot */
constexpr uint64_t VXC_DISK_FLOOR_BYTES = 4ull * VXC_MIB;
/* bytes beyond the reserve at which growth stops: more than the few pages that every commit frees,
 * so that a full disk does not alternate between refusing and accepting writes */
constexpr uint64_t VXC_DISK_HYSTERESIS_BYTES = 1ull * VXC_MIB;
/* bytes of free disk space above which the free pages of the state are not worth counting */
constexpr uint64_t VXC_DISK_PLENTY_BYTES = 1024ull * VXC_MIB;

/* ---- sessions and what they own ---- */
constexpr unsigned VXC_SESSIONS_MAX = 65536; /* sessions per cluster */
constexpr unsigned VXC_SESSION_TIMEOUT_MS_MIN = 100;
constexpr unsigned VXC_SESSION_TIMEOUT_MS_MAX = 3600000;
constexpr unsigned VXC_SESSION_TIMEOUT_MS_DEFAULT = 20000;
/* cached replies per session = its in-flight window */
constexpr unsigned VXC_SESSION_REPLIES_MAX = 4096;
/* bytes of cached replies per session */
constexpr unsigned VXC_SESSION_REPLY_BYTES_MAX = 1u * VXC_MIB;
constexpr unsigned VXC_SESSION_LOCKS_MAX = 131072; /* locks held or waited for per session */
constexpr unsigned VXC_SESSION_WATCHES_MAX = 4096;
/* watches of single addresses, in addition to VXC_SESSION_WATCHES_MAX: a Vert.x node has one per
 * address it uses */
constexpr unsigned VXC_SESSION_ADDRESS_WATCHES_MAX = 131072;
constexpr unsigned VXC_SESSION_REGISTRATIONS_MAX = 1048576;
constexpr unsigned VXC_LOCK_WAITERS_MAX = 65536; /* waiters per lock */
/* bytes of events kept for sessions that resume: from thousands of typical events to several of the
 * largest size */
constexpr uint64_t VXC_EVENT_HISTORY_BYTES_MIN = 4ull * VXC_MIB;
constexpr uint64_t VXC_EVENT_HISTORY_BYTES_MAX = 64ull * VXC_MIB;
/* expired rows removed at the start of one entry */
constexpr unsigned VXC_REAP_ROWS_PER_ENTRY = 1000;
/* Items that one entry's commands delete directly, about 3 MiB of changed rows; the rest is marked
 * for later reclamation. The session of a large Vert.x node fits. Part of state format 7. */
constexpr unsigned VXC_REMOVAL_ITEMS_PER_ENTRY = 8192;
/* ms between two turns above which the process counts as paused, and reads wait for the expiries
 * that became due: twice the loop's longest sleep */
constexpr unsigned VXC_PAUSE_MS_MIN = 1000;
/* A follower's saved cluster time also applies to later entries whose stamps are up to this many ms
 * newer; it is saved again after half of that. Below 1000, the ms that a primary of an older
 * release counts for any pause. */
constexpr unsigned VXC_TIME_RECORD_SPAN_MS = 900;
/* ms subtracted from the saved cluster time when it is applied to a later entry, which may have
 * arrived late; a crash can lose as much cluster time */
constexpr unsigned VXC_TIME_RECORD_SLACK_MS = 100;
/* ms of downtime across a reboot that count toward TTLs. A longer gap is more likely a clock that
 * was never set, and counting it would delete every entry that has a TTL. */
constexpr uint64_t VXC_REBOOT_DOWNTIME_MS_MAX = UINT64_C(30) * 24 * 3600 * 1000;
/* ms between the empty entries of an idle primary while a deadline is pending. The maximum is the
 * running time that a reboot can forget; each entry costs a flush of the log. */
constexpr unsigned VXC_TICK_MS_MAX = 2000;
/* ms between those empty entries at the start of a term */
constexpr unsigned VXC_TICK_MS_MIN = 250;

/* ---- the cluster's members ---- */
/* Rows of current members: twice VXC_CONFIGURATION_MEMBERS_MAX, because a row exists before its
 * member joins the configuration and after it leaves. */
constexpr unsigned VXC_MEMBERS_MAX = 32;
/* Ids of removed members, 40 bytes each and never reused. At the limit, removals fail until a
 * snapshot is restored. */
constexpr unsigned VXC_MEMBERS_FORGOTTEN_MAX = 65536;
/* bytes of "host:port"; a DNS name has at most 253 */
constexpr unsigned VXC_MEMBER_ADDRESS_SIZE_MAX = 299;
/* Microseconds (25 days) by which a restored cluster's first fencing token is ahead of the clock.
 * This exceeds the 2^40 that release 0.1.0 skipped, and a clock that is less far behind still
 * yields higher tokens than a cluster that was never restored. */
constexpr uint64_t VXC_RESTORE_TOKENS_AHEAD = 1ull << 41;
/* Added to the highest known token if the clock yields no higher one: 19 hours at a million locks
 * per second. */
constexpr uint64_t VXC_RESTORE_TOKENS_STEP = 1ull << 36;
/* A failover adds this to the next fencing token and id. The previous site needs 12 days at a
 * million locks per second to get there. */
constexpr uint64_t VXC_FAILOVER_TOKEN_JUMP = 1ull << 40;
/* Election timeouts for which the active site must be silent before a failover: it would have
 * elected a new primary by then. */
constexpr unsigned VXC_FAILOVER_SILENCE_FACTOR = 2;
/* ms between polls in a failover; adds to it at most twice */
constexpr unsigned VXC_FAILOVER_POLL_MS = 25;
/* Bytes per message when a failover copies the log: 5 Mbit/s carries them within the default
 * election timeout. */
constexpr unsigned VXC_FAILOVER_COPY_BYTES = 256u * VXC_KIB;
/* election timeouts without progress until that log copy fails */
constexpr unsigned VXC_FAILOVER_COPY_STALL_FACTOR = 3;
/* ms that a failover request waits for a slow apply */
constexpr unsigned VXC_FAILOVER_APPLY_MS_MAX = 60000;
/* ms between lag requests from another site; adds to the lag */
constexpr unsigned VXC_LAG_INTERVAL_MS = 20;
/* replication lag samples that wait for their log index to be applied; when full, every other one
 * is dropped */
constexpr unsigned VXC_LAG_RESULTS_MAX = 64;
/* ms of lag up to which a standby is promoted; as a voter it would delay commits that long */
constexpr unsigned VXC_PROMOTION_LAG_MS_MAX = 1000;
/* A higher token means a corrupt state: the clock needs 140,000 years to get there. */
constexpr uint64_t VXC_FENCING_TOKEN_MAX = 1ull << 62;
/* entries of the parent directory searched for earlier restores, at a restore and a first start */
constexpr unsigned VXC_SIBLING_DIRECTORIES_MAX = 4096;
/* ids of state syncs remembered to detect duplicates */
constexpr unsigned VXC_STATE_SYNC_IDS_MAX = 1024;

/* ---- users ---- */
constexpr unsigned VXC_USERS_MAX = 10000;            /* users; startup reads all their rows */
constexpr unsigned VXC_USER_SIZE_MAX = 4u * VXC_KIB; /* bytes per row: a few hundred grants */
constexpr unsigned VXC_USER_NAME_SIZE_MAX = 253;     /* bytes; fits a DNS name from a certificate */
/* per user, so that old tokens stay valid during a rotation */
constexpr unsigned VXC_USER_TOKENS_MAX = 4;
constexpr unsigned VXC_TOKEN_SECRET_SIZE = 43; /* characters of base64, for over 256 random bits */

/* Tenant limits (src/fsm/tenants/limit.h), which stay in memory with their names. */
/* two per user, and one namespace each */
constexpr unsigned VXC_TENANT_LIMITS_MAX = 3u * VXC_USERS_MAX;
/* bytes; no grant names a longer one */
constexpr unsigned VXC_LIMITED_NAME_SIZE_MAX = VXC_USER_SIZE_MAX;
/* Bytes that an item counts beyond its data: about what a row adds. Part of state format 3. */
constexpr int VXC_USAGE_ITEM_BYTES = 64;
/* Bytes by which session state may exceed a namespace's limit, or this fraction of the limit if
 * that is more: enough for instances with 100,000 registrations. Part of state format 8. */
constexpr uint64_t VXC_USAGE_HEADROOM_BYTES_MIN = 16ull * VXC_MIB;
constexpr unsigned VXC_USAGE_HEADROOM_DIVISOR = 8;
/* Tenant limits per resource that the metrics show, fullest first; caps the number of time
 * series. */
constexpr unsigned VXC_LIMIT_METRICS_MAX = 100;

/* ---- connections ---- */
constexpr unsigned VXC_CONNECTIONS_MAX = 16384; /* below the usual descriptor limit of 20,000 */
/* descriptors not for clients: guests, two connections per member, log, state, snapshots */
constexpr unsigned VXC_DESCRIPTORS_RESERVED = 192;
/* Guest connections above connections_max. More than all members need, so a flood must fill them
 * all within one handshake to lock a member out. */
constexpr unsigned VXC_CONN_GUESTS_MAX = 64;
/* per connection; then its socket is not read */
constexpr unsigned VXC_CONN_INFLIGHT_REQUESTS_MAX = 8192;
/* request bytes waiting per connection */
constexpr unsigned VXC_CONN_INFLIGHT_BYTES_MAX = 32u * VXC_MIB;
/* unread reply bytes; then the connection is closed */
constexpr unsigned VXC_CONN_OUTBOUND_BYTES_MAX = 64u * VXC_MIB;
/* bytes of replies that are sent without waiting for the end of the turn */
constexpr unsigned VXC_CONN_SEND_BYTES = 256u * VXC_KIB;
constexpr unsigned VXC_CONN_READ_SIZE = 256u * VXC_KIB; /* bytes per socket read */
/* ms for the first complete frame; stops a slowloris */
constexpr unsigned VXC_CONN_HELLO_MS = 10000;
constexpr unsigned VXC_CONN_FRAME_MS = 30000; /* ms to transfer a frame, or each slice of it */
/* bytes of output after which a lease renewal can be inserted; a batch of VXC_CONN_SEND_BYTES
 * fits */
constexpr unsigned VXC_CONN_SLICE_BYTES = 320u * VXC_KIB;
/* unsent bytes in the kernel ahead of a renewal; enough to supply a fast link between two turns */
constexpr unsigned VXC_CONN_UNSENT_BYTES_MAX = 256u * VXC_KIB;
/* request bytes waiting on all connections */
constexpr uint64_t VXC_NODE_INFLIGHT_BYTES_MAX = 256ull * VXC_MIB;
/* bytes of reads that are deferred until their clients consume earlier replies */
constexpr uint64_t VXC_NODE_DEFERRED_BYTES_MAX = 64ull * VXC_MIB;
/* bytes of partial frames and unread replies on all connections; then stalled ones are closed */
constexpr uint64_t VXC_NODE_HELD_BYTES_MAX = 512ull * VXC_MIB;
constexpr unsigned VXC_CONN_CONNECT_MS = 2000; /* ms per attempt to resolve a name and connect */

/* ---- work per loop iteration, in the units of vxc_table_work_units_done() ---- */
/* Applying the log, delivering events and large reads each stop after this much work, which takes
 * 10 to 20 ms. The loop then sends heartbeats and reads its sockets. */
constexpr unsigned VXC_APPLY_WORK_PER_TURN = 16384;
constexpr unsigned VXC_DELIVERY_WORK_PER_TURN = 8192;
constexpr unsigned VXC_READ_WORK_PER_TURN = 16384;
/* Scans between two pipelined writes of a connection. They all run when the first write is applied;
 * with more, the second write is not proposed until they are answered. */
constexpr unsigned VXC_CONN_SCANS_BETWEEN_WRITES_MAX = 4;

/* ---- events that await delivery (the backlog) ---- */
/* bytes; above it, connections that keep producing events are not read */
constexpr uint64_t VXC_BACKLOG_BYTES_MIN = 16ull * VXC_MIB;
constexpr uint64_t VXC_BACKLOG_BYTES_MAX = 256ull * VXC_MIB;
/* bytes of events after which a connection is throttled as a producer; occasional writers
 * continue */
constexpr unsigned VXC_BACKLOG_PRODUCER_BYTES = 64u * VXC_KIB;
/* multiple of the memory budget for undelivered events at which the slowest watcher is
 * disconnected; requests already in flight when throttling began fit below it */
constexpr unsigned VXC_BACKLOG_HARD_FACTOR = 4;
/* Multiple of the memory budget for undelivered events up to which events keep old values. One
 * small command can remove many large entries; this is below VXC_BACKLOG_HARD_FACTOR so that only
 * the watchers of old values are affected. */
constexpr unsigned VXC_BACKLOG_OLD_VALUE_FACTOR = 2;
/* ms that a watcher may throttle producers without reading anything: a long garbage collection */
constexpr unsigned VXC_BACKLOG_STALL_MS = 2000;
/* ms that a reading watcher may throttle producers; longer is a sustained overload, not a burst */
constexpr unsigned VXC_BACKLOG_THROTTLE_MS_MAX = 30000;
/* A watcher gets a resync if its call has waited CALL_WAIT_MS behind events that need over
 * DRAIN_MS_MAX to send. The first leaves half of the default call timeout for a retry; the second
 * is twice that timeout. */
constexpr unsigned VXC_BACKLOG_CALL_WAIT_MS = 1500;
constexpr unsigned VXC_BACKLOG_DRAIN_MS_MAX = 10000;
/* bytes of replies queued behind a connection's events from which its requests are not read */
constexpr unsigned VXC_BACKLOG_REPLY_BYTES = 1u * VXC_MIB;
/* event bus addresses per connection whose queued registration lists are merged into the latest;
 * about 150 bytes each */
constexpr unsigned VXC_COALESCED_ADDRESSES_MAX = 1024;
/* bytes of member lists for all watchers of a namespace together; older events are coalesced. It
 * covers 160 simultaneous changes among 200 applications and takes about 0.3 s to send */
constexpr uint64_t VXC_MEMBER_LIST_BYTES_MAX = 256ull * VXC_MIB;
/* departed nodes kept for rebuilding past member lists, and bytes of their ids: the event history
 * of several namespaces */
constexpr unsigned VXC_DEPARTED_NODES_MAX = 65536;
constexpr unsigned VXC_DEPARTED_NODE_BYTES_MAX = 16u * VXC_MIB;
/* names and prefixes of ephemeral objects in one join, and bytes of each: a join may use the disk
 * reserve, so it stays within 64 KiB. Part of state format 5. */
constexpr unsigned VXC_EPHEMERAL_PATTERNS_MAX = 256;
constexpr unsigned VXC_EPHEMERAL_PATTERN_SIZE_MAX = 255;
/* ms that a starting application node waits for expired ones to rejoin before it destroys their
 * ephemeral objects; after an outage, clients reconnect within two seconds */
constexpr unsigned VXC_EPHEMERAL_REJOIN_MS = 3000;

/* ---- TLS ---- */
/* bytes per certificate file: a few hundred CAs */
constexpr unsigned VXC_TLS_FILE_SIZE_MAX = 1u * VXC_MIB;
/* records per key before a key update; AES-GCM is safe for 24 million */
constexpr unsigned VXC_TLS_KEY_RECORDS = 8000000;
/* bytes and steps per handshake: twice what the longest certificate chain needs */
constexpr unsigned VXC_TLS_HANDSHAKE_SIZE_MAX = 64u * VXC_KIB;
constexpr unsigned VXC_TLS_HANDSHAKE_STEPS_MAX = 8;
/* Handshake steps per priority queued at the worker: 0.1 s of work. The others wait without any TLS
 * state. */
constexpr unsigned VXC_TLS_JOBS_MAX = 64;
/* plaintext members remembered during a migration to TLS: a whole cluster */
constexpr unsigned VXC_TLS_PLAINTEXT_ADDRESSES_MAX = 16;
/* ms between checks for changed TLS files */
constexpr unsigned VXC_TLS_RELOAD_MS = 60000;
/* ms that a client waits for a handshake before it tries other nodes. A thousand clients take a
 * second or two after a failover. It doubles whenever the connection is abandoned. */
constexpr unsigned VXC_TLS_HANDSHAKE_MS_MIN = 2000;
constexpr unsigned VXC_TLS_HANDSHAKE_MS_MAX = 8000;

/* default timeout of vxc_node_call() in ms, the same as a client's */
constexpr unsigned VXC_NODE_CALL_MS = 5000;

/* ---- vxc watch ---- */
/* Bytes queued for a slow reader of standard output: about 200,000 small events. */
constexpr unsigned VXC_WATCH_OUTPUT_BYTES_MAX = 16u * VXC_MIB;

/* ---- requests of vxc to the Kubernetes API ---- */
/* ms until a failed request is retried. It doubles with each failure, up to a maximum at which a
 * recovery is still noticed soon. */
constexpr unsigned VXC_KUBERNETES_RETRY_MS_MIN = 100;
constexpr unsigned VXC_KUBERNETES_RETRY_MS_MAX = 3200;

/* ---- commands that run under a lock (vxc lock run) ---- */
/* ms from SIGTERM to SIGKILL once the lock or command is gone */
constexpr unsigned VXC_LOCK_KILL_MS = 5000;
/* ms from SIGTERM to SIGKILL when vxc is asked to exit; allows for cleanup */
constexpr unsigned VXC_LOCK_KILL_AFTER_MS_DEFAULT = 10000;
constexpr unsigned VXC_LOCK_QUIT_MS = 2000; /* ms to leave a lock's queue after Ctrl-C */

/* ---- connections between nodes ---- */
/* bytes: the largest entry, the frame header and the fields of an append */
constexpr unsigned VXC_PEER_FRAME_SIZE_MAX = VXC_ENTRY_SIZE_MAX + 1u * VXC_KIB;
/* bytes of entries per frame; the peer processes one frame while the next is in transit */
constexpr unsigned VXC_PEER_FRAME_SIZE_TARGET = 256u * VXC_KIB;
/* unsent bytes per connection: about 100 ms of a fast network */
constexpr unsigned VXC_PEER_OUTBOUND_BYTES_MAX = 2u * VXC_MIB;
/* Round trip in microseconds from which a link uses BBR: above any LAN, and where packet loss
 * starts to cost throughput. */
constexpr unsigned VXC_PEER_WAN_RTT_US = 5000;
/* Election timeouts, and minimum ms, without a TCP acknowledgment or a completed connect before a
 * peer is redialed. That detects a healed network sooner than TCP's exponential backoff. */
constexpr unsigned VXC_PEER_ACK_TIMEOUT_FACTOR = 2;
constexpr unsigned VXC_PEER_ACK_TIMEOUT_MS_MIN = 1000;
/* ms until a peer is redialed whose machine responds but that reads nothing; longer than the
 * acknowledgment timeout, because a slow link looks the same */
constexpr unsigned VXC_PEER_SILENCE_MS = 3000;
/* ms for which a member's report of a full disk stays valid */
constexpr unsigned VXC_PEER_LACK_MS = 1000;
constexpr unsigned VXC_PEER_HANDSHAKE_MS = 5000;    /* ms from connecting to the welcome */
constexpr unsigned VXC_PEER_REDIAL_MS_MIN = 20;     /* ms before the first redial of a member */
constexpr unsigned VXC_PEER_REDIAL_MS_MAX = 250;    /* ms; the redial delay doubles up to this */
constexpr unsigned VXC_PEER_REFUSAL_LOG_MS = 10000; /* ms between log lines for the same refusal */
/* ms for which a peer from another cluster stays reported after its last contact: longer than
 * dialing all addresses of a peer */
constexpr unsigned VXC_PEER_CONFLICT_MS = 10000;
/* ms that a new single node with a secret waits for peers of an existing cluster */
constexpr unsigned VXC_PROBATION_WAIT_MS = 1000;
/* age in seconds up to which a new single node exits if a peer of an existing cluster contacts
 * it */
constexpr unsigned VXC_PROBATION_S = 3600;
constexpr unsigned VXC_PEER_SECRET_SIZE_MIN = 16;   /* bytes; a shorter secret can be guessed */
constexpr unsigned VXC_PEER_SECRET_SIZE_MAX = 4096; /* bytes */
/* ms between checks for a changed secret file */
constexpr unsigned VXC_PEER_SECRET_RELOAD_MS = 1000;
/* Bytes of a frame before the peer is authenticated; the largest has under 2 KiB. */
constexpr unsigned VXC_PEER_HANDSHAKE_FRAME_SIZE_MAX = 64u * VXC_KIB;

/* --discover needs a port that is the same on every machine: the clients' default. */
constexpr unsigned VXC_DISCOVERY_PORT = 7400;
/* A round queries fewer addresses than this, one connection each: four times the largest
 * cluster. */
constexpr unsigned VXC_DISCOVERY_ADDRESSES_MAX = 64;
/* ms for the lookup, the connection and the response. A longer wait would delay every step of a
 * join while one address is unreachable. */
constexpr unsigned VXC_DISCOVERY_ROUND_MS = 3000;
/* ms between rounds while the responses change */
constexpr unsigned VXC_DISCOVERY_PAUSE_MS_MIN = 50;
/* ms between rounds while a node is waiting */
constexpr unsigned VXC_DISCOVERY_PAUSE_MS_MAX = 1000;
/* ms between the discovery rounds of a healthy voter. This plus one round is below
 * VXC_PEER_CONFLICT_MS, so that the report of a second cluster does not flap. */
constexpr unsigned VXC_DISCOVERY_IDLE_MS = 5000;
/* ms, times the number of members, between a member's rechecks of the addresses of connected
 * members. The whole cluster thus opens one such connection in this time. */
constexpr unsigned VXC_DISCOVERY_RECHECK_MS = 120000;
/* An empty node with a secret founds no cluster for this many ms, so that the members of an
 * existing one can contact it: longer than their pause between discovery rounds. A peer hello
 * extends the wait by the duration of a round. */
constexpr unsigned VXC_DISCOVERY_LISTEN_MS = VXC_DISCOVERY_PAUSE_MS_MAX + 500u;
constexpr unsigned VXC_DISCOVERY_LISTEN_MS_MAX = VXC_DISCOVERY_LISTEN_MS + VXC_DISCOVERY_ROUND_MS;
/* ms between log lines with different reasons to wait */
constexpr unsigned VXC_DISCOVERY_LOG_MS = 2000;
/* ms between log lines with the same reason */
constexpr unsigned VXC_DISCOVERY_LOG_REPEAT_MS = 60000;

constexpr unsigned VXC_NODE_SPARE_BUFFERS_MAX = 16; /* large reply buffers kept for reuse */
constexpr unsigned VXC_NODE_SPARE_BYTES_MAX = 32u * VXC_MIB; /* total bytes of the spare buffers */

/* ---- snapshots ---- */
/* bytes per request; keeps a turn short */
constexpr unsigned VXC_SNAPSHOT_READ_SIZE_MAX = 1u * VXC_MIB;
/* ms without a request until a snapshot is discarded */
constexpr unsigned VXC_SNAPSHOT_IDLE_MS = 60000;
/* Bytes buffered between the writer and the reader of a snapshot: twice the requests in flight. */
constexpr uint64_t VXC_SNAPSHOT_BUFFER_BYTES = 8ull * VXC_MIB;
/* Total ms for which a snapshot that is held up only by its slow reader blocks the start of another
 * snapshot. */
constexpr unsigned VXC_SNAPSHOT_EXCLUSIVE_MS = 5000;
/* Snapshots that are being read at once; each holds a thread, and a commit or a file. */
constexpr unsigned VXC_SNAPSHOTS_MAX = 4;
/* A snapshot that was not read for this many ms is dropped if another needs its slot or disk
 * space. */
constexpr unsigned VXC_SNAPSHOT_STALLED_MS = 10000;

/* ---- snapshots for peers ---- */
/* bytes per request; keeps a turn short */
constexpr unsigned VXC_PEER_SNAPSHOT_READ_SIZE = 1u * VXC_MIB;
/* requests in flight; heartbeats can pass between them */
constexpr unsigned VXC_PEER_SNAPSHOT_INFLIGHT = 4;
/* bytes sent to all peers in one turn */
constexpr unsigned VXC_PEER_SNAPSHOT_TURN_BYTES = 2u * VXC_MIB;
/* ms until an unanswered request is repeated */
constexpr unsigned VXC_PEER_SNAPSHOT_RETRY_MS = 1000;
/* ms of peer silence until a fetch fails */
constexpr unsigned VXC_PEER_SNAPSHOT_SILENCE_MS = 30000;
/* corrupt chunks at one offset until a fetch fails */
constexpr unsigned VXC_PEER_SNAPSHOT_REFUSALS_MAX = 4;
/* bytes of log retained while a snapshot is in transfer; beyond that, the transfer restarts */
constexpr uint64_t VXC_LOG_HELD_BYTES_MAX = 4ull << 30;

/* ---- links to other sites ---- */
/* ms between batches of appends to a remote standby, and of its results. Each lost packet stalls
 * the stream for a round trip, so fewer packets mean less lag. Results normally leave with the
 * standby's next lag request. */
constexpr unsigned VXC_REMOTE_APPEND_MS = 10;
constexpr unsigned VXC_REMOTE_RESULT_MS = 60;
/* bytes of log by which a remote standby may trail and still get its entries from memory */
constexpr unsigned VXC_REMOTE_NEAR_BYTES = 2u * VXC_MIB;
/* bytes of memory for a remote standby's entries; a write unit's buffer is larger than the unit */
constexpr unsigned VXC_REMOTE_MEMORY_BYTES = 16u * VXC_MIB;
/* bytes waiting for the socket of a remote standby; more would take from the clients' budget */
constexpr unsigned VXC_REMOTE_OUTBOUND_BYTES_MAX = VXC_PEER_FRAME_SIZE_TARGET;
/* ms without acknowledgment before the connection of a remote standby is replaced: several
 * retransmissions on a congested link. No election depends on it. */
constexpr unsigned VXC_REMOTE_ACK_TIMEOUT_MS = 5000;
/* bytes of --log-retention; the index of that much log takes 400 MiB of memory */
constexpr uint64_t VXC_LOG_RETENTION_MAX = 1ull << 40;
/* ms between snapshots for a remote standby whose transfers keep failing. It doubles with each
 * failure, because every attempt loads the primary and the WAN. */
constexpr unsigned VXC_REMOTE_SNAPSHOT_DELAY_MS_MIN = 1000;
constexpr unsigned VXC_REMOTE_SNAPSHOT_DELAY_MS_MAX = 600000;
/* ms that a member waits for connections within its site before it fetches over the WAN: several
 * attempts to dial */
constexpr unsigned VXC_SITE_CONNECT_WAIT_MS = 1000;
/* ms without a response, and ms without progress, until a fetch from a member of the same site
 * tries another member */
constexpr unsigned VXC_SITE_SNAPSHOT_SILENCE_MS = 10000;
constexpr unsigned VXC_SITE_SNAPSHOT_STALL_MS = 60000;

/* ---- pauses of the event loop (loop_gap.h); see also VXC_PAUSE_MS_MIN ---- */
/* ms by which a wait may overrun its timeout before the sockets are polled again. A second poll
 * costs little, so this only has to exceed scheduling delays. */
constexpr unsigned VXC_LOOP_PAUSE_MS = 100;
/* ms between two timeout checks of a listener's connections above which the process was paused and
 * the check is skipped: twice their interval. */
constexpr unsigned VXC_LISTENER_PAUSE_MS = 2000;
/* ms between two turns of the gateway, above which all leases are extended: a second more than its
 * longest sleep. */
constexpr unsigned VXC_LEASE_PAUSE_MS = 2000;
/* ms that one turn adds to a member's measured delays, at most: the loop's longest sleep. It is too
 * short for a pause alone to mark the member as impaired. */
constexpr unsigned VXC_DELAY_STEP_MS_MAX = 500;

/* ---- a disk that hangs ---- */
/* Election timeouts, and minimum ms, after which a log write counts as hung. A working disk needs a
 * quarter of that at worst, and clients wait no longer for a new primary. */
constexpr unsigned VXC_DISK_TIMEOUT_FACTOR = 2;
constexpr unsigned VXC_DISK_TIMEOUT_MS_MIN = 2000;
/* ms that one turn adds at most to a disk write's measured wait, so that a paused process is not
 * mistaken for a hung disk */
constexpr unsigned VXC_DISK_WATCH_STEP_MS_MAX = 1000;
/* Minimum ms without progress after which a commit counts as hung. Longer than for the log, because
 * clients do not wait for commits. */
constexpr unsigned VXC_STATE_STALL_MS_MIN = 10000;
/* ms after which a commit's progress is monitored; most have finished by then */
constexpr unsigned VXC_STATE_WATCH_MS = 2000;
/* Multiple of the disk timeout that must pass without a hang before a disk counts as recovered.
 * Detecting the next hung write takes one timeout. */
constexpr unsigned VXC_DISK_RECOVERY_FACTOR = 2;
/* While writes are throttled, the delay at which a member's Raft log counts as slow is divided by
 * this, because throttling keeps the measured delay short. */
constexpr unsigned VXC_THROTTLED_LOG_DIVISOR = 8;
/* ms for which a member's delay must stay low before it discards its recorded peak delay: less than
 * a primary needs to find itself impaired. */
constexpr unsigned VXC_DELAY_RECOVERY_MS = 1000;
/* Smallest peak in ms that VXC_DELAY_RECOVERY_MS discards; a lower one is ordinary, and delays no
 * handover. */
constexpr unsigned VXC_DELAY_OUTAGE_MS_MIN = 250;

/* ---- degraded members and overload ---- */
/* minimum ms for which a member keeps reporting its peak delay: longer than a handover takes */
constexpr unsigned VXC_DELAY_PEAK_MS = 2500;
/* Factor by which a follower must be faster to become primary; similar disks differ by less. */
constexpr unsigned VXC_HANDOVER_SPEEDUP_MIN = 4;
/* Bytes of free space that a member needs to take over from a primary whose disk is full: twice
 * what the largest write needs. */
constexpr uint64_t VXC_HANDOVER_HEADROOM_MIN = 32ull * VXC_MIB;
/* ms until a handover is repeated when the primary may not be at fault. The hold-off doubles,
 * unless there was no handover for VXC_HANDOVER_QUIET_FACTOR times as long. */
constexpr unsigned VXC_HANDOVER_HOLD_MS_MIN = 15000;
constexpr unsigned VXC_HANDOVER_HOLD_MS_MAX = 600000;
constexpr unsigned VXC_HANDOVER_QUIET_FACTOR = 8;
/* Factor by which the election timeout grows while elections fail. With the default timeout, that
 * covers a candidate and a voter whose disks each take 2 s, the time after which a disk hangs. */
constexpr unsigned VXC_ELECTION_EXTENSION_MAX = 8;
/* Clients that must fail to reach the primary before its role moves: one may be misconfigured. */
constexpr unsigned VXC_STRANDED_CLIENTS_MIN = 2;
/* Bytes per second at which a large value must reach a quorum: a minute for the largest. */
constexpr unsigned VXC_PEER_BYTES_PER_S_MIN = 256u * VXC_KIB;
/* Every PADDING_MS, a member's report is padded to a full Ethernet frame. A primary whose network
 * drops full packets then loses its quorum, instead of serving only small requests. */
constexpr unsigned VXC_PEER_PADDING_MS = 1000;
constexpr unsigned VXC_PEER_PADDING_SIZE = 1500;
/* ms of work in the write queue: above a round trip between voters, far below a request timeout */
constexpr unsigned VXC_QUEUE_DELAY_MS_MIN = 250;
constexpr unsigned VXC_QUEUE_DELAY_MS_MAX = 1000;
/* Bytes that the write queue accepts at any throughput: one socket read, or 250 ms at 1 MB/s. */
constexpr unsigned VXC_QUEUE_BYTES_MIN = 256u * VXC_KIB;
/* Percent of the memory for uncommitted changes that heavy writers may use. The rest keeps light
 * writers running until the commit is complete. */
constexpr int VXC_COMMIT_CONGESTED_PERCENT = 75;

/* ---- options of the daemon ---- */
constexpr unsigned VXC_PING_INTERVAL_MS_DEFAULT = 20000; /* VERTX_CLUSTER_PING_INTERVAL */
constexpr unsigned VXC_ELECTION_TIMEOUT_MS_DEFAULT = 500;
constexpr unsigned VXC_HEARTBEAT_MS_DEFAULT = 100;
/* heartbeats per shortest election timeout, so that a lost or late one causes no election */
constexpr unsigned VXC_HEARTBEATS_PER_ELECTION_MIN = 2;
/* bytes of queued log lines: an hour of a busy node; further lines are dropped and counted */
constexpr unsigned VXC_ASYNC_OUTPUT_QUEUE_SIZE = 256u * VXC_KIB;
/* extra queue bytes for audit lines: over 10,000 of them; touched only when needed */
constexpr unsigned VXC_ASYNC_OUTPUT_AUDIT_SIZE = 2u * VXC_MIB;
/* extra queue bytes for operators' audit lines, which no tenant may displace */
constexpr unsigned VXC_ASYNC_OUTPUT_OPERATOR_SIZE = 1u * VXC_MIB;
/* bytes per line and per write; a pipe writes this many atomically */
constexpr unsigned VXC_ASYNC_OUTPUT_SIZE_MAX = 4096;
/* bytes of a configuration file; a larger one is the wrong file */
constexpr unsigned VXC_SETTINGS_SIZE_MAX = VXC_MIB;

static_assert(VXC_VALUE_SIZE_MAX + VXC_KEY_SIZE_MAX + 4096 < VXC_FRAME_SIZE_MAX,
              "the largest value, a largest key and the heads fit one frame");
static_assert(VXC_ENTRY_SIZE_MAX < VXC_LOG_SEGMENT_SIZE_MIN, "an entry fits a segment");
static_assert(VXC_PEER_OUTBOUND_BYTES_MAX + 2 * VXC_PEER_FRAME_SIZE_MAX <
                  VXC_CONN_OUTBOUND_BYTES_MAX,
              "a peer is never cut as a slow reader");
static_assert(VXC_PEER_ENTRIES_MAX <= 256, "nodes of release 0.5.0 accept the longest message");
static_assert(VXC_ENTRY_SIZE_MAX < VXC_CONN_INFLIGHT_BYTES_MAX, "one largest request is admitted");
static_assert(8 + 8 + VXC_ROW_KEY_PLAIN_MAX + 16 <= VXC_ROW_KEY_SIZE_MAX, "a row key fits LMDB");
static_assert(VXC_CONNECTIONS_MAX + VXC_DESCRIPTORS_RESERVED < 20000, "descriptors suffice");
static_assert(VXC_CONN_GUESTS_MAX + 64 < VXC_DESCRIPTORS_RESERVED, "and are left for files");

#endif
