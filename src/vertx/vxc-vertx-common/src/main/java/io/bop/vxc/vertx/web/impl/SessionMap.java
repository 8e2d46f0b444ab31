package io.bop.vxc.vertx.web.impl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.impl.CallQueue;
import io.bop.vxc.vertx.impl.Turn;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The requests to the map of sessions and to that of their {@linkplain Lineage former ids}. They complete on the
 * caller's context. An {@code AsyncMap} would hide the stored bytes, which a conditional write needs. Thread-safe.
 */
public final class SessionMap {
    /** Attempts of a conditional write. Each failed one means that another request has written the entry. */
    static final int ATTEMPTS_MAX = 100;
    /** After an incompatible deployment every session is unreadable, which must not flood the log. */
    private static final long WARNING_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    final String name;
    final String formerName;
    private final ClusterNode node;
    private final CallQueue queue;
    private final AtomicLong warnedNs = new AtomicLong(System.nanoTime() - WARNING_INTERVAL_NS);

    public SessionMap(Vertx vertx, String name) {
        this.name = name;
        formerName = name + ".former";
        try { // Vert.x 4 and 5 each have their own class of this name, in a module that depends on this one
            node = ((ClusterManagerBase) Class.forName("io.bop.vxc.vertx.BopClusterManager")
                    .getMethod("of", Vertx.class).invoke(null, vertx)).node();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("BopSessionStore needs a Vert.x that is clustered with"
                    + " BopClusterManager, but this one " + (vertx.isClustered()
                    ? "has another cluster manager: use ClusteredSessionStore"
                    : "is not clustered: create it with buildClustered, or use LocalSessionStore"), e);
        }
        queue = node.callQueue(CallQueue.class);
    }

    public Future<Void> clear() {
        return inTurn(Turn.Kind.WRITE, null, () -> send(name, VxcMap::clear)).mapEmpty();
    }

    public Future<Integer> size() {
        return inTurn(Turn.Kind.READ, null, () -> send(name, VxcMap::size))
                .map(size -> (int) Math.min(size, Integer.MAX_VALUE));
    }

    /**
     * Begins an operation that later calls need not wait for, behind the caller's unfinished writes.
     *
     * @param id {@code null} for an operation on all sessions
     */
    <T> Future<T> inTurn(Turn.Kind kind, String id, Supplier<Future<T>> operation) {
        if (queue.isIdle()) {
            return operation.get();
        }
        Turn turn = queue.enter(new Turn(kind, node.orderOfData(0)).on(name, id == null ? null : key(id)));
        return whenDue(turn, () -> {
            try {
                return operation.get();
            } finally {
                turn.end();
            }
        });
    }

    /**
     * Queues a write now, so that the caller's later calls on these ids wait until it has finished.
     *
     * @param otherId a second id that it writes, or {@code null}
     * @return begins the write, and must be called once
     */
    Supplier<Future<Void>> series(String id, String otherId, Supplier<Future<Void>> operation) {
        Turn turn = queue.enter(new Turn(Turn.Kind.SERIES_ON_CONTEXT, node.orderOfData(0))
                .on(name, key(id)).on(name, otherId == null ? null : key(otherId)));
        return () -> whenDue(turn, operation);
    }

    /** Runs the operation on the caller's context, and ends the turn at the latest with its outcome. */
    private <T> Future<T> whenDue(Turn turn, Supplier<Future<T>> operation) {
        try {
            Future<T> result = turn.isDue() ? operation.get()
                    : Contexts.future(node.vertx(), turn.due()).compose(due -> operation.get());
            return result.andThen(outcome -> turn.end());
        } catch (RuntimeException | Error e) {
            turn.end();
            throw e;
        }
    }

    /** Returns the entry as a running request sees it, or null. */
    Future<SessionEntry> read(String id) {
        return get(id).map(this::live);
    }

    Future<byte[]> get(String id) {
        return get(name, id);
    }

    Future<byte[]> getFormer(String id) {
        return get(formerName, id);
    }

    /** The id comes from a cookie, so one that is too long for a key is merely unknown. */
    private Future<byte[]> get(String mapName, String id) {
        byte[] key = key(id);
        return key.length > Limits.KEY_SIZE_MAX ? Future.succeededFuture() : send(mapName, map -> map.get(key));
    }

    Future<byte[]> remove(String id) {
        return send(name, map -> map.remove(key(id)));
    }

    /** Returns whether the entry was as expected, and has been written. {@code null} expects no entry. */
    Future<Boolean> replace(SessionEntry expected, SessionEntry entry) {
        return expected != null && expected.isGone() ? Future.succeededFuture(false)
                : replace(name, entry.id, expected == null ? null : expected.bytes, entry.bytes, entry.ttlMs());
    }

    /** The record outlasts the youth of its id, and the requests that still have that id. */
    Future<Boolean> replaceFormer(String id, byte[] expected, byte[] record) {
        return replace(formerName, id, expected, record, SessionIds.YOUTH_MS_MAX);
    }

    private Future<Boolean> replace(String mapName, String id, byte[] expected, byte[] value, long ttlMs) {
        return send(mapName, map -> expected == null
                ? map.putIfAbsent(key(id), value, ttlMs).thenApply(found -> found == null)
                : map.replaceIf(key(id), expected, value, ttlMs));
    }

    SessionEntry live(byte[] bytes) {
        SessionEntry entry = bytes == null ? null : decode(bytes, new HashMap<>());
        return entry == null || entry.isGone() ? null : entry;
    }

    /** Returns null for an unreadable entry. It is not deleted, because another JVM may have its classes. */
    SessionEntry decode(byte[] bytes, Map<String, Object> values) {
        try {
            return new SessionEntry(bytes, values);
        } catch (RuntimeException | LinkageError e) {
            warn("cannot decode a web session in the map \"" + name + "\", so it is treated as unknown: " + e
                    + "; check that the map contains only sessions and that the classes of their values are present");
            return null;
        }
    }

    void warn(String message) {
        long lastNs = warnedNs.get();
        long nowNs = System.nanoTime();
        if (nowNs - lastNs >= WARNING_INTERVAL_NS && warnedNs.compareAndSet(lastNs, nowNs)) {
            node.warn(message);
        }
    }

    private <T> Future<T> send(String mapName, Function<VxcMap, CompletionStage<T>> request) {
        return Contexts.future(node.vertx(),
                node.inSession(client -> request.apply(client.map(mapName).direct().ordered(node.orderOfData(0)))));
    }

    private static byte[] key(String id) {
        return "s:".concat(id).getBytes(UTF_8); // a string key of a shared map
    }
}
