package io.bop.vxc.vertx.config;

/**
 * The limits and defaults of near caches.
 *
 * @hidden
 */
public final class NearCacheLimits {
    /** Default of {@code maxEntries}, the same as in Hazelcast. */
    public static final int ENTRIES_DEFAULT = 10_000;
    /** Default of {@code maxBytes}. It holds the largest value and fits a small heap. */
    public static final long BYTES_DEFAULT = 32L << 20;
    /** Minimum of {@code maxBytes}. A smaller number was probably meant in another unit. */
    public static final long BYTES_MIN = 1024;
    /** Maximum of {@code maxBytes}, equal to the default limit of a cluster's whole state. */
    public static final long BYTES_MAX = 64L << 30;
    /** Bytes that an entry counts in addition to its key and value: its objects and its slots in two hash tables. */
    public static final int ENTRY_OVERHEAD_BYTES = 192;

    /** Default of {@code maxStalenessMs}. It allows for a round trip to a distant site. */
    public static final int STALENESS_MS_DEFAULT = 1000;
    /** Minimum of {@code maxStalenessMs}, which limits a node to 40 heartbeats per second. */
    public static final int STALENESS_MS_MIN = 100;
    /** Maximum of {@code maxStalenessMs}, equal to the longest session timeout. */
    public static final int STALENESS_MS_MAX = 3_600_000;
    /** Heartbeats per {@code maxStalenessMs}. The rest of that time allows for slow responses. */
    public static final int HEARTBEATS_PER_STALENESS = 4;
    /** Maximum milliseconds between heartbeats, which also find the idle caches. */
    public static final int HEARTBEAT_MS_MAX = 1000;

    /** Maximum number of maps that a node caches. Each uses one of the session's 4,096 watches. */
    public static final int MAPS_MAX = 1024;
    /**
     * Milliseconds without a get after which a map's cache is dropped if another map needs its slot. Adding and
     * removing a watch are replicated writes, so this limits their rate.
     */
    public static final int IDLE_MS = 10_000;

    private NearCacheLimits() {
    }
}
