package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcClient;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.vertx.config.VxcConfig;
import io.bop.vxc.vertx.impl.CallQueue;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.function.Consumer;

/**
 * Assigns calls to the {@linkplain Ordering lanes} of the node's send queue. Lock calls and registrations are urgent,
 * and pass the unsent data calls of other contexts. Before that queue, calls may wait in the {@link CallQueue}.
 * Thread-safe; the methods describe the calling thread.
 */
final class CallOrder {
    /** The lanes of callers that no single context identifies. */
    private enum Group {
        /** Application threads without a context, which may hand work to each other. */
        THREADS,
        /**
         * Those threads, the contexts of other Vert.x instances, and the contexts without a verticle, which Vert.x
         * creates for their results.
         */
        OUTSIDE_VERTICLES,
        /** Singleton verticles and their children, whose contexts a candidate does not know. */
        SINGLETONS
    }

    final CallQueue queue;
    private final ClusterNode node;

    CallOrder(ClusterNode node) {
        this.node = node;
        queue = new CallQueue(node.config().timeoutMs(), this::caller, System::nanoTime, Threads::after);
    }

    private boolean isOwn(Context context) {
        return context != null && context.owner() == node.vertx();
    }

    private boolean isOfVerticle(Context context) {
        return isOwn(context) && context.deploymentID() != null;
    }

    /** Returns {@code null} on the manager's own threads, whose calls wait for those on which they depend. */
    private Object laneOf(Context context) {
        if (context != null) {
            return node.deployments.unwrap(context);
        }
        return node.isDispatcher() || VxcClient.isIoThread() ? null : Group.THREADS;
    }

    /** @param session the only session in which a write may be sent, or 0 */
    Ordering ofData(long session) {
        Context context = Vertx.currentContext();
        Object lane = laneOf(context);
        boolean rejoins = node.config().onExpired() != VxcConfig.OnExpired.CLOSE;
        Ordering ordering = (session == 0 && rejoins ? Ordering.ACROSS_SESSIONS : Ordering.SUBMISSION).in(lane);
        if (lane == null) {
            return ordering;
        }
        if (isOwn(context) && node.holders.isInSingleton(context)) {
            return ordering.in(Group.SINGLETONS);
        }
        return isOfVerticle(context) ? ordering : ordering.in(Group.OUTSIDE_VERTICLES);
    }

    /** Callers outside verticles count as one, because their results arrive on other contexts than their own. */
    private Object caller() {
        Context context = Vertx.currentContext();
        Object lane = laneOf(context);
        return lane == null || isOfVerticle(context) ? lane : Group.OUTSIDE_VERTICLES;
    }

    Ordering ofCoordination() {
        return Ordering.URGENT.in(laneOf(Vertx.currentContext()));
    }

    /** Returns an action that keeps the release of a lock behind the data calls of this caller, its holder. */
    Consumer<HeldLock> ofHolder() {
        Context context = Vertx.currentContext();
        Object lane = isOwn(context) ? laneOf(context) : Group.OUTSIDE_VERTICLES;
        return lock -> {
            lock.releaseBehind(lane);
            lock.releaseThrough((ordering, submit) -> queue.release(lock.name(), ordering, submit));
        };
    }

    /** The same for a candidate, whose singleton verticle holds the lock too. */
    Consumer<HeldLock> ofLeader() {
        return ofHolder().andThen(lock -> lock.releaseBehind(Group.SINGLETONS));
    }

    /** Precedes the release, which the holder may have left to another context. */
    void releasing(HeldLock lock) {
        lock.releaseBehind(laneOf(Vertx.currentContext()));
    }
}
