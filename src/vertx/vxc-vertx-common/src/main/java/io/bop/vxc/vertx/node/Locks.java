package io.bop.vxc.vertx.node;

import io.bop.vxc.HeldLock;
import io.bop.vxc.VxcError;
import io.bop.vxc.VxcException;
import io.bop.vxc.VxcLock;
import io.bop.vxc.core.Ordering;
import io.bop.vxc.vertx.data.FencedLock;
import io.bop.vxc.vertx.data.LockTimeoutException;
import io.bop.vxc.vertx.impl.Owner;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.Lock;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Acquires the locks and leaderships of a node in its session, so that they end with its membership. Thread-safe. */
final class Locks {
    private final ClusterNode node;
    private volatile long usedSession; // the latest one with an acquire

    Locks(ClusterNode node) {
        this.node = node;
    }

    /**
     * Acquires a lock for the application. The verticle of the context {@linkplain io.bop.vxc.vertx.impl.Owners owns}
     * the acquire, and then the lock.
     *
     * @param context that on which the caller receives the lock
     */
    CompletionStage<Lock> lock(String name, long waitMs, Context context) {
        Thread thread = Vertx.currentContext() == null ? Thread.currentThread() : null;
        Owner owner = node.owners.of(context);
        CompletableFuture<Lock> result = new CompletableFuture<>();
        if (owner != null && owner.wasCanceled(name)) { // not at once, because a retry may have no pause
            Threads.after(Sessions.RETRY_MS, () -> result.completeExceptionally(ownerStopped(name)));
            return result;
        }
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        // A stopped verticle owns nothing new: its context may serve other code, through a future that it has cached.
        Runnable disown = owner == null || owner.isReleased() ? () -> { } : owner.onRelease(() -> {
            if (!result.isDone()) {
                owner.canceled(name);
            }
            stopped.complete(null);
        });
        Stages.whenDone(acquire(name, waitMs, VxcLock.OnDoubt.RELEASE_IF_OBSERVED, stopped, node.order.ofHolder()),
                (granted, failure) -> {
                    if (failure != null || !granted.isPresent()) {
                        disown.run();
                        result.completeExceptionally(stopped.isDone() ? ownerStopped(name)
                                : failure != null ? failure : new LockTimeoutException(name));
                        return;
                    }
                    HeldLock held = granted.get();
                    Runnable unbind = node.holders.acquired(context, thread, held);
                    Stages.then(stopped, () -> {
                        result.completeExceptionally(ownerStopped(name));
                        node.holders.revoked(context);
                        release(held); // not a loss, whose handler could acquire it again
                    });
                    result.complete(new FencedLock(node, held, context, this::release, () -> {
                        unbind.run();
                        disown.run();
                    }));
                });
        return result;
    }

    private static VxcException ownerStopped(String name) {
        return VxcException.failed(VxcError.ECANCELED,
                "cannot acquire lock " + name + ": the cluster manager has stopped the calling verticle");
    }

    /**
     * The result is empty if the lock was not granted in time. If the session expires meanwhile, the acquire queues
     * again when the node has rejoined.
     *
     * @param cancel completes to cancel the acquire
     * @param holder receives the lock first; see {@link CallOrder#ofHolder}
     */
    CompletionStage<Optional<HeldLock>> acquire(String name, long waitMs, VxcLock.OnDoubt onDoubt,
            CompletionStage<?> cancel, Consumer<HeldLock> holder) {
        Acquire acquire = new Acquire(name, waitMs, onDoubt, cancel, holder);
        acquire.attempt(waitMs);
        return acquire.result;
    }

    private final class Acquire {
        final CompletableFuture<Optional<HeldLock>> result = new CompletableFuture<>();
        private final String name;
        private final long waitMs;
        private final VxcLock.OnDoubt onDoubt;
        private final CompletionStage<?> cancel;
        private final Consumer<HeldLock> holder;
        private final Ordering ordering = node.order.ofCoordination();
        private final long begunNs = System.nanoTime();

        Acquire(String name, long waitMs, VxcLock.OnDoubt onDoubt, CompletionStage<?> cancel,
                Consumer<HeldLock> holder) {
            this.holder = holder;
            this.name = name;
            this.waitMs = waitMs;
            this.onDoubt = onDoubt;
            this.cancel = cancel;
        }

        void attempt(long restMs) {
            Stages.whenDone(Stages.of(() -> route(restMs)), (held, failure) -> {
                if (failure == null && held.isPresent()) {
                    holder.accept(held.get());
                    node.nearCaches().barrier(); // a grant can overtake invalidations
                }
                if (!Stages.isSessionOver(failure)) {
                    Stages.complete(result, held, failure);
                } else if (waitMs != VxcLock.FOREVER && elapsedMs() >= Math.max(waitMs, node.config().timeoutMs())) {
                    String obstacle = node.session.obstacle();
                    result.completeExceptionally(VxcException.failed(VxcError.ETIMEOUT, "cannot acquire lock " + name
                            + ": this node has lost its session and has not rejoined in time"
                            + (obstacle == null ? "; retry later" : ": " + obstacle)));
                } else { // not the node's timer, because the result must complete after it has left
                    Threads.after(Backoff.jittered(Backoff.DELAY_MS_MIN), () -> node.dispatcher.execute(
                            () -> attempt(waitMs == VxcLock.FOREVER ? waitMs : Math.max(waitMs - elapsedMs(), 0))));
                }
            });
        }

        private long elapsedMs() {
            return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
        }

        private CompletionStage<Optional<HeldLock>> route(long restMs) {
            if (!node.isActive() || node.session.lifecycle.state() == Lifecycle.State.EXPIRED) {
                throw VxcException.failed(VxcError.ECANCELED, "this node has left the cluster");
            }
            if (cancel.toCompletableFuture().isDone()) {
                throw new CancellationException();
            }
            long session = node.session.id();
            if (!node.session.lifecycle.isMember()) {
                Throwable refusal = node.session.refusal();
                return Stages.failed(refusal != null ? refusal : VxcException.failed(VxcError.ESESSION, "rejoining"));
            }
            if (onDoubt == VxcLock.OnDoubt.KEEP) {
                node.session.loseLocksAhead();
            }
            usedSession = session;
            CompletionStage<Optional<HeldLock>> granted =
                    node.client().lock(name).inSession(session).direct().ordered(ordering).acquire(restMs, onDoubt);
            Stages.then(cancel, () -> granted.toCompletableFuture().cancel(true));
            return granted;
        }
    }

    /** The client retries a failed release in the background. */
    void release(HeldLock lock) {
        node.order.releasing(lock);
        Stages.whenDone(lock.release(), (held, failure) -> {
            if (failure != null && node.isActive() && !Stages.isSessionOver(failure)
                    && !Stages.is(failure, VxcError.ECANCELED)) {
                node.log().warn("lock " + lock.name() + " has not been released yet: " + failure.getMessage());
            }
        });
    }

    /** Whether the current session may own a lock. */
    boolean areUsed() {
        return usedSession == node.session.id();
    }

    void sessionLost(long session) {
        if (session == usedSession) {
            node.activity().lockSessionLosses.increment();
        }
    }
}
