package io.bop.vxc;

/** The limits and timing constants of the client. The protocol limits match {@code src/base/limits.h}. */
public final class Limits {
    // ---- what travels ----

    /** Maximum frame size in bytes, chosen so that a reader can buffer a whole frame. */
    public static final int FRAME_SIZE_MAX = 16 << 20;
    /** Maximum size of a map key, a set value, or a multimap key or value, in bytes. */
    public static final int KEY_SIZE_MAX = 64 << 10;
    /** Maximum size of a name (of a map, lock, node, address and so on), in bytes of UTF-8. */
    public static final int NAME_SIZE_MAX = 64 << 10;
    /** Maximum value size in bytes. It leaves space in the frame for the key, the name and the headers. */
    public static final int VALUE_SIZE_MAX = FRAME_SIZE_MAX - (128 << 10);
    /** Maximum size of a node's info, in bytes. */
    public static final int INFO_SIZE_MAX = 64 << 10;
    /** Maximum number of ephemeral names and prefixes in a join. */
    public static final int EPHEMERAL_PATTERNS_MAX = 256;
    /** Maximum size of one of them in bytes of UTF-8, so that a join stays a small request. */
    public static final int EPHEMERAL_PATTERN_SIZE_MAX = 255;

    // ---- what is under way ----

    /** Maximum number of calls in flight, equal to a session's sequence window. Further calls fail with EBUSY. */
    public static final int PENDING_MAX = 4096;
    /** Maximum payload bytes in flight. A server stops reading from a connection at half this amount. */
    public static final long PENDING_BYTES_MAX = 64L << 20;
    /** Maximum bytes of queued calls, if the client has a queue. Equal to the limit for calls in flight. */
    public static final long QUEUE_BYTES_MAX = 64L << 20;
    /** Maximum number of events buffered before their watch is confirmed. Beyond it, the watch must resync. */
    public static final int EARLY_EVENTS_MAX = 4096;
    /** Bytes requested from the socket per read. */
    public static final int READ_SIZE = 64 << 10;
    /** Maximum reads per loop iteration, so that deadlines and writes are not starved. */
    public static final int READS_PER_TURN = 16;

    // ---- sessions ----

    public static final int SESSION_TIMEOUT_MS_MIN = 100;
    public static final int SESSION_TIMEOUT_MS_MAX = 3_600_000;
    public static final int SECRET_SIZE_MAX = 64;
    /** Renewals per session timeout. One interval, an outage of half the timeout and a reconnect fit into 90% of it. */
    public static final int RENEWALS_PER_LEASE = 8;
    /** Send times that are kept per session timeout. An unrequested renewal loses at most one interval. */
    public static final int SEND_MARKS = 32;
    /** Bytes that may always be in flight, so that a light client is never held. */
    public static final int WINDOW_BYTES_MIN = 64 << 10;
    /** Bytes in flight until a latency has been measured: one second of the slowest supported link. */
    public static final int WINDOW_BYTES_FIRST = 1 << 20;
    /** The window grows to at most this multiple of a measured load, because a link may limit only lasting loads. */
    public static final int WINDOW_BYTES_GROWTH = 3;
    /** Reads that may be in flight until their responses show how large they are. */
    public static final int WINDOW_READS_MIN = 16;
    /** Further reads that are allowed for each one that was in flight beside an answered read. */
    public static final int WINDOW_READS_GROWTH = 8;
    /** Milliseconds that sent requests may queue behind each other: enough to keep a server busy. */
    public static final int WINDOW_QUEUE_MS = 50;
    /** An overloading client sends a request only with this fraction of its timeout to spare. */
    public static final int WINDOWS_PER_TIMEOUT = 4;
    /** Bytes of responses that the server caches for a session. It refuses further writes. */
    public static final int RESPONSE_CACHE_BYTES = 1 << 20;
    /** While a lease runs, a step of connecting takes at most a renewal interval, or this many milliseconds if more. */
    public static final int ATTEMPT_CAP_MS_MIN = 1000;
    /** Maximum number of parked connections: twice as many as a silent server causes within a session timeout. */
    public static final int PARKED_MAX = 8;
    /** Maximum number of connections kept during the search for the primary: seven members and a load balancer. */
    public static final int KEPT_MAX = 8;
    /** Age at which a kept connection is replaced. For a load balancer it starts at an election timeout. */
    public static final int KEPT_MS_MIN = 500;
    public static final int KEPT_MS_MAX = 30_000;
    /**
     * Time without a pong until the path to the primary is tested with a TCP connection, and the timeout of that
     * connection: more than a WAN round trip and a retransmission.
     */
    public static final int PATH_CHECK_MS = 500;
    /** Time without such tests after one has failed, so that a congested link costs few reconnections. */
    public static final int PATH_CHECK_PAUSE_MS = 30_000;
    /** Checks for a closed socket per grace period. A close counts from the previous check, which costs this share. */
    public static final int CHECKS_PER_GRACE = 10;
    /** Milliseconds that a lock holder waits for that check after a process pause; Vert.x warns after 2 s. */
    public static final int CHECK_WAIT_MS = 1500;

