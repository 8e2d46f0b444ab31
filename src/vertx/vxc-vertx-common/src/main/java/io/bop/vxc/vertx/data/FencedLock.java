package io.bop.vxc.vertx.data;

import io.bop.vxc.HeldLock;
import io.bop.vxc.vertx.node.ClusterNode;
import io.bop.vxc.vertx.node.Contexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.shareddata.Lock;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A cluster-wide lock with a fencing token. Cast the result of {@code SharedData.getLock} or a related method to this
 * class. Thread-safe.
 *
 * <pre>
 *     FencedLock lock = (FencedLock) granted;
 *     lock.lost().onSuccess(reason -&gt; stopWriting());
 *     store.write(row, lock.fencingToken()); // the store refuses tokens smaller than the largest it has seen
 * </pre>
 */
public final class FencedLock implements Lock {
    private final ClusterNode node; // null if the application has constructed the lock
    private final HeldLock held;
    private final Context context;
    private final Consumer<HeldLock> release;
    private final Runnable ended;
    private final CompletableFuture<String> revoked = new CompletableFuture<>();
    private volatile boolean observed; // by lost()

    /** @hidden */
    public FencedLock(HeldLock held, Context context, Consumer<HeldLock> release) {
        this(null, held, context, release, () -> { });
    }

    /**
     * @param ended runs, possibly repeatedly, when the holder releases the lock or learns of its loss
     * @hidden
     */
    public FencedLock(ClusterNode node, HeldLock held, Context context, Consumer<HeldLock> release, Runnable ended) {
        this.ended = ended;
        this.node = node;
        this.held = held;
        this.context = context;
        this.release = release;
    }

    /**
     * Returns the fencing token, which increases with every grant of any lock in the cluster. For the exceptions after
     * a restore, see docs/operators/backup.md.
     */
    public long fencingToken() {
        return held.token();
    }

    /** Returns a view of the cluster's shared data whose writes take effect only while this lock is held. */
    public FencedData sharedData() {
        if (node == null) {
            throw new IllegalStateException("this lock has no shared data: get it from SharedData.getLock");
        }
        return new FencedData(node, held);
    }

    /** Returns false once the lock is released or known to be lost. True is no guarantee; rely on the token. */
    public boolean isHeld() {
        if (held.isHeld()) {
            return true;
        }
        ended.run();
        return false;
    }

    /**
     * Returns a future that completes with the reason if the lock is lost before the holder releases it, or the cluster
     * manager releases it because it has stopped the holder's verticle.
     */
    public Future<String> lost() {
        observed = true;
        // Not a promise of the context, whose worker pool may close with its verticle.
        Promise<String> told = Promise.promise();
        held.lost().thenAccept(reason -> Contexts.run(context, () -> {
            ended.run(); // only now, because a section that occupies the context cannot know yet
            told.tryComplete(reason);
        }));
        revoked.thenAccept(reason -> Contexts.run(context, () -> told.tryComplete(reason)));
        return told.future();
    }

    /**
     * Releases the lock for a holder that the manager has stopped.
     *
     * @param ifObserved runs before the handlers of {@link #lost}, if there can be any
     * @hidden
     */
    public void revoke(String reason, Runnable ifObserved) {
        if (observed) {
            ifObserved.run();
        }
        release.accept(held);
        revoked.complete(reason);
    }

    /** Releases the lock to the next waiter. Calling it again has no effect. */
    @Override
    public void release() {
        ended.run();
        release.accept(held);
    }
}
