package io.bop.vxc;

import io.bop.vxc.wire.Kind;
import java.util.concurrent.CompletionStage;

/**
 * A 64-bit counter that wraps on overflow. A counter that does not exist reads as 0. Within a session, an addition
 * takes effect exactly once, even if the connection fails. See {@link Handle} for how calls complete.
 */
public final class VxcCounter extends DataHandle<VxcCounter> {
    VxcCounter(VxcClient client, byte[] name, CallMode mode) {
        super(client, name, mode);
    }

    @Override
    VxcCounter with(CallMode mode) {
        return new VxcCounter(client, name, mode);
    }

    public CompletionStage<Long> get() {
        return number(() -> message(Kind.COUNTER_GET, name));
    }

    /** Adds {@code delta} atomically and returns the new value. */
    public CompletionStage<Long> addAndGet(long delta) {
        return number(() -> message(Kind.COUNTER_ADD, name, delta, false));
    }

    /** Adds {@code delta} atomically and returns the previous value. */
    public CompletionStage<Long> getAndAdd(long delta) {
        return number(() -> message(Kind.COUNTER_ADD, name, delta, true));
    }

    /** Sets the value if the current value equals {@code expected}. Returns whether it did. */
    public CompletionStage<Boolean> compareAndSet(long expected, long value) {
        return truth(() -> message(Kind.COUNTER_COMPARE_AND_SET, name, expected, value));
    }

    /** Removes the counter. Returns false if it did not exist. */
    public CompletionStage<Boolean> destroy() {
        return truth(() -> message(Kind.COUNTER_DESTROY, name));
    }
}