    // ---- where to connect ----

    /** Maximum number of configured endpoints. */
    public static final int ENDPOINTS_MAX = 16;
    /** Maximum number of learned member addresses, enough for a whole cluster. */
    public static final int LEARNED_MAX = 16;
    /** Maximum number of cluster ids whose epoch is remembered. Each restore adds one; the least recent is dropped. */
    public static final int CLUSTERS_MAX = 16;
    /** Delay before retrying a failed endpoint, in milliseconds. It doubles with each failure; half is jitter. */
    public static final int RECONNECT_MS_MIN = 20;
    public static final int RECONNECT_MS_MAX = 1000;
    /**
     * The factor by which failures can extend the timeout of a connection attempt, and {@link #LOCAL_RETURN_MS}: enough
     * for a slow link, while a dead endpoint delays the others only for a bounded time.
     */
    public static final int TIMEOUT_GROWTH_MAX = 16;
    /**
     * Delay before a denied client retries with the same credentials, in milliseconds. It doubles with each denial, and
     * half of it is jitter. The maximum is also the time it takes to notice a correction on the server.
     */
    public static final int DENIED_MS_MIN = 100;
    public static final int DENIED_MS_MAX = 2000;
    /** How long denials by followers alone are retried, in milliseconds: a follower may not have a new token yet. */
    public static final int FOLLOWER_DENIAL_MS = 300;
    /**
     * Interval at which a denied, idle client rereads its credential files, in milliseconds. It is far below a session
     * timeout.
     */
    public static final int CREDENTIALS_POLL_MS = 200;
    /**
     * Delay before retrying a node that is not the primary, in milliseconds. It is short because a leader election
     * takes one or two election timeouts, and writes should resume within a second of the old primary's failure.
     */
    public static final int SEARCH_MS_MIN = 10;
    public static final int SEARCH_MS_MAX = 100;
    /** After this many milliseconds without a primary, the search slows down by {@link #SEARCH_LAZY_TIMES}. */
    public static final int SEARCH_EAGER_MS = 5000;
    public static final int SEARCH_LAZY_TIMES = 5;
    /**
     * Behind a load balancer, the initial timeout in milliseconds for resolving or connecting to a member's own
     * address: enough within a region, and a tenth of a Vert.x node's grace period.
     */
    public static final int DETOUR_MS_MIN = 50;
    /** That timeout grows to this fraction of the outage, so that a distant member is reached too. */
    public static final int DETOURS_PER_OUTAGE = 8;
    /** Milliseconds after which followers no longer redirect to a failed primary: four default election timeouts. */
    public static final int REDIRECT_CONFIRM_MS = 2000;
    /** Connect timeouts in milliseconds: for the only endpoint, and for one of several (doubled after each failure). */
    public static final int CONNECT_MS_ALONE = 3000;
    public static final int CONNECT_MS = 300;
    /** Timeout for resolving a host name if there are other endpoints, in milliseconds. Doubles after each failure. */
    public static final int RESOLVE_MS = 500;
    /**
     * The shorter timeout that applies after a lookup has timed out: the name server is either unresponsive for all
     * names, or has responded by the next attempt.
     */
    public static final int RESOLVE_MS_SILENT = 100;
    /** Milliseconds after which a lookup has left the JVM's cache: its default of 30 s, and a second for the lookup. */
    public static final int JVM_ADDRESS_CACHE_MS = 31_000;
    /** Minimum milliseconds between uncached lookups of a name, which bounds the name server's load in an outage. */
    public static final int RESOLVE_REFRESH_MS_MIN = 250;
    /** Letters of a host name whose case is varied to avoid the JVM's cache. Its entries double with each letter. */
    public static final int RESOLVE_LETTERS_MAX = 10;
    /** Maximum number of host names whose lookups are tracked, enough for 32 clusters. The least recent is dropped. */
    public static final int HOST_NAMES_MAX = 1024;
    /**
     * Timeout for the response to the hello if there are other endpoints, in milliseconds. It doubles after each
     * failure, to allow for high-latency links.
     */
    public static final int HELLO_MS = 500;
    /**
     * Timeout for the TLS handshake if there are other endpoints, in milliseconds. It doubles after each failure,
     * because a new primary must handshake with all clients of the old one, at about a thousand per second. With a
     * single endpoint, the maximum applies.
     */
    public static final int GREET_MS = 500;
    public static final int GREET_MS_MAX = 8000;
    /** Time for a step of a TLS handshake that is in a node's queue: the work for a thousand clients. */
    public static final int GREET_QUEUE_MS = 2000;
    /** Age from which a timed-out handshake through a load balancer is replaced, as it may lead to a hung member. */
    public static final int GREET_MS_PROXY = 1000;
    /**
     * If there are other endpoints, a server that has not responded to a call for {@code ASK_MS} is pinged, and it is
     * abandoned {@code SILENCE_MS} after the ping. The latter doubles each time the same node is abandoned.
     */
    public static final int ASK_MS = 500;
    public static final int SILENCE_MS = 2000;
    /**
     * If the members span sites, all of them are probed once a ping or a connection attempt has been unanswered for
     * this many milliseconds. It exceeds the round trip to a distant site.
     */
    public static final int PROBE_AFTER_MS = 250;
    /**
     * Maximum delay between the hellos of a probe, in milliseconds; half of it is jitter. It adds to the time that a
     * failover takes, and doubles after {@link #SEARCH_EAGER_MS}.
     */
    public static final int PROBE_INTERVAL_MS = 100;
    /**
     * Connect timeout of a probe, in milliseconds: five round trips to a distant site. It doubles after a failure, up
     * to {@link #CONNECT_MS_ALONE}.
     */
    public static final int PROBE_TIMEOUT_MS = 1000;
    /**
     * Milliseconds until a client with a staleness limit returns to its first endpoint, which bounds the rate of its
     * reconnects while that node lags. It doubles, up to 16 times as long, while the endpoint is unreachable.
     */
    public static final int LOCAL_RETURN_MS = 5000;
    /** With a single endpoint, the client waits three ping intervals, but at most this many milliseconds. */
    public static final int SILENCE_MS_ALONE = 20_000;
    /**
     * How long the client stays connected to a node that is no longer the primary, in milliseconds, to learn the
     * outcome of calls that cannot be retried elsewhere. The node either responds immediately or is unreachable.
     */
    public static final int LEAVE_MS = 300;
    /** The same wait for a connection that is replaced to present new credentials. It allows for a slow commit. */
    public static final int RENEW_MS = 2000;
    /** Interval between refreshes of the member list, in milliseconds. */
    public static final int MEMBERS_MS = 30_000;
    /** Delay before resending refused calls, in milliseconds. It doubles without progress; half is jitter. */
    public static final int BUSY_RETRY_MS_MIN = 5;
    public static final int BUSY_RETRY_MS_MAX = 250;

    private Limits() {
    }
}
