package io.bop.vxc.vertx.data;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.bop.vxc.HeldLock;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.shareddata.AsyncMap;
import io.vertx.core.shareddata.Counter;
import io.vertx.core.shareddata.LocalMap;
import io.vertx.core.shareddata.Lock;
import io.vertx.core.shareddata.SharedData;
import java.util.Map;
import java.util.concurrent.ConcurrentMap;

/**
 * A view of the cluster's shared data that is fenced by one grant of a {@link FencedLock}, or by one
 * {@link io.bop.vxc.vertx.node.Leadership}. The server applies a write only while that lock is held, so a former holder
 * changes nothing, however long it was paused. Its write fails with a {@link io.bop.vxc.VxcException} whose error is
 * {@code ENOTHELD}. Thread-safe.
 *
 * <p>Reads bypass the near cache, and work without the lock. Locks and local data are those of
 * {@code vertx.sharedData()}, and are not fenced.
 */
public final class FencedData implements SharedData {
    private final ClusterNode node;
    private final DataAccess access;

    /** @hidden */
    public FencedData(ClusterNode node, HeldLock lock) {
        this.node = node;
        access = DataAccess.fencedBy(node, lock);
    }

    // ---- fenced ----

    /** {@link SharedMap#of} accepts the result, and keeps the fence. */
    @Override
    public <K, V> Future<AsyncMap<K, V>> getAsyncMap(String name) {
        return onContext(new SharedMap<>(SharedMap.of(node.<K, V>asyncMap(name)), access));
    }

    @Override
    public <K, V> Future<AsyncMap<K, V>> getClusterWideMap(String name) {
        return getAsyncMap(name);
    }

    /** {@link SharedCounter#of} accepts the result, and keeps the fence. */
    @Override
    public Future<Counter> getCounter(String name) {
        return onContext(new SharedCounter(SharedCounter.of(node.counter(name)), access));
    }

    /** Returns a {@link SyncMap}. Its methods block: use it on worker threads. */
    public <K, V> ConcurrentMap<K, V> getSyncMap(String name) {
        Map<K, V> map = node.syncMap(name);
        if (!(map instanceof SyncMap)) {
            throw new IllegalArgumentException("the map " + name + " belongs to Vert.x and cannot be fenced");
        }
        return new SyncMap<>((SyncMap<K, V>) map, access);
    }

    public <E> SharedSet<E> getSet(String name) {
        return new SharedSet<>(node.set(name), access);
    }

    public <K, V> SharedMultimap<K, V> getMultimap(String name) {
        return new SharedMultimap<>(node.multimap(name), access);
    }

    private <T> Future<T> onContext(T object) {
        return Contexts.future(node, completedFuture(object), same -> same);
    }

    // ---- not fenced ----

    @Override
    public Future<Lock> getLock(String name) {
        return node.vertx().sharedData().getLock(name);
    }

    @Override
    public Future<Lock> getLockWithTimeout(String name, long timeoutMs) {
        return node.vertx().sharedData().getLockWithTimeout(name, timeoutMs);
    }

    @Override
    public Future<Lock> getLocalLock(String name) {
        return node.vertx().sharedData().getLocalLock(name);
    }

    @Override
    public Future<Lock> getLocalLockWithTimeout(String name, long timeoutMs) {
        return node.vertx().sharedData().getLocalLockWithTimeout(name, timeoutMs);
    }

    @Override
    public <K, V> Future<AsyncMap<K, V>> getLocalAsyncMap(String name) {
        return node.vertx().sharedData().getLocalAsyncMap(name);
    }

    @Override
    public Future<Counter> getLocalCounter(String name) {
        return node.vertx().sharedData().getLocalCounter(name);
    }

    @Override
    public <K, V> LocalMap<K, V> getLocalMap(String name) {
        return node.vertx().sharedData().getLocalMap(name);
    }

    // ---- the callback methods, which only the interface of Vert.x 4 has ----

    public <K, V> void getAsyncMap(String name, Handler<AsyncResult<AsyncMap<K, V>>> handler) {
        this.<K, V>getAsyncMap(name).onComplete(handler);
    }

    public <K, V> void getClusterWideMap(String name, Handler<AsyncResult<AsyncMap<K, V>>> handler) {
        this.<K, V>getClusterWideMap(name).onComplete(handler);
    }

    public void getCounter(String name, Handler<AsyncResult<Counter>> handler) {
        getCounter(name).onComplete(handler);
    }

    public void getLock(String name, Handler<AsyncResult<Lock>> handler) {
        getLock(name).onComplete(handler);
    }

    public void getLockWithTimeout(String name, long timeoutMs, Handler<AsyncResult<Lock>> handler) {
        getLockWithTimeout(name, timeoutMs).onComplete(handler);
    }

    public void getLocalLock(String name, Handler<AsyncResult<Lock>> handler) {
        getLocalLock(name).onComplete(handler);
    }

    public void getLocalLockWithTimeout(String name, long timeoutMs, Handler<AsyncResult<Lock>> handler) {
        getLocalLockWithTimeout(name, timeoutMs).onComplete(handler);
    }

    public <K, V> void getLocalAsyncMap(String name, Handler<AsyncResult<AsyncMap<K, V>>> handler) {
        this.<K, V>getLocalAsyncMap(name).onComplete(handler);
    }

    public void getLocalCounter(String name, Handler<AsyncResult<Counter>> handler) {
        getLocalCounter(name).onComplete(handler);
    }
}
