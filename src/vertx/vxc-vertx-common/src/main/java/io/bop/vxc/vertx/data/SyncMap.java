package io.bop.vxc.vertx.data;

import io.bop.vxc.Page;
import io.bop.vxc.Rows;
import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Stages;
import io.vertx.core.VertxException;
import java.util.AbstractMap;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A blocking view of the same data as the {@link SharedMap} of the same name. Every call waits for the server, so use
 * it on worker threads only. Thread-safe.
 *
 * <p>Operations on one key are atomic across the cluster. {@link #compute} and related methods call their function
 * again if the entry changes before the result is stored. The collection views are live: they write through, and their
 * iterators read the map page by page and are weakly consistent. Keys and values must not be null.
 */
public final class SyncMap<K, V> extends AbstractMap<K, V> implements ConcurrentMap<K, V> {
    /** Vert.x writes it for high availability, whatever locks the application holds. */
    private static final String VERTX_HA_MAP = "__vertx.haInfo";

    private final ClusterNode node;
    private final DataAccess access;
    private final String name;
    private final Values values;
    private final Contents<K, V> contents;
    private final Classes classes;
    private final DefaultTtl defaultTtl;

    /** @hidden */
    public SyncMap(ClusterNode node, String name, Values values) {
        this.node = node;
        this.access = name.equals(VERTX_HA_MAP) ? DataAccess.inAnySession(node) : new DataAccess(node);
        this.name = name;
        this.classes = Classes.ofCaller();
        this.values = values;
        this.contents = new Contents<>(name, values);
        this.defaultTtl = new DefaultTtl(node.config().defaultTtlMs(name));
    }

    SyncMap(SyncMap<K, V> source, DataAccess access) {
        this.access = access;
        node = source.node;
        name = source.name;
        values = source.values;
        contents = source.contents;
        classes = source.classes;
        defaultTtl = source.defaultTtl;
    }

    // ---- single requests ----

    @Override
    public V get(Object key) {
        return query(call -> call.send(key, VxcMap::get, contents::value));
    }

    @Override
    public boolean containsKey(Object key) {
        return query(call -> call.send(key, VxcMap::containsKey, (keyBytes, found) -> found));
    }

    @Override
    public V put(K key, V value) {
        node.haInfoPut(name, key, value);
        return forWrite().run(call -> call.send(key, value, defaultTtl::getAndPut, contents::before));
    }

    @Override
    public void putAll(Map<? extends K, ? extends V> entries) {
        entries.forEach(forWrite()::put);
    }

    @Override
    public V remove(Object key) {
        node.haInfoPut(name, key, null);
        return forWrite().query(call -> call.send(key, VxcMap::remove, contents::before));
    }

    @Override
    public void clear() {
        forWrite().send(null, VxcMap::clear);
    }

    @Override
    public int size() {
        return ObjectCall.count(send(null, VxcMap::size));
    }

    @Override
    public V putIfAbsent(K key, V value) {
        return forWrite().run(call -> call.send(key, value, defaultTtl::putIfAbsent, contents::value));
    }

    @Override
    public V replace(K key, V value) {
        return forWrite().run(call -> call.send(key, value, defaultTtl::replace, contents::before));
    }

    // ---- conditional writes ----

    @Override
    public boolean remove(Object key, Object value) {
        return forWrite().query(call -> call.ifMatches(key, value, VxcMap::removeIf));
    }

    @Override
    public boolean replace(K key, V oldValue, V newValue) {
        return forWrite().run(call -> {
            byte[] bytes = call.encode(newValue);
            return call.ifMatches(key, oldValue,
                    (map, keyBytes, old) -> defaultTtl.replaceIf(map, keyBytes, old, bytes));
        });
    }

    @Override
    public V compute(K key, BiFunction<? super K, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        return forWrite().update(encode(key), old -> function.apply(key, old));
    }

    @Override
    public V computeIfAbsent(K key, Function<? super K, ? extends V> function) {
        return forWrite().insert(key, function);
    }

    private V insert(K key, Function<? super K, ? extends V> function) {
        return ConcurrentMap.super.computeIfAbsent(key, function);
    }

    @Override
    public V computeIfPresent(K key, BiFunction<? super K, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        return compute(key, (same, old) -> old == null ? null : function.apply(key, old));
    }

    @Override
    public V merge(K key, V value, BiFunction<? super V, ? super V, ? extends V> function) {
        Objects.requireNonNull(value, "value");
        Objects.requireNonNull(function, "function");
        return compute(key, (same, old) -> old == null ? value : function.apply(old, value));
    }

    @Override
    public void replaceAll(BiFunction<? super K, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        SyncMap<K, V> writer = forWrite();
        rows(Rows.KEYS).forEachRemaining(row -> {
            K key = key(row);
            writer.update(row.key(),
                    old -> old == null ? null : Objects.requireNonNull(function.apply(key, old), "result"));
        });
    }

    /**
     * The write expects the bytes that were read. The default methods of ConcurrentMap expect the old value instead,
     * and would retry forever if the function modified it. Each request has its own turn, so that the function may use
     * the map; the caller can make no later call meanwhile.
     */
    private V update(byte[] key, UnaryOperator<V> function) {
        while (true) { // a failed write means that another one succeeded
            byte[] stored = send(key, map -> map.get(key));
            V value = function.apply(withClasses(() -> contents.value(key, stored)));
            if (swap(key, stored, value == null ? null : encode(value))) {
                return value;
            }
        }
    }

    /** {@code null} stands for no entry. */
    boolean swap(byte[] key, byte[] expected, byte[] value) {
        if (expected == null) {
            return value == null || send(key, map -> defaultTtl.putIfAbsent(map, key, value)) == null;
        }
        return send(key, map -> value == null ? map.removeIf(key, expected)
                : defaultTtl.replaceIf(map, key, expected, value));
    }

    void store(byte[] key, byte[] value) {
        send(key, map -> defaultTtl.put(map, key, value));
    }

    // ---- views ----

    @Override
    public boolean containsValue(Object value) {
        return values().contains(value);
    }

    @Override
    public Set<K> keySet() {
        return new SyncViews<>(this).keys();
    }

    @Override
    public Collection<V> values() {
        return new SyncViews<>(this).values();
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return new SyncViews<>(this).entries();
    }

    /** Holds one page at a time. */
    Iterator<io.bop.vxc.Entry> rows(Rows what) {
        return new Iterator<io.bop.vxc.Entry>() {
            private Iterator<io.bop.vxc.Entry> rest = Collections.emptyIterator();
            private Page page;

            @Override
            public boolean hasNext() {
                while (!rest.hasNext() && (page == null || page.next() != null)) {
                    byte[] cursor = page == null ? null : page.next();
                    page = send(null, map -> map.scan(what, cursor, 0));
                    rest = page.entries().iterator();
                }
                return rest.hasNext();
            }

            @Override
            public io.bop.vxc.Entry next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                return rest.next();
            }
        };
    }

    K key(io.bop.vxc.Entry row) {
        return withClasses(() -> contents.key(row.key()));
    }

    V value(io.bop.vxc.Entry row) {
        return withClasses(() -> contents.value(row.key(), row.value()));
    }

    byte[] encode(Object value) {
        return withClasses(() -> values.encode(value));
    }

    /** Recognizes the encodings of a value. */
    Predicate<byte[]> matcher(Object value) {
        byte[] expected = ofQuery(() -> encode(value));
        Equivalence equivalence = new Equivalence(values);
        return stored -> withClasses(() -> equivalence.matches(stored, expected));
    }

    boolean containsEntry(Object key, Object value) {
        Predicate<byte[]> matcher = matcher(value);
        return query(call -> call.send(key, VxcMap::get, (keyBytes, stored) -> stored != null && matcher.test(stored)));
    }

    // ---- calls ----

    /** Returns the map to use for all steps of one write; see {@link DataAccess#forWrite}. */
    SyncMap<K, V> forWrite() {
        return new SyncMap<>(this, access.forWrite());
    }

    private <T> T withClasses(Supplier<T> work) {
        return classes.behindCaller().with(work);
    }

    /** @param key {@code null} for a request on the whole map */
    <T> T send(byte[] key, Function<VxcMap, CompletionStage<T>> request) {
        return run(call -> call.request(key, request).thenApply(reply -> () -> reply));
    }

    private <T> T query(Function<MapCall, CompletionStage<Supplier<T>>> operation) {
        return run(call -> ofQuery(() -> operation.apply(call)));
    }

    /** Map's methods that accept any Object report an argument of an unsuitable type by ClassCastException. */
    private static <T> T ofQuery(Supplier<T> encoding) {
        try {
            return encoding.get();
        } catch (ValueException e) {
            throw (ClassCastException) new ClassCastException(e.getMessage()).initCause(e);
        }
    }

    private <T> T run(Function<MapCall, CompletionStage<Supplier<T>>> operation) {
        if (node.isDispatcher()) {
            throw new IllegalStateException("the map " + name + " blocks and cannot be used on the dispatcher thread");
        }
        MapCall call = new MapCall(access, name, values, classes.behindCaller());
        CompletableFuture<Supplier<T>> stage = Stages.unwrapped(operation.apply(call));
        try {
            return call.withClasses(stage.get()); // ends by the call's own time limit
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new VertxException("interrupted while waiting for the map " + name, e);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException
                    ? (RuntimeException) e.getCause() : new VertxException(e.getCause());
        }
    }
}
