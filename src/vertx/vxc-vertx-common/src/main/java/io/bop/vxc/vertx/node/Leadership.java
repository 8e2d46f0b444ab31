package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.vertx.data.FencedData;
import io.vertx.core.Future;
import java.util.concurrent.CompletableFuture;

/**
 * One period in which this node leads an {@link Election}. A node that is elected again gets a new instance with a
 * higher token. Thread-safe.
 */
public final class Leadership {
    final HeldLock lock;
    /** That of the lock, or 0 for a separate lock session. */
    final long session;
    /** Completes with the reason when the leader must stop. The lock is released only after it has. */
    final CompletableFuture<String> end = new CompletableFuture<>();
    /** Completes when the leader has stopped. */
    final CompletableFuture<Void> stopped = new CompletableFuture<>();
    /** Why the verticle has failed to start although it is deployed, or null; see {@link SingletonVerticle}. */
    volatile Throwable startFailure;
    private final ClusterNode node;

    Leadership(ClusterNode node, HeldLock lock) {
        this.node = node;
        this.lock = lock;
        session = node.client().lockSession();
        lock.lost().thenAccept(end::complete);
    }

    /**
     * Returns the fencing token. Send it with each write to an external store, and let the store reject tokens lower
     * than the highest that it has seen: a JVM that was paused acts as the leader until it notices.
     */
    public long fencingToken() {
        return lock.token();
    }

    /**
     * Returns a view of the cluster's shared data whose writes take effect only until another leader can be elected.
     * A singleton that is stopped in an orderly way can therefore still write in its {@code stop} method.
     */
    public FencedData sharedData() {
        return new FencedData(node, lock);
    }

    /**
     * Returns false once the leadership has {@linkplain #ended ended}, and immediately after a pause that may have
     * outlasted it. It sends no request.
     */
    public boolean isHeld() {
        return !end.isDone() && lock.isHeld();
    }

    /**
     * Returns a future that completes on the caller's context, with the reason, when the lock is in doubt, the leader
     * steps down or its {@link Candidate} is closed.
     */
    public Future<String> ended() {
        return Contexts.future(node.vertx(), end);
    }

    /** Ends this leadership, so that the next candidate takes over. This one campaigns again after a second. */
    public void stepDown() {
        end.complete("the leader stepped down");
    }
}
