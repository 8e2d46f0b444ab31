package io.bop.vxc.vertx.data;

import io.bop.vxc.Rows;
import io.bop.vxc.VxcMultimap;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.node.ClusterNode;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.streams.ReadStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A linearizable, durable, cluster-wide map from each key to a set of values, from
 * {@code BopClusterManager.of(vertx).getMultimap(name)}. A key exists while it has values. Keys and values are encoded,
 * limited and compared like the elements of a {@link SharedSet}. Thread-safe.
 */
public final class SharedMultimap<K, V> {
    private final ClusterNode node;
    private final DataAccess access;
    private final String name;
    private final Elements elements;
    private final Contents<K, V> contents;
    private final Classes classes;

    /** @hidden */
    public SharedMultimap(ClusterNode node, String name, Values values) {
        this.node = node;
        this.access = new DataAccess(node);
        this.name = name;
        this.classes = Classes.ofCaller();
        elements = new Elements(values);
        contents = new Contents<>(Contents.Kind.MULTIMAP, name, values);
    }

    SharedMultimap(SharedMultimap<K, V> source, DataAccess access) {
        this.access = access;
        node = source.node;
        name = source.name;
        elements = source.elements;
        contents = source.contents;
        classes = source.classes;
    }

    // ---- writes ----

    /** Adds the value to the key, and returns whether that entry is new. */
    public Future<Boolean> put(K key, V value) {
        return onEntry(write(), key, value, VxcMultimap::put);
    }

    /** Removes the value from the key, and returns whether that entry existed. */
    public Future<Boolean> remove(K key, V value) {
        return onEntry(write(), key, value, VxcMultimap::remove);
    }

    /** Removes all values of the key atomically, and returns their number. */
    public Future<Integer> removeKey(K key) {
        return write().run(key, VxcMultimap::removeKey, (keyBytes, count) -> ObjectCall.count(count));
    }

    /** Removes all entries atomically. */
    public Future<Void> clear() {
        return write().run(VxcMultimap::clear, count -> null);
    }

    // ---- reads ----

    public Future<Boolean> containsKey(K key) {
        return call().run(key, VxcMultimap::containsKey, (keyBytes, found) -> found);
    }

    public Future<Boolean> containsEntry(K key, V value) {
        return onEntry(call(), key, value, VxcMultimap::containsEntry);
    }

    /** Returns the number of entries (key-value pairs). */
    public Future<Integer> size() {
        return call().run(multimap -> multimap.size(), ObjectCall::count);
    }

    /** Returns the number of values of the key. */
    public Future<Integer> size(K key) {
        return call().run(key, (multimap, keyBytes) -> multimap.size(keyBytes),
                (keyBytes, size) -> ObjectCall.count(size));
    }

    /** Returns a copy of the key's values, which is empty if it has none. See {@link SharedSet#elements()}. */
    public Future<Set<V>> get(K key) {
        return call().run(key, (multimap, keyBytes) -> multimap.get(keyBytes), (keyBytes, found) ->
                found.stream().map(value -> contents.value(keyBytes, value)).collect(Collectors.toSet()));
    }

    /** Returns a copy of the keys. See {@link SharedSet#elements()}. */
    public Future<Set<K>> keys() {
        return call().run(VxcMultimap::keys, contents::keys);
    }

    /** Returns a copy of all entries. See {@link SharedSet#elements()}. */
    public Future<List<Map.Entry<K, V>>> entries() {
        return call().run(VxcMultimap::entries,
                rows -> rows.stream().map(contents::entry).collect(Collectors.toList()));
    }

    /** Streams the entries like {@link SharedMap#keyStream}. */
    public ReadStream<Map.Entry<K, V>> entryStream() {
        return call().stream((multimap, cursor) -> multimap.scan(Rows.ENTRIES, cursor, 0), contents::entry);
    }

    // ---- changes ----

    /** Watches the multimap like {@link SharedMap#watch(Handler)}. A call that changes nothing causes no event. */
    public Future<SharedWatch> watch(Handler<MultimapChange<K, V>> handler) {
        return open(() -> WatchTarget.multimap(name), handler);
    }

    /** Watches one key, like {@link #watch(Handler)}. */
    public Future<SharedWatch> watch(K key, Handler<MultimapChange<K, V>> handler) {
        return open(() -> WatchTarget.multimap(name, call().encode(key)), handler);
    }

    private Future<SharedWatch> open(Supplier<WatchTarget> target, Handler<MultimapChange<K, V>> handler) {
        Objects.requireNonNull(handler, "handler");
        Classes known = classes.behindCaller();
        return SharedWatch.open(node, target,
                event -> handler.handle(new MultimapChange<>(new Change<>(event, contents, known))));
    }

    // ---- calls ----

    private Future<Boolean> onEntry(ObjectCall<VxcMultimap> call, K key, V value,
            ObjectCall.Pair<VxcMultimap, Boolean> request) {
        return call.run(() -> call.send(key, value, request, (keyBytes, found) -> found));
    }

    private ObjectCall<VxcMultimap> call() {
        return call(access);
    }

    private ObjectCall<VxcMultimap> write() {
        return call(access.forWrite());
    }

    private ObjectCall<VxcMultimap> call(DataAccess via) {
        return new ObjectCall<>(via, client -> client.multimap(name), elements::encode, classes.behindCaller());
    }
}
