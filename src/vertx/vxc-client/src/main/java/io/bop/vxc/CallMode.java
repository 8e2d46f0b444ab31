package io.bop.vxc;

import io.bop.vxc.core.Ordering;

/** The settings that a {@link Handle} applies to each of its calls. Immutable. */
final class CallMode {
    final long timeoutMs;
    final boolean stale;
    final boolean direct;
    /** The only session in which a write may be sent; 0 for any. */
    final long session;
    /** The condition of a write; {@code null} for none. */
    final Fence fence;
    final Ordering ordering;

    /** Linearizable calls that complete on the client's executor. */
    CallMode(long timeoutMs) {
        this(timeoutMs, false, false, 0, null, Ordering.SUBMISSION);
    }

    private CallMode(long timeoutMs, boolean stale, boolean direct, long session, Fence fence, Ordering ordering) {
        this.timeoutMs = timeoutMs;
        this.stale = stale;
        this.direct = direct;
        this.session = session;
        this.fence = fence;
        this.ordering = ordering;
    }

    CallMode withTimeout(long otherMs) {
        return new CallMode(otherMs, stale, direct, session, fence, ordering);
    }

    CallMode withStale(boolean allowed) {
        return new CallMode(timeoutMs, allowed, direct, session, fence, ordering);
    }

    CallMode withDirect() {
        return new CallMode(timeoutMs, stale, true, session, fence, ordering);
    }

    CallMode withSession(long id) {
        return id == session ? this : new CallMode(timeoutMs, stale, direct, id, fence, ordering);
    }

    CallMode withFence(Fence condition) {
        return condition == fence ? this : new CallMode(timeoutMs, stale, direct, session, condition, ordering);
    }

    CallMode withOrdering(Ordering other) {
        return new CallMode(timeoutMs, stale, direct, session, fence, other);
    }
}
