package io.bop.vxc.vertx.data;

import io.bop.vxc.vertx.config.NearCacheConfig;
import io.bop.vxc.vertx.config.NearCacheLimits;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Log;
import io.bop.vxc.vertx.node.Stages;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * The near caches of a node, one for each configured map that the application reads. Applications use them through
 * {@link SharedMap}. From the first get on, one heartbeat read keeps them all {@linkplain Freshness fresh}.
 * Thread-safe.
 *
 * @hidden
 */
public final class NearCaches {
    private final ClusterNode node;
    private final Log log;
    private final BiConsumer<Long, Runnable> timer;
    private final Freshness freshness = new Freshness(System::nanoTime);
    private final Map<String, NearCache> caches = new ConcurrentHashMap<>(); // by map name; modified under this
    // The following are guarded by this.
    private final Map<String, NearCacheStore> stores = new HashMap<>(); // by pattern
    private long heartbeatMs = NearCacheLimits.HEARTBEAT_MS_MAX;
    private Object heartbeat; // identifies the current series of heartbeats; null: none
    private boolean slotWanted; // a map has found no free slot since the last heartbeat
    private long droppedHits; // of the caches that no longer exist
    private long droppedMisses;
    private boolean warned;
    private boolean closed;

    /** @param timer runs a task after a delay in milliseconds, unless the node has left by then */
    public NearCaches(ClusterNode node, Log log, BiConsumer<Long, Runnable> timer) {
        this.node = node;
        this.log = log;
        this.timer = timer;
    }

    /** Makes every later get observe all writes that have been acknowledged so far. It keeps the entries. */
    public void barrier() {
        freshness.barrier();
    }

    /** Drops all caches, because the node is leaving. */
    public synchronized void close() {
        closed = true;
        caches.values().forEach(this::drop);
        stores.clear();
    }

    /** Returns the {@linkplain NearCacheStats#hits hits} of all caches that the node has had. */
    public synchronized long hits() {
        return droppedHits + caches.values().stream().mapToLong(cache -> cache.stats().hits()).sum();
    }

    /** Returns the {@linkplain NearCacheStats#misses misses} of all caches that the node has had. */
    public synchronized long misses() {
        return droppedMisses + caches.values().stream().mapToLong(cache -> cache.stats().misses()).sum();
    }

    private void drop(NearCache cache) {
        cache.close();
        caches.remove(cache.name());
        NearCacheStats last = cache.stats();
        droppedHits += last.hits();
        droppedMisses += last.misses();
    }

    /** @param read sends a linearizable get of the key */
    CompletionStage<byte[]> get(String map, NearCacheConfig config, byte[] key,
            Supplier<CompletionStage<byte[]>> read) {
        NearCache cache = caches.get(map);
        if (cache == null) {
            cache = open(map, config);
        }
        return cache == null ? read.get() : cache.get(key, read);
    }

    /** @param key {@code null} for all keys */
    void invalidate(String map, byte[] key) {
        NearCache cache = caches.get(map);
        if (cache != null) {
            cache.invalidate(key);
        }
    }

    NearCacheStats stats(String map) {
        NearCache cache = caches.get(map);
        return cache == null ? NearCacheStats.EMPTY : cache.stats();
    }

    /** Returns {@code null} if the map cannot have a cache now. */
    private synchronized NearCache open(String map, NearCacheConfig config) {
        if (closed || !node.isActive() || caches.containsKey(map)) {
            return caches.get(map);
        }
        if (caches.size() >= NearCacheLimits.MAPS_MAX) {
            slotWanted = true;
            if (!warned) {
                warned = true;
                log.warn("the near cache of map \"" + map + "\" is bypassed until another map is idle: a node caches at"
                        + " most " + NearCacheLimits.MAPS_MAX + " maps; use narrower patterns in nearCache");
            }
            return null;
        }
        NearCacheStore store = stores.computeIfAbsent(config.pattern(),
                pattern -> new NearCacheStore(config.maxEntries(), config.maxBytes()));
        NearCache cache = new NearCache(node, log, map, store.newTable(), freshness, config.maxStalenessMs());
        caches.put(map, cache);
        long intervalMs = config.maxStalenessMs() / NearCacheLimits.HEARTBEATS_PER_STALENESS;
        if (heartbeat == null || intervalMs < heartbeatMs) {
            heartbeatMs = Math.min(heartbeatMs, intervalMs);
            heartbeat = new Object();
            schedule(heartbeat);
        }
        return cache;
    }

    private synchronized void schedule(Object series) {
        if (series == heartbeat && !closed) {
            timer.accept(heartbeatMs, () -> beat(series));
        }
    }

    private void beat(Object series) {
        // A map that is being watched is one that the node is permitted to read.
        NearCache watched = caches.values().stream().filter(NearCache::isWatching).findAny().orElse(null);
        if (watched == null) {
            dropIdle();
            schedule(series);
            return;
        }
        Stages.whenDone(freshness.track(() -> node.inSession(client -> client.map(watched.name()).size())),
                (size, failure) -> {
                    if (failure == null) { // otherwise the watches could not be removed
                        dropIdle();
                    }
                    schedule(series);
                });
    }

    private synchronized void dropIdle() {
        for (NearCache cache : caches.values()) {
            if (cache.sampleIdleMs() >= NearCacheLimits.IDLE_MS && slotWanted) {
                drop(cache);
            }
        }
        slotWanted = false;
    }
}
