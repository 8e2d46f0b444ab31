package io.bop.vxc;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;

/** A granted lock. Thread-safe. */
public final class HeldLock {
    private final VxcLock lock;
    private final long token;
    private final CompletableFuture<String> lost = new CompletableFuture<>();
    private final AtomicReference<CompletionStage<Boolean>> release = new AtomicReference<>();
    private volatile boolean over; // never reset

    HeldLock(VxcLock lock, long token) {
        this.lock = lock;
        this.token = token;
    }

    public String name() {
        return lock.name();
    }

    /**
     * Returns the fencing token, which increases with every grant of any lock. Pass it to the protected resource, which
     * should reject tokens lower than the highest it has seen.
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
        return lost;
    }

    /**
     * Releases the lock to the next waiter. The result is true if the lock was still held. Calling this again returns
     * the same stage without a new request, unless that stage failed. After a failure, the lock still counts as
     * released, and the client keeps trying to release it in the background.
     */
    public CompletionStage<Boolean> release() {
        disable();
        CompletionStage<Boolean> before = release.get();
        if (before != null) {
            return before;
        }
        CompletableFuture<Boolean> first = new CompletableFuture<>();
        if (!release.compareAndSet(null, first)) {
            return release.get();
        }
        lock.release(token).whenComplete((held, failure) -> {
            if (failure == null) {
                lock.client.letGo(token);
                first.complete(held);
            } else {
                notReleased(failure);
                first.completeExceptionally(failure);
            }
        });
        return first;
    }

    private void notReleased(Throwable failure) {
        if (failure instanceof VxcException && ((VxcException) failure).error() == VxcError.ESESSION) {
            lose(failure.getMessage()); // it went with its session
        } else {
            lock.client.discard(this);
            release.set(null);
        }
    }

    void disable() {
        over = true;
    }

    void lose(String reason) {
        lost.complete(reason);
    }
}
