package io.bop.vxc.vertx.data;

import io.bop.vxc.Entry;
import io.bop.vxc.Rows;
import io.bop.vxc.VxcMap;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.config.NearCacheConfig;
import io.bop.vxc.vertx.data.ObjectCall.Pair;
import io.bop.vxc.vertx.node.ClusterNode;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.streams.ReadStream;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A linearizable, durable, cluster-wide map that implements all {@code AsyncMap} operations, including those with a
 * TTL. Keys are compared by their bytes and values by their state. Their classes are loaded by the
 * context class loader of the calling thread, and then by that of the thread that obtained the map. Thread-safe.
 *
 * <p>If the {@code nearCache} setting names the map, {@link #get} may be served from memory and is not linearizable.
 * If {@code defaultTtlMs} names it, each write without a TTL sets that one; otherwise it removes the entry's TTL.
 *
 * <p>It also supports watches, streams and TTL updates:
 *
 * <pre>
 *     vertx.sharedData().&lt;String, String&gt;getClusterWideMap("prices").map(SharedMap::of).compose(prices -&gt;
 *             prices.watch(change -&gt; System.out.println(change.type() + " " + change.key())));
 * </pre>
 */
public final class SharedMap<K, V> implements AsyncMap<K, V> {
    private final ClusterNode node;
    private final DataAccess access;
    private final String name;
    private final Values values;
    private final Contents<K, V> contents;
    private final Classes classes;
    private final NearCacheConfig nearCache; // null: none
    private final DefaultTtl defaultTtl;

    /** @hidden */
    public SharedMap(ClusterNode node, String name, Values values) {
        this.node = node;
        this.access = new DataAccess(node);
        this.name = name;
        this.classes = Classes.ofCaller();
        this.values = values;
        this.contents = new Contents<>(name, values);
        this.nearCache = node.config().nearCache(name);
        this.defaultTtl = new DefaultTtl(node.config().defaultTtlMs(name));
    }

    SharedMap(SharedMap<K, V> source, DataAccess access) {
        this.access = access;
        node = source.node;
        name = source.name;
        values = source.values;
        contents = source.contents;
        classes = source.classes;
        nearCache = source.nearCache;
        defaultTtl = source.defaultTtl;
    }

    /**
     * Returns the underlying map of a Vert.x wrapper, which gives access to the additional operations.
     *
     * @param map a result of {@code SharedData.getClusterWideMap} or {@code getAsyncMap}
     * @throws IllegalArgumentException if the map is local or belongs to another cluster manager
     */
    public static <K, V> SharedMap<K, V> of(AsyncMap<K, V> map) {
        // Vert.x 5 does not export the class of its wrapper from its module, but the wrapper passes keys on.
        Probe probe = new Probe();
        if (map != null) {
            @SuppressWarnings("unchecked")
            AsyncMap<Object, V> untyped = (AsyncMap<Object, V>) map;
            untyped.get(probe);
        }
        if (probe.receiver == null) {
            throw new IllegalArgumentException("the map (" + (map == null ? "null" : map.getClass().getName())
                    + ") is not a cluster map: check that Vert.x is clustered with BopClusterManager");
        }
        @SuppressWarnings("unchecked")
        SharedMap<K, V> shared = (SharedMap<K, V>) probe.receiver;
        return shared;
    }

    /** A key that records which SharedMap was asked for it. Vert.x accepts only serializable keys. */
    private static final class Probe implements Serializable {
        private static final long serialVersionUID = 1;

        transient SharedMap<?, ?> receiver;
    }

    // ---- reads ----

    @Override
    public Future<V> get(K key) {
        if (key instanceof Probe) {
            ((Probe) key).receiver = this;
            return Future.succeededFuture();
        }
        if (nearCache == null || access.isFenced()) {
            return getUncached(key);
        }
        MapCall call = newCall();
        return call.run(() -> {
            byte[] keyBytes = call.encode(key);
            return call.inTurn(keyBytes, turn -> node.nearCaches().get(name, nearCache, keyBytes,
                            () -> call.send(turn, map -> map.get(keyBytes))))
                    .thenApply(value -> () -> contents.value(keyBytes, value));
        });
    }

    /** Like {@link #get}, but always reads from the cluster, so it is linearizable even with a near cache. */
    public Future<V> getUncached(K key) {
        return newCall().run(key, VxcMap::get, contents::value);
    }

    /** Returns the statistics of this map's near cache on this node, or {@code null} if none is configured. */
    public NearCacheStats nearCacheStats() {
        return nearCache == null ? null : node.nearCaches().stats(name);
    }

    @Override
    public Future<Integer> size() {
        return newCall().run(VxcMap::size, ObjectCall::count);
    }

    @Override
    public Future<Set<K>> keys() {
        return newCall().run(VxcMap::keys, contents::keys);
    }

    @Override
    public Future<List<V>> values() {
        return newCall().run(VxcMap::values, contents::values);
    }

    @Override
    public Future<Map<K, V>> entries() {
        return newCall().run(VxcMap::entries, contents::entries);
    }

    // ---- streams ----

    /**
     * Streams the keys page by page, with back-pressure, on the caller's context. Reading starts when the handler is
     * set and stops when it is set to {@code null}. The first failure, including an exception from the handler, closes
     * the stream and goes to the exception handler.
     *
     * <p>It is not a snapshot: an entry that exists throughout is delivered exactly once, and one that is added or
     * removed meanwhile at most once.
     */
    public ReadStream<K> keyStream() {
        return stream(Rows.KEYS, row -> contents.key(row.key()));
    }

    /** Streams the values like {@link #keyStream}. */
    public ReadStream<V> valueStream() {
        return stream(Rows.ENTRIES, row -> contents.value(row.key(), row.value())); // an error names the key
    }

    /** Streams the entries like {@link #keyStream}. */
    public ReadStream<Map.Entry<K, V>> entryStream() {
        return stream(Rows.ENTRIES, contents::entry);
    }

    private <T> ReadStream<T> stream(Rows what, Function<Entry, T> decode) {
        return newCall().stream((map, cursor) -> map.scan(what, cursor, 0), decode);
    }

    // ---- writes ----

    @Override
    public Future<Void> put(K key, V value) {
        return write(key, value, defaultTtl::put, (keyBytes, none) -> null);
    }

    @Override
    public Future<Void> put(K key, V value, long ttlMs) {
        return write(key, value, (map, keyBytes, bytes) -> map.put(keyBytes, bytes, ttlMs), (keyBytes, none) -> null);
    }

    @Override
    public Future<V> putIfAbsent(K key, V value) {
        return write(key, value, defaultTtl::putIfAbsent, contents::value);
    }

    @Override
    public Future<V> putIfAbsent(K key, V value, long ttlMs) {
        return write(key, value, (map, keyBytes, bytes) -> map.putIfAbsent(keyBytes, bytes, ttlMs), contents::value);
    }

    @Override
    public Future<V> remove(K key) {
        return change(call -> call.send(key, VxcMap::remove, contents::before));
    }

    @Override
    public Future<Boolean> removeIfPresent(K key, V value) {
        return change(call -> call.ifMatches(key, value, VxcMap::removeIf));
    }

    @Override
    public Future<V> replace(K key, V value) {
        return write(key, value, defaultTtl::replace, contents::before);
    }

    @Override
    public Future<V> replace(K key, V value, long ttlMs) {
        return write(key, value, (map, keyBytes, bytes) -> map.replace(keyBytes, bytes, ttlMs), contents::before);
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V oldValue, V newValue) {
        return change(call -> {
            byte[] bytes = call.encode(newValue);
            return call.ifMatches(key, oldValue,
                    (map, keyBytes, old) -> defaultTtl.replaceIf(map, keyBytes, old, bytes));
        });
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V oldValue, V newValue, long ttlMs) {
        return change(call -> {
            byte[] bytes = call.encode(newValue);
            return call.ifMatches(key, oldValue, (map, keyBytes, old) -> map.replaceIf(keyBytes, old, bytes, ttlMs));
        });
    }

    @Override
    public Future<Void> clear() {
        return change(call -> call.request(null, VxcMap::clear).thenApply(count -> () -> null));
    }

    // ---- times to live ----

    /**
     * Sets the entry's TTL in milliseconds from now, replacing any earlier TTL. The value is not transferred, watches
     * report no change, and near caches keep the entry. That needs state format 8; in an older cluster, the call writes
     * the value again, which may then be at most half of {@link io.bop.vxc.Limits#VALUE_SIZE_MAX}.
     *
     * @return false if the entry does not exist
     */
    public Future<Boolean> setTtl(K key, long ttlMs) {
        return retime(key, OptionalLong.of(ttlMs));
    }

    /**
     * Removes the entry's TTL, including a default one, so that it does not expire unless it is written again.
     * Otherwise like {@link #setTtl}.
     */
    public Future<Boolean> removeTtl(K key) {
        return retime(key, OptionalLong.empty());
    }

    /** The near cache keeps the entry, because the expiry event invalidates it. */
    private Future<Boolean> retime(K key, OptionalLong ttlMs) {
        MapCall call = newCall(access.forWrite());
        return call.run(() -> new TtlChange(call, call.encode(key), ttlMs, node.touchSupported()).send()
                .thenApply(found -> () -> found));
    }

    // ---- changes ----

    /**
     * Watches the map. After the future completes, the handler receives every change by any client, once and in order,
     * on the caller's context. A change by this node is delivered before its own future completes.
     *
     * @return the watch. Unless the calling verticle is part of a singleton, it outlives that verticle until the same
     *     watch of a redeployed or restarted copy replaces it. To end a watch with its verticle, use
     *     {@link #watchEntries(boolean, Handler)}.
     */
    public Future<MapWatch> watch(Handler<MapChange<K, V>> handler) {
        return open(() -> WatchTarget.map(name), MapChange::new, handler, true);
    }

    /** Watches one key, like {@link #watch(Handler)}. */
    public Future<MapWatch> watch(K key, Handler<MapChange<K, V>> handler) {
        return open(() -> WatchTarget.map(name, newCall().encode(key)), MapChange::new, handler, true);
    }

    /**
     * Like {@link #watch(Handler)}, but distinguishes added entries from updated ones. The watch is closed when
     * the calling verticle is undeployed.
     *
     * @param oldValues whether changes carry the {@linkplain EntryChange#oldValue previous value}, which can double
     *     their size
     */
    public Future<MapWatch> watchEntries(boolean oldValues, Handler<EntryChange<K, V>> handler) {
        return open(() -> WatchTarget.map(name).withChanges(oldValues), EntryChange::new, handler, false);
    }

    /** Watches one key, like {@link #watchEntries(boolean, Handler)}. */
    public Future<MapWatch> watchEntries(K key, boolean oldValues, Handler<EntryChange<K, V>> handler) {
        return open(() -> WatchTarget.map(name, newCall().encode(key)).withChanges(oldValues), EntryChange::new,
                handler, false);
    }

    private <C> Future<MapWatch> open(Supplier<WatchTarget> target, Function<Change<K, V>, C> present,
            Handler<C> handler, boolean outlivesVerticle) {
        Objects.requireNonNull(handler, "handler");
        Classes known = classes.behindCaller();
        return SharedWatch.open(new MapWatch(node, event -> {
            // The near cache has its own watch, which may be notified later. A get in the handler must see the change.
            invalidate(event == null ? null : NearCache.changedKey(event));
            handler.handle(present.apply(new Change<>(event, contents, known)));
        }), target, outlivesVerticle ? handler.getClass() : null);
    }

    // ---- calls ----

    private <T, R> Future<R> write(K key, V value, Pair<VxcMap, T> write, BiFunction<byte[], T, R> read) {
        return change(call -> call.send(key, value, write, read));
    }

    /**
     * Runs a write. What it changes is invalidated just after the request is submitted, so a later get is queued
     * behind the write as it is without a cache, whatever the outcome. If it were invalidated before, another thread
     * could cache the old value in between.
     */
    private <T> Future<T> change(Function<MapCall, CompletionStage<Supplier<T>>> operation) {
        MapCall call = newCall(access.forWrite());
        call.onSubmitted(this::invalidate);
        return call.run(() -> operation.apply(call));
    }

    /** @param key {@code null} for all keys */
    private void invalidate(byte[] key) {
        if (nearCache != null) {
            node.nearCaches().invalidate(name, key);
        }
    }

    private MapCall newCall() {
        return newCall(access);
    }

    private MapCall newCall(DataAccess via) {
        // A read that passed a write of another context would fill the cache that both use with the old value.
        return new MapCall(nearCache == null ? via : via.inLane(name), name, values, classes.behindCaller());
    }
}
