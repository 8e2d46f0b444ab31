package io.bop.vxc;

/** The settings that a {@link Handle} applies to each of its calls. Immutable. */
final class CallMode {
    final long timeoutMs;
    final boolean stale;
    final boolean direct;

    /** Linearizable calls that complete on the client's executor. */
    CallMode(long timeoutMs) {
        this(timeoutMs, false, false);
    }

    private CallMode(long timeoutMs, boolean stale, boolean direct) {
        this.timeoutMs = timeoutMs;
        this.stale = stale;
        this.direct = direct;
    }

    CallMode withTimeout(long otherMs) {
        return new CallMode(otherMs, stale, direct);
    }

    CallMode withStale(boolean allowed) {
        return new CallMode(timeoutMs, allowed, direct);
    }

    CallMode withDirect() {
        return new CallMode(timeoutMs, stale, true);
    }
}
