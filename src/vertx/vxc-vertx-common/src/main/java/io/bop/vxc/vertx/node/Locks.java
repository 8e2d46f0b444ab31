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
import io.vertx.core.ThreadingModel;
import io.vertx.core.shareddata.Lock;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Acquires the locks and leaderships of a node in its session, so that they end with its membership. Thread-safe. */
final class Locks {
    /**
     * Milliseconds for which an undeployment waits until the outcome of an acquire has reached its waiter. It takes
     * that long only if the verticle's code occupies the context.
     */
    private static final long RECEIVE_MS_MAX = 1000;

    private final ClusterNode node;
    private volatile long usedSession; // the latest one with an acquire

    Locks(ClusterNode node) {
        this.node = node;
    }

    /**
     * Acquires a lock for the application. The verticle of the context {@linkplain io.bop.vxc.vertx.impl.Owners owns}
     * the acquire, and then the lock.
     *
     * @param context that on which the caller receives the lock, and the stage completes
     */
    CompletionStage<Lock> lock(String name, long waitMs, Context context) {
        return new Request(name, context).start(waitMs);
    }

    /** An acquire of the application, and then its lock. */
    private final class Request {
        private final String name;
        private final Context context;
        private final Object caller = HolderSessions.caller();
        private final Context ownerContext;
        private final Owner owner; // null: no verticle
        private final CompletableFuture<Lock> result = new CompletableFuture<>();
        /** Either the caller receives the outcome, or its verticle stops first. */
        private final AtomicBoolean decided = new AtomicBoolean();
        /** Completes when a waiter has had its turn after the outcome. */
        private final CompletableFuture<Void> received = new CompletableFuture<>();
        private final CompletableFuture<Void> canceled = new CompletableFuture<>();
        private final CompletableFuture<Void> revoked = new CompletableFuture<>();
        private Runnable disown = () -> { };
        private volatile boolean hasEnded; // the holder has released the lock or learned of its loss

        Request(String name, Context context) {
            this.name = name;
            this.context = context;
            ownerContext = Contexts.ofOwner(node, context);
            owner = node.owners.of(ownerContext);
            node.owners.continuesOn(context);
        }

        CompletionStage<Lock> start(long waitMs) {
            if (owner != null && !attach()) {
                Threads.after(Sessions.RETRY_MS, this::cancel); // not at once, because a retry may have no pause
                return result;
            }
            Stages.whenDone(acquire(name, waitMs, VxcLock.OnDoubt.RELEASE_IF_OBSERVED, canceled, node.order.ofHolder()),
                    (granted, failure) -> {
                        if (failure == null && granted.isPresent()) {
                            deliver(hold(granted.get()), null);
                        } else {
                            disown.run();
                            deliver(null, failure != null ? failure : new LockTimeoutException(name));
                        }
                    });
            return result;
        }

        /** Returns false if the verticle may not acquire the lock. */
        private boolean attach() {
            Stages.then(received, owner.onUndeploy(this::undeployed));
            if (owner.wasCanceled(name) || owner.isClosing()) {
                return false;
            }
            // A stopped verticle owns nothing new: its context may serve other code, through a future that it cached.
            if (!owner.isReleased()) {
                disown = owner.onRelease(() -> {
                    cancel();
                    revoked.complete(null);
                });
            }
            return true;
        }

        private Lock hold(HeldLock held) {
            HolderSessions.Binding binding = node.holders.new Binding(held, caller, context);
            FencedLock lock = new FencedLock(node, held, context, Locks.this::release, () -> {
                hasEnded = true;
                binding.end();
                disown.run();
            });
            Stages.then(canceled, lock::release);
            Stages.then(revoked, () -> {
                binding.revoke();
                lock.revoke("the verticle that held it has stopped", () -> owner.canceled(name));
            });
            return lock;
        }

        /** Decides on the context, because a task that is still queued there may find its waiter interrupted. */
        private void deliver(Lock lock, Throwable failure) {
            Contexts.run(context, () -> {
                if (decided.compareAndSet(false, true)) {
                    complete(lock, failure);
                }
            });
        }

        private void complete(Lock lock, Throwable failure) {
            Stages.complete(result, lock, failure);
            // Vert.x resumes a waiter before it runs other tasks. A caller on another context may not be waiting yet:
            // once it has suspended, its listeners are queued on this one.
            Contexts.run(ownerContext, ownerContext == context ? this::confirm
                    : () -> Contexts.run(context, () -> Contexts.run(ownerContext, this::confirm)));
        }

        /** If the undeployment could not wait for this, Vert.x may have dropped a virtual thread's continuation. */
        private void confirm() {
            if (!received.complete(null) && !hasEnded
                    && ownerContext.threadingModel() == ThreadingModel.VIRTUAL_THREAD) {
                revoked.complete(null);
            }
        }

        /** Vert.x interrupts the verticle's code after this stage, so nobody may be left to release a later grant. */
        private CompletionStage<Void> undeployed() {
            cancel();
            Stages.into(received, Threads.delay(RECEIVE_MS_MAX));
            return received;
        }

        private void cancel() {
            if (decided.compareAndSet(false, true)) {
                owner.canceled(name);
                canceled.complete(null);
                Contexts.run(context, () -> complete(null, VxcException.failed(VxcError.ECANCELED,
                        "cannot acquire lock " + name + ": the application or the cluster manager has stopped the"
                                + " calling verticle")));
            }
        }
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
        node.order.queue.acquire(name, () -> acquire.attempt(waitMs));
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
