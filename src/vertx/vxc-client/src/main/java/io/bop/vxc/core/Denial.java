package io.bop.vxc.core;

import io.bop.vxc.Limits;
import io.bop.vxc.VxcException;
import io.bop.vxc.impl.ExponentialBackoff;
import java.util.Random;

/** Why the cluster does not admit this client, since when, and how long the client waits before it tries again. */
final class Denial {
    private static final long NEVER = -1;

    private final Random random;
    private VxcException reason; // null: calls wait for a connection as usual
    private int count; // denials since a server last admitted the client
    private long sinceMs = NEVER; // the first denial since the session was last served

    Denial(Random random) {
        this.random = random;
    }

    /** Returns the delay before the next attempt, in milliseconds. */
    long record(VxcException why, long nowMs) {
        reason = why;
        if (sinceMs == NEVER) {
            sinceMs = nowMs;
        }
        long delayMs = ExponentialBackoff.delayMs(Limits.DENIED_MS_MIN, Limits.DENIED_MS_MAX, count);
        count++;
        return ExponentialBackoff.jitterMs(delayMs, random);
    }

    /** {@code null} unless calls fail at once. */
    VxcException reason() {
        return reason;
    }

    boolean isFirst() {
        return count == 1;
    }

    boolean hasLasted(long ms, long nowMs) {
        return sinceMs != NEVER && nowMs - sinceMs >= ms;
    }

    /** The next attempt may succeed, so calls wait for it. */
    void suspend() {
        reason = null;
    }

    /** A server has admitted the client. */
    void end() {
        reason = null;
        count = 0;
        sinceMs = NEVER;
    }
}
