package io.bop.vxc.vertx.data;

/** The statistics of one map's near cache on one node, from {@link SharedMap#nearCacheStats}. Immutable. */
public final class NearCacheStats {
    static final NearCacheStats EMPTY = new NearCacheStats(0, 0, 0, 0, 0);

    private final long hits;
    private final long misses;
    private final long evictions;
    private final int entries;
    private final long bytes;

    NearCacheStats(long hits, long misses, long evictions, int entries, long bytes) {
        this.hits = hits;
        this.misses = misses;
        this.evictions = evictions;
        this.entries = entries;
        this.bytes = bytes;
    }

    /** Returns the number of gets that the cache served. */
    public long hits() {
        return hits;
    }

    /** Returns the number of gets that were sent to the cluster, including those that bypassed the cache. */
    public long misses() {
        return misses;
    }

    /** Returns the number of entries that were dropped because of {@code maxEntries} or {@code maxBytes}. */
    public long evictions() {
        return evictions;
    }

    /** Returns the current number of entries, including those that record an absent key. */
    public int entries() {
        return entries;
    }

    /** Returns the current size of the entries, as counted toward {@code maxBytes}. */
    public long bytes() {
        return bytes;
    }

    @Override
    public String toString() {
        return "hits=" + hits + " misses=" + misses + " evictions=" + evictions + " entries=" + entries + " bytes="
                + bytes;
    }
}
