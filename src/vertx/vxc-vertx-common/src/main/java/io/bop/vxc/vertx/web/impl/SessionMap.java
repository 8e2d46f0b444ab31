package io.bop.vxc.vertx.web.impl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcMap;
import io.bop.vxc.vertx.node.ClusterManagerBase;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * The requests to the map of sessions. They complete on the caller's context. An {@code AsyncMap} would hide the stored
 * bytes, which a conditional write needs. Thread-safe.
 */
public final class SessionMap {
    final String name;
    private final ClusterNode node;

    public SessionMap(Vertx vertx, String name) {
        this.name = name;
        try { // Vert.x 4 and 5 each have their own class of this name, in a module that depends on this one
            node = ((ClusterManagerBase) Class.forName("io.bop.vxc.vertx.BopClusterManager")
                    .getMethod("of", Vertx.class).invoke(null, vertx)).node();
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException("BopSessionStore needs a Vert.x that is clustered with"
                    + " BopClusterManager, but this one " + (vertx.isClustered()
                    ? "has another cluster manager: use ClusteredSessionStore"
                    : "is not clustered: create it with buildClustered, or use LocalSessionStore"), e);
        }
    }

    public Future<Void> clear() {
        return send(VxcMap::clear).mapEmpty();
    }

    public Future<Integer> size() {
        return send(VxcMap::size).map(size -> (int) Math.min(size, Integer.MAX_VALUE));
    }

    /** The id comes from a cookie, so one that is too long for a key is merely unknown. */
    Future<byte[]> get(String id) {
        byte[] key = key(id);
        return key.length > Limits.KEY_SIZE_MAX ? Future.succeededFuture() : send(map -> map.get(key));
    }

    Future<byte[]> remove(String id) {
        return send(map -> map.remove(key(id)));
    }

    /** Returns whether the entry was as expected, and has been written. {@code null} expects no entry. */
    Future<Boolean> replace(SessionEntry expected, SessionEntry entry) {
        if (expected != null && expected.isGone()) {
            return Future.succeededFuture(false);
        }
        return send(map -> expected == null
                ? map.putIfAbsent(key(entry.id), entry.bytes, entry.ttlMs()).thenApply(found -> found == null)
                : map.replaceIf(key(entry.id), expected.bytes, entry.bytes, entry.ttlMs()));
    }

    private <T> Future<T> send(Function<VxcMap, CompletionStage<T>> request) {
        return Contexts.future(node.vertx(),
                node.inSession(client -> request.apply(client.map(name).direct().ordered(node.orderOfData(0)))));
    }

    private static byte[] key(String id) {
        return "s:".concat(id).getBytes(UTF_8); // a string key of a shared map
    }
}
