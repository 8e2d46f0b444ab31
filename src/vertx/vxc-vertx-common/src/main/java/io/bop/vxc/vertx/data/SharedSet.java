package io.bop.vxc.vertx.data;

import io.bop.vxc.VxcSet;
import io.bop.vxc.WatchTarget;
import io.bop.vxc.vertx.node.ClusterNode;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.streams.ReadStream;
import java.util.Objects;
import java.util.Set;

/**
 * A linearizable, durable, cluster-wide set, from {@code BopClusterManager.of(vertx).getSet(name)}. Futures complete on
 * the caller's context, and classes are loaded as for a {@link SharedMap}. Thread-safe.
 *
 * <p>An element is anything that a map can store, and at most {@link io.bop.vxc.Limits#KEY_SIZE_MAX} bytes long when it
 * is encoded. Elements are compared by their encoding and not by {@code equals}, except that the order of the fields in
 * a JSON object does not matter. Reading an element that cannot be decoded fails with a {@link ValueException} that
 * names it; the other operations are not affected.
 */
public final class SharedSet<E> {
    private final ClusterNode node;
    private final DataAccess access;
    private final String name;
    private final Elements elements;
    private final Contents<E, Void> contents;
    private final Classes classes;

    /** @hidden */
    public SharedSet(ClusterNode node, String name, Values values) {
        this.node = node;
        this.access = new DataAccess(node);
        this.name = name;
        this.classes = Classes.ofCaller();
        elements = new Elements(values);
        contents = new Contents<>(Contents.Kind.SET, name, values);
    }

    SharedSet(SharedSet<E> source, DataAccess access) {
        this.access = access;
        node = source.node;
        name = source.name;
        elements = source.elements;
        contents = source.contents;
        classes = source.classes;
    }

    /** Adds the element, and returns whether it is new. */
    public Future<Boolean> add(E element) {
        return write().run(element, VxcSet::add, (bytes, added) -> added);
    }

    /** Removes the element, and returns whether it was present. */
    public Future<Boolean> remove(E element) {
        return write().run(element, VxcSet::remove, (bytes, removed) -> removed);
    }

    /** Removes all elements atomically. */
    public Future<Void> clear() {
        return write().run(VxcSet::clear, count -> null);
    }

    public Future<Boolean> contains(E element) {
        return call().run(element, VxcSet::contains, (bytes, found) -> found);
    }

    public Future<Integer> size() {
        return call().run(VxcSet::size, ObjectCall::count);
    }

    /** Returns a copy of all elements. It is read page by page, so it is not a snapshot of a large set. */
    public Future<Set<E>> elements() {
        return call().run(VxcSet::values, contents::keys);
    }

    /** Streams the elements like {@link SharedMap#keyStream}. */
    public ReadStream<E> elementStream() {
        return call().stream((set, cursor) -> set.scan(cursor, 0), row -> contents.key(row.key()));
    }

    /** Watches the set like {@link SharedMap#watch(Handler)}. A call that changes nothing causes no event. */
    public Future<SharedWatch> watch(Handler<SetChange<E>> handler) {
        Objects.requireNonNull(handler, "handler");
        Classes known = classes.behindCaller();
        return SharedWatch.open(node, () -> WatchTarget.set(name),
                event -> handler.handle(new SetChange<>(new Change<>(event, contents, known))));
    }

    private ObjectCall<VxcSet> call() {
        return call(access);
    }

    private ObjectCall<VxcSet> write() {
        return call(access.forWrite());
    }

    private ObjectCall<VxcSet> call(DataAccess via) {
        return new ObjectCall<>(via, client -> client.set(name), elements::encode, classes.behindCaller());
    }
}
