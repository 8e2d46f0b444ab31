package io.bop.vxc;

import io.bop.vxc.core.Call;
import io.bop.vxc.wire.Kind;
import io.bop.vxc.wire.Message;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * A distributed lock. It is exclusive, fair (first come, first served) and not reentrant. Each grant has a fencing
 * token higher than all earlier ones. The lock belongs to the client's session, so call {@link VxcClient#openSession}
 * first; it is released when the session closes or expires. See {@link Handle} for how calls complete.
 */
public final class VxcLock extends Handle<VxcLock> {
    /** Waits until the lock is granted or the session is lost. */
    public static final long FOREVER = -1;

    /** What happens to a lock when its session is in doubt. This matters only if the session then recovers. */
    public enum OnDoubt {
        /** The lock is reported as lost, and released. */
        RELEASE,
        /**
         * The same, but only once its holder has called {@link HeldLock#lost()} or {@link HeldLock#isHeld}. A holder
         * that cannot learn of a loss continues its work, so the lock must not pass to another.
         */
        RELEASE_IF_OBSERVED,
        /** The lock is reported as lost, and stays held in the cluster until the application releases it. */
        KEEP
    }

    VxcLock(VxcClient client, byte[] name, CallMode mode) {
        super(client, name, mode);
    }

    @Override
    VxcLock with(CallMode mode) {
        return new VxcLock(client, name, mode);
    }

    /**
     * Acquires the lock. The result is empty if it was not granted within {@code waitMs}. The server measures the wait
     * from when it receives the request, and the call's own timeout starts after the wait. If that timeout expires, or
     * the caller cancels with {@code toCompletableFuture().cancel(true)}, the request leaves the queue, and a grant
     * that arrives anyway is released.
     *
     * @param waitMs how long to wait: 0 to try once, {@link #FOREVER} to wait indefinitely
     */
    public CompletionStage<Optional<HeldLock>> acquire(long waitMs) {
        return acquire(waitMs, client.locks().defaultOnDoubt);
    }

    /**
     * Acquires the lock with its own policy. The default is {@code KEEP} with {@link
     * VxcOptions#keepLostLocks(boolean)}, otherwise {@code RELEASE} for a client that has a listener, and {@code
     * RELEASE_IF_OBSERVED} for one without.
     */
    public CompletionStage<Optional<HeldLock>> acquire(long waitMs, OnDoubt onDoubt) {
        Objects.requireNonNull(onDoubt, "onDoubt");
        if (waitMs < FOREVER) {
            throw new IllegalArgumentException("invalid lock wait time: " + waitMs + " ms");
        }
        try {
            checkName();
        } catch (VxcException tooBig) {
            return client.failed(tooBig);
        }
        long limitMs = waitMs == FOREVER ? Call.FOREVER : Math.min(waitMs, Long.MAX_VALUE / 4) + mode.timeoutMs;
        return client.submit(new Acquire(message(Kind.LOCK_ACQUIRE, name, waitMs),
                mode.withTimeout(limitMs).withStale(false), onDoubt));
    }

    /** Returns the holder and the waiters, or an empty result if there are none. */
    public CompletionStage<Optional<LockInfo>> info() {
        return call(() -> message(Kind.LOCK_GET, name),
                reply -> Optional.ofNullable(reply.bytes("value")).map(LockInfo::of));
    }

    /** Gives it up under this token; false when it is not held under it any more. */
    CompletionStage<Boolean> release(long token) {
        return truth(() -> message(Kind.LOCK_RELEASE, name, token));
    }

    String name() {
        return Arguments.text(name);
    }

    private final class Acquire extends ClientCall<Optional<HeldLock>> {
        Acquire(Message request, CallMode mode, OnDoubt onDoubt) {
            super(VxcLock.this.client, request, mode, reply -> held(reply, onDoubt));
        }

        @Override
        void unwanted(Optional<HeldLock> lock) {
            lock.ifPresent(client::discard);
        }
    }

    private Optional<HeldLock> held(Message reply, OnDoubt onDoubt) {
        return reply.truth("acquired") ? Optional.of(client.locks().granted(this, reply.number("token"), onDoubt))
                : Optional.empty();
    }
}
