package io.bop.vxc;

import io.bop.vxc.core.Ordering;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** A granted lock. Thread-safe. */
public final class HeldLock {
    final VxcLock lock;
    final long session;
    private final long token;
    private final VxcLock.OnDoubt onDoubt;
    private final CompletableFuture<String> lost = new CompletableFuture<>();
    private final AtomicReference<CompletionStage<Boolean>> release = new AtomicReference<>();
    private final AtomicReference<String> unreportedDoubt = new AtomicReference<>(); // its reason, or null
    private volatile boolean observed; // the holder can learn of a loss
    private volatile boolean over; // never reset
    private final AtomicReference<Ordering> releaseOrdering;
    private volatile BiConsumer<Ordering, Runnable> releaseGate = (ordering, submit) -> submit.run();

    HeldLock(VxcLock lock, long session, long token, VxcLock.OnDoubt onDoubt) {
        this.lock = lock;
        this.session = session;
        this.token = token;
        this.onDoubt = onDoubt;
        observed = onDoubt != VxcLock.OnDoubt.RELEASE_IF_OBSERVED;
        releaseOrdering = new AtomicReference<>(lock.mode.ordering.in(this));
    }

    public String name() {
        return lock.name();
    }

    /**
     * Returns the fencing token, which increases with every grant of any lock. Pass it to the protected resource, which
     * should reject tokens lower than the highest it has seen. For the exceptions after a restore, see
     * docs/operators/backup.md.
     */
    public long token() {
        return token;
    }

    /**
     * Returns false once the lock is released or lost. A lock is permanently lost as soon as its session may have
     * expired according to this client's clock, which is before the cluster can grant it to another client. This is
     * detected even if the cluster is unreachable, and immediately after a process pause. An operation started while
     * the lock was held can still finish after it is lost; only the fencing token protects against that.
     */
    public boolean isHeld() {
        observe();
        if (over || lost.isDone()) {
            return false;
        }
        if (lock.client.holds(token)) {
            return true;
        }
        over = true;
        lock.client.giveUp(this);
        return false;
    }

    /** Returns a stage that completes with the reason if the {@linkplain #isHeld lock is lost} before its release. */
    public CompletionStage<String> lost() {
        observe();
        return lost;
    }

    /**
     * Releases the lock to the next waiter. The result is true if the lock was still held. Calling this again returns
     * the same stage without a new request, unless that stage failed. After a failure, the lock still counts as
     * released, and the client keeps trying to release it in the background.
     */
    public CompletionStage<Boolean> release() {
        disable();
        lock.client.locks().releasing(this);
        CompletionStage<Boolean> before = release.get();
        if (before != null) {
            return before;
        }
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        if (!release.compareAndSet(null, first)) {
            return release.get();
        }
        submitRelease(ordering -> lock.ordered(ordering).release(token).whenComplete((held, failure) -> {
            if (failure == null) {
                lock.client.locks().remove(this);
                first.complete(held);
            } else {
                notReleased(failure);
                first.completeExceptionally(failure);
            }
        }));
        return first;
    }

    /**
     * Keeps an {@linkplain Ordering urgent} release behind the calls in this lane too. It always follows those in the
     * lanes of its acquire, and those whose lane is this object.
     *
     * @hidden
     */
    public void releaseBehind(Object lane) {
        releaseOrdering.updateAndGet(ordering -> ordering.in(lane));
    }

    /**
     * Lets the program delay every release of this lock until it has submitted the calls that must precede it.
     *
     * @param gate takes the release's place in the send queue, and a task that submits it
     * @hidden
     */
    public void releaseThrough(BiConsumer<Ordering, Runnable> gate) {
        releaseGate = gate;
    }

    void submitRelease(Consumer<Ordering> submit) {
        Ordering ordering = releaseOrdering.get();
        releaseGate.accept(ordering, () -> submit.accept(ordering));
    }

    private void notReleased(Throwable failure) {
        if (failure instanceof VxcException && ((VxcException) failure).error() == VxcError.ESESSION) {
            lost.complete(failure.getMessage()); // it went with its session
        } else {
            lock.client.discard(this);
            release.set(null);
        }
    }

    void disable() {
        over = true;
    }

    private void observe() {
        observed = true;
        String reason = unreportedDoubt.getAndSet(null);
        if (reason != null) {
            giveUp(reason);
            lock.client.dispatch(() -> lock.client.locks().reportLoss(this, reason));
        }
    }

    /** The session may have expired. Called on the executor. */
    void doubt(String reason) {
        unreportedDoubt.set(reason);
        if ((observed || over) && unreportedDoubt.getAndSet(null) != null) {
            giveUp(reason);
            lock.client.locks().reportLoss(this, reason);
        }
    }

    /** The release is submitted first, so that it precedes an acquire by a handler of the loss. */
    private void giveUp(String reason) {
        over = true;
        if (onDoubt != VxcLock.OnDoubt.KEEP) {
            lock.client.discard(this);
        }
        lost.complete(reason);
    }

    /** Called on the executor. */
    void sessionEnded(String reason) {
        lost.complete(reason);
        if (unreportedDoubt.getAndSet(null) != null) {
            lock.client.dispatch(() -> lock.client.locks().reportLoss(this, reason));
        }
    }
}
